"""Unpacks archives that may be hostile or damaged."""

from __future__ import annotations

import bz2
import gzip
import lzma
import math
import shutil
import tarfile
import tempfile
import zlib
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from pathlib import Path, PurePosixPath
from typing import IO, Any, cast

from wkreplay.errors import ReplayError


@dataclass(frozen=True)
class Limits:
    """Limits that prevent an untrusted archive from filling the disk.

    Attributes:
        members: The maximum number of files and directories.
        member_bytes: The maximum unpacked size of one file.
        total_bytes: The maximum unpacked size of all files together.
    """

    members: int
    member_bytes: int
    total_bytes: int


BUNDLE_LIMITS = Limits(members=20_000, member_bytes=1 << 30, total_bytes=2 << 30)
"""Far above any recorded bundle, but too small to fill a disk."""

DEPTH_CAP = 16
"""The maximum directory depth in a bundle."""

MAX_RATIO, SMALL_BYTES = 1000, 64 << 20
"""The maximum compression ratio for archives that unpack to more than ``SMALL_BYTES``.

Real evidence has a ratio of about 50, whereas a file of zeros has about 7000.
"""

MAX_DICTIONARY_BYTES = 128 << 20
"""Memory limit for unpacking xz, in bytes; ``xz -9`` needs 65 MiB."""

MAX_HEADER_BYTES = 64 << 10
"""Largest header of a member, in bytes, with its name and extended headers."""

_BLOCK = 1 << 20
_REFUSALS = 1000

# All exceptions that Python's archive readers raise for damaged archives.
DAMAGE = (
    tarfile.TarError,
    EOFError,
    zlib.error,
    lzma.LZMAError,
    OSError,
    ValueError,
    LookupError,
    ArithmeticError,
    TypeError,
    RecursionError,
)


def unpack(
    archive: Path,
    target: Path,
    limits: Limits,
    problem: Callable[[PurePosixPath], str | None] = lambda name: None,
) -> list[str]:
    """Safely extract the regular files of a tar archive into the directory ``target``.

    Links, devices, paths outside the target and files that exceed the limits are skipped. The
    callback ``problem`` can reject further paths by returning a reason. A damaged archive is
    extracted up to the point of the damage.

    Returns:
        Messages that say which entries were skipped and why.

    Raises:
        ReplayError: The archive is so damaged that nothing could be extracted.
    """
    refused = []
    directories: set[PurePosixPath] = set()
    total = number = 0
    try:
        for tar, member in members(archive, limits):
            number += 1
            total += max(0, member.size)
            if number + len(directories) > limits.members or total > limits.total_bytes:
                refused.append("the rest: the archive is too large")
                break
            if member.isdir():
                continue
            name = PurePosixPath(member.name)
            reason = _reason(member, name, limits) or problem(name)
            if reason:
                if len(refused) < _REFUSALS:
                    refused.append(f"{str(name)[:120]!r}: {reason}")
                continue
            path = target / name
            directories.update(name.parents)
            path.parent.mkdir(parents=True, exist_ok=True)
            with path.open("wb") as out:
                shutil.copyfileobj(cast("IO[bytes]", tar.extractfile(member)), out, _BLOCK)
    except DAMAGE as exc:
        reason = str(exc)[:200] or type(exc).__name__
        if not any(target.rglob("*")):
            raise ReplayError(f"{archive} cannot be unpacked: {reason}") from exc
        refused.append(f"the rest, which cannot be unpacked: {reason}")
    return refused


def unpack_bundle(archive: Path, target: Path) -> Path:
    """Extract the archive of a recorded run into the new directory ``target``.

    The archive must contain a single top-level directory, which becomes ``target``.

    Raises ReplayError if the target already exists, or if the archive is damaged, unsafe or has a
    different layout. A failed call leaves no partial files behind.
    """
    if target.exists():
        raise ReplayError(f"{target} exists already: use a new directory")
    target.parent.mkdir(parents=True, exist_ok=True)
    with tempfile.TemporaryDirectory(dir=str(target.parent), prefix=".unpack-") as temporary:
        refused = unpack(archive, Path(temporary), BUNDLE_LIMITS)
        if refused:
            raise ReplayError(f"{archive.name}: {refused[0]}")
        tops = list(Path(temporary).iterdir())
        if len(tops) != 1 or not tops[0].is_dir():
            raise ReplayError(f"{archive.name}: expected one top directory, found {len(tops)}")
        tops[0].rename(target)
    return target


class _Xz:
    """Reads an xz file in bounded memory, which ``lzma.LZMAFile`` does not."""

    def __init__(self, source: IO[bytes]) -> None:
        self._source = source
        self._decoder = lzma.LZMADecompressor(lzma.FORMAT_XZ, memlimit=MAX_DICTIONARY_BYTES)

    def read(self, size: int) -> bytes:
        data = b""
        while not data and not self._decoder.eof:
            packed = self._source.read(_BLOCK) if self._decoder.needs_input else b""
            if self._decoder.needs_input and not packed:
                raise EOFError("the file is truncated")
            data = self._decoder.decompress(packed, size)
        return data


class _Bounded:
    """A reader that limits the total uncompressed size and the size of each tar header."""

    def __init__(self, source: Any, most: int) -> None:
        self._source, self._left = source, float(most)
        self.header_left = float(MAX_HEADER_BYTES)

    def read(self, size: int) -> bytes:
        data: bytes = self._source.read(size)
        self._left -= len(data)
        self.header_left -= len(data)
        if self.header_left < 0:
            raise tarfile.ReadError(f"a header is longer than {MAX_HEADER_BYTES} bytes")
        if self._left < 0:
            raise tarfile.ReadError("the archive is too large")
        return data


def members(archive: Path, limits: Limits) -> Iterator[tuple[tarfile.TarFile, tarfile.TarInfo]]:
    """Yield a ``(TarFile, TarInfo)`` pair for each entry of a plain or compressed tar archive.

    The archive is streamed, so read each entry before advancing to the next. Raises
    ``tarfile.ReadError`` if a header or the decompressed stream is too large.
    """
    most = 2 * limits.total_bytes + 4096 * limits.members + _BLOCK
    with archive.open("rb") as handle:
        magic = handle.read(8)
        handle.seek(0)
        source: Any = handle
        if magic.startswith(b"\xfd7zXZ"):
            source = _Xz(handle)
        elif magic.startswith(b"\x1f\x8b"):
            source = gzip.GzipFile(fileobj=handle)
        elif magic.startswith(b"BZh"):
            source = bz2.BZ2File(handle)
        bounded = _Bounded(source, min(most, max(SMALL_BYTES, MAX_RATIO * archive.stat().st_size)))
        with tarfile.open(fileobj=cast("IO[bytes]", bounded), mode="r|") as tar:
            stream = cast("Any", tar)
            while True:
                member = tar.next()
                if member is None:
                    return
                bounded.header_left = math.inf
                yield tar, member
                # Skip unread content, and clear tarfile's list of members, which would grow.
                stream.fileobj.seek(stream.offset)
                stream.members = []
                bounded.header_left = MAX_HEADER_BYTES


def _reason(member: tarfile.TarInfo, name: PurePosixPath, limits: Limits) -> str | None:
    if not member.isreg() or member.issparse():
        return "not a regular file"
    if name.is_absolute() or ".." in name.parts:
        return "outside the archive"
    if member.size > limits.member_bytes:
        return f"larger than {limits.member_bytes} bytes"
    if len(name.parts) > DEPTH_CAP:
        return f"more than {DEPTH_CAP} directories deep"
    return None
