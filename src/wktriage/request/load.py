"""Load settings for scenarios that use ``wkbench run`` instead of the ``dev-sim`` simulator."""

from __future__ import annotations

import math
from collections.abc import Mapping
from typing import Annotated, Any

from msgspec import Meta

from wktriage.core.declarations import Declared
from wktriage.core.errors import UsageError

P99 = "client_latency_p99"
"""The success criterion that determines whether a step of a capacity search passes."""

CHURN_SECONDS = 10
"""Seconds between rounds of reconnects. Must match the template in the workload role."""


class Shape(Declared, frozen=True):
    """Additional load settings from the ``wkbench`` key of a scenario.

    ``members_online`` is the fraction of each group's members that is online. The remaining members
    come from a pool of ``offline_users`` users that never connect. ``churn`` is the fraction of
    users that reconnects every ten seconds.
    """

    payload_bytes: Annotated[int, Meta(ge=1)] = 128
    offline_users: Annotated[int, Meta(ge=0)] = 0
    members_online: Annotated[float, Meta(gt=0, le=1)] = 1.0
    churn: Annotated[float, Meta(ge=0, le=1)] = 0.0


class Steps(Declared, frozen=True):
    """Settings for the short load steps that search for the capacity before the window.

    The steps go up to ``max_rate`` messages/s, and ``p99`` is their latency limit in seconds. The
    window then runs just below the capacity that was found, or just above it if ``confirm`` is
    true.
    """

    max_rate: float
    p99: float
    confirm: bool = False


class Load(Shape, frozen=True):
    """The complete load settings of a run, including the number of ``workers``.

    If the user supplied a wkbench scenario, ``file`` contains it as JSON and ``connect_rate`` is
    its connection rate in users per second.
    """

    workers: int = 1
    steps: Steps | None = None
    file: str | None = None
    connect_rate: float | None = None


def check_split(load: Load, workload: Mapping[str, Any]) -> None:
    """Raise UsageError unless each worker can have users and channels of its own."""
    if (workers := load.workers) == 1:
        return
    if load.file is not None:
        raise UsageError(
            f"{workers} workers would log in as the same users of wkbench_scenario and disconnect "
            "each other. Use an inventory with one worker."
        )
    users, fewer = workload["users"] // workers, "or use fewer workers"
    for name in ("person_channels", "group_channels"):
        if 0 < workload[name] < workers:
            raise UsageError(
                f"{name}={workload[name]} is too few for {workers} workers, because each worker "
                f"needs its own channels. Increase the value, {fewer}."
            )
    members = workload["group_members"] if workload["group_channels"] else 0
    needed = max(2 * math.ceil(workload["person_channels"] / workers), members)
    if users < needed:
        raise UsageError(
            f"{workers} workers would share users: set users={needed * workers} or more, {fewer}"
        )
