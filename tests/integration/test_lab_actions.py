"""Actions of the lab without a cluster: they destroy nothing but their own, and are undone."""

from __future__ import annotations

import resource
import subprocess
import sys
import time
from collections.abc import Iterator
from pathlib import Path
from typing import get_args

import pytest
from msgspec.structs import replace
from tests.support.labfakes import topology
from tools.lab import actions as lab
from tools.lab import faults
from tools.lab.actions import LoadKind
from tools.lab.containers import Containers, control_group

from wkhost import wk_data_root
from wktriage.core import topology as topologies
from wktriage.core.errors import InfraError, UsageError
from wktriage.core.topology import Node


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

    (data / wk_data_root.MARKER).touch()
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
def test_hogs_end_when_they_are_asked_to(
    kind: str, nodes: tuple[Node, ...], tmp_path: Path
) -> None:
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


@pytest.mark.parametrize(
    ("groups", "expected"),
    [
        ("7:blkio:/docker/c1\n4:memory:/docker/c1\n0::/docker/c1\n", "blkio/docker/c1/v1"),
        ("9:cpu,blkio:/x\n", "blkio/x/v1"),
        ("0::/system.slice/docker-c1.scope\n", "system.slice/docker-c1.scope/v2"),
    ],
)
def test_limits_are_set_in_either_version_of_control_groups(
    groups: str, expected: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    node = topologies.load(topology(tmp_path)).nodes[0]
    monkeypatch.setattr("tools.lab.containers.inspect", lambda *_: "42")
    monkeypatch.setattr(Path, "read_text", lambda *_: groups)
    assert str(control_group(node, "blkio", "v1", "v2")) == f"/sys/fs/cgroup/{expected}"


def test_targets_of_a_partition_drop_only_what_the_others_send(
    nodes: tuple[Node, ...], monkeypatch: pytest.MonkeyPatch
) -> None:
    rules: list[list[str]] = []

    def run(argv: list[str], **_more: object) -> str:
        if argv[0] == "docker":
            return "10.0.0.9 " if "IPAddress" in argv[3] else "42"
        if "-A" in argv:
            rules.append(argv[argv.index("-A") :])
        return ""

    monkeypatch.setattr("tools.lab.actions.run", run)
    Containers().perform({"do": "part", "port": 7000}, nodes[:2])
    drop = ["-A", "WKTRIAGE", "-s", "10.0.0.9", "-p", "tcp", "--dport", "7000", "-j", "DROP"]
    assert rules == [drop, drop]


@pytest.fixture
def sleeper() -> Iterator[int]:
    process = subprocess.Popen([sys.executable, "-c", "import time; time.sleep(60)"])
    yield process.pid
    process.kill()
    process.wait()


def test_descriptors_are_taken_and_given_back(
    nodes: tuple[Node, ...], sleeper: int, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    group = tmp_path / "cgroup.procs"
    group.write_text(f"{sleeper}\n")
    monkeypatch.setattr("tools.lab.containers.control_group", lambda *_: group)
    monkeypatch.setattr(
        "tools.lab.containers.missing_from_logs", lambda target, text: f"{target.name}: {text}"
    )
    before = resource.prlimit(sleeper, resource.RLIMIT_NOFILE)
    actions = Containers()
    actions.perform({"do": "limit_descriptors", "count": 90}, nodes[:1])
    assert resource.prlimit(sleeper, resource.RLIMIT_NOFILE) == (90, before[1])
    assert actions.perform({"do": "descriptors_exhausted"}, nodes[:1]) == [
        "wk-node1: too many open files"
    ]
    actions.perform({"do": "limit_descriptors", "count": 2}, nodes[:1])
    assert actions.perform({"do": "descriptors_exhausted"}, nodes[:1]) == []
    actions.perform({"do": "unlimit_descriptors"}, nodes[:1])
    assert resource.prlimit(sleeper, resource.RLIMIT_NOFILE) == before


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
