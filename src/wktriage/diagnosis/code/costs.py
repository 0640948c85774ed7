"""Finds the functions that use most CPU time and memory, for each message."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, replace
from functools import cached_property

from wktriage.bundle import profiles
from wktriage.bundle.bundle import Bundle
from wktriage.bundle.profiles import Source
from wktriage.diagnosis.code import location
from wktriage.diagnosis.code.location import EXPLAINS, Load, Location, Proof, named
from wktriage.diagnosis.document import Kind
from wktriage.diagnosis.text import counted, join, show
from wktriage.profiles import consumers, pprof
from wktriage.profiles.consumers import Consumer
from wktriage.profiles.stacks import Stack, scaled

EXAMINED = 30
"""The largest functions of each kind that are examined."""

CPU_SAMPLES = 0.5e9
"""Least CPU time of a function that proves anything, in nanoseconds: 50 samples."""

ONE_CORE = 0.6
"""From so many cores on, the work of a single goroutine queues up (M/M/1)."""

SIBLINGS = 3
"""So many methods of one type are added up if none of them has half of their sum."""

_KINDS: dict[Kind, tuple[str, str, float]] = {
    "cpu": ("uses {share} of the CPU time", "s", 0.15),
    "allocated_bytes": ("allocates {share} of the bytes", "bytes", 0.2),
    "allocations": ("makes {share} of the allocations", "count", 0.2),
    "heap": ("holds {share} of the live heap", "bytes", 1.0),
}
"""For each kind: its words, its unit, and the share of the largest function in a healthy server.
One cache may well be the whole heap."""


@dataclass(frozen=True)
class Cost:
    """One kind of profile of all nodes."""

    kind: Kind
    sources: Mapping[str, Source]

    @cached_property
    def functions(self) -> dict[str, Consumer]:
        """What each function uses, the largest first."""
        return consumers.by_function({n: s.profile.stacks for n, s in self.sources.items()})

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


def read(bundle: Bundle) -> dict[Kind, Cost]:
    """Return CPU time, allocated bytes, allocations and live heap."""

    def by_kind() -> dict[Kind, Cost]:
        found: dict[Kind, dict[str, Source]] = {kind: {} for kind in _KINDS}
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
        functions = _with_collector(cost, costs["allocated_bytes"])
        for consumer, siblings in _grouped(functions)[:EXAMINED]:
            yield _location(bundle, load, cost, consumer, siblings)


def _with_collector(cost: Cost, allocated: Cost) -> list[Consumer]:
    """Return the consumers; the garbage collector's CPU time is charged to those that allocate."""
    if cost.kind != "cpu":
        return list(cost.functions.values())
    per_byte = {
        node: consumers.collecting(source.profile.stacks) / allocated.totals[node]
        for node, source in cost.sources.items()
        if node in allocated.totals
    }
    charged = []
    for name, consumer in cost.functions.items():
        garbage = allocated.functions.get(name, Consumer()).nodes
        nodes = {n: v + garbage.get(n, 0) * per_byte.get(n, 0) for n, v in consumer.nodes.items()}
        charged.append(replace(consumer, value=sum(nodes.values()), nodes=nodes))
    return charged


def _grouped(functions: list[Consumer]) -> list[tuple[Consumer, list[Consumer]]]:
    """Return each consumer with the smaller methods of its type that are counted with it."""
    by_type = defaultdict(list)
    for consumer in sorted(functions, key=lambda c: -c.value):
        if consumer.value > 0:
            by_type[consumer.frame.receiver, consumer.frame.file].append(consumer)
    groups = []
    for first, *others in by_type.values():
        if len(others) + 1 >= SIBLINGS and first.value < sum(other.value for other in others):
            groups.append((first, others))
        else:
            groups += [(consumer, []) for consumer in (first, *others)]
    return sorted(groups, key=lambda group: -sum(c.value for c in (group[0], *group[1])))


def _location(
    bundle: Bundle, load: Load, cost: Cost, consumer: Consumer, siblings: list[Consumer]
) -> Location:
    words, unit, usual = _KINDS[cost.kind]
    frame, value = consumer.frame, sum(each.value for each in (consumer, *siblings))
    nodes = location.affected(bundle, consumer.nodes)
    # A small function is missing on some nodes by chance.
    if siblings or value < usual * sum(cost.totals.get(node, 0) for node in nodes):
        nodes = ()
    share = min(1.0, value / sum(cost.totals[node] for node in nodes or cost.totals))
    per_message = cost.per_message(value, load)
    text = named(frame)
    if siblings:
        text += f", with {counted(len(siblings), 'other method')} of its type,"
    text += f" {words.format(share=show(share, 'share'))}" + (f" of {join(nodes)}" if nodes else "")
    if per_message is not None:
        text += f": {show(per_message, unit)} per message"
    elif cost.kind == "heap":
        text += f": {show(value, unit)}"
    elif cost.seconds <= 0:
        text += " since the start"
    proof = Proof.NONE
    if cost.kind == "cpu" and share >= EXPLAINS and value >= CPU_SAMPLES and not siblings:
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
        share / usual,
        proof,
        per_message,
        nodes,
        consumer.heaviest.frames,
    )
