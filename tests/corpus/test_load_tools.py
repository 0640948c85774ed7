"""What WuKongIM's load tools leave becomes a bundle: nodes, window, scrapes and settings."""

from __future__ import annotations

import json
import shutil
import tarfile
from pathlib import Path

import pytest
from tests.support.recorded import T0, exposition

from wktriage.bundle.bundle import Bundle
from wktriage.core.errors import UsageError
from wktriage.diagnosis.document import Verdict
from wktriage.importers import conversion, load_tools
from wktriage.verdict.classification import verdict_of

FIXTURES = Path(__file__).resolve().parents[1] / "fixtures"
BENCH = ("000100-qps/", "metrics/000100/127_0_0_1_501{}-{}.prom", "logs/after/node{}.log")
LIFECYCLE = ("", "metrics/node-{}-{}.prom", "logs/node{}/app.log")


def leave(folder: Path, run: str, scrape: str, log: str) -> None:
    files = {f"{run}env.txt": "CLUSTER_CHANNEL_RPC_WORKERS=160\nCHANNEL_APPEND_SHARD_COUNT=0\n"}
    for node in (1, 2, 3):
        for phase, second in (("before", 0), ("sample-0", 10), ("after", 30)):
            files[run + scrape.format(node, phase)] = exposition(
                {
                    "go_memstats_last_gc_time_seconds": T0 + second,
                    f'wukongim_gateway_connections_active{{node_id="{node}"}}': 7,
                }
            )
        files[run + log.format(node)] = "started\n"
    for name, text in files.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_text(text)


@pytest.mark.parametrize("tool", [BENCH, LIFECYCLE])
def test_what_a_load_tool_left_becomes_a_bundle(tool: tuple[str, str, str], tmp_path: Path) -> None:
    leave(tmp_path / "left", *tool)
    made = conversion.from_load_tool(tmp_path / "left", tmp_path / "runs")
    assert made is not None
    bundle = Bundle.open(made)
    assert bundle.nodes == ("wk-node1", "wk-node2", "wk-node3")
    assert bundle.window == (T0, T0 + 30)
    assert bundle.exists(f"metrics/series/node2/{round(T0 + 10) * 1000}.prom")
    assert any(file.startswith("logs/") and "wk-node3" in file for file in bundle.files)
    inputs = (bundle.read_json("fingerprint.json") or {})["inputs"]
    assert inputs["node_env"] == {"WK_CLUSTER_CHANNEL_RPC_WORKERS": "160"}
    assert (bundle.lost(), bundle.mismatches) == (0, [])


@pytest.mark.parametrize(
    ("tool", "category"), [("real-qps", "local_capacity"), ("lifecycle", "cold_start")]
)
def test_a_recorded_run_is_analyzed(tool: str, category: str, tmp_path: Path) -> None:
    """The real-qps script on a full machine, and the lifecycle script, whose clients left."""
    with tarfile.open(FIXTURES / f"load-tools/{tool}.tar.xz") as recorded:
        recorded.extractall(tmp_path)
    made = conversion.from_load_tool(tmp_path, tmp_path / "runs")
    assert made is not None
    assert verdict_of(made)["category"] == category


def test_several_runs_or_half_a_one_are_refused(tmp_path: Path) -> None:
    assert conversion.from_load_tool(tmp_path, tmp_path) is None
    leave(tmp_path, "a/", *BENCH[1:])
    leave(tmp_path, "b/", *BENCH[1:])
    with pytest.raises(UsageError, match="a/, b/"):
        conversion.from_load_tool(tmp_path, tmp_path)
    for file in tmp_path.glob("a/metrics/*/*-before.prom"):
        file.write_text("")
    with pytest.raises(UsageError, match="before"):
        conversion.from_load_tool(tmp_path / "a", tmp_path)


@pytest.mark.parametrize(("tool", "name"), [(BENCH, "5012"), (LIFECYCLE, "wk-node2")])
def test_a_node_that_never_answered_is_named(
    tool: tuple[str, str, str], name: str, tmp_path: Path
) -> None:
    leave(tmp_path / "left", *tool)
    for scrape in tmp_path.rglob("*2-*.prom"):
        scrape.write_text("")
    bundle = conversion.from_load_tool(tmp_path / "left", tmp_path / "runs")
    assert bundle is not None
    (node,) = verdict_of(bundle)["nodes"]
    assert name in node


@pytest.fixture
def sweep(tmp_path: Path) -> Path:
    """What bench-wukongim-three-nodes-1000ch.sh left at 50 and 500 messages/s, on two cores."""
    with tarfile.open(FIXTURES / "load-tools/1000ch.tar.xz") as recorded:
        recorded.extractall(tmp_path / "sweep")
    return tmp_path / "sweep"


def analyzed(folder: Path) -> Verdict:
    bundle = load_tools.bundle_of(folder, folder.parent / "runs", print)
    assert bundle is not None
    return verdict_of(bundle)


def alone(sweep: Path, rate: str) -> Path:
    """Return the folder of one wkbench run, without the script's evidence around it."""
    return Path(shutil.copytree(sweep / f"reports/{rate}-qps", sweep.parent / "alone"))


def missed(verdict: Verdict) -> set[str]:
    return {c["signal"] for c in verdict["scenario"]["success_criteria"] if c["met"] is False}


def test_of_several_rates_the_lowest_that_failed_is_analyzed_with_its_own_scrapes(
    sweep: Path,
) -> None:
    failing, passing = analyzed(sweep), analyzed(sweep / "reports/000050-qps")
    assert [v["signals"]["offered_rate"]["value"] for v in (failing, passing)] == [500, 50]
    assert (failing["category"], passing["category"]) == ("local_capacity", "healthy")
    assert missed(failing) == {"client_unsent_ratio", "client_latency_p99"}


def test_a_report_that_passed_without_limits_fails_by_what_was_never_sent(sweep: Path) -> None:
    folder = alone(sweep, "000500")
    report = json.loads((folder / "report.json").read_text())
    del report["scenario"]["limits"]
    (folder / "report.json").write_text(json.dumps(report | {"status": "passed"}))
    verdict = analyzed(folder)
    assert "client_unsent_ratio" in missed(verdict)
    assert verdict["category"] == "server_hot_path"
    assert verdict["confidence"] < 0.5, "nothing shows that the worker had CPU left"
    assert verdict["next_experiment"]["kind"] != "recur"


def test_a_rate_without_a_report_or_that_wkbench_failed_is_no_all_clear(sweep: Path) -> None:
    (sweep / "reports/000500-qps/report.json").unlink()
    with pytest.raises(UsageError, match="500"):
        analyzed(sweep)
    file = sweep / "reports/000050-qps/report.json"
    file.write_text(json.dumps(json.loads(file.read_text()) | {"status": "failed"}))
    assert analyzed(sweep)["category"] == "insufficient_evidence"


def test_a_report_alone_is_no_all_clear_for_the_servers(sweep: Path) -> None:
    verdict = analyzed(alone(sweep, "000050"))
    assert (missed(verdict), verdict["category"]) == (set(), "insufficient_evidence")


@pytest.mark.parametrize(
    "damage",
    [
        {"phase_windows": []},
        {"scenario": {}},
        {"workers": {}},
        {"worker_metrics": [{"worker_id": "worker-a", "metrics": {"histograms": [1]}}]},
    ],
)
def test_a_damaged_report_is_one_error(damage: dict[str, object], sweep: Path) -> None:
    file = alone(sweep, "000050") / "report.json"
    file.write_text(json.dumps(json.loads(file.read_text()) | damage))
    with pytest.raises(UsageError, match=r"report\.json"):
        analyzed(file.parent)
