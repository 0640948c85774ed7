"""A bundle is judged by the scenario that it carries, whatever the reader has installed."""

from __future__ import annotations

import json
import shutil
from pathlib import Path
from typing import Any

import pytest
from tests.support.incidents import recorded

from wktriage.bundle import manifest
from wktriage.diagnosis.verdict_files import dump
from wktriage.request import scenarios
from wktriage.verdict.classification import verdict_of

STRICT = {"all": [{"signal": "send_server_latency_mean", "op": "<=", "value": 0.000001}]}
INFERRED = "success criteria: those of scenario"


@pytest.fixture(scope="module")
def healthy(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """Return a healthy run, without what takes long to read and decides nothing here."""
    copy = tmp_path_factory.mktemp("healthy") / "run"
    without = shutil.ignore_patterns("series", "pprof")
    shutil.copytree(recorded("baseline"), copy, ignore=without)
    manifest.reseal(copy)
    return copy


def carrying(healthy: Path, copy: Path, **changes: Any) -> Path:
    """Return a copy of the run whose bundle carries its scenario, changed."""
    shutil.copytree(healthy, copy)
    scenario = {**scenarios.load("smoke-default").as_dict(), **changes}
    for name in ("fingerprint.json", "manifest.json", "config/workload.json"):
        document = json.loads((copy / name).read_text())
        place = document["inputs"] if name == "fingerprint.json" else document
        place["scenario"] = changes.get("name", "smoke-default")
        if name == "fingerprint.json":
            document["scenario"] = scenario
        (copy / name).write_text(json.dumps(document))
    manifest.reseal(copy)
    return copy


def test_an_older_bundle_is_analyzed_by_the_installation_which_is_reported(healthy: Path) -> None:
    verdict = verdict_of(healthy)
    assert verdict["category"] == "healthy"
    assert [line for line in verdict["inferred"] if line.startswith(INFERRED)]


def test_criteria_of_ones_own_count_wherever_the_bundle_is_read(
    healthy: Path, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    own = carrying(healthy, tmp_path / "own", name="my-own", success=STRICT)
    elsewhere = verdict_of(own)
    assert elsewhere["category"] != "healthy"
    assert not [line for line in elsewhere["inferred"] if line.startswith(INFERRED)]
    # Where it was written, there is a scenario of that name; it may have changed since.
    installed = scenarios.names, scenarios.load
    monkeypatch.setattr(scenarios, "names", lambda *_: sorted([*installed[0](), "my-own"]))
    monkeypatch.setattr(scenarios, "load", lambda n: installed[1]("custom" if n == "my-own" else n))
    assert dump(verdict_of(own)) == dump(elsewhere)


@pytest.mark.parametrize(
    "changes",
    [
        {"success": {"signal": "of_tomorrow", "op": "==", "value": 1}},
        {"success": {"all": [STRICT["all"][0]] * 2000}},
        {"isolates": ["{{ lookup('pipe', 'id') }}"]},
        {"workload": "none"},
    ],
)
def test_what_cannot_be_used_is_a_problem_of_the_bundle(
    healthy: Path, tmp_path: Path, changes: dict[str, Any]
) -> None:
    verdict = verdict_of(carrying(healthy, tmp_path / "b", **changes))
    assert [line for line in verdict["inferred"] if line.startswith("fingerprint.json: at /sc")]
    assert [line for line in verdict["inferred"] if line.startswith(INFERRED)]
    assert "lookup" not in json.dumps(verdict["next_experiment"])
