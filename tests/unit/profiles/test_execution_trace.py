"""The reader of execution traces agrees with Go's own, and refuses what it can't trust."""

from __future__ import annotations

import lzma
import random
import re
from collections import defaultdict
from contextlib import suppress
from pathlib import Path

import pytest

from wktriage import redaction
from wktriage.core import versions
from wktriage.profiles import critical_path, execution_trace, timelines
from wktriage.profiles.execution_trace import CREATED, FOUND, UnreadableTraceError, read
from wktriage.redaction.pseudonyms import Pseudonyms

FIXTURES = Path(__file__).parents[2] / "fixtures/go-trace"
VERSIONS = pytest.mark.parametrize("version", execution_trace.VERSIONS)
TRANSITION = re.compile(
    r'G=(-?\d+) StateTransition Time=(\d+) GoID=(\d+) (\w+)->(\w+) Reason="(.*)"'
)


def fixture(version: int = 26, suffix: str = "trace") -> bytes:
    return lzma.decompress((FIXTURES / f"go1.{version}.{suffix}.xz").read_bytes())


def stack_in(event: str, title: str) -> list[tuple[str, int]]:
    block = event.partition(f"\n{title}=\n")[2].partition("\n\n")[0]
    return [(name, int(line)) for name, line in re.findall(r"\t(\S*) @ \w+\n\t\t.*:(\d+)", block)]


@VERSIONS
def test_each_transition_is_what_go_tool_trace_prints(version: int) -> None:
    trace, parsed = read(fixture(version)), fixture(version, "parsed").decode()
    stacks = [[(frame.function, frame.line) for frame in stack] for stack in trace.stacks]
    ticks, monotonic = map(int, re.findall(r"Trace=(\d+) Mono=(\d+)", parsed)[0])
    expected = defaultdict(list)
    for event in parsed.split("\nM="):
        if (found := TRANSITION.search(event)) and found[4] != found[5]:
            expected[int(found[3])].append((event, *found.groups()))
    assert trace.goroutines.keys() == expected.keys()
    assert trace.end - trace.start > 1e9
    for goroutine, events in expected.items():
        for ours, theirs in zip(trace.goroutines[goroutine], events, strict=True):
            event, by, time, _, old, new, reason = theirs
            assert ours.state == new.lower().replace("notexist", "gone")
            assert ours.reason == {"NotExist": CREATED, "Undetermined": FOUND}.get(old, reason)
            if ours.reason != FOUND:
                # Go adds nanoseconds to make equal times differ.
                assert ours.time - monotonic == pytest.approx(int(time) - ticks, abs=64)
            assert stacks[ours.stack] == stack_in(event, "TransitionStack")
            if old in ("Waiting", "NotExist"):
                assert ours.waker == max(0, int(by))
                assert stacks[ours.waker_stack] == stack_in(event, "Stack")


@VERSIONS
def test_a_cut_trace_is_refused(version: int) -> None:
    data = fixture(version)
    for size in (16, 17, *range(20, len(data), 211), len(data) - 1):
        with pytest.raises(UnreadableTraceError, match="truncated"):
            read(data[:size])


@pytest.mark.parametrize(
    ("header", "why"),
    [(b"go 1.23 trace", "1.23: build"), (b"go 1.99 trace", "1.99: update"), (b"404", "is no")],
)
def test_another_format_is_not_guessed_at(header: bytes, why: str) -> None:
    with pytest.raises(UnreadableTraceError, match=why):
        read(header + fixture()[len(header) :])


@pytest.mark.parametrize("cap", ["CAP_BYTES", "_EVENTS_CAP", "_ENTRIES_CAP", "_BATCHES_CAP"])
def test_each_size_is_bounded(cap: str, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(execution_trace, cap, 9)
    with pytest.raises(UnreadableTraceError, match="too large"):
        read(fixture())


@pytest.mark.parametrize(
    "batch",
    [
        pytest.param(b"\x7f\x00", id="unknown event"),
        pytest.param(b"\x10\x00", id="missing arguments"),
        pytest.param(b"\x0b" + b"\xff" * 30, id="endless number"),
        pytest.param(b"\x02\x03\x01\xff\xff\xff\xff\x0f", id="billions of frames"),
        pytest.param(b"\x04\x05\x01\xff\xff\xff\xff\x0f", id="gigabytes of string"),
        pytest.param(b"\x15\x00\x01\x01\xff\x7f", id="unknown stack"),
        pytest.param(b"\x14\x00\x00\x00", id="nobody blocks"),
    ],
)
def test_a_hostile_batch_is_damage(batch: bytes) -> None:
    data = fixture()
    with pytest.raises(UnreadableTraceError, match="damaged"):
        read(data[:16] + bytes([1, 1, 0, 0, len(batch)]) + batch + data[16:])


def test_random_damage_never_crashes_reader_or_walk(monkeypatch: pytest.MonkeyPatch) -> None:
    for handlers in ("SEND_HANDLERS", "DEFERRED_SEND_HANDLERS", "DELIVERY_HANDLERS"):
        monkeypatch.setattr(versions, handlers, ("work.func1",))
    whole, chance, followed = fixture(), random.Random(1), 0
    for _ in range(200):
        data = bytearray(whole)
        data[chance.randrange(16, len(data))] = chance.randrange(256)
        with suppress(UnreadableTraceError):
            followed += bool(
                critical_path.follow(timelines.connected({"node": read(bytes(data))}))[0]["send"]
            )
    assert 0 < followed < 200


@pytest.mark.parametrize(("version", "name"), [(25, "node1.trace"), (26, "trace.out")])
def test_secrets_in_logs_tasks_and_regions_are_hidden(
    version: int, name: str, tmp_path: Path
) -> None:
    data = fixture(version)
    (tmp_path / name).write_bytes(data)
    (tmp_path / "cut.trace").write_bytes(data[:-9])
    redaction.redact_tree(tmp_path)
    stored = (tmp_path / name).read_bytes()
    assert (data.count(b"hunter2"), stored.count(b"hunter2")) == (3, 0)
    assert b"alice" in stored
    assert read(stored) == read(data)
    assert not (tmp_path / "cut.trace").exists()


def test_an_export_without_ids_has_no_logs_in_its_traces() -> None:
    exported = Pseudonyms(b"key", "").replace("traces/node1.trace", fixture())
    assert b"alice" not in exported
    assert read(exported) == read(fixture())


def test_decoding_stops_when_the_memory_budget_is_used_up() -> None:
    with pytest.raises(UnreadableTraceError, match="budget"):
        read(fixture(), room=1000)
