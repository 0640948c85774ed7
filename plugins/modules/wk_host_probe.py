#!/usr/bin/python
# Copyright (c) the WuKongIM triage harness authors
# SPDX-License-Identifier: Apache-2.0
"""Report a host's clock, boot ID, free disk space and occupied ports before a run."""

from __future__ import annotations

import contextlib
import os
import platform
import socket
import subprocess
import threading
import time
from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ..module_utils import wk_data_root, wk_docker

PEER_SECONDS = 4.0


def read(path: str) -> str:
    """Return the text of a file, or an empty string if the file cannot be read."""
    try:
        with open(path, encoding="utf-8", errors="replace") as handle:
            return handle.read()
    except OSError:
        return ""


def boot_id() -> str | None:
    """Return an ID that changes each time the host boots, or None if it is unavailable."""
    boot = read("/proc/sys/kernel/random/boot_id")
    if platform.system() == "Darwin":
        command = ["sysctl", "-n", "kern.bootsessionuuid"]
        boot = subprocess.run(command, stdout=subprocess.PIPE, check=False).stdout.decode()
    return boot.strip() or None


def data_root_problem(path: str, wipe: bool) -> str | None:
    """Return an error message if ``path`` is unsafe for the nodes' data, otherwise None.

    Pass ``wipe=True`` if the directory is going to be emptied.
    """
    try:
        wk_data_root.check(path, wipe)
    except (wk_data_root.DataRootError, OSError) as exc:
        return str(exc)
    return None


def disk(path: str) -> dict[str, Any]:
    """Return the size, free space and type of the filesystem that contains ``path``.

    Sizes are in bytes. If the path does not exist yet, its nearest existing parent is inspected.
    """
    path = os.path.abspath(path)
    while not os.path.exists(path):
        path = os.path.dirname(path)
    stats = os.statvfs(path)
    return {
        "free_bytes": stats.f_bavail * stats.f_frsize,
        "total_bytes": stats.f_blocks * stats.f_frsize,
        "filesystem": filesystem(path),
        "writable": os.access(path, os.W_OK),
        "inspected": path,
    }


def filesystem(path: str) -> str | None:
    """Return the filesystem type for ``path``, such as "ext4", or None if it is unknown."""
    device = os.stat(path).st_dev
    for line in read("/proc/self/mountinfo").splitlines():
        mount, kind = line.split(" - ", 1)
        if mount.split()[2] == "%d:%d" % (os.major(device), os.minor(device)):
            return kind.split()[0]
    return None


def unreached(peers: list[str]) -> dict[str, str]:
    """Try to connect to each ``host:port`` address, and map each failed address to its error.

    A refused connection is not a failure, because it proves that the host is reachable.
    """
    why = dict.fromkeys(peers, "no answer")

    def connect(peer: str) -> None:
        address, port = peer.rsplit(":", 1)
        try:
            socket.create_connection((address.strip("[]"), int(port)), PEER_SECONDS).close()
        except ConnectionRefusedError:
            pass
        except OSError as exc:
            why[peer] = exc.strerror or str(exc)
            return
        why.pop(peer)

    end = time.monotonic() + PEER_SECONDS
    threads = [threading.Thread(target=connect, args=(peer,), daemon=True) for peer in peers]
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join(max(0.0, end - time.monotonic()))
    return dict(why)


def taken(port: int, own_directory: str) -> str | None:
    """Return a description of the process that uses a TCP port, or None if the port is free.

    A typical description is "pid 812 (nginx)". The port also counts as free if the process runs
    inside ``own_directory``, because that process belongs to wktriage and will be replaced.
    """
    with socket.socket() as probe:
        probe.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        try:
            probe.bind(("", port))
            # Also try to listen, since a port in use can be bound with SO_REUSEADDR.
            probe.listen(1)
            return None
        except PermissionError:
            return "reserved for root"
        except OSError:
            pid = holder(port)
    if pid is None:
        return "an unknown process"
    own = os.path.realpath(own_directory) + "/"
    if own_directory and (os.path.realpath("/proc/%s/cwd" % pid) + "/").startswith(own):
        return None
    return "pid %s (%s)" % (pid, read("/proc/%s/comm" % pid).strip() or "?")


def holder(port: int) -> str | None:
    """Return the ID of the process that listens on a TCP port, or None if /proc shows none."""
    sockets = set()
    for line in (read("/proc/net/tcp") + read("/proc/net/tcp6")).splitlines():
        row = line.split()
        if row[3] == "0A" and int(row[1].rpartition(":")[2], 16) == port:
            sockets.add("socket:[%s]" % row[9])
    for pid in filter(str.isdigit, os.listdir("/proc") if sockets else ()):
        # Processes may end in the meantime.
        with contextlib.suppress(OSError):
            for name in os.listdir("/proc/%s/fd" % pid):
                with contextlib.suppress(OSError):
                    if os.readlink("/proc/%s/fd/%s" % (pid, name)) in sockets:
                        return pid
    return None


def docker(project: str, image: str | None, ports_taken: bool) -> dict[str, Any]:
    """Report whether Docker is ready to run a Compose project on this host.

    The returned dict can contain these keys:

    - ``problem`` is an error message if Docker or the project name cannot be used.
    - ``image_missing`` is true if the image is not on this host.
    - ``running`` lists the running containers. It is included only if ``ports_taken`` is true,
      so that the caller can find the container that occupies a port.
    """
    found: dict[str, Any] = {}
    try:
        wk_docker.check_engine()
        found["image_missing"] = image is not None and wk_docker.image(image) is None
        if ports_taken:
            found["running"] = list(map(wk_docker.summary, wk_docker.containers(running_only=True)))
        wk_docker.own_containers(project)  # raises if the project is someone else's
    except wk_docker.DockerError as exc:
        found["problem"] = str(exc)
    return found


SPEC: dict[str, Any] = {
    "argument_spec": {
        "directories": {"type": "dict", "required": True},
        "wipe": {"type": "bool", "default": False},
        "peers": {"type": "list", "elements": "str", "default": []},
        "ports": {"type": "list", "elements": "int", "default": []},
        "docker": {"type": "dict", "default": {}},
        "own_directory": {"type": "path", "default": ""},
    }
}


def run(asked: dict[str, Any], _check_mode: bool) -> dict[str, Any]:
    """Inspect this host and return a task result with the measurements under ``probe``."""
    directories = asked["directories"]
    holders = {str(port): taken(port, asked["own_directory"]) for port in asked["ports"]}
    probe = {
        "boot_id": boot_id(),
        "data_root_problem": data_root_problem(directories["data_root"], asked["wipe"]),
        "disks": {name: disk(path) for name, path in directories.items()},
        "epoch": time.time(),
        "taken": {port: who for port, who in holders.items() if who is not None},
        "unreached": unreached(asked["peers"]),
    }
    if asked["docker"]:
        probe["docker"] = docker(**asked["docker"], ports_taken=bool(probe["taken"]))
    return {"changed": False, "probe": probe}


def main() -> None:
    """Run the module."""
    module = AnsibleModule(**SPEC, supports_check_mode=True)
    module.exit_json(**run(module.params, module.check_mode))


if __name__ == "__main__":
    main()
