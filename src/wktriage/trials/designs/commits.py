"""Compares two commits by running both of them repeatedly until the result is clear.

Every run starts a new cluster, because repeated measurements of the same cluster are not
statistically independent.
"""

from __future__ import annotations

from collections.abc import Collection, Mapping
from dataclasses import dataclass
from pathlib import Path
from typing import Annotated, Any

from msgspec.structs import replace

from wktriage.case.document import (
    LIMITS,
    Answer,
    Comparison,
    Rules,
    Series,
    comparison_series,
)
from wktriage.case.registration import DISTURBED, Side, Variable, exclusion_rule
from wktriage.case.store import Case
from wktriage.core.errors import UsageError
from wktriage.core.paths import cache_dir
from wktriage.diagnosis.findings.summary import LATENCIES
from wktriage.report.cases import case_text
from wktriage.request import code as codes
from wktriage.request import scenarios, workload
from wktriage.request.options import described
from wktriage.request.request import MAX_PROFILE_SECONDS
from wktriage.run import baseline
from wktriage.run.bench import Bench
from wktriage.trials import changes, duet, engine, search, validity
from wktriage.trials.decisions import costs, noise
from wktriage.trials.engine import Plan

WINDOW = {"duration": 20, "mode": "clean"}
PROFILE_SECONDS = 5
"""The length of the CPU profile after a window, if the sides run in turn."""
FEWEST_PAIRS, MOST_PAIRS = 2, 12
"""The minimum and the default maximum number of pairs.

After two pairs, each build has run on both stacks. Twelve pairs decide half of the comparisons on a
machine with twice our measured noise (``python -m tools.noise.error_rates``).
"""
MOST_PROBES = 2
IDLE_SECONDS = 4
"""How long the clusters of the first pair are measured without load."""


class Options(search.ComparisonOptions, frozen=True):
    """The options of a search that compares commits."""

    FIXED = frozenset({codes.CODE})

    noise_dir: Annotated[
        str | None,
        described(
            "The directory for this machine's noise measurements. Default: in the user's cache."
        ),
    ] = None


@dataclass(frozen=True)
class Question:
    """The criteria for comparing two commits.

    Attributes:
        run: The Ansible extra vars that the runs of both commits share.
        expect: An optional condition, such as "send_errors == 0". If set, the commits run at full
            load and are compared only by whether their runs meet the condition.
        signals: The names of the measurements to compare if no condition is set.
        fewest: The minimum number of runs of each commit.
        all_latencies: Whether a passing result requires measurements of both the p99 latency and
            the delivery time.
    """

    run: Mapping[str, Any]
    expect: str | None = None
    signals: Collection[str] = tuple(LIMITS)
    fewest: int = FEWEST_PAIRS
    all_latencies: bool = False

    @property
    def values(self) -> dict[str, Any]:
        """The Ansible extra vars for each run.

        Unless ``expect`` is set, the runs default to a 20-second window on a clean cluster.
        """
        return dict(self.run) if self.expect else {**WINDOW, **self.run}


def step(
    case: Case, commits: tuple[str, str], question: Question, options: Options, bench: Bench
) -> Plan | Comparison:
    """Advance the comparison of two commits by one step.

    ``commits`` is the tuple ``(base, head)``. Returns a ``Plan`` if more runs are needed.
    Otherwise, returns the finished ``Comparison``.

    Raises BuildError if a commit does not build, and UsageError if the stack does not support the
    requested runs.
    """
    current = case.compared(comparison_series(*commits, question.expect))
    current = current or _begin(case, commits, question, options, bench)
    most = options.repeats or max(MOST_PAIRS, question.fewest)
    series = case.document.series(current.series)
    if current.answer and (current.answer.outcome != costs.UNCLEAR or len(series.pairs) >= most):
        return current
    if len(series.runs) % 2 == 0:
        if question.expect is None:
            if len(case.document.comparisons) == 1:
                current = _probed(case, current)
            changes.record_waits(case, current.series, bench.runs_dir)
        current = _decided(case, current, question, most, options, bench)
    return current if current.answer else _plan(case, current, question, most, options, bench)


def _begin(
    case: Case, commits: tuple[str, str], question: Question, options: Options, bench: Bench
) -> Comparison:
    values = {**question.values, codes.CODE: commits[0]}
    request = bench.check(values, built=False)
    if request.fault and question.expect is None:
        raise UsageError(
            "Costs per message cannot be compared while nodes fail. Remove --fault, or use "
            "bisect with an --expect condition on a recovery time or an anomaly count."
        )
    together = duet.possible(options.schedule, bench, request.mode, request.fault)
    # An expectation is about the scenario's whole load, and two such clusters may not fit.
    together &= question.expect is None or options.schedule == "together"
    # Runs of wkbench can't be side by side.
    together &= request.load is None or options.schedule == "together"
    for commit in commits:
        case.write_evidence(*bench.build(commit))
    share, snapshot = 1.0, None
    if together and question.expect is None:
        # Costs per message depend on the load, so all comparisons of a case use the same.
        earlier = (each.share for each in case.document.comparisons if each.together)
        share = next(earlier, min(1.0, duet.FIRST_RATE / workload.offered(request.workload)))
    if request.mode == "accumulated":
        snapshot = engine.snapshot(values, f"case-{case.id}"[:63], bench)
    return case.compare(Comparison(*commits, together, share, question.expect, snapshot))


def _probed(case: Case, current: Comparison) -> Comparison:
    """Adjust a comparison's load if its first pair used too much or too little of the CPU."""
    counted = case.document.series(current.series).counted
    if not current.together or len(counted) != 1 or len(current.probes) >= MOST_PROBES:
        return current
    (probe,) = counted
    used = [run.values.get("containers_cpu_of_host") for run in probe.runs]
    failures = sum(run.failure is not None for run in probe.runs)
    # If only one side fails, that is a result, and less load would hide it.
    if probe.number in current.probes or not all(used) or failures == 1:
        return current
    busy = max(run.values.get("host_cpu_busy", 1.0) for run in probe.runs)
    share = duet.fitted(current.share, sum(filter(None, used)), busy)
    if share == current.share:
        return current
    if share < current.share and not failures:
        # Costs remain comparable on a CPU-saturated host. Latencies do not, because queueing
        # dominates them.
        runs = (
            replace(run, values={k: v for k, v in run.values.items() if k not in LATENCIES})
            for run in probe.runs
        )
        case.amend(probe, runs=tuple(runs))
    else:
        case.amend(probe, excluded="its load was too high or too low for this machine")
    return case.compare(replace(current, share=share, probes=(*current.probes, probe.number)))


def _decided(
    case: Case, current: Comparison, question: Question, most: int, options: Options, bench: Bench
) -> Comparison:
    """Evaluate the pairs of runs so far, and return the comparison, with its answer if clear.

    The comment for the pull request is written each time, in case of an interruption.
    """
    pairs = case.document.series(current.series).pairs
    learned: noise.Noise = {}
    if pairs and question.expect is None:
        root = Path(options.noise_dir or cache_dir() / "noise").expanduser()
        setup = current.together, str(question.values["duration"])
        first, rate = pairs[0][0].bundle, pairs[-1][0].values.get("offered_rate", 0.0)
        memory = noise.Memory.for_comparison(root, first.open(bench.runs_dir), rate, *setup)
        learned, own = memory.recall(), costs.variances(pairs)
        memory.remember(own)
        current = replace(current, learning=not noise.is_known(learned, own))
    rows = costs.rows(pairs, learned)
    answer = costs.answer(pairs, rows, () if question.expect else question.signals)
    if question.all_latencies:
        answer = costs.require_latencies(answer, pairs)
    method = case_text.method(case.document, current)
    if len(pairs) < most and (answer.outcome == costs.UNCLEAR or len(pairs) < question.fewest):
        current = replace(current, answer=None)
        changes.publish(case, current.result, method, (), rows, bench.runs_dir)
        return case.compare(current)
    if answer.outcome == costs.UNCLEAR:
        more = f"Add --repeats {2 * most} to continue."
        answer = Answer(costs.UNCLEAR, f"{answer.why} {more}")
    rows = changes.publish(case, answer, method, pairs, rows, bench.runs_dir)
    return case.compare(replace(current, rows=rows, answer=answer))


def _plan(
    case: Case, current: Comparison, question: Question, most: int, options: Options, bench: Bench
) -> Plan:
    series = case.document.series(current.series)
    request = bench.check({**question.values, codes.CODE: current.base})
    load = workload.scaled(request.workload, current.share)
    values = {**_profiling(current, request.duration), **question.values}
    values |= {"scenario": request.scenario, "duration": request.duration}
    if question.expect is None:  # an expectation may need the timeline of the metrics
        values = {"quiet_window": True, **values}
    if current.share < 1:
        values |= {**load, "scenario": scenarios.adjustable(request.scenario)}
    if current.together and not series.runs and case.document.comparisons.index(current) == 0:
        values = {"idle_seconds": IDLE_SECONDS, **values}
    commits = {Side.CONTROL: current.base, Side.TREATMENT: current.head}
    sides = engine.next_sides(series, together=current.together)
    title = (
        f"{codes.short(current.base)} against {codes.short(current.head)}: "
        f"pair {len(series.pairs) + 1} at {workload.offered(load):.3g} messages/s"
    )
    if current.learning:
        title += " (extra pairs are needed until this machine's noise is known)"
    least, at_most = (
        max(1, (2 * pairs - len(series.runs)) // len(sides)) for pairs in (question.fewest, most)
    )
    return Plan(
        current.series,
        title,
        {side: {**values, codes.CODE: commits[side]} for side in sides},
        _rules(current, series, options),
        left=(min(least, at_most), at_most),
        purpose=baseline.COMPARISON,
        reported=False,
        news=changes.interim_results(series.pairs, bench.runs_dir) if len(series.runs) == 2 else (),
    )


def _profiling(current: Comparison, duration: int) -> dict[str, Any]:
    """Return the extra vars that say when a run is profiled."""
    if not current.together:
        return {"profile_seconds": PROFILE_SECONDS}
    # Go allocates a lot to write a profile. That must come after the window's last scrape.
    seconds = min(duration + 1, MAX_PROFILE_SECONDS)
    return {"profile": "during", "profile_seconds": seconds}


def _rules(current: Comparison, series: Series, options: Options) -> Rules:
    variable = None
    if current.base != current.head:
        variable = Variable(codes.CODE, "code", codes.CODE, current.base, current.head)
    rules = Rules(None, variable, current.snapshot, DISTURBED, current.expect)
    started = (
        run for run in series.counted_runs(Side.CONTROL) if run.category != validity.NEVER_RAN
    )
    # Side by side, each pair has its own reference, and other programs disturb both alike.
    if current.together or (first := next(started, None)) is None:
        return rules
    disturbed_if = exclusion_rule(first.values.get("foreign_cpu_of_host"), options.foreign_load)
    return replace(rules, reference=first.bundle, disturbed_if=disturbed_if)
