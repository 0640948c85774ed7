"""Formats the latency breakdown and the reasoning behind a verdict for terminals and reports."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

from wktriage.bundle.readers.jsonl import exact_sum
from wktriage.diagnosis.decision import rules
from wktriage.diagnosis.document import StageTime, Times, Verdict
from wktriage.diagnosis.text import clean, counted, join, show, worded
from wktriage.report.text.verdict_text import percent

SHARES = {
    "failed_sends": "failed to be sent",
    "failed_receives": "sent, but not received",
    "displaced": "not sent, blocked by failed sends",
    "not_sent": "not sent",
    "slow": "sent late",
}
BAR_CHARACTERS = 24
"""Length of the longest bar on the terminal, in characters."""


def lines(verdict: Verdict) -> list[str]:
    """Return the lines of text in which ``wktriage explain`` shows how a verdict was reached.

    The lines list the affected messages, the success criteria, the latency of each stage and the
    steps that led to the cause.
    """
    found = [f"{share:>8} of the messages: {text}" for text, share in shares(verdict)]
    for criterion in verdict["scenario"]["success_criteria"]:
        mark = {True: "met", False: "MISSED", None: "unknown"}[criterion["met"]]
        limit = f" (limit: {criterion['limit']})" if criterion["limit"] else ""
        found.append(f"{mark:>8} {clean(criterion['title'])}: {clean(criterion['value'])}{limit}")
    breakdown = verdict["breakdown"]
    if breakdown["whole_s"] is None:
        found += ["", "No latency breakdown: the stages of a message were not recorded."]
    else:
        found += ["", f"A message takes {show(breakdown['whole_s'], 's')}:"]
        for row in breakdown["stages"]:
            before = row["baseline_share"]
            baseline_text = "" if before is None else f" (baseline {percent(before)})"
            bar = "#" * round(BAR_CHARACTERS * min(1.0, row["share"] or 0))
            text = f"  {row['title']:34} {show(row['seconds'], 's'):>10} {percent(row['share']):>8}"
            found.append(f"{text}{baseline_text} {bar}".rstrip())
        found += [f"  {text}" for text in failures(breakdown)]
    if verdict["walk"]:
        found += ["", "How the cause was found:"]
        found += [f"  {n}. {worded(step['text'])}" for n, step in enumerate(verdict["walk"], 1)]
    rule = verdict["decided_by"]
    found += ["", f'Decided by the rule "{rule.replace("_", " ")}": {rules.reasons()[rule]}']
    return found


def shares(verdict: Verdict) -> list[tuple[str, str]]:
    """Return the percentage of messages that each type of problem affected.

    An example result is ``[("not sent", "34 %"), ("sent late", "66 %")]``.
    """
    found = verdict["symptom"]["shares"]
    return [(SHARES[kind], percent(share)) for kind, share in found.items() if share]


def failures(breakdown: Times) -> list[str]:
    """Return the failures that the servers counted, one line per stage."""
    found = []
    for where in dict.fromkeys(row["where"] for row in breakdown["failures"]):
        rows = [row for row in breakdown["failures"] if row["where"] == where]
        nodes = join(f"{row['node']} {show(row['count'])}" for row in rows)
        why = max(rows, key=lambda row: row["count"])["reason"]
        mostly = f"; mostly {clean(why, 80)}" if why else ""
        total = counted(sum(row["count"] for row in rows), "failure")
        found.append(f"{total} in {where} ({nodes}{mostly})")
    return found


def bars(breakdown: Times, nodes: Sequence[str]) -> list[dict[str, Any]]:
    """Return the bars of the chart that splits send latency into stages.

    There is one bar for all nodes together and one bar for each node. If time was measured outside
    the servers, another bar shows the latency at the clients. All bars use the same scale.

    The baseline has no bar, because a bundle stores the baseline's shares but not its times.
    """
    stages, whole = breakdown["stages"], breakdown["whole_s"]
    if whole is None:
        return []
    times = [row["seconds"] or 0.0 for row in stages]
    inside = [0.0 if row["stage"] == "client" else row["seconds"] or 0.0 for row in stages]
    outside = exact_sum(times) - exact_sum(inside)
    rows: list[tuple[str, float | None, list[float]]] = [("all nodes", whole - outside, inside)]
    if outside:
        rows.insert(0, ("at the clients", whole, times))
    for node in nodes:
        times = [row["nodes"].get(node) or 0.0 for row in stages]
        rows.append((node, exact_sum(times) or None, times))
    longest = max(max(total or 0.0, exact_sum(times)) for _, total, times in rows)
    return [
        {"name": name, "total": show(total, "s"), "parts": _parts(stages, times, longest)}
        for name, total, times in rows
    ]


def _parts(
    stages: Sequence[StageTime], times: Sequence[float], longest: float
) -> list[dict[str, str]]:
    parts, left = [], 0.0
    for row, seconds in zip(stages, times, strict=True):
        if seconds > 0 and longest > 0:
            width = 100 * seconds / longest
            text = f"{row['title']}: {show(seconds, 's')}"
            place = {"left": f"{left:.2f}", "width": f"{width:.2f}"}
            parts.append({"stage": row["stage"], "text": text, **place})
            left += width
    return parts
