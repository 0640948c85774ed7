"""topology.json: what is written reads back, and nothing else is taken for one."""

from __future__ import annotations

from pathlib import Path

import msgspec

from wktriage.core import topology


def sample() -> topology.Topology:
    handle = topology.Handle(kind="container", id="x", name="n")
    node = topology.Node(
        name="wk-node1",
        id=1,
        host="localhost",
        api_url="http://127.0.0.1:15001",
        handle=handle,
        data_dir="/d/node1",
        log_dir=None,
        verbs=topology.container_verbs("x"),
    )
    sim = topology.Sim("wk-sim", "localhost", "http://127.0.0.1:19091/status", handle)
    return topology.Topology("compose", "wktriage", "/d", (node,), sim)


class Tagged(str):
    """Text that came through Ansible."""


def test_what_came_through_ansible_is_written_as_plain_text() -> None:
    stack = msgspec.structs.replace(sample(), project=Tagged("wktriage"))
    assert stack.as_dict() == sample().as_dict()
    assert type(stack.as_dict()["project"]) is str


def test_round_trip(tmp_path: Path) -> None:
    sample().write(tmp_path / "topology.json")
    assert topology.load(tmp_path / "topology.json") == sample()


def test_what_is_written_reads_back_though_it_came_through_ansible(tmp_path: Path) -> None:
    stack = msgspec.structs.replace(sample(), project=Tagged("wktriage"))
    assert type(stack.as_dict()["project"]) is str
    stack.write(tmp_path / "topology.json")
    assert topology.load(tmp_path / "topology.json") == sample()
