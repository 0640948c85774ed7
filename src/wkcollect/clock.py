"""ISO times, a wall clock that never jumps, and the schedule of samples."""

from __future__ import annotations

import calendar
import math
import re
import threading
import time
from collections.abc import Iterator, Sequence
from typing import NamedTuple

from wkcollect import limits

_ISO = re.compile(r"(\d{4}-\d\d-\d\d)[T ](\d\d:\d\d:\d\d)(\.\d+)?(Z|[+-]00:?00)?$")


def iso(epoch: float) -> str:
    """Convert epoch seconds to ISO 8601 in UTC, with milliseconds."""
    ms = round(epoch * 1000)
    seconds = time.strftime("%Y-%m-%dT%H:%M:%S", time.gmtime(ms // 1000))
    return f"{seconds}.{ms % 1000:03d}Z"


def parse_iso(text: object) -> float | None:
    """Convert an ISO 8601 time in UTC to epoch seconds; None if it is invalid."""
    match = _ISO.match(str(text))
    if not match:
        return None
    try:
        moment = time.strptime(f"{match[1]} {match[2]}", "%Y-%m-%d %H:%M:%S")
    except ValueError:
        return None
    return calendar.timegm(moment) + float(match[3] or 0)


class Clock:
    """The controller's wall time. It reads the host's clock once, then uses the monotonic clock.

    ``ahead`` is how many seconds this host's clock is ahead of the controller's.
    """

    def __init__(self, ahead: float = 0.0) -> None:
        self.ahead = ahead
        self._base = time.time() - time.monotonic() - ahead

    def wall(self, mono: float | None = None) -> float:
        """Convert a monotonic time (default: now) to epoch seconds."""
        return self._base + (time.monotonic() if mono is None else mono)

    def iso(self, mono: float | None = None) -> str:
        """Convert a monotonic time (default: now) to ISO 8601."""
        return iso(self.wall(mono))

    def mono(self, wall: float) -> float:
        """Convert epoch seconds to a monotonic time."""
        return wall - self._base


def first_slot(agreed: float | None, interval: float, now: float) -> float:
    """Return when to take the first sample (all times are monotonic, in seconds).

    Sampling starts at the time ``agreed`` between the hosts. If that time has passed, it starts at
    the next whole interval after it. It starts immediately if there is no agreed time, or if that
    time is implausibly far in the future.
    """
    if agreed is None or agreed - now > limits.BEGIN_WITHIN:
        return now
    return max(agreed, agreed - (agreed - now) // interval * interval)


class Slot(NamedTuple):
    """One scheduled sample, with its due time (monotonic) and its delay in seconds."""

    number: int
    due: float
    lateness: float


def slots(start: float, interval: float, over: threading.Event) -> Iterator[Slot]:
    """Yield a slot at each monotonic time ``start + n * interval``, until ``over`` is set.

    Slots that pass while the caller is busy are skipped.
    """
    number = 0
    while True:
        due = start + number * interval
        if over.wait(max(0.0, due - time.monotonic())):
            return
        yield Slot(number, due, time.monotonic() - due)
        number = max(number, int((time.monotonic() - start) // interval)) + 1


def spread(lateness: Sequence[float]) -> dict[str, float | None]:
    """Return p50, p99 and max of ``lateness`` (in seconds) in milliseconds, by nearest rank."""
    ordered, ranks = sorted(lateness), {"p50": 0.5, "p99": 0.99, "max": 1.0}
    return {
        name: round(ordered[math.ceil(share * len(ordered)) - 1] * 1000, 2) if ordered else None
        for name, share in ranks.items()
    }
