"""Estimates by how much two builds differ, so that a comparison can stop as soon as that is clear.

Each pair of runs gives one ratio: the treatment's cost over the control's. An ordinary confidence
interval is only valid for a number of pairs that was fixed beforehand; whoever checks it after each
pair gets far more false alarms. The interval here is wider, and valid after every pair at once.

It is the confidence sequence of the mixture sequential t-test (Lai 1976, *On confidence
sequences*), in the closed form of Lindon, Ham, Tingley & Bojinov 2022, *Anytime-valid linear models
and regression adjusted causal inference*. It works on the logarithms of the ratios.

For example, a treatment costs about 10 % more. Three pairs give no interval yet. Five give one that
excludes 0, so the difference is real:

>>> logs = log_ratios([(100, 110), (100, 112), (100, 108), (100, 111), (100, 109)])
>>> def percent(result):
...     return [share and round(100 * share, 1) for share in result]
>>> percent(interval(logs[:3], alpha=0.05))
[10.0, None, None]
>>> percent(interval(logs, alpha=0.05))
[10.0, 6.3, 13.8]

Earlier comparisons on the same machine show its noise, whatever their own means were. With their
variance pooled in, here a standard deviation of 1.5 %, two pairs are enough:

>>> percent(interval(logs[:2], alpha=0.05, earlier=Variance(0.015**2, degrees=8)))
[11.0, 6.6, 15.6]
"""

from __future__ import annotations

import math
from collections.abc import Iterable, Sequence
from typing import NamedTuple

LARGEST_RATIO = 100.0
"""Ratios within a pair are cut off here, so that a value of 0 has a logarithm."""

PRIOR_PRECISION = 0.25
"""The test is most sensitive to effects of ``1 / sqrt(PRIOR_PRECISION)`` standard deviations: two,
which is about the limit of each signal on a quiet machine. The error rate holds for any value."""


class Variance(NamedTuple):
    """An estimate of the variance of log ratios, with its degrees of freedom."""

    value: float = 0.0
    degrees: int = 0

    @classmethod
    def from_sample(cls, logs: Sequence[float]) -> Variance:
        """Return the sample variance of n values, which has n - 1 degrees of freedom.

        With fewer than two values, both the variance and the degrees of freedom are 0.
        """
        if len(logs) < 2:
            return cls()
        mean = math.fsum(logs) / len(logs)
        return cls(math.fsum((log - mean) ** 2 for log in logs) / (len(logs) - 1), len(logs) - 1)

    @classmethod
    def pooled(cls, parts: Sequence[Variance]) -> Variance:
        """Return the mean of several estimates, weighted by their degrees of freedom."""
        degrees = sum(part.degrees for part in parts)
        squares = math.fsum(part.value * part.degrees for part in parts)
        return cls(squares / degrees, degrees) if degrees else cls()


UNKNOWN = Variance()


def log_ratios(pairs: Iterable[tuple[float | None, float | None]]) -> list[float]:
    """Return ``log(treatment / control)`` for each ``(control, treatment)`` pair.

    A pair is skipped if a value is None or the control is 0. Ratios are clamped to the range from
    0.01 to 100.
    """
    ratios = (after / before for before, after in pairs if before and after is not None)
    return [math.log(min(max(ratio, 1 / LARGEST_RATIO), LARGEST_RATIO)) for ratio in ratios]


def interval(
    logs: Sequence[float], alpha: float, earlier: Variance = UNKNOWN
) -> tuple[float, float | None, float | None]:
    """Estimate the relative change between two builds, with a confidence interval.

    The interval remains valid if you recompute it after every new pair of runs.

    Args:
        logs: The value of ``log(treatment / control)`` for each pair of runs.
        alpha: The accepted probability that the interval ever excludes the true change.
        earlier: The variance that earlier comparisons measured on the same machine.

    Returns:
        A tuple ``(change, low, high)``, in which 0.1 means an increase of 10 %. The bounds are None
            if there are too few pairs. At least two pairs are needed, so that each build has run on
            both clusters.
    """
    count = len(logs)
    mean = math.fsum(logs) / count
    own = Variance.from_sample(logs)
    variance = Variance.pooled([own, earlier])
    # A true mean is rejected when the Bayes factor against it reaches 1 / alpha. With the t
    # statistic t and d degrees of freedom, that is when (d + t²) / (d + shrinkage * t²) reaches
    # the bound. The left side stays below 1 / shrinkage, so too few pairs can't reject anything.
    shrinkage = PRIOR_PRECISION / (PRIOR_PRECISION + count)
    bound = (alpha**2 * shrinkage) ** (-1 / (variance.degrees + 1))
    if count < 2 or bound * shrinkage >= 1:
        return math.expm1(mean), None, None
    t_squared = variance.degrees * (bound - 1) / (1 - bound * shrinkage)
    # An outlier moves the mean of a few pairs, and only their own variance shows it.
    margin = math.sqrt(t_squared * max(variance.value, own.value) / count)
    if margin > math.log(LARGEST_RATIO):
        return math.expm1(mean), None, None
    return math.expm1(mean), math.expm1(mean - margin), math.expm1(mean + margin)
