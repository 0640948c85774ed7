"""The walk on timelines that are small enough to follow by hand. Times are in milliseconds."""

from __future__ import annotations

from collections import Counter, defaultdict

import pytest

from wktriage.core import versions
from wktriage.profiles.critical_path import Journey, follow
from wktriage.profiles.execution_trace import CREATED, Trace, Transition
from wktriage.profiles.stacks import Frames, frame
from wktriage.profiles.timelines import connected

MS = 1_000_000
SEND = f"main.ask main.{versions.SEND_HANDLERS[0]}"
DELIVER = f"main.push main.{versions.DELIVERY_HANDLERS[0]}"
HANDLER, HELPER, THIRD, GATEWAY = 1, 2, 3, 4


class Process:
    """A node whose HANDLER has a message from 10 to 30 ms. Stacks begin with the innermost."""

    def __init__(self, given_by: int = GATEWAY, booted: int = 0) -> None:
        self.stacks: dict[Frames, int] = {(): 0}
        self.goroutines: dict[int, list[Transition]] = defaultdict(list)
        self.booted = booted
        self.wait(GATEWAY, 0, 1, "")
        self.wait(HANDLER, 0, 10, "sync.pool", by=given_by)
        self.wait(HANDLER, 30, 99, "sync.pool", by=GATEWAY)

    def stack(self, functions: str) -> int:
        frames = tuple(frame(name, "a.go", 1) for name in functions.split())
        return self.stacks.setdefault(frames, len(self.stacks))

    def wait(self, who: int, start: int, end: int, at: str, by: int = 0, why: str = "") -> None:
        self.goroutines[who] += [
            Transition(start * MS, "waiting", self.stack(at), why),
            Transition(end * MS, "runnable", waker=by),
            Transition(end * MS, "running"),
        ]

    def call(self, who: int, start: int, end: int, at: str) -> None:
        entered = Transition(start * MS, "syscall", self.stack(at))
        self.goroutines[who] += [entered, Transition(end * MS, "running")]

    def trace(self) -> Trace:
        ordered = {n: sorted(each, key=lambda t: t.time) for n, each in self.goroutines.items()}
        return Trace(ordered, list(self.stacks), 0, 100 * MS, self.booted)


def waits(*nodes: Process, journey: Journey = "send") -> dict[str, float]:
    """Return the one message's time that is not on a CPU."""
    (path,) = follow(connected({str(n): node.trace() for n, node in enumerate(nodes)}))[0][journey]
    assert sum(piece.end - piece.start for piece in path.pieces) == path.duration
    found: Counter[str] = Counter()
    for piece in (piece for piece in path.pieces if piece.kind != "cpu"):
        kind = "link" if piece.at_link else piece.kind
        found[f"{kind} {piece.frames[0].name[5:]}"] += (piece.end - piece.start) // MS
    return dict(found)


def asking() -> Process:
    node = Process()
    node.wait(HANDLER, 12, 29, SEND, by=HELPER)
    return node


def test_a_wait_for_a_result_is_what_the_helper_did_and_not_a_sleep_next_to_it() -> None:
    node = asking()
    node.wait(HELPER, 0, 11, "main.loop", by=HANDLER)
    node.wait(HELPER, 13, 18, "main.collect main.loop")
    node.call(HELPER, 19, 27, "syscall.Fsync main.commit main.loop")
    node.wait(THIRD, 11, 28, "main.beside")
    assert waits(node) == {"timer collect": 5, "disk commit": 8}


def test_the_window_of_a_batch_goes_on_when_another_request_joins() -> None:
    node = asking()
    node.wait(HELPER, 0, 11, "main.loop", by=HANDLER)
    node.wait(HELPER, 13, 16, "main.collect main.loop", by=GATEWAY)
    node.wait(HELPER, 17, 23, "main.collect main.loop")
    assert waits(node) == {"timer collect": 10}


@pytest.mark.parametrize(
    ("at", "why", "kind"), [("sync.(*Mutex).Lock", "sync", "lock"), ("", "chan send", "queue")]
)
def test_a_lock_or_a_full_channel_counts_where_the_message_waits(
    at: str, why: str, kind: str
) -> None:
    node = asking()
    node.wait(HELPER, 0, 11, "main.loop", by=HANDLER)
    node.wait(HELPER, 13, 20, f"{at} main.append main.loop", by=THIRD, why=why)
    node.wait(THIRD, 5, 19, "main.holder")
    assert waits(node) == {f"{kind} append": 7}


@pytest.mark.parametrize(("through", "expected"), [("", {"syscall probe": 7}), ("os.Stat", {})])
def test_only_a_direct_system_call_is_the_servers_own_wait(
    through: str, expected: dict[str, int]
) -> None:
    node = asking()
    node.wait(HELPER, 0, 11, "main.loop", by=HANDLER)
    node.call(HELPER, 13, 20, f"syscall.Syscall {through} main.probe main.loop")
    assert waits(node) == expected


def test_waiting_for_another_message_in_the_same_function_is_queueing() -> None:
    node = asking()
    node.goroutines[HANDLER][-2].waker_stack = node.stack(SEND)
    node.wait(HELPER, 0, 25, "sync.pool", by=GATEWAY)
    assert waits(node) == {"queue ask": 17}


def test_a_tick_that_had_woken_the_helper_is_not_blamed() -> None:
    node = asking()
    node.wait(HELPER, 0, 25, "main.loop", by=THIRD)
    node.wait(THIRD, 0, 24, "main.ticker")
    assert waits(node) == {"unknown ask": 13}


def test_the_timer_of_a_callback_that_starts_the_helper_counts() -> None:
    node = asking()
    node.wait(HELPER, 0, 25, "main.loop", by=THIRD)
    node.goroutines[HELPER][1].waker_stack = node.stack("main.wake main.debounce")
    node.goroutines[THIRD] += [
        Transition(24 * MS, "runnable", 0, CREATED),
        Transition(24 * MS + 1, "running"),
    ]
    assert waits(node) == {"timer debounce": 12, "runnable wake": 0}


def test_the_timer_of_an_event_loop_that_got_the_request_counts() -> None:
    node = asking()
    node.wait(HELPER, 0, 11, "main.loop", by=HANDLER)
    node.wait(HELPER, 12, 28, "main.loop")
    assert waits(node) == {"timer loop": 16}


def test_what_a_busy_helper_did_for_others_is_queueing() -> None:
    node = asking()
    node.wait(THIRD, 4, 21, SEND, by=HELPER)
    node.wait(HELPER, 0, 3, "main.loop", by=THIRD)
    node.call(HELPER, 5, 20, "syscall.Fsync main.commit main.loop")
    node.call(HELPER, 22, 28, "syscall.Fsync main.commit main.loop")
    assert waits(node) == {"queue ask": 8, "disk commit": 6}


def calling(booted: int = 0) -> tuple[Process, Process]:
    caller, callee = asking(), Process(booted=booted)
    caller.wait(THIRD, 0, 11, "main.write", by=HANDLER)
    caller.call(THIRD, 13, 14, "net.(*netFD).Write main.write")
    callee.wait(HELPER, 0, 15, "main.read", why="network")
    callee.wait(HELPER, 16, 23, "main.serve main.read")
    callee.call(HELPER, 24, 25, "net.(*netFD).Write main.read")
    caller.wait(HELPER, 0, 28, "main.read", why="network")
    # Another connection is written to later, but mostly without waking this reader.
    for moment in (26, 40, 50):
        callee.call(THIRD, moment, moment + 1, "net.(*netFD).Write main.heartbeat")
    return caller, callee


def test_the_path_crosses_to_the_writer_of_the_same_connection() -> None:
    assert waits(*calling()) == {"timer serve": 7, "network read": 6}


def test_the_path_ends_at_a_node_with_another_clock_or_without_a_trace() -> None:
    assert waits(*calling(booted=MS)) == waits(calling()[0]) == {"link ask": 16}


@pytest.mark.parametrize("polled", [False, True])
def test_a_delivery_begins_when_its_message_is_stored(polled: bool) -> None:
    node = Process(given_by=THIRD if polled else HELPER)
    node.wait(HELPER, 0, 1, "sync.pool", by=GATEWAY)
    node.wait(HELPER, 2, 3, "main.AppendBatch", by=GATEWAY)
    node.wait(*((THIRD, 0) if polled else (HELPER, 3)), 9, "main.flush")
    node.wait(HANDLER, 12, 14, DELIVER)
    assert waits(node, journey="delivery") == {"timer flush": 6, "timer push": 2}


DEFERRED = "main/gateway.(*deferredHandler).OnSendBatchDeferred"
ACK = f"main.writeSendack {DEFERRED}.func1.1 main.run"


def deferring() -> Process:
    """The handler checks a send and signals an idle worker, which stores it."""
    node = Process()
    node.wait(HANDLER, 12, 16, f"main.check {DEFERRED}")
    node.wait(HELPER, 0, 18, "sync.(*Cond).Wait main.run", by=HANDLER)
    node.goroutines[HELPER][1].waker_stack = node.stack(f"main.Submit {DEFERRED}")
    node.wait(HELPER, 20, 45, "main.store main.run")
    return node


def test_a_deferred_send_is_followed_from_its_acknowledgement_to_the_handler() -> None:
    node = deferring()
    node.wait(HANDLER, 19, 25, "main.afterwards")
    node.call(HELPER, 46, 47, ACK)
    node.call(HELPER, 48, 49, ACK)
    assert waits(node) == {"timer check": 4, "timer store": 25}


def test_a_deferred_send_may_be_acknowledged_by_a_third_goroutine() -> None:
    node = deferring()
    node.wait(THIRD, 0, 46, "main.run", by=HELPER)
    node.call(THIRD, 47, 48, ACK)
    assert waits(node) == {"timer check": 4, "timer store": 25}


@pytest.mark.parametrize(("backlog", "latencies"), [(1, [36]), (2, [36, 10, 10])])
def test_a_send_from_a_backlog_does_not_inherit_the_previous_path(
    backlog: int, latencies: list[int]
) -> None:
    node = deferring()
    node.call(HELPER, 46, 47, ACK)
    for start in range(50, 50 + 10 * backlog, 10):
        node.wait(HELPER, start, start + 5, "main.store main.run")
        node.call(HELPER, start + 6, start + 7, ACK)
    assert [
        path.duration // MS for path in follow(connected({"": node.trace()}))[0]["send"]
    ] == latencies
