"""Defines the formats of the files that the evidence collector writes.

The JSON schemas of these files are generated from the types in this module. The collector
(``wkcollect``) cannot import the types, so its files are validated later, when the bundle is
assembled. None always stands for an unknown value.
"""

from collections.abc import Mapping
from pathlib import Path
from typing import Annotated, Any, Literal, NotRequired, TypedDict

from msgspec import UNSET, Meta, Struct, UnsetType

from wkcollect.limits import MAX_BODY_FIELD
from wktriage.core.declarations import Amount, Count, Declared, Positive, Timestamp, problem
from wktriage.core.json_files import parse_object

# A one-hour run has tens of thousands of similar rows. Checking an evenly spaced sample is enough
# to find a wrong column, and limits the time that validation takes.
ROWS_CHECKED = 400
ROW_CAP = 4 * 1024 * 1024

Status = Literal["ok", "partial", "timeout", "failed", "skipped", "not_applicable"]


class Facts(TypedDict, total=False):
    """The hardware and operating system of a host."""

    kernel: str | None
    cpu_model: str | None
    ncpu: Count | None
    boot_id: str | None
    machine: str | None
    mem_total_bytes: Count | None
    python: str | None


class Tally(TypedDict):
    """The result of collecting one kind of evidence, and the files that were written."""

    name: str
    host: str
    status: Status
    duration_s: Amount | None
    files: list[str]
    error: str | None


class Report(TypedDict):
    """The status report of one host's collector. The report is not stored in the bundle."""

    schema_version: Literal[1]
    host: str
    lead: bool
    facts: Facts
    collectors: list[Tally]


class Phase(TypedDict):
    """The start and end time of one phase of the collection."""

    name: str
    start: Timestamp
    end: Timestamp | None


class Jitter(TypedDict):
    """The delay between the scheduled and the actual sample times, in milliseconds."""

    p50: float | None
    p99: float | None
    max: float | None


class Cadence(TypedDict):
    """The number of scheduled, taken and missed samples of the simulator's status."""

    interval_s: Amount | None
    due: Count | None
    taken: Count | None
    missed: Count | None
    jitter_ms: Jitter


class CollectorCost(TypedDict):
    """The CPU time and elapsed time of one host's collector, in seconds."""

    host: str
    cpu_seconds: Amount | None
    wall_seconds: Amount | None


class During(TypedDict):
    """CPU profiling that began at the start of the measurement window."""

    seconds: Positive


class Onset(TypedDict):
    """Profiling that was triggered by the first symptom in the measurement window."""

    at: Timestamp
    reason: str
    seconds: Positive


class Profiling(TypedDict):
    """The period in which CPU profiles were taken.

    `fenced` is true if the load was running both before and after this period.
    """

    start: Timestamp | None
    end: Timestamp | None
    fenced: bool
    fence_reason: str | None
    during: NotRequired[During]
    onset: NotRequired[Onset]


class Window(TypedDict):
    """The timing and sampling quality of the measured part of a run, which follows the warm-up.

    The measurement is delayed if connected users have no presence route, because they cannot
    receive messages without a route. `routes_awaited` is then the number of affected users.
    """

    schema_version: Literal[1]
    valid: bool
    reason: str | None
    start: Timestamp | None
    end: Timestamp | None
    asked_seconds: Amount | None
    running_since: Timestamp | None
    warmup_over: Timestamp | None
    opened_at_once: NotRequired[bool]
    routes_awaited: NotRequired[Count]
    counters_moved_at: Timestamp | None
    sim_run_id: str | None
    interrupted: str | None
    phases: list[Phase]
    cadence: Cadence
    collector: list[CollectorCost]
    profile: Profiling


class StatusRow(Declared, frozen=True):
    """One response from the simulator's /status endpoint, or the error if the request failed."""

    sample_time: str
    seq: Count | UnsetType = UNSET
    due: Timestamp | UnsetType = UNSET
    took_ms: Amount | UnsetType = UNSET
    status: dict[str, Any] | UnsetType = UNSET
    error: str | UnsetType = UNSET

    def __post_init__(self) -> None:
        if (self.status is UNSET) == (self.error is UNSET):
            raise ValueError("expected either status or error")


class ClusterRow(Declared, frozen=True):
    """One response from a node's /debug/cluster endpoint, or the error if the request failed."""

    sample_time: Timestamp
    node: str
    cluster: Any = UNSET
    error: str | UnsetType = UNSET

    def __post_init__(self) -> None:
        if (self.cluster is UNSET) == (self.error is UNSET):
            raise ValueError("expected either cluster or error")


class HealthRow(TypedDict):
    """The result of one health check of a node."""

    sample_time: Timestamp
    node: str
    probe: Literal["healthz", "readyz", "goroutines"]
    ok: bool
    http_status: int | None
    took_ms: Amount | None
    error: str | None
    body: Annotated[str, Meta(max_length=MAX_BODY_FIELD)] | None


class ResourceRow(TypedDict):
    """One sample of the resource usage of a container or process. Counters are cumulative.

    The `kernel` field is sampled every 5 seconds. It contains Linux counters for the process, its
    network namespace and its control group (see wkcollect/kernel.py). For example, `cpu_wait_us` is
    the total number of microseconds that the threads have waited for a CPU.
    """

    sample_time: Timestamp
    name: str
    kind: Literal["container", "process", "replay"]
    state: str | None
    cpu_seconds: Amount | None
    throttled_seconds: Amount | None
    throttled_periods: Count | None
    periods: Count | None
    cpu_limit_cores: Amount | None
    cpu_limited: bool | None
    memory_bytes: float | None
    memory_limit_bytes: Count | None
    net_rx_bytes: Count | None
    net_tx_bytes: Count | None
    blk_read_bytes: Count | None
    blk_write_bytes: Count | None
    pids: Count | None
    started_at: str | None
    restart_count: Count | None
    oom_killed: bool | None
    exit_code: int | None
    kernel: NotRequired[dict[str, Count] | None]


class Disk(TypedDict):
    """The free and total space of the file system that contains a directory."""

    path: str
    free_bytes: Count | None
    total_bytes: Count | None


class Device(TypedDict):
    """The I/O counters of a block device since boot, from /proc/diskstats.

    `paths` lists the monitored directories that are stored on the device.
    """

    name: str
    paths: list[str]
    reads: NotRequired[Count | None]
    read_bytes: NotRequired[Count | None]
    read_ms: NotRequired[Count | None]
    writes: NotRequired[Count | None]
    write_bytes: NotRequired[Count | None]
    write_ms: NotRequired[Count | None]
    in_flight: NotRequired[Count | None]
    busy_ms: NotRequired[Count | None]
    queued_ms: NotRequired[Count | None]
    flushes: NotRequired[Count | None]
    flush_ms: NotRequired[Count | None]


class HostRow(TypedDict):
    """One sample of a host's cumulative CPU ticks, load average, memory and disks.

    `cpu_seconds_by_name` is sampled every 5 seconds. It contains the CPU time that the busiest
    processes have used since the first sample. The nodes and the simulator are listed by name, and
    other processes by their command without arguments. Processes that ran for less than 5 seconds
    may be missing.
    """

    sample_time: Timestamp
    host: str
    ncpu: Count | None
    cpu_total_ticks: Count | None
    cpu_idle_ticks: Count | None
    cpu_iowait_ticks: Count | None
    cpu_steal_ticks: Count | None
    load1: Amount | None
    mem_available_bytes: Count | None
    mem_total_bytes: Count | None
    psi_cpu_some_avg10: Amount | None
    psi_io_some_avg10: Amount | None
    psi_memory_some_avg10: NotRequired[Amount | None]
    disks: list[Disk] | None
    devices: NotRequired[list[Device] | None]
    collector_cpu_seconds: Amount | None
    cpu_seconds_by_name: NotRequired[dict[str, Amount] | None]


class EventRow(TypedDict):
    """An event that the container engine reported, such as the start or exit of a container."""

    time: Timestamp
    name: str | None
    action: str
    attributes: dict[str, str]


class DockerStatsRow(Struct):
    """One line of `docker stats --format json` with its sample time. Docker may add other keys."""

    sample_time: str
    BlockIO: str
    CPUPerc: str
    Container: str
    ID: str
    MemPerc: str
    MemUsage: str
    Name: str
    NetIO: str
    PIDs: str


ROWS: Mapping[str, Any] = {
    "status.jsonl": StatusRow,
    "health.jsonl": HealthRow,
    "cluster.jsonl": ClusterRow,
    "resources.jsonl": ResourceRow,
    "host.jsonl": HostRow,
    "events.jsonl": EventRow,
    "docker-stats.jsonl": DockerStatsRow,
}
"""The type of the rows of each JSON-lines file of a bundle."""


def check_rows(path: Path) -> str | None:
    """Return the first schema error found in a JSON-lines evidence file, or None.

    The file name determines the schema. To save time, only an evenly spaced sample of the rows is
    validated in a large file.
    """
    with path.open("rb") as handle:
        total = sum(1 for _ in handle)
    step = max(1, total // ROWS_CHECKED)
    with path.open("rb") as handle:
        for number, line in enumerate(handle, 1):
            if number % step and number not in (1, total):
                continue
            row = parse_object(line[:ROW_CAP])
            if row is None:
                return f"line {number} is not a JSON object"
            if why := problem(row, ROWS[path.name]):
                return f"line {number}: {why}"
    return None
