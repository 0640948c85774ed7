"""Evaluates an experiment as supported, refuted or inconclusive.

An expectation is supported only if all its parts are. So testing several signals does not raise the
risk of a false *supported* (intersection-union test, Berger 1982).
"""

from __future__ import annotations

from collections.abc import Sequence
from enum import StrEnum
from statistics import median
from typing import Literal

import msgspec
from msgspec.structs import replace

from wktriage.bundle.readers.jsonl import number
from wktriage.core.model import SignalSet, Tri
from wktriage.diagnosis import signals
from wktriage.experiment import statistics
from wktriage.experiment.registration import MinEffect, Registration, effects, parse
from wktriage.report.verdict_text import counted

NO_MORE = "More runs won't help, since every treatment run has to meet the expectation."
REQUIRED_COUNTERS = ("send_errors", "recv_errors")
"""Every run has these. Other error counters depend on the stack and the version of the servers."""

SCATTER = {
    "cost_cpu": 0.018,
    "cost_allocations": 0.012,
    "cost_allocated": 0.02,
    "cost_calls": 0.015,
    "cost_sent": 0.015,
    "send_server_latency_mean": 0.08,
    "delivery_delay": 0.5,
}
USUAL_SCATTER = 0.15
"""Standard deviation of the ratio between equal builds that run side by side, by signal and for all
others. ``python -m tools.comparisons`` measures it."""


class Outcome(StrEnum):
    """The outcome of an experiment."""

    SUPPORTED = "supported"
    REFUTED = "refuted"
    INCONCLUSIVE = "inconclusive"


class Comparison(msgspec.Struct, frozen=True):
    """One signal on both sides, with one value per run (None: unknown).

    ``shift`` is the change from control to treatment, ``low`` and ``high`` its confidence interval;
    None with too few runs. With ``relative``, they are shares of the control's median (0.1 is 10 %
    more), else in the signal's unit. So are ``min_effect`` and ``noise_floor``.
    """

    signal: str
    control: tuple[float | None, ...]
    treatment: tuple[float | None, ...]
    relative: bool
    min_effect: float
    noise_floor: float | None = None
    shift: float | None = None
    low: float | None = None
    high: float | None = None
    paired: bool = False

    def change(self) -> Literal["more", "less", "same", "unclear"]:
        """Return the direction of the change, if it exceeds the minimum effect and the noise."""
        if self.low is None or self.high is None:
            return "unclear"
        beyond = max(self.min_effect, self.noise_floor or 0.0)
        if self.low > beyond:
            return "more"
        if self.high < -beyond:
            return "less"
        return "same" if -self.min_effect < self.low <= self.high < self.min_effect else "unclear"

    def amount(self, size: float | None, sign: str = "+") -> str:
        """Format a change or an effect size."""
        if size is None:
            return "unknown"
        return f"{size * 100:{sign}.1f} %" if self.relative else f"{size:{sign}.4g}"

    def __str__(self) -> str:
        """Return the change with its interval, the minimum effect, and the noise."""
        if self.low is None:
            runs = min(len(known(self.control)), len(known(self.treatment)))
            chance = f"with {counted(runs, 'run')} per side, this may be chance"
            return f"{self.signal} changed by {self.amount(self.shift)}; {chance}"
        noise = "measured side by side" if self.paired else "noise not measured"
        if self.noise_floor is not None:
            noise = f"this host's own noise is {self.amount(self.noise_floor, '')}"
        return (
            f"{self.signal} changed by {self.amount(self.shift)} ({self.amount(self.low)} to "
            f"{self.amount(self.high)}); effects from {self.amount(self.min_effect, '')} matter, "
            f"{noise}"
        )


class Count(msgspec.Struct, frozen=True):
    """A count for each run: errors, or 1 if the expectation was met (None: unknown)."""

    what: str
    control: tuple[int | None, ...]
    treatment: tuple[int | None, ...]

    def appeared(self) -> bool:
        """Return whether it occurs in a treatment run, and was seen in no control run."""
        return any(self.treatment) and not any(self.control)

    def __str__(self) -> str:
        parts = []
        for side, counts in (("control", self.control), ("treatment", self.treatment)):
            if measured := known(counts):
                runs = counted(len(measured), f"{side} run")
                parts.append(f"in {sum(map(bool, measured))} of {runs}")
            if None in counts:
                parts.append(f"unknown in {counted(counts.count(None), f'{side} run')}")
        return f"{self.what} {' and '.join(parts)}"


class Evaluation(msgspec.Struct, frozen=True):
    """The result of an experiment.

    ``held`` says which runs met the expectation, ``errors`` which error counters rose or are
    unknown, ``level`` how much of alpha this evaluation spent. ``more_pairs`` is how many more
    pairs of runs would probably decide it; None if unknown.
    """

    outcome: Outcome
    why: str
    comparisons: tuple[Comparison, ...]
    held: Count
    errors: tuple[Count, ...]
    level: float
    more_pairs: int | None = None


def known(values: Sequence[float | None]) -> list[float]:
    """Return the values without the unknown ones."""
    return [value for value in values if value is not None]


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
    """Evaluate the runs that count.

    ``spent`` has the levels of earlier evaluations. ``equal_runs`` are other runs with the
    control's inputs, which show the noise of this host.
    """
    alpha = statistics.next_level(registration.alpha, spent)
    level = statistics.attained(len(control), len(treatment), alpha)
    if registration.together and len(treatment) > 1:
        level = alpha
    later = statistics.next_level(registration.alpha, [*spent, level])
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
        scatter = SCATTER.get(signal, USUAL_SCATTER) if registration.together else None
        comparison = compare(signal, one, other, registration.min_effect, alpha, noise, scatter)
        comparisons.append(comparison)
        parts.append(_measured(comparison, later, rises=rises))
    if level and all(falsified.evaluate(run).tri is Tri.YES for run in treatment):
        why = f"{registration.falsified_if} in every treatment run."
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
    scatter: float | None = None,
) -> Comparison:
    """Compare the values of both sides, one per run, at significance level ``alpha``.

    The noise floor comes from ``equal_runs``, other runs with the control's inputs. Runs that were
    done side by side have a ``scatter`` instead: see SCATTER.
    """
    comparison = Comparison(
        signal, tuple(control), tuple(treatment), min_effect.relative, min_effect.size
    )
    left, right = known(control), known(treatment)
    if scatter is not None:
        both = zip(control, treatment, strict=True)
        pairs = [(before, after) for before, after in both if before and after is not None]
        if not pairs:
            return comparison
        unit = 1.0 if min_effect.relative else median(left)
        middle, *ends = (unit * size for size in statistics.paired_interval(pairs, alpha, scatter))
        comparison = replace(comparison, shift=middle, paired=True)
        # One pair can't tell the sides from their places.
        return replace(comparison, low=ends[0], high=ends[1]) if len(pairs) > 1 else comparison
    unit = abs(median(left)) if left and min_effect.relative else 1.0
    if min(len(left), len(right)) < 2 or not unit:
        return comparison
    floor = statistics.noise_floor(known(equal_runs), min(len(left), len(right)))
    shift, low, high, floor = (
        None if size is None else size / unit
        for size in (*statistics.interval(left, right, alpha), floor)
    )
    return replace(comparison, shift=shift, low=low, high=high, noise_floor=floor)


def _measured(comparison: Comparison, later: float, *, rises: bool) -> Part:
    """Return whether a signal moved as expected. ``later`` is the next evaluation's level."""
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

    more = statistics.more_pairs(left, right, decides)
    return outcome, f"{comparison}. {_more(more)}", more


def _moved(comparison: Comparison, *, rises: bool) -> Outcome:
    if comparison.change() == ("more" if rises else "less"):
        return Outcome.SUPPORTED
    against = comparison.high if rises else comparison.low
    if against is not None and (against if rises else -against) < comparison.min_effect:
        return Outcome.REFUTED
    return Outcome.INCONCLUSIVE


def _counted(seen: Count, alpha: float, later: float) -> Part:
    """Test whether the treatment runs meet the expectation more often (Fisher's exact test)."""
    left, right = known(seen.control), known(seen.treatment)
    if not left or not right:
        return Outcome.INCONCLUSIVE, f"{seen}: too few runs.", None

    def decides(one: Sequence[float], other: Sequence[float], level: float = later) -> bool:
        sides = [(round(sum(side)), len(side)) for side in (one, other)]
        return all(other) and statistics.fisher(*sides) <= level

    if decides(left, right, alpha):
        return Outcome.SUPPORTED, f"{seen}.", None
    if not all(right):
        return Outcome.INCONCLUSIVE, f"{seen}. {NO_MORE}", None
    more = statistics.more_pairs(left, right, decides, counted=True)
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
