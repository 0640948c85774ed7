"""Reads a user's ``wkbench run`` scenario file and converts its limits to success criteria."""

from __future__ import annotations

import json
from collections.abc import Mapping
from dataclasses import dataclass
from pathlib import Path
from typing import Annotated, Any, Literal

from msgspec import Meta, Struct

from wktriage.core.declarations import convert
from wktriage.core.durations import Duration, Rate, parse_duration, parse_rate
from wktriage.core.errors import UsageError
from wktriage.core.json_files import parse_object
from wktriage.core.yaml_files import read_mapping
from wktriage.request import workload as workloads
from wktriage.request.load import P99

VARIABLE, SCENARIO = "wkbench_scenario", "own-file"
ADJUSTABLE = ("rate", "warmup")

Share = Annotated[float, Meta(ge=0, le=1)]


# Only the keys that the harness needs. wkbench checks the others.
class _Run(Struct, frozen=True):
    duration: Duration = "0s"
    warmup: Duration = "0s"


class _Objectives(Struct, frozen=True):
    ingress_qps: Rate | None = None
    tolerance_ratio: Share = 0.0


class _Hard(Struct, frozen=True):
    max_connect_error_rate: Share = 0.0
    max_sendack_error_rate: Share = 0.0
    max_recv_verify_error_rate: Share = 0.0


class _Soft(Struct, frozen=True):
    max_sendack_p99: Duration = "0s"
    max_recv_p99: Duration = "0s"


class _Limits(Struct, frozen=True):
    hard: _Hard = _Hard()
    soft: _Soft = _Soft()


class _Churn(Struct, frozen=True):
    enabled: bool = False
    interval: Duration = "0s"


class _Online(Struct, frozen=True):
    total_users: Annotated[int, Meta(ge=1)]
    connect_rate: Rate | None = None
    churn: _Churn = _Churn()


class _Members(Struct, frozen=True):
    count: int = 0


class _Profile(Struct, frozen=True):
    name: str
    channel_type: Literal["person", "group"]
    count: Annotated[int, Meta(ge=1)]
    members: _Members = _Members()


class _Channels(Struct, frozen=True):
    profiles: list[_Profile]


class _Traffic(Struct, frozen=True):
    channel_ref: str
    rate_per_channel: Rate
    concurrency: int = 0
    verify: dict[str, dict[str, Any]] = {}


class _Messages(Struct, frozen=True):
    traffic: Annotated[list[_Traffic], Meta(min_length=1)]


class _File(Struct, frozen=True):
    version: Literal["wkbench/v1"]
    online: _Online
    channels: _Channels
    messages: _Messages
    run: _Run = _Run()
    objectives: _Objectives = _Objectives()
    limits: _Limits = _Limits()


@dataclass(frozen=True)
class ScenarioFile:
    """A validated wkbench scenario. ``text`` contains the complete file as JSON."""

    text: str
    _file: _File

    @classmethod
    def checked(cls, document: Mapping[str, Any], where: str) -> ScenarioFile:
        """Validate the parsed contents of a scenario file, and return a ``ScenarioFile``.

        Raises UsageError if the contents are invalid. ``where`` is the file name to show in the
        error message.
        """
        text = json.dumps(document, sort_keys=True, default=str)
        # wkbench expands variables from the coordinator's environment, which contains the workers'
        # secret token.
        if "$" in text:
            raise UsageError(
                f"{where}: variables ($NAME) are not supported. Replace them with their values."
            )
        file = convert(document, _File, where)
        profiles = {profile.name for profile in file.channels.profiles}
        if unknown := {each.channel_ref for each in file.messages.traffic} - profiles:
            raise UsageError(
                f"{where}: channel_ref {min(unknown)!r} is not defined in channels.profiles"
            )
        return cls(text, file)

    @property
    def seconds(self) -> float:
        """The duration of the run in seconds, or 0 if the file does not set it."""
        return parse_duration(self._file.run.duration) or 0.0

    @property
    def churn_seconds(self) -> float:
        """The seconds between rounds of reconnects, or 0 if churn is disabled."""
        churn = self._file.online.churn
        return (parse_duration(churn.interval) or 0.0) * churn.enabled

    @property
    def connect_rate(self) -> float | None:
        """The number of users that connect per second, or None if the file sets no limit."""
        return parse_rate(self._file.online.connect_rate)

    @property
    def offered(self) -> float:
        """The total offered load in messages per second."""
        counts = {profile.name: profile.count for profile in self._file.channels.profiles}
        traffic = self._file.messages.traffic
        return sum(counts[t.channel_ref] * (parse_rate(t.rate_per_channel) or 0.0) for t in traffic)

    @property
    def limits(self) -> dict[str, float]:
        """A mapping from signal names to the limits that the scenario file sets.

        A limit of 0 has the same meaning as in wkbench. For an error rate, 0 means that no errors
        are allowed. For a latency, 0 means that there is no limit.
        """
        hard, soft, goals = self._file.limits.hard, self._file.limits.soft, self._file.objectives
        limits = {
            "connect_error_ratio": hard.max_connect_error_rate,
            "send_error_ratio": hard.max_sendack_error_rate,
            "recv_error_ratio": hard.max_recv_verify_error_rate,
        }
        for name, text in ((P99, soft.max_sendack_p99), ("client_receive_p99", soft.max_recv_p99)):
            if seconds := parse_duration(text):
                limits[name] = seconds
        if (wanted := parse_rate(goals.ingress_qps)) and self.offered:
            least = wanted * (1 - goals.tolerance_ratio) / self.offered
            limits["client_unsent_ratio"] = round(max(0.0, 1 - least), 6)
        return limits

    def workload(self, chosen: Mapping[str, Any]) -> dict[str, Any]:
        """Convert the scenario file to workload settings, such as ``users`` and ``rate``.

        In the result, ``rate`` is the mean message rate per channel. ``chosen`` contains the user's
        overrides. Raises UsageError if an override changes a setting other than ``rate`` or
        ``warmup``.
        """
        traffic, users = self._file.messages.traffic, self._file.online.total_users
        loaded = {each.channel_ref for each in traffic}
        used = [profile for profile in self._file.channels.profiles if profile.name in loaded]
        modes = {each.verify.get("recv", {}).get("mode") for each in traffic}
        own: dict[str, Any] = {
            "users": users,
            "person_channels": sum(p.count for p in used if p.channel_type == "person"),
            "group_channels": sum(p.count for p in used if p.channel_type == "group"),
            # Larger groups have offline members.
            "group_members": min(users, max(2, *(p.members.count for p in used))),
            "concurrency": max(each.concurrency for each in traffic),
            "warmup": self._file.run.warmup,
            "verify_recv": next((mode for mode in ("sampled", "full") if mode in modes), "none"),
        }
        own["rate"] = workloads.rate_for(own, self.offered)
        for name, value in chosen.items():
            if name not in ADJUSTABLE and value != own[name]:
                raise UsageError(
                    f"{name}={value} conflicts with the {VARIABLE} file, which sets {own[name]}. "
                    "Change the value in that file."
                )
        return {**own, **chosen}


def requested(values: Mapping[str, Any]) -> ScenarioFile | None:
    """Load the scenario from the extra var ``wkbench_scenario``, or return None if it is unset.

    The value is either a file path or inline JSON. Raises UsageError if the scenario is invalid or
    conflicts with the extra var ``scenario``.
    """
    given, name = values.get(VARIABLE), values.get("scenario")
    if given is None:
        if name == SCENARIO:
            raise UsageError(f"scenario {SCENARIO} needs --wkbench-scenario FILE")
        return None
    if name not in (None, SCENARIO):
        raise UsageError(f"{VARIABLE} already defines the scenario, so leave out scenario={name}")
    if str(given).startswith("{"):
        return ScenarioFile.checked(parse_object(str(given)) or {}, VARIABLE)
    path = Path(str(given)).expanduser()
    return ScenarioFile.checked(read_mapping(path), str(path))
