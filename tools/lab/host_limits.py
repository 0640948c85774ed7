"""Reports the state of a process of the stack on its host, and limits its resources.

This file is run on hosts with ``python3 -c``, a verb and the process's directory: ``state DIR``,
``cpus DIR CORES``, ``descriptors DIR COUNT``, ``writes DIR COUNT DATA`` (writes per second to the
disk of DATA). 0 removes a limit. ``fill DIR MEGABYTES DATA`` fills the volume of DATA except for
that many megabytes, ``unfill DIR`` frees it again. Limits end with the process. Standard library
only, Python 3.8.
"""

from __future__ import annotations

import json
import os
import resource
import sys
from typing import Any

PERIOD_US = 100000
ROOT = "/sys/fs/cgroup"
CGROUP_PREFIX = "wktriage-"
"""Prefix for the names of our control groups."""
FILLER = "wktriage-filler"
FILLED = "filled"
"""File in a process's directory with the path of the file that fills a volume."""


class LimitError(Exception):
    """A process can't be limited; the text says why."""


def read(path: str) -> str:
    """Return a small file's text; empty when there is none."""
    try:
        with open(path, encoding="utf-8", errors="replace") as source:
            return source.read(1 << 16)
    except OSError:
        return ""


def write(path: str, text: str) -> None:
    """Write to a file in /proc or /sys."""
    with open(path, "w", encoding="ascii") as out:
        out.write(text)


def pid_of(directory: str) -> int:
    """Return the pid of the running process. Raises LimitError if there is none."""
    pid = read(os.path.join(directory, "pid")).split(" ")[0]
    letter = read("/proc/%s/stat" % pid).rpartition(")")[2].split()[:1] if pid.isdigit() else []
    if not letter or letter[0] in "ZX":
        raise LimitError("%s is not running" % os.path.basename(directory))
    return int(pid)


def state(directory: str) -> dict[str, Any]:
    """Return the state of a process.

    This is the number of ``open`` descriptors, the limits
    ``cpus``, ``descriptors`` and ``writes`` (None: no limit), and the free megabytes of a filled
    volume (``filled_mb_left``).
    """
    try:
        pid = pid_of(directory)
    except LimitError:
        return {
            "cpus": None,
            "descriptors": None,
            "open": None,
            "writes": "",
            "filled_mb_left": filled_mb_left(directory),
        }
    return {
        "cpus": cpus_of(pid),
        "descriptors": resource.prlimit(pid, resource.RLIMIT_NOFILE)[0],
        "writes": writes_of(pid),
        "open": len(os.listdir("/proc/%d/fd" % pid)),
        "filled_mb_left": filled_mb_left(directory),
    }


def is_unified() -> bool:
    """Return whether the host uses cgroup v2, with one hierarchy for all controllers."""
    return os.path.exists(os.path.join(ROOT, "cgroup.controllers"))


def place(controller: str, path: str) -> str:
    """Return the directory of a control group."""
    return os.path.join(ROOT, "" if is_unified() else controller, path.lstrip("/"))


def own_path(pid: int, controller: str) -> str:
    """Return the path of a process's control group."""
    hierarchy = "" if is_unified() else controller
    for line in read("/proc/%d/cgroup" % pid).splitlines():
        fields = line.split(":", 2)
        if len(fields) == 3 and hierarchy in fields[1].split(","):
            return fields[2]
    return "/"


def cpus_of(pid: int) -> float | None:
    """Return how many cores a process may use; None without a limit."""
    where = place("cpu", own_path(pid, "cpu"))
    if is_unified():
        quota, _, period = read(os.path.join(where, "cpu.max")).strip().partition(" ")
    else:
        quota = read(os.path.join(where, "cpu.cfs_quota_us")).strip()
        period = read(os.path.join(where, "cpu.cfs_period_us")).strip()
    if not (quota.isdigit() and period.isdigit()):
        return None
    return int(quota) / int(period)


def limit_cpus(directory: str, cores: float) -> None:
    """Limit the cores of a process; 0 is no limit. Raises LimitError or OSError."""
    quota = max(1000, int(cores * PERIOD_US))
    if is_unified():
        files = {"cpu.max": "%d %d" % (quota, PERIOD_US)}
    else:
        files = {"cpu.cfs_period_us": str(PERIOD_US), "cpu.cfs_quota_us": str(quota)}
    limit(directory, "cpu", files if cores else {})


def limit_writes(directory: str, count: int, data: str) -> None:
    """Limit a process's writes per second to the disk of ``data``; 0 is no limit."""
    device = device_of(data)
    if is_unified():
        limit(directory, "io", {"io.max": "%s wiops=%d" % (device, count)} if count else {})
    else:
        file = "blkio.throttle.write_iops_device"
        limit(directory, "blkio", {file: "%s %d" % (device, count)} if count else {})


def writes_of(pid: int) -> str:
    """Return a process's limit on writes, in the kernel's format."""
    if is_unified():
        return read(os.path.join(place("io", own_path(pid, "io")), "io.max")).strip()
    where = place("blkio", own_path(pid, "blkio"))
    return read(os.path.join(where, "blkio.throttle.write_iops_device")).strip()


def device_of(path: str) -> str:
    """Return ``major:minor`` of the whole disk that holds a path. Raises LimitError."""
    number = os.stat(path).st_dev
    device = os.path.realpath("/sys/dev/block/%d:%d" % (os.major(number), os.minor(number)))
    if os.path.exists(os.path.join(device, "partition")):
        device = os.path.dirname(device)
    device_number = read(os.path.join(device, "dev")).strip()
    if not device_number:
        raise LimitError("%s is not on a block device" % path)
    return device_number


def fill(directory: str, leave_mb: float, data: str) -> None:
    """Fill the volume of ``data`` except for ``leave_mb``, until ``unfill`` or a teardown.

    Raises LimitError if the volume has other files than the stack's data.
    """
    root = os.path.dirname(os.path.realpath(data))
    top = root
    while not os.path.ismount(top):
        top = os.path.dirname(top)
    own = os.path.relpath(root, top).split(os.sep)[0]
    others = [] if own == "." else sorted(set(os.listdir(top)) - {own, "lost+found"})
    if top == "/" or others:
        raise LimitError(
            "%s is on the volume %s, which has other files, too. Only a separate volume is filled: "
            "mount one and set it with -e data_root=DIR" % (root, top)
        )
    filler = os.path.join(root, FILLER)
    with open(os.path.join(directory, FILLED), "w", encoding="utf-8") as out:
        out.write(filler)
    with open(filler, "wb") as file:
        os.posix_fallocate(file.fileno(), 0, max(1, free_bytes(root) - int(leave_mb * 1e6)))


def unfill(directory: str) -> None:
    """Free the space again."""
    note = os.path.join(directory, FILLED)
    filler = read(note)
    if os.path.lexists(filler):
        os.remove(filler)
    if filler:
        os.remove(note)


def filled_mb_left(directory: str) -> float | None:
    """Return the free megabytes of the filled volume; None if none was filled."""
    filler = read(os.path.join(directory, FILLED))
    return free_bytes(os.path.dirname(filler)) / 1e6 if os.path.lexists(filler) else None


def free_bytes(path: str) -> int:
    """Return the free bytes on the volume of a path."""
    free = os.statvfs(path)
    return free.f_bavail * free.f_frsize


def limit(directory: str, controller: str, files: dict[str, str]) -> None:
    """Move a process into a control group of ours with these settings, or back without any."""
    stack, name = os.path.split(os.path.abspath(directory))
    group = place(controller, "%s%s-%s" % (CGROUP_PREFIX, os.path.basename(stack), name))
    came_from = os.path.join(directory, "group." + controller)
    if not files:
        release(group, place(controller, read(came_from).strip() or "/"))
        return
    pid = pid_of(directory)
    now = own_path(pid, controller)
    if not os.path.basename(now).startswith(CGROUP_PREFIX):
        write(came_from, now)
    if is_unified():
        write(os.path.join(ROOT, "cgroup.subtree_control"), "+" + controller)
    os.makedirs(group, exist_ok=True)
    for file, text in files.items():
        write(os.path.join(group, file), text)
    write(os.path.join(group, "cgroup.procs"), str(pid))


def release(group: str, back: str) -> None:
    """Move the processes of one of our control groups to another, and remove it."""
    if not os.path.isdir(group):
        return
    for pid in read(os.path.join(group, "cgroup.procs")).split():
        try:
            write(os.path.join(back, "cgroup.procs"), pid)
        except ProcessLookupError:
            continue
    os.rmdir(group)


def limit_descriptors(directory: str, count: int) -> None:
    """Limit the open files of a process; 0 restores its former limit. Raises LimitError."""
    pid = pid_of(directory)
    soft, hard = resource.prlimit(pid, resource.RLIMIT_NOFILE)
    had = os.path.join(directory, "descriptors")
    if count:
        if not read(had):
            write(had, "%d %d" % (pid, soft))
        resource.prlimit(pid, resource.RLIMIT_NOFILE, (count, hard))
        return
    words = read(had).split()
    # A new process with this name has no limit.
    if len(words) == 2 and int(words[0]) == pid:
        resource.prlimit(pid, resource.RLIMIT_NOFILE, (int(words[1]), hard))
    if words:
        os.remove(had)


def main(argv: list[str]) -> int:
    """Run the program; return its exit status."""
    try:
        if len(argv) == 2 and argv[0] == "state":
            sys.stdout.write(json.dumps(state(argv[1])) + "\n")
        elif len(argv) == 3 and argv[0] == "cpus":
            limit_cpus(argv[1], float(argv[2]))
        elif len(argv) == 3 and argv[0] == "descriptors":
            limit_descriptors(argv[1], int(argv[2]))
        elif len(argv) == 4 and argv[0] == "writes":
            limit_writes(argv[1], int(argv[2]), argv[3])
        elif len(argv) == 4 and argv[0] == "fill":
            fill(argv[1], float(argv[2]), argv[3])
        elif len(argv) == 2 and argv[0] == "unfill":
            unfill(argv[1])
        else:
            sys.stderr.write("usage: state|cpus|descriptors|writes|fill|unfill DIR [N [DATA]]\n")
            return 2
    except (LimitError, OSError, ValueError) as exc:
        sys.stderr.write("%s\n" % exc)
        return 1
    return 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
