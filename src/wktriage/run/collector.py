"""Configures the evidence collector for each host, and downloads the collected evidence.

This module runs on the controller. It also measures the clock offset of each host.
"""

from __future__ import annotations

import base64
import binascii
import hashlib
import os
import re
import shlex
import time
from collections.abc import Callable, Mapping
from pathlib import Path
from typing import Any

from wkcollect import host_tasks
from wktriage.bundle.clocks import ClockReading, correction
from wktriage.bundle.host_evidence import LIMITS
from wktriage.core.errors import InfraError, UsageError
from wktriage.core.json_files import parse_object
from wktriage.core.times import iso, utc_now
from wktriage.core.topology import Topology
from wktriage.core.versions import PRESENCE_RECOVERY
from wktriage.request.request import Request
from wktriage.run.planning import ready_timeout
from wktriage.stack import drivers

SETTLE_SECONDS = 40.0
"""Maximum seconds until the counters of a running load increase."""

SLACK_SECONDS = 150.0
"""Seconds for scrapes, heap dumps and logs, in addition to readiness, settling, window and profile.
Each has its own time limit in the collector."""

START_POLL_SECONDS = 2
"""Until the window begins, hosts are asked this often whether a process keeps exiting on one."""

PIECE_BYTES = 4 << 20
"""Bytes fetched at once. This takes a second on a slow link and little memory."""

PAUSES = (1.0, 4.0, 10.0)
"""Seconds to wait before each retry."""

READ_CLOCK = "import time; print(repr(time.time()))"
"""Python code for hosts that prints the time."""

GOOD_SECONDS = 0.05
"""Sufficient accuracy of a host's clock offset in seconds, given one sample per second."""


def directory(request: Request, host: str) -> str:
    """Return the path of the collector's working directory on a host.

    The path includes the host name, because several inventory hosts can be the same machine.
    """
    return directory_in(request.host_dir, request.bundle_id, host)


def directory_in(host_dir: str, bundle_id: str, host: str) -> str:
    """Return the path of the collector's working directory for the given run and host.

    Use this function instead of :func:`directory` if the run's ``Request`` is not available.
    """
    name = re.sub(r"[^A-Za-z0-9_.-]", "_", host)
    return f"{host_dir.rstrip('/')}/.work/{bundle_id}/collector/{name}"


def spec(
    request: Request,
    topology: Topology,
    host: str,
    clock: ClockReading | None,
    settings: Mapping[str, Any],
) -> dict[str, Any]:
    """Return the configuration (spec.json) of the evidence collector on one host.

    ``settings`` contains the variables of the Ansible role ``evidence``. Its optional key
    ``begin_at`` is the Unix time at which all hosts take their first sample. Raises UsageError if a
    sampling interval is too short.

    All durations in the result are in seconds. These keys control the measurement:

    - ``window.at_once``: Start as soon as the load runs, without waiting for its first counters.
    - ``window.held_up_to``: The longest time to keep measuring in a run with a fault.
    - ``presence_urls``: Wait to start until all users on these nodes have a presence route.
    - ``own_stack``: Give up if a process keeps exiting before the load starts.
    """
    lead, begin_at = topology.lead == host, settings.get("begin_at")
    # wkbench measures by its own clock, so its window can't wait.
    may_wait = topology.data_root is not None and not request.start_at_once and not request.load
    # Such a server only rebuilds a route when a message needs it, so waiting gains nothing.
    may_wait = may_wait and not PRESENCE_RECOVERY.is_present(topology.capabilities)
    held_up_to = 0
    if request.verification and request.fault and not topology.replay_of:
        held_up_to = request.verification.longest_window(len(topology.nodes))
    interval, series_interval = float(settings["interval"]), float(settings["series_interval"])
    if not (interval >= 0.1 and series_interval >= 1):
        raise UsageError(
            "evidence_interval must be at least 0.1 s, and evidence_series_interval at least 1 s."
        )
    return {
        "out_dir": directory(request, host),
        "host": host,
        "lead": lead,
        "nodes": [node.as_dict() for node in topology.nodes if node.host == host],
        "sim": topology.sim.as_dict() if lead and topology.sim else None,
        # The first one is the simulator.
        "workers": [each.as_dict() for each in topology.workers[1:] if each.host == host],
        "project": topology.project,
        # Older log lines belong to an earlier run.
        "stack_started_at": utc_now(),
        "status_url": topology.sim.status_url if topology.sim else None,
        "window": {
            "seconds": float(request.duration),
            "at_once": drivers.named(request.driver).opens_window_at_once(request),
            **({"held_up_to": held_up_to} if held_up_to else {}),
        },
        "interval": interval,
        "series_interval": series_interval,
        "ready_timeout": float(settings["ready_timeout"] or ready_timeout(request)),
        "settle": SETTLE_SECONDS,
        "profile": request.profile,
        "profile_seconds": float(request.profile_seconds),
        "idle_seconds": request.idle_seconds,
        "quiet_window": request.quiet_window,
        "own_stack": topology.data_root is not None,
        "presence_urls": [node.api_url for node in topology.nodes if may_wait],
        "docker_socket": settings["docker_socket"],
        "disk_paths": [topology.data_root] if topology.data_root else [],
        "clock_ahead_s": correction(clock),
        "begin_at": float(begin_at) if begin_at else None,
    }


def deadline_seconds(document: Mapping[str, Any]) -> float:
    """Return the timeout for a collector in seconds. ``document`` is the result of :func:`spec`."""
    window = float(max(document["window"]["seconds"], document["window"].get("held_up_to", 0)))
    # If a node hangs, its profile times out a few seconds after the regular duration.
    profiles = 2 * float(document["profile_seconds"])
    return float(document["ready_timeout"]) + SETTLE_SECONDS + window + profiles + SLACK_SECONDS


def host_task_command(
    python: str, function: Callable[..., None], *arguments: object
) -> tuple[str, bytes]:
    """Build a shell command that calls a function of the ``host_tasks`` module on a host.

    Returns the command and the Python source code to send to its standard input. ``python`` is the
    path of the host's Python interpreter.
    """
    call = f"main({function.__name__!r}, *{arguments!r})\n"
    # The name in the command is only for those who read a log or a list of processes.
    command = shlex.join([python, "-IS", "-", function.__name__])
    return command, Path(host_tasks.__file__).read_bytes() + call.encode()


def read_clock(ask: Callable[[], str]) -> ClockReading:
    """Measure how far a host's clock is ahead of the controller's clock.

    ``ask`` runs READ_CLOCK on the host and returns the output. As in NTP, the uncertainty is half
    of the round-trip time. A slow host is asked up to three times, and the fastest answer is used.
    Raises InfraError if the host does not print a time.
    """
    readings: list[ClockReading] = []
    for _ in range(3):
        before, printed, after = time.time(), last_line(ask()), time.time()
        way, middle = round(max(0.0, after - before) / 2, 6), (before + after) / 2
        try:
            offset = round(float(printed) - middle, 6)
        except ValueError:
            message = f"the host's clock cannot be read: it printed {printed[:80]!r}"
            raise InfraError(message) from None
        readings.append({"offset_s": offset, "uncertainty_s": way, "at": str(iso(middle))})
        if way <= GOOD_SECONDS:
            break
    return min(readings, key=lambda reading: float(reading["uncertainty_s"]))


def last_line(printed: str) -> str:
    """Return the last line of a command's output, to skip any text from login scripts."""
    return (printed.strip().splitlines() or [""])[-1]


def fetch(offer: str, ask: Callable[[int, int], str], target: Path, broken: type[Exception]) -> int:
    """Download a host's evidence archive, and return its size in bytes.

    Returns 0 if the host has no evidence. An interrupted download resumes where it stopped.

    Args:
        offer: The output of the host task ``pack``, which gives the archive's size and checksum.
        ask: A function that takes an offset and a length, and returns that part of the archive in
            base64.
        target: The local path for the archive.
        broken: The exception type that ``ask`` raises if the connection fails. The call is retried
            three times before the exception is passed on.

    Raises:
        InfraError: The archive is damaged or too large.
    """
    line = last_line(offer)
    if line == host_tasks.NOTHING:
        return 0
    packed = parse_object(line) or {}
    size, sha256 = packed.get("bytes"), str(packed.get("sha256"))
    if not isinstance(size, int) or not re.fullmatch("[0-9a-f]{64}", sha256):
        raise InfraError(f"unexpected output while packing the evidence: {line[:80]!r}")
    if not 0 <= size <= LIMITS.total_bytes:
        raise InfraError(f"the host packed {size} bytes, which is too much for one run")
    part = target.with_name(f"{target.name}.{sha256[:16]}.part")
    with part.open("ab") as out:
        while (have := out.tell()) < size:
            out.write(_piece(ask, have, min(PIECE_BYTES, size - have), broken))
        # The host's copy is deleted next.
        out.flush()
        os.fsync(out.fileno())
    with part.open("rb") as source:
        if hashlib.file_digest(source, "sha256").hexdigest() != sha256:
            part.unlink()
            raise InfraError("checksum mismatch: the evidence was damaged in transfer")
    part.replace(target)
    return size


def _piece(
    ask: Callable[[int, int], str], offset: int, length: int, broken: type[Exception]
) -> bytes:
    for pause in (*PAUSES, None):
        try:
            piece = base64.b64decode(last_line(ask(offset, length)), validate=True)
            if len(piece) == length:
                return piece
            problem: Exception = InfraError(f"the host sent {len(piece)} of {length} bytes")
        except binascii.Error:
            problem = InfraError("the host sent invalid data instead of its evidence")
        except broken as exc:
            problem = exc
        if pause is not None:
            time.sleep(pause)
    raise problem
