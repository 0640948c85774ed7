"""Compares what the terminal shows with the snapshot that somebody has read."""

from __future__ import annotations

import os
from collections.abc import Iterable
from pathlib import Path
from unittest import mock

from wktriage.case.store import Case
from wktriage.report.cases import case_text
from wktriage.report.text import terminal_output

SNAPSHOTS = Path(__file__).resolve().parents[1] / "fixtures/snapshots"


def lines(rows: Iterable[terminal_output.Row]) -> list[str]:
    """Return the lines that a user sees who has our programs on PATH."""
    with mock.patch("wktriage.core.commands._program", str):
        return terminal_output.lines(rows)


def assert_snapshot(name: str, rows: Iterable[terminal_output.Row]) -> None:
    """Fail if a screen differs from its snapshot; with UPDATE_SNAPSHOTS, write it."""
    text, snapshot = "\n".join([*lines(rows), ""]), SNAPSHOTS / f"{name}.txt"
    if os.environ.get("UPDATE_SNAPSHOTS"):
        snapshot.write_text(text, "utf-8")
    assert text == snapshot.read_text("utf-8"), 'see "Output snapshots" in CONTRIBUTING.md'


def assert_answer_snapshot(name: str, case: Case) -> None:
    """Compare the answer of a search, without the rows that have paths or commits."""
    varying = (terminal_output.COMMAND, "comment", "compared")
    rows = (row for row in case_text.answer_lines(case) if row[0] not in varying)
    assert_snapshot(f"search-{name}", rows)
