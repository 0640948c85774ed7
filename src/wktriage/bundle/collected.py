"""The types of the files that a collector writes, from which ``schemas/`` is generated.

``wkcollect`` can't import these types, so its files are validated when the bundle is assembled. A
value of None means that the value is unknown.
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
    """What kind of machine a host is."""

    kernel: str | None
    cpu_model: str | None
    ncpu: Count | None
    boot_id: str | None
    machine: str | None
    mem_total_bytes: Count | None
    python: str | None


class Tally(TypedDict):
    """How one kind of evidence was collected, and into which files."""

    name: str
    host: str
    status: Status
    duration_s: Amount | None
    files: list[str]
    missed_slots: Count | None
    error: str | None


class Report(TypedDict):
    """What the collector of one host says of itself. It is not part of the bundle."""

    schema_version: Literal[1]
    host: str
    lead: bool
    facts: Facts
    collectors: list[Tally]


class Phase(TypedDict):
    """A phase of the collector."""

    name: str
    start: Timestamp
    end: Timestamp | None


class Jitter(TypedDict):
    """How late the samples were, in milliseconds."""

    p50: float | None
    p99: float | None
    max: float | None


class Cadence(TypedDict):
    """How many samples of the simulator's status were due, and how many were taken."""

    interval_s: Amount | None
    due: Count | None
    taken: Count | None
    missed: Count | None
    jitter_ms: Jitter


class CollectorCost(TypedDict):
    """What the collector of one host used."""

    host: str
    cpu_seconds: Amount | None
    wall_seconds: Amount | None


class During(TypedDict):
    """CPU profiles were taken from the start of the window on."""

    seconds: Positive


class Onset(TypedDict):
    """Profiles were taken inside the window, at the first sign of trouble."""

    at: Timestamp
    reason: str
    seconds: Positive


class Profiling(TypedDict):
    """When the CPU was profiled; fenced means that the load was running before and after."""

    start: Timestamp | None
    end: Timestamp | None
    fenced: bool
    fence_reason: str | None
    during: NotRequired[During]
    onset: NotRequired[Onset]


class Window(TypedDict):
    """When and how well the measured window was sampled.

    It was put off because routes_awaited users had no presence route.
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
    """One /status answer of the simulator, or the error that says why there is none."""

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
    """One /debug/cluster answer of one node, or the error that says why there is none."""

    sample_time: Timestamp
    node: str
    cluster: Any = UNSET
    error: str | UnsetType = UNSET

    def __post_init__(self) -> None:
        if (self.cluster is UNSET) == (self.error is UNSET):
            raise ValueError("expected either cluster or error")


class HealthRow(TypedDict):
    """One health probe of one node."""

    sample_time: Timestamp
    node: str
    probe: Literal["healthz", "readyz", "goroutines"]
    ok: bool
    http_status: int | None
    took_ms: Amount | None
    error: str | None
    body: Annotated[str, Meta(max_length=MAX_BODY_FIELD)] | None


class ResourceRow(TypedDict):
    """What one container or process used until then.

    Every 5 s, kernel has what Linux counts for the process, its network namespace and its control
    group; wkcollect/kernel.py names these. cpu_wait_us is the time that its threads, each by
    itself, were ready to run and had no CPU.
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
    """The space of the file system that a directory lies on."""

    path: str
    free_bytes: Count | None
    total_bytes: Count | None


class Device(TypedDict):
    """Counters since boot of the disk that some directories lie on, as in /proc/diskstats."""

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
    """A host's cumulative CPU ticks, load, memory and disks.

    Every 5 s, cpu_seconds_by_name has the CPU time since the collector's first look of those who
    used most. Nodes and simulator go by their names, others by their command's name, without
    arguments. What lived for less than 5 s is missing.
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
    """One event of the container engine."""

    time: Timestamp
    name: str | None
    action: str
    attributes: dict[str, str]


class DockerStatsRow(Struct):
    """A line of `docker stats --format json`, which may have more keys, and when it was taken."""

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
    """Validate a sample of the rows of a file in ``ROWS``. Return the first problem, or None."""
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
