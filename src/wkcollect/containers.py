"""Reads usage, events and logs of containers from the container engine."""

from __future__ import annotations

import json
import time
from collections.abc import Callable
from typing import Any
from urllib.parse import quote

from wkcollect import limits
from wkcollect.clock import Slot, iso, parse_iso, slots
from wkcollect.http import RequestError, get, get_body, get_object, parse_json
from wkcollect.kernel import KernelCounters
from wkcollect.run import Row, Run, Target
from wkcollect.usage import take_resources

ACTIONS = (
    "create",
    "destroy",
    "die",
    "kill",
    "oom",
    "pause",
    "restart",
    "start",
    "stop",
    "unpause",
    "update",
)
ATTRIBUTES = ("exitCode", "signal", "execDuration", "image", "name")


def container_path(target: Target) -> str:
    """Return the Docker API path for a node or simulator, such as ``/containers/wk-node1``."""
    return "/containers/" + quote(target["handle"].get("name") or target["handle"]["id"], safe="")


class ContainerUsage:
    """Samples the CPU, memory and I/O usage of one container.

    The samples are written to resources.jsonl. Every second sample is also written to
    docker-stats.jsonl in the format of ``docker stats``.
    """

    def __init__(self, run: Run, target: Target) -> None:
        self._run, self._target = run, target
        self._path = container_path(target)
        self._kernel = KernelCounters(run.proc)
        self._taken = 0
        self._stats: dict[str, Any] = {}

    def take(self, _slot: Slot) -> None:
        """Append the container's current resource usage to resources.jsonl."""
        take_resources(self._run, self._target, "container", self._fill)

    def _fill(self, row: Row) -> None:
        engine, path = self._run.engine, self._path
        code, body = get(engine, path + "/json", limits.ENGINE_TIMEOUT, limits.ENGINE_BODY)
        if code == 404:
            row["state"] = "missing"
            return
        if code != 200:
            raise RequestError(f"engine: HTTP {code}")
        document = parse_json(body)
        row.update(inspect_facts(document))
        if row["state"] not in ("running", "paused"):
            return
        self._taken += 1
        if self._taken % limits.KERNEL_EVERY == 1:
            row["kernel"] = self._kernel.sample(document["State"]["Pid"], document["Id"])
            if row["kernel"]:
                self._run.owners[self._kernel.cgroup] = self._target["name"]
        path += "/stats?stream=0&one-shot=1"
        stats = get_object(engine, path, limits.ENGINE_TIMEOUT, limits.ENGINE_BODY)
        usage = stats_usage(stats)
        row.update(usage)
        if self._taken % limits.DOCKER_STATS_EVERY == 1:
            if self._stats:
                table = docker_stats_row(stats, self._stats, usage)
                self._run.take("docker-stats", table, lambda _: None)
            self._stats = stats


def inspect_facts(document: dict[str, Any]) -> dict[str, Any]:
    """Extract a container's state, CPU limit and restart count from ``docker inspect`` output.

    The keys of the result are column names of resources.jsonl.
    """
    state = document.get("State") or {}
    config = document.get("HostConfig") or {}
    cores = (config.get("NanoCpus") or 0) / 1e9
    if cores <= 0:
        cores = (config.get("CpuQuota") or 0) / (config.get("CpuPeriod") or 100_000)
    started = parse_iso(state.get("StartedAt"))
    return {
        "state": state.get("Status"),
        "cpu_limit_cores": cores if cores > 0 else None,
        "cpu_limited": cores > 0,
        "started_at": iso(started) if started and started > 0 else None,
        "restart_count": document.get("RestartCount"),
        "oom_killed": state.get("OOMKilled"),
        "exit_code": state.get("ExitCode") if not state.get("Running") else None,
    }


def stats_usage(stats: dict[str, Any]) -> dict[str, Any]:
    """Extract the CPU, memory, network and disk usage from a response of Docker's stats API.

    The keys of the result are column names of resources.jsonl.
    """
    cpu = stats.get("cpu_stats") or {}
    throttling = cpu.get("throttling_data") or {}
    memory = stats.get("memory_stats") or {}
    detail = memory.get("stats") or {}
    used = memory.get("usage")
    if used is not None:
        # Like `docker stats`: page cache that can be dropped does not count.
        used -= detail.get("total_inactive_file", detail.get("inactive_file", 0)) or 0
    networks = stats.get("networks")
    blocks = (stats.get("blkio_stats") or {}).get("io_service_bytes_recursive")

    def seconds(nanoseconds: float | None) -> float | None:
        return None if nanoseconds is None else nanoseconds / 1e9

    usage = {
        "cpu_seconds": seconds((cpu.get("cpu_usage") or {}).get("total_usage")),
        "throttled_seconds": seconds(throttling.get("throttled_time")),
        "throttled_periods": throttling.get("throttled_periods"),
        "periods": throttling.get("periods"),
        "memory_bytes": used,
        "memory_limit_bytes": memory.get("limit"),
        "pids": (stats.get("pids_stats") or {}).get("current"),
    }
    if networks is not None:
        for way in ("rx", "tx"):
            usage[f"net_{way}_bytes"] = sum(n.get(way + "_bytes", 0) for n in networks.values())
    if blocks is not None:
        for way in ("read", "write"):
            mine = [b.get("value", 0) for b in blocks if str(b.get("op")).lower() == way]
            usage[f"blk_{way}_bytes"] = sum(mine)
    return usage


def _human(size: float | None, base: int = 1000) -> str:
    """Format bytes like `docker stats`: base 1000 with 3 digits, base 1024 with 4."""
    value, unit = float(size or 0), 0
    while value >= base and unit < 5:
        value, unit = value / base, unit + 1
    if base == 1000:
        return f"{value:.3g}{' kMGTP'[unit].strip()}B"
    return f"{value:.4g}{' KMGTP'[unit].strip()}{'i' if unit else ''}B"


def docker_stats_row(
    stats: dict[str, Any], before: dict[str, Any], usage: dict[str, Any]
) -> dict[str, str]:
    """Format a container's resource usage as a row of ``docker stats --format json``.

    Args:
        stats: The current response of Docker's stats API.
        before: An earlier response, which is needed to calculate the CPU percentage.
        usage: The result of :func:`stats_usage` for the current response.
    """
    new, old = stats["cpu_stats"], before["cpu_stats"]
    used = new["cpu_usage"]["total_usage"] - old["cpu_usage"]["total_usage"]
    system = new.get("system_cpu_usage", 0) - old.get("system_cpu_usage", 0)
    cpu = used / system * new.get("online_cpus", 1) * 100 if system > 0 and used > 0 else 0.0
    memory, limit = usage["memory_bytes"] or 0, usage["memory_limit_bytes"] or 0

    def pair(first: str, second: str) -> str:
        return f"{_human(usage.get(first))} / {_human(usage.get(second))}"

    return {
        "BlockIO": pair("blk_read_bytes", "blk_write_bytes"),
        "CPUPerc": f"{cpu:.2f}%",
        "Container": str(stats.get("id"))[:12],
        "ID": str(stats.get("id"))[:12],
        "MemPerc": f"{memory / limit * 100 if limit else 0.0:.2f}%",
        "MemUsage": f"{_human(memory, 1024)} / {_human(limit, 1024)}",
        "Name": str(stats.get("name")).lstrip("/"),
        "NetIO": pair("net_rx_bytes", "net_tx_bytes"),
        "PIDs": str(usage["pids"] or 0),
    }


class Events:
    """Records Docker events, such as container restarts and OOM kills, in events.jsonl."""

    def __init__(self, run: Run) -> None:
        self._run = run
        containers = [t for t in run.targets if t["handle"].get("kind") == "container"]
        self._names = {t["handle"].get("name") or t["handle"]["id"]: t["name"] for t in containers}
        filters = {"type": ["container"], "container": list(self._names), "event": list(ACTIONS)}
        self._filters = quote(json.dumps(filters))
        self._since = run.since or run.clock.wall() + run.clock.ahead
        self._seen: set[tuple[float, str, str]] = set()

    def follow(self) -> None:
        """Fetch new events every second until the run is over."""
        tally = self._run.evidence.tally("events")
        for _slot in slots(self._run.began + 0.25, 1.0, self._run.over):
            began = time.monotonic()
            try:
                self._ask()
                tally.note(began)
            except (RequestError, ValueError, LookupError, TypeError, AttributeError) as error:
                tally.note(began, error)

    def _ask(self) -> None:
        """Record the events since the last one."""
        run = self._run
        now = run.clock.wall() + run.clock.ahead
        path = f"/events?since={self._since:.3f}&until={now:.3f}&filters={self._filters}"
        answer = get_body(run.engine, path, limits.ENGINE_TIMEOUT, limits.ENGINE_BODY)
        for event in map(parse_json, answer.splitlines()):
            actor = event["Actor"]["Attributes"]
            moment, action, name = event["timeNano"] / 1e9, event["Action"], str(actor.get("name"))
            self._since = max(self._since, moment)
            if (moment, action, name) in self._seen:
                continue
            self._seen.add((moment, action, name))
            row = {
                "time": iso(moment),
                "name": self._names.get(name, name),
                "action": action,
                "attributes": {k: str(v)[:200] for k, v in actor.items() if k in ATTRIBUTES},
            }
            run.evidence.add_row("events", row)


def demultiplexed(sink: Callable[[bytes], object]) -> Callable[[bytes], None]:
    """Return a callback that decodes a Docker log stream and passes the log text to ``sink``.

    Docker puts an 8-byte header before each frame of the stream, and the callback removes these
    headers. Logs from a container with a TTY have no headers and are passed on unchanged.
    """
    buffer, left = b"", 0
    plain: bool | None = None

    def feed(data: bytes) -> None:
        nonlocal buffer, left, plain
        buffer += data
        if plain is None and len(buffer) >= 8:
            plain = buffer[0] not in (0, 1, 2) or buffer[1:4] != b"\0\0\0"
        while buffer and plain is not None:
            if not plain and not left:
                if len(buffer) < 8:
                    return
                left, buffer = int.from_bytes(buffer[4:8], "big"), buffer[8:]
            piece = buffer if plain else buffer[:left]
            sink(piece)
            buffer, left = buffer[len(piece) :], left - len(piece)

    return feed
