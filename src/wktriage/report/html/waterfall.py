"""Builds the waterfall charts that show where individual traced messages spent their time.

Each chart has one horizontal lane per node.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from typing import NamedTuple

from wktriage.bundle.bundle import Bundle
from wktriage.bundle.message_paths import Traced
from wktriage.diagnosis.document import Verdict
from wktriage.diagnosis.findings.summary import paths_with_reference
from wktriage.diagnosis.path_document import JourneyPath
from wktriage.profiles.critical_path import Journey, PieceKind
from wktriage.profiles.path_costs import PathPlace, PathStretch
from wktriage.verdict import queries
from wktriage.verdict.changes import short

PERCENT_PER_LETTER = 0.7
"""The width of a letter on a wide page. A bar has its function's name only where that fits."""


class PathBar(NamedTuple):
    """A bar in a waterfall chart, which represents one step on a message's critical path.

    ``left`` and ``width`` are percentages of the chart's width. The report also lists the functions
    in a table, and ``row`` is the index of this step's function in that table.
    """

    left: float
    width: float
    kind: PieceKind
    seconds: float
    where: str
    label: str
    row: int


class Waterfall(NamedTuple):
    """A waterfall chart that shows where one message spent its time.

    ``seconds`` is the latency of the message. ``axis`` is the length of the time axis in seconds.
    When two messages are compared, both charts use the same axis length.
    """

    slow: bool
    of_reference: bool
    seconds: float
    axis: float
    lanes: Mapping[str, list[PathBar]]
    clock_uncertainty: float | None


def read(
    bundle: Bundle, verdict: Verdict, reference: Bundle | None
) -> dict[Journey, list[Waterfall]]:
    """Return the waterfall charts of a run, grouped under the keys "send" and "delivery".

    Each group has a chart of a typical message and a chart of a slow message. If the reference run
    has comparable traces, each chart is preceded by the matching chart from that run. The result is
    empty if the run has no execution traces.
    """
    paths = paths_with_reference(bundle, reference)
    if paths is None:
        return {}
    return {
        path["journey"]: list(_waterfalls(path, paths.now, paths.reference))
        for path in queries.journeys(verdict)
    }


def _waterfalls(path: JourneyPath, now: Traced, before: Traced | None) -> Iterator[Waterfall]:
    listed = [line for line in path["lines"] if line["function"]]
    rows = {PathPlace(line["kind"], line["function"]): n for n, line in enumerate(listed)}
    sides = [before, now] if before and path["before"] else [now]
    costs = [side.costs[path["journey"]] for side in sides]
    for slow in (False, True):
        messages = [(each.slowest if slow else each.typical).example for each in costs]
        latencies = [sum(stretch.seconds for stretch in message) for message in messages]
        axis = max(latencies)
        for side, message, latency in zip(sides, messages, latencies, strict=True):
            lanes: dict[str, list[PathBar]] = {node: [] for node in side.files}
            for node, bar in _bars(message, axis, rows):
                lanes.setdefault(node, []).append(bar)
            yield Waterfall(slow, side is not now, latency, axis, lanes, side.clock_uncertainty)


def _bars(
    message: Sequence[PathStretch], axis: float, rows: Mapping[PathPlace, int]
) -> Iterator[tuple[str, PathBar]]:
    start = 0.0
    for place, line, seconds, node in message:
        width, name = 100 * seconds / axis, place.function.rpartition(".")[2]
        bar = PathBar(
            left=round(100 * start / axis, 2),
            width=round(width, 2),
            kind=place.kind,
            seconds=seconds,
            where=f"{short(place.function)}, line {line}" if place.function else "",
            label=name if PERCENT_PER_LETTER * (len(name) + 1) <= width else "",
            row=rows.get(place, len(rows)),  # The last row has all other functions.
        )
        start += seconds
        yield node, bar
