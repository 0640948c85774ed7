"""Schedules trials, verifies that they ran with the planned inputs, and records them in a case.

A trial is one run, or two parallel runs. A trial is recorded only after all its runs have finished.
An interrupted search therefore keeps its finished trials and repeats the unfinished trial.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass
from itertools import cycle, islice
from typing import Any

from msgspec.structs import replace

from wktriage.bundle import fingerprint
from wktriage.bundle.bundle import Bundle
from wktriage.bundle.comparability import differing, fingerprint_of, incompatibilities
from wktriage.bundle.readers.jsonl import number
from wktriage.case.document import LIMITS, TAIL, WEAK, Answer, Rules, Run, Series, Trial
from wktriage.case.registration import BundleRef, Side, Snapshot, TamperedError, Variable, parse
from wktriage.case.store import Case
from wktriage.core.categories import ABSTAIN, HEALTHY
from wktriage.core.errors import UsageError
from wktriage.core.json_files import read_object
from wktriage.core.model import SignalSet, Tri
from wktriage.core.times import parse_time
from wktriage.diagnosis import signals, verdict_files
from wktriage.diagnosis.document import Verdict
from wktriage.diagnosis.signals.catalogue import sources
from wktriage.diagnosis.signals.metrics import Metrics
from wktriage.diagnosis.text import show
from wktriage.request import node_settings
from wktriage.run import planning
from wktriage.run.bench import Bench
from wktriage.run.verdicts import cached_verdict
from wktriage.stack import drivers
from wktriage.trials import duet, validity

ATTEMPTS = 3
"""Attempts at a trial. If all of them are disturbed, the search stops."""

ALTERNATING = (Side.CONTROL, Side.TREATMENT, Side.TREATMENT, Side.CONTROL)
"""The sides swap places in every pair, so that a place or a steady drift affects both alike."""

KEPT = (
    "deliveries_per_message",
    *LIMITS,
    *WEAK,
    "offered_rate",
    "host_cpu_busy",
    "containers_cpu_of_host",
    "foreign_cpu_of_host",
)
"""The signals that a case keeps of each run."""

BETWEEN_SECONDS = 8
"""Time between two trials, for preflight, verdict and report."""

DISTURBED = "disturbed"
"""The outcome of any search that used up its attempts."""


@dataclass(frozen=True)
class Plan:
    """A description of the next trial, which is either one run or two parallel runs.

    Attributes:
        series: The id of the group of trials that this trial belongs to.
        title: The text for the progress message.
        runs: The Ansible extra vars for the control run, the treatment run, or both.
        rules: The conditions that the finished runs are checked against.
        left: The minimum and the maximum number of remaining trials.
        purpose: The kind of run, which affects whether a baseline run is required first.
        introduction: Lines to print before the first trial of the series.
        reported: Whether to write the HTML report immediately instead of on demand.
        news: Interim results to print.
    """

    series: str
    title: str
    runs: Mapping[Side, Mapping[str, Any]]
    rules: Rules = Rules()  # noqa: RUF009 (it is frozen)
    left: tuple[int, int] = (1, 1)
    purpose: str = "target"
    introduction: Sequence[str] = ()
    reported: bool = True
    news: Sequence[str] = ()

    @classmethod
    def single(cls, series: str, title: str, run: Mapping[str, Any]) -> Plan:
        """Return a plan for a single run that is not part of a comparison."""
        return cls(series, title, {Side.CONTROL: run})


def next_sides(
    series: Series, *, together: bool, order: Iterable[Side] = ALTERNATING
) -> list[Side]:
    """Return the sides (control or treatment) that should run in the next trial.

    The list has two sides if ``together`` is true, and one side otherwise. The sides follow the
    repeating sequence in ``order``. If the previous trial was excluded, its sides are returned
    again.
    """
    done = len(series.runs)
    return list(islice(cycle(order), done, done + (2 if together else 1)))


def schedule(case: Case, plan: Plan, bench: Bench) -> tuple[Trial, list[dict[str, Any]], str]:
    """Prepare the runs that a plan describes.

    Returns:
        A tuple of the new trial, the Ansible extra vars for each run, and a progress message.

    Raises:
        UsageError: The stack does not support one of the runs.
    """
    snapshot = {"data_snapshot": plan.rules.snapshot.name} if plan.rules.snapshot else {}
    runs = [bench.named({**values, **snapshot}) for values in plan.runs.values()]
    runs[1:] = [duet.on_second_stack(bench, values) for values in runs[1:]]
    if case.document.foreign:
        for values in runs:
            node_settings.require_trusted(values.get("node_env") or {}, bench.node_env)
    trial_number = len(case.document.series(plan.series).trials) + 1
    trial = Trial(plan.series, trial_number, plan.title, tuple(plan.runs), plan.rules)
    if plan.left[1] == 1:
        return trial, runs, plan.title
    seconds = trial_seconds(case, bench, runs[0])
    least, most = (max(1, round(count * seconds / 60)) for count in plan.left)
    minutes = f"about {most}" if least == most else f"{least} to {most}"
    return trial, runs, f"{plan.title}, {minutes} min left"


def trial_seconds(case: Case, bench: Bench, values: Mapping[str, Any]) -> float:
    """Estimate how many seconds the next trial will take.

    The estimate is based on the case's latest run. If no run's duration is known, the estimate is
    computed from the extra vars in ``values``.
    """
    for name in reversed([reference.bundle_id for reference in case.bundles()]):
        manifest = read_object(bench.runs_dir / name / "manifest.json") or {}
        began, ended = parse_time(name.partition("-")[0]), parse_time(manifest.get("created"))
        if began is not None and ended is not None:
            return ended - began + BETWEEN_SECONDS
    return planning.expected_seconds(bench.check(values, built=False)) + BETWEEN_SECONDS


def record(case: Case, trial: Trial, bundles: Sequence[Bundle], bench: Bench) -> Trial:
    """Analyze the finished runs of a trial, save the trial in the case, and return it.

    If any run was disturbed, for example by background load, the whole trial is marked as excluded.
    Raises TamperedError if a run did not use the planned inputs.
    """
    rules = trial.rules
    runs = []
    for bundle in bundles:
        verdict = cached_verdict(bundle.root)
        # Save the verdict, so that later steps and `wktriage runs` can reuse it.
        verdict_files.write(bundle.root, verdict)
        runs.append(_finished(bundle, verdict, rules.expect))
    # A cluster that never came up is a result. It has no window, and only some of its inputs.
    started = {
        side: bundle
        for side, bundle, run in zip(trial.sides, bundles, runs, strict=True)
        if run.category != validity.NEVER_RAN
    }
    reference = started.get(Side.CONTROL)
    if rules.reference is not None:
        reference = rules.reference.open(bench.runs_dir)
    for side, bundle in started.items():
        if reference is not None and rules != Rules():
            variable = rules.variable if side is Side.TREATMENT else None
            check_inputs(reference, bundle, variable, rules.snapshot, rules.varied)
    seen = (signals.compute(bundle) for bundle in started.values() if rules.disturbed_if)
    why = next(filter(None, (disturbance(rules.disturbed_if, each) for each in seen)), None)
    trial = replace(trial, runs=tuple(runs), excluded=why, disturbed=why is not None)
    case.save(trials=(*case.document.trials, trial))
    return trial


def adopt(case: Case, series: str, title: str, bundle: Bundle, verdict: Verdict) -> None:
    """Add an existing run to a case as the first trial of the given series.

    Raises UsageError if the bundle has no manifest, or if some of its evidence is still on a host.
    """
    trial = Trial(series, 1, title, (Side.CONTROL,), runs=(_finished(bundle, verdict),))
    case.save(trials=(*case.document.trials, trial))


def adopt_recording(case: Case, plan: Plan, bench: Bench) -> bool:
    """Use a recorded run in place of the planned run, if the driver has such a recording.

    Returns True if a recording was added to the case. The recording is not replayed, because a
    replay would take minutes and its timing would not match the recorded measurements.
    """
    request = bench.check(next(iter(plan.runs.values())), built=False)
    if recording := drivers.named(bench.driver).recording(request):
        adopt(case, plan.series, plan.title, Bundle.open(recording), cached_verdict(recording))
    return recording is not None


def too_disturbed(case: Case, trial: Trial) -> Answer | None:
    """Return an answer that ends the search after three consecutive disturbed trials.

    A trial is disturbed if something external, such as background load, affected its measurements.
    Returns None if the search can continue.
    """
    if not trial.disturbed or case.document.series(trial.series).disturbed_in_a_row % ATTEMPTS:
        return None
    return Answer(
        DISTURBED,
        f"A run was disturbed {ATTEMPTS} times in a row. Last time: {trial.excluded}.",
        (
            "Check which other programs use this machine. Then run the same command again to "
            "continue.",
        ),
    )


def _finished(bundle: Bundle, verdict: Verdict, expect: str | None = None) -> Run:
    shown = {name: signal["value"] for name, signal in verdict["signals"].items()}
    category, invalid_reason = verdict["category"], validity.why_invalid(verdict)
    # Missing evidence and a slow load generator say nothing about the servers.
    measured = category not in (ABSTAIN, "client_bottleneck")
    # A failure must count, because a build that drops deliveries would look cheap. High latency on
    # a CPU-saturated host is compared instead of counting as a failure.
    failed = shown.get("run_failed") or category not in (HEALTHY, "local_capacity")
    failure = verdict["headline"] if measured and failed else None
    # A CPU-saturated host explains errors, but not lost deliveries.
    lost = (
        invalid_reason and invalid_reason.kind == "lost_deliveries" and category == "local_capacity"
    )
    if (
        measured
        and (lost or not failed)
        and invalid_reason
        and invalid_reason.kind != "missing_evidence"
    ):
        failure = f"It {invalid_reason.text}."
    values = {name: number(shown.get(name)) for name in KEPT} if measured else {}
    sends = (values.get("sent_rate") or 0.0) * (number(shown.get("window_seconds")) or 0.0)
    if (number(shown.get("channel_metadata_created")) or 0.0) > sends / 100:
        values[TAIL] = None  # This p99 is the time to create a channel, which hides any other tail.
    if expect is not None and category != ABSTAIN:
        result = parse(expect, "expect").evaluate(signals.compute(bundle))
        seen = ", ".join(
            f"{signals.title(leaf.signal)} = "
            f"{show(leaf.value, signals.catalogue()[leaf.signal]['unit'])}"
            for leaf in result.leaves
        )
        measured, failure = result.tri is not Tri.UNKNOWN, seen if result.tri is Tri.NO else None
    # An invalid run cannot meet an expectation. For example, a crashed cluster also has zero
    # receive errors.
    measured &= invalid_reason is None or failure is not None
    counters = (name for name in LIMITS if name.startswith("cost_"))
    idle = {
        name: Metrics.from_bundle(bundle).idle_rate(sources()[name].family) for name in counters
    }
    return Run(
        BundleRef.from_bundle(bundle),
        category,
        failure=failure,
        measured=measured,
        values={name: value for name, value in values.items() if value is not None},
        idle={name: rate for name, rate in idle.items() if rate},
        stops={stop["id"]: stop["text"] for stop in verdict["hard_stops"]},
        flaw=invalid_reason,
    )


def check_inputs(
    reference: Bundle,
    run: Bundle,
    variable: Variable | None,
    snapshot: Snapshot | None = None,
    varied: Sequence[str] = (),
) -> None:
    """Raise TamperedError if a run differs from its reference run in an unplanned way.

    Args:
        reference: The run to compare with.
        run: The run to check.
        variable: The input that must differ between the runs, or None.
        snapshot: The data snapshot that the run must have started from, or None.
        varied: The names of additional inputs that are allowed to differ.
    """
    then, now = fingerprint_of(reference), fingerprint_of(run)
    paths = [path for path in fingerprint.compare(then, now) if path not in varied]
    if fingerprint.same_binaries(then, now) is False:
        paths.append("binaries")
    wrong = {*differing(paths, then["inputs"], now["inputs"]), *incompatibilities(then, now)}
    if variable is not None:
        wrong ^= {variable.fingerprint_input}
        commits = then["inputs"].get("git_revision"), now["inputs"].get("git_revision")
        if variable.kind == "code" and commits != (variable.before, variable.after):
            wrong.add("the commit")
    begun = (now.get("observed") or {}).get("data_snapshot") or {}
    if snapshot is not None and begun.get("sha256") != snapshot.sha256:
        wrong.add(f"the data at its start (snapshot {snapshot.name})")
    if wrong:
        raise TamperedError(
            f"{run.bundle_id} can't be compared with {reference.bundle_id}, because "
            f"{', '.join(sorted(wrong))} is not as planned. Restore the stack as it was for "
            f"{reference.bundle_id}, and run the same command again."
        )


def disturbance(disturbed_if: Iterable[str], run: SignalSet) -> str | None:
    """Return a message if a run was disturbed, for example by background load.

    ``disturbed_if`` lists the conditions that indicate a disturbance. The message names the first
    condition that is true, and the measured value. Returns None if no condition is true.
    """
    for text in disturbed_if:
        result = parse(text, "exclusion rule").evaluate(run)
        if result.tri is Tri.YES:
            return f"disturbed: {text} (it was {result.leaves[0].value})"
    return None


def snapshot(values: Mapping[str, Any], name: str, bench: Bench) -> Snapshot:
    """Save the cluster's data, so that every run of a series can start with the same data.

    ``values`` holds the extra vars of one run of the series. If ``values`` names an existing
    snapshot, that snapshot is reused. Raises UsageError if the stack does not support snapshots.
    """
    driver, values = drivers.named(bench.driver), dict(values)
    if not driver.keeps_snapshots:
        raise UsageError(
            "refused: These runs need accumulated data, and this stack can't restore it before "
            "each of them. Use a stack that supports snapshots, or clean runs."
        )
    name = str(values.pop("data_snapshot", None) or name)
    kept = driver.snapshot(bench.check(values), name)
    return Snapshot(str(kept["name"]), str(kept["sha256"]), int(kept["bytes"]))
