"""Node logs in WuKongIM's console and JSON formats, reduced to message templates."""

from __future__ import annotations

import math
import re
from dataclasses import dataclass, field
from functools import lru_cache
from itertools import islice
from typing import Any, NamedTuple

from wktriage.bundle.files import EXCERPT_CAP, OMISSION, EvidenceFiles
from wktriage.core.json_files import parse_object
from wktriage.core.times import parse_time
from wktriage.profiles import dumps
from wktriage.profiles.stacks import Frames

_PREFIX = rb"^(?:[\w.-]+ +\| ?)?(?:\d{4}-\d\d-\d\dT[\d:.]+Z )?"
_ENGINE_TIME = re.compile(rb"^(?:[\w.-]+ +\| ?)?(\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3})\d*Z ")
_CONSOLE = re.compile(
    _PREFIX + rb"(\d{4}-\d\d-\d\d[ T]\d\d:\d\d:\d\d[.,]\d{3})\t([A-Z]+)\t(?:\[([^\]\t]*)\]\t)?"
    rb"(?:([^\t]*\.go:\d+)\t)?([^\t]*)(?:\t(\{.*))?"
)
_JSON = re.compile(_PREFIX + rb"(\{.*\})\s*$")
SEVERE = ("WARN", "ERROR", "DPANIC", "PANIC", "FATAL")
_SEVERE_TEXTS = (b"\tWARN\t", b"\tERROR\t", b"PANIC\t", b"\tFATAL\t", b'"level":')
_EVENT_TEXTS = (b"internal.app.sta", b"internal.app.lifecycle_start_failed", b"raft.log")
_STARTING = b"internal.app.starting"
_EVENT = re.compile(rb'"event": ?"([^"]{1,120})"')
_DETAIL = re.compile(rb'"(component|errorClass|errorCode|phase|result|raftEvent)": ?"([^"]{1,60})"')
_TARGET = re.compile(rb'"(?:ownerNodeID|targetNodeID|targetNode|peerNodeID)": ?"?(\d+)')
_NUMBER = re.compile(rb"\d+")
_TEMPLATE_CAP = 500
_ERROR = re.compile(rb'"(?:error|err|panic)": ?"((?:[^"\\]+|\\.)++)')
_SITE = re.compile(rb"[\w./@-]{1,200}\.go:\d{1,9}")
_MESSAGE = re.compile(rb'\b\w{1,30}\.go:\d{1,6}\t[^\t]{1,60}(?:\t\{)?|"msg": ?"[^"]{1,60}"?')
_COMPONENT = re.compile(rb'"component": ?"[^"]{1,30}"')
_ASIDE = re.compile(rb" ?\([^()]*\)")
_ZEROS = bytes.maketrans(b"123456789", b"0" * 9)
_LINE_PREFIX = re.compile(_PREFIX)
_PANIC = re.compile(rb'(?:panic|fatal error)(?:: |": ?")([^"]*)')
_PANIC_LINES = 400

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
    """One message template in a node's logs: its count and first occurrence."""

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
    """The message templates in a node's logs.

    ``templates`` is by key; ``targets`` counts complaints about another node, by WuKongIM node id.
    ``errors`` is by the call site that logged them, a tab, and their text.
    """

    files: list[str] = field(default_factory=list)
    templates: dict[str, Template] = field(default_factory=dict)
    targets: dict[str, Template] = field(default_factory=dict)
    errors: dict[str, Template] = field(default_factory=dict)

    def matching(self, *needles: str) -> list[Template]:
        """Return the templates whose key contains one of the texts, most frequent first."""
        holding = [t for t in self.templates.values() if any(n in t.key for n in needles)]
        return sorted(holding, key=lambda t: (-t.in_window, -t.count, t.key))


def starts(bundle: EvidenceFiles, node: str) -> list[tuple[float, str, int]]:
    """Return (time, file, line) of the node's start-up messages; log times are taken as UTC."""
    by_time: dict[float, tuple[float, str, int]] = {}
    for kind in ("app", "compose"):
        rel = f"logs/{kind}/{node}.log"
        for number, line in bundle.grep(rel, _STARTING):
            if (time := _time(_classify(line).stamp)) is not None:
                by_time.setdefault(time, (time, rel, number))
    return sorted(by_time.values())


class Panic(NamedTuple):
    """A panic or fatal error in a log, with the frames from the one that raised it outwards."""

    message: str
    frames: Frames
    file: str
    line: int


def panic(bundle: EvidenceFiles, node: str) -> Panic | None:
    """Return the node's first panic, recovered or not; its frames may be unknown."""
    for file in (f"logs/{kind}/{node}.log" for kind in ("compose", "error")):
        for number, line in islice(bundle.grep(file, b" [running"), 1):
            # The message comes up to five lines earlier; a logger puts all of it into one line.
            nearby = islice(bundle.lines(file), max(0, number - 6), number + _PANIC_LINES)
            lines = [(at, _LINE_PREFIX.sub(b"", text)) for at, text in nearby]
            messages = [
                (m[1], at) for at, text in lines if at <= number and (m := _PANIC.search(text))
            ]
            if b"\\n" in line:
                escaped = line[line.rfind(b"goroutine ", 0, line.find(b" [running")) :]
                lines = list(enumerate(escaped.replace(b"\\t", b"\t").split(b"\\n")))
            for stack in dumps.parse(lines).stacks[:1]:
                # Above the call of panic are the deferred functions that caught it.
                calls = [n for n, frame in enumerate(stack.frames) if frame.function == "panic"]
                if messages or calls:
                    message, at = next(iter(messages), (b"", number))
                    return Panic(_text(message), stack.frames[max(calls, default=0) :], file, at)
    file = f"logs/compose/{node}.log"
    for number, line in bundle.grep(file, *_CRASHES):
        if (text := _LINE_PREFIX.sub(b"", line)).startswith(_CRASHES):
            return Panic(_text(text), (), file, number)
    return None


def scan(
    bundle: EvidenceFiles, node: str, window: tuple[float, float] | None, utc_offset: float = 0.0
) -> NodeLogs:
    """Count the messages in the logs of one node (or of wk-sim).

    ``utc_offset`` is how many seconds the node's local time is ahead of UTC: log times are local
    and have no zone.

    Messages of level WARN and above come from the warn and error logs, or from the app or compose
    log if these are missing. Start-ups, Raft messages, panics and cancelled appends come from the
    app and compose logs.
    """
    logs = NodeLogs()
    severe = [f for k in ("warn", "error") if bundle.exists(f := f"logs/{k}/{node}.log")]
    others = [f for k in ("app", "compose") if bundle.exists(f := f"logs/{k}/{node}.log")]
    if not severe and others:
        severe = others[:1]
    logs.files = [*severe, *(f for f in others if f not in severe)]
    for rel in severe:
        _scan_file(bundle, rel, _SEVERE_TEXTS, logs, window, utc_offset, None)
    seen: set[bytes] = set()
    for rel in others:
        texts = _EVENT_TEXTS + (_STDERR_TEXTS if rel.startswith("logs/compose/") else ())
        _scan_file(bundle, rel, texts, logs, window, utc_offset, seen)
    return logs


def _scan_file(
    bundle: EvidenceFiles,
    rel: str,
    texts: tuple[bytes, ...],
    logs: NodeLogs,
    window: tuple[float, float] | None,
    utc_offset: float,
    seen: set[bytes] | None,
) -> None:
    """Count the lines with one of the texts: severe ones if ``seen`` is None, else the others."""
    for number, line in bundle.grep(rel, *texts):
        record = _classify(line)
        if record.level and (seen is None) != (record.level in SEVERE):
            continue
        if seen is not None and record.level:
            # The compose log repeats the app log; count each line once.
            text = line[record.begins : record.begins + 400]
            if text in seen:
                continue
            if len(seen) < 100_000:
                seen.add(text)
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
                excerpt = _excerpt(bundle.shown(_text(line)))
                table[name] = Template(name, record.level, rel, number, time, excerpt)
            entry = table[name]
            entry.count += 1
            entry.in_window += inside
            if time is not None and inside and time < (entry.first_in_window or math.inf):
                entry.first_in_window, entry.window_line = time, number
                entry.window_excerpt = _excerpt(bundle.shown(_text(line)))
                if rel != entry.file:
                    entry.file, entry.line, entry.excerpt = rel, number, entry.window_excerpt


def _excerpt(line: str) -> str:
    """Shorten a line to its message and its error, which loggers put after many other fields."""
    if len(line) <= EXCERPT_CAP:
        return line
    data = _LINE_PREFIX.sub(b"", line.encode(errors="replace"))
    message, found = _MESSAGE.search(data), _ERROR.search(data)
    if found is None:
        return _text(data[message.start() if message else 0 :])[:EXCERPT_CAP]
    head = "".join(_text(m[0]) + OMISSION for m in (message, _COMPONENT.search(data)) if m)
    error, room = _text(data[found.start() : found.end() + 1]), EXCERPT_CAP - len(head)
    if len(error) > room:
        # Go wraps errors from the left, so the cause is at the end. Cut between words.
        start = error[: room // 3].rsplit(" ", 1)[0] + OMISSION
        error = start + error[len(start) - room :].split(" ", 1)[-1]
    return head + error


class _Record(NamedTuple):
    """A classified line. ``level`` is "" for lines not written by the logger (panic, log.Print).

    The logger's own text starts at ``begins``, after prefixes; its ``stamp`` is local time.
    """

    stamp: bytes = b""
    level: str = ""
    key: str = ""
    target: str = ""
    begins: int = 0
    error: str = ""


def _text(data: bytes) -> str:
    return data.decode("utf-8", errors="replace")


def _classify(line: bytes) -> _Record:
    """Parse a log line: time, level, template key, WuKongIM id of the node it complains about."""
    if console := _CONSOLE.match(line):
        stamp, level, _, site, message, rest = console.groups(default=b"")
        begins = console.start(1)
    elif (found := _JSON.match(line)) and (data := _logged(found[1])):
        stamp, level, site, message = (
            str(data.get(k, "")).encode(errors="replace")
            for k in ("time", "level", "caller", "msg")
        )
        rest, begins = found[1], found.start(1)
    else:
        # Panics, and lines of the standard library's logger.
        engine = _ENGINE_TIME.match(line)
        key = next((key for key, *marks in _PLAIN_KEYS if all(m in line for m in marks)), "")
        return _Record(engine[1] if engine else b"", key=key)
    rest = rest[:4000]
    target, error = _TARGET.search(rest), _ERROR.search(rest)
    return _Record(
        stamp,
        _text(level).upper(),
        _key(_NUMBER.sub(b"N", message[:200]), rest.translate(None, b"0123456789")),
        _text(target[1]) if target and target[1] != b"0" else "",
        begins,
        _error_key(site, error[1].translate(_ZEROS)) if error else "",
    )


@lru_cache(maxsize=2000)
def _error_key(site: bytes, error: bytes) -> str:
    """Return call site and innermost error, without ids; an unknown site is ":0"."""
    return _text((site if _SITE.fullmatch(site) else b":0") + b"\t" + innermost_error(error))


def innermost_error(error: bytes) -> bytes:
    """Return the error that the others wrap, with N for each word that has a digit.

    Go wraps errors from the left, and the innermost often starts with its package: "pkg: text".
    A recovered panic of Go's runtime names no place, so it keeps what the last package added.
    """
    words = (
        b"N" + b":" * w.endswith(b":") if _NUMBER.search(w) else w
        for w in _ASIDE.sub(b"", error).split()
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
    """Return the template key; without digits, most lines are repetitions."""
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
    return " ".join(parts)


def _logged(text: bytes) -> dict[str, Any] | None:
    """Parse a JSON log entry; None for other JSON."""
    data = parse_object(text)
    return data if data and isinstance(data.get("time"), str) else None


@lru_cache(maxsize=10_000)
def _second(stamp: bytes) -> float | None:
    return parse_time(_text(stamp))


def _time(stamp: bytes) -> float | None:
    second, fraction = _second(stamp[:19]), stamp[20:23]
    return second + int(fraction) / 1000 if second and fraction.isdigit() else second
