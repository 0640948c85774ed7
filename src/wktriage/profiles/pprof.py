"""Reads pprof profiles. Field numbers are from github.com/google/pprof/proto/profile.proto."""

from __future__ import annotations

import math
import re
from collections.abc import Collection
from functools import cache, lru_cache, partial
from itertools import chain, islice
from typing import Any

from google.protobuf import descriptor_pb2, message_factory
from google.protobuf.message import DecodeError

from wktriage.profiles.stacks import DEPTH, Frame, Profile, Stack, frame

CPU, GOROUTINES = "cpu", "goroutine"
ALLOCATED, ALLOCATIONS, LIVE = "alloc_space", "alloc_objects", "inuse_space"
"""Sample types: nanoseconds, goroutines, bytes and objects since the start, and bytes in use."""

DELAY = "delay"
"""The sample type of mutex and block profiles: nanoseconds that goroutines have waited."""

DEFAULT_PERIOD, CPU_PERIOD = 512 * 1024, 10**7
"""Go's default sampling periods: bytes for the heap profiler, and nanoseconds for the CPU
profiler."""

CAP = 8 * 1024 * 1024
"""The maximum size of an uncompressed profile in bytes. A 30 s profile has about 1 MB."""

_ENTRIES_CAP = 100_000
"""The maximum number each of samples, locations, functions and strings. Real profiles have up to 10
000."""

_INLINED_CAP = 16

_USUAL_LENGTH = 1000
"""To limit memory, a frame is not cached if its function and file names together are longer than
this."""

TEXT_HEADER = re.compile(
    rb"\s*(?:heap profile: [\d: \[\]]{1,100}@ heap/(?P<rate>\d{1,12})"
    rb"|--- (?:mutex|contention):\s+cycles/second=(?P<hertz>[1-9]\d{0,14}))"
)
"""How a heap, mutex or block profile in text begins."""
_TEXT_DELAY = re.compile(rb"(\d{1,20}) \d{1,20} @")
_TEXT_SAMPLE = re.compile(rb"(\d{1,15}): (\d{1,15}) \[(\d{1,15}): (\d{1,15})\] @")
_TEXT_FRAME = re.compile(rb"#\s+0x\w+\s+(\S{1,500})\+0x\w+\s+(\S.{0,500}):(\d{1,9})\s*$")

_MESSAGES = {
    "Profile": (
        ("sample_type", 1, "repeated ValueType"),
        ("sample", 2, "repeated Sample"),
        ("location", 4, "repeated Location"),
        ("function", 5, "repeated Function"),
        ("string_table", 6, "repeated bytes"),
        ("time_nanos", 9, "int64"),
        ("duration_nanos", 10, "int64"),
        ("period", 12, "uint64"),
    ),
    "ValueType": (("type", 1, "uint64"),),
    "Sample": (
        ("location_id", 1, "repeated uint64"),
        ("value", 2, "repeated int64"),
        ("label", 3, "repeated Label"),
    ),
    "Label": (("key", 1, "uint64"), ("str", 2, "uint64")),
    "Location": (("id", 1, "uint64"), ("line", 4, "repeated Line")),
    "Line": (("function_id", 1, "uint64"), ("line", 2, "int64")),
    "Function": (
        ("id", 1, "uint64"),
        ("name", 2, "uint64"),
        ("system_name", 3, "uint64"),
        ("filename", 4, "uint64"),
    ),
}
"""The protobuf fields that are read. Declaring them here avoids protoc and generated code."""


@cache
def _profile_class() -> Any:
    file = descriptor_pb2.FileDescriptorProto(name="profile.proto", syntax="proto3")
    for name, fields in _MESSAGES.items():
        message = file.message_type.add(name=name)
        for field, number, declared in fields:
            label, _, kind = declared.rpartition(" ")
            typed = {"type_name": f".{kind}"} if kind in _MESSAGES else {}
            typed["type"] = "TYPE_MESSAGE" if typed else f"TYPE_{kind.upper()}"
            typed["label"] = "LABEL_REPEATED" if label else "LABEL_OPTIONAL"
            message.field.add(name=field, number=number, **typed)
    return message_factory.GetMessages([file])["Profile"]


def parse(data: bytes) -> Any:
    """Parse an uncompressed pprof profile into a protobuf message.

    Raises:
        ValueError: The profile is damaged or too large.
    """
    if len(data) > CAP:
        raise ValueError("larger than any real profile")
    try:
        message = _profile_class().FromString(data)
    except DecodeError as error:
        raise ValueError("not a valid profile") from error
    tables = message.sample, message.location, message.function, message.string_table
    if max(map(len, tables)) > _ENTRIES_CAP:
        raise ValueError("more entries than any real profile has")
    return message


def varints(data: bytes) -> list[int]:
    """Decode a sequence of variable-length integers (varints).

    For speed, the work is done by the C decoder of the protobuf library. ``data`` must be smaller
    than 2 MiB.

    Raises:
        ValueError: The data ends in the middle of an integer.
    """
    size, sample = len(data), _profile_class()().sample.add()
    try:
        sample.MergeFromString(
            bytes([10, size & 127 | 128, size >> 7 & 127 | 128, size >> 14]) + data
        )
    except DecodeError as error:
        raise ValueError("not a series of varints") from error
    numbers: list[int] = sample.location_id[:]
    return numbers


def of_text(text: bytes) -> bytes | None:
    """Convert a heap, mutex or block profile from text (``?debug=1``) to the binary pprof format.

    Raw sample counts are scaled to estimated totals, as ``go tool pprof`` does. The result is None
    if the text is not such a profile.
    """
    if not (head := TEXT_HEADER.match(text)):
        return None
    hertz = int(head["hertz"] or 0)
    period = int(head["rate"] or 0) // 2  # the text has twice the rate
    message, strings = _profile_class()(period=period), {b"": 0}

    def index(word: bytes) -> int:
        return strings.setdefault(word, len(strings))

    for kind in (DELAY,) if hertz else ("inuse_objects", LIVE, ALLOCATIONS, ALLOCATED):
        message.sample_type.add(type=index(kind.encode()))
    places: dict[tuple[bytes, ...], int] = {}
    for line in text.splitlines():
        if hertz and (cycles := _TEXT_DELAY.match(line)):
            message.sample.add(value=[min(int(cycles[1]) * 10**9 // hertz, 1 << 62)])
        elif counts := _TEXT_SAMPLE.match(line):
            live, allocated = (_scaled(int(counts[n]), int(counts[n + 1]), period) for n in (1, 3))
            message.sample.add(value=[*live, *allocated])
        elif message.sample and (place := _TEXT_FRAME.match(line)):
            if place.groups() not in places:
                number = places[place.groups()] = len(places) + 1
                message.function.add(id=number, name=index(place[1]), filename=index(place[2]))
                message.location.add(id=number).line.add(function_id=number, line=int(place[3]))
            message.sample[-1].location_id.append(places[place.groups()])
    message.string_table.extend(strings)
    return bytes(message.SerializeToString())


def _scaled(objects: int, size: int, period: int) -> tuple[int, int]:
    """Estimate the total objects and bytes from samples taken once per ``period`` bytes."""
    chance = -math.expm1(-size / objects / period) if objects and size and period > 1 else 1.0
    return min(round(objects / chance), 1 << 62), min(round(size / chance), 1 << 62)


def decode(data: bytes, wanted: Collection[str]) -> dict[str, Profile]:
    """Parse uncompressed pprof data, and return one profile per sample type.

    ``wanted`` lists the sample types to extract, such as "cpu" or "alloc_space". Types that the
    data does not contain are omitted. If the data is damaged, the result is empty.
    """
    try:
        return _decode(parse(data), wanted)
    except (ValueError, LookupError):
        return {}


@lru_cache(maxsize=20_000)
def _frame(name: bytes, file: bytes, line: int) -> Frame:
    """Return a cached frame, so that the many profiles of a run share their frame objects."""
    return frame(name.decode("utf-8", "replace"), file.decode("utf-8", "replace"), line)


def _decode(message: Any, wanted: Collection[str]) -> dict[str, Profile]:
    strings = list(message.string_table)
    functions = {f.id: (strings[f.name], strings[f.filename]) for f in message.function}
    locations = {location.id: location for location in message.location}
    long_one = cache(partial(_frame.__wrapped__, line=0))

    @cache
    def inlined(location: int) -> list[Frame]:
        frames = []
        for line in locations[location].line[:_INLINED_CAP]:
            name, path = functions[line.function_id]
            if len(name) + len(path) <= _USUAL_LENGTH:
                frames.append(_frame(name, path, line.line))
            else:
                frames.append(long_one(name, path)._replace(line=line.line))
        return frames

    types = [strings[entry.type].decode("utf-8", "replace") for entry in message.sample_type[:8]]
    columns: dict[int, list[Stack]] = {types.index(kind): [] for kind in wanted if kind in types}
    for sample in message.sample:
        frames, values = None, sample.value
        for column, stacks in columns.items():
            if value := values[column]:
                if frames is None:
                    lines = chain.from_iterable(map(inlined, sample.location_id[:DEPTH]))
                    frames = tuple(islice(lines, DEPTH))
                stacks.append(Stack(frames, value))
    about = message.time_nanos / 1e9, message.duration_nanos / 1e9, message.period
    return {types[column]: Profile(stacks, *about) for column, stacks in columns.items()}
