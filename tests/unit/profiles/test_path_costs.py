"""Which differences between two sets of critical paths name a function."""

from __future__ import annotations

import random
import time
from collections.abc import Callable

import pytest
from msgspec.structs import replace

from wktriage.bundle.message_paths import Traced
from wktriage.diagnosis.findings.traced import TracedPair
from wktriage.profiles.critical_path import MessagePath, Piece, PieceKind
from wktriage.profiles.path_costs import (
    PathCosts,
    aggregate,
    changed,
    grown,
    is_slower,
    under_new_names,
)
from wktriage.profiles.stacks import frame

Waits = list[tuple[PieceKind, str, float]]
COMMIT: Waits = [("timer", "collect", 1.3), ("disk", "sync", 1)]
REST: Waits = [("timer", "write", 1), ("cpu", "encode", 2), ("runnable", "encode", 1)]
USUAL = COMMIT + REST


def costs(waits_of: Callable[[int], Waits], hosts: int = 1) -> PathCosts:
    """Return 200 messages, 10 ms apart, each with its milliseconds and some scatter."""
    chance, paths = random.Random(1), []
    for number in range(200):
        clock = number % hosts
        time, pieces = clock * 10**12 + number * 10**7, []
        for kind, function, milliseconds in waits_of(number):
            start, time = time, time + round(milliseconds * 1e6 * chance.uniform(0.8, 1.2))
            frames = (frame(function, "a.go", 1),)
            pieces.append(Piece(start, time, kind, "node", frames, at_link=function == "link"))
        paths.append(MessagePath(pieces, [p for p in pieces if p.kind in ("timer", "disk")], clock))
    return aggregate(paths)


CASES: dict[str, tuple[Callable[[int], Waits], set[str]]] = {
    "a longer timer": (lambda _: [("timer", "collect", 4), *USUAL[1:]], {"collect time"}),
    "a new sleep": (lambda _: [*USUAL, ("timer", "nap", 1)], {"nap time"}),
    "a lock with bursts": (
        lambda n: USUAL + [("lock", "append", 30 if n < 14 else 3)] * (n < 14 or n % 5 == 0),
        {"append time"},
    ),
    "two commits in a row": (lambda _: USUAL + COMMIT, {"collect count", "sync count"}),
    "a rare backoff": (lambda n: USUAL + [("timer", "retry", 99)] * (n % 40 == 0), {"retry tail"}),
    "a rare backoff behind slower messages": (
        lambda n: (
            USUAL + [("timer", "retry", 50)] * (n % 30 == 9) + [("disk", "open", 500)] * (n < 5)
        ),
        {"retry tail"},
    ),
    "a timer that is late now and then": (
        lambda n: [("timer", "collect", 1.3 if n % 50 else 14), *USUAL[1:]],
        set(),
    ),
    "one stall": (lambda n: USUAL + [("lock", "metrics", 99)] * (50 < n < 58), set()),
    "a background job that holds a lock twice": (
        lambda n: USUAL + [("lock", "policy", 700 - 10 * (n % 100))] * (60 < n % 100 < 67),
        {"policy tail"},
    ),
    "a slower machine": (lambda _: [(kind, at, 2 * ms) for kind, at, ms in USUAL], set()),
    "a timeout on a starved host": (
        lambda n: [*USUAL, ("runnable", "encode", 20)] + [("timer", "hedge", 25)] * (n % 5 == 0),
        set(),
    ),
    "a sleep on a starved host": (
        lambda _: [*USUAL, ("runnable", "encode", 20), ("timer", "nap", 5)],
        {"nap time"},
    ),
    "a renamed function": (lambda _: [("timer", "gather", 1.3), *USUAL[1:]], set()),
    "a cache that expires": (lambda n: USUAL + [("timer", "write", 1)] * 3 * (n % 3 == 0), set()),
}


@pytest.mark.parametrize("case", CASES)
def test_only_a_change_of_the_code_names_a_function(case: str) -> None:
    waits_of, expected = CASES[case]
    changes = grown(costs(lambda _: USUAL), costs(waits_of))
    assert {f"{change.place.function} {change.measure}" for change in changes} == expected


def test_one_stall_counts_once_on_hosts_with_different_clocks() -> None:
    assert not grown(costs(lambda _: USUAL, hosts=3), costs(CASES["one stall"][0], hosts=3))


def test_two_stalls_within_the_usual_tail_latency_name_no_function() -> None:
    def slow_disk(number: int) -> Waits:
        return USUAL + [("disk", "open", 60)] * (number % 40 == 9)

    stalled = costs(lambda n: slow_disk(n) + [("lock", "log", 50)] * (n % 100 == 0))

    assert not grown(costs(slow_disk), stalled)


def test_a_slower_link_is_network_time_but_a_slower_machine_is_not() -> None:
    def traced(network: float, machine: float = 1) -> Traced:
        waits: Waits = [*USUAL, ("network", "read", network)]
        sends = costs(lambda _: [(kind, at, machine * ms) for kind, at, ms in waits])
        return Traced(
            {},
            {},
            {"send": sends},
            100,
            one_clock=True,
            simultaneous=True,
            round_trip=network / 4000,
        )

    assert TracedPair(traced(9), traced(1)).slower_network == pytest.approx((0.001, 0.009), rel=0.1)
    assert TracedPair(traced(1, machine=2), traced(1)).slower_network is None


def test_the_few_messages_that_could_be_followed_are_no_reference_for_counts() -> None:
    starved = costs(lambda n: [*USUAL, ("unknown", "call", 50)] if n % 3 else REST)
    assert not grown(starved, costs(lambda _: USUAL))


def test_latency_that_rose_is_noticed_without_an_explanation() -> None:
    usual, slow = costs(lambda _: USUAL), costs(CASES["a slower machine"][0])
    assert is_slower(usual, slow)
    assert not is_slower(slow, usual)
    assert not is_slower(usual, usual)


def test_steps_that_a_poll_hides_have_not_changed() -> None:
    usual, polled = costs(lambda _: USUAL), costs(lambda _: [("timer", "poll", 11), *REST])
    more, less = changed(usual, polled)
    assert ([change.place.function for change in more], less) == (["poll"], [])
    more, less = changed(polled, usual)
    assert (more, [change.place.function for change in less]) == ([], ["poll"])


def requests(caller: str, count_of: Callable[[int], int]) -> PathCosts:
    """Return 200 messages for which ``caller`` makes so many calls in a row, each on its line."""
    paths = []
    for number in range(200):
        steps = []
        for line in range(count_of(number)):
            frames = frame("Call", "a.go", 1), frame(caller, "b.go", line), frame("loop", "c.go", 1)
            start = (10 * number + line) * 10**6
            steps.append(Piece(start, start + 10**6, "queue", "node", frames, task=(1, number)))
        paths.append(MessagePath([step._replace(kind="network") for step in steps], steps))
    return aggregate(paths)


@pytest.mark.parametrize(
    ("caller", "count_of", "expected"),
    [
        pytest.param("check", lambda _: 3, ["check"], id="one more call"),
        pytest.param("verify", lambda _: 2, [], id="renamed"),
        pytest.param("check", lambda n: 5 if n < 80 else 2, [], id="a cache that expires"),
    ],
)
def test_the_function_that_puts_calls_in_a_row_is_named(
    caller: str, count_of: Callable[[int], int], expected: list[str]
) -> None:
    found = grown(requests("check", lambda _: 2), requests(caller, count_of))
    assert [change.place.function for change in found][:1] == expected


def test_requests_that_a_deferred_send_splits_over_goroutines_are_no_change() -> None:
    joined = requests("send", lambda _: 2)
    split = replace(joined, typical=replace(joined.typical, in_a_row=[]))
    now = Traced({}, {}, {"send": joined}, 100, one_clock=True, simultaneous=True)
    before = replace(now, costs={"send": split})
    assert TracedPair(now, before).grown
    assert not TracedPair(now, replace(before, defers_sends=True)).grown


def test_a_function_of_a_renamed_package_is_compared_with_itself() -> None:
    before = costs(lambda _: [("timer", "pkg/transportv2.flush", 1), *USUAL])
    now = costs(lambda _: [("timer", "pkg/transport.flush", 4), *USUAL])
    (longer,), shorter = changed(under_new_names(before, now), now)
    assert (longer.before, shorter) == (pytest.approx(0.001, rel=0.1), [])


def test_long_repetitive_names_are_matched_quickly() -> None:
    before = costs(lambda n: [("timer", f"{'ab' * 70}{n}.Call", 1)])
    now = costs(lambda n: [("timer", f"{'a' * 70}{'b' * 70}{n}.Call", 1)])
    began = time.process_time()
    under_new_names(before, now)
    assert time.process_time() - began < 1
