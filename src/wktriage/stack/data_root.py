"""The harness's data root on the controller. Uses the same code as on other hosts."""

from __future__ import annotations

from collections.abc import Callable
from importlib.machinery import SourceFileLoader
from types import ModuleType

from wktriage.core.errors import UsageError
from wktriage.core.paths import COLLECTION

_guard = ModuleType("wk_data_root")
_source = COLLECTION / "plugins" / "module_utils" / "wk_data_root.py"
SourceFileLoader(_guard.__name__, str(_source)).exec_module(_guard)
# Its functions raise DataRootError, which becomes a UsageError here.
vars(_guard)["DataRootError"] = UsageError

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
