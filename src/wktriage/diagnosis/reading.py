"""Runs the complete analysis of a bundle.

1. Calculate the signals, such as latencies and error counts.
2. Run the detectors, which look for suspicious code.
3. Choose the most likely cause of any problem.
4. Propose the next experiment.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, replace

from wktriage.bundle.bundle import Bundle
from wktriage.core.model import SignalSet
from wktriage.diagnosis import detectors, signals, standalone
from wktriage.diagnosis.advice import inputs
from wktriage.diagnosis.advice.result import Advice, advise, choose_hypothesis
from wktriage.diagnosis.decision import breakdown, causes, checks, result, symptom
from wktriage.diagnosis.decision.drilldown import Observations
from wktriage.diagnosis.decision.result import BASELINE, Decision
from wktriage.diagnosis.findings import comparison, summary
from wktriage.diagnosis.findings.evidence import Compared
from wktriage.diagnosis.findings.finding import Finding
from wktriage.diagnosis.findings.traced import TracedPair


@dataclass(frozen=True)
class Reading:
    """The complete result of analyzing one bundle.

    Attributes:
        compared: The comparison with the newest reference run.
        since_oldest: The comparison with the oldest reference run.
        paths: The critical paths of the messages, taken from execution traces.
    """

    decision: Decision
    advice: Advice
    run: inputs.RunInputs
    compared: Compared | None = None
    since_oldest: Compared | None = None
    paths: TracedPair | None = None


def read(bundle: Bundle, reference: Bundle | None = None) -> Reading:
    """Analyze a bundle, and return the diagnosis together with advice on the next step.

    By default, the run is compared with the reference run recorded in the bundle. Pass
    ``reference`` to compare it with a different run.

    Raises:
        UsageError: The input consists of standalone files, and none of them has a known format.
    """
    signal_set = signals.compute(bundle)
    paths = summary.paths_with_reference(bundle, reference)
    compared, since_oldest = comparison.with_references(bundle, reference)
    found = detectors.find(bundle, signal_set, compared, paths)
    if signal_set.value("fault_took_effect"):
        # An injected fault distorts costs, waits and errors, so only panics are reported.
        found = [finding for finding in found if finding.kind == "panic"]
        paths = compared = since_oldest = None
    observed = _observe(bundle, signal_set, found)
    decision = decide(bundle, observed, paths)
    if bundle.is_standalone:
        run = inputs.read_inputs(bundle, signal_set, attached=True)
        hypothesis = standalone.choose_hypothesis(decision)
    else:
        run = inputs.read_inputs(bundle, signal_set)
        hypothesis = choose_hypothesis(decision, run, compared)
    if compared and compared.other_code:
        run = replace(run, builds=(compared.base, compared.head))
    return Reading(decision, advise(decision, run, hypothesis), run, compared, since_oldest, paths)


def _observe(bundle: Bundle, signal_set: SignalSet, found: Sequence[Finding]) -> Observations:
    """Gather the input of the rules from a bundle's signals and from what detectors found."""
    findings = [finding for finding in found if not finding.changed]
    stages = (bundle.read_json(BASELINE) or {}).get("stages")
    baseline_stages = stages if isinstance(stages, dict) else {}
    success = inputs.scenario_of(bundle).success
    return Observations(
        symptom=symptom.find_symptom(signal_set, success),
        breakdown=breakdown.latency_breakdown(signal_set, baseline_stages),
        signals=signal_set,
        states=causes.states(signal_set),
        findings=standalone.understood(bundle, findings) if bundle.is_standalone else findings,
        gaps=[] if bundle.is_standalone else checks.gaps(bundle, signal_set, success),
        changes=[finding for finding in found if finding.changed],
    )


def decide(bundle: Bundle, observed: Observations, paths: TracedPair | None) -> Decision:
    """Diagnose a bundle, which can contain either a complete run or standalone files."""
    if bundle.is_standalone:
        return standalone.decide(bundle, observed, has_traces=paths is not None)
    return result.decide(bundle, observed)
