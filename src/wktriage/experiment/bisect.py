"""Finds the commit that introduced a change, by binary search between a good and a bad one.

With an expectation, each step is an experiment against the good commit. Without one, commits are
compared with it by cost per message and latency, side by side. Commits that don't build or stay
unclear are skipped. The good commit may be newer than the bad one.
"""

from __future__ import annotations

import math
from collections import Counter
from collections.abc import Mapping, Sequence
from pathlib import Path

from msgspec.structs import replace

from wktriage.bundle.bundle import Bundle
from wktriage.core import git
from wktriage.core.errors import UsageError
from wktriage.core.model import Tri
from wktriage.diagnosis import signals
from wktriage.diagnosis.text import show
from wktriage.experiment import changes, comparison, runner
from wktriage.experiment.bench import Bench, Due
from wktriage.experiment.case import Answer, Case, CommitComparison, Run, find_or_create
from wktriage.experiment.evaluation import Outcome
from wktriage.experiment.options import Options
from wktriage.experiment.registration import parse
from wktriage.request import code as codes
from wktriage.stack.builds import BuildError

MOST_TRIES = 3
"""Attempts at a commit before it counts as undecided."""
MOST_REPEATS = 12
"""Runs per side before a commit counts as undecided."""
SKIPPED = "skipped-"
"""Prefix of files with the output of failed builds."""


def begin(options: Options, bench: Bench, *, dry: bool = False) -> Case | None:
    """Find or create the case of this search; with ``dry``, don't create one.

    Raises UsageError when there is nothing to search between the two refs.
    """
    if options.good is None or options.bad is None:
        raise UsageError(
            "give a good and a bad commit: -e good=<ref> -e bad=<ref>. Add -e expect=… with a "
            "condition that only the good one meets; without it, their cost per message is compared"
        )
    good, bad = bench.code(options.good), bench.code(options.bad)
    if options.expect is not None:
        parse(options.expect, "expect")
    if not _between(Path(good.repository), good.commit, bad.commit):
        raise UsageError(
            f"no commit between {good.ref} and {bad.ref} changes code, or neither is an ancestor "
            "of the other"
        )
    request = options.subject("bisect", good.commit, bad.commit)
    what = f"made {options.expect} differ" if options.expect else "changed the cost per message"
    question = f"Which commit between {options.good} and {options.bad} {what}?"
    return find_or_create(Path(options.cases_dir), options.case, request, question, dry=dry)


def step(case: Case, options: Options, bench: Bench, _left: float) -> Due | Answer:
    """Return the next run, or the commit that was found.

    Raises BuildError when the good or the bad commit doesn't build, and UsageError when the good
    one doesn't meet the expectation.
    """
    good, bad = case.document.request.commits
    commits = _between(Path(bench.code(good).repository), good, bad)
    if options.expect is None:
        return _by_cost(case, commits, options, bench)
    if not case.document.runs:
        case.keep(*bench.build(good))
        values = {**options.run, codes.CODE: good}
        return Due(f"run the good commit {good[:12]}", [bench.named(values)])
    control = case.document.runs[0].bundle.open(bench.runs_dir)
    latest = len(case.experiments)
    if latest:
        due = runner.next_run(case, latest, bench)
        if due is not None:
            return due
        last = runner.conclude(case, latest, bench)
        more = last.judged.more_pairs if last.judged else None
        if more and last.repeats + more <= MOST_REPEATS:
            case.change(latest, repeats=last.repeats + more)
            return step(case, options, bench, _left)
    else:
        _check_good(case, control, options.expect)
    commit = _next(case, commits)
    if isinstance(commit, Answer):
        return commit
    asked = replace(
        options,
        control=str(control.root),
        case=case.id,
        code_only=True,
        variable=codes.CODE,
        value=commit,
        expect=f"not ({options.expect})",
        falsified_if=options.expect,
        seed=latest,
        question=case.document.question,
        statement=f"{commit[:12]} has the same problem as {bad[:12]}.",
    )
    try:
        case, _ = runner.register(asked, bench)
    except BuildError as exc:
        if exc.commit in (good, bad):
            raise
        case.keep(f"{SKIPPED}{exc.commit}.txt", exc.output)
    return step(case, options, bench, _left)


def _by_cost(
    case: Case, commits: Mapping[str, str], options: Options, bench: Bench
) -> Due | Answer:
    """Return the next runs, or the commit that changed a cost or the latency.

    The good commit is compared with the bad one first, then with one in between at each step.
    """
    good, bad = case.document.request.commits
    whole = comparison.step(case, (good, bad), options.run, options, bench)
    if isinstance(whole, Due):
        return whole
    if (outcome := whole.result.outcome) not in changes.MOVED:
        return replace(whole.result, outcome="like_good" if outcome == "same" else "undecided")
    is_bad: dict[str, bool | None] = {}
    while not isinstance(found := _narrowed(case, commits, is_bad), Answer):
        try:
            compared = comparison.step(case, (good, found), options.run, options, bench)
        except BuildError as exc:
            if exc.commit != found:
                raise
            case.keep(f"{SKIPPED}{found}.txt", exc.output)
            continue
        if isinstance(compared, Due):
            return compared
        is_bad[found] = _like_bad(compared, whole)
    answer = replace(found, details=(whole.result.why, *comparison.findings(whole)))
    changes.publish(case, answer, comparison.method(whole), whole.sides, whole.rows, bench.runs_dir)
    return answer


def _like_bad(compared: CommitComparison, whole: CommitComparison) -> bool | None:
    """Return whether a commit has most of the bad one's clearest change; None if that's unclear."""

    def fails(runs: Sequence[Run]) -> set[bool]:
        return {run.failure is not None for run in runs}

    if compared.result.outcome == "not_measured":
        return None
    good, bad, this = map(fails, (*whole.sides, compared.sides[1]))
    if good != bad:
        return True if this == bad else False if this == good else None
    moved = (r.comparison for r in changes.deciding(whole.rows) if r.change == whole.result.outcome)
    clearest = max(moved, key=lambda each: abs(each.shift or 0.0) / each.min_effect)
    own = next((r.comparison for r in compared.rows if r.signal == clearest.signal), None)
    if True in this or own is None or own.low is None or own.high is None or not clearest.shift:
        return None
    if all(own.low <= shift <= own.high for shift in (0.0, clearest.shift)):
        return None
    return (own.shift or 0.0) / clearest.shift > 0.5


def _next(case: Case, commits: Mapping[str, str]) -> str | Answer:
    """Return the commit to try next, or the answer when none is left between good and bad."""
    bad = list(commits)[-1]
    tried = Counter(str(each.registration.variable.after) for each in case.experiments)
    outcomes = {
        str(each.registration.variable.after): each.judged
        for each in case.experiments
        if each.judged is not None
    }
    shown = outcomes.get(bad)
    if shown is None and tried[bad] < MOST_TRIES:
        return bad
    if shown is None or shown.outcome is Outcome.INCONCLUSIVE:
        return Answer("undecided", f"{bad[:12]} and the good commit can't be told apart.")
    if shown.outcome is Outcome.REFUTED:
        why = f"{bad[:12]} does not have the problem, so there is nothing to find."
        return Answer("like_good", why)
    is_bad: dict[str, bool | None] = {c: None for c, n in tried.items() if n >= MOST_TRIES}
    like_bad = {Outcome.SUPPORTED: True, Outcome.REFUTED: False}
    is_bad |= {commit: like_bad.get(judged.outcome) for commit, judged in outcomes.items()}
    # Only an error in one direction matters here, which is half of each two-sided risk.
    right = math.prod(1 - judged.level / 2 for judged in outcomes.values())
    found = _narrowed(case, commits, is_bad)
    if isinstance(found, Answer) and found.outcome == "named":
        return replace(found, why=f"{found.why} The probability that this is right is {right:.0%}.")
    return found


def _narrowed(
    case: Case, commits: Mapping[str, str], is_bad: Mapping[str, bool | None]
) -> str | Answer:
    """Return the commit to try next, or the answer when none is left between good and bad.

    ``is_bad`` has each commit that was tried: True if it behaves like the bad one, None if unclear.
    """
    names = list(commits)
    skipped = [path.stem for path in (case.directory / "evidence").glob(f"{SKIPPED}*.txt")]
    like_good = max((names.index(c) for c, bad in is_bad.items() if bad is False), default=-1)
    like_bad = min((names.index(c) for c, bad in is_bad.items() if bad), default=len(names) - 1)
    between = range(like_good + 1, like_bad)
    closed = {*is_bad, *(name.removeprefix(SKIPPED) for name in skipped)}
    if left := [place for place in between if names[place] not in closed]:
        middle = (like_good + like_bad) / 2
        return names[min(left, key=lambda place: abs(place - middle))]
    suspects = [commits[name] for name in names[like_good + 1 : like_bad + 1]]
    notes = tuple(f"build failed, skipped: evidence/{name}.txt" for name in sorted(skipped))
    if len(suspects) == 1:
        return Answer("named", f"It was {suspects[0]}.", notes)
    why = f"It is one of {len(suspects)} commits that can't be told apart."
    return Answer("undecided", why, (*suspects, *notes))


def _check_good(case: Case, control: Bundle, expect: str) -> None:
    result = parse(expect, "expect").evaluate(signals.compute(control))
    if result.tri is not Tri.YES:
        case.save(runs=())  # the same command runs it again
        seen = ", ".join(f"{leaf.signal} was {show(leaf.value)}" for leaf in result.leaves)
        raise UsageError(
            f"refused: The good commit does not meet {expect} ({seen}). Choose another commit or "
            f"another expectation. Its run is {control.root}"
        )


def _between(repository: Path, good: str, bad: str) -> dict[str, str]:
    """Return the commits after the good one, up to and including the bad one.

    Each is mapped to the commit to blame if it is the first bad one: itself if the good commit is
    older, else its successor. Empty when neither is an ancestor of the other.
    """
    if git.is_ancestor(repository, good, bad):
        return {commit.hash: str(commit) for commit in git.commits(repository, good, bad)}
    if not git.is_ancestor(repository, bad, good):
        return {}
    newer = git.commits(repository, bad, good)
    older = [bad, *(commit.hash for commit in newer)]
    return dict(reversed(list(zip(older, map(str, newer), strict=False))))
