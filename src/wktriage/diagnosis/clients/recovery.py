"""Measures how long each channel took to recover from an injected fault.

The client sends test messages (*probes*) to each channel at regular intervals. A channel has
recovered once all further probes succeed within their deadline. In this example, the fault occurs
at second 10:

    sent at second     9    10    11    12    13    14    15   ...   25
    acknowledged at  9.1  never  14.5  12.1  never 14.1  15.1  ...  25.1

The probe at second 12 succeeds, but the next probe fails again. Sending therefore recovers at
second 14.1, which is 4.1 s after the fault.

Probes must keep succeeding for at least ``STABLE_SECONDS``. If the run had ended at second 16, the
result would be "not recovered". Recovery times are only as precise as the interval between probes.
"""

from __future__ import annotations

from bisect import bisect_right
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from functools import cached_property
from math import inf
from typing import NamedTuple

from wktriage.bundle.client_events import ClientPlan, Event, FaultEvent
from wktriage.diagnosis.clients.history import ChannelHistory, ClientHistory, SentMessage

STABLE_SECONDS = 5.0
"""How long the probes must succeed for a recovery to count. This is WuKongIM's send timeout."""

EARLY_END_SECONDS = 2 * STABLE_SECONDS
"""How long the probes must succeed before a run may end early. The margin allows for a second
outage, which happens when a restarted node takes back the leadership of its slots."""


class ChannelProbe(NamedTuple):
    """A message that is used to test whether a channel works.

    ``completed`` is the time at which the message was acknowledged or delivered. It is None if the
    message missed its deadline.
    """

    message: SentMessage
    completed: float | None


class RecoveryTime(NamedTuple):
    """The time that one channel took to resume sending or delivering after a fault.

    Attributes:
        seconds: The time from the fault to the recovery, or 0 if no message failed. If the channel
            never recovered, the value is the length of the outage so far.
        recovered: Whether the channel was working reliably at the end of the run.
        last_failure: The last message that failed or was late.
    """

    seconds: float
    recovered: bool
    last_failure: SentMessage | None


@dataclass(frozen=True)
class Recovery:
    """Calculates how an injected fault affected clients and how quickly each channel recovered.

    ``steps`` lists the actions that injected and repaired the fault. It is empty for a run without
    a fault.
    """

    history: ClientHistory
    steps: Sequence[FaultEvent]

    @cached_property
    def sends(self) -> dict[str, RecoveryTime]:
        """The time that each channel took until its sends were acknowledged promptly again."""
        return {
            name: self._measure(list(_send_probes(self.history, channel)))
            for name, channel in self.history.channels.items()
        }

    @cached_property
    def deliveries(self) -> dict[str, RecoveryTime]:
        """The time that each channel took until its members received messages promptly again."""
        return {
            name: self._measure(list(_delivery_probes(self.history, channel)))
            for name, channel in self.history.channels.items()
        }

    @cached_property
    def injections(self) -> list[float]:
        """The times at which the fault was injected, in ascending order.

        A rolling restart has several entries, because the nodes are stopped one after another.
        """
        return sorted(step.started for step in self.steps if step.action == "inject")

    @property
    def observed_seconds(self) -> float:
        """The number of seconds for which the client kept sending after the fault began."""
        if not (self.injections and self.history.scheduled):
            return 0.0
        return max(0.0, self.history.scheduled[-1].send.time - self.injections[0])

    @cached_property
    def affected(self) -> list[SentMessage]:
        """The messages whose acknowledgement or delivery was late or missing during the fault."""
        history = self.history
        disrupted = filter(self.disrupts, history.scheduled)
        return [m for m in disrupted if history.is_send_late(m) or history.late_receivers(m)]

    @cached_property
    def affected_users(self) -> set[str]:
        """The senders of late sends and the receivers of late or missed deliveries."""
        history = self.history
        senders = {m.send.user for m in self.affected if history.is_send_late(m)}
        return senders.union(*map(history.late_receivers, self.affected))

    @property
    def late_share_before(self) -> float:
        """The fraction of messages that were acknowledged or delivered late before the fault.

        Messages sent just before the fault are excluded, because the fault may have delayed them.
        """
        history = self.history
        last = min(self.injections, default=inf) - 2 * history.deadline
        earlier = [message for message in history.scheduled if message.send.time < last]
        late = [m for m in earlier if history.is_send_late(m) or history.late_receivers(m)]
        return len(late) / max(1, len(earlier))

    def disrupts(self, message: SentMessage) -> bool:
        """Return whether a message was in flight between the fault and the recovery."""
        return self._origin(message) is not None and message.send.time <= self.disrupted_until

    @cached_property
    def _last_step(self) -> float:
        return max((step.time for step in self.steps), default=0.0)

    @cached_property
    def disrupted_until(self) -> float:
        """The time by which all channels had recovered, or infinity if any channel never did."""
        times = self.deliveries.values()
        if not all(each.recovered for each in times):
            return inf
        failures = [each.last_failure.send.time for each in times if each.last_failure]
        return max([self._last_step, *failures]) + self.history.deadline

    def _origin(self, message: SentMessage) -> float | None:
        """Return the time of the injection that can have delayed a message, if there is one."""
        if earlier := bisect_right(self.injections, message.send.time):
            return self.injections[earlier - 1]
        in_flight_until = message.acknowledged_at if message.acks else message.send.time
        if self.injections and self.injections[0] <= in_flight_until + self.history.deadline:
            return self.injections[0]
        return None

    def _measure(self, probes: Sequence[ChannelProbe]) -> RecoveryTime:
        """Return the longest time from an injection to the end of an outage that followed it.

        An outage that lasts through the next injection still counts from the earlier one.
        """
        seconds, origin, in_outage = 0.0, 0.0, False
        last_failure: SentMessage | None = None
        for message, completed in probes:
            sent = message.send.time
            if completed is None and (injection := self._origin(message)) is not None:
                was_stable = not last_failure or sent - last_failure.send.time > STABLE_SECONDS
                if was_stable and not in_outage:
                    # The next injection may have hit this message while it was in flight.
                    hit = bisect_right(self.injections, sent + self.history.deadline)
                    origin = self.injections[hit - 1] if hit else injection
                seconds, last_failure, in_outage = max(seconds, sent - origin), message, True
            elif completed is not None and in_outage:
                seconds, in_outage = max(seconds, completed - origin), False
        recovered = _stable_seconds(probes, self._last_step) >= STABLE_SECONDS
        return RecoveryTime(seconds, recovered, last_failure)


def is_stable(events: Sequence[Event], plan: ClientPlan, since: float, now: float) -> bool:
    """Return whether every channel has worked for long enough that the run can end early.

    Args:
        events: The events that the client has recorded so far.
        plan: The client's configuration, which includes the deadline for each message.
        since: The time at which the fault was last injected or repaired.
        now: The current time.
    """
    history = ClientHistory(events, plan.deadline_seconds, now)
    return bool(history.channels) and all(
        _stable_seconds(list(_delivery_probes(history, channel)), since) >= EARLY_END_SECONDS
        for channel in history.channels.values()
    )


def _stable_seconds(probes: Sequence[ChannelProbe], since: float) -> float:
    """Return the time that the final series of successful probes covers after ``since``."""
    sent = []
    for message, completed in reversed(probes):
        if completed is None or message.send.time < since:
            break
        sent.append(message.send.time)
    return sent[0] - sent[-1] if sent else 0.0


def _send_probes(history: ClientHistory, channel: ChannelHistory) -> Iterator[ChannelProbe]:
    for message in channel.messages:
        if message.send.barrier:
            continue
        if history.is_send_late(message):
            yield ChannelProbe(message, None)
        elif message.acks:
            yield ChannelProbe(message, message.acknowledged_at)


def _delivery_probes(history: ClientHistory, channel: ChannelHistory) -> Iterator[ChannelProbe]:
    """Yield the probes from sender to receiver. A message without receivers proves nothing."""
    for message, acknowledged in _send_probes(history, channel):
        if acknowledged is None or history.late_receivers(message):
            yield ChannelProbe(message, None)
        elif message.expected:
            arrivals = (delivery.time for _, delivery in message.expected if delivery)
            yield ChannelProbe(message, max(acknowledged, *arrivals))
