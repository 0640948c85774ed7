# Copyright (c) the WuKongIM triage harness authors
# SPDX-License-Identifier: Apache-2.0
"""Checks, creates, measures and empties the harness's data root.

Used by modules on hosts, and on the controller as ``wkhost``. Standard library only,
Python 3.8.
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
    """The harness must not use this directory; the message says why and what to do."""


def check(data_root: str, wipe: bool) -> None:
    """Raise DataRootError if the harness must not use the directory, or with ``wipe`` not empty it.

    It may if the directory doesn't exist, is empty, or has the marker file.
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
            "data_root %s has files but no %s, so mode=clean will not empty it: choose an empty "
            "directory, or use mode=accumulated to run on these files" % (data_root, MARKER)
        )


def check_unused(data_root: str) -> None:
    """Raise DataRootError if nodes run on this data, as the locks of their stores show."""
    for path in glob.glob(os.path.join(glob.escape(str(data_root)), "*", "*", "LOCK")):
        try:
            fd = os.open(path, os.O_RDONLY | os.O_NOFOLLOW | os.O_NONBLOCK)
        except OSError:
            continue  # another user's, which only wk_docker can remove, after a check of its own
        try:
            os.lockf(fd, os.F_TEST, 0)
        except (BlockingIOError, PermissionError):
            raise DataRootError(
                "nodes of another cluster still run on data_root %s: stop them with wktriage "
                "teardown and the -i, --runs-dir and --stack-project that they were started with, "
                "or choose another --data-root" % data_root
            ) from None
        finally:
            os.close(fd)


def has_marker(data_root: str) -> bool:
    """Return whether the marker exists as a regular file. A link to one does not count."""
    try:
        return stat.S_ISREG(os.lstat(os.path.join(data_root, MARKER)).st_mode)
    except OSError:
        return False


def prepare(data_root: str, nodes: Sequence[str], project: str) -> None:
    """Create the data root with a directory for each node, and with its marker if it was empty."""
    os.makedirs(data_root, exist_ok=True)
    if not has_marker(data_root) and not os.listdir(data_root):
        marker = {"what": "data of the WuKongIM triage harness", "project": project}
        with open(os.path.join(data_root, MARKER), "w") as out:
            out.write(json.dumps(marker) + "\n")
    for node in nodes:
        os.makedirs(os.path.join(data_root, node), mode=0o700, exist_ok=True)


def data_files(data_root: str, nodes: Sequence[str]) -> Iterator[str]:
    """Yield the sorted paths of the nodes' data files, without logs. Raises OSError."""

    def give_up(exc: OSError) -> Any:
        raise exc

    for top in sorted(os.path.join(data_root, node) for node in nodes):
        for folder, names, files in os.walk(top, onerror=give_up) if os.path.exists(top) else ():
            if folder == top and "logs" in names:
                names.remove("logs")
            names.sort()
            yield from (os.path.join(folder, name) for name in sorted(files))


def data_bytes(data_root: str, nodes: Sequence[str]) -> int | None:
    """Return the size of the nodes' data in bytes; None if it can't be read.

    Zero means ``clean``.
    """
    try:
        return sum(os.lstat(path).st_size for path in data_files(data_root, nodes))
    except OSError:
        return None


def wipe(data_root: str, as_root: Callable[[str, list[str]], object] | None = None) -> bool:
    """Empty the data root, except for its marker; return whether anything was removed.

    Containers write files as root. If the caller can't delete them, ``as_root`` is called with the
    directory and the names in it. Raises DataRootError if there is no marker, if nodes run on the
    data, or if both ways fail.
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
    """Create the nodes' directories, which mode ``clean`` empties; return ``diff`` and ``report``.

    Raises DataRootError like :func:`wipe`, and OSError.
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
