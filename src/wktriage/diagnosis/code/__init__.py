"""From the stage to the line: the places in the server's code that profiles and logs point at."""

from __future__ import annotations

from collections import Counter
from collections.abc import Sequence
from dataclasses import replace

from wktriage.bundle.bundle import Bundle
from wktriage.core.model import SignalSet
from wktriage.diagnosis.code import costs, crashes, errors, leaks, waits
from wktriage.diagnosis.code.location import LISTED, WAITS, Load, Location, Proof
from wktriage.diagnosis.text import show

WORTH_A_LOOK = 0.01
"""Smallest share that is listed."""


def find(bundle: Bundle, signals: SignalSet) -> list[Location]:
    """Return all places with their evidence, those that stand out most first."""
    load = Load.of(signals)
    found = [
        *crashes.find(bundle),
        *(errors.of_pasted(bundle) if bundle.pasted else errors.find(bundle, signals)),
        *waits.find(bundle, load),
        *costs.find(bundle, load),
        *leaks.find(bundle, load),
    ]
    return _ranked([place for place in found if place.citations])


def beside(found: Sequence[Location], healthy: Sequence[Location]) -> list[Location]:
    """Rank places by what they cost per message above a healthy run.

    A place that costs less than twice as much as there is neither a cause nor a finding.
    """
    usual: dict[tuple[str, str], float] = {}
    for place in healthy:
        key = place.kind, place.frame.declaration
        usual[key] = max(usual.get(key, 0.0), _amount(place))
    compared = []
    for place in found:
        if before := usual.get((place.kind, place.frame.declaration)):
            times = _amount(place) / before
            place = replace(
                place,
                text=f"{place.text} That is {show(times, 'ratio')} times the healthy run.",
                prominence=place.prominence * (1 - 1 / max(1.0, times)),
                proof=place.proof if times >= 2 else Proof.NONE,
                gain=place.gain if times >= 2 else None,
            )
        compared.append(place)
    return _ranked(compared)


def listed(
    found: Sequence[Location], cause: Location | None, *, waits_first: bool
) -> list[Location]:
    """Return the places that a verdict lists: the cause, then the first few of each kind.

    ``waits_first`` is for slow messages without a cause: where they wait matters most then.
    """
    if waits_first:
        found = sorted(found, key=lambda p: -p.prominence * (2 if p.kind in WAITS else 1))
    kept, kinds = [cause] if cause else [], Counter([cause.kind] if cause else [])
    for place in found:
        matters = place.proof or place.share >= WORTH_A_LOOK
        if place is not cause and matters and kinds[place.kind] < LISTED:
            kinds[place.kind] += 1
            kept.append(place)
    return kept


def _amount(place: Location) -> float:
    return place.share if place.kind == "heap" else place.per_message or 0.0


def _ranked(found: Sequence[Location]) -> list[Location]:
    return sorted(found, key=lambda place: (-place.prominence, -place.share, place.frame))
