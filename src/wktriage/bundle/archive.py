"""Unpacks archives of bundles."""

from __future__ import annotations

import hashlib
import tarfile
import tempfile
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from wkreplay import archive as archives
from wkreplay.errors import ReplayError
from wktriage.bundle import single_file
from wktriage.core import private_files
from wktriage.core.errors import UsageError


def unpack_bundle(archive: Path, target: Path) -> Path:
    """Unpack a bundle into the new directory ``target``, without the archive's top directory.

    Raises UsageError when the target exists, or the archive is damaged, unsafe, or has more than
    one top directory; then no target is left.
    """
    try:
        return archives.unpack_bundle(archive, target)
    except ReplayError as exc:
        raise UsageError(str(exc)) from exc


def _is_archive(file: Path) -> bool:
    if {".tar", ".tgz"} & set(file.suffixes):
        return True
    try:
        return tarfile.is_tarfile(file)
    except (OSError, EOFError):
        return False


@contextmanager
def opened(bundle: Path) -> Iterator[Path]:
    """Yield a bundle's directory; an archive or a single file becomes a temporary one.

    Raises UsageError when the archive is damaged or unsafe.
    """
    if not bundle.is_file():
        yield bundle
        return
    with tempfile.TemporaryDirectory(prefix="wktriage-") as temporary:
        yield _to_bundle(bundle, Path(temporary) / "bundle")


def unpack_cached(archive: Path, cache: Path) -> Path:
    """Return the bundle of an archive, unpacked into ``cache`` if it isn't there yet.

    Raises UsageError when the archive is damaged or unsafe.
    """
    with archive.open("rb") as file:
        digest = hashlib.file_digest(file, "sha256").hexdigest()[:12]
    target = cache / f"{archive.name.partition('.')[0]}-{digest}"
    if not target.is_dir():
        private_files.directory(cache)
        with tempfile.TemporaryDirectory(dir=cache) as temporary:
            whole = _to_bundle(archive, Path(temporary) / "bundle")
            try:
                whole.rename(target)
            except OSError:
                # Another process may have unpacked it meanwhile.
                if not target.is_dir():
                    raise
    return target


def _to_bundle(file: Path, target: Path) -> Path:
    convert = unpack_bundle if _is_archive(file) else single_file.to_bundle
    return convert(file, target)
