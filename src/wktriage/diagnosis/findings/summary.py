"""Summarizes how much time and memory each function used, so that runs can be compared.

Each bundle stores the summary of the earlier run that it is compared with. The comparison can
therefore be repeated on a machine that does not have the earlier run.
"""

from __future__ import annotations

import math
from collections import Counter, defaultdict
from collections.abc import Callable, Iterator, Mapping
from functools import cache
from typing import Annotated, Literal, NamedTuple

import msgspec
from msgspec import Meta

from wktriage.bundle import profiles
from wktriage.bundle.bundle import Bundle
from wktriage.bundle.comparability import CodeVersion, build_of
from wktriage.bundle.message_paths import Traced, traced
from wktriage.bundle.readers import gate
from wktriage.diagnosis import signals
from wktriage.diagnosis.document import Budget
from wktriage.diagnosis.findings.evidence import (
    ClusterProfile,
    CostKind,
    ProfileKind,
    call_sites,
    usage,
)
from wktriage.diagnosis.findings.traced import TracedPair
from wktriage.profiles import changes, consumers, pprof
from wktriage.profiles.changes import PathCost, Sampled, calls_of, folded, library_call
from wktriage.profiles.stacks import NAME_CAP, Frames
from wktriage.profiles.waiting import PASSIVE

REFERENCE = "references/other-code.json"
OLDEST_REFERENCE = "references/oldest-code.json"
CAP = 2_000_000
"""Largest summary that is read, in bytes; a real one has about 400 kB."""

RATE, HEAP = "sent_rate", "live_heap"
BACKGROUND_LOAD = "foreign_cpu_of_host"
SEND, SEND_TAIL = "send_server_latency_mean", "send_server_latency_p99"
DELIVERY, TRACED_DELIVERY = "delivery_delay", "traced_delivery_time"
LATENCIES = (SEND, SEND_TAIL, TRACED_DELIVERY, DELIVERY)
COSTS: Mapping[CostKind, str] = {
    "cpu": "cost_cpu",
    "allocated_bytes": "cost_allocated",
    "allocations": "cost_allocations",
    "heap": HEAP,
}
"""The total that each kind of profile divides among functions."""
BUDGETS: Mapping[str, Budget] = {
    "cost_cpu": "cpu_time",
    "cost_allocated": "allocated_bytes",
    "cost_allocations": "allocations",
    HEAP: "memory",
    SEND: "send_time",
    DELIVERY: "delivery_time",
    TRACED_DELIVERY: "delivery_time",
}
"""The ``Gain.budget`` of a finding that belongs to each total."""
PARKED = "runtime.gopark"
"""The callee of a function that waits for another goroutine, a timer or the network."""
TOTALS = (RATE, *LATENCIES, *COSTS.values(), "cost_calls")
"""The names of the compared totals. All except the live heap are signals."""


class Summary(NamedTuple):
    """The measurements of a run that are needed to compare it with other runs.

    Attributes:
        totals: The values for the whole cluster, such as CPU time per message.
        profiles: The cost of each call stack in each type of profile.
        paths: The critical paths of the messages, or None if the run has no execution traces.
    """

    run: str
    build: CodeVersion
    totals: Mapping[str, float]
    profiles: Mapping[ProfileKind, Sampled]
    paths: Traced | None = None


def summarize(bundle: Bundle, signal: Callable[[str], float | None] | None = None) -> Summary:
    """Summarize the latency and resource usage of a run for comparison with other runs.

    ``signal`` is an optional function that returns a signal's value by name. Pass it to avoid
    computing the signals again.
    """
    return bundle.once(
        "summary", lambda: _summary(bundle, signal or signals.compute(bundle).number)
    )


def _summary(bundle: Bundle, signal: Callable[[str], float | None]) -> Summary:
    known = {name: signal(name) for name in (*TOTALS, BACKGROUND_LOAD) if name != HEAP}
    # An attached cluster has no simulator, so use the rate that the servers counted.
    known[RATE] = known[RATE] or signal("sendack_rate")
    totals = {
        name: value for name, value in known.items() if value and _MIN_AMOUNT < value < _MAX_AMOUNT
    }
    rate, found = totals.get(RATE), dict[ProfileKind, Sampled]()

    @cache
    def calls(frames: Frames) -> tuple[str, ...]:
        return () if consumers.observes(frames) else calls_of(frames)

    for kind, cost in usage(bundle).items():
        if kind == "heap" and gate.read(bundle):
            continue  # The gate profiles the heap at an arbitrary time, so runs are not comparable.
        total = sum(cost.totals.values())
        whole = total if kind == "heap" else cost.per_message(total, rate)
        # Profiles are not comparable if a node is missing or if they include the startup.
        if whole and len(cost.sources) == len(bundle.nodes):
            totals.setdefault(COSTS[kind], whole)
            samples = _cpu(cost, calls) if kind == "cpu" else _memory(bundle, cost, calls)
            found[kind] = Sampled(folded(samples), whole / total)
    if rate and (waiting := _waiting(bundle, rate)):
        found["wait"] = waiting
    paths = traced(bundle) if bundle.execution_traces else None
    return Summary(bundle.bundle_id, build_of(bundle), totals, found, paths)


Calls = Callable[[Frames], tuple[str, ...]]


def _cpu(cost: ClusterProfile, calls: Calls) -> Iterator[PathCost]:
    """Yield the CPU time of each sampled stack, with its sampling variance.

    The garbage collector's time counts for the function that forces collections, if one does.
    """
    for source in cost.sources.values():
        stacks = [stack for stack in source.profile.stacks if stack.value > 0]
        forced = max(consumers.forced(stacks), key=lambda stack: stack.value, default=None)
        for stack in stacks:
            frames = (forced if forced and consumers.collecting([stack]) else stack).frames
            yield PathCost(calls(frames), stack.value, stack.value * pprof.CPU_PERIOD, 0.0, frames)


def _memory(bundle: Bundle, cost: ClusterProfile, calls: Calls) -> Iterator[PathCost]:
    """Yield the bytes or objects of each stack in the memory profiles, with their variance.

    Go samples by bytes, so what a sample stands for depends on the size of its object.
    """
    counts = cost.kind == "allocations"
    for node, source in cost.sources.items():
        of_node, period = profiles.read(bundle)[node], source.profile.period or pprof.DEFAULT_PERIOD
        for frames, value, *_ in source.profile.stacks:
            size = max(1.0, of_node.object_sizes.get(frames, 0.0))
            weight = (1 if counts else size) / -math.expm1(-size / period)
            if cost.kind == "heap" and any(frame.third_party for frame in frames[:1]):
                weight = value  # A storage engine allocates and frees whole tables at once.
            if value > 0:
                yield PathCost(calls(frames), value, value * weight, 0.0, frames)
        if cost.kind != "heap":
            later = of_node.allocated_later(pprof.ALLOCATIONS if counts else pprof.ALLOCATED)
            yield from (PathCost(calls(s.frames), 0.0, 0.0, s.value) for s in later if s.value > 0)


def _waiting(bundle: Bundle, rate: float) -> Sampled | None:
    """Return the seconds that a message waits in each function, by Little's law.

    The goroutines in one snapshot are not independent, so a snapshot counts as one sample.
    Snapshots from before the window and passive waits inside libraries are ignored. Returns None if
    any node has no snapshot, or if no node has two.
    """
    taken = {
        node: [n for n, sample in enumerate(recorded.samples) if "/before-" not in sample.files[0]]
        for node, recorded in profiles.read(bundle).items()
    }
    most = max(map(len, taken.values()), default=0)
    if most < 2 or not all(taken.values()):
        return None
    seen: dict[tuple[str, ...], Counter[tuple[str, int]]] = defaultdict(Counter)
    frames: dict[tuple[str, ...], Frames] = {}
    for site in call_sites(bundle):
        passive = site.activity in PASSIVE
        if site.activity != "running" and not (passive and site.in_library):
            calls = site.frame.declaration, PARKED if passive else library_call(site.frames)
            frames.setdefault(calls, site.frames)
            for node, counts in site.counts.items():
                weight = most / len(taken[node])
                seen[calls].update({(node, n): round(counts[n] * weight) for n in taken[node]})
    costs = (
        PathCost(calls, each.total(), sum(n * n for n in each.values()), 0.0, frames[calls])
        for calls, each in seen.items()
    )
    return Sampled(folded(costs), 1 / (most * rate))


# -- as a file ------------------------------------------------------------------------------------

_MIN_AMOUNT, _MAX_AMOUNT = 1e-30, 1e40
_Amount = Annotated[float, Meta(ge=_MIN_AMOUNT, le=_MAX_AMOUNT)]
_Name = Annotated[str, Meta(max_length=NAME_CAP)]
_Calls = Annotated[list[Annotated[int, Meta(ge=0)]], Meta(max_length=changes.MAX_CALLS_PER_PATH)]
_Row = tuple[_Calls, _Amount, _Amount, Annotated[float, Meta(ge=0, le=_MAX_AMOUNT)]]


class _Stored(msgspec.Struct):
    """The JSON form of a run's summary. Call paths are stored as indexes into ``functions``.

    Each name is wrapped in its own list. In a flat list, redaction would treat the entry after a
    name that contains "key" as a secret.
    """

    schema_version: Literal[1]
    run: _Name
    build: CodeVersion
    totals: dict[_Name, _Amount]
    functions: list[tuple[_Name]]
    profiles: dict[
        ProfileKind, tuple[_Amount, Annotated[list[_Row], Meta(max_length=changes.MAX_CALL_PATHS)]]
    ]
    paths: Traced | None = None


def encoded(summary: Summary) -> bytes:
    """Serialize a summary as JSON. Full stack traces are omitted."""
    numbers: dict[str, int] = {}

    def row(cost: PathCost) -> _Row:
        calls = [numbers.setdefault(name, len(numbers)) for name in cost.calls]
        return calls, round(cost.value), float(f"{cost.variance:.4g}"), round(cost.later)

    stored = {
        kind: (profile.scale, [row(cost) for cost in profile.costs if cost.value >= 1])
        for kind, profile in summary.profiles.items()
    }
    head = summary.run, summary.build, dict(summary.totals)
    paths = summary.paths.without_stacks() if summary.paths else None
    return msgspec.json.encode(_Stored(1, *head, [(name,) for name in numbers], stored, paths))


def decoded(data: bytes) -> Summary | None:
    """Parse a run's summary from untrusted JSON, or return None if the data is invalid."""
    try:
        stored = msgspec.json.decode(data[:CAP], type=_Stored)
        found = {
            kind: Sampled(
                [PathCost(tuple(stored.functions[n][0] for n in row[0]), *row[1:]) for row in rows],
                scale,
            )
            for kind, (scale, rows) in stored.profiles.items()
        }
    except (msgspec.MsgspecError, ValueError, IndexError, RecursionError):
        return None
    return Summary(stored.run, stored.build, stored.totals, found, stored.paths)


def carried(bundle: Bundle, file: str = REFERENCE) -> Summary | None:
    """Load the summary of an earlier run from a file in the bundle.

    Returns None if the file is missing or invalid.
    """

    def read() -> Summary | None:
        summary = decoded(bundle.read_bytes(file, CAP) or b"")
        if summary is None:
            bundle.inferred.append(f"code: not compared, since {file} can't be read")
        return summary

    return bundle.once(f"summary in {file}", read) if bundle.exists(file) else None


def paths_with_reference(bundle: Bundle, reference: Bundle | None) -> TracedPair | None:
    """Return the critical paths of a run and of the earlier run that it is compared with.

    If ``reference`` is None, the earlier paths are loaded from the summary stored in ``bundle``.
    Returns None if ``bundle`` has no execution traces.
    """
    if not bundle.execution_traces:
        return None
    if reference is not None:
        return TracedPair(traced(bundle), traced(reference) if reference.execution_traces else None)
    before = carried(bundle)
    return TracedPair(traced(bundle), before.paths if before else None)
