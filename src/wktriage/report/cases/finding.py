"""Records the result of a case in WuKongIM's findings file, WKSIM_STRESS_FINDINGS.md.

The file has one ``## YYYY-MM-DD ...`` section per finding, and new sections go at the top. Each
section contains the id of its case, which prevents the same case from being added twice.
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
    """Add a section about a case to the findings file in a WuKongIM checkout.

    If the file already has a section about this case, the file is not changed. If ``dry`` is true,
    nothing is written.

    Returns:
        The old text and the new text of the file.

    Raises:
        UsageError: The case has no outcome yet, or the file cannot be read or written.
    """
    path, section = checkout / PATH, section_of(case)
    if not path.parent.is_dir():
        raise UsageError(
            f"{path.parent} is not a directory. The checkout path must name a WuKongIM checkout."
        )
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
    """Render the Markdown section that describes a case in WuKongIM's findings file.

    Raises UsageError if the case has no outcome yet.
    """
    test = case.document.call_site or case.document.growth_test
    if not (test and test.outcome) and not any(
        experiment.final_evaluation for experiment in case.experiments
    ):
        raise UsageError(f"case {case.id}: no experiment has an outcome yet")
    template = rendering.templates("md").get_template("finding.md.j2")
    return template.render(c=case.document, control=case.control, v=case.verdict)
