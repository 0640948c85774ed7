"""Reads host.jsonl and calculates the CPU usage of each host."""

from __future__ import annotations

from dataclasses import dataclass
from itertools import pairwise

from wktriage.bundle.files import EvidenceFiles
from wktriage.bundle.readers.jsonl import Row, number, rows


@dataclass(frozen=True)
class HostSamples:
    """The rows of one host within a time span, ordered by time."""

    name: str
    rows: list[Row]

    def share(self, field: str) -> float | None:
        """Return the fraction of the host's CPU time that was spent in one state.

        ``field`` names the tick counter of the state, such as "cpu_idle_ticks". Returns None if
        there are too few valid samples.
        """
        used = total = 0.0
        ticks = [
            (number(row.data.get("cpu_total_ticks")), part) for part, row in self.values(field)
        ]
        for (before, old), (after, new) in pairwise(ticks):
            if before is not None and after is not None and after > before and new >= old:
                total += after - before
                used += new - old
        return used / total if total else None

    def busy(self) -> float | None:
        """Return the share of CPU time that was neither idle nor iowait."""
        idle = self.share("cpu_idle_ticks")
        return None if idle is None else 1 - idle - (self.share("cpu_iowait_ticks") or 0.0)

    def busy_cores(self) -> float | None:
        """Return the average number of busy CPU cores, or None if the samples lack the data."""
        busy, cpus = self.busy(), next((n for n, _ in self.values("ncpu")), None)
        return None if busy is None or cpus is None else busy * cpus

    def collector_cores(self) -> float | None:
        """Return the evidence collector's average CPU usage in cores, or None if it is unknown."""
        values = self.values("collector_cpu_seconds")
        if len(values) < 2:
            return None
        (before, first), (after, last) = values[0], values[-1]
        seconds = (last.time or 0.0) - (first.time or 0.0)
        return (after - before) / seconds if after >= before and seconds > 0 else None

    def values(self, field: str) -> list[tuple[float, Row]]:
        """Return a (value, row) pair for each row in which the given field is a number."""
        numbers = [(number(r.data.get(field)), r) for r in self.rows]
        return [(value, row) for value, row in numbers if value is not None]


def read(files: EvidenceFiles, span: tuple[float, float] | None) -> list[HostSamples]:
    """Read host.jsonl and group its samples by host. The result is sorted by host name.

    ``span`` limits the samples to a (start, end) range in epoch seconds. Pass None to read all
    samples.
    """
    by_host: dict[str, list[Row]] = {}
    for row in rows(files, "host.jsonl"):
        if row.time is not None and (span is None or span[0] <= row.time <= span[1]):
            by_host.setdefault(str(row.data.get("host", "")), []).append(row)
    return [HostSamples(name, by_host[name]) for name in sorted(by_host)]
