# Copyright (c) the WuKongIM triage harness authors
# SPDX-License-Identifier: Apache-2.0
"""The lock of a stack on its host, and the process that keeps it while the controller lives.

The lock is a file with its holder's name. The keeper process locks it with ``flock``, so it never
outlives that process. The controller renews its lease by touching the file. It removes the file at
the end, or makes it read-only to have the run stopped. The run is also stopped when the lease
expires: collectors finish, then load and nodes are stopped. Evidence and data are kept.
Standard library only, Python 3.8.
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
    """Another controller uses the stack; the message says who, and what to do."""


def read_holder(fd: int) -> dict[str, Any]:
    """Return the holder from an open lock file; empty if it has none."""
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
    """Return whether the open file is still the one at this path."""
    try:
        return os.path.samestat(os.lstat(path), os.fstat(fd))
    except OSError:
        return False


def create(path: str, holder: dict[str, Any]) -> int | None:
    """Create a lock file that is locked from the start; None if there is one already."""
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
    """Write the holder in one step, so that others never read a partial one."""
    os.pwrite(fd, json.dumps(holder).ljust(LENGTH).encode("ascii")[:LENGTH], 0)


def lock(path: str, holder: dict[str, Any]) -> int | None:
    """Take a lock; return its descriptor, or None if this holder has it. Raises LockHeldError."""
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
    """Take all of these locks and start their keeper; return False if this holder has them already.

    Creates the directory of the first lock. If the lease expires, the keeper stops the stack
    ``project`` and its collectors in ``host_dir``.

    Raises LockHeldError if another controller has one of the locks, OSError if one can't be
    created.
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
    """Remove lock files that are still ours."""
    for path, fd in taken:
        if is_at(path, fd):
            with contextlib.suppress(OSError):
                os.remove(path)


def detach(kept: list[int]) -> None:
    """Continue in a detached process, and close all file descriptors except for the ``kept`` ones.

    The caller's parent would otherwise wait for the pipes that this process has inherited.
    """
    os.setsid()
    if os.fork():
        os._exit(0)
    null = os.open(os.devnull, os.O_RDWR)
    for fd in set(map(int, os.listdir("/dev/fd"))) - set(kept):
        with contextlib.suppress(OSError):
            os.dup2(null, fd)


def keep(taken: list[tuple[str, int]], host_dir: str, project: str) -> None:
    """Keep the locks while the first one exists. If it is not renewed, stop the run."""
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
    """Let collectors finish, then stop load and nodes of a stack. Their files are kept."""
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
    """Return the ids of the stack's running containers; none if Docker doesn't answer."""
    if os.path.isdir(os.path.join(host_dir, ".compose", project)):
        with contextlib.suppress(wk_docker.DockerError):
            return [c["Id"] for c in wk_docker.own_containers(project) if c["State"]["Running"]]
    return []


def collectors(host_dir: str, project: str) -> list[str]:
    """Return the directories of a stack's collectors on this host."""
    found = []
    for path in glob.glob(glob.escape(host_dir) + "/.work/*/collector/*/spec.json"):
        with contextlib.suppress(OSError, ValueError), open(path, encoding="utf-8") as source:
            if json.load(source).get("project") == project:
                found.append(os.path.dirname(path))
    return found


def still_collects(out: str) -> bool:
    """Ask a collector to finish early; return whether it is still running."""
    reason = "the controller ended before the run did"
    command = [sys.executable, out + "/collector.pyz", "stop", out, reason]
    asked = subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, check=False)
    return b'"alive":true' in asked.stdout.replace(b" ", b"")
