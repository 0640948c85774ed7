"""The results of an experiment: what changed by how much, and what that means."""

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
            f"effects from {self.amount(self.min_effect, '')} matter, {noise}"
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
        return f"{_title(self.what)} {' and '.join(parts)}"


class Evaluation(msgspec.Struct, frozen=True):
    """The result of an experiment.

    ``held`` says which runs met the expectation, ``errors`` which error counters rose or are
    unknown, ``level`` how much of alpha this evaluation spent. ``more_pairs`` is how many more
    pairs of runs would probably decide it; None if unknown.
    """

    outcome: Outcome
    why: str
    comparisons: tuple[Effect, ...]
    held: Count
    errors: tuple[Count, ...]
    level: float
    more_pairs: int | None = None


def _title(name: str) -> str:
    """Return the title of a signal. A case of another version may have one that we don't know."""
    return signals.title(name) if name in signals.catalogue() else name


def known(values: Sequence[float | None]) -> list[float]:
    """Return the values without the unknown ones."""
    return [value for value in values if value is not None]
