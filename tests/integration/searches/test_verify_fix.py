"""From a failure or a line of code to its verified fix."""

from __future__ import annotations

from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest
from tests.support.experimentlab import Lab, StandIn
from tests.support.experimentlab import lab as lab
from tests.support.repositories import commit
from tests.support.searchfakes import (
    COSTS,
    USERS,
    Repository,
    proposal,
)
from tests.support.searchfakes import proposals as proposals
from tests.support.searchfakes import repository as repository

from wktriage.case import eligibility, gotest
from wktriage.case.document import DELIVERY, TAIL
from wktriage.case.gotest import Result, TestRun
from wktriage.core.errors import UsageError
from wktriage.core.model import Citation
from wktriage.report.cases import finding
from wktriage.stack.builds import BuildError
from wktriage.trials.designs import call_site
from wktriage.trials.proposals import Proposal


@pytest.fixture
def fixed(lab: Lab, repository: Repository, monkeypatch: pytest.MonkeyPatch) -> dict[str, Any]:
    """A case with an experiment and a failing test on the base; its fix is the last commit."""
    lab.shows = lambda run: {"achieved_rate_ratio": 0.5}
    lab.control()
    lab.play("experiment", control="control", proposal="1")

    def run(checkout: Path, ref: str, command: str, *_: Any) -> TestRun:
        result = Result.PASSED if ref == repository.commits[-1] else Result.FAILED
        return TestRun(command, ref, ref, result, ("x.T",), "queue holds 9, wanted 8\n")

    monkeypatch.setattr(gotest, "run", run)
    test = {"regression_test": "go test . -run T", "wukongim_checkout": str(repository.directory)}
    eligibility.eligible(lab.case(), {**test, "base": repository.commits[0]})
    lab.shows = lambda run: {
        "achieved_rate_ratio": 0.5 if run.get("code") == repository.commits[0] else 0.97
    }
    return repository.asked(case=lab.case().document.id, fix_ref="main")


def test_a_fix_is_verified_by_test_comparison_and_scenarios(
    lab: Lab, fixed: dict[str, Any]
) -> None:
    before = len(lab.ran)
    assert lab.play("verify-fix", most=4, **fixed)["run"]
    ended = lab.play("verify-fix", **fixed)
    assert (ended["outcome"], ended["ending"]["exit_code"]) == ("verified", 0)
    assert [run["scenario"] for run in lab.ran[-3:]] == [*eligibility.ALWAYS, "custom"]
    assert not any(run.get("start_at_once") for run in lab.ran[-3:])
    assert len(lab.ran) - before == 6 + 3 + 1
    top = (lab.case().directory / "case.html").read_text().partition("<main>")[0]
    assert '<body class="is-supported">' in top, "green, although its experiment was refuted"
    assert '<aside class="next"' in top
    verification = lab.case().document.verification
    assert verification
    assert f"playbooks/record.yml -e case={fixed['case']} " in verification.command


def test_a_fix_is_verified_again_with_another_build_command(
    lab: Lab, fixed: dict[str, Any]
) -> None:
    assert lab.play("verify-fix", **fixed)["outcome"] == "verified"
    assert lab.step("verify-fix", {}, **fixed)["outcome"] == "verified"
    assert lab.step("verify-fix", {}, **{**fixed, "stack_build_command": "make race"})["run"]


def test_a_fix_that_changes_nothing_or_weakens_the_cluster_is_not_verified(
    lab: Lab, fixed: dict[str, Any], repository: Repository
) -> None:
    lab.shows = lambda run: {"achieved_rate_ratio": 0.5 + len(lab.ran) / 10_000}
    ended = lab.play("verify-fix", **fixed)
    assert (ended["outcome"], ended["ending"]["exit_code"]) == ("not_verified", 3)
    assert lab.case().document.comparisons[0].result.outcome == "both_fail"
    shortcut = commit(repository.directory, "shortcut", code_go="if len(nodes) == 1 { return }\n")
    repository.commits.append(shortcut)
    assert "local-only branch" in lab.play("verify-fix", **fixed)["ending"]["message"]


@pytest.mark.parametrize(
    ("scenario", "shows", "code"),
    [
        ("custom", {"send_errors": None}, 4),
        ("custom", {"send_errors": 1}, 3),
        ("custom", {"category": "server_hot_path"}, 3),
        ("smoke-default", {"category": "send_path"}, 3),
        ("sampled-correctness", {"category": "insufficient_evidence"}, 4),
    ],
)
def test_a_faster_fix_is_not_verified_unless_it_is_known_to_be_healthy(
    lab: Lab,
    fixed: dict[str, Any],
    repository: Repository,
    scenario: str,
    shows: dict[str, Any],
    code: int,
) -> None:
    usual, affected = lab.shows, (scenario, repository.commits[-1])
    lab.shows = lambda run: (
        usual(run) | (shows if (run["scenario"], run["code"]) == affected else {})
    )
    assert lab.play("verify-fix", **fixed)["ending"]["exit_code"] == code
    usable = "send_errors" not in shows
    assert (lab.case().document.comparisons[0].result.outcome == "better") is usable


def test_only_a_scenario_without_a_result_is_run_again(lab: Lab, fixed: dict[str, Any]) -> None:
    usual = lab.shows
    full = {"category": "local_capacity"}
    lab.shows = lambda run: usual(run) | (full if run["scenario"] == "sampled-correctness" else {})
    assert lab.play("verify-fix", **fixed)["ending"]["exit_code"] == 4
    lab.shows, before = usual, len(lab.ran)
    assert lab.play("verify-fix", **fixed)["outcome"] == "verified"
    assert [run["scenario"] for run in lab.ran[before:]] == ["sampled-correctness", "custom"]


def test_a_fix_that_fails_its_test_or_its_build_is_not_run(
    lab: Lab, fixed: dict[str, Any], repository: Repository
) -> None:
    assert (
        lab.step("verify-fix", {}, **{**fixed, "fix_ref": "commit3"})["outcome"] == "not_verified"
    )
    lab.monkeypatch.setattr(StandIn, "unbuildable", (repository.commits[-1],))
    with pytest.raises(BuildError):
        lab.step("verify-fix", {}, **fixed)
    other = TestRun("", "", "", Result.PASSED, ("x.Another",), "")
    lab.monkeypatch.setattr(gotest, "run", lambda *_: other)
    assert (
        lab.step("verify-fix", {}, **{**fixed, "fix_ref": "commit4"})["outcome"] == "not_verified"
    )


# -- from a line of code to its fix ---------------------------------------------------------------

PLACE = {
    "kind": "lock",
    "function": "example.org/message.(*App).send",
    "file": "message/send.go",
    "line": 488,
    "share": 0.9,
    "per_message": 2.1,
    "nodes": [],
    "callers": [],
    "error": None,
    "is_cause": True,
    "text": "Sends wait for a lock.",
    "citations": [Citation("pprof/node1-goroutine.txt", "0" * 64).as_dict()],
}


@pytest.fixture
def eligible(lab: Lab, repository: Repository, proposals: list[Proposal]) -> Callable[..., bool]:
    """Investigates a run whose verdict names a line; returns whether code may be changed then."""
    proposals.clear()
    lab.verdict |= {
        "category": "server_hot_path",
        "component": "gateway",
        "code_locations": [PLACE],
    }
    lab.monkeypatch.setattr(call_site, "proposals", lambda control: proposals)

    def run(checkout: Path, ref: str, command: str, *_: Any) -> TestRun:
        result = Result.FAILED if ref == repository.commits[0] else Result.PASSED
        return TestRun(command, ref, ref, result, ("x.T",), "took 2 s\n")

    def investigated(
        shares: Any = (0.4, 0.5), busy: float = 0.5, control: Any = (), **asked: Any
    ) -> bool:
        seen = iter(shares)
        lab.monkeypatch.setattr(call_site, "share_of", lambda *_: next(seen))
        lab.shows = lambda run: {"achieved_rate_ratio": 0.5, "host_cpu_busy": busy}
        lab.control(**dict(control))
        lab.play("investigate", bundle="control", **asked)
        test = {"regression_test": "go test . -run T", "wukongim_checkout": "."}
        test |= {"base": repository.commits[0], "semantics": "Only a lock is taken out."}
        return all(condition.met for condition in eligibility.eligible(lab.case(), test))

    lab.monkeypatch.setattr(gotest, "run", run)
    return investigated


@pytest.mark.parametrize(
    ("shares", "busy", "outcome"),
    [
        ((0.4, 0.5), 0.5, "supported"),
        ((0.1, 0.0), 0.5, "refuted"),
        ((0.4, 0.1), 0.5, "inconclusive"),
        ((0.4, None), 0.5, "inconclusive"),
        ((0.4, 0.5), 1.0, "inconclusive"),
    ],
)
def test_a_line_that_stays_at_a_place_may_be_changed(
    lab: Lab, eligible: Callable[..., bool], shares: Any, busy: float, outcome: str
) -> None:
    assert eligible(shares, busy) is (outcome == "supported")
    assert lab.case().document.call_site.outcome == outcome
    assert [run["rate"] for run in lab.ran[:2]] == ["0.1/s"] * 2
    assert (len(lab.ran) == 2) is (outcome == "supported")


@pytest.mark.parametrize(
    ("setting", "may_change", "allowed", "experiments"),
    [
        ("WK_GATEWAY_RUNTIME_ASYNC_SEND_WORKERS", "workload", False, 0),
        ("WK_GATEWAY_RUNTIME_ASYNC_SEND_WORKERS", "workload,configuration", True, 1),
        ("WK_CLUSTER_CHANNEL_RPC_WORKERS", "workload,configuration", True, 0),
    ],
)
def test_only_a_setting_that_governs_the_line_is_ruled_out_first(
    lab: Lab,
    eligible: Callable[..., bool],
    proposals: list[Proposal],
    setting: str,
    may_change: str,
    allowed: bool,
    experiments: int,
) -> None:
    proposals += [USERS, proposal(setting, 0.1, "config", to=512)]
    assert (eligible(may_change=may_change), len(lab.case().experiments)) == (allowed, experiments)


def test_a_line_is_not_tested_on_another_stack(lab: Lab, eligible: Callable[..., bool]) -> None:
    lab.inputs["hosts"] = ["elsewhere"]
    with pytest.raises(UsageError, match="hosts"):
        eligible()
    assert lab.ran == []


@pytest.mark.parametrize("stop", ["client_is_the_limit", "isolate_before_mixed"])
def test_a_line_does_not_get_past_a_hard_stop(stop: str) -> None:
    verdict = {"code_locations": [PLACE], "hard_stops": [], "category": "server_hot_path"}
    verdict["findings"] = []
    assert call_site.suspect(verdict, None) == PLACE
    assert (
        call_site.suspect({**verdict, "hard_stops": [{"id": stop, "text": "No."}]}, "send") is None
    )
    with pytest.raises(UsageError, match="function"):
        call_site.suspect({**verdict, "code_locations": [{**PLACE, "is_cause": False}]}, "send")


@pytest.mark.parametrize(
    ("factor", "unhealthy", "outcome"),
    [(0.8, None, "verified"), (1.0, None, "not_verified"), (0.8, "custom", "not_verified")],
)
def test_a_function_of_a_healthy_run_is_made_cheaper_and_recorded(
    lab: Lab,
    repository: Repository,
    eligible: Callable[..., bool],
    factor: float,
    unhealthy: str | None,
    outcome: str,
) -> None:
    assert eligible(control={"achieved_rate_ratio": 1.0}, function="send")
    (repository.directory / "code.go").write_text("package x // fixed\n")
    lab.shows = lambda run: {
        **dict.fromkeys(COSTS, 1.0),
        "cost_allocated": 1.0 if run["code"] in repository.commits else factor,
        "achieved_rate_ratio": 0.5 if (run["scenario"], run["users"]) == (unhealthy, 1000) else 1.0,
    }
    assert lab.play("verify-fix", **repository.asked(case=lab.case().id))["outcome"] == outcome
    assert "send.go:488" in finding.section_of(lab.case())


def test_a_target_with_a_fault_is_verified_in_turn_and_also_without_the_fault(
    lab: Lab, request: pytest.FixtureRequest
) -> None:
    lab.inputs["verification"] = {"verifying_client": True, "fault": "crash"}
    fixed = request.getfixturevalue("fixed")
    lab.monkeypatch.setattr("wktriage.searches.verify_fix.ALWAYS", ("custom",))
    assert lab.play("verify-fix", **fixed)["outcome"] == "verified"
    *compared, plain, target = (run.get("fault") for run in lab.ran[1:])
    assert (set(compared), plain, target) == ({"crash"}, None, "crash")
    assert not any("port_offset" in run for run in lab.ran)


@pytest.mark.parametrize(
    ("missing", "rate", "code"), [(TAIL, 50, 4), (DELIVERY, 50, 4), (TAIL, 1, 0)]
)
def test_a_fix_needs_the_latencies_that_its_load_allows(
    lab: Lab,
    repository: Repository,
    eligible: Callable[..., bool],
    missing: str,
    rate: int,
    code: int,
) -> None:
    assert eligible(control={"achieved_rate_ratio": 1.0}, function="send")
    (repository.directory / "code.go").write_text("package x // fixed\n")
    lab.shows = lambda run: {
        **dict.fromkeys((*COSTS, "achieved_rate_ratio"), 1.0),
        "cost_allocated": 1.0 if run["code"] in repository.commits else 0.8,
        "offered_rate": rate,
        missing: None,
    }
    ended = lab.play("verify-fix", **repository.asked(case=lab.case().id))
    assert ended["ending"]["exit_code"] == code
