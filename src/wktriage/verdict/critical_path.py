"""``critical_path`` of verdict.json: where traced messages spent their time."""

from __future__ import annotations

from typing import get_args

from wktriage.diagnosis.findings.traced import TracedPair
from wktriage.diagnosis.path_document import (
    ChangedWait,
    CriticalPath,
    JourneyPath,
    PathLine,
    PathTimes,
)
from wktriage.profiles.critical_path import Journey, PieceKind
from wktriage.profiles.path_costs import PathCosts, PathPlace
from wktriage.verdict.wording.critical_path import unknowns

LISTED_SHARE = 0.02
"""From this share of the typical or the slowest messages' time on, a function has its own line."""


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
