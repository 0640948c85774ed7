"""Looks up the recorded response for each HTTP request during a replay.

A *surface* is the HTTP API of one recorded process. A *moment* is a time in the recording, in
nanoseconds since the Unix epoch.
"""

from __future__ import annotations

import bisect
import gzip
import json
import re
import threading
import time
from typing import Any, NamedTuple

from wkreplay.files import Event, Row, Timeline, read_object
from wkreplay.recording import HANG, UNKNOWN, UP, Recording, classify_error
from wkreplay.times import shift_client_events, shift_log_line, shift_metrics, shift_time

LOG_KINDS = ("compose", "app", "error", "warn")
CONTROL = "control"

SLOW_MS = 50.0
"""Shorter response times are not replayed: they are mostly network latency."""

EARLY_S = 2.0
"""A scrape recorded at t is served from t - EARLY_S on. Otherwise, a window that starts a moment
earlier than the recorded one would miss its last scrape."""

CUMULATIVE = {
    "cpu_seconds",
    "throttled_seconds",
    "throttled_periods",
    "periods",
    "net_rx_bytes",
    "net_tx_bytes",
    "blk_read_bytes",
    "blk_write_bytes",
    "cpu_total_ticks",
    "cpu_idle_ticks",
    "cpu_iowait_ticks",
    "cpu_steal_ticks",
}
"""Counters in resources.jsonl and host.jsonl."""


class Answer(NamedTuple):
    """An HTTP response or a connection failure to replay.

    If ``state`` is ``UP``, the response is sent after ``delay_s`` seconds. Other states, such as
    ``RESET`` or ``HANG``, make the request fail instead.
    """

    code: int = 200
    body: bytes = b""
    delay_s: float = 0.0
    state: str = UP
    # Takes long, like a CPU profile: fails if the process fails in the meantime.
    long: bool = False


NOT_RECORDED = Answer(501, b"not recorded\n")
UNKNOWN_PATH = NOT_RECORDED._replace(code=404)


def json_answer(value: Any, delay_s: float = 0.0) -> Answer:
    """Return a JSON response that is sent after ``delay_s`` seconds."""
    return Answer(body=json.dumps(value, ensure_ascii=False).encode("utf-8"), delay_s=delay_s)


def failure(error: Any) -> Answer:
    """Convert a recorded error message into an :class:`Answer` that reproduces the error.

    For example, "HTTP 503" gives a response with status 503, and "timed out" makes the request
    hang. An unrecognized message gives ``NOT_RECORDED``.
    """
    status = re.search(r"\bHTTP ([1-5]\d\d)\b", str(error))
    if status:
        return Answer(int(status[1]))
    state = classify_error(str(error))
    return NOT_RECORDED if state == UNKNOWN else Answer(state=state)


def slowness(row: Row) -> float:
    """Return the number of seconds by which to delay a replayed response.

    The delay is the recorded response time, up to 60 seconds. Response times below ``SLOW_MS`` give
    no delay, because they are mostly network latency.
    """
    took = row.get("took_ms")
    return min(took, 60000.0) / 1000 if isinstance(took, (int, float)) and took >= SLOW_MS else 0.0


class Clock:
    """Converts the current time to the corresponding time in a recording.

    ``start_at`` is the Unix time at which the replay begins. The clock is monotonic, so the replay
    does not jump if the system time changes.
    """

    def __init__(self, recording: Recording, start_at: float) -> None:
        self.shift_ms = int(start_at * 1000) - recording.begin // 10**6
        self._booted = time.time_ns() - time.monotonic_ns()

    def moment(self) -> int:
        """Return the current time of the recording, in nanoseconds since the epoch."""
        return self._booted + time.monotonic_ns() - self.shift_ms * 10**6


class Surface:
    """Base class for the replayed HTTP API of one process.

    Subclasses implement :meth:`own` to serve the endpoints of a node or of the load simulator.
    """

    def __init__(self, name: str, recording: Recording, clock: Clock) -> None:
        self.name = name
        self.recording = recording
        self.clock = clock
        self._logs: dict[str, tuple[list[int], list[bytes]]] = {}
        self._lock = threading.Lock()

    def reachable(self, moment: int) -> str:
        """Return the state of the process, such as ``UP`` or ``HANG``, at a recorded time."""
        return UP

    def mute(self, since: int, moment: int) -> bool:
        """Return whether a hanging request should keep hanging.

        ``since`` is the time of the request, and ``moment`` is the current time in the recording.
        """
        return self.reachable(moment) == HANG

    def own(self, path: str, query: str, moment: int) -> Answer:
        """Look up the recorded response for an endpoint. Subclasses must implement this method."""
        raise NotImplementedError

    def answer(self, path: str, query: str, moment: int) -> Answer:
        """Return the response to a request at the given time in the recording.

        If the process was unreachable at that time, the result describes the connection failure.
        """
        state = self.reachable(moment)
        return self.own(path, query, moment) if state in (UP, UNKNOWN) else Answer(state=state)

    def harness(self, what: str, moment: int) -> Answer:
        """Return recorded data that originally came from Docker, /proc or a file.

        ``what`` selects the data. It is ``resource``, ``host``, ``events``, ``logs/<kind>`` or
        ``bundle/<file>``. ``moment`` is the current time in the recording.
        """
        recording, (kind, _, name) = self.recording, what.partition("/")
        row: Row | None = None
        if kind == "resource":
            usage, stats = recording.resources.get(self.name), recording.docker_stats
            row = between(usage, moment) if usage else docker_usage(self.name, stats, moment)
        elif kind == "host":
            row = between(recording.host.get(self._host_name()), moment)
        elif kind == "events" and (recording.root / "events.jsonl").is_file():
            rows = [self._shifted(e.row, "time") for e in recording.events.until(moment)]
            text = "".join(json.dumps(row, ensure_ascii=False) + "\n" for row in rows)
            return Answer(body=text.encode("utf-8"))
        elif kind == "logs" and name in LOG_KINDS:
            lines = self.log_until(name, moment)
            return NOT_RECORDED if lines is None else Answer(body=b"".join(lines))
        elif kind != "events":
            path = recording.root / name
            plain = r"[\w-]+\.(txt|yml|json)|(client|config|counts)/[\w-]+\.(jsonl?|toml|yaml)"
            if kind != "bundle" or not re.fullmatch(plain, name) or not path.is_file():
                return UNKNOWN_PATH
            body = path.read_bytes()
            if name.startswith("client/"):
                body = shift_client_events(body, self.clock.shift_ms)
            return Answer(body=body)
        if row is None:
            return NOT_RECORDED
        kept = {k: v for k, v in row.items() if k not in ("sample_time", "collector_cpu_seconds")}
        return json_answer(self._shifted(kept, "started_at"))

    def _shifted(self, row: Row, *keys: str) -> Row:
        times = {key: row[key] for key in keys if isinstance(row.get(key), str)}
        return {**row, **{k: shift_time(text, self.clock.shift_ms) for k, text in times.items()}}

    def _host_name(self) -> str:
        hosts, topology = self.recording.host, self.recording.topology
        entries = [*(topology.get("nodes") or []), topology.get("sim") or {}]
        mine = [e for e in entries if isinstance(e, dict) and e.get("name") == self.name]
        return str(next(iter(hosts)) if len(hosts) == 1 else mine and mine[0].get("host"))

    def log_until(self, kind: str, moment: int) -> list[bytes] | None:
        """Return the log lines that the process had written by the given time in the recording.

        ``kind`` selects the log, such as "app" or "error". Timestamps are shifted to the present.
        Returns None if that log was not recorded.
        """
        with self._lock:
            if kind not in self._logs:
                path = self.recording.root / "logs" / kind / f"{self.name}.log"
                if not path.is_file():
                    return None
                times, lines, latest = [], [], 0
                with path.open("rb") as file:
                    for line in file:
                        written, moved = shift_log_line(line, self.clock.shift_ms)
                        # Lines can be slightly out of order. Keep the file's order; a line without
                        # a time gets that of the line before.
                        latest = max(latest, written)
                        times.append(latest)
                        lines.append(moved)
                self._logs[kind] = (times, lines)
        times, lines = self._logs[kind]
        return lines[: bisect.bisect_right(times, moment)]


class ControlSurface(Surface):
    """Serves the recorded logs, Docker events and resource usage of all processes.

    This API has its own port, so it stays available while a replayed node is down.
    """

    def __init__(self, processes: list[Surface], recording: Recording, clock: Clock) -> None:
        super().__init__(CONTROL, recording, clock)
        self._processes = {process.name: process for process in processes}

    def own(self, path: str, query: str, moment: int) -> Answer:
        """Return the recorded data for a path of the form /_replay/<process>/<what>."""
        match = re.fullmatch(r"/_replay/([\w-]+)/(.+)", path)
        process = self._processes.get(match[1]) if match else None
        return process.harness(match[2], moment) if match and process else UNKNOWN_PATH


class SimSurface(Surface):
    """Replays the /status endpoint of the load simulator.

    A simulator that is short of CPU answers only some requests. During such a period, each replayed
    request gets the outcome of the recorded request that is closest in time. This keeps the share
    of timeouts close to that of the original run.
    """

    def _event(self, moment: int) -> Event:
        timeline = self.recording.status
        event = timeline.at(moment) or timeline.events[0]
        following = timeline.after(moment)
        if _status_state(event) == HANG and following and 2 * moment > event.at + following.at:
            return following
        return event

    def reachable(self, moment: int) -> str:
        """Return the simulator's state, such as ``UP`` or ``HANG``, at a recorded time."""
        return _status_state(self._event(moment))

    def mute(self, since: int, moment: int) -> bool:
        """Return whether the simulator was unresponsive at ``since``, the time of the request.

        Such a request is never answered, so the current time ``moment`` is ignored.
        """
        return self.reachable(since) == HANG

    def own(self, path: str, query: str, moment: int) -> Answer:
        """Return the /status response that was recorded at ``moment``, or 404 for other paths."""
        if path != "/status":
            return UNKNOWN_PATH
        row = self._event(moment).row
        if not isinstance(row.get("status"), dict):
            return NOT_RECORDED
        return json_answer(self._shifted(row["status"], "last_transition_at"), slowness(row))


def _status_state(event: Event) -> str:
    return UP if "status" in event.row else classify_error(event.row.get("error"))


class NodeSurface(Surface):
    """Replays the health, metrics, debug and pprof endpoints of one WuKongIM node."""

    _profiled = False

    def reachable(self, moment: int) -> str:
        """Return the node's state, such as ``UP`` or ``HANG``, at a time in the recording."""
        event = self.recording.reach[self.name].at_or_first(moment)
        return str(event.row["state"]) if event else UNKNOWN

    def own(self, path: str, query: str, moment: int) -> Answer:
        """Return the response that the node gave for ``path`` at a time in the recording."""
        if path in ("/healthz", "/readyz"):
            return self._probe(path[1:], moment)
        if path == "/metrics":
            return self._metrics(moment)
        if path == "/debug/cluster":
            timeline = self.recording.cluster.get(self.name)
            event = timeline.at(moment) if timeline else None
            if event and "cluster" in event.row:
                return json_answer(event.row["cluster"])
            return self._failure(event)
        if path == "/debug/goroutines/summary":
            summary = read_object(self._profile("goroutine-summary.json"))
            shifted = self._shifted(summary, "process_started_at", "generated_at")
            return json_answer(shifted) if summary else NOT_RECORDED
        if path.startswith("/debug/pprof/"):
            return self._pprof(path[len("/debug/pprof/") :], query, moment)
        return UNKNOWN_PATH

    def _failure(self, event: Event | None) -> Answer:
        """Return the recorded failure, or NOT_RECORDED if the whole node was down at that time."""
        if event and self.reachable(event.at) in (UP, UNKNOWN):
            return failure(event.row.get("error"))
        return NOT_RECORDED

    def _probe(self, probe: str, moment: int) -> Answer:
        timeline = self.recording.health.get((self.name, probe))
        event = timeline.at_or_first(moment) if timeline else None
        answers: Row = {"status": "ok"} if probe == "healthz" else {"ready": True}
        if event is None:
            # In a plain bundle, a node with a successful scrape was up; and it was ready, because
            # the simulator only runs when all nodes are.
            return json_answer(answers) if self.reachable(moment) == UP else NOT_RECORDED
        row = event.row
        if not row.get("http_status"):
            return self._failure(event)
        body = row.get("body")
        text = body if isinstance(body, str) else json.dumps(answers if row.get("ok") else {})
        return Answer(int(row["http_status"]), text.encode("utf-8"), delay_s=slowness(row))

    def _metrics(self, moment: int) -> Answer:
        event = self.recording.metrics[self.name].at(moment + int(EARLY_S * 1e9))
        if event is None or "error" in event.row:
            return self._failure(event)
        text = event.row["path"].read_bytes()
        if event.row["path"].suffix == ".gz":
            text = gzip.decompress(text)
        return Answer(body=shift_metrics(text, self.clock.shift_ms))

    def _profile(self, name: str) -> Any:
        return self.recording.root / "pprof" / f"node{self.recording.numbers[self.name]}-{name}"

    def _stacks(self, moment: int) -> Answer:
        """Return the nearest sample of the goroutines; before the window, that of the idle node."""
        folder = self.recording.root / "pprof/series" / f"node{self.recording.numbers[self.name]}"
        names = [path.name[: -len(".pb.gz")] for path in folder.glob("*.pb.gz")]
        times = [name for name in names if re.fullmatch("[0-9]+", name)]
        name = min(times, key=lambda ms: abs(int(ms) * 10**6 - moment), default="")
        if moment < self.recording.window[0] - EARLY_S * 1e9:
            name = "idle"
        if name not in names:
            return NOT_RECORDED
        return Answer(body=(folder / f"{name}.pb.gz").read_bytes())

    def _pprof(self, what: str, query: str, moment: int) -> Answer:
        if what == "goroutine" and not query:
            return self._stacks(moment)
        files = {"profile": "cpu.pb.gz", "heap": "heap.pb.gz", "goroutine": "goroutine.txt"}
        if what == "trace":
            path = self.recording.root / f"traces/node{self.recording.numbers[self.name]}.trace"
        elif what in files:
            path = self._profile(files[what])
        else:
            return UNKNOWN_PATH
        self._profiled |= what == "profile"
        if what == "heap" and not self._profiled:
            early = moment < self.recording.window[0] + 2 * EARLY_S * 1e9
            at_window = self._profile("heap-before.pb.gz" if early else "heap-after.pb.gz")
            path = at_window if at_window.is_file() else path
        error = path.with_name(path.name + ".err")
        if path.is_file():
            seconds = re.search(r"(?:^|&)seconds=(\d{1,3})(?:&|$)", query)
            delay = float(seconds[1]) if what == "profile" and seconds else 0.0
            return Answer(body=path.read_bytes(), delay_s=delay, long=True)
        if error.is_file():
            return failure(error.read_text("utf-8", "replace")[:200])
        return NOT_RECORDED


def surfaces_of(recording: Recording, clock: Clock) -> list[Surface]:
    """Create the HTTP APIs that are needed to replay a recording.

    The list has one API for each node, one for the load simulator, and a control API that serves
    logs and resource usage.
    """
    nodes = [NodeSurface(name, recording, clock) for name in recording.numbers]
    processes = [*nodes, SimSurface(recording.sim_name, recording, clock)]
    return [*processes, ControlSurface(processes, recording, clock)]


def between(timeline: Timeline | None, moment: int) -> Row | None:
    """Return the resource usage at ``moment``, interpolating counters between recorded samples.

    Without interpolation, two consecutive requests could receive the same sample, and the process
    would appear to be idle. Returns None if there is no sample at or before that time.
    """
    if timeline is None or (event := timeline.at(moment)) is None:
        return None
    following = timeline.after(moment)
    if following is None:
        return event.row
    share = (moment - event.at) / (following.at - event.at)
    row = dict(event.row)
    for key in CUMULATIVE & row.keys() & following.row.keys():
        old, new = row[key], following.row[key]
        numbers = all(type(v) in (int, float) for v in (old, new))
        if numbers and new > old:  # less is a restart: it starts with the next row
            row[key] = type(old)(old + share * (new - old))
    return row


def docker_usage(name: str, stats: dict[str, Timeline], moment: int) -> Row | None:
    """Estimate a container's resource usage at ``moment`` from recorded ``docker stats`` rows.

    ``stats`` maps each service name to its rows. The rows only contain CPU percentages, so the
    total CPU time is calculated by integrating them over time. Returns None if the usage is
    unknown.
    """
    timeline = stats[name]
    events = timeline.until(moment)
    if not events:
        # `docker stats` lists all running containers: one that is never listed does not exist.
        others = any(other.until(moment) for other in stats.values())
        if timeline.events or not others:
            return None
        return {"name": name, "kind": "replay", "state": "missing"}
    cpu, last = 0.0, events[0].at
    for event in [*events[1:], timeline.after(moment) or events[-1]]:
        try:
            share = float(str(event.row.get("CPUPerc")).strip().rstrip("%")) / 100
        except ValueError:
            return None
        # The next row has the usage since this one.
        until = event.at if last < event.at <= moment else moment
        cpu += share * (until - last) / 1e9
        last = until
    row = events[-1].row
    usage: Row = {"name": name, "kind": "replay", "cpu_seconds": round(cpu, 6)}
    for column, *keys in (
        ("MemUsage", "memory_bytes", "memory_limit_bytes"),
        ("NetIO", "net_rx_bytes", "net_tx_bytes"),
        ("BlockIO", "blk_read_bytes", "blk_write_bytes"),
    ):
        sizes = map(parse_size, str(row.get(column)).split("/"))
        usage.update({k: None if size is None else int(size) for k, size in zip(keys, sizes)})
    pids = str(row.get("PIDs"))
    usage["pids"] = int(pids) if pids.isdigit() else None
    return usage


def parse_size(text: str) -> float | None:
    """Convert a size from `docker stats` ("6.605MiB", "3.75kB") to bytes."""
    match = re.fullmatch(r"\s*(\d{1,18}(?:\.\d{1,18})?)\s*([kKMGTP]?)(i?)B\s*", text)
    if not match:
        return None
    power = " KMGTP".index(match[2].upper() or " ")
    return float(match[1]) * (1024.0 if match[3] else 1000.0) ** power
