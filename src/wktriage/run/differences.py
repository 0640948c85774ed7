"""Compares two bundles: their verdicts, settings and numbers.

Runs that can't be compared are refused. One run on each side is not enough to conclude anything.
"""

from __future__ import annotations

import json
import math
from collections.abc import Iterator, Mapping
from typing import Any

import msgspec

from wktriage.bundle import fingerprint
from wktriage.bundle.bundle import Bundle
from wktriage.bundle.comparability import at, fingerprint_of, other_class
from wktriage.bundle.readers.jsonl import number
from wktriage.core.tables import aligned
from wktriage.diagnosis import signals
from wktriage.diagnosis.document import Verdict
from wktriage.diagnosis.text import show
from wktriage.report.verdict import judge

FIRST = (
    "achieved_rate_ratio",
    "send_server_latency_mean",
    "sim_cpu_cores",
    "foreign_cpu_cores",
)
"""Shown first if they differ: rate, latency, and CPU used by other programs."""
SHOWN = 10
"""How many numbers the terminal shows: those of FIRST, then those that differ most."""


class Difference(msgspec.Struct, frozen=True):
    """A setting or result of both bundles; None if unknown."""

    path: str
    one: Any
    other: Any


class Number(msgspec.Struct, frozen=True):
    """A signal of both bundles; ``ratio`` is ``other / one``, None if ``one`` is 0."""

    signal: str
    unit: str
    one: Any
    other: Any
    ratio: float | None


class Differences(msgspec.Struct, frozen=True):
    """The differences of two bundles. ``refused`` says why their numbers can't be compared."""

    one: str
    other: str
    verdicts: tuple[Difference, ...]
    inputs: tuple[Difference, ...]
    refused: tuple[str, ...]
    numbers: tuple[Number, ...]
    remarks: tuple[str, ...]

    @property
    def agree(self) -> bool:
        """Whether category and hypothesis of the two verdicts are the same."""
        return all(each.one == each.other for each in self.verdicts[:2])


def compare(one: Bundle, other: Bundle) -> Differences:
    """Compare two bundles. Raises UsageError when one has no fingerprint."""
    left, right = fingerprint_of(one), fingerprint_of(other)
    inputs = tuple(
        Difference(path, at(left["inputs"], path), at(right["inputs"], path))
        for path in fingerprint.compare(left, right)
    )
    refused = tuple(_incomparable(one, other, left, right))
    numbers = () if refused else tuple(_numbers(one, other))
    verdicts = tuple(_verdicts(judge(one), judge(other)))
    remarks = tuple(_remarks(left, right, inputs))
    return Differences(one.bundle_id, other.bundle_id, verdicts, inputs, refused, numbers, remarks)


def lines(differences: Differences) -> list[str]:
    """Return the differences as lines for the terminal."""
    rows = [[f"verdict: {d.path}", _text(d.one), _text(d.other)] for d in differences.verdicts]
    rows += [[d.path, _text(d.one), _text(d.other)] for d in differences.inputs]
    shown = [f"A  {differences.one}", f"B  {differences.other}", ""]
    shown += aligned([["", "A", "B"], *rows])
    if differences.numbers:
        numbers = [
            [
                n.signal,
                _text(n.one),
                _text(n.other),
                n.unit,
                "" if n.ratio is None else f"{n.ratio - 1:+.0%}",
            ]
            for n in differences.numbers[:SHOWN]
        ]
        table = [["differs most", "A", "B", "unit", "from A to B"], *numbers]
        shown += ["", *aligned(table, right=(1, 2, 4))]
    shown += [f"not compared: {reason}" for reason in differences.refused]
    return ["", *shown, "", *differences.remarks][1:]


def _incomparable(
    one: Bundle, other: Bundle, left: Mapping[str, Any], right: Mapping[str, Any]
) -> Iterator[str]:
    """Yield why two runs can't be compared, each with the remedy."""
    yield from other_class(left, right).values()
    if (one.replay_of is None) != (other.replay_of is None):
        yield "One is a replay, the other a live run: compare the recording itself."
    for bundle in (one, other):
        if bundle.window is None:
            yield f"{bundle.bundle_id} has no measured window: record it again."


def _verdicts(old: Verdict, new: Verdict) -> Iterator[Difference]:
    yield Difference("category", old["category"], new["category"])
    yield Difference("hypothesis", old["hypothesis"]["id"], new["hypothesis"]["id"])
    yield Difference("component", old["component"], new["component"])
    yield Difference("nodes", sorted(old["nodes"]), sorted(new["nodes"]))


def _numbers(one: Bundle, other: Bundle) -> list[Number]:
    """Return the numbers of both runs that differ: FIRST, then those that differ most."""
    left, right = signals.compute(one), signals.compute(other)
    numbers = []
    for name, entry in signals.catalogue().items():
        before, after = number(left.value(name)), number(right.value(name))
        if before is not None and after is not None and before != after:
            ratio = round(after / before, 4) if before else None
            values = left.value(name), right.value(name)
            numbers.append(Number(name, entry["unit"], *values, ratio))

    def order(each: Number) -> tuple[bool, float]:
        ratio = each.ratio or 0.0
        return each.signal not in FIRST, -abs(math.log(ratio)) if ratio > 0 else 0.0

    return sorted(numbers, key=order)


def _remarks(
    left: Mapping[str, Any], right: Mapping[str, Any], inputs: tuple[Difference, ...]
) -> Iterator[str]:
    real = [d.path for d in inputs if d.one is not None or d.other is not None]
    same = fingerprint.same_binaries(left, right)
    if same is not None:
        yield "Both ran the same binaries." if same else "They ran different binaries."
    if {"driver", "hosts"} & set(real):
        yield "They ran on different machines, so rates, latencies and CPU can't be compared."
    if len(real) > 1:
        yield f"{len(real)} settings differ, so an effect can't be attributed to one of them."
    yield "These are single runs: a difference is a hint, not a proof."


def _text(value: Any) -> str:
    if isinstance(value, list):
        value = ", ".join(map(str, value)) or "none"
    text = show(json.dumps(value, sort_keys=True) if isinstance(value, dict) else value)
    return text if len(text) <= 40 else f"{text[:39]}…"
