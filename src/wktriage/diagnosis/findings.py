"""What is worth fixing, whether or not the run fails; code/ranking.py has the order."""

from __future__ import annotations

from collections.abc import Mapping, Sequence

from wktriage.core.categories import ABSTAIN, HEALTHY
from wktriage.diagnosis.code.location import EXPLAINS, GARBAGE, LEAKS, WAITS, Gain, Location, Proof
from wktriage.diagnosis.code.ranking import is_finding, ranked, stands_out
from wktriage.diagnosis.document import Budget, Finding
from wktriage.diagnosis.drilldown import Diagnosis
from wktriage.diagnosis.text import show
from wktriage.profiles.consumers import HELPERS

MOST = 5
"""Findings that a verdict lists."""

_BUDGETS: Mapping[Budget, tuple[str, str]] = {
    "send_time": ("a send's time", "s"),
    "delivery_time": ("a delivery's time", "s"),
    "worker_time": ("these workers' time", "s"),
    "cpu_time": ("the CPU time", "s"),
    "allocated_bytes": ("the allocated bytes", "bytes"),
    "allocations": ("the allocations", "count"),
    "memory": ("the live heap", "bytes"),
    "goroutines": ("the goroutines", "count"),
    "failures": ("the failures", "count"),
}
"""The words for each budget, and the unit of an amount of it."""


def of(diagnosis: Diagnosis, places: Sequence[Location]) -> list[Location]:
    """Return the findings among the ranked places, the cause first.

    There are none if an event, a limit, a link or a disk is the cause: profiles then show its
    consequences. Other programs make every wait long, but they make no function sleep or compute.
    """
    cause, state = diagnosis.code, diagnosis.cause
    crowded = state is not None and state.element == "other_processes"
    if diagnosis.category == ABSTAIN or (state and not diagnosis.by_load and not crowded):
        return []
    # An error or a panic is a finding only in a failed run that it is not known to explain.
    if cause or diagnosis.category == HEALTHY:
        places = [place for place in places if place.kind not in ("error", "panic")]
    found = [cause] if cause and cause.gain and cause in places else []
    # Of two measurements of one function, the one in time says more.
    for place in sorted(places, key=lambda place: place.kind in GARBAGE):
        # Behind a defect, messages wait in many places, and their memory piles up.
        follows = place.kind in (*WAITS, *LEAKS) and place.proof is not Proof.FIRM
        victim = (follows and cause) or (crowded and not _despite_crowd(place))
        if is_finding(place) and not victim and not any(_overlap(place, p) for p in found):
            found.append(place)
    return sorted(ranked(found), key=lambda place: place is not cause)[:MOST]


def _despite_crowd(place: Location) -> bool:
    """Return whether a place is more than a lack of CPU explains, which spreads over all waits."""
    if place.proof or place.kind == "sleep":
        return True
    if place.kind in WAITS:
        return bool(place.gain and place.gain.budget != "worker_time" and place.share >= EXPLAINS)
    return place.kind in ("cpu", *GARBAGE) and stands_out(place)


def _overlap(one: Location, other: Location) -> bool:
    """Return whether two places measure the same work: one function, or one and its helper."""

    def callers(place: Location) -> list[str]:
        return [frame.declaration for frame in place.frames if frame.own][: HELPERS + 1]

    if (one.kind in LEAKS) != (other.kind in LEAKS):
        return False
    if "error" in (one.kind, other.kind):
        return one is other
    names = one.frame.declaration, other.frame.declaration
    consumers = not {one.kind, other.kind} & {*WAITS, *LEAKS}
    calls = names[0] in callers(other) or names[1] in callers(one)
    return names[0] == names[1] or (consumers and calls)


def as_dict(place: Location, gain: Gain) -> Finding:
    """Return a finding's entry in verdict.json, still without its command."""
    words, unit = _BUDGETS[gain.budget]
    part = f"{show(gain.share, 'share')} of {words}"
    each = f": {show(gain.amount, unit)} per message" if gain.amount else ""
    text = f"Removing it saves at most {part}{each}."
    if place.kind in LEAKS:
        text = f"Removing it saves {part} so far, and more with every message."
    return {
        "kind": place.kind,
        "function": place.frame.function,
        "file": place.frame.file,
        "line": place.frame.line,
        "nodes": list(place.nodes),
        "share": place.share,
        "per_message": place.per_message,
        "text": place.text,
        "gain": {"of": gain.budget, "share": gain.share, "per_message": gain.amount, "text": text},
        "command": None,
        "citations": [citation.as_dict() for citation in place.citations],
    }
