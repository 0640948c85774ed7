"""Finds inventories: the project's by short name, others by path."""

from __future__ import annotations

from collections.abc import Iterable
from pathlib import Path

from wktriage.core import settings
from wktriage.core.errors import UsageError
from wktriage.core.paths import PROJECT
from wktriage.core.suggestions import did_you_mean
from wktriage.plugin_support import extra_vars
from wktriage.request.code import CODE, COMMAND, RELEASE, is_release

DIRECTORY = PROJECT / "inventory"


def names() -> list[str]:
    """Return the short names of the project's inventories, without the examples."""
    return sorted(p.name for p in DIRECTORY.iterdir() if p.is_dir() and p.suffix != ".example")


def resolve(inventory: str) -> str:
    """Return the inventory to pass to Ansible, given its short name or path.

    ``NAME`` and ``inventory/NAME`` are the project's wherever it has them: Ansible runs an
    executable inventory, and the current directory may be a stranger's. Other paths, such as
    ``./NAME``, and lists of hosts (``a,b``) are returned as they are. Raises UsageError with the
    known names for anything else.
    """
    name = inventory.removeprefix("inventory/")
    if name and not name.startswith((".", "/")) and (DIRECTORY / name).exists():
        return str(DIRECTORY / name)
    if "," in inventory or (inventory and Path(inventory).exists()):
        return inventory
    hint = did_you_mean(Path(inventory).name, names())
    raise UsageError(f"no inventory {inventory!r}: it is neither a path nor a known name{hint}")


def default() -> str:
    """Return the inventory of a playbook without ``-i``. Raises UsageError for damaged settings.

    That is the remembered one, except that a release runs as processes instead of on Compose.
    """
    remembered = settings.inventory()
    if short(remembered) != "compose":
        return remembered
    typed = extra_vars.unencrypted()
    can_build = bool(typed.get(COMMAND) or settings.load().get(COMMAND))
    revisions = (str(typed.get(name)) for name in (CODE, "base", "head"))
    if typed.get(RELEASE) or any(is_release(each, can_build=can_build) for each in revisions):
        return str(DIRECTORY / "processes")
    return remembered


def actual(sources: Iterable[str]) -> list[str]:
    """Return Ansible's inventories, with :func:`default` in place of the one in ansible.cfg."""
    return [default() if is_default([each]) else each for each in sources]


def is_default(sources: Iterable[str]) -> bool:
    """Return whether Ansible's inventories are just the one that stands for the remembered."""
    return [Path(each).resolve() for each in sources] == [settings.DEFAULT_INVENTORY]


def short(inventory: str) -> str:
    """Return the short name of one of the project's inventories, and any other as it is."""
    return inventory.removeprefix(f"{DIRECTORY}/")


def no_hosts(group: str, inventories: Iterable[str]) -> str:
    """Return the error message for inventories without hosts in a playbook's group."""
    try:
        places = ", ".join(actual(inventories)) or "the inventory"
    except UsageError as damaged_settings:
        return str(damaged_settings)
    known = ", ".join(f"inventory/{name}" for name in names())
    return (
        f"no host of group {group} in {places}. Choose an inventory with -i: {known}, "
        f"or your own with this group."
    )
