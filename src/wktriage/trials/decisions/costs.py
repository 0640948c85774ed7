"""Decides whether a new build (head) is worse than, better than or equal to an old build (base).

The decision has two error bounds. Identical builds are reported as different in at most 5 % of
comparisons. A regression that just reaches a signal's limit is missed in at most 10 % of
comparisons.

Both bounds apply to the whole comparison, even though several signals are tested after every pair
of runs. Run ``python -m tools.noise.error_rates`` to simulate the error rates.
"""

from __future__ import annotations

import math
from collections.abc import Collection, Sequence
from statistics import fmean
from typing import Final

from wktriage.case.document import (
    DELIVERY,
    LATENCY,
    LIMITS,
    MOVED,
    TAIL,
    WEAK,
    Answer,
    Direction,
    Run,
    SignalChange,
)
from wktriage.case.results import Effect, known
from wktriage.diagnosis import signals
from wktriage.diagnosis.signals.accounting import COARSE_SHARE
from wktriage.diagnosis.text import counted, join, show
from wktriage.trials import validity
from wktriage.trials.decisions import noise, ranks, sequential, waits
from wktriage.trials.decisions.noise import Noise
from wktriage.trials.decisions.sequential import Variance
from wktriage.verdict.changes import short

Pairs = Sequence[tuple[Run, Run]]
"""The runs of base and head."""

UNCLEAR: Final = "unclear"

REQUIRED = ("cost_cpu", LATENCY)
"""Without these, the answer is never "same". Some versions of the servers lack the others."""

CHANGE_ALPHA = (0.05 - waits.ALPHA) / len(LIMITS)
"""Any signal and the test of waits can report a change, so they share the 5 % (Bonferroni)."""
SAME_ALPHA = 0.2
"""The two-sided significance level for "same", which gives a 10 % risk of missing a regression.

All signals must pass, so no correction for multiple tests is needed (Berger 1982).
"""
WEAK_LIMIT = 0.1

MIN_FAILED_PAIRS = 3
"""The number of pairs in which only one side must fail before that side is blamed.

In the worst case, identical builds fail half of the time. They then produce this pattern in 2 of 64
comparisons.
"""
FISHER_ALPHA = 0.002
"""The significance level of each later test of failure rates. Ten tests add up to 2 %."""
MIN_LATENCY_RATE = 20
"""The load, in messages/s, below which too few messages remain for a p99 or a delivery time."""
_HOW_TO_MEASURE = {
    TAIL: "The p99 is not used if over 1 % of the sends create a channel. Use a longer --warmup.",
    DELIVERY: (
        "The delivery time comes from execution traces. Check that the nodes serve "
        "/debug/pprof/trace, that profiling is on, and that the load is at least "
        f"{MIN_LATENCY_RATE} messages/s."
    ),
}
_TRIAGE = ("Triage a failed run, and start again with a new --case <id>.",)


def variances(pairs: Pairs) -> Noise:
    """Estimate the run-to-run noise of each signal.

    The noise is the variance of ``log(head / base)`` across the pairs of runs. Pairs that contain a
    failed run are ignored.
    """
    logs = {name: sequential.log_ratios(_values(name, _carried(pairs))) for name in LIMITS}
    return {name: Variance.from_sample(each) for name, each in logs.items() if each}


def rows(pairs: Pairs, learned: Noise) -> tuple[SignalChange, ...]:
    """Compare the base and head runs, and return one result for each signal.

    Each result is "worse", "better", "same" or "unclear". ``learned`` contains the variances that
    earlier comparisons measured on this machine. Pairs that contain a failed run are ignored,
    unless every pair contains a failed run.
    """
    earlier = noise.widened(learned, variances(pairs))
    shown = _carried(pairs) or pairs
    return tuple(
        _row(name, shown, earlier.get(name, sequential.UNKNOWN))
        for name in (*LIMITS, *WEAK)
        if any(name in run.values for pair in shown for run in pair) or (shown and name in REQUIRED)
    )


def answer(pairs: Pairs, compared: Sequence[SignalChange], deciding: Collection[str]) -> Answer:
    """Return the overall result of a comparison, based on the runs that have finished so far.

    The outcome "unclear" means that more runs are needed.

    Args:
        pairs: The finished runs, as ``(base, head)`` tuples.
        compared: The result for each signal, as returned by :func:`rows`.
        deciding: The names of the signals that determine the outcome. If there are none, the builds
            are compared by how many of their runs failed.
    """
    if run := next((run for pair in pairs for run in pair if not run.measured), None):
        what = run.flaw.text if run.flaw else f"has the verdict {run.category.replace('_', ' ')}"
        why = f"Run {run.bundle.bundle_id} can't be used: it {what}."
        return Answer(
            "not_measured", why, ("Fix that problem, and start again with a new --case <id>.",)
        )
    carried = _carried(pairs)
    if deciding and carried:
        by_signals = _by_signals([row for row in compared if row.signal in deciding])
    elif len(carried) >= MIN_FAILED_PAIRS:
        by_signals = Answer("same", "Both sides meet the expectation.")
    else:
        by_signals = Answer(UNCLEAR, "Too few runs have finished.")
    unmeasured = sorted({TAIL, DELIVERY}.intersection(deciding) - {row.signal for row in compared})
    if by_signals.outcome in ("same", "better") and unmeasured:
        missing = join([signals.title(name) for name in unmeasured])
        by_signals = Answer(by_signals.outcome, f"{by_signals.why} Not compared: {missing}.")
    if by_signals.outcome in ("same", "better") and _delivers_less(carried):
        by_signals = Answer("worse", "Head delivers a message to fewer receivers, in every pair.")
    if len(carried) == len(pairs):
        return by_signals
    found = by_signals if by_signals.outcome == "worse" else _by_failures(pairs) or by_signals
    if found.outcome in ("same", "better") and (
        invalid_reason := validity.first(head for _, head in pairs)
    ):
        return Answer("flaky", f"Head fails intermittently. {invalid_reason}", _TRIAGE)
    return found


def require_latencies(found: Answer, pairs: Pairs) -> Answer:
    """Change a passing answer to "not measured" if a required latency was not compared.

    The p99 send latency is always required. The delivery time is required unless the runs delivered
    no messages. Any other answer is returned unchanged.
    """
    carried = _carried(pairs)
    delivers = any(run.values.get("deliveries_per_message") != 0 for p in carried for run in p)
    expected = (TAIL, DELIVERY) if delivers else (TAIL,)
    missing = [name for name in expected if not sequential.log_ratios(_values(name, carried))]
    # If base always failed, head is better for that reason, and there is nothing to compare.
    if found.outcome not in ("same", "better") or not (carried and missing):
        return found
    titles = join([f"the {signals.title(name)}" for name in missing])
    why = f"No measured signal got worse, but {titles} could not be compared."
    return Answer("not_measured", why, tuple(_HOW_TO_MEASURE[name] for name in missing))


def _carried(pairs: Pairs) -> Pairs:
    return [(base, head) for base, head in pairs if base.passed and head.passed]


def _delivers_less(pairs: Pairs) -> bool:
    """Return whether head made over 5 % fewer deliveries per message than base in every pair.

    On an overloaded host, a single run's own check for losses can miss that.
    """
    delivered = _values("deliveries_per_message", pairs)
    return all(
        base and head is not None and head < (1 - COARSE_SHARE) * base for base, head in delivered
    )


def _values(name: str, pairs: Pairs) -> list[tuple[float | None, float | None]]:
    return [(base.values.get(name), head.values.get(name)) for base, head in pairs]


def _row(name: str, pairs: Pairs, earlier: Variance) -> SignalChange:
    values, limit = _values(name, pairs), LIMITS.get(name, WEAK_LIMIT)
    base, head = zip(*values, strict=True)
    idle = _idle(name, [run for run, _ in pairs]), _idle(name, [run for _, run in pairs])
    logs = sequential.log_ratios(values)
    if not logs:
        return SignalChange(Effect(name, base, head, True, limit), UNCLEAR, idle)
    shift, low, high = sequential.interval(logs, SAME_ALPHA, earlier)
    effect = Effect(name, base, head, True, limit, shift=shift, low=low, high=high, paired=True)
    _, low, high = sequential.interval(logs, CHANGE_ALPHA, earlier)
    suspect = waits.leading(name, [run.waits or () for _, run in pairs]) if shift > 0 else None
    significant = (low or 0.0) * (high or 0.0) > 0 or (suspect is not None and suspect.confirmed)
    change: Direction = "same" if effect.change() == "same" else UNCLEAR
    if significant and abs(shift) >= limit / 2:
        change = "worse" if (shift > 0) != (name == "sent_rate") else "better"
    return SignalChange(effect, change, idle, suspect=suspect)


def _idle(name: str, runs: Sequence[Run]) -> float | None:
    """Return the part of a cost per message that the nodes also have without any load."""
    per_second = known([run.idle.get(name) for run in runs])
    rates = known([run.values.get("sent_rate") or None for run in runs])
    return fmean(per_second) / fmean(rates) if per_second and rates else None


def _by_signals(deciding: Sequence[SignalChange]) -> Answer:
    """Combine the results of the signals into one answer.

    The answer is "worse" if any signal got worse, and "same" if all signals stayed the same. The
    answer is "better" if a signal improved and no unclear signal could have risen by as much as its
    limit. Otherwise the answer is "unclear".
    """
    changes = {row.change for row in deciding}
    if changes == {"same"}:
        limits = [f"{row.title} {show(row.effect.min_effect, 'share')}" for row in deciding]
        return Answer("same", f"Changes larger than these were ruled out: {', '.join(limits)}.")
    outcome: str = next((change for change in MOVED if change in changes), UNCLEAR)
    undecided = [row.effect for row in deciding if row.change == UNCLEAR]
    if outcome == "better" and any(e.high is None or e.high >= e.min_effect for e in undecided):
        outcome = UNCLEAR  # the gain may be paid for elsewhere: rule that out as for "same"
    named = [row for row in deciding if row.change == outcome]
    if outcome != UNCLEAR:
        site = next(filter(None, map(_call_site, named)), "")
        return Answer(outcome, f"Head is {outcome} than base: {_listed(named)}.{site}")
    if (first := likeliest_regression(named)) is None:
        return Answer(
            outcome,
            f"No increase was confirmed, but these results are inconclusive: {_listed(named)}.",
        )
    why = f"The most likely regression is {_listed([first])}, which may still be noise."
    return Answer(outcome, why + _call_site(first))


def likeliest_regression(compared: Sequence[SignalChange]) -> SignalChange | None:
    """Return the inconclusive signal that is most likely to be a real regression.

    Only signals that increased are considered. Returns None if there is no such signal.

    The signals are ranked by how many pairs of runs showed a longer wait at the same call site.
    Ties go to the signal with the largest increase relative to its limit.
    """

    def evidence(row: SignalChange) -> tuple[int, float]:
        rise = math.log1p(row.effect.shift or 0.0) / math.log1p(row.effect.min_effect)
        return row.suspect.seen_in if row.suspect else 0, rise

    undecided = (row for row in compared if row.decides and row.change == UNCLEAR)
    risen = (row for row in undecided if (row.effect.shift or 0.0) > 0)
    return max(risen, key=evidence, default=None)


def _listed(compared: Sequence[SignalChange]) -> str:
    return join([f"{row.title} {row.difference}" for row in compared])


def _call_site(row: SignalChange) -> str:
    """Return a space and a sentence about the wait that grew in a signal; "" if none did."""
    if row.suspect is None:
        return ""
    wait = row.suspect.wait
    messages = {LATENCY: "sends", TAIL: "the slowest sends", DELIVERY: "deliveries"}[row.signal]
    return (
        f" In {row.suspect.seen_in} of {counted(row.suspect.pairs, 'pair')}, {messages} waited "
        f"{show(wait.seconds, 's')} longer in {short(wait.function)} ({wait.position})."
    )


def _by_failures(pairs: Pairs) -> Answer | None:
    """Return the answer that follows from which runs failed, such as "worse" or "flaky".

    Returns None if failures were rare and always hit both runs of a pair. Such failures are
    attributed to the host.
    """
    base, head = ([run.failure for run in side if run.failure] for side in zip(*pairs, strict=True))
    both = sum(bool(one.failure and other.failure) for one, other in pairs)
    if both > max(1, len(pairs) / 2):
        return Answer("both_fail", f"Both sides fail. Head: {head[-1]}")
    if len(base) == len(head) == both:
        return None
    lead = abs(len(head) - len(base))
    chance = ranks.fisher((len(base), len(pairs)), (len(head), len(pairs)))
    if lead == len(pairs) >= MIN_FAILED_PAIRS or chance <= FISHER_ALPHA:
        if len(head) > len(base):
            return Answer(
                "worse", f"Head fails, but base passes. In the failed run: {head[-1].rstrip('.')}."
            )
        return Answer(
            "better", f"Head passes, but base fails. In the failed run: {base[-1].rstrip('.')}."
        )
    counts = f"{len(base)} of base and {len(head)} of head"
    why = f"Some runs failed, {counts}: {(head or base)[-1].rstrip('.')}."
    if len(pairs) < MIN_FAILED_PAIRS or lead > len(pairs) / 2:
        return Answer(UNCLEAR, why)
    return Answer("flaky", why, _TRIAGE)
