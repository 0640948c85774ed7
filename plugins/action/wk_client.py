# Copyright (c) the WuKongIM triage harness authors
# SPDX-License-Identifier: Apache-2.0
"""Action plugin that starts and stops the verifying client on the Ansible controller.

The verifying client records every message that it sends and receives, so that lost or duplicate
messages can be detected after the run.
"""

from __future__ import annotations

import json
import os
from typing import Any

from wktriage.client.control import ClientProcess, ClientSpec
from wktriage.core import topology
from wktriage.plugin_support.action_base import REQUEST, TriageAction


class ActionModule(TriageAction):
    ARGUMENTS = {
        "request": REQUEST,
        "state": {"type": "str", "required": True, "choices": ["routed", "started", "finished"]},
        "ssh": {"type": "dict", "default": {}},
        "gateways": {"type": "dict", "default": {}},
    }
    _requires_connection = True

    def act(self, arguments: dict[str, Any], task_vars: dict[str, Any]) -> dict[str, Any]:
        if arguments["state"] == "routed":
            return {"changed": False, "ssh": self._ssh_command()}
        options, client = self.request.verification, ClientProcess(self.paths.work)
        if not options or self.dry:
            return {"changed": bool(options), "sending": bool(options)}
        if arguments["state"] == "finished":
            if running := client.is_running():
                client.finish(options.recovery_limit)
            return {"changed": running}
        stack = topology.load(self.paths.topology_file)
        # A replay serves the recorded history.
        needed = not (stack.replay_of or client.spec.exists() or self.paths.failed_start.exists())
        if needed:
            # Ansible passes its own subclasses of str.
            ssh, gateways = json.loads(json.dumps([arguments["ssh"], arguments["gateways"]]))
            client.start(ClientSpec(stack.nodes, os.getppid(), ssh, gateways))
            if not client.is_running():
                self.say(f"The verifying client could not start: {client.problem()}.")
        return {"changed": needed, "sending": client.is_running() and client.sending.exists()}

    def _ssh_command(self) -> list[str]:
        """Return the command with which Ansible logs in to this host; empty without SSH."""
        connection = self._connection
        if connection.transport != "ssh":
            return []
        program, connection.host = map(connection.get_option, ("ssh_executable", "host"))
        # Ansible has no public way to get these options. They include its control socket, so a
        # tunnel shares the open connection and needs neither a password nor sshpass.
        words = list(map(os.fsdecode, connection._build_command(program, "ssh", connection.host)))
        return words[words.index(program) :]
