"""Unpacks archives of bundles."""

from __future__ import annotations

import tarfile
import tempfile
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from wkreplay import archive as archives
from wkreplay.errors import ReplayError
from wktriage.bundle import single_file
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
        convert = unpack_bundle if _is_archive(bundle) else single_file.to_bundle
        yield convert(bundle, Path(temporary) / "bundle")
