"""Builds the ``changes`` section of verdict.json, which compares a run with its reference run."""

from __future__ import annotations

from collections.abc import Iterable

from wktriage.diagnosis.document import ChangedCost, ChangedFunction, Changes
from wktriage.diagnosis.findings.evidence import Compared, Total
from wktriage.diagnosis.findings.summary import HEAP, RATE
from wktriage.diagnosis.text import clean
from wktriage.profiles.changes import FunctionChange, calls_of
from wktriage.verdict.critical_path import changed_wait

FUNCTIONS_SHOWN = 4
"""Changed functions that a report names."""

NAME_CAP = 70
"""Characters that are shown of the name of a function or a file."""

TITLES = {
    RATE: ("messages sent", "1/s"),
    "send_server_latency_mean": ("mean send latency", "s"),
    "send_server_latency_p99": ("p99 send latency", "s"),
    "traced_delivery_time": ("delivery latency in traces", "s"),
    "delivery_delay": ("delivery latency in metrics", "s"),
    "cost_cpu": ("CPU time", "s"),
    "cost_allocated": ("bytes allocated", "bytes"),
    "cost_allocations": ("allocations", "count"),
    "cost_calls": ("calls between nodes", "count"),
    HEAP: ("live heap (total)", "bytes"),
}
"""Title and unit of each total."""


def short(function: str) -> str:
    """Shorten a fully qualified Go function name, and sanitize it for display.

    For example, ``example.com/app/message.(*App).Send`` becomes ``message.(*App).Send``.
    """
    return clean(function.rpartition("/")[2].replace("[...]", ""), NAME_CAP)


def document(compared: Compared) -> Changes:
    """Build the ``changes`` section of verdict.json from a comparison with the reference run."""
    return {
        "reference": clean(compared.reference, 130),
        "commit": compared.base.commit,
        "edited": compared.base.edited,
        "costs": [
            ChangedCost(
                name=total.name,
                before=total.before,
                now=total.now,
                by_function=total.kind is not None,
                resolution=total.resolution,
                rose=total.rose,
            )
            for total in compared.totals
        ],
        "functions": [_function(total, change) for total, change in compared.changes],
        "caveats": list(compared.caveats),
        "command": None,
    }


def _function(total: Total, change: FunctionChange) -> ChangedFunction:
    calls = calls_of(change.frames)
    callers = calls[: calls.index(change.function)] if change.frames else change.callers
    entry: ChangedFunction = {
        "cost": total.name,
        "function": clean(change.function),
        "file": clean(change.frame.file) if change.frame else "",
        "line": change.frame.line if change.frame else 0,
        "callee": clean(change.callee),
        "callers": [clean(caller) for caller in reversed(callers)],
        "before": change.before,
        "now": change.now,
        "change": change.amount,
        "error": change.error,
    }
    if change.wait:
        entry["wait"] = changed_wait(change.wait)
    return entry


def first_of(functions: Iterable[ChangedFunction]) -> list[ChangedFunction]:
    """Select up to ``FUNCTIONS_SHOWN`` changed functions to show in a report.

    A function can appear several times in the input, for example for CPU time and for allocations.
    Only the first entry for each function is kept.
    """
    first: dict[str, ChangedFunction] = {}
    for each in functions:
        first.setdefault(each["function"], each)
    return list(first.values())[:FUNCTIONS_SHOWN]
