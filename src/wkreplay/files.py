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
        """Return the latest event at or before the moment."""
        index = bisect.bisect_right(self._times, moment)
        return self.events[index - 1] if index else None

    def at_or_first(self, moment: int) -> Event | None:
        """Return the latest event at or before the moment, else the first; None without any."""
        return self.at(moment) or (self.events[0] if self.events else None)

    def until(self, moment: int) -> list[Event]:
        """Return all events at or before the moment."""
        return self.events[: bisect.bisect_right(self._times, moment)]

    def after(self, moment: int) -> Event | None:
        """Return the first event after the moment."""
        index = bisect.bisect_right(self._times, moment)
        return self.events[index] if index < len(self.events) else None


def read_rows(path: Path, time_key: str = "sample_time") -> Timeline:
    """Return the rows of a JSON-lines file; those without a time are skipped."""
    events = []
    with contextlib.suppress(OSError), path.open("rb") as lines:
        for line in lines:
            with contextlib.suppress(ValueError, AttributeError):
                row = json.loads(line.decode("utf-8", "replace"))
                events.append(Event(parse_time(str(row.get(time_key))), row))
    return Timeline(events)


def read_object(path: Path) -> Row:
    """Return the JSON object in a file, or an empty one when it is missing or unreadable."""
    with contextlib.suppress(OSError, ValueError):
        value = json.loads(path.read_text("utf-8", "replace"))
        if isinstance(value, dict):
            return value
    return {}
