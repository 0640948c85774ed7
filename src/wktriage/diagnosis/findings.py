"""What is worth fixing, whether or not the run fails. Detectors measure; this ranks by the gain."""

from __future__ import annotations

from collections.abc import Mapping, Sequence

from wktriage.core.categories import ABSTAIN
from wktriage.diagnosis.code.location import LEAKS, WAITS, Gain, Location, Proof
from wktriage.diagnosis.document import Budget, Finding, Kind
from wktriage.diagnosis.drilldown import Diagnosis
from wktriage.diagnosis.text import show
from wktriage.profiles.consumers import HELPERS

MOST = 5
"""Findings that a verdict lists."""

LEAST: Mapping[Kind, float] = {
    **dict.fromkeys((*WAITS, "cpu", "allocated_bytes"), 0.15),
    "allocations": 0.3,
    **dict.fromkeys(LEAKS, 0.0),
}
"""The share from which a place is a finding. A flat profile has up to 10 % in one function. Counts
of allocations scatter more, as one sample of a small object stands for thousands."""

_BUDGETS: Mapping[Budget, str] = {
    "send_time": "a send's time",
    "delivery_time": "a delivery's time",
    "worker_time": "these workers' time",
    "cpu_time": "the CPU time",
    "memory": "the live heap",
    "goroutines": "the goroutines",
}


def of(diagnosis: Diagnosis, places: Sequence[Location]) -> list[Location]:
    """Return the findings among the places: the cause, leaks, then the largest gain first.

    A leak comes before any share, because it grows without end. There are none if an event, a
    limit, a link, a disk or another program is the cause: profiles then show its consequences.
    """
    cause = diagnosis.code
    if diagnosis.category == ABSTAIN or (diagnosis.cause and not diagnosis.by_load):
        return []
    found = [cause] if cause and cause.gain else []
    for place in places:
        large = place.gain and place.kind in LEAST and place.share >= LEAST[place.kind]
        # Behind a defect, messages wait in many places, and their memory piles up.
        victim = bool(cause) and place.kind in (*WAITS, *LEAKS) and place.proof is not Proof.FIRM
        if not large or victim:
            continue
        if not any(_overlap(place, other) for other in found):
            found.append(place)
        else:
            # Of two measurements of one function, only the larger gain is an upper bound.
            found = [place if p is not cause and _outweighs(place, p) else p for p in found]
    return sorted(found, key=lambda p: (p is not cause, p.kind not in LEAKS, -_gain(p)))[:MOST]


def _gain(place: Location) -> float:
    return place.gain.share if place.gain else 0.0


def _outweighs(one: Location, other: Location) -> bool:
    same = one.frame.declaration == other.frame.declaration and _overlap(one, other)
    return same and _gain(one) > _gain(other)


def _overlap(one: Location, other: Location) -> bool:
    """Return whether two places measure the same work: one function, or one and its helper."""

    def callers(place: Location) -> list[str]:
        return [frame.declaration for frame in place.frames if frame.own][: HELPERS + 1]

    if (one.kind in LEAKS) != (other.kind in LEAKS):
        return False
    names = one.frame.declaration, other.frame.declaration
    consumers = not {one.kind, other.kind} & {*WAITS, *LEAKS}
    calls = names[0] in callers(other) or names[1] in callers(one)
    return names[0] == names[1] or (consumers and calls)


def as_dict(place: Location, gain: Gain) -> Finding:
    """Return a finding's entry in verdict.json, still without its command."""
    budget, share = gain
    part = f"{show(share, 'share')} of {_BUDGETS[budget]}"
    text = f"Removing it saves at most {part}."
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
        "gain": {"of": budget, "share": share, "text": text},
        "command": None,
        "citations": [citation.as_dict() for citation in place.citations],
    }
