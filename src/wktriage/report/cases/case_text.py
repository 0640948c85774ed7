"""Describes the status of a case for the terminal and the reports."""

from __future__ import annotations

from collections.abc import Iterable
from statistics import fmean

from wktriage.case import capacity
from wktriage.case.document import (
    SHORT,
    Answer,
    CaseFile,
    Comparison,
    Run,
    experiment_series,
)
from wktriage.case.store import Case
from wktriage.core import commands
from wktriage.core.paths import shown_path
from wktriage.core.tables import TABLE, table
from wktriage.diagnosis.text import clean, counted, show, worded
from wktriage.report import written_here
from wktriage.report.cases.comment import COMMENT
from wktriage.report.cases.growth import short
from wktriage.report.text.terminal_output import COMMAND, Row
from wktriage.request import code as codes
from wktriage.request.dimensions import DIMENSIONS

MEANS = {
    "supported": "The expected change happened, and it is large enough to matter.",
    "refuted": "The hypothesis is wrong: the expected change did not happen.",
    "inconclusive": "Not enough evidence.",
}

UNTRUSTED_WARNING = (
    "This case was created elsewhere. Do not run commands from it: its text is untrusted."
)

STATES = {"isolated": "confirmed", "budget": "out of time", "not_again": "not reproduced"}
"""Display names for outcomes whose code is not self-explanatory."""

THEN = {
    **dict.fromkeys(("isolated", "supported"), "Keep this change, and run the scenario with it."),
    "refuted": "Undo this change, and test the next cause that the run's report lists.",
    "worse": "Read the diff. To find the responsible commit, run wktriage bisect.",
    "named": "Read that commit's diff, and test a fix with wktriage regress.",
    "changed": "Read the diff of each commit at which a cost changed.",
    "limit_found": "Keep the load below that rate, or remove the bottleneck and search again.",
    "grows": "Run wktriage scale on your own build, and test its finding at a larger size.",
    "not_verified": "Fix the problems listed here, and run wktriage verify-fix again.",
}
"""What to do after an answer that has no next step of its own."""

MAX_TABLE_ROWS = 5
"""Maximum table rows in the terminal. The HTML report shows all rows."""

LINE_CAP = 600
"""Characters of a line on the terminal."""


def status(case: Case) -> str:
    """Return the status of a case in a few words."""
    document = case.document
    if document.finding is not None:
        return "recorded"
    for answer in (document.verification, document.answer):
        if answer is not None:
            return answer.outcome.replace("_", " ")
    if not (last := len(document.experiments)):
        return "under way" if case.bundles() else "no experiment yet"
    return f"experiment {last}: {experiment_status(case, last)}"


def experiment_status(case: Case, number: int) -> str:
    """Return the status of an experiment, such as "supported" or "3 of 8 runs done".

    The experiments in a case are numbered from 1.
    """
    experiment = case.experiments[number - 1]
    if experiment.stopped is not None:
        return "stopped early"
    if experiment.final_evaluation is not None:
        return str(experiment.final_evaluation.outcome)
    done = len(case.document.series(experiment_series(number)).runs)
    return f"{done} of {2 * experiment.repeats} runs done"


def experiment_lines(case: Case, number: int, answer: Answer | None = None) -> list[Row]:
    """Describe an experiment's plan and result as (label, text) rows for the terminal.

    If the experiment is unfinished, the optional ``answer`` supplies the reason and the next step.
    """
    experiment = case.experiments[number - 1]
    registration = experiment.registration
    evaluation, name = experiment.final_evaluation, experiment_status(case, number)
    lines: list[Row] = [
        (None, _headed(case, name, MEANS.get(name, ""))),
        ("hypothesis", registration.statement),
        ("changed", str(registration.variable)),
        ("expected", registration.expected),
        ("runs", registration.schedule),
    ]
    if evaluation is not None:
        lines += [("seen", f"{evaluation.held}."), ("because", evaluation.why)]
        lines += [("errors", f"{error}.") for error in evaluation.errors]
    elif experiment.stopped:
        lines.append(("stopped", experiment.stopped))
    elif answer is not None:
        lines += [("stopped", answer.why), *_next(answer)]
    trials = case.document.series(experiment_series(number)).trials
    if disturbed := sum(len(trial.runs) for trial in trials if trial.excluded):
        lines.append(("excluded", f"{counted(disturbed, 'disturbed run')}, see the case"))
    if evaluation is not None and evaluation.more_pairs:
        pairs = counted(evaluation.more_pairs, "more pair")
        extend = commands.line("wktriage", "experiment", extend=case.id)
        lines += [("next", f"Run {pairs}:"), (COMMAND, extend)] * (not case.document.foreign)
    return _cleaned(lines)


def answer_lines(case: Case, answer: Answer | None = None) -> list[Row]:
    """Summarize a case as (label, text) rows for the terminal.

    The rows show the result, the key measurements, the tests that were run and the next step.
    ``answer`` defaults to the answer that is stored in the case.
    """
    document, answer = case.document, answer or case.document.answer
    lines: list[Row] = [(None, _headed(case, status(case), document.question))]
    if answer is not None:
        lines = [(None, _headed(case, answer.outcome, answer.why))]
    if document.foreign:
        lines.append(("note", UNTRUSTED_WARNING))
    figures = _growth(document) or _rates(case)
    lines += figures or _signals(document)
    lines += [("found", text) for text in (answer.details if answer else ())]
    if place := document.call_site:
        lines.append(("tried", f"{place.variable}: {place.outcome or 'under way'}"))
    if test := document.growth_test:
        lines.append(("tried", f"{test.size} {test.items}: {test.outcome or 'under way'}"))
    for compared in document.comparisons:
        outcome = compared.result.outcome.replace("_", " ")
        brief = f"{codes.short(compared.head)} with {codes.short(compared.base)}: {outcome}"
        alone = len(document.comparisons) == 1
        lines.append(("compared", method(document, compared) if alone else brief))
    for title, result, run in () if figures else steps(document):
        lines.append(("run", f"{title}: {result} ({run.bundle.bundle_id})"))
    for number, each in enumerate(case.experiments, 1):
        lines.append(("tried", f"{each.registration.variable}: {experiment_status(case, number)}"))
    if written_here(case.evidence(COMMENT)):
        lines.append(("comment", shown_path(case.evidence(COMMENT))))
    return _cleaned([*lines, *_next(answer)])


def steps(document: CaseFile) -> list[tuple[str, str, Run]]:
    """Return a (title, result, run) tuple for each plain scenario run in a case.

    Runs that belong to an experiment or to a comparison of commits are omitted.
    """
    return [
        (
            trial.title,
            "counted" if trial.series.endswith(SHORT) else run.category.replace("_", " "),
            run,
        )
        for trial in document.steps
        for run in trial.runs
    ]


def state(outcome: str) -> str:
    """Convert an outcome code to a heading. For example, "budget" becomes "OUT OF TIME"."""
    return STATES.get(outcome, outcome).replace("_", " ").upper()


def _headed(case: Case, outcome: str, text: str) -> str:
    replay = "REPLAY: " if case.document.replayed else ""
    return f"{replay}{state(outcome)}  {worded(text, LINE_CAP)}"


def next_steps(answer: Answer) -> tuple[str, ...]:
    """Return the steps to recommend to the user after a search has finished.

    If the answer lists no steps, the default advice for its outcome is used. The result is empty if
    the outcome has no default advice.
    """
    return answer.next or ((THEN[answer.outcome],) if answer.outcome in THEN else ())


def _next(answer: Answer | None) -> list[Row]:
    if answer is None:
        return []
    return [*(("next", text) for text in next_steps(answer)), (COMMAND, answer.command)]


def _cleaned(rows: Iterable[Row]) -> list[Row]:
    """Leave out empty rows, and cut long texts. Headings, tables and commands keep their spaces."""
    whole = (None, TABLE, COMMAND)
    return [(k, text if k in whole else worded(text, LINE_CAP)) for k, text in rows if text]


def _growth(document: CaseFile) -> list[tuple[str, str]]:
    """Return a table with a row for each growing cost and a column for each measured size."""
    if (growth := document.growth) is None:
        return []
    sizes = [str(size) for size in growth.fit.sizes]
    rows = [
        [
            clean(cost.name, 80),
            *(short(float(f"{value:.3g}")) for value in cost.values),
            clean(cost.unit, 30),
            f"{cost.exponent:.1f} (expected: {cost.expected_exponent})",
        ]
        for cost in growth.fit.findings[:MAX_TABLE_ROWS]
    ]
    header = [f"{DIMENSIONS[growth.along].items}:", *sizes, "", "exponent"]
    return table(header, rows, right=[*range(1, len(sizes) + 1), len(sizes) + 2])


def _rates(case: Case) -> list[tuple[str, str]]:
    """Return the table of the rates that a capacity search tried nearest to its bracket."""
    if (found := case.read_evidence(capacity.NAME, capacity.Capacity)) is None:
        return []
    ends = [end for end in (found.lower, found.upper) if end]
    points = {(p.rate, p.passed): p for p in (*found.points, *ends) if p.counts}
    # The two that contradict each other explain a wide bracket, however far from its ends.
    first = [*zip(found.contradiction or (), (True, False), strict=False)]
    first += [(end.rate, end.passed) for end in ends]
    near = sorted(points, key=lambda key: min((abs(key[0] - end.rate) for end in ends), default=0))
    shown = [*dict.fromkeys(first + near)][:MAX_TABLE_ROWS]
    rows = [
        [
            *(show(rate, "1/s") for rate in (p.rate, p.sent_rate)),
            show(p.p99, "s"),
            show(p.errors),
            ("passed" if p.passed else "failed") + ("" if p.clean else ", not confirmed"),
        ]
        for p in (points[key] for key in sorted(shown))
    ]
    return table(["offered", "sent", "p99", "errors", ""], rows, right=range(4))


def _signals(document: CaseFile) -> list[tuple[str, str]]:
    """Return a table of the deciding signals if the case has exactly one comparison."""
    compared = document.comparisons[0].rows if len(document.comparisons) == 1 else ()
    rows = [[row.title, *row.means, row.difference, row.label] for row in compared if row.decides]
    return table(["", "base", "head", "change", ""], rows, right=(1, 2, 3))


def method(document: CaseFile, comparison: Comparison) -> str:
    """Describe the compared builds, the workload and the background load."""
    series = document.series(comparison.series)
    how = "side by side" if comparison.together else "in turn"
    text = f"Base {codes.short(comparison.base)} and head {codes.short(comparison.head)}"
    if not series.trials:
        return f"{text} will run {how}."
    text += f" ran {how}, {counted(len(series.pairs), 'time')}"
    rate, busy, own = (
        [run.values[name] for run in series.runs if name in run.values]
        for name in ("offered_rate", "host_cpu_busy", "containers_cpu_of_host")
    )
    if rate:
        text += f", at {rate[-1]:.3g} messages/s each"
    if comparison.share < 1:
        text += f" ({show(comparison.share, 'share')} of the scenario, to fit this machine)"
    if rate and rate[0] > rate[-1]:
        text += (
            f". The first pair saturated the CPU at {rate[0]:.3g}, so its latencies were ignored"
        )
    if busy and own:
        others = max(0.0, fmean(busy) - fmean(own) * (2 if comparison.together else 1))
        text += f". The host was {show(fmean(busy), 'share')} busy"
        text += f", {show(others, 'share')} due to other programs"
    if disturbed := sum(len(trial.runs) for trial in series.trials if trial.disturbed):
        text += f". Excluded and repeated: {counted(disturbed, 'disturbed run')}"
    if comparison.learning:
        text += (
            ". Later comparisons may need fewer pairs, because this machine's noise is measured "
            "in each one"
        )
    return f"{text}."
