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
from wktriage.diagnosis.signals.context import Context, Found, Seen, of_nodes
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
    """A resource that may grow: its signal, unit, metric, and whether it rises with load."""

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
    """The growth of a quantity per hour, and the time at which it becomes a problem.

    At ``due``, the quantity reaches its limit. If ``has_limit`` is false, it has doubled by then.
    """

    quantity: Quantity
    per_hour: float
    due: datetime
    has_limit: bool


def readings(before: Scrape, after: Scrape, seconds: float) -> dict[Quantity, float]:
    """Return the value of each quantity between two consecutive scrapes of a node."""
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
    """Return the growth per second; None if it is not steady, or may still be the warm-up."""
    return (
        SLOW_GROWTH.growth(points)
        if points and points[-1][0] - points[0][0] >= SHORTEST_GROWTH_S
        else None
    )


def forecasts(
    history: Mapping[Quantity, Points], room_left: Mapping[Quantity, float | None]
) -> dict[str, Forecast]:
    """Return a forecast for each quantity that grows steadily, by the name of its signal.

    ``room_left`` is the result of :func:`room`. If the load also grows, load-dependent quantities
    are omitted. A quantity is also omitted if it needs more than ``HORIZON_SECONDS`` to reach its
    limit, or to double if it has no limit.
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
    """Return the functions that hold most of the memory added between two heap profiles.

    The names of functions with at least 20 % of the added memory are joined with "and". The result
    is "" if a profile is missing.
    """
    if before is None or after is None:
        return ""
    added = consumers.by_function({"": difference(before, after).stacks})
    least = sum(max(0.0, consumer.value) for consumer in added.values()) / 5
    return " and ".join(name for name, consumer in added.items() if consumer.value >= least > 0)


def room(scrape: Scrape, memory: float | None, disks: object) -> dict[Quantity, float | None]:
    """Return what is left until each limit is reached, None if unknown.

    ``memory`` is the free memory in bytes, ``disks`` that field of a row of host.jsonl.
    """
    most, used = scrape.first(metrics.MOST_FILES), scrape.first(metrics.OPEN_FILES)
    listed = [disk for disk in disks if isinstance(disk, dict)] if isinstance(disks, list) else []
    free = [size for disk in listed if (size := number(disk.get("free_bytes"))) is not None]
    files = most.value - used.value if most and used else None
    return {MEMORY: memory, FILES: files, DATA: min(free, default=None)}


def _largest_gain(ctx: Context, series: Sequence[Source], *, in_libraries: bool) -> Seen:
    """Return the largest increase of any function between the first and the last profile."""
    if len(series) < 2:
        return Seen(None)
    added = consumers.by_function({"": difference(series[0].profile, series[-1].profile).stacks})
    gains = [each.value for each in added.values() if in_libraries or not each.in_library]
    return Seen(max([0.0, *gains]), [ctx.bundle.cite(series[n].files[0]) for n in (0, -1)])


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
    found = {quantity.signal: Seen("none", cites) for quantity in QUANTITIES}
    for name, forecast in forecasts(history, left).items():
        found[name] = Seen("steady", cites, fact=forecast)
    heaps = profiles.read(ctx.bundle)[node].heaps[:2]
    grown = holder(*(heap.profile for heap in heaps)) if len(heaps) == 2 else ""
    both = [ctx.bundle.cite(heap.files[0]) for heap in heaps]
    return found | {"node_heap_holder": Seen(grown or None, both)}
