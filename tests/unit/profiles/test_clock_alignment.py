"""The alignment of simulated hosts, whose true clocks are known. Times are in nanoseconds."""

from __future__ import annotations

import random
from itertools import permutations

import pytest

from wktriage.profiles.clock_alignment import SOCKET_WRITES, align
from wktriage.profiles.execution_trace import Trace, Transition
from wktriage.profiles.stacks import frame
from wktriage.profiles.timelines import connected

MS, LENGTH = 10**6, 4 * 10**9
STACKS = [(), (frame(SOCKET_WRITES[0], "fd.go", 1),)]


def cluster(
    delays: tuple[float, float] = (0.1, 0.1),
    error: int = 50 * MS,
    drift: float = 0.0,
    seed: int | None = 1,
    jitter: float = 0.1,
    connections: int = 1,
) -> dict[str, Trace]:
    """Three hosts with the ``delays`` of both directions in ms; without a seed, a periodic load."""
    chance, names = random.Random(seed or 0), {"a": 0, "b": 1, "c": -1}
    goroutines: dict[str, list[list[Transition]]] = {name: [] for name in names}

    def clock(name: str, time: float) -> int:
        return round(time + names[name] * (10**14 + drift * time))

    for sender, receiver in list(permutations(names, 2)) * connections:
        slots = range(0, LENGTH, 20 * MS)
        sent = [slot + chance.randrange(18 * MS) * bool(seed) for slot in slots]
        reader, arrived = [], 0.0
        for time in sent:
            reader.append(Transition(clock(receiver, arrived), "waiting", reason="network"))
            arrived = time + MS * (delays[sender > receiver] + chance.expovariate(1 / jitter))
            reader.append(Transition(clock(receiver, arrived), "runnable"))
        goroutines[receiver].append(reader)
        goroutines[sender].append([Transition(clock(sender, t), "syscall", 1) for t in sent])
    return {
        name: Trace(
            dict(enumerate(goroutines[name], 1)),
            STACKS,
            clock(name, 0),
            clock(name, LENGTH),
            booted=sign * error - clock(name, 0),
        )
        for name, sign in names.items()
    }


@pytest.mark.parametrize("drift", [0, 150e-6])
@pytest.mark.parametrize("delay", [0.05, 2, 30])
def test_offset_and_drift_are_removed_and_connections_found(delay: float, drift: float) -> None:
    traces = cluster((delay, delay), drift=drift)
    assert align(traces, {}) == pytest.approx(delay * MS, abs=0.05 * MS)
    for node in connected(traces):
        assert (node.trace.start, node.trace.end) == pytest.approx((0, LENGTH), abs=0.05 * MS)
        peers = {each.peer.node.name for each in node.goroutines.values() if each.peer}
        assert peers == traces.keys() - {node.name}


def test_a_link_with_more_jitter_than_delay_is_aligned() -> None:
    traces = cluster((2, 2), jitter=4, connections=6)  # Real nodes have twelve.
    assert align(traces, {})
    assert all(abs(trace.start) < MS for trace in traces.values())


def test_the_uncertainty_covers_the_error_of_asymmetric_links() -> None:
    traces = cluster((0.1, 4))
    uncertainty = align(traces, {})
    assert uncertainty
    assert MS < max(abs(trace.start) for trace in traces.values()) <= uncertainty


def test_wall_clocks_that_are_far_off_need_a_common_start_or_a_known_error() -> None:
    hour = 3600_000 * MS
    assert align(cluster(error=hour), {})
    a, b, _ = cluster(error=hour).values()
    traces = {"a": a, "b": Trace(b.goroutines, STACKS, b.start - 900 * MS, b.end, b.booted)}
    assert align(traces, {}) is None
    assert align(traces, {"b": hour})


@pytest.mark.parametrize("case", ["periodic", "unrelated", "reads before writes"])
def test_an_ambiguous_or_impossible_alignment_is_refused(case: str) -> None:
    traces = cluster(seed=None) if case == "periodic" else cluster((-3, 1))
    if case == "unrelated":
        traces = {name: cluster(seed=seed)[name] for seed, name in enumerate("abc", 1)}
    assert align(traces, {}) is None
    assert not traces["a"].shares_clock(traces["b"])
