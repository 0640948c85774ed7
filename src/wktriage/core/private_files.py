"""Writes private files atomically, even in directories that other users can change.

The data is first written to a temporary file with a random name, which is then renamed to the
target path. The write fails if the target is a symbolic link, FIFO, device or directory. Hard links
to a replaced file keep the old content.
"""

from __future__ import annotations

import errno
import fcntl
import itertools
import os
import secrets
import stat
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import Path
from typing import BinaryIO

from wktriage.core.errors import InfraError, TriageError, UsageError

PRIVATE_DIRECTORY = 0o700
PRIVATE_FILE = 0o600
_NEW = os.O_WRONLY | os.O_CREAT | os.O_EXCL | os.O_NOFOLLOW | os.O_CLOEXEC
_READ = os.O_RDONLY | os.O_NONBLOCK | os.O_CLOEXEC
# Errors that the user can fix by choosing another path. All others are infrastructure errors.
_USAGE_ERRNOS = frozenset(
    {
        errno.EACCES,
        errno.EPERM,
        errno.ENOTDIR,
        errno.EISDIR,
        errno.ENAMETOOLONG,
        errno.ELOOP,
        errno.EEXIST,
        errno.ENOENT,
        errno.EINVAL,
    }
)


@contextmanager
def umask(mask: int) -> Iterator[None]:
    """Set the process's umask for the duration of the context."""
    before = os.umask(mask)
    try:
        yield
    finally:
        os.umask(before)


@contextmanager
def locked(folder: Path) -> Iterator[None]:
    """Hold an exclusive ``flock`` on a directory. Raises OSError.

    The lock works between processes and threads, needs no disk space, and is not reentrant.
    """
    file = os.open(folder, os.O_RDONLY | os.O_DIRECTORY | os.O_CLOEXEC)
    try:
        fcntl.flock(file, fcntl.LOCK_EX)
        yield
    finally:
        os.close(file)


def write(path: Path, data: bytes, *, mode: int = PRIVATE_FILE, synced: bool = True) -> None:
    """Write a file atomically, so that a failure never leaves a partial file.

    Missing parent directories are created with owner-only permissions. By default, the file is
    flushed to disk with fsync, which takes about 25 ms. Pass ``synced=False`` for files that can be
    regenerated.

    Raises:
        UsageError: The path is unusable, for example because permission is denied.
        InfraError: The disk is full, or an I/O error occurred.
    """
    try:
        _make(path.parent)
        parent = os.open(path.parent, os.O_RDONLY | os.O_DIRECTORY | os.O_CLOEXEC)
        try:
            _replace(parent, path, data, mode, synced=synced)
        finally:
            os.close(parent)
    except OSError as exc:
        raise failure(path, exc) from exc


def _replace(parent: int, path: Path, data: bytes, mode: int, *, synced: bool) -> None:
    # Relative to the open directory: someone may replace the directory itself in the meantime.
    _refuse_irregular(parent, path)
    fresh = f".{path.name[:100]}.{secrets.token_hex(8)}"
    file = os.open(fresh, _NEW, mode, dir_fd=parent)
    try:
        with os.fdopen(file, "wb") as handle:
            os.fchmod(handle.fileno(), mode)
            handle.write(data)
            handle.flush()
            if synced:
                os.fsync(handle.fileno())
        _refuse_irregular(parent, path)
        os.rename(fresh, path.name, src_dir_fd=parent, dst_dir_fd=parent)
    except BaseException:
        with suppress(OSError):
            os.unlink(fresh, dir_fd=parent)
        raise
    if synced:
        os.fsync(parent)


def _refuse_irregular(parent: int, path: Path) -> None:
    try:
        mode = os.stat(path.name, dir_fd=parent, follow_symlinks=False).st_mode
    except FileNotFoundError:
        return
    if not stat.S_ISREG(mode):
        raise UsageError(
            f"{path} is not a regular file and won't be replaced: remove it, or "
            "write to another directory"
        )


def read(path: Path, cap: int, *, follow: bool = False) -> bytes | None:
    """Read up to ``cap`` bytes from a regular file.

    Returns None if the path does not exist or is not a regular file. Symbolic links are followed
    only if ``follow`` is true. Raises OSError if the file exists but cannot be read.
    """
    try:
        with opened(path, follow=follow) as handle:
            return read_at_most(handle, cap)
    except FileNotFoundError:
        return None
    except OSError as exc:
        # A link, a socket, a device without a driver, or another file that is not regular.
        if exc.errno in (errno.ELOOP, errno.EMLINK, errno.ENXIO, errno.ENODEV, errno.EINVAL):
            return None
        raise


def read_at_most(handle: BinaryIO, cap: int) -> bytes:
    """Read up to ``cap`` bytes from an open file without wasting memory.

    A plain ``handle.read(cap)`` would allocate a buffer of ``cap`` bytes even for a small file.
    """
    size = os.fstat(handle.fileno()).st_size
    # Files in /proc state a size of 0.
    return handle.read(min(cap, max(size, 1 << 20)))


def opened(path: Path, *, follow: bool = False) -> BinaryIO:
    """Open a regular file for binary reading.

    Symbolic links are followed only if ``follow`` is true. The call never blocks on a FIFO. The
    file type is checked after opening, so another process cannot swap the file after the check.

    Raises OSError if the path is not a regular file or cannot be read.
    """
    file = os.open(path, _READ if follow else _READ | os.O_NOFOLLOW)
    if not stat.S_ISREG(os.fstat(file).st_mode):
        os.close(file)
        raise OSError(errno.EINVAL, "not a regular file", str(path))
    return os.fdopen(file, "rb")


def directory(path: Path) -> Path:
    """Create a directory and any missing parents with owner-only permissions. Return the path.

    Existing directories keep their permissions. Raises UsageError if the path is a symbolic link or
    is otherwise unusable. Raises InfraError for a system failure, such as a full disk.
    """
    try:
        _make(path)
    except OSError as exc:
        raise failure(path, exc) from exc
    if path.is_symlink():
        raise UsageError(f"{path} is a symbolic link. Use the path of the directory itself.")
    return path


def _make(path: Path) -> None:
    # mkdir(parents=True) would create the parents with default permissions.
    missing = [path, *itertools.takewhile(lambda parent: not parent.exists(), path.parents)]
    for each in reversed(missing):
        each.mkdir(mode=PRIVATE_DIRECTORY, exist_ok=True)


def failure(path: Path, exc: OSError) -> TriageError:
    """Return the error to raise when ``path`` cannot be written."""
    reason = exc.strerror or str(exc)
    if exc.errno in _USAGE_ERRNOS:
        return UsageError(f"{path} cannot be written: {reason}. Choose another directory.")
    hint = ""
    if exc.errno in (errno.ENOSPC, errno.EDQUOT):
        hint = ". Free some space and run the same command again."
    return InfraError(f"{path} cannot be written: {reason}{hint}")
