# Copyright (c) the WuKongIM triage harness authors
# SPDX-License-Identifier: Apache-2.0
"""Checks the requirements of a run before anything starts."""

from __future__ import annotations

from typing import Any

from wktriage.plugin_support.action_base import REQUEST, TriageAction, stack_options
from wktriage.plugin_support.extra_vars import typed_variables
from wktriage.request.request import plain
from wktriage.run import preflight
from wktriage.stack import drivers


class ActionModule(TriageAction):
    ARGUMENTS = {
        "request": REQUEST,
        "answers": {"type": "dict", "required": True},
        "only_check": {"type": "bool", "default": False},
    }

    def act(self, arguments: dict[str, Any], task_vars: dict[str, Any]) -> dict[str, Any]:
        answers = plain(arguments["answers"])
        findings = preflight.run(self.request, answers, drivers.named(self.request.driver))
        probes = {host: answer["probe"] for host, answer in answers.items() if "probe" in answer}
        for warning in findings.warnings:
            self._display.warning(warning)
        typed = typed_variables(self._loader)
        # Save the settings only for the first run of a search.
        if "preflight_result" not in task_vars:
            self.remember(typed, only_check=arguments["only_check"])
        return {
            "changed": False,
            "stack_options": stack_options(typed),
            "boot_id": preflight.boot_id({h: p.get("boot_id") for h, p in probes.items()}),
            "round_seconds": preflight.round_seconds(probes.values()),
        }
