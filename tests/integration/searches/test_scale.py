"""From runs at several sizes to findings, their test at another size, and a verified fix."""

from __future__ import annotations

import json
from collections.abc import Mapping
from typing import Any

import msgspec
import pytest
from tests.support.citations import verify_citation
from tests.support.experimentlab import Lab
from tests.support.experimentlab import lab as lab
from tests.support.growthlab import LOOP_LINE, Cluster, Load, Server
from tests.support.searchfakes import Repository
from tests.support.searchfakes import repository as repository
from tests.support.snapshots import assert_answer_snapshot

from wktriage.bundle.bundle import Bundle
from wktriage.case import eligibility, gotest
from wktriage.case.gotest import Result, TestRun
from wktriage.case.registration import TamperedError
from wktriage.core.errors import UsageError
from wktriage.core.model import Citation
from wktriage.diagnosis import scaling
from wktriage.diagnosis.scaling import window
from wktriage.diagnosis.scaling.document import Fit
from wktriage.report.cases import finding
from wktriage.request import workload
from wktriage.request.dimensions import DIMENSIONS
from wktriage.trials.designs import sizes
from wktriage.verdict.wording import growth

Work = Mapping[str, tuple[float, ...]]


def closing_scans_all(load: Load) -> Work:
    square = load.users**2 / 2
    return {"gateway.close": (load.users, square), "gateway.sameID": (square, 0)}


def scans_every_second(load: Load) -> Work:
    return {"presence.expire": (load.seconds, load.seconds * load.users)}


@pytest.fixture
def cluster(lab: Lab) -> Cluster:
    """Return a cluster without profiles, of which only counts and counters are fitted."""
    counters = {kind: window.UNITS[kind] for kind in ("calls", "commits")}
    lab.monkeypatch.setattr(window, "UNITS", counters)
    return Cluster(lab)


def answer_of(lab: Lab, program: str = "scale", **asked: Any) -> dict[str, Any]:
    """Return what --json prints, with the exit code."""
    ending = lab.play(program, **asked)["ending"]
    return {**json.loads(json.dumps(ending["answer"])), "exit_code": ending["exit_code"]}


def names(answer: Mapping[str, Any]) -> list[str]:
    return [each["function"].rpartition("/")[2] for each in answer["findings"]]


@pytest.mark.parametrize("along", DIMENSIONS)
def test_work_that_should_grow_is_no_finding(lab: Lab, cluster: Cluster, along: str) -> None:
    answer = answer_of(lab, along=along)
    assert (answer["outcome"], answer["findings"], answer["exit_code"]) == ("as_expected", [], 0)
    rates = {round(workload.offered({"person_channels": 0, **run}), 3) for run in lab.ran}
    assert len(rates) == 1


@pytest.mark.parametrize(
    ("along", "defects", "exponent", "expected"),
    [
        ("users", closing_scans_all, 2, 1),
        ("users", scans_every_second, 1, 0),
        ("users", lambda n: {"a.everyScrape": (n.seconds / 5, n.seconds / 5 * n.users)}, 1, 0),
        ("users", lambda n: {"a.eachMessage": (n.messages, n.messages * n.users)}, 1, 0),
        ("channels", lambda n: {"a.timerOfChannel": (n.channels * n.seconds, 0)}, 1, 0),
        ("channels", lambda n: {"a.create": (n.channels, n.channels**2)}, 2, 1),
        ("members", lambda n: {"a.dedupe": (n.messages, n.messages * n.members**2)}, 2, 1),
        ("history", lambda n: {"a.copyReceipts": (n.messages, n.messages**2)}, 2, 1),
    ],
)
def test_a_growing_cost_is_named_with_its_exponent(
    lab: Lab, cluster: Cluster, along: str, defects: Server, exponent: int, expected: int
) -> None:
    cluster.defects = defects
    answer = answer_of(lab, along=along)
    (found,) = answer["findings"]
    assert names(answer) == [next(iter(defects(Load(1, 1, 1, 1, 1, None))))]
    assert found["exponent"] == pytest.approx(exponent, abs=0.15)
    assert (found["expected_exponent"], answer["exit_code"]) == (expected, 0)


def test_a_helper_counts_for_the_loop_that_calls_it_and_the_counts_are_cited(
    lab: Lab, cluster: Cluster
) -> None:
    cluster.defects = lambda load: {**scans_every_second(load), **closing_scans_all(load)}
    answer = answer_of(lab, fail_on="findings", at=40_000)
    assert (names(answer), answer["exit_code"]) == (["gateway.close", "presence.expire"], 3)
    assert_answer_snapshot("scale", lab.case())
    first = answer["findings"][0]
    assert (first["file"], first["line"]) == ("pkg/gateway/close.go", LOOP_LINE)
    assert [name.rpartition(".")[2] for name in first["helpers"]] == ["sameID"]
    assert answer["extrapolated"]["values"][0] == pytest.approx(100 * first["values"][-1])
    for cited in first["citations"]:
        bundle = Bundle.open(lab.root / "runs" / cited.pop("bundle"))
        assert verify_citation(bundle, Citation(**cited)) is None
    assert sum(cited["value"] for cited in first["citations"]) == sum(first["values"])


def test_the_short_run_is_not_listed_as_lacking_evidence(lab: Lab, cluster: Cluster) -> None:
    short = {"category": "insufficient_evidence", "window_seconds": 5}
    short |= {"collector_window_valid": True, "sendack_errors": 0}
    lab.shows = lambda run: {"achieved_rate_ratio": 1.0, **(short if run["duration"] < 10 else {})}
    ended, case = lab.play("scale"), lab.case()
    assert ended["outcome"] == "as_expected"
    assert case.document.steps[-1].runs[0].category == short["category"]
    page, text = ((case.directory / name).read_text() for name in ("case.html", "case.md"))
    assert "insufficient" not in str([ended["outcome_lines"], page.partition("<body")[2], text])


def test_a_run_that_took_longer_does_not_change_an_exponent(lab: Lab, cluster: Cluster) -> None:
    cluster.defects, cluster.slow_users = scans_every_second, 250
    assert [each["exponent"] for each in answer_of(lab)["findings"]] == [1.0]


def test_channels_that_a_busy_host_creates_late_are_no_work_that_goes_on(
    lab: Lab, cluster: Cluster
) -> None:
    cluster.warmed = 0.7
    cluster.defects = lambda load: {"a.timerOfChannel": (load.channels * load.seconds, 0)}
    assert names(answer_of(lab, along="channels")) == ["a.timerOfChannel"]


def test_a_warm_up_that_missed_most_channels_is_no_all_clear(lab: Lab, cluster: Cluster) -> None:
    cluster.warmed = 0.1
    answer = answer_of(lab, along="channels")
    assert (answer["findings"], answer["exit_code"]) == ([], 4)


def test_collisions_in_a_linear_loop_are_no_square(lab: Lab, cluster: Cluster) -> None:
    def groups_by_slot(load: Load) -> Work:
        recipients = load.messages * load.members
        return {"a.group": (load.messages, recipients, recipients * load.members / 512)}

    cluster.defects = groups_by_slot
    assert names(answer_of(lab, along="members")) == []


@pytest.mark.parametrize(
    "runs",
    [(231_000, 543_000, 5_500_000), (0, 0, 5_500_000), (250, 1000, 5_500_000)],
    ids=["speeds up", "begins late", "jumps"],
)
@pytest.mark.parametrize(("busy", "code"), [(0.5, 3), (0.99, 4), (None, 4)])
def test_a_jump_is_a_finding_if_the_host_had_room_and_else_unknown(
    lab: Lab, cluster: Cluster, runs: tuple[int, ...], busy: float | None, code: int
) -> None:
    by_size = dict(zip(DIMENSIONS["users"].sizes, runs, strict=True))
    cluster.defects = lambda n: {"pool.retry": (n.users, by_size[round(3 * n.users)] / 3)}
    lab.shows = lambda _: {"achieved_rate_ratio": 1.0, "host_cpu_busy": busy}
    answer = answer_of(lab, fail_on="findings")
    assert (names(answer), answer["exit_code"]) == (["pool.retry"] * (code == 3), code)
    assert ("pool.retry" in str(answer["unknown"])) is (code == 4)


@pytest.mark.parametrize(("most", "code"), [(0, 4), (10, 4), (1000, 0)])
def test_groups_whose_members_get_nothing_are_no_all_clear(
    lab: Lab, cluster: Cluster, most: int, code: int
) -> None:
    lab.shows = lambda run: {
        "achieved_rate_ratio": 1.0,
        "deliveries_per_message": min(most, run["group_members"] - 1),
    }
    assert answer_of(lab, along="members")["exit_code"] == code


def test_a_call_for_each_member_is_found_although_its_statements_may_grow(
    lab: Lab, cluster: Cluster
) -> None:
    cluster.calls = lambda load: load.messages * load.members
    cluster.defects = lambda load: {"presence.lookupRoute": (cluster.calls(load), 0)}
    answer = answer_of(lab, along="members")
    assert names(answer) == ["presence.lookupRoute"]
    (found,) = answer["findings"]
    assert (found["kind"], found["exponent"], found["expected_exponent"]) == ("calls", 1.0, 0)


def test_calls_are_not_laid_on_a_function_that_only_ran_as_often(
    lab: Lab, cluster: Cluster
) -> None:
    cluster.calls = lambda load: load.messages * load.members
    cluster.defects = lambda load: {"route.readLength": (cluster.calls(load), 0)}
    (found,) = answer_of(lab, along="members")["findings"]
    assert (found["function"], found["label"]) == ("", "route lookup")


@pytest.mark.parametrize(("seconds", "findings"), [(31, 0), (5, 1)])
def test_a_call_for_each_user_is_only_a_finding_if_it_is_more_than_a_heartbeat(
    lab: Lab, cluster: Cluster, seconds: int, findings: int
) -> None:
    cluster.calls = lambda load: load.users * load.seconds / seconds
    assert len(answer_of(lab)["findings"]) == findings


@pytest.mark.parametrize("mode", [None, "set"])
def test_without_counts_nothing_is_declared_fine(lab: Lab, cluster: Cluster, mode: Any) -> None:
    cluster.defects, cluster.mode = closing_scans_all, mode
    answer = answer_of(lab)
    assert (answer["counted"], answer["exit_code"], len(answer["unknown"])) == (False, 4, 1)


def test_counts_that_lack_many_functions_are_no_all_clear(lab: Lab, cluster: Cluster) -> None:
    some = {f"a.step{number}": (1, 0) for number in range(8)}
    cluster.defects = lambda load: some if load.users < 1000 else {}
    answer = answer_of(lab)
    assert (answer["findings"], answer["exit_code"]) == ([], 4)


def test_without_profiles_nothing_is_declared_fine(lab: Lab) -> None:
    Cluster(lab)
    assert answer_of(lab)["exit_code"] == 4


@pytest.mark.parametrize(
    ("most", "tried", "fitted"),
    [
        (2500, [250, 1000, 4000, 2000, 2000], [250, 1000, 2000]),
        (1500, [250, 1000, 4000, 2000, 125, 1000], [125, 250, 1000]),
        (300, [250, 1000, 500, 125, 62, 250], [62, 125, 250]),
        (100, [250], None),
    ],
)
def test_sizes_that_the_machine_does_not_carry_are_replaced_and_no_all_clear(
    lab: Lab, cluster: Cluster, most: int, tried: list[int], fitted: list[int] | None
) -> None:
    cluster.most_users = most
    answer = answer_of(lab, schedule="in-turn")
    assert [run["users"] for run in lab.ran] == tried
    assert (answer.get("sizes"), answer["exit_code"]) == (fitted, 4)


@pytest.mark.parametrize(
    ("asked", "most", "trials"),
    [
        ({}, 10**9, [[250, 1000], [4000], [4000]]),
        ({}, 600, [[250, 1000], [250], [1000], [500], [125], [500]]),
        ({"sizes": "500,1000,2000"}, 10**9, [[500], [1000], [2000], [2000]]),
        ({"sizes": "500,1000,2000", "schedule": "together"}, 10**9, [[500, 1000], [2000], [2000]]),
    ],
)
def test_small_sizes_run_side_by_side_and_alone_if_that_is_too_much(
    lab: Lab, cluster: Cluster, asked: dict[str, str], most: int, trials: list[list[int]]
) -> None:
    cluster.most_users, cluster.defects = most, closing_scans_all
    answer = answer_of(lab, **asked)
    users = {run["bundle_id"]: run["users"] for run in lab.ran}
    ran = [[users[r.bundle.bundle_id] for r in trial.runs] for trial in lab.case().document.trials]
    assert ran == trials
    assert answer["findings"][0]["exponent"] == pytest.approx(2, abs=0.05)


def test_the_same_command_continues_and_then_starts_anew(lab: Lab, cluster: Cluster) -> None:
    lab.play("scale", most=3)
    first = answer_of(lab)["case"]
    assert len(lab.ran) == 5  # the one that was interrupted is repeated
    assert answer_of(lab, case=first)["case"] == first
    assert len(lab.ran) == 5
    with pytest.raises(UsageError):
        lab.play("scale", case=first, along="members")
    assert answer_of(lab)["case"] != first


def test_a_run_that_differs_in_more_than_its_size_is_refused(lab: Lab, cluster: Cluster) -> None:
    cluster.node_env = {1000: {"GOGC": "50"}}
    with pytest.raises(TamperedError):
        lab.play("scale")


@pytest.mark.parametrize(
    "asked",
    [
        {"along": "cats"},
        {"sizes": "100,1000"},
        {"sizes": "100,150,1000"},
        {"sizes": "1,100,1000"},
        {"sizes": "100,many,1000,4000"},
        {"users": 5},
        {"at": 0},
        {"at": 4000},
        {"along": "history", "schedule": "together"},
    ],
)
def test_a_bad_request_starts_nothing(lab: Lab, cluster: Cluster, asked: dict[str, Any]) -> None:
    with pytest.raises(UsageError):
        lab.play("scale", **asked)
    assert not (lab.root / "cases").exists()


def test_names_in_the_counts_are_not_markup_on_the_page(lab: Lab, cluster: Cluster) -> None:
    cluster.defects = lambda load: {"a.<img src=x>": (load.users, load.users**2)}
    page = (lab.root / "cases" / answer_of(lab)["case"] / "case.html").read_text()
    assert "&lt;img" in page
    assert "<img" not in page


# -- on to the fix ---------------------------------------------------------------------------------


@pytest.fixture
def fitted(lab: Lab, cluster: Cluster, repository: Repository) -> dict[str, Any]:
    """Return the options for a case with one finding, whose regression test fails on the base."""
    cluster.defects, base = closing_scans_all, repository.commits[0]

    def run_test(_checkout: object, ref: str, command: str, *_: object) -> TestRun:
        result = Result.FAILED if ref == base else Result.PASSED
        return TestRun(command, ref, ref, result, ("x.TestClose",), "1000 scans, want 1")

    lab.monkeypatch.setattr(gotest, "run", run_test)
    return repository.asked(case=answer_of(lab, **repository.asked(code=base))["case"])


def eligible(lab: Lab, repository: Repository) -> bool:
    asked = {
        "regression_test": "go test ./x -run T",
        "wukongim_checkout": str(repository.directory),
        "base": repository.commits[0],
        "semantics": "The same sums are kept, only without a scan.",
    }
    return all(condition.met for condition in eligibility.eligible(lab.case(), asked))


def test_the_prediction_is_registered_before_a_size_that_the_fit_has_not_seen(
    lab: Lab, fitted: dict[str, Any], repository: Repository
) -> None:
    assert not eligible(lab, repository)
    assert lab.step("investigate", {}, **fitted)["run"]["users"] == 16_000
    predicted = lab.case().document.growth_test
    assert predicted is not None
    assert answer_of(lab, "investigate", **fitted)["outcome"] == "isolated"
    test = lab.case().document.growth_test
    assert test is not None
    assert msgspec.structs.replace(test, measured=None, outcome=None, why="") == predicted
    assert test.measured == pytest.approx(predicted.predicted, rel=0.01)
    assert eligible(lab, repository)
    assert "close" in finding.section_of(lab.case())


@pytest.mark.parametrize(("most_users", "outcome"), [(10**9, "refuted"), (5000, "inconclusive")])
def test_growth_that_ends_or_was_not_measured_allows_no_code_change(
    lab: Lab,
    cluster: Cluster,
    fitted: dict[str, Any],
    repository: Repository,
    most_users: int,
    outcome: str,
) -> None:
    cluster.defects = lambda load: {"gateway.close": (load.users, load.users * 700)}
    cluster.most_users = most_users
    assert answer_of(lab, "investigate", **fitted)["outcome"] == outcome
    assert not eligible(lab, repository)
    assert answer_of(lab, "verify-fix", **fitted, fix_ref="commit1")["exit_code"] == 3
    assert bool(lab.step("investigate", {}, **fitted)["run"]) is (outcome == "inconclusive")


@pytest.mark.parametrize(
    ("with_fix", "outcome"),
    [
        (lambda n: {"gateway.close": (n.users, 2 * n.users)}, "verified"),
        (lambda n: {}, "verified"),
        (lambda n: {"gateway.close": (n.users, n.users**2 / 10)}, "not_verified"),
        (lambda n: {"gateway.closeNow": (n.users, n.users**2 / 2)}, "not_verified"),
        (
            lambda n: {"gateway.close": (n.users, n.users**2 / 10), "raft.log": (1, 1e11)},
            "not_measured",
        ),
    ],
    ids=["linear", "removed", "only cheaper", "renamed", "now a small share"],
)
def test_a_fix_is_verified_by_its_exponent(
    lab: Lab,
    cluster: Cluster,
    fitted: dict[str, Any],
    repository: Repository,
    with_fix: Server,
    outcome: str,
) -> None:
    lab.play("investigate", **fitted)
    assert eligible(lab, repository)
    cluster.defects, before = with_fix, len(lab.ran)
    assert answer_of(lab, "verify-fix", **fitted, fix_ref="commit1")["outcome"] == outcome
    scenarios = [run["scenario"] for run in lab.ran[before:]]
    assert scenarios == ["custom"] * 4 + [*eligibility.ALWAYS] * (outcome == "verified")
    assert {run["code"] for run in lab.ran[before:]} == {repository.commits[1]}


@pytest.mark.parametrize(
    ("trouble", "outcome"), [("not measured", "not_measured"), ("now a helper", "not_verified")]
)
def test_a_fix_is_not_verified_because_its_finding_is_no_longer_listed(
    lab: Lab,
    fitted: dict[str, Any],
    repository: Repository,
    monkeypatch: pytest.MonkeyPatch,
    trouble: str,
    outcome: str,
) -> None:
    lab.play("investigate", **fitted)
    assert eligible(lab, repository)
    fit = growth.fit

    def unlisted(runs: Any) -> Fit:
        found = fit(runs)
        first = found.findings[0]
        caller = msgspec.structs.replace(
            first, function="caller", helpers=(first.function,), share=0.0
        )
        findings = (caller,) if trouble == "now a helper" else ()
        return msgspec.structs.replace(found, findings=findings)

    monkeypatch.setattr(growth, "fit", unlisted)
    if trouble == "not measured":
        monkeypatch.setattr(scaling, "value_of", lambda *_, **__: None)
    assert answer_of(lab, "verify-fix", **fitted, fix_ref="commit1")["outcome"] == outcome


def test_calls_that_the_fit_of_a_fix_misses_must_have_become_fewer(
    lab: Lab, cluster: Cluster
) -> None:
    cluster.calls = lambda load: load.messages * load.members
    answer_of(lab, along="members")
    growth = lab.case().document.growth
    assert growth is not None
    (cost,) = growth.fit.findings
    nothing_found = msgspec.structs.replace(growth.fit, findings=())
    assert sizes.still_grows(growth, cost, nothing_found, 0.9 * cost.values[-1])
    assert not sizes.still_grows(growth, cost, nothing_found, cost.values[0])


def test_a_fix_whose_build_has_no_counters_is_not_verified(
    lab: Lab, cluster: Cluster, fitted: dict[str, Any], repository: Repository
) -> None:
    lab.play("investigate", **fitted)
    eligible(lab, repository)
    cluster.mode = None
    assert answer_of(lab, "verify-fix", **fitted, fix_ref="commit1")["outcome"] == "not_measured"
