"""The one table that ranks places. Detectors only measure what removing a place could gain."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from typing import NamedTuple

from wktriage.diagnosis.code.location import GARBAGE, LEAKS, WAITS, Location
from wktriage.diagnosis.document import Kind


class Row(NamedTuple):
    """How a kind of place ranks: by its ``tier``, then by its gain times ``worth``.

    ``least`` is the gain, as a share of its budget, from which it is a finding.
    """

    tier: int
    least: float
    worth: float = 1.0


LEAST = 0.15
"""In runs of unchanged code, no function has more than 10 % of the CPU time, and the waits for
the disk and for a batch to fill have about as much of a send."""

OTHERS = 3
"""The tier of all places that are no findings."""

TABLE: Mapping[Kind, Row] = {
    "panic": Row(0, 0.0),
    # A leak grows without end, however small it is so far.
    **dict.fromkeys(LEAKS, Row(1, 0.0)),
    **dict.fromkeys(("error", "cpu", *WAITS), Row(2, LEAST)),
    # Garbage only costs time indirectly. The largest source in unchanged code has 22 % of the
    # bytes, which ranks below the smallest finding that is measured in time.
    **dict.fromkeys(GARBAGE, Row(2, LEAST, 2 / 3)),
    # One cache may well be the whole heap.
    "heap": Row(OTHERS, 1.0),
}


def ranked(places: Iterable[Location]) -> list[Location]:
    """Return the places with the largest gain first; those that are findings before all others."""

    def order(place: Location) -> tuple[int, float]:
        row = TABLE[place.kind]
        # A wait or an error without a gain is only a consequence.
        share = place.gain.sure if place.gain else place.share * (place.kind in GARBAGE)
        return row.tier if is_finding(place) else OTHERS, -share * row.worth

    return sorted(places, key=order)


def is_finding(place: Location) -> bool:
    """Return whether a place is worth fixing."""
    return place.gain is not None and place.gain.sure > TABLE[place.kind].least


def stands_out(place: Location) -> bool:
    """Return whether a place is a leak or a panic, or clearly more than unchanged code has."""
    row = TABLE[place.kind]
    return place.gain is not None and place.gain.sure * row.worth > 1.5 * row.least
