"""A place in the server's code that the evidence points at, and what it is measured against."""

from __future__ import annotations

import math
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass
from enum import IntEnum
from itertools import dropwhile
from typing import NamedTuple

from wktriage.bundle.bundle import Bundle
from wktriage.core.model import Citation, SignalSet
from wktriage.diagnosis.document import Budget, CodeLocation, Kind
from wktriage.diagnosis.signals.hosts import BUSY
from wktriage.diagnosis.signals.plain import SLOW_S
from wktriage.diagnosis.symptom import number
from wktriage.profiles.stacks import Frame, Frames

WAITS: tuple[Kind, ...] = ("lock", "sleep", "full_channel", "system_call", "stuck", "wait")
LEAKS: tuple[Kind, ...] = ("heap_leak", "goroutine_leak")
GARBAGE: tuple[Kind, ...] = ("allocated_bytes", "allocations")

LISTED, CITED, CALLERS = 3, 4, 5
"""Places of each kind that a verdict lists, and citations and callers of each."""

EXPLAINS = 0.3
"""From this share of a message's time or of a node's CPU on, one place can be the cause. In a
healthy server, the largest function has up to half of that."""


_COMPONENTS = {
    "gateway": "gateway",
    "deliver": "delivery",
    "presence": "presence",
    "online": "presence",
    "transport": "transport",
    "replica": "replication",
    "/db/": "storage_commit",
    "store": "storage_commit",
    "slot": "slot_raft",
    "controller": "controller",
    "channel": "channel_append",
    "message": "channel_append",
}
"""Words in the path of a source file, and its component; the first one that it has counts."""


class Proof(IntEnum):
    """How much the evidence of a place proves.

    ``WEAK``: it accounts for the symptom, but a slow disk, link or host would look the same.
    ``FIRM``: nothing but the code makes goroutines or memory behave like this.
    """

    NONE = 0
    WEAK = 1
    FIRM = 2


class Gain(NamedTuple):
    """The most that removing a place could save: a share (0 to 1) of a budget.

    ``amount`` is that for one message, in seconds, bytes or a count; None if it is unknown.
    ``samples`` is how often a profiler saw the place; None if it was counted, not sampled.
    """

    budget: Budget
    share: float
    amount: float | None = None
    samples: float | None = None

    @property
    def sure(self) -> float:
        """The share less one standard deviation: a count scatters by its square root."""
        if self.samples is None:
            return self.share
        return self.share * (1 - 1 / math.sqrt(max(1.0, self.samples)))


@dataclass(frozen=True)
class Location:
    """A line of code with its measurement.

    ``share`` (0 to 1) is of a message's time, of the CPU, of the memory or of the failures,
    depending on ``kind``. ``per_message`` is in seconds, bytes or a count. ``nodes`` is empty if
    all are affected. ``frames`` is the most frequent way to the line. For an error, ``frame`` is
    where it was logged, and ``error`` its text. ``gain`` is None if the place only shows the
    consequences of another one, or if removing it saves nothing per message. ``remedy`` names what
    to do about an error that is no defect in the code (``diagnosis/pasted.yml``).
    """

    kind: Kind
    frame: Frame
    share: float
    text: str
    citations: tuple[Citation, ...]
    proof: Proof = Proof.NONE
    per_message: float | None = None
    nodes: tuple[str, ...] = ()
    frames: Frames = ()
    error: str | None = None
    gain: Gain | None = None
    remedy: str = ""

    @property
    def component(self) -> str:
        """The part of the server that the line belongs to; "none" if its path does not say."""
        named = (part for word, part in _COMPONENTS.items() if word in self.frame.file)
        return next(named, "none")

    def as_dict(self, *, is_cause: bool) -> CodeLocation:
        """Return its entry in verdict.json."""
        own = [frame for frame in self.frames if frame.own]
        outwards = list(dropwhile(lambda frame: frame.declaration != self.frame.declaration, own))
        return {
            "kind": self.kind,
            "function": self.frame.function,
            "file": self.frame.file,
            "line": self.frame.line,
            "share": self.share,
            "per_message": self.per_message,
            "nodes": list(self.nodes),
            "callers": [named(frame) for frame in outwards[1 : CALLERS + 1]],
            "error": self.error,
            "is_cause": is_cause,
            "text": self.text,
            "citations": [citation.as_dict() for citation in self.citations],
        }


@dataclass(frozen=True)
class Load:
    """What profiles are measured against; None is unknown.

    ``rate`` is in messages per second; ``send`` and ``delivery`` are the mean seconds of one.
    """

    rate: float | None
    send: float | None
    delivery: float | None
    host_busy: bool

    @classmethod
    def of(cls, signals: SignalSet) -> Load:
        """Take the servers' own rate, or the simulator's if they have none for the window."""
        answered = None if signals.value("metrics_since_start") else number(signals, "sendack_rate")
        usage = (number(signals, name) for name in ("host_cpu_busy", "containers_cpu_of_host"))
        return cls(
            answered or number(signals, "attempted_rate"),
            number(signals, "send_server_latency_mean"),
            number(signals, "delivery_delay"),
            any(share is not None and share >= BUSY for share in usage),
        )

    @property
    def is_slow(self) -> bool:
        """Whether sends or deliveries are known to be slow."""
        return any(seconds and seconds > SLOW_S for seconds in (self.send, self.delivery))


def first_of(locations: Sequence[Location], *groups: Sequence[Kind]) -> list[Location]:
    """Return the first place of each group of kinds that has any."""
    firsts = (next((p for p in locations if p.kind in kinds), None) for kinds in groups)
    return [place for place in firsts if place]


def named(frame: Frame) -> str:
    """Return function and line for a sentence: ``message.(*App).Send (send.go:488)``."""
    return f"{frame.name} ({frame.position})" if frame.file else frame.name


def affected(bundle: Bundle, by_node: Mapping[str, float]) -> tuple[str, ...]:
    """Return the nodes with at least a tenth of the largest value; none if that is all of them."""
    least = max(by_node.values(), default=0.0) / 10
    nodes = tuple(node for node in bundle.nodes if by_node.get(node, 0.0) >= least)
    return nodes if len(nodes) < len(bundle.nodes) else ()


def cite(bundle: Bundle, files: Iterable[str], frame: Frame) -> tuple[Citation, ...]:
    """Cite a function in binary profiles, which have no lines."""
    readable = [file for file in dict.fromkeys(files) if bundle.sha256(file)]
    return tuple(bundle.cite(file, excerpt=frame.function) for file in readable[:CITED])
