"""The lock of a stack on its host: who holds it, and what ends when nobody does any more."""

from __future__ import annotations

import json
import os
import sys
import time
from collections.abc import Iterator
from pathlib import Path

import pytest
from ansible.module_utils import wk_lease, wk_supervisor
from tests.support.collectstack import until

ANNA = {"id": "a:1:1", "owner": "anna@laptop", "run_id": "hers", "since": "12:03", "brief": False}
BOB = {"id": "b:1:1", "owner": "bob@desktop", "run_id": "his", "since": "12:04", "brief": False}


@pytest.fixture(autouse=True)
def quick(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(wk_lease, "MOMENT_SECONDS", 0.0)
    monkeypatch.setattr(wk_lease, "SETTLE_SECONDS", 0.1)


@pytest.fixture
def files(tmp_path: Path) -> Iterator[list[str]]:
    """The lock's files; what keeps them ends when they are gone."""
    names = [str(tmp_path / "srv" / "data.lock"), str(tmp_path / "name.lock")]
    yield names
    for name in names:
        Path(name).unlink(missing_ok=True)


def take(files: list[str], holder: dict[str, object], runs_dir: Path = Path("/none")) -> bool:
    return wk_lease.take(files, holder, str(runs_dir), "stack")


def test_another_controller_is_refused_by_name(files: list[str]) -> None:
    assert take(files, ANNA)
    with pytest.raises(wk_lease.LockHeldError, match="anna@laptop, run hers, since 12:03"):
        take(files, BOB)
    assert not take(files, {**ANNA, "run_id": "her next"})
    with pytest.raises(wk_lease.LockHeldError, match="run her next"):
        take(files, BOB)


def test_a_lock_that_is_let_go_is_free(files: list[str]) -> None:
    assert take(files, ANNA)
    Path(files[0]).unlink()
    until(lambda: not Path(files[1]).exists())
    assert take(files, BOB)


def test_what_is_held_for_a_moment_is_waited_for(files: list[str]) -> None:
    assert take(files, {**ANNA, "brief": True})
    if os.fork() == 0:
        time.sleep(0.7)
        Path(files[0]).unlink()
        os._exit(0)
    assert take(files, BOB)


def test_of_two_locks_both_are_had_or_none(files: list[str], tmp_path: Path) -> None:
    other = str(tmp_path / "srv" / "other.lock")
    assert take([other, files[1]], ANNA)
    with pytest.raises(wk_lease.LockHeldError):
        take(files, BOB)
    assert not Path(files[0]).exists()
    Path(other).unlink()


def test_a_lock_without_a_keeper_holds_nobody_up(files: list[str]) -> None:
    Path(files[0]).parent.mkdir()
    Path(files[0]).write_text(json.dumps(ANNA))
    Path(files[1]).write_text("torn")
    assert take(files, BOB)


def test_what_is_planted_under_a_locks_name_is_left_alone(files: list[str], tmp_path: Path) -> None:
    precious = tmp_path / "precious"
    precious.write_text("mine")
    Path(files[1]).symlink_to(precious)
    with pytest.raises(OSError, match="symbolic link"):
        take(files, BOB)
    assert precious.read_text() == "mine"
    assert not Path(files[0]).exists()


def test_of_many_that_ask_at_once_one_gets_it(files: list[str]) -> None:
    reader, writer = os.pipe()
    for number in range(4):
        if os.fork() == 0:
            try:
                os.write(writer, b"y" if take(files, {**BOB, "id": str(number)}) else b"?")
            except wk_lease.LockHeldError:
                os.write(writer, b"n")
            finally:
                os._exit(0)
    answers = b"".join(os.read(reader, 1) for _ in range(4))
    assert sorted(answers) == sorted(b"ynnn")


def node(runs_dir: Path) -> wk_supervisor.Process:
    """Start a process of the stack as module wk_processes does."""
    top = runs_dir / ".processes" / "stack"
    directory = top / "wk-node1"
    directory.mkdir(parents=True)
    (top / wk_supervisor.MARKER).touch()
    (top / wk_supervisor.PROGRAM).write_bytes(Path(wk_supervisor.__file__).read_bytes())
    argv = [sys.executable, "-c", "import time; time.sleep(60)"]
    spec = {"argv": argv, "env": {}, "stop_seconds": 5}
    (directory / "process.json").write_text(json.dumps(spec))
    process = wk_supervisor.Process(str(directory))
    process.start()
    return process


def test_a_lease_that_runs_out_ends_the_stack_and_keeps_what_it_wrote(
    files: list[str], tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(wk_lease, "LEASE_SECONDS", 4.0)
    process = node(tmp_path)
    try:
        assert take(files, ANNA, tmp_path)
        for _ in range(55):
            time.sleep(0.1)
            os.utime(files[0])
        assert process.pid()
        until(lambda: not process.alive())
        until(lambda: not Path(files[0]).exists())
        assert Path(process.log_file).exists()
        assert take(files, BOB)
    finally:
        wk_supervisor.remove(str(tmp_path / ".processes" / "stack"))


def test_a_run_that_is_to_be_ended_ends_at_once(files: list[str], tmp_path: Path) -> None:
    process = node(tmp_path)
    try:
        assert take(files, ANNA, tmp_path)
        Path(files[0]).chmod(0o444)
        # Whoever asks meanwhile waits until it is over.
        until(lambda: 'brief": true' in Path(files[0]).read_text())
        assert take(files, BOB)
        assert not process.alive()
        # A task of the dead controller may still be at it.
        with pytest.raises(wk_supervisor.ProcessError, match="did not start"):
            process.start()
    finally:
        wk_supervisor.remove(str(tmp_path / ".processes" / "stack"))
