"""The critical paths in a bundle's execution traces, alone and beside those of a reference."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from functools import cached_property
from itertools import combinations
from pathlib import PurePosixPath
from typing import Literal

from wktriage.bundle.bundle import Bundle
from wktriage.profiles import critical_path, execution_trace, path_costs
from wktriage.profiles.critical_path import Journey
from wktriage.profiles.execution_trace import Trace, UnreadableTraceError
from wktriage.profiles.path_costs import PathChange, PathCosts

NODES_CAP = 16
"""Most traces that are read. Finding the connections takes the square of their number."""

LINK_SHARE_TOLERANCE = 0.2
"""Paths are not compared if the shares of their time that end at links differ by more."""

RATE_TOLERANCE = 1.5
"""Nor if one side has so many times the messages per second: batches and queues follow the load."""

Mismatch = Literal["nodes", "messages", "links", "load"]


@dataclass(frozen=True)
class Traced:
    """What the traces of a bundle show. ``files`` are those that were read, by their node.

    ``unread`` has the rest of a sentence for each other node, and ``rate`` is in sends per second.
    """

    files: Mapping[str, str]
    unread: Mapping[str, str]
    costs: Mapping[Journey, PathCosts]
    rate: float
    one_clock: bool
    simultaneous: bool


def traced(bundle: Bundle) -> Traced:
    """Read the traces of a bundle and follow their messages, once and within its budget."""
    return bundle.once("critical paths", lambda: _traced(bundle))


def _traced(bundle: Bundle) -> Traced:
    traces: dict[str, Trace] = {}
    files, unread = {}, {}
    for file in bundle.execution_traces:
        node = PurePosixPath(file).stem
        try:
            traces[node], files[node] = _read(bundle, file, list(traces.values())), file
        except UnreadableTraceError as error:
            unread[node] = str(error)
    paths, rate = critical_path.follow(traces)
    pairs = list(combinations(traces.values(), 2))
    return Traced(
        files,
        unread,
        {name: PathCosts(each) for name, each in paths.items() if each[path_costs.LEAST_SLOWEST :]},
        rate,
        one_clock=all(one.shares_clock(other) for one, other in pairs),
        simultaneous=all(one.overlaps(other) for one, other in pairs if one.shares_clock(other)),
    )


def _read(bundle: Bundle, file: str, earlier: Sequence[Trace]) -> Trace:
    if len(earlier) >= NODES_CAP:
        raise UnreadableTraceError(f"is one too many: give at most {NODES_CAP}")
    if not bundle.budget.late(file):
        trace = execution_trace.read(bundle.read_bytes(file, execution_trace.CAP_BYTES + 1) or b"")
        if any((trace.start, trace.end) == (other.start, other.end) for other in earlier):
            raise UnreadableTraceError("is a copy of another: give one for each node")
        if bundle.budget.keep(file, trace.memory):
            return trace
    raise UnreadableTraceError("does not fit into the budget: trace fewer seconds")


@dataclass(frozen=True)
class TracedPair:
    """The paths of a bundle, and those of its reference if it has one."""

    now: Traced
    reference: Traced | None = None

    @cached_property
    def mismatch(self) -> Mismatch | None:
        """Why they can't be compared. What only one side can show would look like a change."""
        now, before = self.now, self.reference
        if before is None:
            return None
        if len(now.files) != len(before.files):
            return "nodes"
        if not self._in_both:
            return "messages"
        shares = (abs(one.link_share - other.link_share) for one, other in self._in_both.values())
        if max(shares) > LINK_SHARE_TOLERANCE:
            return "links"
        low, high = sorted((now.rate, before.rate))
        # A build may be so slow that it gets through fewer messages, which must not hide it.
        slowed = any(path_costs.is_slower(*pair) for pair in self._in_both.values())
        return "load" if high > RATE_TOLERANCE * low and not (slowed and low == now.rate) else None

    @property
    def compared(self) -> Mapping[Journey, tuple[PathCosts, PathCosts]]:
        """The costs before and now, of the journeys that can be compared."""
        return {} if self.mismatch else self._in_both

    @property
    def slower(self) -> list[Journey]:
        """The journeys whose typical latency rose beyond its scatter."""
        return [journey for journey, pair in self.compared.items() if path_costs.is_slower(*pair)]

    @cached_property
    def grown(self) -> list[tuple[Journey, PathChange]]:
        """The functions in which messages wait more, each once, the likely cause first."""
        return _changes(self.compared)

    @cached_property
    def shrunk(self) -> list[tuple[Journey, PathChange]]:
        """The functions in which messages wait less, each once."""
        found = _changes({journey: (now, was) for journey, (was, now) in self.compared.items()})
        return [(journey, c._replace(before=c.now, now=c.before)) for journey, c in found]

    @cached_property
    def _in_both(self) -> dict[Journey, tuple[PathCosts, PathCosts]]:
        before = self.reference.costs if self.reference else {}
        return {
            journey: (before[journey], now)
            for journey, now in self.now.costs.items()
            if journey in before
            if min(len(before[journey].paths), len(now.paths)) >= path_costs.LEAST_MESSAGES
        }


def _changes(
    pairs: Mapping[Journey, tuple[PathCosts, PathCosts]],
) -> list[tuple[Journey, PathChange]]:
    found = [(journey, c) for journey, pair in pairs.items() for c in path_costs.grown(*pair)]
    first: dict[str, tuple[Journey, PathChange]] = {}
    for journey, change in sorted(found, key=lambda each: each[1].rank):
        first.setdefault(change.place.function, (journey, change))
    return list(first.values())


def traced_pair(bundle: Bundle, reference: Bundle | None) -> TracedPair | None:
    """Return the paths of a bundle beside those of a reference; None if it has no traces."""
    if not bundle.execution_traces:
        return None
    return TracedPair(traced(bundle), traced(reference) if reference else None)
