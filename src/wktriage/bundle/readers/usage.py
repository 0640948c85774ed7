"""Reads CPU, memory and state of containers or processes over time."""

from __future__ import annotations

import re
from bisect import bisect_left
from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from functools import lru_cache
from typing import TypeVar

from msgspec import Struct

from wkcollect import kernel
from wktriage.bundle.files import EvidenceFiles
from wktriage.bundle.readers import container_stats, topology
from wktriage.bundle.readers.jsonl import Row, number, rows
from wktriage.core.declarations import salvage

T = TypeVar("T")
SIM = "wk-sim"
_WORKER = re.compile(r"wk-sim\d{1,4}")
_NAME_CAP = 128
"""Container names are truncated to this number of characters."""


class UsageSample(Struct, frozen=True):
    """The resource usage and state of a container or process at one point in time.

    ``cpu_cores`` is the average number of cores used since the previous sample, or None if unknown.
    ``counters`` maps the names of Linux kernel counters to their cumulative values.
    """

    time: float = 0.0
    line: int = 0
    cpu_cores: float | None = None
    memory: float | None = None
    memory_limit: float | None = None
    state: str | None = None
    cpu_limit: float | None = None
    cpu_limited: bool | None = None
    periods: float | None = None
    throttled_periods: float | None = None
    started_at: str | None = None
    oom_killed: bool | None = None
    restart_count: int | None = None
    exit_code: int | None = None
    counters: dict[str, float] = {}


@dataclass
class Usage:
    """All resource usage samples of one container or process, in chronological order."""

    file: str
    samples: list[UsageSample] = field(default_factory=list)

    def within(self, start: float, end: float) -> list[UsageSample]:
        """Return the samples for which ``start <= time <= end``. Times are in epoch seconds."""
        return [s for s in self.samples if start <= s.time <= end]


class Busy:
    """An index of the times at which each node's CPU usage exceeded a threshold.

    The ``sampled`` attribute is the number of nodes that have at least one sample.
    """

    def __init__(self, samples: Mapping[str, Sequence[UsageSample]], above: float) -> None:
        """Index the samples of each node. ``above`` is the CPU threshold in cores."""
        self.sampled = sum(bool(of_node) for of_node in samples.values())
        self._moments = sorted(
            (s.time, node)
            for node, of_node in samples.items()
            for s in of_node
            if s.cpu_cores is not None and s.cpu_cores > above
        )

    def near(self, node: str, moment: float) -> bool:
        """Return whether any node except the given node was busy within 2 seconds of ``moment``."""
        start = bisect_left(self._moments, (moment - 2.0, ""))
        for at in range(start, len(self._moments)):
            time, name = self._moments[at]
            if time > moment + 2.0:
                return False
            if name != node:
                return True
        return False


@lru_cache(maxsize=10_000)
def owner(name: str, known: frozenset[str]) -> str | None:
    """Return the name of the node or simulator that a container belongs to.

    For example, the container "wk-wk-node1-1" belongs to "wk-node1". The result is the longest name
    in ``known`` that is part of the container name, or None if no name matches.
    """
    name = name.lstrip("/")[:_NAME_CAP]
    cuts = [i for i, c in enumerate(name) if c in "-_"]
    starts, ends = (0, *(i + 1 for i in cuts)), (*cuts, len(name))
    inside = {name[start:end] for start in starts for end in ends} & known
    return max(inside, key=len, default=None)


def senders(bundle: EvidenceFiles) -> tuple[str, ...]:
    """Return the names of the load generator's processes: ``wk-sim``, and any further workers."""

    def names() -> tuple[str, ...]:
        workers = (worker.name for worker in topology.read(bundle).workers)
        return tuple(dict.fromkeys((SIM, *(n for n in workers if _WORKER.fullmatch(n)))))

    return bundle.once("senders", names)


def read(bundle: EvidenceFiles, nodes: Iterable[str]) -> dict[str, Usage]:
    """Return a mapping from each node or load generator name to its resource usage samples.

    The samples are read from resources.jsonl. If that file is missing or empty, docker-stats.jsonl
    is read instead.
    """
    return bundle.once("usage", lambda: _read(bundle, nodes))


def events(bundle: EvidenceFiles, nodes: Iterable[str]) -> dict[str, list[Row]]:
    """Return a mapping from each node or simulator name to the events of its container."""
    found = rows(bundle, "events.jsonl")
    return bundle.once("events", lambda: _by_name(found, nodes, lambda _, row: row))


def _by_name(
    found: Iterable[Row], nodes: Iterable[str], read_row: Callable[[str, Row], T]
) -> dict[str, list[T]]:
    """Convert the rows that have a time, grouped by the node or simulator that they name."""
    known = frozenset((*nodes, SIM))
    by_name: dict[str, list[T]] = {}
    for row in found:
        name = row.data.get("name")
        if row.time is not None and isinstance(name, str) and (whose := owner(name, known)):
            by_name.setdefault(whose, []).append(read_row(whose, row))
    return by_name


def _read(bundle: EvidenceFiles, nodes: Iterable[str]) -> dict[str, Usage]:
    last: dict[str, tuple[float, float]] = {}

    def cores(name: str, time: float, total: float | None) -> float | None:
        if total is None:
            return None
        before, used = last.get(name, (time, total))
        last[name] = (time, total)
        return (total - used) / (time - before) if time > before and total >= used else None

    def resources(name: str, row: Row) -> UsageSample:
        return _sample(row, cores(name, row.time or 0.0, number(row.data.get("cpu_seconds"))))

    if bundle.size(file := "resources.jsonl"):
        by_name = _by_name(rows(bundle, file, whole=False), (*nodes, *senders(bundle)), resources)
        return {name: Usage(file, samples) for name, samples in by_name.items()}
    usage: dict[str, Usage] = {}
    known = frozenset((*nodes, SIM))
    for row in _of_project(bundle, container_stats.read(bundle)):
        if row.time is not None and (name := owner(row.name, known)):
            cpu = cores(name, row.time, row.cpu_seconds) if row.cpu_cores is None else row.cpu_cores
            sample = UsageSample(row.time, row.line, cpu, row.memory, row.memory_limit, None)
            usage.setdefault(name, Usage(container_stats.FILE)).samples.append(sample)
    return usage


def _of_project(
    bundle: EvidenceFiles, stats: list[container_stats.Stats]
) -> list[container_stats.Stats]:
    """Leave out other clusters on the same host: the stats have all of its containers."""
    project = re.match(r"name: (\S+)", bundle.read_text("compose-config.yml", _NAME_CAP) or "")
    prefixes = (f"{project[1]}-wk-", f"{project[1]}_wk-") if project else ()
    return [row for row in stats if row.name.startswith(prefixes)] or stats


def _sample(row: Row, cores: float | None) -> UsageSample:
    """Convert a row of resources.jsonl. Other fields have the same name as their column."""
    fields = {
        "time": row.time,
        "line": row.line,
        "cpu_cores": cores,
        "memory": row.data.get("memory_bytes"),
        "memory_limit": row.data.get("memory_limit_bytes"),
        "cpu_limit": row.data.get("cpu_limit_cores"),
        "counters": _counters(row.data.get("kernel")),
    }
    return salvage(row.data | fields, UsageSample)


def _counters(values: object) -> dict[str, float]:
    """Return the known kernel counters. Others are ignored, because they could fill the memory."""
    if not isinstance(values, dict):
        return {}
    return {name: n for name in kernel.NAMES if (n := number(values.get(name))) is not None}
