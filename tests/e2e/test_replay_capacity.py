"""``wktriage capacity`` on the recordings of a real cluster, from the command to the page."""

from __future__ import annotations

import json
from pathlib import Path

import pytest
from tests.support import programs
from tests.support.programs import extra

pytestmark = [pytest.mark.slow, pytest.mark.full]


def test_two_cores_run_out_of_cpu(tmp_path: Path) -> None:
    places = extra(
        runs_dir=tmp_path / "runs", cases_dir=tmp_path / "cases", stack_project="e2e-capacity"
    )
    done = programs.run("wktriage", "capacity", "-i", "replay", "--json", *places)
    assert done.returncode == 0, done.stderr[-4000:]
    answer = json.loads(done.stdout)
    assert answer["passed_rate"] < answer["failed_rate"] <= 1.25 * answer["passed_rate"]
    assert (answer["verdict"]["category"], answer["recovered"]) == ("local_capacity", True)
    assert all(point["stages"] for point in answer["points"])
    page = Path(answer["page"])
    assert page.read_text().count("<circle") == 2 * len(answer["points"])
    assert (
        answer["points"][0]["bundle_id"] in (page.parent / "evidence/difference.html").read_text()
    )
