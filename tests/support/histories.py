"""Generates the history of a client that talks to a correct cluster, with an optional outage."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass
from itertools import count
from pathlib import Path
from random import Random

import msgspec
from tests.support.recorded import NODES

from wktriage.bundle import client_events as ev
from wktriage.bundle import manifest

OUTSIDER = 0
"""The connection of user u0, who is a member of no channel."""


@dataclass
class Cluster:
    """Each channel gets one message per second. User ``uN`` has connection ``N``.

    Sends during the ``outage`` (seconds from ``start``) are acknowledged at its end, rejected, or
    not answered and stored by chance. With ``swap_at``, u0 replaces a member of c0 at that second.
    """

    seed: int = 0
    channels: int = 2
    members: int = 3
    seconds: int = 30
    outage: tuple[float, float] = (0, 0)
    swap_at: int | None = None
    start: float = 1000.0

    def events(self) -> list[ev.Event]:
        users = range(self.channels + self.members)
        events: list[ev.Event] = [ev.Connect(self.start, n, f"u{n}", NODES[n % 3]) for n in users]
        random = Random(self.seed)
        for number in range(self.channels):
            events += self._channel(number, random)
        return finished(events)

    def steps(self) -> list[ev.FaultEvent]:
        begin, end = (self.start + second for second in self.outage)
        return [
            ev.FaultEvent(begin, begin, "inject", NODES[1:2], effective=True),
            ev.FaultEvent(end, end, "heal", NODES[1:2], effective=True),
        ]

    def _channel(self, number: int, random: Random) -> Iterator[ev.Event]:
        name, members = f"c{number}", list(range(number + 1, number + 1 + self.members))
        yield ev.Channel(self.start, name, "group", tuple(f"u{n}" for n in members))
        log, seqs = list[ev.Stored](), count(1)
        for second in range(self.seconds + 2):
            now = self.start + second + random.uniform(0.1, 0.3)
            if number == 0 and second == self.swap_at:
                leaving, members[-1] = members[-1], OUTSIDER
                yield ev.Membership(
                    now - 0.05, now - 0.06, name, NODES[0], ("u0",), (f"u{leaving}",)
                )
            if second == self.seconds:
                yield from (ev.Read(now, now, name, node, False, tuple(log)) for node in NODES)
            message, sender = f"{name}-m{second}", random.choice(members)
            user, text = f"u{sender}", f"text {message}"
            yield ev.Send(now, message, name, user, text, barrier=second >= self.seconds)
            yield ev.Attempt(now, message, sender)
            outcome, done = "acknowledged", now + random.uniform(0.01, 0.1)
            if self.outage[0] <= second < self.outage[1]:
                outcome = random.choice(("acknowledged", "rejected", "stored", "dropped"))
                done = self.start + self.outage[1]
            if outcome == "rejected":
                yield ev.Reject(done, message, sender, 15)
            if outcome in ("rejected", "dropped"):
                continue
            log.append(ev.Stored(seq := next(seqs), message, text))
            for receiver in (each for each in members if each != sender):
                yield ev.Delivery(done, receiver, message, name, user, seq, text)
            if outcome == "acknowledged":
                yield ev.Ack(done, message, sender, seq)
        end = self.start + self.seconds + 3
        # Like the real server, a node may hide the newest message.
        for node in NODES:
            yield ev.Read(end, end, name, node, True, tuple(log[: random.choice((-1, None))]))


def finished(events: Iterable[ev.Event]) -> list[ev.Event]:
    """Return the events in the order of their times, with a matching last line."""
    ordered = sorted((e for e in events if not isinstance(e, ev.End)), key=lambda e: e.time)
    return [*ordered, ev.End(ordered[-1].time, len(ordered))]


def write(
    root: Path, events: Sequence[ev.Event], plan: ev.ClientPlan, steps: Sequence[ev.FaultEvent] = ()
) -> None:
    """Add the client's files to a bundle."""
    (root / "client").mkdir(parents=True, exist_ok=True)
    for file, rows in ((ev.PLAN, [plan]), (ev.HISTORY, events), (ev.FAULTS, steps)):
        (root / file).write_bytes(msgspec.json.Encoder().encode_lines(rows))
    manifest.reseal(root)
