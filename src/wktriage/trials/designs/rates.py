"""Finds the highest message rate at which a cluster keeps its p99 latency within a limit.

The search works like the throughput test of RFC 2544. It raises the rate until the cluster fails,
and then bisects. The result is a range. The cluster passed at the lower end of the range and failed
at the upper end.

Each run begins with short *steps* at different rates, which ``wkload/steps.py`` chooses. The run
ends with a longer *window* at a fixed rate. Only the window is profiled and gets a verdict.

Two runs are usually enough:

1. The first run finds the approximate capacity. Its window uses a slightly lower rate.
2. The second run confirms both ends of the range. It uses a new cluster, because overloading may
   have damaged the first cluster. Its window uses the failing rate, so that the profiles show the
   bottleneck.

For example, with a limit of 200 ms:

    run 1   messages/s   100    200    400    283    100   window at 214
            p99 in ms     40    100    900    400     40   passes
    run 2   messages/s   214    265                        window at 265
            p99 in ms    130    310                        fails: the range is 214 to 265

If the second window passes, further runs try higher rates. A search has at most ``MOST_RUNS`` runs.

Profiling slows the cluster down. A slow window is therefore ignored if a step passed at the same
rate. A window with errors or a crash is never ignored. Such a window also invalidates the steps
that passed at the same or a higher rate. ``case/capacity.py`` computes the range from the remaining
measurements.
"""

from __future__ import annotations

import math
import tempfile
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from functools import cached_property
from pathlib import Path
from typing import Any

import msgspec
from msgspec.structs import replace

from wkload.steps import BRACKET_RATIO
from wktriage.bundle import fingerprint
from wktriage.bundle.bundle import Bundle
from wktriage.bundle.readers import prom
from wktriage.case.capacity import Capacity, RatePoint
from wktriage.case.document import Answer, Rules, Run, Trial
from wktriage.case.registration import BundleRef, Side, exclusion_rule
from wktriage.case.store import Case
from wktriage.core.categories import ABSTAIN
from wktriage.core.declarations import salvage
from wktriage.core.durations import parse_duration
from wktriage.core.errors import UsageError
from wktriage.diagnosis import signals
from wktriage.diagnosis.decision import breakdown
from wktriage.diagnosis.decision.symptom import CAPACITY
from wktriage.diagnosis.document import Verdict
from wktriage.diagnosis.signals import client
from wktriage.diagnosis.signals.context import pointed
from wktriage.diagnosis.text import join
from wktriage.request import code as codes
from wktriage.request import scenario_file, scenarios, workload
from wktriage.request.load import P99
from wktriage.request.request import Request
from wktriage.run import baseline
from wktriage.run.bench import Bench
from wktriage.run.verdicts import cached_verdict
from wktriage.stack import drivers
from wktriage.trials import engine, validity
from wktriage.trials.engine import Plan
from wktriage.trials.validity import NEVER_RAN, value

SERIES = "capacity"
SCENARIO = "client-latency"
PASSING_SECONDS, FAILING_SECONDS = 12, 22
"""Windows long enough for one and for two updates of the load's counters, which come every 10 s."""
PROFILE_SECONDS = 10
MOST_RUNS = 5
"""The maximum number of runs in one search."""
CLIENT = "client_bottleneck"


@dataclass(frozen=True)
class Measurements:
    """The results that a capacity search has collected so far.

    Attributes:
        capacity: The tested message rates and their results.
        bundles: A mapping from bundle ids to the bundles of the search's runs.
        first: A reference to the first run.
        passing: The run that was profiled below the cluster's capacity, or None.
        failing: The run that was profiled above the cluster's capacity, or None.
        background: The fraction of a host's CPU that other programs used during the first run.
    """

    capacity: Capacity
    bundles: Mapping[str, Bundle]
    first: BundleRef
    passing: Bundle | None
    failing: Bundle | None
    background: float | None


@dataclass(frozen=True)
class RateSearch:
    """A search for the highest message rate at which the p99 latency stays within a limit.

    Attributes:
        bench: The environment in which the runs take place.
        run: The Ansible extra vars that all runs share.
        p99: The latency limit, such as "200ms". Latency is measured at the clients.
        max_rate: The highest rate to try, in messages per second.
        foreign_load: The fraction of the CPU that other programs are allowed to use.
    """

    bench: Bench
    run: Mapping[str, Any]
    p99: str
    max_rate: float
    foreign_load: float

    @property
    def limit(self) -> float:
        """The p99 latency limit in seconds. Raises UsageError if ``p99`` is not a duration."""
        if not (seconds := parse_duration(self.p99)):
            raise UsageError(
                f"p99={self.p99} is invalid. It must be a duration such as 200ms or 1.5s."
            )
        return seconds

    @property
    def asked(self) -> dict[str, Any]:
        """A dict with the latency limit (``p99``) and the highest rate to try (``max_rate``).

        A saved search is resumed only if both values match.
        """
        return {"p99": self.limit, "max_rate": self.max_rate}

    @property
    def inputs(self) -> str:
        """A hash of the workload, the build and the other inputs of the runs.

        Raises UsageError if an option is invalid.
        """
        return self.bench.digest(self._first_run(), built=self.run.get(codes.CODE) is None)

    def check(self) -> None:
        """Raise UsageError if the capacity search cannot run with this cluster and these options.

        The search overloads the cluster, so it only works on a cluster that wktriage starts itself.
        If a baseline run is required first, ``max_rate`` must be at least the baseline's message
        rate.
        """
        if drivers.named(self.bench.driver).attached:
            raise UsageError(
                "capacity overloads the cluster, so it only works on a cluster that it starts "
                "itself. Remove --attach."
            )
        request = self.bench.check(self._first_run(), built=self.run.get(codes.CODE) is None)
        usual = workload.offered(scenarios.effective_workload(baseline.BASELINE_SCENARIO, {}))
        if self.max_rate < usual and baseline.needed(request, baseline.COMPARISON):
            raise UsageError(
                f"A load of this size needs a healthy baseline, which sends {usual:g} messages/s. "
                "Raise --max-rate to that rate, or use fewer users and members."
            )

    def step(self, case: Case) -> Plan | Answer | Measurements:
        """Return the plan of the next run, or the measurements once the search is finished.

        If a run was unusable, the search ends early with an ``Answer`` that says why.
        """
        found = self._next(case)
        while isinstance(found, Plan) and engine.adopt_recording(case, found, self.bench):
            found = self._next(case)
        return found

    def _next(self, case: Case) -> Plan | Answer | Measurements:
        rules = Rules(varied=fingerprint.RATE)
        if not (runs := case.document.series(SERIES).runs):
            return _plan("Searching for the limit in short steps", self._first_run(), rules)
        found = self._measured(case)
        if isinstance(found, Answer) or len(runs) >= MOST_RUNS:
            return found
        if (further := self._further_run(found, runs)) is None:
            return found
        disturbed_if = exclusion_rule(found.background, self.foreign_load)
        return _plan(*further, replace(rules, reference=found.first, disturbed_if=disturbed_if))

    def _further_run(
        self, found: Measurements, runs: Sequence[Run]
    ) -> tuple[str, dict[str, Any]] | None:
        """Return title and extra vars of the next run; None if both ends are confirmed."""
        points = found.capacity.points
        last_bundle = list(found.bundles.values())[-1]
        last_rate = round(workload.offered(last_bundle.workload), 3)
        highest_window = max([last_rate, *(point.rate for point in points if not point.step)])
        reached_top = found.failing is not None or highest_window >= self.max_rate
        if len(runs) > 1 and reached_top:
            if (unproven := _unproven(found.capacity, runs)) is None:
                return None
            return f"A full-length run at {unproven:g} messages/s", self._run_at(unproven)
        if len(runs) == 1 and any(point.passed for point in points):
            return "Confirming the limit on a clean cluster", self._run_at(last_rate, confirm=True)
        # Nothing has passed yet, or the upper end did when it was profiled.
        raised = last_rate * BRACKET_RATIO ** (len(runs) - 1)
        rate = min(self.max_rate, float(f"{raised:.3g}"))
        return f"{rate:g} messages/s on a clean cluster", self._run_at(rate)

    @cached_property
    def _request(self) -> Request:
        own_file = scenario_file.VARIABLE in self.run
        name = str(self.run.get("scenario", scenario_file.SCENARIO if own_file else SCENARIO))
        if not scenarios.load(name).wkbench:
            usable = join(n for n in scenarios.names() if scenarios.load(n).wkbench)
            raise UsageError(
                f"Scenario {name} does not measure latency at the clients. Use one of {usable}."
            )
        return self.bench.check(
            {"duration": FAILING_SECONDS, **self.run, "scenario": name}, built=False
        )

    def _run_at(self, rate: float, *, confirm: bool | None = None) -> dict[str, Any]:
        """Return the Ansible extra vars of a run at ``rate`` messages per second.

        If ``confirm`` is False, the run begins with widely spaced rate steps that look for the
        limit. If it is True, the run begins with closely spaced steps that confirm the limit. If it
        is None, the run has no steps.
        """
        load = self._request.workload
        channels = load["person_channels"] + load["group_channels"]
        # The warm-up sends to every channel once, whatever the rate is.
        warmup = max(parse_duration(load["warmup"]) or 0.0, channels / self.max_rate)
        steps = {"steps_up_to": self.max_rate, "steps_confirm": confirm}
        return {
            "duration": FAILING_SECONDS,
            "profile": "during",
            "profile_seconds": PROFILE_SECONDS,
            **self.run,
            "scenario": self._request.scenario,
            "rate": workload.rate_for(load, rate),
            "warmup": f"{math.ceil(warmup)}s",
            P99: self.limit,
            **({} if confirm is None else steps),
        }

    def _first_run(self) -> dict[str, Any]:
        first = min(workload.offered(self._request.workload), self.max_rate)
        return {**self._run_at(first, confirm=False), "duration": PASSING_SECONDS}

    def _measured(self, case: Case) -> Measurements | Answer:
        """Collect the rates that passed and failed in the runs so far.

        If a run is unusable, it is marked as excluded in the case, and an ``Answer`` says why.
        """
        first, *later = case.document.series(SERIES).counted
        run = first.runs[0]
        passing = run.bundle.unchanged(self.bench.runs_dir)
        points, recovered = _step_points(passing, clean=False)
        if not points or _lost_a_worker(passing):
            return _set_aside(case, first, passing)
        if recovered is False and run.measured and run.failure is None:
            recovered = True  # in time for its window
        bundles, failing, failed_at = {passing.bundle_id: passing}, None, math.inf
        invalid_rates = []
        # Errors only count if no step overloaded the cluster, because they could be aftereffects.
        if run.flaw and not run.lacks_evidence and all(point.passed for point in points):
            window = _window_point(cached_verdict(passing.root), passed=False)
            points.append(replace(window, clean=False))
            invalid_rates.append(window.rate)
        for trial in later:
            each = trial.runs[0]
            bundle = each.bundle.unchanged(self.bench.runs_dir)
            verdict = cached_verdict(bundle.root)
            passed = _met(verdict) if verdict["category"] != NEVER_RAN else None
            steps, _ = _step_points(bundle, clean=True)
            window = _window_point(verdict, passed=bool(passed))
            passed_as_step = any(
                p.passed and p.step and p.rate == window.rate for p in steps or points
            )
            # A narrow miss without a visible cause still counts. A run that lacks evidence does
            # not.
            undecided = verdict["category"] == ABSTAIN and verdict["symptom"]["kind"] != CAPACITY
            undecided |= each.lacks_evidence and bool(passed or passed_as_step)
            if passed is None or undecided or _lost_a_worker(bundle):
                return _set_aside(case, trial, bundle)
            if each.flaw and not each.lacks_evidence:
                passed = passed_as_step = False
                invalid_rates.append(window.rate)
            points += [*steps, replace(window, passed=passed, counts=passed or not passed_as_step)]
            if not (passed or passed_as_step):
                failing, failed_at = bundle, window.rate
            elif window.rate >= failed_at:
                failing, failed_at = None, math.inf
            bundles[bundle.bundle_id] = bundle
        # Errors or a crash in a window void the steps that passed at its rate or above.
        lowest = min(invalid_rates, default=math.inf)
        points = [
            replace(p, counts=False) if p.passed and p.step and p.rate >= lowest else p
            for p in points
        ]
        found = Capacity(self.limit, self.max_rate, tuple(points), recovered)
        background = run.values.get("foreign_cpu_of_host")
        return Measurements(
            found, bundles, run.bundle, passing if found.lower else None, failing, background
        )


def _plan(title: str, values: dict[str, Any], rules: Rules) -> Plan:
    sides = {Side.CONTROL: values}
    return Plan(SERIES, title, sides, rules, purpose=baseline.COMPARISON, reported=False)


def supporting(runs: Sequence[Run]) -> Sequence[Run]:
    """Return the runs that a reported capacity is based on.

    Invalid runs, such as runs with errors or crashes, are normally omitted. If every run is
    invalid, they are all returned so that the caller's validity check rejects the result.
    """
    return [run for run in runs if run.flaw is None] or runs


def _unproven(found: Capacity, runs: Sequence[Run]) -> float | None:
    """Return a rate that still needs a full-length run to become the lower end of the bracket.

    The candidates are the rates that passed in a short step, have had no full-length run, and are
    below every failed rate. The highest candidate is returned.

    Returns None if all runs are valid, if a valid run already supports the lower end, or if there
    is no candidate.
    """
    if found.lower and not validity.first(supporting(runs)):
        return None
    counted = [point for point in found.points if point.counts]
    limit = min((point.rate for point in counted if not point.passed), default=math.inf)
    tried = {point.rate for point in found.points if not point.step}
    passes = (p.rate for p in counted if p.passed and p.rate < limit and p.rate not in tried)
    return max(passes, default=None) if validity.first(runs) else None


def _lost_a_worker(bundle: Bundle) -> bool:
    return bool(pointed(bundle.read_json(client.FILE), "/run/lost"))


def _set_aside(case: Case, trial: Trial, bundle: Bundle) -> Answer:
    headline = validity.first(trial.runs) or cached_verdict(bundle.root)["headline"]
    case.amend(trial, excluded=headline)
    then = (
        f"Inspect the run with `wktriage open {bundle.bundle_id}`. To repeat it, add --case "
        f"{case.id}."
    )
    return Answer(
        "no_answer", f"One run cannot be used to measure the capacity. {headline}", (then,)
    )


# -- points ---------------------------------------------------------------------------------------


class _Latency(msgspec.Struct):
    mean: float
    p99: float


class _RecordedStep(msgspec.Struct):
    """One short period of load at a fixed rate, as the load generator wrote it into load.json."""

    offered_rate: float = 0.0
    seconds: float = 0.0
    sent: float = 0.0
    send_errors: float = 0.0
    recv_errors: float = 0.0
    sendack: _Latency | None = None
    passed: bool = False
    counts: bool = True
    lost: tuple[str, ...] = ()


def _met(verdict: Verdict) -> bool | None:
    """Return whether a run met all its success criteria, or None if that is unknown."""
    results = [criterion["met"] for criterion in verdict["scenario"]["success_criteria"]]
    if False in results:
        return False
    return None if None in results else True


def _window_point(verdict: Verdict, *, passed: bool) -> RatePoint:
    errors = [value(verdict, name) for name in ("send_errors", "recv_errors")]
    stages = verdict["breakdown"]["stages"]
    return RatePoint(
        round(value(verdict, "offered_rate") or 0.0, 3),
        passed,
        clean=True,
        bundle_id=verdict["bundle"],
        sent_rate=value(verdict, "sent_rate"),
        p99=value(verdict, "client_latency_p99"),
        mean=value(verdict, "client_latency_mean"),
        errors=None if None in errors else sum(filter(None, errors)),
        stages={each["stage"]: seconds for each in stages if (seconds := each["seconds"])},
    )


def _step_points(bundle: Bundle, *, clean: bool) -> tuple[list[RatePoint], bool | None]:
    """Return a point for each rate step of a run, and whether it recovered from the overload.

    Steps are dropped from the first one in which a worker of the load generator was lost.
    """
    load = bundle.read_json(client.FILE) or {}
    recorded, recovered = load.get("steps"), load.get("recovered")
    steps = (
        [salvage(each, _RecordedStep) for each in recorded] if isinstance(recorded, list) else []
    )
    points = []
    for position, step in enumerate(steps, 1):
        if step.lost or step.seconds <= 0 or step.offered_rate <= 0:
            break
        points.append(
            RatePoint(
                round(step.offered_rate, 3),
                step.passed,
                clean,
                bundle.bundle_id,
                sent_rate=step.sent / step.seconds,
                p99=step.sendack.p99 if step.sendack else None,
                mean=step.sendack.mean if step.sendack else None,
                errors=step.send_errors + step.recv_errors,
                counts=step.counts,
                step=position,
            )
        )
    return points, recovered if isinstance(recovered, bool) else None


def with_stages(result: Measurements) -> Capacity:
    """Return the capacity measurements with a latency breakdown added to each load step.

    This function is slow, because it parses the metrics that were scraped around every step.
    """
    points = (
        replace(point, stages=_stages(result.bundles[point.bundle_id], point))
        if point.step
        else point
        for point in result.capacity.points
    )
    return replace(result.capacity, points=tuple(points))


def _stages(bundle: Bundle, point: RatePoint) -> dict[str, float]:
    """Return the mean seconds that a message spent in each stage, during one rate step.

    "client" is what the servers' stages leave of the mean latency. It is empty without the scrapes.
    """
    with tempfile.TemporaryDirectory(prefix="wktriage-") as directory:
        metrics = Path(directory, "metrics")
        metrics.mkdir()
        for index, node in enumerate(bundle.nodes, 1):
            for scrape, suffix in ((point.step, "-before"), (point.step + 1, "")):
                name = f"metrics/steps/{bundle.metrics_key(node)}/{scrape}.prom.gz"
                if not (data := bundle.read_bytes(name, prom.SCRAPE_CAP)):
                    return {}
                (metrics / f"node{index}{suffix}.prom").write_bytes(data)
        servers = breakdown.latency_breakdown(signals.compute(Bundle.open(Path(directory)))).cluster
    if servers.whole is None or point.mean is None:
        return {}
    stages = {**servers.stages, "client": max(0.0, point.mean - servers.whole)}
    return {stage: seconds for stage, seconds in stages.items() if seconds}
