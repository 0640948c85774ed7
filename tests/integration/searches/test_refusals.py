"""Experiments that would prove nothing are refused. Hard stops are in test_hard_stops.py."""

from __future__ import annotations

import json
from types import SimpleNamespace
from typing import Any

import pytest
from tests.support.experimentlab import INPUTS, VERDICT, Lab, refusals
from tests.support.experimentlab import lab as lab
from tests.support.verdictfakes import verdict_with

from wktriage.case.document import Subject
from wktriage.case.eligibility import eligible
from wktriage.case.store import Case
from wktriage.core.categories import MEANINGS
from wktriage.core.git import GitState
from wktriage.core.paths import PROJECT
from wktriage.diagnosis.text import POSSIBLE, confidence_word
from wktriage.request.code import CLEAN_DIFF
from wktriage.trials.designs import validation
from wktriage.verdict.wording import advice

SYNC, REPLICAS = "WK_CLUSTER_COMMIT_COORDINATOR_SYNC", "WK_CLUSTER_GROUP_REPLICA_N"
CONFIG, CODE = {"variable": ("gateway_workers", "512")}, {"variable": ("code", "b" * 40)}
WORKLOAD_NEXT = {"next_experiment": {"knob": "concurrency"}}
CONFIG_NEXT = {"next_experiment": {"knob": "gateway_workers"}}


def setting(name: str, before: str | None, after: str) -> dict[str, Any]:
    return {"control": {"node_env": {name: before} if before else {}}, "variable": (name, after)}


def tried(outcome: str | None, cause: str = "raise_concurrency") -> dict[str, Any]:
    experiment = SimpleNamespace(registration=SimpleNamespace(cause=cause), outcome=outcome)
    return {**CONFIG, **WORKLOAD_NEXT, "case": SimpleNamespace(experiments=[experiment])}


@pytest.mark.parametrize(
    ("case", "reason"),
    [
        (setting(SYNC, None, "false"), "durability"),
        ({**setting(SYNC, None, "false"), "plan": {"attribution_only": True}}, None),
        (setting(SYNC, None, "true"), None),
        (setting(SYNC, "false", ""), None),
        (setting(REPLICAS, "3", "2"), "durability"),
        (setting(REPLICAS, None, "5"), "durability"),
        (setting(REPLICAS, "3", "10"), None),
        (setting(REPLICAS, "3", "03"), None),
        ({**CONFIG, **WORKLOAD_NEXT}, "workload_first"),
        ({**CONFIG, **WORKLOAD_NEXT, "code_only": True}, "workload_first"),
        ({**CONFIG, **WORKLOAD_NEXT, "plan": {"cause": "raise_concurrency"}}, None),
        ({**CONFIG, **CONFIG_NEXT}, None),
        ({**CODE, **WORKLOAD_NEXT}, "workload_first"),
        ({**CODE, **CONFIG_NEXT}, "workload_first"),
        ({**CODE, **CONFIG_NEXT, "code_only": True}, None),
        (tried("refuted"), None),
        (tried("supported"), None),
        (tried("inconclusive"), "workload_first"),
        (tried(None), "workload_first"),
        (tried("refuted", "another"), "workload_first"),
        ({**setting("GOGC", "5", ""), **WORKLOAD_NEXT}, None),
        ({**setting(SYNC, "false", "true"), **WORKLOAD_NEXT}, None),
        ({**setting(SYNC, None, "true"), **WORKLOAD_NEXT}, "workload_first"),
        ({**setting("GOGC", "5", "6"), **WORKLOAD_NEXT}, "workload_first"),
        (
            {"control": {"scenario": "of-another-version"}, "next_experiment": {"kind": "isolate"}},
            None,
        ),
        ({"plan": {"expected": "achieved_rate_ratio <= 0.9"}}, "satisfied"),
        ({"plan": {"expected": "sent_rate >= 100"}}, "satisfied"),
        ({"plan": {"stop_if": "achieved_rate_ratio < 0.9"}}, "stop"),
        ({"plan": {"stop_if": "sent_rate < 1"}}, None),
        ({"variable": ("rate", "0.1/s")}, "same_prediction"),
        ({"variable": ("rate", "0.250/s")}, "same_prediction"),
        ({"variable": ("rate", "1/s")}, None),
    ],
)
def test_each_refusal_alone(lab: Lab, case: dict[str, Any], reason: str | None) -> None:
    assert list(refusals(lab, **case)) == ([reason] if reason else [])
    assert not reason or f"| `{reason}` |" in (PROJECT / "docs/how-to/experiments.md").read_text()


@pytest.mark.parametrize(
    ("case", "named", "not_named"),
    [
        ({"control": {"image": None}}, ["image"], ["concurrency"]),
        ({"control": {"image": None}, "treatment": {"image": "new"}}, ["new"], []),
        (
            {"treatment": {"workload.users": 5}},
            ["workload.users", "workload.concurrency"],
            ["image"],
        ),
        ({"treatment": {"git_revision": "b"}}, [f"git checkout {'a' * 12}."], []),
        ({"treatment": {"image": "new"}}, [INPUTS["image"], "new"], ["git"]),
        ({"data": 7}, ["clean", "accumulated"], ["unknown"]),
        (
            {"plan": {"expected": "sent_rate > 1 and send_errors == 0"}},
            ["sent_rate"],
            ["send_errors"],
        ),
    ],
)
def test_a_refusal_names_what_is_in_the_way(
    lab: Lab, case: dict[str, Any], named: list[str], not_named: list[str]
) -> None:
    (text,) = refusals(lab, **case).values()
    assert [name for name in (*named, *not_named) if name in text] == named
    assert "None:" not in text


@pytest.mark.parametrize("clean", [True, False])
def test_files_that_were_edited_since_the_control_are_named(lab: Lab, clean: bool) -> None:
    state = GitState("main", "a", "", "now", {"same.go": "1", "new.go": "2"})
    lab.monkeypatch.setattr(validation, "git_state", lambda checkout: state)
    inputs = {"git_revision": "a", "git_diff_sha256": CLEAN_DIFF if clean else "then"}
    then = {"inputs": inputs, "derived": {"changed_files": {} if clean else {"same.go": "1"}}}
    text = validation.other_code(then, {**inputs, "git_diff_sha256": "now"}, "checkout")
    assert ("new.go" in text, "same.go" in text, "git stash" in text) == (True, clean, clean)
    assert ("same.go" in validation.other_code(then, {"git_revision": "b"}, None)) != clean
    lab.bench.stack["wukongim_checkout"] = "checkout"
    assert "new.go" in refusals(lab, treatment={"git_diff_sha256": "now"})["inputs"]


@pytest.mark.parametrize(
    ("category", "component", "confidence", "named"),
    [
        ("send_path", "gateway", POSSIBLE, True),
        ("send_path", "gateway", POSSIBLE - 0.01, False),
        ("send_path", "none", 0.9, False),
        ("local_capacity", "gateway", 0.9, False),
    ],
)
def test_one_bundle_never_allows_a_code_change(
    lab: Lab, category: str, component: str, confidence: float, named: bool
) -> None:
    result = advice.eligibility(category, component, confidence, ["wk-node2"])
    first, *others = result["conditions"]
    assert (result["eligible"], result["code_change_needed"]) == (False, "no")
    assert (first["met"], "wk-node2" in first["text"]) == ("yes" if named else "no", named)
    assert [condition["met"] for condition in others] == ["unknown"] * 4
    assert result["first_unmet"] == ("experiments" if named else "named_failure_mode")
    server = category == "send_path"
    assert (confidence_word(confidence) in first["text"]) == (server and not named)
    assert result["required_regression_test"].startswith("none") != server
    # A case comes to the same result.
    case = Case.create(lab.root, "Why?", Subject())
    verdict = {**VERDICT, "category": category, "component": component, "confidence": confidence}
    case.write_evidence("verdict.json", json.dumps(verdict_with(**verdict)).encode())
    condition = eligible(case, {})[0]
    assert (condition.met, component in condition.text) == (named, named)
    assert (MEANINGS[category] in condition.text) is not named


def test_the_regression_test_is_one_of_the_code_that_the_verdict_names() -> None:
    def required(kind: str, function: str) -> str:
        code: Any = {"kind": kind, "function": function, "file": "pkg/a.go", "line": 7}
        return advice.eligibility("send_path", "gateway", 0.9, [], code)["required_regression_test"]

    assert "queue.Push" in required("cpu", "example.org/pkg/queue.Push").split()
    assert "pkg/a.go:7" in required("error", "")
    assert required("cpu", "") != required("stuck", "")


def test_each_part_that_fails_by_a_fault_has_its_own_regression_test() -> None:
    results = [
        advice.eligibility("send_path", part, 0.9, [])
        for part in ("node_process", "transport", "host")
    ]
    assert len({result["required_regression_test"] for result in results}) == len(results)
