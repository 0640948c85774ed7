# Copyright (c) the WuKongIM triage harness authors
# SPDX-License-Identifier: Apache-2.0
"""Action plugin that validates the user's options and returns them as a request.

All later tasks of the playbook read their settings from this request.
"""

from __future__ import annotations

from pathlib import Path
from typing import Any

from wktriage.core.errors import UsageError
from wktriage.core.paths import note_runs_dir, work_dir
from wktriage.diagnosis.project_data import check_project_data
from wktriage.plugin_support import saved_settings
from wktriage.plugin_support.action_base import TriageAction, known_variables, stack_options
from wktriage.plugin_support.answers import published
from wktriage.plugin_support.extra_vars import typed_variables
from wktriage.request.request import RequestBuilder, check_names
from wktriage.run import baseline
from wktriage.run.record import RunPaths
from wktriage.stack import builds, drivers
from wktriage.stack.driver import Driver


class ActionModule(TriageAction):
    ARGUMENTS = {
        "extra_vars": {"type": "dict", "default": {}},
        "purpose": {"type": "str", "default": "target"},
        "needs_stack": {"type": "bool", "default": True},
        "only_check": {"type": "bool", "default": False},
        "attached": {"type": "bool", "default": False},
    }

    def act(self, arguments: dict[str, Any], task_vars: dict[str, Any]) -> dict[str, Any]:
        check_project_data()
        typed, values = typed_variables(self._loader), arguments["extra_vars"]
        site = self.site(task_vars)
        if not values:
            values = self._asked(typed, task_vars, site["driver"])
        self.claim_runs_dir(values)
        driver = drivers.named(site["driver"])
        if arguments["attached"] and not driver.attached:
            raise UsageError(
                "This command needs a running cluster. Add --attach with its Compose project "
                "(see docker compose ls), or with the API URLs of its nodes."
            )
        needs_stack, only_check = arguments["needs_stack"], arguments["only_check"]
        runs = needs_stack and not only_check
        notes = saved_settings.overview() if only_check else []
        # A search keeps the binary of its first run, whatever is edited meanwhile.
        if runs and "preflight_result" not in task_vars:
            by_user = not arguments["extra_vars"]
            values, notes = saved_settings.up_to_date(values, driver, may_build=by_user)
        for note in notes:
            self.say(note)
        built = runs and self._build(values, driver)
        request = drivers.check_request(
            values, root=work_dir(), needs_stack=needs_stack, only_check=only_check, **site
        )
        if driver.attached and request.verification:
            self.say("The verifying client creates users and channels in this running cluster.")
        elif driver.notice:
            self.say(driver.notice)
        if runs and (code := driver.describe_code(request)):
            self.say(f"The nodes run {code}.")
        if "runs_dir" not in typed:
            note_runs_dir(Path(request.runs_dir))
        facts: dict[str, Any] = {}
        if arguments["attached"]:
            facts["request"] = request.as_dict()  # for wktriage watch
        elif runs:
            facts["bundle"] = str(RunPaths.from_request(request).bundle)
        needs_baseline = baseline.needed(request, arguments["purpose"])
        may_be_refused = request.release is not None or request.mode == "accumulated"
        return published(**facts) | {
            "changed": built,
            "request": request.as_dict(),
            "needs_baseline": needs_baseline,
            # The search for a baseline begins with an inspection anyway.
            "needs_inspection": may_be_refused and driver.runs_baselines and not needs_baseline,
            "attached": driver.attached,
            "stack_options": stack_options(typed),
            "checkout": values.get("wukongim_checkout") or "",
            "ports": driver.ports(request),
            "docker": driver.docker(request),
            "peers": driver.peers(request),
        }

    def _asked(
        self, typed: dict[str, Any], task_vars: dict[str, Any], driver: str
    ) -> dict[str, Any]:
        """Return the variables of the run that the user has asked for."""
        check_names(name for name in typed if name != "like")
        values = known_variables(self._templar, task_vars, typed)
        if earlier := typed.get("like"):
            from wktriage.run import reproduce  # imported late: few runs need it

            values, notes = reproduce.like(str(earlier), values)
            for note in notes:
                self.say(note)
        return self.with_saved_settings(values, driver)

    def _build(self, values: dict[str, Any], driver: Driver) -> bool:
        """Build the git ref of a run, if needed; return whether it was built now."""
        code = RequestBuilder(values, work_dir(), benchmark_host=False).code()
        if code is None or code.is_release or builds.is_built(code, driver):
            return False
        # A build takes minutes, so the rest of the request is checked first.
        drivers.check_request(
            values, driver=driver.name, benchmark_host=False, root=work_dir(), needs_stack=False
        )
        if not self.dry:
            builds.build(code, driver, self.say)
        return True
