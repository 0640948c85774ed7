"""From the stage to the line: the places in the server's code that profiles and logs point at."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator, Sequence
from dataclasses import replace

from wktriage.bundle.bundle import Bundle
from wktriage.core.model import SignalSet
from wktriage.diagnosis.code import costs, crashes, errors, leaks, waits
from wktriage.diagnosis.code.location import LISTED, Load, Location, Proof
from wktriage.diagnosis.code.ranking import is_finding, ranked
from wktriage.diagnosis.text import show

WORTH_A_LOOK = 0.01
"""Smallest share that is listed."""


def find(bundle: Bundle, signals: SignalSet) -> list[Location]:
    """Return all places with their evidence, the largest gain first."""
    load = Load.of(signals)
    found = [
        *crashes.find(bundle),
        *(errors.of_pasted(bundle) if bundle.pasted else errors.find(bundle, signals)),
        *waits.find(bundle, load),
        *costs.find(bundle, load),
        *leaks.find(bundle, load),
    ]
    places = ranked([place for place in found if place.citations])
    if not bundle.pasted:
        return places
    # Whoever sends a heap profile asks what holds the memory, not what made garbage.
    live = next((place for place in places if place.kind == "heap"), None)
    return sorted(places, key=lambda place: not is_finding(place) and place is not live)


def beside(found: Sequence[Location], healthy: Sequence[Location]) -> list[Location]:
    """Rank places by what they cost per message above a healthy run.

    A place that costs less than twice as much as there is neither a cause nor a finding.
    """
    compared = []
    for place, times in _times(found, healthy):
        if times is not None:
            gain = place.gain if times >= 2 else None
            place = replace(
                place,
                text=f"{place.text} That is {show(times, 'ratio')} times the healthy run.",
                proof=place.proof if times >= 2 else Proof.NONE,
                gain=gain and gain._replace(share=gain.share * (1 - 1 / times)),
            )
        compared.append(place)
    return ranked(compared)


def beside_lighter(found: Sequence[Location], lighter: Sequence[Location]) -> list[Location]:
    """Say of each place how its cost per message compares with the same build at a lower rate.

    None is discounted: what limits the rate costs a message just as much below that limit.
    """
    return [
        replace(place, text=f"{place.text} That is {show(times, 'ratio')} times the lower rate's.")
        if times is not None and times >= 2
        else place
        for place, times in _times(found, lighter)
    ]


def _times(
    found: Sequence[Location], others: Sequence[Location]
) -> Iterator[tuple[Location, float | None]]:
    """Yield each place with its cost as a multiple of that in another run; None if it is new."""
    usual: dict[tuple[str, str], float] = {}
    for place in others:
        key = place.kind, place.frame.declaration
        usual[key] = max(usual.get(key, 0.0), _amount(place))
    for place in found:
        before = usual.get((place.kind, place.frame.declaration))
        yield place, _amount(place) / before if before else None


def listed(found: Sequence[Location], cause: Location | None) -> list[Location]:
    """Return the places that a verdict lists: the cause, then the first few of each kind."""
    kept, kinds = [cause] if cause else [], Counter([cause.kind] if cause else [])
    for place in found:
        matters = place.proof or place.share >= WORTH_A_LOOK
        if place is not cause and matters and kinds[place.kind] < LISTED:
            kinds[place.kind] += 1
            kept.append(place)
    return kept


def _amount(place: Location) -> float:
    return place.share if place.kind == "heap" else place.per_message or 0.0
