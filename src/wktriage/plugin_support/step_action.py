"""Base class for action plugins that decide which runs a playbook starts next."""

from __future__ import annotations

from abc import abstractmethod
from typing import Any

from wktriage.core.paths import work_dir
from wktriage.plugin_support.action_base import TriageAction, known_variables, stack_options
from wktriage.plugin_support.answers import published
from wktriage.plugin_support.extra_vars import typed_variables
from wktriage.run.bench import Bench


class StepAction(TriageAction):
    """Base class for action plugins that a playbook calls repeatedly to choose its next run.

    Subclasses must implement :meth:`step`.
    """

    def act(self, arguments: dict[str, Any], task_vars: dict[str, Any]) -> dict[str, Any]:
        """Call :meth:`step`, print its messages, and return the Ansible task result.

        After the last step, the exit code and the answer are also published as Ansible stats.
        """
        typed = typed_variables(self._loader)
        # Extra vars are not templated, since the name of a bundle may look like a template.
        extra_vars = {**known_variables(self._templar, task_vars, typed), **typed}
        bench = Bench(root=work_dir(), say=self.say, **self.site(task_vars))
        extra_vars = self.with_saved_settings(
            extra_vars, bench.driver, announce=not arguments["last"]
        )
        self.claim_runs_dir(extra_vars)
        result = self.step(arguments, extra_vars, bench)
        for line in result.pop("say", ()):
            self.say(line)
        ending = result.pop("ending", {"exit_code": 0} if self.dry else {})
        return result | published(**ending) | {"stack_options": stack_options(typed)}

    @abstractmethod
    def step(
        self, arguments: dict[str, Any], extra_vars: dict[str, Any], bench: Bench
    ) -> dict[str, Any]:
        """Decide what to run next, and return the decision as an Ansible task result.

        The result can contain two special keys. ``say`` lists messages to print. ``ending`` holds
        the values to publish after the last step, such as the exit code.
        """
