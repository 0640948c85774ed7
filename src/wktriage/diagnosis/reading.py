"""Takes the steps of a diagnosis: signals, detectors, decision, advice."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from functools import cached_property

from wktriage.bundle import fingerprint
from wktriage.bundle.bundle import Bundle, PastedFiles
from wktriage.core.categories import ABSTAIN, HEALTHY
from wktriage.core.durations import parse_rate
from wktriage.core.errors import UsageError
from wktriage.core.model import Tri
from wktriage.diagnosis import detectors, pasted, signals
from wktriage.diagnosis.advice import hard_stops, inputs, next_experiment, settings
from wktriage.diagnosis.decision import (
    breakdown,
    causes,
    checks,
    drilldown,
    symptom,
)
from wktriage.diagnosis.decision.result import BASELINE, Decision
from wktriage.diagnosis.findings import comparison
from wktriage.diagnosis.findings.finding import WAITS, Finding

PART = 0.1
"""From this share of the latency on, a stage is part of the symptom."""


@dataclass(frozen=True, kw_only=True)
class Reading(Decision):
    """The decision about a run, and the advice that follows from it."""

    run: inputs.RunInputs

    @property
    def hypothesis(self) -> str:
        """The name of the hypothesis to test; if the cause is open, one about the slow stage."""
        diagnosis = self.diagnosis
        if diagnosis.code is not None:
            return "code_wait" if diagnosis.code.kind in WAITS else f"code_{diagnosis.code.kind}"
        if diagnosis.cause is not None:
            return diagnosis.cause.cause.entry.hypothesis
        if diagnosis.category == HEALTHY and self.worth_fixing:
            return "finding" if self.run.repeatable else "finding_recurs"
        if diagnosis.category == HEALTHY:
            return "still_healthy"
        if self.bundle.only_clients:
            return "measure_servers"
        if self.unchecked:
            return "unchecked"
        stage = diagnosis.stage if diagnosis.category != ABSTAIN else ""
        return _OF_OPEN_STAGES.get(stage, next_experiment.UNEXPLAINED)

    @cached_property
    def differing(self) -> list[settings.Setting]:
        """The settings that differ from the defaults or the scenario's workload."""
        run = self.run
        return settings.differing(run.definition, run.workload, run.node_env)

    @cached_property
    def suspect_settings(self) -> list[settings.Setting]:
        """The differing settings that may be the cause; none if the cause can't be a setting."""
        diagnosis = self.diagnosis
        if diagnosis.kind in _KNOWN or diagnosis.category in (HEALTHY, ABSTAIN):
            return []
        stages = [s for s in breakdown.STAGES if (self.breakdown.cluster.share(s) or 0) >= PART]
        reach = {diagnosis.component, *(breakdown.COMPONENTS[stage] for stage in stages)}
        if self.symptom.missed[symptom.FAILED_RECEIVES] is Tri.YES:
            reach |= {"delivery", "presence", "connections"}
        return settings.suspects(
            self.differing, diagnosis.component, reach, by_load=diagnosis.by_load
        )

    @property
    def isolate(self) -> bool:
        """Whether to run the isolated scenarios next: load is the problem, and it was mixed."""
        return self.diagnosis.by_load and next_experiment.must_isolate(self.run)

    @property
    def function(self) -> str:
        """The function that the next step is about; "" if there is none."""
        return self.lead.frame.name if self.lead else ""

    @property
    def next_step(self) -> next_experiment.ProposedStep:
        """The experiment to run next."""
        suspect = next(iter(self.suspect_settings), None)
        return next_experiment.propose(
            self.hypothesis,
            self.run,
            suspect,
            self.signals,
            function=self.function,
            isolate=self.isolate,
        )

    @property
    def hard_stops(self) -> list[hard_stops.Stop]:
        """What must not be done after this run."""
        return hard_stops.of(
            self.signals,
            category=self.diagnosis.category,
            scenario=self.run.scenario,
            client_limited=any(s.cause.kind == "client" and s.tri is Tri.YES for s in self.states),
            # A suspect setting is tested before the isolated scenarios.
            isolate=self.isolate and not self.suspect_settings,
        )


class PastedReading(Reading):
    """The decision about pasted files, which come from no run that could be repeated."""

    @property
    def hypothesis(self) -> str:
        """The name of the hypothesis about the code that is the cause, or that asks for more."""
        return super().hypothesis if self.diagnosis.code else "collect_more"


_OF_OPEN_STAGES = {
    "gateway": "gateway_workers",
    "followers": "replication_rpc",
    drilldown.DELIVERY: "delivery_workers",
}
"""For a slow stage without a proven cause: the hypothesis about the setting that governs it."""

_KNOWN = ("run", "event", "link")
"""Kinds of causes that are never due to a setting."""


def read(bundle: Bundle, healthy: Bundle | None = None) -> Reading:
    """Run all steps of the diagnosis. With a ``healthy`` run, code counts by what it adds to it.

    Raises UsageError if that run has a problem itself, or no pasted line is understood.
    """
    signal_set = signals.compute(bundle)
    success = inputs.scenario_of(bundle).success
    findings = detectors.find(bundle, signal_set)
    kind, gaps = Reading, list[checks.Gap]()
    if isinstance(bundle, PastedFiles):
        kind, findings = PastedReading, pasted.understood(bundle, findings)
        run = inputs.of(bundle, signal_set, attached=True)
    else:
        gaps, run = checks.gaps(bundle, signal_set), inputs.of(bundle, signal_set)
    if healthy is not None:
        findings = _compared(findings, bundle, healthy)
    impact, states = symptom.of(signal_set, success), causes.states(signal_set)
    stages = (bundle.read_json(BASELINE) or {}).get("stages")
    times = breakdown.of(signal_set, stages if isinstance(stages, dict) else {})
    all_checked = not any(gap.due for gap in gaps)
    return kind(
        impact, times, signal_set, states, findings, all_checked, bundle=bundle, gaps=gaps, run=run
    )


def is_lighter(one: Bundle, other: Bundle) -> bool:
    """Return whether a run is like the other in everything but its lower message rate."""
    prints = [each.read_json("fingerprint.json") or {} for each in (one, other)]
    if not all(isinstance(each.get("inputs"), dict) for each in prints):
        return False
    low, high = (parse_rate(each.workload.get("rate")) for each in (one, other))
    if fingerprint.same_binaries(*prints) is False or not (low and high and low < high):
        return False
    return set(fingerprint.compare(*prints)) <= set(fingerprint.RATE)


def _compared(findings: Sequence[Finding], bundle: Bundle, healthy: Bundle) -> list[Finding]:
    """Compare findings with those of a healthy run. A defect that it shares would cancel out."""
    usual = detectors.find(healthy, signals.compute(healthy))
    if is_lighter(healthy, bundle):
        bundle.inferred.append(f"code: compared with {healthy.bundle_id}, at a lower rate")
        return comparison.beside_lighter(findings, usual)
    diagnosis = read(healthy).diagnosis
    if diagnosis.category not in (HEALTHY, ABSTAIN) or diagnosis.code:
        verdict = diagnosis.category.replace("_", " ")
        raise UsageError(
            f"{healthy.bundle_id} is not healthy ({verdict}), so it could hide the cause: "
            "compare with another run, or leave --healthy out"
        )
    bundle.inferred.append(f"code: compared with the healthy run {healthy.bundle_id}")
    return comparison.beside(findings, usual)
