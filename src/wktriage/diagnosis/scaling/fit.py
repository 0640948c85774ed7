"""Fits the formula ``cost = c * size ** exponent`` to a cost measured at several sizes.

The exponent is the slope of a regression line on a log-log scale. For example, if four times as
many users cost sixteen times as much, the exponent is 2:

>>> from wktriage.request.dimensions import DIMENSIONS
>>> runs = Runs(DIMENSIONS["users"], sizes=[250, 1000, 4000], bundles=[])
>>> round(runs.exponent([100, 1600, 25_600]), 2)
2.0

A fixed overhead can hide growth at small sizes. Adding 1000 to each cost above would lower the
slope to 1.15. To limit this effect, only the two largest sizes are used if they give a steeper
slope:

>>> round(runs.exponent([1100, 2600, 26_600]), 2)
1.68

A rise that appears only at the largest size is called a *jump*. An overloaded host can cause jumps,
so they are ignored unless ``Runs.jumps`` is set:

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
    """A series of runs at increasing sizes, such as 250, 1000 and 4000 users.

    Attributes:
        short: An extra, shorter run at the largest size. It is used to distinguish one-time work
            from periodic work.
        followed: The functions and metric labels whose growth is reported even at a low cost.
        jumps: Whether a cost that rises only in the largest run counts as growing. Enable this
            option only if the host had spare CPU in that run.
    """

    dimension: Dimension
    sizes: Sequence[int]
    bundles: Sequence[Bundle]
    short: Bundle | None = None
    followed: tuple[str, ...] = ()
    jumps: bool = False

    def fitted(self, values: Sequence[float], least: float = 0.0) -> list[tuple[int, float]]:
        """Return the (size, value) points from which the growth exponent should be calculated.

        ``values`` contains one cost per size. Costs at or below ``least`` are dropped as noise. If
        the last two points rise more steeply than the whole series, only those points are returned,
        because fixed overhead hides growth at small sizes.

        The list is empty if either of the last two costs is noise. As an exception, ``self.jumps``
        allows a rise from the noise level at the largest size.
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
        """Fit the formula ``value = c * size ** k``, and return the exponent k.

        The exponent is capped at ``MAX_EXPONENT``. Values at or below ``least`` are ignored as
        noise. Returns None if too few values remain.
        """
        return min(_slope(points), MAX_EXPONENT) if (points := self.fitted(values, least)) else None

    def exceeds(self, values: Sequence[float], exponent: float, least: float = 0.0) -> bool:
        """Return whether a cost grows at least as fast as ``size ** exponent``.

        ``values`` contains one cost per size. Costs at or below ``least`` are ignored as noise. On
        a log-log scale, the remaining costs must meet three conditions:

        1. The slope between the last two sizes is at least ``exponent``.
        2. Every earlier slope is at least half of ``exponent``.
        3. The last slope is not drastically steeper than the earlier slopes.

        If ``self.jumps`` is true and the last slope is at least 1, the first condition is enough.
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
    """Return the Unix time at which the warm-up ended.

    If that time was not recorded, the start of the measurement is returned instead.
    """
    start, _ = bundle.window or (0.0, 1.0)
    return parse_time((bundle.read_json("window.json") or {}).get("running_since")) or start


def loaded_seconds(bundle: Bundle, dimension: Dimension) -> float:
    """Return the number of seconds for which a run was under load, including the warm-up.

    When the analysis varies the number of users, half of the connection phase is also counted. On
    average, half of the users are online during that phase.
    """
    (_, end), running = bundle.window or (0.0, 1.0), running_since(bundle)
    warmup = parse_duration(bundle.workload.get("warmup")) or 0.0
    began = next((sample.time for sample in status.samples(bundle) if sample.state), running)
    connecting = max(0.0, running - began - warmup) if dimension.of_users else 0.0
    return max(1.0, end - running) + warmup + connecting / 2


def finding(
    frames: Frames, share: float, law: PowerLaw, fact: Fact, cited: Mapping[str, Sequence[Citation]]
) -> Finding:
    """Build a finding for a cost that grows too quickly with the number of users or channels.

    The possible saving is estimated for four times the largest tested size.

    Args:
        frames: The responsible line, followed by the functions whose cost grows with it.
        share: The fraction of the total cost that this code caused in the largest run.
        law: The fitted growth curve.
        fact: The observation to show in the report.
        cited: A mapping from each run ID to the evidence in that run.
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
