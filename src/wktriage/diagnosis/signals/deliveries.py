"""Signals about lost and duplicate deliveries, and about users without a presence route."""

from __future__ import annotations

from collections.abc import Sequence
from itertools import pairwise
from math import inf
from statistics import median
from typing import NamedTuple

from wktriage.bundle import layout
from wktriage.bundle.bundle import Bundle
from wktriage.bundle.readers import gate
from wktriage.bundle.readers.jsonl import exact_sum, number
from wktriage.core.durations import parse_rate
from wktriage.core.model import Citation
from wktriage.core.times import parse_time
from wktriage.diagnosis.document import DeliveryStep
from wktriage.diagnosis.signals import client_load, presence
from wktriage.diagnosis.signals.accounting import (
    UNEVEN_USERS_FACTOR,
    Delays,
    MessageAccount,
    Miscount,
    Traffic,
    account_for,
)
from wktriage.diagnosis.signals.context import CitedValue, Context, Found, of_run, pointed
from wktriage.diagnosis.signals.message_counts import (
    COUNTERS,
    SERIES,
    Cut,
    NodeCounts,
    read_counts,
    time_of,
    total,
)

LOST, REPEATED = "deliveries_lost_ratio", "deliveries_repeated_ratio"
UNROUTED = "users_without_route_ratio"

SERIES_SECONDS = 10.0
"""The collector's usual interval between two scrapes of a node."""


class Deliveries(NamedTuple):
    """The result of checking a run for lost deliveries and missing presence routes.

    Attributes:
        cuts: The readings of all nodes' counters, in chronological order.
        account: The losses and duplicates, or None if the counters could not be checked.
        outage: The worst period in which connected users had no presence route, if any.
    """

    cuts: Sequence[Cut]
    account: MessageAccount | None
    outage: presence.Outage | None


def read_deliveries(bundle: Bundle, ctx: Context | None = None) -> Deliveries:
    """Return the delivery counts and missing routes of a bundle. The result is cached."""
    return bundle.once("deliveries", lambda: _read(ctx or Context(bundle)))


def _read(ctx: Context) -> Deliveries:
    by_node = {node: _counts_of_node(ctx, node) for node in ctx.nodes}
    if not by_node or any(len(counts) < 2 for counts in by_node.values()):
        return Deliveries((), None, None)
    longest = max(by_node.values(), key=len)
    interval = median([b.time - a.time for a, b in pairwise(longest[1:-1])] or [SERIES_SECONDS])
    cuts: list[Cut] = [{node: counts[0] for node, counts in by_node.items()}]
    for moment in (counts.time for counts in longest[1:-1]):
        nearest = {node: _nearest(counts, moment) for node, counts in by_node.items()}
        if all(abs(counts.time - moment) <= interval / 2 for counts in nearest.values()):
            cuts.append(nearest)
    cuts.append({node: counts[-1] for node, counts in by_node.items()})
    delays = Delays(
        delivery=ctx.number("delivery_batch_mean") or 0.0,
        # Clients wait for a CPU and for the network no longer than the slowest sends do.
        client=ctx.number("send_server_latency_p99") or 0.0,
        scrapes=_scrapes_apart(ctx.bundle, interval),
    )
    # A failed node's last scrape still lists its users, although peers took over its slots.
    complete = cuts if all(ctx.metrics.after(node) for node in ctx.nodes) else cuts[:-1]
    outage = presence.find_outage(complete, ctx.bundle.topology.capabilities)
    # The gate retries a send that times out. It is then acknowledged twice but delivered once.
    gate_run = gate.read(ctx.bundle)
    account = None
    if not (gate_run and gate_run.retried):
        # WuKongIM's load generators connect each user once.
        generated = ctx.number("messages_sent") is not None
        account = account_for(cuts, _traffic(ctx), delays, one_device=generated)
    if outage and outage.only_at_start and not ctx.number("recv_errors"):
        # Users may have connected just before the first scrape, as in wkbench, so the route gauge
        # may only be lagging. Require a loss that ends together with the outage.
        ended = (outage.back or inf) + interval
        confirmed = account is not None and any(each.until <= ended for each in account.lost)
        later = [
            cut for cut in complete if time_of(cut) > outage.last_seen + presence.GAUGE_SECONDS
        ]
        outage = outage if confirmed else presence.find_outage(later)
    return Deliveries(cuts, account, outage)


def _scrapes_apart(bundle: Bundle, interval: float) -> float | None:
    """Return the maximum skew (s) between the nodes' first or last scrapes, or None if unknown."""
    if any(node.host == layout.PROMETHEUS for node in bundle.topology.nodes):
        return interval  # Prometheus spreads its scrapes over the interval.
    phases = pointed(bundle.read_json("window.json"), "/phases")
    took = [
        (parse_time(phase.get("end")) or inf) - (parse_time(phase.get("start")) or 0.0)
        for phase in (phases if isinstance(phases, list) else ())
        if pointed(phase, "/name") in ("before-scrape", "after-scrape")
    ]
    # The collector scrapes all nodes at once, so ignore the skew if that took under a second.
    return 0.0 if len(took) == 2 and max(took) < 1 and bundle.replay_of is None else None


def _nearest(counts: Sequence[NodeCounts], moment: float) -> NodeCounts:
    return min(counts, key=lambda each: abs(each.time - moment))


def _counts_of_node(ctx: Context, node: str) -> list[NodeCounts]:
    """Return a node's counts from the start of the window to its end."""
    if ctx.window is None:
        return []
    scrapes, (start, end) = ctx.metrics, ctx.window
    inside = [(time, scrape) for time, scrape in scrapes.between(node) if time < end]
    timed = [(start, scrapes.before(node)), *inside, (end, scrapes.after(node))]
    counts = [read_counts(t, scrape, scrapes.missing(node)) for t, scrape in timed if scrape]
    if ctx.bundle.scraped_once and counts:
        return [NodeCounts(start, {**counts[0].values, **dict.fromkeys(COUNTERS, 0.0)}), *counts]
    return client_load.without_retries(counts, node, ctx.bundle)


def _traffic(ctx: Context) -> Traffic | None:
    """Return the offered load, or None if it is external or comes from a wkbench scenario file."""
    shape = pointed(ctx.bundle.read_json("fingerprint.json"), "/inputs/load")
    if not ctx.value("sim_ever_running") or pointed(shape, "/file"):
        return None
    channels = {k: max(0.0, number(ctx.asked(f"{k}_channels")) or 0.0) for k in ("person", "group")}
    person_rate, group_rate = (
        count * (parse_rate(ctx.asked(f"{kind}_rate_per_channel", "rate")) or 0.0)
        for kind, count in channels.items()
    )
    users = number(ctx.asked("total_users", "users")) or 0.0
    members = (number(ctx.asked("group_members")) or 0.0) if group_rate else 2.0
    online = members * (number(pointed(shape, "/members_online")) or 1.0)
    seats = channels["person"] + channels["group"] * online
    # In a quiet window, the first scrape waits for the heap profiles, which can take seconds.
    quiet = ctx.document("fingerprint.json", "/inputs/quiet_window")[0]
    sent_rate = ctx.number("sent_rate") if quiet else None
    traffic = Traffic(users, person_rate, group_rate, members, online, seats, sent_rate)
    plausible = users > 0 and 0 < traffic.rate < 1e9 and 2 <= online <= members < 1e9
    # We do not know how wkbench rounds a fractional number of online members.
    if not (plausible and round(online, 6).is_integer()):
        return None
    return client_load.added_to(traffic, ctx.bundle)


def cite_counts(bundle: Bundle, cut: Cut, name: str, node: str | None = None) -> list[Citation]:
    """Return a citation of one counter or gauge for each node.

    ``name`` is a key of ``message_counts.SERIES``, such as "routes". Pass ``node`` to cite only
    that node.
    """
    scrapes = (counts.scrape for each, counts in cut.items() if node in (None, each))
    return [
        bundle.cite(scrape.file, series=point.series, value=point.value)
        for scrape in filter(None, scrapes)
        for point in SERIES[name].points(scrape)[:1]
    ]


def cite_step(
    bundle: Bundle, account: MessageAccount, step: DeliveryStep, node: str | None = None
) -> list[Citation]:
    """Return citations of the final and initial counter values of a delivery pipeline step.

    If ``node`` is None, the values come from the first node that exports the counter.
    """
    name, balance = "acknowledged" if step == "owed" else step, account.balance
    ends = (cite_counts(bundle, cut, name, node) for cut in (balance.last, balance.first))
    return [citation for citations in ends for citation in citations[:1]]


def _share(ctx: Context, account: MessageAccount, miscounts: Sequence[Miscount]) -> CitedValue:
    if not miscounts:
        ends: Sequence[DeliveryStep] = ("written", "owed")
        return CitedValue(0, [c for step in ends for c in cite_step(ctx.bundle, account, step)])
    main = miscounts[0]
    steps = (main.step, main.previous)
    cites = [c for step in steps for c in cite_step(ctx.bundle, account, step, main.node)]
    return CitedValue(exact_sum(each.share for each in miscounts), cites, main.since, main.since)


@of_run(
    LOST, REPEATED, "step_of_loss", why="a node restarted, nothing was sent, or scrapes are missing"
)
def _miscounted(ctx: Context) -> Found:
    if (account := read_deliveries(ctx.bundle, ctx).account) is None:
        return {}
    lost = _share(ctx, account, account.lost)
    found: dict[str, CitedValue | str] = {
        LOST: lost,
        REPEATED: _share(ctx, account, account.repeated),
    }
    step = account.lost[0].step if account.lost else "none"
    found["step_of_loss"] = lost._replace(value=step)
    if {"bound", "written"}.intersection(account.unchecked):
        # Users who are offline hide duplicates just as they hide losses.
        for name, miscounts in ((LOST, account.lost), (REPEATED, account.repeated)):
            if not miscounts:
                found[name] = "not every step could be checked"
    return found


@of_run("users_without_route", UNROUTED, why="the presence routes were not scraped on every node")
def _unrouted(ctx: Context) -> Found:
    cuts, _, outage = read_deliveries(ctx.bundle, ctx)
    if outage is None:
        if any(map(presence.lacks_routes, cuts[1:])):
            if presence.is_rebuilt_on_demand(cuts, ctx.bundle.topology.capabilities):
                return "this server only rebuilds a missing route when a message needs it"
            return (
                "users with missing routes cannot be distinguished from users who have just "
                "connected"
            )
        known = cuts and None not in (total(cuts[-1], "routes"), total(cuts[-1], "connections"))
        return CitedValue(0, cite_counts(ctx.bundle, cuts[-1], "routes")) if known else {}
    gauges = (cite_counts(ctx.bundle, outage.worst, name) for name in ("routes", "connections"))
    cites = [citation for pair in zip(*gauges, strict=False) for citation in pair]
    return {
        "users_without_route": CitedValue(outage.users, cites, outage.first_seen),
        UNROUTED: CitedValue(outage.share, cites, outage.first_seen),
    }


@of_run("routes_explain_loss", why="the presence routes were not scraped on every node")
def _explained(ctx: Context) -> Found:
    """Return whether users without a presence route account for the lost deliveries."""
    cuts, account, outage = read_deliveries(ctx.bundle, ctx)
    if presence.is_rebuilt_on_demand(cuts, ctx.bundle.topology.capabilities):
        return CitedValue(False, cite_counts(ctx.bundle, cuts[-1], "connections"))
    if outage is None:
        explained = False
    elif account is None or not account.lost:
        explained = outage.share > presence.STRAY_SHARE and not (account and account.repeated)
    else:
        main = account.lost[0]
        at_lookup = main.step in ("bound", "written") and main.previous != "bound"
        explained = at_lookup and main.share <= UNEVEN_USERS_FACTOR * outage.share
    return CitedValue(explained, ctx.cites(UNROUTED))


@of_run("settling_seconds", "unsettled", why="the load did not wait for the leaders")
def _settling(ctx: Context) -> Found:
    seconds, cites = ctx.document("fingerprint.json", "/observed/settling_seconds")
    why, why_cites = ctx.document("fingerprint.json", "/observed/unsettled")
    return {
        "settling_seconds": CitedValue(number(seconds), cites),
        "unsettled": CitedValue(str(why or "none"), why_cites or cites),
    }


@of_run("routes_awaited", why="the presence routes were not checked before the measurement")
def _awaited(ctx: Context) -> Found:
    users, cites = ctx.document("window.json", "/routes_awaited")
    return CitedValue(number(users), cites)
