# Copyright (c) the WuKongIM triage harness authors
# SPDX-License-Identifier: Apache-2.0
"""Default action plugin for the modules of this collection.

meta/runtime.yml assigns this plugin to modules that do not need their own action plugin.
"""

from __future__ import annotations

from typing import Any

from wktriage.plugin_support.action_base import HostAction, enter_task


class ActionModule(HostAction):
    def run(self, tmp: Any = None, task_vars: Any = None) -> dict[str, Any]:
        enter_task()
        super().run(tmp, task_vars)
        return self.call_module(self._task.action.rpartition(".")[2], self._task.args, task_vars)
