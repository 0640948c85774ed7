"""``wktriage scale`` on the recordings of a real cluster, from the command to the page."""

from __future__ import annotations

import json
from pathlib import Path

import pytest
from tests.support import programs
from tests.support.programs import extra

# The way of test_replay_capacity.py, with other recordings.
pytestmark = [pytest.mark.slow, pytest.mark.full]


def test_closing_connections_grows_with_their_square(tmp_path: Path) -> None:
    places = extra(
        runs_dir=tmp_path / "runs", cases_dir=tmp_path / "cases", stack_project="e2e-scale"
    )
    done = programs.run("wktriage", "scale", "-i", "replay", "--json", *places)
    assert done.returncode == 0, done.stderr[-4000:]
    answer = json.loads(done.stdout)
    first = answer["findings"][0]
    assert first["function"].endswith("gnet.(*transportPressureAggregator).clear")
    assert (first["line"], first["expected_exponent"]) == (866, 1)
    assert first["exponent"] == pytest.approx(2, abs=0.05)
    assert (answer["sizes"], answer["unknown"]) == ([250, 1000, 4000], [])
    assert f"{first['values'][-1]:,.0f}" in Path(answer["page"]).read_text()
