"""Groups similar lines of standalone log files into messages, and sorts the messages for display.

The list starts with the most severe message, the most frequent message and the last message. This
module does not decide which message caused the problem.
"""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Iterator
from dataclasses import dataclass
from functools import cached_property
from itertools import islice

from wktriage.bundle import logs, traces
from wktriage.bundle.bundle import Bundle
from wktriage.bundle.readers import log_entries
from wktriage.bundle.readers.log_entries import GUESSED, SEVERE, Entry
from wktriage.core.unwrap import unwrap

MESSAGES_CAP, FIELDS_CAP, _SEEN_CAP = 500, 10, 100_000
"""The maximum numbers of distinct messages per level, of fields per message, and of lines that are
remembered to detect duplicates between files."""

LAST_LINES = 5
"""The final lines of a long file are always read, since a program prints why it exits there."""

_MARKS = (
    *log_entries.SEVERE_MARKS,
    *(b"too many open files", b"no space left on", b"already in use", b"permission denied"),
    *(b"code=killed", b"exited with code", b"pthread_create"),
)
"""The strings to search for in the part of a long log that is not parsed line by line."""

_RANKS = {"WARN": 1, "ERROR": 2, "DPANIC": 2}
_WRAPPING = re.compile(r"\S: [^\W\d]")
"""Go joins an error to its context with a colon, as in "loading members: database is closed"."""

_CLUSTER_PART_FIELD = re.compile(
    r"(?i)(?:slot|group|shard|partition|region|peer|node|member|leader|remote|target|addr|host"
    r"|channel|topic|stream|table|path|file|uid|user|^to$|^from$)(?!.*(?:type|kind)$)"
)
"""Fields whose value tells which part of a cluster an error is about."""
_ABOUT_CREDENTIALS = re.compile(rb"(?i)sign|token|key|secret|passw|auth|credential|crypt")
"""Matches messages about credentials. Any of their fields, such as "want" or "got", may hold a
secret."""
_QUOTABLE = re.compile(r"(?!.*[\w+/=-]{20}).{1,60}")
"""A short value without a long run of characters that might be a key."""


@dataclass(eq=False)
class Message:
    """A group of log lines that have the same level and report the same message or error.

    Attributes:
        entry: The first line of the group, parsed and redacted.
        excerpt: The shortened and redacted text of the first line.
        file: The file that contains the first line.
        line: The number of the first line in that file.
        shared: The fields that have the same value in every line. See :func:`quotable_fields`.
        count: The number of lines in the group.
        first: The earliest timestamp, in the log's own time zone.
        last: The latest timestamp, in the log's own time zone.
        latest: The position of the group's last line among all log entries.
    """

    entry: Entry
    excerpt: str
    file: str
    line: int
    shared: dict[bytes, str]
    count: int = 0
    first: str = ""
    last: str = ""
    latest: int = 0

    def add(self, entry: Entry, position: int) -> None:
        """Add a log line to this group, and update the count and the timestamps.

        A field is removed from ``self.shared`` if the new line lacks the field or has a different
        value. ``position`` is the index of the line among all log entries.
        """
        self.count, self.latest = self.count + 1, position
        if time := entry.stamp[:19].decode(errors="replace"):
            self.first, self.last = min(self.first or time, time), max(self.last, time)
        for written in list(self.shared):
            _, found, after = entry.fields.partition(written)
            if not found or after[:1].isalnum():
                del self.shared[written]

    @property
    def is_problem(self) -> bool:
        """Whether the level or the text of the message indicates a problem."""
        return self.entry.level in (*SEVERE, GUESSED)

    @property
    def is_fatal(self) -> bool:
        """Whether the log level is PANIC or FATAL, which normally ends the process."""
        return self.entry.level in ("PANIC", "FATAL")

    @cached_property
    def remedy(self) -> str:
        """The name of the advice to show for this message, such as "disk_space".

        An unrecognized fatal error gets the name "gave_up". The name is empty if there is no
        advice.
        """
        known = log_entries.remedy(self.entry.words) if self.is_problem else ""
        return known or ("gave_up" if self.is_fatal else "")

    @cached_property
    def only_first(self) -> list[str]:
        """The fields, such as "slot=3", that say where this message first occurred in the cluster.

        Fields that have the same value in every occurrence are omitted, because they are already
        listed in ``self.shared``.
        """
        fields = quotable_fields(self.entry).values()
        own = (field for field in fields if field not in self.shared.values())
        return [field for field in own if _CLUSTER_PART_FIELD.search(field.partition("=")[0])]

    @cached_property
    def severity(self) -> tuple[int, ...]:
        """A sort key that is higher for more severe messages.

        Fatal messages rank highest, followed by operating system errors, other errors and warnings.
        The remaining messages are ranked by how much their text looks like an error. The key of an
        ordinary message contains only zeros.
        """
        words, rank = self.entry.words, _RANKS.get(self.entry.level, 0)
        signs = len(_WRAPPING.findall(words)[:2]) + log_entries.reads_like_an_error(words)
        is_os_error = self.remedy in log_entries.OS_ERRORS.values()
        form = 0 if rank else max(signs, self.is_problem)
        return self.is_fatal, is_os_error, rank, bool(self.remedy), form


def quotable_fields(entry: Entry) -> dict[bytes, str]:
    """Select the fields of a log entry that are safe to show in a report.

    The result maps the raw text of each field to its display form, for example ``{b'"slot": 3':
    "slot=3"}``. Fields that identify a part of the cluster, such as a node or a slot, come first.
    """
    words, parts, others = entry.message + entry.error, {}, {}
    for name, value, written in log_entries.fields(entry.fields):
        if name.lower() in log_entries.STANDARD_FIELDS:
            continue
        if _CLUSTER_PART_FIELD.search(name) and 0 < len(value) <= 80:
            parts[written] = f"{name}={value}"
        elif _QUOTABLE.fullmatch(value) and not _ABOUT_CREDENTIALS.search(words + written):
            others[written] = f"{name}={value}"
    return dict(islice((parts | others).items(), FIELDS_CAP))


def distinct(bundle: Bundle) -> list[Message]:
    """Group similar lines of a bundle's standalone logs, and return one message per group.

    The messages are sorted for display, starting with the most severe. Crashes are not included.
    """
    return bundle.once("log messages", lambda: _ordered(_grouped(bundle)))


def _ordered(messages: list[Message]) -> list[Message]:
    """Put the most severe, most frequent and last notable message first, then go by severity.

    For example, if error A occurs once, error B twice and a warning 900 times, the order is B, the
    warning, A. Ordinary messages fill the list only if the log has no warnings or errors.
    """
    by_severity = sorted(messages, key=lambda m: (m.severity, m.count), reverse=True)
    notable = [message for message in by_severity if any(message.severity)]
    candidates = [m for m in notable if m.entry.level not in ("DEBUG", "INFO")] or by_severity
    if not candidates:
        return []
    frequent, last = max(candidates, key=lambda m: m.count), max(candidates, key=lambda m: m.latest)
    has_levels = any(message.entry.level in SEVERE for message in notable)
    return [
        *dict.fromkeys([by_severity[0], frequent, last, *(notable if has_levels else by_severity)])
    ]


def _grouped(bundle: Bundle) -> list[Message]:
    nodes = bundle.nodes if bundle.texts else ()
    crashes = [crash for node in nodes for crash in traces.crashes(bundle, node)]
    announcements = {(crash.file, crash.line) for crash in crashes}
    messages: dict[tuple[str, str], Message] = {}
    levels: Counter[str] = Counter()
    for position, (file, number, line, entry) in enumerate(_entries(bundle)):
        if (file, number) in announcements:
            continue
        key = entry.level, logs.error_of(entry)
        if key not in messages and levels[entry.level] < MESSAGES_CAP:
            levels[entry.level] += 1
            # Redact the whole line: only a field's name shows that its value is a secret.
            text, whole = (
                bundle.redact(t.decode(errors="replace")) for t in (unwrap(line).text, line)
            )
            shown = log_entries.parse(text.encode(errors="replace"))._replace(level=entry.level)
            messages[key] = Message(
                shown, logs.excerpt_of(whole), file, number, quotable_fields(shown)
            )
        if key in messages:
            messages[key].add(entry, position)
    crash_messages = " ".join({crash.message for crash in crashes})
    return [m for m in messages.values() if not (crashes and m.entry.words in crash_messages)]


def _entries(bundle: Bundle) -> Iterator[tuple[str, int, bytes, Entry]]:
    """Yield file, number, text and entry of each line that has a time or a level."""
    earlier, number = set[int](), 0

    def wants_next() -> bool:
        return number < traces.MAX_PARSED_LINES

    for file in bundle.texts:
        in_stacks, here, number = traces.read(bundle, file).lines, set[int](), 0
        tail = (bundle.tail(file) or b"").splitlines()[-LAST_LINES:]
        ending = [line for line in tail if _parsed(unwrap(line).text).level == GUESSED]
        for number, line in bundle.grep(file, *_MARKS, *ending, wants_next=wants_next):
            text, _, wrapped_at = unwrap(line)
            # Skip duplicates: a server writes the same lines to its console and its log files.
            if number in in_stacks or hash(text) in earlier:
                continue
            entry = _parsed(text)
            if entry.stamp and len(earlier) + len(here) < _SEEN_CAP:
                here.add(hash(text))
            if wrapped_at and not entry.stamp:
                entry = entry._replace(stamp=wrapped_at.replace(b"T", b" "))
            # Stack lines are only tracked up to MAX_PARSED_LINES. After that, a line without a
            # level could be part of a stack.
            announced = entry.level in SEVERE or (entry.level == GUESSED and b"(0x" not in text)
            if announced or (number <= traces.MAX_PARSED_LINES and (entry.level or entry.stamp)):
                yield file, number, line, entry
        earlier |= here


def _parsed(text: bytes) -> Entry:
    """Parse a line. A DEBUG or INFO message with a wrapped error gets the level ``GUESSED``."""
    entry = log_entries.parse(text)
    hidden = entry.level in ("DEBUG", "INFO") and log_entries.WRAPPED.search(entry.message)
    return entry._replace(level=GUESSED) if hidden else entry
