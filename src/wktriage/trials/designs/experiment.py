"""Registers an experiment, plans its control and treatment runs, and evaluates the results."""

from __future__ import annotations

from collections.abc import Iterator
from itertools import islice
from pathlib import Path

from msgspec.structs import replace

from wktriage.bundle import fingerprint
from wktriage.bundle.bundle import Bundle
from wktriage.bundle.comparability import fingerprint_of, measured_mode
from wktriage.case import store
from wktriage.case.document import Experiment, Rules, Run, Series, Subject, experiment_series
from wktriage.case.registration import Registration, Side, Snapshot, effects, parse
from wktriage.case.results import Evaluation, Outcome
from wktriage.case.store import VERDICT, Case
from wktriage.core.errors import UsageError
from wktriage.core.json_files import read_object
from wktriage.core.model import SignalSet, Tri
from wktriage.diagnosis import signals
from wktriage.incidents.run_names import permanent_directory, run_path
from wktriage.report.cases import case_text
from wktriage.request import code as codes
from wktriage.run.bench import Bench, window_of
from wktriage.trials import changes, engine, validity, variables
from wktriage.trials.decisions import costs
from wktriage.trials.decisions.evaluation import evaluate
from wktriage.trials.designs.hypothesis import Options, registration_of
from wktriage.trials.designs.validation import Control, refusals
from wktriage.trials.engine import Plan
from wktriage.verdict.classification import analyze

MOST_EQUAL_RUNS = 24
"""Maximum number of earlier runs read to measure the host's noise; each takes a second."""


def open_bundle(name: str, runs_dir: Path) -> Bundle:
    """Open the bundle of the run that the user named.

    An archive is unpacked into the user's cache, so that its files remain available to later
    commands. Raises UsageError if the run is not found or cannot be read.
    """
    return Bundle.open(permanent_directory(run_path(name, runs_dir)))


def validated(options: Options, bench: Bench) -> tuple[Case | None, Registration, int]:
    """Validate the options of an experiment without writing any files.

    Returns:
        A tuple ``(case, registration, number)``. ``case`` is None if no case exists yet.
            ``registration`` defines the experiment. ``number`` is the experiment's position in the
            case, starting at 1, or 0 if the experiment is new.

    Raises:
        UsageError: The experiment is not allowed. The message lists all reasons.
    """
    if options.control is None:
        raise UsageError(
            "The experiment has no control run. Add --control <bundle> with the run to start "
            "from, or --extend <case> to continue an inconclusive experiment."
        )
    bundle = open_bundle(options.control, bench.runs_dir)
    control = Control(bundle, analyze(bundle), signals.compute(bundle))
    registration, impossible = registration_of(options, bench, control), []
    try:
        registration = replace(registration, inputs=digest(registration, bench))
    except UsageError as exc:
        impossible = [str(exc)]
    case = _case_of(options, registration)
    number = _registered(case, registration, options) if case and not impossible else 0
    if number:
        return case, registration, number
    inputs = control.fingerprint["inputs"]
    treatment = variables.applied(inputs, registration.variable)
    if registration.variable.kind != "code":  # its inputs are known after the build
        try:
            request = bench.request(bundle, treatment, registration.duration)
            treatment = bench.predict(request, inputs)
        except UsageError as exc:
            impossible = [str(exc)]
    found = refusals(control, registration, treatment, case, bench, code_only=options.code_only)
    reasons = [*(f"refused ({name}): {why}" for name, why in found.items()), *impossible]
    if reasons:
        raise UsageError("\n".join(reasons))
    return case, registration, 0


def digest(registration: Registration, bench: Bench) -> str:
    """Return a hash of the inputs that an experiment's runs would have on the current stack.

    Raises UsageError if the stack cannot run the experiment.
    """
    control = registration.control.open(bench.runs_dir)
    values = bench.request(control, fingerprint_of(control)["inputs"], registration.duration)
    built = registration.variable.kind != "code" and codes.CODE not in values
    return bench.digest(values, built=built)


def register(options: Options, bench: Bench) -> tuple[Case, int]:
    """Save an experiment in a case, and return the case and the experiment's number.

    If an identical experiment already exists, that experiment is reused. Raises UsageError if the
    experiment is not allowed, and BuildError if the code under test does not build.
    """
    case, registration, number = validated(options, bench)
    if case is not None and number:
        return case, number
    control = registration.control.open(bench.runs_dir)
    built = []
    if registration.variable.kind == "code":
        built = [bench.build(str(registration.variable.before)), bench.build(options.value)]
    registration = replace(registration, snapshot=_snapshot(control, bench))
    if case is None:
        case = Case.create(options.cases, registration.question, Subject(), options.case)
    if not case.evidence(VERDICT).is_file():
        case.keep_verdict(analyze(control))
    for name, output in built:
        case.write_evidence(name, output)
    return case, case.register(registration)


def step(case: Case, number: int, bench: Bench) -> Plan | Experiment:
    """Advance the experiment with the given number by one step.

    Returns a ``Plan`` if more runs are needed. Otherwise, returns the finished ``Experiment`` with
    its result. Raises TamperedError if the files of an earlier run were replaced or edited.
    """
    experiment, series = case.experiments[number - 1], _series(case, number)
    if experiment.stopped or experiment.final_evaluation:
        return experiment
    registration, done = experiment.registration, len(series.runs)
    looked = len(experiment.outcomes[-1].held.treatment) if experiment.outcomes else 0
    # Ranks and counts are only tested after the planned runs, ratios within pairs after each.
    early = registration.together and all(effects(parse(registration.expected, "")))
    if done > 2 * looked and (why := _stop(registration, series, bench)):
        experiment = replace(experiment, stopped=why)
    elif done >= 2 * experiment.repeats or (early and done > 2 * max(1, looked)):
        result = _evaluation(experiment, series, bench)
        clear = result.outcome is not Outcome.INCONCLUSIVE
        repeats = done // 2 if clear else experiment.repeats
        experiment = replace(experiment, outcomes=(*experiment.outcomes, result), repeats=repeats)
    if experiment.stopped or experiment.final_evaluation:
        method = f"{registration.variable}, run {registration.schedule}."
        rows = costs.rows(series.pairs, {})
        changes.publish(case, experiment.answer, method, series.pairs, rows, bench.runs_dir)
    case.change(number, experiment)
    return (
        experiment
        if experiment.stopped or experiment.final_evaluation
        else _plan(case, number, bench)
    )


def _series(case: Case, number: int) -> Series:
    return case.document.series(experiment_series(number))


def _plan(case: Case, number: int, bench: Bench) -> Plan:
    experiment, series = case.experiments[number - 1], _series(case, number)
    registration = experiment.registration
    control = registration.control.unchanged(bench.runs_dir)
    inputs = {Side.CONTROL: fingerprint_of(control)["inputs"]}
    inputs[Side.TREATMENT] = variables.applied(inputs[Side.CONTROL], registration.variable)
    order = registration.order(experiment.repeats)
    sides = engine.next_sides(series, together=registration.together, order=order)
    done, total = len(series.counted), 2 * experiment.repeats // len(sides)
    title = f"run {done + 1} of {total}"
    if registration.together:
        title = f"pair {done + 1} of at most {total}"
    lines = case_text.experiment_lines(case, number)[1:]
    return Plan(
        experiment_series(number),
        title,
        {side: bench.request(control, inputs[side], registration.duration) for side in sides},
        Rules(
            registration.control,
            registration.variable,
            registration.snapshot,
            registration.disturbed_if,
        ),
        left=(1 if registration.together else total - done, total - done),
        purpose="experiment",
        reported=False,
        introduction=(f"case {case.id}, experiment {number}", *(text for _, text in lines)),
    )


def _stop(registration: Registration, series: Series, bench: Bench) -> str | None:
    """Return why the last trial that counts ends the experiment; None if it doesn't."""
    for run in series.counted[-1].runs:
        for name, text in run.stops.items():
            if name not in registration.stops:
                return f"Hard stop: {text}"
        if stop_if := registration.stop_if:
            seen = signals.compute(run.bundle.open(bench.runs_dir))
            if parse(stop_if, "stop_if").evaluate(seen).tri is Tri.YES:
                return f"The stop condition holds: {stop_if}"
    return None


def _evaluation(experiment: Experiment, series: Series, bench: Bench) -> Evaluation:
    control, treatment = (
        [signals.compute(run.bundle.unchanged(bench.runs_dir)) for run in series.counted_runs(side)]
        for side in (Side.CONTROL, Side.TREATMENT)
    )
    most = 0 if experiment.registration.together else MOST_EQUAL_RUNS
    result = evaluate(
        experiment.registration,
        control,
        treatment,
        spent=[look.level for look in experiment.outcomes],
        equal_runs=list(islice(_equal_runs(experiment.registration, series, bench), most)),
    )
    if result.outcome is Outcome.SUPPORTED and (why := validity.first(supporting(series))):
        why = f"The expected change happened, but a run is invalid. {why}"
        return replace(result, outcome=Outcome.INCONCLUSIVE, why=why, more_pairs=None)
    return result


def supporting(series: Series) -> list[Run]:
    """Return the runs to check for validity before an experiment's result is accepted.

    All treatment runs are included. Control runs are expected to fail, so a control run is included
    only if it lacks evidence.
    """
    blind = (run for run in series.counted_runs(Side.CONTROL) if run.lacks_evidence)
    return [*series.counted_runs(Side.TREATMENT), *blind]


def _case_of(options: Options, registration: Registration) -> Case | None:
    """Return the case that the options name, or else the newest one with the same control."""
    if options.case is not None:
        return store.find(options.cases, options.case)
    for case in store.readable(options.cases):
        controls = [each.registration.control.manifest_sha256 for each in case.experiments]
        if registration.control.manifest_sha256 in controls and not case.document.foreign:
            return case
    return None


def _registered(case: Case, asked: Registration, options: Options) -> int:
    """Return the number of the newest experiment with the same registration, or 0."""
    names = ("variable", "expected", "min_effect", "duration", "attribution_only", "together")
    for number, experiment in reversed(list(enumerate(case.experiments, 1))):
        earlier = experiment.registration
        same = (
            all(getattr(earlier, name) == getattr(asked, name) for name in names)
            and earlier.inputs == asked.inputs
            and earlier.control.manifest_sha256 == asked.control.manifest_sha256
            and options.repeats in (None, earlier.repeats, experiment.repeats)
            and options.seed in (None, earlier.seed)
        )
        # An experiment that stopped early is registered again.
        if same and not experiment.stopped:
            return number
    return 0


def _snapshot(control: Bundle, bench: Bench) -> Snapshot | None:
    """Save the data that every run starts with, if the control ran on accumulated data."""
    document = fingerprint_of(control)
    if measured_mode(document) != "accumulated":
        return None
    values = bench.request(control, document["inputs"], window_of(control))
    return engine.snapshot(values, f"after-{control.bundle_id[:16].lower()}", bench)


def _equal_runs(registration: Registration, series: Series, bench: Bench) -> Iterator[SignalSet]:
    """Yield the signals of other runs with the control's inputs: their differences are noise."""
    control = fingerprint_of(registration.control.open(bench.runs_dir))
    own = {run.bundle.bundle_id for trial in series.trials for run in trial.runs}
    own.add(registration.control.bundle_id)
    for path in sorted(bench.runs_dir.glob("[!.]*/fingerprint.json"), reverse=True):
        document = read_object(path) or {}
        inputs = document.get("inputs")
        if path.parent.name in own or not isinstance(inputs, dict):
            continue
        if fingerprint.current(document)["inputs"] != control["inputs"]:
            continue
        bundle = Bundle.open(path.parent)
        purpose = (bundle.manifest or {}).get("purpose")
        length = bundle.window[1] - bundle.window[0] if bundle.window else 0.0
        alike = abs(length - registration.duration) <= 0.1 * registration.duration
        if alike and purpose != "lab":
            seen = signals.compute(bundle)
            if engine.disturbance(registration.disturbed_if, seen) is None:
                yield seen
