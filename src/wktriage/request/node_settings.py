"""Decides which of the node settings in a bundle a new run takes over.

A setting can name a program that the server starts, or an address that it calls. So only knobs and
variables of the Go runtime are taken, with a number, duration or flag as their value.
"""

from __future__ import annotations

import re
from collections.abc import Mapping
from typing import Any

from wktriage.core import commands
from wktriage.core.errors import UsageError
from wktriage.request import knobs
from wktriage.request.request import NODE_ENV

_OF_TYPE = {
    "integer": r"\d{1,12}",
    "boolean": r"true|false",
    "duration": r"0|(\d{1,12}(\.\d{1,9})?(h|m|s|ms|us|µs|ns)){1,4}",
}
_OF_GO = {
    "GOGC": r"\d{1,12}|off",
    "GOMAXPROCS": r"\d{1,12}",
    "GOMEMLIMIT": r"\d{1,19}(B|[KMGT]iB)?|off",
    "GODEBUG": r"[a-z0-9]{1,40}=\d{1,12}(,[a-z0-9]{1,40}=\d{1,12}){0,20}",
}
UNSET = "unset"
"""The value in ``node_env`` that leaves out a setting of the run that is repeated."""
_SHOWN, _LONGEST = 20, 200
"""Settings that an error lists, and characters of each."""


def is_known(name: str, value: object) -> bool:
    """Return whether a setting is a knob or a variable of Go, with a value of its type.

    A knob's range does not count: a value outside it is often the very cause to reproduce.
    """
    types = {knob.env: knob.type for knob in knobs.load().values() if knob.kind == "config"}
    pattern = _OF_GO.get(name) or _OF_TYPE.get(types.get(name, ""))
    return pattern is not None and re.fullmatch(pattern, str(value), re.ASCII) is not None


def for_run(recorded: object, wanted: object, given: object) -> dict[str, Any]:
    """Return ``node_env`` for a run that repeats or varies the run of a bundle.

    ``recorded`` are the bundle's settings, ``wanted`` the same after an experiment's change.
    ``given`` is the user's ``node_env``: a value for each recorded setting that is not known, or
    UNSET to leave it out. Raises UsageError if one is missing, or if it would change another.
    """
    if not isinstance(given := given or {}, Mapping):
        example = commands.options(node_env={"WK_LOG_LEVEL": "debug"})
        raise UsageError(f"node_env must be a mapping, for example {example}")
    before = dict(recorded) if isinstance(recorded, Mapping) else {}
    after = dict(wanted) if isinstance(wanted, Mapping) else {}
    unknown = {name: value for name, value in before.items() if not is_known(name, value)}
    if missing := {name: unknown[name] for name in unknown if name not in given}:
        raise UsageError(_ask_for(missing))
    for name, value in given.items():
        if name not in unknown and str(value).lower() != str(before.get(name)):
            raise UsageError(f"node_env {name}: the original run decides this, so leave it out")
    after |= {name: given[name] for name in unknown if after.get(name) == unknown[name]}
    return {name: value for name, value in after.items() if value not in (None, UNSET)}


def require_trusted(settings: Mapping[str, Any], given: object) -> None:
    """Raise UsageError for a setting that is neither known nor in the user's own ``node_env``."""
    own = given if isinstance(given, Mapping) else {}
    unknown = {n: v for n, v in settings.items() if not is_known(n, v) and own.get(n) != v}
    if unknown:
        raise UsageError(
            f"somebody else's case sets {min(unknown)[:_LONGEST]!a}, which is not a known knob. If "
            "you trust that, start an experiment of your own with --variable and --value"
        )


def _ask_for(settings: Mapping[str, object]) -> str:
    """Return the error that asks the user to confirm untrusted node settings by typing them."""
    names = sorted(settings)[:_SHOWN]
    option = commands.options(node_env={name: "VALUE" for name in names if NODE_ENV.match(name)})
    return "\n".join(
        [
            "the run had node settings that are hidden or not known knobs, so they are not taken "
            "from its bundle. A setting can make the server start a program or call an address.",
            *(f"  {name!a} is {settings[name]!a}"[:_LONGEST] for name in names),
            f"Give the values that you trust, or {UNSET} to leave a setting out: {option}",
        ]
    )
