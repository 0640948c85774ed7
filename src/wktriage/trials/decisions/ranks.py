"""Exact tests for two sides that ran in turn, with a few runs each. Each run counts as one value.

The confidence interval inverts the Mann-Whitney test: its ends are order statistics of all pairwise
differences (Hollander, Wolfe & Chicken, *Nonparametric Statistical Methods*).

For example, with four runs a side, the treatment is 10 higher, and at least 7 with 95 % confidence:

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
    """Return the shift from control to treatment, and the ends of its confidence interval.

    The shift is the median pairwise difference. The confidence level is at least ``1 - alpha``;
    with too few runs for that, the ends are None.
    """
    differences = sorted(after - before for after in treatment for before in control)
    left_out = bisect_right(_risks(len(control), len(treatment)), alpha) - 1
    if left_out < 0:
        return median(differences), None, None
    return median(differences), differences[left_out], differences[-1 - left_out]


def mann_whitney(controls: int, treatments: int) -> list[float]:
    """Return the two-sided p-value of the Mann-Whitney test for each U up to the middle.

    U counts the pairs in which the control has the larger value. The number of orders with a given
    U is a coefficient of the Gaussian binomial.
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
    """Return the actual significance level of a test with this many runs, at most ``alpha``.

    It is 0 if there are too few runs to decide anything.
    """
    return max((risk for risk in _risks(controls, treatments) if risk <= alpha), default=0.0)


def fisher(control: tuple[int, int], treatment: tuple[int, int]) -> float:
    """Return the two-sided p-value of Fisher's exact test; a side is (positive runs, all runs)."""
    (shown, runs), (others, other_runs) = control, treatment
    both = shown + others
    tables = [math.comb(runs, n) * math.comb(other_runs, both - n) for n in range(both + 1)]
    return sum(count for count in tables if count <= tables[shown]) / sum(tables)


def next_level(alpha: float, spent: Sequence[float]) -> float:
    """Return how much of alpha the next evaluation may spend, after what earlier ones ``spent``.

    The planned evaluation gets two thirds, each extension half of the rest. So the sum, and with it
    the overall risk (Bonferroni), stays below alpha (alpha spending: Lan & DeMets 1983).
    """
    return max(0.0, alpha - sum(spent)) / 2 if any(spent) else alpha * PLANNED_ALPHA_SHARE


def more_pairs(
    control: Sequence[float],
    treatment: Sequence[float],
    decides: Callable[[Sequence[float], Sequence[float]], bool],
    *,
    counted: bool = False,
) -> int | None:
    """Return how many more pairs of runs would decide with 80 % power; None if 36 are not enough.

    This is simulated with further runs. ``counted`` values (0 or 1 per run) are drawn from the runs
    of the same side, others from normal distributions with each side's median and the pooled
    standard deviation.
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
    """Return the 95th percentile of the shift between two equal sides with ``repeats`` runs each.

    None with fewer than ``2 * repeats`` runs.
    """
    if len(equal_runs) < 2 * repeats:
        return None
    random = Random(0)  # noqa: S311 (to be repeatable, not secret)
    shifts = []
    for _ in range(NOISE_DRAWS):
        drawn = random.sample(equal_runs, 2 * repeats)
        shifts.append(abs(median(a - b for a in drawn[:repeats] for b in drawn[repeats:])))
    return quantiles(shifts, n=20)[-1]
