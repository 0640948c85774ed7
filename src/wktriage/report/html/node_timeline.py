"""The state of each node over time."""

from __future__ import annotations

import itertools
import statistics
from collections.abc import Iterable, Sequence
from dataclasses import dataclass, replace
from typing import Any

from wktriage.bundle.bundle import Bundle
from wktriage.bundle.readers import health, usage
from wktriage.bundle.readers.jsonl import Row
from wktriage.diagnosis.signals.nodes import BUSY_CORES, IDLE_CORES
from wktriage.diagnosis.text import clean

STATES = ("up", "started", "silent", "still", "paused", "down")
"""Node states from best to worst. If sources disagree about a moment, the worst counts."""

EVENTS = {
    "die": "container ended",
    "kill": "container killed",
    "oom": "out of memory",
    "restart": "container restarted",
}
"""Events of the container engine after which a node is down."""

DEAD_NODES_SHOWN, LAST_LINES = 3, 6
"""Dead nodes that are shown, and lines of each one's log."""

SLOTS = 300
"""Maximum number of stretches per node, limited by the width of the page."""


@dataclass(frozen=True)
class Stretch:
    """A period during which a node stayed in one state, such as "up" or "paused".

    ``start`` and ``end`` are Unix timestamps. ``text`` describes the state to the user.
    """

    start: float
    end: float
    state: str
    text: str


def read(bundle: Bundle, start: float, end: float) -> dict[str, list[Stretch]]:
    """Return a dictionary that maps each node name to a timeline of the node's states.

    The timelines run from ``start`` to ``end``, which are Unix timestamps.

    The states are derived from container status, container events and health checks. If a node has
    no recorded health checks, its CPU usage is used to decide whether it was working.
    """
    used, probes = usage.read(bundle, bundle.nodes), health.read(bundle)
    samples = {node: used[node].samples if node in used else [] for node in bundle.nodes}
    busy = usage.Busy(samples, BUSY_CORES)
    events, lanes = usage.events(bundle, bundle.nodes), {}
    for node, own in samples.items():
        activity = _probes(probes[node]) if node in probes else _idle(node, own, busy)
        seen = [*_containers(own), *_events(events.get(node, [])), *activity]
        lanes[node] = _joined(seen, start, end)
    return lanes


def ended(bundle: Bundle, nodes: Sequence[str]) -> list[dict[str, Any]]:
    """Return the name, exit code and last log lines of each node that was dead when the run ended.

    To keep the report short, only the first ``DEAD_NODES_SHOWN`` names in ``nodes`` are checked.
    """
    used, found = usage.read(bundle, bundle.nodes), []
    for node in nodes[:DEAD_NODES_SHOWN]:
        last = used[node].samples[-1] if node in used else None
        if last is not None and last.state in ("exited", "dead"):
            tail = (bundle.tail(f"logs/compose/{node}.log") or b"").splitlines()[-LAST_LINES:]
            lines = [clean(bundle.redact(line.decode("utf-8", "replace")), 300) for line in tail]
            found.append({"node": node, "exit_code": last.exit_code, "lines": lines})
    return found


def _containers(samples: Sequence[usage.UsageSample]) -> Iterable[Stretch]:
    known = [s for s in samples if s.state is not None]
    states = {"running": ("up", "running"), "paused": ("paused", "paused")}
    for sample, until in zip(known, _until([s.time for s in known]), strict=True):
        down = ("down", f"container {clean(sample.state, 20)}")
        yield Stretch(sample.time, until, *states.get(str(sample.state), down))
    for before, after in itertools.pairwise(s for s in known if s.started_at is not None):
        if after.started_at != before.started_at:
            yield Stretch(after.time, after.time, "started", "restarted")


def _events(events: Iterable[Row]) -> Iterable[Stretch]:
    for row in events:
        action = str(row.data.get("action"))
        if row.time is not None and action in EVENTS:
            yield Stretch(row.time, row.time, "down", EVENTS[action])


def _probes(probes: Sequence[health.Probe]) -> Iterable[Stretch]:
    asked = [p for p in probes if p.kind == "healthz"]
    for probe, until in zip(asked, _until([p.time for p in asked]), strict=True):
        silent = ("silent", f"/healthz: {clean(probe.error or 'no answer', 60)}")
        yield Stretch(probe.time, until, *(("up", "answers /healthz") if probe.ok else silent))


def _idle(node: str, samples: Sequence[usage.UsageSample], busy: usage.Busy) -> Iterable[Stretch]:
    for sample, until in zip(samples, _until([s.time for s in samples]), strict=True):
        if sample.cpu_cores is None:
            continue
        if sample.cpu_cores >= IDLE_CORES:
            yield Stretch(sample.time, until, "up", "used CPU")
        elif busy.near(node, sample.time):
            yield Stretch(sample.time, until, "still", "used no CPU while the others worked")


def _until(times: Sequence[float]) -> list[float]:
    """Return when each sample expires: at the next one, or after two median intervals."""
    gaps = [after - before for before, after in itertools.pairwise(times)]
    gaps += gaps[-1:] or [1.0]
    usual = statistics.median(gaps)
    return [moment + min(gap, 2 * usual) for moment, gap in zip(times, gaps, strict=False)]


def _joined(seen: Iterable[Stretch], start: float, end: float) -> list[Stretch]:
    """Merge overlapping stretches into at most SLOTS, keeping the worst state of each moment."""
    length = max(1.0, (end - start) / SLOTS)
    last = int((end - start) // length)
    slots: dict[int, tuple[int, str]] = {}
    for one in seen:
        first = int((one.start - start) // length)
        stop = max(first + 1, int((one.end - start) // length))
        for slot in range(max(0, first), min(last, stop)):
            slots[slot] = max(slots.get(slot, (0, "")), (STATES.index(one.state), one.text))
    joined: list[Stretch] = []
    for slot, (worst, text) in sorted(slots.items()):
        begin, end, state = start + slot * length, start + (slot + 1) * length, STATES[worst]
        if joined and joined[-1].state == state and begin - joined[-1].end < length / 2:
            joined[-1] = replace(joined[-1], end=end)
        else:
            joined.append(Stretch(begin, end, state, text))
    return joined
