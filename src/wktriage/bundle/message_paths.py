"""Analyzes a bundle's Go execution traces to find out where messages spend their time."""

from __future__ import annotations

from collections.abc import Sequence
from itertools import combinations
from pathlib import PurePosixPath
from typing import Annotated

import msgspec
from msgspec import Meta
from msgspec.structs import replace

from wktriage.bundle import clocks, layout
from wktriage.bundle.bundle import Bundle
from wktriage.core import versions
from wktriage.profiles import clock_alignment, critical_path, execution_trace, path_costs, timelines
from wktriage.profiles.critical_path import Journey
from wktriage.profiles.execution_trace import Trace, UnreadableTraceError
from wktriage.profiles.path_costs import PathCosts

NODES_CAP = 16
"""The maximum number of traces that are read. The time to match connections is quadratic in the
number of traces."""


class Traced(msgspec.Struct, frozen=True):
    """The results of the critical path analysis of a bundle's Go execution traces.

    Attributes:
        files: The path of each node's trace, if the trace could be read.
        unread: The problem with each remaining node's trace, such as "is missing".
        costs: The latency breakdown for each kind of message path.
        rate: The number of sends per second.
        one_clock: True if all traces come from one host, or if their clocks could be aligned.
        simultaneous: True if the traces that share a clock overlap in time.
        clock_uncertainty: The possible error of a one-way network time after the clocks were
            aligned, in seconds.
        recognized: False if the traces show traffic but none of the known send functions.
        defers_sends: True if the gateway passes sends to a worker that acknowledges them later.
        round_trip: A lower bound for the round-trip time of the slowest link between two nodes, in
            seconds.
    """

    files: Annotated[dict[str, str], Meta(max_length=NODES_CAP)]
    unread: dict[str, str]
    costs: dict[Journey, PathCosts]
    rate: Annotated[float, Meta(ge=0, le=1e18)]
    one_clock: bool
    simultaneous: bool
    clock_uncertainty: Annotated[float, Meta(ge=0, le=1e12)] | None = None
    recognized: bool = True
    defers_sends: bool = False
    round_trip: Annotated[float, Meta(ge=0, le=1e12)] | None = None

    def without_stacks(self) -> Traced:
        """Return a copy without the call stacks, which comparisons with later runs do not need."""
        return replace(self, costs={name: replace(c, stacks=[]) for name, c in self.costs.items()})


def traced(bundle: Bundle) -> Traced:
    """Return the critical path analysis of a bundle's traces. The result is cached."""
    return bundle.once("critical paths", lambda: _traced(bundle))


def _traced(bundle: Bundle) -> Traced:
    traces: dict[str, Trace] = {}
    files, unread = {}, {}
    # The node of a standalone trace is unknown, so the file name serves as the node name.
    expected = bundle.nodes if bundle.window and bundle.execution_traces else ()
    nodes = {file: PurePosixPath(file).stem for file in bundle.execution_traces}
    nodes |= {f"{layout.TRACES}/{bundle.metrics_key(node)}.trace": node for node in expected}
    for file, node in nodes.items():
        try:
            traces[node], files[node] = _read(bundle, file, list(traces.values())), file
        except UnreadableTraceError as error:
            unread[node] = str(error)
    uncertainty = clock_alignment.align(traces, _clock_errors(bundle))
    cluster = timelines.connected(traces)
    paths, rate = critical_path.follow(cluster)
    enough = {name: each for name, each in paths.items() if len(each) > path_costs.LEAST_SLOWEST}
    pairs = list(combinations(traces.values(), 2))
    return Traced(
        files,
        unread,
        {name: path_costs.aggregate(each) for name, each in enough.items()},
        rate,
        one_clock=all(one.shares_clock(other) for one, other in pairs),
        simultaneous=all(one.overlaps(other) for one, other in pairs if one.shares_clock(other)),
        clock_uncertainty=None if uncertainty is None else uncertainty / 1e9,
        recognized=not critical_path.is_unrecognized(traces.values()),
        defers_sends=any(t.stacks_in(*versions.DEFERRED_SEND_HANDLERS) for t in traces.values()),
        round_trip=timelines.least_round_trip(cluster) / 1e9,
    )


def _clock_errors(bundle: Bundle) -> dict[str, int]:
    """Return the nanoseconds by which each node's wall clock was ahead, if clocks.json says so."""
    try:
        hosts = msgspec.convert(bundle.read_json("clocks.json"), clocks.Clocks)["hosts"]
        # The traces are taken at the end of a run, so the later reading is closer to them.
        ahead = {
            h["host"]: round(1e9 * clocks.correction(h["after"] or h["before"])) for h in hosts
        }
    except (ValueError, OverflowError, msgspec.ValidationError):
        return {}
    return {node.name: ahead.get(node.host or "", 0) for node in bundle.topology.nodes}


def _read(bundle: Bundle, file: str, earlier: Sequence[Trace]) -> Trace:
    if not bundle.exists(file):
        raise UnreadableTraceError(f"is missing: {bundle.error(file) or 'it was not collected'}")
    if len(earlier) >= NODES_CAP:
        raise UnreadableTraceError(
            f"was skipped, because the maximum number of traces is {NODES_CAP}"
        )
    if not bundle.budget.out_of_time(file):
        data = bundle.read_bytes(file, execution_trace.CAP_BYTES + 1) or b""
        trace = execution_trace.read(data, bundle.budget.bytes_left)
        if any((trace.start, trace.end) == (other.start, other.end) for other in earlier):
            raise UnreadableTraceError("is a copy of another trace. Pass one trace per node")
        if bundle.budget.keep(file, trace.memory):
            return trace
    raise UnreadableTraceError("is too large for the analysis budget. Record a shorter trace")
