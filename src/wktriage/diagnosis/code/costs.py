"""Finds the functions that use most CPU time and memory, for each message."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, replace
from functools import cached_property
from typing import Literal

from wktriage.bundle import profiles
from wktriage.bundle.bundle import Bundle
from wktriage.bundle.profiles import Source
from wktriage.diagnosis.code import location
from wktriage.diagnosis.code.location import EXPLAINS, Gain, Load, Location, Proof, named
from wktriage.diagnosis.code.ranking import LEAST, ranked, stands_out
from wktriage.diagnosis.text import counted, join, show
from wktriage.profiles import consumers, pprof
from wktriage.profiles.consumers import MOST, Consumer
from wktriage.profiles.stacks import Stack, scaled

EXAMINED = 30
"""The largest functions of each kind that are examined."""

ONE_CORE = 0.6
"""From so many cores on, the work of a single goroutine queues up (M/M/1)."""

SIBLINGS = 3
"""So many methods of one type are added up if none of them has half of their sum."""

CostKind = Literal["cpu", "allocated_bytes", "allocations", "heap"]

_SAMPLE_TYPES: dict[str, CostKind] = {
    pprof.CPU: "cpu",
    pprof.LIVE: "heap",
    pprof.ALLOCATED: "allocated_bytes",
    pprof.ALLOCATIONS: "allocations",
}
_KINDS: dict[CostKind, tuple[str, str]] = {
    "cpu": ("uses {share} of the CPU time", "s"),
    "allocated_bytes": ("allocates {share} of the bytes", "bytes"),
    "allocations": ("makes {share} of the allocations", "count"),
    "heap": ("holds {share} of the live heap", "bytes"),
}
"""For each kind: its words and its unit."""


@dataclass(frozen=True)
class Cost:
    """One kind of profile of all nodes."""

    kind: CostKind
    sources: Mapping[str, Source]

    @cached_property
    def functions(self) -> dict[str, Consumer]:
        """What each function uses, the largest first."""
        return consumers.by_function({n: s.profile.stacks for n, s in self.sources.items()})

    @cached_property
    def with_helpers(self) -> dict[str, Consumer]:
        """What each function uses together with its helpers."""
        return consumers.with_helpers({n: s.profile.stacks for n, s in self.sources.items()})

    @cached_property
    def totals(self) -> dict[str, float]:
        """What each node uses."""
        return {node: source.profile.total for node, source in self.sources.items()}

    @property
    def seconds(self) -> float:
        """How long the profiles were taken; 0 for the heap, or if they count since the start."""
        return min((source.profile.duration for source in self.sources.values()), default=0.0)

    def per_message(self, value: float, load: Load) -> float | None:
        """Convert a value to seconds, bytes or objects per message; None if that is unknown."""
        if not load.rate or self.seconds <= 0:
            return None
        return value / (1e9 if self.kind == "cpu" else 1) / (self.seconds * load.rate)

    def stacks(self, factor: float = 1.0) -> list[Stack]:
        """Return the stacks of all nodes, with their values multiplied."""
        return scaled((s for of in self.sources.values() for s in of.profile.stacks), factor)


def read(bundle: Bundle) -> dict[CostKind, Cost]:
    """Return CPU time, allocated bytes, allocations and live heap."""

    def by_kind() -> dict[CostKind, Cost]:
        found: dict[CostKind, dict[str, Source]] = {kind: {} for kind in _KINDS}
        for node, of in profiles.read(bundle).items():
            allocated = map(of.allocated, (pprof.ALLOCATED, pprof.ALLOCATIONS))
            sources = of.cpu, *allocated, of.heaps[-1] if of.heaps else None
            for kind, source in zip(_KINDS, sources, strict=True):
                if source is not None and source.profile.total > 0:
                    found[kind][node] = source
        return {kind: Cost(kind, sources) for kind, sources in found.items()}

    return bundle.once("costs", by_kind)


def find(bundle: Bundle, load: Load) -> Iterator[Location]:
    """Yield the largest consumers of each kind."""
    costs = read(bundle)
    for cost in costs.values():
        places = [
            _location(bundle, load, cost, consumer, siblings)
            for consumer, siblings in _grouped(_consumers(cost, costs["allocated_bytes"]))[
                :EXAMINED
            ]
        ]
        yield from places
        if places and stands_out(first := ranked(places)[0]):
            yield from _caller(bundle, load, cost, first)
    for file in bundle.texts:
        yield from _of_table(bundle, file)


def _of_table(bundle: Bundle, file: str) -> Iterator[Location]:
    """Yield the largest functions in the text of ``pprof -top``, the program's own first."""
    table = profiles.table(bundle, file)
    kind = _SAMPLE_TYPES.get(table.kind)
    if kind is None or not bundle.sha256(file):
        return
    words, _ = _KINDS[kind]
    largest = sorted(table.rows, key=lambda row: -row.flat)[: location.LISTED]
    own = table.responsible
    # What Go does in the background, such as collecting garbage, has no caller in the program.
    first = [own] if own and own.cum >= MOST * largest[0].flat else []
    for row in dict.fromkeys([*first, *largest]):
        calls = row in first and row.flat < MOST * row.cum
        share = row.cum if calls else row.flat
        text = named(row.frame) + ", with the functions that it calls," * calls
        # The program's own function answers for the largest one.
        most = max(share, largest[0].flat) if row in first else share
        if share:
            yield Location(
                kind,
                row.frame,
                share,
                f"{text} {words.format(share=show(share, 'share'))}.",
                (bundle.cite(file, line=row.line),),
                gain=None
                if kind == "heap"
                else Gain("cpu_time" if kind == "cpu" else "allocated_bytes", most),
            )


def _consumers(cost: Cost, allocated: Cost) -> list[Consumer]:
    """Return each function with its helpers, or alone if one of them has most of their sum.

    The garbage collector's CPU time is charged to the function that forces collections, or else to
    those that allocate.
    """
    spread = {
        name: consumer
        for name, consumer in cost.with_helpers.items()
        if 0 < max(consumer.callees.values(), default=0) < MOST * consumer.value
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


def _caller(bundle: Bundle, load: Load, cost: Cost, place: Location) -> Iterator[Location]:
    """Yield the caller that a place does most of its work for, to be listed right after it.

    A profile does not show whether a function is slow, or is called too often.
    """
    name = place.frame.declaration
    for caller in cost.with_helpers.values():
        if (
            caller.callees.get(name, 0)
            >= MOST * max(caller.value, cost.with_helpers[name].value)
            > 0
        ):
            found = _location(bundle, load, cost, caller, [])
            text = f"{found.text} It may call {place.frame.name} too often."
            # No more than what the place costs can be saved by calling it less often.
            yield replace(found, text=text, proof=Proof.NONE, gain=place.gain)


def _grouped(functions: list[Consumer]) -> list[tuple[Consumer, list[Consumer]]]:
    """Return each consumer with the smaller methods of its type that are counted with it."""
    by_type = defaultdict(list)
    groups: list[tuple[Consumer, list[Consumer]]] = []
    for consumer in sorted(functions, key=lambda c: -c.value):
        if consumer.value > 0:
            by_type[consumer.frame.receiver, consumer.frame.file].append(consumer)
    for methods in by_type.values():
        # A helper is part of its caller's cost already.
        helpers = {name for method in methods for name in method.callees}
        apart = [method for method in methods if method.frame.declaration not in helpers]
        if len(apart) >= SIBLINGS and apart[0].value < sum(other.value for other in apart[1:]):
            groups.append((apart[0], apart[1:]))
        else:
            groups += [(method, []) for method in methods]
    return sorted(groups, key=lambda group: -sum(c.value for c in (group[0], *group[1])))


def _location(
    bundle: Bundle, load: Load, cost: Cost, consumer: Consumer, siblings: list[Consumer]
) -> Location:
    words, unit = _KINDS[cost.kind]
    frame, value = consumer.frame, sum(each.value for each in (consumer, *siblings))
    nodes = location.affected(bundle, consumer.nodes)
    # A small function is missing on some nodes by chance.
    if (
        siblings
        or cost.kind == "heap"
        or value < LEAST * sum(cost.totals.get(node, 0) for node in nodes)
    ):
        nodes = ()
    share = min(1.0, value / sum(cost.totals[node] for node in nodes or cost.totals))
    per_message = cost.per_message(value, load)
    text = named(frame)
    if siblings:
        text += f", with {counted(len(siblings), 'other method')} of its type,"
    elif sum(consumer.callees.values()) >= (1 - MOST) * value:
        text += ", with the functions that it calls,"
    text += f" {words.format(share=show(share, 'share'))}" + (f" of {join(nodes)}" if nodes else "")
    if per_message is not None:
        text += f": {show(per_message, unit)} per message"
    elif cost.kind == "heap":
        text += f": {show(value, unit)}"
    elif cost.seconds <= 0:
        text += " since the start"
    proof, gain = Proof.NONE, _gain(read(bundle), cost, consumer, value, share, per_message)
    if cost.kind == "cpu" and gain and gain.sure >= EXPLAINS and not siblings:
        on_one_core = 0 < ONE_CORE * cost.seconds * 1e9 <= max(consumer.nodes.values())
        delays = bool(per_message and load.send and per_message >= EXPLAINS * load.send)
        proof = Proof.FIRM if load.host_busy or on_one_core or delays else Proof.NONE
    most = sorted(consumer.nodes, key=lambda node: -consumer.nodes[node])
    files = [file for node in most for file in cost.sources[node].files]
    return Location(
        cost.kind,
        frame,
        share,
        f"{text}.",
        location.cite(bundle, files, frame),
        proof,
        per_message,
        nodes,
        consumer.heaviest.frames,
        gain=gain,
    )


def _gain(
    costs: Mapping[CostKind, Cost],
    cost: Cost,
    consumer: Consumer,
    value: float,
    share: float,
    per_message: float | None,
) -> Gain | None:
    """Return what a consumer costs, with the number of samples that show it."""
    if cost.kind == "cpu":
        return Gain("cpu_time", share, per_message, value / pprof.CPU_PERIOD)
    # What was allocated since the start has the start in it.
    if cost.kind == "heap" or cost.seconds <= 0:
        return None
    # Samples are taken by bytes, so one of a small object stands for thousands of allocations.
    period = max(s.profile.period for s in cost.sources.values()) or pprof.DEFAULT_PERIOD
    if cost.kind == "allocated_bytes":
        return Gain("allocated_bytes", share, per_message, value / period)
    sizes = costs["allocated_bytes"].with_helpers.get(consumer.frame.declaration, Consumer())
    return Gain("allocations", share, per_message, sizes.value / period)
