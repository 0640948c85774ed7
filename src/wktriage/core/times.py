"""Converts ISO 8601 times to epoch seconds and back."""

from __future__ import annotations

import time
from datetime import UTC, datetime


def parse_time(value: object) -> float | None:
    """Convert an ISO 8601 time (UTC if it has no zone) to epoch seconds; None if it is invalid."""
    if not isinstance(value, str) or not 10 <= len(value) <= 40:
        return None
    try:
        parsed = datetime.fromisoformat(value)
        return parsed.replace(tzinfo=parsed.tzinfo or UTC).timestamp()
    except (OverflowError, ValueError):
        return None


def utc_now() -> str:
    """Return the current time as ISO 8601 in UTC, with milliseconds and Z."""
    return str(iso(time.time()))


def iso(epoch: float | None) -> str | None:
    """Convert epoch seconds to ISO 8601 in UTC, with milliseconds and Z; None if out of range."""
    if epoch is None or not 0 <= epoch < 253402300799:
        return None
    moment = datetime.fromtimestamp(round(epoch * 1000) / 1000, tz=UTC)
    return moment.isoformat(timespec="milliseconds").replace("+00:00", "Z")
