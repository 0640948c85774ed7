"""Synchronizes the timestamps of execution traces that were recorded on different hosts.

A packet cannot be read before it was written. Traffic in one direction therefore gives an upper
bound for the offset between two clocks, and traffic in the other direction gives a lower bound. NTP
and LTTng use the same idea (Duda et al., 1987).

A Go trace does not identify connections or packets, so synchronization takes two steps:

1. Match the writes of one node with the reads of another node by cross-correlating their times.
   The search starts from the offset that the wall clocks suggest, and needs one clear peak.
2. Choose the clock drift that leaves the widest gap between the two bounds, and use the middle of
   the gap as the offset.

For example, the fastest packets appear to take 32 ms from A to B, and -28 ms from B to A. The clock
of B must then be 28 to 32 ms ahead. It is set back by 30 ms, with an uncertainty of 2 ms. The
round-trip time of 4 ms is exact, but the time for each direction is not.

All times in this module are in nanoseconds.
"""

from __future__ import annotations

from bisect import bisect_left
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import replace
from itertools import pairwise, product
from statistics import fmean, median
from typing import NamedTuple

from wktriage.profiles.execution_trace import Trace

SOCKET_WRITES = ("net.(*netFD).Write", "net.(*netFD).writeBuffers")

SEARCH_NS = 200_000_000
"""The largest error of the first estimate that can be corrected. An NTP daemon tolerates 128 ms."""

MAX_DRIFT = 500e-6
"""The largest relative drift of two clocks: the fastest rate at which NTP slews a clock."""

BIN_NS, WIDE_BIN_NS = 500_000, 2_000_000
"""The resolutions of the cross-correlation. On a fast link, 80 % of the readers woke within 0.5 ms
of the write. Jitter and busy hosts flatten the peak, which then only shows in wide bins."""

PEAK_BINS = 10
"""The bins on each side of a peak that still belong to it."""

PEAK_FACTOR = 3.0
"""The peak must rise this many times higher above the background than any other. A periodic load
has further peaks at multiples of its period. All real links exceeded this at one of the two
resolutions, and traces of unrelated runs reached 1.6."""

MIN_READS = 8
"""The fewest reads of a usable connection."""

SAMPLED_READS = {BIN_NS: 20, WIDE_BIN_NS: 80}
"""The most reads of a connection that are cross-correlated. A sharp peak needs only a few."""

FASTEST_SHARE = 0.1
"""This quantile stands for a connection's fastest packets. Unlike the minimum, it tolerates a few
reads that were matched with the wrong write."""

WORK_CAP = 12_000_000
"""The most steps of one search over all pairs of nodes. It bounds the time for hostile input."""


class NetworkEvents(NamedTuple):
    """The times at which a node wrote to and read from its sockets.

    Both fields contain one sorted list of timestamps per goroutine. The goroutines with the most
    events come first.
    """

    writes: Sequence[Sequence[int]]
    reads: Sequence[Sequence[int]]

    @classmethod
    def of(cls, trace: Trace) -> NetworkEvents:
        """Extract the times of socket writes and reads from an execution trace.

        The time of a read is the moment at which the network woke the reading goroutine.
        """
        sockets, writes, reads = trace.stacks_in(*SOCKET_WRITES), [], []
        for states in trace.goroutines.values():
            writes.append([s.time for s in states if s.stack in sockets and s.state == "syscall"])
            reads.append([end.time for wait, end in pairwise(states) if wait.reason == "network"])
        return cls(_busiest(writes), _busiest(reads))


def _busiest(goroutines: Iterable[list[int]]) -> list[list[int]]:
    return sorted((times for times in goroutines if len(times) >= MIN_READS), key=len, reverse=True)


Link = Sequence[Sequence[tuple[int, int]]]
"""For each connection from one node to another, the times of writes and of their reads."""


def find_link(sender: NetworkEvents, receiver: NetworkEvents, lags: range, nodes: int) -> Link:
    """Match the socket writes of one node with the corresponding reads of another node.

    Args:
        sender: The network events of the writing node.
        receiver: The network events of the reading node.
        lags: The delays between write and read to try, in nanoseconds.
        nodes: The size of the cluster. The search budget is divided among all pairs of nodes.

    Returns:
        One list of ``(write_time, read_time)`` pairs per connection. The result is empty if there
            is no clear match.
    """
    work = WORK_CAP // (nodes * (nodes - 1))
    links = (_link(sender, receiver, lags[::width], work) for width in (BIN_NS, WIDE_BIN_NS))
    return next(filter(None, links), [])


def _link(sender: NetworkEvents, receiver: NetworkEvents, lags: range, work: int) -> Link:
    """Search for a link at one resolution, which is the step of ``lags``."""
    readers = list(_correlations(sender, receiver, lags, work))
    # Each reader has only one writer, so at each lag only its best candidate counts.
    best = (map(max, zip(*(c.counts for c in each), strict=True)) for each in readers)
    peak = _only_peak(list(map(sum, zip(*best, strict=True))))
    if peak is None:
        return []
    matches = [max(each, key=lambda candidate: candidate.agreement(peak)) for each in readers]
    # The receiver also reads from other nodes. Those connections match only by chance.
    least = 2 / 3 * max(match.agreement(peak) for match in matches)
    lag = lags.start + (peak + 1) * lags.step
    return [
        match.packets(lag, 3 * lags.step) for match in matches if match.agreement(peak) > least > 0
    ]


def transit_time(link: Link, drift: float = 0.0, origin: int = 0) -> int:
    """Return the one-way network time of the fastest packets between two nodes, in nanoseconds.

    The result includes any offset between the two clocks, so it can be negative.

    Args:
        link: A non-empty result of :func:`find_link`.
        drift: The drift of the receiver's clock to correct for, in seconds gained per second.
        origin: The time on the receiver's clock at which the drift correction is zero.
    """
    times = (
        sorted(read - write - round(drift * (read - origin)) for write, read in connection)
        for connection in link
    )
    return round(median(each[int(FASTEST_SHARE * len(each))] for each in times))


class _Correlation(NamedTuple):
    """How many of a reader's ``sampled`` reads follow a writer's writes, for each bin of lag."""

    writes: Sequence[int]
    reads: Sequence[int]
    sampled: int
    counts: Sequence[int]

    def agreement(self, peak: int) -> float:
        """Return the share of reads and writes that match in the peak's two bins, beyond chance."""
        share = (sum(self.counts[peak : peak + 2]) - 2 * fmean(self.counts)) / self.sampled
        return share * min(1.0, len(self.reads) / len(self.writes))

    def packets(self, lag: int, tolerance: int) -> list[tuple[int, int]]:
        """Pair the reads with the writes at about this lag. Of a burst, the first write counts."""
        pairs = []
        for read in self.reads:
            first = bisect_left(self.writes, read - lag - tolerance)
            if first < bisect_left(self.writes, read - lag + tolerance):
                pairs.append((self.writes[first], read))
        return pairs


def _correlations(
    sender: NetworkEvents, receiver: NetworkEvents, lags: range, work: int
) -> Iterator[list[_Correlation]]:
    """Yield each reader's correlations with its possible writers, until ``work`` is used up."""
    for reads in receiver.reads:
        sample, candidates = reads[:: 1 + len(reads) // SAMPLED_READS[lags.step]], []
        work -= len(sender.writes)
        # One read can take several writes, and the traces can differ in length.
        for writes in (w for w in sender.writes if len(reads) / 2 <= len(w) <= 3 * len(reads)):
            counts = [0] * (len(lags) + 1)
            work -= len(counts)
            for read in sample:
                last = read - lags.start
                near = writes[bisect_left(writes, read - lags.stop) : bisect_left(writes, last)]
                if (work := work - 1 - len(near)) < 0:
                    return
                # A burst of writes counts once, or it would outweigh all other connections.
                for number in {(last - write) // lags.step for write in near}:
                    counts[number] += 1
            candidates.append(_Correlation(writes, reads, len(sample), counts))
        if work < 0:
            return
        if candidates:
            yield candidates


def _only_peak(counts: Sequence[int]) -> int | None:
    """Return the first of the two neighbouring bins that stand out; None if that is ambiguous."""
    heights = [one + other for one, other in pairwise(counts)]
    if not heights:
        return None
    peak, background = heights.index(max(heights)), median(heights)
    second = max(height for n, height in enumerate(heights) if abs(n - peak) > PEAK_BINS)
    needed = max(MIN_READS, PEAK_FACTOR * (second - background))
    return peak if heights[peak] - background >= needed else None


class _Correction(NamedTuple):
    """A host's clock is ``offset`` ahead at its time ``origin``, and gains ``drift`` from there."""

    offset: int
    drift: float
    origin: int
    uncertainty: int

    def corrected(self, time: int) -> int:
        return time - self.offset - round(self.drift * (time - self.origin))

    def apply(self, trace: Trace, booted: int) -> Trace:
        # A copy of the transitions would double the memory that the trace takes.
        for transitions in trace.goroutines.values():
            for transition in transitions:
                transition.time = self.corrected(transition.time)
        start, end = self.corrected(trace.start), self.corrected(trace.end)
        return replace(trace, start=start, end=end, booted=booted)


def _fit(links: Sequence[tuple[Link, Link]], origin: int) -> _Correction | None:
    """Return the correction of a host's clock, given its inbound and outbound link to each peer.

    It is None if every correction would put reads before their writes.
    """
    # With negated and swapped times, the host's clock is on the reading side of these links also.
    mirrored = [[[(-read, -write) for write, read in each] for each in out] for _, out in links]

    def bounds(drift: float) -> tuple[list[int], list[int]]:
        lower = [-transit_time(link, drift, -origin) for link in mirrored]
        return lower, [transit_time(link, drift, origin) for link, _ in links]

    def margin(drift: float) -> int:
        lower, upper = bounds(drift)
        return min(upper) - max(lower)

    # The margin falls on both sides of the true drift. Nine halvings find it to within 1 ppm.
    drift = 0.0
    for step in (MAX_DRIFT / 2**n for n in range(1, 10)):
        drift = max((drift, drift - step, drift + step), key=margin)
    lower, upper = bounds(drift)
    if max(lower) > min(upper):
        return None
    offset = (max(lower) + min(upper)) // 2
    return _Correction(offset, drift, origin, max(max(upper) - offset, offset - min(lower)))


def align(traces: dict[str, Trace], clock_errors: Mapping[str, int]) -> int | None:
    """Adjust the timestamps of traces from different hosts so that they use the same clock.

    A trace is left unchanged if its clock offset cannot be determined. Use ``Trace.shares_clock``
    afterwards to find out which traces are comparable.

    Args:
        traces: The trace of each node. The dictionary and the traces are modified in place.
        clock_errors: The nanoseconds by which each node's wall clock is known to be ahead.

    Returns:
        The largest remaining clock error in nanoseconds, or None if no trace was adjusted.
    """
    hosts: dict[str, list[str]] = {}
    for name, trace in traces.items():
        first = next((other for other in hosts if traces[other].shares_clock(trace)), name)
        hosts.setdefault(first, []).append(name)
    if len(hosts) < 2:
        return None
    traffic = {name: NetworkEvents.of(trace) for name, trace in traces.items()}

    def correction(host: Sequence[str], group: Sequence[str]) -> _Correction | None:
        ours, theirs = traces[host[0]], traces[group[0]]
        known_error = clock_errors.get(host[0], 0) - clock_errors.get(group[0], 0)
        # If the wall clocks are far off, the traces may still have been started together.
        for estimate in (theirs.booted - ours.booted + known_error, ours.start - theirs.start):
            pairs = ((traffic[node], traffic[peer]) for node, peer in product(host, group))
            if links := list(_two_way_links(pairs, estimate, len(traces))):
                return _fit(links, (ours.start + ours.end) // 2)
        return None

    groups, uncertainties = list[list[str]](), []
    for host in hosts.values():
        for group in groups:
            if found := correction(host, group):
                for name in host:
                    traces[name] = found.apply(traces[name], traces[group[0]].booted)
                    traffic[name] = NetworkEvents.of(traces[name])
                group.extend(host)
                uncertainties.append(found.uncertainty)
                break
        else:
            groups.append(host)
    return max(uncertainties, default=None)


def _two_way_links(
    pairs: Iterable[tuple[NetworkEvents, NetworkEvents]], offset: int, nodes: int
) -> Iterator[tuple[Link, Link]]:
    """Yield the links in and out of each node whose clock is about ``offset`` ahead of its peer."""
    for node, peer in pairs:
        inbound = find_link(peer, node, range(offset - SEARCH_NS, offset + SEARCH_NS), nodes)
        outbound = find_link(node, peer, range(-offset - SEARCH_NS, -offset + SEARCH_NS), nodes)
        if inbound and outbound:
            yield inbound, outbound
