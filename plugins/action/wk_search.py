# Copyright (c) the WuKongIM triage harness authors
# SPDX-License-Identifier: Apache-2.0
"""Action plugin that advances a search, such as ``bisect``, by one step.

The plugin records the runs that have just finished. It then returns either the next runs to perform
or the final result of the search.
"""

from __future__ import annotations

from typing import Any

from wktriage.plugin_support import search_steps
from wktriage.plugin_support.step_action import StepAction
from wktriage.run.bench import Bench


class ActionModule(StepAction):
    ARGUMENTS = {
        "name": {"type": "str", "required": True},
        "last": {"type": "dict", "default": {}},
    }

    def step(
        self, arguments: dict[str, Any], extra_vars: dict[str, Any], bench: Bench
    ) -> dict[str, Any]:
        return search_steps.take(
            arguments["name"], extra_vars, bench, arguments["last"], dry=self.dry
        )
