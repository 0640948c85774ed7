# Copyright (c) the WuKongIM triage harness authors
# SPDX-License-Identifier: Apache-2.0
"""Action plugin that sends the wkload program to a host and runs the ``wk_wkbench`` module.

wkload controls WuKongIM's load generator, wkbench, during a run.
"""

from __future__ import annotations

import base64
from typing import Any

from wktriage.core import versions, zipapps
from wktriage.plugin_support.action_base import TriageAction


class ActionModule(TriageAction):
    _requires_connection = True

    def act(self, arguments: dict[str, Any], task_vars: dict[str, Any]) -> dict[str, Any]:
        asked = {**self._task.args, "program": base64.b64encode(zipapps.content("wkload")).decode()}
        asked["mounted_at"] = versions.SIM_CONFIG_TARGET
        return self.call_module("wk_wkbench", asked, task_vars)
