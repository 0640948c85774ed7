"""Splits a send's time by stage, and finds the queues, in scrapes of /metrics alone.

Counters only grow, so two scrapes of one process give what happened between them: if the sum of the
commits' time went from 10 s to 70 s and their count from 2000 to 2500, a commit took 120 ms. One
scrape gives the same since the process started. Unlike the signals of a run, this needs no window,
and reads excerpts, too. So it never concludes anything from a series that is absent.
"""

from __future__ import annotations

import re
from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from itertools import islice
from typing import NamedTuple

from wktriage.bundle.bundle import Bundle
from wktriage.bundle.readers import prom
from wktriage.bundle.readers.prom import Point
from wktriage.core.model import Citation
from wktriage.diagnosis.signals import metrics
from wktriage.diagnosis.signals.catalogue import MetricSource, sources

SLOW_COMMIT_S = 0.015
"""From this mean on, commits are slow, as in the cause data_device. Healthy: up to 7 ms."""
LEAST_WAIT_S = 0.02
"""Least mean wait of a queue that is named. That for commits has 10 ms on a healthy, busy host."""
SERIES_CAP = 20_000
"""Most series that are read of a scrape. A node has about 2000 of these kinds."""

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
"""Each family with this prefix repeats one that begins with wukongim_channelv2_."""


class _Scrape(NamedTuple):
    file: str
    points: Mapping[str, Point]

    @property
    def started(self) -> float:
        return round(self.points[metrics.STARTED].value) if metrics.STARTED in self.points else 0

    @property
    def counters(self) -> dict[str, float]:
        # The names of some gauges end in _count, too.
        counting = (
            p for p in self.points.values() if p.name.endswith(("_seconds_count", "_total"))
        )
        return {point.series: point.value for point in counting}


class _Interval(NamedTuple):
    """The scrapes of one process; without ``first``, the interval begins at its start."""

    node: str
    first: _Scrape | None
    last: _Scrape

    def earlier(self, series: str) -> float:
        return self.first.points[series].value if self.first and series in self.first.points else 0


class Timer(NamedTuple):
    """How often something happened, and its mean seconds on all nodes and on each."""

    name: str
    observations: float
    mean: float
    by_node: Mapping[str, float]
    citation: Citation


class Queue(NamedTuple):
    """The items in a node's queue at the last scrape, and at the first if there is one."""

    name: str
    node: str
    before: float | None
    length: float
    citation: Citation


@dataclass(frozen=True)
class ScrapedTimes:
    """What scrapes show. Lists have the longest first.

    ``stages`` are those of a send that we know, ``waits`` are in the queues of worker pools, and
    ``timers`` are all histograms of seconds. ``since_start`` are the nodes without an earlier
    scrape of the same process.
    """

    nodes: Sequence[str]
    since_start: Sequence[str]
    stages: Mapping[str, Timer]
    timers: Sequence[Timer]
    waits: Sequence[Timer]
    queues: Sequence[Queue]
    failed_sends: float


def of_pasted(bundle: Bundle) -> ScrapedTimes:
    """Measure the loose scrapes of a bundle, which may be of any nodes and in any order."""
    return bundle.once("scraped times", lambda: _measure(bundle, bundle.scrapes))


def of_run(bundle: Bundle) -> ScrapedTimes:
    """Measure the scrapes at both ends of a run's window."""
    ends = (file for file in bundle.files if re.fullmatch(r"metrics/[^/]+\.prom", file))
    return _measure(bundle, ends)


def _measure(bundle: Bundle, files: Iterable[str]) -> ScrapedTimes:
    intervals = list(_intervals(_read(bundle, file) for file in files))
    known = {name: sources()[signal] for name, signal in _STAGE_SIGNALS.items()}
    known["create"] = _CREATION
    stages, waits, timers = (
        defaultdict[str, list[tuple[_Interval, Point]]](list) for _ in range(3)
    )
    queues, failed = [], 0.0
    for interval, point in ((each, p) for each in intervals for p in each.last.points.values()):
        if point.name.endswith("_seconds_sum"):
            family = point.name.removesuffix("_sum")
            (waits if family == _POOL_WAIT else timers)[_name(point)].append((interval, point))
            for name, source in known.items():
                if source.family == family and source.takes(point.labels):
                    stages[name].append((interval, point))
        elif _QUEUE_LENGTH.search(point.name) and point.value > 0:
            before = interval.earlier(point.series) if interval.first else None
            cited = bundle.cite(interval.last.file, series=point.series, value=point.value)
            queues.append(Queue(_name(point), interval.node, before, point.value, cited))
        elif point.name == metrics.SENDACKS and point.labels.get("class", "none") != "none":
            failed += point.value - interval.earlier(point.series)
    return ScrapedTimes(
        [each.node for each in intervals],
        [each.node for each in intervals if each.first is None],
        {timer.name: timer for timer in _timers(bundle, stages)},
        _timers(bundle, timers),
        [timer for timer in _timers(bundle, waits) if timer.mean >= LEAST_WAIT_S],
        sorted(queues, key=lambda queue: -queue.length),
        failed,
    )


def _read(bundle: Bundle, file: str) -> _Scrape:
    lines = (line.decode(errors="replace").strip() for _, line in bundle.grep(file, *_WANTED))
    parsed = (
        prom.parse_sample(line) for line in islice(lines, SERIES_CAP) if "_bucket" not in line
    )
    points = {point.series: point for point in parsed if point and 0 <= point.value < 1e30}
    originals = {s: p for s, p in points.items() if not s.startswith(_COPIES)} or points
    fits = bundle.budget.keep(file, prom.SERIES_BYTES * len(originals)) and bundle.sha256(file)
    return _Scrape(file, originals if fits else {})


def _intervals(scrapes: Iterable[_Scrape]) -> Iterator[_Interval]:
    """Pair the last scrape of each node with the first from which all counters have only grown."""
    by_node = defaultdict(list)
    for scrape in (each for each in scrapes if each.points):
        number = next(
            (p.labels["node_id"] for p in scrape.points.values() if "node_id" in p.labels), ""
        )
        by_node[f"wk-node{number[:18]}" if number.isdecimal() else "the node"].append(scrape)
    for node, own in sorted(by_node.items()):
        *earlier, last = sorted(own, key=lambda each: (each.started, sum(each.counters.values())))
        yield _Interval(node, next((each for each in earlier if _precedes(each, last)), None), last)


def _precedes(first: _Scrape, last: _Scrape) -> bool:
    before, after = first.counters, last.counters
    grown = all(after.get(series, -1) >= value for series, value in before.items())
    return grown and before != after and abs(first.started - last.started) <= 1


def _name(point: Point) -> str:
    """Return a series as one would search for it: its pool, or its family with the stage."""
    if "pool" in point.labels and "component" in point.labels and "task" not in point.labels:
        return f"{point.labels['component']}/{point.labels['pool']}"
    family = point.name.removesuffix("_sum")
    part = next(filter(None, map(point.labels.get, ("stage", "task", "pool", "service"))), "")
    return f"{family} ({part})" if part else family


def _timers(bundle: Bundle, sums: Mapping[str, list[tuple[_Interval, Point]]]) -> list[Timer]:
    """Divide the growth of each group of sums by that of their counts."""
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
            cited = bundle.cite(interval.last.file, series=largest.series, value=largest.value)
            by_node = {node: seconds[node] / counts[node] for node in counts}
            timers.append(
                Timer(name, observations, sum(seconds.values()) / observations, by_node, cited)
            )
    return sorted(timers, key=lambda timer: -timer.mean)
