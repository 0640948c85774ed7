"""Builds the section of verdict.json that shows where traced messages spent their time."""

from __future__ import annotations

from typing import get_args

from wktriage.core.model import SignalSet
from wktriage.diagnosis.findings.summary import DELIVERY, SEND
from wktriage.diagnosis.findings.traced import TracedPair, covers
from wktriage.diagnosis.path_document import (
    ChangedWait,
    CriticalPath,
    JourneyPath,
    PathLine,
    PathTimes,
)
from wktriage.profiles.critical_path import Journey, PieceKind
from wktriage.profiles.path_costs import PathChange, PathCosts, PathPlace
from wktriage.verdict.wording.critical_path import unknowns
from wktriage.verdict.wording.templates import say

LISTED_SHARE = 0.02
"""Minimum share of the typical or tail latency at which a function gets its own row."""


def document(paths: TracedPair, signals: SignalSet) -> CriticalPath:
    """Build the ``critical_path`` section of verdict.json from the analyzed execution traces.

    ``signals`` provides the latencies of the whole measurement window. These latencies are used to
    check whether the traced messages are representative of the run.
    """
    send, delivery = signals.number(SEND), signals.number(DELIVERY)
    covered = covers(paths.now, send, delivery)
    partly = [say("path_partial")] if send and paths.now.costs and not covered else []
    return {
        "journeys": [_journey(paths, journey) for journey in paths.now.costs],
        "covers_run": covered,
        "version_recognized": paths.now.recognized,
        "clock_uncertainty": paths.now.clock_uncertainty,
        "slower_network": list(paths.slower_network or ()) or None,
        "unknown": [*unknowns(paths), *partly],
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
        "messages": now.messages,
        "now": _times(now, sorted(places)),
        "before": _times(before, sorted(places)) if before else None,
        "slower": journey in paths.slower,
        "unknown_share": now.unknown_share,
        "lines": sorted(lines, key=lambda each: -each["now"]["typical"]),
        "changes": list(map(changed_wait, changes)),
    }


def changed_wait(change: PathChange) -> ChangedWait:
    """Convert a change in a function's waiting behavior to an entry for verdict.json."""
    return {
        "function": change.place.function,
        "kind": change.place.kind,
        "measure": change.measure,
        "before": change.before,
        "now": change.now,
    }


def _times(costs: PathCosts, places: list[PathPlace]) -> PathTimes:
    return {
        "typical": sum(costs.typical.means.get(place, 0.0) for place in places),
        "slowest": sum(costs.slowest.means.get(place, 0.0) for place in places),
    }
