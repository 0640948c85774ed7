"""Exact statistical tests for comparing a few control runs with a few treatment runs.

The tests are for runs that took place one after another. Each run contributes one value.

The confidence interval is derived from the Mann-Whitney test. Its bounds are taken from the sorted
differences between all treatment and control values (Hollander, Wolfe & Chicken, *Nonparametric
Statistical Methods*).

In this example, the treatment is higher by 10, and the 95 % confidence interval is 7 to 13:

>>> interval([100, 101, 102, 103], [110, 111, 112, 113], alpha=0.05)
(10.0, 7, 13)
"""

from __future__ import annotations

import math
from bisect import bisect_right
from collections.abc import Callable, Sequence
from functools import cache
from itertools import accumulate
from random import Random
from statistics import median, quantiles, variance

PLANNED_ALPHA_SHARE = 2 / 3
POWER = 0.8
POWER_DRAWS = 400
MORE_PAIRS: tuple[int, ...] = (*range(1, 13), 14, 16, 20, 24, 28, 32, 36)
NOISE_DRAWS = 2000


def interval(
    control: Sequence[float], treatment: Sequence[float], alpha: float
) -> tuple[float, float | None, float | None]:
    """Estimate how much higher the treatment values are than the control values.

    Returns ``(shift, low, high)``. The shift is the median of all pairwise differences. ``low`` and
    ``high`` bound its confidence interval, which has a level of at least ``1 - alpha``. Both bounds
    are None if there are too few values.
    """
    differences = sorted(after - before for after in treatment for before in control)
    left_out = bisect_right(_risks(len(control), len(treatment)), alpha) - 1
    if left_out < 0:
        return median(differences), None, None
    return median(differences), differences[left_out], differences[-1 - left_out]


def mann_whitney(controls: int, treatments: int) -> list[float]:
    """Return a table of two-sided Mann-Whitney p-values for the given sample sizes.

    The list is indexed by the statistic U, which is the number of (control, treatment) pairs in
    which the control value is larger. The distribution of U is symmetric, so the list covers only
    the lower half. The exact probabilities come from Gaussian binomial coefficients.
    """
    orders = [1] + [0] * (controls * treatments)
    for n in range(1, controls + 1):
        for u in range(len(orders) - 1, treatments + n - 1, -1):
            orders[u] -= orders[u - treatments - n]
        for u in range(n, len(orders)):
            orders[u] += orders[u - n]
    below, every = accumulate(orders[: (len(orders) + 1) // 2]), sum(orders)
    return [min(1.0, 2 * count / every) for count in below]


# Not a decorator, since `make mutants` leaves decorated functions alone.
_risks = cache(mann_whitney)


def attained(controls: int, treatments: int, alpha: float) -> float:
    """Return the significance level that a Mann-Whitney test really has with these sample sizes.

    Small samples allow only a few distinct p-values. The result is the largest possible p-value
    that does not exceed ``alpha``. The result is 0 if the samples are too small to ever be
    significant.
    """
    return max((risk for risk in _risks(controls, treatments) if risk <= alpha), default=0.0)


def fisher(control: tuple[int, int], treatment: tuple[int, int]) -> float:
    """Return the two-sided p-value of Fisher's exact test.

    Each argument is a tuple of the number of positive runs and the total number of runs.
    """
    (shown, runs), (others, other_runs) = control, treatment
    both = shown + others
    tables = [math.comb(runs, n) * math.comb(other_runs, both - n) for n in range(both + 1)]
    return sum(count for count in tables if count <= tables[shown]) / sum(tables)


def next_level(alpha: float, spent: Sequence[float]) -> float:
    """Return the significance level for the next evaluation of an experiment.

    ``alpha`` is the budget for all evaluations together, and ``spent`` lists the levels that
    earlier evaluations used. The first evaluation gets two thirds of the budget. Each later
    evaluation gets half of the remainder.

    The total risk of a false positive therefore stays below ``alpha``. This method is called alpha
    spending (Lan & DeMets 1983).
    """
    return max(0.0, alpha - sum(spent)) / 2 if any(spent) else alpha * PLANNED_ALPHA_SHARE


def more_pairs(
    control: Sequence[float],
    treatment: Sequence[float],
    decides: Callable[[Sequence[float], Sequence[float]], bool],
    *,
    counted: bool = False,
) -> int | None:
    """Estimate how many more pairs of runs give an 80 % chance of a conclusive result.

    The function appends simulated values to both samples and calls ``decides`` to ask whether the
    result is conclusive. Returns None if 36 more pairs would not be enough.

    By default, the simulated values are normally distributed around the median of each sample. Pass
    ``counted=True`` if every value is 0 or 1. The values are then resampled from the existing runs.
    """
    # One run per side is enough to draw from, but has no variance.
    deviation = 0.0 if counted else math.sqrt((variance(control) + variance(treatment)) / 2)

    def like(side: Sequence[float], random: Random, pairs: int) -> list[float]:
        if counted:
            return random.choices(side, k=pairs)
        middle = median(side)
        return [random.gauss(middle, deviation) for _ in range(pairs)]

    for pairs in MORE_PAIRS:
        random = Random(pairs)  # noqa: S311 (to be repeatable, not secret)
        decided = sum(
            decides(
                [*control, *like(control, random, pairs)],
                [*treatment, *like(treatment, random, pairs)],
            )
            for _ in range(POWER_DRAWS)
        )
        if decided >= POWER * POWER_DRAWS:
            return pairs
    return None


def noise_floor(equal_runs: Sequence[float], repeats: int) -> float | None:
    """Estimate how large a difference between two groups of runs can be from noise alone.

    ``equal_runs`` contains values from runs with identical inputs. The function repeatedly draws
    two random groups of size ``repeats``, and returns the 95th percentile of their difference.
    Returns None if there are too few values to fill both groups.
    """
    if len(equal_runs) < 2 * repeats:
        return None
    random = Random(0)  # noqa: S311 (to be repeatable, not secret)
    shifts = []
    for _ in range(NOISE_DRAWS):
        drawn = random.sample(equal_runs, 2 * repeats)
        shifts.append(abs(median(a - b for a in drawn[:repeats] for b in drawn[repeats:])))
    return quantiles(shifts, n=20)[-1]
