"""Saves the user's WuKongIM checkout, binaries, build command and inventory between runs.

These settings determine which programs are executed. For security, they are stored in one file in
the user's home directory and are only saved from the command line. They never come from the current
directory, an inventory, a bundle or a case.
"""

from __future__ import annotations

import os
import re
from collections.abc import Mapping
from pathlib import Path
from typing import Any

from wktriage.core import private_files
from wktriage.core.errors import UsageError
from wktriage.core.json_files import read_object, write_object
from wktriage.core.paths import PROJECT

FILE, OFF = "WKTRIAGE_SETTINGS", "off"
"""The environment variable that overrides the file's path, and the value that disables the file."""

INVENTORY, CHECKOUT, COMMAND = "inventory", "wukongim_checkout", "stack_build_command"
BINARIES = ("wukongim_binary", "wkbench_binary")
NAMES = (INVENTORY, CHECKOUT, *BINARIES, COMMAND)

_NAMED = "named_checkouts"
"""The key that lists every checkout that the user has passed explicitly, and therefore trusts."""

DEFAULT_INVENTORY = PROJECT / "inventory" / "remembered.yml"
"""The default inventory in ansible.cfg. It is a placeholder for :func:`inventory`."""

_MODULE = re.compile(rb"^module github\.com/WuKongIM/WuKongIM(/v\d+)?\s*$", re.MULTILINE)


def file() -> Path | None:
    """Return the path of the settings file, or None if saved settings are disabled."""
    if named := os.environ.get(FILE):
        return None if named == OFF else Path(named).absolute()
    # The XDG specification says to ignore a relative path.
    home = Path(os.environ.get("XDG_CONFIG_HOME", ""))
    return (home if home.is_absolute() else Path.home() / ".config") / "wktriage" / "settings.json"


def load() -> dict[str, str]:
    """Return the saved settings. Raises UsageError if the file is damaged."""
    found = _document()
    return {name: found[name] for name in NAMES if found.get(name)}


def _document() -> dict[str, Any]:
    path = file()
    if path is None or not os.path.exists(path):  # noqa: PTH110 (never raises)
        return {}
    found = read_object(path)
    if found is None or not all(_is_valid(*entry) for entry in found.items()):
        raise UsageError(f"{path} is damaged: correct it, or run wktriage check --forget")
    return found


def _is_valid(key: str, value: object) -> bool:
    texts = value if key == _NAMED else [value]
    return isinstance(texts, list) and all(isinstance(text, str) for text in texts)


def save(values: Mapping[str, object]) -> None:
    """Merge the given values into the user's settings file.

    Does nothing if saved settings are disabled. Raises TriageError if the file cannot be written.
    """
    if path := file():
        write_object(path.resolve(), {**_document(), **values})


def forget() -> None:
    """Delete the settings file."""
    if path := file():
        path.unlink(missing_ok=True)


def inventory() -> str:
    """Return the path of the Ansible inventory to use when the user does not pass ``-i``.

    Raises UsageError if the settings file is damaged.
    """
    return str(DEFAULT_INVENTORY.parent / load().get(INVENTORY, "compose"))


def note_named(directory: str) -> None:
    """Mark a checkout as trusted. Raises TriageError if the settings cannot be written."""
    named, real = _document().get(_NAMED, []), os.path.realpath(directory)
    if real not in named:
        save({_NAMED: [*named, real]})


def surrounding_checkout() -> str | None:
    """Return the WuKongIM checkout that contains the current directory, or None.

    This function does not check whether the user trusts the checkout.
    """
    here = Path.cwd()
    top = next((each for each in (here, *here.parents) if (each / ".git").exists()), None)
    if top is None:
        return None
    return str(top) if _MODULE.search(private_files.read(top / "go.mod", 4096) or b"") else None


def checkout() -> str | None:
    """Return the WuKongIM checkout to use when the user does not specify a checkout.

    The checkout that contains the current directory is preferred, but only if the user has passed
    it to wktriage before. This restriction exists because an untrusted git configuration can run
    arbitrary programs. The fallback is the checkout in the saved settings, or None.

    Raises UsageError if the settings file is damaged.
    """
    here = surrounding_checkout()
    return here if here in _document().get(_NAMED, ()) else load().get(CHECKOUT)
