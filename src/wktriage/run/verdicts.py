"""Caches verdicts, so that an unchanged run is not classified again.

A bundle from someone else could contain a forged verdict.json. wktriage therefore saves a receipt
in the user's cache whenever it computes a verdict. A verdict.json is reused only if it has a
receipt, and neither the bundle nor wktriage has changed since.
"""

from __future__ import annotations

import os
from contextlib import suppress
from functools import lru_cache
from pathlib import Path

from wktriage.bundle.bundle import Bundle
from wktriage.core import evidence_files, private_files, receipts
from wktriage.core.errors import TriageError
from wktriage.core.json_files import parse_object
from wktriage.core.paths import PROJECT
from wktriage.diagnosis import verdict_files
from wktriage.diagnosis.document import Verdict
from wktriage.diagnosis.findings import summary
from wktriage.verdict import classification

RULES = (Path(__file__).parents[1], PROJECT / "scenarios")
"""The folders that a verdict depends on, besides its bundle."""

_CAP = 16 << 20


def cached_verdict(bundle: Path) -> Verdict:
    """Return the verdict of a bundle, and analyze the bundle only if necessary.

    The saved verdict.json is reused if it was computed on this machine and is still up to date.
    Raises UsageError if the directory is not a bundle.
    """
    state = _inputs(bundle)
    file = bundle / verdict_files.NAME
    with suppress(OSError, TriageError):
        stored = private_files.read(file, _CAP)
        if stored and receipts.exists(file, state + stored):
            return verdict_files.decode(parse_object(stored), verdict_files.NAME)
    fresh = (_analyze if file.exists() else _analyze_cached)(bundle, state)
    receipts.keep(file, state + fresh)
    return verdict_files.decode(parse_object(fresh), verdict_files.NAME)


def cached_summary(bundle: Path) -> bytes:
    """Return a serialized summary of a run's costs per message.

    Later runs are compared with this summary. The summary is cached in the bundle directory, so
    that the profiles are parsed only once. Raises UsageError if the directory is not a bundle.
    """
    state, file = _inputs(bundle), bundle / evidence_files.COSTS
    with suppress(OSError, TriageError):
        stored = private_files.read(file, summary.CAP)
        if stored and receipts.exists(file, state + stored):
            return stored
    fresh = summary.encoded(summary.summarize(open_cached(bundle)))
    with suppress(OSError, TriageError):
        private_files.write(file, fresh, synced=False)
        receipts.keep(file, state + fresh)
    return fresh


def _inputs(bundle: Path) -> bytes:
    return repr([_state(folder) for folder in (bundle, *RULES)]).encode()


def open_cached(directory: Path) -> Bundle:
    """Open a bundle, reusing any parsed evidence that this process still has in memory.

    Raises UsageError if the directory is not a bundle.
    """
    return _opened(directory, repr(_state(directory)))


@lru_cache(maxsize=2)
def _opened(directory: Path, _state: str) -> Bundle:
    return Bundle.open(directory)


def _analyze(bundle: Path, _state: bytes) -> bytes:
    return verdict_files.dump(classification.analyze(open_cached(bundle)))


_analyze_cached = lru_cache(maxsize=8)(_analyze)
"""For recordings, which a search asks about several times in one step."""


def _state(folder: Path) -> list[tuple[str, int, int]]:
    """Return path, size and ctime of each file, to detect edits. An mtime could be forged."""
    return [
        (path := f"{folder}/{name}", size, os.lstat(path).st_ctime_ns)
        for name, size in evidence_files.walk(folder)
        if "__pycache__" not in name
    ]
