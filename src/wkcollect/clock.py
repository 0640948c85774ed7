"""Converts timestamps, provides a steady clock, and schedules periodic samples."""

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
    """Convert an ISO 8601 time in UTC to epoch seconds. Return None if the text is invalid."""
    match = _ISO.match(str(text))
    if not match:
        return None
    try:
        moment = time.strptime(f"{match[1]} {match[2]}", "%Y-%m-%d %H:%M:%S")
    except ValueError:
        return None
    return calendar.timegm(moment) + float(match[3] or 0)


class Clock:
    """A wall clock that shows the Ansible controller's time and never jumps.

    The system time is read only once. After that, the clock advances with ``time.monotonic()``.
    ``ahead`` is the number of seconds by which this host's clock is ahead of the controller's.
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
    """Return the monotonic time at which to take the first sample.

    ``agreed`` is the start time that all hosts share, and it is normally the result. A host that
    starts late joins the shared schedule at the next sample. For example, with ``agreed=100``,
    ``interval=1`` and ``now=102.3``, the result is 103.

    Sampling starts immediately if ``agreed`` is None or implausibly far in the future.
    """
    if agreed is None or agreed - now > limits.BEGIN_WITHIN:
        return now
    return max(agreed, agreed - (agreed - now) // interval * interval)


class Slot(NamedTuple):
    """One tick of a sampling schedule.

    Attributes:
        number: The position in the schedule, starting at 0.
        due: The monotonic time for which the sample was scheduled.
        lateness: The delay between the scheduled and the actual time, in seconds.
    """

    number: int
    due: float
    lateness: float


def slots(start: float, interval: float, over: threading.Event) -> Iterator[Slot]:
    """Yield a tick every ``interval`` seconds until the event ``over`` is set.

    The first tick is due at the monotonic time ``start``. Ticks that pass while the caller is busy
    are skipped.
    """
    number = 0
    while True:
        due = start + number * interval
        if over.wait(max(0.0, due - time.monotonic())):
            return
        yield Slot(number, due, time.monotonic() - due)
        number = max(number, int((time.monotonic() - start) // interval)) + 1


def spread(lateness: Sequence[float]) -> dict[str, float | None]:
    """Return the p50, p99 and maximum of a list of sampling delays.

    The input is in seconds, and the results are in milliseconds. Percentiles use the nearest-rank
    method. All results are None if the list is empty.
    """
    ordered, ranks = sorted(lateness), {"p50": 0.5, "p99": 0.99, "max": 1.0}
    return {
        name: round(ordered[math.ceil(share * len(ordered)) - 1] * 1000, 2) if ordered else None
        for name, share in ranks.items()
    }
