"""Estimates the probability that a diagnosis is right.

It starts from the kind of cause, is capped where the evidence allows another explanation, and
shrinks with the share of the evidence that is damaged. For example, a bad link starts at 0.9, is
capped at 0.8 on a host without spare CPU, and ends at 0.72 if a tenth of the files is missing.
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
"""For the step at which deliveries are lost or repeated, which is counted and not inferred."""
CONFIDENCE_IF_CONTESTED = 0.7
"""If the evidence fits both a line of code and a slow disk, link or host."""
CONFIDENCE_IF_HIDDEN = 0.7
"""If evidence is missing that could have shown another cause: possible, but not likely."""


def estimate(
    bundle: Bundle, observed: Observations, diagnosis: Diagnosis, listed: Sequence[Finding]
) -> float:
    """Return the confidence in a diagnosis (0 to 1). ``listed`` are the verdict's findings."""
    kind = diagnosis.kind
    if not kind and diagnosis.category == ABSTAIN:
        return MIN_CONFIDENCE
    if kind == "anomaly":
        return CONFIDENCE[kind]  # The history proves it, whatever else is missing.
    # Without a known cause, most of the time must pass in the part that is named.
    where = diagnosis.stage if diagnosis.cause is None else ""
    unexplained = POSSIBLE if observed.breakdown.holds_most(where) else CONFIDENCE_UNEXPLAINED
    confidence = CONFIDENCE.get(kind or diagnosis.category, unexplained)
    if diagnosis.miscounted:
        confidence = CONFIDENCE_OF_STEP
    busy, cause = observed.signals.number("host_cpu_busy"), diagnosis.cause
    full = busy is not None and busy >= FULL_CPU_SHARE
    inferred = kind in ("link", "start", "wait") or (cause and cause.cause.entry.inferred)
    by_host = diagnosis.category == "local_capacity"
    # Missing routes are counted, however slow the host is.
    counted = diagnosis.component == "presence"
    doubtful = _may_hide_a_defect(observed, diagnosis, listed) if by_host else full
    if inferred and not counted and doubtful:
        confidence = min(confidence, CONFIDENCE_ON_FULL_HOST)
    # Times since the nodes started are a mix of the window and what came before it.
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
    # Only another event comes before a recorded one, and no profile or other metric shows that.
    if kind == "event" and cause is not None and not cause.cause.entry.inferred:
        # What happened to a node's process stays true if another node restarted unseen.
        restarts = set() if diagnosis.component == "node_process" else {"connections"}
        return bool(doubts & {"run", "samples", "logs", *restarts})
    return bool(doubts)


def _may_hide_a_defect(
    observed: Observations, diagnosis: Diagnosis, listed: Sequence[Finding]
) -> bool:
    """Return whether a run that is blamed on a busy host might fail with enough CPU, too.

    That is only unlikely if the load itself fills the host, no send fails, and the CPU was
    profiled and no function stands out. Beside other programs, every wait is long anyway.
    """
    listed = [finding for finding in listed if not finding.changed]
    return (
        not diagnosis.by_load
        or observed.symptom.missed[FAILED_SENDS] is Tri.YES
        or not any(finding.kind == "cpu" for finding in listed)
        or any(map(ranking.stands_out, listed))
    )


def _damaged_share(bundle: Bundle, signals: SignalSet, diagnosis: Diagnosis) -> float:
    """Return how much of the evidence is missing or damaged (0 to 1).

    It adds up the shares of unreadable status rows and of lost evidence, and a penalty for the
    bundle's problems. Nothing counts as lost if the load never ran, or on a blamed node's silent
    host.
    """
    invalid = signals.number("status_unreadable_rows") or 0.0
    samples = signals.number("status_samples") or 0.0
    unreadable = invalid / (invalid + samples) if invalid else 0.0
    # If load or nodes never started, missing scrapes are no damage.
    never_ran = diagnosis.kind == "run" or signals.value("sim_ever_running") is False
    # That the host of a blamed node delivered nothing is the finding, not a doubt about it.
    silent = [node for node in diagnosis.nodes if signals.value("node_host_silent", node)]
    gone = 0.0 if never_ran else bundle.lost(silent)
    # Notes and other files that somebody put beside the evidence take nothing away from it.
    notes = sum(not layout.is_evidence(file) for file in bundle.added)
    problems = min(0.2 * (len(bundle.problems) + len(bundle.mismatches) - notes), 0.6)
    return min(1.0, unreadable + gone + problems)
