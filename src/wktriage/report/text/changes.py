"""Describes how a run's costs and latencies differ from those of its reference run.

If there is no reference run, the functions that use the most CPU time are shown instead. Function
names come from untrusted evidence, so callers must escape them.
"""

from __future__ import annotations

from collections.abc import Sequence

from wktriage.core.categories import HEALTHY
from wktriage.core.tables import table
from wktriage.diagnosis.decision.symptom import MISCOUNTED
from wktriage.diagnosis.document import ChangedFunction, Changes, Verdict, WorthFixing
from wktriage.diagnosis.findings.finding import LEAKS, WAITS
from wktriage.diagnosis.findings.summary import BUDGETS, HEAP, RATE
from wktriage.diagnosis.text import clean, show
from wktriage.profiles.stacks import declaration_of
from wktriage.verdict.changes import NAME_CAP, TITLES, first_of, short
from wktriage.verdict.wording.templates import say

CONSUMERS_SHOWN = 3
"""Functions in the table of a run without a reference."""


_ALWAYS = ("send_server_latency_mean", "cost_cpu", "cost_allocated", "cost_calls")
_MOVED = {RATE: 0.05, "cost_allocations": 0.05}
"""Other totals are shown if they changed by this share, or if a function did."""


def cells(changes: Changes) -> list[list[str]]:
    """Return a table that compares the costs per message of a run and its reference run.

    The first row is the header. Each cost, such as CPU time, is followed by indented rows for the
    functions in which that cost changed.
    """
    functions, rows = first_of(changes["functions"]), [["per message", "before", "now", ""]]
    for cost in changes["costs"]:
        name, before, now = cost["name"], cost["before"], cost["now"]
        title, unit = TITLES[name]
        own = [each for each in functions if each["cost"] == name]
        moved = cost.get("rose") or abs(now - before) > _MOVED.get(name, float("inf")) * before
        if own or moved or name in _ALWAYS:
            rows.append([title, _amount(before, unit), _amount(now, unit), ""])
        for each in own:
            amounts = (_amount(each[side], unit) for side in ("before", "now"))
            where = ", ".join(filter(None, (_position(each["file"], each["line"]), _how(each))))
            rows.append([f"  {short(each['function'])}", *amounts, where])
    return rows


def _how(change: ChangedFunction) -> str:
    """Return what a function waits for, or the callee that has most of its change."""
    if "wait" not in change:
        return change["callee"] and f"in {short(change['callee'])}"
    return say("path_how", **change["wait"])


def _amount(value: float, unit: str) -> str:
    return show(float(f"{value:.3g}"), unit) if value else "0"


def _position(file: str, line: int) -> str:
    return f"{clean(file.rpartition('/')[2], NAME_CAP)}:{line}" if file else ""


def slower(changes: Changes) -> str:
    """Describe a latency increase since the reference run.

    The result is a phrase such as "the mean send latency rose from 10 ms to 15 ms (+50 %)". It is
    empty if no latency rose by more than the measurement noise.
    """
    explained = [each["cost"] for each in changes["functions"][:1]]
    risen = [cost for cost in changes["costs"] if cost.get("rose")]
    first = min(risen, key=lambda cost: cost["name"] not in explained, default=None)
    if first is None:
        return ""
    return say("slower", title=TITLES[first["name"]][0], before=first["before"], now=first["now"])


def regression(verdict: Verdict) -> str:
    """Return a phrase that describes how a healthy run is worse than its reference run.

    If a latency rose, the phrase describes that increase. Otherwise, if the top finding is a
    function that became more expensive, the phrase names that function.

    The result is empty if there is no regression. It is also empty if the run is not healthy,
    because such a run has a more important problem to report.
    """
    if verdict["category"] != HEALTHY or "changes" not in verdict:
        return ""
    if latency := slower(verdict["changes"]):
        return latency
    if verdict["hypothesis"]["id"] == "changed":
        return say("costlier", function=short(verdict["findings"][0]["function"]))
    return ""


def headline(verdict: Verdict) -> str:
    """Return the headline of a verdict for display.

    If a healthy run is significantly worse than its reference run, a sentence about the regression
    is added at the start.
    """
    if worse := regression(verdict):
        return f"{worse[0].upper()}{worse[1:]}. {verdict['headline']}"
    return verdict["headline"]


def drift(verdict: Verdict) -> str:
    """Return a sentence about a gradual regression, or an empty string if there is none.

    A cost can grow so slowly that a comparison with the latest reference run misses it. This
    function reports increases that appear only in the comparison with the oldest reference run.
    """
    if "changes" not in verdict or "changes_since_oldest" not in verdict:
        return ""
    newest, oldest = verdict["changes"], verdict["changes_since_oldest"]
    known = {each["function"] for each in newest["functions"]}
    grown = (f for f in oldest["functions"] if f["change"] > 0 and f["function"] not in known)
    functions = list(dict.fromkeys(short(each["function"]) for each in grown))
    rose = "" if slower(newest) else slower(oldest)
    run = {"reference": oldest["reference"], "commit": oldest["commit"]}
    return say("drift", functions=functions, slower=rose, **run) if functions or rose else ""


def heading(changes: Changes, *, with_latency: bool = True) -> str:
    """Summarize the changes since the reference run in one or two sentences.

    If nothing changed, the text states the smallest change that could have been detected. If a
    latency rose, the text starts with that increase. Pass ``with_latency=False`` if you have
    already reported the increase.
    """
    functions = first_of(changes["functions"])
    named = {
        word: [short(each["function"]) for each in functions if (each["change"] > 0) == grew]
        for word, grew in (("more", True), ("less", False))
    }
    seen = {cost["name"]: cost["resolution"] for cost in changes["costs"] if cost["by_function"]}
    return say(
        "changes",
        slower=slower(changes),
        with_latency=with_latency,
        caveats=changes.get("caveats", ()),
        reference=changes["reference"],
        commit=changes["commit"],
        edited=changes["edited"],
        others=len({each["function"] for each in changes["functions"]}) - len(functions),
        removed=[(short(f["function"]), -f["change"], *TITLES[f["cost"]]) for f in functions[:1]],
        compared=bool(seen.keys() - {HEAP}) or bool(functions),
        cpu=seen.get("cost_cpu"),
        allocated=seen.get("cost_allocated"),
        **named,
    )


def consumers(verdict: Verdict) -> list[list[str]]:
    """Return a table of the functions that use the most CPU time. The first row is the header."""
    sites = [site for site in verdict["code_locations"] if site["kind"] == "cpu"]
    rows = [
        [
            short(site["function"]),
            show(float(f"{site['share']:.2g}"), "share"),
            _amount(site["per_message"], "s") if site["per_message"] else "",
            _position(site["file"], site["line"]),
        ]
        for site in sorted(sites, key=lambda site: -site["share"])[:CONSUMERS_SHOWN]
    ]
    return [["top functions by CPU", "share", "per message", ""], *rows]


def shown(verdict: Verdict, *, with_latency: bool = True) -> tuple[str, list[list[str]]]:
    """Return a heading and a table that compare a run with its reference run.

    If there is no reference run, the table lists the functions that use the most CPU time. This
    fallback applies only to healthy runs and to problems without a known cause. For other runs, the
    heading and the table are empty.
    """
    if changes := verdict.get("changes"):
        return heading(changes, with_latency=with_latency), cells(changes)
    rows = consumers(verdict)
    healthy, ours = verdict["category"] == HEALTHY, verdict["manifest_sha256"] is not None
    is_open = verdict["decided_by"] == "unexplained" and verdict["symptom"]["kind"] != MISCOUNTED
    if not rows[1:] or not (healthy or is_open):
        return "", []
    repeated = ours and verdict["scenario"]["mode"] != "attached" and not verdict["replay_of"]
    return say("no_reference") if healthy and repeated else "", rows


def has(verdict: Verdict, finding: WorthFixing) -> bool:
    """Return whether a finding is already listed as a change since the reference run."""
    functions = verdict["changes"]["functions"] if "changes" in verdict else []
    line = finding["file"], finding["line"]
    return not finding["command"] and any((f["file"], f["line"]) == line for f in functions)


def is_unchanged(verdict: Verdict, finding: WorthFixing) -> bool:
    """Return whether a finding's cost is no higher than it was in the reference run.

    The result is False if the cost could not be compared. It is always False for a leak.
    """
    if "changes" not in verdict:
        return False
    changes = verdict["changes"]
    if finding["kind"] in WAITS and "paths_not_compared" in changes.get("caveats", ()):
        return False
    compared = {BUDGETS.get(cost["name"]) for cost in changes["costs"] if cost["by_function"]}
    grown = tuple(each["function"] for each in changes["functions"] if each["change"] > 0)
    has_grown = clean(declaration_of(finding["function"])) in grown or finding["kind"] in LEAKS
    return finding["gain"]["of"] in compared and not has_grown


def proof(verdict: Verdict) -> str | None:
    """Return a command that uses repeated runs to confirm the changes since the reference run.

    Returns None if there is no such command, or if the verdict already suggests it as the next
    step.
    """
    command = verdict["changes"]["command"] if "changes" in verdict else None
    return None if command == verdict["next_experiment"]["command"] else command


def rows(text: str, cells: Sequence[Sequence[str]]) -> list[tuple[str, str]]:
    """Format the summary and the table of a comparison as (label, text) rows for the terminal.

    The first row of ``cells`` is the table's header.
    """
    return [("compared", text), *(table(cells[0], cells[1:], right=(1, 2)) if cells else ())]
