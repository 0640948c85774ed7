"""What a person sees: nothing hidden, nothing that drives the terminal."""

from __future__ import annotations

from pathlib import Path

import pytest
from tests.support.verdictfakes import verdict_with

from wktriage.core.tables import table
from wktriage.plugin_support import console


@pytest.mark.parametrize(
    ("tty", "env", "plain"),
    [
        (True, {"TERM": "xterm"}, False),
        (False, {"TERM": "xterm"}, True),
        (True, {"CI": "true"}, True),
        (True, {"TERM": "dumb"}, True),
        (True, {"WKTRIAGE_PLAIN": "1"}, True),
    ],
)
def test_plain_where_no_person_looks(tty: bool, env: dict[str, str], plain: bool) -> None:
    assert console.is_plain(tty, env) is plain


STEP = {
    "variable": "users",
    "from": 1,
    "to": 2,
    "command": "wktriage triage -e users=2 -e wukongim_checkout=PATH",
}


def test_the_command_of_the_next_step_is_one_line_that_can_be_run_here(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    verdict = verdict_with(next_experiment=STEP)
    ours = tmp_path / ".venv" / "bin" / "wktriage"
    ours.parent.mkdir(parents=True)
    ours.write_text("#!/bin/sh\n")
    ours.chmod(0o755)
    monkeypatch.setattr("sys.executable", str(ours.with_name("python")))
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("PATH", "/nonexistent")
    shown = console.command_lines(verdict)
    assert shown[1] == "  .venv/bin/wktriage triage -e users=2 -e wukongim_checkout=PATH"
    assert "PATH is your WuKongIM checkout" in shown[-1]
    monkeypatch.setenv("PATH", str(ours.parent))
    assert console.command_lines(verdict)[1].startswith("  wktriage triage -e users=2")
    (_, command, *notes) = console.command_lines(
        verdict, console.checkout_options(verdict, "/src/my WuKongIM")
    )
    assert """-e '{"wukongim_checkout": "/src/my WuKongIM"}'""" in command
    assert not [note for note in notes if "PATH" in note]


def test_a_command_on_old_data_says_which_data_it_goes_on_with() -> None:
    step = STEP | {"command": "wktriage triage -e mode=accumulated"}
    verdict = verdict_with(next_experiment=step)
    assert "data_root=DIR" in "\n".join(console.command_lines(verdict))


def test_a_healthy_verdict_needs_no_step_and_gets_no_command() -> None:
    verdict = verdict_with(category="healthy", next_experiment=STEP)
    assert console.command_lines(verdict) == []


@pytest.mark.parametrize(
    ("seconds", "shown"),
    [(59.9, "0:59"), (3661, "1:01:01"), (-3, "0:00")],
)
def test_elapsed(seconds: float, shown: str) -> None:
    assert console.elapsed(seconds) == shown


def test_a_failure_tells_everything_it_knows() -> None:
    long = "\n".join(f"line {n}" for n in range(500))
    lines = console.cause_lines({"msg": "no", "rc": 3, "cmd": ["a", "b"], "stderr": long})
    assert lines[:4] == ["msg: no", "rc: 3", "cmd: a b", "stderr:"]
    assert lines[-1] == "  line 499"


def test_why_a_task_failed_tells_no_secret() -> None:
    result = {"cmd": ["wk", "--token", "q7Zk2Wm9"], "stderr": "dial redis://:hunter22@r:1: refused"}
    lines = console.cause_lines(result)
    assert lines == ["cmd: wk --token REDACTED", "stderr: dial redis://REDACTED@r:1: refused"]


def test_only_a_text_with_a_label_is_indented_when_it_wraps() -> None:
    for label in (None, "because"):
        second = console.labelled([(label, "word " * 30)], 40)[1]
        assert second.startswith(" ") is bool(label)


def test_a_table_keeps_its_columns_on_a_narrow_screen() -> None:
    rows = table(["function", "now"], [["f" * 50, "1 ms"], ["g", "10 ms"]], right=[1])
    assert [len(line) for line in console.labelled(rows, 40)] == [59] * 3
    assert table(["function", "now"], []) == []
