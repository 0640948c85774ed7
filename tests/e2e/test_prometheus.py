"""The series of runs go into a real Prometheus, and past windows of it are judged like the runs."""

from __future__ import annotations

import json
import socket
import subprocess
import time
from collections.abc import Iterator
from pathlib import Path
from urllib.parse import urlencode
from urllib.request import urlopen

import pytest
from click.testing import CliRunner

from wktriage.bundle.bundle import Bundle
from wktriage.cli import main
from wktriage.core.times import iso
from wktriage.diagnosis.verdict import judge
from wktriage.incidents import library

ROOT = Path(__file__).resolve().parents[2]
GOOD, BAD = "baseline", "slowvol2"
pytestmark = [pytest.mark.prometheus, pytest.mark.slow]


@pytest.fixture(scope="module")
def runs(tmp_path_factory: pytest.TempPathFactory) -> dict[str, Bundle]:
    where = tmp_path_factory.mktemp("incidents")
    return {
        name: Bundle.open(
            library.unpack(library.find_incident(ROOT / "incidents", name), where / name)
        )
        for name in (GOOD, BAD)
    }


@pytest.fixture(scope="module")
def url(runs: dict[str, Bundle], tmp_path_factory: pytest.TempPathFactory) -> Iterator[str]:
    where = tmp_path_factory.mktemp("prometheus")
    for bundle in runs.values():
        exported = CliRunner().invoke(main.group, ["export", str(bundle.root)])
        (where / "run.om").write_text(exported.stdout)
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


def test_bad_window_beside_a_good_one_is_judged_like_the_run(
    runs: dict[str, Bundle], url: str, tmp_path: Path
) -> None:
    good, bad = runs[GOOD].window, runs[BAD].window
    assert good is not None
    assert bad is not None
    times = ["--from", str(iso(bad[0])), "--to", str(iso(bad[1])), "--good", str(iso(good[0]))]
    asked = ["classify", "--json", "--prometheus", url, *times, "--runs-dir", str(tmp_path)]
    done = CliRunner().invoke(main.group, asked, standalone_mode=False)
    assert done.exception is None
    found, expected = json.loads(done.stdout), judge(runs[BAD])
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
