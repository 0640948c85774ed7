"""Registers an experiment, chooses its next run, checks finished runs, and evaluates them.

Each step is written to the case, so an interrupted experiment continues where it stopped.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from itertools import islice
from pathlib import Path

import msgspec
from msgspec.structs import replace

from wktriage.bundle import fingerprint
from wktriage.bundle.bundle import Bundle
from wktriage.core.errors import UsageError
from wktriage.core.json_files import read_object
from wktriage.core.model import SignalSet, Tri
from wktriage.diagnosis import signals
from wktriage.diagnosis.verdict import judge
from wktriage.experiment import case as cases
from wktriage.experiment import changes, duet, variables
from wktriage.experiment.bench import Bench, Due, window_of
from wktriage.experiment.case import ATTEMPTS, VERDICT, Case, Run, Subject
from wktriage.experiment.compare import fingerprint_of, measured_mode, other_class
from wktriage.experiment.evaluation import Evaluation, Outcome, evaluate
from wktriage.experiment.hypothesis import registration_of
from wktriage.experiment.options import Options
from wktriage.experiment.registration import (
    Registration,
    Side,
    Snapshot,
    TamperedError,
    Variable,
    effects,
    parse,
)
from wktriage.experiment.validation import Control, differing, refusals
from wktriage.incidents.run_names import lasting_directory, run_path
from wktriage.run.verdicts import cached_verdict
from wktriage.stack import drivers

MOST_EQUAL_RUNS = 24
"""Maximum number of earlier runs read to measure the host's noise; each takes a second."""


def open_bundle(name: str, runs_dir: Path) -> Bundle:
    """Open the run that a user named, in a place that a case can refer to. Raises UsageError."""
    return Bundle.open(lasting_directory(run_path(name, runs_dir)))


def validated(options: Options, bench: Bench) -> tuple[Case | None, Registration, int]:
    """Check an experiment without writing anything.

    Returns its case, its registration, and its number if it is registered already, else 0. Raises
    UsageError with all reasons to refuse it.
    """
    if options.control is None:
        raise UsageError(
            "no control: add -e control=<bundle>, the run to start from, or -e extend=<case> to "
            "continue an inconclusive experiment"
        )
    bundle = open_bundle(options.control, bench.runs_dir)
    control = Control(bundle, judge(bundle), signals.compute(bundle))
    registration = registration_of(options, bench, control)
    case = _case_of(options, registration)
    number = _registered(case, registration, options) if case is not None else 0
    if number:
        return case, registration, number
    inputs = control.fingerprint["inputs"]
    treatment, impossible = variables.applied(inputs, registration.variable), []
    if registration.variable.kind != "code":  # its inputs are known after the build
        try:
            request = bench.request(bundle, treatment, registration.duration)
            treatment = bench.predict(request, inputs)
        except UsageError as exc:
            impossible = [str(exc)]
    found = refusals(control, registration, treatment, case, options, bench)
    reasons = [*(f"refused ({name}): {why}" for name, why in found.items()), *impossible]
    if reasons:
        raise UsageError("\n".join(reasons))
    return case, registration, 0


def register(options: Options, bench: Bench) -> tuple[Case, int]:
    """Find, extend or register an experiment; return its case and number.

    Raises UsageError like :func:`validated`, and BuildError for code that can't be built.
    """
    if options.extend is not None:
        return _extended(options)
    case, registration, number = validated(options, bench)
    if case is not None and number:
        return case, number
    control = registration.control.open(bench.runs_dir)
    built = []
    if registration.variable.kind == "code":
        built = [bench.build(str(registration.variable.before)), bench.build(options.value)]
    registration = replace(registration, snapshot=_snapshot(control, bench))
    if case is None:
        case = Case.create(Path(options.cases_dir), registration.question, Subject(), options.case)
    if not case.evidence(VERDICT).is_file():
        case.keep(VERDICT, msgspec.json.encode(judge(control), order="sorted") + b"\n")
    for name, output in built:
        case.keep(name, output)
    return case, case.register(registration)


def next_run(case: Case, number: int, bench: Bench) -> Due | None:
    """Return the next run of an experiment; None if all are done or it stopped.

    Raises TamperedError when the control was replaced or edited.
    """
    experiment = case.experiments[number - 1]
    registration = experiment.registration
    if not experiment.due:
        return None
    control = registration.control.unchanged(bench.runs_dir)
    runs = []
    for side in _next_sides(experiment):
        inputs = fingerprint_of(control)["inputs"]
        if side is Side.TREATMENT:
            inputs = variables.applied(inputs, registration.variable)
        runs.append(bench.request(control, inputs, registration.duration))
        if registration.snapshot is not None:
            runs[-1]["data_snapshot"] = registration.snapshot.name
    done, total = experiment.counted // len(runs), 2 * experiment.repeats // len(runs)
    ids = [run.bundle.bundle_id for run in experiment.runs]
    seconds = bench.run_seconds([registration.control.bundle_id, *ids], registration.duration)
    minutes = max(1, round((total - done) * seconds / 60))
    if registration.together:
        what = f"pair {done + 1} of at most {total}, up to {minutes} min left"
        return Due(what, duet.placed(bench, *runs), "experiment", number)
    return Due(f"run {done + 1} of {total}, about {minutes} min left", runs, "experiment", number)


def _next_sides(experiment: cases.Experiment) -> list[Side]:
    left = experiment.registration.order(experiment.repeats)[experiment.counted :]
    return left[: 2 if experiment.registration.together else 1]


def finished(bundle_id: str, what: str, bench: Bench) -> Run:
    """Return a run that has just ended, from the verdict that its playbook wrote."""
    bundle = Bundle.open(bench.runs_dir / bundle_id)
    return changes.measured(bundle, cached_verdict(bundle.root), what)


def take(case: Case, number: int, new: Sequence[Run], bench: Bench) -> Sequence[Run]:
    """Add the runs that were due to an experiment; return them, with why they are excluded.

    Raises TamperedError when their inputs are not as registered.
    """
    experiment = case.experiments[number - 1]
    registration = experiment.registration
    control = registration.control.open(bench.runs_dir)
    seen = []
    for run, side in zip(new, _next_sides(experiment), strict=True):
        bundle = run.bundle.open(bench.runs_dir)
        changed = registration.variable if side is Side.TREATMENT else None
        check_inputs(control, bundle, changed, registration.snapshot)
        seen.append(signals.compute(bundle))
    excluded = next(filter(None, (_disturbed(registration, each) for each in seen)), None)
    new = [replace(run, excluded=excluded) for run in new]
    runs, stopped = (*experiment.runs, *new), None
    stops = [
        text for run in new for name, text in run.stops.items() if name not in registration.stops
    ]
    stop_if = registration.stop_if
    if excluded is not None:
        attempts = runs[-ATTEMPTS * len(new) :]
        if sum(bool(run.excluded) for run in attempts) == ATTEMPTS * len(new):
            stopped = f"A run was disturbed {ATTEMPTS} times: find out what else uses the machine. "
            stopped += excluded
    # A bisection has to run bad commits.
    elif stops and case.document.request.program != "bisect":
        stopped = f"Hard stop: {stops[0]}"
    elif stop_if and any(parse(stop_if, "").evaluate(each).tri is Tri.YES for each in seen):
        stopped = f"The stop condition holds: {stop_if}"
    experiment = case.change(number, runs=runs, stopped=stopped)
    # Ranks and counts can't decide before the fourth pair, but ratios within pairs can.
    ratios = registration.together and all(effects(parse(registration.expected, "")))
    if ratios and experiment.due and experiment.counted > len(new) and excluded is None:
        early = _evaluation(experiment, bench)
        clear = early.outcome is not Outcome.INCONCLUSIVE
        repeats = experiment.counted // 2 if clear else experiment.repeats
        case.change(number, outcomes=(*experiment.outcomes, early), repeats=repeats)
    return new


def conclude(case: Case, number: int, bench: Bench) -> cases.Experiment:
    """Evaluate an experiment if all its runs are done, and leave its comment; return it.

    Raises TamperedError for a bundle that was replaced or edited.
    """
    experiment = case.experiments[number - 1]
    if experiment.due:
        return experiment
    if not experiment.stopped and experiment.judged is None:
        outcomes = (*experiment.outcomes, _evaluation(experiment, bench))
        experiment = case.change(number, outcomes=outcomes)
    sides = experiment.runs_of(Side.CONTROL), experiment.runs_of(Side.TREATMENT)
    rows = changes.rows(sides, together=experiment.registration.together)
    method = f"{experiment.registration.variable}, run {experiment.registration.schedule}."
    changes.publish(case, experiment.answer, method, sides, rows, bench.runs_dir)
    return experiment


def _evaluation(experiment: cases.Experiment, bench: Bench) -> Evaluation:
    control, treatment = (
        [signals.compute(run.bundle.unchanged(bench.runs_dir)) for run in experiment.runs_of(side)]
        for side in (Side.CONTROL, Side.TREATMENT)
    )
    most = 0 if experiment.registration.together else MOST_EQUAL_RUNS
    return evaluate(
        experiment.registration,
        control,
        treatment,
        spent=[look.level for look in experiment.outcomes],
        equal_runs=list(islice(_equal_runs(experiment, bench), most)),
    )


def _case_of(options: Options, registration: Registration) -> Case | None:
    """Return the case that the options name, or else the newest one with the same control."""
    directory = Path(options.cases_dir)
    if options.case is not None:
        return cases.find(directory, options.case, Subject())
    for case in cases.readable(directory):
        controls = [each.registration.control.manifest_sha256 for each in case.experiments]
        if registration.control.manifest_sha256 in controls:
            return case
    return None


def _registered(case: Case, asked: Registration, options: Options) -> int:
    """Return the number of the newest experiment with the same registration, or 0."""
    names = ("variable", "expected", "min_effect", "duration", "attribution_only", "together")
    for number, experiment in reversed(list(enumerate(case.experiments, 1))):
        earlier = experiment.registration
        same = (
            all(getattr(earlier, name) == getattr(asked, name) for name in names)
            and earlier.control.manifest_sha256 == asked.control.manifest_sha256
            and options.repeats in (None, earlier.repeats, experiment.repeats)
            and options.seed in (None, earlier.seed)
        )
        # An experiment that stopped early is registered again.
        if same and not experiment.stopped:
            return number
    return 0


def _extended(options: Options) -> tuple[Case, int]:
    case = Case.load(Path(options.cases_dir), str(options.extend))
    number = len(case.experiments)
    experiment = case.experiments[-1] if number else None
    if experiment is None or experiment.stopped:
        raise UsageError(f"case {options.extend} has no experiment to extend")
    judged = experiment.judged
    if judged is not None:
        if judged.outcome != "inconclusive":
            raise UsageError(f"experiment {number} is {judged.outcome}: register a new one")
        pairs = options.repeats or judged.more_pairs
        if pairs is None:
            raise UsageError("add -e repeats=<pairs>: it is unknown how many more are needed")
        case.change(number, repeats=experiment.repeats + pairs)
    return case, number


def _snapshot(control: Bundle, bench: Bench) -> Snapshot | None:
    """Save the data that every run starts with, if the control ran on accumulated data."""
    document = fingerprint_of(control)
    if measured_mode(document) != "accumulated":
        return None
    driver = drivers.named(bench.driver)
    if not driver.keeps_snapshots:
        raise UsageError(
            "refused: The control ran on accumulated data, and this stack can't restore it before "
            "each run. Use a stack that supports snapshots, or a clean control."
        )
    values = bench.request(control, document["inputs"], window_of(control))
    name = str(values.pop("data_snapshot", None) or f"after-{control.bundle_id[:16].lower()}")
    kept = driver.snapshot(bench.check(values), name)
    return Snapshot(str(kept["name"]), str(kept["sha256"]), int(kept["bytes"]))


def check_inputs(
    control: Bundle, run: Bundle, variable: Variable | None, snapshot: Snapshot | None = None
) -> None:
    """Raise TamperedError unless a run differs from the control in this variable alone."""
    then, now = fingerprint_of(control), fingerprint_of(run)
    paths = fingerprint.compare(then, now)
    if fingerprint.same_binaries(then, now) is False:
        paths.append("binaries")
    wrong = {*differing(paths, then["inputs"], now["inputs"]), *other_class(then, now)}
    if variable is not None:
        wrong ^= {variable.fingerprint_input}
        if variable.kind == "code" and now["inputs"].get("git_revision") != variable.after:
            wrong.add("the commit")
    begun = (now.get("observed") or {}).get("data_snapshot") or {}
    if snapshot is not None and begun.get("sha256") != snapshot.sha256:
        wrong.add(f"the data at its start (snapshot {snapshot.name})")
    if wrong:
        raise TamperedError(
            f"{run.bundle_id} does not belong to this experiment: {', '.join(sorted(wrong))} is "
            "not as registered. Restore the stack of the control, and run the same command again"
        )


def _disturbed(registration: Registration, run: SignalSet) -> str | None:
    """Return why a run is excluded, or None. The rules are the same for both sides."""
    for text in registration.disturbed_if:
        result = parse(text, "exclusion rule").evaluate(run)
        if result.tri is Tri.YES:
            return f"disturbed: {text} (it was {result.leaves[0].value})"
    return None


def _equal_runs(experiment: cases.Experiment, bench: Bench) -> Iterator[SignalSet]:
    """Yield the signals of other runs with the control's inputs: their differences are noise."""
    registration = experiment.registration
    control = fingerprint_of(registration.control.open(bench.runs_dir))
    own = {registration.control.bundle_id, *(run.bundle.bundle_id for run in experiment.runs)}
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
            if _disturbed(registration, seen) is None:
                yield seen
