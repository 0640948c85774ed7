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
"""The maximum number of findings that a verdict lists as worth fixing."""


def select(diagnosis: Diagnosis, findings: Sequence[Finding]) -> list[Finding]:
    """Return up to ``MOST_FINDINGS`` findings that are worth fixing.

    The finding that caused the problem comes first. Findings about the same code are merged.

    The list is empty if the diagnosis is inconclusive. It is also empty after a failure such as a
    full disk, because the profiles then show only side effects. If other programs saturated the
    CPU, findings that could result from the CPU shortage are omitted.
    """
    cause, state = diagnosis.code, diagnosis.cause
    contended = state is not None and state.element == "other_processes"
    # Missing routes only reduce the servers' work, so the profiles remain valid.
    disturbed = state and not diagnosis.by_load and not contended and state.component != "presence"
    if diagnosis.category == ABSTAIN or disturbed:
        return []
    # Errors and panics are only listed for a failed run without a known cause in the code.
    if cause or diagnosis.category == HEALTHY:
        findings = [finding for finding in findings if finding.kind not in ("error", "panic")]
    first = cause if cause and cause.gain and cause in findings else None
    if cause:
        # A defect makes messages wait at many other call sites, where they also hold memory.
        findings = [f for f in findings if f.kind not in (*WAITS, *LEAKS) or f.proof is Proof.FIRM]
    groups = merged(
        filter(_valid_under_background_load, findings) if contended else findings, first
    )
    return [group[0] for group in groups[:MOST_FINDINGS]]


def _valid_under_background_load(finding: Finding) -> bool:
    """Return whether a finding is still valid when background load saturates the CPU.

    A lack of CPU makes all waits longer, so small waits are ignored.
    """
    if finding.proof or finding.changed or finding.kind == "sleep":
        return True
    if finding.kind in WAITS:
        of_messages = finding.gain is not None and finding.gain.budget != "worker_time"
        return of_messages and finding.share >= MIN_CAUSE_SHARE
    return finding.kind in ("cpu", *GARBAGE) and stands_out(finding)
