"""Computes stage latencies and queue lengths from scrapes of /metrics alone.

The difference between two scrapes of a process shows what happened between them. For example, if
the total commit time rose from 10 s to 70 s and the count from 2000 to 2500, a commit took 120 ms
on average. A single scrape gives the average since the process started.

This module needs no measurement window and also accepts excerpts, so it never draws a conclusion
from a missing series.
"""

from __future__ import annotations

import re
from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from functools import cached_property
from itertools import islice
from typing import NamedTuple

from wktriage.bundle.bundle import Bundle
from wktriage.bundle.readers import prom
from wktriage.bundle.readers.prom import Point
from wktriage.core.model import Citation
from wktriage.diagnosis.signals import metrics
from wktriage.diagnosis.signals.catalogue import MetricSource, sources

SLOW_COMMIT_S = 0.015
"""The mean latency, in seconds, at which commits are slow. The cause data_device uses the same
threshold. Healthy commits take up to 7 ms."""
LEAST_WAIT_S = 0.02
"""The minimum mean wait, in seconds, at which a queue is reported. On a healthy but busy host, the
wait in the commit queue is 10 ms."""
SERIES_CAP = 20_000
"""The maximum number of series read from a file. A node has about 2000 relevant series."""
MOST_UNNAMED_NODES = 9
"""The maximum number of processes distinguished without a node_id. Each needs a pass over all
scrapes."""

_STAGE_SIGNALS = {
    "send": "send_server_latency_mean",
    "gateway": "dispatch_wait_mean",
    "append": "append_mean",
    "append_pool": "append_pool_wait_mean",
    "followers": "peer_exchange_mean",
    "commit": "storage_commit_mean",
    "delivery": "delivery_batch_mean",
    "push": "push_rpc_latency_mean",
}
_CREATION = MetricSource("mean", metrics.APPEND_STAGE, {"stage": metrics.CREATION})
_POOL_WAIT = "wukongim_runtime_pool_wait_duration_seconds"
_QUEUE_LENGTH = re.compile(r"_(?:depth|backlog|queue_length|queue_size)$")
_WANTED = (b"_sum", b"_count", b"_total", b"_depth", b"_backlog", b"_queue_", b"process_start")
_COPIES = "wukongim_channel_"
"""Each family with this prefix duplicates a family that begins with wukongim_channelv2_."""


@dataclass(frozen=True, eq=False)
class _Scrape:
    """One node's series at one time.

    ``name`` is the file name, with a line number if the file contains several scrapes.
    """

    file: str
    name: str
    node: str
    points: Mapping[str, Point]
    lines: Mapping[str, int]

    @property
    def started(self) -> float:
        return round(self.points[metrics.STARTED].value) if metrics.STARTED in self.points else 0

    @cached_property
    def counters(self) -> dict[str, float]:
        # Match _seconds_count, because the names of some gauges also end in _count.
        endings = ("_seconds_count", "_seconds_sum", "_total")
        return {p.series: p.value for p in self.points.values() if p.name.endswith(endings)}

    @cached_property
    def _names(self) -> set[str]:
        return {point.name for point in self.points.values()}

    @cached_property
    def _whole_until(self) -> str:
        # A scrape is sorted by name and begins with Go's own metrics, which an excerpt lacks.
        return max(self._names) if any(name.startswith("go_") for name in self._names) else ""

    def covers(self, point: Point) -> bool:
        """Return whether this scrape, which may be an excerpt, has the section for a metric."""
        return point.name in self._names or point.name < self._whole_until

    def cite(self, bundle: Bundle, point: Point) -> Citation:
        line = self.lines[point.series]
        return bundle.cite(self.file, line=line, series=point.series, value=point.value)


class _Interval(NamedTuple):
    """The scrapes of one process; without ``first``, the interval begins at its start."""

    node: str
    first: _Scrape | None
    last: _Scrape

    @property
    def is_partial(self) -> bool:
        """Whether the first or last scrape is an excerpt that omits metrics found in the other."""
        return self.first is not None and not all(
            other.covers(point)
            for one, other in ((self.first, self.last), (self.last, self.first))
            for point in one.points.values()
            if point.name.startswith("wukongim_")
        )

    def earlier(self, series: str) -> float:
        return self.first.points[series].value if self.first and series in self.first.points else 0


class Timer(NamedTuple):
    """The number of times that an operation ran, and its mean duration in seconds.

    ``mean`` covers all nodes, and ``by_node`` contains the mean for each node.
    """

    name: str
    observations: float
    mean: float
    by_node: Mapping[str, float]
    citation: Citation


class Queue(NamedTuple):
    """The length of a queue on one node.

    ``length`` comes from the last metrics scrape. ``before`` comes from the first scrape, and is
    None if no earlier value is available.
    """

    name: str
    node: str
    before: float | None
    length: float
    citation: Citation


@dataclass(frozen=True)
class ScrapedTimes:
    """The latencies and queue lengths that were calculated from scrapes of ``/metrics``.

    Latencies and queues are sorted in descending order.

    Attributes:
        since_start: The nodes with only one usable scrape. Their values cover their entire uptime.
        stages: The latency of each known stage of message processing.
        timers: The means of all duration histograms, except for waits in worker pools.
        waits: The time that tasks wait in the queue of each worker pool.
        scrapes: The number of scrapes that were read.
        partial: The nodes whose first and last scrapes contain different sets of metrics.
        unused: The names of the scrapes that were not used.
    """

    nodes: Sequence[str]
    since_start: Sequence[str]
    stages: Mapping[str, Timer]
    timers: Sequence[Timer]
    waits: Sequence[Timer]
    queues: Sequence[Queue]
    failed_sends: float
    scrapes: int
    partial: Sequence[str]
    unused: Sequence[str]


def from_standalone_files(bundle: Bundle) -> ScrapedTimes:
    """Calculate latencies and queue lengths from ``/metrics`` files that the user supplied.

    The files can come from different nodes and can be in any order.
    """
    return bundle.once("scraped times", lambda: _measure(bundle, bundle.scrapes))


def of_run(bundle: Bundle) -> ScrapedTimes:
    """Calculate latencies and queue lengths from a run's first and last metrics scrapes."""
    ends = (file for file in bundle.files if re.fullmatch(r"metrics/[^/]+\.prom", file))
    return _measure(bundle, ends)


def _measure(bundle: Bundle, files: Iterable[str]) -> ScrapedTimes:
    scrapes = [scrape for file in files for scrape in _read(bundle, file)]
    intervals = list(_intervals(scrapes))
    used = {scrape for each in intervals for scrape in (each.first, each.last)}
    known = {name: sources()[signal] for name, signal in _STAGE_SIGNALS.items()}
    known["create"] = _CREATION
    stages, waits, timers = (
        defaultdict[str, list[tuple[_Interval, Point]]](list) for _ in range(3)
    )
    queues, failed = [], 0.0
    for interval, point in ((each, p) for each in intervals for p in each.last.points.values()):
        comparable = interval.first is None or interval.first.covers(point)
        if comparable and point.name.endswith("_seconds_sum"):
            family = point.name.removesuffix("_sum")
            (waits if family == _POOL_WAIT else timers)[_name(point)].append((interval, point))
            for name, source in known.items():
                if source.family == family and source.takes(point.labels):
                    stages[name].append((interval, point))
        elif _QUEUE_LENGTH.search(point.name) and point.value > 0:
            before = interval.earlier(point.series) if interval.first and comparable else None
            cited = interval.last.cite(bundle, point)
            queues.append(Queue(_name(point), interval.node, before, point.value, cited))
        elif point.name == metrics.SENDACKS and point.labels.get("class", "none") != "none":
            failed += point.value - interval.earlier(point.series) if comparable else 0
    return ScrapedTimes(
        [each.node for each in intervals],
        [each.node for each in intervals if each.first is None],
        {timer.name: timer for timer in _timers(bundle, stages)},
        _timers(bundle, timers),
        [timer for timer in _timers(bundle, waits) if timer.mean >= LEAST_WAIT_S],
        sorted(queues, key=lambda queue: -queue.length),
        failed,
        len(scrapes),
        [each.node for each in intervals if each.is_partial],
        [scrape.name for scrape in scrapes if scrape not in used],
    )


def _read(bundle: Bundle, file: str) -> Iterator[_Scrape]:
    """Yield a scrape for each node and moment in a file, without the buckets of histograms.

    An unreadable file, or the rest beyond ``SERIES_CAP``, yields an empty scrape, so that it is
    reported as unused.
    """
    name, lines = file.rpartition("/")[2], bundle.grep(file, *_WANTED)
    parsed = (
        (number, prom.parse_sample(line.decode(errors="replace").strip()))
        for number, line in islice(lines, SERIES_CAP)
        if b"_bucket" not in line
    )
    points = {number: point for number, point in parsed if point and 0 <= point.value < 1e30}
    points = {n: p for n, p in points.items() if not p.name.startswith(_COPIES)} or points
    fits = bundle.budget.keep(file, prom.SERIES_BYTES * len(points)) and bundle.sha256(file)
    if not (points and fits):
        yield _Scrape(file, name, "", {}, {})
        return
    parts = [part for moment in _split_scrapes(points) for part in _by_node(moment).items()]
    for node, own in parts:
        yield _Scrape(
            file,
            f"{name}:{min(own)}" if len(parts) > 1 else name,
            node,
            {point.series: point for point in own.values()},
            {point.series: number for number, point in own.items()},
        )
    for number, _ in islice(lines, 1):
        yield _Scrape(file, f"{name}:{number}", "", {}, {})


def _split_scrapes(points: Mapping[int, Point]) -> Iterator[dict[int, Point]]:
    """Split a file's points into scrapes. A new scrape begins where a series repeats."""
    moment, seen = dict[int, Point](), set[str]()
    for number, point in points.items():
        if point.series in seen:
            yield moment
            moment, seen = {}, set()
        moment[number] = point
        seen.add(point.series)
    yield moment


def _by_node(points: Mapping[int, Point]) -> dict[str, dict[int, Point]]:
    """Split points by node_id. Unlabelled points belong to the preceding or the first node."""
    ids = {number: point.labels.get("node_id", "") for number, point in points.items()}
    named = {number: f"wk-node{id_[:18]}" for number, id_ in ids.items() if id_.isdecimal()}
    node, parts = next(iter(named.values()), ""), defaultdict[str, dict[int, Point]](dict)
    for number, point in points.items():
        node = named.get(number, node)
        parts[node][number] = point
    return parts


def _intervals(scrapes: Iterable[_Scrape]) -> Iterator[_Interval]:
    """Yield the interval of each node's latest process.

    Scrapes without a node_id are treated as separate nodes if they cannot come from the same
    process. Such nodes are named after their files.
    """
    by_node = defaultdict(list)
    for scrape in (each for each in scrapes if each.points):
        by_node[scrape.node].append(scrape)
    for node, own in sorted(by_node.items()):
        processes = list(islice(_processes(own), 1 if node else MOST_UNNAMED_NODES))
        for first, last in processes:
            unnamed = f"the node of {last.name}" if processes[1:] else "the node"
            yield _Interval(node or unnamed, first, last)


def _processes(scrapes: Iterable[_Scrape]) -> Iterator[tuple[_Scrape | None, _Scrape]]:
    """Yield (first, last) scrapes per process, newest first. With one scrape, first is None."""
    left = sorted(scrapes, key=lambda each: (each.started, sum(each.counters.values())))
    while left:
        first = last = left.pop()
        others = []
        # An excerpt has a small sum even if it is the latest, so only shared series tell the order.
        for scrape in left:
            if _precedes(scrape, first):
                first = scrape
            elif _precedes(last, scrape):
                last = scrape
            elif not _precedes(scrape, last) and scrape.points != last.points:
                others.append(scrape)
        left = others
        yield (None if first is last else first), last


def _precedes(first: _Scrape, last: _Scrape) -> bool:
    """Return whether some shared counter or sum grew, none fell, and no restart is known."""
    before, after = first.counters, last.counters
    growth = [after[series] - before[series] for series in before.keys() & after.keys()]
    restarted = first.started and last.started and abs(first.started - last.started) > 1
    return any(growth) and min(growth) >= 0 and not restarted


def _name(point: Point) -> str:
    """Return a searchable name for a series: its pool, or its family and stage."""
    if "pool" in point.labels and "component" in point.labels and "task" not in point.labels:
        return f"{point.labels['component']}/{point.labels['pool']}"
    family = point.name.removesuffix("_sum")
    part = next(filter(None, map(point.labels.get, ("stage", "task", "pool", "service"))), "")
    return f"{family} ({part})" if part else family


def _timers(bundle: Bundle, sums: Mapping[str, list[tuple[_Interval, Point]]]) -> list[Timer]:
    """Return the mean duration for each group of histograms, the longest first.

    The mean is the increase of the sums divided by the increase of the counts. Groups without
    observations are omitted.
    """
    timers = []
    for name, group in sums.items():
        seconds, counts = defaultdict[str, float](float), defaultdict[str, float](float)
        for interval, total in group:
            series = total.series.replace("_seconds_sum", "_seconds_count", 1)
            count = interval.last.points.get(series)
            if count and count.value - interval.earlier(series) >= 1:
                counts[interval.node] += count.value - interval.earlier(series)
                seconds[interval.node] += max(0.0, total.value - interval.earlier(total.series))
        if observations := sum(counts.values()):
            interval, largest = max(group, key=lambda each: each[1].value)
            cited = interval.last.cite(bundle, largest)
            by_node = {node: seconds[node] / counts[node] for node in counts}
            timers.append(
                Timer(name, observations, sum(seconds.values()) / observations, by_node, cited)
            )
    return sorted(timers, key=lambda timer: -timer.mean)
