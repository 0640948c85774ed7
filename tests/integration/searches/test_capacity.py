"""The capacity search, with the real steps, on a cluster that is a function of the rate."""

from __future__ import annotations

import random
from collections.abc import Mapping
from dataclasses import replace
from typing import Any

import pytest
from tests.support import experimentlab
from tests.support.capacitylab import LOAD, Cluster, Passes, cluster_in, step, stepped
from tests.support.experimentlab import lab as lab
from tests.support.processfakes import binaries as binaries
from tests.support.snapshots import assert_answer_snapshot

from wktriage.case.capacity import Capacity, RatePoint
from wktriage.core.errors import UsageError
from wktriage.request import workload


def plan(most: float = 1e5, *, confirm: bool = False) -> dict[str, Any]:
    return {"max_rate": most, "p99": 0.2, "confirm": confirm}


def searched(in_steps: Passes, clean: Passes, most: float = 1e5) -> Capacity:
    first = stepped(in_steps, 100, plan(most))
    second = stepped(clean, first["offered_rate"], plan(most, confirm=True))
    points = (
        RatePoint(each["offered_rate"], each["passed"], load is second, counts=each["counts"])
        for load in (first, second)
        for each in load["steps"]
    )
    return Capacity(0.2, most, tuple(points))


@pytest.mark.parametrize("limit", [13, 60, 100, 230, 999, 40_000])
def test_a_sharp_limit_is_bracketed_closely(limit: float) -> None:
    found = searched(lambda rate: rate <= limit, lambda rate: rate <= limit)
    assert found.lower
    assert found.upper
    assert found.lower.rate <= limit < found.upper.rate <= 1.25 * found.lower.rate
    assert sum(point.clean for point in found.points) <= 3


@pytest.mark.parametrize(("p99", "limit"), [(0.21, 200), (20, 141)])
def test_the_ends_keep_away_from_where_the_latencies_put_the_limit(p99: float, limit: int) -> None:
    lower = LOAD.window_rate([step(141, 0.15), step(200, p99)], plan())
    assert 1.05 * lower < limit < LOAD.BRACKET_RATIO * lower / 1.05


@pytest.mark.parametrize(("in_steps", "clean"), [(282, 400), (283, 200), (400, 150), (140, 400)])
def test_where_clean_runs_contradict_the_steps_the_bracket_covers_both(
    in_steps: float, clean: float
) -> None:
    found = searched(lambda rate: rate <= in_steps, lambda rate: rate <= clean)
    assert found.lower
    assert found.upper
    assert found.contradiction
    assert found.lower.rate <= min(in_steps, clean)
    assert max(in_steps, clean) < found.upper.rate


@pytest.mark.parametrize("seed", range(40))
def test_noise_never_leads_beyond_the_maximum_or_to_a_contradicted_end(seed: int) -> None:
    dice = random.Random(seed)

    def passes(rate: float) -> bool:
        return rate <= 250 * dice.lognormvariate(0, 0.3)

    found = searched(passes, passes, most=dice.choice([100, 260, 333]))
    assert max(point.rate for point in found.points) <= found.max_rate
    assert len(found.points) <= 2 * LOAD.MOST_STEPS
    for point in (point for point in found.points if point.counts):
        assert point.passed or found.lower is None or point.rate > found.lower.rate
        assert not point.passed or found.upper is None or point.rate < found.upper.rate


def test_failures_of_a_cluster_that_an_overload_broke_do_not_count() -> None:
    tried: list[float] = []

    def passes(rate: float) -> bool:
        tried.append(rate)
        return max(tried) <= 350

    found = searched(passes, lambda rate: rate <= 350)
    assert tried[-1] == 100, "the first rate again"
    assert found.lower
    assert found.upper
    assert found.lower.rate <= 350 < found.upper.rate <= 1.25 * found.lower.rate


@pytest.mark.parametrize(
    "flaw",
    [
        {"sent": 700, "unsent": 100},
        {"send_errors": 1},
        {"recv_errors": 1},
        {"drained": False},
        {"sendack": None},
    ],
)
def test_a_fast_step_fails_by_any_other_criterion(flaw: dict[str, Any]) -> None:
    assert step(100, 0.05)["passed"]
    assert not step(100, 0.05, **flaw)["passed"]


@pytest.mark.parametrize("flaw", [{"drained": False}, {"lost": ["wk-sim2"]}])
def test_no_step_follows_a_backlog_or_a_lost_worker(flaw: dict[str, Any]) -> None:
    assert LOAD.next_rate([step(100, 0.05), step(200, 0.05, **flaw)], 100, plan()) is None


def test_a_rate_whose_latency_nears_the_limit_is_not_doubled() -> None:
    assert LOAD.next_rate([step(100, 0.05), step(200, 0.12)], 100, plan()) == 283


def test_a_first_failure_by_a_single_stall_is_repeated_once() -> None:
    stalled = step(100, 0.9, p50=0.01)
    assert LOAD.next_rate([stalled], 100, plan()) == 100
    assert LOAD.next_rate([stalled, step(100, 0.05)], 100, plan()) == 200
    assert LOAD.next_rate([stalled, stalled], 100, plan()) == 50


@pytest.fixture
def cluster(lab: experimentlab.Lab) -> Cluster:
    return cluster_in(lab)


def answer(cluster: Cluster, binaries: dict[str, str], **asked: Any) -> dict[str, Any]:
    ending = cluster.play("capacity", **binaries, **asked)["ending"]
    return {"exit_code": ending["exit_code"], **ending["answer"]}


def test_the_answer_has_both_ends_the_failing_verdict_and_a_page(
    cluster: Cluster, binaries: dict[str, str]
) -> None:
    found = answer(cluster, binaries)
    assert (found["passed_rate"], found["failed_rate"], found["exit_code"]) == (214, 265, 0)
    assert (found["verdict"]["category"], found["recovered"]) == ("local_capacity", True)
    assert_answer_snapshot("capacity", cluster.case())
    own = ("rate", "bundle_id", "duration", "steps_confirm")
    runs = [{k: v for k, v in values.items() if k not in own} for values in cluster.ran]
    assert runs == [runs[0]] * 2, "two clusters, and only the rate differs"
    assert cluster.ran[0]["bundle_id"] in cluster.case().evidence("difference.html").read_text()
    page = (cluster.case().directory / "case.html").read_text()
    assert page.count("<circle") == 2 * len(found["points"])


def test_the_table_has_the_measurements_that_contradict_each_other(
    cluster: Cluster, binaries: dict[str, str]
) -> None:
    run = cluster.run

    def faster_than_the_last(values: Mapping[str, Any]) -> None:
        cluster.limit = 400 if cluster.ran else 140
        run(values)

    cluster.monkeypatch.setattr(cluster, "run", faster_than_the_last)
    answer(cluster, binaries)
    assert_answer_snapshot("capacity-wide", cluster.case())


def test_an_upper_end_that_passes_when_it_is_profiled_moves_up(
    cluster: Cluster, binaries: dict[str, str]
) -> None:
    run = cluster.run

    def with_luck(values: Mapping[str, Any]) -> None:
        run(values)
        if values.get("steps_confirm"):
            cluster.verdicts[values["bundle_id"]]["scenario"]["success_criteria"][0]["met"] = True

    cluster.monkeypatch.setattr(cluster, "run", with_luck)
    found = answer(cluster, binaries)
    assert (found["passed_rate"], found["failed_rate"], len(cluster.ran)) == (214, 283, 3)
    assert found["verdict"]["bundle"] == cluster.ran[-1]["bundle_id"]


@pytest.mark.parametrize(
    ("errors_from", "max_rate", "bracket", "code"),
    [(400, 400, (200, 400), 0), (0, 400, (None, 100), 3), (0, 1e5, (None, 200), 3)],
)
def test_steps_do_not_excuse_the_errors_of_a_whole_window(
    cluster: Cluster,
    binaries: dict[str, str],
    errors_from: int,
    max_rate: float,
    bracket: tuple[int | None, int],
    code: int,
) -> None:
    cluster.limit, cluster.errors_from = 500, errors_from
    found = answer(cluster, binaries, max_rate=max_rate)
    assert ((found["passed_rate"], found["failed_rate"]), found["exit_code"]) == (bracket, code)


def test_a_cluster_that_stays_slow_has_not_recovered(
    cluster: Cluster, binaries: dict[str, str]
) -> None:
    cluster.recovers = False
    assert answer(cluster, binaries)["recovered"] is False


def test_the_bracket_is_open_if_the_load_generator_gives_first(
    cluster: Cluster, binaries: dict[str, str]
) -> None:
    cluster.beyond = "client_bottleneck"
    found = answer(cluster, binaries)
    assert (found["passed_rate"], found["failed_rate"], found["exit_code"]) == (214, None, 4)


def test_neither_a_run_nor_its_warm_up_exceeds_the_maximum(
    cluster: Cluster, binaries: dict[str, str]
) -> None:
    found = answer(cluster, binaries, max_rate=33)
    assert (found["passed_rate"], found["failed_rate"], found["exit_code"]) == (33, None, 0)
    for load in (cluster.bench.check(values).workload for values in cluster.ran):
        assert max(workload.offered(load), 400 / int(load["warmup"][:-1])) <= 33


def test_a_cluster_that_carries_nothing_fails(cluster: Cluster, binaries: dict[str, str]) -> None:
    cluster.limit = 0
    found = answer(cluster, binaries)
    assert (found["passed_rate"], found["failed_rate"], found["exit_code"]) == (None, 12.5, 3)


def test_a_run_without_evidence_is_no_end_of_the_bracket_and_is_repeated(
    cluster: Cluster, binaries: dict[str, str]
) -> None:
    cluster.beyond = "insufficient_evidence"
    found = answer(cluster, binaries)
    assert (found["failed_rate"], found["exit_code"]) == (None, 4)
    cluster.beyond, before = "local_capacity", len(cluster.ran)
    assert answer(cluster, binaries, case=found["case"])["failed_rate"] == 265
    assert len(cluster.ran) == before + 1


@pytest.mark.parametrize(
    ("driver", "asked", "says"),
    [
        ("attach", {}, "cluster that it starts itself"),
        ("processes", {"scenario": "smoke-default"}, "not measure latency at the clients"),
        ("processes", {"p99": "200"}, "such as 200ms"),
        ("processes", {"max_rate": 100, "users": 5000}, "baseline"),
    ],
)
def test_refusals_come_before_any_run(
    driver: str, asked: dict[str, Any], says: str, cluster: Cluster, binaries: dict[str, str]
) -> None:
    cluster.bench = replace(cluster.bench, driver=driver)
    with pytest.raises(UsageError, match=says):
        answer(cluster, binaries, **asked)
    assert not cluster.ran
    assert not (cluster.root / "cases").exists()
