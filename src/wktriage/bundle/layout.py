"""The layout of a bundle: names of its files, and which of them are evidence."""

from __future__ import annotations

import os
import re
import zlib
from collections import deque
from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path
from typing import BinaryIO

from wkreplay.archive import DEPTH_CAP
from wktriage.bundle import collected
from wktriage.core import private_files

MANIFEST = "manifest.json"
SOURCE, COSTS = "source.json", "costs.json"
COMPOSE_CONFIG = "compose-config.yml"

DERIVED = frozenset(
    {"verdict.json", "summary.md", "report.html", "explain.txt", "reproduction.json"}
    | {SOURCE, COSTS}
)
"""Files that are generated from the evidence, and are not evidence themselves."""

ROWS = tuple(collected.ROWS)
"""The JSON-lines files, each ordered by time."""

PASTED = "logs/pasted"
"""The folder of the texts in a bundle that was made of loose files."""

TRACES = "traces"
"""The folder of Go's execution traces: ``NODE.trace`` for each node."""

SCRAPES = "scrapes"
"""The folder of the scrapes of /metrics in a bundle that was made of loose files."""

GATE = "gate"
"""The folder with the reports of WuKongIM's own gate, in a bundle that was made of its folder."""

CONTROLLER = "controller"
"""The ``host`` of files that the controller adds to a bundle."""

PROMETHEUS = "prometheus"
"""The host of nodes that were read from Prometheus. Their project is their label selector."""

LOAD_TOOL = "load-tool"
"""The only host of bundles that were made from the output of a WuKongIM load tool."""

_BLOCK = 1 << 18

_EVIDENCE = re.compile(
    r"(?:"
    + "|".join(re.escape(name) for name in ROWS)
    + r"|window\.json|load\.json|fingerprint\.json|env\.txt|git\.txt|compose-config\.yml"
    r"|config/(?:workload\.json|node\d+\.toml|dev-sim\.yaml)"
    r"|metrics/node\d+(?:-before)?\.prom"
    r"|metrics/(?:series|idle|steps)/node\d+/\d+\.prom(?:\.gz)?"
    r"|pprof/node\d+-(?:cpu\.pb\.gz|heap(?:-before|-after)?\.pb\.gz"
    r"|(?:onset-)?goroutine\.txt|goroutine-summary\.json)"
    r"|pprof/series/node\d+/(?:(?:before-|after-)?\d+|idle)\.pb\.gz"
    r"|traces/node\d+\.trace"
    r"|gate/(?:(?:report|logs|evidence|metrics)/)?[a-z][a-z0-9.-]*"
    r"|counts/node\d+\.jsonl"
    r"|client/(?:plan\.json|history\.jsonl|faults\.jsonl)"
    r"|logs/(?:compose|app|error|warn|debug)/[A-Za-z0-9][A-Za-z0-9._-]*\.log"
    r")(?:\.err)?"
)


def is_evidence(name: str) -> bool:
    """Return whether a collector may deliver a file with this path (relative to the bundle)."""
    return _EVIDENCE.fullmatch(name) is not None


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
