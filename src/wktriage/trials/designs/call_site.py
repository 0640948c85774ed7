"""Tests a call site by running the same build at a light load.

On a saturated cluster, correct code can dominate a profile because work queues up in front of it. A
real defect adds cost to every message, so it is still visible at a light load.
"""

from __future__ import annotations

from collections.abc import Mapping

from msgspec.structs import replace

from wktriage.bundle.bundle import Bundle
from wktriage.bundle.comparability import fingerprint_of
from wktriage.case.document import CALL_SITE_SERIES, CallSiteTest, Rules, Run
from wktriage.case.registration import DISTURBED, BundleRef, Side
from wktriage.case.results import Outcome
from wktriage.case.store import Case
from wktriage.core import categories
from wktriage.core.durations import parse_rate
from wktriage.core.errors import UsageError
from wktriage.core.times import utc_now
from wktriage.diagnosis import detectors, signals
from wktriage.diagnosis.advice import hard_stops
from wktriage.diagnosis.document import CodeLocation, Kind, Verdict
from wktriage.diagnosis.findings.finding import WAITS
from wktriage.diagnosis.findings.summary import paths_with_reference
from wktriage.diagnosis.signals.hosts import BUSY_CPU_SHARE
from wktriage.diagnosis.text import join, show
from wktriage.profiles.stacks import Frame
from wktriage.request import workload
from wktriage.run import baseline
from wktriage.run.bench import Bench, window_of
from wktriage.trials import duet, validity, variables
from wktriage.trials.designs.validation import other_inputs, without_baseline
from wktriage.trials.engine import Plan
from wktriage.trials.proposals import proposals
from wktriage.verdict import queries

RUNS, WINDOW_SECONDS = 2, 30
MIN_REMAINING_SHARE = 1 / 3
"""The fraction of its original share that a call site must still have at a light load.

The share shrinks because idle work and the normal steps of a send weigh up to three times as much.
"""
LEAST_SHARE = 0.05
"""The minimum share of a function that the user names. Smaller gains are too small to verify."""
SHOWN_BY: Mapping[Kind, tuple[Kind, ...]] = {
    "heap_leak": ("heap",),
    "goroutine_leak": WAITS,
    "error": (),
    "panic": (),
}
"""For kinds of call site that a healthy run lacks, the kinds that prove that they were measured.

For example, any heap call site shows that a heap leak would have been visible. An empty tuple
accepts any kind.
"""


def suspect(verdict: Verdict, function: str | None) -> CodeLocation | None:
    """Choose the call site that an investigation should test.

    By default, the call site that the verdict blames is chosen. Pass a function name as
    ``function`` to choose the call site in that function instead.

    Returns:
        The call site. The result is None if the verdict blames no call site, or if a more basic
            problem must be fixed before the code is examined.

    Raises:
        UsageError: The verdict does not list the named function, or the run failed and the function
            is neither the cause of the failure nor a finding.
    """
    sites = verdict["code_locations"]
    first = hard_stops.before_code(verdict["hard_stops"])
    cause = next((site for site in sites if site["is_cause"]), None)
    for position, finding in queries.by_position(verdict).items():
        if not first and function in (finding["function"], finding["function"].rpartition("/")[2]):
            return sites[position]
    if function is None or (cause and function in cause["function"]):
        return None if first else cause
    if verdict["category"] != categories.HEALTHY or first:
        raise UsageError(
            f"function={function} is not what made this run fail. Leave it out to investigate the "
            "failure first, or start from a healthy run"
        )
    large = [p for p in sites if p["share"] >= LEAST_SHARE and p["kind"] != "heap"]
    named = [site for site in large if function in site["function"]]
    if not named:
        listed = ", ".join(dict.fromkeys(p["function"].rpartition("/")[2] for p in large))
        raise UsageError(
            f"function={function} is not among the most expensive functions of this run, "
            f"which are {listed or 'not known'}"
        )
    return max(named, key=lambda site: site["share"])


def register(
    case: Case, control: Bundle, verdict: Verdict, site: CodeLocation, bench: Bench
) -> None:
    """Plan a test of whether ``site`` is also expensive at a light load, and save the plan.

    The test repeats the ``control`` run at a lower message rate. Raises UsageError if the control
    run had no healthy baseline. Also raises UsageError if the new runs would differ from the
    control run in any input other than the rate.
    """
    if why := without_baseline(control):
        raise UsageError(f"refused (baseline): {why}")
    inputs = fingerprint_of(control)["inputs"]
    share = min(0.5, duet.FIRST_RATE / workload.offered(inputs["workload"]))
    rate = (parse_rate(inputs["workload"]["rate"]) or 0.0) * share
    variable = variables.variable_of("rate", f"{rate:.3g}/s", inputs)
    request = bench.request(control, variables.applied(inputs, variable), WINDOW_SECONDS)
    treatment, checkout = bench.predict(request, inputs), bench.stack.get("wukongim_checkout")
    if why := other_inputs(fingerprint_of(control), variable, treatment, checkout):
        raise UsageError(f"refused (inputs): {why}")
    case.keep_verdict(verdict)
    case.save(
        call_site=CallSiteTest(
            control=BundleRef.from_bundle(control),
            location=site,
            variable=variable,
            least_share=MIN_REMAINING_SHARE * site["share"],
            settings=_governing(control, str(verdict["component"])),
            registered_at=utc_now(),
        )
    )


def _governing(control: Bundle, component: str) -> tuple[str, ...]:
    """Return the settings that might affect a call site in ``component``.

    A setting is a candidate if it differs from WuKongIM's shipped value or limited the control run.
    Candidates that are known to affect only other components are dropped. If the call site has no
    component, all candidates are returned.
    """
    names = []
    for experiment in (proposal.experiment for proposal in proposals(control)):
        if experiment["kind"] == "config":
            knob = variables.knob_of(experiment["variable"])
            governs = knob.components if knob and component != "none" else ()
            if not governs or component in governs:
                names.append(experiment["variable"])
    return tuple(dict.fromkeys(names))


def step(case: Case, test: CallSiteTest, bench: Bench) -> Plan | CallSiteTest:
    """Plan the next light-load run for a suspected call site, or finish the test.

    While runs are missing, the result is the ``Plan`` of the next run. After the last run, the
    result is a copy of ``test`` that includes the outcome. The outcome is also saved in the case.

    Raises TamperedError if the files of an earlier run were replaced or edited.
    """
    if test.outcome is not None:
        return test
    runs = case.document.series(CALL_SITE_SERIES).runs
    if len(runs) >= RUNS:
        unusable = [run for run in supporting(case) if run.flaw]
        shares = tuple(
            None if run in unusable else _share(test.location, run, bench) for run in runs
        )
        case.save(call_site=(test := _evaluated(replace(test, shares=shares))))
        return test
    control = test.control.unchanged(bench.runs_dir)
    inputs = variables.applied(fingerprint_of(control)["inputs"], test.variable)
    return Plan(
        CALL_SITE_SERIES,
        f"{test.expectation} Run {len(runs) + 1} of {RUNS}",
        {Side.TREATMENT: bench.request(control, inputs, min(WINDOW_SECONDS, window_of(control)))},
        Rules(test.control, test.variable, disturbed_if=DISTURBED),
        left=(RUNS - len(runs), RUNS - len(runs)),
        purpose=baseline.COMPARISON,
    )


def supporting(case: Case) -> list[Run]:
    """Return the light-load runs that must be valid before the test result is accepted.

    Runs that failed in the same way as the original run are omitted, because reproducing that
    failure is an expected result.
    """
    invalid_reason = validity.why_invalid(case.verdict)
    again = (
        invalid_reason.kind
        if invalid_reason and invalid_reason.kind != "missing_evidence"
        else None
    )
    runs = case.document.series(CALL_SITE_SERIES).runs
    return [run for run in runs if not (run.flaw and run.flaw.kind == again)]


def _share(site: CodeLocation, run: Run, bench: Bench) -> float | None:
    # On a CPU-saturated host, goroutines queue at any load. Sleeping and stuck goroutines are not
    # caused by queueing.
    queues = site["kind"] in set(WAITS) - {"sleep", "stuck"}
    busy = run.values.get("host_cpu_busy", 1.0) >= BUSY_CPU_SHARE
    if run.category == categories.ABSTAIN or (queues and busy):
        return None
    return share_of(site, run.bundle.unchanged(bench.runs_dir))


def share_of(site: CodeLocation, bundle: Bundle) -> float | None:
    """Measure how expensive the function at a call site is in the given bundle.

    The result is the function's share of the profiled cost, from 0 to 1. The result is None if the
    bundle has no measurement of that kind of cost.

    If the call site is a wait, any kind of wait in the same function matches. For example, lock
    contention can disappear at a light load although the function still sleeps.
    """
    found = detectors.find(bundle, signals.compute(bundle))
    # The call site may have been found in samples or on the critical path, so both are searched.
    if paths := paths_with_reference(bundle, None):
        found += detectors.find(bundle, signals.compute(bundle), paths=paths)
    kinds = WAITS if site["kind"] in WAITS else (site["kind"],)
    function = Frame(site["function"], site["file"], site["line"], own=True).declaration
    same = [
        other.share
        for other in found
        if other.kind in kinds
        and (other.frame.declaration, other.frame.file) == (function, site["file"])
    ]
    shown_by = SHOWN_BY.get(site["kind"], kinds)
    measured = any(other.kind in shown_by or not shown_by for other in found)
    return max(same, default=0.0) if measured else None


def _evaluated(test: CallSiteTest) -> CallSiteTest:
    kept = {None if share is None else share >= test.least_share for share in test.shares}
    shares = join([show(share, "share") for share in test.shares])
    seen = (
        f"It accounted for {show(test.location['share'], 'share')} of the measured cost in the "
        f"original run, and for {shares} at the light load."
    )
    if kept == {True}:
        why = f"{test.name} is also expensive at a light load. {seen}"
        return replace(test, outcome=Outcome.SUPPORTED, why=why)
    if kept == {False}:
        why = (
            f"{test.name} is only expensive under load, so it may be a consequence of the "
            f"problem. {seen}"
        )
        return replace(test, outcome=Outcome.REFUTED, why=why)
    why = (
        f"The test of {test.name} is inconclusive: the runs disagree, lack evidence, or ran "
        f"on a CPU-saturated host. {seen}"
    )
    return replace(test, outcome=Outcome.INCONCLUSIVE, why=why)
