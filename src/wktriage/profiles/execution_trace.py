"""Parses the execution traces that Go 1.25 and later serve at ``/debug/pprof/trace``.

A trace file consists of a header and a sequence of *batches*. The batches are grouped into
*generations*, which each cover about one second. Some batches contain the generation's string and
stack tables, and others contain the events of one thread.

An event has a type, a time relative to the previous event, and arguments. Most events have no
goroutine id, so the parser tracks which goroutine is running on each thread.

The format is defined in ``src/internal/trace/tracev2`` in the Go repository.
"""

from __future__ import annotations

import math
import re
from collections import defaultdict
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from contextlib import contextmanager
from dataclasses import dataclass
from itertools import groupby
from operator import attrgetter, itemgetter
from typing import Literal, NamedTuple

import msgspec

from wktriage.core.text import HIDDEN
from wktriage.profiles.pprof import varints
from wktriage.profiles.stacks import DEPTH, Frame, Frames, frame, size_of

HEADER = re.compile(rb"go 1\.(\d{1,3}) trace\0{2,4}")
VERSIONS = (25, 26)
"""The supported trace formats, named by the Go minor version that introduced them. Older formats
lack the clock snapshot that is needed to align the traces of two processes."""

CAP_BYTES = 16 << 20
"""The maximum size of a trace in bytes. Tracing a node for 4 s at 100 messages/s produces 1.1
MB."""

SAME_CLOCK_NS = 100_000
"""Processes whose monotonic clocks began within this time are on one host, and share that clock.
Three nodes on one host were 11 ns apart."""

_EVENTS_CAP, _ENTRIES_CAP, _BATCHES_CAP = 1_500_000, 200_000, 20_000
"""The maximum numbers of events, table entries and batches. A real trace reaches them at about the
size ``CAP_BYTES``."""

_EVENT_BYTES = 250
"""Memory of an event while its generation is decoded: a tuple, a list and their numbers."""

_BATCH_CAP_BYTES, _STRING_CAP_BYTES, _VARINT_CAP_BYTES = 64 << 10, 1 << 10, 10
"""The limits that Go's trace format defines."""

_BATCH, _STACKS, _STACK, _STRINGS, _STRING, _CPU_SAMPLES, _FREQUENCY = 1, 2, 3, 4, 5, 6, 8
_CREATE, _CREATE_IN_SYSCALL, _START, _DESTROY, _DESTROY_IN_SYSCALL = range(14, 19)
_STOP, _BLOCK, _UNBLOCK, _SYSCALL, _SYSCALL_END, _SYSCALL_END_BLOCKED, _STATUS = range(19, 26)
_LABEL, _TASK, _TASK_END, _REGION, _REGION_END, _LOG = range(39, 45)
_SWITCH, _SWITCH_AND_DESTROY, _CREATE_BLOCKED, _STATUS_WITH_STACK = range(45, 49)
_EXPERIMENTAL_BATCH, _SYNC, _CLOCK, _END_OF_GENERATION = range(49, 53)

_ARGUMENTS = {
    **dict(enumerate((3, 3, 1, 4, 3), 9)),  # processors
    **dict(enumerate((4, 2, 3, 1, 1, 3, 3, 4, 3, 1, 1, 4), _CREATE)),
    **dict(enumerate((3, 1, 2, 3, 2, 2, 2, 3, 2, 2, 1, 2, 2), 26)),  # the garbage collector
    **dict(enumerate((2, 5, 3, 4, 4, 5), _LABEL)),
    **dict(enumerate((3, 3, 4, 5), _SWITCH)),
}
"""How many numbers follow each type of event, its time included."""

_GOROUTINE_EVENTS = frozenset(
    [*range(_CREATE, _STATUS + 1), *range(_SWITCH, _STATUS_WITH_STACK + 1)]
)
_TEXT_ARGUMENT = {_LABEL: 2, _TASK: 4, _REGION: 3, _REGION_END: 3, _LOG: 3}
"""For each event type, the index of the argument that refers to a user-defined string. In a log
event, this is the key, and the next argument is the value."""

State = Literal["runnable", "running", "syscall", "waiting", "gone"]
_STATUSES: Mapping[int, State] = {1: "runnable", 2: "running", 3: "syscall", 4: "waiting"}
_NEXT_STATE: Mapping[int, State] = {
    _STOP: "runnable",
    _BLOCK: "waiting",
    _SYSCALL: "syscall",
    _SYSCALL_END: "running",
    _SYSCALL_END_BLOCKED: "runnable",
    _DESTROY: "gone",
    _DESTROY_IN_SYSCALL: "gone",
    _SWITCH: "waiting",
    _SWITCH_AND_DESTROY: "gone",
}
"""For each event type, the new state of the goroutine that is running on the event's thread."""

CREATED, FOUND = "created", "found"
"""The reasons for a goroutine's first transition: it was created during the trace, or it already
existed."""

_CUT = "is truncated. Download it again, and wait until the download finishes"
_DAMAGED = "is damaged. Download it again with curl -o"
_TOO_LARGE = "is too large for the analysis budget. Record a shorter trace"


class UnreadableTraceError(ValueError):
    """Raised when an execution trace is damaged, truncated, too large or in an unsupported format.

    The message starts with a verb, as in "is truncated", so that callers can prepend the file name.
    """


class Transition(msgspec.Struct, gc=False):
    """A change in the state of a goroutine.

    Attributes:
        time: The time of the change, in nanoseconds on the host's monotonic clock.
        state: The new state.
        stack: The goroutine's stack as an index into ``Trace.stacks``, or 0 if there is no stack.
        reason: The reason why the goroutine stopped, such as "chan send".
        waker: The id of the goroutine that woke or created this goroutine, or 0 for the Go runtime.
        waker_stack: The stack index of the waking goroutine.
    """

    time: int
    state: State
    stack: int = 0
    reason: str = ""
    waker: int = 0
    waker_stack: int = 0


@dataclass(frozen=True)
class Trace:
    """The parsed execution trace of one Go process.

    Attributes:
        goroutines: Maps each goroutine id to its state changes.
        stacks: The distinct call stacks in the trace.
        start: The start of the trace, in nanoseconds on the host's monotonic clock.
        end: The end of the trace on the same clock.
        booted: The Unix time, in nanoseconds, at which the monotonic clock was zero.
    """

    goroutines: Mapping[int, Sequence[Transition]]
    stacks: Sequence[Frames]
    start: int
    end: int
    booted: int

    @property
    def memory(self) -> int:
        """The estimated memory in bytes that the trace needs during critical path analysis."""
        goroutines = sum(800 + 150 * len(each) for each in self.goroutines.values())
        return goroutines + sum(map(size_of, self.stacks))

    def stacks_in(self, *functions: str) -> set[int]:
        """Return the indexes of the stacks that contain any of ``functions``.

        Function names are matched by their suffix.
        """
        stacks = enumerate(self.stacks)
        return {n for n, stack in stacks if any(f.function.endswith(functions) for f in stack)}

    def shares_clock(self, other: Trace) -> bool:
        """Return whether the times of two traces can be compared exactly."""
        return abs(self.booted - other.booted) <= SAME_CLOCK_NS

    def overlaps(self, other: Trace) -> bool:
        """Return whether two traces use the same clock and were recorded at about the same time.

        The overlap must cover at least half of the shorter trace.
        """
        common = min(self.end, other.end) - max(self.start, other.start)
        shorter = min(self.end - self.start, other.end - other.start)
        return self.shares_clock(other) and 2 * common >= shorter


class _Batch(NamedTuple):
    generation: int
    thread: int
    ticks: int
    offset: int
    data: bytes


def read(data: bytes, room: float = math.inf) -> Trace:
    """Parse a Go execution trace.

    Args:
        data: The contents of the trace file.
        room: The approximate memory limit for parsing, in bytes.

    Raises:
        UnreadableTraceError: The trace is damaged, truncated, too large or in an unsupported
            format.
    """
    reader = _TraceReader(int(min(_EVENTS_CAP, room / _EVENT_BYTES)))
    with _refusing_damage():
        for batches in _generations(data):
            reader.add(batches)
    return Trace(dict(reader.goroutines), [*reader.stacks], reader.start, reader.end, reader.booted)


def masked(data: bytes, is_secret: Callable[[bytes, bytes], bool]) -> bytes:
    """Return a copy of an execution trace in which secrets are overwritten.

    The strings in labels, tasks, regions and log events are checked. Each secret is replaced by a
    placeholder of the same length, so the trace stays valid.

    Args:
        data: The contents of the trace file.
        is_secret: Called as ``is_secret(key, text)`` for each string. Only log values have a key.
            For other strings, the key is empty.

    Raises:
        UnreadableTraceError: The trace cannot be parsed.
    """
    fresh = bytearray(data)
    with _refusing_damage():
        for batches in _generations(data):
            texts = {0: (0, b"")} | {n: (offset, text) for n, offset, text in _strings(batches)}
            events = [e for *_, e in _events(batches, frozenset(_TEXT_ARGUMENT), _ENTRIES_CAP)]
            pairs = {(0, event[_TEXT_ARGUMENT[event[0]]]) for event in events}
            for key, number in pairs | {(e[3], e[4]) for e in events if e[0] == _LOG}:
                offset, text = texts[number]
                if is_secret(texts[key][1], text):
                    size = len(text)
                    fresh[offset : offset + size] = HIDDEN.encode().ljust(size, b"*")[:size]
    return bytes(fresh)


@contextmanager
def _refusing_damage() -> Iterator[None]:
    """Report failed lookups as a damaged trace, so that ids need no individual checks."""
    try:
        yield
    except UnreadableTraceError:
        raise
    except (LookupError, ValueError) as error:
        raise UnreadableTraceError(_DAMAGED) from error


def _varint(data: bytes, at: int) -> tuple[int, int]:
    value = 0
    for size in range(_VARINT_CAP_BYTES):
        value |= (data[at + size] & 127) << 7 * size
        if data[at + size] < 128:
            return value, at + size + 1
    raise UnreadableTraceError(_DAMAGED)


def _generations(data: bytes) -> list[list[_Batch]]:
    header = HEADER.match(data)
    if header is None:
        raise UnreadableTraceError(
            "is not a Go execution trace. Download /debug/pprof/trace?seconds=4"
        )
    if (version := int(header[1])) not in VERSIONS:
        remedy = "update wktriage" if version > VERSIONS[-1] else "build with Go 1.25 or later"
        raise UnreadableTraceError(f"has the trace format of Go 1.{version}: {remedy}")
    if len(data) > CAP_BYTES:
        raise UnreadableTraceError(_TOO_LARGE)
    try:
        batches, ended = _batches(data, header.end())
    except IndexError as error:
        raise UnreadableTraceError(_CUT) from error
    key = attrgetter("generation")
    generations = [list(group) for _, group in groupby(sorted(batches, key=key), key)]
    # Go 1.25 does not mark the end of a generation, but writes its strings last.
    if not batches or not (batches[-1].data[0] == _STRINGS if version == 25 else ended):
        raise UnreadableTraceError(_CUT)
    if generations[-1][0].generation - generations[0][0].generation >= len(generations):
        raise UnreadableTraceError(_DAMAGED)
    return generations


def _batches(data: bytes, at: int) -> tuple[list[_Batch], bool]:
    """Return the batches, and whether the file ends with an end-of-generation marker.

    Raises IndexError if the file is truncated.
    """
    batches, kind = list[_Batch](), 0
    for _ in range(_BATCHES_CAP):
        if at == len(data):
            return batches, kind == _END_OF_GENERATION
        kind, at = data[at], at + 1
        if kind == _END_OF_GENERATION:
            continue
        if kind == _EXPERIMENTAL_BATCH:
            raise UnreadableTraceError(
                "contains experimental events. Record it again without GODEBUG"
            )
        generation, at = _varint(data, at)
        thread, at = _varint(data, at)
        ticks, at = _varint(data, at)
        size, at = _varint(data, at)
        if kind != _BATCH or size > _BATCH_CAP_BYTES:
            raise UnreadableTraceError(_DAMAGED)
        if size:
            batches.append(_Batch(generation, thread, ticks, at, data[at : at + size]))
        at += size
    raise UnreadableTraceError(_TOO_LARGE)


def _strings(batches: Iterable[_Batch]) -> Iterator[tuple[int, int, bytes]]:
    """Yield the number of each string, its offset in the file, and its bytes."""
    for batch in batches:
        data, at = batch.data, 1
        while data[0] == _STRINGS and at < len(data):
            number, start = _varint(data, at + 1)
            size, start = _varint(data, start)
            if data[at] != _STRING or size > min(_STRING_CAP_BYTES, len(data) - start):
                raise UnreadableTraceError(_DAMAGED)
            # Go numbers strings consecutively from 1, so this check limits the size of the table.
            if number > _ENTRIES_CAP:
                raise UnreadableTraceError(_TOO_LARGE)
            at = start + size
            yield number, batch.offset + start, data[start:at]


def _events(
    batches: Iterable[_Batch], wanted: frozenset[int], cap: int
) -> list[tuple[int, int, Sequence[int]]]:
    """Return ticks, thread, and type with arguments of the ``wanted`` events, ordered by time."""
    events: list[tuple[int, int, Sequence[int]]] = []
    for _, thread, ticks, _, data in batches:
        if data[0] in (_STACKS, _STRINGS, _CPU_SAMPLES, _SYNC):
            continue
        # A type is one byte below 128, so the whole batch is a series of varints.
        numbers = varints(data)
        at, count = 0, len(numbers)
        while at < count:
            kind = numbers[at]
            end = at + 1 + _ARGUMENTS[kind]
            ticks += numbers[at + 1]
            if kind in wanted:
                events.append((ticks, thread, numbers[at:end]))
            at = end
        if at > count:
            raise UnreadableTraceError(_DAMAGED)
        if len(events) > cap:
            raise UnreadableTraceError(_TOO_LARGE)
    events.sort(key=itemgetter(0))
    return events


class _TraceReader:
    """Replays generations one after the other, to know which goroutine each thread runs."""

    def __init__(self, max_events: int) -> None:
        self.goroutines: dict[int, list[Transition]] = defaultdict(list)
        self.stacks: dict[Frames, int] = {(): 0}
        self.start = self.end = self.booted = 0
        self._zero: tuple[int, int] | None = None
        self._running: dict[int, int] = {}
        self._texts: dict[int, str] = {}
        self._stack_indexes: dict[int, int] = {}
        self._events_left, self._entries_left = max_events, _ENTRIES_CAP

    def add(self, batches: Sequence[_Batch]) -> None:
        self._read_tables(batches)
        frequency, zero_ticks, zero = self._read_clock(batches)
        # A generation's events are in memory twice during decoding, so its limit is lower.
        events = _events(batches, _GOROUTINE_EVENTS, min(self._events_left, _EVENTS_CAP // 3))
        self._events_left -= len(events)
        time = latest = self.end
        for ticks, thread, event in events:
            time = zero + (ticks - zero_ticks) * 1_000_000_000 // frequency
            # Generations overlap by microseconds, but no goroutine may go back in time.
            self._apply(time if time > latest else latest, thread, event)
        self.end = max(time, latest)

    def _read_clock(self, batches: Sequence[_Batch]) -> tuple[int, int, int]:
        """Return ticks per second, and one moment in ticks and in monotonic nanoseconds."""
        (sync,) = (batch for batch in batches if batch.data[0] == _SYNC)
        _, first, frequency, second, ticks, monotonic, seconds, nanoseconds = varints(sync.data)
        if (first, second) != (_FREQUENCY, _CLOCK) or not frequency:
            raise UnreadableTraceError(_DAMAGED)
        if self._zero is None:
            self.start, self.booted = monotonic, seconds * 10**9 + nanoseconds - monotonic
            # Use only the first clock snapshot, because each has its own measurement error.
            self._zero = sync.ticks + ticks, monotonic
        return frequency, *self._zero

    def _read_tables(self, batches: Sequence[_Batch]) -> None:
        self._texts = texts = {0: ""}
        texts.update((n, text.decode(errors="replace")) for n, _, text in _strings(batches))
        self._stack_indexes = indexes = {0: 0}
        frames: dict[tuple[int, int, int], Frame] = {}
        for batch in batches:
            numbers, at = varints(batch.data) if batch.data[0] == _STACKS else (), 1
            while at < len(numbers):
                kind, number, depth = numbers[at : at + 3]
                # Each frame is a program counter, a function, a file and a line.
                flat = numbers[at + 3 : (at := at + 3 + 4 * depth)]
                if kind != _STACK or at > len(numbers):
                    raise UnreadableTraceError(_DAMAGED)
                lines = [*zip(flat[1::4], flat[2::4], flat[3::4], strict=True)][:DEPTH]
                for function, file, line in set(lines).difference(frames):
                    frames[function, file, line] = frame(texts[function], texts[file], line)
                stack = tuple(map(frames.__getitem__, lines))
                indexes[number] = self.stacks.setdefault(stack, len(self.stacks))
            if len(frames) + len(self.stacks) + len(indexes) > self._entries_left:
                raise UnreadableTraceError(_TOO_LARGE)
        self._entries_left -= len(frames)

    def _apply(self, time: int, thread: int, event: Sequence[int]) -> None:
        kind, current, stacks = event[0], self._running.get(thread, 0), self._stack_indexes
        if kind == _START:
            self._running[thread] = event[2]
            self.goroutines[event[2]].append(Transition(time, "running"))
        elif kind == _UNBLOCK:
            woken = Transition(time, "runnable", 0, "", current, stacks[event[4]])
            self.goroutines[event[2]].append(woken)
        elif state := _NEXT_STATE.get(kind):
            if not current:
                raise UnreadableTraceError(_DAMAGED)
            stack = stacks[event[3]] if kind in (_BLOCK, _SYSCALL, _STOP) else 0
            reason = self._texts[event[2]] if kind in (_BLOCK, _STOP) else ""
            self.goroutines[current].append(Transition(time, state, stack, reason))
            if kind in (_SWITCH, _SWITCH_AND_DESTROY):
                self.goroutines[event[2]].append(Transition(time, "runnable", waker=current))
                self._apply(time, thread, (_START, 0, event[2]))
            elif state not in ("syscall", "running"):
                self._running[thread] = 0
        else:
            self._introduce(time, thread, event)

    def _introduce(self, time: int, thread: int, event: Sequence[int]) -> None:
        """Record a goroutine when it first appears, and ignore its later status events."""
        kind, goroutine, stacks = event[0], event[2], self._stack_indexes
        if kind == _CREATE_IN_SYSCALL:
            first = Transition(time, "syscall", 0, CREATED)
        elif kind in (_CREATE, _CREATE_BLOCKED):
            state: State = "runnable" if kind == _CREATE else "waiting"
            creator = self._running.get(thread, 0)
            first = Transition(time, state, stacks[event[3]], CREATED, creator, stacks[event[4]])
        elif goroutine in self.goroutines:
            return
        else:
            stack = stacks[event[5]] if kind == _STATUS_WITH_STACK else 0
            first = Transition(min(time, self.start), _STATUSES[event[4]], stack, FOUND)
            thread = event[3] if first.state == "syscall" else thread
        self.goroutines[goroutine].append(first)
        if first.state in ("running", "syscall"):
            self._running[thread] = goroutine
        if len(self.goroutines) > _ENTRIES_CAP:
            raise UnreadableTraceError(_TOO_LARGE)
