"""Estimates the probability that a diagnosis is correct.

Each kind of cause has a base confidence. The confidence is lowered if another explanation is
possible or if evidence is missing.

For example, a bad network link has a base confidence of 0.9. If the host's CPU was saturated, the
confidence drops to 0.8. If 10 % of the files are also missing, it drops by another 10 % to 0.72.
"""

from __future__ import annotations

from collections.abc import Sequence

from wktriage.bundle import layout
from wktriage.bundle.bundle import Bundle
from wktriage.core.categories import ABSTAIN, HEALTHY
from wktriage.core.model import SignalSet, Tri
from wktriage.diagnosis.decision.drilldown import Diagnosis, Observations
from wktriage.diagnosis.decision.symptom import ANY, FAILED_SENDS
from wktriage.diagnosis.findings import ranking
from wktriage.diagnosis.findings.finding import Finding
from wktriage.diagnosis.signals.hosts import FULL_CPU_SHARE
from wktriage.diagnosis.text import POSSIBLE

CONFIDENCE = dict.fromkeys((HEALTHY, "run", "anomaly", "client", "event", "limit"), 0.95)
CONFIDENCE |= {"code": 0.9, "link": 0.9, "start": 0.85, "wait": 0.85, "recovery": 0.85}
"""How often a verdict is right if no evidence is missing, by the kind of its cause."""
CONFIDENCE_UNEXPLAINED, CONFIDENCE_ON_FULL_HOST, MIN_CONFIDENCE = 0.4, 0.8, 0.05
CONFIDENCE_OF_STEP = 0.9
"""The confidence in the step that loses or duplicates deliveries, which counters show directly."""
CONFIDENCE_IF_CONTESTED = 0.7
"""The maximum confidence if the evidence fits both a line of code and a slow disk, link or host."""
CONFIDENCE_IF_HIDDEN = 0.7
"""The maximum confidence if missing evidence could have revealed another cause."""


def estimate(
    bundle: Bundle, observed: Observations, diagnosis: Diagnosis, listed: Sequence[Finding]
) -> float:
    """Return the probability (0 to 1) that a diagnosis is correct.

    ``listed`` contains the findings that the verdict will show.
    """
    kind = diagnosis.kind
    if not kind and diagnosis.category == ABSTAIN:
        return MIN_CONFIDENCE
    if kind == "anomaly":
        return CONFIDENCE[kind]  # The history proves it, whatever else is missing.
    # Without a known cause, the verdict is only "possible" if its stage dominates the latency.
    where = diagnosis.stage if diagnosis.cause is None else ""
    unexplained = POSSIBLE if observed.breakdown.holds_most(where) else CONFIDENCE_UNEXPLAINED
    confidence = CONFIDENCE.get(kind or diagnosis.category, unexplained)
    if diagnosis.miscounted:
        confidence = CONFIDENCE_OF_STEP
    busy, cause = observed.signals.number("host_cpu_busy"), diagnosis.cause
    full = busy is not None and busy >= FULL_CPU_SHARE
    inferred = kind in ("link", "start", "wait") or (cause and cause.cause.entry.inferred)
    by_host = diagnosis.category == "local_capacity"
    # Missing routes are counted directly, so a slow host does not make them less certain.
    counted = diagnosis.component == "presence"
    doubtful = _may_hide_a_defect(observed, diagnosis, listed) if by_host else full
    if inferred and not counted and doubtful:
        confidence = min(confidence, CONFIDENCE_ON_FULL_HOST)
    # A single scrape covers the node's whole uptime, not only the window.
    if kind == "wait" and bundle.scraped_once:
        confidence = min(confidence, POSSIBLE)
    if diagnosis.contested:
        confidence = min(confidence, CONFIDENCE_IF_CONTESTED)
    confidence *= 1 - _damaged_share(bundle, observed.signals, diagnosis)
    if _may_hide_a_cause(observed, diagnosis):
        confidence = min(confidence, CONFIDENCE_IF_HIDDEN)
    return round(max(MIN_CONFIDENCE, confidence), 2)


def _may_hide_a_cause(observed: Observations, diagnosis: Diagnosis) -> bool:
    """Return whether missing evidence could have shown a cause that outranks the diagnosed one."""
    kind, cause = diagnosis.kind, diagnosis.cause
    # A leak is only ever the cause of a run without a symptom.
    doubts = {gap.check for gap in observed.gaps if gap.may_hide} - {"heap_leaks"}
    never_ran = kind == "run" or observed.signals.value("sim_ever_running") is False
    if never_ran or diagnosis.category == HEALTHY:
        return "run" in doubts
    # Without the sends' metrics, a category that depends on the symptom is a guess.
    guessed = observed.symptom.kind == "unknown" and "sends" in doubts
    if guessed and cause is not None and ANY not in cause.cause.entry.category:
        return True
    # Only another event can outrank a recorded event, and profiles cannot reveal events.
    if kind == "event" and cause is not None and not cause.cause.entry.inferred:
        # A recorded process failure remains valid even if we missed another node's restart.
        restarts = set() if diagnosis.component == "node_process" else {"connections"}
        return bool(doubts & {"run", "samples", "logs", *restarts})
    return bool(doubts)


def _may_hide_a_defect(
    observed: Observations, diagnosis: Diagnosis, listed: Sequence[Finding]
) -> bool:
    """Return whether a run that is blamed on a busy host might also fail with enough CPU.

    A hidden defect is only unlikely if the workload itself saturates the host, no send fails, and
    the CPU profile shows no unusually expensive function. Background load makes all waits long, so
    it can always hide a defect.
    """
    listed = [finding for finding in listed if not finding.changed]
    return (
        not diagnosis.by_load
        or observed.symptom.missed[FAILED_SENDS] is Tri.YES
        or not any(finding.kind == "cpu" for finding in listed)
        or any(map(ranking.stands_out, listed))
    )


def _damaged_share(bundle: Bundle, signals: SignalSet, diagnosis: Diagnosis) -> float:
    """Return the share of the evidence that is missing or damaged (0 to 1).

    The result is the share of unreadable status rows, plus the share of lost evidence, plus a
    penalty for each problem in the bundle. Evidence does not count as lost if the load never ran,
    or if it belongs to the unreachable host of a node at fault.
    """
    invalid = signals.number("status_unreadable_rows") or 0.0
    samples = signals.number("status_samples") or 0.0
    unreadable = invalid / (invalid + samples) if invalid else 0.0
    # Scrapes are expected to be missing if the load or the nodes never started.
    never_ran = diagnosis.kind == "run" or signals.value("sim_ever_running") is False
    # Missing evidence from the unreachable host of a node at fault supports the diagnosis.
    silent = [node for node in diagnosis.nodes if signals.value("node_host_silent", node)]
    gone = 0.0 if never_ran else bundle.lost(silent)
    # Notes and other files that a user added do not damage the evidence.
    notes = sum(not layout.is_evidence(file) for file in bundle.added)
    problems = min(0.2 * (len(bundle.problems) + len(bundle.mismatches) - notes), 0.6)
    return min(1.0, unreadable + gone + problems)
