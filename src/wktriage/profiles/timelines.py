"""Infers from execution traces how goroutines work together.

Critical path analysis needs to know three things about each goroutine:

- Where does it wait when it is idle?
- Which goroutines does it pass work to?
- If it reads from a network connection, which goroutine writes to the other end?

This module answers these questions without relying on the server's function names.
"""

from __future__ import annotations

from bisect import bisect_left
from collections import Counter, defaultdict
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from functools import cached_property
from itertools import pairwise
from operator import attrgetter

from wktriage.profiles.clock_alignment import (
    BIN_NS,
    SOCKET_WRITES,
    NetworkEvents,
    find_link,
    transit_time,
)
from wktriage.profiles.execution_trace import Trace, Transition
from wktriage.profiles.stacks import Frames

DISK_SYNCS = (".Fdatasync", ".Fsync")

IDLE_SHARE = 0.1
"""A call site can only be a goroutine's idle site if it has at least this share of the waiting time
of the goroutine's longest-waiting site."""

HOP_NS, HOP_CANDIDATES, LEAST_AGREEMENT = 100_000_000, 24, 0.5
"""The limits for matching the two ends of a connection: the maximum time from a write to the
reader's wake-up, the maximum number of writes tried per wake-up, and the minimum Dice
coefficient."""

JITTER_SHARE, MIN_JITTER_NS, MAX_JITTER_NS = 0.25, 100_000, 1_000_000
"""A packet may be faster than its link's measured transit time by this share, within these
limits."""

_TIME = attrgetter("time")


class TracedNode:
    """The execution trace of one node, with lookup tables for critical path analysis.

    The tables identify each stack by its index in ``trace.stacks``.

    Attributes:
        delays: The minimum network delay from each other node to this node, in nanoseconds.
    """

    def __init__(self, name: str, trace: Trace) -> None:
        self.name, self.trace = name, trace
        self.own: list[Frames] = [tuple(f for f in stack if f.own) for stack in trace.stacks]
        # Stacks that differ only in Go's or a library's frames are the same call site.
        first: dict[Frames, int] = {}
        self.site = [first.setdefault(own, index) for index, own in enumerate(self.own)]
        self.locks = trace.stacks_in("Mutex).Lock", "Mutex).RLock")
        self.pollers = trace.stacks_in(".EpollWait", ".epollWait", ".Kevent")
        self.syncs = trace.stacks_in(*DISK_SYNCS)
        self.files = self.syncs | trace.stacks_in("os.(*File).Write", "os.(*File).ReadAt")
        self.writes = trace.stacks_in(*SOCKET_WRITES)
        self.sockets = self.writes | trace.stacks_in("net.(*netFD).Read")
        self.own_syscalls = {n for n, stack in enumerate(trace.stacks) if _is_own_syscall(stack)}
        self.goroutines = {n: Goroutine(self, each) for n, each in trace.goroutines.items()}
        self.delays: dict[TracedNode, int] = {}
        self.waited: Counter[int] = Counter()
        self.timed_out: Counter[int] = Counter()
        self.helpers: dict[int, set[Goroutine]] = defaultdict(set)
        for goroutine in self.goroutines.values():
            self._learn_from(goroutine)

    def _learn_from(self, goroutine: Goroutine) -> None:
        """Add up the waits by call site, and note whom a goroutine wakes before it waits there."""
        for wait, woken in goroutine.waits():
            site = self.site[wait.stack]
            self.waited[site] += woken.time - wait.time
            if is_timeout(wait, woken):
                self.timed_out[site] += woken.time - wait.time
            elif wait.stack not in self.locks and (waker := self.goroutines.get(woken.waker)):
                following = waker.index_at(woken.time) + 1
                waker.asked.add(following)
                for then in waker.transitions[following : following + 1]:
                    self.helpers[self.site[then.stack]].add(goroutine)


@dataclass(eq=False)
class Goroutine:
    """One goroutine in a node's execution trace.

    Attributes:
        node: The node on which the goroutine ran.
        transitions: The goroutine's state changes in chronological order.
        asked: Records when this goroutine woke another goroutine. Each entry is the index of this
            goroutine's next state change.
        peer: If this goroutine reads from another node, the goroutine that writes the data.
    """

    node: TracedNode
    transitions: Sequence[Transition]
    asked: set[int] = field(default_factory=set)
    peer: Goroutine | None = None

    def index_at(self, time: int) -> int:
        """Return the index of the last state change before ``time``, or -1 if there is none."""
        return bisect_left(self.transitions, time, key=_TIME) - 1

    def waits(self) -> Iterator[tuple[Transition, Transition]]:
        """Yield a ``(blocked, woken)`` pair of state changes for each time the goroutine waited."""
        return (pair for pair in pairwise(self.transitions) if pair[0].state == "waiting")

    def is_idle(self, wait: Transition) -> bool:
        """Return whether the goroutine was waiting for a new task during the given wait."""
        return self.node.site[wait.stack] in (0, self._idle_site)

    def busy_since(self, time: int) -> int:
        """Return the start time of the task that the goroutine was working on at ``time``.

        A task starts when the goroutine stops being idle. If the goroutine has not been idle yet,
        the time of its first event is returned.
        """
        return self._got_work[max(0, bisect_left(self._got_work, time) - 1)]

    @cached_property
    def is_reader(self) -> bool:
        """Whether the goroutine blocks on the network at least once during the trace."""
        return any(transition.reason == "network" for transition in self.transitions)

    @cached_property
    def written(self) -> list[int]:
        """The times at which the goroutine began a write to a network connection."""
        writes = self.node.writes
        return [t.time for t in self.transitions if t.stack in writes and t.state == "syscall"]

    @cached_property
    def _got_work(self) -> list[int]:
        woken = (woken.time for wait, woken in self.waits() if self.is_idle(wait))
        return [self.transitions[0].time, *woken]

    @cached_property
    def _idle_site(self) -> int:
        """The call site at which this goroutine waits for new work; 0 if it has none.

        Among the sites with much waiting time, the one with the shallowest stack is chosen. Ties go
        to the site with the least time in timeouts, because timeouts indicate waiting for a batch
        to fill. Workers of a library's pool and goroutines that exit after their task have no idle
        site.
        """
        node = self.node
        stacks = {t.stack for t in self.transitions if t.state == "waiting" and t.stack}
        sites = {node.site[stack] for stack in stacks - node.locks}
        if not sites or 0 in sites or self.transitions[-1].state == "gone":
            return 0
        least = IDLE_SHARE * max(node.waited[site] for site in sites)
        return min(
            (site for site in sorted(sites) if node.waited[site] >= least),
            key=lambda site: (len(node.own[site]), node.timed_out[site], -node.waited[site]),
        )


def _is_own_syscall(stack: Frames) -> bool:
    """Return whether the server makes a system call itself, and not through a library."""
    callers = (f for f in stack if not f.function.startswith(("syscall.", "golang.org/x/sys/")))
    caller = next(callers, None)
    return caller is not None and caller.own and caller is not stack[0]


def is_timeout(wait: Transition, woken: Transition) -> bool:
    """Return whether a wait was ended by a timer instead of a goroutine or the network."""
    return wait.reason == "sleep" or not (woken.waker or wait.reason == "network")


def connected(traces: Mapping[str, Trace]) -> list[TracedNode]:
    """Build a ``TracedNode`` for each trace, and pair the goroutines that share a connection.

    Go traces do not identify network connections, so readers and writers are paired by timing. A
    reader should wake up just after each write from the other end. The best matches are paired
    first, and each writer is stored in its reader's ``peer`` attribute.

    Matches are scored with the Dice coefficient. For example, with 40 wake-ups, 42 writes and 38
    coincidences, the score is 2 * 38 / (40 + 42).
    """
    nodes = [TracedNode(name, trace) for name, trace in traces.items()]
    traffic = {node: NetworkEvents.of(node.trace) for node in nodes}
    pairs = []
    for node in nodes:
        node.delays = {
            other: _least_delay(traffic[other], traffic[node], len(nodes))
            for other in nodes
            if other is not node and other.trace.overlaps(node.trace)
        }
        writers = [writer for other in node.delays for writer in other.goroutines.values()]
        writes = sorted(
            (time + node.delays[writer.node], number)
            for number, writer in enumerate(writers)
            for time in writer.written
        )
        jitter = min(max(node.delays.values(), default=0), 2 * MAX_JITTER_NS)
        for reader in node.goroutines.values():
            waits = [pair for pair in reader.waits() if pair[0].reason == "network"]
            for number, votes in _votes(waits, writes, jitter).most_common(HOP_CANDIDATES):
                agreement = 2 * votes / (len(waits) + len(writers[number].written))
                if agreement >= LEAST_AGREEMENT:
                    pairs.append((agreement, reader, writers[number]))
    taken = set()
    for _, reader, writer in sorted(pairs, key=lambda pair: -pair[0]):
        if reader.peer is None and writer not in taken:
            reader.peer = writer
            taken.add(writer)
    return nodes


def _least_delay(sender: NetworkEvents, receiver: NetworkEvents, nodes: int) -> int:
    link = find_link(sender, receiver, range(-BIN_NS, HOP_NS), nodes)
    transit = transit_time(link) if link else 0
    return max(0, transit - min(max(MIN_JITTER_NS, round(JITTER_SHARE * transit)), MAX_JITTER_NS))


def least_round_trip(nodes: Sequence[TracedNode]) -> int:
    """Return the network round-trip time between the two most distant nodes, in nanoseconds.

    The estimate is a lower bound based on the fastest packets. It therefore does not grow when a
    busy node is slow to read from its sockets.
    """
    trips = (delay + other.delays[node] for node in nodes for other, delay in node.delays.items())
    return max(trips, default=0)


def _votes(
    waits: Sequence[tuple[Transition, Transition]], writes: Sequence[tuple[int, int]], jitter: int
) -> Counter[int]:
    """Count for each writer how many of a reader's waits it may have ended.

    ``writes`` has the earliest arrival of each write, which can be late by ``jitter`` nanoseconds.
    """
    votes: Counter[int] = Counter()
    for wait, woken in waits:
        last = bisect_left(writes, (woken.time,))
        first = bisect_left(writes, (max(wait.time - jitter, woken.time - HOP_NS),))
        votes.update({writer for _, writer in writes[max(first, last - HOP_CANDIDATES) : last]})
    return votes
