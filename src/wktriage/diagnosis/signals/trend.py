"""Tells steady growth from noise, and from a cache that fills up.

It follows the lower envelope of a series: the minimum of each part has to be above that of the part
before. Here a heap gains 5 a second below the sawtooth of garbage collection; a cache levels off:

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

    Minimums don't depend on garbage collections, compactions and bursts. Each step between two
    parts must be ``every_step`` of the mean step or more, and the last one ``last_step``.
    """

    parts: int
    every_step: float = 0.0
    last_step: float = 0.0

    def growth(self, points: Points) -> float | None:
        """Return the growth per second of evenly spaced points, or None if it is not steady.

        Every part gets equally many of them, as a smaller one would have a higher minimum.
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
