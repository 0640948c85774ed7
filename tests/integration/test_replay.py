"""Where the files of a replay lie on a host, and that it removes only its own."""

from __future__ import annotations

import subprocess
import sys
from pathlib import Path

import pytest

from wkreplay.process import MARKER
from wktriage.core import zipapps


def run(command: str, place: Path) -> subprocess.CompletedProcess[str]:
    program = [sys.executable, str(zipapps.build("wkreplay")), command, "--dir", str(place)]
    return subprocess.run(program, capture_output=True, text=True, timeout=30)


def test_a_directory_of_ours_is_replaced_and_removed(tmp_path: Path) -> None:
    place = tmp_path / "replay"
    assert run("create", place).returncode == 0
    assert (place / "wkreplay.pyz").read_bytes() == zipapps.content("wkreplay")
    (place / "left-over").touch()
    assert run("create", place).returncode == 0
    assert not (place / "left-over").exists()
    assert run("remove", place).stdout == "removed\n"
    assert not place.exists()
    assert run("remove", place).stdout == "nothing there\n"


@pytest.mark.parametrize("kind", ["no marker", "linked marker", "link"])
def test_an_unowned_directory_is_left_alone(tmp_path: Path, kind: str) -> None:
    unowned = place = tmp_path / "foreign"
    unowned.mkdir()
    (unowned / "mine.txt").touch()
    if kind == "linked marker":
        (tmp_path / "marker").touch()
        (unowned / MARKER).symlink_to(tmp_path / "marker")
    elif kind == "link":
        (unowned / MARKER).touch()
        place = tmp_path / "link"
        place.symlink_to(unowned)
    for command in ("create", "remove"):
        done = run(command, place)
        assert (done.returncode, "has no file" in done.stderr) == (2, True)
    assert (unowned / "mine.txt").exists()
