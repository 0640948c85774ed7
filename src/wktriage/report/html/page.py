"""Renders report.html, a self-contained page about one bundle."""

from __future__ import annotations

import traceback
import warnings
from collections.abc import Callable, Sequence
from pathlib import Path
from typing import Any

from jinja2 import UndefinedError
from markupsafe import Markup

from wktriage.bundle.bundle import Bundle
from wktriage.bundle.manifest import LEFT
from wktriage.bundle.readers.jsonl import number
from wktriage.core import categories
from wktriage.core.times import iso
from wktriage.diagnosis.document import Verdict
from wktriage.redaction import pseudonyms
from wktriage.report import rendering
from wktriage.report.html import evidence, flames, node_timeline, plots, send_chart, waterfall
from wktriage.report.html.cited_lines import CitedLines
from wktriage.report.source import NO_SOURCE, SourceCode
from wktriage.report.text import breakdown, changes, critical_path, terminal_output, verdict_text
from wktriage.verdict import queries

SCRIPTS = ("uPlot.iife.min.js", "d3-flame-graph.min.js", "report.js", "flames.js")
STYLES = ("uPlot.min.css", "d3-flame-graph.min.css", "report.css")

_FAILED = Markup(
    '<section id="{}"><h2>{}</h2><p class="stop"><strong>This part failed.</strong> {}. That is a '
    "bug in wktriage: please report it. The verdict and summary.md are still valid.</p></section>\n"
)


class PartFailed(RuntimeWarning):
    """A warning that a section of the HTML report could not be rendered.

    Tests and development tools treat this warning as an error.
    """


class _Parts:
    """Renders report sections separately, so that a bug in one does not break the others."""

    def __init__(self) -> None:
        self._unread: list[str] = []

    def variables(self, read: Callable[[], dict[str, Any]]) -> dict[str, Any]:
        """Call ``read`` and return the template variables that it produces.

        If the call raises an exception, the error is recorded and the result is empty.
        """
        try:
            return read()
        except Exception as error:  # noqa: BLE001 (shown on the page)
            self._unread.append(_reported(error))
            return {}

    def render(self, anchor: str, title: str, caller: Callable[[], str]) -> str:
        """Render one section of the report, or an error notice if rendering fails.

        The template invokes this method in a Jinja ``call`` block, which supplies ``caller``.
        """
        try:
            return caller()
        except Exception as error:  # noqa: BLE001 (shown on the page)
            follows = isinstance(error, UndefinedError) and self._unread
            why = "; ".join(self._unread) if follows else _reported(error)
            return _FAILED.format(anchor, title, why)


def _reported(error: Exception) -> str:
    """Issue a warning about an exception, and return the exception's type and source location.

    The exception's message is omitted because it might contain a secret.
    """
    frame = traceback.extract_tb(error.__traceback__)[-1]
    where = f"{type(error).__name__} in {Path(frame.filename).name}:{frame.lineno}"
    warnings.warn(f"a part of the page failed, which is a bug: {where}", PartFailed, stacklevel=1)
    return where


def render(
    bundle: Bundle,
    verdict: Verdict,
    cases: Sequence[Any] = (),
    source: SourceCode = NO_SOURCE,
    reference: Bundle | None = None,
) -> str:
    """Render the HTML report of a run and return it as a string.

    ``cases`` is a list of :class:`wktriage.report.CaseLink` objects, which the report shows as
    links. If ``reference`` is given, the report compares the profiles of the two runs.

    If a section cannot be rendered, the report shows an error notice in its place, and a
    :class:`PartFailed` warning is issued. Rendering is deterministic and needs no network.
    """
    parts = _Parts()
    script, script_hash = rendering.assets(*SCRIPTS)
    style, style_hash = rendering.assets(*STYLES)
    environment = rendering.templates("html")
    return environment.get_template("report.html.j2").render(
        v=verdict,
        cited=CitedLines(bundle),
        text=verdict_text,
        queries=queries,
        changes=changes,
        critical_path=critical_path,
        waterfalls=lambda: waterfall.read(bundle, verdict, reference),
        send_chart=lambda: send_chart.read(bundle),
        send_outcomes=send_chart.OUTCOMES,
        terminal_output=terminal_output,
        meaning=categories.MEANINGS.get(verdict["category"], ""),
        cases=cases,
        source=source,
        script=script,
        script_hash=script_hash,
        style=style,
        style_hash=style_hash,
        breakdown=breakdown,
        nodes=bundle.nodes,
        windowed=bundle.window is not None,
        left=(bundle.manifest or {}).get(LEFT),
        pseudonyms=pseudonyms.NOTE if bundle.exists(pseudonyms.NOTE_FILE) else "",
        part=parts.render,
        ended=lambda: node_timeline.ended(bundle, verdict["nodes"]),
        **parts.variables(lambda: _over_time(bundle, verdict)),
        **parts.variables(lambda: flames.read(bundle, verdict, reference)),
        **parts.variables(lambda: evidence.read(bundle, verdict)),
    )


def _over_time(bundle: Bundle, verdict: Verdict) -> dict[str, Any]:
    """Return the template variables of the timeline: plots, marks and node states."""
    offered = queries.signal(verdict, "offered_rate")
    axis = plots.Axis.from_bundle(bundle)
    drawn = plots.read(bundle, axis, number(offered))
    shown = [plot for plot in drawn if plot["lines"]]
    moments, ends = plots.moments(axis, verdict), (axis.seconds(axis.start), axis.seconds(axis.end))
    lanes = node_timeline.read(bundle, axis.start, axis.end)
    data = {
        "plots": shown,
        "marks": moments,
        "range": ends,
        "window": [axis.seconds(moment) for moment in bundle.window] if bundle.window else None,
    }
    return {
        "panels": [{**plot, "rows": plots.table(plot, *ends)} for plot in shown],
        "missing": [plot["title"] for plot in drawn if not plot["lines"]],
        "moments": moments,
        "lanes": lanes,
        "states": {stretch.state for stretches in lanes.values() for stretch in stretches},
        "axis": axis,
        "began": (iso(axis.zero) or "")[:16].replace("T", " "),
        "data": data,
    }
