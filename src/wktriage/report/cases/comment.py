"""Saves the result of comparing two builds as a pull request comment and as a JSON file."""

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
    """Write the result of a comparison to the case's evidence directory.

    The function writes comparison.json and a pull request comment, comment.md.

    ``last_pair`` is an optional tuple of (base bundle, head bundle, head verdict). If the head
    bundle contains profiles, the function also writes difference.html, which compares the two runs
    in flame graphs.

    Raises UsageError or InfraError if a file cannot be written.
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
