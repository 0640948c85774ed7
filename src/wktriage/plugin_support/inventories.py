"""Locates Ansible inventories.

A built-in inventory can be selected by a short name, such as ``compose``. Any other inventory is
selected by its path.
"""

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

    The project's inventories take precedence for ``NAME`` and ``inventory/NAME``. This is a
    security measure: Ansible executes inventory scripts, and the current directory may be
    untrusted. Other paths, such as ``./NAME``, and host lists (``a,b``) are returned unchanged.
    Raises UsageError if the inventory does not exist.
    """
    name = inventory.removeprefix("inventory/")
    if name and not name.startswith((".", "/")) and (DIRECTORY / name).exists():
        return str(DIRECTORY / name)
    if "," in inventory or (inventory and Path(inventory).exists()):
        return inventory
    hint = did_you_mean(Path(inventory).name, names())
    raise UsageError(f"no inventory {inventory!r}: it is neither a path nor a known name{hint}")


def default() -> str:
    """Return the inventory to use when ``-i`` is not given.

    This is normally the saved inventory. If that is ``compose`` and the user requested a release,
    ``processes`` is used instead. Raises UsageError if the settings file is damaged.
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
    """Return the inventory paths with the default placeholder replaced by a real inventory.

    When the user omits ``-i``, ansible.cfg supplies a placeholder inventory. This function replaces
    that placeholder with the result of :func:`default`.
    """
    return [default() if is_default([each]) else each for each in sources]


def is_default(sources: Iterable[str]) -> bool:
    """Return whether ``sources`` contains only the default inventory from ansible.cfg.

    Ansible uses that inventory when the user omits ``-i``.
    """
    return [Path(each).resolve() for each in sources] == [settings.DEFAULT_INVENTORY]


def short(inventory: str) -> str:
    """Return the short name of a project inventory. Other paths are returned unchanged."""
    return inventory.removeprefix(f"{DIRECTORY}/")


def no_hosts(group: str, inventories: Iterable[str]) -> str:
    """Return the error message to show when the inventories define no hosts in ``group``."""
    try:
        places = ", ".join(actual(inventories)) or "the inventory"
    except UsageError as damaged_settings:
        return str(damaged_settings)
    known = ", ".join(f"inventory/{name}" for name in names())
    return (
        f"There is no host of group {group} in {places}. Use -i to choose one of {known}, or your "
        "own inventory that defines this group."
    )
