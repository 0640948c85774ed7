"""What a detector returns: a line of code, what was measured there, and what a fix could gain."""

from __future__ import annotations

import math
from collections.abc import Sequence
from dataclasses import dataclass, replace
from enum import IntEnum
from typing import Literal, NamedTuple

import msgspec

from wktriage.core.model import Citation
from wktriage.diagnosis.document import Budget, Kind
from wktriage.profiles.stacks import Frame, Frames

WAITS: tuple[Kind, ...] = ("lock", "sleep", "full_channel", "system_call", "stuck", "wait")
LEAKS: tuple[Kind, ...] = ("heap_leak", "goroutine_leak")
GARBAGE: tuple[Kind, ...] = ("allocated_bytes", "allocations")

MeterKind = Literal["statements", "allocated_bytes", "cpu", "waiting", "calls", "commits", "heap"]

MIN_CAUSE_SHARE = 0.3
"""From this share of a message's time or of a node's CPU on, one line can be the cause. In a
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
    """How much the evidence of a finding proves.

    ``WEAK``: it accounts for the symptom, but a slow disk, link or host would look the same.
    ``FIRM``: nothing but the code makes goroutines or memory behave like this.
    """

    NONE = 0
    WEAK = 1
    FIRM = 2


class Gain(NamedTuple):
    """The most that fixing a finding could save: a share (0 to 1) of a budget.

    ``amount`` is that for one message, in seconds, bytes or a count; None if it is unknown.
    ``samples`` is how often a profiler saw the line; None if it was counted, not sampled.
    """

    budget: Budget
    share: float
    amount: float | None = None
    samples: float | None = None

    @property
    def sure(self) -> float:
        """A cautious estimate of the share: less one standard deviation of its sampling error."""
        if self.samples is None:
            return self.share
        return self.share * (1 - 1 / math.sqrt(max(1.0, self.samples)))


class PowerLaw(NamedTuple):
    """How one kind of cost grows with the size of a cluster: ``values`` has one for each size.

    ``label`` is the service or store of a counter. Counts of work that goes on are scaled to a run
    of so many ``seconds``. ``blocks`` has the counts of a function's blocks, by first and last
    line. ``bundles`` has the run of each of the finding's citations.
    """

    kind: MeterKind
    exponent: float
    expected: int
    values: Sequence[float]
    unit: str
    label: str = ""
    seconds: float | None = None
    blocks: Sequence[tuple[tuple[int, int], Sequence[int]]] = ()
    bundles: Sequence[str] = ()


class Fact(msgspec.Struct, frozen=True):
    """Something that a detector saw. ``verdict/wording/`` has a template for each subclass."""


@dataclass(frozen=True)
class Finding:
    """A line of code with its measurement.

    ``share`` (0 to 1) is of a message's time, of the CPU, of the memory or of the failures,
    depending on ``kind``. ``per_message`` is in seconds, bytes or a count. ``nodes`` is empty if
    all are affected. ``frames`` is the most frequent path to the line. For an error, ``frame`` is
    where it was logged, and ``error`` its text. ``gain`` is None if the line only shows the
    consequences of another one, or if removing it saves nothing per message. ``remedy`` names what
    to do about an error that is no defect in the code (``verdict/wording/pasted.yml``).
    ``law`` says how a finding of the kind "growth" grows; its ``frames`` end with its helpers.
    ``changed`` is its place among the changes since the reference, from 1; 0 if it is none.
    """

    kind: Kind
    frame: Frame
    share: float
    facts: tuple[Fact, ...]
    citations: tuple[Citation, ...]
    proof: Proof = Proof.NONE
    per_message: float | None = None
    nodes: tuple[str, ...] = ()
    frames: Frames = ()
    error: str | None = None
    gain: Gain | None = None
    remedy: str = ""
    law: PowerLaw | None = None
    changed: int = 0

    @property
    def component(self) -> str:
        """The part of the server that the line belongs to; "none" if its path does not say."""
        named = (part for word, part in _COMPONENTS.items() if word in self.frame.file)
        return next(named, "none")

    def noting(self, fact: Fact) -> Finding:
        """Return the finding with one more fact."""
        return replace(self, facts=(*self.facts, fact))


def named(frame: Frame) -> str:
    """Return function and line for a sentence: ``message.(*App).Send (send.go:488)``."""
    return f"{frame.name} ({frame.position})" if frame.file else frame.name
