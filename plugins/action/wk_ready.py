# Copyright (c) the WuKongIM triage harness authors
# SPDX-License-Identifier: Apache-2.0
"""Action plugin that waits for the nodes to become ready and then starts the load simulators.

The plugin normally also waits until the slot leaders stop changing. It stops waiting early if a
node is in a crash loop.
"""

from __future__ import annotations

import time
from typing import Any

from wkcollect.start import FAILED_START
from wktriage.plugin_support.action_base import REQUEST, TriageAction
from wktriage.request.request import from_dict
from wktriage.run import collector, record
from wktriage.run.record import RunPaths

MODULE = "wk_members"
"""This module waits and starts in one call. A second call would take 1 to 2 s on a busy host."""


class ActionModule(TriageAction):
    ARGUMENTS = {
        "request": REQUEST,
        "nodes": {"type": "list", "elements": "dict", "required": True},
        "beside": {"type": "dict"},
        "simulators": {"type": "list", "elements": "dict", "default": []},
        "timeout": {"type": "float", "default": 60},
    }
    _requires_connection = True

    def act(self, arguments: dict[str, Any], task_vars: dict[str, Any]) -> dict[str, Any]:
        members, clusters, failed = [], [], {}
        for stack in filter(None, (arguments, arguments["beside"])):
            request = from_dict(stack["request"])
            file = f"{collector.directory(request, task_vars['inventory_hostname'])}/{FAILED_START}"
            nodes = [{**node, "unless": file} for node in stack["nodes"]]
            members += nodes
            if nodes and not request.start_at_once:
                clusters.append(nodes)
            # The controller relays a failed start to the other hosts through this file.
            failed[file] = RunPaths.from_request(request).failed_start
        # The collector measures the nodes without load first, if that was asked for.
        delay = self.request.idle_seconds and self.request.idle_seconds + 1
        simulators = arguments["simulators"]
        alone = len(task_vars["ansible_play_hosts"]) == 1
        end = time.monotonic() + arguments["timeout"]
        while True:
            left = max(0.0, end - time.monotonic())
            timeout = left if alone else min(left, collector.START_POLL_SECONDS)
            asked = {"state": "ready", "members": members, "timeout": timeout}
            asked |= {"simulators": simulators, "delay": delay, "settle": clusters}
            result = self.call_module(MODULE, asked, task_vars)
            for file in result.get("given_up", ()):
                failed[file].touch()
            waiting = result.get("waiting", ())
            members = [
                node
                for node in members
                if node["api_url"] in waiting and not failed[node["unless"]].exists()
            ]
            if not members or time.monotonic() >= end:
                break
        if why := result.get("unsettled"):
            self.say(f"The load starts on a cluster that may not have settled: {why}.")
        if "settling_seconds" in result:
            for stack in filter(None, (arguments, arguments["beside"])):
                paths = RunPaths.from_request(from_dict(stack["request"]))
                record.note_settling(paths, result["settling_seconds"], why)
        gave_up = self.paths.failed_start.exists()
        # Start the simulators even if nodes are not ready, because their errors are evidence.
        if waiting and simulators and (arguments["beside"] or not gave_up):
            asked = {"state": "started", "members": simulators, "delay": delay}
            result |= self.call_module(MODULE, asked, task_vars)
        return {**result, "gave_up": gave_up}
