"""A cluster that is a function of the rate, with the real steps of a capacity search."""

from __future__ import annotations

import json
from collections.abc import Callable, Mapping
from dataclasses import dataclass, field
from typing import Any

from tests.support import experimentlab
from tests.support.processfakes import here
from tests.support.verdictfakes import verdict_with

import wkload.steps
from wktriage.bundle import manifest
from wktriage.bundle.bundle import Bundle
from wktriage.diagnosis.document import Verdict
from wktriage.request import workload
from wktriage.run.bench import Bench
from wktriage.searches import capacity
from wktriage.trials.designs import rates

LOAD = wkload.steps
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
    return dict(LOAD.evaluate_step(measured | changes, 0.2))


def stepped(passes: Passes, first: float, asked: Mapping[str, Any]) -> dict[str, Any]:
    """Return load.json after the steps."""
    steps: list[dict[str, Any]] = []
    while (rate := LOAD.next_rate(steps, first, asked)) is not None:
        steps.append(step(rate, 0.08 if passes(rate) else 0.5))
    return {
        "steps": LOAD.counted(steps, asked),
        "recovered": LOAD.recovered(steps, asked),
        "offered_rate": LOAD.window_rate(steps, asked),
    }


@dataclass
class Cluster(experimentlab.Lab):
    """Runs pass up to ``limit`` messages/s, and are of the category ``beyond`` above it.

    From the rate ``errors_from`` on, windows have errors, but steps have none.
    """

    limit: float = 230
    beyond: str = "local_capacity"
    recovers: bool = True
    errors_from: float = 1e9
    verdicts: dict[str, Verdict] = field(default_factory=dict)

    def analyze(self, bundle: Bundle, _: Bundle | None = None) -> Verdict:
        return self.verdicts[bundle.bundle_id]

    def run(self, values: Mapping[str, Any]) -> None:
        request, name = self.bench.check(values, built=False), values["bundle_id"]
        self.ran.append(values)
        rate, limit = round(workload.offered(request.workload), 4), self.limit
        tried: list[float] = []

        def passes(rate: float) -> bool:
            tried.append(rate)
            return (rate if self.recovers else max(tried)) <= limit

        load = {}
        if request.load and request.load.steps:
            load = stepped(passes, rate, request.load.steps.as_dict())
            rate = load["offered_rate"]
        ran = {**request.workload, "rate": workload.rate_for(request.workload, rate)}
        inputs = {**self.inputs, "workload": ran}
        root = experimentlab.bundle(self.root / "runs", name, inputs).root
        (root / "config").mkdir(exist_ok=True)
        for file, document in (("load.json", load), ("config/workload.json", ran)):
            (root / file).write_text(json.dumps(document))
        manifest.reseal(root)
        met = passes(rate) and rate < self.errors_from
        shown = {"offered_rate": rate, "sent_rate": rate, "client_latency_p99": 0.1}
        shown |= {"run_failed": not met, "send_errors": 1300 * (rate >= self.errors_from)}
        criterion = {"signal": "client_latency_p99", "title": "p99", "limit": "-", "value": "-"}
        self.verdicts[name] = verdict_with(
            bundle=name,
            category="healthy" if met else self.beyond,
            signals={signal: {"value": value} for signal, value in shown.items()},
            next_experiment={"action": "Reduce the load."},
        )
        self.verdicts[name]["scenario"]["success_criteria"] = [{**criterion, "met": met}]


def cluster_in(lab: experimentlab.Lab) -> Cluster:
    """Return a cluster that takes over the directory of a lab."""
    real = Bench("processes", True, lab.root, tuple(here()))
    cluster = Cluster(lab.root, real, lab.monkeypatch)
    lab.monkeypatch.setattr(capacity, "analyze", cluster.analyze)
    lab.monkeypatch.setattr(
        rates, "cached_verdict", lambda path: cluster.analyze(Bundle.open(path))
    )
    lab.monkeypatch.setattr(capacity.page, "render", lambda *_, reference: f"beside {reference}")
    return cluster
