"""The ways in which a cluster can be larger, each as a workload at a fixed message rate.

The rates are low, since counts don't need a busy host. Default sizes are those that three nodes on
two cores take in about a minute each.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping
from dataclasses import dataclass
from typing import Any, Literal

Along = Literal["users", "channels", "members", "history"]

WINDOW_SECONDS, SHORT_WINDOW_SECONDS = 20, 5
"""Seconds. The longer window has one heartbeat of each user, the shorter one none."""
HEARTBEAT_SECONDS = 30
"""Seconds between two heartbeats of a user, in the simulator's preset."""
TEST_SIZE_FACTOR = 4
"""A fit is tested at so many times its largest size."""

_HISTORY_RATE = 100
_OUTSIDE_WINDOW = 12
"""Seconds of load before and after a window: the simulator reports its first messages after 10."""
_PERSON_SHARE = 8
"""Every eighth channel is between two persons. More of them would need too many users."""


@dataclass(frozen=True)
class Dimension:
    """One respect in which a cluster can be larger, such as its number of users or channels.

    ``load`` returns the Ansible extra vars for a size, given the largest size of the fit.

    ``varied`` are the fingerprint inputs in which sizes differ. ``steady`` is the exponent to
    expect of work that goes on while the cluster runs, ``heap`` that of live memory. With
    ``idle_calls``, nothing at all should be done for an item that has no messages. ``events`` is
    how often a block may run for each item in the time by which the longer window is longer.
    """

    items: str
    sizes: tuple[int, ...]
    least: int
    load: Callable[[int, int], dict[str, Any]]
    varied: tuple[str, ...]
    steady: int = 0
    heap: int = 1
    idle_calls: bool = False
    events: int = 1
    coming_and_going: str = ""

    @property
    def is_time(self) -> bool:
        """Whether a larger size is only a longer run."""
        return not self.varied

    @property
    def of_users(self) -> bool:
        """Whether more users connect, each with its heartbeats."""
        return "workload.users" in self.varied

    @property
    def has_short_run(self) -> bool:
        """Whether a short run has to tell work that is done once from work that goes on."""
        return not self.is_time and self.steady == 0


def _users(size: int, _largest: int) -> dict[str, Any]:
    return {"users": size, "person_channels": 20, "group_channels": 20, "rate": "0.5/s"}


def _channels(size: int, largest: int) -> dict[str, Any]:
    person = size // _PERSON_SHARE
    return {
        "users": max(10, 2 * TEST_SIZE_FACTOR * largest // _PERSON_SHARE),
        "person_channels": person,
        "group_channels": size - person,
        "rate": f"{20 / size:.9f}".rstrip("0").rstrip(".") + "/s",
        # The simulator creates every channel in this time.
        "warmup": "10s",
    }


def _members(size: int, largest: int) -> dict[str, Any]:
    return {
        "users": TEST_SIZE_FACTOR * largest,
        "group_channels": 10,
        "group_members": size,
        "rate": "1/s",
    }


def _history(size: int, _largest: int) -> dict[str, Any]:
    channels = {"person_channels": 10, "group_channels": 10, "rate": f"{_HISTORY_RATE // 20}/s"}
    return {"users": 100, **channels, "duration": round(size / _HISTORY_RATE) - _OUTSIDE_WINDOW}


DIMENSIONS: Mapping[str, Dimension] = {
    "users": Dimension(
        "users",
        (250, 1000, 4000),
        40,
        _users,
        ("workload.users",),
        events=5,  # a heartbeat is read, queued, handled and answered
        coming_and_going="Opening or closing connections",
    ),
    "channels": Dimension(
        "channels",
        (50, 200, 800),
        8,
        _channels,
        ("workload.person_channels", "workload.group_channels", "workload.rate"),
        idle_calls=True,
        coming_and_going="Creating or closing channels",
    ),
    "members": Dimension("members", (8, 32, 128), 3, _members, ("workload.group_members",), 1),
    "history": Dimension("stored messages", (2000, 4500, 10_000), 1700, _history, (), heap=0),
}


def run_of(along: str, size: int, largest: int, *, short: bool = False) -> dict[str, Any]:
    """Return the extra vars of a run at one size, in a fit whose ``largest`` size is given."""
    values = {"scenario": "custom", "mode": "clean", "counters": True, "warmup": "2s"}
    values |= {"duration": SHORT_WINDOW_SECONDS if short else WINDOW_SECONDS}
    values |= DIMENSIONS[along].load(size, largest)
    # A profile after the window would add to the run, and miss the rest of it.
    return values | {
        "profile": "during",
        "profile_seconds": min(WINDOW_SECONDS, int(str(values["duration"]))),
    }
