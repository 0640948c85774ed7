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
    """A test for steady growth in a time series.

    The series is split into equal parts, and the minimum must rise from each part to the next.
    Using minimums filters out temporary peaks, such as garbage that has not been collected yet.

    Attributes:
        parts: The number of parts.
        every_step: The smallest allowed rise between two parts, as a fraction of the mean rise.
        last_step: The smallest allowed final rise, as a fraction of the mean rise.
    """

    parts: int
    every_step: float = 0.0
    last_step: float = 0.0

    def growth(self, points: Points) -> float | None:
        """Return the growth per second of a time series, or None if it does not grow steadily.

        The points must be evenly spaced in time.
        """
        # All parts have the same size, because a smaller part tends to have a higher minimum.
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
