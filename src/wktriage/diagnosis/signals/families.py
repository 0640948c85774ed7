"""Distinguishes a removed or renamed metric family from one that has no observations yet."""

from __future__ import annotations

import re
from collections.abc import Iterable
from functools import cache
from pathlib import Path

from wktriage.bundle.readers.prom import Scrape
from wktriage.core.declarations import Declared
from wktriage.core.yaml_files import load_typed


class Success(Declared, frozen=True):
    """The label of a family that tells success from failure, and its values for success."""

    label: str
    values: tuple[str, ...]


class Families(Declared, frozen=True):
    """The contents of families.yml, which explains them."""

    after_first_event: dict[str, tuple[str, ...]]
    success: dict[str, Success]
    failures: frozenset[str]
    descriptive: frozenset[str]


@cache
def load() -> Families:
    """Return what is known about the families that are read."""
    return load_typed(Path(__file__).with_suffix(".yml"), Families)


def missing(
    wanted: Iterable[str], scrape: Scrape, text: bytes, earlier: Scrape | None
) -> dict[str, str]:
    """Return the wanted metric families that a node should export but does not.

    Each family maps to the missing name, which is the family itself or its series for successful
    operations. ``text`` is the raw scrape.
    """
    if scrape.cut or not scrape.whole:
        return {}
    # If two scrapes end with the same family, this one was not truncated at a line break.
    complete = earlier is not None and earlier.last_family == scrape.last_family
    found, known = {}, load()
    for family in wanted:
        if family not in scrape.families:
            absent = family not in scrape.damaged and (complete or scrape.known(family))
            if absent and expected(family, text):
                found[family] = family
        elif success := known.success.get(family):
            values = {point.labels.get(success.label, "") for point in scrape.families[family]}
            if values.isdisjoint(success.values) and not values <= known.failures:
                found[family] = f'{family}{{{success.label}="{success.values[0]}"}}'
    return found


def expected(family: str, scrape: bytes) -> bool:
    """Return whether the node of this scrape must export the family, unless it was renamed."""
    witnesses = load().after_first_event.get(family)
    if witnesses is None:
        return True
    # Every subsystem exports some metrics from the start. If none exist, the whole subsystem was
    # renamed or removed, including the metrics that would show its first event.
    subsystem = "_".join(family.split("_")[:2])
    return f"\n{subsystem}_".encode() not in scrape or any(
        re.search(witness.encode(), scrape) for witness in witnesses
    )
