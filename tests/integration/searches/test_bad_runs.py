"""No search passes on a bad run or on an old answer. Every search goes through every kind."""

from __future__ import annotations

import json
from collections.abc import Callable
from contextlib import suppress
from dataclasses import replace
from typing import Any, ClassVar

import msgspec
import pytest
from tests.support import capacitylab, growthlab
from tests.support.experimentlab import Lab
from tests.support.experimentlab import lab as lab
from tests.support.processfakes import binaries as binaries
from tests.support.searchfakes import COSTS, EXPECT, Repository, load
from tests.support.verdictfakes import verdict_with

from wktriage import searches
from wktriage.bundle.bundle import Bundle
from wktriage.case import eligibility, gotest
from wktriage.case.document import Answer, Subject
from wktriage.case.gotest import Result, TestRun
from wktriage.case.store import Case
from wktriage.core.commands import SEARCHES
from wktriage.core.errors import UsageError
from wktriage.diagnosis.document import Verdict
from wktriage.diagnosis.scaling import window
from wktriage.report.cases import case_page
from wktriage.request import scenarios
from wktriage.trials import changes, search, validity
from wktriage.trials.decisions import noise
from wktriage.trials.decisions.sequential import Variance
from wktriage.trials.engine import Plan

GAP = {"signal": None, "check": "deliveries", "due": True, "what": "deliveries", "why": "Lost."}
BAD: dict[str, dict[str, Any]] = {
    "errors": {"signals": {"send_errors": {"value": 1300}}},
    "crash": {"signals": {"node_exited": {"value": None, "nodes": {"wk-node2": True}}}},
    "lost_deliveries": {"signals": {"deliveries_lost_ratio": {"value": 0.01}}},
    "missing_evidence": {"unknown": [GAP]},
}
"""What a bad run adds to its verdict. All else in it stays as good as the search could wish."""

Setup = Callable[[Lab, pytest.FixtureRequest], tuple[Lab, dict[str, Any]]]


def _commits(**asked: Any) -> Setup:
    """Three commits that cost the same, but for the last if the search looks for a bad one."""

    def setup(lab: Lab, _: pytest.FixtureRequest) -> tuple[Lab, dict[str, Any]]:
        repository = Repository(lab.root / "repository", 2)
        bad = repository.commits[-1] if "bad" in asked else None
        lab.shows = lambda run: dict.fromkeys(COSTS, 2.0 if run["code"] == bad else 1.0)
        return lab, repository.asked(**asked)

    return setup


def _experiment(lab: Lab, _: object) -> tuple[Lab, dict[str, Any]]:
    lab.control()
    return lab, {"control": "control", "proposal": "1"}


def _investigate(lab: Lab, _: object) -> tuple[Lab, dict[str, Any]]:
    return lab, load(concurrency=64)


def _verify_fix(lab: Lab, _: object) -> tuple[Lab, dict[str, Any]]:
    repository = Repository(lab.root / "repository", 2)
    base = repository.commits[0]
    lab.control()
    lab.step("experiment", {}, control="control", proposal="1")

    def test(_: object, ref: str, command: str, *__: object) -> TestRun:
        result = Result.FAILED if ref == base else Result.PASSED
        return TestRun(command, ref, ref, result, ("x.T",), "9, wanted 8")

    lab.monkeypatch.setattr(gotest, "run", test)
    asked = {"regression_test": "go test . -run T", "wukongim_checkout": ".", "base": base}
    eligibility.eligible(lab.case(), asked)
    lab.shows = lambda run: {"achieved_rate_ratio": 0.5 if run["code"] == base else 0.97}
    return lab, repository.asked(case=lab.case().id, fix_ref="main", expect=EXPECT)


def _scale(lab: Lab, _: object) -> tuple[Lab, dict[str, Any]]:
    lab.monkeypatch.setattr(window, "UNITS", {})
    growthlab.Cluster(lab)
    return lab, {"along": "members"}


def _capacity(lab: Lab, request: pytest.FixtureRequest) -> tuple[Lab, dict[str, Any]]:
    return capacitylab.cluster_in(lab), {**request.getfixturevalue("binaries"), "max_rate": 100}


PASSING: dict[str, Setup] = {
    "bisect": _commits(good="commit0", bad="commit1"),
    "capacity": _capacity,
    "experiment": _experiment,
    "history": _commits(refs="commit0,commit1"),
    "investigate": _investigate,
    "regress": _commits(base="commit0", head="commit1"),
    "scale": _scale,
    "verify-fix": _verify_fix,
}
"""How a search that needs options, or a special cluster, gets to exit code 0."""


def prepared(name: str, lab: Lab, request: pytest.FixtureRequest) -> tuple[Lab, dict[str, Any]]:
    """Return the lab and the options with which a search passes."""
    known = dict.fromkeys(COSTS, Variance(1e-6, noise.TRUSTED_DEGREES))
    lab.monkeypatch.setattr(noise.Memory, "recall", lambda _: known)
    lab.monkeypatch.setattr(case_page, "write", lambda case: case.directory)
    lab.monkeypatch.setattr(changes, "publish", lambda *given: given[4])
    return PASSING.get(name, lambda *_: (lab, {}))(lab, request)


def ending(
    name: str, lab: Lab, request: pytest.FixtureRequest, bad: Callable[[int], dict[str, Any]]
) -> tuple[dict[str, Any], list[str]]:
    """Play a search; return its ending and its bad runs. ``bad`` gets a run's number from 1."""
    lab, asked = prepared(name, lab, request)
    analyze = lab.analyze

    def spoiled(bundle: Bundle) -> Verdict:
        verdict: Any = analyze(bundle)
        ran = [run["bundle_id"] for run in lab.ran]
        parts = bad(ran.index(bundle.bundle_id) + 1) if bundle.bundle_id in ran else {}
        both = {k: verdict[k] | v if isinstance(v, dict) else v for k, v in parts.items()}
        return verdict_with(**{**verdict, **both}) if parts else verdict

    lab.monkeypatch.setattr(lab, "analyze", spoiled)
    ended = lab.play(name, **asked)["ending"]
    return ended, [run["bundle_id"] for n, run in enumerate(lab.ran, 1) if bad(n)]


@pytest.mark.parametrize("kind", BAD)
@pytest.mark.parametrize("name", SEARCHES)
def test_bad_runs_never_pass_and_are_named(
    name: str, kind: str, lab: Lab, request: pytest.FixtureRequest
) -> None:
    ended, bad = ending(name, lab, request, lambda _: BAD[kind])
    assert ended["exit_code"] != 0
    assert any(run in json.dumps(ended["answer"]) for run in bad)


@pytest.mark.parametrize("name", sorted(set(SEARCHES) - {"investigate"}))
def test_one_crash_among_good_runs_is_named(
    name: str, lab: Lab, request: pytest.FixtureRequest
) -> None:
    ended, (bad,) = ending(name, lab, request, lambda n: BAD["crash"] if n == 2 else {})
    assert bad in json.dumps(ended["answer"])


def _other_host(lab: Lab, patch: pytest.MonkeyPatch) -> None:
    hosts = (replace(lab.bench.hosts[0], address="192.0.2.1"),)
    patch.setattr(lab, "bench", replace(lab.bench, hosts=hosts))


def _other_driver(lab: Lab, patch: pytest.MonkeyPatch) -> None:
    other = "compose" if lab.bench.driver == "processes" else "processes"
    patch.setattr(lab, "bench", replace(lab.bench, driver=other))


def _other_scenario(_: Lab, patch: pytest.MonkeyPatch) -> None:
    load = scenarios.load
    patch.setattr(scenarios, "load", lambda name: msgspec.structs.replace(load(name), duration=77))


@pytest.mark.parametrize("name", SEARCHES)
def test_good_runs_pass_and_their_answer_only_counts_for_the_same_inputs(
    name: str, lab: Lab, request: pytest.FixtureRequest
) -> None:
    lab, asked = prepared(name, lab, request)
    ended = lab.play(name, **asked)["ending"]
    assert ended["exit_code"] == 0, f"PASSING must say how {name} gets there: {ended['message']}"
    named = {**asked, "case": ended["answer"]["case"]}
    assert "ending" in lab.step(name, {}, **named), "the same inputs need no run"
    finished = lab.case()
    for change in (_other_host, _other_driver, _other_scenario):
        for again in (named, asked):
            with pytest.MonkeyPatch.context() as patch, suppress(UsageError):
                change(lab, patch)
                assert "ending" not in lab.step(name, {}, **again), change.__name__
            finished.save()  # as it was before that step


def test_an_experiment_is_only_extended_with_the_same_inputs(lab: Lab) -> None:
    lab.control()
    lab.step("experiment", {}, control="control", proposal="1")
    assert lab.step("experiment", {}, extend=lab.case().id)["run"]
    _other_host(lab, lab.monkeypatch)
    with pytest.raises(UsageError):
        lab.step("experiment", {}, extend=lab.case().id)


class Careless(search.Search[search.Options]):
    """A new search that never looks at its run."""

    OPTIONS = search.Options
    EXIT_CODES: ClassVar = {"fine": 0}

    def begin(self, *, dry: bool) -> Case | None:
        return Case.create(self.options.cases, "Is it fine?", Subject("careless"))

    def step(self, case: Case) -> Plan | Answer:
        run = Plan.single("one", "a run", load(concurrency=64))
        return Answer("fine", "It is.") if case.document.trials else run


@pytest.mark.parametrize("kind", [None, *BAD])
def test_the_engine_guards_a_search_that_does_not_look(
    kind: str | None, lab: Lab, request: pytest.FixtureRequest
) -> None:
    lab.monkeypatch.setattr(searches, "named", lambda _: Careless)
    ended, _ = ending("careless", lab, request, lambda _: BAD.get(kind or "", {}))
    assert ended["answer"]["outcome"] == (validity.UNUSABLE if kind else "fine")
    assert ended["exit_code"] == (4 if kind else 0)


def test_a_build_that_delivers_less_is_worse_although_no_run_shows_a_loss(lab: Lab) -> None:
    repository = Repository(lab.root / "repository", 2)
    base, head = repository.commits[0], repository.commits[-1]
    lab.shows = lambda run: {
        **dict.fromkeys(COSTS, 1.0),
        "deliveries_per_message": 4.5 if run["code"] == head else 5.0,
    }
    assert lab.play("regress", **repository.asked(base=base, head=head))["outcome"] == "worse"
