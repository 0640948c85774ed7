"""Finds lost, duplicate, reordered and misdelivered messages in the client's recorded events.

Each checker is a pure function that tests one of WuKongIM's guarantees. It yields every violation
together with the events that prove it. If a send was never acknowledged, the servers are free to
store or drop the message.

At the end of a run, the client sends *barrier* messages to mark the end of each channel. It then
reads every channel from every node. These reads are called the *final reads*.
"""

from __future__ import annotations

from bisect import bisect_left
from collections import Counter, defaultdict
from collections.abc import Callable, Iterator, Mapping
from itertools import pairwise, permutations
from math import inf
from typing import NamedTuple

from wktriage.bundle.client_events import Ack, Delivery, Event, Read, Stored
from wktriage.diagnosis.client_document import AnomalyKind
from wktriage.diagnosis.clients.history import ChannelHistory, ClientHistory, SentMessage


class Violation(NamedTuple):
    """A case in which the cluster mishandled a message, for example by losing it.

    Attributes:
        example: The key of the text in ``verdict/wording/client.yml`` that describes the violation.
        message: The ``client_msg_no`` of the message.
        events: The recorded events that prove the violation. The last event shows what went wrong.
        live: The messages involved, if the violation only affects real-time delivery. Such
            violations are tolerated during an injected fault.
    """

    example: str
    channel: str
    message: str
    events: tuple[Event, ...]
    live: tuple[SentMessage, ...] = ()


def lost_messages(history: ClientHistory) -> Iterator[Violation]:
    """Yield a violation for each acknowledged message that the cluster lost.

    A message is lost if it is missing from every node at the end of the run, although at least one
    node returns a later message from the same channel.
    """
    for name, channel in history.channels.items():
        for message, proof in _absent(history, channel):
            if proof is not None:
                yield Violation("lost", name, message.send.message, (message.acks[0], proof))


def unverified_messages(history: ClientHistory) -> Iterator[SentMessage]:
    """Yield the acknowledged messages that are missing from storage but not proven to be lost.

    No node returned a later message from the same channel either, so the nodes may just be lagging.
    """
    for channel in history.channels.values():
        for message, proof in _absent(history, channel):
            if proof is None and not message.send.barrier:
                yield message


def messages_stored_twice(history: ClientHistory) -> Iterator[Violation]:
    """Yield a violation for each message that appears more than once in a stored channel."""
    for name, channel in history.channels.items():
        repeated: dict[str, Read] = {}
        for read in channel.reads:
            counts = Counter(stored.message for stored in read.messages)
            repeated.update({message: read for message, count in counts.items() if count > 1})
        for message, read in repeated.items():
            if sent := history.messages.get(message):
                yield Violation("stored_twice", name, message, (sent.send, read))


def sequence_conflicts(history: ClientHistory) -> Iterator[Violation]:
    """Yield a violation for each message with an inconsistent sequence number.

    Two messages in a channel must not share a number, and a message's number must never change.
    """
    # A message that is stored twice has two numbers, but its own checker reports that.
    stored_twice = {violation.message for violation in messages_stored_twice(history)}
    owners: dict[tuple[str, int], tuple[str, Event]] = {}
    numbers: dict[str, tuple[int, Event]] = {}
    found: dict[str, Violation] = {}
    for channel, seq, message, event in _numbered(history):
        owner, claimed = owners.setdefault((channel, seq), (message, event))
        number, numbered = numbers.setdefault(message, (seq, event))
        if owner != message:
            found.setdefault(message, Violation("shared_seq", channel, message, (claimed, event)))
        elif number != seq and message not in stored_twice:
            found.setdefault(message, Violation("changed_seq", channel, message, (numbered, event)))
    yield from found.values()


def divergent_messages(history: ClientHistory) -> Iterator[Violation]:
    """Yield a violation for each stored message that differs between nodes at the end of a run.

    A message also differs if one node has it and another does not. A node is allowed to lag behind
    only by unacknowledged messages and by the client's end-of-run markers (barriers).
    """
    for name, channel in history.channels.items():
        reads = [(read, set(read.messages)) for read in channel.final_reads]
        found: dict[str, Violation] = {}
        for (one, _), (other, returned) in permutations(reads, 2):
            for stored in one.messages:
                if stored not in returned and _is_settled(history, stored, other):
                    violation = Violation("divergent", name, stored.message, (one, other))
                    found.setdefault(stored.message, violation)
        yield from found.values()


def stale_reads(history: ClientHistory) -> Iterator[Violation]:
    """Yield a violation for each message that was temporarily unreadable.

    A read is stale if it started after a message was acknowledged but did not return the message.
    Only messages that are readable at the end of the run are reported here.
    """
    for name, channel in history.channels.items():
        final = {stored.message for read in channel.final_reads for stored in read.messages}
        stale: dict[SentMessage, Read] = {}
        for read in channel.reads:
            if read.error is not None or any(read is last for last in channel.final_reads):
                continue
            returned = {stored.message for stored in read.messages}
            for message in channel.messages:
                missed = message.send.message in final and message.send.message not in returned
                if missed and not message.send.barrier and message.acknowledged_at < read.started:
                    stale[message] = read
        for message, read in stale.items():
            yield Violation("stale", name, message.send.message, (message.acks[0], read))


def wrong_receivers(history: ClientHistory) -> Iterator[Violation]:
    """Yield a violation for each message sent to a non-member or stored in the wrong channel."""
    for delivery in history.deliveries:
        receiver = history.connections[delivery.connection]
        if _is_stranger(history, delivery):
            message = history.messages.get(delivery.message)
            name = message.send.channel if message else delivery.channel
            yield Violation("stranger", name, delivery.message, (receiver, delivery))
    for read, stored in _stored(history):
        message = history.messages.get(stored.message)
        if message and message.send.channel != read.channel:
            yield Violation("other_channel", read.channel, stored.message, (message.send, read))


def wrong_payloads(history: ClientHistory) -> Iterator[Violation]:
    """Yield a violation whenever a delivered or stored message differs from the sent message."""
    for delivery in history.deliveries:
        if _is_stranger(history, delivery):
            continue
        if (message := history.messages.get(delivery.message)) is None:
            yield Violation("never_sent", delivery.channel, delivery.message, (delivery,))
            continue
        send = message.send
        if delivery.payload != send.payload:
            yield Violation("delivered_payload", send.channel, send.message, (send, delivery))
        elif (delivery.sender, delivery.channel) != (send.user, send.channel):
            yield Violation("delivered_origin", send.channel, send.message, (send, delivery))
    for read, stored in _stored(history):
        if (message := history.messages.get(stored.message)) is None:
            yield Violation("never_sent", read.channel, stored.message, (read,))
        elif stored.payload != message.send.payload:
            yield Violation("stored_payload", read.channel, stored.message, (message.send, read))


def membership_violations(history: ClientHistory) -> Iterator[Violation]:
    """Yield a violation whenever the cluster ignored a change to a group's members.

    Either a removed member still received a message, or a new member did not receive a message.
    """
    # The latest delivery is the best example, because it shows that the change was not just slow.
    for delivery in reversed(history.deliveries):
        if message := history.messages.get(delivery.message):
            send, receiver = message.send, history.connections[delivery.connection]
            channel = history.channels[send.channel]
            change = channel.last_change(receiver.user, delivery.time)
            if change and channel.is_member(receiver.user, send.time, delivery.time) is False:
                events = (change, receiver, delivery)
                yield Violation("removed_member", send.channel, send.message, events)
    yield from (each for each in _undelivered(history) if each.example == "new_member")


def reordered_messages(history: ClientHistory) -> Iterator[Violation]:
    """Yield the messages that were delivered, returned or numbered out of order."""
    yield from _delivered_out_of_order(history)
    for name, channel in history.channels.items():
        misplaced = {
            later.message: read
            for read in channel.reads
            for earlier, later in pairwise(read.messages)
            if later.seq < earlier.seq
        }
        for message, read in misplaced.items():
            yield Violation("read_order", name, message, (read,))
        yield from _numbered_out_of_order(channel)


def duplicate_deliveries(history: ClientHistory) -> Iterator[Violation]:
    """Yield a violation whenever a connection received the same message too many times.

    One copy is allowed per send attempt. For example, if the sender retried once, only the third
    copy and later copies are violations.
    """
    received: dict[tuple[int, str], list[Delivery]] = defaultdict(list)
    for delivery in history.deliveries:
        if message := history.messages.get(delivery.message):
            copies = received[delivery.connection, delivery.message]
            copies.append(delivery)
            if len(copies) > max(1, len(message.attempts)):
                send, events = message.send, (copies[0], delivery)
                yield Violation("duplicate", send.channel, send.message, events, (message,))


def missing_deliveries(history: ClientHistory) -> Iterator[Violation]:
    """Yield the acknowledged messages that never reached a member who stayed connected."""
    return (each for each in _undelivered(history) if each.example == "missing")


CHECKERS: Mapping[AnomalyKind, Callable[[ClientHistory], Iterator[Violation]]] = {
    "lost_messages": lost_messages,
    "messages_stored_twice": messages_stored_twice,
    "divergent_messages": divergent_messages,
    "sequence_conflicts": sequence_conflicts,
    "wrong_receivers": wrong_receivers,
    "wrong_payloads": wrong_payloads,
    "membership_violations": membership_violations,
    "reordered_messages": reordered_messages,
    "duplicate_deliveries": duplicate_deliveries,
    "missing_deliveries": missing_deliveries,
    "stale_reads": stale_reads,
}
"""The checkers by the name of their signal. An anomaly comes before those that it can cause: for
example, the sequence number of a lost message is given to another message."""


def _absent(
    history: ClientHistory, channel: ChannelHistory
) -> Iterator[tuple[SentMessage, Read | None]]:
    """Yield each acknowledged message that no final read has, with a read that is past it.

    A read is past a message if it has a sequence number at least as high, or a message that was
    sent after the acknowledgement. The second test is needed because numbers restart after a loss.
    """
    returned: set[str] = set()
    horizons = []
    for read in channel.final_reads:
        names = {stored.message for stored in read.messages}
        returned |= names
        highest = max((stored.seq for stored in read.messages), default=-1)
        sent = (history.messages[name].send.time for name in names if name in history.messages)
        horizons.append((read, highest, max(sent, default=0.0)))
    for message in channel.messages:
        if message.acks and message.send.message not in returned:
            ack = message.acks[0]
            # The last barrier may be unreadable, so a wrong number alone must not make it lost.
            seq = inf if message.send.barrier else ack.seq
            past = (
                read
                for read, highest, newest in horizons
                if ack.time < read.started and (highest >= seq or newest > ack.time)
            )
            yield message, next(past, None)


def _is_settled(history: ClientHistory, stored: Stored, read: Read) -> bool:
    """Return whether a message that one node has stored must also be in another node's read."""
    if read.messages and stored.seq <= read.messages[-1].seq:
        return True
    message = history.messages.get(stored.message)
    return bool(message and not message.send.barrier and message.acknowledged_at < read.started)


def _stored(history: ClientHistory) -> Iterator[tuple[Read, Stored]]:
    """Yield each distinct stored message of each channel, with the last read that returned it."""
    for channel in history.channels.values():
        distinct = {stored: read for read in channel.reads for stored in read.messages}
        yield from ((read, stored) for stored, read in distinct.items())


def _numbered(history: ClientHistory) -> Iterator[tuple[str, int, str, Event]]:
    """Yield channel, sequence number, message and event wherever a node numbered a sent message."""
    for event in history.events:
        if isinstance(event, Ack | Delivery) and (message := history.messages.get(event.message)):
            yield message.send.channel, event.seq, event.message, event
    for read, stored in _stored(history):
        message = history.messages.get(stored.message)
        if message and message.send.channel == read.channel:
            yield read.channel, stored.seq, stored.message, read


def _is_stranger(history: ClientHistory, delivery: Delivery) -> bool:
    """Return whether the receiver had never been a member of the message's channel."""
    message = history.messages.get(delivery.message)
    channel = history.channels.get(message.send.channel if message else delivery.channel)
    user = history.connections[delivery.connection].user
    if channel is None:
        return True
    return user not in channel.first_members and not channel.last_change(user, delivery.time)


def _delivered_out_of_order(history: ClientHistory) -> Iterator[Violation]:
    newest: dict[tuple[int, str], Delivery] = {}
    for delivery in history.deliveries:
        message = history.messages.get(delivery.message)
        user = history.connections[delivery.connection].user
        if message is None or message.received.get(user) is not delivery:
            continue
        send = message.send
        earlier = newest.get((delivery.connection, send.channel))
        if earlier and delivery.seq < earlier.seq:
            live = (message, history.messages[earlier.message])
            yield Violation("delivery_order", send.channel, send.message, (earlier, delivery), live)
        else:
            newest[delivery.connection, send.channel] = delivery


def _numbered_out_of_order(channel: ChannelHistory) -> Iterator[Violation]:
    """Yield the messages with a lower number than one that was acknowledged before their send."""
    acknowledged = [message for message in channel.messages if message.acks]
    acks = sorted((message.acks[0] for message in acknowledged), key=lambda ack: ack.time)
    highest: list[Ack] = []
    for ack in acks:
        highest.append(highest[-1] if highest and highest[-1].seq > ack.seq else ack)
    for message in acknowledged:
        send, ack = message.send, message.acks[0]
        earlier = bisect_left(acks, send.time, key=lambda each: each.time)
        if earlier and ack.seq < highest[earlier - 1].seq:
            yield Violation("ack_order", send.channel, send.message, (highest[earlier - 1], ack))


def _undelivered(history: ClientHistory) -> Iterator[Violation]:
    """Yield the expected deliveries that never arrived.

    A miss is blamed on a membership change if the receiver is a new member, and either has received
    nothing since joining or the message went to a former member.
    """
    last_served: dict[tuple[str, str], float] = {}
    delay = 0.0
    for message in history.scheduled:
        send, channel = message.send, history.channels[message.send.channel]
        changed = (user for user in message.received if user in channel.changes)
        used_old_members = any(not channel.is_member(u, send.time, send.time) for u in changed)
        if arrivals := [delivery.time for _, delivery in message.expected if delivery]:
            delay = max(arrivals) - message.acknowledged_at
        for receiver, delivery in message.expected:
            if delivery is not None:
                last_served[send.channel, receiver.user] = send.time
                continue
            # On an overloaded cluster, the last deliveries are still queued when the client ends.
            if message.acknowledged_at + 2 * delay > history.end:
                continue
            example, change = "missing", channel.last_change(receiver.user, send.time)
            events: tuple[Event, ...] = (message.acks[0], receiver)
            served = last_served.get((send.channel, receiver.user), 0.0)
            if change and (served < change.time or used_old_members):
                example, events = "new_member", (change, *events)
            yield Violation(example, send.channel, send.message, events, (message,))
