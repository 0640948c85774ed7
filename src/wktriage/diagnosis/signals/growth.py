"""Finds resources of a node that grow slowly, and predicts when they reach their limit."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from datetime import UTC, datetime
from typing import NamedTuple

from wktriage.bundle import profiles
from wktriage.bundle.profiles import Source
from wktriage.bundle.readers import prom
from wktriage.bundle.readers.jsonl import exact_sum, number
from wktriage.bundle.readers.prom import Scrape
from wktriage.diagnosis.signals import metrics
from wktriage.diagnosis.signals.context import CitedValue, Context, Found, of_nodes
from wktriage.diagnosis.signals.trend import Points, Trend
from wktriage.profiles import consumers
from wktriage.profiles.stacks import Profile, difference

SLOW_GROWTH = Trend(parts=8, every_step=0.25)
"""Random data has eight rising minimums in only one of 40 000 cases. The steps must also be similar
in size, which excludes noise and a cache that is filling."""

SHORTEST_GROWTH_S = 600.0
"""The minimum duration of growth, in seconds. Shorter growth may be part of the warm-up."""

HORIZON_SECONDS = 30 * 86_400.0
"""Growth is only reported if the limit is reached within this time, in seconds."""


class Quantity(NamedTuple):
    """A resource that is checked for slow growth, such as heap memory.

    Attributes:
        signal: The name of the signal that reports the growth.
        unit: The unit of the values.
        family: The Prometheus metric that measures the resource.
        by_load: Whether growth is normal while the load is increasing.
    """

    signal: str
    unit: str
    family: str
    by_load: bool = True


MEMORY = Quantity("node_heap_growth", "bytes", metrics.HEAP)
FILES = Quantity("node_descriptors_growth", "count", metrics.OPEN_FILES)
DATA = Quantity("node_data_growth", "bytes", metrics.DISK, by_load=False)
COST = Quantity("node_cost_growth", "s", metrics.CPU, by_load=False)
GAUGES = (
    *(MEMORY, FILES, DATA),
    Quantity("node_goroutines_growth", "count", metrics.GOROUTINES),
    Quantity("node_queue_growth", "count", metrics.QUEUES),
)
QUANTITIES = (*GAUGES, COST)
LOAD = (Quantity("", "count", metrics.ACTIVE), Quantity("", "1/s", metrics.SENDACKS))


class Forecast(NamedTuple):
    """A prediction of when a growing resource will reach its limit.

    Attributes:
        quantity: The resource that is growing.
        per_hour: The growth per hour.
        due: The time at which usage will reach the limit, or will have doubled if there is no
            limit.
        has_limit: Whether the resource has a known limit.
    """

    quantity: Quantity
    per_hour: float
    due: datetime
    has_limit: bool


def readings(before: Scrape, after: Scrape, seconds: float) -> dict[Quantity, float]:
    """Compute a node's resource usage and load from two consecutive scrapes.

    Gauges, such as the heap size, are read from the later scrape. The send rate and the CPU time
    per send are computed from the difference between the scrapes.
    """
    found = {
        quantity: exact_sum(point.value for point in after.points(quantity.family))
        for quantity in (*GAUGES, LOAD[0])
        if after.known(quantity.family)
    }
    sends, cpu = (
        prom.increase(before, after, family) for family in (metrics.SENDACKS, metrics.CPU)
    )
    if sends and seconds > 0:
        found[LOAD[1]] = sends[0] / seconds
    if sends and cpu and sends[0] > 0:
        found[COST] = cpu[0] / sends[0]
    return found


def steady(points: Points) -> float | None:
    """Return the growth per second of a time series, or None if it does not grow steadily.

    A series shorter than ten minutes also gives None, because its growth could be warm-up.
    """
    return (
        SLOW_GROWTH.growth(points)
        if points and points[-1][0] - points[0][0] >= SHORTEST_GROWTH_S
        else None
    )


def forecasts(
    history: Mapping[Quantity, Points], room_left: Mapping[Quantity, float | None]
) -> dict[str, Forecast]:
    """Predict when each steadily growing resource will reach its limit.

    If a resource has no known limit, the forecast says when its usage will double. Forecasts more
    than 30 days ahead are omitted. Growth is also ignored if an increasing load can explain it.

    Args:
        history: The time series of each resource.
        room_left: The remaining capacity of each resource, as returned by :func:`room`.

    Returns:
        A dictionary that maps signal names to forecasts.
    """
    loaded = any(steady(history[each]) for each in LOAD if each in history)
    found = {}
    for quantity in QUANTITIES:
        rate = steady(history[quantity]) if quantity in history else None
        if rate is None or (loaded and quantity.by_load):
            continue
        (time, value), left = history[quantity][-1], room_left.get(quantity)
        seconds = (value if left is None else max(0.0, left)) / rate
        if seconds <= HORIZON_SECONDS:
            end = datetime.fromtimestamp(time + seconds, UTC)
            found[quantity.signal] = Forecast(quantity, 3600 * rate, end, left is not None)
    return found


def holder(before: Profile | None, after: Profile | None) -> str:
    """Name the functions that are responsible for the memory growth between two heap profiles.

    A function is named if it accounts for at least 20 % of the growth. The result is a text such as
    "cache.Put and queue.Push". It is empty if either profile is missing.
    """
    if before is None or after is None:
        return ""
    added = consumers.by_function({"": difference(before, after).stacks})
    least = sum(max(0.0, consumer.value) for consumer in added.values()) / 5
    return " and ".join(name for name, consumer in added.items() if consumer.value >= least > 0)


def room(scrape: Scrape, memory: float | None, disks: object) -> dict[Quantity, float | None]:
    """Return the memory, file descriptors and disk space that a node has left.

    Unknown amounts are None.

    Args:
        scrape: The node's metrics, which include the number of open files and their limit.
        memory: The free memory in bytes.
        disks: The "disks" field of a row in host.jsonl.
    """
    most, used = scrape.first(metrics.MOST_FILES), scrape.first(metrics.OPEN_FILES)
    listed = [disk for disk in disks if isinstance(disk, dict)] if isinstance(disks, list) else []
    free = [size for disk in listed if (size := number(disk.get("free_bytes"))) is not None]
    files = most.value - used.value if most and used else None
    return {MEMORY: memory, FILES: files, DATA: min(free, default=None)}


def _largest_gain(ctx: Context, series: Sequence[Source], *, in_libraries: bool) -> CitedValue:
    """Return the largest increase of any function between the first and the last profile."""
    if len(series) < 2:
        return CitedValue(None)
    added = consumers.by_function({"": difference(series[0].profile, series[-1].profile).stacks})
    gains = [each.value for each in added.values() if in_libraries or not each.in_library]
    return CitedValue(max([0.0, *gains]), [ctx.bundle.cite(series[n].files[0]) for n in (0, -1)])


@of_nodes(
    "live_heap_gain",
    cluster="max",
    why="a heap profile from the start or the end of the measurement is missing",
)
def _live_heap_gain(ctx: Context, node: str) -> Found:
    return _largest_gain(ctx, profiles.read(ctx.bundle)[node].heaps[:2], in_libraries=False)


@of_nodes("goroutines_gain", cluster="max", why="the goroutines were not sampled")
def _goroutines_gain(ctx: Context, node: str) -> Found:
    return _largest_gain(ctx, profiles.read(ctx.bundle)[node].through_window, in_libraries=True)


@of_nodes(
    *(quantity.signal for quantity in QUANTITIES),
    "node_heap_holder",
    why=f"fewer than {SHORTEST_GROWTH_S / 60:g} minutes of scrapes",
)
def _growth(ctx: Context, node: str) -> Found:
    history: dict[Quantity, list[tuple[float, float]]] = {}
    steps = ctx.metrics.steps(node, metrics.SENDACKS)
    for start, end, before, after in steps:
        for quantity, value in readings(before, after, end - start).items():
            history.setdefault(quantity, []).append((end, value))
    if not steps or steps[-1][1] - steps[0][1] < SHORTEST_GROWTH_S:
        return {}
    last = steps[-1][3]
    samples = ctx.usage_of(node)
    memory = [s.memory_limit - s.memory for s in samples[-9:] if s.memory_limit and s.memory]
    homes = {n.name: n.host for n in ctx.bundle.topology.nodes}
    disks = [host.rows[-1].data.get("disks") for host in ctx.hosts if host.name == homes.get(node)]
    left = room(last, min(memory, default=None), next(iter(disks), None))
    cites = [ctx.bundle.cite(scrape.file) for scrape in (steps[0][2], last)]
    found = {
        quantity.signal: CitedValue("none", cites)
        for quantity, points in history.items()
        if quantity in QUANTITIES and last.points(quantity.family)
        if points[-1][0] - points[0][0] >= SHORTEST_GROWTH_S
    }
    for name, forecast in forecasts(history, left).items():
        found[name] = CitedValue("steady", cites, fact=forecast)
    heaps = profiles.read(ctx.bundle)[node].heaps[:2]
    grown = holder(*(heap.profile for heap in heaps)) if len(heaps) == 2 else ""
    both = [ctx.bundle.cite(heap.files[0]) for heap in heaps]
    return found | {"node_heap_holder": CitedValue(grown or None, both)}
