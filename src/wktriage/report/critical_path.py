"""The critical path in verdict.json, and the table that people read of it.

Names come from evidence, so callers must escape them.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from typing import get_args

from wktriage.core.tables import table
from wktriage.diagnosis.document import Verdict
from wktriage.diagnosis.findings.traced import TracedPair
from wktriage.diagnosis.path_document import (
    ChangedWait,
    CriticalPath,
    JourneyPath,
    PathLine,
    PathTimes,
)
from wktriage.diagnosis.text import show
from wktriage.profiles.critical_path import Journey, PieceKind
from wktriage.profiles.path_costs import CHOSEN_WAITS, PathCosts, PathPlace
from wktriage.report.changes import short
from wktriage.report.wording.critical_path import unknowns
from wktriage.report.wording.templates import say

LISTED_SHARE = 0.02
"""From this share of the typical or the slowest messages' time on, a function has its own line."""

SCREEN_LINES = 3
"""Most functions of a journey in the table on the screen."""


def document(paths: TracedPair) -> CriticalPath:
    """Return ``critical_path`` of verdict.json."""
    return {
        "journeys": [_journey(paths, journey) for journey in paths.now.costs],
        "unknown": list(unknowns(paths)),
    }


def _journey(paths: TracedPair, journey: Journey) -> JourneyPath:
    now = paths.now.costs[journey]
    before = paths.compared[journey][0] if journey in paths.compared else None
    changes = [change for name, change in (*paths.grown, *paths.shrunk) if name == journey]
    groups = [group for side in (now, before) if side for group in (side.typical, side.slowest)]
    places = {place for group in groups for place in group.means}
    listed = {
        place
        for group in groups
        for place, seconds in group.means.items()
        if place.function and seconds >= LISTED_SHARE * group.latency.mean
    }

    def line(place: PathPlace, parts: list[PathPlace]) -> PathLine:
        frames = now.frames(place) if place.function else ()
        return {
            "kind": place.kind,
            "function": place.function,
            "file": frames[0].file if frames else "",
            "line": frames[0].line if frames else 0,
            "now": _times(now, parts),
            "before": _times(before, parts) if before else None,
        }

    lines = [line(place, [place]) for place in sorted(listed)]
    for kind in get_args(PieceKind):
        if rest := sorted(place for place in places - listed if place.kind == kind):
            lines.append(line(PathPlace(kind, ""), rest))
    return {
        "journey": journey,
        "messages": len(now.paths),
        "now": _times(now, sorted(places)),
        "before": _times(before, sorted(places)) if before else None,
        "slower": journey in paths.slower,
        "unknown_share": now.unknown_share,
        "lines": sorted(lines, key=lambda each: -each["now"]["typical"]),
        "changes": [
            ChangedWait(function=place.function, kind=place.kind, measure=by, before=was, now=value)
            for place, by, was, value, _ in changes
        ],
    }


def _times(costs: PathCosts, places: list[PathPlace]) -> PathTimes:
    return {
        "typical": sum(costs.typical.means.get(place, 0.0) for place in places),
        "slowest": sum(costs.slowest.means.get(place, 0.0) for place in places),
    }


def journeys(verdict: Verdict) -> list[JourneyPath]:
    """Return the paths of a verdict; none if it has no traces."""
    return verdict["critical_path"]["journeys"] if "critical_path" in verdict else []


def has_grown(verdict: Verdict) -> bool:
    """Return whether messages wait more in some function than in the reference."""
    return any(c["now"] > c["before"] for path in journeys(verdict) for c in path["changes"])


def milliseconds(seconds: float) -> str:
    """Format a time for a column, in which all have one decimal."""
    return f"{seconds * 1000:.1f} ms"


def cells(verdict: Verdict) -> list[list[str]]:
    """Return the table with its header: what changed, or without a reference the largest waits."""
    paths = journeys(verdict)
    if compared := [row for path in paths for row in _compared_cells(path)]:
        return [["critical path", "before", "now", ""], *compared]
    alone = [row for path in paths for row in _largest_cells(path)]
    return [["critical path", "typical", "slowest", ""], *alone] if alone else []


def _largest_cells(path: JourneyPath) -> Iterator[list[str]]:
    def share(line: PathLine) -> float:
        own, whole = line["now"], path["now"]
        return max(own["typical"] / whole["typical"], own["slowest"] / whole["slowest"] / 2)

    def row(name: str, times: list[PathTimes], kind: str = "") -> list[str]:
        sums = sum(t["typical"] for t in times), sum(t["slowest"] for t in times)
        return [name, *map(milliseconds, sums), kind]

    yield row(f"a {path['journey']}", [path["now"]])
    waits = (line for line in path["lines"] if line["function"] and line["kind"] in CHOSEN_WAITS)
    for line in sorted(waits, key=share, reverse=True)[:SCREEN_LINES]:
        yield row(f"  {short(line['function'])}", [line["now"]], line["kind"])
    yield row(f"  {say('path_machine')}", [line["now"] for line in _of_machine(path["lines"])])


def _compared_cells(path: JourneyPath) -> Iterator[list[str]]:
    before, now = path["before"], path["now"]
    if before is None:
        return

    def changed(*measures: str) -> Iterator[list[str]]:
        for change in (c for c in path["changes"][:SCREEN_LINES] if c["measure"] in measures):
            name, values = f"  {short(change['function'])}", (change["before"], change["now"])
            if change["measure"] == "count":
                yield [name, *(show(round(value, 1)) for value in values), "waits"]
            else:
                yield [name, *map(milliseconds, values), change["kind"]]

    def row(name: str, *seconds: float) -> list[str]:
        return [name, *map(milliseconds, seconds), ""]

    yield row(f"a typical {path['journey']}", before["typical"], now["typical"])
    yield from changed("time", "count")
    if path["slower"]:
        lines = _of_machine(path["lines"])
        was = sum(line["before"]["typical"] for line in lines if line["before"])
        yield row(f"  {say('path_machine')}", was, sum(line["now"]["typical"] for line in lines))
    yield row(f"a slow {path['journey']}", before["slowest"], now["slowest"])
    yield from changed("tail")


def _of_machine(lines: Iterable[PathLine]) -> list[PathLine]:
    return [line for line in lines if line["kind"] not in (*CHOSEN_WAITS, "unknown")]


def unknown(verdict: Verdict) -> str:
    """Return what the traces don't show, unless the headline says it."""
    sentences = verdict["critical_path"]["unknown"] if "critical_path" in verdict else []
    return " ".join(text for text in sentences if text not in verdict["headline"])


def rows(verdict: Verdict) -> list[tuple[str, str]]:
    """Return the table and what is unknown as rows of a screen."""
    header, *body = cells(verdict) or [[]]
    return [*table(header, body, right=(1, 2)), ("unknown", unknown(verdict))]
