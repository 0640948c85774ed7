"""The command: what it hands to the playbook, and exit codes that say how it ended."""

from __future__ import annotations

import json
from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest
from tests.incidents import wktriage

from wktriage.cli import main
from wktriage.cli.ansible import Outcome
from wktriage.cli.commands import triage
from wktriage.core.errors import UsageError
from wktriage.plugin_support import extra_vars, inventories

BUILD = "docker build --build-arg mode=release ."


@pytest.mark.parametrize(
    ("values", "found"),
    [
        (("duration=15", "node_env="), {"duration": "15", "node_env": ""}),
        (("a=b=c",), {"a": "b=c"}),
        (('{"node_env": {"WK_X": "1"}}', "a=1"), {"node_env": {"WK_X": "1"}, "a": "1"}),
        (("a=1", "a=2"), {"a": "2"}),
        # As Ansible has it, several in one option and quotes about one;
        (("users=40 rate=1/s",), {"users": "40", "rate": "1/s"}),
        (("runs_dir='/my runs' duration=15",), {"runs_dir": "/my runs", "duration": "15"}),
        # but what a person means as one text is one.
        (
            ("mode=clean", f"stack_build_command={BUILD}"),
            {"mode": "clean", "stack_build_command": BUILD},
        ),
        (("expect='a >= 1'",), {"expect": "a >= 1"}),
        (("runs_dir=/my runs",), {"runs_dir": "/my runs"}),
    ],
)
def test_extra_vars(values: tuple[str, ...], found: dict[str, Any]) -> None:
    assert extra_vars.read(values) == found


def test_an_inventory_is_taken_by_its_short_name_or_any_path(tmp_path: Path) -> None:
    assert inventories.resolve("replay") == str(inventories.DIRECTORY / "replay")
    for taken in (str(tmp_path), "one,two"):
        assert inventories.resolve(taken) == taken
    with pytest.raises(UsageError, match="did you mean 'replay'"):
        inventories.resolve("replya")


@pytest.mark.parametrize("value", ["duration", "=1", "a b=1", "{", "{[", "@/nonexistent"])
def test_bad_extra_vars_are_usage_errors(value: str) -> None:
    with pytest.raises(UsageError):
        extra_vars.checked(value)


def test_doctor_is_understood() -> None:
    assert wktriage("doctor", "--help")[0] == 0


def play(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path, ended: Outcome, category: str | None
) -> tuple[int, dict[str, Any]]:
    """Run ``wktriage triage`` with a playbook that ends so and leaves that verdict."""
    seen: dict[str, Any] = {}
    bundle = tmp_path / "bundle"

    def playbook(_name: str, options: list[str]) -> Outcome:
        seen.update(extra_vars.read(options[1::2]))
        if category is not None:
            bundle.mkdir()
            (bundle / "verdict.json").write_text(json.dumps({"category": category, "nodes": []}))
        return replace(ended, bundle=bundle)

    monkeypatch.setattr(triage, "run_playbook", playbook)
    monkeypatch.setattr(
        "sys.argv", ["wktriage", "triage", "-e", f"runs_dir={tmp_path}", "--scenario", "custom"]
    )
    with pytest.raises(SystemExit) as caught:
        main.main()
    assert isinstance(caught.value.code, int)
    return caught.value.code, seen


@pytest.mark.parametrize(
    ("category", "exit_code", "code"),
    [
        ("healthy", None, 0),
        ("send_path", None, 3),
        ("insufficient_evidence", None, 4),
        ("baseline_health", 5, 5),
        # Without a verdict the failure sets it.
        (None, 2, 2),
        (None, None, 6),
    ],
)
def test_the_verdict_sets_the_exit_code(
    monkeypatch: pytest.MonkeyPatch,
    tmp_path: Path,
    category: str | None,
    exit_code: int | None,
    code: int,
) -> None:
    ended = Outcome(rc=0 if category == "healthy" else 2, exit_code=exit_code)
    found, seen = play(monkeypatch, tmp_path, ended, category)
    assert found == code
    assert seen == {"runs_dir": str(tmp_path), "scenario": "custom"}


def test_ctrl_c_finishes_the_bundle(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    asked: list[Path] = []

    def finalise(runs_dir: Path, *, reason: str) -> list[Path]:
        assert "user" in reason
        asked.append(runs_dir)
        return []

    monkeypatch.setattr("wktriage.run.recovery.finalise_all", finalise)
    ended = Outcome(rc=99, exit_code=None)
    assert play(monkeypatch, tmp_path, ended, None)[0] == 130
    assert asked == [tmp_path]


def test_our_errors_are_one_line(
    monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    monkeypatch.setattr("sys.argv", ["wktriage", "triage", "-e", "nonsense"])
    with pytest.raises(SystemExit) as caught:
        main.main()
    assert caught.value.code == 2
    (line,) = capsys.readouterr().err.splitlines()
    assert "nonsense" in line


@pytest.mark.parametrize(
    ("typed", "offered"),
    [
        ("wktriage inc", "incidents"),
        ("wktriage triage -i re", "replay"),
        ("wktriage incidents show paused", "paused-node"),
    ],
)
def test_a_shell_completes_names(
    monkeypatch: pytest.MonkeyPatch,
    capsys: pytest.CaptureFixture[str],
    typed: str,
    offered: str,
) -> None:
    monkeypatch.setattr("sys.argv", ["wktriage"])
    monkeypatch.setenv("_WKTRIAGE_COMPLETE", "bash_complete")
    monkeypatch.setenv("COMP_WORDS", typed)
    monkeypatch.setenv("COMP_CWORD", str(len(typed.split()) - 1))
    with pytest.raises(SystemExit):
        main.main()
    assert f"plain,{offered}" in capsys.readouterr().out
