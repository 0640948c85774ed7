"""The program that keeps a process of the stack running on its host."""

from __future__ import annotations

import json
import os
import shutil
import signal
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
from ansible.module_utils import wk_supervisor
from tests.support.collectstack import until
from tests.support.races import overtake

PROGRAM = Path(wk_supervisor.__file__)
#: Says what it got, then waits; with "deaf" it hears no SIGTERM.
SLEEPER = """
import json, os, signal, sys, time
if "deaf" in sys.argv:
    signal.signal(signal.SIGTERM, signal.SIG_IGN)
print(json.dumps({"argv": sys.argv[1:], "env": dict(os.environ), "cwd": os.getcwd()}), flush=True)
if "ends" in sys.argv:
    sys.exit(3)
time.sleep(60)
"""


@pytest.fixture
def top(tmp_path: Path) -> Iterator[Path]:
    """A stack's directory, removed with all its processes in the end."""
    path = tmp_path / "stack"
    path.mkdir()
    (path / wk_supervisor.MARKER).touch()
    shutil.copy(PROGRAM, path / wk_supervisor.PROGRAM)
    yield path
    if path.exists():
        wk_supervisor.remove(str(path))


def make(top: Path, name: str = "wk-node1", *arguments: str, **spec: Any) -> wk_supervisor.Process:
    directory = top / name
    directory.mkdir()
    argv = [sys.executable, "-c", SLEEPER, *arguments]
    document = {"argv": argv, "env": {}, "stop_seconds": 5, **spec}
    (directory / "process.json").write_text(json.dumps(document))
    return wk_supervisor.Process(str(directory))


def do(verb: str, process: wk_supervisor.Process) -> subprocess.CompletedProcess[str]:
    """Run a verb as the topology names it."""
    program = Path(process.directory).parent / wk_supervisor.PROGRAM
    argv = [sys.executable, str(program), verb, process.directory]
    return subprocess.run(argv, capture_output=True, text=True, timeout=30)


def output(process: wk_supervisor.Process) -> dict[str, Any]:
    log = Path(process.log_file)
    return dict(json.loads(until(lambda: log.read_text().partition("\n")[0])))


def test_it_runs_with_its_own_environment_and_nothing_of_ours(
    top: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("WK_SIM_USERS", "5")
    secret = os.urandom(8).hex()  # ps also shows what other tests run
    process = make(top, "wk-node1", "one", env={"WK_SECRET": secret})
    assert process.start()
    printed = output(process)
    assert (printed["argv"], printed["cwd"]) == (["one"], process.directory)
    assert printed["env"]["WK_SECRET"] == secret
    assert "WK_SIM_USERS" not in printed["env"]
    shown = subprocess.run(["ps", "-axo", "args"], capture_output=True, text=True).stdout
    assert secret not in shown
    pid = process.pid()
    assert pid is not None
    assert os.getpgid(pid) == pid
    assert not process.start()
    assert process.pid() == pid


def test_two_starts_at_once_make_one_supervisor(top: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    process, started = make(top), []

    def start() -> None:
        started.append(process.start())

    overtake(monkeypatch, process, "_launch", start, start)
    assert sorted(started) == [False, True]


def test_one_that_ends_by_itself_is_started_again(top: Path) -> None:
    process = make(top)
    process.start()
    first = process.pid()
    assert first is not None
    os.kill(first, signal.SIGKILL)
    until(lambda: process.pid() not in (None, first))
    assert f"pid {first} ended with status -9" in Path(process.log_file).read_text()
    # A stop is no restart.
    do("stop", process)
    assert Path(process.path("restarts")).stat().st_size == 1


def test_one_that_dies_at_once_was_started_and_one_that_cannot_run_was_not(top: Path) -> None:
    process = make(top, "wk-node1", "ends")
    assert do("start", process).returncode == 0
    until(lambda: "ended with status 3" in Path(process.log_file).read_text())
    done = do("start", make(top, "wk-node2", argv=["/nowhere/wukongim"]))
    assert done.returncode == 1
    assert "wk-node2 did not start" in done.stderr
    assert "/nowhere/wukongim" in done.stderr


@pytest.mark.parametrize("verb", ["stop", "kill"])
def test_one_that_was_stopped_or_killed_stays_so_until_it_is_started(top: Path, verb: str) -> None:
    process = make(top)
    for _ in range(2):
        assert do("start", process).returncode == 0
        assert process.pid() is not None
        assert do(verb, process).returncode == 0
        assert not process.alive()


def test_a_frozen_process_stands_still_and_can_be_stopped(top: Path) -> None:
    process = make(top)
    do("start", process)
    stat = Path(f"/proc/{process.pid()}/stat")

    def state() -> str:
        return stat.read_text().rpartition(")")[2].split()[0]

    assert do("pause", process).returncode == 0
    until(lambda: state() == "T")
    assert do("unpause", process).returncode == 0
    until(lambda: state() == "S")
    do("pause", process)
    assert do("stop", process).returncode == 0
    assert not process.alive()
    assert "does not run" in do("pause", process).stderr


def test_one_that_hears_no_request_to_end_is_killed(top: Path) -> None:
    process = make(top, "wk-node1", "deaf", stop_seconds=0.2)
    process.start()
    output(process)
    first = process.pid()
    assert do("restart", process).returncode == 0
    assert process.pid() not in (None, first)


def test_without_its_supervisor_it_can_still_be_stopped(top: Path) -> None:
    process = make(top)
    process.start()
    pid = process.pid()
    supervisor = int(Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()[1])
    os.kill(supervisor, signal.SIGKILL)
    assert process.pid() == pid
    assert do("stop", process).returncode == 0
    assert not process.alive()


def test_a_number_that_belongs_to_another_process_by_now_is_left_alone(top: Path) -> None:
    process = make(top)
    with subprocess.Popen([sys.executable, "-c", SLEEPER], stdout=subprocess.DEVNULL) as other:
        Path(process.path("pid")).write_text(f"{other.pid}\n")
        assert process.pid() is None
        assert do("pause", process).returncode == 1
        assert do("kill", process).returncode == 0
        assert other.poll() is None
        other.kill()


def test_remove_stops_all_and_leaves_nothing(top: Path) -> None:
    several = [make(top, f"wk-node{n}") for n in range(1, 4)]
    for process in several:
        process.start()
    pids = [process.pid() for process in several]
    assert wk_supervisor.remove(str(top))
    assert not top.exists()
    until(lambda: not any(Path(f"/proc/{pid}").exists() for pid in pids))
    assert not wk_supervisor.remove(str(top))


@pytest.mark.parametrize("linked", [False, True])
def test_remove_touches_only_what_the_harness_made(tmp_path: Path, linked: bool) -> None:
    target = theirs = tmp_path / "theirs"
    theirs.mkdir()
    (theirs / "precious").touch()
    if linked:
        (theirs / wk_supervisor.MARKER).touch()
        target = tmp_path / "link"
        target.symlink_to(theirs)
    with pytest.raises(wk_supervisor.ProcessError):
        wk_supervisor.remove(str(target))
    assert (theirs / "precious").exists()
