"""The harness's data root on the controller. Uses the same code as on other hosts."""

from __future__ import annotations

from collections.abc import Callable

from wktriage.stack.host_code import data_root as _guard

MARKER: str = _guard.MARKER
check = _guard.check
has_marker = _guard.has_marker
prepare = _guard.prepare
data_files = _guard.data_files
data_bytes = _guard.data_bytes
wipe = _guard.wipe

RemoveAsRoot = Callable[[str, list[str]], object]
"""Removes named entries of a directory that the caller has no permission to write."""


def measured_mode(total: int | None) -> str | None:
    """Return the mode for this size of the data directories: clean, accumulated, None (unknown)."""
    return None if total is None else "clean" if total == 0 else "accumulated"
