"""Reads labels.jsonl, which says what really happened in each recorded run."""

from __future__ import annotations

from pathlib import Path
from typing import Annotated

from msgspec import Meta

from wktriage.core.categories import CategoryName, ComponentName
from wktriage.core.declarations import Declared, convert, shown
from wktriage.core.json_files import parse_object

LABELS = "labels.jsonl"
ID = r"^[a-z0-9][a-z0-9-]{0,60}\Z"
# Former names of keys, in older recordings.
_FORMER = {"must_cite": "nodes"}


class Label(Declared, frozen=True):
    """The correct diagnosis of a recorded run, which is used to measure the accuracy of verdicts.

    Attributes:
        label: The correct verdict category.
        also_ok: Other categories that are accepted as correct.
        nodes: The nodes that the verdict must name.
        fault_at_s: The seconds from the first status sample to the injected fault, if any.
        checks: The checks that confirmed that the fault took effect.
        element: A description of the faulty part.
        components: The components that the verdict may blame. The list is empty if the responsible
            component is unclear.
        functions: The functions that contain a code defect. The verdict must name one of them.
        error: An error message that the verdict can name instead of a function.
        treatments: Recordings that repeat this run with exactly one variable changed.
    """

    bundle: Annotated[str, Meta(pattern=ID)]
    label: CategoryName
    fault: str
    scenario: str
    title: str | None = None
    also_ok: tuple[CategoryName, ...] = ()
    nodes: tuple[str, ...] = ()
    fault_at_s: float | None = None
    baseline: str | None = None
    recorded_on: str | None = None
    checks: tuple[str, ...] = ()
    element: str | None = None
    components: tuple[ComponentName, ...] = ()
    functions: tuple[str, ...] = ()
    error: str | None = None
    treatments: tuple[str, ...] = ()


def read(path: Path) -> list[Label]:
    """Read all labels from a labels.jsonl file.

    Raises UsageError if a line is invalid. The error message identifies the line and the key.
    """
    labels = []
    for number, line in enumerate(path.read_text("utf-8").splitlines(), 1):
        if line.strip():
            row = parse_object(line) or {}
            row = {_FORMER.get(key, key): value for key, value in row.items()}
            labels.append(convert(row, Label, f"{shown(path)}:{number}"))
    return labels
