"""Signals that compare nodes: failures reported by peers, calls between nodes, lost connections."""

from __future__ import annotations

from dataclasses import dataclass, field

from wktriage.bundle.layout import LOAD_TOOL
from wktriage.bundle.readers import prom
from wktriage.bundle.readers.jsonl import exact_sum, number
from wktriage.bundle.readers.prom import Scrape
from wktriage.core.model import Citation
from wktriage.diagnosis.signals.context import (
    CITE_MAX,
    CitedValue,
    Context,
    Found,
    of_nodes,
    peer_values,
    ratio,
)
from wktriage.diagnosis.signals.metrics import ACTIVE, OPENED, PUSH_TIME, SENDACKS, P

PUSHES = P + "delivery_push_rpc_total"

LINK_FAILURES = 5
"""The minimum number of failures between two nodes to suspect their link. A restart causes
fewer."""

MIN_SENDERS_PER_NODE = 10
"""The minimum number of channels per node for an even distribution of senders.

Each channel has one sender. With an even number of nodes, the distribution is always uneven,
because users are assigned round-robin and only the first user of each pair sends.
"""

MIN_SENDACKS = 50
"""The minimum sendacks of the median peer for a comparison. Sampled runs have only 30 per node."""


# -- failures that peers report -------------------------------------------------------------------


@dataclass
class _FailureReports:
    """Failures of a node as reported by its peers, and the failed pushes among them."""

    by_peer: dict[str, float] = field(default_factory=dict)
    pushes: float = 0.0
    first: float | None = None
    logged: list[Citation] = field(default_factory=list)
    counted: list[Citation] = field(default_factory=list)
    serious: tuple[str, ...] = ()
    """The peers for which this node accounts for at least two failures and 25 % of all failures."""

    @property
    def all(self) -> float:
        """Failures reported by all peers."""
        return sum(self.by_peer.values())


def _failure_reports(ctx: Context) -> tuple[dict[str, _FailureReports], list[Citation]]:
    """Return the reported failures of each node, and citations of the files that were searched."""
    of = {node: _FailureReports() for node in ctx.nodes}
    searched: list[Citation] = []
    for peer in ctx.nodes:
        others = {node: reports for node, reports in of.items() if node != peer}
        ends = ctx.metrics.ends(peer, PUSHES)
        if not isinstance(ends, str) and (grown := ctx.metrics.grown(peer, PUSHES)) is not None:
            searched.append(ctx.bundle.cite(ends[1].file))
            for failed, point in grown:
                target = others.get(ctx.bundle.node_by_id(point.labels.get("target_node")) or "")
                if target is not None and failed and point.labels.get("result") != "ok":
                    target.pushes += failed
                    target.by_peer[peer] = target.by_peer.get(peer, 0.0) + failed
                    target.counted.append(ctx.metrics.cite(ends[1], point))
        searched += [ctx.bundle.cite(rel) for rel in ctx.logs[peer].files[:1]]
        for number_, template in ctx.logs[peer].targets.items():
            target = others.get(ctx.bundle.node_by_id(number_) or "")
            if target is not None and template.in_window:
                # The same failure can be in log and counter: use the larger value, not the sum.
                logged = float(template.in_window)
                target.by_peer[peer] = max(target.by_peer.get(peer, 0.0), logged)
                target.logged = ctx.cite_templates([template], window=True) + target.logged
                moments = (target.first, template.first_in_window)
                target.first = min((m for m in moments if m is not None), default=None)
        named = sum(reports.by_peer.get(peer, 0.0) for reports in others.values())
        for reports in others.values():
            if reports.by_peer.get(peer, 0.0) >= max(2.0, 0.25 * named):
                reports.serious += (peer,)
    return of, searched


@of_nodes(
    "peers_reporting_failures",
    "peer_reported_failure_share",
    "link_failure_suspected",
    "push_errors_to",
    "push_error_share_to",
    why="there are neither logs nor scrapes of the peers",
)
def _blamed(ctx: Context, node: str) -> Found:
    of, searched = ctx.bundle.once("complaints", lambda: _failure_reports(ctx))
    mine = of[node]
    named = (mine.logged + mine.counted) or searched
    # A peer without the counter may have failed pushes. Omitting citations makes the signal
    # unknown.
    uncounted = any(ctx.metrics.lacks(peer, PUSHES) for peer in ctx.nodes)
    pushed = mine.counted or ([] if uncounted else searched)
    everything = exact_sum(each.all for each in of.values())
    pushes = exact_sum(each.pushes for each in of.values())
    start = ctx.window[0] if ctx.window and mine.first is not None else None
    times = (mine.first, start) if mine.serious else ()
    return {
        "peers_reporting_failures": CitedValue(len(mine.serious), named, *times),
        "peer_reported_failure_share": CitedValue(ratio(mine.all, everything) or 0, named),
        "link_failure_suspected": CitedValue(node in _link(of), named),
        "push_errors_to": CitedValue(mine.pushes, pushed),
        "push_error_share_to": CitedValue(ratio(mine.pushes, pushes) or 0, pushed),
    }


def _link(of: dict[str, _FailureReports]) -> tuple[str, ...]:
    """Return the two nodes whose network link seems to be broken, or an empty tuple.

    A link is suspected if two nodes report failures of each other and no third node is involved. An
    isolated node would instead have failures with all its peers. The failures in both directions
    are added up, because their split depends on which node leads more channels.
    """
    blamed = [node for node, reports in of.items() if reports.serious]
    if len(of) < 3 or len(blamed) != 2 or sum(of[n].all for n in blamed) < LINK_FAILURES:
        return ()
    one, other = blamed
    each_other = of[one].serious == (other,) and of[other].serious == (one,)
    return (one, other) if each_other else ()


@of_nodes("answered_by_others", cluster="sum", why="this node was not scraped")
def _answered_by_others(ctx: Context, node: str) -> Found:
    """Count the scrapes that another node answered, which happens if two hosts share an address."""
    if ctx.metrics.before(node) is None:
        return CitedValue(None)
    misdirected = ctx.metrics.misdirected(node)
    files = misdirected or [ctx.metrics.file(node, before=True)]
    return CitedValue(len(misdirected), [ctx.bundle.cite(rel) for rel in files[:CITE_MAX]])


# -- calls between nodes --------------------------------------------------------------------------


@of_nodes(
    "push_rpc_latency_to_mean",
    why="no other node pushed deliveries to this node, or scrapes are missing",
)
def _pushes_to(ctx: Context, node: str) -> Found:
    labels = {"target_node": ctx.bundle.metrics_key(node).removeprefix("node")}
    pooled = prom.EMPTY
    cites: list[Citation] = []
    for peer in ctx.nodes:
        pushed = ctx.metrics.histogram(peer, PUSH_TIME, labels)
        if peer != node and not isinstance(pushed, str) and pushed.count:
            pooled += pushed
            if len(cites) < CITE_MAX:
                cites += ctx.metrics.cite_histogram(peer, PUSH_TIME, labels)
    return CitedValue(pooled.mean, cites)


# -- connections of clients -----------------------------------------------------------------------


def _active(ctx: Context, scrape: Scrape | None) -> CitedValue | None:
    """Return the number of active client connections in a scrape.

    The server's metric is needed because the simulator does not report lost connections.
    """
    points = scrape.points(ACTIVE) if scrape is not None else []
    if scrape is None or not points:
        return None
    return CitedValue(sum(p.value for p in points), [ctx.metrics.cite(scrape, points[0])])


def _at_start(ctx: Context, node: str) -> CitedValue | None:
    if ctx.bundle.scraped_once:
        return _opened(ctx, node)
    series = ctx.metrics.series(node)
    return _active(ctx, ctx.metrics.before(node) or (series[0][1] if series else None))


def _opened(ctx: Context, node: str) -> CitedValue | None:
    """Return how many connections a node has accepted, capped at its share of this run's users."""
    scrape, users = ctx.metrics.after(node), number(ctx.asked("total_users", "users"))
    if scrape is None or not users or not (points := scrape.points(OPENED, event="open")):
        return None
    opened = min(sum(point.value for point in points), users // len(ctx.nodes))
    return CitedValue(opened, [ctx.metrics.cite(scrape, points[0])])


@of_nodes("connections_after", cluster="sum", why="the final scrape is missing")
def _after(ctx: Context, node: str) -> Found:
    last = _active(ctx, ctx.metrics.after(node))
    return last if last is not None and _at_start(ctx, node) else CitedValue(None)


@of_nodes("connections_lost", cluster="sum", why="the initial or the final scrape is missing")
def _lost(ctx: Context, node: str) -> Found:
    if any(each.host == LOAD_TOOL for each in ctx.bundle.topology.nodes):
        return "the load generator disconnects its clients before the final scrape"
    start, end = ctx.window or (None, None)
    timed = [*ctx.metrics.between(node), *((end, s) for s in [ctx.metrics.after(node)] if s)]
    readings = [(time, now) for time, s in timed if (now := _active(ctx, s)) is not None]
    opening = _at_start(ctx, node)
    if opening is None or not readings:
        return CitedValue(None)
    before = opening.amount
    lowest = min((now for _, now in readings), key=lambda now: now.amount)
    lost = max(0.0, before - lowest.amount)
    cites, since, not_before = [*lowest.cites, *opening.cites], None, None
    if lost:
        at = next(i for i, (_, now) in enumerate(readings) if now.amount < before)
        since, not_before = readings[at][0], readings[at - 1][0] if at else start
        logged = ctx.logs[node].matching("session_error")
        for template in [t for t in logged if t.first_in_window is not None][:1]:
            cites += ctx.cite_templates([template], window=True)
            since = min(since or float("inf"), template.first_in_window or 0.0)
    return CitedValue(lost, cites, since, not_before)


@of_nodes("connections_lost_ratio", why="the initial or the final scrape is missing")
def _lost_share(ctx: Context, node: str) -> Found:
    lost, opening = ctx.seen("connections_lost", node), _at_start(ctx, node) or CitedValue(None)
    return CitedValue(ratio(number(lost.value), number(opening.value)), lost.cites)


@of_nodes(
    "sends_missing_vs_peers",
    why="scrapes are missing, or the nodes had too few senders or acknowledgements to be compared",
)
def _missing(ctx: Context, node: str) -> Found:
    values, cites = ctx.bundle.once("missing", lambda: _sends_missing(ctx))
    return CitedValue(values.get(node), cites)


def _sends_missing(ctx: Context) -> tuple[dict[str, float], list[Citation]]:
    """Return the share by which each node acknowledged fewer sends than its median peer.

    Nodes are compared by their sendacks per connection and second. The result is empty unless the
    workload spreads its senders evenly over the nodes.
    """
    answered: dict[str, float] = {}
    rates: dict[str, float] = {}
    cites: list[Citation] = []
    for node in ctx.nodes:
        grown, users = ctx.metrics.increase(node, SENDACKS), _at_start(ctx, node)
        # For a node that no longer answers, only a part of the window is known.
        whole = ctx.metrics.after(node) is not None
        if whole and not isinstance(grown, str) and users is not None and users.value:
            seconds = ctx.metrics.seconds(node) or 1.0
            answered[node], rates[node] = grown[0], grown[0] / float(users.value) / seconds
            cites += ctx.metrics.cite_counter(node, SENDACKS, grown[1])[:2]
    peers, answers = peer_values(rates), peer_values(answered)
    evenly = len(ctx.nodes) % 2 == 1 and ctx.channels >= MIN_SENDERS_PER_NODE * len(ctx.nodes)
    missing = {
        node: max(0.0, 1 - rates[node] / peer)
        for node, peer in peers.items()
        if evenly and peer and answers[node] >= MIN_SENDACKS
    }
    return missing, list(dict.fromkeys(cites))[:CITE_MAX]
