"""Finds the cause of a failure with a run, a repeat, and then one experiment after another.

If the verdict names a place in the code, that is tested first. The next step depends only on the
runs and experiments in the case.
"""

from __future__ import annotations

from collections.abc import Collection, Mapping
from pathlib import Path
from typing import Any

from msgspec.structs import replace

from wktriage.bundle.bundle import Bundle
from wktriage.core.categories import ABSTAIN, HEALTHY
from wktriage.core.errors import UsageError
from wktriage.diagnosis.proposals import Part, Proposal, parts, proposals
from wktriage.diagnosis.text import counted
from wktriage.diagnosis.verdict import judge
from wktriage.experiment import case as cases
from wktriage.experiment import changes, light_load, runner, verification
from wktriage.experiment.bench import Bench, Due, window_of
from wktriage.experiment.case import Answer, Case, Subject
from wktriage.experiment.compare import fingerprint_of
from wktriage.experiment.options import CONFIGURATION, MAY_CHANGE, SETTINGS, WORKLOAD, Options
from wktriage.experiment.registration import REPEATS
from wktriage.report import verdict_text
from wktriage.request import knobs

AGAIN = "the same run again"
LEAST = 0.03
"""Causes that the verdict finds less likely than this are not tried."""
GOES_ON = "budget"
"""The outcome when the time is used up: the same command continues."""


def begin(options: Options, bench: Bench, *, dry: bool = False) -> Case | None:
    """Return the case of this investigation: the one under way, or a new one.

    ``dry`` creates none. Raises UsageError for an invalid request.
    """
    directory = Path(options.cases_dir)
    if options.case is not None:
        return Case.load(directory, options.case)
    if options.bundle is None and not {"scenario", "incident"} & set(options.run):
        raise UsageError(
            "nothing to investigate: add -e scenario=<name>, -e bundle=<failed run>, or "
            "-e case=<id> to continue"
        )
    request = Subject("investigate", asked=options.as_dict())
    found = cases.find(directory, None, request)
    if found is not None and (found.document.answer or Answer(GOES_ON, "")).outcome == GOES_ON:
        return found
    question = options.function and f"Is {options.function} worth a fix?"
    if options.bundle is None:
        bench.check(options.run)
        named = options.run.get("scenario") or options.run["incident"]
        return (
            None if dry else Case.create(directory, question or f"Why does {named} fail?", request)
        )
    bundle = runner.open_bundle(options.bundle, bench.runs_dir)
    verdict = judge(bundle)
    light_load.suspect(verdict, options.function)
    if dry:
        return None
    what = "the first run" if verdict["category"] == HEALTHY else "the run that failed"
    case = Case.create(directory, question or f"Why did {bundle.bundle_id} fail?", request)
    case.save(runs=(changes.measured(bundle, verdict, what),))
    return case


def step(case: Case, options: Options, bench: Bench, left: float) -> Due | Answer:
    """Return the next run, or the result. ``left`` is the rest of the budget in seconds."""
    runs = case.document.runs
    if not runs:
        named = options.run.get("scenario") or options.run["incident"]
        return Due(f"run {named}", [bench.named(options.run)])
    first, again = runs[0], next((run for run in runs if run.what.startswith(AGAIN)), None)
    control = _control(case, bench)
    if control and not again and (in_code := _in_code(case, control, options, bench, left)):
        return in_code
    if first.category == HEALTHY:
        hint = "To make one of its largest functions cheaper, add -e function=<name>."
        return Answer("healthy", "The run is healthy: there is nothing to investigate.", (hint,))
    if control is None:
        then = verdict_text.next_step(judge(first.bundle.open(bench.runs_dir))).change
        return Answer("unclassified", "The run has no measured window.", (then,))
    inputs, window = fingerprint_of(control)["inputs"], options.duration or window_of(control)
    seconds = bench.run_seconds([run.bundle_id for run in case.bundles()], window)
    if again is None:
        window = _longer(control, window)
        due: Due | Answer = Due(
            f"{AGAIN}, for {window} s", [bench.request(control, inputs, window)]
        )
    elif again.category == HEALTHY:
        if first.category == ABSTAIN:
            return Answer("healthy", "The repeat could be classified, and it is healthy.")
        return Answer(
            "not_again",
            "The failure did not recur when the run was repeated, so experiments can't find its "
            "cause.",
            ("Repeat the run until it fails again, and start from that one.",),
        )
    elif first.category == again.category == ABSTAIN:
        return Answer("unclassified", "Neither the run nor its repeat could be classified.")
    else:
        due = _experiment(case, control, options, bench, left, seconds)
    return _late(left, seconds) if isinstance(due, Due) and seconds > left else due


def _in_code(
    case: Case, control: Bundle, options: Options, bench: Bench, left: float
) -> Due | Answer | None:
    """Test the place in the code that the verdict names; None if other causes must be tried."""
    if case.document.place is None:
        verdict = judge(control)
        if place := light_load.suspect(verdict, options.function):
            light_load.register(case, control, verdict, place, bench)
    test = case.document.place
    if test is None:
        return None
    seconds = bench.run_seconds([control.bundle_id], window_of(control))
    if due := light_load.next_run(test, bench):
        return _late(left, seconds) if seconds > left else due
    if test.outcome != "supported":
        failed = case.document.runs[0].category != HEALTHY
        return None if failed else Answer(str(test.outcome), test.why)
    if verification.open_settings(case):
        following = _experiment(case, control, options, bench, left, seconds, only=test.settings)
        if isinstance(following, Due) or verification.open_settings(case):
            return following
    then = (
        f"Write a Go test or benchmark that fails because of {test.name}.",
        f"wktriage case eligible {case.id} says what a code change still needs.",
    )
    return Answer("isolated", test.why, then)


def _experiment(
    case: Case,
    control: Bundle,
    options: Options,
    bench: Bench,
    left: float,
    seconds: float,
    only: Collection[str] = (),
) -> Due | Answer:
    """Continue the last experiment, or start one for the next cause: any, or ``only`` these."""
    number = len(case.experiments)
    if number:
        due = runner.next_run(case, number, bench)
        if due is not None:
            return due
        last = runner.conclude(case, number, bench)
        if last.outcome == "supported":
            cause = last.registration
            return Answer("isolated", f"The cause is {cause.variable}. {cause.statement}")
        pairs = last.judged.more_pairs if last.judged else None
        # Don't extend it if the user asked for too few runs to decide anything.
        if (options.repeats or REPEATS) >= REPEATS and pairs and 2 * pairs * seconds <= left:
            case.change(number, repeats=last.repeats + pairs)
            return _experiment(case, control, options, bench, left, seconds, only)
    undecided = [
        f"{counted(experiment.judged.more_pairs, 'more pair')} of runs would decide experiment "
        f"{number}: wktriage experiment -e extend={case.id}"
        for number, experiment in enumerate(case.experiments, 1)
        if experiment.judged and experiment.judged.more_pairs
    ]
    passed = [*undecided]
    done = [run.what for run in case.document.runs]
    done += [tried.registration.cause for tried in case.experiments]
    repeats = options.repeats or REPEATS
    for kind, _, found in _candidates(control):
        name = f"{found.name} alone" if isinstance(found, Part) else found.cause
        change = name if isinstance(found, Part) else _change(found)
        variable = None if isinstance(found, Part) else found.experiment["variable"]
        if name in done or (only and variable not in only):
            continue
        if kind not in options.changes:
            allowed = ",".join(n for n in MAY_CHANGE if n in options.changes or n == kind)
            passed.append(f"{change}, with -e may_change={allowed}" if kind else change)
            continue
        try:
            if isinstance(found, Part):
                inputs = dict(fingerprint_of(control)["inputs"])
                inputs |= {"workload": found.workload, "scenario": found.scenario}
                return Due(
                    change, [bench.request(control, inputs, options.duration or window_of(control))]
                )
            asked = _asked(found, options, case, control, repeats)
            if 2 * repeats * seconds > left:
                runner.validated(asked, bench)
                return _late(left, 2 * repeats * seconds)
            changed, fresh = runner.register(asked, bench)
        except UsageError as exc:
            passed.append(f"{change}: {exc}")
            continue
        # The same change may have been tested already, for another hypothesis.
        due = runner.next_run(changed, fresh, bench) if fresh > number else None
        if due is not None:
            return due
    why = "More runs are needed to decide." if undecided else "Nothing is left to try."
    return Answer("nothing_left", why, tuple(passed))


def _candidates(control: Bundle) -> list[tuple[str | None, float, Proposal | Part]]:
    """Return what to try as (kind, likelihood, change), in this order.

    Kinds have the order of MAY_CHANGE, followed by None, which only a person can do. Within a kind,
    the likeliest comes first. Isolating the parts of mixed traffic precedes other workload changes.
    """
    found: list[tuple[str | None, float, Proposal | Part]]
    found = [(WORKLOAD, 1.0, part) for part in parts(control)]
    for proposal in proposals(control):
        experiment = proposal.experiment
        if proposal.share < LEAST:
            continue
        if experiment["by"] == "person":
            found.append((None, proposal.share, proposal))
        elif experiment["knob"] is not None and experiment["expect"] is not None:
            kind = WORKLOAD if experiment["kind"] == "workload" else CONFIGURATION
            kind = SETTINGS if experiment["to"] == "not set" else kind
            found.append((kind, proposal.share, proposal))
    order = (*MAY_CHANGE, None)
    return sorted(found, key=lambda item: (order.index(item[0]), -item[1]))


def _asked(
    proposal: Proposal, options: Options, case: Case, control: Bundle, repeats: int
) -> Options:
    experiment = proposal.experiment
    return replace(
        options,
        control=str(control.root),
        case=case.id,
        bundle=None,
        repeats=repeats,
        variable=experiment["knob"],
        value=str(experiment["to"]),
        expect=experiment["expect"],
        cause=proposal.cause,
        statement=proposal.hypothesis["statement"],
        question=case.document.question,
    )


def _control(case: Case, bench: Bench) -> Bundle | None:
    """Return the control for experiments: the last failed run of the case.

    If that run never started because its baseline was unhealthy, return the baseline.
    """
    for run in reversed(case.document.runs):
        if run.category in (HEALTHY, ABSTAIN) and run is not case.document.runs[0]:
            continue
        bundle = run.bundle.open(bench.runs_dir)
        if bundle.window is not None:
            return bundle
        baseline = bundle.read_json("references/baseline.json") or {}
        name = baseline.get("bundle") or baseline.get("bundle_id")
        if isinstance(name, str) and (bench.runs_dir / name).is_dir():
            return Bundle.open(bench.runs_dir / name)
    return None


def _longer(control: Bundle, window: int) -> int:
    """Return the longer window that the verdict proposes for an unclassified run, if any."""
    name = judge(control)["hypothesis"]["id"]
    plan = knobs.hypotheses()[name].experiment if name in knobs.hypotheses() else None
    longer = plan.duration if isinstance(plan, knobs.StateChange) else None
    return longer or window


def _change(proposal: Proposal) -> str:
    experiment: Mapping[str, Any] = proposal.experiment
    if experiment["by"] == "person":
        shown = experiment["check"]
        return f"{experiment['expected_result']} To verify, check {shown} in the next run."
    before = "not set" if experiment["from"] is None else experiment["from"]
    return f"{experiment['variable']}: {before} -> {experiment['to']}"


def _late(left: float, needed: float) -> Answer:
    minutes, needs = max(0, round(left / 60)), max(1, round(needed / 60))
    why = f"Out of time: {minutes} min left, but the next step takes {needs} min."
    return Answer(GOES_ON, why, ("The same command continues from here.",))
