# Copyright (c) the WuKongIM triage harness authors
# SPDX-License-Identifier: Apache-2.0
"""Action plugin that runs the ``wk_host_probe`` module and measures the host's clock offset."""

from __future__ import annotations

import time
from typing import Any

from wktriage.plugin_support.action_base import TriageAction


class ActionModule(TriageAction):
    _requires_connection = True

    def act(self, arguments: dict[str, Any], task_vars: dict[str, Any]) -> dict[str, Any]:
        before = time.time()
        result = self.call_module("wk_host_probe", self._task.args, task_vars)
        after = time.time()
        probe = result.get("probe")
        if isinstance(probe, dict):
            # The host read its clock at some time in between, so half of that is uncertain.
            probe["clock_offset_s"] = float(probe["epoch"]) - (before + after) / 2
            probe["clock_uncertainty_s"] = (after - before) / 2
            probe["asked_at"], probe["answered_at"] = before, after
        return result
