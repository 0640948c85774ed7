"""Adds the finding of a case to WuKongIM's own list of findings, newest first.

The list is Markdown: a title, then a ``## YYYY-MM-DD ...`` section for each finding. The id of the
case in it keeps a finding from being added twice.
"""

from __future__ import annotations

import stat
from pathlib import Path

from wktriage.case.store import Case
from wktriage.core import private_files
from wktriage.core.errors import UsageError
from wktriage.report import rendering

PATH = Path("docs/development/WKSIM_STRESS_FINDINGS.md")
TITLE = "# WKSIM Stress Findings"


def record(case: Case, checkout: Path, *, dry: bool = False) -> tuple[str, str]:
    """Add the finding of a case to a checkout's list; return the list before and after.

    A finding that is there already stays as it is, also if somebody edited it. ``dry`` writes
    nothing. Raises UsageError when the case has no outcome, or the list cannot be written.
    """
    path, section = checkout / PATH, section_of(case)
    if not path.parent.is_dir():
        raise UsageError(f"{path.parent}: no such directory: name a WuKongIM checkout")
    try:
        before = path.read_text("utf-8") if path.exists() else ""
        mode = stat.S_IMODE(path.stat().st_mode) if before else 0o644
    except (OSError, UnicodeDecodeError) as exc:
        raise UsageError(f"{path}: cannot be read: {exc}") from exc
    after = before
    if f"- Case: `{case.id}`" not in before:
        title, mark, older = (before or TITLE).partition("\n## ")
        after = f"{title.rstrip()}\n\n{section}{mark}{older}"
    if not dry:
        if after != before:
            private_files.write(path, after.encode(), mode=mode)
        heading = section.partition("\n")[0].removeprefix("## ")
        case.save(finding=f"{heading}, in {PATH}")
    return before, after


def section_of(case: Case) -> str:
    """Return the section about a case. Raises UsageError when it has no outcome."""
    test = case.document.call_site or case.document.growth_test
    if not (test and test.outcome) and not any(
        experiment.final_evaluation for experiment in case.experiments
    ):
        raise UsageError(f"case {case.id}: no experiment has an outcome yet")
    template = rendering.templates("md").get_template("finding.md.j2")
    return template.render(c=case.document, control=case.control, v=case.verdict)
