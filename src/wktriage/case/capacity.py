"""The types of capacity.json, and the bracket that follows from its measurements."""

from __future__ import annotations

import math

import msgspec

NAME = "capacity.json"


class RatePoint(msgspec.Struct, frozen=True):
    """A short ``step`` (from 1) or the window (0) of a run, at an offered ``rate`` in messages/s.

    ``clean`` is false on the cluster that found the region of the limit. ``p99`` and ``mean`` are
    the clients' send latency, ``stages`` its known parts, in seconds. A failure doesn't count if a
    single stall, an earlier overload or the profilers explain it. A step that passed doesn't count
    if a whole window at its rate had errors or a crash.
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
    counts: bool = True
    step: int = 0


class Capacity(msgspec.Struct, frozen=True):
    """What a search has measured, under a limit for the ``p99`` (s) and up to ``max_rate`` (1/s).

    ``recovered`` says whether a step passed after the highest overload; None if none was due.
    """

    p99: float
    max_rate: float
    points: tuple[RatePoint, ...] = ()
    recovered: bool | None = None

    def _those(self, *, passed: bool) -> list[RatePoint]:
        return [point for point in self.points if point.passed is passed and point.counts]

    @property
    def _highest_pass(self) -> float:
        return max((point.rate for point in self._those(passed=True)), default=0.0)

    @property
    def _lowest_failure(self) -> float:
        return min((point.rate for point in self._those(passed=False)), default=math.inf)

    @property
    def contradiction(self) -> tuple[float, float] | None:
        """The highest rate that passed and the lowest that failed, if that one is no higher."""
        passed, failed = self._highest_pass, self._lowest_failure
        return (passed, failed) if passed >= failed else None

    @property
    def lower(self) -> RatePoint | None:
        """The highest pass below every failure, up to what a clean cluster carried."""
        passes = self._those(passed=True)
        confirmed = max((point.rate for point in passes if point.clean), default=0.0)
        safe = [p for p in passes if p.rate < self._lowest_failure and p.rate <= confirmed]
        return max(safe, key=lambda point: (point.rate, point.clean), default=None)

    @property
    def upper(self) -> RatePoint | None:
        """The lowest failure above every pass, from where a clean cluster failed."""
        failures = self._those(passed=False)
        confirmed = min((point.rate for point in failures if point.clean), default=math.inf)
        over = [p for p in failures if p.rate > self._highest_pass and p.rate >= confirmed]
        return min(over, key=lambda point: (point.rate, not point.clean), default=None)
