"""Lays out the critical paths of real messages for the page, with a lane for each node."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from itertools import groupby
from typing import NamedTuple

from wktriage.bundle.bundle import Bundle
from wktriage.diagnosis.document import Verdict
from wktriage.diagnosis.findings.finding import named
from wktriage.diagnosis.findings.traced import Traced, traced
from wktriage.diagnosis.path_document import JourneyPath
from wktriage.profiles.critical_path import Journey, MessagePath, PieceKind
from wktriage.profiles.path_costs import PathPlace, place_of
from wktriage.verdict import queries

PERCENT_PER_LETTER = 0.7
"""The width of a letter on a wide page. A bar has its function's name only where that fits."""


class PathBar(NamedTuple):
    """A piece of a path. ``left`` and ``width`` are percent, ``row`` is that of its function."""

    left: float
    width: float
    kind: PieceKind
    seconds: float
    where: str
    label: str
    row: int


class Waterfall(NamedTuple):
    """One message. It has the scale of its counterpart: ``axis`` seconds for the full width."""

    slow: bool
    of_reference: bool
    seconds: float
    axis: float
    lanes: Mapping[str, list[PathBar]]


def read(
    bundle: Bundle, verdict: Verdict, reference: Bundle | None
) -> dict[Journey, list[Waterfall]]:
    """Return a typical and a slow message of each journey, each after that of the reference."""
    return {
        path["journey"]: list(
            _waterfalls(path, traced(bundle), traced(reference) if reference else None)
        )
        for path in queries.journeys(verdict)
    }


def _waterfalls(path: JourneyPath, now: Traced, before: Traced | None) -> Iterator[Waterfall]:
    rows = {PathPlace(line["kind"], line["function"]): n for n, line in enumerate(path["lines"])}
    sides = [before, now] if before and path["before"] else [now]
    costs = [side.costs[path["journey"]] for side in sides]
    for slow in (False, True):
        messages = [(each.slowest if slow else each.typical).example for each in costs]
        axis = max(message.duration for message in messages)
        for side, message in zip(sides, messages, strict=True):
            lanes: dict[str, list[PathBar]] = {node: [] for node in side.files}
            for node, bar in _bars(message, axis, rows):
                lanes[node].append(bar)
            yield Waterfall(slow, side is not now, message.duration / 1e9, axis / 1e9, lanes)


def _bars(
    message: MessagePath, axis: int, rows: Mapping[PathPlace, int]
) -> Iterator[tuple[str, PathBar]]:
    for (node, place), neighbours in groupby(message.pieces, lambda p: (p.node, place_of(p))):
        pieces = list(neighbours)
        first, took = pieces[0], pieces[-1].end - pieces[0].start
        width, name = 100 * took / axis, place.function.rpartition(".")[2]
        bar = PathBar(
            left=round(100 * (first.start - message.pieces[0].start) / axis, 2),
            width=round(width, 2),
            kind=place.kind,
            seconds=took / 1e9,
            where=named(first.frames[0]) if first.frames else "",
            label=name if PERCENT_PER_LETTER * (len(name) + 1) <= width else "",
            row=rows.get(place, rows.get(PathPlace(place.kind, ""), 0)),
        )
        yield node, bar
