"""Renders report.html, a self-contained page about one bundle."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

from wktriage.bundle.bundle import Bundle
from wktriage.bundle.readers.jsonl import number
from wktriage.core import categories
from wktriage.core.times import iso
from wktriage.diagnosis.document import Verdict
from wktriage.report import (
    breakdown,
    evidence,
    flames,
    node_timeline,
    plots,
    rendering,
    verdict_text,
)
from wktriage.report.cited_lines import CitedLines
from wktriage.report.source import NO_SOURCE, Source

SCRIPTS = ("uPlot.iife.min.js", "d3-flame-graph.min.js", "report.js", "flames.js")
STYLES = ("uPlot.min.css", "d3-flame-graph.min.css", "report.css")


def render(
    bundle: Bundle,
    verdict: Verdict,
    cases: Sequence[Any] = (),
    source: Source = NO_SOURCE,
    healthy: Bundle | None = None,
) -> str:
    """Return report.html for a bundle and its verdict. Deterministic; needs no network.

    ``cases`` are :class:`wktriage.report.CaseLink`. Profiles are compared with ``healthy``.
    """
    script, script_hash = rendering.assets(*SCRIPTS)
    style, style_hash = rendering.assets(*STYLES)
    environment = rendering.templates("html")
    return environment.get_template("report.html.j2").render(
        v=verdict,
        cited=CitedLines(bundle),
        text=verdict_text,
        meaning=categories.MEANINGS.get(verdict["category"], ""),
        cases=cases,
        source=source,
        script=script,
        script_hash=script_hash,
        style=style,
        style_hash=style_hash,
        breakdown=breakdown,
        nodes=bundle.nodes,
        **_over_time(bundle, verdict),
        **flames.read(bundle, verdict, healthy),
        **evidence.read(bundle, verdict),
    )


def _over_time(bundle: Bundle, verdict: Verdict) -> dict[str, Any]:
    """Return the template variables of the timeline: plots, marks and node states."""
    offered = verdict_text.signal(verdict, "offered_rate")
    axis = plots.Axis.of(bundle)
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
        "windowed": bundle.window is not None,
        "data": data,
    }
