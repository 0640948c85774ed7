"""Signals about hosts and processes: CPU and its limits, disks, network, clocks."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from itertools import pairwise
from typing import Any

from wktriage.bundle import layout
from wktriage.bundle.host_evidence import SILENT_SINCE
from wktriage.bundle.readers.host_cpu import HostSamples
from wktriage.bundle.readers.jsonl import Row, exact_sum, number
from wktriage.bundle.readers.topology import RecordedNode
from wktriage.bundle.readers.usage import SIM, UsageSample
from wktriage.core.model import Citation
from wktriage.core.times import parse_time
from wktriage.core.yaml_files import parse_evidence
from wktriage.diagnosis.signals import client_load
from wktriage.diagnosis.signals.context import (
    MISSING,
    CitedValue,
    Context,
    Found,
    highest,
    of_nodes,
    of_run,
    pointed,
    ratio,
    within,
)
from wktriage.diagnosis.signals.metrics import (
    CPU,
    MCACHE_IN_USE,
    MCACHE_SYS,
    MOST_FILES,
    OPEN_FILES,
)
from wktriage.diagnosis.text import clean, join

BUSY_CPU_SHARE = 0.8
"""The CPU utilization at which a host is busy. On two CPUs, work then waits longer than it runs
(M/M/2 model). The threshold also applies to the usage of the nodes and the simulator alone."""
FULL_CPU_SHARE = 0.9
"""The CPU utilization at which a host is saturated. Latencies then say little about one node."""

COMPOSE_CAP = 1024 * 1024
NO_CPU = "CPU usage was not sampled during the measurement"
NO_HOST = "host.jsonl has no valid sample in the window"
NOT_COUNTED = "the collector could not read this value from the kernel"
SHARED = "the process shares its network namespace with other processes of the stack"
MCACHE_CHUNK = 16 << 10
MCACHE_SIZES = range(1088, 3001, 8)
"""The possible sizes of an mcache, in bytes: from its 136 span pointers to a generous maximum."""

FEW_SEGMENTS = 100
"""The minimum number of TCP segments for computing a retransmission ratio."""

WORTH_NAMING = 0.05
"""The minimum CPU usage, in cores, at which a background program is listed."""

NAME_MAX = 80
MOST_HOSTS = 10

Reader = Callable[[Context, str], Found]


def _of_each(name: str, *, cluster: str = "max", why: str = MISSING) -> Callable[[Reader], Reader]:
    """Register a function for a signal of each node (node_...) and of the simulator (sim_...).

    If the load generator has several workers, the highest value is used for the simulator.
    """

    def register(read: Reader) -> Reader:
        def of_simulator(ctx: Context) -> Found:
            found = [read(ctx, name) for name in ctx.senders]
            worst = highest(each for each in found if isinstance(each, CitedValue))
            return found[0] if worst.value is None else worst

        of_run(f"sim_{name}", why=why)(of_simulator)
        return of_nodes(f"node_{name}", cluster=cluster, why=why)(read)

    return register


def _samples(ctx: Context, entity: str, *counters: str) -> list[UsageSample]:
    """Return a node's or the simulator's samples in the window that have all of the counters."""
    inside = [s for s in ctx.usage_of(entity) if within(ctx.span, s.time)]
    return [s for s in inside if all(counter in s.counters for counter in counters)]


def _peak(
    ctx: Context, entity: str, samples: list[UsageSample], value: Callable[[UsageSample], float]
) -> CitedValue:
    """Return the highest value in any of the samples, and cite that sample."""
    top = max(samples, key=value, default=None)
    return (
        CitedValue(None) if top is None else CitedValue(value(top), ctx.cite_usage(entity, [top]))
    )


# -- CPU of nodes and simulator -------------------------------------------------------------------


def cpu_samples(ctx: Context, entity: str) -> list[UsageSample]:
    """Return the CPU samples of a node or of the simulator in the measurement window.

    If the run has no window, the whole recording is used.
    """
    return [s for s in _samples(ctx, entity) if s.cpu_cores is not None]


def _mean(ctx: Context, entity: str) -> CitedValue:
    """Return the mean CPU usage in the window, in cores."""
    inside = cpu_samples(ctx, entity)
    total = exact_sum(s.cpu_cores or 0.0 for s in inside)
    return CitedValue(ratio(total, len(inside)), ctx.cite_usage(entity, inside))


@_of_each("cpu_cores", cluster="sum", why=NO_CPU)
def _cores(ctx: Context, entity: str) -> Found:
    mean = _mean(ctx, entity)
    if mean.value is not None or entity in ctx.senders or ctx.window is None:
        return mean
    grown = ctx.metrics.increase(entity, CPU)
    if isinstance(grown, str):
        return NO_CPU
    cores = ratio(grown[0], ctx.metrics.seconds(entity))
    return CitedValue(cores, ctx.metrics.cite_counter(entity, CPU, grown[1]))


@of_nodes("node_cpu_max_cores", cluster="max", why=NO_CPU)
def _most_cores(ctx: Context, node: str) -> Found:
    return _peak(ctx, node, cpu_samples(ctx, node), lambda sample: sample.cpu_cores or 0.0)


@of_nodes("node_cpu_limit_cores", why="this value was not recorded")
def _limit(ctx: Context, entity: str) -> CitedValue:
    """Return the CPU quota in cores, or the host's number of cores if there is no quota."""
    samples = ctx.usage_of(entity)
    if quota := [s for s in samples if s.cpu_limit]:
        return CitedValue(quota[-1].cpu_limit, ctx.cite_usage(entity, quota[-1:]))
    service = ctx.bundle.once("services", lambda: _services(ctx)).get(entity)
    for pointer in ("/cpus", "/deploy/resources/limits/cpus"):
        try:
            cpus = float(pointed(service, pointer) or 0)
        except (ValueError, TypeError, OverflowError):
            continue
        if 0 < cpus < float("inf"):
            return CitedValue(cpus, [ctx.bundle.cite("compose-config.yml")])
    free = [s for s in samples if s.cpu_limited is False][-1:]
    host = ctx.seen("host_ncpu")
    if entity in ctx.senders and ctx.bundle.topology.workers:
        # Load hosts are often smaller than the others.
        for own in (each for each in ctx.hosts if each.name == _hosts_of(ctx).get(entity)):
            for cpus, row in list(own.values("ncpu"))[:1]:
                host = CitedValue(cpus, [ctx.cite_row("host.jsonl", row, "/ncpu")])
    return CitedValue(host.value if free else None, [*host.cites, *ctx.cite_usage(entity, free)])


def _services(ctx: Context) -> dict[str, Any]:
    """Map each service name in the Compose file to the configuration of that service.

    The result is empty if the file is unreadable or sets no CPU limit.
    """
    text = ctx.bundle.read_text("compose-config.yml", COMPOSE_CAP)
    # Searching for the key is much faster than parsing the file.
    if text is None or "cpus:" not in text:
        return {}
    try:
        services = pointed(parse_evidence(text), "/services")
    except ValueError:
        return {}
    return services if isinstance(services, dict) else {}


@_of_each("cpu_of_limit", why="the CPU usage or the CPU limit was not recorded")
def _of_limit(ctx: Context, entity: str) -> Found:
    used = _mean(ctx, entity) if entity in ctx.senders else ctx.seen("node_cpu_cores", entity)
    limit = _limit(ctx, entity)
    share = ratio(number(used.value), number(limit.value))
    return CitedValue(share, [*used.cites[:2], *limit.cites])


@_of_each("throttled_ratio", why="throttling is not recorded")
def _throttled(ctx: Context, entity: str) -> Found:
    """Return the share of CPU periods in the window in which the process was throttled."""
    inside = [s for s in _samples(ctx, entity) if None not in (s.periods, s.throttled_periods)]
    if len(inside) < 2:
        return CitedValue(None)
    periods = throttled = 0.0
    for a, b in pairwise(inside):
        grown = (b.periods or 0.0) - (a.periods or 0.0)
        if grown > 0:
            periods += grown
            throttled += max(0.0, (b.throttled_periods or 0.0) - (a.throttled_periods or 0.0))
    return CitedValue(ratio(throttled, periods) or 0.0, ctx.cite_usage(entity, inside))


@of_nodes("node_cpu_wait_share", cluster="max", why=NOT_COUNTED)
def _waiting(ctx: Context, node: str) -> Found:
    """Return the share of time in which the node's threads were ready to run, but had no CPU."""
    inside = _samples(ctx, node, "cpu_wait_us")
    cores = _mean(ctx, node).value
    if len(inside) < 2 or cores is None:
        return CitedValue(None)
    first, last = inside[0], inside[-1]
    waited = (last.counters["cpu_wait_us"] - first.counters["cpu_wait_us"]) / 1e6
    ran = float(cores) * (last.time - first.time)
    share = ratio(waited, waited + ran) if waited >= 0 else None
    return CitedValue(share, ctx.cite_usage(node, [first, last]))


@of_nodes("cost_written", cluster="sum", why=NOT_COUNTED)
def _written(ctx: Context, node: str) -> Found:
    """Return the bytes that a node wrote to disk per sent message."""
    inside = _samples(ctx, node, "io_write_bytes")
    grown = sum(max(0.0, b - a) for a, b in pairwise(s.counters["io_write_bytes"] for s in inside))
    sent = ctx.number("messages_sent")
    messages = sent and sent + len(client_load.messages_in_window(ctx.bundle))
    written = ratio(grown, messages) if len(inside) > 1 else None
    return CitedValue(written, [*ctx.cite_usage(node, inside), *ctx.cites("messages_sent")])


# -- CPU of hosts ---------------------------------------------------------------------------------


@of_run("host_ncpu", why="the number of CPUs is not recorded")
def _cpus(ctx: Context) -> Found:
    for cpus, row in [entry for host in ctx.hosts for entry in host.values("ncpu") if entry[0]][:1]:
        return CitedValue(cpus, [ctx.cite_row("host.jsonl", row, "/ncpu")])
    cpus, cites = ctx.document("fingerprint.json", "/observed/ncpu")
    # With a quota, a node may see fewer processors than its host has: use the highest number.
    return CitedValue(number(cpus), cites) if number(cpus) else ctx.seen("node_processors")


def gomaxprocs(in_use: float, sys: float) -> int | None:
    """Infer the GOMAXPROCS setting of a Go process from its memory statistics.

    The Go runtime has one allocation cache (mcache) per processor. GOMAXPROCS is therefore the
    memory used by all mcaches divided by the size of one mcache.

    The size depends on the Go version, so this function tries all plausible sizes. A size fits if
    it explains both arguments, given that Go reserves as many mcaches at a time as fit into 16 KiB
    (``runtime/mfixalloc.go``).

    Args:
        in_use: The value of ``go_memstats_mcache_inuse_bytes``.
        sys: The value of ``go_memstats_mcache_sys_bytes``.

    Returns:
        The number of processors if exactly one size fits, and otherwise None.
    """
    if not (0 < in_use <= sys < MCACHE_CHUNK * 1024):
        return None
    fits = [
        size
        for size in MCACHE_SIZES
        if in_use % size == 0 and sys % (MCACHE_CHUNK // size * size) == 0
    ]
    return int(in_use) // fits[0] if len(fits) == 1 else None


@of_nodes(
    "node_processors", cluster="max", why="the scrapes of this node contain no Go runtime metrics"
)
def _processors(ctx: Context, node: str) -> Found:
    for scrape in ctx.metrics.scrapes(node, MCACHE_IN_USE)[-1:]:
        in_use, sys = scrape.first(MCACHE_IN_USE), scrape.first(MCACHE_SYS)
        if in_use is not None and sys is not None:
            cites = [ctx.metrics.cite(scrape, point) for point in (in_use, sys)]
            return CitedValue(gomaxprocs(in_use.value, sys.value), cites)
    return CitedValue(None)


@of_nodes(
    "node_processors_per_cpu", cluster="max", why="GOMAXPROCS or the CPU limit was not recorded"
)
def _processors_per_cpu(ctx: Context, node: str) -> Found:
    processors = ctx.number("node_processors", node)
    limit = ctx.number("node_cpu_limit_cores", node)
    # There is always at least one processor.
    value = processors / max(1.0, limit) if processors and limit else None
    return CitedValue(
        value, ctx.cites("node_processors", node) + ctx.cites("node_cpu_limit_cores", node)
    )


def _ends(ctx: Context, host: HostSamples, field: str) -> list[Citation]:
    return [ctx.cite_row("host.jsonl", r, f"/{field}") for r in (host.rows[0], host.rows[-1])]


@of_run("host_cpu_busy", "host_cpu_steal", "busiest_host", why=NO_HOST)
def _busy(ctx: Context) -> Found:
    """Return the CPU usage of the busiest host, with its name if there are several."""
    if (host := _busiest(ctx)) is None:
        return {}
    busy, cites = host.busy(), _ends(ctx, host, "cpu_idle_ticks")
    is_named = busy is not None and len(ctx.hosts) > 1
    steal = "cpu_steal_ticks"
    return {
        "host_cpu_busy": CitedValue(busy and max(0.0, busy), cites),
        "busiest_host": CitedValue(clean(host.name, NAME_MAX) if is_named else None, cites),
        "host_cpu_steal": highest(
            CitedValue(h.share(steal), _ends(ctx, h, steal)) for h in ctx.hosts
        ),
    }


def _busiest(ctx: Context) -> HostSamples | None:
    return max(ctx.hosts, key=lambda host: host.busy() or 0.0, default=None)


@of_run("other_programs", why="the collector did not record the CPU usage of each program")
def _other_programs(ctx: Context) -> Found:
    """Return the programs outside the stack with the highest CPU usage on the busiest host."""
    busiest = _busiest(ctx)
    snapshots = [
        (row, seconds)
        for row in (busiest.rows if busiest else [])
        if isinstance(seconds := row.data.get("cpu_seconds_by_name"), dict)
    ]
    if len(snapshots) < 2:
        return CitedValue(None)
    (before, first), (after, last) = snapshots[0], snapshots[-1]
    span = (after.time or 0.0) - (before.time or 0.0)
    cores = {
        clean(name, NAME_MAX): ((number(used) or 0.0) - (number(first.get(name)) or 0.0)) / span
        for name, used in last.items()
        if span > 0 and name not in (*ctx.nodes, *ctx.senders)
    }
    largest = sorted((n for n in cores if cores[n] >= WORTH_NAMING), key=lambda n: -cores[n])
    cites = [ctx.bundle.cite("host.jsonl", line=row.line) for row in (before, after)]
    return CitedValue(join(f"{n} ({cores[n]:.2g} cores)" for n in largest[:3]) or "none", cites)


@of_run(
    "containers_cpu_of_host",
    "foreign_cpu_cores",
    "foreign_cpu_of_host",
    why="the CPU usage of the host or of a container is unknown",
)
def _shares(ctx: Context) -> Found:
    """Return the CPU usage of the stack and of background load.

    Each of the two is reported for the host on which it takes the largest share of the CPU.
    """
    if not ctx.hosts:
        # The host was not sampled, but the nodes' metrics show how many CPUs it has.
        means = [_mean(ctx, entity) for entity in (*ctx.nodes, *ctx.senders)]
        cites = [c for mean in means for c in mean.cites[:1]][:4]
        share = (
            ratio(exact_sum(m.amount for m in means), ctx.number("host_ncpu")) if cites else None
        )
        return {"containers_cpu_of_host": CitedValue(share, [*cites, *ctx.cites("host_ncpu")])}
    hosts = [_shares_of_host(ctx, host) for host in ctx.hosts]
    found = {"containers_cpu_of_host": highest(each["containers_cpu_of_host"] for each in hosts)}
    # Any host with unknown usage might be the one with the most background load.
    if all("foreign_cpu_of_host" in each for each in hosts):
        return max(hosts, key=lambda each: each["foreign_cpu_of_host"].amount) | found
    return found


def _hosts_of(ctx: Context) -> dict[str, str]:
    """Return the host of each node and of the simulator."""
    hosts = {
        e.name: str(e.host) for e in (*ctx.bundle.topology.workers, *ctx.bundle.topology.nodes)
    }
    return {SIM: str(ctx.bundle.topology.sim.host), **hosts}


def _shares_of_host(ctx: Context, host: HostSamples) -> dict[str, CitedValue]:
    """Return the CPU usage of the stack and of background load on one host.

    The signals for background load are omitted if that load cannot be computed.
    """
    alone = len(ctx.hosts) == 1
    hosts = _hosts_of(ctx)
    entities = [e for e in (*ctx.nodes, *ctx.senders) if alone or hosts.get(e) == host.name]
    known = [mean for e in entities if (mean := _mean(ctx, e)).value is not None]
    stack = exact_sum(mean.amount for mean in known) if known or not entities else None
    cpus = ctx.number("host_ncpu") if alone else next((n for n, _ in host.values("ncpu")), None)
    cites = [*_ends(ctx, host, "cpu_idle_ticks"), *(ctx.cites("host_ncpu") if alone else ())]
    cites += [c for mean in known for c in mean.cites[:1]]
    found = {"containers_cpu_of_host": CitedValue(ratio(stack, cpus), cites)}
    busy = host.busy()
    if busy is not None and cpus and stack is not None and len(known) == len(entities):
        stolen = host.share("cpu_steal_ticks") or 0.0
        background = max(0.0, (busy - stolen) * cpus - stack - (host.collector_cores() or 0.0))
        found["foreign_cpu_cores"] = CitedValue(background, cites)
        found["foreign_cpu_of_host"] = CitedValue(background / cpus, cites)
    return found


@of_run("collector_cpu_ratio", why="the collector's CPU usage was not recorded")
def _collector(ctx: Context) -> Found:
    cores = [c for host in ctx.hosts if (c := host.collector_cores()) is not None]
    cites = [c for host in ctx.hosts for c in _ends(ctx, host, "collector_cpu_seconds")]
    return CitedValue(exact_sum(cores) if cores else None, cites)


# -- disks ----------------------------------------------------------------------------------------


def disk_share(row: Row) -> float | None:
    """Return the fraction of free space on a host's fullest disk, or None if it is unknown."""
    disks = row.data.get("disks")
    sizes = [
        (number(disk.get("free_bytes")), number(disk.get("total_bytes")))
        for disk in (disks if isinstance(disks, list) else [])
        if isinstance(disk, dict)
    ]
    return min((share for s in sizes if (share := ratio(*s)) is not None), default=None)


@of_run("disk_free_ratio", why=NO_HOST)
def _disk_free(ctx: Context) -> Found:
    rows = [(disk_share(row), row) for host in ctx.hosts for row in host.rows]
    known = [(share, row) for share, row in rows if share is not None]
    for share, row in sorted(known, key=lambda entry: entry[0])[:1]:
        return CitedValue(share, [ctx.cite_row("host.jsonl", row, "/disks")])
    return CitedValue(None)


@of_nodes(
    "storage_device_share",
    cluster="max",
    why="the data disk was not monitored, or had no writes",
)
def _device_share(ctx: Context, node: str) -> Found:
    """Return the share of a commit's time that the disk needs for a write and a flush."""
    entry = next((e for e in ctx.bundle.topology.nodes if e.name == node), RecordedNode())
    hosts = [h for h in ctx.hosts if h.name == entry.host] or ctx.hosts
    grown = dict.fromkeys(("write_ms", "writes", "flush_ms", "flushes"), 0.0)
    ends: list[int] = []
    for host in hosts if len(hosts) == 1 else ():
        known = [(row, d) for row in host.rows if (d := _device(row, entry.data_dir))]
        for (row, earlier), (later_row, later) in pairwise(known):
            if later.get("name") == earlier.get("name"):
                ends = [*(ends[:1] or [row.line]), later_row.line]
                for column in grown:
                    a, b = number(earlier.get(column)), number(later.get(column))
                    grown[column] += max(0.0, b - a) if a is not None and b is not None else 0.0
    # Flushes are not counted for all disks.
    write = ratio(grown["write_ms"], grown["writes"])
    took = None if write is None else write + (ratio(grown["flush_ms"], grown["flushes"]) or 0.0)
    share = ratio(took, (ctx.number("storage_commit_mean", node) or 0.0) * 1000)
    cites = [ctx.bundle.cite("host.jsonl", line=line) for line in ends]
    value = None if share is None else min(1.0, share)
    return CitedValue(value, [*cites, *ctx.cites("storage_commit_mean", node)])


def _device(row: Row, directory: object) -> dict[str, Any] | None:
    """Return the disk that contains a directory, or the only disk if there is just one."""
    devices = row.data.get("devices")
    known = [d for d in devices if isinstance(d, dict)] if isinstance(devices, list) else []
    mine = [d for d in known if isinstance(d.get("paths"), list) and directory in d["paths"]]
    return mine[0] if mine else known[0] if len(known) == 1 else None


# -- network and descriptors ----------------------------------------------------------------------


@_of_each("tcp_retransmit_ratio", why=NOT_COUNTED)
def _retransmitted(ctx: Context, entity: str) -> Found:
    names = ("tcp_segments_retransmitted", "tcp_segments_sent")
    if _shared_network(ctx, entity):
        return SHARED
    inside = _samples(ctx, entity, *names)
    retransmitted, sent = (_growth(inside, name) for name in names)
    # OutSegs does not include retransmitted segments (RFC 4022).
    share = retransmitted / (sent + retransmitted) if sent >= FEW_SEGMENTS else None
    return CitedValue(share, ctx.cite_usage(entity, inside))


def _growth(samples: Sequence[UsageSample], counter: str) -> float:
    """Return how much a counter grew. A decrease is treated as a restart from 0."""
    values = [sample.counters[counter] for sample in samples]
    return sum(b - a if b >= a else b for a, b in pairwise(values))


@of_nodes("peer_resets", why=NOT_COUNTED)
def _peer_resets(ctx: Context, node: str) -> Found:
    # The simulator also counts the resets of client connections, so they can be subtracted.
    counter = "tcp_established_resets"
    clients = sum(_growth(_samples(ctx, name, counter), counter) for name in ctx.senders)
    return _if_dominant(ctx, node, counter, 0.9, clients)


@of_nodes("lone_retransmits", why=NOT_COUNTED)
def _lone_retransmits(ctx: Context, node: str) -> Found:
    # On a bad link between nodes, both ends retransmit.
    return _if_dominant(ctx, node, "tcp_segments_retransmitted", 10)


@of_nodes("peer_connects", why=NOT_COUNTED)
def _peer_connects(ctx: Context, node: str) -> Found:
    # This node is not at fault if the peers report that a different node is unreachable.
    share = "peer_reported_failure_share"
    if any((ctx.number(share, other) or 0) >= 0.8 for other in ctx.nodes if other != node):
        return CitedValue(0, ctx.cites(share, node))
    # Only the side that opens a connection counts it, so client connections are not included.
    return _if_dominant(ctx, node, "tcp_connects", 5)


def _if_dominant(ctx: Context, node: str, counter: str, times: float, clients: float = 0) -> Found:
    """Return the increase of a node's network counter if it stands out among the nodes, or 0.

    The increase must be at least ``times`` the sum of all other nodes. ``clients`` is first
    subtracted from each node's increase.
    """
    if any(_shared_network(ctx, name) for name in ctx.nodes):
        return SHARED
    inside = {name: _samples(ctx, name, counter) for name in ctx.nodes}
    counts = {n: max(0.0, _growth(rows, counter) - clients) for n, rows in inside.items()}
    own = counts.pop(node)
    value = (own if own >= times * exact_sum(counts.values()) else 0.0) if inside[node] else None
    return CitedValue(value, ctx.cite_usage(node, inside[node]))


@_of_each("ports_used", why=NOT_COUNTED)
def _ports_used(ctx: Context, entity: str) -> Found:
    """Return the ratio of sockets to ephemeral ports.

    This is an upper bound, as the same port can be used for several destinations.
    """
    names = ("tcp_sockets", "tcp_time_wait", "port_range_low", "port_range_high")
    if _shared_network(ctx, entity):
        return SHARED

    def share(sample: UsageSample) -> float:
        sockets, waiting, low, high = (sample.counters[name] for name in names)
        return (sockets + waiting) / max(1.0, high - low + 1)

    return _peak(ctx, entity, _samples(ctx, entity, *names), share)


@_of_each("descriptors_used", why=NOT_COUNTED)
def _descriptors_used(ctx: Context, entity: str) -> Found:
    """Return the highest ratio of open descriptors to their limit.

    It can exceed 1 if the limit was lowered later.
    """
    names = ("open_descriptors", "descriptor_limit")

    def share(sample: UsageSample) -> float:
        return sample.counters[names[0]] / max(1.0, sample.counters[names[1]])

    readings = [_peak(ctx, entity, _samples(ctx, entity, *names), share)]
    # A node without free descriptors can't answer scrapes, so use the higher of both values.
    for scrape in ctx.metrics.scrapes(entity, OPEN_FILES) if entity not in ctx.senders else ():
        used, allowed = scrape.first(OPEN_FILES), scrape.first(MOST_FILES)
        if used is not None and allowed is not None and allowed.value > 0:
            cites = [ctx.metrics.cite(scrape, point) for point in (used, allowed)]
            readings.append(CitedValue(used.value / allowed.value, cites))
    return highest(readings)


def _shared_network(ctx: Context, entity: str) -> bool:
    """Return whether a process shares its network namespace with others of the stack.

    In a shared namespace, the network counters include all its processes. A namespace's inode
    number is only unique within one host.
    """
    return entity in ctx.bundle.once("shared networks", lambda: _sharing(ctx))


def _sharing(ctx: Context) -> set[str]:
    hosts = _hosts_of(ctx)
    inside: dict[tuple[str, float], set[str]] = {}
    for entity in (*ctx.nodes, *ctx.senders):
        for sample in _samples(ctx, entity, "network_namespace")[-1:]:
            space = str(hosts.get(entity)), sample.counters["network_namespace"]
            inside.setdefault(space, set()).add(entity)
    return {entity for together in inside.values() if len(together) > 1 for entity in together}


# -- lost hosts and changed clocks ----------------------------------------------------------------


@of_run("hosts_lost", why="no manifest")
def _lost(ctx: Context) -> Found:
    """Return the hosts without evidence, or whose collector died."""
    if not isinstance((ctx.bundle.manifest or {}).get("collectors"), list):
        return "no manifest"
    lost = _lost_collectors(ctx)
    names = ", ".join(clean(name, NAME_MAX) for name, _, _ in lost[:MOST_HOSTS])
    if len(lost) > MOST_HOSTS:
        names += f" and {len(lost) - MOST_HOSTS} more"
    cites = [cite for _, _, cite in lost[:MOST_HOSTS]] or [ctx.bundle.cite("manifest.json")]
    return CitedValue(names or "none", cites)


def _lost_collectors(ctx: Context) -> list[tuple[str, str, Citation]]:
    """Return host, error and citation of each collector that failed on a host."""
    rows = (ctx.bundle.manifest or {}).get("collectors")
    failed = {"name": "collector", "status": "failed"}
    return [
        (
            str(row.get("host")),
            str(row.get("error")),
            ctx.bundle.cite("manifest.json", pointer=f"/collectors/{at}/status", value="failed"),
        )
        for at, row in enumerate(rows if isinstance(rows, list) else [])
        if isinstance(row, dict) and failed.items() <= row.items()
        if row.get("host") != layout.CONTROLLER
    ]


@of_nodes("node_host_silent", why="no manifest")
def _silent(ctx: Context, node: str) -> Found:
    """Return whether a node's host became unreachable, and since when."""
    if ctx.value("hosts_lost") is None:
        return "no manifest"
    home = _hosts_of(ctx).get(node)
    for host, error, cite in _lost_collectors(ctx):
        match = SILENT_SINCE.search(error)
        heard = parse_time(match.group(1)) if match and host == home else None
        if heard is not None:
            return CitedValue(True, [cite], heard)
    return CitedValue(False, [ctx.bundle.cite("manifest.json")])


@of_run(
    "clock_step",
    "clock_step_host",
    why="the clocks of the hosts were not read before and after the run",
)
def _clocks(ctx: Context) -> Found:
    """Return the largest change of a host's clock during the run, and the host."""
    rows = (ctx.bundle.read_json("clocks.json") or {}).get("hosts")
    steps = [
        (abs(step), -at, row)
        for at, row in enumerate(rows if isinstance(rows, list) else [])
        if isinstance(row, dict) and (step := number(row.get("step_s"))) is not None
    ]
    for size, at, row in sorted(steps, key=lambda entry: entry[:2])[-1:]:
        pointer = f"/hosts/{-at}/step_s"
        cites = [ctx.bundle.cite("clocks.json", pointer=pointer, value=row["step_s"])]
        host = clean(str(row.get("host")), NAME_MAX) if size else "none"
        return {"clock_step": CitedValue(size, cites), "clock_step_host": CitedValue(host, cites)}
    return {}
