"""Looks up drivers by name.

Every subpackage of ``wktriage.stack`` that contains a ``driver.py`` file is a driver.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from importlib import import_module
from pathlib import Path
from typing import Any

from wktriage.core.errors import UsageError
from wktriage.request.code import named_release
from wktriage.request.request import Request, RequestBuilder, StackHost, given
from wktriage.stack.driver import Driver


def names() -> list[str]:
    """Return the names of all drivers."""
    return sorted(path.parent.name for path in Path(__file__).parent.glob("*/driver.py"))


def exists(name: str | None) -> bool:
    """Return whether a driver with this name exists."""
    return name in names()


def named(name: str | None) -> Driver:
    """Return the driver with the given name. Raises UsageError if there is no such driver."""
    if not exists(name):
        raise UsageError(
            f"the inventory sets stack_driver to {name!r}: it must be one of "
            f"{', '.join(names())} (see inventory/)"
        )
    driver: Driver = import_module(f"wktriage.stack.{name}.driver").DRIVER
    return driver


def check_request(
    raw: Mapping[str, Any],
    *,
    driver: str | None,
    benchmark_host: bool,
    root: Path,
    needs_stack: bool = True,
    only_check: bool = False,
    hosts: Iterable[StackHost] = (),
) -> Request:
    """Validate the user's options with the named driver, and return them as a request.

    ``raw`` contains the user's options. The arguments ``driver``, ``benchmark_host`` and ``hosts``
    come from the inventory. See :class:`RequestBuilder` for the other arguments.

    Raises UsageError for the first invalid option.
    """
    asked = RequestBuilder(given(raw), root, benchmark_host, needs_stack, tuple(hosts), only_check)
    if needs_stack and named_release(asked.values) and not named(driver).runs_releases:
        raise UsageError(
            f"A release runs as processes, but this inventory uses the driver {driver}. Add "
            "-i processes, or use an inventory with stack_driver: processes."
        )
    return named(driver).check_request(asked)
