"""Defines the dimensions that ``scale`` can vary: users, channels, members and history.

Each dimension keeps the total message rate fixed. The rates are low because execution counts can be
measured without a high load. With the default sizes, each run takes about a minute on three nodes
that share two cores.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping
from dataclasses import dataclass
from typing import Any, Literal

Along = Literal["users", "channels", "members", "history"]

WINDOW_SECONDS, SHORT_WINDOW_SECONDS = 20, 5
"""Window lengths in seconds. Only the longer window includes a heartbeat from each user."""
HEARTBEAT_SECONDS = 30
"""Seconds between two heartbeats of a user, in the simulator's preset."""
TEST_SIZE_FACTOR = 4
"""A fitted curve is validated at this multiple of the largest size that was used to fit it."""

_HISTORY_RATE = 100
_OUTSIDE_WINDOW = 12
"""Seconds of load before and after a window: the simulator reports its first messages after 10."""
_PERSON_SHARE = 8
"""Every eighth channel is a person channel. A larger share would need too many users."""


@dataclass(frozen=True)
class Dimension:
    """A quantity that can grow in a cluster, such as the number of users or channels.

    Attributes:
        items: The display name of the counted items, such as "users".
        sizes: The default sizes to run.
        least: The minimum size.
        load: A function that takes a run's size and the largest planned size, and returns the run's
            extra vars.
        varied: The names of the run inputs that change with the size.
        steady: The expected growth exponent of recurring work (0 is constant, 1 is linear).
        heap: The expected growth exponent of live memory.
        idle_calls: Whether an item that gets no messages is expected to cause no work.
        events: How many more times per item a code block is allowed to execute in a long run than
            in a short run.
        coming_and_going: The display text for creating and removing items.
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
        """Whether the size is increased only by running for longer."""
        return not self.varied

    @property
    def of_users(self) -> bool:
        """Whether this dimension increases the number of connected users."""
        return "workload.users" in self.varied

    @property
    def has_short_run(self) -> bool:
        """Whether an extra short run is needed to separate one-time work from recurring work."""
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
    """Return the Ansible extra vars for one run of the ``scale`` command.

    Args:
        along: The quantity that is increased, such as "users".
        size: The value of that quantity in this run.
        largest: The largest size among the planned runs.
        short: Whether to use the short measurement window.
    """
    values = {"scenario": "custom", "mode": "clean", "counters": True, "warmup": "2s"}
    values |= {"duration": SHORT_WINDOW_SECONDS if short else WINDOW_SECONDS}
    values |= DIMENSIONS[along].load(size, largest)
    # Profiling after the window would lengthen the run and would not cover the window.
    return values | {
        "profile": "during",
        "profile_seconds": min(WINDOW_SECONDS, int(str(values["duration"]))),
    }
