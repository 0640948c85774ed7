"""Uses binary search to find the commit that introduced or fixed a problem.

The search first confirms that the good commit and the bad commit behave differently. Each later
step compares the good commit with a commit between the two. A commit is skipped if it does not
build or its result is inconclusive. The good commit can be newer than the bad commit.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from pathlib import Path
from statistics import fmean
from typing import Annotated

from msgspec.structs import replace

from wktriage.case.document import MOVED, Answer, Comparison, Run, comparison_series
from wktriage.case.registration import Side, parse
from wktriage.case.results import Effect
from wktriage.case.store import Case
from wktriage.core import git
from wktriage.core.errors import UsageError
from wktriage.report.cases import case_text
from wktriage.request.options import described
from wktriage.stack.builds import BuildError
from wktriage.trials import changes
from wktriage.trials.designs import commits
from wktriage.trials.engine import Plan
from wktriage.trials.search import Search

SKIPPED = "skipped-"
"""Prefix of files with the output of failed builds."""


class Options(commits.Options, frozen=True):
    """The options of ``bisect``."""

    good: Annotated[str | None, described("A revision without the problem.")] = None
    bad: Annotated[str | None, described("A revision with the problem.")] = None
    expect: Annotated[
        str | None, described("A condition that only good runs meet, such as 'send_errors == 0'.")
    ] = None


class Bisect(Search[Options]):
    """Find the commit that caused a problem, or solved it.

    The command requires --good REF, --bad REF, --stack-build-command and --wukongim-checkout DIR.
    Either commit may be the older one.

    Commits are compared by their cost per message. With --expect and --scenario NAME, they are
    compared by whether their runs meet that condition. Commits that do not build are skipped.

    After an interruption, run the same command to continue.

    \b
    Exit codes:
      0  The commit was found.
      2  An argument is invalid, or a requirement is not met.
      3  The --bad commit is no worse than the --good commit.
      4  The result is inconclusive.
    """

    OPTIONS = Options
    PLAYBOOK = "bisect.yml"
    EXIT_CODES = {"named": 0, "like_good": 3}

    def begin(self, *, dry: bool) -> Case | None:
        options, expect = self.options, self.options.expect
        if options.good is None or options.bad is None:
            raise UsageError(
                "bisect needs a good and a bad commit. Add --good <ref> --bad <ref>. It compares "
                "their cost per message, unless you add --expect with a condition that only the "
                "good commit meets."
            )
        good, bad = self.bench.code(options.good), self.bench.code(options.bad)
        if expect is not None:
            parse(expect, "expect")
        if not _between(Path(good.repository), good.commit, bad.commit):
            raise UsageError(
                f"There is nothing to bisect. Check that one of {good.ref} and {bad.ref} is an "
                "ancestor of the other, and that a commit between them changes code."
            )
        subject = options.subject(self.bench, "bisect", good.commit, bad.commit, expect=expect)
        what = f"made {expect} differ" if expect else "changed the cost per message"
        question = f"Which commit between {options.good} and {options.bad} {what}?"
        return self.open_case(subject, question, dry=dry)

    def step(self, case: Case) -> Plan | Answer:
        """Return a ``Plan`` if the bisection needs more runs, or the ``Answer`` if it is done.

        Raises BuildError if the good commit or the bad commit does not build. Raises UsageError if
        the good commit does not meet the ``--expect`` condition.
        """
        options, bench = self.options, self.bench
        good, bad = case.document.request.commits
        between = _between(Path(bench.code(good).repository), good, bad)
        _check_good(case, options.expect)
        question = commits.Question(options.run, options.expect)
        whole = commits.step(case, (good, bad), question, options, bench)
        if isinstance(whole, Plan):
            return whole
        if (outcome := whole.result.outcome) not in MOVED:
            return replace(whole.result, outcome="like_good" if outcome == "same" else "undecided")
        if clearest := _clearest(case, whole):
            question = commits.Question(options.run, signals=(clearest.signal,))
        is_bad: dict[str, bool | None] = {}
        while not isinstance(found := _narrowed(case, between, is_bad), Answer):
            try:
                compared = commits.step(case, (good, found), question, options, bench)
            except BuildError as exc:
                if exc.commit != found:
                    raise
                case.write_evidence(f"{SKIPPED}{found}.txt", exc.output)
                continue
            if isinstance(compared, Plan):
                return compared
            is_bad[found] = _like_bad(case, compared, whole)
        answer = replace(found, details=(*found.details, whole.result.why, *whole.findings))
        method, series = case_text.method(case.document, whole), case.document.series(whole.series)
        changes.publish(case, answer, method, series.pairs, whole.rows, bench.runs_dir)
        return answer

    def supporting(self, case: Case, answer: Answer) -> Iterable[Run]:
        """Return only the runs that passed, because a bisection expects some runs to fail."""
        return (run for run in case.document.counted.runs if run.passed)


def _check_good(case: Case, expect: str | None) -> None:
    """Raise UsageError if the good commit's first run does not meet the expectation."""
    series = comparison_series(*case.document.request.commits, expect)
    counted = case.document.series(series).counted
    if expect and len(counted) == 1:
        run = counted[0].runs[0]
        if not run.passed:
            seen = run.failure or (f"its run {run.flaw.text}" if run.flaw else "unknown")
            case.amend(counted[0], excluded="the good commit missed the expectation")
            raise UsageError(
                f"refused: The good commit does not meet {expect} ({seen}). "
                f"Choose another commit or another expectation. Its run is {run.bundle.path}"
            )


def _fails(case: Case, compared: Comparison, side: Side) -> bool:
    """Return whether most runs of a side failed."""
    runs = case.document.series(compared.series).counted_runs(side)
    return fmean(bool(run.failure) for run in runs) > 0.5


def _clearest(case: Case, whole: Comparison) -> Effect | None:
    """Return the cost that differs most clearly between the good and the bad commit.

    Returns None if most runs of either commit failed, or if no deciding cost changed.
    """
    if any(_fails(case, whole, side) for side in Side):
        return None
    moved = (row.effect for row in whole.rows if row.decides and row.change == whole.result.outcome)
    return max(moved, key=lambda effect: abs(effect.shift or 0.0) / effect.min_effect, default=None)


def _like_bad(case: Case, compared: Comparison, whole: Comparison) -> bool | None:
    """Return whether a commit behaves like the bad commit, or None if that is unclear.

    If the good and the bad commit differ in a cost, the commit must show more than half of that
    difference. Otherwise it must fail or pass as the bad commit does.
    """
    if compared.result.outcome in ("not_measured", "flaky"):
        return None
    if _fails(case, compared, Side.CONTROL) != _fails(case, whole, Side.CONTROL):
        return None  # the good commit is the same as before, so the machine has changed
    fails, clearest = _fails(case, compared, Side.TREATMENT), _clearest(case, whole)
    if clearest is None:
        return fails == _fails(case, whole, Side.TREATMENT)
    row = next((row for row in compared.rows if row.signal == clearest.signal), None)
    if fails or row is None or not clearest.shift:
        return None
    own = row.effect
    low, high = own.low, own.high
    wide = low is None or high is None or all(low <= x <= high for x in (0.0, clearest.shift))
    # A wait that several pairs confirm ends a comparison before its interval is narrow.
    if wide and row.change not in MOVED:
        return None
    return (own.shift or 0.0) / clearest.shift > 0.5


def _narrowed(
    case: Case, between: Mapping[str, str], is_bad: Mapping[str, bool | None]
) -> str | Answer:
    """Return the commit to try next, or the answer when none is left between good and bad.

    ``is_bad`` has each commit that was tried: True if it behaves like the bad one, None if unclear.
    """
    names = list(between)
    skipped = [name for name in names if case.evidence(f"{SKIPPED}{name}.txt").is_file()]
    like_good = max((names.index(c) for c, bad in is_bad.items() if bad is False), default=-1)
    like_bad = min((names.index(c) for c, bad in is_bad.items() if bad), default=len(names) - 1)
    positions = range(like_good + 1, like_bad)
    closed = {*is_bad, *skipped}
    if left := [position for position in positions if names[position] not in closed]:
        middle = (like_good + like_bad) / 2
        return names[min(left, key=lambda position: abs(position - middle))]
    suspects = [between[name] for name in names[like_good + 1 : like_bad + 1]]
    notes = tuple(f"build failed, skipped: evidence/{SKIPPED}{name}.txt" for name in skipped)
    if len(suspects) == 1:
        return Answer("named", f"It was {suspects[0]}.", details=notes)
    why = (
        f"The change is in one of {len(suspects)} commits. The search could not narrow it "
        "down further."
    )
    return Answer("undecided", why, details=(*suspects, *notes))


def _between(repository: Path, good: str, bad: str) -> dict[str, str]:
    """Return the commits after the good commit, up to and including the bad commit.

    Each key is a commit's hash. The value names the commit to blame if the key is the first commit
    that behaves badly. Normally both are the same commit. If the good commit is the newer one, the
    search goes back in time, so the next newer commit is blamed.

    The result is empty if neither commit is an ancestor of the other.
    """
    if git.is_ancestor(repository, good, bad):
        return {commit.hash: str(commit) for commit in git.commits(repository, good, bad)}
    if not git.is_ancestor(repository, bad, good):
        return {}
    newer = git.commits(repository, bad, good)
    older = [bad, *(commit.hash for commit in newer)]
    return dict(reversed(list(zip(older, map(str, newer), strict=False))))


SEARCH = Bisect
