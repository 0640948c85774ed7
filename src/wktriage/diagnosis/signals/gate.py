"""Computes signals from the results of the gate, which is the load test in WuKongIM's CI.

The signals cover the pass criteria, client latency, host usage and outcome of the test.
"""

from __future__ import annotations

import re
from statistics import median

from wktriage.bundle.readers import gate
from wktriage.bundle.readers.gate import LATENCY_CRITERIA, OPERATIONS, Cut, GateRun, in_bundle
from wktriage.bundle.readers.prom import EMPTY, Histogram
from wktriage.core.model import Citation
from wktriage.diagnosis.signals.context import CitedValue, Context, Found, of_gate, ratio
from wktriage.diagnosis.signals.hosts import FULL_CPU_SHARE
from wktriage.diagnosis.signals.metrics import ADMISSIONS, APPEND_STAGE, CREATION, SEND, is_tick
from wktriage.diagnosis.signals.servers import SENDS
from wktriage.diagnosis.text import join

RECEIVE_ERRORS = ("losses", "duplicates", "corruptions", "sequence_regressions")
JIFFIES_PER_SECOND = 100
SHARED_BOUND_S = 1.0
"""The only bucket bound near the gate's limits that client and server histograms have in common."""

_HISTOGRAM_KEYS = {"hot": "hot_sendack", "cold": "cold_first_create_sendack", "sync": "full_sync"}
_NO_REPORT = f"the gate's {gate.FINAL} or {gate.WARMED_UP} can't be used"
_NO_COUNTERS = f"the gate's {gate.COORDINATOR_LOG} has too few counters"


def _cite(ctx: Context, pointer: str) -> list[Citation]:
    """Cite a value at the end of the run, and at the end of its warm-up."""
    files = (in_bundle(gate.FINAL), in_bundle(gate.WARMED_UP))
    return [citation for file in files for citation in ctx.document(file, pointer)[1]]


def _cite_cut(ctx: Context, cut: Cut, counter: str) -> Citation:
    file, value = in_bundle(gate.COORDINATOR_LOG), getattr(cut.messages, counter)
    return ctx.bundle.cite(file, line=cut.line, pointer=f"/messages/{counter}", value=value)


def _count_above(observed: Histogram, seconds: float) -> float:
    return (observed.share_above(seconds) or 0.0) * observed.count


def _count_slow(run: GateRun, operation: gate.Operation) -> float:
    """Return how many operations were above their lowest limit, or a lower bound for that."""
    observed = run.latencies(operation) or EMPTY
    counted = (run.share_over_limit(operation) or 0.0) * observed.count
    return counted or _count_above(observed, run.limit(operation) or 0.0)


@of_gate(*LATENCY_CRITERIA, why=_NO_REPORT)
def _over_limits(ctx: Context, run: GateRun, _node: str) -> Found:
    return {
        name: CitedValue(
            run.share_over_limit(operation, percentile),
            _cite(ctx, f"/latency/{_HISTOGRAM_KEYS[operation]}/count"),
        )
        if percentile in gate.limited_percentiles(run.final, operation)
        else "the gate has no limit for this percentile"
        for name, (operation, percentile) in LATENCY_CRITERIA.items()
    }


@of_gate("sends_slow_share", "client_latency_mean", "gate_time_outside_servers", why=_NO_REPORT)
def _at_clients(ctx: Context, run: GateRun, _node: str) -> Found:
    """Return the clients' share of slow sends, mean latency, and time outside the servers.

    A send is slow if it exceeds the gate's p95 or p99 limit. Latencies are per attempt, as in the
    servers' metrics.
    """
    hot, cold, unwritten, unanswered = map(
        run.latencies, ("hot", "cold", "unwritten", "unanswered")
    )
    if not (hot and cold and unwritten and unanswered and unanswered.mean):
        return {}
    slow = _count_slow(run, "hot") + _count_slow(run, "cold")
    mean, inside = (unwritten.mean or 0.0) + unanswered.mean, ctx.number("send_server_latency_mean")
    cites = _cite(ctx, "/latency/send_write_to_ack/sum_nanos")
    return {
        "sends_slow_share": CitedValue(ratio(slow, hot.count + cold.count), cites),
        "client_latency_mean": CitedValue(mean, cites),
        "gate_time_outside_servers": CitedValue(inside and max(0.0, mean - inside), cites),
    }


@of_gate("gate_late_only_at_clients", why="no send took over 1 s, or a histogram is missing")
def _late_at_clients(ctx: Context, run: GateRun, _node: str) -> Found:
    """Return the share of the clients' late sends that were not late in the servers."""
    late = _count_above(run.latencies("unanswered") or EMPTY, SHARED_BOUND_S)
    in_servers, cites = 0.0, _cite(ctx, "/latency/send_write_to_ack/count")
    for node in ctx.nodes:
        if isinstance(handled := ctx.metrics.histogram(node, SEND, SENDS), str):
            return handled
        in_servers += _count_above(handled, SHARED_BOUND_S)
        cites += ctx.metrics.cite_histogram(node, SEND, SENDS)[:1]
    return CitedValue(ratio(max(0.0, late - in_servers), late), cites)


@of_gate("send_errors", "send_error_ratio", "recv_errors", "recv_error_ratio", why=_NO_COUNTERS)
def _errors(ctx: Context, run: GateRun, _node: str) -> Found:
    """Return the counts and ratios of failed sends and receives, including the warm-up's.

    A failure in the warm-up also fails the gate. A send only counts as failed after its last retry.
    """
    if run.final is None and not run.cuts:
        return {}
    messages, found = run.final.messages if run.final else run.cuts[-1].messages, {}
    for kind, counters in (("send", ("terminal",)), ("recv", RECEIVE_ERRORS)):
        count = sum(getattr(messages, name) for name in counters)
        cites = [
            _cite(ctx, f"/messages/{name}")[0] if run.final else _cite_cut(ctx, run.cuts[-1], name)
            for name in counters
        ]
        found[f"{kind}_errors"] = CitedValue(count, cites)
        tried = (ctx.number("messages_sent") or 0.0) + count
        found[f"{kind}_error_ratio"] = CitedValue(ratio(count, tried), cites)
    return found


@of_gate("offered_rate", "messages_sent", "sent_rate", "achieved_rate_ratio", why=_NO_COUNTERS)
def _rates(ctx: Context, run: GateRun, _node: str) -> Found:
    if run.result is None or len(run.cuts) < 2:
        return {}
    (first, last), offered = run.cuts, run.result.offered_rate_per_second
    # After a drain, the last warm-up sends are also acknowledged. The gate excludes them.
    before = "sent" if last.kind == "terminal" else "send_acknowledged"
    acknowledged = max(0, last.messages.send_acknowledged - getattr(first.messages, before))
    seconds = last.time - first.time
    due = offered * min(seconds, run.result.measured_duration_seconds)
    cites = [_cite_cut(ctx, last, "send_acknowledged"), _cite_cut(ctx, first, before)]
    return {
        "offered_rate": CitedValue(
            *ctx.document(in_bundle(gate.RESULT), "/offered_rate_per_second")
        ),
        "messages_sent": CitedValue(acknowledged, cites),
        "sent_rate": CitedValue(ratio(acknowledged, seconds), cites),
        "achieved_rate_ratio": CitedValue(min(1.0, acknowledged / due) if due > 0 else None, cites),
    }


@of_gate("gate_failed_operations", "gate_latency_breaches", "gate_drained", why=_NO_REPORT)
def _other_criteria(ctx: Context, run: GateRun, _node: str) -> Found:
    if (final := run.final) is None:
        return {}
    failed = final.sync.failures + final.lifecycle.product_failures + final.meta_create.errors
    pointers = ("/sync/failures", "/lifecycle/product_failures", "/meta_create/errors")
    warned = [c for name in OPERATIONS for c in _cite(ctx, f"/latency/warnings/{name}")[:1]]
    found = {
        "gate_failed_operations": CitedValue(
            failed, [_cite(ctx, pointer)[0] for pointer in pointers]
        ),
        "gate_latency_breaches": CitedValue(sum(final.latency.warnings.values()), warned),
    }
    if run.result and run.result.product_queue_evidence_complete:
        answered = final.messages.sent <= final.messages.send_acknowledged + final.messages.terminal
        emptied, cites = ctx.document(in_bundle(gate.RESULT), "/product_queues_converged")
        found["gate_drained"] = CitedValue(answered and emptied, cites)
    return found


@of_gate("gate_passed", "gate_lost_pace", "workers_lost", why="the gate did not record its end")
def _ending(ctx: Context, run: GateRun, _node: str) -> Found:
    found = {}
    if run.result:
        found["gate_passed"] = CitedValue(
            run.passed, ctx.document(in_bundle(gate.RESULT), "/outcome")[1]
        )
    if run.ending:
        # Every second the coordinator grants each worker its sends, and gives up if that is late.
        late = run.ending.codes.get("grant_failure_code") in ("delivery", "tick", "coverage")
        cite = ctx.bundle.cite(in_bundle(gate.COORDINATOR_LOG), line=run.ending.line)
        found["gate_lost_pace"] = CitedValue(
            late and "worker_runtime_code" not in run.ending.codes, [cite]
        )
    if ctx.bundle.exists(file := in_bundle(gate.CONTINUITY)):
        lost = [name for name in run.dead if name.startswith("worker")]
        found["workers_lost"] = CitedValue(join(lost) or "none", [ctx.bundle.cite(file)])
    return found


@of_gate("node_exited", why="the gate did not record its end")
def _exited(ctx: Context, run: GateRun, node: str) -> Found:
    if not ctx.bundle.exists(file := in_bundle(gate.CONTINUITY)):
        return {}
    line = run.dead.get(ctx.bundle.metrics_key(node).replace("node", "service-"))
    return CitedValue(line is not None, [ctx.bundle.cite(file, line=line)])


@of_gate(
    "gate_node_standstill",
    why="some nodes were not scraped at both the start and the end of the measurement",
)
def _standstill(ctx: Context, _run: GateRun, node: str) -> Found:
    """Return for how many seconds a node did not run, from the timer ticks that it missed.

    The gate does not probe the nodes. However, each node sends 20 ticks per second to its channel
    reactors, and Go drops ticks while a process is not running. The gate scrapes all nodes at once,
    so their counts are comparable.

    For example, the peers count 660 and 662 ticks in 33 s, and this node counts 580, which is 80
    fewer. The peers' difference of 2 is subtracted as noise. The remaining 78 ticks are about 4 s.
    """
    ticks, cites = {}, []
    for name in sorted(ctx.nodes, key=lambda name: name != node):
        grown = ctx.metrics.increase(name, ADMISSIONS, is_tick)
        if isinstance(grown, str) or not grown[0]:
            return {}
        ticks[name] = grown[0]
        cites += ctx.metrics.cite_counter(name, ADMISSIONS, grown[1])[:2]
    own, fewest, most = ticks.pop(node), min(ticks.values()), max(ticks.values())
    # All nodes miss ticks on a CPU-saturated host, so subtract the spread among the peers.
    missed = max(0.0, fewest - own - (most - fewest))
    return CitedValue(missed / most * (ctx.metrics.seconds(node) or 0.0), cites)


@of_gate("channel_metadata_created_ratio")
def _created_on_purpose(_ctx: Context, _run: GateRun, _node: str) -> Found:
    return "the gate creates channels on purpose"


@of_gate("gate_hot_creating_share", "gate_creation_mean", why=_NO_REPORT)
def _hot_creations(ctx: Context, run: GateRun, _node: str) -> Found:
    """Return which share of the slow hot sends must have waited for a channel's creation.

    The gate counts the first send to a group as hot. If 1055 creations exceeded the hot limit but
    only 940 cold sends did, the other 115 creations delayed hot sends. The result also has the mean
    creation time in seconds.
    """
    labels = {"stage": CREATION, "result": "ok"}
    by_node = [ctx.metrics.histogram(node, APPEND_STAGE, labels) for node in ctx.nodes]
    created = sum((each for each in by_node if not isinstance(each, str)), EMPTY)
    cites = [c for n in ctx.nodes for c in ctx.metrics.cite_histogram(n, APPEND_STAGE, labels)[:1]]
    found = {"gate_creation_mean": CitedValue(created.mean, cites)}
    hot, cold, limit = run.latencies("hot"), run.latencies("cold"), run.limit("hot")
    answered = (ctx.number("sendack_rate") or 0.0) * (ctx.number("window_seconds") or 0.0)
    if hot and cold and limit and answered and (slow_hot := _count_slow(run, "hot")):
        # Servers and clients use different buckets. Round each bound down, so that every cold send
        # with a slow creation is subtracted.
        bound = _bound_up_to(created, limit)
        # The clients begin to count up to a second before the nodes are scraped.
        slow_creations = _count_above(created, bound) * (hot.count + cold.count) / answered
        unclaimed = max(0.0, slow_creations - _count_above(cold, _bound_up_to(cold, bound)))
        found["gate_hot_creating_share"] = CitedValue(min(1.0, unclaimed / slow_hot), cites)
    return found


def _bound_up_to(observed: Histogram, seconds: float) -> float:
    return max((upper for upper, _ in observed.buckets if upper <= seconds), default=0.0)


def _host_values(ctx: Context, files: str, metric: str) -> list[tuple[float, Citation]]:
    """Return a metric's values in those of the host's scrapes whose name matches ``files``."""
    return [
        (float(value[1]), ctx.bundle.cite(file, line=number))
        for file in ctx.bundle.files
        if re.fullmatch(in_bundle(rf"metrics/host-{files}\.prom"), file)
        for number, line in ctx.bundle.grep(file, metric.encode())
        if (value := re.search(rb" (\d{1,18}(?:\.\d{1,18})?)$", line))
    ]


@of_gate("host_cpu_busy", why="the gate did not record the resource usage of its host")
def _host_busy(ctx: Context, run: GateRun, _node: str) -> Found:
    """Return the host's CPU utilization, as the median of the gate's samples.

    It is at least ``FULL_CPU_SHARE`` if the gate's report counts half of its samples or more as
    high. The scrapes before and after are left out: they mostly measure the script's own work.
    """
    samples = _host_values(ctx, r"node-1-sample-\d+", "wkbench_host_cpu_busy_percent")
    shares, cites = [value / 100 for value, _ in samples], [cite for _, cite in samples]
    least = 0.0
    if run.final and (last := run.final.resources.capacity).samples:
        shares.append(last.host_cpu_percent_basis_points[0] / 10_000)
        cites += _cite(ctx, "/resources/capacity/samples")
        full, taken = last.cpu_high_samples[0], last.samples
        if run.warmed_up:
            full -= run.warmed_up.resources.capacity.cpu_high_samples[0]
            taken -= run.warmed_up.resources.capacity.samples
        least = FULL_CPU_SHARE if 2 * full >= taken > 0 else 0.0
    return CitedValue(min(1.0, max(least, median(shares))), cites) if shares else {}


@of_gate(
    "containers_cpu_of_host", "foreign_cpu_of_host", why="the CPU usage of a process is unknown"
)
def _host_shares(ctx: Context, _run: GateRun, _node: str) -> Found:
    before, after = (
        _host_values(ctx, f"load-{phase}", "wukongim_process_cpu_jiffies_total")
        for phase in ("before", "after")
    )
    cpus, busy, seconds = map(ctx.number, ("host_ncpu", "host_cpu_busy", "window_seconds"))
    nodes = [cores for node in ctx.nodes if (cores := ctx.number("node_cpu_cores", node))]
    if not (after and cpus and busy and seconds and len(nodes) == len(ctx.nodes)):
        return {}
    jiffies = max(0.0, sum(value for value, _ in after) - sum(value for value, _ in before))
    ours = min(busy, (sum(nodes) + jiffies / JIFFIES_PER_SECOND / seconds) / cpus)
    cites = [*ctx.cites("host_cpu_busy")[:2], *ctx.cites("node_cpu_cores")]
    return {
        "containers_cpu_of_host": CitedValue(ours, cites),
        "foreign_cpu_of_host": CitedValue(busy - ours, cites),
    }


@of_gate("disk_free_ratio", why="the gate did not record the resource usage of its host")
def _disk_free(ctx: Context, _run: GateRun, _node: str) -> Found:
    free, size = (
        _host_values(ctx, "node-1-after", f"node_filesystem_{kind}_bytes")
        for kind in ("avail", "size")
    )
    return (
        CitedValue(ratio(free[0][0], size[0][0]), [free[0][1], size[0][1]]) if free and size else {}
    )
