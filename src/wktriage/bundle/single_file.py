"""Makes a bundle of one goroutine dump, profile or log, so that it is judged like any evidence."""

from __future__ import annotations

import gzip
import re
import zlib
from pathlib import Path

from wktriage.core import private_files
from wktriage.core.errors import UsageError
from wktriage.core.json_files import write_object
from wktriage.profiles import pprof

NODE = "node"
SIZE_CAP = 1 << 30
"""Bytes that are read of the file, after decompression."""

_PROFILES = {
    pprof.CPU: "pprof/node1-cpu.pb.gz",
    pprof.LIVE: "pprof/node1-heap.pb.gz",
    pprof.GOROUTINES: "pprof/series/node1/0.pb.gz",
}
_DUMP = re.compile(rb"^goroutine (?:profile: total \d|\d+ [^\n\[]{0,80}\[)", re.MULTILINE)
_LOG = re.compile(rb'\t(?:INFO|WARN|ERROR|DEBUG)\t|"level": ?"|\b(?:panic|fatal error): ')


def to_bundle(file: Path, target: Path) -> Path:
    """Copy a file, gzipped or not, into the new bundle ``target``, and return that.

    Raises UsageError if it is neither a dump, a profile nor a log, or can't be read.
    """
    try:
        with file.open("rb") as raw:
            source = gzip.GzipFile(fileobj=raw) if raw.peek(2)[:2] == b"\x1f\x8b" else raw
            block = source.read(pprof.CAP + 1)
            path = target / _name(file, block)
            for folder in (path.parent, target / "logs"):
                private_files.directory(folder)
            with path.open("xb") as out:
                while block and out.tell() < SIZE_CAP:
                    out.write(gzip.compress(block, 1, mtime=0) if path.suffix == ".gz" else block)
                    block = source.read(pprof.CAP)
    except (OSError, EOFError, zlib.error) as error:
        raise UsageError(f"{file} cannot be read: {error}") from error
    write_object(
        target / "topology.json", {"single_file": True, "nodes": [{"name": NODE, "id": 1}]}
    )
    return target


def _name(file: Path, start: bytes) -> str:
    """Return the name that a bundle has for a file that starts like this."""
    for kind in pprof.decode(start, _PROFILES):
        return _PROFILES[kind]
    if _LOG.search(start):
        return f"logs/compose/{NODE}.log"
    if _DUMP.search(start):
        return "pprof/node1-goroutine.txt"
    raise UsageError(
        f"{file} is damaged, or of an unknown kind: give a bundle or its tar archive, a goroutine "
        "dump, a CPU or heap profile, or the log of a node"
    )
