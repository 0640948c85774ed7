"""Decodes Go coverage counters, which record how often each block of code ran.

A binary built with ``-cover`` writes metadata to $GOCOVERDIR when it starts, and the counts when it
exits. We do not use ``go tool covdata``, because hosts may not have Go and its text output omits
function names. The format is version 1 from Go's internal/coverage/defs.go, which has not changed
since Go 1.20.
"""

from __future__ import annotations

import os
import re
import stat
import struct
import time
from collections.abc import Iterator
from typing import Any

from wkcollect import limits
from wkcollect.evidence import Evidence, compact_json

NAME = "counts"
MODES = {1: "set", 2: "count", 3: "atomic"}
NO_COUNTERS = "the binary has no counters"

_COUNTERS = re.compile(r"covcounters\.([0-9a-f]{32})\.\d+\.\d+\Z")
_ULEB128 = 2


class _Reader:
    """A cursor over binary data. Raises IndexError or struct.error at the end of the data."""

    def __init__(self, data: bytes, position: int = 0) -> None:
        self.data, self.position = data, position

    def fields(self, layout: str) -> tuple[Any, ...]:
        values = struct.unpack_from(layout, self.data, self.position)
        self.position += struct.calcsize(layout)
        return values

    def number(self) -> int:
        value = 0
        for shift in range(0, 64, 7):
            byte = self.data[self.position]
            self.position += 1
            value |= (byte & 127) << shift
            if byte < 128:
                return value
        raise IndexError("a number without an end")

    def texts(self) -> list[str]:
        encoded = [self.fields(f"{self.number()}s")[0] for _ in range(self.number())]
        return [text.decode("utf-8", "replace") for text in encoded]


class _Package:
    """The functions of one package in a meta-data file."""

    def __init__(self, data: bytes, start: int) -> None:
        self._data, self._start = data, start
        reader = _Reader(data, start)
        name, path, module, functions = reader.fields("<4xIII20x4xI")
        self._offsets = reader.fields(f"<{functions}I")
        self._texts = reader.texts()
        self._path = "main" if self._texts[name] == "main" else self._texts[path]
        self._module = self._texts[module]

    def row(self, index: int, counts: list[int]) -> dict[str, Any]:
        """Return a function and its executed blocks: [first, last line, statements, count]."""
        reader = _Reader(self._data, self._start + self._offsets[index])
        size, name, file = reader.number(), reader.number(), reader.number()
        if size != len(counts):
            raise IndexError("the counts are not those of this binary")
        blocks = []
        for count in counts:
            first, _, last, _, statements = (reader.number() for _ in range(5))
            if count:
                blocks.append([first, last, statements, count])
        # As in profiles: (*App).Send for *App.Send.
        function = re.sub(r"^(\*\w+)\.", r"(\1).", self._texts[name])
        return {
            "function": f"{self._path}.{function}",
            "file": self._texts[file].replace(self._module + "/", "", 1),
            "blocks": sorted(blocks, key=lambda block: block[0]),
        }


def _counts(data: bytes) -> Iterator[tuple[int, int, list[int]]]:
    """Yield (package index, function index, block counts) for each function."""
    reader = _Reader(data)
    magic, version, flavour, functions, texts, arguments = reader.fields("<4sI16xB7xQII")
    if (magic, version, flavour) != (b"\0cwm", 1, _ULEB128):
        raise IndexError("unknown format")
    reader.position = (reader.position + texts + arguments + 3) & ~3
    for _ in range(functions):
        size, package, function = reader.number(), reader.number(), reader.number()
        yield package, function, [reader.number() for _ in range(size)]


def decode(meta: bytes, counters: bytes) -> bytes:
    """Convert the two Go coverage files of a process to JSON Lines.

    ``meta`` and ``counters`` are the contents of the covmeta and covcounters files. The first
    output line gives the coverage mode. Each further line has the execution counts of one function.

    Raises OSError if a file is damaged or has an unknown format.
    """
    try:
        reader = _Reader(meta)
        magic, version, size, mode = reader.fields("<4sI8xQ24xB7x")
        if (magic, version) != (b"\0cvm", 1):
            raise IndexError("unknown format")
        packages = [_Package(meta, start) for start in reader.fields(f"<{size}Q")]
        rows = [packages[p].row(function, counts) for p, function, counts in _counts(counters)]
        head = {"mode": MODES[mode]}
    except (LookupError, struct.error, OverflowError) as error:
        raise OSError(f"the counters can't be read: {error}") from None
    return "".join(compact_json(row) + "\n" for row in (head, *rows)).encode()


def _read(path: str) -> bytes:
    # The node can write to this directory, and a link could point anywhere on the host.
    with open(os.open(path, os.O_RDONLY | os.O_NOFOLLOW | os.O_NONBLOCK), "rb") as source:
        if not stat.S_ISREG(os.fstat(source.fileno()).st_mode):
            raise OSError(f"{os.path.basename(path)} is not a regular file")
        return source.read(limits.FILE_BYTES)


def of_directory(directory: str) -> bytes:
    """Read the Go coverage files in a node's $GOCOVERDIR and return them as JSON Lines.

    Raises OSError if the counters are missing or damaged, or if the node restarted and wrote more
    than one counter file.
    """
    names = os.listdir(directory)
    written = [match for match in map(_COUNTERS.match, names) if match]
    if not any(name.startswith("covmeta.") for name in names):
        raise OSError(NO_COUNTERS)
    if not written:
        raise OSError("the node wrote no counts: it was killed, or the run ended early")
    if len(written) > 1:
        raise OSError("the node restarted, so its counts do not cover a single run")
    meta, counters = "covmeta." + written[0][1], written[0][0]
    return decode(*(_read(os.path.join(directory, name)) for name in (meta, counters)))


def collect(evidence: Evidence, nodes: list[dict[str, Any]]) -> None:
    """Save the Go coverage counters of each node as counts/nodeN.jsonl.

    Call this function after the nodes have stopped, because Go writes the counters on exit. Nodes
    without a ``counts_dir`` are skipped.
    """
    for node in nodes:
        if node.get("counts_dir"):
            name, began = f"{NAME}/node{node['id']}.jsonl", time.monotonic()
            try:
                evidence.add_file(NAME, name, of_directory(node["counts_dir"]))
                evidence.tally(NAME).note(began)
            except OSError as error:
                evidence.add_error(NAME, name, error, began)
