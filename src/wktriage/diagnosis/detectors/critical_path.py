"""Finds the lines at which messages wait on their critical path, or wait more than before."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from dataclasses import replace

from wktriage.diagnosis.document import Budget, Kind
from wktriage.diagnosis.findings.evidence import Evidence, cite_function
from wktriage.diagnosis.findings.finding import Fact, Finding, Gain
from wktriage.diagnosis.findings.traced import TracedPair
from wktriage.profiles.critical_path import Journey, PieceKind
from wktriage.profiles.path_costs import CHOSEN_WAITS, Measure, PathChange, tail_only

LEAST_SHARE = 0.05
"""Without a reference, a wait is named from this share of a message's time on. A trace measures
it exactly, so it may be a third of what samples need."""

_BUDGETS: Mapping[Journey, Budget] = {"send": "send_time", "delivery": "delivery_time"}
_KINDS: Mapping[PieceKind, Kind] = {"timer": "sleep", "lock": "lock", "disk": "system_call"}


class OnPath(Fact, frozen=True):
    """The seconds or the count of waits at a line. ``before`` is None without a reference."""

    journey: Journey
    kind: PieceKind
    measure: Measure
    now: float
    before: float | None


def find(evidence: Evidence) -> Iterator[Finding]:
    """Yield what grew since the reference; without one, the largest timers, locks and queues."""
    paths = evidence.paths
    if paths is None:
        return
    if paths.reference is not None:
        for position, (journey, change) in enumerate(paths.grown, 1):
            yield replace(_finding(evidence, paths, journey, change), changed=position)
        return
    named = {""}
    for journey, costs in paths.now.costs.items():
        least = LEAST_SHARE * costs.typical.latency.mean
        typical = (
            PathChange(place, "time", 0.0, seconds, seconds)
            for place, seconds in costs.typical.means.items()
            if place.kind in CHOSEN_WAITS and seconds >= least
        )
        for wait in sorted([*tail_only(costs), *typical], key=lambda wait: -wait.seconds):
            if wait.place.function not in named:
                named.add(wait.place.function)
                yield _finding(evidence, paths, journey, wait)


def _finding(evidence: Evidence, paths: TracedPair, journey: Journey, wait: PathChange) -> Finding:
    costs = paths.now.costs[journey]
    latency = (costs.slowest if wait.measure == "tail" else costs.typical).latency.mean
    frames = costs.frames(wait.place)
    frame = frames[0]._replace(function=wait.place.function)
    seconds = wait.seconds if wait.measure == "count" else wait.now
    before = wait.before if paths.reference else None
    return Finding(
        _KINDS.get(wait.place.kind, "wait"),
        frame,
        min(1.0, seconds / latency),
        (OnPath(journey, wait.place.kind, wait.measure, wait.now, before),),
        cite_function(evidence.bundle, paths.now.files.values(), frame),
        per_message=seconds,
        frames=frames,
        gain=Gain(_BUDGETS[journey], min(1.0, wait.seconds / latency), wait.seconds),
    )
