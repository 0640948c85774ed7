"""Remembers in the user's cache what this tool wrote itself.

Anybody can put a file among the user's runs, by sending an archive. A verdict, page or command
that is read back from there only counts if it has a receipt.
"""

from __future__ import annotations

import hashlib
from contextlib import suppress
from pathlib import Path

from wktriage.core.errors import TriageError
from wktriage.core.paths import cache_dir


def keep(file: Path, content: bytes) -> None:
    """Note that we wrote this content to this file. If that fails, it counts as foreign."""
    with suppress(OSError, TriageError):
        receipt = _receipt(file, content)
        receipt.parent.mkdir(parents=True, exist_ok=True)
        receipt.touch()


def exists(file: Path, content: bytes) -> bool:
    """Return whether :func:`keep` was called with the same file and content."""
    with suppress(OSError, TriageError):
        return _receipt(file, content).exists()
    return False


def _receipt(file: Path, content: bytes) -> Path:
    place = bytes(file.parent.resolve() / file.name)
    return cache_dir() / "receipts" / hashlib.sha256(place + b"\0" + content).hexdigest()
