# Copyright (c) the WuKongIM triage harness authors
# SPDX-License-Identifier: Apache-2.0
"""Runs our modules that have no action plugin of their own; see meta/runtime.yml."""

from __future__ import annotations

from typing import Any

from ansible.plugins.action.normal import ActionModule as NormalAction

from wktriage.plugin_support.action_base import enter_task


class ActionModule(NormalAction):
    def run(self, tmp: Any = None, task_vars: Any = None) -> Any:
        enter_task()
        return super().run(tmp, task_vars)
