"""Computes the simple signals that are declared in catalogue.yml and need no custom code."""

from __future__ import annotations

from functools import partial

from wktriage.bundle.readers.jsonl import exact_sum, number
from wktriage.bundle.readers.prom import EMPTY, Histogram, Point, Scrape
from wktriage.core.model import Citation
from wktriage.diagnosis.signals.catalogue import MetricSource, catalogue, sources
from wktriage.diagnosis.signals.context import (
    CitedValue,
    Context,
    Found,
    of_known,
    of_nodes,
    of_run,
    peer_values,
    ratio,
)
from wktriage.diagnosis.signals.metrics import SENDACKS

SLOW_S = 0.25
"""The latency, in seconds, above which a send is slow. This is the scenarios' limit for the
mean."""


def _histogram(source: MetricSource, ctx: Context, node: str = "") -> Found:
    """Return a value from a histogram of one node, or of all nodes together.

    Nodes without a usable histogram are skipped, so that one failed node does not hide the others.
    If a node's send latency is skipped, ``decision/checks.py`` prevents a healthy verdict.
    """
    pooled = waits = EMPTY
    cites: list[Citation] = []
    why = "the metric has too few observations during the measurement"
    for name in (node,) if node else ctx.nodes:
        observed = ctx.metrics.histogram(name, source.family, source.labels)
        waited = ctx.metrics.histogram(name, source.behind, {}) if source.behind else EMPTY
        if isinstance(observed, str) or isinstance(waited, str):
            # If either is unknown, so is the sum: without the wait, a send would look fast.
            why = observed if isinstance(observed, str) else str(waited)
            continue
        pooled, waits = pooled + observed, waits + waited
        if observed.count:
            here = ctx.metrics.cite_histogram(name, source.family, source.labels)
            cites += here if node else here[:2]
    if pooled.lacks_buckets or waits.lacks_buckets:
        why = "the buckets of the histogram are missing"
    value = figure(source.value, pooled, waits)
    return why if value is None else CitedValue(value, cites)


def figure(value: str, observed: Histogram, waited: Histogram) -> float | None:
    """Compute a latency statistic that covers both queueing time and processing time.

    Means can be added exactly. The other statistics cannot be added, so the larger of the two
    values is returned as a lower bound.

    Args:
        value: The statistic to compute: "mean", "p99" or "slow" (the share above 250 ms).
        observed: The histogram of processing times.
        waited: The histogram of queueing times.
    """
    if value == "mean":
        return None if observed.mean is None else observed.mean + (waited.mean or 0.0)
    if observed.lacks_buckets or waited.lacks_buckets:
        return None
    if value == "p99":
        p99 = observed.quantile(0.99)
        return None if p99 is None else max(p99, waited.quantile(0.99) or 0.0)
    shares = (observed.share_above(SLOW_S), waited.share_above(SLOW_S))
    return max((share for share in shares if share is not None), default=None)


def _growth(source: MetricSource, ctx: Context, node: str) -> Found:
    grown = ctx.metrics.increase(node, source.family, source.takes)
    if isinstance(grown, str):
        return grown
    cites = ctx.metrics.cite_counter(node, source.family, grown[1])
    if source.plus and (added := ctx.number(source.plus, node)):
        return CitedValue(grown[0] + added, [*ctx.cites(source.plus, node), *cites])
    return CitedValue(grown[0], cites)


def _counted(source: MetricSource, ctx: Context, node: str) -> Found:
    """Return the growth of a histogram's count, for events without a counter of their own."""
    ends = ctx.metrics.ends(node, source.family)
    if isinstance(ends, str):
        return ends
    if (every := ctx.metrics.grown(node, source.family)) is None:
        return f"{ends[1].file}: {source.family} is damaged"
    grown = [
        (growth, ctx.metrics.cite(ends[1], point))
        for growth, point in every
        if growth > 0 and point.name.endswith("_count") and source.takes(point.labels)
    ]
    cites = [cite for _, cite in grown] or [ctx.bundle.cite(ends[1].file)]
    return CitedValue(exact_sum(growth for growth, _ in grown), cites)


def _counter(source: MetricSource, ctx: Context, node: str) -> Found:
    """Return the growth of a counter, in total or per message."""
    found = (_counted if source.value == "counted" else _growth)(source, ctx, node)
    if isinstance(found, CitedValue) and source.per_message:
        messages = ctx.bundle.once("acknowledged", lambda: _acknowledged(ctx))
        return CitedValue(ratio(number(found.value), messages), found.cites)
    return found


def _of_cluster(name: str, source: MetricSource, ctx: Context) -> Found:
    """Combine the nodes' counters or gauges. A node without the family must not count as zero."""
    combined = of_known(ctx, name, source.cluster)
    if isinstance(combined, str):
        return combined
    # A partial error count still proves errors, but a partial cost would look like a saving.
    for node in ctx.nodes if source.per_message or not combined.value else ():
        signal = ctx.signal(name, node)
        lacks = source.per_message or ctx.metrics.lacks(node, source.family)
        if lacks and signal.why_unknown:
            return signal.why_unknown
    return combined


def _acknowledged(ctx: Context) -> float | None:
    """Return the successful sends between the same scrapes; None if unknown for any node."""
    grown = [
        ctx.metrics.increase(n, SENDACKS, lambda of: of.get("class") == "none") for n in ctx.nodes
    ]
    known = [growth[0] for growth in grown if not isinstance(growth, str)]
    return exact_sum(known) if len(known) == len(grown) else None


def _gauge(source: MetricSource, ctx: Context, node: str) -> Found:
    """Return the highest value of a gauge in any scrape, or its value in the last one."""
    scrapes = ctx.metrics.scrapes(node, source.family)
    if source.value == "last":
        scrapes = [s for s in scrapes if s.file == ctx.metrics.file(node)]
    readings = [(*r, s) for s in scrapes if (r := _reading(s, source)) is not None]
    if not readings:
        return f"no scrape of {node} has {source.family}"
    value, points, scrape = max(readings, key=lambda reading: reading[0])
    return CitedValue(value, [ctx.metrics.cite(scrape, point) for point in points])


def _reading(scrape: Scrape, source: MetricSource) -> tuple[float, list[Point]] | None:
    points = [p for p in scrape.points(source.family) if source.takes(p.labels)]
    points.sort(key=lambda p: (-p.value, p.series))
    if not points or not source.over:
        return (points[0].value, points[:1]) if points else None
    limit = scrape.first(source.over)
    return (
        (points[0].value / limit.value, [points[0], limit]) if limit and limit.value > 0 else None
    )


def _share(name: str, parts: tuple[str, str], ctx: Context, node: str | None = None) -> Found:
    """Return the ratio of two signals; a share is at most 1."""
    value = ratio(*(ctx.number(part, node) for part in parts))
    if value is not None and catalogue()[name]["unit"] == "share":
        value = min(1.0, value)
    return CitedValue(value, [c for part in parts for c in ctx.cites(part, node)[:3]])


def _versus(of: str, best: bool, ctx: Context, node: str) -> Found:
    """Return the ratio of a node's signal to the median (or best) of its peers."""
    known = {n: value for n in ctx.nodes if (value := ctx.number(of, n)) is not None}
    cites = [c for n in known for c in ctx.cites(of, n)[:2]]
    return CitedValue(ratio(known.get(node), peer_values(known, best=best).get(node)), cites)


_METRICS = {"growth": _counter, "counted": _counter, "highest": _gauge, "last": _gauge}

for _name, _source in sources().items():
    if _source.value in _METRICS:
        of_nodes(_name)(partial(_METRICS[_source.value], _source))
        of_run(_name)(partial(_of_cluster, _name, _source))
    else:
        of_nodes(_name)(partial(_histogram, _source))
        of_run(_name)(partial(_histogram, _source))
for _name, _entry in catalogue().items():
    if "over" in _entry:
        _parts, _why = (
            _entry["over"],
            "one of the values needed to calculate this signal is unknown",
        )
        of_nodes(_name, why=_why)(partial(_share, _name, _parts))
        of_run(_name, why=_why)(partial(_share, _name, _parts))
    if "beside" in _entry:
        _why = "the value is unknown for this node or for the other nodes"
        of_nodes(_name, why=_why)(partial(_versus, _entry["beside"], _entry.get("best", False)))
