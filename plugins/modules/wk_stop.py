#!/usr/bin/python
# Copyright (c) the WuKongIM triage harness authors
# SPDX-License-Identifier: Apache-2.0
"""Stop nodes or simulators on their host, given their entries in topology.json."""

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


def stop(members: list[dict[str, Any]], drain: float, check_mode: bool) -> bool:
    """Stop those that run, all at once; return whether there were any."""
    handles = [member["handle"] for member in members]
    directories = [os.path.dirname(h["pid_file"]) for h in handles if h["kind"] == "process"]
    processes = [each for each in map(wk_supervisor.Process, directories) if each.alive()]
    ids = [handle["id"] for handle in handles if handle["kind"] == "container"]
    inspected = json.loads(wk_docker.run(["inspect", "--type", "container", *ids])) if ids else []
    containers = [each["Id"] for each in inspected if each["State"]["Running"]]
    changed = bool(processes or containers)
    if changed and not check_mode:
        end = time.monotonic() + drain
        for url in filter(None, (member.get("api_url") for member in members)):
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
        "members": {"type": "list", "elements": "dict", "required": True},
        "drain": {"type": "float", "default": 0},
    }
    module = AnsibleModule(argument_spec=spec, supports_check_mode=True)
    try:
        changed = stop(module.params["members"], module.params["drain"], module.check_mode)
    except (wk_docker.DockerError, wk_supervisor.ProcessError, OSError) as exc:
        module.fail_json(msg=str(exc))
    module.exit_json(changed=changed)


if __name__ == "__main__":
    main()
