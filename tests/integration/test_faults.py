"""Faults are injected into real processes, and their effect is observed."""

from __future__ import annotations

import json
import sys
from collections.abc import Iterator, Sequence
from pathlib import Path

import pytest
from msgspec.structs import replace
from tools.lab.actions import run

from wkhost import wk_supervisor
from wktriage.core.topology import Handle, Node, api_node
from wktriage.request.verification import FAULTS, FaultKind
from wktriage.stack.faults import VERBS, Host


@pytest.fixture
def nodes(tmp_path: Path) -> Iterator[list[Node]]:
    top, found = tmp_path / "a stack", []
    wk_supervisor.make_directory(str(top))
    wk_supervisor.install(str(top))
    for node in (api_node(number, "localhost", "127.0.0.1:1") for number in (1, 2)):
        (directory := top / node.name).mkdir()
        spec = {"argv": ["sleep", "120"], "env": {}, "stop_seconds": 5}
        (directory / "process.json").write_text(json.dumps(spec))
        wk_supervisor.act("start", str(directory))
        program = [sys.executable, "-S", str(top / wk_supervisor.PROGRAM)]
        verbs = {verb: [*program, verb, str(directory)] for verb in wk_supervisor.VERBS}
        found.append(replace(node, handle=Handle("process"), verbs=verbs))
    yield found
    wk_supervisor.remove(str(top))


def test_every_fault_has_its_verbs() -> None:
    assert set(VERBS) == set(FAULTS)


@pytest.mark.parametrize(("fault", "during"), [("pause", "paused"), ("crash-all", "exited")])
def test_a_fault_lasts_and_is_healed(nodes: list[Node], fault: FaultKind, during: str) -> None:
    host = Host(run)
    before, steps = host.state(nodes[1]), host.inject(fault, nodes, 0.5)
    injected = next(steps)
    assert host.state(nodes[1])[0] == during
    (healed,) = steps
    assert (injected.effective, healed.effective) == (True, True)
    assert healed.started - injected.time >= 0.5
    assert (host.state(nodes[1]) == before) == (fault == "pause")


def test_a_node_that_was_already_down_does_not_count_as_killed(nodes: list[Node]) -> None:
    for effective in (True, False):
        assert [step.effective for step in Host(run).inject("kill", nodes[:1], 0)] == [effective]


@pytest.mark.parametrize("command", ["false", "true"])
def test_a_fault_that_misses_one_node_is_healed_at_once(nodes: list[Node], command: str) -> None:
    nodes[1].verbs["pause"] = [command]
    assert [step.effective for step in Host(run).inject("pause", nodes, 600)] == [False, True]


def test_a_container_rejoins_its_network_under_its_name() -> None:
    networks = {"net": "wk-node1"}

    def docker(command: Sequence[str]) -> str:
        match command[1:]:
            case ["network", "disconnect", network, "c1"]:
                del networks[network]
            case ["network", "connect", "--alias", alias, network, "c1"]:
                networks[network] = alias
        return " ".join(networks) if "Networks" in command[3] else "running today"

    node = replace(api_node(1, "localhost", "127.0.0.1:1"), handle=Handle("container", "c1"))
    seen = [(s.effective, dict(networks)) for s in Host(docker).inject("partition", [node], 0)]
    assert seen == [(True, {}), (True, {"net": "wk-node1"})]
