"""Detects users who are connected but receive no messages because their presence route is missing.

A presence route records which node a user is connected to. Each slot leader keeps the routes of its
users in memory, so the routes are lost when the leader changes. A route is restored when the client
sends its next heartbeat.

Newer servers rebuild a missing route as soon as a message needs it. On those servers, a missing
route does not imply that messages were lost.
"""

from __future__ import annotations

from collections.abc import Container, Sequence
from math import inf
from typing import NamedTuple

import msgspec

from wktriage.bundle.bundle import Bundle
from wktriage.bundle.readers import jsonl
from wktriage.core import versions
from wktriage.diagnosis.signals.accounting import RECONNECT_SECONDS
from wktriage.diagnosis.signals.message_counts import Cut, NodeCounts, time_of, total

CLUSTER_VIEWS = "cluster.jsonl"

HEARTBEAT_SECONDS = 30.0
"""How often the clients of both load generators send a heartbeat."""

GAUGE_SECONDS = 1.0
"""How often a node updates the gauge of its routes."""

STRAY_SHARE = 0.01
"""The share of connections that may never log in, such as a load balancer's probes. For comparison,
losing the routes of one slot out of ten affects 10 % of the users."""


class Outage(NamedTuple):
    """A period in which connected users had no presence route, and so got no deliveries.

    Times are epoch seconds.

    Attributes:
        users: The users without a route in the ``worst`` reading.
        connected: All connected users in that reading.
        worst: The reading with the most missing routes.
        not_before: The earliest possible start of the outage.
        first_seen: The time of the first reading that shows the outage.
        last_seen: The time of the last reading that shows the outage.
        back: When all routes were restored, or None if they were not.
        only_at_start: Whether only scrapes from the first second show the outage.
    """

    users: float
    connected: float
    worst: Cut
    not_before: float
    first_seen: float
    last_seen: float
    back: float | None
    only_at_start: bool

    @property
    def share(self) -> float:
        """The share of the connected users without a route."""
        return self.users / self.connected


class LeaderMove(NamedTuple):
    """A leader election in one slot.

    Attributes:
        slot: The id of the slot.
        old: The node id of the previous leader.
        new: The node id of the elected leader.
        time: The time at which the result was first observed, in epoch seconds.
        line: The line number of that observation in cluster.jsonl.
    """

    slot: int
    old: int
    new: int
    time: float
    line: int


class _Slot(msgspec.Struct):
    slot_id: int
    leader_id: int
    term: int


class _View(msgspec.Struct):
    slots: list[_Slot]


def is_rebuilt_on_demand(cuts: Sequence[Cut], capabilities: Container[str] = ()) -> bool:
    """Return whether all nodes can rebuild a missing presence route when a message needs it.

    The feature is detected from the server's list of capabilities or from its metrics.
    """

    def rebuilds(counts: NodeCounts) -> bool:
        families = counts.scrape.families if counts.scrape else ()
        return versions.PRESENCE_RECOVERY.is_present(capabilities, families)

    return any(all(map(rebuilds, cut.values())) for cut in cuts)


def lacks_routes(cut: Cut) -> bool:
    """Return whether more than 1 % of the client connections have no presence route."""
    routes, connections = total(cut, "routes"), total(cut, "connections") or 0.0
    return routes is not None and connections - routes > STRAY_SHARE * connections


def _users_without_route(cuts: Sequence[Cut]) -> dict[int, float]:
    """Return the number of users without a route, keyed by the index of each affected reading.

    The gauge of the routes lags, so users who have just connected don't count. Suppose that 85
    routes are missing, and 120 connections were opened in the last 10 s. In a single reading, all
    of these may be new. If the next or previous reading also lacks routes, such a coincidence is
    unlikely. Then only the 24 connections of the last two seconds are new, which leaves 61 users.
    """
    after_burst, at_steady_rate = {}, {}
    for position, cut in enumerate(cuts):
        earlier, later = (cuts[position - 1], cut) if position else (cut, cuts[1])
        opened = sum(
            max(0.0, later[node].values.get("opened", 0) - earlier[node].values.get("opened", 0))
            for node in cut
        )
        seconds = max(time_of(later) - time_of(earlier), RECONNECT_SECONDS)
        missing = (total(cut, "connections") or 0.0) - (total(cut, "routes") or 0.0)
        if missing > opened:
            after_burst[position] = missing - opened
        if missing > (recent := round(opened * RECONNECT_SECONDS / seconds)):
            at_steady_rate[position] = missing - recent
    return after_burst | {
        position: users
        for position, users in at_steady_rate.items()
        if position - 1 in at_steady_rate or position + 1 in at_steady_rate
    }


def find_outage(cuts: Sequence[Cut], capabilities: Container[str] = ()) -> Outage | None:
    """Return the worst period in which connected users had no presence route, or None.

    ``cuts`` contains the readings of the nodes' metrics. At least two readings are needed to rule
    out users who have only just connected.

    The result is always None for servers that rebuild routes on demand, because a missing route
    does no harm there.
    """
    if is_rebuilt_on_demand(cuts, capabilities):
        return None
    cuts = [cut for cut in cuts if total(cut, "routes") is not None and total(cut, "connections")]
    lacking = _users_without_route(cuts) if len(cuts) > 1 else {}
    if not lacking:
        return None
    # Routes may go missing several times. The worst cut and its neighbours are one outage.
    worst = first = last = max(sorted(lacking), key=lambda at: lacking[at])
    while first - 1 in lacking:
        first -= 1
    while last + 1 in lacking:
        last += 1
    times = [max(counts.time for counts in cut.values()) for cut in cuts]
    back = times[last + 1] if last + 1 < len(cuts) else None
    not_before = times[0] - HEARTBEAT_SECONDS
    if first:
        not_before = min(counts.time for counts in cuts[first - 1].values()) - GAUGE_SECONDS
    at_start = min(counts.time for counts in cuts[last].values()) <= times[0] + GAUGE_SECONDS
    connected = total(cuts[worst], "connections") or 0.0
    return Outage(
        lacking[worst],
        connected,
        cuts[worst],
        not_before,
        times[first],
        times[last],
        back,
        at_start,
    )


def moves_behind(bundle: Bundle, outage: Outage) -> list[LeaderMove]:
    """Return the leader elections that could explain why presence routes went missing.

    The list contains the elections shortly before and during the outage, in chronological order.
    """
    latest: dict[int, _Slot] = {}
    moves = []
    for row in jsonl.rows(bundle, CLUSTER_VIEWS, whole=False):
        try:
            slots = msgspec.convert(row.data.get("cluster"), _View).slots
        except msgspec.ValidationError:
            continue  # The node did not answer.
        for slot in (slot for slot in slots if slot.leader_id):
            known = latest.setdefault(slot.slot_id, slot)
            if slot.term > known.term and row.time is not None:
                latest[slot.slot_id] = slot
                leaders = known.leader_id, slot.leader_id
                moves.append(LeaderMove(slot.slot_id, *leaders, row.time, row.line))
    return [move for move in moves if outage.not_before <= move.time <= (outage.back or inf)]
