"""topology.json: what is written reads back, and nothing else is taken for one."""

from __future__ import annotations

from pathlib import Path

import msgspec
from tests.support.topologyfakes import sample

from wktriage.core import topology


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
