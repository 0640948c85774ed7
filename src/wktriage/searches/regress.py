"""Answers whether one revision of the servers is worse than another."""

from __future__ import annotations

import math
from collections.abc import Iterable
from pathlib import Path
from typing import Annotated, Any

from msgspec.structs import replace

from wktriage.case.document import MOVED, Answer, Run
from wktriage.case.registration import Side
from wktriage.case.store import Case
from wktriage.core import git
from wktriage.core.errors import UsageError
from wktriage.diagnosis import signals
from wktriage.diagnosis.text import show
from wktriage.incidents.run_names import LATEST
from wktriage.request import code as codes
from wktriage.request.options import described
from wktriage.run import reproduce
from wktriage.stack.builds import BuildError
from wktriage.trials import changes
from wktriage.trials.decisions import costs, noise
from wktriage.trials.designs import commits
from wktriage.trials.engine import Plan
from wktriage.trials.search import Search

NOISE = "How much do identical builds differ on this machine?"


class Options(commits.Options, frozen=True):
    """The options of ``regress``."""

    base: Annotated[str | None, described("The revision to compare with.")] = None
    head: Annotated[str | None, described("The revision to check. Default: the working tree.")] = (
        None
    )
    like: Annotated[str | None, described("Take the load and node settings of this run.")] = None


class Regress(Search[Options]):
    """Check whether a revision is slower or costs more per message.

    The command requires --base REF. Git revisions also need --stack-build-command, which is saved
    for later runs. Releases need no build: --base 3.0.0-beta.24 --head 3.0.0-beta.25.

    Base and head run in parallel until the result is clear. The case directory then contains
    comparison.json, and comment.md for a pull request.

    To measure this machine's noise, which shortens later comparisons, pass the same commit as
    --base and --head.

    After an interruption, run the same command to continue.

    \b
    Exit codes:
      0  The --head revision is as good as the --base revision, or better.
      2  An argument is invalid, or a requirement is not met.
      3  The --head revision is worse.
      4  The measurements are too noisy or incomplete.
    """

    OPTIONS = Options
    PLAYBOOK = "regress.yml"
    EXIT_CODES = {"same": 0, "better": 0, "worse": 3}

    def __init__(self, options: Options, *rest: Any) -> None:
        """Take the options. Raises UsageError if the run that ``like`` names can't be used."""
        if options.like == LATEST:
            raise UsageError(
                "Give --like the id of a run. You cannot use 'latest' here, because the "
                "comparison creates newer runs."
            )
        if options.like is not None:
            taken, _ = reproduce.like(options.like, options.run)
            # A comparison has its own window and profiles.
            run = {k: v for k, v in taken.items() if k not in ("duration", "profile")}
            options = replace(options, run=run | {k: taken[k] for k in options.run})
        super().__init__(options, *rest)

    def begin(self, *, dry: bool) -> Case | None:
        options = self.options
        if options.base is None:
            raise UsageError(
                "regress needs a revision to compare with. Add --base <ref>. It is compared with "
                "--head <ref>, or by default with the working tree."
            )
        named_head = options.head or codes.named_release(options.run)
        base, head = map(self.bench.revision, (options.base, named_head or git.WORKING_TREE))
        subject = options.subject(self.bench, "regress", base.commit, head.commit)
        if base.is_release or head.is_release:
            self.bench.check(
                {**options.run, codes.CODE: (base if base.is_release else head).commit}
            )
            # An archive can change while its path stays the same.
            subject = replace(subject, build=codes.digest(base.image + head.image))
        else:
            self.bench.say(f"Both revisions come from the repository {head.repository}.")
        question = f"Is {named_head or 'the working tree'} worse than {options.base}?"
        if self._measures_noise(base.commit, head.commit):
            # The machine may have changed since an earlier answer.
            return self.open_case(subject, NOISE, dry=dry, reuse_answer=False)
        return self.open_case(subject, question, dry=dry)

    def step(self, case: Case) -> Plan | Answer:
        """Return a ``Plan`` if the comparison needs more runs, or the ``Answer`` if it is done.

        If a revision does not build, the failure is written to the pull request comment and
        BuildError is raised.
        """
        base, head = case.document.request.commits

        def without_runs(answer: Answer) -> Answer:
            changes.publish(case, answer, "Nothing was run.", (), (), self.bench.runs_dir)
            return answer

        itself, repository = self._measures_noise(base, head), self.bench.revision(head).repository
        in_git = not codes.is_release(base) and not codes.is_release(head)
        if in_git and not itself and not git.code_differs(Path(repository), base, head):
            return without_runs(Answer("same", "The code is the same, so nothing was run."))
        fewest = (
            (self.options.repeats or noise.TRUSTED_DEGREES + 1) if itself else commits.FEWEST_PAIRS
        )
        question = commits.Question(self.options.run, fewest=fewest, all_latencies=True)
        try:
            compared = commits.step(case, (base, head), question, self.options, self.bench)
        except BuildError as exc:
            without_runs(Answer("unclear", f"{exc.commit[:12]} does not build."))
            raise
        if isinstance(compared, Plan):
            return compared
        if itself:
            return _with_noise(compared.result, case.document.series(compared.series).pairs)
        answer = replace(compared.result, details=compared.findings)
        if answer.outcome == "worse" and not in_git:
            return replace(answer, next=("Read WuKongIM's release notes for these versions.",))
        if answer.outcome == "worse" and len(git.commits(Path(repository), base, head)) <= 1:
            return replace(answer, next=("Read the diff, and test a fix with the same command.",))
        return answer

    def supporting(self, case: Case, answer: Answer) -> Iterable[Run]:
        """Return the runs of the head revision, which must be valid for the check to pass.

        The runs of the base revision are allowed to fail.
        """
        return case.document.counted.counted_runs(Side.TREATMENT)

    def _measures_noise(self, base: str, head: str) -> bool:
        """Return whether the user named one commit twice. A clean working tree doesn't count."""
        return base == head and self.options.head is not None


def _with_noise(answer: Answer, pairs: costs.Pairs) -> Answer:
    """Return the answer for equal builds, with the standard deviation of each signal."""
    if answer.outcome in MOVED:
        return Answer(
            costs.UNCLEAR, f"Noise made two identical builds look different. {answer.why}"
        )
    details = tuple(
        f"Noise of {signals.title(name)}: {show(math.sqrt(variance.value), 'share')}"
        for name, variance in costs.variances(pairs).items()
        if variance.degrees
    )
    return replace(answer, details=details)


SEARCH = Regress
