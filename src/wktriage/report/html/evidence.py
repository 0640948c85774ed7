"""Builds the HTML report's tables of causes, log messages, collectors and files."""

from __future__ import annotations

import json
from collections.abc import Mapping
from typing import Any

from wktriage.bundle.bundle import Bundle
from wktriage.bundle.readers import usage
from wktriage.bundle.readers.jsonl import number
from wktriage.core.model import Citation, Cited
from wktriage.diagnosis import signals
from wktriage.diagnosis.document import CheckedCause, SignalComparison, Verdict
from wktriage.diagnosis.signals.context import Context
from wktriage.diagnosis.signals.logs import templates as log_templates
from wktriage.diagnosis.text import clean, show
from wktriage.report.rendering import clock

TEMPLATES_SHOWN, VALUES_SHOWN, FILES_SHOWN = 40, 6, 5000


def read(bundle: Bundle, verdict: Verdict) -> dict[str, Any]:
    """Return the template variables for the sections below the timeline."""
    context = Context(bundle)
    return {
        "causes": causes(verdict),
        "logs": [
            {**template, "first": clock(template["first"], 12), "cited": _cited(bundle, template)}
            for template in log_templates(context)[:TEMPLATES_SHOWN]
        ],
        "logged": any(context.logs[n].files for n in (*bundle.nodes, usage.SIM)),
        "baseline": bundle.redacted_json("references/baseline.json"),
        "fingerprint": flat(bundle.redacted_json("fingerprint.json") or {}),
        "collectors": collectors(bundle),
        "uncollected": uncollected(bundle),
    }


def _cited(bundle: Bundle, template: Mapping[str, Any]) -> Cited:
    file, line, excerpt = template["file"], template["line"], template["excerpt"]
    return Citation(file, bundle.sha256(file), line, excerpt=excerpt).as_dict()


def causes(verdict: Verdict) -> list[dict[str, Any]]:
    """Return the rows of the report's table of possible causes.

    The cause that decided the verdict comes first, followed by other causes that match the
    evidence. Next come the causes that could not be checked. Ruled-out causes come last.
    """
    order = ("cause", "holds", "unknown", "no")
    rows = sorted(verdict["causes"], key=lambda row: order.index(row["result"]))
    return [{**row, **_values(row)} for row in rows]


def _values(cause: CheckedCause) -> dict[str, Any]:
    """Return a cause's comparisons of signals with limits, the decisive ones first."""
    holds = cause["result"] in ("cause", "holds")
    units = {name: entry["unit"] for name, entry in signals.catalogue().items()}

    def rank(one: SignalComparison) -> tuple[bool, bool]:
        elsewhere = one["node"] is not None and one["node"] not in (cause["nodes"] or [one["node"]])
        return (one["result"] == "yes") != holds, elsewhere

    compared = sorted(cause["comparisons"], key=rank)
    shown = [
        {
            **one,
            "value": show(one["value"], units.get(one["signal"], "")),
            "threshold": f"{one['op']} {show(one['threshold'], units.get(one['signal'], ''))}",
        }
        for one in compared[:VALUES_SHOWN]
    ]
    citations = [citation for one in compared for citation in one["citations"][:1]]
    return {"values": shown, "more": len(compared) - len(shown), "citations": citations}


def uncollected(bundle: Bundle) -> dict[str, str | None]:
    """Return ``{file name: error message}`` for the files that could not be collected."""
    names = [file.removesuffix(".err") for file in bundle.files if file.endswith(".err")]
    return {name: bundle.error(name) for name in names[:FILES_SHOWN]}


def collectors(bundle: Bundle) -> list[dict[str, str]]:
    """Return a table row for each evidence collector that the bundle's manifest lists.

    A row contains the collector's name, host, status, error, duration and output size.
    """
    texts = ("name", "host", "status", "error")
    return [
        {name: clean(entry.get(name) or "", 160) for name in texts}
        | {"duration": show(number(entry.get("duration_s")), "s")}
        | {"bytes": show(number(entry.get("bytes")))}
        for entry in bundle.entries("collectors")
    ]


def flat(document: Mapping[str, Any], prefix: str = "") -> list[tuple[str, str]]:
    """Flatten a nested dictionary into a list of (name, text) pairs.

    For example, ``{"load": {"users": 10}}`` becomes ``[("load.users", "10")]``.
    """
    rows: list[tuple[str, str]] = []
    for key, value in sorted(document.items()):
        name = f"{prefix}{clean(key, 60)}"
        if isinstance(value, Mapping) and value:
            rows += flat(value, name + ".")
        else:
            shown = json.dumps(value, sort_keys=True) if isinstance(value, dict | list) else value
            rows.append((name, clean(shown, 200)))
    return rows
