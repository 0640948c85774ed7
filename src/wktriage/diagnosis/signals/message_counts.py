"""Reads the metrics that count messages at each step between sender and receiver."""

from __future__ import annotations

from collections.abc import Container, Mapping
from dataclasses import dataclass, field
from typing import NamedTuple

from wktriage.bundle.readers.jsonl import exact_sum
from wktriage.bundle.readers.prom import Point, Scrape
from wktriage.diagnosis.signals import metrics


class SeriesSum(NamedTuple):
    """Selects the Prometheus time series that are added up to get one count.

    Attributes:
        family: The name of the metric family.
        labels: The label values that a series must have.
        suffix: For a histogram, the part to read, such as "_sum" or "_count".
    """

    family: str
    labels: Mapping[str, str] = {}
    suffix: str = ""

    def points(self, scrape: Scrape) -> list[Point]:
        """Return the matching series in a scrape."""
        chosen = scrape.points(self.family, **self.labels)
        return [point for point in chosen if point.name.endswith(self.suffix)]


COUNTERS = {
    # Messages, on the sender's node.
    "submitted": SeriesSum(metrics.SUBMITTED),
    "answered": SeriesSum(metrics.SENDACKS),
    "acknowledged": SeriesSum(metrics.SENDACKS, {"reason": "success"}),
    # Counted on the channel's leader: messages, and channel members including the sender.
    "stored": SeriesSum(metrics.EFFECT_ITEMS, {"stage": "append", "result": "ok"}, "_sum"),
    "handed": SeriesSum(metrics.HANDED),
    "recipients": SeriesSum(metrics.RECIPIENTS),
    "pushed": SeriesSum(metrics.PUSHED),
    "pushed_ok": SeriesSum(metrics.PUSHED, {"result": "ok"}),
    # Deliveries and connections, on the receiver's node.
    "bound": SeriesSum(metrics.BOUND, {"phase": "bind"}),
    "written": SeriesSum(metrics.DELIVERED),
    "received": SeriesSum(metrics.SEND, {"frame_type": "RECVACK"}, "_count"),
    "opened": SeriesSum(metrics.OPENED, {"event": "open"}),
    # A node looks for expired routes once a second. That is the only clock in a scrape.
    "seconds": SeriesSum(metrics.EXPIRY_PASSES),
}
GAUGES = {
    "awaiting_handover": SeriesSum(metrics.WRITER_ITEMS, {"kind": "post_commit_backlog"}),
    "queued": SeriesSum(metrics.DELIVERY_QUEUE),
    "delivering": SeriesSum(metrics.DELIVERY_WORKERS_BUSY),
    "pending": SeriesSum(metrics.UNACKNOWLEDGED),
    "connections": SeriesSum(metrics.ACTIVE),
    "routes": SeriesSum(metrics.ROUTES),
    "started": SeriesSum(metrics.STARTED),
}
SERIES = COUNTERS | GAUGES
FAMILIES = tuple(series.family for series in SERIES.values())


@dataclass(frozen=True)
class NodeCounts:
    """The message counters and gauges of one node at one point in time.

    Attributes:
        time: The time of the scrape, in epoch seconds.
        values: Maps the names in :data:`SERIES` to their values. Unknown values are omitted. The
            extra key "refused" counts the sends that were rejected because the gateway's queue was
            full.
        node_id: The node's id, or "" if it is unknown.
        pushed: Maps the id of each target node to the number of successful deliveries pushed to it.
        scrape: The scrape that the values were read from.
    """

    time: float
    values: Mapping[str, float]
    node_id: str = ""
    pushed: Mapping[str, float] = field(default_factory=dict)
    scrape: Scrape | None = None


Cut = Mapping[str, NodeCounts]
"""The counts of all nodes at about the same time, by their names."""


def read_counts(time: float, scrape: Scrape, missing: Container[str] = ()) -> NodeCounts:
    """Extract the message counters and gauges from a node's scrape.

    ``missing`` lists the metric families that the node does not export. Their values are omitted,
    so that they are not mistaken for zero.
    """
    values = {
        name: exact_sum(point.value for point in series.points(scrape))
        for name, series in SERIES.items()
        if scrape.known(series.family) and series.family not in missing
    }
    pushes = SERIES["pushed_ok"].points(scrape)
    pushed = {point.labels.get("target_node", ""): point.value for point in pushes}
    node_id = next((point.labels.get("node_id", "") for point in pushes), "")
    admissions = scrape.points(metrics.ADMISSIONS)
    values["refused"] = exact_sum(p.value for p in admissions if metrics.is_refused_send(p.labels))
    # A float counts exactly up to 2**53. Negative or larger values indicate a damaged scrape.
    sound = {name: value for name, value in values.items() if 0 <= value < 2**53}
    return NodeCounts(time, sound, node_id, pushed, scrape)


def restarted(earlier: NodeCounts, later: NodeCounts) -> bool:
    """Return whether a node's process was started again between two of its scrapes."""
    then, now = earlier.values.get("started"), later.values.get("started")
    return bool(then and now and now > then + 1)


def total(cut: Cut, name: str) -> float | None:
    """Return the sum of a counter or gauge over all nodes, or None if any node lacks the value."""
    values = [counts.values[name] for counts in cut.values() if name in counts.values]
    return exact_sum(values) if len(values) == len(cut) else None


def time_of(cut: Cut) -> float:
    """Return the mean time at which the nodes were scraped, in epoch seconds."""
    return exact_sum(counts.time for counts in cut.values()) / len(cut)
