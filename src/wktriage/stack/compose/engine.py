"""Runs docker commands and reads their output."""

from __future__ import annotations

import json
import subprocess
from collections.abc import Mapping, Sequence
from typing import Any

from wktriage.core.errors import InfraError
from wktriage.core.topology import Handle, container_verbs

OWNER_LABEL = "org.wktriage.owner"
PROJECT_LABEL = "com.docker.compose.project"
SERVICE_LABEL = "com.docker.compose.service"


class Docker:
    """The ``docker`` command on PATH, which supports contexts and Docker Desktop."""

    def run(self, args: Sequence[str], *, timeout: float = 30.0) -> str:
        """Run ``docker ARGS`` (timeout in seconds); return stdout. Raises InfraError."""
        try:
            done = subprocess.run(
                ["docker", *args],
                capture_output=True,
                encoding="utf-8",
                errors="replace",
                timeout=timeout,
                check=False,
                stdin=subprocess.DEVNULL,
            )
        except FileNotFoundError as exc:
            raise InfraError(
                "no docker command on PATH: install Docker Engine with compose v2, or use the "
                "replay inventory (-i inventory/replay), which needs no Docker"
            ) from exc
        except subprocess.TimeoutExpired as exc:
            raise InfraError(
                f"`docker {' '.join(args[:4])}` did not answer within {timeout:.0f} s: "
                "is the Docker daemon hanging?"
            ) from exc
        if done.returncode != 0:
            said = (done.stderr or done.stdout).strip() or "no output"
            raise InfraError(f"`docker {' '.join(args[:6])}` failed: {said.splitlines()[-1][:400]}")
        return done.stdout

    def inspect(
        self, *, project: str | None = None, running_only: bool = False
    ) -> list[dict[str, Any]]:
        """Return the output of docker inspect for all containers, or for those of a project.

        Raises InfraError if Docker doesn't answer.
        """
        args = ["ps", "--quiet", "--no-trunc", *([] if running_only else ["--all"])]
        if project is not None:
            args += ["--filter", f"label={PROJECT_LABEL}={project}"]
        ids = self.run(args).split()
        return list(json.loads(self.run(["inspect", "--type", "container", *ids]))) if ids else []

    def services(self, project: str) -> dict[str, dict[str, Any]]:
        """Return the containers of a compose project by service."""
        return {label(each, SERVICE_LABEL): each for each in self.inspect(project=project)}

    def inspect_image(self, name: str) -> dict[str, Any] | None:
        """Return the output of docker inspect for an image; None if it doesn't exist."""
        try:
            document: dict[str, Any] = json.loads(self.run(["image", "inspect", name]))[0]
        except InfraError as exc:
            if "no such image" in str(exc).lower():
                return None
            raise
        return document


DOCKER = Docker()


def label(inspected: Mapping[str, Any], name: str) -> str:
    """Return a label of an inspected container or image, or an empty string."""
    labels = (inspected.get("Config") or {}).get("Labels") or {}
    return str(labels.get(name, ""))


def name_of(container: Mapping[str, Any]) -> str:
    """Return the container's name without Docker's leading slash."""
    return str(container.get("Name", "")).lstrip("/")


def foreign(found: Sequence[Mapping[str, Any]], project: str) -> InfraError | None:
    """Return an error if containers of a project were not created by the harness."""
    names = [name_of(container) for container in found if not label(container, OWNER_LABEL)]
    if not names:
        return None
    return InfraError(
        f"compose project {project} has containers that the harness did not create "
        f"({', '.join(names)}): choose another name with -e stack_project=NAME"
    )


def published(container: Mapping[str, Any]) -> dict[str, list[dict[str, str]]]:
    """Return the host ports of a container, by container port such as ``5001/tcp``."""
    asked = (container.get("HostConfig") or {}).get("PortBindings") or {}
    # For a range ("8000-8010"), NetworkSettings has the port that Docker chose.
    taken = (container.get("NetworkSettings") or {}).get("Ports") or {}
    return {port: taken.get(port) or asked.get(port) or [] for port in (*asked, *taken)}


def url(container: Mapping[str, Any], port: int) -> str | None:
    """Return the URL at which a container's port is published on its host, or None."""
    for binding in published(container).get(f"{port}/tcp", []):
        if binding.get("HostPort"):
            address = binding.get("HostIp")
            open_to_all = address in {None, "", "0.0.0.0", "::"}  # noqa: S104 (read, never bound)
            return f"http://{'127.0.0.1' if open_to_all else address}:{binding['HostPort']}"
    return None


def process(container: Mapping[str, Any], host: str) -> dict[str, Any]:
    """Return a container's entry in the topology: name, host, handle and commands."""
    ident = str(container["Id"])
    return {
        "name": label(container, SERVICE_LABEL),
        "host": host,
        "handle": Handle(kind="container", id=ident, name=name_of(container)),
        "verbs": container_verbs(ident),
    }
