"""Indexes the client's events by message, channel and connection. Times are epoch seconds."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field
from functools import cached_property
from math import inf
from typing import Literal, NamedTuple

from wktriage.bundle.client_events import (
    HISTORY,
    Ack,
    Attempt,
    Channel,
    Connect,
    Delivery,
    Disconnect,
    Event,
    Membership,
    Read,
    Reject,
    Send,
)
from wktriage.bundle.client_history import UnusableHistoryError

MAX_COMPARISONS = 5_000_000
"""Limits the work on a hostile history, in which a few lines can imply millions of deliveries.
A real history needs about 20 000 comparisons per minute."""

MAX_CHANNELS = 500
"""Limits the rows of the verdict and of the chart. The client uses a few dozen channels."""


class ExpectedDelivery(NamedTuple):
    """A connection that should have received a message.

    ``delivery`` records when the user first received the message. It is None if nothing arrived.
    """

    receiver: Connect
    delivery: Delivery | None


@dataclass(slots=True, eq=False)
class SentMessage:
    """All recorded events for one message, from sending to delivery.

    ``received`` maps each receiving user to the first delivery of the message to that user.
    """

    send: Send
    attempts: list[Attempt] = field(default_factory=list)
    acks: list[Ack] = field(default_factory=list)
    rejects: list[Reject] = field(default_factory=list)
    received: dict[str, Delivery] = field(default_factory=dict)
    expected: list[ExpectedDelivery] = field(default_factory=list)

    @property
    def acknowledged_at(self) -> float:
        """The time of the first acknowledgement, or infinity if there was none."""
        return self.acks[0].time if self.acks else inf

    @property
    def outcome(self) -> Literal["acknowledged", "rejected", "unknown"]:
        """Whether the send was acknowledged, was rejected, or has an unknown result.

        One acknowledgement is enough. A send counts as rejected only if every attempt was rejected.
        """
        if self.acks:
            return "acknowledged"
        return "rejected" if len(self.rejects) >= max(1, len(self.attempts)) else "unknown"


@dataclass
class ChannelHistory:
    """The messages, reads and membership changes that the client recorded for one channel.

    All lists are in chronological order. ``changes`` has a separate list for each user.
    """

    created: Channel
    messages: list[SentMessage] = field(default_factory=list)
    reads: list[Read] = field(default_factory=list)
    changes: dict[str, list[Membership]] = field(default_factory=dict)

    @cached_property
    def first_members(self) -> frozenset[str]:
        """The users who were members when the channel was created."""
        return frozenset(self.created.members)

    @cached_property
    def users(self) -> list[str]:
        """All users who were a member at any time."""
        return sorted(self.first_members | self.changes.keys())

    @cached_property
    def final_reads(self) -> list[Read]:
        """Each node's last successful read of this channel, taken after all sending had ended."""
        by_node = {read.node: read for read in self.reads if read.final and read.error is None}
        return list(by_node.values())

    def last_change(self, user: str, before: float) -> Membership | None:
        """Return the latest request to add or remove a user, or None if there is no request.

        Requests that started later than the timestamp ``before`` are ignored.
        """
        for change in reversed(self.changes.get(user, ())):
            if change.started <= before:
                return change
        return None

    def is_member(self, user: str, start: float, end: float) -> bool | None:
        """Return whether a user was a member of the channel from ``start`` to ``end``.

        Returns None if the answer is uncertain. This happens if the user was added or removed
        during the period, or if the last request to add or remove the user returned an error.
        """
        change = self.last_change(user, end)
        if change is None:
            return user in self.first_members
        return user in change.added if change.time < start and change.error is None else None


class ClientHistory:
    """The events that the verifying client recorded, indexed by message, channel and connection."""

    def __init__(self, events: Sequence[Event], deadline: float, end: float | None = None) -> None:
        """Validate and index the recorded events.

        Args:
            events: The events in chronological order.
            deadline: The maximum time for an acknowledgement or a delivery, in seconds.
            end: The time at which recording stopped. The default is the time of the last event.

        Raises:
            UnusableHistoryError: The events contradict each other or are too many to check.
        """
        self.events, self.deadline = events, deadline
        self.channels: dict[str, ChannelHistory] = {}
        self.messages: dict[str, SentMessage] = {}
        self.connections: dict[int, Connect] = {}
        self.deliveries: list[Delivery] = []
        self._closed: dict[int, float] = {}
        self._connections_of: dict[str, list[Connect]] = defaultdict(list)
        latest = 0.0
        for line, event in enumerate(events, 1):
            if event.time < latest or not self._fits(event):
                raise UnusableHistoryError(f"line {line} of {HISTORY} contradicts earlier lines")
            self._add(event)
            latest = event.time
        self.end = latest if end is None else end
        if len(self.channels) > MAX_CHANNELS or self._comparisons() > MAX_COMPARISONS:
            raise UnusableHistoryError(f"{HISTORY} is too large to check")
        for message in self.scheduled:
            message.expected.extend(self._expected(message))

    @cached_property
    def scheduled(self) -> list[SentMessage]:
        """The regular test messages, without the barrier messages that mark the end of the run."""
        return [message for message in self.messages.values() if not message.send.barrier]

    def closed_at(self, connection: Connect) -> float:
        """Return when a connection was closed, or the end of the history if it stayed open."""
        return self._closed.get(connection.connection, self.end)

    def node_of(self, event: Event) -> str | None:
        """Return the name of the node involved in an event, or None if the event has no node."""
        if isinstance(event, Ack | Delivery | Reject | Attempt):
            return self.connections[event.connection].node
        return event.node if isinstance(event, Connect | Read | Membership) else None

    def line_of(self, event: Event) -> int:
        """Return the line number of an event, starting at 1."""
        return next(line for line, other in enumerate(self.events, 1) if other is event)

    def is_send_late(self, message: SentMessage) -> bool:
        """Return whether the deadline passed without an acknowledgement."""
        return min(message.acknowledged_at, self.end) > message.send.time + self.deadline

    def late_receivers(self, message: SentMessage) -> list[str]:
        """Return the users whose expected delivery missed the deadline or never arrived."""
        due = message.acknowledged_at + self.deadline
        return [
            receiver.user
            for receiver, delivery in message.expected
            if delivery is None or delivery.time > due
        ]

    def _fits(self, event: Event) -> bool:
        """Return whether an event refers only to what exists, and defines nothing twice."""
        match event:
            case Delivery() | Disconnect():
                return event.connection in self.connections
            case Attempt() | Ack() | Reject():
                return event.connection in self.connections and event.message in self.messages
            case Send():
                return event.channel in self.channels and event.message not in self.messages
            case Read() | Membership():
                return event.channel in self.channels
            case Connect():
                return event.connection not in self.connections
            case Channel():
                return event.channel not in self.channels
        return event is self.events[-1]

    def _add(self, event: Event) -> None:
        match event:
            case Delivery():
                self.deliveries.append(event)
                if message := self.messages.get(event.message):
                    message.received.setdefault(self.connections[event.connection].user, event)
            case Send():
                self.messages[event.message] = SentMessage(event)
                self.channels[event.channel].messages.append(self.messages[event.message])
            case Attempt():
                self.messages[event.message].attempts.append(event)
            case Ack():
                self.messages[event.message].acks.append(event)
            case Reject():
                self.messages[event.message].rejects.append(event)
            case Connect():
                self.connections[event.connection] = event
                self._connections_of[event.user].append(event)
            case Disconnect():
                self._closed.setdefault(event.connection, event.time)
            case Channel():
                self.channels[event.channel] = ChannelHistory(event)
            case Read():
                self.channels[event.channel].reads.append(event)
            case Membership():
                for user in (*event.added, *event.removed):
                    self.channels[event.channel].changes.setdefault(user, []).append(event)

    def _comparisons(self) -> int:
        """Return an estimate of the steps that the checkers need for this history."""
        total = most_changes = 0
        for channel in self.channels.values():
            changes = [len(channel.changes.get(user, ())) for user in channel.users]
            connections = sum(1 + len(self._connections_of[user]) for user in channel.users)
            stored = sum(len(read.messages) for read in channel.final_reads)
            total += len(channel.messages) * (connections + sum(changes) + len(channel.reads))
            total += stored * len(channel.final_reads)
            most_changes = max([most_changes, *changes])
        return total + most_changes * len(self.deliveries)

    def _expected(self, message: SentMessage) -> Iterator[ExpectedDelivery]:
        """Yield each member's connection that was open from the send to the delivery deadline."""
        send, due = message.send, message.acknowledged_at + self.deadline
        channel = self.channels[send.channel]
        for user in channel.users:
            if user == send.user or not channel.is_member(user, send.time, due):
                continue
            for connection in self._connections_of[user]:
                if connection.time <= send.time and due <= self.closed_at(connection):
                    yield ExpectedDelivery(connection, message.received.get(user))
