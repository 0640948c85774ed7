"""Decides whether an experiment's hypothesis is supported, refuted or still undecided.

An expected result can consist of several conditions, and every condition must pass its own test.
Adding conditions therefore does not increase the risk of a false positive. This method is the
intersection-union test (Berger 1982).
"""

from __future__ import annotations

from collections.abc import Sequence
from statistics import median

from msgspec.structs import replace

from wktriage.bundle.readers.jsonl import number
from wktriage.case.registration import MinEffect, Registration, effects, parse
from wktriage.case.results import Count, Effect, Evaluation, Outcome, known
from wktriage.core.model import SignalSet, Tri
from wktriage.diagnosis import signals
from wktriage.diagnosis.text import counted
from wktriage.trials.decisions import ranks, sequential

NO_MORE = "More runs won't help, since every treatment run has to meet the expectation."
REQUIRED_COUNTERS = ("send_errors", "recv_errors")
"""Every run has these. Other error counters depend on the stack and the version of the servers."""


Part = tuple[Outcome, str, int | None]
"""The result for one part of an expectation: outcome, reason, and how many more pairs decide it."""


def evaluate(
    registration: Registration,
    control: Sequence[SignalSet],
    treatment: Sequence[SignalSet],
    *,
    spent: Sequence[float] = (),
    equal_runs: Sequence[SignalSet] = (),
) -> Evaluation:
    """Decide whether the runs of an experiment show the expected result.

    Args:
        registration: The definition of the experiment, including the expected result.
        control: The signals of each run without the change.
        treatment: The signals of each run with the change.
        spent: The significance levels of earlier evaluations of this experiment. They are deducted
            from the experiment's total alpha.
        equal_runs: The signals of other runs that had the same inputs as the control. They are used
            to estimate the host's noise.
    """
    alpha = ranks.next_level(registration.alpha, spent)
    level = ranks.attained(len(control), len(treatment), alpha)
    if registration.together and len(treatment) > 1:
        level = alpha
    later = ranks.next_level(registration.alpha, [*spent, level])
    expected = parse(registration.expected, "expect")
    falsified = parse(registration.falsified_if, "falsified_if")

    def held(run: SignalSet) -> int | None:
        tri = expected.evaluate(run).tri
        return None if tri is Tri.UNKNOWN else int(tri is Tri.YES)

    seen = Count("Expectation met", tuple(map(held, control)), tuple(map(held, treatment)))
    comparisons = []
    parts: list[Part] = []
    for effect in dict.fromkeys(effects(expected)):
        if effect is None:
            parts.append(_counted(seen, alpha, later))
            continue
        signal, rises = effect
        one, other, noise = (
            [number(run.value(signal)) for run in side] for side in (control, treatment, equal_runs)
        )
        if registration.together:
            comparison = within_pairs(
                signal, one, other, registration.min_effect, registration.alpha
            )
        else:
            comparison = compare(signal, one, other, registration.min_effect, alpha, noise)
        comparisons.append(comparison)
        parts.append(_measured(comparison, later, rises=rises))
    if level and all(falsified.evaluate(run).tri is Tri.YES for run in treatment):
        why = f"The refuting condition {registration.falsified_if} was true in every treatment run."
        parts.insert(0, (Outcome.REFUTED, why, None))
    if not all(seen.treatment):
        parts.insert(0, (Outcome.INCONCLUSIVE, f"{seen}. {NO_MORE}", None))
    outcome, why, more = _together(parts)
    return Evaluation(
        outcome, why, tuple(comparisons), seen, _errors(control, treatment), level, more
    )


def compare(
    signal: str,
    control: Sequence[float | None],
    treatment: Sequence[float | None],
    min_effect: MinEffect,
    alpha: float,
    equal_runs: Sequence[float | None] = (),
) -> Effect:
    """Estimate how much a signal differs between control and treatment runs that ran sequentially.

    ``control`` and ``treatment`` contain one value per run. The result includes a confidence
    interval at the significance level ``alpha``.

    ``equal_runs`` contains values from other runs that had the same inputs as the control. These
    values show how large a difference can be from noise alone.
    """
    comparison = Effect(
        signal, tuple(control), tuple(treatment), min_effect.relative, min_effect.size
    )
    left, right = known(control), known(treatment)
    unit = abs(median(left)) if left and min_effect.relative else 1.0
    if min(len(left), len(right)) < 2 or not unit:
        return comparison
    floor = ranks.noise_floor(known(equal_runs), min(len(left), len(right)))
    shift, low, high, floor = (
        None if size is None else size / unit
        for size in (*ranks.interval(left, right, alpha), floor)
    )
    return replace(comparison, shift=shift, low=low, high=high, noise_floor=floor)


def within_pairs(
    signal: str,
    control: Sequence[float | None],
    treatment: Sequence[float | None],
    min_effect: MinEffect,
    alpha: float,
) -> Effect:
    """Estimate how much a signal differs between control and treatment runs that ran in parallel.

    Values at the same index of ``control`` and ``treatment`` form a pair. The result includes a
    confidence interval at the significance level ``alpha``. The interval remains valid if you call
    this function again after every new pair.
    """
    effect = Effect(signal, tuple(control), tuple(treatment), min_effect.relative, min_effect.size)
    logs = sequential.log_ratios(zip(control, treatment, strict=True))
    if not logs:
        return effect
    unit = 1.0 if min_effect.relative else median(known(control))
    shift, low, high = (
        None if size is None else unit * size for size in sequential.interval(logs, alpha)
    )
    return replace(effect, shift=shift, low=low, high=high, paired=True)


def _measured(comparison: Effect, later: float, *, rises: bool) -> Part:
    """Return whether a signal moved as expected, why, and how many more pairs would decide it.

    ``later`` is the significance level that the next evaluation may use.
    """
    outcome = _moved(comparison, rises=rises)
    if outcome is not Outcome.INCONCLUSIVE or comparison.shift is None:
        return outcome, f"{comparison}.", None
    if comparison.paired:
        return outcome, f"{comparison}.", 1
    left, right = known(comparison.control), known(comparison.treatment)
    size = MinEffect(comparison.min_effect, comparison.relative)
    floor = comparison.noise_floor

    def decides(one: Sequence[float], other: Sequence[float]) -> bool:
        later_on = compare(comparison.signal, one, other, size, later)
        later_on = replace(later_on, noise_floor=floor)
        return _moved(later_on, rises=rises) is not Outcome.INCONCLUSIVE

    more = ranks.more_pairs(left, right, decides)
    return outcome, f"{comparison}. {_more(more)}", more


def _moved(comparison: Effect, *, rises: bool) -> Outcome:
    if comparison.change() == ("more" if rises else "less"):
        return Outcome.SUPPORTED
    against = comparison.high if rises else comparison.low
    if against is not None and (against if rises else -against) < comparison.min_effect:
        return Outcome.REFUTED
    return Outcome.INCONCLUSIVE


def _counted(seen: Count, alpha: float, later: float) -> Part:
    """Test whether the treatment runs meet the expectation more often (Fisher's exact test).

    Support also needs every treatment run to meet it. Otherwise it is inconclusive, never refuted.
    """
    left, right = known(seen.control), known(seen.treatment)
    if not left or not right:
        return Outcome.INCONCLUSIVE, f"{seen}: too few runs.", None

    def decides(one: Sequence[float], other: Sequence[float], level: float = later) -> bool:
        sides = [(round(sum(side)), len(side)) for side in (one, other)]
        return all(other) and ranks.fisher(*sides) <= level

    if decides(left, right, alpha):
        return Outcome.SUPPORTED, f"{seen}.", None
    if not all(right):
        return Outcome.INCONCLUSIVE, f"{seen}. {NO_MORE}", None
    more = ranks.more_pairs(left, right, decides, counted=True)
    return Outcome.INCONCLUSIVE, f"{seen}. {_more(more)}", more


def _together(parts: Sequence[Part]) -> Part:
    for wanted in (Outcome.REFUTED, Outcome.INCONCLUSIVE):
        found = [part for part in parts if part[0] is wanted]
        if found:
            more = [part[2] for part in found]
            known = [pairs for pairs in more if pairs is not None]
            return wanted, found[0][1], max(known) if len(known) == len(more) else None
    return Outcome.SUPPORTED, " ".join(part[1] for part in parts), None


def _more(pairs: int | None) -> str:
    if pairs is None:
        return "With similar results, even 36 more pairs of runs would not decide it."
    return f"With similar results, {counted(pairs, 'more pair')} of runs would decide it."


def _errors(control: Sequence[SignalSet], treatment: Sequence[SignalSet]) -> tuple[Count, ...]:
    """Return the error counters that rose in a run, or are missing from one."""
    names = [
        name
        for name, entry in signals.catalogue().items()
        if name.endswith("_errors") and entry["unit"] == "count" and entry["scope"] != "node"
    ]

    def values(side: Sequence[SignalSet], name: str) -> tuple[int | None, ...]:
        numbers = (number(run.value(name)) for run in side)
        return tuple(None if value is None else round(value) for value in numbers)

    def matters(count: Count) -> bool:
        seen = {*count.control, *count.treatment}
        return seen != {0} and (seen != {None} or count.what in REQUIRED_COUNTERS)

    counts = (Count(name, values(control, name), values(treatment, name)) for name in names)
    return tuple(filter(matters, counts))
