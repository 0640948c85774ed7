"""Tells a metric family that a server no longer has from one that counted nothing yet."""

from __future__ import annotations

import re
from functools import cache
from pathlib import Path

from wktriage.core.declarations import Declared
from wktriage.core.yaml_files import load_typed


class Families(Declared, frozen=True):
    """The contents of families.yml, which explains them."""

    after_first_event: dict[str, tuple[str, ...]]
    descriptive: frozenset[str]


@cache
def load() -> Families:
    """Return what is known about the families that are read."""
    return load_typed(Path(__file__).with_suffix(".yml"), Families)


def expected(family: str, scrape: bytes) -> bool:
    """Return whether the node of this scrape must export the family, unless it was renamed."""
    witnesses = load().after_first_event.get(family)
    if witnesses is None:
        return True
    # Each subsystem exports something from the start. If nothing is left, its witnesses are gone.
    subsystem = "_".join(family.split("_")[:2])
    return f"\n{subsystem}_".encode() not in scrape or any(
        re.search(witness.encode(), scrape) for witness in witnesses
    )
