"""The load of scenarios that ``wkbench run`` makes in place of the simulator ``dev-sim``."""

from __future__ import annotations

import math
from collections.abc import Mapping
from typing import Annotated, Any

from msgspec import Meta

from wktriage.core.declarations import Declared
from wktriage.core.errors import UsageError

P99 = "client_latency_p99"
"""The criterion that decides the steps of a capacity search."""

CHURN_SECONDS = 10
"""How often users reconnect, as in the template of role workload."""


class Shape(Declared, frozen=True):
    """What a scenario sets beyond its workload.

    ``offline_users`` never connect; they fill each group but for its share ``members_online``.
    ``churn`` is the share of the users that reconnects every ten seconds.
    """

    payload_bytes: Annotated[int, Meta(ge=1)] = 128
    offline_users: Annotated[int, Meta(ge=0)] = 0
    members_online: Annotated[float, Meta(gt=0, le=1)] = 1.0
    churn: Annotated[float, Meta(ge=0, le=1)] = 0.0


class Steps(Declared, frozen=True):
    """Short runs before the window: up to ``max_rate`` messages/s, under a ``p99`` in seconds.

    They choose the window's rate: just below the limit, or just above it if they ``confirm`` one.
    """

    max_rate: float
    p99: float
    confirm: bool = False


class Load(Shape, frozen=True):
    """A scenario's shape, as it runs on so many ``workers``.

    ``file`` is the user's own scenario as JSON, which connects ``connect_rate`` users per second.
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
            f"{workers} workers would log in as the same users of wkbench_scenario, and throw each "
            "other out: use an inventory with one worker"
        )
    users, fewer = workload["users"] // workers, "or use fewer workers"
    for name in ("person_channels", "group_channels"):
        if 0 < workload[name] < workers:
            raise UsageError(
                f"{name}={workload[name]} is too few for {workers} workers, which share neither "
                f"channels nor users: raise it, {fewer}"
            )
    members = workload["group_members"] if workload["group_channels"] else 0
    needed = max(2 * math.ceil(workload["person_channels"] / workers), members)
    if users < needed:
        raise UsageError(
            f"{workers} workers would share users: set users={needed * workers} or more, {fewer}"
        )
