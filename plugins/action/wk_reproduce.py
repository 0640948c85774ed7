# Copyright (c) the WuKongIM triage harness authors
# SPDX-License-Identifier: Apache-2.0
"""Returns the request that repeats the run of a bundle; after that run, compares both."""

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
