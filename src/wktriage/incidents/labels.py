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
    """The ground truth for one recorded run, against which verdicts are scored.

    ``label`` is the correct category, and ``also_ok`` lists acceptable alternatives. A verdict must
    name the ``nodes``. ``element`` describes the faulty part, and ``components`` lists the
    acceptable components (empty if unclear). For a code defect, the verdict must name one of the
    ``functions`` or the ``error``.

    ``fault_at_s`` is the number of seconds from the first status sample to the injected fault, if
    any. ``checks`` lists the checks that confirmed the fault's effect. ``treatments`` lists
    recordings of the same run with exactly one variable changed.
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
