"""The types of capacity.json, and the bracket that follows from its measurements."""

from __future__ import annotations

import math

import msgspec

NAME = "capacity.json"

WIDTH = 1.25
"""The widest bracket that is not narrowed any further, as the ratio of its ends."""

STRIDE = 1.2
"""How far an end moves that a clean run did not confirm. Each further move is longer."""

MOST_RUNS = 8
"""Clean runs after which a search ends with what it has."""


class Point(msgspec.Struct, frozen=True):
    """A short step, or a run on a ``clean`` cluster, at an offered ``rate`` in messages/s.

    ``p99`` and ``mean`` are the clients' send latency, ``stages`` its known parts, in seconds.
    ``overruled`` is a step that failed by its p99 alone, and passed when it was repeated.
    """

    rate: float
    passed: bool
    clean: bool = False
    bundle_id: str = ""
    sent_rate: float | None = None
    p99: float | None = None
    mean: float | None = None
    errors: float | None = None
    stages: dict[str, float] = {}
    overruled: bool = False


class Capacity(msgspec.Struct, frozen=True):
    """What a search has measured, under a limit for the ``p99`` (s) and up to ``max_rate`` (1/s).

    ``recovered`` says whether the first rate passed again after the overload of the steps; None if
    there was no overload, or if that rate did not pass before it either.
    """

    p99: float
    max_rate: float
    points: tuple[Point, ...] = ()
    recovered: bool | None = None

    def _rates(self, *, passed: bool) -> list[float]:
        return [p.rate for p in self.points if p.passed is passed and not p.overruled]

    @property
    def _highest_pass(self) -> float:
        return max(self._rates(passed=True), default=0.0)

    @property
    def _lowest_failure(self) -> float:
        return min(self._rates(passed=False), default=math.inf)

    @property
    def contradictory(self) -> bool:
        """Whether a rate passed although the same or a lower one failed."""
        return self._highest_pass >= self._lowest_failure

    @property
    def lower(self) -> Point | None:
        """The highest clean run that passed, below everything that failed."""
        safe = [p for p in self.points if p.clean and p.passed and p.rate < self._lowest_failure]
        return max(safe, key=lambda point: point.rate, default=None)

    @property
    def upper(self) -> Point | None:
        """The lowest clean run that failed, above everything that passed."""
        over = [p for p in self.points if p.clean and not p.passed and p.rate > self._highest_pass]
        return min(over, key=lambda point: point.rate, default=None)

    @property
    def reached_maximum(self) -> bool:
        """Whether the highest allowed rate passed at least once."""
        return self._highest_pass >= self.max_rate

    def next_rate(self) -> float | None:
        """Return the rate of the next clean run; None if both ends are known, or can't be found."""
        runs = sum(point.clean for point in self.points)
        passed, failed = self._highest_pass, self._lowest_failure
        stride = STRIDE ** max(1, runs - 1)
        if runs >= MOST_RUNS:
            return None
        if passed > 0 and WIDTH * passed < failed < math.inf:
            return _rounded(math.sqrt(passed * failed))
        below = [rate for rate in self._rates(passed=True) if rate < failed]
        if self.lower is None or self.lower.rate < max(below):
            # A step that passed far below says little: the limit is probably nearer.
            nearest = max(below, default=0.0)
            if below and (math.isinf(failed) or nearest * stride * STRIDE >= failed):
                return nearest
            if below or not any(point.clean for point in self.points):
                return _rounded(failed / stride) if below else failed
            if passed > 0:
                return _rounded(failed / stride)
        if self.upper is not None or self.reached_maximum or not passed:
            return None
        above = [rate for rate in self._rates(passed=False) if rate > passed]
        return min(above) if above else min(self.max_rate, _rounded(passed * stride))


def _rounded(rate: float) -> float:
    return float(f"{rate:.3g}")
