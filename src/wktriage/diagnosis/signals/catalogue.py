"""Loads the signal catalogue.

A signal that needs no code has one of these keys: ``from`` for a metric (:class:`MetricSource`),
``lines`` for the number of log lines with one of these texts, ``over`` for the ratio of two
signals, or ``beside`` to compare a node's signal with the median of its peers (with ``best: true``,
the best of them).
"""

from __future__ import annotations

from collections.abc import Mapping
from functools import cache
from pathlib import Path
from typing import Any, Literal

import msgspec

from wktriage.core.declarations import Declared, convert
from wktriage.core.yaml_files import read_mapping

Choice = dict[str, str | tuple[str, ...]]
"""One or several allowed values for each label."""


@cache
def catalogue() -> dict[str, dict[str, Any]]:
    """Return the signal catalogue by name (title, unit, scope, meaning, source)."""
    entries = read_mapping(Path(__file__).with_name("catalogue.yml"))["signals"]
    return {entry["name"]: entry for entry in entries}


def title(name: str) -> str:
    """Return the title of a signal, for use in a sentence."""
    return str(catalogue()[name]["title"])


class MetricSource(Declared, frozen=True):
    """The definition of a signal that is read from a metric (``from`` in catalogue.yml).

    Attributes:
        value: What to compute. A histogram has "mean", "p99", "slow" (the share of slow
            observations) and "counted" (the increase of its count). A counter has "growth". A gauge
            has "highest" and "last".
        family: The name of the metric family.
        labels: The label values of the series to include.
        without: The label values of the series to exclude.
        behind: A histogram of the wait that precedes the measured time and is included in it.
        over: A gauge with the capacity by which the value is divided.
        plus: A signal that is added to the growth, for events that the family does not count.
        per_message: Whether to divide the growth by the sends that all nodes acknowledged.
        cluster: How to combine the values of the nodes.
    """

    value: Literal["mean", "p99", "slow", "growth", "counted", "highest", "last"]
    family: str
    labels: Choice = msgspec.field(default_factory=dict)
    without: Choice = msgspec.field(default_factory=dict)
    behind: str = ""
    over: str = ""
    plus: str = ""
    per_message: bool = False
    cluster: Literal["sum", "max"] = "sum"

    def takes(self, labels: Mapping[str, str]) -> bool:
        """Return whether a series with these labels is selected."""
        return all(labels.get(k, "") in _some(v) for k, v in self.labels.items()) and not any(
            labels.get(k, "") in _some(v) for k, v in self.without.items()
        )


def _some(value: str | tuple[str, ...]) -> tuple[str, ...]:
    return (value,) if isinstance(value, str) else value


@cache
def sources() -> Mapping[str, MetricSource]:
    """Return the metrics for signals, by signal. Raises UsageError for an invalid entry."""
    return {
        name: convert(entry["from"], MetricSource, f"catalogue.yml: {name}")
        for name, entry in catalogue().items()
        if "from" in entry
    }
