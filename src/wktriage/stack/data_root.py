"""Validates and empties the directory that holds the nodes' data on the local machine.

The functions wrap ``wkhost.wk_data_root`` and convert its exceptions to wktriage's error types.
"""

from __future__ import annotations

from collections.abc import Callable

from wkhost import wk_data_root
from wktriage.stack.host_code import as_our_errors

check = as_our_errors()(wk_data_root.check)
wipe = as_our_errors()(wk_data_root.wipe)

RemoveAsRoot = Callable[[str, list[str]], object]
"""Removes named entries of a directory that the caller has no permission to write."""


def measured_mode(total: int | None) -> str | None:
    """Return "clean" if the nodes start without data, or "accumulated" if they have data.

    ``total`` is the size of the data in bytes. If the size is None (unknown), the result is None.
    """
    return None if total is None else "clean" if total == 0 else "accumulated"
