"""Reads each node's Prometheus metrics and computes how they changed during the measurement."""

from __future__ import annotations

import itertools
import re
from collections import defaultdict
from collections.abc import Callable, Mapping, Sequence
from functools import cache

from wktriage.bundle.bundle import Bundle
from wktriage.bundle.readers import prom
from wktriage.bundle.readers.prom import Histogram, Point, Scrape
from wktriage.core import versions
from wktriage.core.durations import parse_duration
from wktriage.core.model import Citation
from wktriage.diagnosis.signals import families
from wktriage.diagnosis.signals.catalogue import sources

P = "wukongim_"

CPU, GOROUTINES = "process_cpu_seconds_total", "go_goroutines"
HEAP = "go_memstats_heap_inuse_bytes"
STARTED = "process_start_time_seconds"
COLLECTIONS = "go_gc_duration_seconds"
OPEN_FILES, MOST_FILES = "process_open_fds", "process_max_fds"
DISK, QUEUES = P + "storage_pebble_disk_usage_bytes", P + "runtime_pool_queue_depth"
DELIVERY_QUEUE = P + "delivery_recipient_worker_queue_depth"
UNACKNOWLEDGED = P + "delivery_ack_bindings"
DELIVERY_WORKERS_BUSY = P + "delivery_recipient_worker_inflight"
SUBMITTED = P + "gateway_messages_received_total"
EFFECT_ITEMS = P + "channelappend_effect_items"
WRITER_ITEMS = P + "channelappend_writer_state_items"
HANDED = P + "delivery_recipient_authority_resolve_total"
RECIPIENTS = P + "delivery_recipient_authority_resolve_items_total"
PUSHED = P + "delivery_push_rpc_routes_total"
BOUND = P + "delivery_ack_batch_items_total"
DELIVERED = P + "gateway_messages_delivered_total"
OPENED = P + "gateway_connections_total"
ROUTES, EXPIRY_PASSES = P + "presence_expiry_index_routes", P + "presence_expiry_total"

SERIES_FAMILIES = (
    *(SUBMITTED, EFFECT_ITEMS, WRITER_ITEMS, HANDED, RECIPIENTS, PUSHED, BOUND, DELIVERED),
    *(DELIVERY_WORKERS_BUSY, OPENED, ROUTES, EXPIRY_PASSES),
    *(DELIVERY_QUEUE, UNACKNOWLEDGED),
    *(COLLECTIONS, CPU, DISK, GOROUTINES, HEAP, MOST_FILES, OPEN_FILES, QUEUES),
    STARTED,
    P + "channelv2_append_duration_seconds",
    P + "delivery_push_rpc_total",
    P + "gateway_connections_active",
    P + "gateway_frame_handle_duration_seconds",
    P + "gateway_sendacks_total",
    P + "storage_commit_batch_duration_seconds",
)
"""Families that are read from every scrape. They are few, as an hour has 360 scrapes per node."""

ACTIVE = P + "gateway_connections_active"
ADMISSIONS = P + "runtime_pool_admission_total"
ANTS_CAPACITY = P + "ants_pool_capacity"
APPEND_STAGE = P + "channelv2_append_stage_duration_seconds"
APPEND_WAIT = P + "channelv2_append_wait_stage_duration_seconds"
DELIVERY = P + "delivery_recipient_worker_process_duration_seconds"
DISPATCH_WAIT = P + "gateway_async_send_dispatch_wait_duration_seconds"
EFFECT = P + "channelappend_effect_duration_seconds"
POOL_TASK = P + "runtime_pool_task_duration_seconds"
POOL_WORKERS = P + "runtime_pool_workers"
PUSH_TIME = P + "delivery_push_rpc_duration_seconds"
RPC = P + "transport_rpc_total"
SEND = P + "gateway_frame_handle_duration_seconds"
SENDACKS = P + "gateway_sendacks_total"
TASK = P + "channelv2_worker_task_duration_seconds"
ALLOCATED = "go_memstats_alloc_bytes_total"
MCACHE_IN_USE, MCACHE_SYS = "go_memstats_mcache_inuse_bytes", "go_memstats_mcache_sys_bytes"

CREATION = "meta_create_write"
"""The append stage in which a channel is created, including all waits (slot_meta.go)."""

FAMILIES = (
    *SERIES_FAMILIES,
    *(ANTS_CAPACITY, APPEND_STAGE, APPEND_WAIT, EFFECT, POOL_TASK, POOL_WORKERS, RPC, TASK),
    *(ALLOCATED, MCACHE_IN_USE, MCACHE_SYS, prom.LAST_GC),
    *(f for s in sources().values() for f in (s.family, s.behind, s.over) if f),
)
"""Families that are read from the scrapes before and after the window. Never use the channel_
copies of the channelv2_ families: one of them is exported, but always empty."""

_IN_SERIES = (*SERIES_FAMILIES, ADMISSIONS)
_AT_ENDS = (*FAMILIES, ADMISSIONS, *versions.PRESENCE_RECOVERY.families)
"""All families parsed in periodic scrapes and in the first and last scrape, including optional
ones."""

NEEDLES = {
    ADMISSIONS: b'pool="(reactor_0",priority="low|async_send)"',
    EFFECT_ITEMS: rb"_sum\{",
    WRITER_ITEMS: b'kind="post_commit_backlog"',
    P + "runtime_pool_wait_duration_seconds": b'result="ok"',
}
SERIES_MAX = 120
"""The maximum number of scrapes read per node (20 minutes at 10 s). In a longer window, evenly
spaced scrapes are chosen."""

_SERIES = re.compile(r"^metrics/series/([^/]+)/(\d{10,16})\.prom(?:\.gz)?$")

Labels = Mapping[str, str | Sequence[str]]
Where = Callable[[Mapping[str, str]], bool]


def is_tick(labels: Mapping[str, str]) -> bool:
    """Return whether a series of the pool admission metric counts timer ticks.

    The ticks of a channel reactor are recognized by the label ``priority="low"``.
    """
    return labels.get("priority") == "low"


def is_refused_send(labels: Mapping[str, str]) -> bool:
    """Return whether a series of the pool admission metric counts rejected sends.

    The gateway rejects a send when its queue is full. Current servers reply with reason code 30
    (ReasonSystemBusy), and older servers close the connection. A rejected send never reaches the
    handler, so it does not appear in the metric for send acknowledgements.
    """
    return labels.get("pool") == "async_send" and labels.get("result") == "full"


class Metrics:
    """Provides access to the Prometheus scrapes of all nodes in a bundle.

    Each scrape is parsed on first use. All timestamps are in epoch seconds.
    """

    def __init__(self, bundle: Bundle) -> None:
        """List the scrapes of a bundle, without parsing them."""
        self.bundle = bundle
        self.with_warmup = bundle.scraped_once and bool(
            parse_duration(bundle.workload.get("warmup"))
        )
        self._series_files: dict[str, list[tuple[float, str]]] = {}
        self._failed: dict[str, list[str]] = {}
        self._known: dict[str, Point] = {}
        self._misdirected: dict[str, list[str]] = {}
        window = bundle.window
        nodes = frozenset(bundle.nodes)
        by_key = {bundle.metrics_key(n): n for n in bundle.nodes}
        for rel in bundle.files:
            if rel.startswith("metrics/series/") and rel.endswith(".err"):
                self._failed.setdefault(rel.split("/")[2], []).append(rel)
                continue
            named = _SERIES.match(rel)
            node = by_key.get(named.group(1), named.group(1)) if named else None
            if named is None or node not in nodes:
                continue
            time = int(named.group(2)) / 1000
            if window is None or window[0] - 1 <= time <= window[1] + 1:
                self._series_files.setdefault(str(node), []).append((time, rel))
        self.before = cache(self._before)
        self.after = cache(self._after)
        self.series = cache(self._series)
        self.missing = cache(self._missing)

    @classmethod
    def from_bundle(cls, bundle: Bundle) -> Metrics:
        """Return the bundle's shared ``Metrics`` instance, creating it on first use."""
        return bundle.once("metrics", lambda: cls(bundle))

    def file(self, node: str, *, before: bool = False) -> str:
        """Return the path of a node's final scrape, or its initial scrape if ``before`` is true."""
        return f"metrics/{self.bundle.metrics_key(node)}{'-before' if before else ''}.prom"

    def _load(self, rel: str, wanted: Sequence[str]) -> Scrape | None:
        data = self.bundle.read_bytes(rel, prom.SCRAPE_CAP)
        if not data:
            return None
        before = len(self._known)
        scrape = prom.parse(data, wanted, rel, NEEDLES, self._known)
        grown = prom.SERIES_BYTES * (len(self._known) - before)
        if not self.bundle.budget.keep(rel, prom.POINT_BYTES * scrape.size + grown):
            return None
        if scrape.cut or not scrape.whole:
            self.bundle.problem(f"{rel} is damaged: missing metrics are unknown")
        return scrape if scrape.last_family else None

    def _before(self, node: str) -> Scrape | None:
        return self._load(self.file(node, before=True), _AT_ENDS)

    def _after(self, node: str) -> Scrape | None:
        return self._own(node, self._load(self.file(node), _AT_ENDS))

    def _own(self, node: str, scrape: Scrape | None) -> Scrape | None:
        """Return the scrape, or None if another node answered at this node's address."""
        first = self.before(node)
        own = _identity(first) if first is not None else None
        if scrape is None or own is None or _identity(scrape) in (None, own):
            return scrape
        self._misdirected.setdefault(node, []).append(scrape.file)
        return None

    def misdirected(self, node: str) -> list[str]:
        """Return the paths of scrapes that were meant for this node but reached another node."""
        self.series(node)
        self.after(node)
        return sorted(self._misdirected.get(node, []))

    def _series(self, node: str) -> list[tuple[float, Scrape]]:
        files = sorted(self._series_files.get(node, []))
        step = -(-len(files) // SERIES_MAX) or 1
        chosen = files[::step]
        if files and chosen[-1] != files[-1]:
            chosen.append(files[-1])
        loaded = ((t, self._own(node, self._load(rel, _IN_SERIES))) for t, rel in chosen)
        return [(time, scrape) for time, scrape in loaded if scrape is not None]

    def _missing(self, node: str) -> Mapping[str, str]:
        """Return the families that a node should export but does not. They count as unknown.

        Only the last scrape is checked. During an earlier scrape, the first message may not have
        reached all counters yet.
        """
        last = self.after(node) or next((s for _, s in reversed(self.series(node))), None)
        if last is None:
            return {}
        wanted = FAMILIES if last is self.after(node) else SERIES_FAMILIES
        text = self.bundle.read_bytes(last.file, prom.SCRAPE_CAP) or b""
        return families.missing(wanted, last, text, self.before(node))

    def failed_scrapes(self, node: str) -> list[str]:
        """Return the paths of the .err files that record failed attempts to scrape a node."""
        key = self.bundle.metrics_key(node)
        ends = (f"metrics/{key}.prom.err", f"metrics/{key}-before.prom.err")
        failed = [rel for rel in ends if self.bundle.exists(rel)]
        return failed + self._failed.get(key, [])

    def ends(self, node: str, family: str) -> tuple[Scrape | None, Scrape] | str:
        """Return a node's scrapes from the start and the end of the measurement.

        If the node started during the measurement or was only scraped once, the result is ``(None,
        after)``. The caller should then assume that the counters started at 0.

        If a required scrape or the metric family is missing, an error message is returned instead.
        """
        series = [s for _, s in self.series(node)] if family in SERIES_FAMILIES else []
        after = self.after(node) or (series[-1] if series else None)
        before = self.before(node) or (series[0] if series else None)
        if after is None and self.misdirected(node):
            return f"another node answered at the address of {node}"
        if after is None:
            reason = self.bundle.error(self.file(node))
            return f"the final metrics of {node} are missing" + (f" ({reason})" if reason else "")
        if family in self.missing(node):
            return f"{node} does not export {self.missing(node)[family]}"
        if not after.known(family):
            return f"{after.file} does not have {family}"
        if self.bundle.scraped_once:
            return None, after
        started = _start_time(after)
        window = self.bundle.window
        if before is None:
            if started is not None and window is not None and started >= window[0] - 1:
                return None, after
            return f"the initial scrape of {node} is missing"
        if before.file == after.file:
            return f"there is only one scrape of {node}"
        was = _start_time(before)
        if started is not None and was is not None and started > was + 1:
            return None, after
        if not before.known(family):
            return f"{before.file} does not have {family}"
        return before, after

    def seconds(self, node: str) -> float | None:
        """Return the number of seconds that a node's counter increases cover, or None if unknown.

        This is normally the length of the measurement. If the node was only scraped once, it is the
        uptime of the process.
        """
        window, after = self.bundle.window, self.after(node)
        if window is None or not self.bundle.scraped_once:
            return window[1] - window[0] if window else None
        if after is None or (started := _start_time(after)) is None:
            return None
        # WuKongIM's script scrapes each node only after it has profiled the previous node.
        scraped = max([window[1], *(point.value for point in after.points(prom.LAST_GC))])
        return scraped - started if scraped > started else None

    def start_times(self, node: str) -> list[float]:
        """Return the start times of a node's process. Each observed restart adds one entry."""
        scrapes = [self.before(node), *(s for _, s in self.series(node)), self.after(node)]
        times = [t for s in scrapes if s is not None and (t := _start_time(s)) is not None]
        return [t for i, t in enumerate(times) if i == 0 or abs(t - times[i - 1]) > 1]

    def histogram(self, node: str, family: str, labels: Labels) -> Histogram | str:
        """Return a histogram of the values that a node observed during the measurement.

        If the metric is missing or damaged, an error message is returned instead.
        """
        ends = self.ends(node, family)
        if isinstance(ends, str):
            return ends
        result = prom.histogram(*ends, family, labels)
        creations = {"stage": CREATION}
        if result is not None and self.with_warmup and (family == SEND or labels == creations):
            if APPEND_STAGE in self.missing(node):
                return f"{node} does not export {APPEND_STAGE}"
            # The warm-up creates the channels. That takes up to a second each on a healthy cluster,
            # and would be the p99 of the sends.
            result = result.without(prom.histogram(*ends, APPEND_STAGE, creations) or prom.EMPTY)
        return f"{ends[1].file}: {family} is damaged" if result is None else result

    def increase(
        self, node: str, family: str, where: Where | None = None
    ) -> tuple[float, list[Point]] | str:
        """Return a counter's total increase during the measurement, and the series that increased.

        If the metric is missing or damaged, an error message is returned instead.
        """
        ends = self.ends(node, family)
        if isinstance(ends, str):
            return ends
        result = prom.increase(*ends, family, where)
        return f"{ends[1].file}: {family} is damaged" if result is None else result

    def idle_rate(self, family: str) -> float | None:
        """Return the per-second rate of a counter while the cluster was idle before the load.

        The rate is summed over all nodes. The result is None if the rate is zero or unknown.
        """
        rates = []
        for node in self.bundle.nodes:
            name = rf"metrics/idle/{re.escape(self.bundle.metrics_key(node))}/(\d{{13}})\.prom\.gz"
            files = [match for file in self.bundle.files if (match := re.fullmatch(name, file))]
            if len(files) != 2:
                return None
            before, after = (self._load(file[0], [family]) for file in files)
            grown = prom.increase(before, after, family, None) if before and after else None
            if grown is None:
                return None
            rates.append(1000 * grown[0] / (int(files[1][1]) - int(files[0][1])))
        return sum(rates) or None

    def grown(self, node: str, family: str) -> list[tuple[float, Point]] | None:
        """Return ``(increase, series)`` pairs that show how a counter grew during the measurement.

        The result is None if the metric is missing or damaged.
        """
        ends = self.ends(node, family)
        return None if isinstance(ends, str) else prom.grown(*ends, family)

    def lacks(self, node: str, family: str) -> bool:
        """Return whether a metric is missing or damaged although the node was scraped."""
        scraped = self.after(node) and (self.before(node) or self.bundle.scraped_once)
        return family in self.missing(node) or bool(scraped and self.grown(node, family) is None)

    def growth_by(self, node: str, family: str, label: str) -> dict[str, float]:
        """Return a counter's increase during the measurement, grouped by the values of one label.

        For example, the label "result" could give ``{"ok": 980, "error": 20}``. The dictionary is
        empty if the increase is unknown.
        """
        grown_by: dict[str, float] = defaultdict(float)
        for growth, point in self.grown(node, family) or ():
            grown_by[point.labels.get(label, "")] += growth
        return dict(grown_by)

    def between(self, node: str) -> list[tuple[float, Scrape]]:
        """Return a node's periodic scrapes during the measurement as ``(time, scrape)`` pairs."""
        start = self.bundle.window[0] if self.bundle.window and self.before(node) else 0.0
        return [(time, scrape) for time, scrape in self.series(node) if time >= start]

    def scrapes(self, node: str, family: str) -> list[Scrape]:
        """Return a node's scrapes in chronological order.

        Scrapes in which the given metric family is unknown are skipped.
        """
        middle = [s for _, s in self.between(node)] if family in SERIES_FAMILIES else []
        return [
            s
            for s in (self.before(node), *middle, self.after(node))
            if s is not None and s.known(family) and family not in self.missing(node)
        ]

    def levels(self, node: str, family: str) -> list[float]:
        """Return the values of a gauge over time, with one value per scrape.

        If the gauge has several series, they are added up. Scrapes without the gauge are skipped.
        """
        series = (scrape.points(family) for scrape in self.scrapes(node, family))
        return [sum(point.value for point in points) for points in series if points]

    def steps(self, node: str, family: str) -> list[tuple[float, float, Scrape, Scrape]]:
        """Return the intervals between a node's consecutive periodic scrapes.

        Each interval is a tuple ``(start_time, end_time, start_scrape, end_scrape)``. Scrapes in
        which the metric family is unknown are skipped.
        """
        if family in self.missing(node):
            return []
        series = [(t, s) for t, s in self.series(node) if s.known(family)]
        return [(a[0], b[0], a[1], b[1]) for a, b in itertools.pairwise(series)]

    def cite(self, scrape: Scrape, point: Point) -> Citation:
        """Return a citation that points to one metric value in a scrape file."""
        return self.bundle.cite(scrape.file, series=point.series, value=point.value)

    def cite_counter(self, node: str, family: str, points: Sequence[Point]) -> list[Citation]:
        """Return citations of a counter's values at the end and the start of the measurement.

        Only the first two series in ``points`` are cited. If ``points`` is empty, the first series
        of the metric family is cited.
        """
        ends = self.ends(node, family)
        if isinstance(ends, str):
            return []
        citations: list[Citation] = []
        for point in points[:2] or ends[1].families.get(family, [])[:1]:
            old = ends[0].families.get(family, []) if ends[0] is not None else []
            citations.append(self.cite(ends[1], point))
            citations += [
                self.cite(ends[0], p) for p in old if ends[0] and p.series == point.series
            ]
        return citations or [self.bundle.cite(ends[1].file)]

    def cite_histogram(self, node: str, family: str, labels: Labels) -> list[Citation]:
        """Return citations of a histogram's count and sum at the start and end of the window.

        If several series match ``labels``, the series with the most observations is cited.
        """
        ends = self.ends(node, family)
        if isinstance(ends, str):
            return []
        points = ends[1].points(family, **labels)
        counts = [p for p in points if p.name.endswith("_count")]
        if not counts:
            return [self.bundle.cite(ends[1].file)]
        most = min(counts, key=lambda p: (-p.value, p.series))
        total = [p for p in points if p.name.endswith("_sum") and p.labels == most.labels]
        return self.cite_counter(node, family, [most, *total[:1]])


def _identity(scrape: Scrape) -> str | None:
    """Return the id of the node that answered a scrape, None if unknown."""
    point = scrape.first(ACTIVE)
    return point.labels.get("node_id") if point is not None else None


def _start_time(scrape: Scrape) -> float | None:
    point = scrape.first(STARTED)
    return point.value if point is not None and point.value > 0 else None
