# Copyright (c) the WuKongIM triage harness authors
# SPDX-License-Identifier: Apache-2.0
"""Action plugin that documents the result of an investigation in a WuKongIM checkout."""

from __future__ import annotations

from pathlib import Path
from typing import Any

from wktriage.case.store import Case
from wktriage.core import settings
from wktriage.core.errors import UsageError
from wktriage.core.paths import work_dir
from wktriage.plugin_support.action_base import TriageAction
from wktriage.report.cases import case_page, finding


class ActionModule(TriageAction):
    ARGUMENTS = {
        "case": {"type": "str", "required": True},
        "checkout": {"type": "path", "default": ""},
        "cases_dir": {"type": "path", "default": ""},
    }

    def act(self, arguments: dict[str, Any], task_vars: dict[str, Any]) -> dict[str, Any]:
        cases = Path(arguments["cases_dir"] or work_dir() / "cases").expanduser()
        case = Case.load(cases, arguments["case"])
        if not (checkout := arguments["checkout"] or settings.checkout()):
            raise UsageError("no WuKongIM checkout: add -e wukongim_checkout=/path/to/WuKongIM")
        with case.guarded():
            before, after = finding.record(case, Path(checkout), dry=self.dry)
            if not self.dry:
                case_page.write(case)
                self.say(f"Recorded: {case.document.finding}")
        # Only shown with --diff.
        return {"changed": before != after, "diff": {"before": before, "after": after}}
