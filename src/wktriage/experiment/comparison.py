"""Compares two commits pair by pair, until the answer is clear.

``regress``, ``bisect``, ``history`` and ``verify-fix`` are loops over this. Each pair has new
clusters, since windows of one cluster are not independent, and the sides swap places every time.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from statistics import fmean
from typing import Any

from msgspec.structs import replace

from wktriage.diagnosis.text import counted, join, show
from wktriage.experiment import changes, duet
from wktriage.experiment.bench import Bench, Due
from wktriage.experiment.case import Answer, Case, CommitComparison, Row, Run
from wktriage.experiment.options import Options
from wktriage.request import code as codes
from wktriage.request import scenarios, workload
from wktriage.request.request import MAX_PROFILE_SECONDS

WINDOW = {"scenario": "smoke-default", "duration": 20, "mode": "clean"}
PROFILE_SECONDS = 5
"""The length of the CPU profile after a window, if the sides run in turn."""
FEWEST_PAIRS, MOST_PAIRS = 2, 5
"""Each side has been in both places after two pairs."""
MOST_PROBES = 2
IDLE_SECONDS = 4
"""How long the clusters of the first pair are measured without load."""


def step(
    case: Case, commits: tuple[str, str], run: Mapping[str, Any], options: Options, bench: Bench
) -> Due | CommitComparison:
    """Return the next runs of a comparison of base and head, or the finished comparison.

    ``run`` has the extra vars that both sides share. Raises BuildError, and UsageError for runs
    that this stack can't do.
    """
    values = {**WINDOW, **run}
    current = case.compared(*commits) or _begin(case, commits, values, options, bench)
    most = options.repeats or MOST_PAIRS
    if current.answer and (current.answer.outcome != "unclear" or current.pairs >= most):
        return current
    if len(current.runs) % 2 == 0:
        if len(case.document.comparisons) == 1:
            current = _probed(current)
        rows = changes.rows(current.sides, together=current.together)
        answer = _failed(current) or _answer(rows)
        clear = current.pairs >= FEWEST_PAIRS and answer.outcome != "unclear"
        if clear or current.pairs >= most:
            rows = changes.publish(
                case, answer, method(current), current.sides, rows, bench.runs_dir
            )
            return case.compare(replace(current, rows=rows, answer=answer))
        # So that there is a comment even if this is interrupted.
        changes.publish(case, current.result, method(current), ((), ()), rows, bench.runs_dir)
    return _due(case, case.compare(replace(current, answer=None)), values, most, bench)


def take(case: Case, number: int, runs: Sequence[Run]) -> None:
    """Add finished runs to the comparison with this number, from 1."""
    current = case.document.comparisons[number - 1]
    case.compare(replace(current, runs=(*current.runs, *runs)))


def method(current: CommitComparison) -> str:
    """Say what was compared, at which load, and what else the host did."""
    how = "side by side" if current.together else "in turn"
    text = f"Base {current.base[:12]} and head {current.head[:12]} ran {how}"
    text += f", {counted(current.pairs, 'time')}"
    rate, busy, own = (
        [run.values[name] for run in current.runs if name in run.values]
        for name in ("offered_rate", "host_cpu_busy", "containers_cpu_of_host")
    )
    if rate:
        text += f", at {rate[-1]:.3g} messages/s each"
    if current.share < 1:
        text += f" ({show(current.share, 'share')} of the scenario, to fit this machine)"
    if rate and rate[0] > rate[-1]:
        text += f". The first pair filled the host at {rate[0]:.3g}, so only its costs count"
    if busy and own:
        others = max(0.0, fmean(busy) - fmean(own) * (2 if current.together else 1))
        text += f". The host was {show(fmean(busy), 'share')} busy"
        text += f", {show(others, 'share')} with other programs"
    return f"{text}."


def findings(current: CommitComparison) -> tuple[str, ...]:
    """Return a line for each signal whose change is traced to functions."""
    return tuple(
        f"{row.title}: {', '.join(row.functions)}" for row in current.rows if row.functions
    )


def _begin(
    case: Case, commits: tuple[str, str], values: Mapping[str, Any], options: Options, bench: Bench
) -> CommitComparison:
    together = duet.possible(options.schedule, bench, str(values["mode"]))
    for commit in commits:
        case.keep(*bench.build(commit))
    request = bench.check({**values, codes.CODE: commits[0]})
    share = 1.0
    if together:
        # Costs per message depend on the load, so all comparisons of a case use the same.
        earlier = (each.share for each in case.document.comparisons if each.together)
        share = next(earlier, min(1.0, duet.FIRST_RATE / workload.offered(request.workload)))
    return case.compare(CommitComparison(*commits, together, share))


def _probed(current: CommitComparison) -> CommitComparison:
    """Take the first pair as a probe: if its load doesn't fit the machine, go on with another."""
    used = [run.values.get("containers_cpu_of_host") for run in current.runs]
    if not current.together or current.pairs != 1 or len(current.probes) >= 2 * MOST_PROBES:
        return current
    if current.runs[0].bundle in (probe.bundle for probe in current.probes):
        return current  # this step was interrupted, and has changed the load already
    failures = sum(run.failure is not None for run in current.runs)
    # If only one side fails, that is a result, and less load would hide it.
    if not all(used) or failures == 1:
        return current
    busy = max(run.values.get("host_cpu_busy", 1.0) for run in current.runs)
    share = duet.fitted(current.share, sum(filter(None, used)), busy)
    if share == current.share:
        return current
    # Costs compare as well on a full host. Latency there is mostly queueing, which hides a wait.
    costs = tuple(
        replace(run, values={k: v for k, v in run.values.items() if k != changes.LATENCY})
        for run in current.runs
        if share < current.share and not failures
    )
    return replace(current, share=share, runs=costs, probes=(*current.probes, *current.runs))


def _failed(current: CommitComparison) -> Answer | None:
    """Return the answer if runs failed. What a failed run costs says little."""
    base, head = ([run.failure for run in side if run.failure] for side in current.sides)
    if run := next((run for run in current.runs if not run.values and not run.failure), None):
        verdict = run.category.replace("_", " ")
        why = f"{run.bundle.bundle_id} can't be used, its verdict is {verdict}."
        return Answer("not_measured", why, ("Mend that, and start again with a new -e case=<id>.",))
    if not base and not head:
        return None
    if len(head) >= FEWEST_PAIRS and not base:
        return Answer("worse", f"Head fails at a load that base carries: {head[-1]}")
    if len(base) >= FEWEST_PAIRS and not head:
        return Answer("better", f"Head carries a load at which base fails: {base[-1]}")
    if len(base) == len(head) == current.pairs:
        return Answer("both_fail", f"Both sides fail. Head: {head[-1]}")
    counts = f"{len(base)} of base and {len(head)} of head"
    return Answer("unclear", f"Some runs failed, {counts}: {(head or base)[-1]}")


def _answer(rows: Sequence[Row]) -> Answer:
    deciding = changes.deciding(rows)
    outcome = changes.outcome_of([row.change for row in deciding])
    undecided = [row.comparison for row in deciding if row.change == "unclear"]
    if outcome == "better" and any(c.shift is None or c.shift >= c.min_effect for c in undecided):
        outcome = "unclear"  # the gain may be paid for elsewhere
    if outcome == "same":
        limits = [f"{row.title} {show(row.comparison.min_effect, 'share')}" for row in deciding]
        return Answer(outcome, f"Any change is smaller than this: {', '.join(limits)}.")
    listed = join([f"{row.title} {row.difference}" for row in deciding if row.change == outcome])
    if outcome == "unclear":
        more = "Add a larger -e repeats=<pairs> to continue."
        return Answer(outcome, f"These may or may not be noise: {listed}. {more}")
    return Answer(outcome, f"Head is {outcome}: {listed}.")


def _profiling(current: CommitComparison, duration: int) -> dict[str, Any]:
    """Return the extra vars that say when a run is profiled."""
    if not current.together:
        return {"profile_seconds": PROFILE_SECONDS}
    # Go allocates a lot to write a profile. That must come after the window's last scrape.
    seconds = min(duration + 1, MAX_PROFILE_SECONDS)
    return {"profile": "during", "profile_seconds": seconds}


def _due(
    case: Case, current: CommitComparison, values: Mapping[str, Any], most: int, bench: Bench
) -> Due:
    request = bench.check({**values, codes.CODE: current.base})
    load = workload.scaled(request.workload, current.share)
    values = {**_profiling(current, request.duration), **values}
    if current.share < 1:
        values = {**values, **load, "scenario": scenarios.CUSTOM}
    number = case.document.comparisons.index(current) + 1
    if current.together and not current.runs and number == 1:
        values = {"idle_seconds": IDLE_SECONDS, **values}
    commits = (current.head, current.base) if current.pairs % 2 else (current.base, current.head)
    runs = [bench.named({**values, codes.CODE: commit}) for commit in commits]
    seconds = bench.run_seconds([each.bundle_id for each in case.bundles()], request.duration)
    seconds *= 1 if current.together else 2
    least = max(1, FEWEST_PAIRS - current.pairs) if current.together else most - current.pairs
    minutes = sorted({max(1, round(n * seconds / 60)) for n in (least, most - current.pairs)})
    what = (
        f"{current.base[:12]} against {current.head[:12]}: pair {current.pairs + 1} at "
        f"{workload.offered(load):.3g} messages/s, {' to '.join(map(str, minutes))} min left"
    )
    due = duet.placed(bench, *runs) if current.together else [runs[len(current.runs) % 2]]
    return Due(what, due, "comparison", number)
