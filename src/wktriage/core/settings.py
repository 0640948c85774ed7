"""Remembers where the user's WuKongIM is, how it is built, and which inventory runs it.

These settings start programs. So they lie in one file in the user's home, and come only from a
command line: never from the current directory, an inventory, a bundle or a case.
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
"""The environment variable that names another file, and its value for none."""

INVENTORY, CHECKOUT, COMMAND = "inventory", "wukongim_checkout", "stack_build_command"
BINARIES = ("wukongim_binary", "wkbench_binary")
NAMES = (INVENTORY, CHECKOUT, *BINARIES, COMMAND)

_NAMED = "named_checkouts"
"""The key for all checkouts that the user has ever named."""

DEFAULT_INVENTORY = PROJECT / "inventory" / "remembered.yml"
"""The inventory of ansible.cfg, which stands for :func:`inventory`."""

_MODULE = re.compile(rb"^module github\.com/WuKongIM/WuKongIM(/v\d+)?\s*$", re.MULTILINE)


def file() -> Path | None:
    """Return the file of the settings, which may not exist; None if they are switched off."""
    if named := os.environ.get(FILE):
        return None if named == OFF else Path(named).absolute()
    # The XDG specification says to ignore a relative path.
    home = Path(os.environ.get("XDG_CONFIG_HOME", ""))
    return (home if home.is_absolute() else Path.home() / ".config") / "wktriage" / "settings.json"


def load() -> dict[str, str]:
    """Return what is remembered. Raises UsageError if the file is damaged."""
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
    """Add these values, or replace them. Raises TriageError if the file can't be written."""
    if path := file():
        write_object(path.resolve(), {**_document(), **values})


def forget() -> None:
    """Forget all settings."""
    if path := file():
        path.unlink(missing_ok=True)


def inventory() -> str:
    """Return the path of the inventory to use without ``-i``. Raises as :func:`load` does."""
    return str(DEFAULT_INVENTORY.parent / load().get(INVENTORY, "compose"))


def note_named(directory: str) -> None:
    """Note that the user has named this checkout. Raises as :func:`save` does."""
    named, real = _document().get(_NAMED, []), os.path.realpath(directory)
    if real not in named:
        save({_NAMED: [*named, real]})


def surrounding_checkout() -> str | None:
    """Return the WuKongIM checkout that contains the current directory; it may be untrusted."""
    here = Path.cwd()
    top = next((each for each in (here, *here.parents) if (each / ".git").exists()), None)
    if top is None:
        return None
    return str(top) if _MODULE.search(private_files.read(top / "go.mod", 4096) or b"") else None


def checkout() -> str | None:
    """Return the checkout to use if none is given. Raises as :func:`load` does.

    That is the surrounding one if the user has named it before, else the remembered one. Git runs
    programs that a repository's configuration names, so it must never see a stranger's.
    """
    here = surrounding_checkout()
    return here if here in _document().get(_NAMED, ()) else load().get(CHECKOUT)
