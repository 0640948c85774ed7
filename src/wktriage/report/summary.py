"""Renders summary.md, the Markdown report of a run.

The report starts with a short answer. The remaining fields follow the format of WuKongIM's own
triage instructions.
"""

from __future__ import annotations

from collections.abc import Sequence
from pathlib import Path
from typing import Any

from jinja2 import TemplateError

from wktriage.core.errors import UsageError
from wktriage.core.model import Cited
from wktriage.diagnosis.document import Verdict
from wktriage.diagnosis.text import worded
from wktriage.report import rendering
from wktriage.report.rendering import CAP
from wktriage.report.source import NO_SOURCE, SourceCode
from wktriage.report.text import changes, critical_path, verdict_text
from wktriage.verdict import queries


def location(citation: Cited) -> str:
    """Format a citation as ``file:line``, followed by the metric series if one is cited."""
    line = "" if citation["line"] is None else f":{citation['line']}"
    series = f" {citation['series']}" if citation["series"] else ""
    return f"{citation['file']}{line}{series}"


def reason_line(verdict: Verdict) -> str:
    """Return one line of text that gives the reasons for a verdict and when the problem began.

    Each reason includes up to three citations. If the line would be too long, the last reasons are
    replaced by a count, such as "2 more in verdict.json".
    """
    since, not_before = verdict["since"], verdict["since_not_before"]
    bound = f", not before {not_before}" if not_before and not_before != since else ""
    end = f"since {since}{bound}" if since else ""
    parts: list[str] = []
    for reason in verdict["reasons"]:
        locations = list(dict.fromkeys(location(c) for c in reason["citations"]))[:3]
        text = reason["text"].rstrip(".") + (f" ({', '.join(locations)})" if locations else "")
        if parts and sum(map(len, parts)) + len(text) + len(end) > CAP - 60:
            break
        parts.append(worded(text, CAP - 160))
    left = len(verdict["reasons"]) - len(parts)
    more = f"{left} more in verdict.json" if left else ""
    return "; ".join(filter(None, [*parts, more, end])) or "no cause was found"


def render(
    verdict: Verdict,
    cases: Sequence[Any] = (),
    left: object = None,
    template: Path | None = None,
    source: SourceCode = NO_SOURCE,
) -> str:
    """Render the text of summary.md for a verdict.

    Text from the evidence is never evaluated as a template.

    Args:
        verdict: The verdict to summarize.
        cases: The :class:`wktriage.report.CaseLink` objects to show as links.
        left: The manifest's ``left_on_hosts`` list, which records evidence not yet fetched.
        template: The path of a custom Jinja template to use instead of the built-in template.
        source: The source code excerpts to show.

    Raises:
        UsageError: The custom template cannot be read or rendered.
    """
    templates = rendering.templates("md")
    values = {
        "verdict": verdict,
        "cases": cases,
        "left": left,
        "source": source.rows(verdict),
        "text": verdict_text,
        "queries": queries,
        "changes": changes,
        "critical_path": critical_path,
        "reason": reason_line(verdict),
        "step": verdict_text.next_step(verdict).change,
    }
    if template is None:
        return templates.get_template("summary.md.j2").render(values)
    try:
        return templates.from_string(template.read_text("utf-8")).render(values)
    except (OSError, UnicodeDecodeError, TemplateError) as exc:
        raise UsageError(f"the summary template {template} can't be used: {exc}") from None
