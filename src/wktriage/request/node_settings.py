"""Decides which node settings from a bundle are safe to reuse in a new run.

A setting can make the server start a program or connect to an address. We therefore reuse only
known knobs and Go runtime variables whose value is a number, a duration or a boolean.
"""

from __future__ import annotations

import re
from collections.abc import Mapping
from typing import Any

from wktriage.core import commands
from wktriage.core.errors import UsageError
from wktriage.request import knobs
from wktriage.request.request import NODE_ENV

_PATTERN_BY_TYPE = {
    "integer": r"\d{1,12}",
    "boolean": r"true|false",
    "duration": r"0|(\d{1,12}(\.\d{1,9})?(h|m|s|ms|us|µs|ns)){1,4}",
}
_GO_PATTERNS = {
    "GOGC": r"\d{1,12}|off",
    "GOMAXPROCS": r"\d{1,12}",
    "GOMEMLIMIT": r"\d{1,19}(B|[KMGT]iB)?|off",
    "GODEBUG": r"[a-z0-9]{1,40}=\d{1,12}(,[a-z0-9]{1,40}=\d{1,12}){0,20}",
}
UNSET = "unset"
"""The ``node_env`` value that removes a setting when a run is repeated."""
_SHOWN, _LONGEST = 20, 200
"""The maximum number of settings in an error message, and the maximum length of each."""


def is_known(name: str, value: object) -> bool:
    """Return whether a setting is a known knob or Go runtime variable with a well-formed value.

    The knob's range is not checked, because an out-of-range value is often the cause of the problem
    that the user wants to reproduce.
    """
    types = {knob.env: knob.type for knob in knobs.load().values() if knob.kind == "config"}
    pattern = _GO_PATTERNS.get(name) or _PATTERN_BY_TYPE.get(types.get(name, ""))
    return pattern is not None and re.fullmatch(pattern, str(value), re.ASCII) is not None


def for_run(recorded: object, wanted: object, given: object) -> dict[str, Any]:
    """Return the environment variables for the nodes when an earlier run is repeated.

    A bundle can come from an untrusted source, so unknown settings are not copied from it. The user
    must supply a value for each unknown setting, or "unset" to drop the setting.

    Args:
        recorded: The settings of the earlier run.
        wanted: The same settings with the experiment's change applied.
        given: The settings that the user passed in ``node_env``.

    Raises:
        UsageError: The user gave no value for an unknown setting, or tried to change any other
            setting.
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
            raise UsageError(
                f"node_env {name}: this setting is taken from the original run, so leave it out"
            )
    after |= {name: given[name] for name in unknown if after.get(name) == unknown[name]}
    return {name: value for name, value in after.items() if value not in (None, UNSET)}


def require_trusted(settings: Mapping[str, Any], given: object) -> None:
    """Raise UsageError if any of the node settings is untrusted.

    A setting is trusted if :func:`is_known` accepts it, or if the user passed the same value
    explicitly. ``given`` contains the settings that the user passed.
    """
    own = given if isinstance(given, Mapping) else {}
    unknown = {n: v for n, v in settings.items() if not is_known(n, v) and own.get(n) != v}
    if unknown:
        raise UsageError(
            f"This case was created elsewhere and sets {min(unknown)[:_LONGEST]!a}, which is not "
            "a known knob. If you trust the setting, start your own experiment with --variable "
            "and --value."
        )


def _ask_for(settings: Mapping[str, object]) -> str:
    """Return the error that asks the user to confirm untrusted node settings by typing them."""
    names = sorted(settings)[:_SHOWN]
    option = commands.options(node_env={name: "VALUE" for name in names if NODE_ENV.match(name)})
    return "\n".join(
        [
            "These node settings of the original run are redacted or unknown. They are not "
            "reused automatically, because a setting can make the server start a program or "
            "connect to an address.",
            *(f"  {name!a} is {settings[name]!a}"[:_LONGEST] for name in names),
            f"Give the values that you trust, or {UNSET} to leave a setting out: {option}",
        ]
    )
