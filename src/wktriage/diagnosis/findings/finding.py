"""Defines ``Finding``, which describes a suspicious line of code and the evidence against it."""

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
    """The strength of the evidence that a line of code caused a problem.

    Attributes:
        NONE: The evidence does not show that the code is the cause.
        WEAK: The code could be the cause, but so could a slow disk, network or host.
        FIRM: Only the code can explain the evidence.
    """

    NONE = 0
    WEAK = 1
    FIRM = 2


class Gain(NamedTuple):
    """The largest possible saving from fixing a piece of code.

    Attributes:
        budget: The cost that a fix would reduce, such as "cpu_time".
        share: The fraction of that cost that could be saved, from 0 to 1.
        amount: The saving per message in seconds, bytes or objects, or None if unknown.
        samples: The number of profiler samples behind the estimate, or None if the value is exact.
    """

    budget: Budget
    share: float
    amount: float | None = None
    samples: float | None = None

    @property
    def sure(self) -> float:
        """A cautious estimate of the saving, which is ``share`` minus its standard error."""
        if self.samples is None:
            return self.share
        return self.share * (1 - 1 / math.sqrt(max(1.0, self.samples)))


class PowerLaw(NamedTuple):
    """The growth of a cost, fitted to the formula ``cost = c * size ** exponent``.

    The size is a property of the workload, such as the number of users.

    Attributes:
        expected: The exponent that is normal for this cost.
        values: The measured cost at each size.
        label: The name of the RPC service or store, if the cost comes from a metric.
        seconds: The run length to which the values were normalized, if the work is periodic.
        blocks: The line range of each basic block, and its execution count at each size.
        bundles: The IDs of the runs that the finding's citations refer to, in the same order.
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
    """The base class for the observations that a detector attaches to a finding.

    Each subclass has a message template in ``verdict/wording/``.
    """


@dataclass(frozen=True)
class Finding:
    """A line of code that is slow, wastes memory or fails, and the supporting evidence.

    Attributes:
        frame: The location of the line. For an error, this is the line that logged it.
        share: The fraction of the latency, CPU time, memory or failures that the line accounts for.
        per_message: The cost per message in seconds, bytes or objects.
        nodes: The affected nodes. An empty tuple means all nodes.
        frames: The most frequent call stack of the line. A "growth" finding instead lists the line
            and the functions whose cost grows with it.
        error: The text of the error.
        gain: The possible saving, or None if changing this line would save nothing per message.
        remedy: The key of the advice to show if the error is not a bug in the code.
        law: The fitted growth curve of a "growth" finding.
        changed: The position in the list of changes since the reference run, starting at 1. The
            value is 0 if the finding does not come from a comparison.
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
        """The server component that contains the line, or "none" if it is not recognized.

        The component is inferred from the path of the source file.
        """
        named = (part for word, part in _COMPONENTS.items() if word in self.frame.file)
        return next(named, "none")

    def noting(self, fact: Fact) -> Finding:
        """Return a copy of this finding with ``fact`` appended to its facts."""
        return replace(self, facts=(*self.facts, fact))


def named(frame: Frame) -> str:
    """Format a stack frame for display, such as ``message.(*App).Send (send.go:488)``."""
    return f"{frame.name} ({frame.position})" if frame.file else frame.name
