"""Describes findings for verdict.json, using the templates in findings.yml."""

from __future__ import annotations

from itertools import dropwhile

import msgspec

from wktriage.diagnosis.document import CodeLocation, MeasuredLine, WorthFixing
from wktriage.diagnosis.findings.finding import Finding, Gain, named
from wktriage.verdict.wording.templates import say

CALLERS_LISTED = 5
"""Maximum number of callers of a finding that a verdict lists."""


def text(finding: Finding) -> str:
    """Describe a finding in one or more sentences for the user."""
    return " ".join(
        say(type(fact).__name__, finding=finding, **msgspec.structs.asdict(fact))
        for fact in finding.facts
    )


def code_location(finding: Finding, *, is_cause: bool) -> CodeLocation:
    """Convert a finding to an entry for the ``code_locations`` list in verdict.json."""
    own = [frame for frame in finding.frames if frame.own]
    outwards = list(dropwhile(lambda frame: frame.declaration != finding.frame.declaration, own))
    return {
        **_measured(finding),
        "callers": [named(frame) for frame in outwards[1 : CALLERS_LISTED + 1]],
        "error": finding.error,
        "is_cause": is_cause,
    }


def worth_fixing(finding: Finding, gain: Gain) -> WorthFixing:
    """Convert a finding to an entry for the ``findings`` list in verdict.json.

    ``gain`` is the expected benefit of a fix. The entry's ``command`` field is left as None for the
    caller to fill in.
    """
    sentence = say("Gain", changed=finding.changed, **gain._asdict())
    return {
        **_measured(finding),
        "gain": {
            "of": gain.budget,
            "share": gain.share,
            "per_message": gain.amount,
            "text": sentence,
        },
        "command": None,
    }


def _measured(finding: Finding) -> MeasuredLine:
    return {
        "kind": finding.kind,
        "function": finding.frame.function,
        "file": finding.frame.file,
        "line": finding.frame.line,
        "share": finding.share,
        "per_message": finding.per_message,
        "nodes": list(finding.nodes),
        "text": text(finding),
        "citations": [citation.as_dict() for citation in finding.citations],
    }
