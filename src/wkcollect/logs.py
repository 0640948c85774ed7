"""Collects the logs of the nodes and load generators on this host after the measurement.

Only lines from the current run are kept, up to a size limit. Symbolic links are not followed.
"""

from __future__ import annotations

import collections
import gzip
import os
import re
import time
import zlib
from collections.abc import Callable
from contextlib import suppress
from datetime import datetime
from typing import IO, Any

from wkcollect import limits
from wkcollect.containers import container_path, demultiplexed
from wkcollect.http import NOT_RECORDED, RequestError, get
from wkcollect.limits import MAX_LOG_LINE
from wkcollect.run import Run, Target

#: Log files to collect from a node; the debug log is not needed.
KINDS = ("app", "error", "warn")
#: Standard output and error, as in `docker compose logs`.
OUTPUT = "compose"
#: Files of the recording to fetch from a replay.
RECORDED = (
    "env.txt",
    "git.txt",
    "compose-config.yml",
    "config/workload.json",
    "config/dev-sim.yaml",
    "fingerprint.json",
    "load.json",
    "client/plan.json",
    "client/history.jsonl",
    "client/faults.jsonl",
)
RECORDED_OF_NODE = ("config/node{}.toml", "counts/node{}.jsonl")

_LEVEL = re.compile(rb'\t(DEBUG|INFO|WARN|ERROR|DPANIC|PANIC|FATAL)\t|"level"\s*:\s*"([A-Za-z]+)"')
_STAMP = re.compile(rb"(\d{4}-\d\d-\d\d)[ T](\d\d:\d\d:\d\d)(?:\.\d+)?(Z|[+-]\d\d:?\d\d)?")
_BLOCK = 1 << 18


class LogSink:
    """Writes a log file of limited size.

    If the log exceeds ``limit`` bytes, its beginning and end are kept and the middle is dropped.
    Lines longer than ``MAX_LOG_LINE`` bytes are truncated.
    """

    def __init__(self, path: str, limit: int) -> None:
        self._half = max(1, limit // 2)
        self._handle: IO[bytes] = open(path, "wb")
        self._head = self._tail_bytes = self._left_out = self._cut = 0
        self._tail: collections.deque[bytes] = collections.deque()
        self._rest = b""

    def feed(self, data: bytes) -> None:
        """Append a chunk of log data, which does not have to end at a line boundary."""
        *lines, self._rest = (self._rest + data).split(b"\n")
        for line in lines:
            self._put(line, end=True)
        if self._cut or len(self._rest) > MAX_LOG_LINE:
            self._put(self._rest, end=False)
            self._rest = b""

    def _put(self, piece: bytes, end: bool) -> None:
        """Write the next piece of a line; at most MAX_LOG_LINE bytes of a line are kept."""
        kept = b"" if self._cut else piece[:MAX_LOG_LINE]
        self._cut += len(piece) - len(kept)
        if end:
            kept += b" ...[line cut: %d more bytes]\n" % self._cut if self._cut else b"\n"
            self._cut = 0
        if not kept:
            return
        if self._head + len(kept) <= self._half and not self._tail:
            self._handle.write(kept)
            self._head += len(kept)
            return
        self._tail.append(kept)
        self._tail_bytes += len(kept)
        while self._tail_bytes > self._half:
            gone = len(self._tail.popleft())
            self._tail_bytes -= gone
            self._left_out += gone

    def close(self) -> None:
        """Write the buffered end of the log and close the file."""
        if self._cut or self._rest:
            self._put(self._rest, end=True)
        if self._left_out:
            self._handle.write(b"...[%d bytes left out by the collector]\n" % self._left_out)
        self._handle.writelines(self._tail)
        self._handle.close()


def line_level(line: bytes) -> bytes:
    """Return the severity of a log line, such as ``b"error"`` or ``b"warn"``.

    If the line has no level field, the severity is guessed from words such as "fatal" or "warning".
    The result is empty if there are no such words.
    """
    match = _LEVEL.search(line[:400])
    if match:
        level = (match[1] or match[2]).lower()
        if level in (b"dpanic", b"panic", b"fatal"):
            return b"error"
        return b"warn" if level == b"warning" else level
    if re.search(rb"\berror\b|\bpanic:|\bfatal\b", line[:2000], re.I):
        return b"error"
    return b"warn" if re.search(rb"\bwarn(ing)?\b", line[:2000], re.I) else b""


def line_epoch(line: bytes, local: bool) -> float | None:
    """Return the timestamp of a log line in epoch seconds, or None if the line has none.

    A timestamp without a time zone is read as local time if ``local`` is true. Otherwise, it is
    read as UTC, which is the default in containers.
    """
    match = _STAMP.search(line[:200])
    if not match:
        return None
    text = (match[1] + b" " + match[2]).decode()
    zone = (match[3] or b"").decode()
    try:
        if local and not zone:
            return datetime.strptime(text, "%Y-%m-%d %H:%M:%S").astimezone().timestamp()
        offset = "+0000" if zone in ("", "Z") else zone.replace(":", "")
        return datetime.strptime(text + offset, "%Y-%m-%d %H:%M:%S%z").timestamp()
    except (ValueError, OverflowError):
        return None


def log_sources(directory: str, kind: str, since: float | None) -> list[str]:
    """Return the paths of ``<kind>.log`` and its rotated files, oldest first.

    Rotated files are named ``<kind>-<time>.log[.gz]``. They are skipped if they were last modified
    before the Unix time ``since``. Raises OSError if the directory cannot be read.
    """
    rotated = re.compile(rf"^{re.escape(kind)}-\d{{4}}-\d\d-\d\dT[\d.-]+\.log(\.gz)?$")
    names = [name for name in sorted(os.listdir(directory)) if rotated.match(name)]
    paths = [os.path.join(directory, name) for name in (*names, kind + ".log")]
    # A link could point anywhere on the host.
    paths = [path for path in paths if os.path.isfile(path) and not os.path.islink(path)]
    if since is not None:
        paths = [p for p in paths if p.endswith(f"/{kind}.log") or os.path.getmtime(p) >= since]
    return paths


def copy_log(
    paths: list[str], since: float | None, local: bool, deadline: float, sink: LogSink
) -> None:
    """Copy a series of log files to ``sink``, optionally skipping old lines.

    Args:
        paths: The log files, oldest first. They can be gzip-compressed.
        since: The Unix time at which to start copying, or None to copy every line.
        local: Whether timestamps without a time zone are in local time rather than UTC.
        deadline: The monotonic time by which the copy must finish.
        sink: The destination.

    Raises:
        RequestError: The deadline has passed.
        OSError: A file is unreadable or damaged.
        EOFError: A compressed file is truncated.
        zlib.error: A compressed file is damaged.
    """
    for path in paths:
        opener = gzip.open if path.endswith(".gz") else open
        with opener(path, "rb") as handle:
            if since is not None and opener is open:
                handle.seek(_near(path, since, local))
            while since is not None:
                line = handle.readline(MAX_LOG_LINE)
                if not line:
                    break
                stamp = line_epoch(line, local)
                if stamp is not None and stamp >= since:
                    sink.feed(line)
                    since = None
            while since is None and (block := handle.read(_BLOCK)):
                sink.feed(block)
                if time.monotonic() > deadline:
                    raise RequestError("reading took too long", timeout=True)


def _near(path: str, since: float, local: bool) -> int:
    """Return an offset shortly before the first line after ``since``, by binary search."""
    early, late = 0, os.path.getsize(path)
    with open(path, "rb") as handle:
        while late - early > _BLOCK:
            middle = (early + late) // 2
            handle.seek(middle)
            lines = handle.read(_BLOCK // 4).split(b"\n")[1:]
            stamp = next(filter(None, (line_epoch(line, local) for line in lines)), None)
            early, late = (middle, late) if stamp and stamp < since else (early, middle)
    return early


def copy_level(source: str, level: bytes, sink: LogSink) -> None:
    """Copy all lines of the given severity from the log file ``source`` to ``sink``."""
    with open(source, "rb") as handle:
        for line in handle:
            if line_level(line) == level:
                sink.feed(line)


def copy_served(server: str, path: str, deadline: float, sink: LogSink) -> None:
    """Download a log from the Docker API or a replay server, and write it to ``sink``.

    Raises RequestError if the download fails or does not finish by the monotonic time ``deadline``.
    """
    feed = demultiplexed(sink.feed) if server.startswith("unix:") else sink.feed
    # All logs of a target share one deadline.
    left = max(0.1, deadline - time.monotonic())
    code, _ = get(server, path, left, limits.LOG_BODY, feed)
    if code != 200:
        raise RequestError(NOT_RECORDED if code == 501 else f"HTTP {code}")


def _write(
    run: Run, target: Target, kind: str, copy: Callable[..., None], *args: Any
) -> str | None:
    """Write logs/<kind>/<name>.log with copy(*args, sink); return its path, None if it failed."""
    began = time.monotonic()
    name, collector = f"logs/{kind}/{target['name']}.log", "logs-" + kind
    path, tally = run.evidence.path(name), run.evidence.tally(collector)
    sink = LogSink(path, limits.LOG_BYTES)
    error: Exception | None = None
    try:
        copy(*args, sink)
    except (RequestError, OSError, EOFError, ValueError, zlib.error) as failure:
        error = failure
    sink.close()
    if error is None:
        tally.note(began)
    elif str(error) != NOT_RECORDED:
        run.evidence.add_error(collector, name, error, began)
    elif target in run.nodes:
        tally.note(began)
        tally.error = tally.error or f"{NOT_RECORDED}: {target['name']}"
    if error is None or os.path.getsize(path):
        tally.files.add(name)
        # A partial copy is kept, but it must not take the place of a complete log.
        return path if error is None else None
    os.remove(path)
    return None


def _collect(run: Run, target: Target) -> None:
    """Collect all logs of a target; missing error and warn logs are extracted from the others."""
    handle = target["handle"]
    if handle.get("kind") == "http":
        # One deadline for all, so that a target that does not answer costs the timeout only once.
        deadline = time.monotonic() + run.timeout_for(target, limits.LOGS_TIMEOUT)
        for kind in (OUTPUT, *KINDS) if handle.get("logs_url") else ():
            _write(run, target, kind, copy_served, handle["logs_url"], "/" + kind, deadline)
        return
    deadline = time.monotonic() + limits.LOGS_TIMEOUT
    local = handle.get("kind") == "process"
    copies: dict[str, str | None] = {}
    if handle.get("kind") == "container":
        path = f"{container_path(target)}/logs?stdout=1&stderr=1&timestamps=1"
        path += f"&since={int(run.since or 0)}"
        copies[OUTPUT] = _write(run, target, OUTPUT, copy_served, run.engine, path, deadline)
    elif handle.get("log_file") and not os.path.islink(handle["log_file"]):
        # A plain process: the driver redirects its output to a file.
        own = [handle["log_file"]]
        copies[OUTPUT] = _write(run, target, OUTPUT, copy_log, own, None, local, deadline)
    directory = target.get("log_dir") if target in run.nodes else None
    for kind in KINDS if directory else ():
        try:
            paths = log_sources(str(directory), kind, run.since)
            if kind == "app" and not paths:
                raise FileNotFoundError("app.log is missing or is a symbolic link")
        except OSError as error:
            name = f"logs/{kind}/{target['name']}.log"
            run.evidence.add_error("logs-" + kind, name, error, time.monotonic())
            continue
        if paths:
            copies[kind] = _write(run, target, kind, copy_log, paths, run.since, local, deadline)
    source = copies.get("app") or copies.get(OUTPUT)
    for level in ("error", "warn"):
        if source and not copies.get(level):
            _write(run, target, level, copy_level, source, level.encode())


def collect(run: Run) -> None:
    """Collect the logs of all nodes and load generators on this host in parallel."""
    run.for_all("logs", run.targets, lambda target: _collect(run, target))


def collect_recorded(run: Run) -> None:
    """Download the recorded events and configuration files from the replay server.

    This function does nothing when the run uses a real cluster.
    """
    handles = [target["handle"] for target in run.targets]
    events = next((h["events_url"] for h in handles if h.get("events_url")), None)
    if events:
        _fetch(run, "events", "events.jsonl", events)
    bundle = next((h["bundle_url"] for h in handles if h.get("bundle_url")), None)
    of_nodes = [name.format(node["id"]) for name in RECORDED_OF_NODE for node in run.nodes]
    for name in (*RECORDED, *of_nodes) if bundle else ():
        if not _fetch(run, "recorded", name, f"{str(bundle).rstrip('/')}/{name}"):
            break  # The server does not answer.


def _fetch(run: Run, collector: str, name: str, url: str) -> bool:
    """Store a file if the server has it; return whether it answered."""
    code, body = 0, b""
    with suppress(RequestError):
        code, body = get(url, "", limits.SERVED_FILE_TIMEOUT, limits.FILE_BYTES)
    if code == 200:
        run.evidence.store(collector, name, lambda: body)
    elif collector == "events":
        run.evidence.tally("events").settle("skipped", NOT_RECORDED)
    return code != 0
