"""The rules of a screen. The wording of each recording's is in tests/fixtures/snapshots."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import pytest
from tests.support.verdictfakes import verdict_with

from wktriage.core.tables import table
from wktriage.diagnosis.findings.summary import BUDGETS
from wktriage.report.text import changes, terminal_output, verdict_text

STEP = {"variable": "users", "from": 1, "to": 2, "command": "wktriage triage --like run --users 2"}


def commands(rows: list[terminal_output.Row]) -> list[str]:
    return [
        line.strip()
        for line in terminal_output.lines((r for r in rows if r[0] == terminal_output.COMMAND), 40)
    ]


def test_the_next_command_is_one_line_that_can_be_run_here(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    ours = tmp_path / ".venv" / "bin" / "wktriage"
    ours.parent.mkdir(parents=True)
    ours.touch(0o755)
    monkeypatch.setattr("sys.executable", str(ours.with_name("python")))
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("PATH", "/nonexistent")
    rows = terminal_output.verdict_rows(
        verdict_with(next_experiment=STEP), run="my run", stack={"i": "-i x"}
    )
    assert commands(rows) == [".venv/bin/wktriage triage --like 'my run' --users 2 -i x"]
    monkeypatch.setenv("PATH", str(ours.parent))
    assert commands(rows)[0].startswith("wktriage ")


def test_a_command_on_old_data_says_which_data_it_goes_on_with() -> None:
    step = STEP | {"command": "wktriage triage --mode accumulated"}
    assert "--data-root" in str(terminal_output.verdict_rows(verdict_with(next_experiment=step)))


def test_a_healthy_verdict_needs_no_step_and_gets_no_command() -> None:
    assert (
        commands(
            terminal_output.verdict_rows(verdict_with(category="healthy", next_experiment=STEP))
        )
        == []
    )


@pytest.mark.parametrize("category", ["healthy", "insufficient_evidence"])
def test_what_limits_the_answer_stays_however_long_the_rest_is(category: str) -> None:
    verdict = verdict_with(
        category=category,
        headline="word " * 200,
        mismatches=["window.json was changed"],
        missing_metrics={"wukongim_gone_total": ["n1"]},
    )
    shown = str(terminal_output.verdict_rows(verdict))
    assert "window.json" in shown
    assert "wukongim_gone_total" in shown


def test_only_an_event_is_certain() -> None:
    cause = {"element": "x", "title": "x", "component": "", "nodes": [], "comparisons": []}
    words = [
        verdict_text.confidence_label(
            verdict_with(confidence=sure, causes=[{**cause, "kind": kind, "result": "cause"}])
        )
        for kind, sure in (("event", 0.95), ("wait", 0.95), ("event", 0.6))
    ]
    assert [word == verdict_text.CERTAIN for word in words] == [True, False, False]


def test_only_a_text_with_a_label_is_indented_when_it_wraps() -> None:
    for label in (None, "because"):
        second = terminal_output.lines([(label, "word " * 30)], 40)[1]
        assert second.startswith(" ") is bool(label)


def test_a_table_keeps_its_columns_on_a_narrow_terminal() -> None:
    rows = table(["function", "now"], [["f" * 50, "1 ms"], ["g", "10 ms"]], right=[1])
    assert [len(line) for line in terminal_output.lines(rows, 40)] == [65] * 3
    assert table(["function", "now"], []) == []


@pytest.mark.parametrize("function", ["a.Send", "a.Send.func1", "a.Send-fm", "a.SendBatch"])
def test_a_grown_function_includes_only_its_closures(function: str) -> None:
    costs = [{"name": "cost_cpu", "by_function": True}]
    verdict: Any = {"changes": {"costs": costs, "functions": [{"function": "a.Send", "change": 1}]}}
    finding: Any = {"kind": "cpu", "function": function, "gain": {"of": BUDGETS["cost_cpu"]}}
    assert changes.is_unchanged(verdict, finding) == (function == "a.SendBatch")
