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
        steps = [later - earlier for earlier, later in pairwise(floors)]
        if math.inf in floors or min(steps) <= 0:
            return None
        mean = (floors[-1] - floors[0]) / len(steps)
        steady = min(steps) >= self.every_step * mean and steps[-1] >= self.last_step * mean
        return mean * self.parts / span if steady else None
