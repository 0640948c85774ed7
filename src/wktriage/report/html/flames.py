"""Builds the profile section of the HTML report.

The section contains flame graphs, tables of the most expensive functions, and goroutines grouped by
source line.
"""

from __future__ import annotations

import heapq
import itertools
import re
from collections import defaultdict
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from functools import cache, cached_property
from typing import Any, Literal

from wktriage.bundle import profiles
from wktriage.bundle.bundle import Bundle
from wktriage.diagnosis import signals
from wktriage.diagnosis.document import Verdict
from wktriage.diagnosis.findings import evidence
from wktriage.diagnosis.findings.finding import WAITS
from wktriage.diagnosis.text import clean, counted, show
from wktriage.profiles import consumers, waiting
from wktriage.profiles.stacks import Frame, Stack
from wktriage.report.text.verdict_text import percent
from wktriage.verdict.queries import cause

MAX_BOXES, MIN_BOX_SHARE, MAX_STACKS = 1500, 0.001, 20_000
"""Limits of a flame graph: maximum boxes, minimum share of a box (one pixel), maximum stacks.
What is left out still counts for its callers, or for the total."""

FUNCTIONS_SHOWN, GROUPS_SHOWN, FRAMES_SHOWN, NODES_SHOWN, NAME_CAP = 10, 12, 40, 6, 100

GraphKind = Literal["waiting", evidence.CostKind]

GRAPHS: dict[GraphKind, tuple[str, str]] = {
    "waiting": ("Waiting", "s"),
    "cpu": ("CPU time", "s"),
    "allocated_bytes": ("Allocated bytes", "bytes"),
    "allocations": ("Allocations", "count"),
    "heap": ("Live heap", "bytes"),
}
"""Title and unit of each graph."""

_GRAPH_OF: dict[str, str] = {
    "heap_leak": "heap",
    **dict.fromkeys((*WAITS, "goroutine_leak"), "waiting"),
}
_ACTIVITIES: dict[waiting.Activity, str] = {
    "lock": "waiting for a lock",
    "sleep": "sleeping",
    "full_channel": "sending to a full channel",
    "system_call": "in a system call",
    "running": "running",
    "result": "waiting for a goroutine or timer",
    "network": "waiting for the network",
    "http": "waiting for an HTTP request",
    "runtime": "waiting for Go's garbage collector or scheduler",
}
_NOT_IN_NAMES = re.compile(r"[^\w.()*\[\]/@:%{} -]", re.ASCII)

Namer = Callable[[str], str]


@dataclass(frozen=True)
class Measured:
    """The profile data for one flame graph, such as the CPU samples of a run.

    Attributes:
        stacks: The sampled call stacks from all nodes.
        nodes: The number of nodes that were profiled.
        factor: The multiplier that converts a sample value to a cost per message, or None if it is
            unknown. The live heap is shown as a total, so its factor is 1.
        since_start: Whether the profile covers the whole lifetime of the process.
    """

    stacks: Sequence[Stack]
    nodes: int
    factor: float | None
    since_start: bool = False

    @cached_property
    def total(self) -> float:
        """The sum of the raw sample values of all stacks."""
        return sum(stack.value for stack in self.stacks)


def read(bundle: Bundle, verdict: Verdict, reference: Bundle | None) -> dict[str, Any]:
    """Return the template variables for the profile section of the HTML report.

    If ``reference`` is given, the flame graphs compare the run with that reference run.
    """

    @cache
    def name(text: str) -> str:
        text = bundle.redact(reference.redact(text) if reference else text)
        return _NOT_IN_NAMES.sub("?", text[:NAME_CAP])

    measured, usual = _measure(bundle), _measure(reference) if reference else {}
    failures = {n: bundle.error(f"pprof/{bundle.metrics_key(n)}-cpu.pb.gz") for n in bundle.nodes}
    accused = site["kind"] if (site := cause(verdict)) else ""
    preferred = _GRAPH_OF.get(accused, accused), "cpu", *measured
    return {
        "first_graph": next((kind for kind in preferred if kind in measured), None),
        "graphs": [graph(kind, run, usual.get(kind), name) for kind, run in measured.items()],
        "no_graphs": [title for kind, (title, _) in GRAPHS.items() if kind not in measured],
        "no_profiles": [(node, why) for node, why in failures.items() if why][:NODES_SHOWN],
        "compared_with": reference.bundle_id if reference else None,
        "groups": [
            _group(bundle, site, name) for site in evidence.call_sites(bundle)[:GROUPS_SHOWN]
        ],
        "samples": max((len(of.samples) for of in profiles.read(bundle).values()), default=0),
    }


def _measure(bundle: Bundle) -> dict[GraphKind, Measured]:
    """Return the data for each flame graph. Graphs without any stacks are omitted."""
    rate = evidence.Evidence(bundle, signals.compute(bundle)).rate
    blocked = waiting.busy_stacks(p for p in evidence.call_sites(bundle) if p.activity != "running")
    sampled = sum(bool(of.samples) for of in profiles.read(bundle).values())
    # Little's law: goroutines at a line, divided by messages per second, are seconds per message.
    per_message = 1 / rate if rate else None
    measured: dict[GraphKind, Measured] = {"waiting": Measured(blocked, sampled, per_message)}
    for kind, cost in evidence.usage(bundle).items():
        stacks = [s for each in cost.sources.values() for s in each.profile.stacks if s.value > 0]
        factor = 1.0 if kind == "heap" else cost.per_message(1.0, rate)
        since_start = kind not in ("cpu", "heap") and cost.seconds <= 0
        measured[kind] = Measured(stacks, len(cost.sources), factor, since_start)
    return {kind: run for kind, run in measured.items() if run.stacks}


def graph(
    kind: GraphKind, run: Measured, reference: Measured | None, name: Namer
) -> dict[str, Any]:
    """Return the data for one flame graph and for its table of the most expensive functions.

    The graph normally shows absolute values, such as CPU time per message. It shows percentages
    instead if the absolute values are unknown, or if the two runs profiled different numbers of
    nodes.

    ``name`` is a callback that sanitizes function names and file names for display.
    """
    title, unit = GRAPHS[kind]
    runs = [run, reference] if reference else [run]
    factors = [each.factor for each in runs if each.factor and each.nodes == run.nodes]
    per = "" if kind == "heap" else " per message"
    if len(factors) < len(runs):
        factors, unit, per = [1 / each.total for each in runs], "share", ""
    functions = [consumers.by_function({"": each.stacks}) for each in runs]

    def amounts(function: str) -> list[float]:
        used = (of[function].value if function in of else 0.0 for of in functions)
        return [value * factor for value, factor in zip(used, factors, strict=True)]

    return {
        "kind": kind,
        "title": title,
        "nodes": run.nodes,
        "since_start": any(each.since_start for each in runs),
        "totals": [show(each.total * f, unit) for each, f in zip(runs, factors, strict=True)],
        "functions": [
            {
                "name": name(function.rpartition("/")[2]),
                "position": name(functions[0][function].frame.position),
                "share": percent(functions[0][function].value / run.total),
                "amounts": [show(amount, unit) for amount in amounts(function)],
            }
            for function in list(functions[0])[:FUNCTIONS_SHOWN]
        ],
        "flame": {"unit": unit, "per": per, **_boxes(runs, factors, name)},
    }


def _boxes(runs: Sequence[Measured], factors: Sequence[float], name: Namer) -> dict[str, Any]:
    """Return the widest boxes of a flame graph and the list of their functions.

    Each box contains the index of its caller's box, the index of its function, and its value in
    each run. Callers come before their callees. Each function is a name and a flag that marks the
    server's own code. Line numbers are left out because they differ between builds.
    """
    functions: dict[tuple[str, bool], int] = {}
    boxes: list[list[float]] = []
    heaviest = [heapq.nlargest(MAX_STACKS, run.stacks, key=lambda s: s.value) for run in runs]
    # A heap of the boxes that can be added next. ``order`` breaks ties between equal widths.
    order = itertools.count(1)
    queue = [(-1.0, 0, -1, 0, Frame("all", "", 0, False), heaviest, [run.total for run in runs])]
    while queue and len(boxes) < MAX_BOXES:
        _, _, caller, depth, frame, stacks, values = heapq.heappop(queue)
        callees: dict[str, list[list[Stack]]] = defaultdict(lambda: [[] for _ in runs])
        for side, of_run in enumerate(stacks):
            for stack in of_run:
                if len(stack.frames) > depth:
                    callees[stack.frames[-1 - depth].function][side].append(stack)
        for below in callees.values():
            sums = [sum(stack.value for stack in of_run) for of_run in below]
            width = max(value / run.total for value, run in zip(sums, runs, strict=True))
            if width >= MIN_BOX_SHARE:
                callee = next(itertools.chain(*below)).frames[-1 - depth]
                entry = -width, next(order), len(boxes), depth + 1, callee, below, sums
                heapq.heappush(queue, entry)
        function = functions.setdefault((name(frame.name), frame.own), len(functions))
        amounts = (float(f"{v * factor:.4g}") for v, factor in zip(values, factors, strict=True))
        boxes.append([caller, function, *amounts])
    return {"functions": list(functions), "boxes": boxes}


def _group(bundle: Bundle, site: waiting.CallSite, name: Namer) -> dict[str, Any]:
    """Return the goroutines at one line, with their most frequent stack."""

    def shown(frame: Frame) -> dict[str, Any]:
        return {"name": name(frame.name), "position": name(frame.position), "own": frame.own}

    nodes = sorted(site.nodes.items(), key=lambda item: -item[1])[:NODES_SHOWN]
    return {
        **shown(site.frame),
        "goroutines": counted(round(site.goroutines, 2), "goroutine"),
        "activity": _ACTIVITIES[site.activity],
        "nodes": ", ".join(f"{show(round(mean, 2))} on {clean(node, 60)}" for node, mean in nodes),
        "frames": [shown(frame) for frame in site.frames[:FRAMES_SHOWN]],
        "citations": [citation.as_dict() for citation in evidence.cite_goroutines(bundle, site)],
    }
