# Copyright (c) the WuKongIM triage harness authors
# SPDX-License-Identifier: Apache-2.0
"""Returns the next run of an experiment or search."""

from __future__ import annotations

from typing import Any

from wktriage.core.paths import work_dir
from wktriage.experiment.bench import Bench
from wktriage.plugin_support import experiment_steps
from wktriage.plugin_support.action_base import TriageAction, known_variables
from wktriage.plugin_support.extra_vars import typed_variables
from wktriage.plugin_support.result_file import update_result


class ActionModule(TriageAction):
    ARGUMENTS = {
        "program": {"type": "str", "required": True, "choices": experiment_steps.PROGRAMS},
        "last": {"type": "dict", "default": {}},
    }

    def act(self, arguments: dict[str, Any], task_vars: dict[str, Any]) -> dict[str, Any]:
        typed = typed_variables(self._loader)
        # Extra vars are not templated, since the name of a bundle may look like a template.
        extra_vars = {**known_variables(self._templar, task_vars, typed), **typed}
        bench = Bench(root=work_dir(), say=self.say, **self.site(task_vars))
        result = experiment_steps.take(
            arguments["program"], extra_vars, bench, arguments["last"], dry=self.dry
        )
        for line in result.pop("say", ()):
            self.say(line)
        update_result(**result.pop("ending", {}))
        return result
