"""Adjusts the message counts for the extra traffic that the verifying client sends.

The servers' counters include messages from both the load generator and the verifying client.
Without an adjustment, the client's messages would distort the check for lost deliveries.
"""

from __future__ import annotations

from bisect import bisect_right
from collections.abc import Sequence
from dataclasses import replace

from wktriage.bundle.bundle import Bundle
from wktriage.diagnosis.clients.history import SentMessage
from wktriage.diagnosis.clients.verification import NOT_REQUESTED, verify
from wktriage.diagnosis.signals.accounting import Traffic
from wktriage.diagnosis.signals.context import within
from wktriage.diagnosis.signals.message_counts import NodeCounts

_COUNT_RETRIES = ("submitted", "answered", "acknowledged")
"""The gateway's counters. They count the retry of a stored message, which is not delivered."""


def messages_in_window(bundle: Bundle) -> list[SentMessage]:
    """Return the client's messages that were acknowledged in the measured window."""
    if isinstance(result := verify(bundle), str):
        return []
    messages = result.history.messages.values()
    return [message for message in messages if within(bundle.window, message.acknowledged_at)]


def added_to(load: Traffic, bundle: Bundle) -> Traffic | None:
    """Add the traffic of the verifying client to the traffic of the load generator.

    Group sizes are averaged over the messages. For example, 2 messages/s to groups of 12 plus 10
    messages/s to groups of 6 become 12 messages/s to groups of 7.

    If the run did not use the client, ``load`` is returned unchanged. If the client's traffic is
    unknown, the result is None.
    """
    if isinstance(result := verify(bundle), str) or bundle.window is None:
        return load if result == NOT_REQUESTED else None
    history, (start, end) = result.history, bundle.window
    seconds = end - start
    channels = [history.channels[m.send.channel].created for m in messages_in_window(bundle)]
    groups = [len(channel.members) for channel in channels if channel.kind == "group"]
    group_rate = load.group_rate + len(groups) / seconds

    def mean_size(of_simulator: float) -> float:
        members_per_second = load.group_rate * of_simulator + sum(groups) / seconds
        return members_per_second / group_rate if groups else of_simulator

    return Traffic(
        users=load.users + len({each.user for each in history.connections.values()}),
        person_rate=load.person_rate + (len(channels) - len(groups)) / seconds,
        group_rate=group_rate,
        members=mean_size(load.members),
        online=mean_size(load.online),
        seats=load.seats + sum(len(channel.users) for channel in history.channels.values()),
        sent_rate=load.sent_rate and load.sent_rate + len(channels) / seconds,
        largest_group=max([load.online, *groups]),
    )


def without_retries(readings: Sequence[NodeCounts], node: str, bundle: Bundle) -> list[NodeCounts]:
    """Subtract the verifying client's retries from a node's message counters.

    A retried message can be acknowledged twice, but it is delivered only once. Without this
    correction, the second acknowledgement would look like a lost message.
    """
    if isinstance(result := verify(bundle), str):
        return list(readings)
    history = result.history
    repeated = (ack for message in history.messages.values() for ack in message.acks[1:])
    times = sorted(ack.time for ack in repeated if history.node_of(ack) == node)
    corrected = []
    for counts in readings:
        retries = bisect_right(times, counts.time)
        values = {
            name: value - retries if name in _COUNT_RETRIES else value
            for name, value in counts.values.items()
        }
        corrected.append(replace(counts, values=values))
    return corrected
