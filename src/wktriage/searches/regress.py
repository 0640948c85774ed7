"""Answers whether one revision of the servers is worse than another."""

from __future__ import annotations

from pathlib import Path
from typing import Annotated

from msgspec.structs import replace

from wktriage.case.document import Answer
from wktriage.case.store import Case
from wktriage.core import git
from wktriage.core.errors import UsageError
from wktriage.request.code import CODE
from wktriage.request.options import described
from wktriage.stack.builds import BuildError
from wktriage.trials import changes
from wktriage.trials.designs import capacities, commits, rates
from wktriage.trials.engine import Plan
from wktriage.trials.search import Search


class Options(commits.Options, frozen=True):
    """The options of ``regress``."""

    base: Annotated[str | None, described("The revision to compare with.")] = None
    head: Annotated[str | None, described("The revision to check. Default: the working tree.")] = (
        None
    )
    capacity: Annotated[bool, described("Compare the capacity instead of the costs.")] = False
    p99: rates.Limit = rates.P99_LIMIT
    max_rate: rates.MaxRate = rates.MAX_RATE


class Regress(Search[Options]):
    """Check whether a revision is slower or costs more per message.

    Needs --base REF, --stack-build-command and --wukongim-checkout DIR. Base and head run side by
    side until the answer is clear; with --capacity, each gets a capacity search. Writes
    comparison.json, and comment.md for a pull request, into the case. If it is interrupted, the
    same command continues.
    Exit codes: 0 same or better, 2 refused, 3 worse, 4 too noisy to tell.
    """

    OPTIONS = Options
    PLAYBOOK = "regress.yml"
    SECTION = "Compare revisions"
    EXIT_CODES = {"same": 0, "better": 0, "worse": 3}

    def begin(self, *, dry: bool) -> Case | None:
        options = self.options
        if options.base is None:
            raise UsageError(
                "give the revision to compare with: -e base=<ref>. The other one is -e head=<ref>, "
                "or else the working tree"
            )
        base, head = map(self.bench.code, (options.base, options.head or git.WORKING_TREE))
        subject = options.subject("regress", base.commit, head.commit)
        question = f"Is {options.head or 'the working tree'} worse than {options.base}?"
        if options.capacity:
            search = self._capacity(base.commit)
            search.check()
            subject = replace(subject, asked=search.asked)
            question = question.replace("Is ", "Is the capacity of ", 1)
        elif (options.p99, options.max_rate) != (rates.P99_LIMIT, rates.MAX_RATE):
            raise UsageError("p99 and max_rate are limits of a capacity search: add --capacity")
        return commits.case_of(subject, question, options, self.bench, dry=dry)

    def step(self, case: Case) -> Plan | Answer:
        """Raises BuildError; there is a comment even then."""
        base, head = case.document.request.commits

        def without_runs(answer: Answer) -> Answer:
            changes.publish(case, answer, "Nothing was run.", (), (), self.bench.runs_dir)
            return answer

        if not git.code_differs(Path(self.bench.code(head).repository), base, head):
            return without_runs(Answer("same", "The code is the same, so nothing was run."))
        question = commits.Question(self.options.run)
        try:
            if self.options.capacity:
                return capacities.step(case, self._capacity(base), self._capacity(head))
            compared = commits.step(case, (base, head), question, self.options, self.bench)
        except BuildError as exc:
            without_runs(Answer("unclear", f"{exc.commit[:12]} does not build."))
            raise
        if isinstance(compared, Plan):
            return compared
        return replace(compared.result, details=compared.findings)

    def _capacity(self, commit: str) -> rates.Search:
        options = self.options
        options.refuse(rates.FIXED)
        run = {**options.run, CODE: commit}
        return rates.Search(self.bench, run, options.p99, options.max_rate, options.foreign_load)


SEARCH = Regress
