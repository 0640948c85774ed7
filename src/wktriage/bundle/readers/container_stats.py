"""Reads docker-stats.jsonl, which contains the JSON output of Docker's or Podman's stats command.

WuKongIM's collection script writes these rows without timestamps. However, the script polls the
container statistics and the simulator's status in the same loop. Each round of statistics is
therefore given the timestamp of the matching status sample.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from typing import Any, NamedTuple

from wkreplay.surfaces import parse_size
from wktriage.bundle.files import LINE_CAP, EvidenceFiles
from wktriage.bundle.readers import status
from wktriage.bundle.readers.jsonl import REDUCED_ROW_BYTES, number
from wktriage.core.durations import parse_duration
from wktriage.core.json_files import parse_object
from wktriage.core.times import parse_time

FILE = "docker-stats.jsonl"


class Stats(NamedTuple):
    """One sample of a container's CPU and memory usage.

    The time is in epoch seconds, and memory is in bytes. Unknown values are None.

    Docker samples have the current CPU usage in ``cpu_cores``. Podman does not report the current
    usage, so its samples have the cumulative CPU time in ``cpu_seconds`` instead.
    """

    line: int
    time: float | None
    name: str
    cpu_cores: float | None
    cpu_seconds: float | None
    memory: float | None
    memory_limit: float | None


def read(bundle: EvidenceFiles) -> list[Stats]:
    """Return the container samples in docker-stats.jsonl in chronological order.

    If the file has no timestamps, they are inferred from the simulator's status samples. Samples
    whose time remains unknown are omitted.
    """
    rows = [row for line, data in _objects(bundle) if (row := _stats(line, data)).name]
    timed = {(row.time, row.name): row for row in reversed(rows) if row.time is not None}
    if timed:
        return sorted(timed.values(), key=lambda row: (row.time, row.line))
    times = [sample.time for sample in status.samples(bundle)]
    if not rows or not times:
        return []
    bundle.inferred.append("times of container stats: from their order and the status samples")
    return list(_in_rounds(rows, times))


def _in_rounds(rows: Sequence[Stats], times: Sequence[float]) -> Iterator[Stats]:
    """Give each round its time. If rounds or times were lost, the rounds are spread evenly."""
    rounds: list[dict[str, Stats]] = [{}]
    for row in rows:
        if row.name in rounds[-1]:
            rounds.append({})
        rounds[-1][row.name] = row
    stride = (len(times) - 1) / max(1, len(rounds) - 1)
    for index, containers in enumerate(rounds):
        yield from (row._replace(time=times[round(index * stride)]) for row in containers.values())


def _objects(bundle: EvidenceFiles) -> Iterator[tuple[int, dict[str, Any]]]:
    """Yield each object with its first line. Podman 4 prints indented arrays of them."""
    first, text, size = 0, b"", 0
    for line, raw in bundle.lines(FILE):
        if raw.lstrip().startswith(b"{") or len(text) > LINE_CAP:
            first, text = line, b""
        text += raw.strip()
        if text.endswith((b"}", b"},")):
            size += REDUCED_ROW_BYTES + len(text)
            if not bundle.budget.keep(FILE, size):
                return
            if data := parse_object(text.removesuffix(b",")):
                yield first, data
            text = b""


def _stats(line: int, data: Mapping[str, Any]) -> Stats:
    memory = data.get("MemUsage", data.get("mem_usage"))
    used, _, limit = str(memory).partition(" / ")
    nanoseconds = number(data.get("CPUNano"))
    return Stats(
        line,
        parse_time(data.get("sample_time", data.get("time"))),
        str(data.get("Name") or data.get("name") or ""),
        parse_percent(data.get("CPUPerc")),
        parse_duration(data.get("cpu_time")) if nanoseconds is None else nanoseconds / 1e9,
        number(memory) or parse_size(used),
        number(data.get("MemLimit")) or parse_size(limit),
    )


def parse_percent(percent: object) -> float | None:
    """Convert a string such as "12.5%" to a fraction (0.125). Return None for invalid input."""
    try:
        return number(float(percent.rstrip("%")) / 100) if isinstance(percent, str) else None
    except ValueError:
        return None
