"""A confidence interval for pairs of runs that holds however often it is looked at.

It is the confidence sequence of the mixture sequential t-test (Lai 1976, *On confidence
sequences*), in the closed form of Lindon, Ham, Tingley & Bojinov 2022, *Anytime-valid linear models
and regression adjusted causal inference*. It needs no table of noise. Earlier pairs with other
means add degrees of freedom to the estimate of the variance, as in any linear model.
"""

from __future__ import annotations

import math
from collections.abc import Iterable, Sequence
from typing import NamedTuple

LARGEST_RATIO = 100.0
"""Ratios within a pair are cut off here, so that a value of 0 has a logarithm."""

PRECISION = 0.25
"""The test is most sensitive to effects of ``1 / sqrt(PRECISION)`` standard deviations: two, which
is about the limit of each signal on a quiet machine. The error rate holds for any value."""


class Variance(NamedTuple):
    """An estimate of the variance of log ratios, with its degrees of freedom."""

    value: float = 0.0
    degrees: int = 0

    @classmethod
    def from_sample(cls, logs: Sequence[float]) -> Variance:
        """Return the variance around the mean; without degrees of freedom below two values."""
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
    """Return the logarithm of treatment over control, for the pairs in which both are known."""
    ratios = (after / before for before, after in pairs if before and after is not None)
    return [math.log(min(max(ratio, 1 / LARGEST_RATIO), LARGEST_RATIO)) for ratio in ratios]


def interval(
    logs: Sequence[float], alpha: float, earlier: Variance = UNKNOWN
) -> tuple[float, float | None, float | None]:
    """Return the mean change as a share of the control, and the ends of its interval.

    With probability ``1 - alpha``, the true change is inside after every number of pairs. The ends
    are None while there are too few. One pair never has any: it can't tell the sides from their
    places.
    """
    count, mean, own = len(logs), math.fsum(logs) / len(logs), Variance.from_sample(logs)
    variance = Variance.pooled([own, earlier])
    shrinkage = PRECISION / (PRECISION + count)
    bound = (alpha**2 * shrinkage) ** (-1 / (variance.degrees + 1))
    if count < 2 or bound * shrinkage >= 1:
        return math.expm1(mean), None, None
    t_squared = variance.degrees * (bound - 1) / (1 - bound * shrinkage)
    # An outlier moves the mean of a few pairs, and only their own variance shows it.
    margin = math.sqrt(t_squared * max(variance.value, own.value) / count)
    if margin > math.log(LARGEST_RATIO):
        return math.expm1(mean), None, None
    return math.expm1(mean), math.expm1(mean - margin), math.expm1(mean + margin)
