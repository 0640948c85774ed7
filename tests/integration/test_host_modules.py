"""The modules that run on hosts: ports, boot, readiness."""

from __future__ import annotations

import json
import socket
import subprocess
import sys
from collections.abc import Iterator
from importlib import import_module
from pathlib import Path
from types import ModuleType

import pytest
from tests.support.standin import serving

from wkhost import wk_data_root

ROOT = Path(__file__).resolve().parents[2]


def module(name: str) -> ModuleType:
    return import_module(f"ansible.modules.{name}")


@pytest.fixture
def listening() -> Iterator[int]:
    with socket.socket() as server:
        server.bind(("127.0.0.1", 0))
        server.listen()
        yield server.getsockname()[1]


def test_a_name_that_means_nothing_is_reported_and_a_closed_port_is_an_answer(
    listening: int,
) -> None:
    with socket.socket() as free:
        free.bind(("127.0.0.1", 0))
        closed = free.getsockname()[1]
    peers = [f"127.0.0.1:{listening}", f"127.0.0.1:{closed}", "node1.invalid:21013"]
    assert list(module("wk_host_probe").unreached(peers)) == peers[2:]


def test_disk_of_a_directory_that_is_not_there_yet(tmp_path: Path) -> None:
    found = module("wk_host_probe").disk(str(tmp_path / "a" / "b"))
    assert found["inspected"] == str(tmp_path)
    assert 0 < found["free_bytes"] <= found["total_bytes"]
    assert module("wk_host_probe").filesystem("/proc") == "proc"


@pytest.mark.parametrize(("status", "output"), [(200, None), (503, '{"ready":false}')])
def test_readiness_is_what_the_node_says(status: int, output: str | None) -> None:
    with serving({"/readyz": (status, b'{"ready":false}')}) as node:
        assert module("wk_members").why_not_ready(node.url) == output
    assert "refused" in module("wk_members").why_not_ready(node.url)


@pytest.mark.skipif(not Path("/proc/net/tcp").exists(), reason="only Linux tells who holds a port")
def test_a_port_of_our_own_process_counts_as_free(tmp_path: Path) -> None:
    probe = module("wk_host_probe")
    code = (
        "import socket; s = socket.socket(); s.bind(('127.0.0.1', 0)); s.listen();"
        "print(s.getsockname()[1], flush=True); input()"
    )
    with subprocess.Popen(
        [sys.executable, "-c", code],
        cwd=tmp_path,
        stdin=subprocess.PIPE,
        stdout=subprocess.PIPE,
    ) as process:
        assert process.stdout is not None
        port = int(process.stdout.readline())
        assert probe.taken(port, str(tmp_path / "other")).startswith(f"pid {process.pid} (")
        assert probe.taken(port, str(tmp_path)) is None
        process.kill()


def test_the_wait_for_nodes_ends_with_its_time_or_with_a_failed_start(tmp_path: Path) -> None:
    wait, failed = module("wk_members").await_ready, tmp_path / "failed"
    with serving({"/readyz": (200, b"")}) as up, serving({"/readyz": (503, b"no")}) as down:
        nodes = [{"api_url": up.url}, {"api_url": down.url, "unless": str(failed)}]
        assert wait(nodes, 0) == {"waiting": {down.url: "no"}, "given_up": []}
        failed.touch()
        assert wait(nodes, 1)["given_up"] == [str(failed)]


@pytest.mark.parametrize(
    ("status", "leaders", "timeout", "settled"),
    [(200, "1212", 600, True), (200, "1112", 0, False), (503, "", 0, False), (404, "", 600, False)],
)
def test_the_wait_for_leaders_ends_and_says_if_they_did_not_settle(
    status: int, leaders: str, timeout: float, settled: bool
) -> None:
    slots = [
        {"slot_id": slot, "leader_id": int(leader), "term": 2, "replicas": [1, 2]}
        for slot, leader in enumerate(leaders)
    ]
    with serving({"/debug/cluster": (status, json.dumps({"slots": slots}).encode())}) as node:
        result = module("wk_members").settle([[{"api_url": node.url}]], timeout)
    assert (result["unsettled"] is None) is settled
    assert result["settling_seconds"] < 600


def test_a_taken_port_names_its_process(listening: int) -> None:
    probe = module("wk_host_probe")
    who = probe.taken(listening, "")
    assert who is not None
    if Path("/proc/net/tcp").exists():
        assert who.startswith("pid ")


def test_a_data_root_of_somebody_else_is_reported(tmp_path: Path) -> None:
    probe = module("wk_host_probe")
    (tmp_path / "precious").touch()
    assert "mode=clean will not empty it" in probe.data_root_problem(str(tmp_path), True)
    assert probe.data_root_problem(str(tmp_path), False) is None
    assert probe.data_root_problem(str(tmp_path / "new"), True) is None


def test_data_that_a_node_runs_on_is_not_emptied_reused_or_overlooked(tmp_path: Path) -> None:
    processes, root = module("wk_processes"), tmp_path / "data [1]"
    wk_data_root.prepare(str(root), ["node1/messages"], project="p")
    # Pebble locks this file as long as its store is open.
    node = "import fcntl; fcntl.lockf(f := open('LOCK', 'w'), fcntl.LOCK_EX); print(); input()"
    teardown = {name: o.get("default") for name, o in processes.SPEC["argument_spec"].items()}
    teardown |= {"state": "absent", "directory": str(tmp_path / "other"), "data_root": str(root)}
    with subprocess.Popen(
        [sys.executable, "-uc", node],
        cwd=root / "node1/messages",
        stdin=subprocess.PIPE,
        stdout=subprocess.PIPE,
    ) as running:
        assert running.stdout is not None
        running.stdout.readline()
        for mode in ("clean", "accumulated"):
            with pytest.raises(wk_data_root.DataRootError):
                wk_data_root.provide(False, str(root), mode, ["node1"], "p")
        assert (root / "node1/messages/LOCK").exists()
        assert processes.run(teardown, check_mode=False)["failed"]
        running.kill()
    assert "failed" not in processes.run(teardown, check_mode=False)
    assert wk_data_root.wipe(str(root))
