"""What WuKongIM's load tools leave becomes a bundle: nodes, window, scrapes and settings."""

from __future__ import annotations

import tarfile
from pathlib import Path

import pytest
from tests.support.recorded import T0, exposition

from wktriage.bundle import foreign
from wktriage.bundle.bundle import Bundle
from wktriage.core.errors import UsageError
from wktriage.diagnosis.verdict import verdict_of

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
    made = foreign.left(tmp_path / "left", tmp_path / "runs")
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
def test_a_recorded_run_is_judged(tool: str, category: str, tmp_path: Path) -> None:
    """The real-qps script on a full machine, and the lifecycle script, whose clients left."""
    with tarfile.open(FIXTURES / f"load-tools/{tool}.tar.xz") as recorded:
        recorded.extractall(tmp_path, filter="data")
    made = foreign.left(tmp_path, tmp_path / "runs")
    assert made is not None
    assert verdict_of(made)["category"] == category


def test_several_runs_or_half_a_one_are_refused(tmp_path: Path) -> None:
    assert foreign.left(tmp_path, tmp_path) is None
    leave(tmp_path, "a/", *BENCH[1:])
    leave(tmp_path, "b/", *BENCH[1:])
    with pytest.raises(UsageError, match="a/, b/"):
        foreign.left(tmp_path, tmp_path)
    for file in tmp_path.glob("a/metrics/*/*-before.prom"):
        file.write_text("")
    with pytest.raises(UsageError, match="before"):
        foreign.left(tmp_path / "a", tmp_path)


@pytest.mark.parametrize(("tool", "name"), [(BENCH, "5012"), (LIFECYCLE, "wk-node2")])
def test_a_node_that_never_answered_is_named(
    tool: tuple[str, str, str], name: str, tmp_path: Path
) -> None:
    leave(tmp_path / "left", *tool)
    for scrape in tmp_path.rglob("*2-*.prom"):
        scrape.write_text("")
    bundle = foreign.left(tmp_path / "left", tmp_path / "runs")
    assert bundle is not None
    (node,) = verdict_of(bundle)["nodes"]
    assert name in node
