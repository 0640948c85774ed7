"""Published findings as golden cases: what each states, as signals, decides as it says."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import pytest
import yaml
from tests.support.signalfakes import diagnose, element, signal_set

from wktriage.core.categories import ABSTAIN, HEALTHY
from wktriage.diagnosis.decision import causes
from wktriage.diagnosis.decision.drilldown import Diagnosis

FILE = Path(__file__).resolve().parents[1] / "fixtures" / "findings.yml"
FINDINGS: list[dict[str, Any]] = yaml.safe_load(FILE.read_text("utf-8"))["findings"]
EXPLAINED = {
    incident: name for name, cause in causes.load().items() for incident in cause.entry.incidents
}
"""The cause of each incident and finding that a cause is known from."""


def decide(finding: dict[str, Any]) -> Diagnosis:
    return diagnose(signal_set(finding["given"], finding.get("nodes")))


def cases(field: str, mark: str) -> list[Any]:
    """Return the findings that state a field, those that the rules get wrong marked so."""
    return [
        pytest.param(f, id=f["id"], marks=[pytest.mark.xfail(strict=True)] if mark in f else [])
        for f in FINDINGS
        if field in f
    ]


@pytest.mark.parametrize("finding", cases("category", "xfail"))
def test_category_is_what_the_finding_says(finding: dict[str, Any]) -> None:
    found = decide(finding)
    assert found.category not in finding.get("never", ())
    if finding.get("client"):
        assert found.category in {ABSTAIN, HEALTHY, "client_bottleneck", "online_churn"}
    accepted = (finding["category"], *finding.get("also_ok", ()))
    assert found.category in ((ABSTAIN,) if finding.get("abstains") else accepted)
    assert element(found) == EXPLAINED.get(finding["id"], element(found))


@pytest.mark.parametrize("finding", cases("component", "xfail_component"))
def test_component_is_the_one_named(finding: dict[str, Any]) -> None:
    assert decide(finding).component == finding["component"]
