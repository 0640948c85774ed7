"""One experiment from what was asked to its outcome, run by run, as a playbook takes it."""

from __future__ import annotations

import json
import shutil
from pathlib import Path
from typing import Any

import pytest
from tests.support.experimentlab import Lab, StandIn, bundle, changed
from tests.support.experimentlab import lab as lab
from tests.support.repositories import commit

from wktriage.case.document import Subject
from wktriage.case.registration import TamperedError
from wktriage.case.store import Case
from wktriage.core.errors import TriageError, UsageError
from wktriage.report.cases import case_page, case_text
from wktriage.request import code
from wktriage.stack.builds import BuildError
from wktriage.trials.designs import validation

ASKED = {
    "control": "control",
    "variable": "concurrency",
    "value": "64",
    "expect": "achieved_rate_ratio >= 0.95",
    "min_effect": "10%",
}


def test_it_is_supported_when_every_treatment_run_is_as_expected(lab: Lab) -> None:
    lab.control()
    ended = lab.play("experiment", **ASKED)
    assert ended["outcome"] == "supported"
    assert ended["ending"]["exit_code"] == 0
    assert sorted(run["concurrency"] for run in lab.ran) == [2] * 4 + [64] * 4
    assert [run["concurrency"] for run in lab.ran] != sorted(run["concurrency"] for run in lab.ran)
    page = Path(ended["case_file"]).read_text()
    assert "concurrency: 2 -&gt; 64" in page
    assert "in 4 of 4 treatment runs" in page


def test_two_runs_a_side_decide_nothing_and_say_how_many_would(lab: Lab) -> None:
    lab.control()
    ended = lab.play("experiment", **ASKED, repeats="2")
    assert (ended["outcome"], ended["ending"]["exit_code"]) == ("inconclusive", 4)
    case = lab.case()
    assert case.experiments[0].outcomes[-1].more_pairs == 2
    again = lab.play("experiment", extend=case.document.id)
    assert again["outcome"] == "supported"
    assert len(lab.ran) == 8


def test_nothing_that_could_tell_a_side_is_shown_before_the_last_run(lab: Lab) -> None:
    lab.control()
    lab.play("experiment", most=5, **ASKED)
    case = lab.case()
    case_page.write(case)
    shown = (case.directory / "case.html").read_text() + (case.directory / "case.md").read_text()
    lines = str(case_text.experiment_lines(case, 1) + case_text.answer_lines(case))
    for text in (shown.partition("<body")[2], lines):
        assert "0.97" not in text
        assert "treatment run" not in text.replace("in every treatment run", "")


def test_the_same_command_goes_on_where_it_was_interrupted(lab: Lab) -> None:
    lab.control()
    lab.play("experiment", most=4, **ASKED)
    assert lab.play("experiment", **ASKED)["outcome"] == "supported"
    # The run of the moment is done again: it was never taken.
    assert len(lab.ran) == 4 + 5
    assert lab.play("experiment", **ASKED)["outcome"] == "supported"
    assert len(lab.ran) == 9


def test_a_disturbed_run_is_repeated_in_its_place(lab: Lab) -> None:
    lab.control()
    usual = lab.shows
    lab.shows = lambda run: usual(run) | {"foreign_cpu_of_host": 0.9 if len(lab.ran) == 3 else 0.2}
    assert lab.play("experiment", **ASKED)["outcome"] == "supported"
    assert len(lab.ran) == 9
    assert lab.ran[2]["concurrency"] == lab.ran[3]["concurrency"]


def test_it_stops_on_a_disturbed_machine_and_the_same_command_continues(lab: Lab) -> None:
    lab.control()
    usual = lab.shows
    lab.shows = lambda run: usual(run) | {"foreign_cpu_of_host": 0.9 if len(lab.ran) > 2 else 0.2}
    for runs in (2 + 3, 2 + 6):
        ended = lab.play("experiment", **ASKED)
        assert (ended["outcome"], ended["ending"]["exit_code"]) == ("disturbed", 5)
        assert len(lab.ran) == runs
    lab.shows = usual
    assert (lab.play("experiment", **ASKED)["outcome"], len(lab.ran)) == ("supported", 8 + 6)


@pytest.mark.parametrize(
    ("asked", "shows", "why", "runs"),
    [
        (
            {},
            {"hard_stops": [{"id": "classify_before_optimisation", "text": "Errors"}]},
            "Hard stop: Errors",
            1,
        ),
        ({"stop_if": "send_errors > 9"}, {"send_errors": 10}, "stop condition", 1),
    ],
)
def test_it_ends_early(
    lab: Lab, asked: dict[str, str], shows: dict[str, Any], why: str, runs: int
) -> None:
    lab.control()
    lab.shows = lambda run: {"achieved_rate_ratio": 0.5, **shows}
    ended = lab.play("experiment", **ASKED, **asked)
    assert (ended["outcome"], ended["ending"]["exit_code"]) == ("stopped", 5)
    assert why in str(ended["outcome_lines"])
    assert len(lab.ran) == runs


FLUSH = "WK_CLUSTER_COMMIT_COORDINATOR_FLUSH_WINDOW"
REFUSED: list[tuple[dict[str, Any], dict[str, Any], str]] = [
    ({}, {"value": "2"}, "has that value already"),
    ({}, {"variable": "rate", "value": "0.1/s"}, "proves nothing"),
    ({}, {"expect": "achieved_rate_ratio <= 0.9"}, "already meets the expectation"),
    ({}, {"expect": "sent_rate >= 100"}, "no value for sent_rate"),
    ({}, {"stop_if": "achieved_rate_ratio < 0.9"}, "already meets the stop condition"),
    ({}, {"variable": "gateway_workers", "value": "512"}, "Change the workload first"),
    ({}, {"variable": "commit_sync", "value": "false"}, "no longer synced to disk"),
    ({}, {"profile_seconds": "0"}, "profile_seconds"),
    ({"hosts": ["old data"]}, {}, "Run both in the same mode"),
    ({"connect_rate": 7}, {"value": "64"}, ""),
    ({"git_revision": None}, {}, "git_revision"),
    ({}, {"variable": "WK_CLUSTER_JOIN_TOKEN", "value": "tangerine"}, "secret"),
    ({}, {"control": "nowhere"}, "nowhere"),
    ({}, {"variable": "concurency"}, "did you mean 'concurrency'"),
    ({}, {"valeu": "1"}, "did you mean 'value'"),
    ({}, {"repeats": "0"}, "repeats=0"),
    ({}, {"min_effect": "large"}, "must be a share below 100%"),
    ({}, {"scenario": "smoke-default"}, "leave it out"),
    ({}, {"expect": "speed > 3"}, "speed"),
]


@pytest.mark.parametrize(("then", "asked", "says"), REFUSED)
def test_what_proves_nothing_is_refused_before_it_runs(
    lab: Lab, then: dict[str, Any], asked: dict[str, Any], says: str
) -> None:
    for name, value in then.items():
        lab.inputs = changed(lab.inputs, name, value)
    lab.seen["control"] = {"achieved_rate_ratio": 0.5}
    observed = {"data_bytes_at_start": 5} if then.get("hosts") else {}
    bundle(lab.root / "runs", "control", lab.inputs, **observed)
    if not says:
        assert lab.step("experiment", {}, **{**ASKED, **asked})["run"]
        return
    with pytest.raises(UsageError, match=says):
        lab.step("experiment", {}, **{**ASKED, **asked})
    assert not (lab.root / "cases").exists()


def test_a_control_without_class_or_baseline_is_refused_with_both_reasons(lab: Lab) -> None:
    lab.seen["control"] = {"achieved_rate_ratio": 0.5, "category": "insufficient_evidence"}
    bundle(lab.root / "runs", "control", lab.inputs, baseline={"healthy": False})
    with pytest.raises(UsageError) as refused:
        lab.step("experiment", {}, **ASKED)
    assert "could not be classified" in str(refused.value)
    assert "without a healthy baseline" in str(refused.value)


def test_isolated_scenarios_come_before_mixed_traffic(lab: Lab) -> None:
    lab.inputs = changed(lab.inputs, "scenario", "mixed-highrate")
    lab.verdict["next_experiment"] = {"kind": "isolate"}
    lab.control()
    with pytest.raises(UsageError, match="Run person-hotpath and group-fanout"):
        lab.step("experiment", {}, **ASKED)
    for name in ("person-hotpath", "group-fanout"):
        bundle(lab.root / "runs", name, changed(lab.inputs, "scenario", name))
    assert lab.step("experiment", {}, **ASKED)["run"]


def test_where_only_the_working_tree_differs_its_files_are_named(tmp_path: Path) -> None:
    revision = commit(tmp_path / "checkout", "v1", main_go="package main")
    (tmp_path / "checkout" / "main.go").write_text("package other")
    inputs = {"git_revision": revision, "git_diff_sha256": code.CLEAN_DIFF}
    now = {**inputs, "git_diff_sha256": "another"}
    output = validation.other_code({"inputs": inputs}, now, str(tmp_path / "checkout"))
    assert "main.go" in output
    assert "git checkout" not in output


def test_a_run_on_another_stack_is_not_taken(lab: Lab) -> None:
    lab.control()
    last = lab.step("experiment", {}, **ASKED)
    lab.inputs = changed(lab.inputs, "node_env", {"GOGC": "50"})
    values = {**last["run"], "node_env": {"GOGC": "50"}}
    lab.run(values)
    with pytest.raises(TamperedError, match=r"node_env\.GOGC"):
        lab.step("experiment", last, **ASKED)


def test_what_was_edited_afterwards_is_seen(lab: Lab) -> None:
    control = lab.control()
    lab.play("experiment", **ASKED, repeats="2")
    case = lab.case()
    registered = case.directory / "case.json"
    raw = registered.read_text()
    registered.write_text(raw.replace('"seed": ', '"seed": 1'))
    with pytest.raises(TamperedError, match="checksum mismatch"):
        Case.load(case.directory.parent, case.document.id)
    registered.write_text(raw)
    (control.root / "window.json").write_text(json.dumps({}))
    with pytest.raises(TamperedError, match="edited"):
        lab.step("experiment", {}, extend=case.document.id, repeats="1")


def test_a_swapped_bundle_is_seen(lab: Lab) -> None:
    lab.control()
    last = lab.play("experiment", most=2, repeats="1", **ASKED)
    name = lab.ran[0]["bundle_id"]
    shutil.rmtree(lab.root / "runs" / name)
    bundle(lab.root / "runs", name)
    with pytest.raises(TamperedError, match=name):
        lab.step("experiment", last, repeats="1", **ASKED)


def test_a_decided_experiment_is_not_extended(lab: Lab) -> None:
    lab.control()
    lab.play("experiment", **ASKED)
    with pytest.raises(UsageError, match="supported"):
        lab.step("experiment", {}, extend=lab.case().id, repeats="2")


@pytest.mark.parametrize(
    "shows",
    [
        {"send_errors": None},
        {
            "send_errors": 10,
            "clock_step": 9,
            "hard_stops": [{"id": "classify_before_optimisation", "text": "x"}],
        },
    ],
    ids=["unknown", "disturbed"],
)
def test_a_run_that_shows_nothing_stops_nothing(lab: Lab, shows: dict[str, Any]) -> None:
    lab.control()
    lab.shows = lambda run: shows
    assert lab.play("experiment", most=2, stop_if="send_errors > 9", **ASKED)["run"]


@pytest.mark.parametrize(
    ("duration", "purpose", "measured"),
    [(60, "target", True), (30, "target", False), (60, "lab", False)],
)
def test_earlier_equal_runs_show_the_noise(
    lab: Lab, duration: int, purpose: str, measured: bool
) -> None:
    lab.control()
    for number in range(4):
        lab.seen[f"earlier{number}"] = {"achieved_rate_ratio": 0.5 + number / 100}
        bundle(lab.root / "runs", f"earlier{number}", manifest={"purpose": purpose})
    lab.play("experiment", repeats="2", duration=duration, **ASKED)
    (comparison,) = lab.case().experiments[0].outcomes[0].comparisons
    assert (comparison.noise_floor is not None) is measured


def test_an_experiment_on_code_runs_the_two_registered_builds(lab: Lab) -> None:
    old, new, other = (commit(lab.root / "checkout", tag) for tag in ("old", "new", "other"))
    stack = {"wukongim_checkout": str(lab.root / "checkout"), "stack_build_command": "make"}
    asked = {**ASKED, **stack, "variable": "code", "value": "new", "code_only": "true", "seed": 0}
    lab.control("not-built")
    with pytest.raises(UsageError, match="--code "):
        lab.step("experiment", {}, **{**asked, "control": "not-built"})
    lab.inputs |= code.requested(stack, lab.root, "old").inputs()
    lab.control()
    with pytest.raises(UsageError, match="--code "):
        lab.step("experiment", {}, **{**asked, "stack_build_command": "make faster"})
    lab.monkeypatch.setattr(StandIn, "unbuildable", (other,))
    with pytest.raises(BuildError):
        lab.step("experiment", {}, **{**asked, "value": "other"})
    assert not (lab.root / "cases").exists()
    last = lab.step("experiment", lab.play("experiment", most=2, **asked), **asked)
    assert [run["code"] for run in (*lab.ran, last["run"])] == [old, new, new]
    lab.run({**last["run"], "code": other})
    with pytest.raises(TamperedError, match="commit"):
        lab.step("experiment", last, **asked)


def test_it_is_refuted_when_nothing_changes(lab: Lab) -> None:
    lab.control()
    lab.shows = lambda run: {"achieved_rate_ratio": 0.5 + len(lab.ran) / 1000}
    ended = lab.play("experiment", **ASKED)
    assert (ended["outcome"], ended["ending"]["exit_code"]) == ("refuted", 3)


def test_the_verdict_s_own_proposal_can_be_taken(lab: Lab) -> None:
    lab.control()
    assert lab.play("experiment", control="control", proposal="1")["outcome"] == "supported"
    made = lab.case().experiments[0].registration
    assert (made.cause, made.variable.after) == ("raise_concurrency", 128)


def test_a_case_is_private_and_stays_in_its_directory(tmp_path: Path) -> None:
    cases, outside = tmp_path / "cases", tmp_path / "outside"
    case, second = (Case.create(cases, "Why ../is it slow?", Subject()) for _ in range(2))
    assert sorted(cases.iterdir()) == [case.directory, second.directory]
    case.write_evidence("a.txt", b"a")
    assert not any(path.stat().st_mode & 0o077 for path in cases.rglob("*"))
    outside.mkdir()
    (second.directory / "evidence").symlink_to(outside)
    with pytest.raises(TriageError):
        second.write_evidence("a.txt", b"a")
    with pytest.raises(UsageError):
        Case.create(cases, "Why?", Subject(), "../outside")
    assert list(outside.iterdir()) == []
    case.directory.rename(cases / "renamed")
    with pytest.raises(TamperedError):
        Case.load(cases, "renamed")
