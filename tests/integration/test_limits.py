"""What the lab asks of one process on its host: its state, and limits that are given back."""

from __future__ import annotations

import json
import os
import shlex
import signal
import subprocess
import sys
import time
from collections.abc import Iterator
from pathlib import Path

import pytest
from tools.lab import host_limits


@pytest.fixture
def place(tmp_path: Path) -> Iterator[Path]:
    """The directory of a process that sleeps."""
    process = subprocess.Popen([sys.executable, "-c", "import time; time.sleep(60)"])
    directory = tmp_path / f"limits{process.pid}" / "wk-node1"
    directory.mkdir(parents=True)
    (directory / "pid").write_text(f"{process.pid} mark\n")
    yield directory
    process.kill()
    process.wait()


def ask(*argv: object) -> str:
    program = [sys.executable, host_limits.__file__, *map(str, argv)]
    done = subprocess.run(program, capture_output=True, text=True, timeout=30)
    if done.returncode:
        raise RuntimeError(done.stderr)
    return done.stdout


def pid_of(place: Path) -> int:
    return int((place / "pid").read_text().split()[0])


def test_descriptors_are_limited_and_given_back(place: Path) -> None:
    def limit() -> int:
        return int(json.loads(ask("state", place))["descriptors"])

    before = limit()
    for asked, limited in ((40, 40), (20, 20), (0, before), (0, before)):
        ask("descriptors", place, asked)
        assert limit() == limited


@pytest.mark.skipif(
    os.geteuid() != 0 or not os.access(host_limits.place("cpu", "/"), os.W_OK),
    reason="control groups can't be made here",
)
def test_cpu_is_limited_by_a_group_that_goes_again(place: Path) -> None:
    before = host_limits.own_path(pid_of(place), "cpu")
    ask("cpus", place, 0.25)
    assert json.loads(ask("state", place))["cpus"] == pytest.approx(0.25)
    group = Path(host_limits.place("cpu", host_limits.own_path(pid_of(place), "cpu")))
    assert group.name == f"wktriage-{place.parent.name}-wk-node1"
    ask("cpus", place, 0)
    assert json.loads(ask("state", place))["cpus"] is None
    assert host_limits.own_path(pid_of(place), "cpu") == before
    assert not group.exists()


def test_a_process_that_has_exited_cannot_be_limited(place: Path) -> None:
    end = time.monotonic() + 5
    os.kill(pid_of(place), signal.SIGKILL)
    while json.loads(ask("state", place))["open"] is not None:
        assert time.monotonic() < end
    with pytest.raises(RuntimeError, match="wk-node1"):
        ask("descriptors", place, 20)


FILLING = """\
set -e
mount -t tmpfs -o size=8m tmpfs {top}
mkdir -p {top}/data/node1
{program} fill {place} 1 {top}/data/node1
{program} state {place}
{program} unfill {place}
{program} state {place}
ls {top}/data
touch {top}/precious
! {program} fill {place} 1 {top}/data/node1
"""


@pytest.mark.skipif(
    os.geteuid() != 0 or subprocess.run(["unshare", "--mount", "true"]).returncode != 0,
    reason="nothing can be mounted here",
)
def test_only_a_volume_of_the_data_alone_is_filled(place: Path, tmp_path: Path) -> None:
    top = tmp_path / "volume"
    top.mkdir()
    script = FILLING.format(
        top=top, place=place, program=shlex.join([sys.executable, host_limits.__file__])
    )
    done = subprocess.run(
        ["unshare", "--mount", "sh", "-c", script], capture_output=True, text=True, timeout=30
    )
    assert done.returncode == 0, done.stderr
    filled, freed, *left = done.stdout.splitlines()
    assert 0.5 < json.loads(filled)["filled_mb_left"] <= 1
    assert json.loads(freed)["filled_mb_left"] is None
    assert left == ["node1"]
    assert str(top) in done.stderr


def test_the_volume_of_the_host_itself_is_never_filled(place: Path, tmp_path: Path) -> None:
    (tmp_path / "data").mkdir()
    with pytest.raises(RuntimeError, match="Only a separate volume is filled"):
        ask("fill", place, 1, tmp_path / "data" / "node1")
    assert list((tmp_path / "data").iterdir()) == []
