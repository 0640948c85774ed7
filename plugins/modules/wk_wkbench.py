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

from ..module_utils import wk_load, wk_supervisor

Process = wk_supervisor.Process
LEADER, FIRST_WORKER = "wk-load", "wk-sim"


def create_leader(leader: Process, load: dict[str, Any]) -> None:
    """Write the leader's files. Those of wkbench go to the first worker, which is on this host."""
    first = Process(os.path.join(os.path.dirname(leader.directory), FIRST_WORKER))
    os.makedirs(leader.directory, exist_ok=True)
    program, spec = leader.path("wk_load.py"), leader.path("load.json")
    loader: Any = wk_load.__loader__
    wk_supervisor.write(program, loader.get_source(wk_load.__name__))
    place = {"files": first.directory, "wkbench": first.spec()["argv"][:1]}
    wk_supervisor.write(spec, json.dumps(dict(load, **place)))
    process = {"argv": [sys.executable, program, spec], "env": {}, "stop_seconds": 2}
    wk_supervisor.write(leader.path("process.json"), json.dumps(process))


def start(asked: dict[str, Any], check_mode: bool) -> bool:
    """Start what doesn't run yet; return whether there was anything."""
    due = time.monotonic() + asked["delay"]
    top, handles = asked["directory"], asked["handles"]
    wk_supervisor.check_ours(top)
    own = [Process(os.path.join(top, h["name"])) for h in handles]
    workers = [process for process in own if not process.alive()]
    leader = Process(os.path.join(top, LEADER))
    leads = bool(asked["load"]) and not leader.alive()
    if check_mode:
        return bool(workers) or leads
    secrets = {wk_load.TOKEN: asked["control_token"], wk_load.API_TOKEN: asked["api_token"]}
    wk_supervisor.check_programs(workers)
    for worker in workers:
        worker.start(secrets)
    if leads:
        create_leader(leader, asked["load"])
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
    except (wk_supervisor.ProcessError, OSError) as exc:
        module.fail_json(msg=str(exc))
    module.exit_json(changed=changed)


if __name__ == "__main__":
    main()
