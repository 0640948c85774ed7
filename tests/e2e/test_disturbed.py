"""A run that is disturbed leaves its evidence and nothing running."""

from __future__ import annotations

import json
import os
import secrets
import signal
import subprocess
import sys
from contextlib import suppress
from pathlib import Path

import pytest
from tests.support import programs
from tests.support.collectstack import until
from tests.support.programs import extra, processes

from wktriage.bundle.bundle import Bundle
from wktriage.run.record import BY_USER, CONTROLLER_GONE, process_start

pytestmark = pytest.mark.skipif(sys.platform != "linux", reason="finds processes in /proc")


@pytest.mark.slow
@pytest.mark.parametrize(
    ("program", "number", "why"),
    [
        ("ansible-playbook", signal.SIGKILL, CONTROLLER_GONE),
        # Both end in the handler for Ctrl-C, which test_searches.py presses in a pair of processes.
        pytest.param("ansible-playbook", signal.SIGTERM, BY_USER, marks=pytest.mark.full),
        pytest.param("wktriage", signal.SIGKILL, BY_USER, marks=pytest.mark.full),
    ],
)
def test_a_controller_that_is_ended(program: str, number: int, why: str, tmp_path: Path) -> None:
    runs, stack = tmp_path / "runs", f"disturbed-{secrets.token_hex(8)}"
    mark = f"WKTRIAGE_DISTURBED={stack}"
    given = ("-i", "replay", *extra(runs_dir=runs, stack_project=stack))
    shorter = extra(incident="baseline", duration=8, profile_seconds=0)
    command = ["wktriage", "triage", *given]
    if number == signal.SIGKILL and program == "ansible-playbook":
        # Without our callback, which wktriage would always use.
        command = [program, "triage.yml", "-i", "inventory/replay", *given[2:]]
    with (tmp_path / "log").open("wb") as out:
        run = subprocess.Popen(
            [Path(sys.executable).with_name(command[0]), *command[1:], *shorter],
            cwd=programs.ROOT,
            stdin=subprocess.DEVNULL,
            stdout=out,
            stderr=subprocess.STDOUT,
            start_new_session=True,
            env={**os.environ, "WKTRIAGE_DISTURBED": stack, "ANSIBLE_STDOUT_CALLBACK": "default"},
        )
    try:
        until(lambda: run.poll() is not None or [*runs.glob(".work/*/collector/*/pid")], 90)
        # Its workers are called as it is, and began later.
        called = [p for p, words in processes(mark).items() if "ansible-playbook " in words]
        ansible = min(called, key=lambda pid: int(process_start(pid) or sys.maxsize))
        os.kill(run.pid if program == "wktriage" else ansible, number)
        run.wait(120)
        until(lambda: not processes(mark), 60)
        (bundle,) = runs.glob("2*")
        assert Bundle.open(bundle).mismatches == []
        places = (".pending", ".work", ".replay")
        left = [path for place in places for path in runs.glob(f"{place}/[!.]*")]
        assert [*left, *runs.glob(".assemble-*"), *bundle.glob(".??*")] == []
        window, manifest = (
            json.loads((bundle / name).read_text()) for name in ("window.json", "manifest.json")
        )
        assert (manifest["interrupted"] or window["reason"]).startswith(why)
        assert programs.run("wktriage", "teardown", *given).returncode == 0
    finally:
        for pid in processes(mark):
            with suppress(OSError):
                os.kill(pid, signal.SIGKILL)
        run.wait(10)
        Path(f"/tmp/wktriage-{stack}.lock").unlink(missing_ok=True)
