"""Checks that every acknowledged message is delivered to each receiver exactly once.

The servers count messages at each step of the delivery pipeline. Each step must pass on everything
that it received, except for messages that are still in flight. If two steps disagree, deliveries
were lost or duplicated. Jepsen's total-queue checker uses the same idea.

The steps are:

1. ``owed``: The sender got an acknowledgement, so deliveries are expected.
2. ``handed``: The message was passed to the delivery workers.
3. ``recipients``: The server looked up the users who should receive the message.
4. ``bound``: The delivery was assigned to a client's session.
5. ``written``: The delivery was sent to the client.
6. ``received``: The client acknowledged the delivery.

In the following example, half of the messages go to one person, and half go to groups of ten. A
message therefore has (1 + 9) / 2 = 5 receivers on average:

    step         counted                             as deliveries   difference
    owed         3000 acknowledged messages                  15000
    handed       3001 messages                               15005           +5
    recipients   18000 members, less 3001 senders            14999           -6
    bound        12250                                       12250        -2749
    written      12250                                       12250            0
    received     12246                                       12246           -4

The example covers 30 s, so the rate is 500 deliveries per second. The tolerance is about 70
deliveries, which allows for 0.1 s of traffic, two group messages, and the queue contents. Only
``bound`` exceeds the tolerance. This shows that 2749 deliveries (18 %) were lost before they were
assigned to a session.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from functools import cached_property
from itertools import pairwise
from math import inf, sqrt
from typing import NamedTuple

from wktriage.bundle.readers.jsonl import exact_sum
from wktriage.diagnosis.document import DeliveryStep
from wktriage.diagnosis.signals.message_counts import (
    COUNTERS,
    Cut,
    NodeCounts,
    restarted,
    time_of,
    total,
)

STEPS: Sequence[DeliveryStep] = ("owed", "handed", "recipients", "bound", "written", "received")

SCRAPE_SECONDS = 0.1
"""The time allowed for a node to read all its counters. With spare CPU, it takes 30 to 50 ms."""

LATE_SECONDS = 1.0
"""The limit for the delivery latency, in seconds. It equals the limit for the p99 of sends."""

RECONNECT_SECONDS = 2.0
"""No deliveries are expected for this many seconds after a user reconnects, which allows for a
login and the next route update. This is an estimate, not a measurement."""

MIX_SHORTFALL_SHARE = 0.05
"""If the send rate differs from the offered rate by more than this share, the split between person
and group messages is unknown."""

COARSE_SHARE = 0.05
"""A step counts as unchecked if its tolerance reaches this share, which is ten times the usual."""

UNEVEN_USERS_FACTOR = 2.0
"""Users in many groups may expect up to this multiple of the average number of deliveries. This is
an estimate, not a measurement."""

MAIN_SHARE = 0.8
"""A node is blamed if it accounts for at least this share of a difference, and no other node
accounts for more than the remainder."""

UNEVEN_NODES_SHARE = 0.02
"""A healthy node's share of all deliveries may differ from its share of the users by this much.
This is an estimate, not a measurement."""

PERIOD_SHARE = 0.95
"""The reported period of a miscount is the shortest one that contains this share of it."""


class Traffic(NamedTuple):
    """The load that the clients were asked to send.

    Attributes:
        users: The number of users.
        person_rate: The person-to-person messages per second.
        group_rate: The group messages per second.
        members: The size of a group, averaged over all group messages.
        online: The number of connected members of a group, averaged in the same way.
        seats: The number of receivers, summed over all channels.
        sent_rate: The measured messages per second. It is only set if the scrape times are unknown,
            and is then used to estimate the time between the scrapes.
        largest_group: The highest number of connected members in any group.
    """

    users: float
    person_rate: float
    group_rate: float
    members: float
    online: float
    seats: float = inf
    sent_rate: float | None = None
    largest_group: float = 0.0

    @property
    def rate(self) -> float:
        """The total rate of person and group messages, in messages per second."""
        return self.person_rate + self.group_rate

    def receivers(self, members: float) -> float:
        """Return the mean number of receivers per message.

        A person message has one receiver. A group message has ``members - 1`` receivers, because
        the sender does not receive its own message.
        """
        return (self.person_rate + self.group_rate * (members - 1)) / self.rate


class Delays(NamedTuple):
    """The normal delays that make one message counter lag behind another.

    Attributes:
        delivery: The seconds that a server needs to deliver a message.
        client: The seconds that a client needs to acknowledge a delivery.
        scrapes: The seconds between the scrapes of different nodes. If the value is None, it is
            estimated from the nodes' own clocks, which run slow when the CPU is saturated.
    """

    delivery: float = 0.0
    client: float = 0.0
    scrapes: float | None = None


class StepTolerance(NamedTuple):
    """The allowed difference between the delivery counts of two pipeline steps.

    Counts differ slightly because some messages are still in flight. A limit is infinite if the
    number of such messages is unknown.

    Attributes:
        fewer: The maximum shortfall of the later step, in deliveries.
        more: The maximum surplus of the later step, in deliveries.
    """

    fewer: float
    more: float

    def exceeded_by(self, difference: float) -> bool:
        """Return whether a difference is large enough to show lost or duplicate deliveries."""
        return not -self.fewer <= difference <= self.more


@dataclass(frozen=True)
class Miscount:
    """A mismatch between the delivery counts of two pipeline steps.

    Attributes:
        previous: The earlier step.
        step: The later step.
        difference: The later count minus the earlier count. A negative value means that deliveries
            were lost, and a positive value means that they were duplicated.
        share: The size of the mismatch as a fraction of all deliveries.
        step_share: The size of the mismatch as a fraction of the earlier count.
        node: The responsible node, if a single node stands out.
        since: The start of the affected period, in epoch seconds.
        until: The end of the affected period, in epoch seconds.
    """

    previous: DeliveryStep
    step: DeliveryStep
    difference: float
    share: float
    step_share: float
    node: str | None = None
    since: float = 0.0
    until: float = 0.0


@dataclass(frozen=True)
class Balance:
    """Compares the delivery counts of all pipeline steps over a period of time.

    Attributes:
        first: The counters of all nodes at the start of the period.
        last: The counters of all nodes at the end of the period.
        traffic: The load that the clients were asked to send, or None if it is unknown.
        delays: The normal delays between the counters.
        one_device: Whether each user is known to have at most one connection.
        interim: Whether the period ends in the middle of the run. If so, pending deliveries do not
            count as lost, because they can still complete.
    """

    first: Cut
    last: Cut
    traffic: Traffic | None
    delays: Delays
    one_device: bool = False
    interim: bool = False

    @cached_property
    def by_node(self) -> dict[str, dict[str, float]]:
        """The increase of each counter on each node, as ``{counter: {node: increase}}``.

        A counter is omitted if any node lacks it, or if it decreased on any node.
        """
        found = {}
        for name in COUNTERS:
            if None in (total(self.first, name), total(self.last, name)):
                continue
            grown = {n: self.last[n].values[name] - self.first[n].values[name] for n in self.last}
            if min(grown.values()) >= 0:
                found[name] = grown
        return found

    @cached_property
    def grown(self) -> dict[str, float]:
        """The increase of each counter in the period, summed over all nodes."""
        return {name: exact_sum(nodes.values()) for name, nodes in self.by_node.items()}

    @cached_property
    def seconds(self) -> float:
        """The number of seconds between the first and the last reading of the counters.

        If the times of the readings are unknown, the duration is estimated by dividing the number
        of acknowledged messages by ``traffic.sent_rate``.
        """
        if self.traffic and self.traffic.sent_rate and self.acknowledged:
            return self.acknowledged / self.traffic.sent_rate
        return max(time_of(self.last) - time_of(self.first), SCRAPE_SECONDS)

    @property
    def acknowledged(self) -> float:
        """The number of messages that were acknowledged to their senders."""
        return self.grown.get("acknowledged", 0.0)

    # -- what each step counted -------------------------------------------------------------------

    @cached_property
    def _known_mix(self) -> Traffic | None:
        """The offered load, if its split into person and group messages can be trusted, or None.

        For mixed traffic, the split is unknown if the acknowledged messages differ from the offered
        messages by more than 5 %.
        """
        traffic = self.traffic
        if traffic is None or not (traffic.person_rate and traffic.group_rate):
            return traffic
        offered = traffic.rate * self.seconds
        kept_up = abs(offered - self.acknowledged) <= MIX_SHORTFALL_SHARE * offered
        return traffic if kept_up else None

    @cached_property
    def _handed(self) -> float | None:
        """The number of messages that were passed on to delivery; None if it is unknown.

        The number is unknown if the counter is missing, or if it seems to count pages of a large
        group's members. Paging is assumed if the counter exceeds the stored messages by more than
        10 % of the acknowledged messages, without the extra recipients that duplicates would add.
        """
        handed, members = self.grown.get("handed"), self.grown.get("recipients")
        if handed is None or members is None or self.traffic is None:
            return handed
        # A large group is processed in pages. Unlike a duplicate, a page adds no members.
        surplus = handed - self.grown.get("stored", self.acknowledged)
        due = self.acknowledged * (self.traffic.receivers(self.traffic.members) + 1)
        return None if surplus > self.acknowledged / 10 and members - due < surplus else handed

    @cached_property
    def _recipients(self) -> float | None:
        """The number of receivers that the servers resolved, excluding offline members."""
        if "recipients" not in self.grown:
            return None
        senders = self.acknowledged if self._handed is None else self._handed
        return (self.grown["recipients"] - senders) * self._online_share

    @property
    def _online_share(self) -> float:
        load = self.traffic
        return load.receivers(load.online) / load.receivers(load.members) if load else 1.0

    @cached_property
    def _fanout(self) -> float:
        """The mean receivers per message, from the workload or else from server counters."""
        if not self._known_mix and self._recipients and self._recipients > 0 and self.acknowledged:
            return self._recipients / (self._handed or self.acknowledged)
        return self.traffic.receivers(self.traffic.online) if self.traffic else 1.0

    @cached_property
    def _bound(self) -> float | None:
        """The number of deliveries that were assigned to a client's session; None if unreliable.

        Server revisions from July 2026 undercount this step, which looks like a loss followed by an
        equal number of duplicates. If more deliveries were written than bound, the counter is
        therefore only used if the nodes' push counters confirm it.
        """
        bound, written = self.grown.get("bound"), self.grown.get("written", 0.0)
        if bound is None or written - bound <= self._slack:
            return bound
        taken = exact_sum(self._pushed(node, node) for node in self.last)
        return bound if abs(taken - bound) < (written - bound) / 2 else None

    def _pushed(self, source: str, target: str) -> float:
        node_id = self.last[target].node_id
        return self.last[source].pushed.get(node_id, 0) - self.first[source].pushed.get(node_id, 0)

    @cached_property
    def deliveries(self) -> dict[DeliveryStep, float]:
        """The number of deliveries that passed each step of the delivery pipeline.

        Some steps count messages, so their counts are multiplied by the mean number of receivers
        per message. A step is omitted if its count is unknown.
        """
        # Some clients never acknowledge. deliveries_unacknowledged_ratio covers that case.
        acknowledging = total(self.last, "received") or not self.grown.get("written")
        counted: dict[DeliveryStep, float | None] = {
            "owed": self.acknowledged * self._fanout,
            "handed": None if self._handed is None else self._handed * self._fanout,
            # Senders can only be subtracted from the members if the message count is known.
            "recipients": self._recipients if "handed" in self.grown else None,
            "bound": self._bound,
            "written": self.grown.get("written"),
            "received": self.grown.get("received") if acknowledging else None,
        }
        return {step: count for step, count in counted.items() if count is not None}

    # -- what can be in flight --------------------------------------------------------------------

    @cached_property
    def _rate(self) -> float:
        """Deliveries per second."""
        return max(self.acknowledged * self._fanout, self.grown.get("written", 0.0)) / self.seconds

    @property
    def _largest_fanout(self) -> float:
        load = self.traffic
        groups = max(load.online, load.largest_group) - 1 if load and load.group_rate else 0.0
        return max(self._fanout, groups)

    @cached_property
    def _slack(self) -> float:
        """The number of deliveries by which any two steps may differ.

        A node does not read all its counters at the same instant. The tolerance therefore covers
        the traffic during one scrape and one delivery delay, plus one message at each end of the
        period.
        """
        return self._rate * (SCRAPE_SECONDS + self.delays.delivery) + 2 * self._largest_fanout

    @cached_property
    def _skew(self) -> float:
        """The extra tolerance, in deliveries, because nodes are scraped at different times."""
        ages = self.by_node.get("seconds", {}).values() or [0.0]
        # Clocks that count whole seconds differ by one even at the same moment.
        by_clocks = max(ages) - min(ages) + 1 if max(ages) - min(ages) > 1 else 0.0
        apart = by_clocks if self.delays.scrapes is None else self.delays.scrapes
        return self._rate * max(apart, _spread(self.first), _spread(self.last))

    @cached_property
    def _absent_users(self) -> float:
        connected = min(_level(cut, "connections") for cut in (self.first, self.last))
        return max(0.0, self.traffic.users - connected) if self.traffic else 0.0

    @property
    def all_online(self) -> bool:
        """Whether all users were connected at both the start and the end of the period."""
        return self.traffic is not None and not self._absent_users

    @cached_property
    def _missed_while_offline(self) -> float:
        """An upper bound for the deliveries to users who were not connected."""
        before, after = (_level(cut, "connections") for cut in (self.first, self.last))
        closed = max(0.0, self.grown.get("opened", 0.0) + before - after)
        # The routes of a killed node outlive its connections, so deliveries still go to them.
        stale = max(_level(self.first, "routes") - before, _level(self.last, "routes") - after, 0)
        away = UNEVEN_USERS_FACTOR * max(stale, self._absent_users)
        receivers = min(before, after, self.traffic.seats if self.traffic else inf)
        return self._rate / max(receivers, 1.0) * (closed * RECONNECT_SECONDS + away * self.seconds)

    def _in_delivery(self, cut: Cut, other: Cut) -> float:
        """Return an upper bound for the extra pending deliveries at ``cut`` over ``other``.

        The result is infinite if the queue lengths are unknown.
        """
        if (queued := total(cut, "queued")) is None:
            return inf
        # Queues of equal length can hold different numbers of group messages. Allow three standard
        # deviations for that.
        in_both = min(queued, _level(other, "queued"))
        batches = queued - in_both + min(in_both, 3 * sqrt(in_both / 2)) + _level(cut, "delivering")
        return batches * self._largest_fanout

    def _in_handover(self) -> StepTolerance:
        """Return the tolerance between acknowledging messages and handing them to delivery.

        At either end of the period, a stored message may have completed only one of these steps.
        """
        fewer, more = _unanswered(self.first), _unanswered(self.last)
        if self.grown.get("stored"):
            # Most unanswered sends are not stored yet, so they can't have been handed over.
            ahead = self.grown["stored"] - self.acknowledged
            fewer, more = min(fewer, max(0.0, -ahead)), min(more, max(0.0, ahead))
        # A send that timed out may still be stored and delivered.
        more += max(0.0, self.grown.get("answered", 0.0) - self.acknowledged)
        fewer += _level(self.last, "awaiting_handover")
        more += _level(self.first, "awaiting_handover")
        # Unknown senders may use the HTTP API, which no gateway counts.
        return StepTolerance(fewer * self._fanout, more * self._fanout if self.traffic else inf)

    def _mix_error(self) -> float:
        """Return by how many deliveries the expected total may be wrong, in the worst case.

        If more or fewer messages were sent than offered, it is unknown whether those were for
        persons or for groups, which have more receivers.
        """
        if (traffic := self._known_mix) is None:
            return inf
        if not (traffic.person_rate and traffic.group_rate):
            return 0.0
        messages = self.acknowledged if self._handed is None else self._handed
        unsure = abs(traffic.rate * self.seconds - messages)
        # A stream that catches up on an initial backlog hides a shortfall of the same size.
        unsure += unsure + max(_unanswered(self.first), _unanswered(self.last))
        return unsure * max(self._fanout - 1, self._largest_fanout - self._fanout)

    @cached_property
    def _in_flight(self) -> Mapping[DeliveryStep, StepTolerance]:
        """The tolerance of each step for messages in flight, relative to the previous step."""
        queued_before = self._in_delivery(self.first, self.last)
        queued_after = self._in_delivery(self.last, self.first)
        left, mix = self._missed_while_offline, self._mix_error()
        # The number of offline receivers depends on the mix of person and group messages.
        offline = mix if self._online_share < 1 else 0.0
        at_clients = self._rate * self.delays.client + left
        # Without the load, the pages of a large group make the number of recipients inexact.
        inexact = COARSE_SHARE * abs(self._recipients or 0.0) if self.one_device else inf
        # Lost deliveries may also stay pending, so only interim cuts tolerate pending ones.
        pending = _level(self.last, "pending") - _level(self.first, "pending")
        held_back = max(0.0, pending) if self.interim else 0.0
        return {
            "handed": self._in_handover(),
            "recipients": StepTolerance(mix, mix),
            # If the workload is unknown, users may be offline or have several devices.
            "bound": StepTolerance(
                queued_after + left + offline if self.traffic else inf,
                queued_before + (offline if self.traffic else inexact),
            ),
            "written": StepTolerance(left + held_back, max(0.0, -pending)),
            # Clients may acknowledge twice or catch up, which is not a server defect.
            "received": StepTolerance(at_clients if self.traffic else inf, inf),
        }

    def tolerance(self, previous: DeliveryStep, step: DeliveryStep) -> StepTolerance:
        """Return the allowed difference between the delivery counts of two pipeline steps."""
        passed = STEPS[STEPS.index(previous) + 1 : STEPS.index(step) + 1]
        between_nodes = previous not in ("bound", "written")
        slack = self._slack + (self._skew if between_nodes else 0.0)
        return StepTolerance(
            slack + exact_sum(self._in_flight[each].fewer for each in passed),
            slack + exact_sum(self._in_flight[each].more for each in passed),
        )

    def write_delay(self, node: str) -> float:
        """Estimate how many seconds deliveries wait on a node before they are sent to clients.

        The estimate uses Little's law. For example, if the backlog changed by 600 deliveries, at
        least 600 were waiting at the start or at the end of the period. If the node handles 200
        deliveries per second, the wait is 3 s.
        """
        unwritten = -self.node_differences("bound", "written").get(node, 0.0)
        first, last = (cut[node].values.get("pending", 0.0) for cut in (self.first, self.last))
        backlog = min(unwritten, last - first) if last > first else min(-unwritten, first - last)
        if backlog <= self._slack:
            return 0.0
        return self.seconds * backlog / max(self.by_node["bound"][node], backlog)

    # -- what does not add up ---------------------------------------------------------------------

    def difference(self, previous: DeliveryStep, step: DeliveryStep) -> float:
        """Subtract the delivery count of an earlier pipeline step from the count of a later step.

        The result is 0 if either count is unknown.
        """
        counted = self.deliveries
        return counted[step] - counted[previous] if {previous, step} <= counted.keys() else 0.0

    def node_differences(self, previous: DeliveryStep, step: DeliveryStep) -> dict[str, float]:
        """Compare the delivery counts of two pipeline steps separately for each node.

        The result maps each node name to the count at ``step`` minus the count at ``previous``. It
        is empty if the counts cannot be broken down by node.
        """
        grown, nodes = self.by_node, list(self.last)
        if step == "handed" and self.grown.get("stored") and "handed" in grown:
            return {n: (grown["handed"][n] - grown["stored"][n]) * self._fanout for n in nodes}
        if not {previous, step} <= grown.keys():
            return {}
        if previous in ("bound", "written"):
            return {n: grown[step][n] - grown[previous][n] for n in nodes}
        pushes_known = all(counts.node_id for counts in self.last.values())
        # A push that failed may have arrived as a whole, in part, or not at all.
        failed = self.grown.get("pushed", 0.0) - self.grown.get("pushed_ok", 0.0)
        pushes_known &= not failed
        if previous != "recipients" or self._handed is None or not pushes_known:
            return {}
        # A node must bind the deliveries that it resolved or received, minus those it forwarded.
        return {
            node: grown[step][node]
            - (grown["recipients"][node] - grown["handed"][node]) * self._online_share
            - exact_sum(self._pushed(peer, node) - self._pushed(node, peer) for peer in nodes)
            for node in nodes
        }

    @cached_property
    def miscounts(self) -> list[Miscount]:
        """The losses and duplicates that were found, in the order of the pipeline steps.

        Small differences at several steps can add up to a significant total. In that case, the
        total is attributed to the step with the largest difference. If one node loses deliveries
        and another node duplicates them, both problems are listed even if they cancel out.

        The ``since`` and ``until`` fields are filled in later by :func:`account_for`.
        """
        links = list(pairwise(self.deliveries))
        found = [miscount for link in links for miscount in self._miscounts_at(*link)]
        overall = self.difference("owed", "written")
        if not found and self.tolerance("owed", "written").exceeded_by(overall):
            # No step is beyond its own tolerance, but together they are.
            before_clients = (link for link in links if link[1] != "received")
            largest = max(before_clients, key=lambda link: self.difference(*link) * overall)
            return [self._miscount(*largest, overall, None)]
        if [each.step for each in found if each.step in ("handed", "recipients")] == ["handed"]:
            # The affected messages may have more or fewer receivers than the average.
            exact = self.difference("owed", "recipients")
            if exact * found[0].difference > 0:
                share = abs(exact) / max(self.deliveries["owed"], 1.0)
                found[0] = replace(found[0], difference=exact, share=share)
        return found

    def _miscounts_at(self, previous: DeliveryStep, step: DeliveryStep) -> Iterator[Miscount]:
        tolerance, difference = self.tolerance(previous, step), self.difference(previous, step)
        by_node = self.node_differences(previous, step)
        if tolerance.exceeded_by(difference):
            node = _main_node(by_node, difference)
            large = abs(difference) >= UNEVEN_NODES_SHARE * self.deliveries[previous]
            if node is None and previous == "recipients" and large:
                node = _main_node(self._against_fair_share(previous, step), difference)
            yield self._miscount(previous, step, difference, node)
            return
        # Losses on one node and duplicates on another can cancel out in the total.
        beyond = {node: part for node, part in by_node.items() if tolerance.exceeded_by(part)}
        if beyond and min(beyond.values()) < 0 < max(beyond.values()):
            yield from (self._miscount(previous, step, part, node) for node, part in beyond.items())

    def _against_fair_share(self, previous: DeliveryStep, step: DeliveryStep) -> dict[str, float]:
        """Return how many more deliveries each node counted than its share of connections implies.

        This finds a node to which all the others fail to push.
        """
        each = self.deliveries[previous] / max(_level(self.last, "connections"), 1.0)
        return {
            node: self.by_node[step][node] - each * counts.values.get("connections", 0.0)
            for node, counts in self.last.items()
        }

    def _miscount(
        self, previous: DeliveryStep, step: DeliveryStep, difference: float, node: str | None
    ) -> Miscount:
        got = max(self.deliveries[previous], 1.0)
        whole = max(self.deliveries["owed"], 1.0) if self.traffic else got
        size = abs(difference)
        return Miscount(previous, step, difference, size / whole, size / got, node)


class MessageAccount(NamedTuple):
    """The result of checking a run for lost or duplicate deliveries.

    Attributes:
        balance: The delivery counts of the whole measurement.
        miscounts: The losses and duplicates that were found.
        write_delays: Maps each node to the longest time, in seconds, that deliveries waited to be
            sent to clients. The times are only estimated if nothing was lost or duplicated.
    """

    balance: Balance
    miscounts: Sequence[Miscount]
    write_delays: Mapping[str, float] = {}

    @property
    def lost(self) -> list[Miscount]:
        """The mismatches that show lost deliveries, sorted from largest to smallest."""
        return sorted((m for m in self.miscounts if m.difference < 0), key=lambda m: m.difference)

    @property
    def repeated(self) -> list[Miscount]:
        """The mismatches that show duplicate deliveries, sorted from largest to smallest."""
        return sorted((m for m in self.miscounts if m.difference > 0), key=lambda m: -m.difference)

    @property
    def unchecked(self) -> list[DeliveryStep]:
        """The pipeline steps at which a loss of 5 % of the deliveries would go unnoticed.

        A loss goes unnoticed if the tolerance is too wide or the necessary counters are missing.
        Steps at which a mismatch was found are never listed.
        """
        balance, checked = self.balance, {"owed"}
        for previous, step in pairwise(balance.deliveries):
            unseen = balance.tolerance(previous, step).fewer / max(balance.deliveries[previous], 1)
            # This allowance only applies at the end of the window, so it hides no steady loss.
            unseen -= LATE_SECONDS / balance.seconds if step == "received" else 0.0
            if unseen < COARSE_SHARE:
                checked.update(STEPS[STEPS.index(previous) + 1 : STEPS.index(step) + 1])
        checked.update(miscount.step for miscount in self.miscounts)
        return [step for step in STEPS if step not in checked]


def account_for(
    cuts: Sequence[Cut], traffic: Traffic | None, delays: Delays, *, one_device: bool = False
) -> MessageAccount | None:
    """Check the nodes' message counters for lost and duplicate deliveries.

    ``cuts`` must contain at least two readings of the counters, in chronological order.

    The result is None if the check is impossible for one of these reasons:

    - A node restarted, which resets its counters.
    - No message was acknowledged.
    - The number of deliveries sent to clients is unknown.
    """
    first, last = cuts[0], cuts[-1]
    if any(restarted(first[node], last[node]) for node in last):
        return None
    whole = Balance(first, last, traffic, delays, one_device)
    partial = [replace(whole, last=cut, interim=True) for cut in cuts[1:-1]]
    if not whole.acknowledged or "written" not in whole.grown:
        return None
    if partial and not any(each.step == "received" for each in partial[-1].miscounts):
        # Clients that had kept up until the last cut are only late.
        whole = replace(whole, delays=delays._replace(client=max(delays.client, LATE_SECONDS)))
    if miscounts := whole.miscounts or _cancelled_later(partial, whole):
        return MessageAccount(whole, [_with_times(each, cuts, whole) for each in miscounts])
    waits = {node: max(each.write_delay(node) for each in (*partial, whole)) for node in last}
    return MessageAccount(whole, [], waits)


def _cancelled_later(partial: Sequence[Balance], whole: Balance) -> list[Miscount]:
    """Return the first server-side miscount that appears mid-run although the totals agree.

    The miscount must appear in two consecutive readings, because one slow scrape looks the same. If
    more than half of it has disappeared by the end, losses and duplicates cancelled out, and the
    opposite miscount is also returned.
    """
    for earlier, later in pairwise(partial):
        before = {(each.step, each.difference > 0) for each in earlier.miscounts}
        for each in later.miscounts:
            undone = abs(whole.difference(each.previous, each.step)) < abs(each.difference) / 2
            # Skip the steps at which clients or a lagging stream of the load can catch up.
            by_servers = each.step not in ("recipients", "received")
            if by_servers and (each.step, each.difference > 0) in before:
                part = later.acknowledged / whole.acknowledged
                each = replace(each, share=each.share * part, step_share=each.step_share * part)
                return [each, replace(each, difference=-each.difference)] if undone else [each]
    return []


def _with_times(miscount: Miscount, cuts: Sequence[Cut], whole: Balance) -> Miscount:
    """Return a miscount with ``since`` and ``until``: the shortest period that holds 95 % of it."""
    times, link = [time_of(cut) for cut in cuts], (miscount.previous, miscount.step)
    sign = 1 if miscount.difference > 0 else -1
    aligned = (replace(whole, last=_aligned(cuts, time)) for time in times[1:-1])
    so_far = [0.0, *(sign * each.difference(*link) for each in (*aligned, whole))]
    periods = [
        (so_far[end] - so_far[start], times[start], times[end])
        for end in range(len(times))
        for start in range(end)
    ]
    enough = PERIOD_SHARE * max(max(periods)[0], abs(miscount.difference) / 2)
    holding = [(since, until) for grown, since, until in periods if grown >= enough]
    since, until = min(holding, key=lambda p: p[1] - p[0], default=(times[0], times[-1]))
    return replace(miscount, since=since, until=until)


def _aligned(cuts: Sequence[Cut], time: float) -> Cut:
    """Return the counts of all nodes at one time, interpolated between each node's scrapes."""
    aligned: dict[str, NodeCounts] = {}
    for node in cuts[0]:
        pairs = list(pairwise(cut[node] for cut in cuts))
        before, after = next((pair for pair in pairs if pair[1].time >= time), pairs[-1])
        weight = min(1.0, (time - before.time) / max(after.time - before.time, SCRAPE_SECONDS))
        values = _interpolated(before.values, after.values, weight)
        pushed = _interpolated(before.pushed, after.pushed, weight)
        aligned[node] = NodeCounts(time, values, after.node_id, pushed)
    return aligned


def _interpolated(
    before: Mapping[str, float], after: Mapping[str, float], weight: float
) -> dict[str, float]:
    return {
        key: then + weight * (after[key] - then) for key, then in before.items() if key in after
    }


def _main_node(by_node: Mapping[str, float], difference: float) -> str | None:
    """Return the single node that accounts for nearly all of a difference, or None."""
    involved = [n for n, part in by_node.items() if abs(part / difference) > 1 - MAIN_SHARE]
    alone = len(by_node) > 1 and len(involved) == 1
    return involved[0] if alone and by_node[involved[0]] / difference >= MAIN_SHARE else None


def _level(cut: Cut, gauge: str) -> float:
    return total(cut, gauge) or 0.0


def _unanswered(cut: Cut) -> float:
    return max(0.0, _level(cut, "submitted") - _level(cut, "answered") - _level(cut, "refused"))


def _spread(cut: Cut) -> float:
    times = [counts.time for counts in cut.values()]
    return max(times) - min(times)
