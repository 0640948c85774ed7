"""Hostile archives, folders and texts are refused, or read within the limits."""

from __future__ import annotations

import gzip
import struct
import time
import zipfile
from pathlib import Path

import pytest

from wktriage.bundle import log_messages
from wktriage.bundle.bundle import Bundle
from wktriage.bundle.files import LINE_CAP
from wktriage.bundle.readers import log_entries
from wktriage.core.errors import UsageError
from wktriage.importers import archive, standalone
from wktriage.profiles import dumps, top


def files_of(*paths: Path) -> dict[str, int]:
    with archive.open_input(paths) as folder:
        bundle = Bundle.open(folder)
        return {file: bundle.size(file) for file in bundle.texts}


def link() -> zipfile.ZipInfo:
    member = zipfile.ZipInfo("a.log")
    member.external_attr = 0o120777 << 16
    return member


@pytest.mark.parametrize(
    ("member", "size", "method"),
    [
        ("../a.log", 1, zipfile.ZIP_STORED),
        ("..\\a.log", 1, zipfile.ZIP_STORED),
        ("/a.log", 1, zipfile.ZIP_STORED),
        ("d/" * 40 + "a.log", 1, zipfile.ZIP_STORED),
        (link(), 1, zipfile.ZIP_STORED),
        ("a.log", 1, zipfile.ZIP_BZIP2),
        ("a.log", 4 << 20, zipfile.ZIP_DEFLATED),
    ],
    ids=["up", "up on Windows", "absolute", "deep", "link", "unbounded method", "bomb"],
)
def test_a_hostile_zip_is_refused(
    member: str | zipfile.ZipInfo,
    size: int,
    method: int,
    tmp_path: Path,
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr("wkreplay.archive.SMALL_BYTES", 1 << 20)
    with zipfile.ZipFile(tmp_path / "a.zip", "w") as packed:
        packed.writestr(member, b"x" * size, method)
    with pytest.raises(UsageError):
        files_of(tmp_path / "a.zip")


def test_a_zip_that_lies_about_its_size_or_has_an_endless_index_is_refused(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    file = tmp_path / "a.zip"
    with zipfile.ZipFile(file, "w", zipfile.ZIP_DEFLATED) as packed:
        packed.writestr("a.log", b"x" * 100_000)
    honest = file.read_bytes()
    assert files_of(file)
    file.write_bytes(honest.replace(struct.pack("<I", 100_000), struct.pack("<I", 10)))
    with pytest.raises(UsageError):
        files_of(file)
    file.write_bytes(honest)
    monkeypatch.setattr(archive, "_INDEX_CAP", 40)
    with pytest.raises(UsageError):
        files_of(file)


def test_all_files_share_one_limit(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(standalone, "SIZE_CAP", 3 << 20)
    for n in range(4):
        (tmp_path / f"{n}.log.gz").write_bytes(gzip.compress(b"x\n" * (1 << 20), 1))
    assert sum(files_of(tmp_path).values()) == 3 << 20
    monkeypatch.setattr(standalone, "FILES_CAP", 3)
    with pytest.raises(UsageError):
        files_of(tmp_path)


def test_a_folder_gives_its_logs_in_order_but_no_links_or_settings(tmp_path: Path) -> None:
    for name in ("dump-10.txt", "dump-9.txt", "wk.yaml", ".hidden"):
        (tmp_path / name).write_text("x\n")
    (tmp_path / "link.log").symlink_to(tmp_path / "wk.yaml")
    assert [name.partition("-")[2] for name in files_of(tmp_path)] == ["dump-9.txt", "dump-10.txt"]


@pytest.mark.parametrize(
    "piece",
    [
        b"a",
        b"a ",
        b"a.",
        b"a.b( ",
        b" ",
        b"\\",
        b'"',
        b'"a":',
        b"a=",
        b"1 ",
        b"]: a) ",
        b"> ",
        b"[",
    ],
)
def test_no_line_takes_long(piece: bytes) -> None:
    starts = (b"", b'{"level":"error",', b"panic a.go:1 \\n", b"ERROR x.go:1 ", b"1s 1% 1% 1s 1% ")
    lines = [start + piece * (LINE_CAP // len(piece)) for start in starts]
    began = time.process_time()
    dumps.parse(enumerate(lines))
    top.parse(enumerate(lines))
    for line in lines:
        log_messages.quotable_fields(log_entries.parse(line))
    # It takes a tenth of this; a search that is quadratic takes ten times as long.
    assert time.process_time() - began < 2
