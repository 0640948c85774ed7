"""Compares runs to find the functions that became more or less expensive.

The comparison is used in verdicts and by the ``runs compare`` and ``regress`` commands.
"""

from __future__ import annotations

import math
from collections import Counter
from collections.abc import Iterable, Iterator, Mapping, Sequence
from statistics import fmean

from wktriage.bundle.bundle import Bundle
from wktriage.diagnosis.document import Caveat
from wktriage.diagnosis.findings.evidence import Compared, ProfileKind, Total
from wktriage.diagnosis.findings.summary import (
    BACKGROUND_LOAD,
    COSTS,
    DELIVERY,
    OLDEST_REFERENCE,
    PARKED,
    RATE,
    SEND,
    SEND_TAIL,
    TOTALS,
    TRACED_DELIVERY,
    Summary,
    carried,
    summarize,
)
from wktriage.diagnosis.findings.traced import TracedPair, covers
from wktriage.profiles.changes import (
    SMALL_CHANGE_SHARE,
    FunctionChange,
    ProfileDiff,
    Tolerance,
    pooled,
)
from wktriage.profiles.path_costs import COUNTS, PathChange, PathCosts

TOLERANCES: Mapping[ProfileKind, Tolerance] = {
    # CPU time per message varies by up to 50 % between runs, and more for system calls.
    "cpu": Tolerance(1.25, drift=2.0),
    # Background load makes every wait up to twice as long.
    "wait": Tolerance(2.0),
    # The live heap also includes the messages that happen to be in flight.
    "heap": Tolerance(1.25, least=SMALL_CHANGE_SHARE),
    # Totals of equal builds differ by up to 3 %, as batches grow on a busy host.
    "allocated_bytes": Tolerance(1.1),
    "allocations": Tolerance(1.1),
}

MAX_BACKGROUND_DIFFERENCE = 0.25
"""A comparison gets a caveat if the background load differs by more than this share of the host's
CPU. Batch sizes and periodic work then differ even between identical builds."""

LATENCY_NOISE = {SEND: 1.35, SEND_TAIL: 2.5, TRACED_DELIVERY: 1.5, DELIVERY: 4.0}
"""The factor by which a latency must grow to count as higher if no wait explains it. On a quiet
host, most pairs of runs of one build differ by less. A slower machine can still exceed it."""


def with_references(
    bundle: Bundle, reference: Bundle | None
) -> tuple[Compared | None, Compared | None]:
    """Compare a run's costs per message with the costs in up to two earlier runs.

    By default, the earlier runs are the newest and oldest reference runs whose summaries are stored
    in ``bundle``. Pass ``reference`` to compare with one specific run instead.

    Returns:
        Two comparisons. The first uses the newest or the given reference, and the second uses the
            oldest reference. A comparison that is not available is None.
    """
    if bundle.is_standalone:
        return None, None
    newest = summarize(reference) if reference else carried(bundle)
    oldest = None if reference else carried(bundle, OLDEST_REFERENCE)
    return (
        compare([newest], [summarize(bundle)]) if newest else None,
        compare([oldest], [summarize(bundle)]) if oldest else None,
    )


def compare(before: Sequence[Summary], now: Sequence[Summary]) -> Compared:
    """Compare the latency and resource usage of two groups of runs.

    ``before`` and ``now`` must contain the same number of runs. A measurement is skipped if it is
    missing from any run.
    """
    runs = [*before, *now]
    totals = {
        name: Total(name, fmean(r.totals[name] for r in before), fmean(r.totals[name] for r in now))
        for name in TOTALS
        if all(name in run.totals for run in runs)
    }
    # Periodic work is divided among the messages, so a different rate changes the cost per message.
    rates = totals[RATE][1:3] if RATE in totals else (1.0,)
    kinds = [kind for kind in TOLERANCES if all(kind in run.profiles for run in runs)]
    unmatched = _functions(before, kinds) ^ _functions(now, kinds)
    pairs = [
        TracedPair(head.paths, base.paths)
        for base, head in zip(before, now, strict=True)
        if base.paths and head.paths
    ]
    pairs = [pair for pair in pairs if pair.compared]
    if pairs and all(map(_is_traced, runs)):
        kinds = [kind for kind in kinds if kind != "wait"]  # Traces are more exact than samples.
    for kind in kinds:
        tolerance = TOLERANCES[kind]
        one, other = (pooled([run.profiles[kind] for run in side]) for side in (before, now))
        margin = tolerance.margin * max(rates) / min(rates)
        difference = ProfileDiff(one, other, tolerance._replace(margin=margin), unmatched)
        names = (SEND, DELIVERY) if kind == "wait" else (COSTS[kind],)
        wholes = [totals[name] for name in names if name in totals]
        for total in wholes:
            own = (
                _delays(total, wholes, difference.changes) if kind == "wait" else difference.changes
            )
            totals[total.name] = Total(*total[:3], kind, own, difference.resolution)
    on_paths = _path_changes(pairs) if pairs else None
    for name in LATENCY_NOISE.keys() & totals.keys():
        totals[name] = _with_paths(totals[name], on_paths)
    builds = before[-1].build, now[-1].build
    return Compared(before[-1].run, *builds, list(totals.values()), _caveats(runs, pairs))


def _with_paths(latency: Total, on_paths: Sequence[tuple[str, FunctionChange]] | None) -> Total:
    """Return a latency with its changed critical-path waits and with ``rose`` set.

    ``on_paths`` is None if no paths were compared. A traced wait replaces a sampled wait in the
    same function.
    """
    waits = [change for name, change in on_paths or () if name == latency.name]
    traced = {change.function for _, change in on_paths or ()}
    sampled = [change for change in latency.changes if change.function not in traced]
    noise = 1.0 if any(change.amount > 0 for change in waits) else LATENCY_NOISE[latency.name]
    return latency._replace(
        kind=latency.kind if on_paths is None or latency.name == DELIVERY else "wait",
        changes=waits + sampled,
        rose=latency.now > noise * latency.before,
    )


def _caveats(runs: Sequence[Summary], compared_paths: Sequence[TracedPair]) -> list[Caveat]:
    caveats: list[Caveat] = []
    if not compared_paths and any(run.paths for run in runs):
        caveats.append("paths_not_compared")
    background = [run.totals.get(BACKGROUND_LOAD, 0.0) for run in runs]
    if max(background) - min(background) > MAX_BACKGROUND_DIFFERENCE:
        caveats.append("other_foreign_load")
    return caveats


def _is_traced(run: Summary) -> bool:
    return bool(run.paths and covers(run.paths, run.totals.get(SEND), run.totals.get(DELIVERY)))


def _path_changes(pairs: Sequence[TracedPair]) -> list[tuple[str, FunctionChange]]:
    """Return (latency name, change) for each wait change that at least half of the pairs show."""
    found: dict[tuple[str, bool], tuple[str, FunctionChange]] = {}
    votes: Counter[tuple[str, bool]] = Counter()
    for pair in pairs:
        for journey, wait in (*pair.grown, *pair.shrunk):
            of_sends = SEND_TAIL if wait.measure == "tail" else SEND
            latency = of_sends if journey == "send" else TRACED_DELIVERY
            votes[key := (wait.place.function, wait.now > wait.before)] += 1
            found[key] = latency, _as_function_change(wait, *pair.compared[journey])
    return [change for key, change in found.items() if 2 * votes[key] >= len(pairs)]


def _as_function_change(wait: PathChange, before: PathCosts, now: PathCosts) -> FunctionChange:
    """Convert a changed wait to seconds per message, even if it was detected by its count."""
    groups = (side.slowest if wait.measure == "tail" else side.typical for side in (before, now))
    old, new = (group.at(wait.place) for group in groups)
    grew = wait.now > wait.before
    seconds_each = wait.seconds / abs(wait.now - wait.before) if wait.measure in COUNTS else 1.0
    return FunctionChange(
        function=wait.place.function,
        callee="",
        before=wait.before * seconds_each,
        now=wait.now * seconds_each,
        amount=wait.seconds if grew else -wait.seconds,
        error=math.hypot(old.seconds.error, new.seconds.error),
        evidence=0.0,
        callers=(),
        frames=now.frames(wait.place) if grew else (),
        wait=wait,
    )


def _functions(runs: Sequence[Summary], kinds: Sequence[ProfileKind]) -> set[str]:
    costs = (cost for run in runs for kind in kinds for cost in run.profiles[kind].costs)
    return {name for cost in costs for name in cost.calls}


def _delays(
    latency: Total, latencies: Sequence[Total], waits: Iterable[FunctionChange]
) -> list[FunctionChange]:
    """Return the changed waits that belong to ``latency``, which is one of ``latencies``.

    Each wait is assigned to the latency that changed by the most similar amount. The sum of the
    waits is capped at that change. A wait for another goroutine's result only counts if it appeared
    or disappeared.
    """
    own = (
        wait
        for wait in waits
        if wait.callee != PARKED or not (wait.before and wait.now)
        if latency is min(latencies, key=lambda each: abs(each.now - each.before - wait.amount))
    )
    found = []
    for wait in within(own, latency.now - latency.before):
        # Stuck goroutines can wait longer than the latency of the completed messages.
        least = min(wait.before, wait.now, latency.before, latency.now)
        ends = least, least + abs(wait.amount)
        before, now = ends if wait.amount > 0 else reversed(ends)
        found.append(wait._replace(before=before, now=now))
    return found


def within(changes: Iterable[FunctionChange], whole: float) -> Iterator[FunctionChange]:
    """Yield the per-function changes that explain a total change of ``whole``.

    Changes in the opposite direction are skipped, and the sum is capped at the total. For example,
    with a total of 10, the changes 7, -2 and 5 yield 7 and 3.
    """
    for change in changes:
        if change.amount * whole > 0:
            amount = min(change.amount, whole, key=abs)
            whole -= amount
            yield change._replace(amount=amount)
