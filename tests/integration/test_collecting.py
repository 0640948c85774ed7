"""Getting at what hosts have: pieces that go on, hosts that fail or are lost, and who is named."""

from __future__ import annotations

import base64
import hashlib
import json
import random
import signal
import subprocess
from collections.abc import Callable
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest
from ansible.errors import AnsibleActionFail, AnsibleConnectionFailure
from ansible.plugins.action import wk_collector, wk_run
from ansible.utils.display import Display
from tests.support.hostprograms import oldest_python
from tests.support.processfakes import ask, here

from wkcollect import host_tasks
from wkcollect.evidence import compact_json
from wktriage.core.errors import InfraError
from wktriage.plugin_support import progress
from wktriage.run import collector

DATA = random.Random(1).randbytes(10_000)
OFFER = {"tar": "/x", "bytes": len(DATA), "sha256": hashlib.sha256(DATA).hexdigest()}


class Link:
    """A host with DATA, whose link breaks when a piece from one of ``breaks`` is asked for."""

    def __init__(self, *breaks: int) -> None:
        self.breaks = list(breaks)
        self.asked: list[int] = []

    def __call__(self, offset: int, length: int) -> str:
        self.asked.append(offset)
        if offset in self.breaks:
            self.breaks.remove(offset)
            raise ConnectionError("the link is gone")
        return f"Welcome\r\n{base64.b64encode(DATA[offset : offset + length]).decode()}\r\n"

    def fetch(self, target: Path, **offer: Any) -> int:
        printed = f"Welcome\r\n{json.dumps({**OFFER, **offer})}\r\n"
        return collector.fetch(printed, self, target, ConnectionError)


@pytest.fixture(autouse=True)
def small_pieces(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(collector, "PIECE_BYTES", 3000)
    monkeypatch.setattr(collector, "PAUSES", (0.0, 0.0))


def test_evidence_comes_in_pieces_and_one_that_was_lost_is_asked_for_again(tmp_path: Path) -> None:
    link, target = Link(3000), tmp_path / "h.tar.gz"
    assert link.fetch(target) == len(DATA)
    assert link.asked == [0, 3000, 3000, 6000, 9000]
    assert target.read_bytes() == DATA


def test_an_interrupted_fetch_goes_on_where_it_stopped(tmp_path: Path) -> None:
    target = tmp_path / "h.tar.gz"
    with pytest.raises(ConnectionError):
        Link(*[6000] * 3).fetch(target)
    assert not target.exists()
    link = Link()
    link.fetch(target)
    assert link.asked == [6000, 9000]
    assert target.read_bytes() == DATA
    assert [file.name for file in tmp_path.iterdir()] == ["h.tar.gz"]


@pytest.mark.parametrize(
    "offer", [{"bytes": 1 << 50}, {"bytes": -1}, {"bytes": "7"}, {"sha256": "0" * 64}]
)
def test_what_no_run_can_leave_or_is_damaged_is_refused(
    tmp_path: Path, offer: dict[str, Any]
) -> None:
    with pytest.raises(InfraError):
        Link().fetch(tmp_path / "h.tar.gz", **offer)
    assert list(tmp_path.iterdir()) == []


Watch = Callable[..., dict[str, Any]]


@pytest.fixture
def watch(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Watch:
    """Follow the collector of a host that answers with a phase, or not at all."""
    monkeypatch.setattr(signal, "signal", lambda *_: None)
    monkeypatch.setattr(progress, "STALL_SECONDS", 0.1)

    def follow(host: str, phase: str | None, *, lead: bool = False) -> dict[str, Any]:
        def answer(_command: str, **_: object) -> dict[str, Any]:
            if phase is None:
                raise AnsibleConnectionFailure("no route to host")
            state = {"phase": phase, "done": phase == "done", "elapsed_s": 1}
            return {"rc": 0, "stdout": json.dumps(state)}

        action = object.__new__(wk_collector.ActionModule)
        monkeypatch.setattr(action, "_low_level_execute_command", answer)
        action._host, action._out, action._python = host, "/o", "python3"
        action.request = ask(tmp_path, here(), needs_stack=False)
        action.paths, action._display = (
            SimpleNamespace(failed_start=tmp_path / "failed-start", packed=tmp_path),
            Display(),
        )
        spec = {"lead": lead, "window": {"seconds": 9}, "profile_seconds": 0, "ready_timeout": 9}
        action._spec.write_text(json.dumps(spec))
        return dict(action._follow(until_open=False))

    return follow


def test_a_host_that_is_lost_before_the_window_ends_the_run_on_all(watch: Watch) -> None:
    with pytest.raises(AnsibleActionFail, match="has not answered since"):
        watch("bench-sim", None)
    # Its collector would go on for minutes.
    assert watch("bench-node1", "waiting")["done"] is False


def test_a_host_that_is_lost_in_the_window_ends_nothing(watch: Watch, tmp_path: Path) -> None:
    watch("bench-sim", "done", lead=True)
    assert watch("bench-node1", None)["done"] is False
    assert "has not answered since" in (tmp_path / "bench-node1.problem").read_text()


def test_what_failed_names_the_hosts_and_their_reasons() -> None:
    task = {"name": "Copy the binaries", "run_once": False}
    full = {"msg": "copying failed", "stderr": "No space left\non device"}
    hosts: dict[str, dict[str, Any]] = {
        "n1": {"run_answer": {"rc": 0}},
        "n2": {"ansible_failed_result": full, "ansible_failed_task": task},
        "n3": {"ansible_failed_result": full, "ansible_failed_task": task},
        "sim": {"run_answer": {"unreachable": True, "msg": "no route to host"}},
    }
    name, why = wk_run.what_failed(hosts)
    assert name == "Copy the binaries"
    first, second = why.splitlines()
    assert first == "n2, n3: copying failed: No space left on device"
    assert second.startswith("sim: ")
    assert "no route to host" in second


@pytest.mark.parametrize(
    "stderr", ["", "Shared connection to 10.0.0.4 closed.\r\n", "Connection to h closed.\r\n"]
)
def test_what_a_host_printed_is_not_hidden_by_the_end_of_its_connection(
    stderr: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    action = object.__new__(wk_collector.ActionModule)
    answer = {"rc": 2, "stdout": "collector: nothing was collected\r\n", "stderr": stderr}
    monkeypatch.setattr(action, "_low_level_execute_command", lambda *_, **__: answer)
    with pytest.raises(AnsibleActionFail, match=r"^collector: nothing was collected$"):
        action._shell("pack")
    answer["stderr"] = f"Authorized users only\n{stderr}"
    with pytest.raises(AnsibleActionFail, match=r"^collector: nothing was collected"):
        action._shell("pack")


def run_on_host(
    function: Callable[..., None], *arguments: object
) -> subprocess.CompletedProcess[bytes]:
    command, data = collector.host_task_command(oldest_python(), function, *arguments)
    return subprocess.run(["/bin/sh", "-c", command], input=data, capture_output=True)


def test_only_what_was_made_for_the_collector_is_removed(tmp_path: Path) -> None:
    runs = tmp_path / "it's $HOME"
    out = runs / ".work" / "id" / "collector" / "host"
    for there in (False, True):
        if there:
            runs.mkdir()
        run_on_host(host_tasks.make, str(out)).check_returncode()
        (out / "file").touch()
        for _ in range(2):
            run_on_host(host_tasks.remove, str(out)).check_returncode()
        assert runs.exists() is there
    assert list(runs.iterdir()) == []


def test_a_host_stops_waiting_when_its_collector_is_done(tmp_path: Path) -> None:
    (tmp_path / "state.json").write_text(compact_json({"done": True}))
    assert json.loads(run_on_host(host_tasks.await_end, str(tmp_path), 3600).stdout) == {
        "done": True
    }


def test_a_failed_host_task_says_why_in_one_line(tmp_path: Path) -> None:
    (tmp_path / "file").touch()
    done = run_on_host(host_tasks.start, str(tmp_path / "file" / "out"), b"", "{}")
    (line,) = done.stderr.splitlines()
    assert (done.returncode, b"Not a directory" in line) == (1, True)
