# Copyright (c) the WuKongIM triage harness authors
# SPDX-License-Identifier: Apache-2.0
"""Action plugin that injects a fault, such as a crash, into the nodes on one host.

The plugin then undoes the fault, for example by starting the crashed node again. Only the ``kill``
fault is permanent.
"""

from __future__ import annotations

import shlex
import time
from collections.abc import Sequence
from typing import Any

from ansible.errors import AnsibleConnectionFailure

from wktriage.client.control import ClientProcess
from wktriage.core import topology
from wktriage.core.errors import InfraError
from wktriage.plugin_support import progress
from wktriage.plugin_support.action_base import REQUEST, TriageAction
from wktriage.request.verification import READY_SECONDS
from wktriage.run import record
from wktriage.run.collector import last_line
from wktriage.stack import faults


class ActionModule(TriageAction):
    ARGUMENTS = {
        "request": REQUEST,
        "state": {"type": "str", "required": True, "choices": ["injected", "over"]},
    }
    _requires_connection = True

    def act(self, arguments: dict[str, Any], task_vars: dict[str, Any]) -> dict[str, Any]:
        options, client = self.request.verification, ClientProcess(self.paths.work)
        if not options or not options.fault or client.fault_over.exists():
            return {"changed": False}
        if self.dry:
            return {"changed": True}
        nodes = {node.id: node for node in topology.load(self.paths.topology_file).nodes}
        _, heal = faults.VERBS[options.fault]
        if arguments["state"] == "over":
            if heal:
                # A node that is back takes over its slots again, which can cause a second outage
                # half a minute later. The run must not end in the calm before that.
                cluster = [node.as_dict() for node in nodes.values()]
                settled = {"state": "ready", "members": [], "settle": [cluster]}
                if why := self.call_module("wk_members", settled, task_vars).get("unsettled"):
                    record.note(self.paths, unsettled_after_fault=why)
            client.fault_over.touch()
            return {"changed": True}
        targets = (nodes[number] for number in options.targets(nodes))
        here = [node for node in targets if node.host == task_vars["inventory_hostname"]]
        batches = [[node] for node in here] if options.fault == "rolling-restart" else [here]
        host = faults.Host(self._run)
        for batch in filter(None, batches):
            time.sleep(options.fault_at)
            for step in host.inject(options.fault, batch, options.fault_seconds or 0):
                client.add_fault_event(step)
                self.say(progress.fault_step(options.fault, step))
            if step.effective and heal == "start":
                members = [node.as_dict() for node in batch]
                ready = {"state": "ready", "members": members, "timeout": READY_SECONDS}
                if self.call_module("wk_members", ready, task_vars).get("waiting"):
                    self.say(f"A restarted node did not become ready within {READY_SECONDS} s.")
        return {"changed": bool(here)}

    def _run(self, command: Sequence[str]) -> str:
        try:
            done = self._low_level_execute_command(shlex.join(command))
        except AnsibleConnectionFailure as error:
            raise InfraError(f"the host cannot be reached: {error}") from None
        if done["rc"]:
            raise InfraError(" ".join(f"{done['stdout']} {done['stderr']}".split()))
        return last_line(done["stdout"])
