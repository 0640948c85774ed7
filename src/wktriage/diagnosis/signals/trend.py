"""Tells steady growth from noise, and from a cache that fills up."""

from __future__ import annotations

import math
from collections.abc import Sequence
from itertools import pairwise
from typing import NamedTuple

Points = Sequence[tuple[float, float]]
"""Pairs of time (seconds) and value, the oldest first."""


class Trend(NamedTuple):
    """What counts as steady growth: the time is cut into ``parts``, whose minimums must all rise.

    Minimums don't depend on garbage collections, compactions and bursts. Each step between two
    parts must be ``every_step`` of the mean step or more, and the last one ``last_step``.
    """

    parts: int
    every_step: float = 0.0
    last_step: float = 0.0

    def growth(self, points: Points) -> float | None:
        """Return the growth per second, or None if it is not steady."""
        start, span = (points[0][0], points[-1][0] - points[0][0]) if points else (0.0, 0.0)
        floors = [math.inf] * self.parts
        for time, value in points if span > 0 else ():
            part = min(int((time - start) / span * self.parts), self.parts - 1)
            floors[part] = min(floors[part], value)
        if math.inf in floors or not self._is_steady(floors):
            return None
        return (floors[-1] - floors[0]) / (self.parts - 1) * self.parts / span

    def rises(self, values: Sequence[float]) -> bool:
        """Return whether a few evenly spaced values grow steadily.

        Every part gets equally many of them, as a smaller one would have a higher minimum.
        """
        size = len(values) // self.parts
        starts = (round(n * (len(values) - size) / (self.parts - 1)) for n in range(self.parts))
        return size > 0 and self._is_steady([min(values[n : n + size]) for n in starts])

    def _is_steady(self, floors: Sequence[float]) -> bool:
        steps = [later - earlier for earlier, later in pairwise(floors)]
        least, mean = min(steps), (floors[-1] - floors[0]) / len(steps)
        return least > 0 and least >= self.every_step * mean and steps[-1] >= self.last_step * mean
