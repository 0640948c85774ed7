"""Loops over experiments: from a failure to its cause, to its commit, and to a verified fix."""

from __future__ import annotations

import json
from collections.abc import Callable, Mapping
from pathlib import Path
from typing import Any

import pytest
from tests.integration.experimentlab import WORKLOAD, Lab, Shows, StandIn
from tests.integration.experimentlab import lab as lab
from tests.support.repositories import commit

from wktriage.core import git
from wktriage.core.errors import UsageError
from wktriage.core.model import Citation
from wktriage.diagnosis.proposals import Part, Proposal
from wktriage.experiment import (
    changes,
    comparison,
    finding,
    gotest,
    investigate,
    light_load,
    run_index,
    verification,
)
from wktriage.experiment.gotest import Result, TestRun
from wktriage.stack.builds import BuildError

FLUSH = "WK_CLUSTER_COMMIT_COORDINATOR_FLUSH_WINDOW"
EXPECT = "achieved_rate_ratio >= 0.95"


def proposal(cause: str, share: float, kind: str, **parts: Any) -> Proposal:
    experiment = {
        "kind": kind,
        "by": "harness",
        "knob": cause,
        "variable": cause,
        "from": None,
        "to": None,
        "expect": EXPECT,
        "expected_result": "",
        "check": None,
        **parts,
    }
    return Proposal(cause, share, {"statement": f"{cause} is to blame."}, experiment)


CONCURRENCY = proposal("concurrency", 0.6, "workload", **{"from": 2, "to": 128})
USERS = proposal("users", 0.2, "workload", **{"from": 1000, "to": 2000})
GATEWAY = proposal("gateway_workers", 0.1, "config", **{"from": 128, "to": 512})
AWAY = proposal("shipped_setting", 0.1, "config", knob=FLUSH, **{"from": "400ms", "to": "not set"})
NODE_BACK = proposal(
    "node_back",
    0.05,
    "state",
    by="person",
    knob=None,
    expected_result="Keep wk-node2 running.",
    check="nodes_frozen == 0",
)


@pytest.fixture
def proposals(lab: Lab, monkeypatch: pytest.MonkeyPatch) -> list[Proposal]:
    """What the verdict on a failed run proposes."""
    made = [NODE_BACK, GATEWAY, USERS, CONCURRENCY]
    monkeypatch.setattr(investigate, "proposals", lambda control: made)
    monkeypatch.setattr(investigate, "parts", lambda control: [])
    # Which of several causes may be tried first is the verdict's to say, which is none here.
    lab.verdict["next_experiment"] = {}
    return made


def story(lab: Lab) -> list[str]:
    """What was run, and what was changed in experiments."""
    case = lab.case()
    runs = [run.what for run in case.document.runs]
    return runs + [str(each.registration.variable) for each in case.experiments]


def load(**values: Any) -> dict[str, Any]:
    workload = {name: str(value) for name, value in WORKLOAD.items()}
    return {"scenario": "custom", "duration": 60, "connect_rate": 100, **workload, **values}


def blames(cause: str) -> Callable[[Mapping[str, Any]], dict[str, Any]]:
    """Return a cluster that is healthy once ``cause`` is changed."""

    def shows(run: Mapping[str, Any]) -> dict[str, Any]:
        good = {
            "concurrency": run["concurrency"] > 50,
            "users": run["users"] > 1000,
            "gateway_workers": "512" in run.get("node_env", {}).values(),
            FLUSH: FLUSH not in run.get("node_env", {}),
        }[cause]
        return {"achieved_rate_ratio": 0.97 if good else 0.5}

    return shows


@pytest.mark.usefixtures("proposals")
def test_the_likeliest_cause_that_holds_is_isolated(lab: Lab) -> None:
    lab.shows = blames("users")
    ended = lab.play("investigate", **load(budget="5h"))
    assert (ended["outcome"], ended["ending"]["exit_code"]) == ("isolated", 0)
    assert "users: 1000 -> 2000" in ended["ending"]["message"]
    assert story(lab) == [
        "run custom",
        "the same run again, for 60 s",
        "concurrency: 2 -> 128",
        "users: 1000 -> 2000",
    ]
    needed = run_index.plan_prune(lab.root / "runs", lab.root / "cases", keep=0).needed
    assert len(needed) == len(lab.ran)


@pytest.mark.usefixtures("proposals")
def test_nothing_is_changed_that_may_not_be(lab: Lab) -> None:
    lab.shows = blames("gateway_workers")
    ended = lab.play("investigate", **load(budget="5h"))
    assert (ended["outcome"], ended["ending"]["exit_code"]) == ("nothing_left", 3)
    assert "gateway_workers" not in str(story(lab))
    shown = str(ended["outcome_lines"])
    assert "may_change=settings,workload,configuration" in shown
    assert "Keep wk-node2 running." in shown
    case = lab.case().document.id
    asked = {"budget": "5h", "may_change": "workload,configuration", "case": case}
    assert lab.play("investigate", **asked)["outcome"] == "isolated"
    assert story(lab)[-1] == "gateway_workers: not set -> 512"


def test_a_setting_is_taken_away_first(lab: Lab, proposals: list[Proposal]) -> None:
    proposals.append(AWAY)
    lab.shows = blames(FLUSH)
    asked = load(node_env={FLUSH: "400ms"})
    assert lab.play("investigate", **asked)["outcome"] == "isolated"
    assert len(story(lab)) == 3


@pytest.mark.usefixtures("proposals")
def test_mixed_traffic_is_taken_apart(lab: Lab, monkeypatch: pytest.MonkeyPatch) -> None:
    mixed = [Part(name, "custom", {**WORKLOAD, "users": n}) for name, n in (("a", 900), ("b", 800))]

    def parts(control: Any) -> list[Part]:
        workload = control.read_json("fingerprint.json")["inputs"]["workload"]
        return mixed if workload["users"] == 1000 else []

    monkeypatch.setattr(investigate, "parts", parts)
    lab.shows = lambda run: {
        "achieved_rate_ratio": 0.97 if run["concurrency"] > 50 or run["users"] == 900 else 0.5
    }
    assert lab.play("investigate", **load(budget="5h"))["outcome"] == "isolated"
    assert story(lab)[2:] == ["a alone", "b alone", "concurrency: 2 -> 128"]
    control = lab.case().experiments[0].registration.control.bundle_id
    assert control == lab.case().document.runs[3].bundle.bundle_id


@pytest.mark.usefixtures("proposals")
def test_a_budget_ends_it_and_the_same_command_goes_on(lab: Lab) -> None:
    short = lab.play("investigate", **load(budget="3m"))
    assert (short["outcome"], short["ending"]["exit_code"]) == ("budget", 4)
    assert len(lab.ran) == 1
    assert lab.play("investigate", **load(budget="10m"))["outcome"] == "budget"
    assert len(lab.ran) == 1 + 1  # a repeat: fewer runs than an experiment needs can't decide it
    assert lab.play("investigate", **load(budget="2h"))["outcome"] == "isolated"
    assert len(story(lab)) == 3


@pytest.mark.usefixtures("proposals")
@pytest.mark.parametrize(("healthy", "outcome"), [((1,), "healthy"), ((2,), "not_again")])
def test_what_does_not_fail_is_not_investigated(
    lab: Lab, healthy: tuple[int, ...], outcome: str
) -> None:
    lab.shows = lambda run: {"achieved_rate_ratio": 0.97 if len(lab.ran) in healthy else 0.5}
    assert lab.play("investigate", **load())["outcome"] == outcome


@pytest.mark.usefixtures("proposals")
def test_it_may_begin_with_a_bundle(lab: Lab) -> None:
    lab.control()
    assert lab.play("investigate", bundle="control", budget="2h")["outcome"] == "isolated"
    assert story(lab)[0] == "the run that failed"


@pytest.mark.parametrize(
    ("given", "says"),
    [
        ({"may_change": "code"}, "must be of"),
        ({"may_change": "worklod"}, "did you mean 'workload'"),
        ({"budget": "soon"}, "a time such as 45m"),
    ],
)
@pytest.mark.usefixtures("proposals")
def test_what_cannot_be_used_is_one_error(lab: Lab, given: dict[str, Any], says: str) -> None:
    with pytest.raises(UsageError, match=says):
        lab.play("investigate", **load(**given))


# -- commits --------------------------------------------------------------------------------------


class Repository:
    """Commits in a row; each has its number as its subject and in a file."""

    def __init__(self, directory: Path, commits: int) -> None:
        self.directory = directory
        self.commits = [
            commit(directory, f"commit{n}", code_go=f"package x // {n}\n") for n in range(commits)
        ]

    def asked(self, **values: Any) -> dict[str, Any]:
        return {
            "wukongim_checkout": str(self.directory),
            "stack_build_command": "make",
            **values,
        }


@pytest.fixture
def repository(tmp_path: Path) -> Repository:
    return Repository(tmp_path / "repository", 9)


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
    assert len(lab.ran) <= 1 + 8 * 5 + 1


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
    with pytest.raises(UsageError, match="no commit between main and main"):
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


COSTS = tuple(changes.DECIDING)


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
    assert len(lab.ran) <= 5 * 4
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


@pytest.mark.parametrize("since", [6, 8], ids=["an old commit", "the newest"])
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
    [(range(9), "unclear", 4), ((0,), "unclear", 4), ((8,), "unclear", 4), ((2,), "same", 0)],
    ids=["all", "the oldest", "the newest", "one in between"],
)
def test_a_history_does_not_call_the_same_what_it_could_not_build(
    lab: Lab, repository: Repository, broken: Any, outcome: str, code: int
) -> None:
    lab.monkeypatch.setattr(StandIn, "unbuildable", [repository.commits[n] for n in broken])
    lab.shows = costs_of(lab, repository, since=9)
    asked = repository.asked(refs="commit0,commit0..main")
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


def test_the_commit_that_fails_at_a_light_load_is_named(lab: Lab, repository: Repository) -> None:
    lab.shows = lambda run: {
        **costs_of(lab, repository, since=9)(run),
        "run_failed": repository.commits.index(run["code"]) >= 3,
    }
    ended = lab.play("bisect", **repository.asked(good="commit0", bad="main"))
    assert ended["outcome"] == "named"
    assert repository.commits[3][:12] in ended["ending"]["message"]


def test_a_history_reports_no_change_of_the_machine(lab: Lab, repository: Repository) -> None:
    lab.shows = lambda run: dict.fromkeys(COSTS, 1.0 if len(lab.ran) <= 8 else 6.0)
    assert lab.play("history", **repository.asked(refs="commit0..main"))["outcome"] == "same"
    pairs = [each.pairs for each in lab.case().document.comparisons]
    assert len(pairs) == 7
    assert min(pairs) >= comparison.FEWEST_PAIRS


def test_a_commit_whose_runs_were_disturbed_is_tried_again(
    lab: Lab, repository: Repository
) -> None:
    lab.shows = lambda run: {
        "achieved_rate_ratio": 0.97 if run["code"] == repository.commits[0] else 0.5,
        "foreign_cpu_of_host": 0.9 if len(lab.ran) in (2, 3, 4) else 0.2,
        # Errors of a bad commit are what is searched for, so they stop nothing.
        "hard_stops": [] if run["code"] == repository.commits[0] else [{"id": "x", "text": "x"}],
    }
    asked = repository.asked(good="commit0", bad="commit1", expect=EXPECT, **load())
    assert lab.play("bisect", **asked)["outcome"] == "named"
    assert [bool(each.stopped) for each in lab.case().experiments] == [True, False]


def test_documentation_is_compared_without_a_run(lab: Lab, repository: Repository) -> None:
    commit(repository.directory, "docs", README_md="read me")
    ended = lab.play("regress", **repository.asked(base=repository.commits[-1], head="main"))
    assert (ended["outcome"], lab.ran) == ("same", [])
    assert git.code_differs(repository.directory, "main", "what-git-cannot-compare")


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
    verification.eligible(lab.case(), {**test, "base": repository.commits[0]})
    lab.shows = lambda run: {
        "achieved_rate_ratio": 0.5 if run.get("code") == repository.commits[0] else 0.97
    }
    return repository.asked(case=lab.case().document.id, fix_ref="main")


def test_a_fix_is_verified_by_test_comparison_and_scenarios(
    lab: Lab, fixed: dict[str, Any]
) -> None:
    before = len(lab.ran)
    assert lab.play("verify", most=4, **fixed)["run"]
    ended = lab.play("verify", **fixed)
    assert (ended["outcome"], ended["ending"]["exit_code"]) == ("verified", 0)
    assert [run["scenario"] for run in lab.ran[-2:]] == ["smoke-default", "sampled-correctness"]
    assert lab.ran[-1]["idle_seconds"] > 0
    assert len(lab.ran) - before == 1 + 8 + 2 + 1


def test_a_fix_that_changes_nothing_or_weakens_the_cluster_is_not_verified(
    lab: Lab, fixed: dict[str, Any], repository: Repository
) -> None:
    lab.shows = lambda run: {"achieved_rate_ratio": 0.5 + len(lab.ran) / 10_000}
    ended = lab.play("verify", **fixed)
    assert (ended["outcome"], ended["ending"]["exit_code"]) == ("not_verified", 3)
    assert "did not improve" in ended["ending"]["message"]
    shortcut = commit(repository.directory, "shortcut", code_go="if len(nodes) == 1 { return }\n")
    repository.commits.append(shortcut)
    assert "local-only branch" in lab.play("verify", **fixed)["ending"]["message"]


@pytest.mark.parametrize(
    ("scenario", "shows"),
    [
        ("custom", {"send_errors": None}),
        ("custom", {"send_errors": 1}),
        ("custom", {"category": "server_hot_path"}),
        ("smoke-default", {"category": "send_path"}),
        ("sampled-correctness", {"category": "insufficient_evidence"}),
    ],
)
def test_a_faster_fix_is_not_verified_unless_it_is_known_to_be_healthy(
    lab: Lab, fixed: dict[str, Any], repository: Repository, scenario: str, shows: dict[str, Any]
) -> None:
    usual, affected = lab.shows, (scenario, repository.commits[-1])
    lab.shows = lambda run: (
        usual(run) | (shows if (run["scenario"], run["code"]) == affected else {})
    )
    assert lab.play("verify", **fixed)["outcome"] == "not_verified"
    assert lab.case().experiments[-1].outcome == "supported"


def test_a_fix_that_fails_its_test_or_its_build_is_not_run(
    lab: Lab, fixed: dict[str, Any], repository: Repository
) -> None:
    assert lab.step("verify", {}, **{**fixed, "fix_ref": "commit3"})["outcome"] == "not_verified"
    lab.monkeypatch.setattr(StandIn, "unbuildable", (repository.commits[-1],))
    with pytest.raises(BuildError):
        lab.step("verify", {}, **fixed)
    other = TestRun("", "", "", Result.PASSED, ("x.Another",), "")
    lab.monkeypatch.setattr(gotest, "run", lambda *_: other)
    assert lab.step("verify", {}, **{**fixed, "fix_ref": "commit4"})["outcome"] == "not_verified"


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
    lab.monkeypatch.setattr(light_load, "proposals", lambda control: proposals)

    def run(checkout: Path, ref: str, command: str, *_: Any) -> TestRun:
        result = Result.FAILED if ref == repository.commits[0] else Result.PASSED
        return TestRun(command, ref, ref, result, ("x.T",), "took 2 s\n")

    def investigated(
        shares: Any = (0.4, 0.5), busy: float = 0.5, control: Any = (), **asked: Any
    ) -> bool:
        seen = iter(shares)
        lab.monkeypatch.setattr(light_load, "share_of", lambda *_: next(seen))
        lab.shows = lambda run: {"achieved_rate_ratio": 0.5, "host_cpu_busy": busy}
        lab.control(**dict(control))
        lab.play("investigate", bundle="control", **asked)
        test = {"regression_test": "go test . -run T", "wukongim_checkout": "."}
        test |= {"base": repository.commits[0], "semantics": "Only a lock is taken out."}
        return all(condition.met for condition in verification.eligible(lab.case(), test))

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
def test_a_line_that_stays_at_a_light_load_may_be_changed(
    lab: Lab, eligible: Callable[..., bool], shares: Any, busy: float, outcome: str
) -> None:
    assert eligible(shares, busy) is (outcome == "supported")
    assert lab.case().document.place.outcome == outcome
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
    assert light_load.suspect(verdict, None) == PLACE
    assert (
        light_load.suspect({**verdict, "hard_stops": [{"id": stop, "text": "No."}]}, "send") is None
    )
    with pytest.raises(UsageError, match="function"):
        light_load.suspect({**verdict, "code_locations": [{**PLACE, "is_cause": False}]}, "send")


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
    assert lab.play("verify", **repository.asked(case=lab.case().id))["outcome"] == outcome
    assert "send.go:488" in finding.section_of(lab.case())
