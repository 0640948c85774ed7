"""Traces a change between two sides to functions, and leaves the comment about it in the case."""

from __future__ import annotations

import math
from collections import defaultdict
from collections.abc import Mapping, Sequence
from itertools import accumulate
from pathlib import Path
from statistics import fmean

from msgspec.structs import replace

from wktriage.bundle.bundle import Bundle
from wktriage.case.document import DELIVERY, LATENCY, MOVED, Answer, Run, SignalChange
from wktriage.case.results import known
from wktriage.case.store import Case
from wktriage.diagnosis import signals
from wktriage.diagnosis.findings import evidence
from wktriage.diagnosis.findings.finding import named
from wktriage.diagnosis.text import show
from wktriage.profiles.waiting import PASSIVE
from wktriage.report import comment
from wktriage.run.verdicts import cached_verdict
from wktriage.trials.decisions.costs import Pairs

PROFILES: Mapping[str, evidence.CostKind] = {
    "cost_cpu": "cpu",
    "cost_allocations": "allocations",
    "cost_allocated": "allocated_bytes",
}
FUNCTIONS, MINOR = 3, 0.1
"""How many functions are named, and below which share of the largest change none is."""
EXPLAINED = 0.5
"""No more are named once they add up to this share of the whole change. Among the many other
functions, some always differ by chance."""


def publish(
    case: Case,
    answer: Answer,
    method: str,
    pairs: Pairs,
    rows: Sequence[SignalChange],
    runs_dir: Path,
) -> tuple[SignalChange, ...]:
    """Write the comment, its JSON and the page of differences; return the rows with functions.

    ``method`` says what was compared, and how. Without ``pairs``, no profile is read. Raises
    TamperedError for an edited bundle.
    """
    base, head = (
        [(pair[side], pair[side].bundle.unchanged(runs_dir)) for pair in pairs] for side in (0, 1)
    )
    rows = tuple(
        replace(row, functions=_functions(row, base, head))
        if pairs and row.change in MOVED
        else row
        for row in rows
    )
    last = (base[-1][1], head[-1][1], cached_verdict(head[-1][1].root)) if pairs else None
    comment.write(case, answer, method, rows, last)
    return rows


Opened = Sequence[tuple[Run, Bundle]]


def _functions(row: SignalChange, base: Opened, head: Opened) -> tuple[str, ...]:
    """Return the functions that changed most in the direction of a signal, with their change."""
    grown: defaultdict[str, float] = defaultdict(float)
    level: defaultdict[str, float] = defaultdict(float)
    names = {}
    for side, sign in ((base, -1), (head, 1)):
        for run, bundle in side:
            for function, name, amount in _per_message(row.signal, run, bundle):
                grown[function] += sign * amount / len(side)
                level[function] += amount / len(side)
                names[function] = bundle.shown(name)
    direction = 1 if row.change == "worse" else -1
    least = MINOR * max((direction * change for change in grown.values()), default=0.0)
    moved = [function for function in grown if direction * grown[function] > max(0.0, least)]
    # Profiles are samples, so a large function differs by more than a small one just by chance.
    moved.sort(key=lambda function: (-abs(grown[function]) / math.sqrt(level[function]), function))
    whole = abs((row.effect.shift or 0.0) * fmean(known(row.effect.control) or [0.0]))
    explained = accumulate(abs(grown[function]) for function in moved)
    count = min(FUNCTIONS, 1 + sum(part < EXPLAINED * whole for part in explained))
    unit, mark = signals.catalogue()[row.signal]["unit"], "+" if direction > 0 else "-"
    return tuple(f"{names[f]} {mark}{show(abs(grown[f]), unit)}" for f in moved[:count])


def _per_message(signal: str, run: Run, bundle: Bundle) -> list[tuple[str, str, float]]:
    """Return function, its name with a line, and its part of a signal in one run."""
    total, rate = run.values.get(signal), run.values.get("sent_rate")
    if total and signal in PROFILES:
        cost = evidence.usage(bundle)[PROFILES[signal]]
        return [
            (function, named(consumer.frame), total * consumer.value / sum(cost.totals.values()))
            for function, consumer in cost.functions.items()
            if consumer.value > 0
        ]
    if rate and signal in (LATENCY, DELIVERY):
        # Little's law. Callers that wait for a result would only repeat what their servers show.
        return [
            (place.frame.declaration, named(place.frame), place.goroutines / rate)
            for place in evidence.call_sites(bundle)
            if place.activity not in (*PASSIVE, "running")
        ]
    return []
