#!/usr/bin/python
# Copyright (c) the WuKongIM triage harness authors
# SPDX-License-Identifier: Apache-2.0
"""Start or stop simulators and nodes on their host, given their entries in topology.json."""

from __future__ import annotations

import http.client
import json
import os
import re
import time
import urllib.request
from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ..module_utils import wk_docker, wk_supervisor

CONNECTIONS = re.compile(rb"^wukongim_gateway_connections_active\S* ([0-9.e+]+)$", re.MULTILINE)
POLL_SECONDS = 0.5


def has_connections(url: str) -> bool:
    """Return whether a node's gateway has connections. One that doesn't answer has none."""
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    try:
        with opener.open(url + "/metrics", timeout=5) as answer:
            return any(map(float, CONNECTIONS.findall(answer.read(64 << 20))))
    except (OSError, ValueError, http.client.HTTPException):
        return False


def find(
    members: list[dict[str, Any]], *, running: bool
) -> tuple[list[wk_supervisor.Process], list[str]]:
    """Return the processes and the ids of the containers that run, or of those that don't."""
    handles = [member["handle"] for member in members]
    directories = [os.path.dirname(h["pid_file"]) for h in handles if h["kind"] == "process"]
    ids = [handle["id"] for handle in handles if handle["kind"] == "container"]
    inspected = json.loads(wk_docker.run(["inspect", "--type", "container", *ids])) if ids else []
    return (
        [each for each in map(wk_supervisor.Process, directories) if each.alive() == running],
        [each["Id"] for each in inspected if each["State"]["Running"] == running],
    )


def start(members: list[dict[str, Any]], delay: float, check_mode: bool) -> bool:
    """Start those that don't run, after ``delay`` seconds; return whether there were any."""
    due = time.monotonic() + delay
    # All that is slow comes first, so that they start together.
    processes, containers = find(members, running=False)
    wk_supervisor.check_programs(processes)
    changed = bool(processes or containers)
    if changed and not check_mode:
        time.sleep(max(0.0, due - time.monotonic()))
        for process in processes:
            process.start()
        if containers:
            wk_docker.run(["start", *containers])
    return changed


def stop(members: list[dict[str, Any]], drain: float, check_mode: bool) -> bool:
    """Stop the simulators, and then the nodes; return whether any ran.

    Nodes get ``drain`` seconds, at most, to close the connections of their users.
    """
    nodes = [member for member in members if member.get("api_url")]
    simulators = [member for member in members if member not in nodes]
    changed = False
    for group in (simulators, nodes):
        processes, containers = find(group, running=True)
        changed |= bool(processes or containers)
        if check_mode or not (processes or containers):
            continue
        end = time.monotonic() + drain
        for url in filter(None, (member.get("api_url") for member in group)):
            while time.monotonic() < end and has_connections(url):
                time.sleep(POLL_SECONDS)
        for process in processes:
            process.begin_stop()
        if containers:
            wk_docker.run(["stop", *containers])
        for process in processes:
            process.finish_stop()
    return changed


def main() -> None:
    """Run the module."""
    spec = {
        "state": {"type": "str", "choices": ["started", "stopped"], "required": True},
        "members": {"type": "list", "elements": "dict", "required": True},
        "delay": {"type": "float", "default": 0},
        "drain": {"type": "float", "default": 0},
    }
    module = AnsibleModule(argument_spec=spec, supports_check_mode=True)
    given = module.params
    try:
        if given["state"] == "started":
            changed = start(given["members"], given["delay"], module.check_mode)
        else:
            changed = stop(given["members"], given["drain"], module.check_mode)
    except (wk_docker.DockerError, wk_supervisor.ProcessError, OSError) as exc:
        module.fail_json(msg=str(exc))
    module.exit_json(changed=changed)


if __name__ == "__main__":
    main()
