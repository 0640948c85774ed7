"""Lists and reads the files of an evidence directory, with size limits and without links."""

from __future__ import annotations

import os
import zlib
from collections import deque
from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path
from typing import BinaryIO

from wkreplay.archive import DEPTH_CAP
from wktriage.core import private_files

SOURCE, COSTS = "source.json", "costs.json"

DERIVED = frozenset(
    {"verdict.json", "summary.md", "report.html", "explain.txt", "reproduction.json"}
    | {SOURCE, COSTS}
)
"""Files that are generated from the evidence, and are not evidence themselves."""

_BLOCK = 1 << 18


def walk(root: Path) -> Iterator[tuple[str, int]]:
    """Yield path and size of a bundle's regular files, without links and generated files."""
    below = deque([(root, "", 0)])
    while below:
        directory, prefix, depth = below.popleft()
        try:
            with os.scandir(directory) as entries:
                ordered = sorted(entries, key=lambda entry: entry.name)
            for entry in ordered:
                rel = prefix + entry.name
                if entry.is_dir(follow_symlinks=False):
                    if depth < DEPTH_CAP:
                        below.append((directory / entry.name, rel + "/", depth + 1))
                elif entry.is_file(follow_symlinks=False) and rel not in DERIVED:
                    yield rel, entry.stat(follow_symlinks=False).st_size
        except OSError:
            continue


def content(path: Path, cap: int) -> bytes | None:
    """Return at most ``cap`` bytes of a file, decompressed for .gz. Raises OSError.

    Of a damaged .gz file, this is the part before the damage, or None if there is none.
    """
    with private_files.opened(path) as handle:
        if path.suffix != ".gz":
            return private_files.read_at_most(handle, cap)
        stream, data = zlib.decompressobj(wbits=31), bytearray()
        with suppress(zlib.error):
            while len(data) < cap and not stream.eof:
                packed = stream.unconsumed_tail or handle.read(64 * 1024)
                if not packed:
                    break
                data += stream.decompress(packed, cap - len(data))
    return bytes(data) if data or stream.eof else None


def line_blocks(source: BinaryIO) -> Iterator[bytes]:
    """Yield a text in blocks of whole lines, so that a large log is rewritten in little memory.

    A line that ends with a backslash stays in one block with the line that continues it.
    """
    while block := source.read(_BLOCK):
        parts = [block + source.readline()]
        while parts[-1].endswith(b"\\\n"):
            parts.append(source.readline())
        yield b"".join(parts)
