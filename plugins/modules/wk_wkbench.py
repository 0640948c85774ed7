#!/usr/bin/python
# Copyright (c) the WuKongIM triage harness authors
# SPDX-License-Identifier: Apache-2.0
"""Start the wkbench workers, which generate the load, on one host.

On the first host that generates load, this module also starts wkload, which controls all workers.
"""

from __future__ import annotations

import base64
import json
import os
import sys
import time
from typing import Any
from urllib.parse import urlsplit

from ansible.module_utils.basic import AnsibleModule

from ..module_utils import wk_docker, wk_supervisor

Process = wk_supervisor.Process
LEADER, FIRST_WORKER = "wk-load", "wk-sim"
TOKEN, API_TOKEN = "WK_BENCH_WORKER_TOKEN", "WK_BENCH_API_TOKEN"


def create(process: Process, argv: list[str]) -> None:
    """Write the process.json file that tells the supervisor to run the command ``argv``."""
    os.makedirs(process.directory, exist_ok=True)
    # The docker command must find the same engine as we do.
    env = {name: value for name, value in os.environ.items() if name.startswith("DOCKER_")}
    spec = {"argv": argv, "env": env, "stop_seconds": 2, "sha256": None}
    wk_supervisor.write(process.path("process.json"), json.dumps(spec))


def in_container(container: str, generator: list[str]) -> list[str]:
    """Return a ``docker exec`` command that runs the load generator in a container.

    The command forwards the environment variables that hold the worker token and the API token.
    """
    return ["docker", "exec", "--env", TOKEN, "--env", API_TOKEN, container, *generator]


def create_worker(worker: Process, container: str, generator: list[str], url: str) -> None:
    """Start a container and configure ``worker`` to run a wkbench worker inside it.

    The worker is not started yet. It will listen on the port given in ``url``.
    """
    wk_docker.run(["start", container])
    wk_supervisor.install(os.path.dirname(worker.directory))
    listen = "0.0.0.0:%s" % urlsplit(url).port
    create(worker, [*in_container(container, generator), "worker", "--listen", listen])


def create_leader(leader: Process, asked: dict[str, Any], container: str | None) -> None:
    """Install wkload, the program that controls the wkbench workers, without starting it.

    The program and its configuration are written to the directory of ``leader``. ``asked`` contains
    the module's arguments. If ``container`` is given, wkload will run wkbench in that container.
    """
    first = Process(os.path.join(os.path.dirname(leader.directory), FIRST_WORKER))
    generator = asked["generator"]
    if container:
        command = in_container(container, generator)
    else:
        command = [first.spec()["argv"][0], *generator[1:]]
    place = {
        "files": first.directory,
        "files_mounted_at": container and asked["mounted_at"],
        "wkbench": command,
    }
    program, spec = leader.path("wkload.pyz"), leader.path("load.json")
    create(leader, [sys.executable, program, spec])
    with open(program, "wb") as out:
        out.write(base64.b64decode(asked["program"]))
    wk_supervisor.write(spec, json.dumps(dict(asked["load"], **place)))


def start(asked: dict[str, Any], check_mode: bool) -> bool:
    """Start this host's wkbench workers, and also start wkload if ``asked["load"]`` is set.

    Running processes are left alone. Returns whether any process needed to be started.
    """
    due = time.monotonic() + asked["delay"]
    top, handles = asked["directory"], asked["handles"]
    wk_supervisor.check_ours(top)
    # A Compose stack has one worker.
    container = next((h["id"] for h in handles if h["kind"] == "container"), None)
    names = [FIRST_WORKER] if container else [handle["name"] for handle in handles]
    own = [Process(os.path.join(top, name)) for name in names]
    workers = [process for process in own if not process.alive()]
    leader = Process(os.path.join(top, LEADER))
    leads = bool(asked["load"]) and not leader.alive()
    if check_mode:
        return bool(workers) or leads
    secrets = {TOKEN: asked["control_token"], API_TOKEN: asked["api_token"]}
    if container and workers:
        (worker_file,) = (part["workers"] for part in asked["load"]["parts"])
        create_worker(workers[0], container, asked["generator"], worker_file["workers"][0]["addr"])
    wk_supervisor.check_programs(workers)
    for worker in workers:
        worker.start(secrets)
    if leads:
        create_leader(leader, asked, container)
        time.sleep(max(0.0, due - time.monotonic()))
        leader.start(secrets)
    return bool(workers) or leads


SPEC: dict[str, Any] = {
    "argument_spec": {
        "directory": {"type": "path", "required": True},
        "handles": {"type": "list", "elements": "dict", "required": True},
        "generator": {"type": "list", "elements": "str", "required": True},
        "load": {"type": "dict", "default": {}},
        "mounted_at": {"type": "str", "default": ""},
        "program": {"type": "str", "default": ""},
        "control_token": {"type": "str", "required": True, "no_log": True},
        "api_token": {"type": "str", "default": "", "no_log": True},
        "delay": {"type": "float", "default": 0},
    }
}


def run(asked: dict[str, Any], check_mode: bool) -> dict[str, Any]:
    """Start the load generator on this host and return the task result."""
    try:
        return {"changed": start(asked, check_mode)}
    except (wk_docker.DockerError, wk_supervisor.ProcessError, OSError) as exc:
        return {"failed": True, "msg": str(exc)}


def main() -> None:
    """Run the module."""
    module = AnsibleModule(**SPEC, supports_check_mode=True)
    module.exit_json(**run(module.params, module.check_mode))


if __name__ == "__main__":
    main()
