"""Answers whether one revision of the servers is worse than another."""

from __future__ import annotations

from pathlib import Path

from msgspec.structs import replace

from wktriage.core import git
from wktriage.core.errors import UsageError
from wktriage.experiment import changes, comparison
from wktriage.experiment.bench import Bench, Due
from wktriage.experiment.case import Answer, Case, find_or_create
from wktriage.experiment.options import Options
from wktriage.stack.builds import BuildError


def begin(options: Options, bench: Bench, *, dry: bool = False) -> Case | None:
    """Find or create the case of a comparison; ``dry`` creates none. Raises UsageError."""
    if options.base is None:
        raise UsageError(
            "give the revision to compare with: -e base=<ref>. The other one is -e head=<ref>, or "
            "else the working tree"
        )
    base, head = bench.code(options.base), bench.code(options.head or git.WORKING_TREE)
    subject = options.subject("regress", base.commit, head.commit)
    question = f"Is {options.head or 'the working tree'} worse than {options.base}?"
    return find_or_create(Path(options.cases_dir), options.case, subject, question, dry=dry)


def step(case: Case, options: Options, bench: Bench, _left: float) -> Due | Answer:
    """Return the next runs, or the result. Raises BuildError; there is a comment even then."""
    base, head = case.document.request.commits

    def without_runs(answer: Answer) -> Answer:
        changes.publish(case, answer, "Nothing was run.", ((), ()), (), bench.runs_dir)
        return answer

    if not git.code_differs(Path(bench.code(head).repository), base, head):
        return without_runs(Answer("same", "The code is the same, so nothing was run."))
    try:
        compared = comparison.step(case, (base, head), options.run, options, bench)
    except BuildError as exc:
        without_runs(Answer("unclear", f"{exc.commit[:12]} does not build."))
        raise
    if isinstance(compared, Due):
        return compared
    return replace(compared.result, details=comparison.findings(compared))
