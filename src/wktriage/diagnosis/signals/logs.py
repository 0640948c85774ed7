"""Signals from the logs, which are grouped by message template."""

from __future__ import annotations

from functools import partial
from typing import Any

from wktriage.bundle.readers.usage import SIM
from wktriage.diagnosis.signals.catalogue import catalogue
from wktriage.diagnosis.signals.context import CitedValue, Context, Found, of_nodes, of_run

NO_LOG = "no log of this node is in the bundle"

SHORTAGES = {
    "too many open files": "file descriptors",
    "cannot assign requested address": "ports",
}
"""Maps a socket error to the resource that the program has run out of."""

WRITE_READINESS = "component=cluster_write_ready"
"""Marks the template of a failed start after 30 s without a writable cluster (lifecycle.go)."""


def _lines(texts: list[str], ctx: Context, node: str) -> Found:
    """Count the lines in the window whose template has one of the texts."""
    logs = ctx.logs[node]
    if not logs.files:
        return NO_LOG
    hits = [t for t in logs.matching(*texts) if t.in_window]
    hits.sort(key=lambda t: (t.first_in_window or 0.0, t.key))
    cites = ctx.cite_templates(hits[:3], window=True) or [ctx.bundle.cite(logs.files[0])]
    return CitedValue(
        sum(t.in_window for t in hits), cites, hits[0].first_in_window if hits else None
    )


for _name, _entry in catalogue().items():
    if "lines" in _entry:
        of_nodes(_name, cluster="sum")(partial(_lines, _entry["lines"]))


@of_run("sim_socket_shortage", why="the bundle has no logs or status responses from the simulator")
def _socket_shortage(ctx: Context) -> Found:
    """Search the whole recording, because the simulator may fail before the window starts."""
    logs = ctx.logs[SIM]
    for error, short in SHORTAGES.items():
        failed = [s for s in ctx.answered if error in s.last_error]
        if cites := ctx.cite_templates(logs.matching(error)[:2]) or ctx.cite_status(
            "last_error", *failed[:1]
        ):
            return CitedValue(short, cites)
    if not (logs.files or ctx.answered):
        return CitedValue(None)
    looked = [ctx.bundle.cite(rel) for rel in logs.files[-1:]]
    return CitedValue("none", looked or ctx.cite_status("last_error", *ctx.answered[-1:]))


@of_nodes("node_panics", cluster="sum", why=NO_LOG)
def _panics(ctx: Context, node: str) -> Found:
    """Count panics in the whole log, as their lines have no time."""
    logs = ctx.logs[node]
    panics = [logs.templates["panic"]] if "panic" in logs.templates else []
    cites = ctx.cite_templates(panics) or [ctx.bundle.cite(rel) for rel in logs.files[-1:]]
    return CitedValue(sum(t.count for t in panics), cites)


@of_nodes("node_start_failed", why="the node's logs contain no startup message")
def _start_failed(ctx: Context, node: str) -> Found:
    if ctx.value("node_last_words", node) not in (None, "none"):
        return CitedValue(True, ctx.cites("node_last_words", node))
    logs = ctx.logs[node]
    failed = logs.matching("lifecycle_start_failed", "unknown config env")
    # A node that gave up waiting for a writable cluster is not at fault itself.
    waited = [t for t in failed if WRITE_READINESS in t.key]
    failed = [t for t in failed if t not in waited]
    started = logs.matching("internal.app.started")
    if "panic" in logs.templates and (failed or not started):
        failed.append(logs.templates["panic"])
    return CitedValue(bool(failed), ctx.cite_templates(failed[:2] or (started or waited)[:1]))


def templates(ctx: Context) -> list[dict[str, Any]]:
    """Summarize the warnings and errors in the logs of the nodes and the load generator.

    Similar messages from one process are grouped into a row, which records their count and first
    occurrence. The most frequent messages come first.
    """
    fields = ("level", "count", "in_window", "first", "file", "line", "excerpt")
    rows = [
        {"node": node, "template": t.key, **{field: getattr(t, field) for field in fields}}
        for node in (*ctx.nodes, SIM)
        for t in ctx.logs[node].templates.values()
        if t.level not in ("INFO", "DEBUG")
    ]
    rows.sort(key=lambda row: (-row["count"], row["node"], row["template"]))
    return rows
