"""The series of runs go into a real Prometheus, and past windows of it are judged like the runs."""

from __future__ import annotations

import json
import socket
import subprocess
import time
from collections.abc import Iterator
from pathlib import Path
from typing import Any
from urllib.parse import urlencode
from urllib.request import urlopen

import pytest
from click.testing import CliRunner
from tests.support.incidents import recorded, verdict, wktriage
from tests.support.recorded import T0, P, gateway

from wktriage.bundle.bundle import Bundle
from wktriage.cli import main
from wktriage.core.errors import UsageError
from wktriage.core.times import iso

ROOT = Path(__file__).resolve().parents[2]
GOOD, BAD = "baseline", "slowvol2"
pytestmark = [pytest.mark.prometheus, pytest.mark.slow]

ALWAYS, NEVER = range(0, 601, 20), range(0)
"""Seconds after T0 of scrapes; the window is the last 100."""


def target(
    job: str, node: int, answers: range = ALWAYS, scraped: range = ALWAYS, port: int = 5001
) -> Iterator[str]:
    """Yield the samples of a node as OpenMetrics. It starts just before its first answer."""
    labels = f'job="{job}",instance="im{node}:{port}"'
    for second in scraped:
        series = {"up": float(second in answers)}
        if second in answers:
            series |= gateway(10.0 * (second - answers[0]), T0 + answers[0] - 5)
            series[f'{P}node_goroutines{{node_id="{node}"}}'] = 500
        for name, value in series.items():
            full = name.replace("{", f"{{{labels},") if "{" in name else f"{name}{{{labels}}}"
            yield f"{full} {value} {T0 + second}\n"


def clusters() -> str:
    """Return one cluster for each job; its second node is what the job is named after."""
    early, late = ALWAYS[:10], ALWAYS[10:]
    old, new = ALWAYS[:22], ALWAYS[22:]
    second = {
        "well": [*target("well", 2)],
        "down": [*target("down", 2, early)],
        "removed": [*target("removed", 2, early, early)],
        "unseen": [*target("unseen", 2, NEVER)],
        "moved": [*target("moved", 2, early[:5]), *target("moved", 2, ALWAYS[5:], late, 5002)],
        "restarted": [*target("restarted", 2, old, old), *target("restarted", 2, new, new, 5002)],
    }
    lines = [line for job, own in second.items() for line in (*target(job, 1), *own)]
    lines += [*target("dead", 1, early), *target("dead", 2, early)]
    return "".join(lines) + "# EOF\n"


def classify(url: str, runs_dir: Path, *more: str, end: int = 600) -> dict[str, Any]:
    times = ["--from", str(iso(T0 + 500)), "--to", str(iso(T0 + end))]
    asked = ["classify", "--json", "--prometheus", url, *times, *more]
    return dict(json.loads(wktriage(*asked, "--runs-dir", runs_dir)[1]))


@pytest.fixture(scope="module")
def runs() -> dict[str, Bundle]:
    return {name: Bundle.open(recorded(name)) for name in (GOOD, BAD)}


@pytest.fixture(scope="module")
def url(runs: dict[str, Bundle], tmp_path_factory: pytest.TempPathFactory) -> Iterator[str]:
    where = tmp_path_factory.mktemp("prometheus")
    for text in (
        *(wktriage("export", "--metrics", bundle.root)[1] for bundle in runs.values()),
        clusters(),
    ):
        (where / "run.om").write_text(text)
        command = ["promtool", "tsdb", "create-blocks-from", "openmetrics", "run.om", "data"]
        subprocess.run(command, cwd=where, check=True, capture_output=True)
    (where / "empty.yml").write_text("global: {}\n")
    with socket.socket() as free:
        free.bind(("127.0.0.1", 0))
        address = "{}:{}".format(*free.getsockname())
    command = [
        "prometheus",
        "--config.file=empty.yml",
        "--storage.tsdb.path=data",
        "--storage.tsdb.retention.time=100y",
        f"--web.listen-address={address}",
    ]
    with (where / "log").open("wb") as log, subprocess.Popen(command, cwd=where, stderr=log) as run:
        try:
            for _ in range(600):
                try:
                    urlopen(f"http://{address}/-/ready", timeout=5).close()
                    break
                except OSError:
                    time.sleep(0.1)
            yield f"http://{address}"
        finally:
            run.terminate()


def test_bad_window_next_to_a_good_one_is_analyzed_like_the_run(
    runs: dict[str, Bundle], url: str, tmp_path: Path
) -> None:
    good, bad = runs[GOOD].window, runs[BAD].window
    assert good is not None
    assert bad is not None
    times = ["--from", str(iso(bad[0])), "--to", str(iso(bad[1])), "--good", str(iso(good[0]))]
    asked = ["classify", "--json", "--prometheus", url, *times, "--runs-dir", str(tmp_path)]
    done = CliRunner().invoke(main.group, asked, standalone_mode=False)
    assert done.exception is None
    found, expected = json.loads(done.stdout), verdict(BAD)
    assert [found[key] for key in ("category", "component", "nodes")] == [
        expected[key] for key in ("category", "component", "nodes")
    ]
    assert found["confidence"] > 0.5
    assert "storage_commit" in done.stderr
    assert (tmp_path / found["bundle"] / "references" / "baseline.json").is_file()


def test_dashboard_shows_a_run(runs: dict[str, Bundle], url: str) -> None:
    span = runs[BAD].window
    assert span is not None
    for panel in json.loads((ROOT / "docs/grafana/run.json").read_text())["panels"]:
        for target in panel["targets"]:
            asked = {"query": target["expr"], "start": span[0], "end": span[1], "step": 10}
            with urlopen(f"{url}/api/v1/query_range?{urlencode(asked)}", timeout=5) as answer:
                assert json.load(answer)["data"]["result"], panel["title"]


def test_several_clusters_are_refused_and_listed(url: str, tmp_path: Path) -> None:
    for selector in ("", 'job=~"well|down"'):
        with pytest.raises(UsageError, match=r'job="down".*job="well"'):
            classify(url, tmp_path, "--selector", selector)


@pytest.mark.parametrize(
    ("job", "category", "named"),
    [
        ("well", "healthy", ()),
        ("moved", "healthy", ()),
        ("down", "send_path", ("wk-node2",)),
        ("removed", "send_path", ("wk-node2",)),
        ("unseen", "send_path", ("im2",)),
        ("restarted", "online_churn", ("wk-node2",)),
        ("dead", "send_path", ("wk-node1", "wk-node2")),
    ],
)
def test_the_selected_cluster_is_analyzed_with_its_missing_nodes(
    url: str, tmp_path: Path, job: str, category: str, named: tuple[str, ...]
) -> None:
    verdict = classify(url, tmp_path, "--selector", f'job="{job}"')
    assert verdict["category"] == category
    assert tuple(n for n in ("wk-node1", "wk-node2", "im2") if n in verdict["headline"]) == named
    assert f'job="{job}"' in verdict["evidence"]["metrics"]


def test_a_window_beyond_the_last_scrape_is_not_healthy(url: str, tmp_path: Path) -> None:
    with pytest.raises(UsageError, match="wk-node1, wk-node2"):
        classify(url, tmp_path, "--selector", 'job="well"', end=900)
