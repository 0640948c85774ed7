"""The verdict on a node or simulator that keeps exiting at the start.

The last words are those of WuKongIM and wkbench at b249d3a61.
"""

from __future__ import annotations

from collections.abc import Sequence
from pathlib import Path
from typing import Any

import pytest
from tests.support.citations import verify_citation
from tests.support.recorded import NODES, Scenario, at

from wktriage.bundle.bundle import Bundle
from wktriage.core.model import Citation
from wktriage.diagnosis.document import Verdict
from wktriage.verdict.classification import analyze

NODE, SIM = "wk-node2", "wk-sim"
TOML = """\
[node]
data_dir = "/srv/data/node2"

[[cluster.nodes]]
addr = "127.0.0.1:5001"

[api]
listen_addr = "127.0.0.1:5001"

[delivery]
recipient_workers = 100

[log]
dir = "/srv/data/node2/logs"
"""
YAML = """\
version: wkbench/dev-sim/v1
online:
  total_users: 4
profiles:
  group_members: 10
traffic:
  cool_down: 1s
"""
SOURCES = {NODE: "my/node.toml.j2", SIM: "my/sim.yaml.j2"}
ENDED = "wktriage: pid 7 ended with status 1\n"


def verdict(
    root: Path, name: str, log: str, exits: Sequence[int] = (1, 2, 3, 4), **files: Any
) -> Verdict:
    """Judge a run without load in which ``name`` exited at these seconds."""
    env = {"WK_LOG_LEVEL": "loud", "WK_MANAGER_LISTEN_ADDR": "127.0.0.1:5301"}
    seconds = range(max(exits) + 2)
    restarts = [sum(time <= second for time in exits) for second in seconds]
    recorded = {
        "window.json": {"valid": False, "start": None, "end": None},
        "status.jsonl": [(s, {"error": "connection refused"}) for s in seconds],
        "health.jsonl": [
            (s, {"node": n, "probe": "healthz", "ok": name == SIM}) for s in seconds for n in NODES
        ],
        "resources.jsonl": [
            (s, {"name": n, "state": state, "restart_count": restarts[s] * (n == name)})
            for s in seconds
            for state in ["running" if s else "exited"]  # sampling begins before the start
            for n in (*NODES, SIM)
        ],
        "fingerprint.json": {"inputs": {"node_env": env}, "derived": {"config_sources": SOURCES}},
        "config/node2.toml": TOML,
        "config/dev-sim.yaml": YAML,
        f"logs/compose/{name}.log": log,
    }
    metrics = {"go_goroutines": 100.0} if name == SIM else None
    Scenario(root, scrape=lambda _node, _when: metrics, files=recorded | files).build()
    bundle = Bundle.open(root)
    analyzed = analyze(bundle)
    for citation in analyzed["reasons"][0]["citations"]:
        assert verify_citation(bundle, Citation(**citation)) is None
    return analyzed


def cause(analyzed: Verdict) -> str:
    return next((row["element"] for row in analyzed["causes"] if row["result"] == "cause"), "")


@pytest.mark.parametrize(
    ("name", "words", "setting", "line"),
    [
        (
            NODE,
            "load config: unknown config key: delivery.recipient_workers",
            "delivery.recipient_workers",
            11,
        ),
        (
            NODE,
            "parse WK_DELIVERY_RECIPIENT_WORKERS: invalid syntax",
            "delivery.recipient_workers",
            11,
        ),
        (NODE, "listen tcp 127.0.0.1:5001: bind: address already in use", "api.listen_addr", 8),
        (NODE, "mkdir /srv/data/node2/logs: permission denied", "log.dir", 14),
        (
            SIM,
            "line 7: field cool_down not found in type devsim.TrafficConfig",
            "traffic.cool_down",
            7,
        ),
        (
            SIM,
            "profiles.group_members must not exceed online.total_users",
            "profiles.group_members",
            5,
        ),
    ],
)
def test_last_words_lead_to_the_line_of_the_configuration(
    name: str, words: str, setting: str, line: int, tmp_path: Path
) -> None:
    analyzed = verdict(tmp_path, name, f"Starting\n{words}\n{ENDED}" * 2 + "Starting\n")
    assert analyzed["category"] == "baseline_health"
    assert analyzed["nodes"] == [name] * (name != SIM)
    assert words in analyzed["headline"]
    assert f'"{setting}" in {SOURCES[name]}' in str(analyzed["next_experiment"]["action"])
    cited = {c["file"].split("/")[0]: c["line"] for c in analyzed["reasons"][0]["citations"]}
    assert (cited["logs"], cited["config"]) == (5, line)


@pytest.mark.parametrize(
    ("words", "variable"),
    [
        ("parse WK_LOG_LEVEL: unknown level", "WK_LOG_LEVEL"),
        ("listen tcp 127.0.0.1:5301: bind: address already in use", "WK_MANAGER_LISTEN_ADDR"),
    ],
)
def test_a_variable_that_stops_a_node_is_taken_away(
    words: str, variable: str, tmp_path: Path
) -> None:
    experiment = verdict(tmp_path, NODE, f"{words}\n{ENDED}")["next_experiment"]
    assert (experiment["variable"], experiment["to"]) == (variable, "not set")


def test_nodes_that_were_not_started_yet_did_not_go_down(tmp_path: Path) -> None:
    log = "line 44: field cool_down not found in type devsim.TrafficConfig\n" + ENDED
    analyzed = verdict(tmp_path, SIM, log)
    assert "traffic.cool_down" in analyzed["headline"]
    assert analyzed["nodes"] == []


def test_a_container_is_quoted_from_a_life_that_ended(tmp_path: Path) -> None:
    life = ["Starting", "panic: no such slot", "goroutine 1 [running]:", "\tmain.go:3"]
    lines = [(0.5, text) for text in life] + [(1.5, "Starting")]
    log = "".join(f"{at(second)} {text}\n" for second, text in lines)
    # The second death came after the log was fetched.
    deaths = [(s, {"time": at(s), "name": NODE, "action": "die"}) for s in (1, 2)]
    signals = verdict(tmp_path, NODE, log, **{"events.jsonl": deaths})["signals"]  # type: ignore[arg-type]
    assert signals["node_last_words"]["nodes"][NODE] == '"panic: no such slot"'


def test_a_node_that_is_killed_did_not_choose_its_last_words(tmp_path: Path) -> None:
    analyzed = verdict(tmp_path, NODE, "Starting\nwktriage: pid 7 ended with status -9\n")
    assert "signal 9" in analyzed["headline"]
    assert not any(c["file"].startswith("config/") for c in analyzed["reasons"][0]["citations"])


@pytest.mark.parametrize("exits", [(3,), (30, 61)])
def test_one_restart_or_a_long_wait_is_no_loop(exits: tuple[int, ...], tmp_path: Path) -> None:
    assert cause(verdict(tmp_path, NODE, f"timed out\n{ENDED}", exits)) == "never_ran"


def test_old_data_stays_the_cause_if_a_clean_run_starts(tmp_path: Path) -> None:
    files: dict[str, Any] = {
        "fingerprint.json": {"observed": {"data_bytes_at_start": 100}},
        "references/clean-twin.json": {"passed": True},
    }
    analyzed = verdict(tmp_path, NODE, f"corrupt log\n{ENDED}", **files)
    assert (analyzed["category"], analyzed["nodes"]) == ("history_sensitive", [NODE])
    assert "corrupt log" in analyzed["reasons"][0]["text"]


def test_no_command_from_the_evidence_reaches_the_next_step(tmp_path: Path) -> None:
    files: dict[str, Any] = {"fingerprint.json": {"derived": {"config_sources": {NODE: "$(id)"}}}}
    analyzed = verdict(tmp_path, NODE, f"run $(id) for api.listen_addr\n{ENDED}", **files)
    assert "$(" not in str(analyzed["next_experiment"])
