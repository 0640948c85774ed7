# Copyright (c) the WuKongIM triage harness authors
# SPDX-License-Identifier: Apache-2.0
"""Manages the data root, the directory that holds the data directories of the nodes.

wktriage writes a marker file into each data root that it creates. It only deletes data from a
directory that has this marker.

Ansible modules run this code on remote hosts, so it must use only the Python 3.8 standard library.
The controller imports it from the ``wkhost`` package.
"""

from __future__ import annotations

import glob
import json
import os
import shutil
import stat
from collections.abc import Callable, Iterator, Sequence
from typing import Any

MARKER = ".wktriage-data-root"


class DataRootError(Exception):
    """Raised when a directory cannot safely be used or emptied as the nodes' data root."""


def check(data_root: str, wipe: bool) -> None:
    """Raise DataRootError if a path is unsafe for storing the nodes' data.

    The path must not be a file, a symbolic link, ``/`` or the user's home directory. It does not
    have to exist.

    Pass ``wipe=True`` if the directory is going to be emptied. A directory that contains files must
    then also contain wktriage's marker file.
    """
    if os.path.islink(data_root):
        raise DataRootError("data_root %s is a symbolic link: use the directory itself" % data_root)
    resolved = os.path.realpath(data_root)
    if resolved in ("/", os.path.realpath(os.path.expanduser("~"))):
        raise DataRootError(
            "data_root %s cannot be / or a home directory: choose another one" % data_root
        )
    if not os.path.exists(data_root):
        return
    if not os.path.isdir(data_root):
        raise DataRootError("data_root %s is not a directory" % data_root)
    if wipe and not has_marker(data_root) and os.listdir(data_root):
        raise DataRootError(
            "data_root %s contains files but no %s marker, so mode=clean will not empty it. "
            "Choose an empty directory, or use mode=accumulated to run with the existing files."
            % (data_root, MARKER)
        )


def check_unused(data_root: str) -> None:
    """Raise DataRootError if a running node holds a database lock inside ``data_root``."""
    for path in glob.glob(os.path.join(glob.escape(str(data_root)), "*", "*", "LOCK")):
        try:
            fd = os.open(path, os.O_RDONLY | os.O_NOFOLLOW | os.O_NONBLOCK)
        except OSError:
            continue  # another user's, which only wk_docker can remove, after a check of its own
        try:
            os.lockf(fd, os.F_TEST, 0)
        except (BlockingIOError, PermissionError):
            raise DataRootError(
                "nodes of another cluster still run on data_root %s. Choose another --data-root, "
                "or stop that cluster with wktriage teardown. Pass teardown the same -i, "
                "--runs-dir and --stack-project options that started the cluster." % data_root
            ) from None
        finally:
            os.close(fd)


def has_marker(data_root: str) -> bool:
    """Return whether a directory contains the file that marks it as owned by wktriage.

    The marker must be a regular file, not a symbolic link.
    """
    try:
        return stat.S_ISREG(os.lstat(os.path.join(data_root, MARKER)).st_mode)
    except OSError:
        return False


def prepare(data_root: str, nodes: Sequence[str], project: str) -> None:
    """Create the data root and one subdirectory for each node.

    If the data root is new or empty, a marker file is added that allows wktriage to empty it later.
    """
    os.makedirs(data_root, exist_ok=True)
    if not has_marker(data_root) and not os.listdir(data_root):
        marker = {"what": "data of the WuKongIM triage harness", "project": project}
        with open(os.path.join(data_root, MARKER), "w") as out:
            out.write(json.dumps(marker) + "\n")
    for node in nodes:
        os.makedirs(os.path.join(data_root, node), mode=0o700, exist_ok=True)


def data_files(data_root: str, nodes: Sequence[str]) -> Iterator[str]:
    """Yield the paths of the nodes' data files in a fixed order, skipping the log directories.

    Raises OSError if a directory cannot be read.
    """

    def give_up(exc: OSError) -> Any:
        raise exc

    for top in sorted(os.path.join(data_root, node) for node in nodes):
        for folder, names, files in os.walk(top, onerror=give_up) if os.path.exists(top) else ():
            if folder == top and "logs" in names:
                names.remove("logs")
            names.sort()
            yield from (os.path.join(folder, name) for name in sorted(files))


def data_bytes(data_root: str, nodes: Sequence[str]) -> int | None:
    """Return the total size of the nodes' data files in bytes, or None if they are unreadable.

    Log files are not counted.
    """
    try:
        return sum(os.lstat(path).st_size for path in data_files(data_root, nodes))
    except OSError:
        return None


def wipe(data_root: str, as_root: Callable[[str, list[str]], object] | None = None) -> bool:
    """Delete everything in the data root except wktriage's marker file.

    Containers create files as root, so the current user might be unable to delete some entries. In
    that case, ``as_root(data_root, names)`` is called to delete them.

    Returns:
        True if anything was deleted.

    Raises:
        DataRootError: The directory does not belong to wktriage, a node is still using it, or some
            files could not be deleted.
    """
    check(data_root, wipe=True)
    check_unused(data_root)
    if not os.path.exists(data_root):
        return False
    entries = sorted(name for name in os.listdir(data_root) if name != MARKER)
    denied = []
    for name in entries:
        path = os.path.join(data_root, name)
        try:
            if os.path.isdir(path) and not os.path.islink(path):
                shutil.rmtree(path)
            else:
                os.remove(path)
        except PermissionError:
            denied.append(name)
    if denied and as_root:
        as_root(data_root, denied)
    if any(os.path.lexists(os.path.join(data_root, name)) for name in denied):
        raise DataRootError(
            "files in %s belong to another user; remove them yourself: sudo rm -rf %s/node*"
            % (data_root, data_root)
        )
    return bool(entries)


def provide(
    check_mode: bool,
    root: str,
    mode: str,
    nodes: list[str],
    project: str,
    as_root: Callable[[str, list[str]], object] | None = None,
) -> dict[str, Any]:
    """Set up the nodes' data directories under ``root`` for a new run.

    If ``mode`` is ``clean``, the existing data is deleted first with :func:`wipe`. Nothing is
    changed in Ansible's check mode.

    Returns:
        A dict with two keys. ``diff`` lists the directory before and after the change. ``report``
            contains the size of the data that the run starts with.

    Raises:
        DataRootError: The directory is unsafe to use, is still in use, or cannot be emptied.
        OSError: A directory cannot be read or created.
    """
    clean = mode == "clean"
    check(root, wipe=clean)
    before = sorted(os.listdir(root)) if os.path.isdir(root) else []
    kept = [MARKER] if clean or not before else before
    after = [name if name in kept else name + " (empty)" for name in sorted({*kept, *nodes})]
    if not check_mode:
        if clean:
            wipe(root, as_root)
        else:
            check_unused(root)
        prepare(root, nodes, project)
    return {
        "diff": {"before": {root: before}, "after": {root: after}},
        "report": {"data_bytes_at_start": data_bytes(root, nodes)},
    }
