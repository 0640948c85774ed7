"""Prepares the data for the time-series plots in the HTML report.

All plots share one time axis, which marks events such as the start of the problem.
"""

from __future__ import annotations

import itertools
import math
from collections import defaultdict
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from wktriage.bundle.bundle import Bundle
from wktriage.bundle.readers import health, host_cpu, prom, status, usage
from wktriage.bundle.readers.jsonl import exact_sum, number
from wktriage.core.times import parse_time
from wktriage.diagnosis.document import Verdict
from wktriage.diagnosis.signals.metrics import ACTIVE, COLLECTIONS, GOROUTINES, HEAP, SEND, Metrics
from wktriage.diagnosis.text import clean, show

PLOTS = {
    "traffic": ("Messages sent", "msg/s", "The simulator updates its counters every 10 s."),
    "errors": ("Messages failed", "msg/s", ""),
    "connections": ("Client connections", "", "The simulator does not notice lost connections."),
    "latency": ("Send latency of each node", "ms, p99", ""),
    "cpu": ("CPU", "cores", ""),
    "health": ("Health-check latency of each node", "ms", ""),
    "heap": ("Heap in use", "MB", "Includes garbage that is not yet collected."),
    "collections": ("Garbage collections", "per minute", ""),
    "goroutines": ("Goroutines", "", ""),
}
"""The title, unit and note of each plot, in the order of the report."""

RATES = ("traffic", "errors", "collections")
"""The plots in which a value describes the time since the previous point, and not one moment."""

LEAD_S, TAIL_S = 10, 5
"""Seconds shown before and after the window."""

POINTS = 600
"""Maximum points per line, about one for each pixel column."""

ROWS = 12
"""Maximum time steps in the table below a plot."""

HUES = 4
"""Number of colours for nodes; if there are more nodes, they share them."""

BANDS = (
    ("latency", "send_server_latency_p99", 1000.0),
    ("latency", "sendack_p99", 1000.0),  # former name, in older bundles
    ("health", "node_healthz_p99_ms", 1.0),
    ("cpu", "node_cpu_max_cores", 1.0),
)
"""Plots that show a baseline value: its name in the baseline, and the factor between the units."""

FIRST = {"send_errors": "a failed send was counted", "recv_errors": "a failed receive was counted"}
"""Labels for the start of a symptom, by its signal."""

Line = Sequence[tuple[float, float | None]]
"""Points of (epoch s, value). The line has a gap where a value is None (no answer)."""


@dataclass(frozen=True)
class Axis:
    """The time axis that all plots in a report share.

    All fields are Unix timestamps. ``zero`` is the time that the axis labels as 0 s, which is
    normally the start of the measurement window.
    """

    start: float
    end: float
    zero: float

    @classmethod
    def from_bundle(cls, bundle: Bundle) -> Axis:
        """Create an axis that covers the measurement window plus a few seconds on each side.

        If the run has no measurement window, the axis covers the whole run.
        """
        if bundle.window:
            return cls(bundle.window[0] - LEAD_S, bundle.window[1] + TAIL_S, bundle.window[0])
        times = [sample.time for sample in status.samples(bundle)] or [0.0]
        return cls(times[0], max(times[-1], times[0] + 1), times[0])

    def seconds(self, moment: float) -> float:
        """Convert a Unix timestamp to seconds since the start of the measurement window."""
        return round(moment - self.zero, 2)

    def percent(self, moment: float) -> float:
        """Convert a Unix timestamp to a position on the axis, from 0 (left) to 100 (right)."""
        return round(100 * (moment - self.start) / (self.end - self.start), 2)


def read(bundle: Bundle, axis: Axis, offered: float | None) -> list[dict[str, Any]]:
    """Return one dictionary per plot, in the format that the report's JavaScript expects.

    ``offered`` is the target send rate in messages per second. If the bundle has no data for a
    plot, that plot's ``lines`` list is empty.
    """
    healthy, lines = bands(bundle), defaultdict(list)
    for key, name, line in _lines(bundle, offered):
        if drawn := _drawn(name, line, axis, bundle.nodes):
            lines[key].append(drawn)
    return [
        {
            "key": key,
            "title": title,
            "unit": unit,
            "note": note,
            "holds": "since" if key in RATES else "at",
            "band": healthy.get(key),
            "lines": lines[key],
        }
        for key, (title, unit, note) in PLOTS.items()
    ]


def _lines(bundle: Bundle, offered: float | None) -> Iterator[tuple[str, str, Line]]:
    """Yield the plot, the name and the points of every line."""
    metrics = Metrics.from_bundle(bundle)
    for node in bundle.nodes:
        yield "connections", node, _levels(metrics, node, ACTIVE)
        yield "latency", node, _latency(metrics, node)
        yield "heap", node, _levels(metrics, node, HEAP, 1e-6)
        yield "collections", node, _rate(_collections(metrics, node), per_seconds=60)
        yield "goroutines", node, _levels(metrics, node, GOROUTINES)
    samples = status.samples(bundle)
    published = _published(samples)
    yield "traffic", "sent", _rate([(s.time, s.sent) for s in published])
    planned = [(s.time, offered if s.state == "running" else None) for s in samples]
    yield "traffic", "offered", planned
    yield "errors", "failed sends", _rate([(s.time, s.send_errors) for s in published])
    yield "errors", "failed receives", _rate([(s.time, s.recv_errors) for s in published])
    users = [(s.time, s.active_users) for s in samples]
    yield "connections", "users, counted by the simulator", users
    for name, used in sorted(usage.read(bundle, bundle.nodes).items()):
        yield "cpu", name, [(s.time, s.cpu_cores) for s in used.samples]
    hosts = host_cpu.read(bundle, None)
    for host in hosts:
        yield "cpu", "whole host" if len(hosts) == 1 else f"host {host.name}", _busy_cores(host)
    for node, probes in sorted(health.read(bundle).items()):
        checks = (probe for probe in probes if probe.kind == "healthz")
        yield "health", node, [(p.time, p.took * 1000 if p.ok and p.took else None) for p in checks]


def _published(samples: Sequence[status.Sample]) -> list[status.Sample]:
    """Return the samples in which the simulator's counters changed; it updates them every 10 s.

    Zeros before the first update are left out, since they would look like a slow start.
    """
    published: list[status.Sample] = []
    for sample in samples:
        counts = (sample.run_id, sample.total)
        last = (published[-1].run_id, published[-1].total) if published else None
        if sample.state is not None and sample.total and counts != last:
            published.append(sample)
    return published


def _rate(counts: Sequence[tuple[float, float]], per_seconds: int = 1) -> Line:
    """Return the rate of a counter from its (time, value) points; None where it was reset."""
    return [(moment, None) for moment, _ in counts[:1]] + [
        (end, per_seconds * (after - before) / (end - start) if after >= before else None)
        for (start, before), (end, after) in itertools.pairwise(counts)
        if end > start
    ]


def _scrapes(metrics: Metrics, node: str) -> list[tuple[float, prom.Scrape]]:
    """Return a node's scrapes in the window and at both its ends, with their times."""
    ends = metrics.before(node), metrics.after(node)
    timed = [*metrics.series(node), *zip(metrics.bundle.window or (), ends, strict=False)]
    return sorted(((moment, s) for moment, s in timed if s), key=lambda entry: entry[0])


def _levels(metrics: Metrics, node: str, family: str, factor: float = 1.0) -> Line:
    """Return a gauge's total in each scrape, multiplied by ``factor``."""
    return [
        (moment, factor * sum(point.value for point in points))
        for moment, scrape in _scrapes(metrics, node)
        if (points := scrape.points(family))
    ]


def _collections(metrics: Metrics, node: str) -> list[tuple[float, float]]:
    """Return the time of each scrape, and the number of garbage collections until then."""
    counts: list[tuple[float, float]] = []
    for moment, scrape in _scrapes(metrics, node):
        # The scrape at an end of the window may be too close to its neighbour for a rate.
        if not counts or moment - counts[-1][0] >= 2:
            points = scrape.points(COLLECTIONS)
            counts += [(moment, p.value) for p in points if p.name.endswith("_count")][:1]
    return counts


def _latency(metrics: Metrics, node: str) -> Line:
    """Return the p99 latency (ms) between scrapes; None where there were too few sends."""
    line = []
    for (_, before), (moment, after) in itertools.pairwise(metrics.series(node)):
        handled = prom.histogram(before, after, SEND, {"frame_type": "SEND"})
        p99 = handled.quantile(0.99) if handled else None
        line.append((moment, None if p99 is None else p99 * 1000))
    return line


def _busy_cores(host: host_cpu.HostSamples) -> Line:
    """Return the busy cores of a host between its samples."""
    return [
        (after.time or 0.0, host_cpu.HostSamples(host.name, [before, after]).busy_cores())
        for before, after in itertools.pairwise(host.rows)
    ]


def bands(bundle: Bundle) -> dict[str, float]:
    """Return the baseline value of each plot, as ``{plot key: value}``.

    The value is the maximum over all nodes in the healthy baseline run. Plots that have no baseline
    value are omitted.
    """
    figures = (bundle.read_json("references/baseline.json") or {}).get("figures")
    highest: dict[str, float] = {}
    for plot, name, factor in BANDS:
        figure = figures.get(name) if isinstance(figures, dict) else None
        nodes = figure.get("nodes") if isinstance(figure, dict) else None
        values = [number(v) or 0.0 for v in nodes.values()] if isinstance(nodes, dict) else []
        if max(values, default=0.0) > 0:
            highest[plot] = max(values) * factor
    return highest


def _drawn(name: str, line: Line, axis: Axis, nodes: Sequence[str]) -> dict[str, Any] | None:
    """Return the data of a line for the page's script; None if it has no values."""
    inside = thin([point for point in line if axis.start <= point[0] <= axis.end])
    points = {axis.seconds(moment): _rounded(value) for moment, value in inside}
    if all(value is None for value in points.values()):
        return None
    x, y = list(points), list(points.values())
    return {"name": clean(name, 60), "hue": _hue(name, nodes), "x": x, "y": y}


def thin(points: Line) -> Line:
    """Downsample a plotted line to at most ``POINTS`` points.

    Consecutive points are grouped into buckets. The highest point in each bucket is kept, so peaks
    stay visible. If a bucket has missing values (None), one of those points is also kept, so gaps
    stay visible.
    """
    if len(points) <= POINTS:
        return points
    size = -(-2 * len(points) // POINTS)
    kept: list[tuple[float, float | None]] = []
    for begin in range(0, len(points), size):
        bucket = points[begin : begin + size]
        peak = max(bucket, key=lambda point: -math.inf if point[1] is None else point[1])
        gap = min(bucket, key=lambda point: point[1] is not None)
        kept += sorted(dict.fromkeys((peak, gap)), key=lambda point: point[0])
    return kept


def _hue(name: str, nodes: Sequence[str]) -> int:
    """Return the colour index of a plotted line.

    A node has the same colour in every plot. Reference lines are grey (index 0).
    """
    if name in nodes:
        return 1 + nodes.index(name) % HUES
    return {"sent": 1, "failed sends": 1, "failed receives": 2, usage.SIM: HUES + 1}.get(name, 0)


def _rounded(value: float | None) -> float | None:
    return None if value is None or not math.isfinite(value) else float(f"{value:.4g}")


def table(plot: Mapping[str, Any], begin: float, end: float) -> list[tuple[str, list[str]]]:
    """Summarize a plot as a table with one column for each plotted line.

    The first three rows contain the minimum, mean and maximum. Each remaining row contains the mean
    over one time interval, such as "0 to 5 s".

    ``begin`` and ``end`` are the limits of the plot's time axis, in seconds.
    """
    step = math.ceil((end - begin) / ROWS)
    spans: list[tuple[str, float, float, Callable[[Sequence[float]], float]]] = [
        ("lowest", begin, end + 1, min),
        ("mean", begin, end + 1, _mean),
        ("highest", begin, end + 1, max),
    ]
    for first in range(math.floor(begin / step) * step, math.ceil(end), step):
        spans.append((f"{first} to {first + step} s", first, first + step, _mean))
    lines = [list(zip(line["x"], line["y"], strict=True)) for line in plot["lines"]]
    rows = []
    for label, low, high, figure in spans:
        known = [[y for x, y in line if y is not None and low <= x < high] for line in lines]
        if any(known):
            rows.append((label, [show(figure(values)) if values else "–" for values in known]))
    return rows


def _mean(values: Sequence[float]) -> float:
    return exact_sum(values) / len(values)


def moments(axis: Axis, verdict: Verdict) -> list[dict[str, Any]]:
    """Return the events to mark on the time axis of every plot.

    The possible events are the start of the problem, the first failed send and the first failed
    receive.

    An event's exact time is not always known, so each event has a time range from ``"earliest"`` to
    ``"at"``. Both values are seconds since the start of the measurement window.
    """
    since = parse_time(verdict["since"])
    earliest = parse_time(verdict["since_not_before"])
    found = {since: "the problem began"}
    for name, text in FIRST.items():
        if name in verdict["symptom"]["signs"] and name in verdict["signals"]:
            found.setdefault(parse_time(verdict["signals"][name].get("since")), text)
    return [
        {
            "at": axis.seconds(moment),
            "earliest": axis.seconds(earliest if earliest and moment == since else moment),
            "left": axis.percent(moment),
            "kind": "since" if moment == since else "sign",
            "text": text,
            "time": moment,
        }
        for moment, text in sorted((m, text) for m, text in found.items() if m is not None)
    ]
