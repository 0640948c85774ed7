"""Measures the cost per message of many commits, and finds those that changed it.

Each revision is compared with the one before, side by side. Later calls only compare what is new.
"""

from __future__ import annotations

import dataclasses
import re
from collections.abc import Iterator, Sequence
from pathlib import Path
from statistics import median

import msgspec
from msgspec.structs import replace

from wktriage.core import git
from wktriage.core.errors import UsageError
from wktriage.diagnosis import signals
from wktriage.experiment import changes, comparison, duet
from wktriage.experiment.bench import Bench, Due
from wktriage.experiment.case import Answer, Case, CommitComparison, find_or_create
from wktriage.experiment.evaluation import known
from wktriage.experiment.options import Options
from wktriage.report.verdict_text import counted
from wktriage.stack.builds import BuildError

ROWS = "history.json"
CLAIM = re.compile(r"^perf\b|optimi[sz]|faster", re.IGNORECASE)
CLAIMS = 3
"""Most claims to show for a change."""
SIGNALS = (*changes.DECIDING, *changes.WEAK)


class Row(msgspec.Struct, frozen=True):
    """The measurements of one revision. ``problem`` says why there are no values.

    ``full`` means that the host had no CPU left, which lowers costs by up to a quarter.
    """

    commit: str
    day: str
    subject: str
    bundle: str | None = None
    problem: str | None = None
    full: bool | None = None
    values: dict[str, float] = {}


class Change(msgspec.Struct, frozen=True):
    """A signal that changed by ``share`` between two commits that were compared directly."""

    signal: str
    after: str
    commit: str
    share: float


class History(msgspec.Struct, frozen=True):
    """The contents of history.json, with rows in commit order."""

    schema_version: int = 1
    rows: tuple[Row, ...] = ()
    changes: tuple[Change, ...] = ()


def begin(options: Options, bench: Bench, *, dry: bool = False) -> Case | None:
    """Find or create the case for the rows; ``dry`` creates none. Raises UsageError."""
    _revisions(options, bench)
    request = options.subject("history")
    question = "How did the cost per message develop?"
    case = find_or_create(Path(options.cases_dir), options.case, request, question, dry=dry)
    if case is not None and not dry:
        # Failed builds are tried again: a compiler may have been missing, or the network down.
        earlier = read(case)
        _write(case, replace(earlier, rows=tuple(row for row in earlier.rows if row.bundle)))
    return case


def step(case: Case, options: Options, bench: Bench, _left: float) -> Due | Answer:
    """Return the next runs or, once all neighbours are compared, the changes."""
    revisions = _revisions(options, bench)
    repository = Path(bench.code(revisions[-1].hash).repository)
    unbuilt = {row.commit: row.problem for row in read(case).rows if not row.bundle}
    compared: list[CommitComparison] = []
    due = None
    while due is None:
        left = [each.hash for each in revisions if each.hash not in unbuilt][len(compared) :]
        if len(left) < 2:
            break
        try:
            commits = left[0], left[1]
            found = comparison.step(case, commits, options.run, options, bench)
        except BuildError as exc:
            unbuilt[exc.commit] = str(exc)
            continue
        if isinstance(found, Due):
            what = f"{found.what}; then {counted(len(left) - 2, 'more revision')}"
            due = dataclasses.replace(found, what=what)
        else:
            compared.append(found)
    rows = [_row(revision, compared, unbuilt.get(revision.hash)) for revision in revisions]
    measured = tuple(row for row in rows if row.bundle or row.problem)
    _write(case, History(rows=measured, changes=tuple(_changes(compared))))
    if due is not None:
        return due
    answer = _answer(rows, compared, repository)
    method = " ".join(answer.details) or "Each revision was compared with the one before."
    changes.publish(case, answer, method, ((), ()), (), bench.runs_dir)
    return answer


def _write(case: Case, history: History) -> None:
    case.keep(ROWS, msgspec.json.format(msgspec.json.encode(history), indent=2))


def _row(revision: git.Commit, compared: Sequence[CommitComparison], unbuilt: str | None) -> Row:
    """Return the row of a revision, with the medians of its runs that carried their load."""
    row = Row(revision.hash, revision.day, revision.subject, problem=unbuilt)
    runs = [
        run
        for each in compared
        for commit, side in zip((each.base, each.head), each.sides, strict=True)
        for run in side
        if commit == revision.hash
    ]
    if not runs:
        return row
    usable = [run.values for run in runs if run.values and not run.failure]
    values = {name: known([run.get(name) for run in usable]) for name in SIGNALS}
    return replace(
        row,
        bundle=runs[-1].bundle.bundle_id,
        problem=None if usable else runs[-1].failure or "Nothing was measured.",
        full=any(run.get("host_cpu_busy", 0.0) > duet.MOST for run in usable),
        values={name: median(each) for name, each in values.items() if each},
    )


def _changes(compared: Sequence[CommitComparison]) -> Iterator[Change]:
    for each in compared:
        for row in changes.deciding(each.rows):
            if row.change in changes.MOVED and not any(run.failure for run in each.runs):
                yield Change(row.signal, each.base, each.head, row.comparison.shift or 0.0)


def _answer(rows: Sequence[Row], compared: Sequence[CommitComparison], repository: Path) -> Answer:
    days = {row.commit: row.day for row in rows}
    details, commands = [], []
    for each in (each for each in compared if each.result.outcome != "same"):
        between = git.commits(repository, each.base, each.head)
        place = f"{each.base[:12]}..{each.head[:12]} ({counted(len(between), 'commit')})"
        moved = [f"{signals.title(c.signal)} {100 * c.share:+.1f} %" for c in _changes([each])]
        what = f"{', '.join(moved)}." if moved else each.result.why
        claims = [f'"{commit.subject}"' for commit in between if CLAIM.search(commit.subject)]
        claimed = f" Claimed: {', '.join(claims[:CLAIMS])}" if claims else ""
        details.append(f"{days[each.head]}, {place}: {what}{claimed}")
        if len(between) > 1 and each.result.outcome in changes.MOVED:
            commands.append(f"Bisect it with -e good={each.base[:12]} -e bad={each.head[:12]}")
    problems = [f'"{row.subject}": {row.problem}' for row in rows if row.problem][-1:]
    extent = f"{sum(bool(row.values) for row in rows)} of {counted(len(rows), 'revision')} measured"
    outcome, why = "same", "no change between neighbours"
    if changed := sum(each.result.outcome in changes.MOVED for each in compared):
        outcome, why = "changed", counted(changed, "change")
    elif details or not (rows[0].values and rows[-1].values):
        outcome, why = "unclear", "not enough to rule out a change"
    return Answer(outcome, f"{extent}, {why}.", tuple(commands), (*details, *problems))


def read(case: Case) -> History:
    """Return the history in a case; it is empty for other kinds of cases."""
    return case.kept(ROWS, History) or History()


def _revisions(options: Options, bench: Bench) -> list[git.Commit]:
    """Return the requested revisions in commit order. Raises UsageError."""
    if options.refs is None:
        raise UsageError(
            "give the revisions: -e refs=A..B or -e refs=A,B,C; -e every=N takes every Nth"
        )
    hashes: list[str] = []
    for ref in options.refs.split(","):
        first, range_, last = ref.strip().partition("..")
        code = bench.code(last or "HEAD" if range_ else first)
        repository = Path(code.repository)
        if range_:
            between = [
                each.hash for each in git.commits(repository, bench.code(first).commit, code.commit)
            ]
            hashes += between[:: options.every] + between[-1:]
        else:
            hashes.append(code.commit)
    if len(set(hashes)) < 2:
        raise UsageError(f"refs={options.refs} has fewer than two commits that change code")
    return git.in_order(repository, hashes)
