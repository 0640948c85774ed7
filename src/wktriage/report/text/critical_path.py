"""Builds the critical path table, which shows where traced messages spent their time.

The function names in the table come from untrusted evidence, so callers must escape them.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator

from wktriage.core.tables import table
from wktriage.diagnosis.document import Verdict
from wktriage.diagnosis.path_document import JourneyPath, PathLine, PathTimes
from wktriage.diagnosis.text import show
from wktriage.profiles.path_costs import CHOSEN_WAITS, COUNTS
from wktriage.verdict.changes import short
from wktriage.verdict.queries import journeys
from wktriage.verdict.wording.templates import say

TERMINAL_LINES = 3
"""Maximum functions per critical path in the terminal table."""


def milliseconds(seconds: float) -> str:
    """Format a duration in milliseconds. For example, 0.0123 seconds becomes "12.3 ms"."""
    return f"{seconds * 1000:.1f} ms"


def cells(verdict: Verdict) -> list[list[str]]:
    """Return the critical path table as a list of rows, starting with the header row.

    If the run was compared with a reference run, the table shows the waits that changed. Otherwise
    it shows the longest waits. The list is empty if no messages were traced.
    """
    paths = journeys(verdict)
    if compared := [row for path in paths for row in _compared_cells(path)]:
        return [["critical path", "before", "now", ""], *compared]
    alone = [row for path in paths for row in _largest_cells(path)]
    return [["critical path", "typical", "slowest", ""], *alone] if alone else []


def _largest_cells(path: JourneyPath) -> Iterator[list[str]]:
    def share(line: PathLine) -> float:
        own, whole = line["now"], path["now"]
        return max(own["typical"] / whole["typical"], own["slowest"] / whole["slowest"] / 2)

    def row(name: str, times: list[PathTimes], kind: str = "") -> list[str]:
        total = _total(times)
        return [name, milliseconds(total["typical"]), milliseconds(total["slowest"]), kind]

    yield row(f"a {path['journey']}", [path["now"]])
    waits = (line for line in path["lines"] if line["function"] and line["kind"] in CHOSEN_WAITS)
    for line in sorted(waits, key=share, reverse=True)[:TERMINAL_LINES]:
        yield row(f"  {short(line['function'])}", [line["now"]], line["kind"])
    yield row(f"  {say('path_machine')}", [line["now"] for line in _of_machine(path["lines"])])


def _compared_cells(path: JourneyPath) -> Iterator[list[str]]:
    before, now = path["before"], path["now"]
    if before is None:
        return

    def changed(*measures: str) -> Iterator[list[str]]:
        for change in (c for c in path["changes"][:TERMINAL_LINES] if c["measure"] in measures):
            name, values = f"  {short(change['function'])}", (change["before"], change["now"])
            if change["measure"] in COUNTS:
                unit = "waits" if change["measure"] == "count" else "sequential steps"
                yield [name, *(show(round(value, 1)) for value in values), unit]
            else:
                yield [name, *map(milliseconds, values), change["kind"]]

    def row(name: str, *seconds: float) -> list[str]:
        return [name, *map(milliseconds, seconds), ""]

    yield row(f"a typical {path['journey']}", before["typical"], now["typical"])
    yield from changed("time", *COUNTS)
    if path["slower"]:
        lines = _of_machine(path["lines"])
        was = sum(line["before"]["typical"] for line in lines if line["before"])
        yield row(f"  {say('path_machine')}", was, sum(line["now"]["typical"] for line in lines))
    yield row(f"a slow {path['journey']}", before["slowest"], now["slowest"])
    yield from changed("tail")


def _of_machine(lines: Iterable[PathLine]) -> list[PathLine]:
    return [line for line in lines if line["kind"] not in (*CHOSEN_WAITS, "unknown")]


def unknown(verdict: Verdict) -> str:
    """Return a note about the limitations of a run's execution traces.

    Sentences that already appear in the verdict's headline are omitted.
    """
    sentences = verdict["critical_path"]["unknown"] if "critical_path" in verdict else []
    return " ".join(text for text in sentences if text not in verdict["headline"])


def notices(verdict: Verdict) -> list[tuple[str, str]]:
    """Return important warnings from the trace analysis as (label, text) rows.

    A warning says that the server version was not recognized, or that the network became slower.
    The terminal shows these warnings even when it omits the critical path table.
    """
    if (path := verdict.get("critical_path")) is None:
        return []
    if not path.get("version_recognized", True):
        return [("note", say("path_unrecognized"))]
    network = path.get("slower_network")
    return [("network", say("path_network", seconds=network))] if network else []


def other_functions(path: JourneyPath) -> dict[str, PathTimes | None]:
    """Add up the time spent in the functions that the critical path table does not list.

    In the result, ``"now"`` holds the totals for this run. ``"before"`` holds the totals for the
    reference run, or None if there was no comparison.
    """
    rest = [line for line in path["lines"] if not line["function"]]
    before = [line["before"] for line in rest if line["before"]]
    return {
        "now": _total([line["now"] for line in rest]),
        "before": _total(before) if path["before"] else None,
    }


def _total(times: list[PathTimes]) -> PathTimes:
    return {
        "typical": sum(each["typical"] for each in times),
        "slowest": sum(each["slowest"] for each in times),
    }


def rows(verdict: Verdict) -> list[tuple[str, str]]:
    """Return terminal rows with the critical path table and a note about its limitations."""
    header, *body = cells(verdict) or [[]]
    return [*table(header, body, right=(1, 2)), ("note", unknown(verdict))]
