"""Groups similar lines in the nodes' logs, and counts how often each message or error occurs."""

from __future__ import annotations

import math
import re
from collections.abc import Iterator
from dataclasses import dataclass, field
from functools import lru_cache
from typing import NamedTuple

from wktriage.bundle.bundle import Bundle
from wktriage.bundle.files import EXCERPT_CAP, OMISSION, EvidenceFiles
from wktriage.bundle.readers import log_entries
from wktriage.bundle.readers.log_entries import ERROR, SEVERE, Entry
from wktriage.core.times import parse_time
from wktriage.core.unwrap import unwrap

_SEVERE_TEXTS = (b"WARN", b"ERROR", b"PANIC", b"FATAL", b'"level')
_EVENT_TEXTS = (b"internal.app.sta", b"internal.app.lifecycle_start_failed", b"raft.log")
_STARTING = b"internal.app.starting"
_EVENT = re.compile(rb'"event": ?"([^"]{1,120})"')
_DETAIL = re.compile(rb'"(component|errorClass|errorCode|phase|result|raftEvent)": ?"([^"]{1,60})"')
_TARGET = re.compile(rb'"(?:ownerNodeID|targetNodeID|targetNode|peerNodeID)": ?"?(\d+)')
_NUMBER = re.compile(rb"\d+")
_TEMPLATE_CAP, _SEEN_CAP = 500, 100_000
_SITE = re.compile(rb"[\w./@-]{1,200}\.go:\d{1,9}")
_MESSAGE = re.compile(rb'\b\w{1,30}\.go:\d{1,6}\t[^\t]{1,60}(?:\t\{)?|"msg": ?"[^"]{1,60}"?')
_COMPONENT = re.compile(rb'"component": ?"[^"]{1,30}"')
_PARENTHESIZED = re.compile(rb" ?\([^()]*\)")
_ZEROS = bytes.maketrans(b"123456789", b"0" * 9)
_VARIES = re.compile(rb'(?<==)(?:"[^"]*"|\S+)|\b[0-9a-f-]{8,}\b|0[\w.:]*')

_CRASHES = (b"panic: ", b"fatal error: ", b"SIGSEGV: ")
_CANCELED = b"append waiter canceled"
_PLAIN_KEYS: tuple[tuple[str, *tuple[bytes, ...]], ...] = (
    *(("panic", mark) for mark in _CRASHES),
    ("append waiter canceled stage=store", _CANCELED, b"store_completed=false"),
    ("append waiter canceled stage=quorum", _CANCELED, b"follower_pull_served=false"),
    ("append waiter canceled stage=quorum", _CANCELED, b"ack_offset_observed=false"),
    ("append waiter canceled stage=quorum", _CANCELED, b"hw_advanced=false"),
    ("append waiter canceled stage=completion", _CANCELED),
    ("unknown config env", b"unknown config env"),
    ("config validation failed", b"config validation failed"),
    ("read-only file system", b"read-only file system"),
    ("no space left on device", b"no space left on device"),
    ("too many open files", b"too many open files"),
    ("corrupt state", b"corrupt state"),
    ("disk failure", b"input/output error"),
)
"""Keys and text markers of lines not written by the logger; only the compose log has them."""
_STDERR_TEXTS = tuple(dict.fromkeys(marks[0] for _, *marks in _PLAIN_KEYS))


@dataclass
class Template:
    """A group of similar log lines, with the number of lines and the first occurrence.

    The attributes with "window" in their names cover only the measurement window.
    """

    key: str
    level: str
    file: str
    line: int
    first: float | None
    excerpt: str
    count: int = 0
    in_window: int = 0
    first_in_window: float | None = None
    window_line: int = 0
    window_excerpt: str = ""


@dataclass
class NodeLogs:
    """The log messages of one node, grouped in three ways.

    Attributes:
        files: The log files that were read.
        templates: The messages grouped by event name or message text, ignoring numbers.
        targets: The messages about other nodes, grouped by the other node's id.
        errors: The errors grouped by call site and error text. A tab separates the two parts of
            each key.
    """

    files: list[str] = field(default_factory=list)
    templates: dict[str, Template] = field(default_factory=dict)
    targets: dict[str, Template] = field(default_factory=dict)
    errors: dict[str, Template] = field(default_factory=dict)

    def matching(self, *needles: str) -> list[Template]:
        """Return the message templates whose key contains any of the given substrings.

        The template that occurred most often in the measurement window comes first.
        """
        holding = [t for t in self.templates.values() if any(n in t.key for n in needles)]
        return sorted(holding, key=lambda t: (-t.in_window, -t.count, t.key))


def starts(bundle: EvidenceFiles, node: str) -> list[tuple[float, str, int]]:
    """Return a (time, file, line number) tuple for each startup message in a node's logs.

    Times are in epoch seconds. The log timestamps are assumed to be in UTC.
    """
    by_time: dict[float, tuple[float, str, int]] = {}
    for kind in ("app", "compose"):
        rel = f"logs/{kind}/{node}.log"
        for number, line in bundle.grep(rel, _STARTING):
            if (time := _time(_classify(line).stamp)) is not None:
                by_time.setdefault(time, (time, rel, number))
    return sorted(by_time.values())


def scan(
    bundle: Bundle, node: str, window: tuple[float, float] | None, utc_offset: float = 0.0
) -> NodeLogs:
    """Group and count the important log messages of a node or the simulator.

    Warnings, errors, panics, startup messages, Raft messages and canceled appends are counted.

    Args:
        bundle: The bundle that contains the logs.
        node: The name of the node, or "wk-sim" for the simulator.
        window: The measurement window in epoch seconds. Messages in the window get a separate
            count.
        utc_offset: The node's time zone offset in seconds, such as 28800 for UTC+8. The offset is
            needed because log timestamps are in local time.
    """
    logs = NodeLogs()
    severe = [f for k in ("warn", "error") if bundle.exists(f := f"logs/{k}/{node}.log")]
    others = [f for k in ("app", "compose") if bundle.exists(f := f"logs/{k}/{node}.log")]
    if not severe and others:
        severe = others[:1]
    logs.files = [*severe, *(f for f in others if f not in severe)]
    for rel, number, line, record in _records(bundle, severe, others):
        time = _time(record.stamp)
        if time is not None and record.level:
            time -= utc_offset
        inside = time is not None and window is not None and window[0] <= time <= window[1]
        for table, name in (
            (logs.templates, record.key),
            (logs.targets, record.target),
            (logs.errors, record.error),
        ):
            if not name:
                continue
            if name not in table and len(table) >= _TEMPLATE_CAP:
                name = "other"
            if name not in table:
                excerpt = excerpt_of(bundle.redact(_text(line)))
                table[name] = Template(name, record.level, rel, number, time, excerpt)
            entry = table[name]
            entry.count += 1
            entry.in_window += inside
            if time is not None and inside and time < (entry.first_in_window or math.inf):
                entry.first_in_window, entry.window_line = time, number
                entry.window_excerpt = excerpt_of(bundle.redact(_text(line)))
                if rel != entry.file:
                    entry.file, entry.line, entry.excerpt = rel, number, entry.window_excerpt
    return logs


def _records(
    bundle: EvidenceFiles, severe: list[str], others: list[str]
) -> Iterator[tuple[str, int, bytes, _Record]]:
    """Yield the warnings and errors in the files ``severe``, then the events in the ``others``.

    Each item has the file, the line number, the line and its classification.
    """
    for rel in severe:
        for number, line in bundle.grep(rel, *_SEVERE_TEXTS):
            if (record := _classify(line)).level in ("", *SEVERE):
                yield rel, number, line, record
    seen: set[bytes] = set()
    for rel in others:
        texts = _EVENT_TEXTS + (_STDERR_TEXTS if rel.startswith("logs/compose/") else ())
        for number, line in bundle.grep(rel, *texts):
            record = _classify(line)
            # The compose log repeats the app log, so each of the logger's lines counts only once.
            if record.level not in SEVERE and record.text[:400] not in seen:
                if record.level and len(seen) < _SEEN_CAP:
                    seen.add(record.text[:400])
                yield rel, number, line, record


def excerpt_of(line: str) -> str:
    """Shorten a long log line while keeping its message and its error field.

    Simple truncation would often lose the error, because loggers write it after many other fields.
    """
    if len(line) <= EXCERPT_CAP:
        return line
    data = line.encode(errors="replace")
    # An excerpt must occur verbatim in the line, so unwrapping may only remove a prefix.
    data = text if (text := unwrap(data).text) in data else data
    message, found = _MESSAGE.search(data), ERROR.search(data)
    if found is None:
        return _text(data[message.start() if message else 0 :])[:EXCERPT_CAP]
    head = "".join(_text(m[0]) + OMISSION for m in (message, _COMPONENT.search(data)) if m)
    error, max_length = _text(data[found.start() : found.end() + 1]), EXCERPT_CAP - len(head)
    if len(error) > max_length:
        # Go wraps errors from the left, so the cause is at the end. Cut between words.
        start = error[: max_length // 3].rsplit(" ", 1)[0] + OMISSION
        error = start + error[len(start) - max_length :].split(" ", 1)[-1]
    return head + error


class _Record(NamedTuple):
    """A classified line. ``level`` is "" for lines not written by the logger (panic, log.Print).

    ``text`` is the line as the logger wrote it, without what tools such as Docker added. The
    logger's ``stamp`` is in local time.
    """

    stamp: bytes = b""
    level: str = ""
    key: str = ""
    target: str = ""
    text: bytes = b""
    error: str = ""


def _text(data: bytes) -> str:
    return data.decode("utf-8", errors="replace")


def _classify(line: bytes) -> _Record:
    """Parse a log line: time, level, template key, WuKongIM id of the node it complains about."""
    text, _, wrapped_at = unwrap(line)
    entry = log_entries.parse(text)
    if not entry.structured:
        # Panics, and lines of the standard library's logger.
        key = next((key for key, *marks in _PLAIN_KEYS if all(m in text for m in marks)), "")
        return _Record(wrapped_at if wrapped_at.endswith(b"Z") else b"", key=key)
    target = _TARGET.search(entry.fields)
    return _Record(
        entry.stamp,
        entry.level,
        _key(_NUMBER.sub(b"N", entry.message[:200]), entry.fields.translate(None, b"0123456789")),
        _text(target[1]) if target and target[1] != b"0" else "",
        text,
        error_of(entry) if entry.error or entry.level in SEVERE[1:] else "",
    )


def error_of(entry: Entry) -> str:
    """Return a key for grouping log entries that report the same error.

    The key consists of the call site, a tab and the error text, in which ids are replaced by "N".
    If the entry has no error field, its message is used as the error text.
    """
    if entry.error:
        return _error_key(entry.site, entry.error.translate(_ZEROS), wrapped=True)
    return _error_key(entry.site, entry.message[:200].translate(_ZEROS), wrapped=False)


@lru_cache(maxsize=2000)
def _error_key(site: bytes, error: bytes, *, wrapped: bool) -> str:
    """Return call site and innermost error, without ids; an unknown site is ":0"."""
    error = innermost_error(error) if wrapped else b" ".join(_VARIES.sub(b"N", error).split())
    return _text((site if _SITE.fullmatch(site) else b":0") + b"\t" + error)


def innermost_error(error: bytes) -> bytes:
    """Extract the root cause from the text of a wrapped Go error.

    Words that contain digits are replaced by "N", so that similar errors become equal. For example,
    "send to node 2: raft: slot 7 not found" becomes "raft: slot N not found".

    A Go runtime error keeps some of its wrapping text, because the error alone does not say where
    it happened.
    """
    words = (
        b"N" + b":" * w.endswith(b":") if _NUMBER.search(w) else w
        for w in _PARENTHESIZED.sub(b"", error).split()
    )
    *outer, innermost = b" ".join(words).split(b": ")
    if outer[-1:] == [b"runtime error"]:
        package = max((n for n, part in enumerate(outer) if b"/" in part), default=0)
        return b": ".join([*outer[package:], innermost])
    if outer and outer[-1].replace(b"/", b"").isalpha() and outer[-1] != b"N":
        innermost = outer[-1] + b": " + innermost
    return innermost


@lru_cache(maxsize=2000)
def _key(message: bytes, rest: bytes) -> str:
    """Return the template key. Callers remove digits first, so that most calls hit the cache."""
    event = _EVENT.search(rest)
    parts = [_text(event[1] if event else message[:80])]
    if parts == ["raft.log"]:
        parts.append(_text(message[:80]))
    else:
        parts += [f"{_text(k)}={_text(v)}" for k, v in _DETAIL.findall(rest)]
    if b"corrupt state" in message or b"corrupt state" in rest:
        parts.append("corrupt state")
    if any(text in rest for text in (b"no space left on device", b"input/output error")):
        parts.append("disk failure")
    if b"dial tcp: lookup " in rest:
        parts.append("name lookup failed")
    if b"message: backpressured" in rest:
        parts.append("backpressured")
    return " ".join(parts)


@lru_cache(maxsize=10_000)
def _second(stamp: bytes) -> float | None:
    return parse_time(_text(stamp))


def _time(stamp: bytes) -> float | None:
    second, fraction = _second(stamp[:19]), stamp[20:23]
    return second + int(fraction) / 1000 if second and fraction.isdigit() else second
