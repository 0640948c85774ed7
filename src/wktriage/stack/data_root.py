"""The harness's data root on the controller. Uses the same code as on other hosts."""

from __future__ import annotations

from collections.abc import Callable

from wkhost import wk_data_root
from wktriage.stack.host_code import as_our_errors

check = as_our_errors()(wk_data_root.check)
wipe = as_our_errors()(wk_data_root.wipe)

RemoveAsRoot = Callable[[str, list[str]], object]
"""Removes named entries of a directory that the caller has no permission to write."""


def measured_mode(total: int | None) -> str | None:
    """Return the mode for this size of the data directories: clean, accumulated, None (unknown)."""
    return None if total is None else "clean" if total == 0 else "accumulated"
