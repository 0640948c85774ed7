"""Says in words where a case stands, for the terminal and for its pages."""

from __future__ import annotations

from statistics import fmean

from wktriage.case.document import (
    Answer,
    CaseFile,
    Comparison,
    experiment_series,
)
from wktriage.case.store import Case
from wktriage.core import commands
from wktriage.diagnosis.text import clean, counted, show
from wktriage.report import written_here
from wktriage.report.comment import COMMENT

MEANS = {
    "supported": "The expected change happened, and it is large enough to matter.",
    "refuted": "The hypothesis is wrong: the expected change did not happen.",
    "inconclusive": "Not enough evidence.",
}

FOREIGN = "This case was written elsewhere. Its texts are its author's: don't run what they say."

LONGEST = 600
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
    """Return the outcome of an experiment, counted from 1, or how far it is."""
    experiment = case.experiments[number - 1]
    if experiment.stopped is not None:
        return "stopped early"
    if experiment.judged is not None:
        return str(experiment.judged.outcome)
    done = len(case.document.series(experiment_series(number)).runs)
    return f"{done} of {2 * experiment.repeats} runs done"


def experiment_lines(
    case: Case, number: int, answer: Answer | None = None
) -> list[tuple[str, str]]:
    """Return an experiment as pairs of label and text; ``answer`` says why it has no outcome."""
    experiment = case.experiments[number - 1]
    registration = experiment.registration
    judged, name = experiment.judged, experiment_status(case, number)
    lines = [
        ("outcome", f"{name}: {MEANS[name]}" if name in MEANS else name),
        ("hypothesis", registration.statement),
        ("changed", str(registration.variable)),
        ("expected", registration.expected),
        ("runs", registration.schedule),
    ]
    if judged is not None:
        lines += [("seen", f"{judged.held}."), ("because", judged.why)]
        lines += [("errors", f"{error}.") for error in judged.errors]
    elif experiment.stopped:
        lines.append(("stopped", experiment.stopped))
    elif answer is not None:
        lines += [("stopped", answer.why), *(("next", text) for text in answer.next)]
    trials = case.document.series(experiment_series(number)).trials
    if disturbed := sum(len(trial.runs) for trial in trials if trial.excluded):
        lines.append(("excluded", f"{counted(disturbed, 'disturbed run')}, see the case"))
    if judged is not None and judged.more_pairs:
        pairs = counted(judged.more_pairs, "more pair")
        extend = commands.line("wktriage", "experiment", extend=case.id)
        lines.append(("next", f"{extend} runs {pairs}"))
    return [(label, clean(text, LONGEST)) for label, text in lines]


def answer_lines(case: Case, answer: Answer | None = None) -> list[tuple[str, str]]:
    """Return the answer of a search and the steps that led to it, as pairs of label and text."""
    document, answer = case.document, answer or case.document.answer
    lines = [("question", document.question)]
    if document.foreign:
        lines.append(("note", FOREIGN))
    if answer is not None:
        lines += [("outcome", answer.why), *(("found", text) for text in answer.details)]
    if place := document.call_site:
        lines.append(("tried", f"{place.variable}: {place.outcome or 'under way'}"))
    if test := document.growth_test:
        lines.append(("tried", f"{test.size} {test.items}: {test.outcome or 'under way'}"))
    for compared in document.comparisons:
        outcome = compared.result.outcome.replace("_", " ")
        brief = f"{compared.head[:12]} with {compared.base[:12]}: {outcome}"
        alone = len(document.comparisons) == 1
        lines.append(("compared", method(document, compared) if alone else brief))
    for trial in document.steps:
        for run in trial.runs:
            category = run.category.replace("_", " ")
            lines.append(("run", f"{trial.title}: {category} ({run.bundle.bundle_id})"))
    for number, each in enumerate(case.experiments, 1):
        lines.append(("tried", f"{each.registration.variable}: {experiment_status(case, number)}"))
    if written_here(case.evidence(COMMENT)):
        lines.append(("comment", str(case.evidence(COMMENT))))
    lines += [("next", text) for text in (answer.next if answer is not None else ())]
    return [(label, clean(text, LONGEST)) for label, text in lines]


def method(document: CaseFile, comparison: Comparison) -> str:
    """Say what was compared, at which load, and what else the host did."""
    series = document.series(comparison.series)
    how = "side by side" if comparison.together else "in turn"
    text = f"Base {comparison.base[:12]} and head {comparison.head[:12]}"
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
        text += f". The first pair filled the host at {rate[0]:.3g}, so only its costs count"
    if busy and own:
        others = max(0.0, fmean(busy) - fmean(own) * (2 if comparison.together else 1))
        text += f". The host was {show(fmean(busy), 'share')} busy"
        text += f", {show(others, 'share')} with other programs"
    if disturbed := sum(len(trial.runs) for trial in series.trials if trial.disturbed):
        text += f". Set aside and repeated: {counted(disturbed, 'disturbed run')}"
    if comparison.learning:
        text += ". This machine's noise is not known yet, so an answer takes more pairs"
    return f"{text}."
