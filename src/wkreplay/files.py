"""Reads JSON and JSON-lines files of a bundle. Damaged rows are skipped."""

from __future__ import annotations

import bisect
import contextlib
import json
from pathlib import Path
from typing import Any, Dict, NamedTuple

from wkreplay.times import parse_time

Row = Dict[str, Any]


class Event(NamedTuple):
    """A recorded row and its time, in nanoseconds since the epoch."""

    at: int
    row: Row


class Timeline:
    """Recorded rows, ordered by time."""

    def __init__(self, events: list[Event]) -> None:
        self.events = sorted(events, key=lambda event: event.at)
        self._times = [event.at for event in self.events]

    def at(self, moment: int) -> Event | None:
        """Return the latest event at or before ``moment``, or None if there is no such event."""
        index = bisect.bisect_right(self._times, moment)
        return self.events[index - 1] if index else None

    def at_or_first(self, moment: int) -> Event | None:
        """Return the latest event at or before ``moment``, falling back to the first event.

        Returns None only if the timeline is empty.
        """
        return self.at(moment) or (self.events[0] if self.events else None)

    def until(self, moment: int) -> list[Event]:
        """Return all events up to and including ``moment``, a Unix time in nanoseconds."""
        return self.events[: bisect.bisect_right(self._times, moment)]

    def after(self, moment: int) -> Event | None:
        """Return the first event after ``moment``, or None if there is no later event."""
        index = bisect.bisect_right(self._times, moment)
        return self.events[index] if index < len(self.events) else None


def read_rows(path: Path, time_key: str = "sample_time") -> Timeline:
    """Read a JSON Lines file into a timeline that is sorted by the field ``time_key``.

    Rows that are invalid or have no timestamp are skipped. A missing file gives an empty timeline.
    """
    events = []
    with contextlib.suppress(OSError), path.open("rb") as lines:
        for line in lines:
            with contextlib.suppress(ValueError, AttributeError):
                row = json.loads(line.decode("utf-8", "replace"))
                events.append(Event(parse_time(str(row.get(time_key))), row))
    return Timeline(events)


def read_object(path: Path) -> Row:
    """Read a JSON object from a file. Return an empty dict if the file is missing or invalid."""
    with contextlib.suppress(OSError, ValueError):
        value = json.loads(path.read_text("utf-8", "replace"))
        if isinstance(value, dict):
            return value
    return {}
