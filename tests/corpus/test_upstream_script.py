"""What WuKongIM's dev-sim-perf-triage.sh wrote in four real runs of b249d3a61 is judged.

The files are unchanged; profiles and the Compose configuration are left out.
"""

from __future__ import annotations

import shutil
import tarfile
from pathlib import Path

import pytest

from wktriage.bundle.bundle import Bundle
from wktriage.diagnosis import signals
from wktriage.verdict.classification import verdict_of

ARCHIVE = Path(__file__).parents[1] / "fixtures/load-tools/dev-sim-perf-triage.tar.xz"


@pytest.fixture(scope="module")
def runs(tmp_path_factory: pytest.TempPathFactory) -> Path:
    folder = tmp_path_factory.mktemp("script")
    with tarfile.open(ARCHIVE) as archive:
        archive.extractall(folder)
    return folder


@pytest.mark.parametrize(
    ("run", "category", "nodes"),
    [
        ("healthy", "healthy", []),
        ("killed", "send_path", ["wk-node2"]),
        ("limited", "client_bottleneck", []),
        ("overloaded", "local_capacity", []),
    ],
)
def test_a_real_run_gets_its_verdict(runs: Path, run: str, category: str, nodes: list[str]) -> None:
    verdict = verdict_of(runs / run)
    assert (verdict["category"], verdict["nodes"]) == (category, nodes)
    assert "metrics_since_start" in [row["signal"] for row in verdict["unknown"]]
    if run == "healthy":
        # With the sends that created the channels in the warm-up, it would be almost a second.
        assert verdict["signals"]["send_server_latency_p99"]["value"] < 0.1


def test_another_cluster_on_the_host_hides_no_dead_node(runs: Path, tmp_path: Path) -> None:
    run = Path(shutil.copytree(runs / "killed", tmp_path / "run"))
    (run / "compose-config.yml").write_text("name: wukongim\n")
    with (run / "docker-stats.jsonl").open("a") as stats:
        stats.write('{"Name":"other-wk-node2-1","CPUPerc":"9%"}\n')
    assert signals.compute(Bundle.open(run)).value("node_exited", "wk-node2") is True


def test_a_simulator_that_was_running_already_keeps_its_users(runs: Path, tmp_path: Path) -> None:
    env = Path(shutil.copytree(runs / "healthy", tmp_path / "run")) / "env.txt"
    env.write_text(env.read_text().replace("UID_PREFIX=", "UID_PREFIX=new-"))
    assert verdict_of(env.parent)["category"] == "healthy"


def test_a_node_that_left_no_file_is_missed(runs: Path, tmp_path: Path) -> None:
    run = Path(shutil.copytree(runs / "healthy", tmp_path / "run"))
    for file in run.rglob("*node3*"):
        file.unlink()
    assert verdict_of(run)["category"] != "healthy"
