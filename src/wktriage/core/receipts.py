"""Records which files wktriage wrote on this machine.

A file in the runs directory may have come from someone else's archive. For each file that we write,
we store a receipt (a hash of its path and content) in the user's cache. A stored verdict, report or
command is trusted only if it has a receipt.
"""

from __future__ import annotations

import hashlib
from contextlib import suppress
from pathlib import Path

from wktriage.core.errors import TriageError
from wktriage.core.paths import cache_dir


def keep(file: Path, content: bytes) -> None:
    """Record that wktriage wrote this content to this file, so the file can be trusted later.

    The record is a hash in the user's cache directory. If the hash cannot be saved, no error is
    raised, and the file remains untrusted.
    """
    with suppress(OSError, TriageError):
        receipt = _receipt(file, content)
        receipt.parent.mkdir(parents=True, exist_ok=True)
        receipt.touch()


def exists(file: Path, content: bytes) -> bool:
    """Return whether wktriage has recorded writing this content to this file (see :func:`keep`)."""
    with suppress(OSError, TriageError):
        return _receipt(file, content).exists()
    return False


def _receipt(file: Path, content: bytes) -> Path:
    place = bytes(file.parent.resolve() / file.name)
    return cache_dir() / "receipts" / hashlib.sha256(place + b"\0" + content).hexdigest()
