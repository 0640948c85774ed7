# Copyright (c) the WuKongIM triage harness authors
# SPDX-License-Identifier: Apache-2.0
"""Locks a cluster on its host, so that only one Ansible controller can use it at a time.

The lock is a file that identifies the controller. A background process on the host, called the
keeper, holds an ``flock`` on this file. The controller signals the keeper through the file:

- Touching the file renews the lock for another ``LEASE_SECONDS``.
- Deleting the file releases the lock.
- Making the file read-only tells the keeper to stop the run.

The keeper also stops the run if the lock is not renewed in time. The collected evidence and the
nodes' data are kept.

This module runs on remote hosts, so it must use only the Python 3.8 standard library.
"""

from __future__ import annotations

import contextlib
import fcntl
import glob
import json
import os
import signal
import subprocess
import sys
import time
from typing import Any

from . import wk_docker, wk_supervisor

LEASE_SECONDS = 40.0
#: Seconds to wait for a controller that has just ended. Releasing locks over SSH takes 2 to 8 s.
MOMENT_SECONDS = 12.0
#: Seconds to wait for a lock that will be released soon. Stopping a run takes over a minute.
ENDING_SECONDS = 120.0
#: Seconds for collectors to finish. With the lease and the time to stop processes, less than 90 s.
COLLECT_SECONDS = 20.0
#: Seconds without a running process before a stack counts as stopped, as one may just be starting.
SETTLE_SECONDS = 3.0
WRITABLE = 0o200
LENGTH = 600


class LockHeldError(Exception):
    """Raised when another wktriage process has locked the cluster."""


def read_holder(fd: int) -> dict[str, Any]:
    """Read the owner's details from an open lock file. Return ``{}`` if the file is invalid."""
    with contextlib.suppress(OSError, ValueError):
        holder = json.loads(os.pread(fd, LENGTH, 0).decode("utf-8", "replace"))
        if isinstance(holder, dict):
            return holder
    return {}


def describe(holder: dict[str, Any]) -> str:
    """Return a description of a lock's holder."""
    return "%s, run %s, since %s" % tuple(
        str(holder.get(key, "unknown"))[:100] for key in ("owner", "run_id", "since")
    )


def is_at(path: str, fd: int) -> bool:
    """Return whether ``path`` and the file descriptor ``fd`` refer to the same file."""
    try:
        return os.path.samestat(os.lstat(path), os.fstat(fd))
    except OSError:
        return False


def create(path: str, holder: dict[str, Any]) -> int | None:
    """Atomically create and lock a file that identifies ``holder`` as its owner.

    Returns the open file descriptor, or None if the file already exists.
    """
    fresh = "%s.%s" % (path, os.urandom(8).hex())
    fd = os.open(fresh, os.O_RDWR | os.O_CREAT | os.O_EXCL, 0o644)
    try:
        fcntl.flock(fd, fcntl.LOCK_EX)
        write_holder(fd, holder)
        os.link(fresh, path)
        return fd
    except FileExistsError:
        os.close(fd)
        return None
    finally:
        os.remove(fresh)


def write_holder(fd: int, holder: dict[str, Any]) -> None:
    """Write the owner's details to an open lock file.

    The record has a fixed length and is written in one call, so readers never see half a record.
    """
    os.pwrite(fd, json.dumps(holder).ljust(LENGTH).encode("ascii")[:LENGTH], 0)


def lock(path: str, holder: dict[str, Any]) -> int | None:
    """Acquire the lock file at ``path`` and return its open file descriptor.

    Returns None if ``holder`` already owns the lock. If someone else owns the lock, this function
    waits a limited time for its release and then raises LockHeldError.
    """
    began = time.monotonic()
    while True:
        fd = create(path, holder)
        if fd is not None:
            return fd
        try:
            fd = os.open(path, os.O_RDONLY | os.O_NOFOLLOW | os.O_NONBLOCK)
        except FileNotFoundError:
            continue
        try:
            fcntl.flock(fd, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            other = read_holder(fd)
            os.close(fd)
            if other.get("id") == holder["id"]:
                with open(path, "r+b") as own:
                    write_holder(own.fileno(), holder)
                return None
            patience = ENDING_SECONDS if other.get("brief") else MOMENT_SECONDS
            if time.monotonic() - began > patience:
                raise LockHeldError(
                    "this stack is in use by %s. Wait for that run, or stop it. If its "
                    "controller has died, the run stops automatically within 90 s."
                    % describe(other)
                ) from None
            time.sleep(0.5)
            continue
        # The file is left over: the host was restarted, or the keeper was killed.
        try:
            if is_at(path, fd):
                os.remove(path)
        except PermissionError:
            # Another user's file can't be removed from /tmp, but it can be used as well.
            return fd
        os.close(fd)


def take(files: list[str], holder: dict[str, Any], host_dir: str, project: str) -> bool:
    """Acquire all lock files of a cluster and start a background process that holds them.

    If the controller stops renewing the first lock file, the background process stops the cluster.

    Args:
        files: The paths of the lock files.
        holder: The details of the new owner, including a unique ``id``.
        host_dir: wktriage's working directory on this host.
        project: The name of the cluster.

    Returns:
        True if the locks were acquired, or False if the same owner already held them.

    Raises:
        LockHeldError: Another controller holds one of the locks.
        OSError: A lock file cannot be created.
    """
    taken: list[tuple[str, int]] = []
    os.makedirs(os.path.dirname(files[0]), exist_ok=True)
    try:
        for path in files:
            fd = lock(path, holder)
            if fd is not None:
                taken.append((path, fd))
            elif not taken:
                # Several inventory hosts may be one machine: the first one took the lock.
                return False
    except (LockHeldError, OSError):
        release_all(taken)
        raise
    if os.fork() == 0:
        try:
            detach([fd for _, fd in taken])
            # An Ansible worker has its own handler, which this process may have inherited.
            signal.signal(signal.SIGTERM, signal.SIG_DFL)
            os.chdir("/")
            keep(taken, host_dir, project)
        finally:
            os._exit(0)
    return True


def release_all(taken: list[tuple[str, int]]) -> None:
    """Delete the lock files in ``taken``, a list of (path, file descriptor) pairs.

    A file is skipped if another process has replaced it in the meantime.
    """
    for path, fd in taken:
        if is_at(path, fd):
            with contextlib.suppress(OSError):
                os.remove(path)


def detach(kept: list[int]) -> None:
    """Turn the current process into a daemon.

    Every file descriptor that is not listed in ``kept`` is redirected to /dev/null. Otherwise, the
    parent process would keep waiting for the inherited pipes to close.
    """
    os.setsid()
    if os.fork():
        os._exit(0)
    null = os.open(os.devnull, os.O_RDWR)
    for fd in set(map(int, os.listdir("/dev/fd"))) - set(kept):
        with contextlib.suppress(OSError):
            os.dup2(null, fd)


def keep(taken: list[tuple[str, int]], host_dir: str, project: str) -> None:
    """Hold the locks until the controller deletes the first lock file.

    ``taken`` lists the locks as (path, file descriptor) pairs. If the controller stops renewing the
    first file or makes it read-only, this function stops the cluster and releases the locks.
    """
    path, fd = taken[0]
    renewed, heard = os.fstat(fd).st_mtime_ns, time.monotonic()
    while is_at(path, fd):
        status, now = os.fstat(fd), time.monotonic()
        if status.st_mtime_ns != renewed:
            renewed, heard = status.st_mtime_ns, now
        if not status.st_mode & WRITABLE or now - heard > LEASE_SECONDS:
            write_holder(fd, dict(read_holder(fd), id="", brief=True))
            end(host_dir, project)
            break
        time.sleep(0.5)
    release_all(taken)


def end(host_dir: str, project: str) -> None:
    """Stop the load generator and the nodes of a cluster, keeping their data.

    The evidence collectors first get up to ``COLLECT_SECONDS`` to finish their work.
    """
    top = os.path.join(host_dir, ".processes", project)
    wk_supervisor.forbid_starts(top)
    patience = time.monotonic() + COLLECT_SECONDS
    quiet = time.monotonic() + SETTLE_SECONDS
    while time.monotonic() < quiet:
        collecting = [out for out in collectors(host_dir, project) if still_collects(out)]
        running = [process for process in wk_supervisor.processes(top) if process.alive()]
        containers = running_containers(host_dir, project)
        if collecting or running or (containers and time.monotonic() < patience):
            quiet = time.monotonic() + SETTLE_SECONDS
        if not collecting or time.monotonic() > patience:
            # A replay server ends when its pidfile is gone.
            with contextlib.suppress(OSError):
                os.remove(os.path.join(host_dir, ".replay", project + ".pid"))
            if containers:
                with contextlib.suppress(wk_docker.DockerError):
                    wk_docker.run(["stop", *containers])
            for process in running:
                process.begin_stop()
            for process in running:
                with contextlib.suppress(wk_supervisor.ProcessError):
                    process.finish_stop()
            if collecting and not running:
                break
        time.sleep(1.0)
    # If this host is the controller, wait until its guard has finished the run.
    with contextlib.suppress(OSError), open(host_dir + "/.pending/.finishing") as guard:
        fcntl.flock(guard, fcntl.LOCK_SH)


def running_containers(host_dir: str, project: str) -> list[str]:
    """Return the IDs of the cluster's running containers, or an empty list if Docker fails."""
    if os.path.isdir(os.path.join(host_dir, ".compose", project)):
        with contextlib.suppress(wk_docker.DockerError):
            return [c["Id"] for c in wk_docker.own_containers(project) if c["State"]["Running"]]
    return []


def collectors(host_dir: str, project: str) -> list[str]:
    """Return the output directory of each evidence collector for ``project`` on this host."""
    found = []
    for path in glob.glob(glob.escape(host_dir) + "/.work/*/collector/*/spec.json"):
        with contextlib.suppress(OSError, ValueError), open(path, encoding="utf-8") as source:
            if json.load(source).get("project") == project:
                found.append(os.path.dirname(path))
    return found


def still_collects(out: str) -> bool:
    """Ask the collector in directory ``out`` to stop, and return whether it is still running."""
    reason = "the controller ended before the run did"
    command = [sys.executable, out + "/collector.pyz", "stop", out, reason]
    asked = subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, check=False)
    return b'"alive":true' in asked.stdout.replace(b" ", b"")
