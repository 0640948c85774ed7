"""The data types of capacity.json, and the capacity bounds derived from its measurements."""

from __future__ import annotations

import math

import msgspec

NAME = "capacity.json"


class RatePoint(msgspec.Struct, frozen=True):
    """One measurement in a capacity search: whether the offered ``rate`` (messages/s) passed.

    ``step`` numbers the short steps of a run from 1, and is 0 for the full-length window. ``clean``
    is false on the first cluster, which the search deliberately overloads. ``p99`` and ``mean`` are
    the client-side send latency in seconds, and ``stages`` is its breakdown.

    If ``counts`` is false, the point is ignored for the bounds. This applies to a failure caused by
    a single stall, an earlier overload or profiling. It also applies to a passed step if a full
    window at the same rate had errors or a crash.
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
    """All measurements of a capacity search.

    ``p99`` is the latency limit in seconds, and ``max_rate`` is the highest rate to try in
    messages/s. ``recovered`` is whether a step passed after the highest overload, or None if that
    was not tested.
    """

    p99: float
    max_rate: float
    points: tuple[RatePoint, ...] = ()
    recovered: bool | None = None

    def _valid_points(self, *, passed: bool) -> list[RatePoint]:
        return [point for point in self.points if point.passed is passed and point.counts]

    @property
    def _highest_pass(self) -> float:
        return max((point.rate for point in self._valid_points(passed=True)), default=0.0)

    @property
    def _lowest_failure(self) -> float:
        return min((point.rate for point in self._valid_points(passed=False)), default=math.inf)

    @property
    def contradiction(self) -> tuple[float, float] | None:
        """The highest rate that passed and the lowest that failed, if they contradict each other.

        None in the normal case, in which every failed rate is above every passed one.
        """
        passed, failed = self._highest_pass, self._lowest_failure
        return (passed, failed) if passed >= failed else None

    @property
    def lower(self) -> RatePoint | None:
        """The lower bound of the capacity: the highest rate that safely passed; None if none did.

        It must be below every rate that failed, and a freshly started cluster must have passed this
        rate or a higher one.
        """
        passes = self._valid_points(passed=True)
        confirmed = max((point.rate for point in passes if point.clean), default=0.0)
        safe = [p for p in passes if p.rate < self._lowest_failure and p.rate <= confirmed]
        return max(safe, key=lambda point: (point.rate, point.clean), default=None)

    @property
    def upper(self) -> RatePoint | None:
        """The upper bound of the capacity: the lowest rate that surely fails; None if none does.

        It must be above every rate that passed, and a freshly started cluster must have failed at
        this rate or a lower one.
        """
        failures = self._valid_points(passed=False)
        confirmed = min((point.rate for point in failures if point.clean), default=math.inf)
        over = [p for p in failures if p.rate > self._highest_pass and p.rate >= confirmed]
        return min(over, key=lambda point: (point.rate, not point.clean), default=None)
