# Copyright (c) the WuKongIM triage harness authors
# SPDX-License-Identifier: Apache-2.0
"""The Jinja filters ``classify`` and ``summary``.

``classify`` analyzes a run and returns its verdict. ``summary`` formats a verdict as Markdown.

Ansible never evaluates the result of a filter as a template, so it is safe for a verdict to quote
untrusted log lines.
"""

from __future__ import annotations

from pathlib import Path
from typing import Any

from wktriage.bundle.manifest import LEFT
from wktriage.core import paths
from wktriage.diagnosis import verdict_files
from wktriage.diagnosis.document import Verdict
from wktriage.importers.archive import opened
from wktriage.incidents.run_names import run_path
from wktriage.report import source
from wktriage.report.cases import case_page
from wktriage.report.summary import render
from wktriage.run.verdicts import cached_verdict, open_cached


def classify(run: str, runs_dir: str = "") -> Verdict:
    with opened(run_path(run, paths.runs_dir(runs_dir))) as directory:
        return cached_verdict(directory)


def summary(
    value: object,
    template: str = "",
    run: str = "",
    runs_dir: str = "",
    link_cases: bool = False,
    checkout: str = "",
) -> str:
    verdict = verdict_files.from_variable(value, "the input of the filter summary")
    cases, left, code = [], None, source.NO_SOURCE
    if run:
        runs = paths.runs_dir(runs_dir)
        path = run_path(run, runs)
        cases = case_page.links(path, runs) if link_cases else []
        with opened(path) as directory:
            bundle = open_cached(directory)
            left = (bundle.manifest or {}).get(LEFT)
            code = source.read(bundle, verdict, Path(checkout).expanduser() if checkout else None)
    return render(verdict, cases, left, Path(template).expanduser() if template else None, code)


class FilterModule:
    def filters(self) -> dict[str, Any]:
        return {"classify": classify, "summary": summary}
