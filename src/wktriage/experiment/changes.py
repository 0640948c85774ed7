"""What changed between two sides: costs per message, waiting times, and the functions behind them.

Every comparison and experiment leaves this in its case, as a comment and as JSON.
"""

from __future__ import annotations

import math
from collections import defaultdict
from collections.abc import Collection, Mapping, Sequence
from itertools import accumulate
from pathlib import Path
from statistics import fmean

import msgspec
from msgspec.structs import replace

from wktriage.bundle.bundle import Bundle
from wktriage.bundle.readers.jsonl import number
from wktriage.core.categories import ABSTAIN, HEALTHY
from wktriage.diagnosis import signals
from wktriage.diagnosis.code import costs, waits
from wktriage.diagnosis.code.location import BUSY, named
from wktriage.diagnosis.document import Kind, Verdict
from wktriage.diagnosis.signals.catalogue import sources
from wktriage.diagnosis.signals.metrics import Metrics
from wktriage.diagnosis.text import show
from wktriage.experiment.case import Answer, Case, Change, Row, Run
from wktriage.experiment.evaluation import SCATTER, USUAL_SCATTER, Comparison, compare, known
from wktriage.experiment.registration import BundleRef, MinEffect
from wktriage.profiles.waiting import PASSIVE
from wktriage.report import page, rendering
from wktriage.run.verdicts import cached_verdict

JSON, COMMENT, PAGE = "comparison.json", "comment.md", "difference.html"

LATENCY, DELIVERY = "send_server_latency_mean", "delivery_delay"
DECIDING = {
    "cost_cpu": 0.05,
    "cost_allocations": 0.03,
    "cost_allocated": 0.05,
    "cost_calls": 0.05,
    "cost_sent": 0.05,
    LATENCY: 0.2,
}
"""The signals that decide, each with the change that "same" rules out: what a few pairs of runs can
resolve (docs/measurements.md). A change counts from half of that on."""
REQUIRED = ("cost_cpu", LATENCY)
"""Without these, the answer is never "same". Some versions of the servers lack the others."""
WEAK = (DELIVERY, "cost_written", "cost_commits", "cost_collections", "sent_rate")
"""Shown, but they don't decide: deliveries differ by half between equal builds, batches grow on a
busy machine, and the rate is the offered one. A side whose deliveries are late counts as failed."""
KEPT = (*DECIDING, *WEAK, "offered_rate", "host_cpu_busy", "containers_cpu_of_host")
"""The signals that a case keeps of each run, so that no run is judged twice."""

CHANGE_ALPHA, SAME_ALPHA = 0.003, 0.101
"""Two-sided levels. Any signal can report a change after any pair, so that level is strict. "Same"
needs all signals at once, which takes no correction (Berger 1982)."""
RANK_ALPHA = 0.01
"""The level for a change between runs in turn: five runs of each side that don't overlap."""

BUSY_SCATTER = 0.11
"""The least scatter of the latency on a busy host, where work waits for a CPU. Equal builds
differed by 6 to 11 % there, and their costs no more than on a quiet one."""

PROFILES: Mapping[str, Kind] = {
    "cost_cpu": "cpu",
    "cost_allocations": "allocations",
    "cost_allocated": "allocated_bytes",
}
FUNCTIONS, MINOR = 3, 0.1
"""How many functions are named, and below which share of the largest change none is."""
EXPLAINED = 0.5
"""No more are named once they add up to this share of the whole change. Among the many other
functions, some always differ by chance."""
MOVED: tuple[Change, ...] = ("worse", "better")

Sides = tuple[Sequence[Run], Sequence[Run]]
"""The runs of base and head, in the order of their pairs."""


def measured(bundle: Bundle, verdict: Verdict, what: str) -> Run:
    """Return a finished run with the values to compare. Raises UsageError without a manifest."""
    shown = {name: signal["value"] for name, signal in verdict["signals"].items()}
    # A build that drops deliveries is cheap. Latency on a full host is only compared.
    unhealthy = verdict["category"] not in (HEALTHY, "local_capacity")
    failure = str(verdict["headline"]) if shown.get("run_failed") or unhealthy else None
    values = {name: number(shown.get(name)) for name in KEPT}
    counters = (name for name in DECIDING if name.startswith("cost_"))
    idle = {name: Metrics.of(bundle).idle_rate(sources()[name].family) for name in counters}
    if verdict["category"] in (ABSTAIN, "client_bottleneck"):  # neither tells about the servers
        values, failure = {}, None
    return Run(
        BundleRef.of(bundle),
        what,
        str(verdict["category"]),
        failure=failure,
        values={name: value for name, value in values.items() if value is not None},
        idle={name: rate for name, rate in idle.items() if rate},
        stops={stop["id"]: stop["text"] for stop in verdict["hard_stops"]},
    )


def rows(sides: Sides, *, together: bool) -> tuple[Row, ...]:
    """Compare the signals that at least one side has."""
    usage = ([run.values.get("host_cpu_busy", 1.0) for run in side] for side in sides)
    busy = [max(pair) for pair in zip(*usage, strict=False)]
    compared = []
    for name in (*DECIDING, *WEAK):
        base, head = ([run.values.get(name) for run in side] for side in sides)
        if any(base) or any(head) or (base and name in REQUIRED):
            scatter = _least_scatter(name, busy) if together else None
            comparison, change = changed(name, base, head, scatter)
            idle = _idle(name, sides[0]), _idle(name, sides[1])
            compared.append(Row(comparison, change, idle))
    return tuple(compared)


def _least_scatter(name: str, busy: Sequence[float]) -> float:
    """Return the scatter of equal builds, in pairs that had these usages of the host."""
    quiet = SCATTER.get(name, USUAL_SCATTER)
    if name != LATENCY or not busy:
        return quiet
    return math.sqrt(fmean((BUSY_SCATTER if usage > BUSY else quiet) ** 2 for usage in busy))


def changed(
    name: str, base: Sequence[float | None], head: Sequence[float | None], scatter: float | None
) -> tuple[Comparison, Change]:
    """Compare one signal. ``scatter`` is the least within pairs; None for runs in turn."""
    tolerance = MinEffect(DECIDING.get(name, 0.1), relative=True)
    strict, loose = (
        compare(name, base, head, tolerance, alpha, scatter=scatter)
        for alpha in (CHANGE_ALPHA if scatter else RANK_ALPHA, SAME_ALPHA)
    )
    shift = strict.shift or 0.0
    if (strict.low or 0.0) * (strict.high or 0.0) > 0 and abs(shift) >= tolerance.size / 2:
        return loose, "worse" if (shift > 0) != (name == "sent_rate") else "better"
    return loose, "same" if loose.change() == "same" else "unclear"


def outcome_of(changes: Collection[Change]) -> Change:
    """Return the result for several signals. One that got worse outweighs those that got better."""
    if set(changes) == {"same"}:
        return "same"
    return next((change for change in MOVED if change in changes), "unclear")


def deciding(compared: Sequence[Row]) -> list[Row]:
    """Return the rows that count for the result."""
    return [row for row in compared if row.signal in DECIDING]


def _idle(name: str, runs: Sequence[Run]) -> float | None:
    """Return the part of a cost per message that the nodes also have without any load."""
    per_second = known([run.idle.get(name) for run in runs])
    rates = known([run.values.get("sent_rate") or None for run in runs])
    return fmean(per_second) / fmean(rates) if per_second and rates else None


def publish(
    case: Case,
    answer: Answer,
    method: str,
    sides: Sides,
    compared: Sequence[Row],
    runs_dir: Path,
) -> tuple[Row, ...]:
    """Write the comment, its JSON and the page of differences; return the rows with functions.

    ``method`` says what was compared, and how. Raises TamperedError for an edited bundle.
    """
    opened = [[(run, run.bundle.unchanged(runs_dir)) for run in side] for side in sides]
    compared = tuple(
        replace(row, functions=_functions(row, *opened)) if row.change in MOVED else row
        for row in compared
    )
    base, head = (side[-1][1] if side else None for side in opened)
    case.evidence(PAGE).unlink(missing_ok=True)
    if base and head and any(file.startswith("pprof/") for file in head.files):
        text = page.render(head, cached_verdict(head.root), healthy=base)
        case.keep(PAGE, text.encode("utf-8", "backslashreplace"))
    document = {
        "schema_version": 2,
        "outcome": answer.outcome,
        "why": answer.why,
        "method": method,
        "rows": compared,
        "page": PAGE if case.evidence(PAGE).exists() else None,
    }
    case.keep(JSON, msgspec.json.format(msgspec.json.encode(document), indent=2))
    comment = rendering.templates("md").get_template("comment.md.j2").render(document, weak=WEAK)
    case.keep(COMMENT, comment.encode("utf-8", "backslashreplace"))
    return compared


Opened = Sequence[tuple[Run, Bundle]]


def _functions(row: Row, base: Opened, head: Opened) -> tuple[str, ...]:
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
    whole = abs((row.comparison.shift or 0.0) * fmean(known(row.comparison.control) or [0.0]))
    explained = accumulate(abs(grown[function]) for function in moved)
    count = min(FUNCTIONS, 1 + sum(part < EXPLAINED * whole for part in explained))
    unit, mark = signals.catalogue()[row.signal]["unit"], "+" if direction > 0 else "-"
    return tuple(f"{names[f]} {mark}{show(abs(grown[f]), unit)}" for f in moved[:count])


def _per_message(signal: str, run: Run, bundle: Bundle) -> list[tuple[str, str, float]]:
    """Return function, its name with a line, and its part of a signal in one run."""
    total, rate = run.values.get(signal), run.values.get("sent_rate")
    if total and signal in PROFILES:
        cost = costs.read(bundle)[PROFILES[signal]]
        return [
            (function, named(consumer.frame), total * consumer.value / sum(cost.totals.values()))
            for function, consumer in cost.functions.items()
            if consumer.value > 0
        ]
    if rate and signal in (LATENCY, DELIVERY):
        # Little's law. Callers that wait for a result would only repeat what their servers show.
        return [
            (place.frame.declaration, named(place.frame), place.goroutines / rate)
            for place in waits.places(bundle)
            if place.activity not in (*PASSIVE, "running")
        ]
    return []
