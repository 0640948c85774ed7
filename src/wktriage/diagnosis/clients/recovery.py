"""Measures how long each channel needed to recover from a fault, as the clients saw it.

Every scheduled message is a probe of its channel. A channel has recovered when a probe succeeds
within the deadline and all later probes also do. For example, with a fault at second 10:

    sent at second     9    10    11    12    13    14    15   ...   25
    acknowledged at  9.1  never  14.5  12.1  never 14.1  15.1  ...  25.1

The success at second 12 did not last, so sends recovered at second 14.1, after 4.1 s. If the
history had ended at second 16, the result would be "not recovered", because two seconds do not
show that the recovery is stable. The resolution is the interval between a channel's messages.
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
    """A message, and when it was acknowledged or delivered; None if it missed the deadline."""

    message: SentMessage
    completed: float | None


class RecoveryTime(NamedTuple):
    """The recovery of the sends or of the deliveries of one channel.

    ``seconds`` count from the fault, and are 0 if no probe failed. They are only a lower bound
    unless the channel has ``recovered``. ``last_failure`` is the last probe that failed.
    """

    seconds: float
    recovered: bool
    last_failure: SentMessage | None


@dataclass(frozen=True)
class Recovery:
    """How the channels of a history recovered from the steps of a fault. There may be no steps."""

    history: ClientHistory
    steps: Sequence[FaultEvent]

    @cached_property
    def sends(self) -> dict[str, RecoveryTime]:
        """When the sends of each channel were acknowledged in time again."""
        return {
            name: self._measure(list(_send_probes(self.history, channel)))
            for name, channel in self.history.channels.items()
        }

    @cached_property
    def deliveries(self) -> dict[str, RecoveryTime]:
        """When the messages of each channel reached all connected members in time again."""
        return {
            name: self._measure(list(_delivery_probes(self.history, channel)))
            for name, channel in self.history.channels.items()
        }

    @cached_property
    def injections(self) -> list[float]:
        """The times at which nodes began to fail, in order. A rolling restart has several."""
        return sorted(step.started for step in self.steps if step.action == "inject")

    @property
    def observed_seconds(self) -> float:
        """The time from the first injection to the last scheduled message."""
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
        """The share of late messages among those whose deadlines had passed before the fault."""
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
        """The time at which all channels had recovered, or infinity if one did not recover."""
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
    """Return whether a run may end because all channels have recovered.

    ``events`` is the history until ``now``, and ``since`` is the time of the fault's last step.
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
