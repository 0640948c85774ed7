#!/usr/bin/python
# Copyright (c) the WuKongIM triage harness authors
# SPDX-License-Identifier: Apache-2.0
"""Start simulators on their host, given their handles from topology.json."""

from __future__ import annotations

import json
import os
import time
from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ..module_utils import wk_docker, wk_supervisor


def start(handles: list[dict[str, Any]], delay: float, check_mode: bool) -> bool:
    """Start those that don't run, after ``delay`` seconds; return whether there were any."""
    due = time.monotonic() + delay
    # All that is slow comes first, so that they start together.
    directories = [os.path.dirname(h["pid_file"]) for h in handles if h["kind"] == "process"]
    processes = [each for each in map(wk_supervisor.Process, directories) if not each.alive()]
    wk_supervisor.check_programs(processes)
    ids = [handle["id"] for handle in handles if handle["kind"] == "container"]
    inspected = json.loads(wk_docker.run(["inspect", "--type", "container", *ids])) if ids else []
    containers = [each["Id"] for each in inspected if not each["State"]["Running"]]
    changed = bool(processes or containers)
    if changed and not check_mode:
        time.sleep(max(0.0, due - time.monotonic()))
        for process in processes:
            process.start()
        if containers:
            wk_docker.run(["start", *containers])
    return changed


def main() -> None:
    """Run the module."""
    spec = {
        "handles": {"type": "list", "elements": "dict", "required": True},
        "delay": {"type": "float", "default": 0},
    }
    module = AnsibleModule(argument_spec=spec, supports_check_mode=True)
    try:
        changed = start(module.params["handles"], module.params["delay"], module.check_mode)
    except (wk_docker.DockerError, wk_supervisor.ProcessError, OSError) as exc:
        module.fail_json(msg=str(exc))
    module.exit_json(changed=changed)


if __name__ == "__main__":
    main()
