"""Turns a diagnosis into advice about which experiment to run and which steps to avoid."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass

from wktriage.core.categories import ABSTAIN, HEALTHY
from wktriage.core.model import Tri
from wktriage.diagnosis.advice import hard_stops, inputs, next_experiment, settings
from wktriage.diagnosis.decision import (
    breakdown,
    drilldown,
    symptom,
)
from wktriage.diagnosis.decision.result import Decision
from wktriage.diagnosis.findings.evidence import Compared
from wktriage.diagnosis.findings.finding import WAITS

MIN_STAGE_SHARE = 0.1
"""The minimum share of the latency at which a stage is part of the symptom."""

_HYPOTHESIS_BY_STAGE = {
    "gateway": "gateway_workers",
    "followers": "replication_rpc",
    drilldown.DELIVERY: "delivery_workers",
}
"""The hypothesis to test for a slow stage without a confirmed cause."""


_KINDS_WITHOUT_SETTING = ("run", "event", "link")
"""Kinds of causes that are never due to a setting."""


@dataclass(frozen=True, kw_only=True)
class Advice:
    """The experiment to run next, and warnings about steps that would be premature."""

    hypothesis: str
    """The name of the entry in knobs/hypotheses.yml that fits the diagnosis."""
    function: str
    """The function that the next step is about; "" if there is none."""
    differing: Sequence[settings.Setting]
    """The settings that differ from the defaults, or from the scenario's workload."""
    suspect_settings: Sequence[settings.Setting]
    """The differing settings that may be the cause, most likely first."""
    isolate: bool
    """Whether each kind of traffic has to be run alone, since a mixed load is the problem."""
    next_step: next_experiment.ProposedStep
    hard_stops: Sequence[hard_stops.Stop]


def advise(decision: Decision, run: inputs.RunInputs, hypothesis: str) -> Advice:
    """Build the advice for a diagnosed run.

    The advice contains the next experiment, the settings that may have caused the problem, and
    warnings about steps that would be premature.
    """
    observed, diagnosis = decision.observed, decision.diagnosis
    differing = settings.differing(run.definition, run.workload, run.node_env)
    suspects = _suspect_settings(decision, differing)
    isolate = diagnosis.by_load and next_experiment.must_isolate(run)
    function = decision.lead.frame.name if decision.lead else ""
    likeliest = next(iter(suspects), None)
    return Advice(
        hypothesis=hypothesis,
        function=function,
        differing=differing,
        suspect_settings=suspects,
        isolate=isolate,
        next_step=next_experiment.propose(
            hypothesis, run, likeliest, observed.signals, function=function, isolate=isolate
        ),
        hard_stops=hard_stops.applicable(
            observed.signals,
            category=diagnosis.category,
            scenario=run.scenario,
            client_limited=any(state.cause.kind == "client" for state in observed.holding),
            # A suspect setting is tested before the isolated scenarios.
            isolate=isolate and not suspects,
        ),
    )


def choose_hypothesis(decision: Decision, run: inputs.RunInputs, compared: Compared | None) -> str:
    """Return the name of the hypothesis that the next experiment should test.

    The hypothesis normally follows from the diagnosed cause. If the cause is unknown, the choice
    depends on the processing stage in which messages spend the most time.
    """
    diagnosis = decision.diagnosis
    if diagnosis.code is not None:
        return "code_wait" if diagnosis.code.kind in WAITS else f"code_{diagnosis.code.kind}"
    if diagnosis.cause is not None:
        too_early = diagnosis.component == "presence" and run.start_at_once
        return "settled_start" if too_early else diagnosis.cause.cause.entry.hypothesis
    if diagnosis.miscounted:
        return "delivery_code" if compared and compared.other_code else "delivery_step"
    if diagnosis.category == HEALTHY and decision.worth_fixing:
        if decision.worth_fixing[0].changed:
            return "changed"
        return "finding" if run.repeatable else "finding_recurs"
    if diagnosis.category == HEALTHY:
        return "still_healthy"
    if decision.bundle.only_clients:
        return "measure_servers"
    if decision.unchecked:
        return "unchecked"
    stage = diagnosis.stage if diagnosis.category != ABSTAIN else ""
    return _HYPOTHESIS_BY_STAGE.get(stage, next_experiment.UNEXPLAINED)


def _suspect_settings(
    decision: Decision, differing: Sequence[settings.Setting]
) -> list[settings.Setting]:
    """Return the differing settings that act on the component at fault, or on a slow stage."""
    observed, diagnosis = decision.observed, decision.diagnosis
    if diagnosis.kind in _KINDS_WITHOUT_SETTING or diagnosis.category in (HEALTHY, ABSTAIN):
        return []
    stages = [
        s for s in breakdown.STAGES if (observed.breakdown.cluster.share(s) or 0) >= MIN_STAGE_SHARE
    ]
    reach = {diagnosis.component, *(breakdown.COMPONENTS[stage] for stage in stages)}
    if diagnosis.kind in ("anomaly", "recovery"):
        reach = {diagnosis.component}  # Stage latencies are irrelevant to these causes.
    elif observed.symptom.kind == symptom.MISCOUNTED:
        reach = {"delivery", "presence"}  # Sends meet their criteria, so ignore their stages.
    if observed.symptom.missed[symptom.FAILED_RECEIVES] is Tri.YES:
        reach |= {"delivery", "presence", "connections"}
    return settings.suspects(differing, diagnosis.component, reach, by_load=diagnosis.by_load)
