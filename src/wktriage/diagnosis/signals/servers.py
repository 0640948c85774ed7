"""Signals from the servers: sendacks, waits for followers, worker pools, Go's garbage collector."""

from __future__ import annotations

from itertools import zip_longest

from wktriage.bundle import message_paths, profiles
from wktriage.bundle.readers import prom
from wktriage.bundle.readers.jsonl import exact_sum
from wktriage.bundle.readers.prom import Histogram, Point, Scrape
from wktriage.core.model import Citation
from wktriage.diagnosis.signals import metrics
from wktriage.diagnosis.signals.context import (
    CitedValue,
    Context,
    Found,
    highest,
    of_nodes,
    of_run,
    ratio,
)
from wktriage.diagnosis.signals.deliveries import read_deliveries
from wktriage.profiles import consumers, path_costs

FOLLOWER_WAITS = ("quorum_follower_pull_wait", "quorum_ack_offset_wait")
STORE_WORKERS = {"component": "channel", "pool": "channelv2-store-append"}
CREATIONS = {"stage": metrics.CREATION}
SENDS = {"frame_type": "SEND"}

EFFECT_POOLS = {"append": "append_effect", "post_commit": "post_commit"}
"""The goroutine pool for each stage of the append's effects."""

LEAST_COLLECTIONS = 5
"""The minimum number of garbage collections for computing their interval."""

NOT_SCRAPED = "scrapes are missing, or the metric has no observations during the measurement"


def _observed(ctx: Context, node: str, family: str, labels: metrics.Labels) -> Histogram:
    """Return a histogram's observations in the window, an empty one if they are unknown."""
    observed = ctx.metrics.histogram(node, family, labels)
    return prom.EMPTY if isinstance(observed, str) else observed


@of_nodes("sends_refused", cluster="sum", why=NOT_SCRAPED)
def _refused(ctx: Context, node: str) -> Found:
    grown = ctx.metrics.increase(node, metrics.ADMISSIONS, metrics.is_refused_send)
    if isinstance(grown, str):
        return grown
    if not grown[0]:
        return CitedValue(0, [ctx.bundle.cite(ctx.metrics.file(node))])
    return CitedValue(grown[0], ctx.metrics.cite_counter(node, metrics.ADMISSIONS, grown[1]))


@of_nodes("sendack_error_class", why=NOT_SCRAPED)
def _error_class(ctx: Context, node: str) -> Found:
    answers = ctx.metrics.growth_by(node, metrics.SENDACKS, "class")
    answers["queue full"] = ctx.number("sends_refused", node) or 0.0
    failed = sorted((-count, kind) for kind, count in answers.items() if count and kind != "none")
    return CitedValue(failed[0][1] if failed else "none", ctx.cites("sendack_errors", node))


# -- followers ------------------------------------------------------------------------------------


def _follower_wait(ctx: Context, node: str) -> tuple[float, float, list[Citation]]:
    """Return the seconds that appends waited for followers, the number of appends, and citations.

    Older servers have append stages for this wait. Current ones measure the whole commit as the
    worker task quorum_commit; the time of the local store is subtracted from it.
    """
    stages = [
        _observed(ctx, node, metrics.APPEND_WAIT, {"stage": stage}) for stage in FOLLOWER_WAITS
    ]
    if waits := [observed for observed in stages if observed.count]:
        cites = ctx.metrics.cite_histogram(node, metrics.APPEND_WAIT, {"stage": FOLLOWER_WAITS})
        return exact_sum(h.mean or 0.0 for h in waits) * waits[0].count, waits[0].count, cites
    labels = {"kind": "quorum_commit"}
    task, local = _observed(ctx, node, metrics.TASK, labels), ctx.number("local_store_mean", node)
    if task.mean is None or local is None:
        return 0.0, 0.0, []
    cites = ctx.metrics.cite_histogram(node, metrics.TASK, labels)[:3]
    wait = max(0.0, task.mean - local)
    return wait * task.count, task.count, [*cites, *ctx.cites("local_store_mean", node)[:2]]


@of_nodes(
    "quorum_wait_mean",
    why="there were no quorum commits, or the latency of the local store is unknown",
)
@of_run(
    "quorum_wait_mean",
    why="there were no quorum commits, or the latency of the local store is unknown",
)
def _quorum_wait(ctx: Context, node: str = "") -> Found:
    """Return how long appends wait for followers, after the local store."""
    waits = [_follower_wait(ctx, name) for name in ((node,) if node else ctx.nodes)]
    seconds = exact_sum(seconds for seconds, _, _ in waits)
    count = exact_sum(count for _, count, _ in waits)
    cites = [c for _, _, cites in waits for c in (cites if node else cites[:2])]
    return CitedValue(ratio(seconds, count), cites)


# -- pools of workers -----------------------------------------------------------------------------


def _utilization(
    ctx: Context, node: str, workers: Point, family: str, labels: metrics.Labels
) -> CitedValue:
    """Return a worker pool's utilization: task seconds divided by available worker seconds."""
    seconds = ctx.metrics.seconds(node)
    worked = ctx.metrics.histogram(node, family, labels)
    after = ctx.metrics.after(node)
    if isinstance(worked, str) or after is None or not workers.value > 0 or not seconds:
        return CitedValue(None)
    cites = [ctx.metrics.cite(after, workers), *ctx.metrics.cite_histogram(node, family, labels)]
    return CitedValue(worked.total / (seconds * workers.value), cites)


@of_nodes("worker_saturation", "effect_pool_busy", cluster="max", why=NOT_SCRAPED)
def _pools(ctx: Context, node: str) -> Found:
    """Return the utilization of the busiest worker pool and of the busiest effect pool.

    WuKongIM never updates the gauges of the effect pools, so both values use task durations.
    """
    after = ctx.metrics.after(node)
    if after is None:
        return {}
    pools = [
        _utilization(
            ctx, node, p, metrics.POOL_TASK, {k: p.labels.get(k, "") for k in ("component", "pool")}
        )
        for p in after.points(metrics.POOL_WORKERS)
    ]
    effects = [
        _utilization(ctx, node, p, metrics.EFFECT, {"stage": stage})
        for stage, pool in EFFECT_POOLS.items()
        for p in after.points(metrics.ANTS_CAPACITY, component="channelappend", pool=pool)[:1]
    ]
    return {"worker_saturation": highest(pools), "effect_pool_busy": highest(effects)}


@of_nodes("appends_rate", cluster="sum", why=NOT_SCRAPED)
def _appends(ctx: Context, node: str) -> Found:
    """Return how many appends per second a node handles as leader."""
    tasks = _observed(ctx, node, metrics.POOL_TASK, STORE_WORKERS)
    cites = ctx.metrics.cite_histogram(node, metrics.POOL_TASK, STORE_WORKERS)
    return CitedValue(ratio(tasks.count or None, ctx.metrics.seconds(node)), cites)


@of_nodes("store_task_mean", "store_workers", "store_workers_busy", cluster="max", why=NOT_SCRAPED)
def _store_workers(ctx: Context, node: str) -> Found:
    """Return the number, utilization and mean task duration of the store workers."""
    tasks, after = _observed(ctx, node, metrics.POOL_TASK, STORE_WORKERS), ctx.metrics.after(node)
    if after is None or not tasks.count or ctx.window is None:
        return {}
    cites = ctx.metrics.cite_histogram(node, metrics.POOL_TASK, STORE_WORKERS)
    found = {"store_task_mean": CitedValue(tasks.mean, cites)}
    for workers in after.points(metrics.POOL_WORKERS, **STORE_WORKERS)[:1]:
        found["store_workers"] = CitedValue(
            workers.value, [ctx.metrics.cite(after, workers), *cites]
        )
        found["store_workers_busy"] = _utilization(
            ctx, node, workers, metrics.POOL_TASK, STORE_WORKERS
        )
    return found


# -- from the commit to the receiver --------------------------------------------------------------


@of_nodes("delivery_delay", cluster="max", why=NOT_SCRAPED)
def _delivery_delay(ctx: Context, node: str) -> Found:
    batches = ctx.metrics.histogram(node, metrics.DELIVERY, {})
    queued = ctx.metrics.levels(node, metrics.DELIVERY_QUEUE)
    if isinstance(batches, str) or not ctx.window or not queued:
        return CitedValue(None)
    # Messages also queue before they are passed to delivery, which adds to their latency.
    before_handover = ctx.metrics.levels(node, metrics.WRITER_ITEMS)
    queued = [a + b for a, b in zip_longest(queued, before_handover, fillvalue=0.0)]
    if not (batches.count or min(queued)):
        return CitedValue(None)
    seconds = ctx.window[1] - ctx.window[0]
    # A queue that does not move at all has waited for the whole window.
    wait = seconds * min(1.0, exact_sum(queued) / len(queued) / max(batches.count, 1))
    if account := read_deliveries(ctx.bundle, ctx).account:
        wait += account.write_delays.get(node, 0.0)
    cites = ctx.cites("delivery_batch_mean", node)[:2] + ctx.cites("delivery_backlog", node)
    return CitedValue(wait + (batches.mean or 0.0), cites)


@of_run("traced_delivery_time", why="the execution traces are missing, or have too few deliveries")
def _traced_delivery_time(ctx: Context) -> Found:
    traced = message_paths.traced(ctx.bundle)
    costs = traced.costs.get("delivery")
    if costs is None or costs.messages < path_costs.LEAST_MESSAGES:
        return CitedValue(None)
    return CitedValue(
        costs.typical.latency.mean, [ctx.bundle.cite(f) for f in traced.files.values()]
    )


@of_nodes("deliveries_unacknowledged_ratio", cluster="max", why=NOT_SCRAPED)
def _unacknowledged(ctx: Context, node: str) -> Found:
    delivered = ctx.metrics.increase(node, metrics.DELIVERED)
    waiting = ctx.metrics.levels(node, metrics.UNACKNOWLEDGED)
    if isinstance(delivered, str) or not delivered[0] or not waiting:
        return CitedValue(None)
    cites = ctx.metrics.cite_counter(node, metrics.UNACKNOWLEDGED, [])
    return CitedValue(min(1.0, min(waiting[-2:]) / delivered[0]), cites)


# -- channels that are created --------------------------------------------------------------------


@of_run(
    "channel_metadata_created_ratio",
    why="the number of created channels or the total number of channels is unknown",
)
def _created_ratio(ctx: Context) -> Found:
    if ctx.metrics.with_warmup:
        return "the only scrape also counts the channels that the warm-up created"
    created, channels = ctx.number("channel_metadata_created"), ctx.channels
    if not channels:
        found = (ctx.metrics.histogram(node, metrics.SEND, SENDS) for node in ctx.nodes)
        channels = exact_sum(sends.count for sends in found if not isinstance(sends, str))
    return CitedValue(ratio(created, channels), ctx.cites("channel_metadata_created"))


@of_nodes("channel_create_mean", why=NOT_SCRAPED)
@of_run("channel_create_mean", why=NOT_SCRAPED)
def _creation_mean(ctx: Context, node: str = "") -> Found:
    """Return the time for creating channels, as a mean over all sends.

    The first message to a channel creates it, and waits for the channel's slot.
    """
    spent, sent, cites = [], [], []
    for name in (node,) if node else ctx.nodes:
        created = ctx.metrics.histogram(name, metrics.APPEND_STAGE, CREATIONS)
        sends = ctx.metrics.histogram(name, metrics.SEND, SENDS)
        if not isinstance(created, str) and not isinstance(sends, str):
            spent.append(created.total)
            sent.append(sends.count)
            here = ctx.metrics.cite_histogram(name, metrics.APPEND_STAGE, CREATIONS)
            cites += here if node else here[:2]
    return CitedValue(ratio(exact_sum(spent), exact_sum(sent)), cites)


# -- Go's garbage collector -----------------------------------------------------------------------


@of_nodes(
    "node_gc_headroom", cluster="min", why="too few garbage collections ran during the measurement"
)
def _headroom(ctx: Context, node: str) -> Found:
    """Return the bytes allocated between two collections, relative to the heap in use."""
    ends = ctx.metrics.ends(node, metrics.COLLECTIONS)
    allocated = ctx.metrics.increase(node, metrics.ALLOCATED)
    if isinstance(ends, str) or isinstance(allocated, str):
        return ends if isinstance(ends, str) else str(allocated)
    earlier, count = (_collections(scrape) for scrape in ends)
    heap = ends[1].first(metrics.HEAP)
    if count is None or heap is None:
        return f"{ends[1].file} does not have the garbage collector's counters"
    cycles = count.value - (earlier.value if earlier is not None else 0.0)
    value = ratio(allocated[0] / cycles, heap.value) if cycles >= LEAST_COLLECTIONS else None
    return CitedValue(value, [ctx.metrics.cite(ends[1], point) for point in (count, heap)])


def _collections(scrape: Scrape | None) -> Point | None:
    points = scrape.families.get(metrics.COLLECTIONS, ()) if scrape is not None else ()
    return next((p for p in points if p.name == metrics.COLLECTIONS + "_count"), None)


@of_nodes("node_gc_cpu_share", cluster="max", why="the CPU profile is missing or damaged")
def _collecting(ctx: Context, node: str) -> Found:
    """Return the garbage collector's share of the node's CPU time, from the CPU profile."""
    cpu = profiles.read(ctx.bundle)[node].cpu
    if cpu is None:
        return CitedValue(None)
    collecting = consumers.collecting(cpu.profile.stacks, with_allocating=True)
    return CitedValue(ratio(collecting, cpu.profile.total), [ctx.bundle.cite(cpu.files[0])])
