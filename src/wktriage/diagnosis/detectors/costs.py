"""Finds the functions that use the most CPU time and memory per message."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator
from dataclasses import replace

from wktriage.bundle import profiles
from wktriage.bundle.bundle import Bundle
from wktriage.diagnosis.findings.evidence import (
    ClusterProfile,
    CostKind,
    Evidence,
    cite_function,
    usage,
)
from wktriage.diagnosis.findings.finding import MIN_CAUSE_SHARE, Fact, Finding, Gain, Proof
from wktriage.diagnosis.findings.ranking import LEAST_GAIN, LISTED_PER_KIND, ranked, stands_out
from wktriage.diagnosis.findings.summary import BUDGETS, COSTS
from wktriage.profiles import consumers, pprof
from wktriage.profiles.consumers import DOMINANT_SHARE, Consumer
from wktriage.profiles.stacks import Frame

MOST_FUNCTIONS = 30
"""The maximum number of functions that are examined for each kind of cost."""

BUSY_CORE_SHARE = 0.6
"""The utilization of one core at which a single goroutine's work starts to queue (M/M/1 model)."""

MIN_SIBLINGS = 3
"""The minimum number of methods of one type that are grouped into one finding."""

SAMPLE_TYPES: dict[str, CostKind] = {
    pprof.CPU: "cpu",
    pprof.LIVE: "heap",
    pprof.ALLOCATED: "allocated_bytes",
    pprof.ALLOCATIONS: "allocations",
}


class Consumes(Fact, frozen=True):
    """Details about a function that uses a lot of CPU time or memory.

    Attributes:
        with_callees: Whether the reported cost includes the functions that it calls.
        siblings: The number of other methods of the same Go type that are included in the cost.
        since_start: Whether the profile covers the entire lifetime of the process.
    """

    with_callees: bool
    siblings: int = 0
    live_bytes: float | None = None
    since_start: bool = False


class CallsConsumer(Fact, frozen=True):
    """Marks a function as the main caller of the expensive function ``callee``."""

    callee: Frame


def find(evidence: Evidence) -> Iterator[Finding]:
    """Yield the functions that use the most CPU time, live heap and allocations."""
    costs = usage(evidence.bundle)
    for cost in costs.values():
        groups = _grouped(_consumers(cost, costs["allocated_bytes"]))[:MOST_FUNCTIONS]
        largest = [_finding(evidence, cost, consumer, siblings) for consumer, siblings in groups]
        yield from largest
        if largest and stands_out(first := ranked(largest)[0]):
            yield from _caller(evidence, cost, first)
    for file in evidence.bundle.texts:
        yield from _table_findings(evidence.bundle, file)


def _table_findings(bundle: Bundle, file: str) -> Iterator[Finding]:
    """Yield the largest functions in the text of ``pprof -top``, the program's own first."""
    table = profiles.table(bundle, file)
    kind = SAMPLE_TYPES.get(table.kind)
    if kind is None or not bundle.sha256(file):
        return
    largest = sorted(table.rows, key=lambda row: -row.flat)[:LISTED_PER_KIND]
    own = table.responsible
    # What Go does in the background, such as collecting garbage, has no caller in the program.
    first = [own] if own and own.cum >= DOMINANT_SHARE * largest[0].flat else []
    for row in dict.fromkeys([*first, *largest]):
        calls = row in first and row.flat < DOMINANT_SHARE * row.cum
        share = row.cum if calls else row.flat
        # The largest entry is attributed to the program's own function.
        most = max(share, largest[0].flat) if row in first else share
        gain = None if kind == "heap" else Gain(BUDGETS[COSTS[kind]], most)
        if share:
            cited = (bundle.cite(file, line=row.line),)
            yield Finding(kind, row.frame, share, (Consumes(calls),), cited, gain=gain)


def _consumers(cost: ClusterProfile, allocated: ClusterProfile) -> list[Consumer]:
    """Return the cost of each function in a profile.

    A function's cost includes its callees, unless a single callee dominates that cost.

    If a function forces garbage collections, it is charged with the collector's CPU time.
    Otherwise, that time is divided among the functions that allocate memory.
    """
    spread = {
        name: consumer
        for name, consumer in cost.with_helpers.items()
        if 0 < max(consumer.callees.values(), default=0) < DOMINANT_SHARE * consumer.value
    }
    functions = cost.functions | spread
    for node, source in cost.sources.items() if cost.kind == "cpu" else ():
        collecting = consumers.collecting(source.profile.stacks)
        forcing = consumers.forcing_collections(source.profile.stacks)
        for name, consumer in functions.items():
            garbage = (allocated.with_helpers if name in spread else allocated.functions).get(name)
            share = garbage.nodes.get(node, 0) / allocated.totals.get(node, 1) if garbage else 0.0
            if node in consumer.nodes and (part := float(name == forcing) if forcing else share):
                nodes = consumer.nodes | {node: consumer.nodes[node] + part * collecting}
                functions[name] = replace(consumer, value=sum(nodes.values()), nodes=nodes)
    return list(functions.values())


def _caller(evidence: Evidence, cost: ClusterProfile, callee: Finding) -> Iterator[Finding]:
    """Yield a finding for the caller that causes most of an expensive function's cost, if any.

    A profile does not show whether a function is slow, or is called too often.
    """
    name = callee.frame.declaration
    for caller in cost.with_helpers.values():
        in_callee = caller.callees.get(name, 0)
        if in_callee >= DOMINANT_SHARE * max(caller.value, cost.with_helpers[name].value) > 0:
            found = _finding(evidence, cost, caller, [])
            # Calling the callee less often saves at most the callee's cost.
            yield replace(
                found.noting(CallsConsumer(callee.frame)), proof=Proof.NONE, gain=callee.gain
            )


def _grouped(functions: list[Consumer]) -> list[tuple[Consumer, list[Consumer]]]:
    """Group the methods of each type, and return the groups in descending order of cost.

    Each group is a pair of the most expensive method and a list of the other methods. Methods are
    only grouped if there are at least three and each causes less than half of their total cost. Any
    other function is paired with an empty list.
    """
    by_type = defaultdict(list)
    groups: list[tuple[Consumer, list[Consumer]]] = []
    for consumer in sorted(functions, key=lambda c: -c.value):
        if consumer.value > 0:
            by_type[consumer.frame.receiver, consumer.frame.file].append(consumer)
    for methods in by_type.values():
        # A helper is part of its caller's cost already.
        helpers = {name for method in methods for name in method.callees}
        apart = [method for method in methods if method.frame.declaration not in helpers]
        if len(apart) >= MIN_SIBLINGS and apart[0].value < sum(other.value for other in apart[1:]):
            groups.append((apart[0], apart[1:]))
        else:
            groups += [(method, []) for method in methods]
    return sorted(groups, key=lambda group: -sum(c.value for c in (group[0], *group[1])))


def _finding(
    evidence: Evidence, cost: ClusterProfile, consumer: Consumer, siblings: list[Consumer]
) -> Finding:
    frame, value = consumer.frame, sum(each.value for each in (consumer, *siblings))
    nodes = evidence.affected(consumer.nodes)
    # A small function is missing on some nodes by chance.
    is_small = value < LEAST_GAIN * sum(cost.totals.get(node, 0) for node in nodes)
    if siblings or cost.kind == "heap" or is_small:
        nodes = ()
    share = min(1.0, value / sum(cost.totals[node] for node in nodes or cost.totals))
    per_message = cost.per_message(value, evidence.rate)
    fact = Consumes(
        sum(consumer.callees.values()) >= (1 - DOMINANT_SHARE) * value,
        len(siblings),
        value if cost.kind == "heap" else None,
        cost.seconds <= 0,
    )
    proof = Proof.NONE
    samples = _samples(evidence.bundle, cost, frame.declaration, value)
    gain = None if samples is None else Gain(BUDGETS[COSTS[cost.kind]], share, per_message, samples)
    if cost.kind == "cpu" and gain and gain.sure >= MIN_CAUSE_SHARE and not siblings:
        on_one_core = 0 < BUSY_CORE_SHARE * cost.seconds * 1e9 <= max(consumer.nodes.values())
        delays = bool(
            per_message and evidence.send and per_message >= MIN_CAUSE_SHARE * evidence.send
        )
        proof = Proof.FIRM if evidence.host_busy or on_one_core or delays else Proof.NONE
    most = sorted(consumer.nodes, key=lambda node: -consumer.nodes[node])
    files = [file for node in most for file in cost.sources[node].files]
    return Finding(
        cost.kind,
        frame,
        share,
        (fact,),
        cite_function(evidence.bundle, files, frame),
        proof,
        per_message,
        nodes,
        consumer.heaviest.frames,
        gain=gain,
    )


def _samples(bundle: Bundle, cost: ClusterProfile, function: str, value: float) -> float | None:
    """Return the number of profiler samples behind a function's cost, which is ``value``.

    The result is None if a fix saves nothing per message. That applies to the live heap, and to
    allocations that include the start of the process.
    """
    if cost.kind == "cpu":
        return value / pprof.CPU_PERIOD
    if cost.kind == "heap" or cost.seconds <= 0:
        return None
    # Go samples by bytes, so one sample of a small object represents thousands of allocations.
    if cost.kind == "allocations":
        value = usage(bundle)["allocated_bytes"].with_helpers.get(function, Consumer()).value
    return value / (max(s.profile.period for s in cost.sources.values()) or pprof.DEFAULT_PERIOD)
