"""The data types of capacity.json, and the capacity bounds derived from its measurements."""

from __future__ import annotations

import math

import msgspec

NAME = "capacity.json"


class RatePoint(msgspec.Struct, frozen=True):
    """The result of testing one send rate during a capacity search.

    Attributes:
        rate: The target rate in messages per second.
        passed: Whether the cluster sustained the rate.
        clean: Whether the rate was tested on a fresh cluster. This is false for the first cluster,
            which the search deliberately overloads.
        p99: The 99th percentile of the send latency at the clients, in seconds.
        mean: The mean send latency at the clients, in seconds.
        stages: The send latency broken down by stage.
        counts: Whether the result is used to compute the capacity. A failure is ignored if it was
            caused by a single stall, an earlier overload or profiling. A pass in a short step is
            ignored if a full-length test at the same rate had errors or a crash.
        step: The number of the short load step within its run, starting at 1. The value 0 means a
            full-length test.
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

    Attributes:
        p99: The limit for the p99 send latency, in seconds.
        max_rate: The highest rate to try, in messages per second.
        points: The results of the tested rates.
        recovered: Whether the cluster passed a test again after its highest overload. None means
            that recovery was not tested.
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
        """A pair of rates with conflicting results, or None if all results are consistent.

        The pair is (highest passed rate, lowest failed rate). For example, ``(900, 800)`` means
        that the cluster sustained 900 messages/s in one test but failed at 800 in another.
        """
        passed, failed = self._highest_pass, self._lowest_failure
        return (passed, failed) if passed >= failed else None

    @property
    def lower(self) -> RatePoint | None:
        """The measurement that sets the lower bound of the capacity, or None if there is no bound.

        The bound is the highest passed rate that meets two conditions. First, it is below every
        failed rate. Second, a fresh cluster has sustained at least this rate.
        """
        passes = self._valid_points(passed=True)
        confirmed = max((point.rate for point in passes if point.clean), default=0.0)
        safe = [p for p in passes if p.rate < self._lowest_failure and p.rate <= confirmed]
        return max(safe, key=lambda point: (point.rate, point.clean), default=None)

    @property
    def upper(self) -> RatePoint | None:
        """The measurement that sets the upper bound of the capacity, or None if there is no bound.

        The bound is the lowest failed rate that meets two conditions. First, it is above every
        passed rate. Second, a fresh cluster has failed at this rate or at a lower rate.
        """
        failures = self._valid_points(passed=False)
        confirmed = min((point.rate for point in failures if point.clean), default=math.inf)
        over = [p for p in failures if p.rate > self._highest_pass and p.rate >= confirmed]
        return min(over, key=lambda point: (point.rate, not point.clean), default=None)
