"""Gives a run the remembered settings, and remembers those that it is the first to name."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Any

from wktriage.bundle.redaction import redact_text
from wktriage.core import git, settings
from wktriage.core.errors import TriageError, UsageError
from wktriage.core.settings import BINARIES, CHECKOUT, COMMAND, INVENTORY
from wktriage.plugin_support import inventories
from wktriage.request.code import CODE, RELEASE
from wktriage.stack.driver import Driver
from wktriage.stack.processes.programs import ON_HOSTS

REPLACE = "wk_remember"
"""The extra var with which given values replace the remembered ones."""

_HOW = "wktriage check --help says how to change that."


def completed(values: Mapping[str, Any], driver: Driver) -> tuple[dict[str, Any], list[str]]:
    """Return a run's variables with the checkout and build command that it lacks, and notes.

    Binaries are taken by their driver, since a build must not be replaced by them.
    """
    defaults = {CHECKOUT: settings.checkout()}
    if not values.get(BINARIES[0]) and not values.get(RELEASE):  # otherwise nothing is to be built
        defaults[COMMAND] = settings.load().get(COMMAND)
    lacking = [name for name in driver.remembers if not values.get(name)]
    added = {name: value for name in lacking if (value := defaults.get(name))}
    here, notes = settings.surrounding_checkout(), []
    used = str(Path(added[CHECKOUT]).resolve()) if CHECKOUT in added else None
    if CHECKOUT in lacking and here not in (None, used):
        notes.append(
            "The checkout that you are in is not used. If it is your own, name it once with "
            "--wukongim-checkout."
        )
    return {**values, **added}, notes


def up_to_date(
    values: Mapping[str, Any], driver: Driver, *, may_build: bool
) -> tuple[dict[str, Any], list[str]]:
    """Return a run's variables, with a build in place of an outdated remembered server, and notes.

    As for make, a binary is outdated if it is older than the last change of the checkout. Raises
    UsageError if it can't be built: there is no command, or a search has planned its runs already.
    """
    binary = settings.load().get(BINARIES[0]) if BINARIES[0] in driver.remembers else None
    chosen = (
        any(map(values.get, (BINARIES[0], CODE, RELEASE))) or values.get("stack_build") == "never"
    )
    if chosen or not binary or not values.get(CHECKOUT) or not Path(binary).is_file():
        return dict(values), []
    checkout = Path(stored(CHECKOUT, values[CHECKOUT]))
    if git.changed_at(checkout) <= Path(binary).stat().st_mtime:
        return dict(values), []
    outdated = f"remembered binary {binary} is older than the last change in {checkout}"
    if may_build and values.get(COMMAND):
        commit = git.resolve(checkout, git.WORKING_TREE)
        return {**values, CODE: commit}, [f"The {outdated}, so a build of the working tree runs."]
    automatic = ", or add --stack-build-command once to have that done" if may_build else ""
    raise UsageError(
        f"the {outdated}: build it again{automatic}. To run it as it is, name it with "
        "--wukongim-binary"
    )


def overview() -> list[str]:
    """Return a line with all that is remembered, if anything is."""
    known = settings.load()
    return [f"Remembered: {_listed(known)}. {_HOW}"] if known else []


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
    try:
        if CHECKOUT in given:
            settings.note_named(given[CHECKOUT])
        if new:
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
