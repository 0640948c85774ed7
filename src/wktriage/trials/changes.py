"""Finds the functions that caused a measured change, and writes a pull request comment."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from pathlib import Path
from statistics import fmean

from msgspec.structs import replace

from wktriage.bundle.bundle import Bundle
from wktriage.bundle.message_paths import traced
from wktriage.case.document import MOVED, Answer, Run, SignalChange
from wktriage.case.results import known
from wktriage.case.store import Case
from wktriage.diagnosis.findings import comparison, summary
from wktriage.diagnosis.findings.evidence import Compared, Total
from wktriage.diagnosis.text import clean, show
from wktriage.profiles.changes import FunctionChange
from wktriage.report.cases import comment
from wktriage.run.verdicts import cached_verdict, open_cached
from wktriage.trials.decisions import costs, waits
from wktriage.trials.decisions.costs import Pairs
from wktriage.verdict.changes import TITLES, short

FUNCTIONS = 3
"""The maximum number of functions to list for one signal."""


def publish(
    case: Case,
    answer: Answer,
    method: str,
    pairs: Pairs,
    rows: Sequence[SignalChange],
    runs_dir: Path,
) -> tuple[SignalChange, ...]:
    """Write the result of a comparison as a pull request comment, a JSON file and an HTML report.

    ``method`` is a sentence that explains how the comparison was made. ``rows`` has one entry for
    each compared signal. The profiles of the runs in ``pairs`` are used to find the functions that
    caused each change.

    Returns:
        A copy of ``rows`` in which each changed signal lists the responsible functions.

    Raises:
        TamperedError: The files of a run were edited.
    """
    last = None
    explained = [row for row in rows if row.change in MOVED]
    if answer.outcome == costs.UNCLEAR and (likeliest := costs.likeliest_regression(rows)):
        explained.append(likeliest)
    if pairs and explained:
        compared = _compared(pairs, runs_dir)
        rows = [
            replace(row, functions=_functions(row, compared)) if row in explained else row
            for row in rows
        ]
    if opened := [run.bundle.unchanged(runs_dir) for pair in pairs for run in pair]:
        base, head = (open_cached(bundle.root) for bundle in opened[-2:])
        last = base, head, cached_verdict(head.root)
    comment.write(case, answer, method, rows, last)
    return tuple(rows)


def record_waits(case: Case, series: str, runs_dir: Path) -> None:
    """Find the call sites whose wait time differs between the base run and the head run.

    The execution traces are compared for each pair of runs that has not been analyzed yet. The
    result is saved in the case, in the ``waits`` field of the head run. Raises TamperedError if the
    files of a run were edited.
    """
    for base, head in case.document.series(series).pairs:
        if head.waits is None:
            found = waits.within_pair(*(traced(_opened(run, runs_dir)) for run in (base, head)))
            trial = next(trial for trial in case.document.trials if head in trial.runs)
            runs = (replace(run, waits=found) if run == head else run for run in trial.runs)
            case.amend(trial, runs=tuple(runs))


def interim_results(pairs: Pairs, runs_dir: Path) -> tuple[str, ...]:
    """Return progress messages that name the functions whose cost appears to have changed.

    The messages are marked as unconfirmed, because the comparison is still running. Raises
    TamperedError if the files of a run were edited.
    """
    found = _compared(pairs, runs_dir).changes if pairs else []
    return tuple(f"unconfirmed result: {text}" for text in _named(found, titled=True))


def _opened(run: Run, runs_dir: Path) -> Bundle:
    """Open a run's bundle, and reuse any profiles and traces that are already in memory."""
    return open_cached(run.bundle.unchanged(runs_dir).root)


def _compared(pairs: Pairs, runs_dir: Path) -> Compared:
    def summarize(run: Run) -> summary.Summary:
        # Only the last pair is still in memory, and opening the others must not evict it.
        bundle = _opened(run, runs_dir) if run in pairs[-1] else run.bundle.unchanged(runs_dir)
        return summary.summarize(bundle, run.values.get)

    return comparison.compare(
        [summarize(base) for base, _ in pairs], [summarize(head) for _, head in pairs]
    )


def _functions(row: SignalChange, compared: Compared) -> tuple[str, ...]:
    """Describe the functions whose cost changed in the same direction as a signal.

    The reported amounts are limited to the signal's own change. Some signals, such as the number of
    calls or commits, have no profile. For such a signal, changes in other costs such as CPU time or
    allocations are reported instead.
    """
    whole = abs((row.effect.shift or 0.0) * fmean(known(row.effect.control) or [0.0]))
    whole *= -1 if row.change == "better" else 1
    alike = [(total, change) for total, change in compared.changes if change.amount * whole > 0]
    # The CPU time that a message needs is part of its latency.
    parts = (row.signal, "cost_cpu") if row.signal in summary.LATENCIES else (row.signal,)
    own = [(total, change) for total, change in alike if total.name in parts]
    if not own:
        return _named(alike, titled=True)
    cut = comparison.within((change for _, change in own), whole)
    return _named(zip((total for total, _ in own), cut, strict=False), titled=False)


def _named(found: Iterable[tuple[Total, FunctionChange]], *, titled: bool) -> tuple[str, ...]:
    """Describe the first few changed functions. With ``titled``, also name the changed cost."""
    texts: dict[str, str] = {}
    for total, change in found:
        title, unit = TITLES[total.name]
        where = f" ({clean(change.frame.position, 80)})" if change.frame else ""
        amount = f"{'+' if change.amount > 0 else '-'}{show(abs(change.amount), unit)}"
        text = f"{short(change.function)}{where} {amount}" + f" ({title})" * titled
        texts.setdefault(change.function, text)
    return tuple(texts.values())[:FUNCTIONS]
