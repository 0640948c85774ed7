"""A running cluster with a node that is missing is never healthy, and the node is named."""

from __future__ import annotations

from collections.abc import Mapping
from pathlib import Path
from typing import Any

import pytest
from tests.support import signalfakes
from tests.support.recorded import NODES, T0, Scenario, at, exposition, gateway
from tests.support.verdictfakes import verdict_with

from wktriage.diagnosis.decision import requirements
from wktriage.report.text.verdict_text import IMPACTS, impact
from wktriage.verdict.classification import analyze

START, END = 40, 100


def attached(root: Path, down: Mapping[str, range], **started: float) -> Scenario:
    """Return a cluster that is seen through its API; ``down`` has the seconds without an answer."""

    def scrape(node: str, when: str) -> dict[str, float] | None:
        second = START if when == "before" else END
        answer = gateway(10.0 * second, T0 + started.get(node, -9000))
        return None if second in down.get(node, ()) else answer

    return Scenario(
        root,
        healthz=lambda node, second: (second not in down.get(node, ()), 1.0),
        scrape=scrape,
        files={
            "env.txt": "SCENARIO=attached\n",
            "manifest.json": {},
            "config/workload.json": {},
            "fingerprint.json": {"inputs": {"mode": "attached"}},
        },
        without=("status.jsonl", "resources.jsonl"),
    )


@pytest.mark.parametrize(
    "down",
    [
        {},
        {"wk-node2": range(101)},
        {"wk-node2": range(90, 101)},
        {"wk-node2": range(60, 80)},
        {"wk-node1": range(101), "wk-node3": range(70, 101)},
        dict.fromkeys(NODES, range(101)),
    ],
)
def test_nodes_that_do_not_answer_are_the_verdict(tmp_path: Path, down: dict[str, range]) -> None:
    verdict = analyze(attached(tmp_path, down).bundle())
    assert verdict["category"] == ("send_path" if down else "healthy")
    assert [node for node in NODES if node in verdict["headline"]] == list(down)
    assert verdict["nodes"] == (list(down) if len(down) < len(NODES) else [])
    assert impact(verdict) == ("unknown" if down else "none")


def test_a_node_without_metrics_is_not_known_to_be_healthy(tmp_path: Path) -> None:
    cluster = attached(tmp_path, {})
    cluster.without += ("metrics/node2.prom",)
    verdict = analyze(cluster.bundle())
    assert (verdict["category"], impact(verdict)) == ("insufficient_evidence", "unknown")
    assert "wk-node2" in verdict["reasons"][0]["text"]


@pytest.mark.parametrize(
    ("started", "category"),
    [
        ({"wk-node2": -20}, "online_churn"),
        ({"wk-node2": -2000}, "healthy"),
        # A new cluster, and one that had answered before.
        (dict.fromkeys(NODES, -20), "healthy"),
        (dict.fromkeys(NODES, 20), "online_churn"),
    ],
)
def test_a_restart_shortly_before_the_window(
    tmp_path: Path, started: dict[str, float], category: str
) -> None:
    assert analyze(attached(tmp_path, {}, **started).bundle())["category"] == category


def test_every_restart_of_a_crash_loop_is_counted(tmp_path: Path) -> None:
    def container(node: str, second: int) -> dict[str, Any]:
        return {"started_at": at(second // 15 * 15)} if node == "wk-node2" else {}

    verdict = analyze(Scenario(tmp_path, resource=container).bundle())
    assert verdict["signals"]["node_restarts"]["nodes"]["wk-node2"] == 4
    assert "4" in verdict["headline"].split()


def test_messages_that_were_never_sent_are_not_added_to_lost_ones() -> None:
    shares = {"failed_receives": 0.02, "not_sent": 0.16}
    lost, unsent = impact(verdict_with(symptom={"shares": shares})).split(" and ")
    assert (lost.split()[0], unsent.split()[0]) == ("2", "16")
    assert "not_sent" in IMPACTS[unsent.partition("% ")[2]]


def test_a_pause_from_before_the_window_is_not_dated(tmp_path: Path) -> None:
    signals = Scenario(tmp_path, resource=lambda _node, _second: {"state": "paused"}).signals()
    assert {(s.value, s.since) for s in signals.per_node("node_paused").values()} == {(True, None)}


def test_a_node_of_an_older_cluster_is_not_reported_to_have_never_started(tmp_path: Path) -> None:
    run = Scenario(tmp_path, sent=lambda s: 900 + s, scrape=lambda _node, _when: None)
    run.without = ("health.jsonl",)
    assert run.signals().value("node_never_up", "wk-node1") is None


def test_nodes_that_gave_up_waiting_for_a_dead_one_are_not_blamed() -> None:
    waiting = {"node_never_up": True, "node_exited": True}
    nodes = {node: waiting | {"node_stopped_at_end": node == "wk-node2"} for node in NODES}
    assert signalfakes.diagnose(signalfakes.run(nodes)).nodes == ("wk-node2",)


def test_a_required_check_that_never_ran_has_not_passed(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setitem(requirements.REQUIRED, "attached", {"gate_files"})
    assert analyze(attached(tmp_path, {}).bundle())["category"] == "insufficient_evidence"


@pytest.mark.parametrize("client", [{}, {"verifying_client": True}])
def test_the_next_look_keeps_the_verifying_client(tmp_path: Path, client: dict[str, bool]) -> None:
    cluster = attached(tmp_path, {"wk-node2": range(101)})
    cluster.files["fingerprint.json"]["inputs"]["verification"] = client
    command = analyze(cluster.bundle())["next_experiment"]["command"]
    assert ("--verifying-client" in command) == bool(client)


@pytest.mark.parametrize("family", ["frame_handle", "dispatch_wait"])
@pytest.mark.parametrize("part", ["bucket", "sum", "count"])
def test_an_incomplete_histogram_is_not_fast(tmp_path: Path, family: str, part: str) -> None:
    cluster = attached(tmp_path, {})
    for file, sends in (("node2-before", 10.0 * START), ("node2", 10.0 * END)):
        lost = f"{family}_duration_seconds_{part}"
        kept = {series: value for series, value in gateway(sends).items() if lost not in series}
        cluster.files[f"metrics/{file}.prom"] = exposition(kept)
    assert analyze(cluster.bundle())["category"] == "insufficient_evidence"
    assert cluster.signals().value("sends_slow_share", "wk-node2") is None
