"""Renders summary.md: a short answer, then the fields that WuKongIM's triage skill asks for."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any

from wktriage.diagnosis.text import clean
from wktriage.report import rendering, verdict_text
from wktriage.report.rendering import CAP


def place(citation: Mapping[str, Any]) -> str:
    """Return a citation as short text: file, line and series."""
    line = "" if citation.get("line") is None else f":{citation['line']}"
    series = f" {citation['series']}" if citation.get("series") else ""
    return f"{citation['file']}{line}{series}"


def reason_line(verdict: Mapping[str, Any]) -> str:
    """Return the reasons with their first citations, and the start time.

    Reasons that don't fit are only counted, so that no citation is cut off.
    """
    since, not_before = verdict["since"], verdict["since_not_before"]
    bound = f", not before {not_before}" if not_before and not_before != since else ""
    end = f"since {since}{bound}" if since else ""
    parts: list[str] = []
    for reason in verdict["reasons"]:
        places = list(dict.fromkeys(place(c) for c in reason["citations"]))[:3]
        text = str(reason["text"]).rstrip(".") + (f" ({', '.join(places)})" if places else "")
        if parts and sum(map(len, parts)) + len(text) + len(end) > CAP - 60:
            break
        parts.append(clean(text, CAP - 160))
    left = len(verdict["reasons"]) - len(parts)
    more = f"{left} more in verdict.json" if left else ""
    return "; ".join(filter(None, [*parts, more, end])) or "no cause was found"


def render(verdict: Mapping[str, Any], cases: Sequence[Any] = (), left: object = None) -> str:
    """Return summary.md for a verdict. Text from evidence is never evaluated as a template.

    ``cases`` are :class:`wktriage.report.CaseLink`, ``left`` is the manifest's ``left_on_hosts``.
    """
    template = rendering.templates("md").get_template("summary.md.j2")
    step = verdict_text.next_step(verdict).change
    reason = reason_line(verdict)
    return template.render(
        v=verdict, text=verdict_text, reason=reason, step=step, cases=cases, left=left
    )
