"""Compares the verdicts, the settings and the per-function costs of two runs.

Costs are omitted if the runs are not comparable. A difference between two single runs can be noise,
so the result is only a hint.
"""

from __future__ import annotations

import json
from collections.abc import Iterator, Mapping
from typing import Any

import msgspec

from wktriage.bundle import fingerprint
from wktriage.bundle.bundle import Bundle
from wktriage.bundle.comparability import at, fingerprint_of, refusals
from wktriage.core.tables import aligned
from wktriage.diagnosis.document import Changes, Verdict
from wktriage.diagnosis.findings import comparison, summary
from wktriage.diagnosis.text import show
from wktriage.report.text import changes
from wktriage.verdict.changes import document as changes_document
from wktriage.verdict.classification import analyze


class Difference(msgspec.Struct, frozen=True):
    """The values that one setting or result has in two bundles. An unknown value is None."""

    path: str
    one: Any
    other: Any


class Differences(msgspec.Struct, frozen=True):
    """The result of comparing two bundles.

    If the measurements of the bundles are not comparable, ``refused`` lists the reasons and
    ``changes`` is None.
    """

    one: str
    other: str
    verdicts: tuple[Difference, ...]
    inputs: tuple[Difference, ...]
    refused: tuple[str, ...]
    changes: Changes | None
    remarks: tuple[str, ...]

    @property
    def agree(self) -> bool:
        """Whether both verdicts have the same category and the same hypothesis."""
        return all(each.one == each.other for each in self.verdicts[:2])


def compare(one: Bundle, other: Bundle) -> Differences:
    """Compare the verdicts, settings and costs of two bundles.

    Raises UsageError if either bundle has no fingerprint.
    """
    left, right = fingerprint_of(one), fingerprint_of(other)
    inputs = tuple(
        Difference(path, at(left["inputs"], path), at(right["inputs"], path))
        for path in fingerprint.compare(left, right)
    )
    refused = tuple(refusals(one, other))
    changed = None
    if not refused:
        changed = changes_document(
            comparison.compare([summary.summarize(one)], [summary.summarize(other)])
        )
    verdicts = tuple(_verdicts(analyze(one), analyze(other)))
    remarks = tuple(_remarks(left, right, inputs))
    return Differences(one.bundle_id, other.bundle_id, verdicts, inputs, refused, changed, remarks)


def lines(differences: Differences) -> list[str]:
    """Return the differences as lines for the terminal."""
    rows = [[f"verdict: {d.path}", _text(d.one), _text(d.other)] for d in differences.verdicts]
    rows += [[d.path, _text(d.one), _text(d.other)] for d in differences.inputs]
    shown = [f"A  {differences.one}", f"B  {differences.other}", ""]
    shown += aligned([["", "A", "B"], *rows])
    if differences.changes:
        shown += ["", changes.heading(differences.changes)]
        shown += aligned(changes.cells(differences.changes), right=(1, 2))
    shown += [f"not compared: {reason}" for reason in differences.refused]
    return [*shown, "", *differences.remarks]


def _verdicts(old: Verdict, new: Verdict) -> Iterator[Difference]:
    yield Difference("category", old["category"], new["category"])
    yield Difference("hypothesis", old["hypothesis"]["id"], new["hypothesis"]["id"])
    yield Difference("component", old["component"], new["component"])
    yield Difference("nodes", sorted(old["nodes"]), sorted(new["nodes"]))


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
    yield "Each side has only one run, so a difference may be noise."


def _text(value: Any) -> str:
    if isinstance(value, list):
        value = ", ".join(map(str, value)) or "none"
    text = show(json.dumps(value, sort_keys=True) if isinstance(value, dict) else value)
    return text if len(text) <= 40 else f"{text[:39]}…"
