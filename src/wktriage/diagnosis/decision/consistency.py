"""Detects server counters whose values cannot be trusted.

A counter that is frozen or was reset can make a broken cluster look healthy. This module checks
three rules:

- A counter must never decrease while its process is running.
- Counters of the same messages must increase together. For example, a node that timed 300 sends
  must also have counted acknowledgements. The counter used for comparison is called the *witness*.
- The servers must have acknowledged about as many messages as the clients report.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from itertools import pairwise, permutations

from wktriage.bundle.readers.prom import Scrape
from wktriage.core.model import SignalSet
from wktriage.diagnosis.signals import metrics
from wktriage.diagnosis.signals.message_counts import (
    COUNTERS,
    Cut,
    NodeCounts,
    SeriesSum,
    restarted,
    time_of,
)
from wktriage.diagnosis.signals.metrics import Metrics

MIN_INTERVAL_SECONDS = 5.0
"""Scrapes that were requested closer together may have been answered in the opposite order."""

MIN_WITNESSED = 30
"""A witness must grow by this many events. Fewer may all be in flight during a scrape."""

MIN_CONFIRMED_SHARE = 0.8
"""The servers must confirm this share of the clients' sends. The two count over periods that differ
by a few seconds; in the healthy recordings, the share is at least 0.99."""

_COUNTERS = {
    **COUNTERS,
    "timed": SeriesSum(metrics.SEND, {"frame_type": "SEND"}, "_count"),
    "dispatched": SeriesSum(metrics.DISPATCH_WAIT, suffix="_count"),
    "processed": SeriesSum(metrics.DELIVERY, suffix="_count"),
}
_WITNESSES_ON_NODE = (
    *permutations(("answered", "timed")),
    ("answered", "submitted"),
    ("answered", "dispatched"),
    *permutations(("handed", "recipients")),
    ("handed", "processed"),
    ("processed", "handed"),
    ("written", "bound"),
    ("received", "written"),
)
"""Pairs of a witness and the counter of the same node that must move with it."""


@dataclass(frozen=True)
class Interval:
    """The period between two metric scrapes of the whole cluster.

    ``resampled`` is true if the data source can return the same scrape twice. For example,
    Prometheus repeats old values until new values arrive.
    """

    scrapes: Metrics
    first: Cut
    last: Cut
    resampled: bool = False

    @property
    def seconds(self) -> float:
        """The length of the period."""
        return time_of(self.last) - time_of(self.first)

    def changes(self, node: str, name: str) -> list[float] | None:
        """Return how much a counter changed on a node, with one value per label combination.

        Returns None if the counter could not be read or the node restarted.
        """
        counter, first, last = _COUNTERS[name], self.first[node], self.last[node]
        # Only the first and last scrapes of the window are parsed in full.
        in_full = (
            self.scrapes.before(node) is first.scrape and self.scrapes.after(node) is last.scrape
        )
        was_read = in_full or counter.family in metrics.SERIES_FAMILIES
        if not was_read or counter.family in self.scrapes.missing(node) or restarted(first, last):
            return None
        if not all(each.known(counter.family) for each in (first.scrape, last.scrape) if each):
            return None
        before, after = (_values(counter, each.scrape) for each in (first, last))
        return [after.get(series, 0.0) - before.get(series, 0.0) for series in before | after]

    def growth(self, name: str, *nodes: str) -> float | None:
        """Return the total increase of a counter on the given nodes (by default, all nodes).

        Returns None if the increase is unknown for any of the nodes.
        """
        by_node = [self.changes(node, name) for node in nodes or self.last]
        return None if None in by_node else sum(sum(changes or ()) for changes in by_node)

    def is_ordered(self, node: str) -> bool:
        """Return whether a node's two scrapes are far enough apart to be compared.

        If two scrapes are requested almost at once, the node may answer them in reverse order.
        """
        if self.resampled and _is_repeated(self.first[node], self.last[node]):
            return False
        requested = self.last[node].time - self.first[node].time
        return requested >= MIN_INTERVAL_SECONDS or (self.growth("seconds", node) or 0) > 1

    def decreased(self, node: str) -> Iterator[str]:
        """Yield the names of the counter metrics that decreased or disappeared on a node."""
        for name, counter in _COUNTERS.items():
            if min(self.changes(node, name) or [0]) < 0:
                yield counter.family

    def frozen(self, node: str) -> Iterator[str]:
        """Yield the node's metric families that should have increased but did not."""
        for witness, name in _WITNESSES_ON_NODE:
            if (self.growth(witness, node) or 0) >= MIN_WITNESSED and self.growth(name, node) == 0:
                yield _COUNTERS[name].family
        # Even an idle node counts the seconds. An overloaded one may not, but it counts messages.
        if self.changes(node, "seconds") and not any(self.growth(n, node) for n in _COUNTERS):
            yield metrics.EXPIRY_PASSES
        first, last = self.first[node], self.last[node]
        pushed_to_itself = last.pushed.get(last.node_id, 0) - first.pushed.get(last.node_id, 0)
        if pushed_to_itself >= MIN_WITNESSED and self.growth("bound", node) == 0:
            yield metrics.BOUND


def _values(counter: SeriesSum, scrape: Scrape | None) -> dict[str, float]:
    return {point.series: point.value for point in counter.points(scrape)} if scrape else {}


def intervals(scrapes: Metrics, cuts: Sequence[Cut], *, resampled: bool) -> list[Interval]:
    """Return the periods over which the server counters should be checked.

    ``cuts`` must contain at least two scrapes of the whole cluster. The first returned period spans
    all scrapes. The remaining periods cover shorter parts of the same time range.
    """
    # At a low rate, only the whole rest of the window has enough events to show a freeze.
    rests = ((cut, cuts[-1]) for cut in cuts[1:-2])
    parts = [Interval(scrapes, first, last, resampled) for first, last in (*pairwise(cuts), *rests)]
    return [Interval(scrapes, cuts[0], cuts[-1]), *parts]


def _is_repeated(first: NodeCounts, last: NodeCounts) -> bool:
    """Return whether two readings are the same scrape: not even the node's CPU time has grown."""
    before, after = (_values(SeriesSum(metrics.CPU), each.scrape) for each in (first, last))
    return before == after and (bool(before) or first.values == last.values)


def unconfirmed_sends(
    periods: Sequence[Interval], signal_set: SignalSet
) -> tuple[float, float] | None:
    """Find a period in which the servers counted far fewer sends than the clients did.

    ``periods`` must be the result of :func:`intervals`.

    Returns:
        The pair (server count, client count), or None if the counts agree or are unavailable.
    """
    whole, *parts = periods
    sent, acknowledged = signal_set.number("messages_sent"), whole.growth("acknowledged")
    if not sent or acknowledged is None:
        return None
    # On a busy host the first scrape may be seconds late, which the nodes' own clocks show.
    covered = min(whole.growth("seconds", node) or whole.seconds for node in whole.last)
    expected = sent * covered / whole.seconds if 0 < covered < whole.seconds else sent
    if acknowledged < MIN_CONFIRMED_SHARE * expected - MIN_WITNESSED:
        return acknowledged, sent
    steady = (signal_set.number("worst_achieved_rate_ratio") or 0.0) >= MIN_CONFIRMED_SHARE
    # The clients' rate says nothing about a period in which they did not report.
    observed = (signal_set.number("status_longest_gap") or 0.0) < MIN_INTERVAL_SECONDS
    for part in parts if steady and observed else ():
        expected = (signal_set.number("sent_rate") or 0.0) * part.seconds
        comparable = expected >= MIN_WITNESSED and all(map(part.is_ordered, part.last))
        if comparable and part.seconds >= MIN_INTERVAL_SECONDS and part.growth("acknowledged") == 0:
            return 0.0, expected
    return None
