"""Measures the cost per message across many commits, and finds the commits that changed it.

Each revision is compared with the previous revision. The results are saved, so running the command
again only performs the missing comparisons.
"""

from __future__ import annotations

import dataclasses
import re
from collections.abc import Iterable, Iterator, Sequence
from pathlib import Path
from statistics import median
from typing import Annotated

from msgspec import Meta
from msgspec.structs import replace

from wktriage.case import history
from wktriage.case.document import LIMITS, MOVED, WEAK, Answer, Comparison, Run
from wktriage.case.history import Change, Revision
from wktriage.case.registration import Side
from wktriage.case.results import known
from wktriage.case.store import Case
from wktriage.core import commands, git
from wktriage.core.errors import UsageError
from wktriage.diagnosis import signals
from wktriage.diagnosis.signals.hosts import FULL_CPU_SHARE
from wktriage.diagnosis.text import counted
from wktriage.request.options import described
from wktriage.run.bench import Bench
from wktriage.stack.builds import BuildError
from wktriage.trials import changes
from wktriage.trials.designs import commits
from wktriage.trials.engine import Plan
from wktriage.trials.search import Search

CLAIM = re.compile(r"^perf\b|optimi[sz]|faster", re.IGNORECASE)
CLAIMS_SHOWN = 3
"""The maximum number of commit subjects that claim a speedup to show for one change."""


class Options(commits.Options, frozen=True):
    """The options of ``history``."""

    refs: Annotated[
        str | None, described("A range A..B, or a comma-separated list of revisions.")
    ] = None
    every: Annotated[int, Meta(ge=1), described("Take every Nth commit.")] = 1


class HistorySearch(Search[Options]):
    """Plot the cost per message of many revisions.

    The command requires --refs A..B or a list of revisions, --stack-build-command and
    --wukongim-checkout DIR. Each revision is compared with the previous one, and earlier
    comparisons are reused. The HTML report names the commits that changed a cost or the latency.

    \b
    Exit codes:
      0  The revisions were compared, whether or not a cost changed.
      2  An argument is invalid, or a requirement is not met.
      4  Too few revisions could be measured.
    """

    OPTIONS = Options
    PLAYBOOK = "history.yml"
    EXIT_CODES = {"same": 0, "changed": 0}

    def begin(self, *, dry: bool) -> Case | None:
        _revisions(self.options, self.bench)
        subject = self.options.subject(self.bench, "history")
        case = self.open_case(subject, "How did the cost per message change over time?", dry=dry)
        if case is not None and not dry:
            # Failed builds are tried again: a compiler may have been missing, or the network down.
            earlier = history.read(case)
            history.write(case, replace(earlier, rows=tuple(r for r in earlier.rows if r.bundle)))
        return case

    def step(self, case: Case) -> Plan | Answer:
        options, bench = self.options, self.bench
        revisions, question = _revisions(options, bench), commits.Question(options.run)
        unbuilt = {row.commit: row.problem for row in history.read(case).rows if not row.bundle}
        compared: list[Comparison] = []
        plan = None
        while plan is None:
            left = [each.hash for each in revisions if each.hash not in unbuilt][len(compared) :]
            if len(left) < 2:
                break
            try:
                found = commits.step(case, (left[0], left[1]), question, options, bench)
            except BuildError as exc:
                unbuilt[exc.commit] = str(exc)
                continue
            if isinstance(found, Plan):
                title = f"{counted(len(left) - 1, 'comparison')} left. {found.title}"
                plan = dataclasses.replace(found, title=title)
            else:
                compared.append(found)
        rows = [_row(case, each, compared, unbuilt.get(each.hash)) for each in revisions]
        measured = tuple(row for row in rows if row.bundle or row.problem)
        history.write(case, history.History(rows=measured, changes=tuple(_changes(case, compared))))
        if plan is not None:
            return plan
        answer = _answer(case, rows, compared, Path(bench.code(revisions[-1].hash).repository))
        method = " ".join(answer.details) or "Each revision was compared with the one before."
        changes.publish(case, answer, method, (), (), bench.runs_dir)
        return answer

    def supporting(self, case: Case, answer: Answer) -> Iterable[Run]:
        """Return only the runs that passed. A failing revision does not invalidate the history."""
        return (run for run in case.document.counted.runs if run.passed)


def _row(
    case: Case, revision: git.Commit, compared: Sequence[Comparison], unbuilt: str | None
) -> Revision:
    """Return the row of a revision, with the medians of its runs that carried their load."""
    row = Revision(revision.hash, revision.day, revision.subject, problem=unbuilt)
    runs = [
        run
        for each in compared
        for commit, side in zip((each.base, each.head), Side, strict=True)
        for run in case.document.series(each.series).counted_runs(side)
        if commit == revision.hash
    ]
    if not runs:
        return row
    usable = [run.values for run in runs if run.values and run.passed]
    values = {name: known([run.get(name) for run in usable]) for name in (*LIMITS, *WEAK)}
    return replace(
        row,
        bundle=runs[-1].bundle.bundle_id,
        problem=None if usable else runs[-1].failure or "Nothing was measured.",
        full=any(run.get("host_cpu_busy", 0.0) > FULL_CPU_SHARE for run in usable),
        values={name: median(each) for name, each in values.items() if each},
    )


def _changes(case: Case, compared: Sequence[Comparison]) -> Iterator[Change]:
    for each in compared:
        failed = any(run.failure for run in case.document.series(each.series).runs)
        for row in each.rows:
            if row.decides and row.change in MOVED and not failed:
                yield Change(row.signal, each.base, each.head, row.effect.shift or 0.0)


def _answer(
    case: Case, rows: Sequence[Revision], compared: Sequence[Comparison], repository: Path
) -> Answer:
    days = {row.commit: row.day for row in rows}
    details, hints = [], []
    for each in (each for each in compared if each.result.outcome != "same"):
        between = git.commits(repository, each.base, each.head)
        span = f"{each.base[:12]}..{each.head[:12]} ({counted(len(between), 'commit')})"
        moved = [
            f"{signals.title(c.signal)} {100 * c.share:+.1f} %" for c in _changes(case, [each])
        ]
        what = f"{', '.join(moved)}." if moved else each.result.why
        claims = [f'"{commit.subject}"' for commit in between if CLAIM.search(commit.subject)]
        claimed = f" Claimed: {', '.join(claims[:CLAIMS_SHOWN])}" if claims else ""
        details.append(f"{days[each.head]}, {span}: {what}{claimed}")
        if len(between) > 1 and each.result.outcome in MOVED:
            ends = commands.options(good=each.base[:12], bad=each.head[:12])
            hints.append(f"Bisect it with {ends}")
    problems = [f'"{row.subject}": {row.problem}' for row in rows if row.problem][-1:]
    extent = f"{sum(bool(row.values) for row in rows)} of {counted(len(rows), 'revision')} measured"
    outcome, why = "same", "no change between consecutive revisions"
    if changed := sum(each.result.outcome in MOVED for each in compared):
        outcome, why = "changed", counted(changed, "change")
    elif details or not (rows[0].values and rows[-1].values):
        outcome, why = "unclear", "not enough evidence to rule out a change"
    return Answer(outcome, f"{extent}, {why}.", tuple(hints), (*details, *problems))


def _revisions(options: Options, bench: Bench) -> list[git.Commit]:
    """Return the requested revisions in commit order. Raises UsageError."""
    if options.refs is None:
        raise UsageError(
            "history needs a list of revisions. Add --refs A..B or --refs A,B,C. To measure only "
            "every Nth commit of a range, add --every N."
        )
    hashes: list[str] = []
    for ref in options.refs.split(","):
        first, range_, last = ref.strip().partition("..")
        code = bench.code(last or "HEAD" if range_ else first)
        repository = Path(code.repository)
        if range_:
            between = git.commits(repository, bench.code(first).commit, code.commit)
            hashes += [each.hash for each in between[:: options.every] + between[-1:]]
        else:
            hashes.append(code.commit)
    if len(set(hashes)) < 2:
        raise UsageError(
            f"refs={options.refs} has fewer than two commits that change code. Pass a wider range "
            "or more revisions."
        )
    return git.in_order(repository, hashes)


SEARCH = HistorySearch
