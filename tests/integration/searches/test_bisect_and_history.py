"""Searches over many commits: which one changed something, and how costs developed."""

from __future__ import annotations

import json
from collections.abc import Mapping
from typing import Any

import pytest
from tests.support.experimentlab import WORKLOAD, Lab, Shows, StandIn
from tests.support.experimentlab import lab as lab
from tests.support.incidents import in_full
from tests.support.repositories import commit
from tests.support.searchfakes import (
    COSTS,
    EXPECT,
    Repository,
    load,
)
from tests.support.searchfakes import proposals as proposals
from tests.support.searchfakes import repository as repository

from wktriage.case.document import LATENCY, WaitChange
from wktriage.core import git
from wktriage.core.errors import UsageError
from wktriage.stack.builds import BuildError
from wktriage.trials.decisions import noise, waits
from wktriage.trials.designs.commits import FEWEST_PAIRS


def test_the_culprit_is_named_past_a_commit_that_does_not_build(
    lab: Lab, repository: Repository
) -> None:
    lab.monkeypatch.setattr(StandIn, "unbuildable", (repository.commits[4],))
    lab.shows = lambda run: {
        "achieved_rate_ratio": 0.97 if repository.commits.index(run["code"]) < 6 else 0.5,
        "recv_errors": 0,
    }
    asked = repository.asked(
        good=repository.commits[0],
        bad="main",
        expect=EXPECT,
        scenario="custom",
        duration=60,
        connect_rate=100,
        **WORKLOAD,
    )
    assert lab.play("bisect", most=12, **asked)["run"]
    ended = lab.play("bisect", **asked)
    assert (ended["outcome"], ended["ending"]["exit_code"]) == ("named", 0)
    assert f"{repository.commits[6][:12]} commit6" in ended["ending"]["message"]
    assert "skipped" in str(ended["outcome_lines"])
    assert len(lab.ran) <= 6 * 5 + 1


def test_a_wait_names_its_commit_before_the_latency_has_an_interval(
    lab: Lab, repository: Repository
) -> None:
    good, *slow = repository.commits[:3]
    nap = WaitChange(LATENCY, "main.nap", "main.go:7", 0.005)
    lab.monkeypatch.setattr(waits, "within_pair", lambda *_: (nap,))
    lab.monkeypatch.setattr(noise.Memory, "recall", lambda _: {})
    lab.shows = lambda run: {**dict.fromkeys(COSTS, 1.0), LATENCY: 1.0 + (run["code"] in slow)}
    ended = lab.play("bisect", **repository.asked(good=good, bad=slow[-1]))
    assert (ended["outcome"], len(lab.ran)) == ("named", 8)
    assert slow[0][:12] in ended["ending"]["message"]


def test_a_search_ends_where_there_is_nothing_to_search(lab: Lab, repository: Repository) -> None:
    asked = repository.asked(
        good=repository.commits[0],
        bad="main",
        expect=EXPECT,
        scenario="custom",
        duration=60,
        connect_rate=100,
        **WORKLOAD,
    )
    with pytest.raises(UsageError, match="The good commit does not meet"):
        lab.play("bisect", **asked)
    lab.shows = lambda run: {"achieved_rate_ratio": 0.97}
    ended = lab.play("bisect", **asked)
    assert (ended["outcome"], ended["ending"]["exit_code"]) == ("like_good", 3)
    lab.monkeypatch.setattr(StandIn, "unbuildable", (repository.commits[0],))
    with pytest.raises(BuildError):
        lab.play("bisect", **{**asked, "bad": repository.commits[3]})
    with pytest.raises(UsageError, match="one of main and main"):
        lab.play("bisect", **{**asked, "good": "main", "bad": "main"})


def test_the_commit_that_made_it_better_is_named(lab: Lab, repository: Repository) -> None:
    commits = repository.commits
    lab.shows = lambda run: {
        "achieved_rate_ratio": 0.97 if commits.index(run["code"]) >= 3 else 0.5
    }
    ended = lab.play(
        "bisect",
        **repository.asked(
            good="main",
            bad=commits[0],
            expect=EXPECT,
            scenario="custom",
            duration=60,
            connect_rate=100,
            **WORKLOAD,
        ),
    )
    assert (ended["outcome"], f"{commits[3][:12]} commit3" in ended["ending"]["message"]) == (
        "named",
        True,
    )


@pytest.mark.parametrize(
    ("signal", "change", "outcome", "code"),
    [("", 1.0, "same", 0), ("cost_cpu", 1.05, "worse", 3), ("cost_allocations", 0.9, "better", 0)],
)
def test_revisions_are_compared_by_what_a_message_costs(
    lab: Lab, repository: Repository, signal: str, change: float, outcome: str, code: int
) -> None:
    def shows(run: Mapping[str, Any]) -> dict[str, Any]:
        # Equal runs differ by 1 % in all.
        noise = 1 + 0.005 * (len(lab.ran) % 3 - 1)
        costs = dict.fromkeys(COSTS, 100.0 * noise)
        if run["code"] == repository.commits[-1] and signal:
            costs[signal] *= change
        return {"host_cpu_busy": 0.7, **costs}

    lab.shows = shows
    ended = lab.play("regress", **repository.asked(base=repository.commits[0], head="main"))
    assert (ended["outcome"], ended["ending"]["exit_code"]) == (outcome, code)
    kept = json.loads(lab.case().evidence("comparison.json").read_text())
    moved = {row["comparison"]["signal"] for row in kept["rows"] if row["change"] == outcome}
    assert moved == ({signal} if signal else {*COSTS})


@pytest.mark.parametrize(("good", "bad"), [(0, 8), (8, 0)])
def test_the_commit_that_changed_a_cost_is_named_without_an_expectation(
    lab: Lab, repository: Repository, good: int, bad: int
) -> None:
    lab.monkeypatch.setattr(StandIn, "unbuildable", (repository.commits[4],))
    lab.shows = costs_of(lab, repository, since=6)
    asked = repository.asked(good=repository.commits[good], bad=repository.commits[bad])
    ended = lab.play("bisect", **asked)
    assert (ended["outcome"], ended["ending"]["exit_code"]) == ("named", 0)
    assert f"{repository.commits[6][:12]} commit6" in ended["ending"]["message"]
    # The first comparison teaches the machine its noise, so the others are shorter.
    first, *later = (lab.case().document.series(c.series) for c in lab.case().document.comparisons)
    assert max(len(series.pairs) for series in later) < len(first.pairs)
    assert all(run["code"][:12] in str(ended["outcome_lines"]) for run in lab.ran)
    lab.shows = costs_of(lab, repository, since=9)
    ended = lab.play("bisect", case="nothing-changed", **asked)
    assert (ended["outcome"], ended["ending"]["exit_code"]) == ("like_good", 3)


def costs_of(lab: Lab, repository: Repository, since: int) -> Shows:
    """Return a cluster whose messages take 5 % more allocations from a commit on."""

    def shows(run: Mapping[str, Any]) -> dict[str, Any]:
        noise = 1 + 0.002 * (len(lab.ran) % 3 - 1)
        more = 1.05 if repository.commits.index(run["code"]) >= since else 1.0
        costs = dict.fromkeys(COSTS, 100.0 * noise)
        return {"host_cpu_busy": 0.7, **costs, "cost_allocations": 100 * noise * more}

    return shows


@pytest.mark.parametrize("since", [6, in_full(8)], ids=["an old commit", "the newest"])
def test_a_history_has_a_row_for_each_revision_and_names_where_a_cost_changed(
    lab: Lab, repository: Repository, since: int
) -> None:
    commits = repository.commits
    lab.monkeypatch.setattr(StandIn, "unbuildable", (commits[2],))
    lab.shows = costs_of(lab, repository, since=since)
    some = repository.asked(refs=f"{commits[0]}..main", every="3")
    assert lab.play("history", **some)["outcome"] == "changed"
    assert {run["code"] for run in lab.ran} == {commits[n] for n in (1, 4, 7, 8)}
    everything = repository.asked(refs=f"{commits[0]},{commits[0]}..main")
    assert lab.play("history", most=2, **everything)["run"]  # interrupted: it goes on
    ended = lab.play("history", **everything)
    assert (ended["outcome"], ended["ending"]["exit_code"]) == ("changed", 0)
    assert {run["code"] for run in lab.ran} == {*commits} - {commits[2]}
    assert lab.step("history", {}, **everything)["run"] == {}
    assert f"{commits[since - 1][:12]}..{commits[since][:12]}" in str(ended["outcome_lines"])
    kept = json.loads(lab.case().evidence("history.json").read_text())
    assert [row["commit"] for row in kept["rows"]] == commits
    assert [row["commit"] for row in kept["rows"] if row["problem"]] == [commits[2]]
    assert [(each["signal"], each["commit"]) for each in kept["changes"]] == [
        ("cost_allocations", commits[since])
    ]
    page = (lab.case().directory / "case.html").read_text()
    assert f"commit{since}" in page


@pytest.mark.parametrize(
    ("broken", "outcome", "code"),
    [(range(4), "unclear", 4), ((0,), "unclear", 4), ((3,), "unclear", 4), ((2,), "same", 0)],
    ids=["all", "the oldest", "the newest", "one in between"],
)
def test_a_history_does_not_call_the_same_what_it_could_not_build(
    lab: Lab, repository: Repository, broken: Any, outcome: str, code: int
) -> None:
    lab.monkeypatch.setattr(StandIn, "unbuildable", [repository.commits[n] for n in broken])
    lab.shows = costs_of(lab, repository, since=9)
    asked = repository.asked(refs="commit0,commit0..commit3")
    ended = lab.play("history", **asked)
    assert (ended["outcome"], ended["ending"]["exit_code"]) == (outcome, code)
    assert "it does not build" in str(ended["outcome_lines"])
    lab.monkeypatch.setattr(StandIn, "unbuildable", ())
    again = lab.step("history", {}, **asked)
    assert any(repository.commits.index(again[run]["code"]) in broken for run in ("run", "beside"))


@pytest.mark.parametrize(
    ("program", "asked"),
    [
        ("history", {"refs": "commit7,main"}),
        ("regress", {"base": "commit0", "node_env": {"WK_CLUSTER_JOIN_TOKEN": "tangerine"}}),
        ("bisect", {"good": "commit0", "bad": "main"}),
        ("investigate", load(code="main", node_env={"WK_CLUSTER_JOIN_TOKEN": "tangerine"})),
    ],
)
def test_a_case_stores_no_secret(
    lab: Lab, repository: Repository, program: str, asked: dict[str, Any]
) -> None:
    lab.shows = lambda run: {"achieved_rate_ratio": 1.0, **dict.fromkeys(COSTS, 100.0)}
    asked = repository.asked(**asked, stack_build_command="./login tangerine && make")
    assert lab.play(program, **asked)["outcome"]
    files = [path for path in (lab.root / "cases").rglob("*") if path.is_file()]
    assert [path.name for path in files if b"tangerine" in path.read_bytes()] == []
    assert lab.play(program, case=lab.case().id, **asked)["outcome"]
    with pytest.raises(UsageError, match="stack_build_command"):
        lab.play(program, case=lab.case().id, **{**asked, "stack_build_command": None})


def test_the_commit_that_fails_at_a_place_is_named(lab: Lab, repository: Repository) -> None:
    lab.shows = lambda run: {
        **costs_of(lab, repository, since=9)(run),
        "run_failed": repository.commits.index(run["code"]) >= 3,
    }
    ended = lab.play("bisect", **repository.asked(good="commit0", bad="main"))
    assert ended["outcome"] == "named"
    assert repository.commits[3][:12] in ended["ending"]["message"]


def test_no_commit_is_blamed_for_runs_in_which_the_good_one_failed_too(lab: Lab) -> None:
    repository = Repository(lab.root / "repository", 3)
    lab.shows = lambda run: {
        **dict.fromkeys(COSTS, 1.0),
        "run_failed": run["code"] == repository.commits[2] or len(lab.ran) > 6,
    }
    ended = lab.play("bisect", **repository.asked(good="commit0", bad="main"))
    assert ended["outcome"] == "undecided"


def test_a_history_reports_no_change_of_the_machine(lab: Lab, repository: Repository) -> None:
    lab.shows = lambda run: dict.fromkeys(COSTS, 1.0 if len(lab.ran) <= 8 else 6.0)
    assert lab.play("history", **repository.asked(refs="commit0..main"))["outcome"] == "same"
    document = lab.case().document
    pairs = [len(document.series(each.series).pairs) for each in document.comparisons]
    assert len(pairs) == 7
    assert min(pairs) >= FEWEST_PAIRS


def test_a_commit_whose_runs_were_disturbed_is_tried_again(
    lab: Lab, repository: Repository
) -> None:
    lab.shows = lambda run: {
        "achieved_rate_ratio": 0.97 if run["code"] == repository.commits[0] else 0.5,
        "foreign_cpu_of_host": 0.9 if len(lab.ran) in (2, 3, 4) else 0.2,
        # Errors of a bad commit are what is searched for, so they stop nothing.
        "hard_stops": []
        if run["code"] == repository.commits[0]
        else [{"id": "classify_before_optimisation", "text": "x"}],
    }
    asked = repository.asked(good="commit0", bad="commit1", expect=EXPECT, **load())
    ended = lab.play("bisect", **asked)
    assert (ended["outcome"], ended["ending"]["exit_code"]) == ("disturbed", 4)
    assert lab.play("bisect", **asked)["outcome"] == "named"
    assert len(lab.ran) == 6 + 3


def test_documentation_is_compared_without_a_run(lab: Lab, repository: Repository) -> None:
    commit(repository.directory, "docs", README_md="read me")
    ended = lab.play("regress", **repository.asked(base=repository.commits[-1], head="main"))
    assert (ended["outcome"], lab.ran) == ("same", [])
    assert git.code_differs(repository.directory, "main", "what-git-cannot-compare")
