# Copyright (c) the WuKongIM triage harness authors
# SPDX-License-Identifier: Apache-2.0
"""Action plugin that requires a healthy baseline before another scenario runs.

A baseline is a recent run of the ``smoke-default`` scenario on the same cluster. If a baseline has
to run first, the plugin returns the request for that run. If the baseline is unhealthy, the plugin
refuses the run that the user asked for.
"""

from __future__ import annotations

import os
from typing import Any

from wktriage.plugin_support.action_base import REQUEST, TriageAction, stack_options
from wktriage.plugin_support.answers import published
from wktriage.plugin_support.exit_codes import HARD_STOP
from wktriage.plugin_support.extra_vars import typed_variables
from wktriage.report.text.terminal_output import LIGHT_CAPACITY
from wktriage.report.text.verdict_text import completed
from wktriage.run import planning, recovery
from wktriage.run.baseline import gate


class ActionModule(TriageAction):
    ARGUMENTS = {
        "request": REQUEST,
        "boot_id": {"type": "str", "default": ""},
        "ran": {"type": "list", "elements": "str", "default": []},
    }

    def act(self, arguments: dict[str, Any], task_vars: dict[str, Any]) -> dict[str, Any]:
        ran, boot_id = arguments["ran"], arguments["boot_id"]
        result: dict[str, Any] = {"changed": False, "run": {}, "refused": False, "msg": ""}
        if self.dry and ran:
            return result
        answer = gate(self.request, boot_id, ran)
        if answer.run_next:
            following = planning.baseline_request(self.request)
            both = planning.expected_time(following, self.request)
            self.say(f"A baseline has to run first. Both runs together take about {both}.")
            return {**result, "run": following.as_dict(), "ran": [*ran, following.bundle_id]}
        if answer.found is None or self.dry:
            return result
        if not answer.refused:
            recovery.refer(self.paths, *answer.found)
            return result
        document = planning.run_document(self.request, purpose="target", boot_id=boot_id)
        recovery.refuse(self.paths, document, answer.found[0], pid=os.getppid())
        if answer.found[1]["category"] == "local_capacity":
            stack = stack_options(typed_variables(self._loader))
            self.say(
                "The host was CPU-saturated during the baseline. This lighter search needs "
                "no baseline:"
            )
            self.say(completed(LIGHT_CAPACITY, stack))
        why = f"The run was not started, because its baseline is not healthy: {self.paths.bundle}"
        result |= published(exit_code=HARD_STOP)
        return {**result, "changed": True, "refused": True, "msg": why}
