"""Valid histories pass, each injected anomaly is found, and a damaged history is unknown."""

from __future__ import annotations

import time
from collections.abc import Callable, Iterable
from contextlib import suppress
from pathlib import Path
from typing import Any, get_args

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st
from msgspec.structs import replace
from tests.support.histories import OUTSIDER, Cluster, finished, write
from tests.support.recorded import NODES

from wktriage.bundle import client_events as ev
from wktriage.bundle.bundle import Bundle
from wktriage.bundle.client_history import UnusableHistoryError
from wktriage.diagnosis.client_document import AnomalyKind
from wktriage.diagnosis.clients.checkers import CHECKERS
from wktriage.diagnosis.clients.recovery import is_stable
from wktriage.diagnosis.clients.verification import Fault, Verification, verify
from wktriage.diagnosis.decision import causes
from wktriage.diagnosis.signals.verification import ANOMALIES
from wktriage.verdict.wording.client import describe

PLAN = ev.ClientPlan()
Events = list[ev.Event]
Defect = Callable[[Events, str], Iterable[ev.Event]]
"""Changes what a history says about one message."""


def clusters(**more: Any) -> st.SearchStrategy[Cluster]:
    sizes = {"channels": st.integers(2, 3), "members": st.integers(2, 4)}
    return st.builds(Cluster, seed=st.integers(), **sizes, **more)


OUTAGES = st.tuples(st.integers(10, 12), st.integers(15, 20))


def checked(events: Iterable[ev.Event], steps: list[ev.FaultEvent] | None = None) -> Verification:
    return Verification(finished(events), PLAN, Fault("pause", steps) if steps else None)


def counts(result: Verification) -> dict[str, int]:
    return {kind: len(found) for kind, found in result.anomalies.items() if found}


def in_first(kind: type, change: Callable[[Any], list[ev.Event]]) -> Defect:
    def defect(events: Events, message: str) -> Events:
        at = next(n for n, e in enumerate(events) if isinstance(e, kind) and e.message == message)
        return [*events[:at], *change(events[at]), *events[at + 1 :]]

    return defect


def in_reads(
    change: Callable[[ev.Stored], list[ev.Stored]], only: Callable[[ev.Read], bool] = bool
) -> Defect:
    def defect(events: Events, message: str) -> Iterable[ev.Event]:
        for event in events:
            if isinstance(event, ev.Read) and only(event):
                parts = (change(s) if s.message == message else [s] for s in event.messages)
                event = replace(event, messages=tuple(s for part in parts for s in part))
            yield event

    return defect


def overtaken(events: Events, message: str) -> Iterable[ev.Event]:
    late = next(e for e in events if isinstance(e, ev.Delivery) and e.message == message)
    return (replace(e, time=events[-1].time) if e is late else e for e in events)


def read_last(events: Events, message: str) -> Iterable[ev.Event]:
    for event in events:
        if isinstance(event, ev.Read):
            moved = sorted(event.messages, key=lambda stored: stored.message == message)
            event = replace(event, messages=tuple(moved))
        yield event


DROPPED = in_first(ev.Delivery, lambda d: [])
LOST = in_reads(lambda s: [])
DEFECTS: list[tuple[AnomalyKind, Defect]] = [
    ("lost_messages", LOST),
    ("messages_stored_twice", in_reads(lambda s: [s, s])),
    ("divergent_messages", in_reads(lambda s: [], lambda r: r.final and r.node == NODES[2])),
    ("sequence_conflicts", in_first(ev.Ack, lambda a: [replace(a, seq=a.seq - 1)])),
    ("sequence_conflicts", in_first(ev.Ack, lambda a: [a, replace(a, seq=999)])),
    ("wrong_receivers", in_first(ev.Delivery, lambda d: [d, replace(d, connection=OUTSIDER)])),
    ("wrong_receivers", in_reads(lambda s: [s, ev.Stored(s.seq, "c1-m0", "text c1-m0")])),
    ("wrong_payloads", in_first(ev.Delivery, lambda d: [replace(d, payload="other")])),
    ("wrong_payloads", in_first(ev.Delivery, lambda d: [replace(d, sender="other")])),
    ("wrong_payloads", in_first(ev.Delivery, lambda d: [d, replace(d, message="unsent")])),
    ("wrong_payloads", in_reads(lambda s: [replace(s, payload="other")])),
    ("reordered_messages", read_last),
    ("duplicate_deliveries", in_first(ev.Delivery, lambda d: [d, replace(d, time=d.time + 3)])),
    ("missing_deliveries", DROPPED),
    ("stale_reads", in_reads(lambda s: [], lambda r: not r.final)),
]


def test_checkers_signals_and_causes_have_the_same_order() -> None:
    assert tuple(CHECKERS) == get_args(AnomalyKind)
    assert tuple(name for name, c in causes.load().items() if c.kind == "anomaly") == ANOMALIES


@settings(max_examples=40)
@given(clusters(outage=OUTAGES, swap_at=st.none() | st.integers(1, 28)))
def test_a_valid_history_passes_even_without_the_excuse_of_a_fault(cluster: Cluster) -> None:
    result = checked(cluster.events())
    assert (counts(result), result.unverified, result.unread(NODES)) == ({}, [], [])


@pytest.mark.parametrize(("kind", "defect"), DEFECTS)
@settings(max_examples=10)
@given(cluster=clusters(outage=OUTAGES), second=st.integers(1, 6))
def test_an_injected_anomaly_is_found_and_nothing_else(
    kind: AnomalyKind, defect: Defect, cluster: Cluster, second: int
) -> None:
    result = checked(defect(cluster.events(), f"c0-m{second}"), cluster.steps())
    assert counts(result) == {kind: 1}
    (violation,) = result.anomalies[kind]
    assert violation.channel == "c0"
    assert describe(result.history, violation)


@settings(max_examples=10)
@given(clusters(seconds=st.just(50)), st.integers(0, 9))
def test_an_overtaken_delivery_is_out_of_order(cluster: Cluster, second: int) -> None:
    assert counts(checked(overtaken(cluster.events(), f"c0-m{second}"))) == {
        "reordered_messages": 1
    }


@settings(max_examples=10)
@given(clusters(), st.integers(1, 9), st.sampled_from([{"added": ("u0",)}, {"removed": ("u1",)}]))
def test_only_a_completed_membership_change_must_be_obeyed(
    cluster: Cluster, second: int, change: dict[str, Any]
) -> None:
    now = cluster.start + second
    ignored = ev.Membership(now, now, "c0", NODES[0], **change)
    assert set(counts(checked([*cluster.events(), ignored]))) == {"membership_violations"}
    assert counts(checked([*cluster.events(), replace(ignored, error="timeout")])) == {}


def test_a_missing_tail_is_unverified_until_a_later_message_is_readable() -> None:
    def with_reads(*tail: ev.Stored) -> Verification:
        events = Cluster(channels=1).events()
        return checked(
            replace(e, messages=(*e.messages[:27], *tail)) if isinstance(e, ev.Read) else e
            for e in events
        )

    assert (counts(with_reads()), len(with_reads().unverified)) == ({}, 3)
    # The barrier took the number of the first message that was lost.
    assert counts(with_reads(ev.Stored(28, "c0-m30", "text c0-m30")))["lost_messages"] == 3


def test_a_node_that_lags_is_stale_if_it_catches_up_and_divergent_if_it_does_not() -> None:
    *events, current, _ = Cluster(channels=1).events()
    lagging = replace(current, messages=current.messages[:27])
    assert counts(checked([*events, lagging, current])) == {"stale_reads": 3}
    assert counts(checked([*events, lagging])) == {"divergent_messages": 3}


def test_deliveries_are_expected_for_each_connection_of_a_user() -> None:
    events = [e for e in Cluster().events() if not (type(e) is ev.Delivery and e.connection == 1)]
    events += [ev.Disconnect(1010, 1), ev.Connect(1020, 99, "u1", NODES[0])]
    result = checked(events)
    sends = (e.time for e in events if type(e) is ev.Send and e.channel == "c0" and e.user != "u1")
    expected = [sent for sent in sends if sent < 1008 or 1020 < sent < 1030]
    assert list(map(result.time_of, result.anomalies["missing_deliveries"])) == expected


@settings(max_examples=25)
@given(clusters(outage=OUTAGES))
def test_the_recovery_time_is_the_length_of_the_outage(cluster: Cluster) -> None:
    recovery, (begin, end) = checked(cluster.events(), cluster.steps()).recovery, cluster.outage
    for each in (*recovery.sends.values(), *recovery.deliveries.values()):
        assert each.recovered
        assert end - begin <= each.seconds <= end - begin + 1


def test_a_missed_delivery_delays_the_recovery_of_its_channel_but_a_loss_is_never_excused() -> None:
    cluster = Cluster(outage=(10, 15))
    result = checked(LOST(list(DROPPED(cluster.events(), "c0-m20")), "c0-m18"), cluster.steps())
    assert counts(result) == {"lost_messages": 1}
    assert len(result.tolerated["missing_deliveries"]) == 1
    assert [int(each.seconds) for each in result.recovery.deliveries.values()] == [11, 5]
    assert [int(each.seconds) for each in result.recovery.sends.values()] == [5, 5]


@pytest.mark.parametrize(("second_fault", "seconds"), [(8, 8), (25, 8), (20, 8), (16, 11)])
def test_each_outage_of_a_rolling_fault_counts_from_the_injection_that_began_it(
    second_fault: int, seconds: int
) -> None:
    cluster = Cluster(outage=(4, 12), seconds=40)
    steps = cluster.steps() + Cluster(outage=(second_fault, second_fault + 1)).steps()
    events = DROPPED(cluster.events(), "c0-m26") if second_fault > 12 else cluster.events()
    assert int(checked(events, steps).recovery.deliveries["c0"].seconds) == seconds


@pytest.mark.parametrize(
    ("end", "recovered", "may_end"), [(15, True, True), (23, True, False), (28, False, False)]
)
def test_a_recovery_counts_only_when_it_is_stable(end: int, recovered: bool, may_end: bool) -> None:
    cluster = Cluster(outage=(10, end))
    events, steps = cluster.events(), cluster.steps()
    assert checked(events, steps).recovery.sends["c0"].recovered is recovered
    assert is_stable(events[:-1], PLAN, steps[-1].time, events[-1].time) is may_end


@pytest.mark.parametrize(
    "damage",
    [
        lambda lines: [],
        lambda lines: lines[:-1],
        lambda lines: [*lines[:-1], lines[-1][:9]],
        lambda lines: lines[:50] + lines[51:],
        lambda lines: lines + lines,
        lambda lines: [*reversed(lines[:-1]), lines[-1]],
        lambda lines: [b"\xff\0\n", *lines[1:]],
        lambda lines: [b'{"x":' + b"[" * 100_000 + b"\n", *lines[1:]],
        lambda lines: [lines[0].replace(b"1000.0", b"1e999"), *lines[1:]],
        lambda lines: [*lines[:-1], lines[-1].replace(b"}", b',"error":"interrupted"}')],
    ],
)
def test_a_damaged_history_is_unknown(tmp_path: Path, damage: Callable[[Any], Any]) -> None:
    write(tmp_path, Cluster().events(), PLAN)
    assert isinstance(verify(Bundle(tmp_path)), Verification)
    file = tmp_path / ev.HISTORY
    file.write_bytes(b"".join(damage(file.read_bytes().splitlines(keepends=True))))
    assert isinstance(verify(Bundle(tmp_path)), str)


@settings(max_examples=60)
@given(st.randoms(use_true_random=True))
def test_a_history_with_mixed_up_fields_is_checked_or_refused(random: Any) -> None:
    cluster = Cluster(seconds=8, outage=(2, 4), swap_at=5)
    events = cluster.events()
    for position in random.sample(range(len(events)), 6):
        field = random.choice(events[position].__struct_fields__)
        donor = random.choice([event for event in events if hasattr(event, field)])
        events[position] = replace(events[position], **{field: getattr(donor, field)})
    with suppress(UnusableHistoryError):
        result = checked(events, cluster.steps())
        found = (violation for each in result.anomalies.values() for violation in each)
        assert all(describe(result.history, violation) for violation in found)


def test_a_small_history_that_implies_millions_of_deliveries_is_refused() -> None:
    events: Events = [ev.Channel(0, "c", "group", ("a", "b"))]
    events += (ev.Connect(0, n, "b", NODES[0]) for n in range(3000))
    events += (ev.Send(1, f"m{n}", "c", "a", "") for n in range(3000))
    with pytest.raises(UnusableHistoryError):
        checked(events)


def test_100_000_events_are_checked_in_under_three_seconds(tmp_path: Path) -> None:
    cluster = Cluster(channels=20, members=5, seconds=730, outage=(10, 20))
    write(tmp_path, cluster.events(), ev.ClientPlan("pause"), cluster.steps())
    began = time.process_time()
    result = verify(Bundle(tmp_path))
    assert isinstance(result, Verification)
    assert result.recovery.affected
    seconds = time.process_time() - began
    assert len(result.history.events) >= 100_000
    assert seconds < 3
