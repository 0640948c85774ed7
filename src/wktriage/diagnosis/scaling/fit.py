"""Exponents: the slope of a cost's logarithm over that of the size."""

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
from wktriage.request.dimensions import UNSEEN, Dimension

EXCESS = 0.5
"""An exponent is too high from so much above the expected one on: halfway to the next power."""

FLATTENED = 0.05
"""If the last step is this much steeper than the whole fit, its slope is the exponent. With 0.15,
the exponents of five repeats differed by 0.23."""

JUMP = 1.5
"""No slope of a growth is so much steeper than that before: a square after linear work has 1."""

STEEPEST = 3.0
"""The exponent of a jump is cut off here. Work that begins at some size is no power at all."""


@dataclass(frozen=True)
class Runs:
    """A run at each size, the smallest first, and perhaps a ``short`` one at the largest.

    The ``followed`` functions and labels are findings if they grow, however small their share. With
    ``jumps``, so is a sudden rise at the largest size: set it if the host had room there.
    """

    dimension: Dimension
    sizes: Sequence[int]
    bundles: Sequence[Bundle]
    short: Bundle | None = None
    followed: tuple[str, ...] = ()
    jumps: bool = False

    def fitted(self, values: Sequence[float], least: float = 0.0) -> list[tuple[int, float]]:
        """Return the sizes and values that show an exponent; none without the two largest.

        Values up to ``least`` are mostly chance. And where constant work hides the growth at the
        small sizes, only the largest show it.
        """
        if self.jumps and 0 < least < values[-1] and values[-2] <= least:
            return [(self.sizes[-2], least), (self.sizes[-1], values[-1])]
        if min(values[-2:]) <= least:
            return []
        points = [(s, v) for s, v in zip(self.sizes, values, strict=True) if v > least]
        return points[-2:] if _slope(points[-2:]) - _slope(points) > FLATTENED else points

    def exponent(self, values: Sequence[float], least: float = 0.0) -> float | None:
        """Return the exponent of a value for each size; None if too few are above ``least``."""
        return min(_slope(points), STEEPEST) if (points := self.fitted(values, least)) else None

    def exceeds(self, values: Sequence[float], exponent: float, least: float = 0.0) -> bool:
        """Return whether values grow like a power with at least this exponent.

        The step to the largest size decides, since constant work flattens the ones before. But
        those must rise, too, unless ``jumps`` count. A jump is at least in proportion to the size.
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
        first = min(earlier, default=min(last, 1.0))
        return last >= exponent and first >= exponent / 2 and last <= max(first, 1.0) + JUMP


def _slope(points: Sequence[tuple[int, float]]) -> float:
    sizes, values = zip(*(map(math.log, point) for point in points), strict=True)
    return linear_regression(sizes, values).slope


def offered(bundle: Bundle) -> float:
    """Return the messages per second that a run was to send; 0 if that is unknown."""
    asked = workload.valid(bundle.workload)
    return workload.offered(asked) if len(asked) == len(workload.KEYS) else 0.0


def running_since(bundle: Bundle) -> float:
    """Return when the warm-up ended, in epoch seconds; if that is unknown, the window's start."""
    start, _ = bundle.window or (0.0, 1.0)
    return parse_time((bundle.read_json("window.json") or {}).get("running_since")) or start


def loaded_seconds(bundle: Bundle, dimension: Dimension) -> float:
    """Return for how long the cluster had its size. While users connect, it has half of it."""
    (_, end), running = bundle.window or (0.0, 1.0), running_since(bundle)
    warmup = parse_duration(bundle.workload.get("warmup")) or 0.0
    began = next((sample.time for sample in status.samples(bundle) if sample.state), running)
    connecting = max(0.0, running - began - warmup) if dimension.of_users else 0.0
    return max(1.0, end - running) + warmup + connecting / 2


def finding(
    frames: Frames, share: float, law: PowerLaw, fact: Fact, cited: Mapping[str, Sequence[Citation]]
) -> Finding:
    """Return a cost that grows as a finding; ``frames`` are its line, then its helpers.

    ``cited`` has citations by bundle. The gain is that at the size at which a fit is tested, beside
    all of today's work.
    """
    grown = share * UNSEEN ** round(law.exponent, 2)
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
