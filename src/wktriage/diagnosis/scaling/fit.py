"""Fits a power law, ``cost = c * size ** exponent``, to a cost that was measured at several sizes.

This is log-log regression: the exponent is the slope of log(cost) over log(size). If four times
the users cost sixteen times as much, it is 2:

>>> from wktriage.request.dimensions import DIMENSIONS
>>> runs = Runs(DIMENSIONS["users"], sizes=[250, 1000, 4000], bundles=[])
>>> round(runs.exponent([100, 1600, 25_600]), 2)
2.0

Constant work hides growth at small sizes. With 1000 added to each cost, a line through all three
points has a slope of 1.15. So if the last step is steeper than that line, it alone counts:

>>> round(runs.exponent([1100, 2600, 26_600]), 2)
1.68

A cost that only rises at the largest size is a *jump*, and no power law. An overloaded host causes
jumps, too, so they only count if ``Runs.jumps`` is set:

>>> runs.exceeds([100, 1600, 25_600], 1.5), runs.exceeds([100, 100, 25_600], 1.5)
(True, False)
"""

from __future__ import annotations

import math
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from itertools import pairwise
from statistics import linear_regression

from wktriage.bundle.bundle import Bundle
from wktriage.bundle.readers import status
from wktriage.core.durations import parse_duration
from wktriage.core.model import Citation
from wktriage.core.times import parse_time
from wktriage.diagnosis.findings.finding import Fact, Finding, Gain, PowerLaw
from wktriage.profiles.stacks import Frame, Frames
from wktriage.request import workload
from wktriage.request.dimensions import TEST_SIZE_FACTOR, Dimension

EXCESS_EXPONENT = 0.5
"""An exponent is too high if it exceeds the expected one by this much (halfway to the next
power)."""

LAST_SLOPE_MARGIN = 0.05
"""If the last step is this much steeper than the whole fit, its slope is used as the exponent. A
margin of 0.15 is too large: it makes the exponents of five repeated searches differ by 0.23."""

MAX_SLOPE_RISE = 1.5
"""A slope that rises by more than this in one step is a jump. For comparison, a change from linear
to quadratic growth raises the slope by 1."""

MAX_EXPONENT = 3.0
"""The upper limit of a fitted exponent. Work that only begins at some size follows no power law."""


@dataclass(frozen=True)
class Runs:
    """The input of a fit: one run for each cluster size, the smallest first.

    ``short`` is an extra, shorter run at the largest size. ``followed`` names functions and metric
    labels that are reported if they grow, however small they are. With ``jumps``, a sudden rise at
    only the largest size counts as growth; set it if the host had spare CPU there.
    """

    dimension: Dimension
    sizes: Sequence[int]
    bundles: Sequence[Bundle]
    short: Bundle | None = None
    followed: tuple[str, ...] = ()
    jumps: bool = False

    def fitted(self, values: Sequence[float], least: float = 0.0) -> list[tuple[int, float]]:
        """Choose the (size, value) points to fit an exponent to, given a value for each size.

        Values up to ``least`` are noise and are dropped; if one of the last two is, the result is
        empty, unless it counts as a jump. If the last step is steeper than the whole fit, only its
        two points are returned, since constant work hides growth at small sizes.
        """
        if self.jumps and 0 < least < values[-1] and values[-2] <= least:
            return [(self.sizes[-2], least), (self.sizes[-1], values[-1])]
        if min(values[-2:]) <= least:
            return []
        points = [(s, v) for s, v in zip(self.sizes, values, strict=True) if v > least]
        last_step = points[-2:]
        steeper_at_end = _slope(last_step) - _slope(points) > LAST_SLOPE_MARGIN
        return last_step if steeper_at_end else points

    def exponent(self, values: Sequence[float], least: float = 0.0) -> float | None:
        """Return k in ``value = c * size ** k``; None if too few values are above ``least``.

        It is fitted to the points that :meth:`fitted` chooses, and capped at ``MAX_EXPONENT``.
        """
        return min(_slope(points), MAX_EXPONENT) if (points := self.fitted(values, least)) else None

    def exceeds(self, values: Sequence[float], exponent: float, least: float = 0.0) -> bool:
        """Return whether the values, one for each size, grow at least like ``size ** exponent``.

        The step to the largest size must be that steep, but no sudden jump, and earlier steps half
        as steep. With ``jumps``, the last step is enough if it is also at least linear. Values up
        to ``least`` are ignored as noise.
        """
        before = max(values[-2], least)
        if self.jumps and 0 < before < values[-1]:
            step = _slope([(self.sizes[-2], before), (self.sizes[-1], values[-1])])
            if step >= max(exponent, 1.0):
                return True
        if min(values[-2:]) <= least or values[-1] <= values[-2]:
            return False
        points = [(s, v) for s, v in zip(self.sizes, values, strict=True) if v > least]
        *earlier, last = (_slope(pair) for pair in pairwise(points))
        flattest = min(earlier, default=min(last, 1.0))
        rose_before = flattest >= exponent / 2
        is_jump = last > max(flattest, 1.0) + MAX_SLOPE_RISE
        return last >= exponent and rose_before and not is_jump


def _slope(points: Sequence[tuple[int, float]]) -> float:
    sizes, values = zip(*(map(math.log, point) for point in points), strict=True)
    return linear_regression(sizes, values).slope


def offered(bundle: Bundle) -> float:
    """Return a run's offered rate in messages per second, or 0 if it is unknown."""
    asked = workload.valid(bundle.workload)
    return workload.offered(asked) if len(asked) == len(workload.KEYS) else 0.0


def running_since(bundle: Bundle) -> float:
    """Return when the warm-up ended, in epoch seconds; if that is unknown, the window's start."""
    start, _ = bundle.window or (0.0, 1.0)
    return parse_time((bundle.read_json("window.json") or {}).get("running_since")) or start


def loaded_seconds(bundle: Bundle, dimension: Dimension) -> float:
    """Return the seconds that a run was under load, from its warm-up to the end of its window.

    If the size is a number of users, half the time in which they connected is added, since half of
    them were there on average.
    """
    (_, end), running = bundle.window or (0.0, 1.0), running_since(bundle)
    warmup = parse_duration(bundle.workload.get("warmup")) or 0.0
    began = next((sample.time for sample in status.samples(bundle) if sample.state), running)
    connecting = max(0.0, running - began - warmup) if dimension.of_users else 0.0
    return max(1.0, end - running) + warmup + connecting / 2


def finding(
    frames: Frames, share: float, law: PowerLaw, fact: Fact, cited: Mapping[str, Sequence[Citation]]
) -> Finding:
    """Build the finding for a cost that grows too fast with the size of the cluster.

    ``frames`` has the line, followed by the functions that grow with it. ``share`` is its current
    fraction of all work, and ``cited`` has the citations by run. The gain is the fraction that this
    cost would have at four times the largest size.
    """
    grown = share * TEST_SIZE_FACTOR ** round(law.exponent, 2)
    return Finding(
        "growth",
        next(iter(frames), Frame("", "", 0, True)),
        share,
        (fact,),
        tuple(citation for citations in cited.values() for citation in citations),
        frames=frames,
        gain=Gain("work", grown / (1 + grown)),
        law=law._replace(bundles=tuple(run for run in cited for _ in cited[run])),
    )
