"""Saves settings, such as the path of the WuKongIM checkout, and applies them to later runs.

A setting is saved automatically the first time that the user passes it.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Any

from wktriage.core import git, settings
from wktriage.core.errors import TriageError, UsageError
from wktriage.core.settings import BINARIES, CHECKOUT, COMMAND, INVENTORY
from wktriage.plugin_support import inventories
from wktriage.redaction import redact_text
from wktriage.request.code import CODE, RELEASE
from wktriage.stack.driver import Driver
from wktriage.stack.processes.programs import ON_HOSTS

REPLACE = "wk_remember"
"""The extra var that makes the given values replace the saved ones."""

_HOW = "To change saved settings, see wktriage check --help."


def completed(values: Mapping[str, Any], driver: Driver) -> tuple[dict[str, Any], list[str]]:
    """Fill in a missing checkout and build command from the saved settings.

    Returns the variables and a list of notes for the user. Saved binaries are added later by the
    driver, so that they do not override a requested build.
    """
    defaults = {CHECKOUT: settings.checkout()}
    if not values.get(BINARIES[0]) and not values.get(RELEASE):  # otherwise nothing is to be built
        defaults[COMMAND] = settings.load().get(COMMAND)
    missing = [name for name in driver.remembers if not values.get(name)]
    added = {name: value for name in missing if (value := defaults.get(name))}
    here, notes = settings.surrounding_checkout(), []
    used = str(Path(added[CHECKOUT]).resolve()) if CHECKOUT in added else None
    if CHECKOUT in missing and here not in (None, used):
        notes.append(
            "The checkout that you are in is not used automatically. If you trust it, pass it "
            "once with --wukongim-checkout."
        )
    return {**values, **added}, notes


def up_to_date(
    values: Mapping[str, Any], driver: Driver, *, may_build: bool
) -> tuple[dict[str, Any], list[str]]:
    """Switch to a build of the working tree if no server binary is saved, or if it is outdated.

    As in make, a binary is outdated if it is older than the last change in the checkout. Returns
    the variables and a list of notes for the user. Raises UsageError if the binary is outdated, but
    there is no build command or ``may_build`` is false.
    """
    chosen = (
        any(map(values.get, (BINARIES[0], CODE, RELEASE))) or values.get("stack_build") == "never"
    )
    if chosen or BINARIES[0] not in driver.remembers or not values.get(CHECKOUT):
        return dict(values), []
    binary, checkout = settings.load().get(BINARIES[0]), Path(stored(CHECKOUT, values[CHECKOUT]))
    can_build = may_build and values.get(COMMAND)
    if not binary and can_build:
        commit = git.resolve(checkout, git.WORKING_TREE)
        return {**values, CODE: commit}, [f"Using the working tree of {checkout}."]
    if not binary or not Path(binary).is_file():
        return dict(values), []
    if git.changed_at(checkout) <= Path(binary).stat().st_mtime:
        return dict(values), []
    outdated = f"saved binary {binary} is older than the last change in {checkout}"
    if can_build:
        commit = git.resolve(checkout, git.WORKING_TREE)
        return {**values, CODE: commit}, [f"The {outdated}, so the working tree is built instead."]
    automatic = ", or pass --stack-build-command to build it automatically" if may_build else ""
    raise UsageError(
        f"The {outdated}. Build it again{automatic}. To run the old binary anyway, pass it with "
        "--wukongim-binary."
    )


def overview() -> list[str]:
    """Return a line that lists the saved settings, or an empty list if there are none."""
    known = settings.load()
    return [f"Saved settings: {_listed(known)}. {_HOW}"] if known else []


def learn(
    typed: Mapping[str, Any], sources: Sequence[str], driver: Driver, *, replace: bool
) -> list[str]:
    """Save the settings from the command line, and return messages to show to the user.

    Args:
        typed: The variables that the user passed.
        sources: The paths of the inventories in use.
        driver: The driver, which determines the settings to save. The replay and attach drivers
            save nothing.
        replace: Whether to overwrite settings that were saved earlier.
    """
    if not driver.remembers or settings.file() is None:
        return []
    known, lines = settings.load(), []
    given = {name: stored(name, typed[name]) for name in driver.remembers if typed.get(name)}
    if len(sources) == 1 and Path(sources[0]).exists():
        given = {INVENTORY: inventories.short(sources[0]), **given}
    if COMMAND in given and redact_text(given[COMMAND]) != given[COMMAND]:
        del given[COMMAND]
        lines.append("The build command seems to contain a secret, so it was not saved.")
    other = {name: value for name, value in given.items() if known.get(name) != value}
    new = {name: value for name, value in other.items() if replace or name not in known}
    if once := {name: value for name, value in other.items() if name not in new}:
        lines.append(f"Only for this run: {_listed(once)}. {_HOW}")
    try:
        if CHECKOUT in given:
            settings.note_named(given[CHECKOUT])
        if new:
            settings.save(new)
            lines.append(f"Saved for later runs: {_listed(new)}. {_HOW}")
    except TriageError as error:
        lines.append(f"The settings were not saved: {error}")
    return lines


def stored(name: str, value: object) -> str:
    """Convert a setting's value to the string to save, making local paths absolute."""
    text = str(value)
    if name == COMMAND or text.startswith(ON_HOSTS):
        return text
    return str(Path(text).expanduser().absolute())


def is_default(name: str, value: object) -> bool:
    """Return whether ``value`` is already the default for the setting ``name``."""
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
