"""Builds the terminal output of a verdict: result, cause, next step and link to the report.

The output is a list of (label, text) rows. Details that do not fit are available from ``wktriage
explain`` and in the HTML report.
"""

from __future__ import annotations

import re
import textwrap
from collections.abc import Iterable, Mapping, Sequence
from pathlib import Path

from wktriage.core import commands
from wktriage.core.categories import ABSTAIN, HEALTHY
from wktriage.core.tables import TABLE
from wktriage.core.terminal import visible
from wktriage.diagnosis.document import Verdict
from wktriage.diagnosis.text import BEFORE_UNIT, counted, show
from wktriage.report.source import DIFF
from wktriage.report.text import changes, critical_path, verdict_text
from wktriage.verdict import queries

Row = tuple[str | None, str]
"""A text without a label starts at the margin."""

COMMAND, REPORT = "$", "report"
"""Labels of rows that users copy, which are never wrapped. The command label is not printed."""
_UNWRAPPED = (COMMAND, REPORT, "comment")

LIGHT_CAPACITY = "wktriage capacity --max-rate 240"
"""A search that needs no healthy baseline, as it stays below the baseline's 250 messages/s."""

LINES, WIDTH = 8, 100
"""The size limit of a verdict in lines and columns. Only tables and required rows may exceed it."""

_STATES = {HEALTHY: "HEALTHY", ABSTAIN: "INCONCLUSIVE", "baseline_health": "NOT READY"}
_SYMPTOMS = {
    **dict.fromkeys(("failed_sends", "failed_receives", "miscounted_deliveries"), "FAILING"),
    **dict.fromkeys(("anomaly", "recovery"), "FAILING"),
    **dict.fromkeys(("capacity", "deliveries"), "SLOW"),
}
_IN_CODE = {"panic": "CRASH", "heap_leak": "LEAK", "goroutine_leak": "LEAK"}
_GATE_RANKS = {"at fault": 0, "gate": 1, "changed": 2}
_OLD_DATA = "history_sensitive"
_CONFIRM_CHANGE = "A single comparison can be wrong. To confirm it with repeated runs, use:"
_LATENCIES = {
    "send_server_latency_mean": "Mean latency",
    "client_latency_p99": "P99 latency",
    "send_server_latency_p99": "P99 latency",
}


def lines(rows: Iterable[Sequence[str | None]], width: int = WIDTH) -> list[str]:
    """Format (label, text) rows as aligned lines for the terminal.

    Text is wrapped at ``width`` columns, with a minimum of 40. Commands, report paths and tables
    are never wrapped. Control characters are escaped, because the text can come from untrusted
    evidence.
    """
    rows = list(rows)
    indent = 2 + max(len(label or "") for label, _ in (*rows, (REPORT, "")))
    found: list[str] = []
    for label, text in rows:
        shown = visible(commands.runnable(text or "")).replace("\n", " ")
        lead = "" if label is None else ("" if label in (COMMAND, TABLE) else label).ljust(indent)
        if label in (*_UNWRAPPED, TABLE):
            found.append(lead + shown)
            continue
        wrapped = textwrap.wrap(
            BEFORE_UNIT.sub("\0", shown),
            max(40, width),
            initial_indent=lead,
            subsequent_indent=" " * len(lead),
            break_on_hyphens=False,
            break_long_words=len(shown.partition(" ")[0]) > WIDTH or "/" not in shown,
        )
        found += [line.replace("\0", " ") for line in wrapped]
    return found


def verdict_rows(
    verdict: Verdict,
    *,
    run: str | None = None,
    stack: Mapping[str, str] | None = None,
    source: Sequence[Sequence[str]] = (),
    report: str = "",
) -> list[Row]:
    """Return the terminal output of a verdict as (label, text) rows.

    Optional rows are included only if the output still fits within ``LINES`` lines.

    Args:
        verdict: The verdict to show.
        run: The name to use for the run in suggested commands. The default is the run's id.
        stack: The cluster options to add to suggested commands. See :func:`verdict_text.completed`.
        source: The source code rows that ``SourceCode.rows`` returned.
        report: The path of the HTML report, or a command that opens the report.
    """
    healthy = verdict["category"] == HEALTHY
    # The headline and the table of standalone traces already show their findings.
    standalone_traces = "critical_path" in verdict and queries.is_standalone(verdict)
    # An external load may create channels on purpose, so show where those sends wait.
    creates = any(step["name"] == "channel_creation" for step in verdict["walk"])
    shows_path = standalone_traces or (creates and verdict["scenario"]["mode"] == "attached")
    findings = [
        finding["text"]
        for position, finding in queries.by_position(verdict).items()
        if not verdict["code_locations"][position]["is_cause"] and not changes.has(verdict, finding)
        if not standalone_traces and not (healthy and changes.is_unchanged(verdict, finding))
    ]
    compared = changes.rows(*changes.shown(verdict, with_latency=not healthy))
    changed = verdict["hypothesis"]["id"] == "changed"
    blind = verdict["category"] in (HEALTHY, ABSTAIN)
    step = verdict_text.next_step(verdict, stack, run)
    explain = commands.line("wktriage", "explain", run) if run else ""
    # Rows of rank 0 are always shown. The others are added in order of rank while they fit.
    ranked: list[tuple[int, Sequence[Row]]] = [
        (0, [("TAMPERED", "; ".join(verdict_text.tampered(verdict)))]),
        (0, _answer(verdict)),
        *_client(verdict),
        (2, [("changed", verdict["findings"][0]["text"])] if changed else []),
        (2, _source(source)),
        *((_GATE_RANKS[row[0]], [row]) for row in verdict_text.gate_rows(verdict)),
        (0, _reason(verdict, "stages", "stages")),
        (7 if "gate" in verdict else 0, _reason(verdict, "queues", "queues")),
        (0 if verdict["component"] == "presence" else 4, _reason(verdict, "deliveries", "detail")),
        (2 if verdict["component"] == "node_process" else 4, _reason(verdict, "routes", "also")),
        (0, _first("note", _uncounted(verdict))),
        (
            0 if shows_path else 2,
            critical_path.rows(verdict) if shows_path or _asks_where(verdict) else [],
        ),
        (
            3 if "gate" in verdict and not healthy else 0,
            compared[:1] if "changes" in verdict else [],
        ),
        (0, compared[1:] if "changes" in verdict else []),
        (0, [] if shows_path else critical_path.notices(verdict)),
        (0, [(label, text) for label, text in source if label == DIFF][:1]),
        (1, [("drift", changes.drift(verdict))]),
        (0 if healthy and not changed else 4, _first("finding", findings)),
        (2, [] if "changes" in verdict else compared),
        (0, _first("note", verdict_text.unchecked(verdict))),
        (0 if blind else 5, [("note", verdict_text.missing_metrics(verdict))]),
        (0, [("read", verdict["evidence"].get("read", ""))]),
        (1, _stops(verdict)),
        (0, _next(verdict, step) if findings or changed or not healthy else []),
        (3, _proof(verdict, stack or {}, run)),
        (3, _capacity(verdict, stack or {})),
        (0, [(REPORT, report)]),
        (6, [("more", explain)]),
    ]
    kept = {at for at, (rank, _) in enumerate(ranked) if rank == 0}

    def rows(chosen: Iterable[int]) -> list[Row]:
        return [row for at in sorted(chosen) for row in ranked[at][1] if row[1]]

    tables_count = healthy and "changes" not in verdict
    for at in sorted(range(len(ranked)), key=lambda at: ranked[at][0]):
        if len(lines(row for row in rows({*kept, at}) if tables_count or row[0] != TABLE)) <= LINES:
            kept.add(at)
    return rows(kept)


def _client(verdict: Verdict) -> list[tuple[int, Sequence[Row]]]:
    """Return the rows about the verifying client, each with its rank."""
    if (client := verdict.get("client")) is None:
        return []
    cause = queries.known_cause(verdict)
    main = [a for a in client["anomalies"] if cause and a["kind"] == cause["element"]]
    others = [a["text"] for a in client["anomalies"] if a["fails_run"] and a not in main]
    findings = [a["text"] for a in client["anomalies"] if not a["fails_run"]]
    ranked: list[tuple[int, Sequence[Row]]] = [
        (1, [("example", anomaly["example"]) for anomaly in main]),
        (2 if main else 0, _first("also", others)),
    ]
    is_loss = any(anomaly["kind"] == "lost_messages" for anomaly in main)
    durability: Row = ("data", "" if is_loss else client["durability"])
    if fault := client["fault"]:
        recovery = "" if fault["recovery"] == verdict["headline"] else fault["recovery"]
        ranked += [
            (2, [("fault", recovery)]),
            (0, [durability]),
            (3 if recovery else 0, [("impact", fault["impact"])]),
            # Below another headline, this would read as the cause of that problem.
            (1, [] if recovery else [("cause", fault["explanation"])]),
        ]
    elif verdict["category"] == HEALTHY:
        ranked.append((2, [durability]))
    return [*ranked, (1 if verdict["category"] == HEALTHY else 5, _first("finding", findings))]


def _asks_where(verdict: Verdict) -> bool:
    """Return whether a run is slow, has no known cause and has no reference run."""
    slow = _SYMPTOMS.get(verdict["symptom"]["kind"]) == "SLOW"
    return slow and verdict["decided_by"] == "unexplained" and "changes" not in verdict


def _first(label: str, texts: Sequence[str]) -> list[Row]:
    noun = {"note": "more skipped check", "finding": "more finding"}.get(label, "more problem")
    more = f" The report lists {counted(len(texts) - 1, noun)}." if texts[1:] else ""
    return [(label, text + more) for text in texts[:1]]


def _reason(verdict: Verdict, rule: str, label: str) -> list[Row]:
    """Return the first reason of this rule that the headline does not have."""
    texts = (reason["text"] for reason in verdict["reasons"] if reason["rule"] == rule)
    return [(label, next((text for text in texts if text not in verdict["headline"]), ""))]


def _uncounted(verdict: Verdict) -> list[str]:
    """Return the caveats of a healthy run about deliveries that could not be checked."""
    return [
        verdict_text.not_checked(row)
        for row in (verdict["unknown"] if verdict["category"] == HEALTHY else ())
        if row["check"] in ("delivery_steps", "load_recovery")
        or row["signal"] in ("unsettled", "routes_awaited")
    ]


def _answer(verdict: Verdict) -> list[Row]:
    """Return the state with what users noticed, and the cause. The findings have their own row."""
    category, place = verdict["category"], queries.cause(verdict)
    headline = changes.headline(verdict)
    state = (
        _STATES.get(category)
        or _IN_CODE.get(place["kind"] if place else "")
        or ("FAILING" if queries.decided_by_client(verdict) else "")
        or _SYMPTOMS.get(verdict["symptom"]["kind"], "PROBLEM")
    )
    if replay := verdict["replay_of"]:
        state = f"REPLAY of {replay}: {state}"
    if place and place["file"]:
        short, whole = (f"{f}:{place['line']}" for f in (Path(place["file"]).name, place["file"]))
        headline = re.sub(rf"(?<=\(){re.escape(short)}\b", lambda _: whole, headline, count=1)
    if queries.has_standalone_crash(verdict):
        return [(None, f"{_IN_CODE['panic']}  {headline}")]
    if queries.has_grown(verdict):
        state = "SLOWER"
    if "gate" in verdict:
        failed = any(kind.startswith("failed") for kind in verdict["symptom"]["missed"])
        state = "FAILING" if failed and state == "SLOW" else state
        return [(None, f"{state}  {verdict['gate']['criteria']}"), _gate_cause(verdict, headline)]
    if category == ABSTAIN or queries.decided_by_client(verdict):
        return [(None, f"{state}  {headline}")]
    if category == HEALTHY:
        for finding in verdict["findings"]:
            headline = headline.removesuffix(finding["text"])
        achieved = "" if changes.regression(verdict) else _achieved(verdict)
        return [(None, f"{state}  {achieved}{headline}")]
    unexplained = verdict["decided_by"] == "unexplained"
    if not unexplained and (sure := verdict_text.confidence_label(verdict)) != verdict_text.CERTAIN:
        headline += f" ({sure})"
    unnamed = any(node not in headline for node in verdict["nodes"])
    where: Row = ("where", verdict_text.nodes(verdict) if unnamed else "")
    if category == _OLD_DATA and verdict["reasons"]:  # its headline doesn't say how it fails
        where = ("seen", verdict["reasons"][0]["text"])
    impact = verdict_text.impact(verdict)
    noticed = [impact] if impact not in ("none", "unknown") else []
    if noticed := noticed + _latency(verdict):
        seen = "detail" if verdict["symptom"]["kind"] == "miscounted_deliveries" else "seen"
        label = seen if unexplained else "cause"
        return [(None, f"{state}  {'. '.join(noticed)}."), (label, headline), where]
    return [(None, f"{state}  {headline}"), where]


def _gate_cause(verdict: Verdict, headline: str) -> Row:
    """Return the row below a gate's criteria. Without a problem or a lead, it is empty."""
    if verdict["category"] in (HEALTHY, ABSTAIN) or verdict["decided_by"] == "unexplained":
        return "seen", headline if verdict["walk"] else ""
    return "cause", f"{headline} ({verdict_text.confidence_label(verdict)})"


def _achieved(verdict: Verdict) -> str:
    """Return the rate and the p99 of a healthy run as a sentence, if both are known."""
    rate, server, client = (
        queries.signal(verdict, name)
        for name in ("sent_rate", "send_server_latency_p99", "client_latency_p99")
    )
    if not isinstance(rate, int | float) or not (p99 := client or server):
        return ""
    rounded = float(f"{rate:.3g}")
    return f"The cluster handled {rounded:g} messages/s (p99 latency: {show(p99, 's')}). "


def _latency(verdict: Verdict) -> list[str]:
    """Return the first limit on latency that a slow run missed."""
    criteria = verdict["scenario"]["success_criteria"]
    missed = {each["signal"]: each for each in criteria if each["met"] is False}
    return [
        f"{words} was {show(queries.signal(verdict, name), 's')} "
        f"(limit: {missed[name]['limit'].removeprefix('at most ')})"
        for name, words in _LATENCIES.items()
        if name in missed and verdict["symptom"]["kind"] == "capacity"
    ][:1]


def _source(source: Sequence[Sequence[str]]) -> list[Row]:
    """Return a row with the source line that caused the problem or created the logged error."""
    for label, text in source:
        if label == "line":
            return [(label, text.partition(": ")[2] or text)]
        if label == "created at":
            return [("from", text)]
    return []


def _stops(verdict: Verdict) -> list[Row]:
    """Return the hard stops that change what to do, and that the next step does not cover."""
    category, stops = verdict["category"], {s["id"]: s["text"] for s in verdict["hard_stops"]}
    matters = {
        "client_is_the_limit": True,
        "baseline_failed": category == "baseline_health",
        "evidence_class": category not in (HEALTHY, _OLD_DATA),
    }
    return _first("stop", [text for name, text in stops.items() if matters.get(name)][:1])


def _next(verdict: Verdict, step: verdict_text.NextStep) -> list[Row]:
    proposed, place = verdict["next_experiment"], queries.cause(verdict)
    text, command = step.change, step.command
    if "gate" in verdict:
        return [("next", text), (COMMAND, command or "")]
    if verdict["hypothesis"]["id"] == "changed":
        text = _CONFIRM_CHANGE
    elif verdict["category"] == HEALTHY and proposed["command"] == proposed["experiment"]:
        text = "To confirm this finding at a lower load, run:"
    elif verdict["hypothesis"]["id"] == "accumulated_data":
        text = "Keep the old data to reproduce the failure. To test again without that data, run:"
    elif place and proposed["by"] == "person" and step.experiment:
        text = "Before you change the code, confirm this cause at a lower load:"
        command = step.experiment
    elif command:
        unproven = "The cause is unconfirmed. " if place and place["kind"] != "panic" else ""
        then = ". Then run:" if proposed["by"] == "person" else ":"
        text = f"{unproven}{text.removesuffix('.')}{then}"
    note = verdict_text.note(verdict, command or "")
    return [("next", text), (COMMAND, command or ""), ("note", note)]


def _proof(verdict: Verdict, stack: Mapping[str, str], run: str | None) -> list[Row]:
    command = verdict_text.naming(changes.proof(verdict) or "", verdict["bundle"], run)
    if not command:
        return []
    return [("proof", _CONFIRM_CHANGE), (COMMAND, verdict_text.completed(command, stack))]


def _capacity(verdict: Verdict, stack: Mapping[str, str]) -> list[Row]:
    """Offer to find the capacity of a CPU-saturated host, unless background load is the cause."""
    isolates = verdict["next_experiment"]["kind"] == "isolate"
    by_the_load = isolates or verdict["hypothesis"]["id"] == "more_cpu"
    if verdict["category"] != "local_capacity" or not by_the_load or "gate" in verdict:
        return []
    stopped = any(stop["id"] == "baseline_failed" for stop in verdict["hard_stops"])
    command = verdict_text.completed(LIGHT_CAPACITY if stopped else "wktriage capacity", stack)
    return [("or", "To find the highest rate that this host can sustain, run:"), (COMMAND, command)]
