#!/usr/bin/python
# Copyright (c) the WuKongIM triage harness authors
# SPDX-License-Identifier: Apache-2.0
"""Build, create and remove the stack's containers on their host."""

from __future__ import annotations

import json
import os
import re
from datetime import datetime
from functools import partial
from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ..module_utils import wk_data_root, wk_docker, wk_programs, wk_supervisor

SOURCE_LABEL = "org.wktriage.source"
BUILD_SECONDS = 1800


def compose(params: dict[str, Any], *args: str) -> list[str]:
    """Build the argument list for a ``docker compose`` command on the cluster's project.

    The list starts with ``compose`` and ends with ``args``.
    """
    files = [word for file in params["files"] for word in ("--file", file)]
    return ["compose", "--project-name", params["project"], *files, "--profile", "dev-sim", *args]


def is_current(image: dict[str, Any], source: str, changed_at: float) -> bool:
    """Return whether a Docker image is known to be up to date with the source checkout.

    An image that wktriage built has a label that identifies its source code. This label must equal
    ``source``. An image without the label must be newer than ``changed_at``, which is the Unix time
    of the last change to the code.
    """
    built_from = wk_docker.label(image, SOURCE_LABEL)
    if built_from:
        return built_from == source
    if not changed_at or not image.get("Created"):
        return False
    created = re.sub(r"\.\d+", "", image["Created"])  # strptime cannot parse nanoseconds.
    return datetime.strptime(created, "%Y-%m-%dT%H:%M:%S%z").timestamp() >= changed_at


def built(params: dict[str, Any], check_mode: bool) -> dict[str, Any]:
    """Build the Docker image if necessary, and return a task result with the image ID.

    ``params["build"]`` is ``always``, ``never`` or ``auto``. With ``auto``, the image is built only
    if it is missing or outdated.
    """
    image, source = wk_docker.image(params["image"]), params["source"]
    outdated = image is None or not is_current(image, source, params["source_changed_at"])
    changed = params["build"] == "always" or (params["build"] == "auto" and outdated)
    if check_mode:
        return {"changed": changed}
    if changed:
        service = params["services"][0]
        labelled = json.dumps(
            {"services": {service: {"build": {"labels": {SOURCE_LABEL: source}}}}}
        )
        command = compose(params, "--file", "-", "build", service)
        wk_docker.run(command, timeout=BUILD_SECONDS, stdin=labelled)
        image = wk_docker.image(params["image"])
    if image is None:
        raise wk_docker.DockerError("image %s is not present: build or load it" % params["image"])
    report = {"image_id": image["Id"], "image_built": changed, "image_was_outdated": outdated}
    return {"changed": changed, "report": report}


def absent(params: dict[str, Any], check_mode: bool) -> dict[str, Any]:
    """Remove the containers and the stack's directory."""
    project, directory = params["project"], params["directory"]
    if check_mode:
        return {"changed": bool(wk_docker.own_containers(project)) or os.path.lexists(directory)}
    return {"changed": any([wk_docker.down(project), wk_supervisor.remove(directory)])}


def empty(params: dict[str, Any], check_mode: bool) -> dict[str, Any]:
    """Remove the previous cluster, if any, and create a fresh working directory."""
    absent(params, check_mode)
    if not check_mode:
        wk_supervisor.make_directory(params["directory"])
    return {"changed": True}


def created(params: dict[str, Any], check_mode: bool) -> dict[str, Any]:
    """Create the data directories and the containers, but do not start the containers.

    The returned task result describes the containers, their binaries and the Compose configuration.
    """
    if not check_mode:  # in which an earlier stack of our own is still there
        wk_docker.check_unmounted(params["data"]["root"])
    as_root = partial(wk_docker.remove_as_root, params["image"])
    data = wk_data_root.provide(check_mode, as_root=as_root, **params["data"])
    if check_mode:
        return {"changed": True, **data}
    up = compose(params, "up", "--no-start", "--no-build", "--pull", "never", *params["services"])
    wk_docker.run(up, env=params["env"])
    containers = containers_of(params["project"], params["services"])
    known, query = dict(params["known_programs"]), params["query"]
    config = wk_docker.run(compose(params, "config", *params["services"]), env=params["env"])
    report = {
        **data["report"],
        "containers": [wk_docker.summary(each) for each in containers],
        "entrypoints": {
            each["Path"]: wk_programs.in_container(each, each["Path"], query, known)
            for each in containers
            if os.path.basename(each["Path"]) in query["programs"]
        },
        "known_programs": known,
        "compose_config": config,
    }
    return {"changed": True, "diff": data["diff"], "report": report}


def containers_of(project: str, services: list[str]) -> list[dict[str, Any]]:
    """Return the ``docker inspect`` output for each of the given Compose services.

    Raises DockerError if a service has no container.
    """
    found = wk_docker.services(project)
    missing = [name for name in services if name not in found]
    if missing:
        raise wk_docker.DockerError(
            "project %s has no container for %s: was it removed by something else?"
            % (project, ", ".join(missing))
        )
    return [found[name] for name in services]


STATES = {state.__name__: state for state in (built, empty, created, absent)}
SPEC: dict[str, Any] = {
    "argument_spec": {
        "state": {"type": "str", "required": True, "choices": list(STATES)},
        "project": {"type": "str", "required": True},
        "directory": {"type": "path"},
        "files": {"type": "list", "elements": "str"},
        "services": {"type": "list", "elements": "str"},
        "image": {"type": "str"},
        "build": {"type": "str", "choices": ["auto", "always", "never"], "default": "never"},
        "source": {"type": "str", "default": ""},
        "source_changed_at": {"type": "float", "default": 0},
        "data": {"type": "dict"},
        "env": {"type": "dict", "default": {}},
        "query": {"type": "dict"},
        "known_programs": {"type": "dict", "default": {}},
    },
    "required_if": [
        ("state", "built", ["image", "files", "services"]),
        ("state", "empty", ["directory"]),
        ("state", "created", ["files", "services", "image", "data", "query"]),
        ("state", "absent", ["directory"]),
    ],
}


def run(params: dict[str, Any], check_mode: bool) -> dict[str, Any]:
    """Bring the Compose project into the requested ``state`` and return the task result."""
    try:
        return {"report": {}, **STATES[params["state"]](params, check_mode)}
    except (
        wk_docker.DockerError,
        wk_supervisor.ProcessError,
        wk_data_root.DataRootError,
        OSError,
    ) as exc:
        return {"failed": True, "msg": str(exc)}


def main() -> None:
    """Run the module."""
    module = AnsibleModule(**SPEC, supports_check_mode=True)
    module.exit_json(**run(module.params, module.check_mode))


if __name__ == "__main__":
    main()
