"""The ``wktriage case`` commands, which show cases and check if a code change is justified."""

from __future__ import annotations

import json
from pathlib import Path

import click
import msgspec

from wktriage.case import eligibility
from wktriage.case.store import Case, cases
from wktriage.cli.arguments import CASES, DIRECTORY, JSON
from wktriage.cli.output import say
from wktriage.core import commands, settings
from wktriage.core.paths import shown_path, work_dir
from wktriage.core.settings import CHECKOUT
from wktriage.core.tables import aligned
from wktriage.diagnosis.text import clean
from wktriage.plugin_support import console
from wktriage.report.cases import case_page, case_text
from wktriage.report.text import terminal_output


@click.group()
def case() -> None:
    """Show cases, which record the experiments on a problem."""


@case.command("list")
@CASES(type=DIRECTORY)
@JSON
def list_command(cases_dir: Path, as_json: bool) -> None:
    """List the cases, newest first."""
    rows = []
    for name, found in cases(cases_dir):
        row = {"id": name, "created_at": "", "status": "cannot be read", "question": str(found)}
        if isinstance(found, Case):
            document = found.document
            row |= {"created_at": document.created_at, "status": case_text.status(found)}
            row |= {"question": document.question}
        rows.append(row)
    if as_json:
        say("\n".join(json.dumps(row, ensure_ascii=False, sort_keys=True) for row in rows))
        return
    table = []
    for row in rows:
        created = clean(row["created_at"], 16).replace("T", " ")
        table.append([row["id"], created, clean(row["status"]), clean(row["question"])])
    for line in aligned(table):
        say(line)
    if not rows:
        say("There are no cases yet. To create one, run: wktriage experiment")


@case.command("show")
@click.argument("case_id", metavar="ID")
@CASES(type=DIRECTORY)
@JSON
def show_command(case_id: str, cases_dir: Path, as_json: bool) -> None:
    """Show a case, and update its case.html and case.md."""
    opened = Case.load(cases_dir, case_id)
    document = opened.document
    if as_json:
        say(json.dumps(msgspec.to_builtins(document), indent=2, sort_keys=True, ensure_ascii=False))
        return
    with opened.guarded():
        page = case_page.write(opened)
        parts = [case_text.answer_lines(opened)]
        parts += [case_text.experiment_lines(opened, n + 1) for n in range(len(opened.experiments))]
    for lines in parts:
        say("\n".join(terminal_output.lines(lines, console.width())) + "\n")
    for condition in document.eligibility:
        say(f"code change, {'met' if condition.met else 'not met'}: {clean(condition.text)}")
    if verification := document.verification:
        say(clean(f"fix: {verification.outcome}. {verification.why}", case_text.LINE_CAP))
    say("\n".join(terminal_output.lines([(terminal_output.REPORT, shown_path(page))])))


@case.command("eligible")
@click.argument("case_id", metavar="ID")
@CASES(type=DIRECTORY)
@click.option(
    "--regression-test", help="The command that runs the test, such as 'go test ./pkg -run X'."
)
@click.option("--limit", help="The highest benchmark result that passes, such as '500 B/op'.")
@click.option("--wukongim-checkout", help="The path of your WuKongIM checkout.")
@click.option(
    "--base", help="The revision without the fix. Default: the revision of the control run."
)
@click.option(
    "--tests-from",
    help="The revision that contains the test. Default: the uncommitted changes in the checkout.",
)
@click.option("--because", help="Text that must appear in the output of the failing test.")
@click.option("--semantics", help="A statement of how the fix preserves cluster semantics.")
def eligible_command(case_id: str, cases_dir: Path, **options: str | None) -> int:
    """Check whether the evidence in a case justifies a code change.

    With --regression-test, the command runs your test on the code without the fix, in a temporary
    git worktree. The test must fail there.

    The exit code is 0 if a code change is justified, and 3 if it is not.
    """
    opened = Case.load(cases_dir, case_id)
    usual = settings.checkout()
    if options["regression_test"] and not options[CHECKOUT] and usual:
        options[CHECKOUT] = usual
        say(f"Using the checkout {usual}", err=True)
    with opened.guarded():
        conditions = eligibility.eligible(opened, options)
        case_page.write(opened)
    unmet = next((condition.text for condition in conditions if not condition.met), None)
    say(f"code change needed: {'yes' if unmet is None else f'no. {unmet}'}")
    for condition in conditions:
        where = f" ({condition.file})" if condition.file else ""
        say(f"  {'yes' if condition.met else 'no ':<3}  {condition.text}{where}")
    if unmet is None:
        elsewhere = cases_dir if cases_dir != work_dir() / "cases" else None
        other = options[CHECKOUT] if options[CHECKOUT] != usual else None
        verify = commands.line(
            "wktriage", "verify-fix", case=opened.id, cases_dir=elsewhere, wukongim_checkout=other
        )
        rows = [("next", "Fix the code, and then run:"), (terminal_output.COMMAND, verify)]
        say("\n".join(terminal_output.lines(rows)))
    return 0 if unmet is None else 3
