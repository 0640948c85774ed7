"""Samples the resource usage of this host and its processes.

The values come from /proc. When a recorded run is replayed, they come from the replay server.
"""

from __future__ import annotations

import os
import re
import time
from collections.abc import Callable
from contextlib import suppress
from typing import Any

from wkcollect import limits
from wkcollect.clock import Slot, iso
from wkcollect.http import get_object
from wkcollect.kernel import KernelCounters, cpu_quota, device_of, disk_counters
from wkcollect.run import Row, Run, Target

LARGEST_USERS = 12
RESOURCES = (
    "state",
    "cpu_seconds",
    "throttled_seconds",
    "throttled_periods",
    "periods",
    "cpu_limit_cores",
    "cpu_limited",
    "memory_bytes",
    "memory_limit_bytes",
    "net_rx_bytes",
    "net_tx_bytes",
    "blk_read_bytes",
    "blk_write_bytes",
    "pids",
    "started_at",
    "restart_count",
    "oom_killed",
    "exit_code",
)
HOST = (
    "ncpu",
    "cpu_total_ticks",
    "cpu_idle_ticks",
    "cpu_iowait_ticks",
    "cpu_steal_ticks",
    "load1",
    "mem_available_bytes",
    "mem_total_bytes",
    "psi_cpu_some_avg10",
    "psi_io_some_avg10",
    "psi_memory_some_avg10",
    "devices",
)


def take_resources(run: Run, target: Target, kind: str, fill: Callable[[Row], object]) -> None:
    """Append a resource usage sample for a node or load generator to resources.jsonl.

    The callback ``fill`` receives a row of empty columns and sets the values that it can measure.
    """
    run.take("resources", {"name": target["name"], "kind": kind, **dict.fromkeys(RESOURCES)}, fill)


def sample_served(run: Run, target: Target, _slot: Slot) -> None:
    """Fetch a process's recorded resource usage from the replay server and save it as a sample."""

    def fill(row: Row) -> None:
        url = target["handle"]["resource_url"]
        row.update(get_object(url, "", limits.SERVED_SAMPLE_TIMEOUT), kind=row["kind"])

    take_resources(run, target, "replay", fill)


class ProcessUsage:
    """Samples the CPU, memory and I/O usage of one process from /proc.

    If the process restarts, sampling continues with the new PID from its PID file.
    """

    def __init__(self, run: Run, target: Target) -> None:
        self._run, self._target = run, target
        self._pid: int = target["handle"].get("pid") or 0
        self._start_ticks: int | None = None
        self._restarts = 0
        self._kernel = KernelCounters(run.proc)
        self._taken = 0

    def take(self, _slot: Slot) -> None:
        """Append the process's current resource usage to resources.jsonl."""
        take_resources(self._run, self._target, "process", self._fill)

    def _fill(self, row: Row) -> None:
        proc, pid = self._run.proc, self._pid
        if proc.root is None:
            raise OSError("this host has no /proc")
        # Sampling would miss a process that exits immediately, so use the supervisor's count.
        with suppress(OSError, KeyError):
            row["restart_count"] = os.path.getsize(self._target["handle"]["restarts_file"])
        stat = proc.stat(pid)
        if stat is None and self._target["handle"].get("pid_file"):
            with suppress(OSError, ValueError, IndexError):
                with open(self._target["handle"]["pid_file"], "rb") as source:
                    pid = self._pid = int(source.read(32).split()[0])
                stat = proc.stat(pid)
        if stat is None or stat[1][0] in "ZX":
            row["state"] = "exited"
            return
        fields = stat[1]
        start_ticks = int(fields[19])
        self._restarts += self._start_ticks not in (None, start_ticks)
        self._start_ticks = start_ticks
        io = dict(re.findall(r"^(\w+): (\d+)", proc.read(f"{pid}/io"), re.M))
        boot = re.search(r"^btime (\d+)", proc.read("stat"), re.M)
        row.update(
            cpu_quota(proc.groups(pid)),
            state="paused" if fields[0] in "Tt" else "running",
            cpu_seconds=(int(fields[11]) + int(fields[12])) / proc.ticks,
            memory_bytes=int(fields[21]) * proc.page,
            blk_read_bytes=int(io["read_bytes"]) if io else None,
            blk_write_bytes=int(io["write_bytes"]) if io else None,
            pids=int(fields[17]),
            restart_count=max(self._restarts, row["restart_count"] or 0),
        )
        if boot:
            started = int(boot[1]) + start_ticks / proc.ticks
            row["started_at"] = iso(started - self._run.clock.ahead)
        if self._taken % limits.KERNEL_EVERY == 0:
            row["kernel"] = self._kernel.sample(pid)
            self._run.owners[str(pid)] = self._target["name"]
        self._taken += 1


class CpuUsers:
    """Tracks how much CPU time each program on the host has used since the first sample."""

    def __init__(self, run: Run) -> None:
        self._run = run
        self._last: dict[str, float] | None = None
        self._total: dict[str, float] = {}

    def sample(self) -> dict[str, float] | None:
        """Map the names of the busiest processes to their CPU seconds since the first sample.

        Nodes and load generators have names such as "wk-node1". Other processes are grouped by
        command name. A process that starts and exits between two samples is not counted.

        Returns None if the host has no /proc.
        """
        proc, owners = self._run.proc, self._run.owners
        now: dict[str, float] = {}
        for pid in proc.pids():
            stat = proc.stat(pid)
            if stat is None:
                continue  # It has just ended.
            command, fields = stat
            life = f"{pid} {fields[19]}"
            now[life] = (int(fields[11]) + int(fields[12])) / proc.ticks
            used = now[life] - (self._last or {}).get(life, 0.0)
            if self._last is not None and used > 0:
                # "kworker/0:1" and "kworker/1:2" count as one.
                owner = owners.get(pid) or owners.get(proc.read(f"{pid}/cgroup"))
                name = owner or command.split("/")[0]
                self._total[name] = self._total.get(name, 0.0) + used
        self._last = now
        largest = sorted(self._total.items(), key=lambda user: -user[1])[:LARGEST_USERS]
        return {name: round(seconds, 2) for name, seconds in largest} if now else None


class HostUsage:
    """Samples the CPU, memory and disk usage of the whole host.

    When a recorded run is replayed, the values come from the recording instead.
    """

    def __init__(self, run: Run) -> None:
        handles = [target["handle"] for target in run.targets]
        self._run = run
        self._url = next((h["host_url"] for h in handles if h.get("host_url")), None)
        # Watch the disks with the nodes' data, or else that of the evidence.
        roots = [*(run.spec.get("disk_paths") or []), *(n.get("data_dir") for n in run.nodes)]
        found = [path for path in dict.fromkeys(roots) if path and os.path.isdir(path)]
        self._paths: list[str] = found or [run.out]
        self._disks: dict[str, list[str]] = {}
        for path in self._paths:
            device = device_of(path)
            if device is not None:
                self._disks.setdefault(device, []).append(path)
        self._users = CpuUsers(run)
        self._taken = 0

    def take(self, _slot: Slot) -> None:
        """Append the host's current resource usage to host.jsonl."""
        row: Row = {**dict.fromkeys(HOST), "disks": [], "host": self._run.host}
        row["collector_cpu_seconds"] = round(time.process_time(), 4)
        self._run.take("host", row, self._fill)

    def _fill(self, row: Row) -> None:
        if self._url:
            served = get_object(self._url, "", limits.SERVED_SAMPLE_TIMEOUT)
            row.update(served, host=self._run.host)
            return
        proc = self._run.proc
        # cpu, then user nice system idle iowait irq softirq steal; guest time is inside user.
        ticks = [int(x) for x in proc.read("stat").split("\n", 1)[0].split()[1:9]]
        if len(ticks) == 8:
            row["cpu_total_ticks"] = sum(ticks)
            row["cpu_idle_ticks"], row["cpu_iowait_ticks"] = ticks[3:5]
            row["cpu_steal_ticks"] = ticks[7]
        row["ncpu"] = os.cpu_count()
        row["load1"] = round(os.getloadavg()[0], 2)
        row["mem_available_bytes"], row["mem_total_bytes"] = proc.memory()
        for resource in ("cpu", "io", "memory"):
            some = re.search(r"^some avg10=([\d.]+)", proc.read("pressure/" + resource), re.M)
            row[f"psi_{resource}_some_avg10"] = float(some[1]) if some else None
        row["disks"] = [_space(path) for path in self._paths]
        row["devices"] = disk_counters(proc, self._disks)
        if self._taken % limits.KERNEL_EVERY == 0:
            row["cpu_seconds_by_name"] = self._users.sample()
        self._taken += 1


def _space(path: str) -> dict[str, Any]:
    free = total = None
    with suppress(OSError):
        stat = os.statvfs(path)
        free, total = stat.f_bavail * stat.f_frsize, stat.f_blocks * stat.f_frsize
    return {"path": path, "free_bytes": free, "total_bytes": total}
