# Copyright (c) the WuKongIM triage harness authors
# SPDX-License-Identifier: Apache-2.0
"""Waits until the nodes are ready, or one on any host keeps exiting."""

from __future__ import annotations

import time
from typing import Any

from wkcollect.start import FAILED_START
from wktriage.plugin_support.action_base import REQUEST, TriageAction
from wktriage.run import collector

MODULE = "wukongim.triage.wk_members"
"""It also starts the load. Ansible takes half a second to pack a module when it is first used."""


class ActionModule(TriageAction):
    ARGUMENTS = {
        "request": REQUEST,
        "nodes": {"type": "list", "elements": "dict", "required": True},
        "timeout": {"type": "float", "default": 60},
    }
    _requires_connection = True

    def act(self, arguments: dict[str, Any], task_vars: dict[str, Any]) -> dict[str, Any]:
        directory = collector.directory(self.request, task_vars["inventory_hostname"])
        asked = {
            "state": "ready",
            "members": arguments["nodes"],
            "unless": f"{directory}/{FAILED_START}",
        }
        alone = len(task_vars["ansible_play_hosts"]) == 1
        end = time.monotonic() + arguments["timeout"]
        while True:
            left = max(0.0, end - time.monotonic())
            # Only the controller hears what happens on other hosts.
            asked["timeout"] = left if alone else min(left, collector.START_POLL_SECONDS)
            result: dict[str, Any] = self._execute_module(MODULE, asked, task_vars=task_vars)
            if result.get("gave_up"):
                self.paths.failed_start.touch()
            gave_up = self.paths.failed_start.exists()
            if gave_up or self.dry or not result.get("waiting") or time.monotonic() >= end:
                return {**result, "gave_up": gave_up}
