# Copyright (c) the WuKongIM triage harness authors
# SPDX-License-Identifier: Apache-2.0
"""Judges a bundle, and writes its verdict and reports."""

from __future__ import annotations

from pathlib import Path
from typing import Any

from wktriage import report
from wktriage.bundle.bundle import Bundle
from wktriage.core.categories import HEALTHY
from wktriage.core.paths import runs_dir
from wktriage.diagnosis import verdict_files
from wktriage.diagnosis.verdict import judge
from wktriage.experiment import case_view
from wktriage.plugin_support.action_base import TriageAction
from wktriage.report.verdict_text import headline

NAMES = ("verdict.json", "summary.md", "report.html")


class ActionModule(TriageAction):
    ARGUMENTS = {
        "bundle": {"type": "path", "required": True},
        "out": {"type": "path", "default": ""},
        "runs_dir": {"type": "path", "default": ""},
        "fail_on": {"type": "str", "choices": ["unhealthy", "never"], "default": "never"},
    }

    def act(self, arguments: dict[str, Any], task_vars: dict[str, Any]) -> dict[str, Any]:
        path = Path(arguments["bundle"])
        if self.dry and not path.exists():
            return {"changed": True, "skipped": True}
        bundle = Bundle.open(path)
        ours = runs_dir(arguments["runs_dir"])
        out = verdict_files.target(path, Path(arguments["out"]) if arguments["out"] else None, ours)
        verdict, there = judge(bundle), all((out / name).is_file() for name in NAMES)
        result = {
            "changed": verdict_files.write(out, verdict, dry=self.dry) or not there,
            "category": verdict["category"],
            "verdict_file": str(out / NAMES[0]),
        }
        if self.dry:
            return result
        report.write_all(bundle, verdict, out, case_view.links(path, ours) if out == path else [])
        return {
            **result,
            "summary_file": str(out / NAMES[1]),
            "report_file": str(out / NAMES[2]),
            "msg": f"{headline(verdict)}: see {out / NAMES[2]}",
            "failed": verdict["category"] != HEALTHY and arguments["fail_on"] == "unhealthy",
        }
