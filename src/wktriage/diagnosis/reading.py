"""Takes the steps of a diagnosis: signals, detectors, decision, advice."""

from __future__ import annotations

from dataclasses import dataclass, replace
from functools import cached_property

from wktriage.bundle.bundle import Bundle, PastedFiles
from wktriage.core.categories import ABSTAIN, HEALTHY
from wktriage.core.model import Tri
from wktriage.diagnosis import detectors, pasted, signals
from wktriage.diagnosis.advice import hard_stops, inputs, next_experiment, settings
from wktriage.diagnosis.decision import (
    breakdown,
    causes,
    checks,
    drilldown,
    rules,
    symptom,
)
from wktriage.diagnosis.decision.result import BASELINE, Decision
from wktriage.diagnosis.decision.worth_fixing import MOST_FINDINGS
from wktriage.diagnosis.findings import comparison, summary
from wktriage.diagnosis.findings.evidence import Compared
from wktriage.diagnosis.findings.finding import WAITS, Finding
from wktriage.diagnosis.findings.traced import TracedPair

PART = 0.1
"""From this share of the latency on, a stage is part of the symptom."""


@dataclass(frozen=True, kw_only=True)
class Reading(Decision):
    """The decision about a run, and the advice that follows from it."""

    run: inputs.RunInputs
    compared: Compared | None = None
    since_oldest: Compared | None = None
    paths: TracedPair | None = None

    @property
    def hypothesis(self) -> str:
        """The name of the hypothesis to test; if the cause is open, one about the slow stage."""
        diagnosis = self.diagnosis
        if diagnosis.code is not None:
            return "code_wait" if diagnosis.code.kind in WAITS else f"code_{diagnosis.code.kind}"
        if diagnosis.cause is not None:
            too_early = diagnosis.component == "presence" and self.run.start_at_once
            return "settled_start" if too_early else diagnosis.cause.cause.entry.hypothesis
        if diagnosis.miscounted:
            return (
                "delivery_code" if self.compared and self.compared.other_code else "delivery_step"
            )
        if diagnosis.category == HEALTHY and self.worth_fixing:
            if self.worth_fixing[0].changed:
                return "changed"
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
        if self.symptom.kind == symptom.MISCOUNTED:
            reach = {"delivery", "presence"}  # Sends are fine, wherever their time goes.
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
        return hard_stops.applicable(
            self.signals,
            category=self.diagnosis.category,
            scenario=self.run.scenario,
            client_limited=any(s.cause.kind == "client" and s.tri is Tri.YES for s in self.states),
            # A suspect setting is tested before the isolated scenarios.
            isolate=self.isolate and not self.suspect_settings,
        )


class PastedReading(Reading):
    """The decision about pasted files, which come from no run that could be repeated."""

    @cached_property
    def diagnosis(self) -> drilldown.Diagnosis:
        """The line that crashed, if one did."""
        return pasted.classified(rules.decide(self))

    @cached_property
    def worth_fixing(self) -> list[Finding]:
        """The crash if there is one, or else the lines on the critical path."""
        if self.paths is None or any(finding.kind == "panic" for finding in self.findings):
            return super().worth_fixing
        return [*self.changes, *filter(pasted.is_on_path, self.findings)][:MOST_FINDINGS]

    @property
    def hypothesis(self) -> str:
        """The name of the hypothesis about a crash, or of the one that asks for more."""
        return "pasted_crash" if self.listed and self.listed[0].kind == "panic" else "collect_more"


_OF_OPEN_STAGES = {
    "gateway": "gateway_workers",
    "followers": "replication_rpc",
    drilldown.DELIVERY: "delivery_workers",
}
"""For a slow stage without a proven cause: the hypothesis about the setting that governs it."""

_KNOWN = ("run", "event", "link")
"""Kinds of causes that are never due to a setting."""


def read(bundle: Bundle, reference: Bundle | None = None) -> Reading:
    """Run all steps of the diagnosis. A ``reference`` replaces the one that the bundle has.

    Raises UsageError if no pasted line is understood.
    """
    signal_set = signals.compute(bundle)
    success = inputs.scenario_of(bundle).success
    paths = summary.paths_beside_reference(bundle, reference)
    compared, since_oldest = comparison.with_references(bundle, reference)
    found = detectors.find(bundle, signal_set, compared, paths)
    findings = [finding for finding in found if not finding.changed]
    kind, gaps = Reading, list[checks.Gap]()
    if isinstance(bundle, PastedFiles):
        kind, findings = PastedReading, pasted.understood(bundle, findings)
        run = inputs.read_inputs(bundle, signal_set, attached=True)
    else:
        gaps, run = checks.gaps(bundle, signal_set), inputs.read_inputs(bundle, signal_set)
    impact, states = symptom.find_symptom(signal_set, success), causes.states(signal_set)
    stages = (bundle.read_json(BASELINE) or {}).get("stages")
    times = breakdown.latency_breakdown(signal_set, stages if isinstance(stages, dict) else {})
    if compared and compared.other_code:
        run = replace(run, builds=(compared.base, compared.head))
    all_checked = not any(gap.due for gap in gaps)
    return kind(
        *(impact, times, signal_set, states, findings, all_checked),
        bundle=bundle,
        gaps=gaps,
        changes=[finding for finding in found if finding.changed],
        run=run,
        compared=compared,
        since_oldest=since_oldest,
        paths=paths,
    )
