"""Converts ISO 8601 times to epoch seconds and back."""

from __future__ import annotations

import time
from datetime import UTC, datetime


def parse_time(value: object) -> float | None:
    """Convert an ISO 8601 timestamp to epoch seconds, or return None if it is invalid.

    A timestamp without a time zone is interpreted as UTC.
    """
    if not isinstance(value, str) or not 10 <= len(value) <= 40:
        return None
    try:
        parsed = datetime.fromisoformat(value)
        return parsed.replace(tzinfo=parsed.tzinfo or UTC).timestamp()
    except (OverflowError, ValueError):
        return None


def utc_now() -> str:
    """Return the current UTC time in the format "2026-03-04T09:10:00.123Z"."""
    return str(iso(time.time()))


def iso(epoch: float | None) -> str | None:
    """Format epoch seconds as a UTC timestamp such as "2026-03-04T09:10:00.123Z".

    Returns None if the value is None or outside the years 1970 to 9999.
    """
    if epoch is None or not 0 <= epoch < 253402300799:
        return None
    moment = datetime.fromtimestamp(round(epoch * 1000) / 1000, tz=UTC)
    return moment.isoformat(timespec="milliseconds").replace("+00:00", "Z")
