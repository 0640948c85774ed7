"""A run with a fault is not healthy merely because the verifying client has recovered."""

from __future__ import annotations

import json
from pathlib import Path
from typing import Any

import pytest
from msgspec.structs import replace
from tests.support.histories import Cluster, finished, write
from tests.support.recorded import NODES
from tests.support.signalfakes import run

from wktriage.bundle import client_events as ev
from wktriage.bundle.bundle import Bundle
from wktriage.core.times import iso
from wktriage.diagnosis.decision import checks

CLUSTER = Cluster(outage=(20, 24), seconds=60, start=1.8e9)


@pytest.fixture
def root(tmp_path: Path) -> Path:
    nodes = [{"name": name, "id": number} for number, name in enumerate(NODES, 1)]
    (tmp_path / "topology.json").write_text(json.dumps({"nodes": nodes}))
    (tmp_path / "logs/compose").mkdir(parents=True)
    for node in NODES:
        (tmp_path / f"logs/compose/{node}.log").write_text("started\n")
    status = {"state": "running", "messages_sent": 0, "send_errors": 0, "recv_errors": 0}
    row = {"sample_time": iso(CLUSTER.start), "status": status}
    (tmp_path / "status.jsonl").write_text(json.dumps(row) + "\n")
    write(tmp_path, CLUSTER.events(), ev.ClientPlan("pause"), CLUSTER.steps())
    assert gaps(tmp_path) == {}
    return tmp_path


def gaps(root: Path, *criteria: dict[str, Any], **signals: Any) -> dict[str, bool]:
    """Return whether each gap forbids a healthy verdict. The run's own record is left out here."""
    found = checks.gaps(Bundle.open(root), run(**signals), {"all": criteria})
    return {g.why.code: g.due for g in found if (g.check, g.why.code) != ("run", "damaged")}


@pytest.mark.parametrize(
    ("signals", "code"),
    [
        ({"collector_window_valid": False}, "run_incomplete"),
        ({"hosts_lost": "host2"}, "run_incomplete"),
        ({"workload_mismatch": 1}, "other_workload"),
        ({"nodes": {NODES[1]: {"node_unreachable_at_end": True}}}, "down_at_end"),
    ],
)
def test_the_run_must_be_complete(root: Path, signals: dict[str, Any], code: str) -> None:
    assert gaps(root, **signals) == {code: True}


@pytest.mark.parametrize(("steps", "expected"), [(2, {"login_failed": True}), (1, {})])
def test_a_healed_node_must_accept_users(root: Path, steps: int, expected: dict[str, bool]) -> None:
    *events, end = CLUSTER.events()
    events.append(replace(end, failed_logins={NODES[1]: "connection refused"}))
    write(root, events, ev.ClientPlan("crash"), CLUSTER.steps()[:steps])
    assert gaps(root) == expected


def test_a_stall_before_the_fault_is_not_excused(root: Path) -> None:
    stalled = Cluster(outage=(1, 15), seconds=60, start=CLUSTER.start)
    write(root, stalled.events(), ev.ClientPlan("pause"), CLUSTER.steps())
    assert gaps(root) == {"messages_overdue": True}


@pytest.mark.parametrize(
    ("fault", "failing_until", "expected"),
    [
        ("pause", 30, {}),
        ("pause", 60, {"load_stuck": True}),
        ("crash", 60, {"load_failing": False}),
    ],
)
def test_a_simulator_that_keeps_failing_is_reported(
    root: Path, fault: Any, failing_until: int, expected: dict[str, bool]
) -> None:
    with (root / "status.jsonl").open("w") as file:
        for second in range(0, 61, 10):
            status = {"state": "running", "messages_sent": second, "recv_errors": 0}
            status["send_errors"] = min(second, failing_until)
            row = {"sample_time": iso(CLUSTER.start + second), "status": status}
            file.write(json.dumps(row) + "\n")
    write(root, CLUSTER.events(), ev.ClientPlan(fault), CLUSTER.steps())
    assert gaps(root) == expected


def test_the_status_of_the_simulator_is_required(root: Path) -> None:
    (root / "status.jsonl").unlink()
    assert gaps(root) == {"damaged": True}


def test_a_log_whose_copy_failed_halfway_is_missing_evidence(root: Path) -> None:
    (root / f"logs/compose/{NODES[0]}.log.err").write_text("reading took too long\n")
    assert gaps(root) == {"not_fetched": True}


def test_a_crash_of_the_log_collector_is_missing_evidence(root: Path) -> None:
    crashed = {"name": "logs", "status": "failed", "files": 0}
    (root / "manifest.json").write_text(json.dumps({"schema_version": 1, "collectors": [crashed]}))
    assert gaps(root) == {"damaged": True}


@pytest.mark.parametrize("signal", ["send_server_latency_mean", "send_server_latency_p99"])
def test_latency_limits_apply_only_before_the_fault(root: Path, signal: str) -> None:
    assert gaps(root, {"signal": signal, "op": "<=", "value": 0.1}) == {}
    assert gaps(root, {"signal": signal, "op": "<=", "value": 0.01}) == {"unsteady": True}


@pytest.mark.parametrize(("second", "expected"), [(10, {"unsteady": True}), (21, {})])
def test_only_the_fault_may_close_connections(
    root: Path, second: int, expected: dict[str, bool]
) -> None:
    events = finished([*CLUSTER.events(), ev.Disconnect(CLUSTER.start + second, 0)])
    write(root, events, ev.ClientPlan("pause"), CLUSTER.steps())
    assert gaps(root) == expected


@pytest.mark.parametrize(
    ("rate", "errors", "steady"), [(200, 0, True), (99, 0, False), (200, 1, False)]
)
def test_the_simulator_must_meet_its_limits_before_the_fault(
    root: Path, rate: int, errors: int, steady: bool
) -> None:
    with (root / "status.jsonl").open("w") as file:
        for second in (0, 1, 5, 15):
            status = {"state": "running", "messages_sent": rate * second, "recv_errors": 0}
            status["send_errors"] = errors if second >= 5 else 0
            row = {"sample_time": iso(CLUSTER.start + second), "status": status}
            file.write(json.dumps(row) + "\n")
    keeps_up = {"signal": "worst_achieved_rate_ratio", "op": ">=", "value": 0.8}
    no_errors = {"signal": "send_errors", "op": "==", "value": 0}
    assert gaps(root, keeps_up, no_errors) == ({} if steady else {"unsteady": True})


def test_an_unmeasured_client_criterion_is_not_met(root: Path) -> None:
    criterion = {"signal": "send_recovery_seconds", "op": "<=", "value": 5}
    assert gaps(root, criterion, send_recovery_seconds=4) == {}
    assert gaps(root, criterion) == {"criteria_unknown": True}


def test_leaders_must_settle_after_the_fault(root: Path) -> None:
    observed = {"unsettled_after_fault": "a slot has no leader"}
    (root / "fingerprint.json").write_text(json.dumps({"inputs": {}, "observed": observed}))
    assert gaps(root) == {"leaders_unsettled": True}


def test_a_partial_app_log_is_missing_evidence(root: Path) -> None:
    (root / "logs/app").mkdir()
    (root / f"logs/app/{NODES[0]}.log").write_text("started\n")
    (root / f"logs/app/{NODES[0]}.log.err").write_text("invalid block type\n")
    assert gaps(root) == {"not_fetched": True}
