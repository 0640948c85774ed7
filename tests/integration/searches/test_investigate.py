"""An investigation: from a failure to its cause, by one experiment after another."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from typing import Any

import pytest
from tests.support.experimentlab import WORKLOAD, Lab
from tests.support.experimentlab import lab as lab
from tests.support.searchfakes import (
    load,
    proposal,
)
from tests.support.searchfakes import proposals as proposals
from tests.support.searchfakes import repository as repository

from wktriage.core.errors import UsageError
from wktriage.run import index
from wktriage.searches import investigate
from wktriage.trials.proposals import Part, Proposal

FLUSH = "WK_CLUSTER_COMMIT_COORDINATOR_FLUSH_WINDOW"


AWAY = proposal("shipped_setting", 0.1, "config", knob=FLUSH, **{"from": "400ms", "to": "not set"})


def story(lab: Lab) -> list[str]:
    """What was run, and what was changed in experiments."""
    case = lab.case()
    runs = [trial.title for trial in case.document.steps]
    return runs + [str(each.registration.variable) for each in case.experiments]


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
    needed = index.plan_prune(lab.root / "runs", lab.root / "cases", keep=0).needed
    assert len(needed) == len(lab.ran)


@pytest.mark.usefixtures("proposals")
def test_nothing_is_changed_that_may_not_be(lab: Lab) -> None:
    lab.shows = blames("gateway_workers")
    ended = lab.play("investigate", **load(budget="5h"))
    assert (ended["outcome"], ended["ending"]["exit_code"]) == ("nothing_left", 3)
    assert "gateway_workers" not in str(story(lab))
    shown = str(ended["outcome_lines"])
    assert "--may-change settings,workload,configuration" in shown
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
    assert control == lab.case().document.steps[3].runs[0].bundle.bundle_id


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
        ({"may_change": "code"}, "may_change"),
        ({"may_change": "worklod"}, "did you mean 'workload'"),
        ({"budget": "soon"}, "a time such as 45m"),
    ],
)
@pytest.mark.usefixtures("proposals")
def test_what_cannot_be_used_is_one_error(lab: Lab, given: dict[str, Any], says: str) -> None:
    with pytest.raises(UsageError, match=says):
        lab.play("investigate", **load(**given))


@pytest.mark.usefixtures("proposals")
def test_trials_are_found_again_whatever_their_titles_say(lab: Lab) -> None:
    lab.play("investigate", most=4, **load(budget="5h"))
    case = lab.case()
    for trial in case.document.trials:
        case.amend(trial, title="the same run again")
    assert lab.play("investigate", **load(budget="5h"))["outcome"] == "isolated"
    assert len(lab.ran) == 2 + 8 + 1
