"""Compares findings with those of a reference run, by what they cost per message."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import replace

from wktriage.diagnosis.findings.finding import Fact, Finding, Proof
from wktriage.diagnosis.findings.ranking import ranked

DIFFERENT = 2
"""From this ratio on, a cost differs from that in another run. CPU time per message moves by up
to half between runs of one build."""


class ComparedWithHealthy(Fact, frozen=True):
    """The cost per message, as a multiple of that in a healthy run."""

    times: float


class ComparedWithLighter(Fact, frozen=True):
    """The cost per message, as a multiple of that at a lower rate."""

    times: float


def beside(findings: Sequence[Finding], healthy: Sequence[Finding]) -> list[Finding]:
    """Rank findings by what they cost above a healthy run; the usual ones prove nothing."""
    compared = []
    for finding, times in _times(findings, healthy):
        if times is not None:
            gain = finding.gain if times >= DIFFERENT else None
            finding = replace(
                finding.noting(ComparedWithHealthy(times)),
                proof=finding.proof if times >= DIFFERENT else Proof.NONE,
                gain=gain and gain._replace(share=gain.share * (1 - 1 / times)),
            )
        compared.append(finding)
    return ranked(compared)


def beside_lighter(findings: Sequence[Finding], lighter: Sequence[Finding]) -> list[Finding]:
    """Note which findings cost a message more than in the same build at a lower rate.

    None is discounted: what limits the rate costs a message just as much below that limit.
    """
    return [
        finding.noting(ComparedWithLighter(times)) if times and times >= DIFFERENT else finding
        for finding, times in _times(findings, lighter)
    ]


def _times(
    findings: Sequence[Finding], others: Sequence[Finding]
) -> Iterator[tuple[Finding, float | None]]:
    """Yield each finding with its cost as a multiple of that in another run; None if it is new."""
    usual: dict[tuple[str, str], float] = {}
    for finding in others:
        key = finding.kind, finding.frame.declaration
        usual[key] = max(usual.get(key, 0.0), _amount(finding))
    for finding in findings:
        before = usual.get((finding.kind, finding.frame.declaration))
        yield finding, _amount(finding) / before if before else None


def _amount(finding: Finding) -> float:
    return finding.share if finding.kind == "heap" else finding.per_message or 0.0
