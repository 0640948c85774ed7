"""Defines the workload settings of the load simulator, and validates their values."""

from __future__ import annotations

import math
from collections.abc import Mapping
from contextlib import suppress
from typing import TYPE_CHECKING, Annotated, Any, Literal, NamedTuple

import msgspec
from msgspec import Meta

from wktriage.core.declarations import Declared, convert
from wktriage.core.durations import Duration, Rate, parse_rate
from wktriage.core.errors import UsageError


class Key(NamedTuple):
    """The definition of one workload setting.

    Attributes:
        name: The name of the setting in wktriage.
        variable: The simulator's environment variable for the setting, or None if there is none.
        status: The setting's field name under ``config`` in the simulator's /status response.
        kind: The type of the value, which is "integer", "rate", "duration" or "text".
        minimum: The smallest allowed value of an integer setting.
        choices: The allowed values of a text setting.
    """

    name: str
    variable: str | None
    status: str
    kind: str
    minimum: int | None = None
    choices: tuple[str, ...] = ()


_USER_KEYS = (
    Key("users", "WK_SIM_USERS", "total_users", "integer", 1),
    Key("person_channels", "WK_SIM_PERSON_CHANNELS", "person_channels", "integer", 0),
    Key("group_channels", "WK_SIM_GROUP_CHANNELS", "group_channels", "integer", 0),
    Key("group_members", "WK_SIM_GROUP_MEMBERS", "group_members", "integer", 0),
    Key("rate", "WK_SIM_RATE", "person_rate_per_channel", "rate"),
    Key("concurrency", "WK_SIM_TRAFFIC_CONCURRENCY", "concurrency", "integer", 0),
    Key("warmup", "WK_SIM_WARMUP", "warmup", "duration"),
    Key(
        "verify_recv",
        "WK_SIM_VERIFY_RECV",
        "verify_recv",
        "text",
        choices=("none", "sampled", "full"),
    ),
)
"""Keys that the user may set."""

_INTERNAL_KEYS = (
    Key("uid_prefix", "WK_SIM_UID_PREFIX", "uid_prefix", "text"),
    Key("connect_rate", None, "connect_rate", "integer"),
)
"""Keys that the harness sets."""

TABLE: Mapping[str, Key] = {key.name: key for key in (*_USER_KEYS, *_INTERNAL_KEYS)}

KEYS = tuple(key.name for key in _USER_KEYS)
"""Names of the keys that the user may set."""

VARIABLES: Mapping[str, str] = {k.variable: k.name for k in TABLE.values() if k.variable}
"""Maps the simulator's environment variables to workload keys."""

STATUS_NAMES: Mapping[str, str] = {key.status: key.name for key in TABLE.values()}
"""Maps the fields under ``config`` in the simulator's /status response to workload keys."""

INTEGERS = frozenset(name for name in KEYS if TABLE[name].kind == "integer")


def _type(key: Key) -> Any:
    if key.choices:
        return Literal[key.choices]
    whole = Annotated[int, Meta(ge=key.minimum)]
    return {"integer": whole, "rate": Rate, "duration": Duration}[key.kind]


# Made from the table at run time, which a type checker cannot follow.
if TYPE_CHECKING:
    Workload = Declared
else:
    Workload = msgspec.defstruct(
        "Workload",
        [(key.name, _type(key)) for key in _USER_KEYS],
        bases=(Declared,),
        namespace={"__doc__": "The workload values that the user may set."},
        frozen=True,
    )

_DOCUMENT_TYPES: Mapping[str, Any] = {"integer": int | None}

Document = msgspec.defstruct(
    "WorkloadDocument",
    [
        ("scenario", str | None, None),
        *((key.name, _DOCUMENT_TYPES.get(key.kind, str | None), None) for key in TABLE.values()),
    ],
    frozen=True,
    forbid_unknown_fields=True,
)
"""config/workload.json of a bundle: the workload of the run, None for unknown values."""


def check(workload: Mapping[str, Any]) -> None:
    """Raise UsageError for a workload that the simulator would refuse or silently change.

    The rules are from WuKongIM's ``internal/bench/devsim/config.go``. With a bad value, the
    simulator would exit before it opens its status port, and be restarted forever.
    """
    for name in KEYS:
        convert(workload[name], _type(TABLE[name]), name)
    if not parse_rate(workload["rate"]):
        raise UsageError(f"rate={workload['rate']} is invalid. It must be more than 0.")
    users, person = workload["users"], workload["person_channels"]
    group, members = workload["group_channels"], workload["group_members"]
    if 2 * person > users:
        raise UsageError(
            f"person_channels={person} needs {2 * person} users (two each), but users={users}"
        )
    if group > 0 and members > users:
        raise UsageError(f"group_members={members} is invalid. It must not exceed users={users}.")
    if person + group == 0:
        raise UsageError("The workload has no channels. Set person_channels or group_channels.")
    # A group needs a sender and a recipient.
    if group > 0 and members < 2:
        raise UsageError(f"group_members={members}: a group needs at least 2 members")


def valid(recorded: Mapping[str, Any]) -> dict[str, Any]:
    """Return a recorded workload without its invalid values and internal settings."""
    values = {}
    for name in KEYS:
        with suppress(msgspec.ValidationError):
            values[name] = msgspec.convert(recorded.get(name), _type(TABLE[name]), strict=False)
    return values


def offered(workload: Mapping[str, Any]) -> float:
    """Return the total message rate of a workload across all channels, in messages per second."""
    channels = int(workload["person_channels"]) + int(workload["group_channels"])
    return channels * (parse_rate(workload["rate"]) or 0.0)


def rate_for(workload: Mapping[str, Any], messages: float) -> str:
    """Convert a total rate in messages per second to a per-channel rate, rounded down.

    For example, ``messages=100`` gives "5/s" for a workload with 20 channels.
    """
    channels = int(workload["person_channels"]) + int(workload["group_channels"])
    return f"{math.floor(messages / channels * 1e9 + 1e-3) / 1e9:.15g}/s"


def scaled(workload: Mapping[str, Any], share: float) -> dict[str, Any]:
    """Return a copy of the workload with its user and channel counts multiplied by ``share``.

    The warm-up keeps its length so that all channels are created before the measurement starts. In
    a test with a 3-second warm-up, 13 % of the channels were created too late.
    """
    person, group = (
        math.ceil(share * workload[f"{kind}_channels"]) for kind in ("person", "group")
    )
    users = max(round(share * workload["users"]), 2 * person, workload["group_members"])
    counts = {"users": users, "person_channels": person, "group_channels": group}
    return {**workload, **counts}


def spread(workload: Mapping[str, Any], times: int) -> dict[str, Any]:
    """Spread a workload over more channels without changing the total message rate.

    ``times`` is the factor by which the channel counts are multiplied. The result contains only the
    settings that changed.
    """
    wider = {kind: times * workload[kind] for kind in ("person_channels", "group_channels")}
    wider["users"] = max(workload["users"], 2 * wider["person_channels"])
    wider["rate"] = rate_for(wider, offered(workload))
    return {name: value for name, value in wider.items() if value != workload[name]}


def environment(workload: Mapping[str, Any]) -> dict[str, str]:
    """Convert a workload to the simulator's environment variables.

    The workload must include the ``uid_prefix`` key.
    """
    return {variable: str(workload[name]) for variable, name in VARIABLES.items()}
