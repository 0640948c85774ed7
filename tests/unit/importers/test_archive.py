"""Archives from elsewhere are unpacked whole and safe, or not at all."""

from __future__ import annotations

import bz2
import contextlib
import gzip
import io
import lzma
import shutil
import tarfile
import time
import tracemalloc
import zlib
from collections.abc import Callable
from pathlib import Path

import pytest

from wkreplay import archive
from wkreplay.errors import ReplayError
from wktriage.bundle import host_evidence


def make(path: Path, *members: tuple[tarfile.TarInfo, bytes]) -> Path:
    with tarfile.open(path, "w:xz") as tar:
        for member, data in members:
            member.size = len(data)
            tar.addfile(member, io.BytesIO(data))
    return path


def link(name: str) -> tarfile.TarInfo:
    member = tarfile.TarInfo(name)
    member.type, member.linkname = tarfile.SYMTYPE, "/etc/passwd"
    return member


@pytest.mark.parametrize(
    "member",
    [
        tarfile.TarInfo("/etc/x"),
        tarfile.TarInfo("a/../../x"),
        tarfile.TarInfo(".."),
        link("a/link"),
    ],
    ids=lambda member: member.name,
)
def test_unsafe_member_is_left_out_or_costs_a_bundle_its_archive(
    tmp_path: Path, member: tarfile.TarInfo
) -> None:
    data = b"" if member.issym() else b"x"
    packed = make(tmp_path / "a.tar.xz", (member, data), (tarfile.TarInfo("a/good"), b"x"))
    with pytest.raises(ReplayError):
        archive.unpack_bundle(packed, tmp_path / "out")
    assert [path.name for path in tmp_path.iterdir()] == ["a.tar.xz"]
    assert len(archive.unpack(packed, tmp_path / "out", archive.BUNDLE_LIMITS)) == 1
    assert {p.name for p in tmp_path.rglob("*") if not p.is_dir()} == {"good", "a.tar.xz"}


def test_too_much_is_refused(tmp_path: Path) -> None:
    packed = make(
        tmp_path / "a.tar.xz", (tarfile.TarInfo("a/1"), b"xx"), (tarfile.TarInfo("a/2"), b"yy")
    )
    few = archive.Limits(members=1, member_bytes=9, total_bytes=9)
    small = archive.Limits(members=9, member_bytes=1, total_bytes=9)
    short = archive.Limits(members=9, member_bytes=9, total_bytes=3)
    assert archive.unpack(packed, tmp_path / "few", few) == ["the rest: the archive is too large"]
    assert len(archive.unpack(packed, tmp_path / "small", small)) == 2
    assert archive.unpack(packed, tmp_path / "short", short) == [
        "the rest: the archive is too large"
    ]
    assert not (tmp_path / "short" / "a" / "2").exists()


def test_bundle_has_one_top_directory_and_a_new_target(tmp_path: Path) -> None:
    members = [(tarfile.TarInfo(f"{top}/x"), b"x") for top in ("a", "b")]
    packed = make(tmp_path / "a.tar.xz", *members)
    with pytest.raises(ReplayError, match="expected one top directory, found 2"):
        archive.unpack_bundle(packed, tmp_path / "out")
    one = make(tmp_path / "one.tar.xz", members[0])
    assert archive.unpack_bundle(one, tmp_path / "out") == tmp_path / "out"
    assert (tmp_path / "out" / "x").read_bytes() == b"x"
    with pytest.raises(ReplayError, match="exists"):
        archive.unpack_bundle(one, tmp_path / "out")


def test_a_flipped_byte_anywhere_is_reported_in_words(tmp_path: Path) -> None:
    members = [(tarfile.TarInfo(f"a/{n}"), bytes([n]) * 900) for n in range(4)]
    plain = lzma.decompress(make(tmp_path / "a.tar.xz", *members).read_bytes())
    for wrap in (bytes, lzma.compress, gzip.compress, bz2.compress):
        data = wrap(plain)
        for at in range(0, len(data), max(1, len(data) // 60)):
            packed = tmp_path / "bad"
            packed.write_bytes(data[:at] + bytes([data[at] ^ 0x41]) + data[at + 1 :])
            with contextlib.suppress(ReplayError):
                archive.unpack_bundle(packed, tmp_path / "out")
            shutil.rmtree(tmp_path / "out", ignore_errors=True)
            assert host_evidence.read("h", packed, tmp_path / "host").problem
            shutil.rmtree(tmp_path / "host")


def vast(kind: bytes, size: int) -> Callable[[Path], Path]:
    def plant(path: Path) -> Path:
        member = tarfile.TarInfo("a/x")
        member.type, member.size = kind, size
        with path.open("wb") as file:
            file.write(member.tobuf(tarfile.GNU_FORMAT))
            file.truncate(2 * size)
        return path

    return plant


# A name of 3 GiB, and a file of a terabyte, which is skipped no further than the limits.
long_header, large_member = vast(tarfile.GNUTYPE_LONGNAME, 3 << 30), vast(tarfile.REGTYPE, 1 << 40)


def many_headers(path: Path) -> Path:
    member = tarfile.TarInfo("a/x")
    member.type, member.size = tarfile.GNUTYPE_LONGNAME, 0
    return extended(path, member.tobuf(tarfile.GNU_FORMAT) * 5000, b"")


def many_members(path: Path) -> Path:
    return extended(path, tarfile.TarInfo("a/x").tobuf(tarfile.GNU_FORMAT) * 10_000, b"")


def extended(path: Path, header: bytes, rest: bytes) -> Path:
    path.write_bytes(lzma.compress(header + rest, preset=0))
    return path


def map_of_holes(path: Path) -> Path:
    """A file of which the header lists a million pieces."""
    member = tarfile.TarInfo("a/x")
    member.type = tarfile.GNUTYPE_SPARSE
    header = bytearray(member.tobuf(tarfile.GNU_FORMAT))
    header[482] = 1
    header[148:156] = b" " * 8
    header[148:156] = b"%06o\0 " % sum(header)
    more = b"%011o\0" % 1 * 42 + b"\1" + b"\0" * 7
    return extended(path, bytes(header), more * 50_000)


def text_of_holes(path: Path) -> Path:
    member = tarfile.TarInfo("a/x")
    member.size = 4 << 20
    member.pax_headers = {"GNU.sparse.major": "1", "GNU.sparse.minor": "0", "GNU.sparse.name": "x"}
    return extended(path, member.tobuf(tarfile.PAX_FORMAT), b"999999999\n" + b"0\n" * (2 << 20))


def deep_directories(path: Path) -> Path:
    names = (f"a/{n}/{'d/' * 400}x" for n in range(200))
    return make(path, *((tarfile.TarInfo(name), b"") for name in names))


def many_directories(path: Path) -> Path:
    names = (f"a/{f'{n}/' * 14}x" for n in range(100))
    return make(path, *((tarfile.TarInfo(name), b"") for name in names))


def levels(path: Path) -> Path:
    return make(path, (tarfile.TarInfo("a/" * 1900 + "x"), b"x"))


def large_dictionary(path: Path) -> Path:
    """An archive that asks for 1.5 GiB to be unpacked."""
    data = bytearray(make(path, (tarfile.TarInfo("a/x"), b"x")).read_bytes())
    size = (data[12] + 1) * 4
    data[data.index(b"\x21\x01", 12) + 2] = 37
    data[8 + size : 12 + size] = zlib.crc32(data[12 : 8 + size]).to_bytes(4, "little")
    path.write_bytes(data)
    return path


def zeros(path: Path) -> Path:
    member = tarfile.TarInfo("a/x")
    member.size = 66 << 20
    return extended(path, member.tobuf(), bytes(member.size + 1024))


@pytest.mark.parametrize("kind", [tarfile.XHDTYPE, tarfile.GNUTYPE_LONGNAME, tarfile.XGLTYPE])
def test_a_header_of_gigabytes_is_not_read(kind: bytes, tmp_path: Path) -> None:
    member = tarfile.TarInfo("a/x")
    member.type, member.size = kind, 3 << 30
    packed = tmp_path / "a.tar"
    with packed.open("wb") as file:
        file.write(member.tobuf(tarfile.GNU_FORMAT))
        file.truncate(4 << 30)
    with pytest.raises(ReplayError, match="header"):
        archive.unpack_bundle(packed, tmp_path / "out")


def test_headers_that_follow_each_other_for_ever_are_damage(tmp_path: Path) -> None:
    member = tarfile.TarInfo("a/x")
    member.type, member.size = tarfile.GNUTYPE_LONGNAME, 0
    packed = tmp_path / "a.tar"
    packed.write_bytes(member.tobuf(tarfile.GNU_FORMAT) * 5000)
    with pytest.raises(ReplayError):
        archive.unpack_bundle(packed, tmp_path / "out")


def test_members_without_end_are_refused_and_not_remembered(tmp_path: Path) -> None:
    packed = tmp_path / "a.tar"
    packed.write_bytes(tarfile.TarInfo("a/x").tobuf(tarfile.GNU_FORMAT) * 100_000)
    limits = archive.Limits(members=2000, member_bytes=10, total_bytes=10)
    tracemalloc.start()
    refused = archive.unpack(packed, tmp_path / "out", limits)
    _, most = tracemalloc.get_traced_memory()
    tracemalloc.stop()
    assert len(refused) == 1
    assert most < 3_000_000


def test_what_is_skipped_is_bounded_too(tmp_path: Path) -> None:
    packed = tmp_path / "a.tar"
    member = tarfile.TarInfo("a/x")
    member.size = 1 << 40
    with packed.open("wb") as file:
        file.write(member.tobuf(tarfile.GNU_FORMAT))
        file.truncate(1 << 41)
    with pytest.raises(ReplayError, match="too large"):
        archive.unpack_bundle(packed, tmp_path / "out")


@pytest.mark.parametrize(
    "plant",
    [
        long_header,
        large_member,
        many_headers,
        many_members,
        map_of_holes,
        text_of_holes,
        deep_directories,
        many_directories,
        levels,
        large_dictionary,
        zeros,
    ],
)
def test_small_archives_take_little_time_and_memory(
    plant: Callable[[Path], Path], tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    packed = plant(tmp_path / "a.tar.xz")
    monkeypatch.setattr(archive, "BUNDLE_LIMITS", archive.Limits(1000, 1 << 30, 2 << 30))
    began = time.process_time()
    tracemalloc.start()
    with pytest.raises(ReplayError):
        archive.unpack_bundle(packed, tmp_path / "out")
    _, most = tracemalloc.get_traced_memory()
    tracemalloc.stop()
    assert most < 20_000_000
    assert time.process_time() - began < 10
    assert [path.name for path in tmp_path.iterdir()] == ["a.tar.xz"]
