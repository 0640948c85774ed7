"""Builds the section of a case report that shows how costs grow with the size of the workload.

The section contains log-log plots and the source code of the affected functions.
"""

from __future__ import annotations

import math
from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import msgspec

from wktriage.bundle.bundle import Bundle
from wktriage.case.document import Growth
from wktriage.case.store import Case
from wktriage.diagnosis.scaling.document import Fit, GrowthEntry, amount
from wktriage.report import source
from wktriage.report.source import SourceCode
from wktriage.request.dimensions import DIMENSIONS, TEST_SIZE_FACTOR

SOURCE = "source.json"
FINDINGS_DRAWN, IN_OVERVIEW = 10, 3
"""Findings with a plot of their own, and those in the plot of all."""
BLOCKS_SHOWN = 6
"""Blocks that are listed of a function whose source is not known."""

WIDTH, HEIGHT, LEFT, RIGHT, TOP, BOTTOM = 460, 260, 52, 24, 12, 36
"""The size of a plot and its margins, in the units of its SVG."""


def keep_source(case: Case, bundle: Bundle, fit: Fit, checkout: Path) -> None:
    """Save the source code around the top growth findings in the case's evidence directory.

    The code is read from ``checkout``, using the git revision that ``bundle`` recorded.
    """
    sites = [source.WantedLine(c.function, c.file, c.line) for c in fit.findings[:FINDINGS_DRAWN]]
    case.write_evidence(SOURCE, msgspec.json.encode(source.look_up(bundle, sites, checkout)))


@dataclass(frozen=True)
class LogAxis:
    """A logarithmic axis that maps data values to SVG coordinates.

    The data values range from ``low`` to ``high``. The coordinates range from ``start`` to ``end``.
    """

    low: float
    high: float
    start: float
    end: float

    @classmethod
    def covering(cls, values: Iterable[float], start: float, end: float) -> LogAxis:
        """Return an axis that covers all positive ``values`` and has a margin at both ends."""
        positive = [value for value in values if value > 0] or [1.0]
        return cls(min(positive) / 1.3, max(positive) * 1.3, start, end)

    def at(self, value: float) -> float:
        """Convert a positive data value to an SVG coordinate."""
        share = math.log(value / self.low) / math.log(self.high / self.low)
        return round(self.start + share * (self.end - self.start), 1)

    @property
    def ticks(self) -> list[tuple[float, str]]:
        """Up to seven tick marks for the axis, as (coordinate, label) pairs."""
        powers = range(math.floor(math.log10(self.low)), math.ceil(math.log10(self.high)))
        steps = (1, 2, 5) if self.high < 100 * self.low else (1,)
        values = [step * 10.0**power for power in powers for step in steps]
        inside = [value for value in values if self.low <= value <= self.high]
        return [(self.at(v), short(v)) for v in inside[:: math.ceil(len(inside) / 7) or 1]]


def short(value: float) -> str:
    """Abbreviate a large number. For example, 2500 becomes "2.5k"."""
    units = ((1e12, "T"), (1e9, "G"), (1e6, "M"), (1e3, "k"))
    size, letter = next((unit for unit in units if value >= unit[0]), (1, ""))
    return f"{value / size:g}{letter}"


Points = Sequence[tuple[float, float]]


def _plot(curves: Sequence[tuple[str, str, Points]]) -> dict[str, Any]:
    """Return axes and positions, given the class, the name and the points of each curve."""
    points = [point for _, _, of_curve in curves for point in of_curve]
    across = LogAxis.covering((size for size, _ in points), LEFT, WIDTH - RIGHT)
    up = LogAxis.covering((value for _, value in points), HEIGHT - BOTTOM, TOP)
    drawn = [
        (style, name, [(across.at(size), up.at(value)) for size, value in of_curve if value > 0])
        for style, name, of_curve in curves
    ]
    return {"across": across, "up": up, "curves": drawn, "width": WIDTH, "height": HEIGHT}


def _measured(cost: GrowthEntry, sizes: Sequence[int]) -> Points:
    return list(zip(sizes, cost.values, strict=True))


def _finding_plot(case: Case, growth: Growth, cost: GrowthEntry) -> dict[str, Any]:
    sizes, test = growth.fit.sizes, case.document.growth_test
    first, start = next(point for point in _measured(cost, sizes) if point[1] > 0)
    last = max(growth.at, TEST_SIZE_FACTOR * sizes[-1])
    expected = [(size, start * (size / first) ** cost.expected_exponent) for size in (first, last)]
    far = [(size, cost.at(size / sizes[-1])) for size in (sizes[-1], last)]
    curves: list[tuple[str, str, Points]] = [
        ("first", "measured", _measured(cost, sizes)),
        ("extrapolated", "extrapolated, not measured", far),
        ("expected", "to be expected", expected),
    ]
    if test and test.finding == cost and test.measured:
        curves.append(("second", "measured after the fit", [(test.size, test.measured)]))
    if test and test.finding == cost and test.fixed:
        curves.append(("third", "with the fix", list(zip(sizes, test.fixed, strict=True))))
    return _plot(curves)


def _lines(
    cost: GrowthEntry, excerpt: source.Excerpt | None
) -> list[tuple[int, str, tuple[int, ...]]]:
    """Return line number, source text and execution counts by size for a function's listing."""
    if excerpt is None:
        busiest = sorted(cost.lines, key=lambda line: -line.counts[-1])[:BLOCKS_SHOWN]
        return [(line.first, "", line.counts) for line in sorted(busiest, key=lambda b: b.first)]
    shown = []
    for number, text in excerpt.lines.items():
        around = [line for line in cost.lines if line.first <= number <= line.last]
        # A block begins at its brace, so the line of a `for` has the count of the loop's body.
        counts = around[-1].counts if around and text.strip(" }") else ()
        shown.append((number, text, counts))
    return shown


def variables(case: Case) -> dict[str, Any] | None:
    """Return the template variables for the report section that shows how costs grow.

    Returns None if the case contains no result from ``wktriage scale``.
    """
    growth = case.document.growth
    if growth is None:
        return None
    fit, found = growth.fit, case.read_evidence(SOURCE, SourceCode) or SourceCode()
    findings = []
    for position, cost in enumerate(fit.findings[:FINDINGS_DRAWN]):
        lookup = next(iter(found.lookups[position:]), None)
        excerpt = lookup.excerpt if lookup else None
        excerpt = excerpt if excerpt and excerpt.line == cost.line else None
        plot = _finding_plot(case, growth, cost)
        findings.append(
            {"cost": cost, "plot": plot, "excerpt": excerpt, "lines": _lines(cost, excerpt)}
        )
    counted = [cost for cost in fit.findings if cost.kind == "statements"][:IN_OVERVIEW]
    styles = [*zip(("first", "second", "third"), counted, strict=False)]
    styles += [("rightly", cost) for cost in fit.as_expected]
    curves = [
        (style, f"{cost.name}: exponent {cost.exponent}", _measured(cost, fit.sizes))
        for style, cost in styles
    ]
    return {
        "findings": findings,
        "smaller": fit.findings[FINDINGS_DRAWN:],
        "overview": _plot(curves) if curves else None,
        "noun": DIMENSIONS[growth.along].items,
        "source_note": found.note,
        "amount": amount,
    }
