"""Parses the times in a recording, and shifts them to the present."""

from __future__ import annotations

import calendar
import re
import time


def parse_time(text: str) -> int:
    """Convert an ISO 8601 time in UTC ("Z" or no zone) to nanoseconds since the epoch.

    Raises ValueError for anything else.
    """
    match = re.fullmatch(
        r"(\d{4}-\d\d-\d\d)[T ](\d\d:\d\d:\d\d)(?:[.,](\d{1,9}))?(?:Z|\+00:00)?", text
    )
    if not match:
        raise ValueError(f"not a UTC time: {text[:40]!r}")
    seconds = calendar.timegm(time.strptime(f"{match[1]} {match[2]}", "%Y-%m-%d %H:%M:%S"))
    return seconds * 10**9 + int((match[3] or "").ljust(9, "0"))


def shift_time(text: str, shift_ms: int) -> str:
    """Add ``shift_ms`` milliseconds to an ISO 8601 timestamp, preserving its format.

    Text that is not a valid UTC timestamp is returned unchanged.
    """
    try:
        seconds, rest = divmod(parse_time(text) + shift_ms * 10**6, 10**9)
    except ValueError:
        return text
    whole = time.strftime(f"%Y-%m-%d{text[10]}%H:%M:%S", time.gmtime(seconds))
    return whole + re.sub(r"(?<=[.,])\d+", lambda m: f"{rest:09d}"[: len(m[0])], text[19:])


# The time in a log line: console or JSON format, Go's log.Print, or a container engine's prefix.
_LOG_TIME = re.compile(
    rb'^(?:\{[^{}]{0,200}?"time"\s*:\s*")?'
    rb"(\d{4}([-/])\d\d[-/]\d\d[ T]\d\d:\d\d:\d\d(?:\.\d{1,9})?Z?)"
)


def shift_log_line(line: bytes, shift_ms: int) -> tuple[int, bytes]:
    """Add ``shift_ms`` milliseconds to the timestamp of a log line.

    Returns the original time in nanoseconds since the epoch, and the modified line. If the line has
    no timestamp, the result is ``(0, line)``.
    """
    match = _LOG_TIME.match(line[:512])
    if not match:
        return 0, line
    own = match[1].decode().replace("/", "-")
    try:
        written = parse_time(own)
    except ValueError:
        return 0, line
    moved = shift_time(own, shift_ms).encode().replace(b"-", match[2])
    rest = line[match.end() :]
    if own.endswith("Z") and rest.startswith(b" "):
        # A container engine's time comes before the process's own.
        rest = b" " + shift_log_line(rest[1:], shift_ms)[1]
    return written, line[: match.start(1)] + moved + rest


_EPOCH_GAUGE = re.compile(
    rb"^((?:process_start_time_seconds|go_memstats_last_gc_time_seconds"
    rb"|[a-zA-Z_:][\w:]*_(?:timestamp|created|start_time)(?:_seconds)?)"
    rb"(?:\{[^\n]*\})?) (\d[\d.e+]*)$",
    re.MULTILINE,
)


def shift_metrics(text: bytes, shift_ms: int) -> bytes:
    """Add ``shift_ms`` milliseconds to each timestamp gauge in a Prometheus /metrics response.

    An example of such a gauge is ``process_start_time_seconds``. Other metrics are not changed.
    """

    def move(match: re.Match[bytes]) -> bytes:
        moment = float(match[2])
        if not 10**9 < moment < 4 * 10**9:
            return match[0]
        return b"%s %.6f" % (match[1], moment + shift_ms / 1000)

    return _EPOCH_GAUGE.sub(move, text) if shift_ms else text


_EVENT_TIME = re.compile(rb'([{,]"(?:time|started)":)(\d{1,11}(?:\.\d+)?)')


def shift_client_events(text: bytes, shift_ms: int) -> bytes:
    """Add ``shift_ms`` milliseconds to each timestamp in a log of the verifying client.

    ``text`` is the content of client/history.jsonl or client/faults.jsonl.
    """
    return _EVENT_TIME.sub(lambda m: b"%s%.4f" % (m[1], float(m[2]) + shift_ms / 1000), text)
