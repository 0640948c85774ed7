"""Detects Prometheus metrics that a server version has removed or renamed.

Some metrics are only exported after their first event, so an absent metric can simply mean zero. A
removed or renamed metric must be treated as unknown instead.
"""

from __future__ import annotations

import re
from collections.abc import Iterable
from functools import cache
from pathlib import Path

from wktriage.bundle.readers.prom import Scrape
from wktriage.core.declarations import Declared
from wktriage.core.yaml_files import load_typed


class Success(Declared, frozen=True):
    """The label name and label values with which a metric marks successful operations."""

    label: str
    values: tuple[str, ...]


class Families(Declared, frozen=True):
    """The rules for interpreting absent metrics. See families.yml for the meaning of each field."""

    after_first_event: dict[str, tuple[str, ...]]
    success: dict[str, Success]
    failures: frozenset[str]
    descriptive: frozenset[str]


@cache
def load() -> Families:
    """Load the rules for interpreting absent metrics from families.yml."""
    return load_typed(Path(__file__).with_suffix(".yml"), Families)


def missing(
    wanted: Iterable[str], scrape: Scrape, text: bytes, earlier: Scrape | None
) -> dict[str, str]:
    """Find the metric families that a node should export but does not.

    Args:
        wanted: The names of the families to look for.
        scrape: The node's parsed metrics.
        text: The raw text of the same scrape.
        earlier: An earlier scrape of the node, which helps to rule out a truncated response.

    Returns:
        A dictionary that maps each missing family to the name to show to the user. If only the
            series for successful operations is missing, the name includes its label, as in
            ``family{result="ok"}``.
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
    """Return whether a metric family should be present in a scrape.

    Some families are only exported after their first event. Such a family is expected if other
    metrics show that the event has happened. It is also expected if its whole subsystem is absent,
    because that indicates a renaming. All other families are always expected.
    """
    witnesses = load().after_first_event.get(family)
    if witnesses is None:
        return True
    # Every subsystem exports some metrics from the start. If none exist, the whole subsystem was
    # renamed or removed, including the metrics that would show its first event.
    subsystem = "_".join(family.split("_")[:2])
    return f"\n{subsystem}_".encode() not in scrape or any(
        re.search(witness.encode(), scrape) for witness in witnesses
    )
