"""The capacity search, with the real steps, on a cluster that is a function of the rate."""

from __future__ import annotations

import json
import random
from collections.abc import Callable, Mapping
from dataclasses import dataclass, field, replace
from typing import Any

import pytest
from tests.support import experimentlab
from tests.support.experimentlab import lab as lab
from tests.support.processfakes import binaries as binaries
from tests.support.processfakes import here
from tests.support.verdictfakes import verdict_with

from wktriage.bundle import manifest
from wktriage.bundle.bundle import Bundle
from wktriage.case.capacity import MOST_RUNS, Capacity, Point
from wktriage.core.errors import UsageError
from wktriage.diagnosis.document import Verdict
from wktriage.request import workload
from wktriage.run.bench import Bench
from wktriage.searches import capacity
from wktriage.stack import host_code

LOAD = host_code._load("wk_load")
Passes = Callable[[float], bool]


def step(rate: float, p99: float, p50: float = 0.1, **changes: Any) -> dict[str, Any]:
    """Return a step as the load host judges it, under a limit of 200 ms."""
    measured = {
        "offered_rate": rate,
        "seconds": 8,
        "sent": 8 * rate,
        "unsent": 0,
        "drained": True,
        "lost": [],
    }
    measured |= {
        "send_errors": 0,
        "recv_errors": 0,
        "sendack": {"mean": p50, "p50": p50, "p99": p99},
    }
    return dict(LOAD.judged(measured | changes, 0.2))


def stepped(passes: Passes, first: float, most: float) -> list[dict[str, Any]]:
    steps: list[dict[str, Any]] = []
    while (rate := LOAD.next_rate(steps, first, most)) is not None:
        steps.append(step(rate, 0.15 if passes(rate) else 0.5))
    return steps


def searched(in_steps: Passes, clean: Passes, most: float = 1e5) -> Capacity:
    steps = (Point(s["offered_rate"], s["passed"]) for s in stepped(in_steps, 100, most))
    found = Capacity(0.2, most, tuple(steps))
    while (rate := found.next_rate()) is not None:
        found = Capacity(0.2, most, (*found.points, Point(rate, clean(rate), clean=True)))
    return found


@pytest.mark.parametrize("limit", [13, 60, 100, 230, 999, 40_000])
def test_a_sharp_limit_is_bracketed_closely_with_two_clean_runs(limit: float) -> None:
    found = searched(lambda rate: rate <= limit, lambda rate: rate <= limit)
    assert found.lower
    assert found.upper
    assert found.lower.rate <= limit < found.upper.rate <= 1.25 * found.lower.rate
    assert sum(point.clean for point in found.points) == 2


@pytest.mark.parametrize(("in_steps", "clean"), [(230, 300), (300, 230), (500, 150), (100, 400)])
def test_where_clean_runs_contradict_the_steps_the_bracket_covers_both(
    in_steps: float, clean: float
) -> None:
    found = searched(lambda rate: rate <= in_steps, lambda rate: rate <= clean)
    assert found.lower
    assert found.upper
    assert found.contradictory
    assert found.lower.rate <= min(in_steps, clean)
    assert max(in_steps, clean) < found.upper.rate


@pytest.mark.parametrize("seed", range(40))
def test_noise_never_leads_beyond_the_maximum_or_to_a_contradicted_end(seed: int) -> None:
    dice = random.Random(seed)

    def passes(rate: float) -> bool:
        return rate <= 250 * dice.lognormvariate(0, 0.3)

    found = searched(passes, passes, most=dice.choice([100, 260, 333]))
    assert max(point.rate for point in found.points) <= found.max_rate
    assert sum(point.clean for point in found.points) <= MOST_RUNS
    for point in found.points:
        assert point.passed or found.lower is None or point.rate > found.lower.rate
        assert not point.passed or found.upper is None or point.rate < found.upper.rate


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
    assert LOAD.next_rate([step(100, 0.05), step(200, 0.05, **flaw)], 100, 1e5) is None


def test_a_first_failure_by_a_single_stall_is_repeated_once() -> None:
    stalled = step(100, 0.9, p50=0.01)
    assert LOAD.next_rate([stalled], 100, 1e5) == 100
    assert LOAD.next_rate([stalled, step(100, 0.05)], 100, 1e5) == 200
    assert LOAD.next_rate([stalled, stalled], 100, 1e5) == 50


@dataclass
class Cluster(experimentlab.Lab):
    """Runs pass up to ``limit`` messages/s, and are of the category ``beyond`` above it."""

    limit: float = 230
    beyond: str = "local_capacity"
    recovers: bool = True
    verdicts: dict[str, Verdict] = field(default_factory=dict)

    def judge(self, bundle: Bundle, _: Bundle | None = None) -> Verdict:
        return self.verdicts[bundle.bundle_id]

    def run(self, values: Mapping[str, Any]) -> None:
        request, name = self.bench.check(values), values["bundle_id"]
        rate = workload.offered(request.workload)
        self.ran.append(values)
        inputs = {**self.inputs, "workload": request.workload}
        root = experimentlab.bundle(self.root / "runs", name, inputs).root
        met = rate <= self.limit
        if request.load and request.load.steps:
            steps = stepped(lambda r: r <= self.limit, round(rate, 4), request.load.steps.max_rate)
            (root / "load.json").write_text(json.dumps({"steps": steps}))
            manifest.reseal(root)
            met = met and self.recovers
        shown = {"offered_rate": rate, "sent_rate": rate, "client_latency_p99": 0.1}
        shown["workers_lost"] = "none"
        criterion = {"signal": "client_latency_p99", "title": "p99", "limit": "-", "value": "-"}
        self.verdicts[name] = verdict_with(
            bundle=name,
            category="healthy" if met else self.beyond,
            signals={signal: {"value": value} for signal, value in shown.items()},
            next_experiment={"action": "Reduce the load."},
        )
        self.verdicts[name]["scenario"]["success_criteria"] = [{**criterion, "met": met}]


@pytest.fixture
def cluster(lab: experimentlab.Lab, binaries: dict[str, str]) -> Cluster:
    real = Bench("processes", True, lab.root, tuple(here()))
    cluster = Cluster(lab.root, real, lab.monkeypatch)
    lab.monkeypatch.setattr(capacity, "judge", cluster.judge)
    lab.monkeypatch.setattr(capacity, "cached_verdict", lambda path: cluster.verdicts[path.name])
    lab.monkeypatch.setattr(capacity.page, "render", lambda *_, healthy: f"beside {healthy}")
    return cluster


def answer(cluster: Cluster, binaries: dict[str, str], **asked: Any) -> dict[str, Any]:
    ending = cluster.play("capacity", **binaries, **asked)["ending"]
    return {"exit_code": ending["exit_code"], **ending["answer"]}


def test_the_answer_has_both_ends_the_failing_verdict_and_a_page(
    cluster: Cluster, binaries: dict[str, str]
) -> None:
    found = answer(cluster, binaries)
    assert (found["passed_rate"], found["failed_rate"], found["exit_code"]) == (200, 238, 0)
    assert (found["verdict"]["category"], found["recovered"]) == ("local_capacity", True)
    own = ("rate", "bundle_id")
    ends = [{k: v for k, v in values.items() if k not in own} for values in cluster.ran[1:]]
    assert ends == [ends[0]] * 2, "only the rate differs"
    page = (cluster.case().directory / "case.html").read_text()
    assert page.count("<circle") == 2 * len(found["points"])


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
    assert (found["passed_rate"], found["failed_rate"], found["exit_code"]) == (200, None, 4)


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
    assert answer(cluster, binaries, case=found["case"])["failed_rate"] == 238
    assert len(cluster.ran) == before + 1


@pytest.mark.parametrize(
    ("driver", "asked", "says"),
    [
        ("attach", {}, "never one that runs already"),
        ("processes", {"scenario": "smoke-default"}, "no latency at the clients"),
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
