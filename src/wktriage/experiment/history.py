"""Measures the cost per message of many commits, and finds those that changed it.

Each commit is run once, briefly, and its row is kept in the case. Later calls only run commits that
have no row yet.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from pathlib import Path
from statistics import median

import msgspec
from msgspec.structs import replace

from wktriage.bundle.readers.jsonl import number
from wktriage.core import git
from wktriage.core.errors import UsageError
from wktriage.diagnosis import signals
from wktriage.experiment import regress
from wktriage.experiment.bench import Bench
from wktriage.experiment.case import Answer, Case, Run, find_or_create
from wktriage.experiment.options import Options
from wktriage.experiment.runner import Due
from wktriage.experiment.statistics import FEWEST_OF_SERIES, steps
from wktriage.report.verdict_text import counted
from wktriage.request import code as codes
from wktriage.stack.builds import BuildError

ROWS = "history.json"
WINDOW = {**regress.WINDOW, "duration": 20, "profile_seconds": 0}
CLAIM = re.compile(r"^perf\b|optimi[sz]|faster", re.IGNORECASE)
CLAIMS = 5
"""Most claims to show for a change."""
SIGNALS = (*regress.DECIDING, *regress.TIMES, *regress.WEAK)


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
    """A signal that changed by ``share`` between two measured commits.

    ``commits`` is how many there are after ``after`` up to ``commit``. ``claims`` are those whose
    subject promises better performance.
    """

    signal: str
    after: str
    commit: str
    share: float
    commits: int = 1
    claims: tuple[str, ...] = ()


class History(msgspec.Struct, frozen=True):
    """The contents of history.json, with rows in commit order."""

    schema_version: int = 1
    rows: tuple[Row, ...] = ()
    changes: tuple[Change, ...] = ()


def begin(options: Options, bench: Bench, *, dry: bool = False) -> Case | None:
    """Find or create the case for the rows; ``dry`` creates none. Raises UsageError."""
    command = bench.code(_revisions(options, bench)[-1].hash).command
    run = {**WINDOW, **options.load}
    request = {"program": "history", "build": codes.digest(command), "run": run}
    question = "How did the cost per message develop?"
    case = find_or_create(Path(options.cases_dir), options.case, request, question, dry=dry)
    if case is not None and not dry:
        # Failed builds are tried again: a compiler may have been missing, or the network down.
        earlier = read(case)
        _write(case, replace(earlier, rows=tuple(row for row in earlier.rows if row.bundle)))
    return case


def step(case: Case, options: Options, bench: Bench, _left: float) -> Due | Answer:
    """Return the next run or, once all revisions have a row, the changes."""
    rows = {row.commit: row for row in read(case).rows}
    missing = [each for each in _revisions(options, bench) if each.hash not in rows]
    due = None
    # Ordered by hash, which is as good as random, so that a drift of the machine isn't a change.
    for done, revision in enumerate(sorted(missing, key=lambda each: each.hash)):
        row = Row(revision.hash, revision.day, revision.subject)
        ran = [run for run in case.document.runs if run.what.startswith(revision.hash[:12])]
        if ran:
            row = _measured(row, ran[-1], bench)
        else:
            try:
                case.keep(*bench.build(revision.hash))
            except BuildError as exc:
                row = replace(row, problem=str(exc))
            else:
                values = {**WINDOW, **options.run, codes.CODE: revision.hash}
                what = f"{revision}, {counted(len(missing) - done, 'revision')} left"
                due = Due(what, bench.named(values))
                break
        rows[row.commit] = row
    repository = Path(bench.code(_revisions(options, bench)[-1].hash).repository)
    ordered = [rows[commit.hash] for commit in git.in_order(repository, rows)]
    history = History(rows=tuple(ordered), changes=tuple(_changes(ordered, repository)))
    _write(case, history)
    return due or _answer(history)


def _write(case: Case, history: History) -> None:
    case.keep(ROWS, msgspec.json.format(msgspec.json.encode(history), indent=2))


def _measured(row: Row, run: Run, bench: Bench) -> Row:
    """Return the row of a revision with the results of its run."""
    seen = signals.compute(run.bundle.open(bench.runs_dir))
    row = replace(row, bundle=run.bundle.bundle_id, full=regress.full(seen))
    if seen.value("cost_cpu") is None:
        return replace(row, problem=f"no costs, verdict {run.category.replace('_', ' ')}")
    values = {name: number(seen.value(name)) for name in SIGNALS}
    return replace(row, values={name: v for name, v in values.items() if v is not None})


def _answer(history: History) -> Answer:
    rows = {row.commit: row for row in history.rows}
    lines = []
    changed = {change.commit for change in history.changes}
    for commit in (commit for commit in rows if commit in changed):
        changes = [each for each in history.changes if each.commit == commit]
        moved = [f"{signals.title(each.signal)} {100 * each.share:+.1f} %" for each in changes]
        # Without hashes, which are redacted next to words such as "pass"; the table has them.
        first, place = changes[0], f'"{rows[commit].subject}"'
        if first.commits > 1:
            place = f"the {first.commits} commits up to {place}"
        claims = f". Claimed: {', '.join(first.claims)}" if first.claims else ""
        lines.append(f"{rows[commit].day}: {', '.join(moved)}, in {place}{claims}")
    failed = [row for row in history.rows if row.problem]
    measured = len(rows) - len(failed)
    extent = f"{measured} of {counted(len(rows), 'revision')} measured"
    if lines:
        return Answer("changed", f"{extent}, {counted(len(lines), 'change')}.", tuple(lines))
    problems = tuple(f'"{row.subject}": {row.problem}' for row in failed[-1:])
    if measured < FEWEST_OF_SERIES:
        why = f"{extent}, but it takes {FEWEST_OF_SERIES} to tell a change from noise."
        more = "Add revisions, or compare two of them with wktriage regress."
        return Answer("unclear", why, problems or (more,))
    if history.rows[-1].problem:
        return Answer("unclear", f"{extent}, without a change, but not the newest.", problems)
    return Answer("same", f"{extent}, no change.", problems)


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
    if not hashes:
        raise UsageError(f"refs={options.refs} has no commit that changes code")
    return git.in_order(repository, hashes)


def _changes(rows: Sequence[Row], repository: Path) -> Iterator[Change]:
    """Yield the changes that are large enough to matter and exceed the noise between neighbours."""
    for name in (*regress.DECIDING, *regress.TIMES):
        known = [row for row in rows if name in row.values]
        values = [row.values[name] for row in known]
        places = steps(values)
        for begin, place, end in zip(
            [0, *places], places, [*places[1:], len(values)], strict=False
        ):
            share = median(values[place:end]) / median(values[begin:place]) - 1
            if abs(share) >= regress.least_effect(name):
                after, commit = known[place - 1].commit, known[place].commit
                between = git.commits(repository, after, commit)
                claims = [f'"{each.subject}"' for each in between if CLAIM.search(each.subject)]
                yield Change(name, after, commit, share, len(between), tuple(claims[:CLAIMS]))
