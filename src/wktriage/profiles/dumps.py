"""Finds Go stack traces in any text, and classifies them as goroutine dumps or crashes.

The parser supports these formats:

- Goroutine profiles in text form (``goroutine?debug=1`` and ``debug=2``)
- The output of a panic, a fatal signal or the race detector
- Stack traces inside or below a log entry
- The output of gin's recovery middleware

Stack traces can be indented, have a prefix on each line, or be mixed with other log lines.
"""

from __future__ import annotations

import re
from collections.abc import Iterable
from dataclasses import dataclass, field
from typing import Literal, NamedTuple

from wktriage.core.unwrap import unwrap
from wktriage.profiles import stacks
from wktriage.profiles.stacks import DEPTH, Frame, Frames, Profile, Stack

STACKS_CAP = 5_000
"""The maximum number of distinct stacks that are kept per dump. A node has about a hundred."""

DUMPS_CAP, CRASHES_CAP, SOURCES_CAP = 8, 1000, 12
"""The maximum numbers, per text, of dumps that are kept, of crashes before reading stops, and of
containers whose lines are parsed separately."""

UNSTATED = "blocked or running"
"""The placeholder state for ``debug=1`` dumps, which omit states and runtime frames."""

MARKS = (b"goroutine ", b"panic", b"PANIC", b"fatal", b"FATAL\t", b"DATA RACE", b"SIG")
"""A dump or a crash starts with a line that has one of these."""

MAX_GAP_LINES = 40
"""The maximum number of lines between a crash message and its stack. gin prints the whole request
there."""

MAX_INTERLEAVED_LINES = 5
"""The maximum number of log lines inside the stack of one goroutine. More lines end the stack."""

_LINE_CAP, _IDS_CAP = 1000, 10_000
_FUNCTION = rb"(?:panic|[\w%~/-]++(?:\.(?:\(\*?[\w.\[\]]++\)|[\w%~/\[\]-]*+)|(?!))++)"
_CALL = re.compile(
    rb"\s*+(%s)$|(?:.*?\s)??(created by )?(%s)(?(2)(?: in goroutine \d+)?|\([^()]*+\))$"
    % (_FUNCTION, _FUNCTION)
)
_SOURCE = re.compile(
    rb"(?<!\S)(\S+\.(?:go|s)):(\d{1,9})(?: \+0x\w+)?(?: fp=[\w =]+| (\(0x\w+\)))?`*$"
)
_GIN_CALL = re.compile(rb"\s*+([\w.()*\[\]]{1,200}): ")
_GROUPED = re.compile(rb"#\s+0x\w+\s+(\S+)\+0x\w+\s+(\S.*):(\d{1,9})$")
_GOROUTINE_HEADER = re.compile(
    rb"\bgoroutine (\d{1,18}) [^\[]{0,80}\[([^,\]]{1,60})(?:, (\d{1,9}) min)?"
)
_GROUP_HEADER = re.compile(rb"\s*+(\d{1,12}) @ 0x")
_NEW_DUMP = re.compile(rb"goroutine profile: total \d|SIGQUIT: quit")
_CRASH = re.compile(
    rb"[\s`$]*+(?:\S+\.exe : )?"  # PowerShell names the program in its first line of stderr
    rb"((?:panic|fatal error|SIG(?:SEGV|BUS|ILL|FPE|ABRT|TRAP|SYS)): .*)"
)
_RACE = b"WARNING: DATA RACE"
_MID_LINE_CRASH = rb"panic: runtime error|fatal error: "
"""Go's message may begin in the middle of a line that a logger was still writing."""

_AFTER_A_PREFIX = re.compile(rb"(?:\s|(?=%s))((?:panic|fatal error): .*)" % _MID_LINE_CRASH)
_LOGGED = re.compile(rb'\{"|\[?\d{4}[-/]\d\d|time=')
"""Matches the start of a log entry, to distinguish it from a line of Go's crash message."""

_ACCESS = re.compile(rb"(?i)\b(?:(?:read|write) at 0x\w+ by |(goroutine \d+ \(\w+\) created at))")
_ALARM = re.compile(rb'(?<![\w-])(?:d?panic|fatal|ftl\b)|runtime error.*"stack"|' + _MID_LINE_CRASH)
_CRASH_ENTRY = re.compile(
    rb'(?:level|lvl)"?[=:] ?"?(?:d?panic|fatal)|\b(?:D?PANIC|FATAL|FTL)\b|\s(?:d?panic|fatal)\s'
    rb'|"stack":|"msg": ?"[^"]{0,200}[Pp]anic'
)
"""Matches a log entry that reports a crash, but not one that only has "panic" as its error
class."""

_ERROR_FIELD = re.compile(rb'"err(?:or)?": ?"(?:[^"\\]++|\\.)*+"(?!.*"stack")')
_ASIDE = re.compile(rb"\s*+(?:PC=0x|# labels|\.\.\.|-----$|=====|\w{2,6} +0x\w+$)")
"""What else Go prints around stacks, such as registers."""

_BREAK = re.compile(rb'(?<!\\)\\++[nr"]|[\n"]')
_RUN_ON = re.compile(rb"\]: +[^\s(]{1,300}+[^\n]{0,400}?\) +\S{1,300}\.go:\d")
_LOST_BREAK = re.compile(
    rb"(goroutine \d++ [^\[]{0,80}+\[[^\]]{1,80}+\]:|(?<!\S)\S{1,300}\.(?:go|s):\d++(?: \+0x\w+)?)"
)
_TAB = re.compile(rb"(?<!\\)\\++t")
_PRINTS_STACK = "runtime/debug.Stack"
_DUMPS_ITSELF = "runtime/pprof.writeGoroutineStacks"


class PrintedCrash(NamedTuple):
    """A crash report that was found in the output of a Go program.

    Attributes:
        origin: Whether the report came from the Go runtime, the race detector or a logger.
        heading: The crash message. For a logger, this is the whole log entry.
        line: The line number of the message.
        frames: The stack, starting with the innermost frame.
        other: For a data race, the stack of the earlier memory access.
    """

    origin: Literal["runtime", "race", "log"]
    heading: bytes
    line: int
    frames: Frames = ()
    other: Frames = ()


@dataclass
class Traces:
    """All Go stack traces that were found in a text.

    Attributes:
        dumps: The goroutine dumps.
        crashes: The crash reports.
        logged: Maps the line number of a log entry to the stack that was printed with it. At most
            ``STACKS_CAP`` entries are kept.
        lines: The numbers of the lines that belong to a stack trace rather than a log entry.
    """

    dumps: list[Profile] = field(default_factory=list)
    crashes: list[PrintedCrash] = field(default_factory=list)
    logged: dict[int, Frames] = field(default_factory=dict)
    lines: set[int] = field(default_factory=set)


def parse(lines: Iterable[tuple[int, bytes]]) -> Traces:
    """Find the goroutine dumps and crashes in a sequence of ``(line_number, text)`` pairs.

    The input can be truncated, and can be in a container log format.
    """
    return Reader().read(lines)


class Reader:
    """A parser for Go stack traces that lets the caller skip irrelevant lines of a large log.

    Args:
        counted: The number of lines at the start of the log to examine without skipping.
            ``Traces.lines`` reports which of these lines belong to a stack trace.
    """

    def __init__(self, counted: int = 0) -> None:
        self._counted = counted
        self._traces = Traces()
        self._streams: dict[bytes, _Stream] = {}
        self._number = self._until = 0

    def wants_next(self) -> bool:
        """Return whether the parser needs the next line, for example to complete a stack trace.

        If the result is false, the caller can skip ahead to the next line that contains a keyword
        from ``MARKS``.
        """
        return self._number < max(self._until, self._counted)

    def read(self, lines: Iterable[tuple[int, bytes]]) -> Traces:
        """Parse ``(line_number, text)`` pairs, and return the stack traces that they contain.

        To save time, the iterator can skip irrelevant lines. See :meth:`wants_next`.
        """
        stream = self._streams[b""] = _Stream(self._traces, self._counted)
        for number, line in lines:
            self._number = number
            is_stack = stream.repeats(number, line)
            if not is_stack:
                text, source, _ = unwrap(line)
                if source not in self._streams and len(self._streams) < SOURCES_CAP:
                    self._streams[source] = _Stream(self._traces, self._counted, self._streams[b""])
                stream = self._streams.get(source) or self._streams[b""]
                is_stack = stream.repeats(number, text) or stream.feed(number, text)
            if is_stack and number <= self._counted:
                self._traces.lines.add(number)
            self._until = max(self._until, stream.until)
            if len(self._traces.crashes) >= CRASHES_CAP:
                break
        for stream in self._streams.values():
            stream.finish()
        self._traces.crashes.sort(key=lambda crash: crash.line)
        # Dumps of different containers are not comparable, so keep only the container with the most
        # goroutines.
        by_source = (stream.dumps for stream in self._streams.values() if stream.dumps)
        self._traces.dumps = max(by_source, key=lambda dumps: dumps[-1].total, default=[])
        return self._traces


@dataclass
class _Entry:
    """A stack that is being read. Only a goroutine has a ``state``."""

    line: int
    state: str = ""
    count: int = 1
    ignored: bool = False
    interruptions: int = 0
    minutes: int = 0
    frames: list[Frame] = field(default_factory=list)


class _Stream:
    """Reads what one process wrote. Lines up to number ``until`` may belong to its last stack."""

    def __init__(self, traces: Traces, counted: int, unnamed: _Stream | None = None) -> None:
        self._unnamed = unnamed  # has the lines that lost their container's name in a paste
        self.dumps: list[Profile] = []
        self.until = 0
        self._traces, self._counted = traces, counted
        self._entry: _Entry | None = None
        self._crash: PrintedCrash | None = None  # announced, and waiting for its stack
        self._alarm: PrintedCrash | None = None  # a log line that may announce one
        self._text = (0, b"")  # the last line that was no part of a stack
        self._call, self._call_line = b"", 0
        self._after_blank = self._after_gin = False
        self._stacks: dict[
            tuple[str, Frames], Stack
        ] = {}  # of the current dump, by state and frames
        self._ids: set[int] = set()
        self._functions: set[bytes] = set()
        self._known: dict[tuple[bytes, bytes], Frame] = {}

    def repeats(self, number: int, text: bytes) -> bool:
        """Parse a stack line using cached results, and return False if the line is not cached."""
        entry = self._entry
        if entry is None or not entry.state:
            return False
        if frame := self._known.get((self._call, text)):
            self._call = b""
            if len(entry.frames) < DEPTH:
                entry.frames.append(frame)
        elif text.endswith(b")") and (function := text.rpartition(b"(")[0]) in self._functions:
            self._call = function
        else:
            return False
        self._after_blank, self.until = False, number + MAX_GAP_LINES
        return True

    def feed(self, number: int, text: bytes) -> bool:
        """Parse a line, and return whether it belongs to a stack trace or a crash message."""
        if number > self.until and (self._crash or self._alarm):
            self._end_crash()
        text = text.rstrip()
        if not text:
            self._after_blank = True
            return False
        if b".go:" in text and b"goroutine " in text and _RUN_ON.search(text, 0, 2 * _LINE_CAP):
            # Copying has turned the line breaks into spaces.
            for part in filter(None, map(bytes.strip, _LOST_BREAK.split(text))):
                self._line(number, part)
            return True
        if b".go:" in text and (b"\\n" in text or b"\n" in text):
            # A logger has put a whole stack into one line.
            self._other(number, text)
            for part in _BREAK.split(_TAB.sub(b"\t", text)) if self._is_wanted(text) else ():
                if part.strip():
                    self._stack_line(number, part.rstrip()[:_LINE_CAP])
            self._end_stack()
            return False
        return self._line(number, text)

    def finish(self) -> None:
        """Complete and store the crash or dump that is being read."""
        self._end_crash()
        self._end_dump()

    def _is_wanted(self, text: bytes) -> bool:
        """Return whether a stack that is embedded in a log line is worth parsing.

        Crashes and dumps are always parsed. The number of other stacks is limited, because each
        takes a millisecond.
        """
        if self._crash or self._alarm or (self._counted and len(self._traces.logged) < STACKS_CAP):
            return True
        lowercase = text.lower()
        # An entry may have two stacks: that of its error, and that of the logger.
        return b"panic" in lowercase or b"fatal" in lowercase or text.count(b"]:") > 2

    def _line(self, number: int, text: bytes) -> bool:
        if self._stack_line(number, text[:_LINE_CAP]):
            self._after_blank = False
            if self._crash or self._alarm or (self._entry and self._entry.state):
                self.until = number + MAX_GAP_LINES
            # Ordinary text can look like a function call. Only a following source line confirms it.
            return self._entry is not None or self._call_line != number
        # A log line may get in between the lines of a goroutine.
        aside, entry = bool(_ASIDE.match(text)), self._entry
        adjacent = (aside or not self._after_blank) and number <= self.until
        inside = adjacent and not _may_announce_crash(text)
        if entry and entry.state and inside and entry.interruptions < MAX_INTERLEAVED_LINES:
            entry.interruptions += not aside
            return aside
        self._other(number, text)
        return aside or bool(self._crash and not _LOGGED.match(text))

    def _stack_line(self, number: int, text: bytes) -> bool:
        after_gin, self._after_gin = self._after_gin, False
        if (b".go:" in text or b".s:" in text) and self._source_line(number, text):
            return True
        if after_gin and self._entry and (call := _GIN_CALL.match(text)):
            last = self._entry.frames[-1]
            self._entry.frames[-1] = last._replace(function=f"{last.function}.{_decoded(call[1])}")
        elif crash := _CRASH.match(text):
            self._announce(number, crash[1])
        elif text.endswith(_RACE):
            self._announce(number, _RACE)
        elif self._crash and self._crash.origin == "race" and (access := _ACCESS.search(text)):
            self._end_stack()
            self._entry = _Entry(number, ignored=bool(access[1]))
        elif b"goroutine " in text and (one := _GOROUTINE_HEADER.search(text)):
            # Middleware that recovers a panic may print its value in the same line.
            if not self._crash and _may_announce_crash(before := text[: one.start()].rstrip()):
                self._other(number, before)
            self._goroutine(number, int(one[1]), _decoded(one[2]), int(one[3] or 0))
        elif call := _CALL.match(text):
            self._call, self._call_line = b"" if call[2] else call[1] or call[3], number
        elif many := _GROUP_HEADER.match(text):
            self._end_stack()
            self._entry = _Entry(number, UNSTATED, int(many[1]))
        elif text.endswith(b"runtime stack:"):
            self._end_stack()
            self._entry = _Entry(number, ignored=True)
        elif _NEW_DUMP.search(text):
            self.finish()
            self.until = number + MAX_GAP_LINES
        else:
            return False
        return True

    def _source_line(self, number: int, text: bytes) -> bool:
        if grouped := _GROUPED.search(text):
            # Heap and mutex profiles have the same frame lines, but no goroutine header.
            if self._entry is None:
                return False
            function, file, line = grouped.groups()
        elif source := _SOURCE.search(text):
            file, line, gin = source.groups()
            function, self._call = b"" if gin else self._call, b""
            if not function and not gin:
                return self._entry is not None
        else:
            return False
        if self._entry is None and function and self._call_line < number <= self._counted:
            self._traces.lines.add(self._call_line)
        self._entry = self._entry or _Entry(number)
        if self._entry.state and len(self._stacks) >= STACKS_CAP:
            self._entry.ignored = True  # with a new frame it is a new stack, and there is no room
        elif len(self._entry.frames) < DEPTH:
            path = _decoded(file)
            frame = stacks.frame(_decoded(function) or stacks.package_of(path), path, int(line))
            self._entry.frames.append(frame)
            self._after_gin = not function
            if function and len(self._known) < STACKS_CAP:
                self._known[b"" if grouped else function, text] = frame
                self._functions.add(function)
        return True

    def _goroutine(self, number: int, ident: int, state: str, minutes: int) -> None:
        self._end_stack()
        if ident in self._ids:
            self._end_dump()
        # Number 0 is not a goroutine, but the scheduler's stack on any thread.
        if ident and len(self._ids) < _IDS_CAP:
            self._ids.add(ident)
        self._entry = _Entry(number, state, ignored=not ident, minutes=minutes)

    def _announce(self, number: int, message: bytes) -> None:
        self._end_stack()
        race = message == _RACE
        # Messages without a stack between them belong to one crash, such as a repeated panic or
        # failures in several threads.
        if race or self._crash is None or self._crash.origin == "race":
            self.finish()
            self._crash = PrintedCrash("race" if race else "runtime", message, number)
        self.until = number + MAX_GAP_LINES

    def _other(self, number: int, text: bytes) -> None:
        self._end_stack()
        self._text = number, text[:4000]
        crash = self._crash
        if crash and crash.heading.endswith(b":") and number == crash.line + 1:
            # The message continues on the next line, which is common for parser errors.
            self._crash = crash._replace(heading=b"%s %s" % (crash.heading, text[:400].strip()))
        if _may_announce_crash(text):
            self._alarm = PrintedCrash("log", text[:4000], number)
            self.until = number + MAX_GAP_LINES

    def _end_stack(self) -> None:
        entry, self._entry, self._after_gin = self._entry, None, False
        if entry is None or entry.ignored or not entry.frames:
            return
        frames, crashes = tuple(entry.frames), self._traces.crashes
        if self._crash and _is_bystander(entry, self._crash.heading):
            crashes.append(self._crash)
            self._crash = None
        if self._crash and self._crash.origin == "race" and not self._crash.frames:
            self._crash = self._crash._replace(frames=frames)
        elif self._crash:
            first, other = (self._crash.frames, frames) if self._crash.frames else (frames, ())
            crashes.append(self._crash._replace(frames=first, other=other))
            self._crash = self._alarm = None
        elif entry.state in ("", "running") and (crash := self._logged_crash(entry, frames)):
            # An entry may have two stacks: that of its error, and that of the logger.
            if not crashes or crashes[-1].line != crash.line:
                crashes.append(crash)
        elif entry.state and frames[0].function != _PRINTS_STACK:
            self._count(entry, frames)
        elif len(self._traces.logged) < STACKS_CAP:
            self._traces.logged.setdefault(self._text[0] or entry.line, frames)

    def _logged_crash(self, entry: _Entry, frames: Frames) -> PrintedCrash | None:
        """Return the crash for a stack that has no runtime message, or None if it is no crash."""
        alarm, (line, text) = self._alarm, self._text
        self._alarm = None
        if alarm and alarm.heading.endswith(b"panic recovered:"):
            # gin prints the request in between, with its headers.
            return alarm._replace(heading=b"panic recovered: " + text, frames=frames)
        message = alarm and entry.state and _AFTER_A_PREFIX.search(alarm.heading)
        if alarm and message and frames[0].function != _PRINTS_STACK:
            return PrintedCrash("runtime", message[1], alarm.line, frames)
        belongs = (
            alarm and alarm.line == line and (entry.state or _CRASH_ENTRY.search(alarm.heading))
        )
        if alarm and (belongs or stacks.panics(frames)):
            return alarm._replace(frames=frames)
        if not stacks.panics(frames):
            return None
        if self._unnamed and not line and _may_announce_crash(self._unnamed._text[1]):
            line, text = self._unnamed._text
        if line and 0 <= entry.line - line <= 2:
            return PrintedCrash("log", text, line, frames)
        return PrintedCrash("log", b"", entry.line, frames)

    def _count(self, entry: _Entry, frames: Frames) -> None:
        if entry.state == "running" and any(f.function == _DUMPS_ITSELF for f in frames[:3]):
            self._end_dump()
        key, self._alarm = (entry.state, frames), None
        if key in self._stacks or len(self._stacks) < STACKS_CAP:
            old = self._stacks.get(key) or Stack(frames, 0, entry.state, entry.line)
            minutes = max(old.minutes, entry.minutes)
            self._stacks[key] = Stack(frames, old.value + entry.count, old.state, old.line, minutes)

    def _end_crash(self) -> None:
        self._end_stack()
        self._traces.crashes += [self._crash] if self._crash else []
        self._crash = self._alarm = None

    def _end_dump(self) -> None:
        if self._stacks:
            self.dumps.append(Profile(stacks.with_main_module(list(self._stacks.values()))))
            # Always keep the first dump, because growth is measured against it.
            del self.dumps[1 : 1 + max(0, len(self.dumps) - DUMPS_CAP)]
        self._stacks, self._ids = {}, set()


def _is_bystander(entry: _Entry, message: bytes) -> bool:
    """Return whether the first goroutine below a crash did not cause it.

    If the runtime or a C thread fails, Go just lists all goroutines. Only in a deadlock is a
    blocked goroutine at fault.
    """
    of_runtime = message.startswith((b"SIG", b"fatal error")) and b"deadlock" not in message
    in_c = entry.frames[0].function == "runtime.cgocall" or "_Cfunc_" in entry.frames[0].function
    return of_runtime and not (in_c or entry.state.partition(" ")[0] in ("", "running"))


def _may_announce_crash(text: bytes) -> bool:
    """Return whether a log line may announce a crash."""
    # Ignore the error field. A panic that it mentions may have happened outside this stack.
    lowercase = text[:4000].lower()
    mentioned = any(map(lowercase.__contains__, (b"panic", b"fatal", b"ftl", b"runtime error")))
    return mentioned and bool(_ALARM.search(_ERROR_FIELD.sub(b"", lowercase)))


def _decoded(data: bytes) -> str:
    return data.decode("utf-8", "replace")
