"""The command: what it hands to the playbook, and exit codes that say how it ended."""

from __future__ import annotations

import re
from dataclasses import replace
from pathlib import Path
from typing import Any

import click
import pytest
from tests.support.incidents import wktriage
from tests.support.verdictfakes import verdict_with

from wktriage import searches
from wktriage.cli import main, playbooks
from wktriage.cli.ansible import PlaybookOutcome
from wktriage.core.commands import SEARCHES, SECTIONS
from wktriage.core.errors import InfraError, UsageError
from wktriage.plugin_support import exit_codes, extra_vars, inventories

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


@pytest.mark.parametrize("name", ["processes", "inventory/processes", "processes/hosts.yml"])
def test_no_file_in_the_current_directory_replaces_one_of_our_inventories(
    name: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.chdir(tmp_path)
    Path(name).parent.mkdir(exist_ok=True)
    Path(name).touch(0o755)
    assert Path(inventories.resolve(name)).is_relative_to(inventories.DIRECTORY)
    assert inventories.resolve(f"./{name}") == f"./{name}"


@pytest.mark.parametrize("value", ["duration", "=1", "a b=1", "{", "{[", "@/nonexistent"])
def test_bad_extra_vars_are_usage_errors(value: str) -> None:
    with pytest.raises(UsageError):
        extra_vars.checked(value)


def test_doctor_is_understood() -> None:
    assert wktriage("doctor", "--help")[0] == 0


def test_the_help_has_every_command_under_one_heading() -> None:
    listed = [name for names in SECTIONS.values() for name in names]
    assert sorted(listed) == sorted(main.group.commands)
    shown = re.findall(r"^  (\w[\w-]+)  ", wktriage("--help")[1], re.MULTILINE)
    assert shown == listed
    assert shown[:4] == ["triage", "classify", "investigate", "verify-fix"]


@pytest.fixture
def variables(monkeypatch: pytest.MonkeyPatch) -> dict[str, Any]:
    """The extra vars that a command hands to its playbook, which does not run."""
    seen: dict[str, Any] = {}

    def playbook(_name: str, options: list[str], **_: bool) -> PlaybookOutcome:
        seen.update(extra_vars.read(word for word in options if word.startswith("{")))
        return PlaybookOutcome(0, exit_code=0)

    monkeypatch.setattr(playbooks, "run_playbook", playbook)
    return seen


@pytest.mark.parametrize("name", SEARCHES)
def test_what_a_search_declares_is_an_option_with_help(name: str) -> None:
    command = main.group.get_command(click.Context(main.group), name)
    assert command is not None
    explained = {p.name for p in command.params if isinstance(p, click.Option) and p.help}
    assert explained >= set(searches.named(name).OPTIONS.__struct_fields__) - {"run"}


@pytest.mark.parametrize(
    ("typed", "expected"),
    [
        ("regress --base main", {"base": "main"}),
        ("experiment --code-only --duration 9", {"code_only": True, "duration": "9"}),
        ("watch --attach mine", {"stack_project": "mine", "scenario": "attached"}),
        (
            "triage --attach http://a:1,1002=http://[::1]:2",
            {"wk_api_urls": {"1": "http://a:1", "1002": "http://[::1]:2"}},
        ),
    ],
)
def test_options_become_variables(
    variables: dict[str, Any], typed: str, expected: dict[str, Any]
) -> None:
    wktriage(*typed.split())
    assert variables == expected


@pytest.mark.usefixtures("variables")
@pytest.mark.parametrize(
    "typed",
    [
        "teardown --duration 5",
        "triage --base main",
        "triage -t nosuch",
        "regress --good main",
        "bisect --code main",
        "experiment --scenario custom",
        "watch --users 4",
        "triage --attach mine -i replay",
        "triage --attach im1:5001",
        "triage --attach http://a,1=http://b",
        "triage --attach http://me:secret@a",
        "classify . --prometheus http://127.0.0.1:9 --from 5m",
    ],
)
def test_options_that_do_not_apply_are_refused(typed: str) -> None:
    with pytest.raises((click.UsageError, UsageError)):
        wktriage(*typed.split())


def play(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path, ended: PlaybookOutcome
) -> tuple[int, dict[str, Any]]:
    """Run ``wktriage triage`` with a playbook that ends so."""
    seen: dict[str, Any] = {}
    bundle = tmp_path / "bundle"

    def playbook(_name: str, options: list[str], **_: bool) -> PlaybookOutcome:
        seen.update(extra_vars.read(options[1::2]))
        return replace(ended, bundle=bundle)

    monkeypatch.setattr(playbooks, "run_playbook", playbook)
    monkeypatch.setattr(
        "sys.argv", ["wktriage", "triage", "-e", f"runs_dir={tmp_path}", "--scenario", "custom"]
    )
    with pytest.raises(SystemExit) as caught:
        main.main()
    assert isinstance(caught.value.code, int)
    return caught.value.code, seen


@pytest.mark.parametrize(
    ("category", "code"),
    [("healthy", 0), ("send_path", 3), ("insufficient_evidence", 4), ("baseline_health", 5)],
)
def test_the_verdict_sets_the_exit_code(category: str, code: int) -> None:
    assert exit_codes.exit_code(verdict_with(category=category)) == code


@pytest.mark.parametrize(
    ("rc", "published", "code"),
    [(0, 0, 0), (0, 3, 3), (2, 3, 3), (2, 2, 2), (2, None, 6), (0, None, 2)],
)
def test_the_command_ends_with_the_published_code(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path, rc: int, published: int | None, code: int
) -> None:
    found, seen = play(monkeypatch, tmp_path, PlaybookOutcome(rc, published))
    assert found == code
    assert seen == {"runs_dir": str(tmp_path), "scenario": "custom"}


def test_ctrl_c_finishes_the_bundle(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    asked: list[Path] = []

    def finalise(runs_dir: Path, *, reason: str) -> list[Path]:
        assert "user" in reason
        asked.append(runs_dir)
        return []

    monkeypatch.setattr("wktriage.run.recovery.finalise_all", finalise)
    ended = PlaybookOutcome(rc=99, exit_code=None)
    assert play(monkeypatch, tmp_path, ended)[0] == 130
    assert asked == [tmp_path]


def test_ctrl_c_exits_130_even_if_the_run_cannot_be_finished(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    def finalise(runs_dir: Path, *, reason: str) -> list[Path]:
        raise InfraError("wk-node1 can't be ended")

    monkeypatch.setattr("wktriage.run.recovery.finalise_all", finalise)
    assert play(monkeypatch, tmp_path, PlaybookOutcome(rc=99, exit_code=None))[0] == 130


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
