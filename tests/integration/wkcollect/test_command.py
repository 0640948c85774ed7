"""The detached process, as the zipapp starts it under the oldest Python of this machine."""

from __future__ import annotations

import hashlib
import json
import os
import signal
import subprocess
from contextlib import suppress

import pytest
from tests.support import schemas
from tests.support.collectstack import Detached, Stack, until

from wktriage.run.record import process_start


def endless(stack: Stack) -> Detached:
    stack.spec["window"] = {"seconds": 60}
    stack.sim.run()
    return Detached(stack)


def test_detached_run_from_start_to_pack(stack: Stack) -> None:
    run = Detached(stack)
    shared, run.program = run.program, stack.tmp / "collector.pyz"
    run.program.write_bytes(shared.read_bytes())
    pid = run("start", str(run.spec))["pid"]
    # It outlives its caller and its file.
    assert os.getsid(pid) != os.getsid(0)
    run.program.unlink()
    run.program = shared
    again = run("start", str(run.spec), check=False)
    assert (again.returncode, "stop it first" in again.stderr) == (1, True)
    # Until the load runs, the collector waits, however busy this machine is.
    stack.sim.run()
    state = until(lambda: (s := run.poll())["done"] and s)
    assert (state["window"]["valid"], state["users_connected"]) == (True, 4)
    assert "Traceback" not in (run.out / "collector.log").read_text()
    archive = stack.tmp / "e.tar"
    packed = run("pack", str(run.out), str(archive), "over")
    assert packed["sha256"] == hashlib.sha256(archive.read_bytes()).hexdigest()
    # Packed again, it would be another file, and a part that was fetched would be lost.
    assert run("pack", str(run.out), str(archive), "over") == packed
    assert run("stop", str(run.out), "over")["alive"] is False


def test_killed_collector_leaves_a_window_that_says_so(stack: Stack) -> None:
    run = endless(stack)
    pid = run("start", str(run.spec))["pid"]
    until(lambda: run.poll()["window"]["cadence"]["taken"] > 3)
    os.kill(pid, signal.SIGKILL)
    until(lambda: not run.poll()["alive"])
    run("pack", str(run.out), str(stack.tmp / "e.tar"), "over")
    window = json.loads((stack.evidence / "window.json").read_text())
    schemas.validate("window", window)
    assert (window["valid"], window["start"] is None) == (False, False)
    assert window["reason"] == "the collector died in phase window"
    assert len(stack.rows("status.jsonl")) > 3


@pytest.mark.parametrize("command", ["pack", "stop"])
def test_a_run_that_goes_on_can_be_ended(stack: Stack, command: str) -> None:
    run = endless(stack)
    run("start", str(run.spec))
    if command == "pack":
        # That it still runs does not depend on this file.
        (run.out / "pid").write_text("")
        run("pack", str(run.out), str(stack.tmp / "e.tar"), "enough")
        assert run.poll()["done"] is True
    else:
        run("stop", str(run.out), "enough")
    window = until(lambda: (s := run.poll())["done"] and s["window"])
    assert (window["interrupted"], window["valid"]) == ("enough", False)


@pytest.mark.hosts  # needs root, for a small disk
def test_a_full_disk_neither_keeps_a_run_going_nor_loses_what_it_has(stack: Stack) -> None:
    run = endless(stack)
    run.out.mkdir()
    mount = ["mount", "-t", "tmpfs", "-o", "size=8m", "tmpfs", str(run.out)]
    subprocess.run(mount, check=True)
    try:
        run("start", str(run.spec))
        until(lambda: run.poll()["window"]["cadence"]["taken"] > 3)
        with suppress(OSError), (run.out / "filler").open("wb", buffering=0) as filler:
            while True:
                filler.write(bytes(4096))
        # What fits into the last page of a file is still written.
        asked_at: dict[int, int] = {}

        def stands_still() -> bool:
            size, asked = (stack.evidence / "status.jsonl").stat().st_size, len(stack.front.seen)
            return asked > asked_at.setdefault(size, asked) + 3

        until(stands_still)
        run("pack", str(run.out), str(run.out / "e.tar"), "enough")
        assert run.poll()["done"] is True
        assert not run.poll()["alive"]
        window = json.loads((stack.evidence / "window.json").read_text())
        assert window["valid"] is False
        assert window["interrupted"] == "the collector was ended by a signal"
        assert "samples were lost: " in window["reason"]
        assert "No space left on device" in (run.out / "collectors.json").read_text()
        assert len(stack.rows("status.jsonl")) > 3
    finally:
        subprocess.run(["umount", "-l", str(run.out)], check=True)


def test_a_collector_whose_directory_is_gone_ends_and_leaves_none(stack: Stack) -> None:
    run = endless(stack)
    pid = run("start", str(run.spec))["pid"]
    until(lambda: run.poll()["window"]["cadence"]["taken"] > 1)
    # In one step: removing it file by file fails when the collector adds one meanwhile.
    run.out.rename(stack.tmp / "gone")
    until(lambda: process_start(pid) is None)
    assert not run.out.exists()


def test_commands_on_an_empty_directory_say_what_is_missing(stack: Stack) -> None:
    run, out = Detached(stack), str(stack.tmp / "out")
    for command in (["pack", out, "e.tar"], ["stop", out]):
        done = run(*command, "over", check=False)
        assert (done.returncode, out in done.stderr) == (1, True)
