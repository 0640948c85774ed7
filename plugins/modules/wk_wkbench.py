#!/usr/bin/python
# Copyright (c) the WuKongIM triage harness authors
# SPDX-License-Identifier: Apache-2.0
"""Start the workers of wkbench on one host, and on the first load host the program that leads."""

from __future__ import annotations

import json
import os
import sys
import time
from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ..module_utils import wk_docker, wk_load, wk_supervisor

Process = wk_supervisor.Process
LEADER, FIRST_WORKER = "wk-load", "wk-sim"
#: Where the first worker's directory is in its container.
MOUNTED_AT = "/etc/wkbench"


def create(process: Process, argv: list[str]) -> None:
    """Write the files of a process."""
    os.makedirs(process.directory, exist_ok=True)
    # The docker command must find the same engine as we do.
    env = {name: value for name, value in os.environ.items() if name.startswith("DOCKER_")}
    spec = {"argv": argv, "env": env, "stop_seconds": 2, "sha256": None}
    wk_supervisor.write(process.path("process.json"), json.dumps(spec))


def source_of(module: Any) -> str:
    """Return the code of one of our module_utils."""
    return str(module.__loader__.get_source(module.__name__))


def wkbench_in(container: str) -> list[str]:
    """Return the command that runs wkbench in a container, with our tokens."""
    passed = ["--env", wk_load.TOKEN, "--env", wk_load.API_TOKEN]
    return ["docker", "exec", *passed, container, "wkbench"]


def create_worker(worker: Process, container: str, listen: str) -> None:
    """Start an idle container, and write the files of a process that runs a worker in it."""
    wk_docker.run(["start", container])
    program = os.path.join(os.path.dirname(worker.directory), wk_supervisor.PROGRAM)
    wk_supervisor.write(program, source_of(wk_supervisor))
    create(worker, [*wkbench_in(container), "worker", "--listen", listen])


def create_leader(leader: Process, load: dict[str, Any], container: str | None) -> None:
    """Write the leader's files. Those of wkbench go to the first worker, which is on this host."""
    first = Process(os.path.join(os.path.dirname(leader.directory), FIRST_WORKER))
    place = {
        "files": first.directory,
        "files_mounted_at": container and MOUNTED_AT,
        "wkbench": wkbench_in(container) if container else first.spec()["argv"][:1],
    }
    program, spec = leader.path("wk_load.py"), leader.path("load.json")
    create(leader, [sys.executable, program, spec])
    wk_supervisor.write(program, source_of(wk_load))
    wk_supervisor.write(spec, json.dumps(dict(load, **place)))


def start(asked: dict[str, Any], check_mode: bool) -> bool:
    """Start what doesn't run yet; return whether there was anything."""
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
    secrets = {wk_load.TOKEN: asked["control_token"], wk_load.API_TOKEN: asked["api_token"]}
    if container and workers:
        create_worker(workers[0], container, asked["load"]["listen_in_container"])
    wk_supervisor.check_programs(workers)
    for worker in workers:
        worker.start(secrets)
    if leads:
        create_leader(leader, asked["load"], container)
        time.sleep(max(0.0, due - time.monotonic()))
        leader.start(secrets)
    return bool(workers) or leads


def main() -> None:
    """Run the module."""
    spec = {
        "directory": {"type": "path", "required": True},
        "handles": {"type": "list", "elements": "dict", "required": True},
        "load": {"type": "dict", "default": {}},
        "control_token": {"type": "str", "required": True, "no_log": True},
        "api_token": {"type": "str", "default": "", "no_log": True},
        "delay": {"type": "float", "default": 0},
    }
    module = AnsibleModule(argument_spec=spec, supports_check_mode=True)
    try:
        changed = start(module.params, module.check_mode)
    except (wk_docker.DockerError, wk_supervisor.ProcessError, OSError) as exc:
        module.fail_json(msg=str(exc))
    module.exit_json(changed=changed)


if __name__ == "__main__":
    main()
