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

WindowMeterKind = Literal["allocated_bytes", "cpu", "heap", "waiting", "calls", "commits"]
"""The kinds of cost that are measured during a window."""

MeterKind = Literal["statements", WindowMeterKind]

MIN_CAUSE_SHARE = 0.3
"""The minimum share of the latency or of a node's CPU time at which one line can be the cause. In a
healthy server, the largest function has at most half of this share."""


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
"""Maps words in the path of a source file to components. The first match is used."""


class Proof(IntEnum):
    """How much the evidence of a finding proves.

    ``WEAK``: it accounts for the symptom, but a slow disk, link or host would look the same.
    ``FIRM``: nothing but the code makes goroutines or memory behave like this.
    """

    NONE = 0
    WEAK = 1
    FIRM = 2


class Gain(NamedTuple):
    """The maximum saving from fixing a finding, as a share (0 to 1) of the cost ``budget``.

    ``amount`` is the saving per message in seconds, bytes or a count, or None if it is unknown.
    ``samples`` is the number of profiler samples at the line, or None for an exact measurement.
    """

    budget: Budget
    share: float
    amount: float | None = None
    samples: float | None = None

    @property
    def sure(self) -> float:
        """A conservative estimate: the share minus one standard deviation of sampling error."""
        if self.samples is None:
            return self.share
        return self.share * (1 - 1 / math.sqrt(max(1.0, self.samples)))


class PowerLaw(NamedTuple):
    """How one kind of cost grows with the size of a cluster.

    Attributes:
        expected: The normal exponent for this cost.
        values: The cost at each size.
        label: The service or store, if the cost comes from a metric.
        seconds: The run duration to which counts of recurring work are scaled.
        blocks: The first and last line of each basic block, with its count at each size.
        bundles: The id of the run for each of the finding's citations.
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

    Attributes:
        frame: The line. For an error, this is where it was logged.
        share: The fraction (0 to 1) of the latency, CPU time, memory or failures, depending on
            ``kind``.
        per_message: The cost per message in seconds, bytes or a count.
        nodes: The affected nodes. Empty means all nodes.
        frames: The most frequent call path to the line. For the kind "growth", the line is followed
            by the functions that grow with it.
        error: The text of the error.
        gain: The possible saving. It is None if the finding is a side effect of another line, or if
            a fix saves nothing per message.
        remedy: The name of the advice for an error that is not a defect in the code.
        law: The fitted growth, for the kind "growth".
        changed: The rank among the changes since the reference run, starting at 1. It is 0 if the
            finding is not a change.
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
