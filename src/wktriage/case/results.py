"""Data types for the results of an experiment, including effect sizes and the final outcome."""

from __future__ import annotations

from collections.abc import Sequence
from enum import StrEnum
from typing import Literal

import msgspec

from wktriage.diagnosis import signals
from wktriage.diagnosis.text import counted


class Outcome(StrEnum):
    """The outcome of an experiment."""

    SUPPORTED = "supported"
    REFUTED = "refuted"
    INCONCLUSIVE = "inconclusive"


class Effect(msgspec.Struct, frozen=True):
    """The effect of a treatment on one signal.

    ``control`` and ``treatment`` hold the signal's value in each run, or None if that value is
    unknown. ``shift`` is the estimated change. ``low`` and ``high`` are the bounds of its
    confidence interval. An estimate or a bound is None if there are too few runs to compute it.

    ``relative`` selects the unit of ``shift``, ``low``, ``high``, ``min_effect`` and
    ``noise_floor``. If ``relative`` is true, these fields are fractions of the control's median, so
    0.1 means 10 %. Otherwise they use the signal's own unit.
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
        """Classify the change based on its confidence interval.

        The result is "more" or "less" if the whole interval lies beyond both the minimum effect and
        the noise. It is "same" if the interval rules out a change as large as the minimum effect.
        In all other cases, the result is "unclear".
        """
        if self.low is None or self.high is None:
            return "unclear"
        beyond = max(self.min_effect, self.noise_floor or 0.0)
        if self.low > beyond:
            return "more"
        if self.high < -beyond:
            return "less"
        return "same" if -self.min_effect < self.low <= self.high < self.min_effect else "unclear"

    def amount(self, size: float | None, sign: str = "+") -> str:
        """Format the size of a change, such as "+12.5 %" if relative or "+0.125" if absolute.

        Pass ``sign=""`` to omit the plus sign. Returns "unknown" if ``size`` is None.
        """
        if size is None:
            return "unknown"
        return f"{size * 100:{sign}.1f} %" if self.relative else f"{size:{sign}.4g}"

    def __str__(self) -> str:
        """Return the change with its interval, the minimum effect, and the noise."""
        change = f"{_title(self.signal)} changed by {self.amount(self.shift)}"
        if self.low is None:
            runs = min(len(known(self.control)), len(known(self.treatment)))
            chance = f"with {counted(runs, 'run')} per side, this may be chance"
            return f"{change}; {chance}"
        noise = "measured side by side" if self.paired else "noise not measured"
        if self.noise_floor is not None:
            noise = f"this host's own noise is {self.amount(self.noise_floor, '')}"
        return (
            f"{change} ({self.amount(self.low)} to {self.amount(self.high)}); "
            f"the minimum effect is {self.amount(self.min_effect, '')}; {noise}"
        )


class Count(msgspec.Struct, frozen=True):
    """A counter's value in each control run and each treatment run.

    ``what`` names the counter, such as ``send_errors``. A value of None means that the count is
    unknown.

    The class also records whether each run met the experiment's expectation, using 1 for yes and 0
    for no.
    """

    what: str
    control: tuple[int | None, ...]
    treatment: tuple[int | None, ...]

    def appeared(self) -> bool:
        """Return whether the counted event occurred in a treatment run but in no control run."""
        return any(self.treatment) and not any(self.control)

    def __str__(self) -> str:
        parts = []
        for side, counts in (("control", self.control), ("treatment", self.treatment)):
            if measured := known(counts):
                runs = counted(len(measured), f"{side} run")
                parts.append(f"in {sum(map(bool, measured))} of {runs}")
            if None in counts:
                parts.append(f"unknown in {counted(counts.count(None), f'{side} run')}")
        return f"{_title(self.what)} {' and '.join(parts)}"


class Evaluation(msgspec.Struct, frozen=True):
    """The statistical evaluation of an experiment's runs.

    Attributes:
        held: A record of which runs met the expectation.
        errors: The error counters that rose or are unknown.
        level: The significance level of this evaluation. An experiment can be evaluated several
            times, so each evaluation uses only part of the total alpha.
        more_pairs: The estimated number of additional run pairs needed for a conclusive result, or
            None if there is no estimate.
    """

    outcome: Outcome
    why: str
    comparisons: tuple[Effect, ...]
    held: Count
    errors: tuple[Count, ...]
    level: float
    more_pairs: int | None = None


def _title(name: str) -> str:
    """Return a signal's display name, or its plain name if this version does not know it."""
    return signals.title(name) if name in signals.catalogue() else name


def known(values: Sequence[float | None]) -> list[float]:
    """Return the values that are not None."""
    return [value for value in values if value is not None]
