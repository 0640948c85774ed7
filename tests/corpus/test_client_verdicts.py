"""Verdicts of recorded runs to which a generated client history and fault were added."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import pytest
from msgspec.structs import replace
from tests.support import incidents
from tests.support.histories import Cluster, finished, write
from tests.support.signalfakes import diagnose, element, run

from wktriage.bundle import client_events as ev
from wktriage.bundle.bundle import Bundle
from wktriage.core.declarations import problem
from wktriage.diagnosis.document import Verdict
from wktriage.diagnosis.signals.verification import ANOMALIES, OVER_LIMIT
from wktriage.report.html import page, send_chart
from wktriage.report.text import terminal_output
from wktriage.trials import validity
from wktriage.verdict import queries
from wktriage.verdict.classification import verdict_of

CLEAN = dict.fromkeys(ANOMALIES, 0)
FAULT = {**CLEAN, "fault_took_effect": True, "fault_problem": "none", OVER_LIMIT: 0}
RESTARTED = {"wk-node2": {"node_restarted": True, "node_stopped_by_fault": True}}
SLOW_SENDS = {OVER_LIMIT: 3, "send_share_of_recovery": 1}
SLOW_DELIVERIES = {OVER_LIMIT: 3, "send_share_of_recovery": 0.1, "deliveries_missed_in_fault": 9}


@pytest.mark.parametrize("anomaly", ANOMALIES)
@pytest.mark.parametrize("others", [CLEAN, CLEAN | {"recv_errors": 9}, FAULT | SLOW_SENDS])
def test_an_anomaly_is_the_cause(anomaly: str, others: dict[str, Any]) -> None:
    assert element(diagnose(run(**others | {anomaly: 1}))) == anomaly


@pytest.mark.parametrize(
    ("anomaly", "cause"), [("missing_deliveries", "restarted"), ("lost_messages", "lost_messages")]
)
def test_an_unrequested_restart_explains_missed_deliveries_but_no_loss(
    anomaly: str, cause: str
) -> None:
    assert element(diagnose(run(RESTARTED, **CLEAN | {anomaly: 1}))) == cause


@pytest.mark.parametrize(
    ("signals", "answer"),
    [
        (SLOW_DELIVERIES | {"users_without_route": 9, OVER_LIMIT: 0}, "healthy"),
        (SLOW_SENDS, "slow_send_recovery"),
        (SLOW_SENDS | {"late_before_fault_ratio": 0.3}, "slow_before_fault"),
        (SLOW_SENDS | {"channels_with_dead_leader": 3}, "dead_leader"),
        (SLOW_SENDS | {"backpressure_logged": 9, "unrecovered_channels": 3}, "stuck_channel"),
        (SLOW_DELIVERIES | {"backpressure_logged": 9}, "slow_delivery_recovery"),
        (SLOW_DELIVERIES | {"users_without_route": 9}, "routes_after_fault"),
        ({"fault_took_effect": False}, "fault_without_effect"),
        ({"fault_problem": "it did not start"}, "fault_not_healed"),
    ],
)
def test_a_requested_fault_is_never_the_cause(signals: dict[str, Any], answer: str) -> None:
    diagnosis = diagnose(run(RESTARTED, send_errors=500, last_error_seen=True, **FAULT | signals))
    assert (element(diagnosis) or diagnosis.category) == answer


def test_another_node_that_exits_during_a_fault_is_the_cause() -> None:
    other = {"wk-node1": {"node_exited": True, "node_stopped_by_fault": False}}
    diagnosis = diagnose(run(RESTARTED | other, **FAULT))
    assert (element(diagnosis), diagnosis.nodes) == ("crash_after_fault", ("wk-node1",))


@pytest.mark.parametrize("crash", [{"node_restarts": 2}, {"node_exited_after": True}])
def test_a_restarted_node_that_exits_again_is_the_cause(crash: dict[str, Any]) -> None:
    nodes = {"wk-node2": RESTARTED["wk-node2"] | crash}
    assert element(diagnose(run(nodes, **FAULT))) == "crash_after_fault"


@pytest.mark.parametrize(("seconds", "category"), [(4, "healthy"), (6, "delivery_path")])
def test_a_scenario_may_set_its_own_limit_on_a_recovery_time(seconds: int, category: str) -> None:
    success = {"all": [{"signal": "delivery_recovery_seconds", "op": "<=", "value": 5}]}
    assert diagnose(run(**FAULT, delivery_recovery_seconds=seconds), success).category == category


def analyzed(root: Path) -> Verdict:
    verdict = verdict_of(root)
    assert problem(verdict, Verdict) is None
    assert (
        len(terminal_output.lines(terminal_output.verdict_rows(verdict, report="report.html")))
        <= terminal_output.LINES
    )
    return verdict


@pytest.mark.parametrize(
    ("outage_end", "limit", "category", "flaw"),
    [
        (15, 60, "healthy", None),
        (30, 10, "send_path", None),
        (30, 60, "insufficient_evidence", "missing_evidence"),
    ],
)
def test_the_recovery_decides_a_run_with_a_fault(
    tmp_path: Path, outage_end: int, limit: int, category: str, flaw: str | None
) -> None:
    root, cluster = (
        incidents.copied("baseline", tmp_path / "run"),
        Cluster(outage=(9, outage_end)),
    )
    write(root, cluster.events(), ev.ClientPlan("pause", limit), cluster.steps())
    verdict = analyzed(root)
    found = validity.why_invalid(verdict)
    assert (verdict["category"], found and found.kind) == (category, flaw)
    assert (queries.signal(verdict, "send_recovery_seconds") is None) == (outage_end == 30)


@pytest.mark.parametrize("lacking", [ev.End, ev.Read, ev.Membership])
def test_a_requested_client_without_its_evidence_is_never_healthy(
    tmp_path: Path, lacking: type
) -> None:
    root = incidents.copied("baseline", tmp_path / "run")
    events = finished(event for event in Cluster().events() if not isinstance(event, lacking))
    plan = ev.ClientPlan(membership_changes=lacking is ev.Membership)
    write(root, events[:-1] if lacking is ev.End else events, plan)
    verdict = analyzed(root)
    assert verdict["category"] == "insufficient_evidence"
    assert [gap["check"] for gap in verdict["unknown"] if gap["due"]] == ["client"]


def test_the_chart_sorts_channels_by_their_numbers(tmp_path: Path) -> None:
    root, events = incidents.copied("baseline", tmp_path / "run"), Cluster().events()
    channels = [ev.Channel(events[0].time, name, "group", ()) for name in ("z10", "z2", "z1")]
    write(root, finished([*channels, *events]), ev.ClientPlan())
    chart = send_chart.read(Bundle.open(root))
    assert chart is not None
    assert list(chart.rows)[-3:] == ["z1", "z2", "z10"]


def test_an_anomaly_cites_its_events_and_the_report_escapes_them(tmp_path: Path) -> None:
    root, events = incidents.copied("baseline", tmp_path / "run"), Cluster().events()
    at, delivery = next((n, e) for n, e in enumerate(events) if isinstance(e, ev.Delivery))
    events[at] = replace(delivery, payload="<marquee>{{ 6 * 7 }}")
    write(root, events, ev.ClientPlan())
    verdict = analyzed(root)
    (anomaly,) = verdict["client"]["anomalies"]
    send, shown = (events[cited["line"] - 1] for cited in anomaly["citations"])
    assert (type(send), send.message, shown) == (ev.Send, delivery.message, events[at])
    assert "{{ 6 * 7 }}" in anomaly["example"]
    html = page.render(Bundle.open(root), verdict)
    assert "<marquee>" not in html
    assert (html.count('<rect class="send-anomaly"'), html.count('<rect class="send-ok"')) == (
        1,
        59,
    )
