"""Signals about each node's state: started, reachable, frozen, stopped or restarted."""

from __future__ import annotations

from bisect import bisect_right
from collections.abc import Iterable, Sequence
from functools import partial
from itertools import dropwhile, pairwise

from wktriage.bundle.readers.health import Probe
from wktriage.bundle.readers.jsonl import Row
from wktriage.bundle.readers.usage import Busy, UsageSample
from wktriage.bundle.readers.usage import events as container_events
from wktriage.core.model import Citation
from wktriage.core.times import parse_time
from wktriage.diagnosis.signals.context import (
    CitedValue,
    Context,
    Found,
    of_nodes,
    of_run,
    quantile,
    within,
)
from wktriage.diagnosis.signals.hosts import cpu_samples
from wktriage.diagnosis.signals.metrics import STARTED

GONE_STATES = ("exited", "dead", "missing", "removing")

GONE_S = 10.0
"""Seconds without a docker stats row (normal: every 4-5 s) after which a container is gone."""

PROBE_STALLED_S = 0.5
"""A healthz response that takes this many seconds is a stall. Normally it takes milliseconds, as it
does no checks and no I/O."""

FROZEN_STALLS = 3
"""A node is frozen if it stalls at least this many times while its peers answer."""

IDLE_CORES = 0.005

BUSY_CORES = 0.05
"""The CPU usage, in cores, at which a peer counts as busy. For comparison, Raft uses 0.02."""

IDLE_SHARE = 0.1
"""A node is frozen if it uses no CPU in at least this share of samples while a peer is busy."""

RECENT_S = 300.0
"""A start is recent if it was at most this many seconds before the window. This is Kubernetes'
maximum restart backoff, so a crash loop cannot go unnoticed."""

TOGETHER_S = 60.0
"""Nodes that start within this many seconds were started together. A node waits 30 s for its peers
(lifecycle.go), and may need a second attempt."""

NOT_PROBED = "the node was neither probed nor scraped"
NO_STATES = "container states are not recorded"


def _count(each: str, ctx: Context) -> Found:
    """Return for how many nodes a signal is true."""
    known = [s for n in ctx.nodes if (s := ctx.signal(each, n)).value is not None]
    holding = [s for s in known if s.value]
    cites = [c for s in holding for c in s.citations[:2]] or [s.citations[0] for s in known]
    return CitedValue(len(holding), cites)


for _name in ("never_up", "unreachable", "frozen", "restarted"):
    of_run(f"nodes_{_name}", why="the value is unknown for every node")(
        partial(_count, f"node_{_name}")
    )


def _event(signs: Iterable[CitedValue], searched: Sequence[Citation]) -> CitedValue:
    """Combine the signs of an event into a signal that is true since the earliest of them.

    If there are no signs, the signal is false and cites the evidence that was searched.
    """
    ordered = sorted(signs, key=lambda s: float("inf") if s.since is None else s.since)
    if not ordered:
        return CitedValue(False, searched)
    cites = [c for sign in ordered for c in sign.cites[:2]]
    return CitedValue(True, cites, ordered[0].since, ordered[0].not_before)


# -- up and reachable -----------------------------------------------------------------------------


def _probes(ctx: Context, node: str) -> list[Probe]:
    """Return the node's healthz probes in the window."""
    probes = ctx.health.get(node, [])
    return [p for p in probes if p.kind == "healthz" and within(ctx.window, p.time)]


def _cite_probes(ctx: Context, probes: Iterable[Probe]) -> list[Citation]:
    """Cite whether probes were answered."""
    return [ctx.bundle.cite("health.jsonl", line=p.line, pointer="/ok", value=p.ok) for p in probes]


@of_run("nodes_expected", why="the bundle names no node")
def _expected(ctx: Context) -> Found:
    if ctx.bundle.topology.nodes:
        return CitedValue(len(ctx.nodes), [ctx.bundle.cite("topology.json")])
    return CitedValue(
        len(ctx.nodes), [c for n in ctx.nodes for c in ctx.cites("node_never_up", n)[:1]]
    )


@of_nodes("node_never_up", why="there are no scrapes, probes or logs of this node")
def _never_up(ctx: Context, node: str) -> Found:
    """A node was up if there is any scrape, successful probe or start-up message in its log."""
    metrics, probes = ctx.metrics, ctx.health.get(node, [])
    files = [metrics.file(node), metrics.file(node, before=True)]
    scraped = [rel for rel in files if ctx.bundle.size(rel)]
    scraped = scraped or [scrape.file for _, scrape in metrics.series(node)[:1]]
    answers = [ctx.bundle.cite(rel) for rel in scraped[:1]]
    answers = answers or _cite_probes(ctx, [p for p in probes if p.ok][:1])
    answers = answers or ctx.cite_templates(ctx.logs[node].matching("internal.app.started")[:1])
    if answers:
        return CitedValue(False, answers)
    # In an older cluster, the log with the start-up message may have been rotated.
    if _attached(ctx) or any(sample.sent for sample in ctx.samples[:1]):
        return "the cluster was running before the collector started"
    failed = [ctx.bundle.cite(rel) for rel in metrics.failed_scrapes(node)[:2]]
    return CitedValue(
        True, failed + _cite_probes(ctx, [p for p in probes if p.kind == "healthz"][-1:])
    )


def _attached(ctx: Context) -> bool:
    return bool(ctx.document("fingerprint.json", "/inputs/mode")[0] == "attached")


@of_nodes("node_down_throughout", why=NOT_PROBED)
def _down_throughout(ctx: Context, node: str) -> Found:
    """A node was down if requests to it failed, and nothing shows it alive in the window."""
    probes = _probes(ctx, node) if ctx.window else ctx.health.get(node, [])
    samples = ctx.usage[node].within(*ctx.span) if node in ctx.usage and ctx.span else []
    running = [s for s in samples if s.state not in GONE_STATES and s.memory]
    files = [ctx.metrics.file(node), ctx.metrics.file(node, before=True)]
    scrapes = [] if probes else [ctx.bundle.cite(rel) for rel in files if ctx.bundle.size(rel)]
    answers = _cite_probes(ctx, [p for p in probes if p.ok][:1])
    if alive := answers or scrapes or ctx.cite_usage(node, running[:1]):
        return CitedValue(False, alive)
    if ctx.bundle.scraped_once and not ctx.usage:
        return "the node was only probed after the measurement"
    failed = [ctx.bundle.cite(rel) for rel in ctx.metrics.failed_scrapes(node)[:2]]
    return CitedValue(True, _cite_probes(ctx, [*probes[:1], *probes[-1:]]) + failed)


@of_nodes("node_absent", why="processes are not recorded")
def _absent(ctx: Context, node: str) -> Found:
    """Return whether no process of this node was seen, although other processes were recorded."""
    samples = ctx.usage_of(node)
    # Ignore samples without state and memory: the request failed.
    answered = [s for s in samples if s.state or s.memory is not None]
    seen = [s for s in answered if s.state not in (*GONE_STATES, "created")]
    never_up = ctx.signal("node_never_up", node)
    logs = [f for k in ("app", "compose") if ctx.bundle.size(f := f"logs/{k}/{node}.log")]
    present = ctx.cite_usage(node, seen[:1]) or (never_up.citations if not never_up.value else ())
    if present := present or [ctx.bundle.cite(rel) for rel in logs[:1]]:
        return CitedValue(False, present)
    recorded = [c for n in ctx.usage for c in ctx.cite_usage(n, ctx.usage[n].samples[:1])]
    known = recorded and never_up.value is True
    return CitedValue(True if known else None, [*never_up.citations[:2], *recorded[:2]])


@of_nodes(
    "node_unreachable_seconds",
    "node_unreachable_ratio",
    cluster="max",
    why="/healthz was not probed",
)
def _unanswered(ctx: Context, node: str) -> Found:
    """Return how long a node did not answer: the time from each failed probe to the next probe."""
    probes = _probes(ctx, node)
    if not probes or ctx.window is None:
        return {}
    failed = [p for p in probes if not p.ok]
    times = [*(p.time for p in probes), max(probes[-1].time, ctx.window[1])]
    seconds = sum(end - p.time for p, end in zip(probes, times[1:], strict=True) if not p.ok)
    cites = _cite_probes(ctx, (failed or probes)[:2])
    return {
        "node_unreachable_seconds": CitedValue(seconds, cites),
        "node_unreachable_ratio": CitedValue(len(failed) / len(probes), cites),
    }


@of_nodes("node_unreachable", "node_unreachable_at_end", why=NOT_PROBED)
def _unreachable(ctx: Context, node: str) -> Found:
    metrics, probes = ctx.metrics, _probes(ctx, node)
    failed = [p for p in probes if not p.ok]
    signs: list[CitedValue] = []
    # A single failed probe is noise; two in a row, or 5 % of all, are not.
    in_a_row = any(not a.ok and not b.ok for a, b in pairwise(probes))
    start, end = ctx.window or (None, None)
    if failed and (in_a_row or len(failed) >= 0.05 * len(probes)):
        good = [p.time for p in probes if p.ok and p.time < failed[0].time]
        cites = _cite_probes(ctx, failed[:2])
        signs.append(CitedValue(True, cites, failed[0].time, good[-1] if good else start))
    before = f"{metrics.file(node, before=True)}.err"
    lost = [ctx.bundle.cite(f) for f in metrics.failed_scrapes(node) if f != before]
    if lost and (failed or not probes):
        signs.append(CitedValue(True, lost[:3], end, start))
    scraped = metrics.file(node)
    scrapes = [ctx.bundle.cite(scraped)] if ctx.bundle.size(scraped) else []
    last = _cite_probes(ctx, probes[-1:])
    if not last and ctx.bundle.exists(f"{scraped}.err"):
        at_end = CitedValue(True, [ctx.bundle.cite(f"{scraped}.err")])
    else:
        at_end = CitedValue(bool(probes) and not probes[-1].ok, last or lost or scrapes)
    searched = _cite_probes(ctx, probes[:1]) + (lost or scrapes)[:1]
    return {"node_unreachable": _event(signs, searched), "node_unreachable_at_end": at_end}


# -- frozen ---------------------------------------------------------------------------------------


@of_nodes("node_healthz_p99_ms", why="/healthz did not respond during the measurement")
def _healthz(ctx: Context, node: str) -> Found:
    probes = [p for p in _probes(ctx, node) if p.took is not None]
    p99 = quantile([(p.took or 0.0) * 1000 for p in probes if p.ok], 0.99)
    return CitedValue(p99, _cite_probes(ctx, probes[:1]))


@of_nodes("node_paused", why=NO_STATES)
def _paused(ctx: Context, node: str) -> Found:
    states = _states(ctx, node)
    paused = [s for s in states if s.state == "paused"]
    if signs := _signs(ctx, ctx.events(node), "pause"):
        return _event(signs[:2], ())
    if paused:
        return _state_seen(ctx, node, states, paused)
    return CitedValue(False, ctx.cite_usage(node, states[:1], "state"))


def _states(ctx: Context, node: str) -> list[UsageSample]:
    """Return the samples in the window with the state of a node's container."""
    samples = ctx.usage_of(node)
    if ctx.window is None:
        # Sampling begins before the nodes are started.
        started = dropwhile(lambda s: s.state in GONE_STATES and s.started_at is None, samples)
        samples = list(started) or samples
    return [s for s in samples if s.state is not None and within(ctx.span, s.time)]


def _state_seen(
    ctx: Context, node: str, states: list[UsageSample], found: list[UsageSample]
) -> CitedValue:
    """Return a signal that says that a container entered a state, and when.

    ``found`` is the subset of ``states`` that shows the state. If the very first sample already
    shows it, the start time is unknown.
    """
    before = [s.time for s in states if s.time < found[0].time]
    cites = ctx.cite_usage(node, found[:2], "state")
    return CitedValue(True, cites, found[0].time, before[-1]) if before else CitedValue(True, cites)


@of_nodes("node_standstill_ratio", why="the CPU usage of the nodes was not sampled")
def _standstill(ctx: Context, node: str) -> Found:
    """Return the share of samples in which the node used no CPU while a peer did."""
    samples = {n: cpu_samples(ctx, n) for n in ctx.nodes}
    busy = ctx.bundle.once("busy", lambda: Busy(samples, BUSY_CORES))
    mine = samples[node]
    if not mine or busy.sampled < 2:
        return CitedValue(None)
    still = [s for s in mine if (s.cpu_cores or 0.0) < IDLE_CORES and busy.near(node, s.time)]
    if not still:
        return CitedValue(0, ctx.cite_usage(node, mine))
    before = [s.time for s in mine if s.time < still[0].time] or [(ctx.span or (0.0,))[0]]
    return CitedValue(
        len(still) / len(mine), ctx.cite_usage(node, still), still[0].time, before[-1]
    )


@of_nodes("node_frozen", why="no probe, container state or CPU sample of the node is recorded")
def _frozen(ctx: Context, node: str) -> Found:
    paused, standstill = (ctx.seen(n, node) for n in ("node_paused", "node_standstill_ratio"))
    idle = standstill.amount
    signs = [paused] if paused.value else []
    if idle >= IDLE_SHARE and ctx.value("node_exited", node) is not True:
        signs.append(standstill)
    stalls = ctx.bundle.once("stalls", lambda: {n: _stalls(ctx, n) for n in ctx.nodes})
    others = max((len(slow) for n, slow in stalls.items() if n != node), default=0)
    # A node that uses CPU, but never answers, is cut off, not frozen.
    works = standstill.value is not None and idle < IDLE_SHARE
    stalled = [p for p in stalls[node] if p.ok or not works]
    probes = [p for p in _probes(ctx, node) if p.took is not None]
    if len(stalled) >= max(FROZEN_STALLS, 3 * others):
        good = [p.time for p in probes if p.ok and (p.took or 0) < PROBE_STALLED_S]
        before = [time for time in good if time < stalled[0].time]
        cites = _cite_probes(ctx, stalled[:2])
        signs.append(CitedValue(True, cites, stalled[0].time, before[-1] if before else None))
    searched = [*_cite_probes(ctx, probes[:1]), *paused.cites[:1], *standstill.cites[:1]]
    return _event(signs, searched)


def _stalls(ctx: Context, node: str) -> list[Probe]:
    return [p for p in _probes(ctx, node) if p.took is not None and p.took >= PROBE_STALLED_S]


# -- stopped --------------------------------------------------------------------------------------


@of_nodes("node_exited", "node_oom_killed", why=NO_STATES)
def _gone(ctx: Context, node: str) -> Found:
    states = _states(ctx, node)
    gone = [s for s in states if s.state in GONE_STATES]
    vanished = _vanished(ctx, node)
    exits = [vanished] if vanished.value else []
    exits += [_state_seen(ctx, node, states, gone)] if gone else []
    searched = [
        *([] if vanished.value else vanished.cites),
        *ctx.cite_usage(node, states[:1], "state"),
    ]
    recorded = [s for s in ctx.usage_of(node) if s.oom_killed is not None]
    # The flag describes the last exit. In the first sample, it refers to an exit before the run.
    before = {(s.started_at, s.oom_killed) for s in recorded[:1]}
    killed = [
        sample
        for sample in recorded
        if sample.oom_killed
        and (sample.state in GONE_STATES or (sample.started_at, True) not in before)
    ][:1]
    out_of_memory = [
        CitedValue(True, ctx.cite_usage(node, [s], "oom_killed"), s.time) for s in killed
    ]
    out_of_memory += _signs(ctx, _events_after_window(ctx, node) + ctx.events(node), "oom")
    return {
        "node_exited": _event(exits + _signs(ctx, ctx.events(node), "die"), searched),
        "node_oom_killed": _event(out_of_memory, ctx.cite_usage(node, recorded[:1])),
    }


@of_nodes("node_exited_after", why=NO_STATES)
def _exited_after(ctx: Context, node: str) -> Found:
    """Return whether a node died after the window, while profiles were still being taken."""
    states = [s for s in ctx.usage_of(node) if s.state is not None]
    signs = _signs(ctx, _events_after_window(ctx, node), "die")
    if states and states[-1].state in GONE_STATES and not ctx.value("node_exited", node):
        signs.append(CitedValue(True, ctx.cite_usage(node, states[-1:], "state"), states[-1].time))
    return _event(signs if ctx.window else [], ctx.cite_usage(node, states[-1:], "state"))


def _events_after_window(ctx: Context, node: str) -> list[Row]:
    rows = container_events(ctx.bundle, ctx.nodes).get(node, [])
    return [row for row in rows if ctx.window and (row.time or 0.0) > ctx.window[1]]


@of_nodes("node_stopped_at_end", why=NO_STATES)
def _stopped_at_end(ctx: Context, node: str) -> Found:
    last = _states(ctx, node)[-1:]
    return CitedValue(
        any(s.state in GONE_STATES for s in last), ctx.cite_usage(node, last, "state")
    )


def _signs(ctx: Context, events: Iterable[Row], action: str) -> list[CitedValue]:
    """Return a dated sign for each of the container events that has this action."""
    chosen = (event for event in events if event.data.get("action") == action)
    return [
        CitedValue(True, [ctx.cite_row("events.jsonl", e, "/action")], e.time, e.time)
        for e in chosen
    ]


def _vanished(ctx: Context, node: str) -> CitedValue:
    """Return whether a container disappeared from docker stats, which lists only running ones."""
    usage = ctx.usage.get(node)
    if usage is None or usage.file != "docker-stats.jsonl" or ctx.span is None:
        return CitedValue(None)
    mine = usage.within(*ctx.span)
    cites = ctx.cite_usage(node, mine[-1:])
    last = mine[-1].time if mine else ctx.span[0]
    listed = ctx.bundle.once("listed", lambda: _listed(ctx))
    if not listed or not set(ctx.usage) - {node}:
        return CitedValue(None)
    newest = listed[-1]
    if newest.time - last <= GONE_S:
        return CitedValue(False, cites)
    since = listed[bisect_right(listed, last + 1.0, key=lambda s: s.time)].time
    return CitedValue(True, [*cites, ctx.bundle.cite(usage.file, line=newest.line)], since, last)


def _listed(ctx: Context) -> list[UsageSample]:
    """Return the samples of all containers in the window, ordered by time."""
    samples = [s for usage in ctx.usage.values() for s in usage.samples]
    inside = [s for s in samples if within(ctx.span, s.time)]
    return sorted(inside, key=lambda s: (s.time, -s.line))


# -- restarted ------------------------------------------------------------------------------------


@of_nodes("node_restarted", "node_restarts", why="the start time of the process was not recorded")
def _restarted(ctx: Context, node: str) -> Found:
    """Return whether a node started in the window, from its scrapes, container and log."""
    scraped = [
        CitedValue(True, [ctx.metrics.cite(scrape, point)], point.value, point.value)
        for scrape in ctx.metrics.scrapes(node, STARTED)
        if (point := scrape.first(STARTED)) is not None
    ]
    start, end = ctx.window or (float("inf"), 0.0)
    before = ctx.metrics.before(node)
    already = before.first(STARTED) if before is not None else None
    signs = [
        seen
        for seen in scraped
        if start - 1 < (seen.since or 0) <= end + 1
        and not (already and seen.since == already.value)
    ]
    if len(ctx.metrics.start_times(node)) > 1 and not signs:
        signs = scraped[-1:]
    samples = [sample for sample in ctx.usage_of(node) if sample.started_at]
    sampled = []
    for old, new in pairwise(samples):
        if old.started_at != new.started_at and within(ctx.window, new.time):
            started = parse_time(new.started_at)
            cites = ctx.cite_usage(node, [old, new], "started_at")
            sampled.append(CitedValue(True, cites, started or new.time, started or old.time))
    searched = [c for seen in scraped[:1] for c in seen.cites]
    searched += ctx.cite_usage(node, samples[:1], "started_at")
    logged = []
    for time, file, line in ctx.log_starts(node):
        cites = [ctx.bundle.cite(file, line=line)]
        if start < time <= end:
            logged.append(CitedValue(True, cites, time, time))
        searched = searched or cites
    events = _signs(ctx, ctx.events(node), "start") if ctx.window else []
    sources = (signs, sampled, logged, events)
    restarted = _event([sign for source in sources for sign in source], searched)
    # Each source can miss a start.
    most = max(map(_distinct, sources), key=len)
    restarts = CitedValue(len(most), [sign.cites[-1] for sign in most] or searched)
    return {"node_restarted": restarted, "node_restarts": restarts}


def _distinct(starts: Sequence[CitedValue]) -> list[CitedValue]:
    """Remove duplicate observations of the same process start.

    Times within one second count as equal, because the reported start time varies between scrapes.
    """
    later = [b for a, b in pairwise(starts) if abs((b.since or 0) - (a.since or 0)) > 1]
    return [*starts[:1], *later]


def _first_starts(ctx: Context) -> dict[str, tuple[float, Citation]]:
    """Return when the process in each node's first scrape started."""
    return {
        node: (point.value, ctx.metrics.cite(scrape, point))
        for node in ctx.nodes
        for scrape in ctx.metrics.scrapes(node, STARTED)[:1]
        for point in scrape.points(STARTED)[:1]
    }


@of_nodes("node_recent_start", cluster="max", why="the start time of the process was not recorded")
def _recent_start(ctx: Context, node: str) -> Found:
    starts = ctx.bundle.once("first starts", lambda: _first_starts(ctx))
    if node not in starts or ctx.window is None:
        return CitedValue(None)
    started, cite = starts[node]
    age = ctx.window[0] - started
    # A recent start is normal for a cluster that wktriage started for this run.
    return CitedValue(age if _attached(ctx) and 0 < age <= RECENT_S else 0, [cite])


@of_nodes("node_restarted_before", why="the start time of the process was not recorded")
def _restarted_before(ctx: Context, node: str) -> Found:
    """Return whether a node restarted shortly before the window.

    A recent start counts as a restart if the node had answered a probe earlier, or if a peer
    started more than ``TOGETHER_S`` seconds earlier.
    """
    recent = ctx.seen("node_recent_start", node)
    if not recent.value:
        return CitedValue(False, recent.cites)
    starts = ctx.bundle.once("first starts", lambda: _first_starts(ctx))
    started = starts[node][0]
    answered = [p for p in ctx.health.get(node, []) if p.ok and p.time < started - 1]
    older = [cite for time, cite in starts.values() if time < started - TOGETHER_S]
    earlier = _cite_probes(ctx, answered[-1:]) or older[:1]
    signs = [CitedValue(True, [*recent.cites, *earlier], started, started)] if earlier else []
    return _event(signs, recent.cites)
