"""Lists and reads evidence files. Reads are limited in size and never follow symbolic links."""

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
    """Yield (relative path, size in bytes) for each regular file in a directory tree.

    Symbolic links are skipped, and so are generated files such as report.html.
    """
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
    """Read up to ``cap`` bytes from a file, and decompress the data if the name ends in .gz.

    If a .gz file is damaged, the data before the damage is returned. The result is None if no data
    could be recovered. Raises OSError if the file cannot be read.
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
    """Read a stream in blocks of about 256 KiB that end at line boundaries.

    Use this function to process a large log with little memory. A line that ends with a backslash
    is kept in the same block as the next line.
    """
    while block := source.read(_BLOCK):
        parts = [block + source.readline()]
        while parts[-1].endswith(b"\\\n"):
            parts.append(source.readline())
        yield b"".join(parts)
