"""Distinguishes steady growth from noise and from a cache that is filling.

The series is split into parts, and each part's minimum must exceed the previous minimum. In the
first example, a heap grows by 5 per second beneath the sawtooth pattern of garbage collection. In
the second, a cache levels off:

>>> trend = Trend(parts=4, last_step=0.4)
>>> trend.growth(list(enumerate([10, 50, 20, 45, 30, 70, 40, 60])))
5.0
>>> trend.growth(list(enumerate([10, 50, 30, 45, 38, 70, 40, 60]))) is None
True
"""

from __future__ import annotations

from collections.abc import Sequence
from itertools import pairwise
from operator import itemgetter
from statistics import linear_regression
from typing import NamedTuple

Points = Sequence[tuple[float, float]]
"""Pairs of time (seconds) and value, the oldest first."""


class Trend(NamedTuple):
    """What counts as steady growth: the minimums of all ``parts`` of a series must rise.

    Minimums are not affected by garbage collections, compactions or bursts. Each increase between
    two parts must be at least ``every_step`` times the mean increase. The last increase must be at
    least ``last_step`` times the mean.
    """

    parts: int
    every_step: float = 0.0
    last_step: float = 0.0

    def growth(self, points: Points) -> float | None:
        """Return the growth per second of evenly spaced points, or None if it is not steady.

        All parts have the same number of points, because a smaller part tends to have a higher
        minimum.
        """
        if not (size := len(points) // self.parts):
            return None
        starts = [round(n * (len(points) - size) / (self.parts - 1)) for n in range(self.parts)]
        lowest = (min(points[n : n + size], key=itemgetter(1)) for n in starts)
        times, floors = zip(*lowest, strict=True)
        steps = [later - earlier for earlier, later in pairwise(floors)]
        mean = sum(steps) / len(steps)
        even = min(steps) >= self.every_step * mean and steps[-1] >= self.last_step * mean
        rises = even and min(steps) > 0 and times[-1] > times[0]
        return linear_regression(times, floors).slope if rises else None
