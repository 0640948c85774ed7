# Copyright (c) the WuKongIM triage harness authors
# SPDX-License-Identifier: Apache-2.0
"""Action plugin that repeats an earlier run and compares the results.

The first call returns the request for the new run. The playbook performs that run and calls the
plugin again, which then compares the new run with the original.
"""

from __future__ import annotations

from typing import Any

from wktriage.plugin_support.step_action import StepAction
from wktriage.run import reproduce
from wktriage.run.bench import Bench


class ActionModule(StepAction):
    ARGUMENTS = {"last": {"type": "dict", "default": {}}}

    def step(
        self, arguments: dict[str, Any], extra_vars: dict[str, Any], bench: Bench
    ) -> dict[str, Any]:
        return reproduce.step(extra_vars, bench, arguments["last"], dry=self.dry)
