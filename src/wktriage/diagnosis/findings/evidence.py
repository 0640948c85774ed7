"""Gives the detectors access to a run's measurements and aggregated profiles."""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass
from functools import cached_property
from typing import Literal, NamedTuple, get_args

from wktriage.bundle import profiles
from wktriage.bundle.bundle import Bundle
from wktriage.bundle.comparability import CodeVersion
from wktriage.bundle.profiles import Source
from wktriage.core.model import Citation, SignalSet
from wktriage.diagnosis.document import Caveat
from wktriage.diagnosis.findings.traced import TracedPair, covers
from wktriage.diagnosis.signals.hosts import BUSY_CPU_SHARE
from wktriage.diagnosis.signals.plain import SLOW_S
from wktriage.profiles import consumers, pprof, waiting
from wktriage.profiles.changes import FunctionChange
from wktriage.profiles.consumers import Consumer
from wktriage.profiles.stacks import Frame, owner
from wktriage.profiles.waiting import CallSite

CostKind = Literal["cpu", "allocated_bytes", "allocations", "heap"]
ProfileKind = Literal["cpu", "wait", "heap", "allocated_bytes", "allocations"]
"""The kinds of profiles, in the order in which a function's changes are listed."""

MAX_CITATIONS = 4
"""The maximum number of citations per finding."""


class Total(NamedTuple):
    """One overall measurement, such as CPU time per message, compared between two runs.

    Attributes:
        kind: The type of profile that was used to compare individual functions.
        changes: The functions whose cost changed.
        resolution: The detection limit, or None if it is unknown. A newly added function is only
            reported if it costs at least this much.
        rose: Whether the value increased significantly. This field is only set for latencies.
    """

    name: str
    before: float
    now: float
    kind: ProfileKind | None = None
    changes: Sequence[FunctionChange] = ()
    resolution: float | None = None
    rose: bool = False


class Compared(NamedTuple):
    """A comparison of the costs per message in two runs.

    ``reference`` is the ID of the earlier run. ``base`` and ``head`` are the old and new code
    versions.
    """

    reference: str
    base: CodeVersion
    head: CodeVersion
    totals: Sequence[Total]
    caveats: Sequence[Caveat] = ()

    @property
    def other_code(self) -> bool:
        """Whether the two runs used different code. An unknown version counts as different."""
        return self.base.digest is None or self.base.digest != self.head.digest

    @property
    def changes(self) -> list[tuple[Total, FunctionChange]]:
        """The cost changes of all functions, starting with the most likely cause of a slowdown.

        Increases come before decreases. Waits found in execution traces normally rank above changes
        found in profiles. However, if a function uses more CPU than before, waits in queues rank
        lower, because they are probably a side effect.
        """
        found = [(total, change) for total in self.totals for change in total.changes]
        computes_more = any(total.kind == "cpu" and change.amount > 0 for total, change in found)

        def order(change: FunctionChange) -> tuple[bool, int, float]:
            if change.wait is None:
                return change.amount < 0, 1, -change.evidence
            consequence = computes_more and change.wait.is_queueing
            return change.amount < 0, 2 if consequence else 0, change.wait.rank

        ordered = sorted((change for _, change in found), key=order)
        functions = list(dict.fromkeys(change.function for change in ordered))
        kinds: list[ProfileKind | None] = [*get_args(ProfileKind)]
        return sorted(
            found,
            key=lambda f: (functions.index(f[1].function), not f[1].wait, kinds.index(f[0].kind)),
        )


@dataclass(frozen=True)
class Evidence:
    """The input of every detector: a bundle, its signals, and comparisons with an earlier run.

    Properties are None if their value is unknown.
    """

    bundle: Bundle
    signals: SignalSet
    compared: Compared | None = None
    paths: TracedPair | None = None

    @property
    def rate(self) -> float | None:
        """The number of messages sent per second during the measurement.

        The rate comes from the servers' metrics if possible, and otherwise from the load generator.
        """
        in_window = not self.signals.value("metrics_since_start")
        answered = self.signals.number("sendack_rate") if in_window else None
        return answered or self.signals.number("attempted_rate")

    @property
    def send(self) -> float | None:
        """The mean send latency in the servers, in seconds."""
        return self.signals.number("send_server_latency_mean")

    @property
    def delivery(self) -> float | None:
        """The mean delivery latency in seconds."""
        return self.signals.number("delivery_delay")

    @property
    def is_slow(self) -> bool:
        """Whether sends or deliveries are known to be slow."""
        return any(seconds and seconds > SLOW_S for seconds in (self.send, self.delivery))

    @property
    def is_traced(self) -> bool:
        """Whether the critical paths explain the measured send and delivery latency."""
        return self.paths is not None and covers(self.paths.now, self.send, self.delivery)

    @property
    def host_busy(self) -> bool:
        """Whether the host is known to have little CPU left."""
        usage = map(self.signals.number, ("host_cpu_busy", "containers_cpu_of_host"))
        return any(share is not None and share >= BUSY_CPU_SHARE for share in usage)

    def affected(self, by_node: Mapping[str, float]) -> tuple[str, ...]:
        """Return the nodes on which a problem is concentrated.

        ``by_node`` gives the size of the problem on each node. A node is affected if its value is
        at least 10 % of the largest value. If all nodes are affected, the result is an empty tuple.
        """
        least = max(by_node.values(), default=0.0) / 10
        nodes = tuple(node for node in self.bundle.nodes if by_node.get(node, 0.0) >= least)
        return nodes if len(nodes) < len(self.bundle.nodes) else ()


@dataclass(frozen=True)
class ClusterProfile:
    """The profiles of one type, such as CPU profiles, from all nodes of a cluster."""

    kind: CostKind
    sources: Mapping[str, Source]

    @cached_property
    def functions(self) -> dict[str, Consumer]:
        """The CPU time or memory of each function, the largest first."""
        return consumers.by_function({n: s.profile.stacks for n, s in self.sources.items()})

    @cached_property
    def with_helpers(self) -> dict[str, Consumer]:
        """The CPU time or memory of each function, including callees up to three calls deep."""
        return consumers.with_helpers({n: s.profile.stacks for n, s in self.sources.items()})

    @cached_property
    def totals(self) -> dict[str, float]:
        """The CPU time or memory of each node."""
        return {node: source.profile.total for node, source in self.sources.items()}

    @property
    def seconds(self) -> float:
        """The duration of the profiles, or 0 for the heap and for cumulative profiles."""
        return min((source.profile.duration for source in self.sources.values()), default=0.0)

    def per_message(self, value: float, rate: float | None) -> float | None:
        """Convert a value from this profile to seconds, bytes or objects per message.

        ``rate`` is in messages per second. Returns None if the rate or the profile's duration is
        unknown.
        """
        if not rate or self.seconds <= 0:
            return None
        return value / (1e9 if self.kind == "cpu" else 1) / (self.seconds * rate)


def usage(bundle: Bundle) -> dict[CostKind, ClusterProfile]:
    """Return the cluster's profiles for CPU time, allocated bytes, allocations and live heap."""

    def by_kind() -> dict[CostKind, ClusterProfile]:
        kinds: tuple[CostKind, ...] = get_args(CostKind)
        found: dict[CostKind, dict[str, Source]] = {kind: {} for kind in kinds}
        for node, recorded in profiles.read(bundle).items():
            allocated = map(recorded.allocated, (pprof.ALLOCATED, pprof.ALLOCATIONS))
            sources = recorded.cpu, *allocated, recorded.heaps[-1] if recorded.heaps else None
            for kind, source in zip(kinds, sources, strict=True):
                if source is not None and source.profile.total > 0:
                    found[kind][node] = source
        return {kind: ClusterProfile(kind, sources) for kind, sources in found.items()}

    return bundle.once("profiles by kind", by_kind)


def call_sites(bundle: Bundle) -> list[CallSite]:
    """Return the lines of code at which goroutines were running or blocked.

    The line with the most goroutines comes first. Idle workers are excluded.
    """

    def find() -> list[CallSite]:
        nodes = profiles.read(bundle)
        samples = {node: [s.profile for s in recorded.samples] for node, recorded in nodes.items()}
        return waiting.call_sites(
            samples, [recorded.idle.profile for recorded in nodes.values() if recorded.idle]
        )

    return bundle.once("call sites", find)


def cite_function(bundle: Bundle, files: Iterable[str], frame: Frame) -> tuple[Citation, ...]:
    """Return references to a function in the given profile files.

    A binary file has no lines to point to, so each reference contains the function's name instead.
    """
    readable = [file for file in dict.fromkeys(files) if bundle.sha256(file)]
    return tuple(bundle.cite(file, excerpt=frame.function) for file in readable[:MAX_CITATIONS])


def cite_goroutines(bundle: Bundle, site: CallSite) -> tuple[Citation, ...]:
    """Return references to the dumps and profiles that show goroutines waiting at a call site.

    A text dump is listed first if available. When a node has several snapshots, the snapshot with
    the most waiting goroutines is used.
    """
    nodes, lines, files = profiles.read(bundle), list[Citation](), list[str]()
    for node in sorted(site.counts, key=lambda node: -site.nodes[node])[: MAX_CITATIONS - 1]:
        counts, recorded = site.counts[node], nodes[node]
        sample = recorded.samples[counts.index(max(counts))]
        is_text = sample.profile.stacks[0].line is not None
        files += () if is_text else sample.files
        if (dump := sample if is_text else recorded.dump) and bundle.sha256(dump.files[0]):
            here = (s.line for s in dump.profile.stacks if owner(s.frames) == site.frame)
            lines += [bundle.cite(dump.files[0], line=line) for line in here][:1]
    return (*lines[:1], *cite_function(bundle, files, site.frame), *lines[1:])[:MAX_CITATIONS]
