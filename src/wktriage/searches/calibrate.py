"""Measures this machine's scatter, by comparing a build with itself."""

from __future__ import annotations

import math
from typing import Annotated

from msgspec.structs import replace

from wktriage.case.document import MOVED, Answer
from wktriage.case.store import Case, find
from wktriage.core.errors import UsageError
from wktriage.diagnosis import signals
from wktriage.diagnosis.text import counted, show
from wktriage.request.options import described
from wktriage.trials.decisions import costs, scatter
from wktriage.trials.designs import commits
from wktriage.trials.engine import Plan
from wktriage.trials.search import Search

QUESTION = "How much do equal builds differ on this machine?"


class Options(commits.Options, frozen=True):
    """The options of ``calibrate``."""

    base: Annotated[str, described("The revision to run on both sides.")] = "HEAD"


class Calibrate(Search[Options]):
    """Learn this machine's scatter, so that comparisons end sooner.

    Needs --stack-build-command and --wukongim-checkout DIR. Runs nine pairs of one build. Every
    comparison teaches the machine the same, so this only saves time in the first ones.
    Exit codes: 0 learned, 2 refused, 4 runs failed, or one side was consistently faster.
    """

    OPTIONS = Options
    PLAYBOOK = "calibrate.yml"
    SECTION = "Compare revisions"
    EXIT_CODES = {"learned": 0}

    def begin(self, *, dry: bool) -> Case | None:
        options, commit = self.options, self.bench.code(self.options.base).commit
        if options.repeats == 1:
            raise UsageError("repeats=1: one pair has no scatter, so ask for at least 2")
        subject = options.subject("calibrate", commit, commit)
        earlier = find(options.cases, None, subject)
        if not dry and options.case is None and earlier and earlier.document.answer:
            return Case.create(options.cases, QUESTION, subject)  # the machine may have changed
        return commits.case_of(subject, QUESTION, options, self.bench, dry=dry)

    def step(self, case: Case) -> Plan | Answer:
        count = self.options.repeats or scatter.TRUSTED + 1
        question = commits.Question(self.options.run, fewest=count)
        options = replace(self.options, repeats=count)
        compared = commits.step(case, case.document.request.commits, question, options, self.bench)
        if isinstance(compared, Plan):
            return compared
        if compared.result.outcome in MOVED:
            return Answer("biased", f"Equal builds were told apart. {compared.result.why}")
        if compared.result.outcome not in ("same", costs.UNCLEAR):
            return compared.result
        pairs = case.document.series(compared.series).pairs
        details = tuple(
            f"{signals.title(name)}: {show(math.sqrt(variance.value), 'share')}"
            for name, variance in costs.variances(pairs).items()
            if variance.degrees
        )
        why = f"This is how much equal builds differed within {counted(len(pairs), 'pair')}."
        return Answer("learned", why, details=details)


SEARCH = Calibrate
