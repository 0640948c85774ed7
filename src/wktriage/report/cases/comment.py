"""Writes what changed between two sides into their case: for a pull request, and as JSON."""

from __future__ import annotations

from collections.abc import Sequence

import msgspec

from wktriage.bundle.bundle import Bundle
from wktriage.case.document import Answer, SignalChange
from wktriage.case.store import Case
from wktriage.diagnosis.document import Verdict
from wktriage.report import rendering
from wktriage.report.html import page

JSON, COMMENT, PAGE = "comparison.json", "comment.md", "difference.html"


def write(
    case: Case,
    answer: Answer,
    method: str,
    rows: Sequence[SignalChange],
    last_pair: tuple[Bundle, Bundle, Verdict] | None,
) -> None:
    """Write the comment and its JSON. Raises UsageError or InfraError when writing fails.

    ``last_pair`` is base, head and the head's verdict, for the flame graphs of their difference.
    """
    case.evidence(PAGE).unlink(missing_ok=True)
    if last_pair is not None:
        base, head, verdict = last_pair
        if any(file.startswith("pprof/") for file in head.files):
            text = page.render(head, verdict, reference=base)
            case.write_evidence(PAGE, text.encode("utf-8", "backslashreplace"))
    document = {
        "schema_version": 2,
        "outcome": answer.outcome,
        "why": answer.why,
        "method": method,
        "rows": rows,
        "page": PAGE if case.evidence(PAGE).exists() else None,
    }
    case.write_evidence(JSON, msgspec.json.format(msgspec.json.encode(document), indent=2))
    comment = rendering.templates("md").get_template("comment.md.j2").render(document)
    case.write_evidence(COMMENT, comment.encode("utf-8", "backslashreplace"))
