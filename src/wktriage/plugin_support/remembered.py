"""Gives a run the remembered settings, and remembers those that it is the first to name."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Any

from wktriage.bundle.redaction import redact_text
from wktriage.core import settings
from wktriage.core.errors import TriageError
from wktriage.core.settings import BINARIES, CHECKOUT, COMMAND, INVENTORY
from wktriage.plugin_support import inventories
from wktriage.stack.driver import Driver
from wktriage.stack.processes.driver import ON_HOSTS

REPLACE = "wk_remember"
"""The extra var with which given values replace the remembered ones."""

_EVIDENCE = ("bundle", "control", "like")
_HOW = "wktriage check --help says how to change that."


def completed(
    values: Mapping[str, Any], driver: Driver, *, default_inventory: bool
) -> tuple[dict[str, Any], list[str]]:
    """Return a run's variables with defaults for those that it lacks, and lines that name them.

    Binaries are only named. Their driver takes them, since a build must not be replaced by them.
    """
    known = settings.load()
    used = {n: known[n] for n in driver.remembers if n in known and not values.get(n)}
    if values.get(BINARIES[0]):  # nothing is to be built
        used.pop(COMMAND, None)
    lines, added = [], {name: used[name] for name in (CHECKOUT, COMMAND) if name in used}
    open_ = CHECKOUT in driver.remembers and not values.get(CHECKOUT)
    if open_ and (here := settings.surrounding_checkout(map(values.get, _EVIDENCE))):
        added[CHECKOUT] = here
        used.pop(CHECKOUT, None)
        lines.append(f"Using the checkout that you are in: {here}")
    if default_inventory and INVENTORY in known:
        used = {INVENTORY: known[INVENTORY], **used}
    if used:
        lines.append(f"Using remembered {_listed(used)}. {_HOW}")
    return {**values, **added}, lines


def learn(
    typed: Mapping[str, Any], sources: Sequence[str], driver: Driver, *, replace: bool
) -> list[str]:
    """Remember what the user typed for a run that can start; return lines that say so.

    ``sources`` are the inventories. Without ``replace``, a remembered value stays: another one is
    for this run only. Nothing is learned from a replay, or from a cluster that runs already.
    """
    if not driver.remembers or settings.file() is None:
        return []
    known, lines = settings.load(), []
    given = {name: stored(name, typed[name]) for name in driver.remembers if typed.get(name)}
    if len(sources) == 1 and Path(sources[0]).exists():
        given = {INVENTORY: inventories.short(sources[0]), **given}
    if COMMAND in given and redact_text(given[COMMAND]) != given[COMMAND]:
        del given[COMMAND]
        lines.append("The build command seems to contain a secret, so it is not remembered.")
    other = {name: value for name, value in given.items() if known.get(name) != value}
    new = {name: value for name, value in other.items() if replace or name not in known}
    if once := {name: value for name, value in other.items() if name not in new}:
        lines.append(f"Only for this run: {_listed(once)}. {_HOW}")
    if new:
        try:
            settings.save(new)
            lines.append(f"Remembered for later runs: {_listed(new)}. {_HOW}")
        except TriageError as error:
            lines.append(f"Nothing is remembered: {error}")
    return lines


def stored(name: str, value: object) -> str:
    """Return a value in the form in which it is remembered: valid in any directory."""
    text = str(value)
    if name == COMMAND or text.startswith(ON_HOSTS):
        return text
    return str(Path(text).expanduser().absolute())


def is_default(name: str, value: object) -> bool:
    """Return whether a later command gets this value of a variable without naming it."""
    default = settings.checkout() if name == CHECKOUT else settings.load().get(name)
    return default is not None and default == stored(name, value)


def _listed(values: Mapping[str, str]) -> str:
    def shown(name: str, value: str) -> str:
        if name == COMMAND:
            return "build command"
        home = f"{Path.home()}/"
        value = f"~/{value.removeprefix(home)}" if value.startswith(home) else value
        return f"{'checkout' if name == CHECKOUT else name.removesuffix('_binary')} {value}"

    return ", ".join(shown(*each) for each in values.items())
