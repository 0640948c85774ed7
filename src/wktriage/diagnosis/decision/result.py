"""Combines a diagnosis with its confidence, affected nodes, start time and findings."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from wktriage.bundle.bundle import Bundle
from wktriage.core.categories import ABSTAIN, COMPONENTS, HEALTHY
from wktriage.diagnosis.decision import confidence, rules, worth_fixing
from wktriage.diagnosis.decision.checks import Gap
from wktriage.diagnosis.decision.drilldown import Diagnosis, Observations
from wktriage.diagnosis.findings import ranking
from wktriage.diagnosis.findings.finding import Finding
from wktriage.diagnosis.signals.deliveries import read_deliveries
from wktriage.diagnosis.text import clean

BASELINE = "references/baseline.json"


@dataclass(frozen=True, kw_only=True)
class Decision:
    """The diagnosis of a run, together with its confidence and the supporting observations."""

    bundle: Bundle
    observed: Observations
    diagnosis: Diagnosis
    confidence: float
    """The probability that the diagnosis is right (0 to 1)."""
    component: str
    nodes: tuple[str, ...]
    """The nodes at fault."""
    since: tuple[str | None, str | None]
    """The latest and the earliest possible start of the problem, as ISO times in UTC."""
    worth_fixing: Sequence[Finding]
    """The findings whose fix would gain enough, the cause first."""
    listed: Sequence[Finding]
    """All findings that the verdict shows, including those that are worth fixing."""
    unchecked: Sequence[Gap]
    """The required checks that did not pass, if nothing else prevents a healthy verdict."""
    failed_baseline: Mapping[str, Any]
    """The verdict of the baseline run if its failure is the cause, or else empty."""

    @property
    def lead(self) -> Finding | None:
        """The most important finding, or None if no code is worth fixing.

        A line of code that caused the problem takes priority over all other findings.
        """
        return self.diagnosis.code or next(iter(self.worth_fixing), None)


def decide(bundle: Bundle, observed: Observations) -> Decision:
    """Apply the decision rules to a run's observations, and return the complete decision."""
    diagnosis = rules.decide(observed)
    to_fix = worth_fixing.select(diagnosis, [*observed.changes, *observed.findings])
    return conclude(bundle, observed, diagnosis, to_fix)


def conclude(
    bundle: Bundle, observed: Observations, diagnosis: Diagnosis, to_fix: Sequence[Finding]
) -> Decision:
    """Build a ``Decision`` from a diagnosis and the findings that are worth fixing.

    This function calculates the confidence, identifies the affected component and nodes, and
    determines when the problem began. If the cause is a failed baseline run, the component and
    nodes are copied from the baseline's verdict.
    """
    listed = _listed(observed, diagnosis, to_fix)
    baseline = _failed_baseline(bundle, diagnosis)
    return Decision(
        bundle=bundle,
        observed=observed,
        diagnosis=diagnosis,
        confidence=confidence.estimate(bundle, observed, diagnosis, listed),
        component=_component(bundle, diagnosis, baseline),
        nodes=_nodes(bundle, diagnosis, baseline),
        since=_since(observed, diagnosis),
        worth_fixing=to_fix,
        listed=listed,
        unchecked=_unchecked(observed, diagnosis),
        failed_baseline=baseline,
    )


def _listed(
    observed: Observations, diagnosis: Diagnosis, to_fix: Sequence[Finding]
) -> list[Finding]:
    """Return the findings to show: the cause, functions that got more expensive, then the rest."""
    first = ranking.listed(observed.findings, diagnosis.code)
    after_cause = 1 if diagnosis.code else 0
    first[after_cause:after_cause] = (f for f in to_fix if f.changed)
    return first + [finding for finding in to_fix if finding not in first]


def _failed_baseline(bundle: Bundle, diagnosis: Diagnosis) -> Mapping[str, Any]:
    """Return the baseline's verdict if the cause is a failed baseline, and otherwise {}."""
    cause = diagnosis.cause
    failed = cause is not None and cause.element == "baseline_failed"
    return (bundle.read_json(BASELINE) or {}) if failed else {}


def _component(bundle: Bundle, diagnosis: Diagnosis, failed_baseline: Mapping[str, Any]) -> str:
    """Return the component at fault. After a failed baseline, use the baseline's verdict.

    The result is "none" if there is only client-side evidence and no known cause.
    """
    if bundle.only_clients and diagnosis.cause is None:
        return "none"
    named = failed_baseline.get("component")
    return str(named) if named in COMPONENTS else diagnosis.component


def _nodes(
    bundle: Bundle, diagnosis: Diagnosis, failed_baseline: Mapping[str, Any]
) -> tuple[str, ...]:
    """Return the nodes at fault. After a failed baseline, use the baseline's verdict.

    For lost or duplicate deliveries without a cause, return the nodes whose counters disagree.
    """
    named = failed_baseline.get("nodes")
    if isinstance(named, list):
        return tuple(clean(node, 80) for node in named[:50])
    if diagnosis.miscounted and (account := read_deliveries(bundle).account):
        return tuple(dict.fromkeys(each.node for each in account.miscounts if each.node))
    return diagnosis.nodes


def _since(observed: Observations, diagnosis: Diagnosis) -> tuple[str | None, str | None]:
    """Return the latest and earliest possible start of the problem, from symptom and cause.

    The first sign of either counts, but a recorded event's own time overrides the symptom's. Both
    are None for a healthy run, or if nothing has a time.
    """
    if diagnosis.category == HEALTHY:
        return None, None
    if diagnosis.kind in ("anomaly", "recovery") and observed.symptom.client:
        began = sign.since if (sign := observed.signals.get(observed.symptom.client[0])) else None
        return began, began
    # A mean has no start time, and the worst interval may not be the first slow interval.
    signs = [
        observed.signals.get("intervals_below_offer_ratio" if "achieved_rate" in name else name)
        for name in observed.symptom.signs or observed.symptom.deliveries
    ]
    known = [(s.since, s.since_not_before or s.since) for s in signs if s and s.since]
    dated = diagnosis.cause.moments if diagnosis.cause else []
    # A recorded event has its own time; the symptom is only seen every ten seconds.
    known = dated if dated and diagnosis.kind == "event" else known + dated
    if not known and (onset := observed.symptom.since):
        known = [(onset, observed.symptom.since_not_before or onset)]
    # ISO times in UTC with equal precision sort as text.
    return min(known) if known else (None, None)


def _unchecked(observed: Observations, diagnosis: Diagnosis) -> list[Gap]:
    """Return the failed required checks, if nothing else prevents a healthy verdict."""
    undecided = diagnosis.category == ABSTAIN and diagnosis.cause is None
    return [
        gap for gap in observed.gaps if gap.due and undecided and observed.symptom.kind == "none"
    ]
