"""Derived files go where they were sent and nowhere else, whole or not at all."""

from __future__ import annotations

import errno
import os
import stat
from collections.abc import Callable
from pathlib import Path

import pytest

from wktriage.core import private_files
from wktriage.core.errors import InfraError, UsageError


def link(path: Path) -> None:
    path.symlink_to(path.parent / "precious")


def dangling(path: Path) -> None:
    path.symlink_to(path.parent / "nowhere")


IRREGULAR: list[Callable[[Path], None]] = [link, dangling, os.mkfifo, Path.mkdir]


@pytest.mark.parametrize("plant", IRREGULAR, ids=lambda p: p.__name__)
def test_what_is_no_regular_file_is_refused(plant: Callable[[Path], None], tmp_path: Path) -> None:
    precious = tmp_path / "precious"
    precious.write_text("mine")
    target = tmp_path / "verdict.json"
    plant(target)
    before = target.lstat().st_ino
    with pytest.raises(UsageError, match="not a regular file"):
        private_files.write(target, b"new")
    assert private_files.read(target, 10) is None
    assert precious.read_text() == "mine"
    assert target.lstat().st_ino == before
    assert not (tmp_path / "nowhere").exists()
    assert sorted(p.name for p in tmp_path.iterdir()) == ["precious", "verdict.json"]


def test_the_other_names_of_a_file_keep_what_they_had(tmp_path: Path) -> None:
    precious = tmp_path / "precious"
    precious.write_text("mine")
    target = tmp_path / "verdict.json"
    target.hardlink_to(precious)
    private_files.write(target, b"new")
    assert precious.read_text() == "mine"
    assert target.read_bytes() == b"new"


def test_a_written_file_is_its_owners_alone(tmp_path: Path) -> None:
    target = tmp_path / "a" / "b" / "file"
    old = os.umask(0)
    try:
        private_files.write(target, b"x")
    finally:
        os.umask(old)
    assert stat.S_IMODE(target.stat().st_mode) == 0o600
    assert stat.S_IMODE(target.parent.stat().st_mode) == 0o700


@pytest.mark.parametrize("number", [errno.ENOSPC, errno.EIO])
def test_a_full_disk_is_the_machines_fault_and_leaves_the_old_file(
    number: int, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    target = tmp_path / "verdict.json"
    target.write_text("old")

    def full(_file: int) -> None:
        raise OSError(number, os.strerror(number))

    monkeypatch.setattr(os, "fsync", full)
    with pytest.raises(InfraError, match="cannot be written") as caught:
        private_files.write(target, b"new")
    assert caught.value.exit_code == 6
    assert target.read_text() == "old"
    assert list(tmp_path.iterdir()) == [target]


def test_no_permission_is_the_callers_to_mend(tmp_path: Path) -> None:
    (tmp_path / "file").write_text("")
    with pytest.raises(UsageError, match="Choose another directory"):
        private_files.write(tmp_path / "file" / "verdict.json", b"x")
