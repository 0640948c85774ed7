"""The commands for a running cluster, when a host is gone or the terminal closes."""

from __future__ import annotations

import json
import signal
import socket
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
import yaml
from tests.support.collectstack import until
from tests.support.programs import ROOT, run
from tests.support.standin import StandIn, node_answers, serving

from wktriage.diagnosis.text import LIKELY

pytestmark = pytest.mark.slow


@pytest.fixture
def node() -> Iterator[StandIn]:
    with serving(node_answers()) as server:
        yield server


def inventory(folder: Path, node: StandIn, **first: dict[str, Any]) -> str:
    """Write an inventory with node 2 on this machine and other hosts before it."""
    document = yaml.safe_load((ROOT / "inventory/attach/hosts.yml").read_text())
    stack = document["wk_stack"]
    stack["hosts"]["localhost"]["wk_api_urls"] = {2: node.url}
    stack["hosts"] = first | stack["hosts"]
    (folder / "hosts.yml").write_text(json.dumps(document))
    return str(folder / "hosts.yml")


@pytest.mark.hosts
def test_the_node_of_an_unreachable_host_is_the_verdict(tmp_path: Path, node: StandIn) -> None:
    with socket.socket() as closed:
        closed.bind(("127.0.0.1", 0))
        address, port = closed.getsockname()
        gone = {"ansible_host": address, "ansible_port": port, "wk_api_urls": {1: node.url}}
        asked = ["-eduration=5", "-eprofile=none", f"-eruns_dir={tmp_path}/runs"]
        done = run("wktriage", "triage", "-i", inventory(tmp_path, node, im1=gone), *asked)
    assert done.returncode == 3, done.stdout
    (verdict,) = tmp_path.glob("runs/*/verdict.json")
    assert json.loads(verdict.read_text())["nodes"] == ["wk-node1"]
    assert json.loads(verdict.read_text())["confidence"] >= LIKELY
    assert json.loads(verdict.read_text())["since_not_before"] is None  # it was down before
    assert not list(tmp_path.glob("runs/.work/*"))


def test_a_closed_terminal_ends_watch_without_leftovers(tmp_path: Path, node: StandIn) -> None:
    command = [str(Path(sys.executable).with_name("wktriage")), "watch"]
    command += ["--attach", node.url, f"-eruns_dir={tmp_path}/runs"]
    # The tests themselves may run under nohup.
    inherited = signal.signal(signal.SIGHUP, signal.SIG_DFL)
    with subprocess.Popen(command, stdin=subprocess.DEVNULL, cwd=tmp_path) as watch:
        signal.signal(signal.SIGHUP, inherited)
        try:
            until(lambda: "/metrics" in node.seen, 90)
        finally:
            watch.send_signal(signal.SIGHUP)
    assert not list(tmp_path.glob("runs/.work/*"))
