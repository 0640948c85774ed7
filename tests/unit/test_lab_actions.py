"""Actions of the lab without a cluster: they destroy nothing but their own, and are undone."""

from __future__ import annotations

import time
from pathlib import Path
from typing import get_args

import pytest
from msgspec.structs import replace
from tests.unit.labfakes import topology
from tools.lab import actions as lab
from tools.lab import faults
from tools.lab.actions import LoadKind
from tools.lab.containers import Containers

from wktriage.core import topology as topologies
from wktriage.core.errors import InfraError, UsageError
from wktriage.core.topology import Node
from wktriage.stack import data_root


@pytest.fixture
def nodes(tmp_path: Path) -> tuple[Node, ...]:
    return topologies.load(topology(tmp_path)).nodes


def test_lab_destroys_nothing_but_its_own(tmp_path: Path) -> None:
    data = tmp_path / "data"
    (data / "node1").mkdir(parents=True)
    (data / "node1" / "kept").touch()
    node = topologies.load(topology(tmp_path)).nodes[0]
    mine = replace(node, data_dir=str(data / "node1"))
    actions = Containers(str(data))
    with pytest.raises(InfraError, match="has no data in a data root"):
        actions.perform({"do": "lose_data"}, [mine])
    with pytest.raises(InfraError, match="a volume created by the lab"):
        actions.perform({"do": "fill", "leave_mb": 1}, [])
    assert [p.name for p in data.rglob("*")] == ["node1", "kept"]

    (data / data_root.MARKER).touch()
    with pytest.raises(InfraError, match="has no data in a data root"):
        actions.perform({"do": "lose_data"}, [replace(node, data_dir=str(tmp_path / "elsewhere"))])
    actions.perform({"do": "lose_data"}, [mine])
    assert list((data / "node1").iterdir()) == []


def test_a_cycle_on_several_targets_ends_with_all_of_them_released(
    nodes: tuple[Node, ...], tmp_path: Path
) -> None:
    actions, log = Containers(), tmp_path / "log"
    cycle = {"do": "cycle", "on": "pause", "off": "unpause", "on_s": 60.0, "off_s": 60.0}
    actions.perform(cycle, nodes)
    deadline = time.monotonic() + 15
    while not log.exists() or log.read_text().split().count("pause") < len(nodes):
        assert time.monotonic() < deadline
        time.sleep(0.01)
    assert actions.perform({"do": "cycling"}, nodes) == []
    actions.perform({"do": "end_cycle"}, nodes)
    assert sorted(log.read_text().split()) == ["pause"] * 3 + ["unpause"] * 3
    problems = [f"the cycle on {node.name} has ended" for node in nodes]
    assert actions.perform({"do": "cycling"}, nodes) == problems


@pytest.mark.parametrize("kind", get_args(LoadKind))
def test_hogs_end_when_they_are_told_to(kind: str, nodes: tuple[Node, ...], tmp_path: Path) -> None:
    actions = Containers(str(tmp_path))
    assert actions.perform({"do": "hogged"}, []) == [
        "0 of 0 processes that load the host are alive"
    ]
    actions.perform({"do": "hog", "kind": kind, "count": 2, "seconds": 60}, [])
    assert actions.perform({"do": "hogged"}, []) == []
    actions.perform({"do": "end_hogs"}, nodes)
    assert actions.perform({"do": "hogged"}, []) != []
    assert [file.name for file in tmp_path.iterdir()] == ["topology.json"]


def test_missing_tools_are_named_before_anything_starts(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(lab.shutil, "which", lambda _tool: None)
    lab.require_tools([{"do": do} for do in ("verb", "update", "hog")])
    with pytest.raises(UsageError, match="needs iptables and nsenter: install them first"):
        lab.require_tools([{"do": do} for do in ("verb", "firewall")])
    monkeypatch.setattr(lab.shutil, "which", lambda tool: f"/sbin/{tool}")
    monkeypatch.setattr(lab.os, "geteuid", lambda: 1000)
    with pytest.raises(UsageError, match="run it as root"):
        lab.require_tools([{"do": do} for do in ("squeeze",)])


@pytest.mark.parametrize(
    "step",
    [
        {"do": "cap_link", "rate_kbit": 1},
        {"do": "sever", "port": 1},
        {"do": "port_range", "ports": 1},
        {"do": "delay_link", "port": 1, "delay_ms": 1},
    ],
)
def test_nothing_is_done_to_this_machine_for_a_target_that_has_ended(
    step: dict[str, object], nodes: tuple[Node, ...], monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("tools.lab.containers.inspect", lambda *_: "0")
    with pytest.raises(InfraError, match="no process"):
        Containers().perform(step, nodes[:1])


@pytest.mark.parametrize("name", faults.names())
def test_what_a_fault_does_it_undoes(name: str) -> None:
    """What ends with its container, or by itself, needs no healing."""
    undone = {
        "cap_link": "uncap_link",
        "delay_link": "undelay_link",
        "port_range": "port_range_off",
        "limit_descriptors": "unlimit_descriptors",
        "firewall": "firewall_off",
        "fill": "unfill",
        "firewall_cycle": "firewall_off",
        "part": "firewall_off",
        "stick": "unstick",
        "throttle_writes": "throttle_writes",
        "update": "update",
        "disconnect": "reconnect",
    }
    fault = faults.load(name)
    assert fault.labels
    assert fault.at == "run" or (fault.inject and fault.check)
    healed = {step["do"] for step in fault.heal}
    assert {undone[step["do"]] for step in fault.inject if step["do"] in undone} <= healed
