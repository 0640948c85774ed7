"""Chooses the findings that are worth fixing, whether or not the run fails."""

from __future__ import annotations

from collections.abc import Sequence

from wktriage.core.categories import ABSTAIN, HEALTHY
from wktriage.diagnosis.decision.drilldown import Diagnosis
from wktriage.diagnosis.findings.finding import (
    GARBAGE,
    LEAKS,
    MIN_CAUSE_SHARE,
    WAITS,
    Finding,
    Proof,
)
from wktriage.diagnosis.findings.ranking import merged, stands_out

MOST_FINDINGS = 5
"""Most of them that a verdict lists."""


def select(diagnosis: Diagnosis, findings: Sequence[Finding]) -> list[Finding]:
    """Return those ranked findings that are worth fixing and no mere consequence, the cause first.

    Findings about the same work count once, and ``MOST_FINDINGS`` are kept. There are none if the
    verdict abstains, or if a known cause other than load or missing routes disturbs the servers:
    profiles then show its consequences. If other programs fill the host, only findings that a lack
    of CPU can't explain are kept.
    """
    cause, state = diagnosis.code, diagnosis.cause
    crowded = state is not None and state.element == "other_processes"
    # Missing routes only make the servers do less.
    disturbed = state and not diagnosis.by_load and not crowded and state.component != "presence"
    if diagnosis.category == ABSTAIN or disturbed:
        return []
    # An error or a panic counts only in a failed run that it is not known to explain.
    if cause or diagnosis.category == HEALTHY:
        findings = [finding for finding in findings if finding.kind not in ("error", "panic")]
    first = cause if cause and cause.gain and cause in findings else None
    if cause:
        # Behind a defect, messages wait at many call sites, and hold their memory meanwhile.
        findings = [f for f in findings if f.kind not in (*WAITS, *LEAKS) or f.proof is Proof.FIRM]
    groups = merged(filter(_despite_crowd, findings) if crowded else findings, first)
    return [group[0] for group in groups[:MOST_FINDINGS]]


def _despite_crowd(finding: Finding) -> bool:
    """Return whether a finding still counts on a host whose CPU other programs are using up.

    A lack of CPU makes all waits longer, so small waits don't.
    """
    if finding.proof or finding.changed or finding.kind == "sleep":
        return True
    if finding.kind in WAITS:
        of_messages = finding.gain is not None and finding.gain.budget != "worker_time"
        return of_messages and finding.share >= MIN_CAUSE_SHARE
    return finding.kind in ("cpu", *GARBAGE) and stands_out(finding)
