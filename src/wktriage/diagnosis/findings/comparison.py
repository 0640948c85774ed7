"""Compares runs by function, for a verdict, for ``runs compare`` and for ``regress`` alike."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping, Sequence
from statistics import fmean

from wktriage.diagnosis.findings.evidence import Compared, ProfileKind, Total
from wktriage.diagnosis.findings.summary import (
    COSTS,
    LATENCIES,
    PARKED,
    RATE,
    TOTALS,
    Summary,
)
from wktriage.profiles.changes import SMALL, FunctionChange, ProfileDiff, Tolerance, pooled

TOLERANCES: Mapping[ProfileKind, Tolerance] = {
    # CPU time per message moves by up to half between runs, and system calls more than the rest.
    "cpu": Tolerance(1.25, drift=2.0),
    # Other programs make every wait up to twice as long.
    "wait": Tolerance(2.0),
    # What is in flight at that moment is live, too.
    "heap": Tolerance(1.25, least=SMALL),
    # Totals of equal builds differ by up to 3 %, as batches grow on a busy host.
    "allocated_bytes": Tolerance(1.1),
    "allocations": Tolerance(1.1),
}


def compare(before: Sequence[Summary], now: Sequence[Summary]) -> Compared:
    """Compare one or more runs of each side, in what all of them have measured."""
    runs = [*before, *now]
    totals = {
        name: Total(name, fmean(r.totals[name] for r in before), fmean(r.totals[name] for r in now))
        for name in TOTALS
        if all(name in run.totals for run in runs)
    }
    # At another rate, background work costs a message more or less without any change.
    rates = totals[RATE][1:3] if RATE in totals else (1.0,)
    kinds = [kind for kind in TOLERANCES if all(kind in run.profiles for run in runs)]
    unmatched = _functions(before, kinds) ^ _functions(now, kinds)
    for kind in kinds:
        tolerance = TOLERANCES[kind]
        one, other = (pooled([run.profiles[kind] for run in side]) for side in (before, now))
        margin = tolerance.margin * max(rates) / min(rates)
        difference = ProfileDiff(one, other, tolerance._replace(margin=margin), unmatched)
        wholes = [
            totals[n] for n in (LATENCIES if kind == "wait" else [COSTS[kind]]) if n in totals
        ]
        for total in wholes:
            own = (
                _delays(total, wholes, difference.changes) if kind == "wait" else difference.changes
            )
            totals[total.name] = Total(*total[:3], kind, own, difference.resolution)
    return Compared(before[-1].run, before[-1].build, now[-1].build, list(totals.values()))


def _functions(runs: Sequence[Summary], kinds: Sequence[ProfileKind]) -> set[str]:
    costs = (cost for run in runs for kind in kinds for cost in run.profiles[kind].costs)
    return {name for cost in costs for name in cost.calls}


def _delays(
    latency: Total, latencies: Sequence[Total], waits: Iterable[FunctionChange]
) -> list[FunctionChange]:
    """Return the waits that fit the change of this latency best, as far as they can explain it.

    Goroutines also wait beside each other, and where no message waits for them. Who waits longer
    for a result is a victim, so such a wait only counts if it has come or gone.
    """
    own = (
        wait
        for wait in waits
        if wait.callee != PARKED or not (wait.before and wait.now)
        if latency is min(latencies, key=lambda each: abs(each.now - each.before - wait.amount))
    )
    found = []
    for wait in within(own, latency.now - latency.before):
        # Stuck goroutines wait for longer than the messages that got through took.
        least = min(wait.before, wait.now, latency.before, latency.now)
        ends = least, least + abs(wait.amount)
        before, now = ends if wait.amount > 0 else reversed(ends)
        found.append(wait._replace(before=before, now=now))
    return found


def within(changes: Iterable[FunctionChange], whole: float) -> Iterator[FunctionChange]:
    """Yield the changes in the direction of the ``whole``, cut so that they add up to no more."""
    for change in changes:
        if change.amount * whole > 0:
            amount = min(change.amount, whole, key=abs)
            whole -= amount
            yield change._replace(amount=amount)
