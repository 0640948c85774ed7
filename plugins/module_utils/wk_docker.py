# Copyright (c) the WuKongIM triage harness authors
# SPDX-License-Identifier: Apache-2.0
"""Runs docker commands and parses their output.

Ansible modules run this code on remote hosts, so it must use only the Python 3.8 standard library.
The controller imports it from the ``wkhost`` package.
"""

from __future__ import annotations

import json
import os
import subprocess
from collections.abc import Mapping, Sequence
from itertools import combinations
from typing import Any

OWNER_LABEL = "org.wktriage.owner"
PROJECT_LABEL = "com.docker.compose.project"
SERVICE_LABEL = "com.docker.compose.service"
SIM_SERVICE = "wk-sim"
STOP_SECONDS = 10  # Docker's default
MOUNTS = "{{.Names}} {{.Mounts}}"


class DockerError(Exception):
    """Raised when a docker command fails or would be unsafe to run."""


def run(
    args: Sequence[str],
    timeout: float = 120.0,
    env: Mapping[str, str] | None = None,
    stdin: str = "",
) -> str:
    """Run the ``docker`` command with the given arguments and return its standard output.

    Using the command instead of the Docker API means that Docker contexts and Docker Desktop work
    without extra configuration.

    Raises DockerError if the command is missing, fails, or takes longer than ``timeout`` seconds.
    """
    try:
        done = subprocess.run(
            ["docker", *args],
            capture_output=True,
            encoding="utf-8",
            errors="replace",
            timeout=timeout,
            check=False,
            input=stdin,
            env={**os.environ, **(env or {})},
        )
    except FileNotFoundError as exc:
        raise DockerError(
            "no docker command on PATH: install Docker Engine with compose v2, or use the "
            "replay inventory (-i inventory/replay), which needs no Docker"
        ) from exc
    except subprocess.TimeoutExpired as exc:
        raise DockerError(
            "`docker %s` did not answer within %.0f s: is the Docker daemon hanging?"
            % (" ".join(args[:4]), timeout)
        ) from exc
    if done.returncode != 0:
        lines = ((done.stderr or done.stdout).strip() or "no output").splitlines()
        # After a failed start, the last line only lists the containers.
        reasons = [line for line in lines if line.startswith("Error response")] or lines
        raise DockerError("`docker %s` failed: %s" % (" ".join(args[:6]), reasons[-1][:400]))
    return done.stdout


def check_engine() -> None:
    """Raise DockerError if the Docker daemon does not respond or Compose is not installed."""
    try:
        run(["version", "--format", "{{.Server.Version}}"], timeout=15)
    except DockerError as exc:
        if isinstance(exc.__cause__, FileNotFoundError):
            raise
        raise DockerError(
            "Docker does not answer (%s): start Docker Desktop or the docker service. If Docker "
            "is already running, check DOCKER_HOST and that you are in the docker group. To run "
            "without Docker, use -i inventory/replay." % exc
        ) from exc
    try:
        run(["compose", "version"], timeout=15)
    except DockerError as exc:
        raise DockerError(
            "docker has no compose command (%s): install the compose v2 plugin" % exc
        ) from exc


def containers(project: str | None = None, running_only: bool = False) -> list[dict[str, Any]]:
    """Return the ``docker inspect`` output for each container on this host.

    Pass ``project`` to list only the containers of one Compose project. Raises DockerError if a
    docker command fails.
    """
    args = ["ps", "--quiet", "--no-trunc", *([] if running_only else ["--all"])]
    if project is not None:
        args += ["--filter", "label=%s=%s" % (PROJECT_LABEL, project)]
    ids = run(args, timeout=30).split()
    return json.loads(run(["inspect", "--type", "container", *ids], timeout=30)) if ids else []


def services(project: str) -> dict[str, dict[str, Any]]:
    """Map each service name of a Compose project to its container's ``docker inspect`` output."""
    return {label(each, SERVICE_LABEL): each for each in containers(project)}


def image(name: str) -> dict[str, Any] | None:
    """Return the ``docker inspect`` output for an image, or None if the image does not exist."""
    try:
        return dict(json.loads(run(["image", "inspect", name], timeout=30))[0])
    except DockerError as exc:
        if "no such image" in str(exc).lower():
            return None
        raise


def label(inspected: Mapping[str, Any], name: str) -> str:
    """Return a label's value from ``docker inspect`` output, or "" if the label is not set."""
    return str(((inspected.get("Config") or {}).get("Labels") or {}).get(name, ""))


def summary(container: Mapping[str, Any]) -> dict[str, Any]:
    """Extract a container's identity and published ports from its ``docker inspect`` output.

    Environment variables are left out because they can contain secrets.
    """
    asked = (container.get("HostConfig") or {}).get("PortBindings") or {}
    # For a range ("8000-8010"), NetworkSettings has the port that Docker chose.
    taken = (container.get("NetworkSettings") or {}).get("Ports") or {}
    return {
        "id": container["Id"],
        "name": container["Name"].lstrip("/"),
        "project": label(container, PROJECT_LABEL),
        "service": label(container, SERVICE_LABEL),
        "ours": bool(label(container, OWNER_LABEL)),
        "ports": [
            {"target": port, "address": binding.get("HostIp") or "", "port": binding["HostPort"]}
            for port in {**asked, **taken}
            for binding in taken.get(port) or asked.get(port) or []
            if binding.get("HostPort")
        ],
    }


def own_containers(project: str) -> list[dict[str, Any]]:
    """Return the ``docker inspect`` output for each container of a Compose project.

    Raises DockerError if the project has a container that wktriage did not create.
    """
    found = containers(project)
    unowned = [each["Name"].lstrip("/") for each in found if not label(each, OWNER_LABEL)]
    if unowned:
        raise DockerError(
            "Compose project %s has containers that wktriage did not create (%s). Choose another "
            "name with --stack-project NAME." % (project, ", ".join(unowned))
        )
    return found


def down(project: str) -> bool:
    """Stop and remove the containers of a Compose project that wktriage created.

    The nodes' data is kept. Returns False if the project has no containers. Raises DockerError if a
    docker command fails or if someone else created one of the containers.
    """
    found = own_containers(project)
    if not found:
        return False
    # Paused containers don't react to a stop signal.
    paused = [each["Id"] for each in found if each["State"].get("Paused")]
    if paused:
        run(["unpause", *paused])
    # The simulator has nothing to save, and Compose would wait for it before it stops a node.
    simulators = [each["Id"] for each in found if label(each, SERVICE_LABEL) == SIM_SERVICE]
    if simulators:
        run(["rm", "--force", "--volumes", *simulators])
    options = ["--remove-orphans", "--timeout", str(STOP_SECONDS)]
    run(["compose", "--project-name", project, "down", *options])
    return True


def check_unmounted(folder: str) -> None:
    """Raise DockerError if a running container mounts ``folder`` or a path inside it.

    This check detects data that is in use even when the current user has no permission to read the
    nodes' lock files.
    """
    top = os.path.realpath(folder) + "/"
    for line in run(["ps", "--no-trunc", "--format", MOUNTS], timeout=30).splitlines():
        name, _, mounts = line.partition(" ")
        # Docker separates them by commas, which a path may contain as well.
        parts = mounts.split(",")
        joined = (",".join(parts[a:b]) for a, b in combinations(range(len(parts) + 1), 2))
        paths = filter(os.path.isabs, joined)  # the others are names of volumes
        if any((os.path.realpath(path) + "/").startswith(top) for path in paths):
            raise DockerError(
                "container %s still runs on data_root %s. Choose another --data-root, or stop the "
                "container with wktriage teardown --stack-project NAME, where NAME is its "
                "project." % (name, folder)
            )


def remove_as_root(image_name: str, folder: object, entries: Sequence[str]) -> None:
    """Delete root-owned files from ``folder`` by running ``rm -rf`` in a temporary container."""
    paths = ["/wktriage-data/" + entry for entry in entries]
    _run_as_root(image_name, folder, "/bin/rm", "-rf", "--", *paths)


def read_as_root(image_name: str, folder: object, entry: str, limit: int) -> str:
    """Return the first ``limit`` bytes of a file that a container wrote as root."""
    return _run_as_root(image_name, folder, "head", "-c", str(limit), "/wktriage-data/" + entry)


def _run_as_root(image_name: str, folder: object, program: str, *arguments: str) -> str:
    mount = "type=bind,source=%s,target=/wktriage-data" % folder
    options = ["--rm", "--pull", "never", "--network", "none", "--user", "0", "--mount", mount]
    return run(["run", *options, "--entrypoint", program, image_name, *arguments], timeout=300)
