# Copyright (c) the WuKongIM triage harness authors
# SPDX-License-Identifier: Apache-2.0
"""Writes the verdict, the summary and the HTML report of a bundle."""

from __future__ import annotations

from pathlib import Path
from typing import Any, Final

from wktriage import report
from wktriage.core import private_files
from wktriage.core.categories import HEALTHY
from wktriage.core.errors import TriageError
from wktriage.core.paths import runs_dir
from wktriage.diagnosis import verdict_files
from wktriage.importers.archive import opened
from wktriage.incidents.run_names import run_path
from wktriage.plugin_support.action_base import TriageAction
from wktriage.plugin_support.exit_codes import exit_code
from wktriage.report import source
from wktriage.report.cases import case_page
from wktriage.report.text.verdict_text import headline
from wktriage.run.verdicts import cached_summary, cached_verdict, open_cached

NAMES = ("verdict.json", "summary.md", "report.html")
PUBLISHED: Final = ("category", "component", "nodes", "confidence", "headline")


class ActionModule(TriageAction):
    ARGUMENTS = {
        "bundle": {"type": "path", "required": True},
        "summary": {"type": "str", "required": True},
        "out": {"type": "path", "default": ""},
        "runs_dir": {"type": "path", "default": ""},
        "checkout": {"type": "path", "default": ""},
        "fail_on": {
            "type": "str",
            "choices": ["unhealthy", "findings", "never"],
            "default": "never",
        },
    }

    def act(self, arguments: dict[str, Any], task_vars: dict[str, Any]) -> dict[str, Any]:
        ours = runs_dir(arguments["runs_dir"])
        path = run_path(arguments["bundle"], ours)
        out = verdict_files.target(path, Path(arguments["out"]) if arguments["out"] else None, ours)
        with opened(path) as directory:
            cases = case_page.links(path, ours) if out == path else []
            return self._write(directory, out, cases, arguments) | {"run": str(path)}

    def _write(
        self, directory: Path, out: Path, cases: list[report.CaseLink], arguments: dict[str, Any]
    ) -> dict[str, Any]:
        verdict = cached_verdict(directory)
        summary = arguments["summary"]
        data = summary.encode("utf-8", errors="backslashreplace")
        current = (
            all((out / name).is_file() for name in NAMES)
            and private_files.read(out / NAMES[1], len(data) + 1) == data
        )
        result = {
            "changed": verdict_files.write(out, verdict, dry=self.dry) or not current,
            "category": verdict["category"],
            "verdict_file": str(out / NAMES[0]),
        }
        if self.dry:
            return result
        checkout = Path(arguments["checkout"]) if arguments["checkout"] else None
        bundle = open_cached(directory)
        code = source.read(bundle, verdict, checkout)
        result |= {"source": code.rows(verdict), "summary_file": str(out / NAMES[1])}
        fail_on = arguments["fail_on"]
        status, answer = exit_code(verdict, fail_on), {key: verdict[key] for key in PUBLISHED}
        try:
            report.write_all(bundle, verdict, out, cases, source=code, summary=summary)
        except TriageError as error:
            # The result still has the verdict, which the callback shows.
            result |= {"failed": True, "page_failed": True, "msg": str(error)}
            status = status or error.exit_code
        else:
            result |= {
                "report_file": str(out / NAMES[2]),
                "msg": f"{headline(verdict)}: see {out / NAMES[2]}",
                "failed": fail_on != "never" and status != 0,
            }
        if out == directory and verdict["category"] == HEALTHY:
            cached_summary(directory)  # for the next run, while the profiles are in memory
        files = {key: value for key, value in result.items() if key.endswith("_file")}
        # Role report publishes it: Ansible takes no stats from a task that fails.
        return result | {"exit_code": status, "answer": {**answer, **files}}
