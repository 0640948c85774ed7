"""Loads the signal definitions from catalogue.yml.

Simple signals need no Python code. Their entry in the file uses one of these keys:

- ``from`` reads a Prometheus metric (see :class:`MetricSource`).
- ``lines`` counts the log lines that contain any of the listed texts.
- ``over`` divides one signal by another.
- ``beside`` divides a node's value by the median of the other nodes. With ``best: true``, the
  lowest value of the other nodes replaces the median.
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
    """Return a dictionary that maps each signal name to its entry in catalogue.yml."""
    entries = read_mapping(Path(__file__).with_name("catalogue.yml"))["signals"]
    return {entry["name"]: entry for entry in entries}


def title(name: str) -> str:
    """Return the title of a signal, for use in a sentence."""
    return str(catalogue()[name]["title"])


class MetricSource(Declared, frozen=True):
    """Describes how to compute a signal from a Prometheus metric (``from`` in catalogue.yml).

    Attributes:
        value: The statistic to compute. For a counter, use "growth". For a gauge, use "highest" or
            "last". For a histogram, use "mean", "p99", "slow" (the share of slow observations) or
            "counted" (the number of observations).
        family: The name of the metric family.
        labels: The label values of the series to include.
        without: The label values of the series to exclude.
        behind: The name of a histogram of queueing time to include in the latency.
        over: The name of a capacity gauge to divide the value by.
        plus: The name of another signal to add to the counter's growth.
        per_message: Whether to divide the growth by the number of successful sends in the cluster.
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
        """Return whether the labels of a time series pass the include and exclude filters."""
        return all(labels.get(k, "") in _some(v) for k, v in self.labels.items()) and not any(
            labels.get(k, "") in _some(v) for k, v in self.without.items()
        )


def _some(value: str | tuple[str, ...]) -> tuple[str, ...]:
    return (value,) if isinstance(value, str) else value


@cache
def sources() -> Mapping[str, MetricSource]:
    """Map the name of each metric-based signal to its definition.

    Raises:
        UsageError: A definition in catalogue.yml is invalid.
    """
    return {
        name: convert(entry["from"], MetricSource, f"catalogue.yml: {name}")
        for name, entry in catalogue().items()
        if "from" in entry
    }
