"""Reads the reports of the gate, the load test that WuKongIM runs on pull requests.

The path constants in this module are relative to the gate's output directory. A bundle stores these
files under ``gate/``.

The gate writes ``qualification.json`` after the warm-up and ``final.json`` at the end. Its counters
and histograms are cumulative, so the first report is subtracted from the second to exclude the
warm-up.
"""

from __future__ import annotations

import re
from collections import deque
from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from typing import Annotated, Literal, NamedTuple, TypeVar

import msgspec
from msgspec import Meta, Struct

from wktriage.bundle import layout
from wktriage.bundle.files import EvidenceFiles
from wktriage.bundle.readers.prom import EMPTY, Histogram
from wktriage.core import versions
from wktriage.core.json_files import parse_object
from wktriage.core.times import parse_time

RESULT, FINAL, WARMED_UP = "local-step.json", "report/final.json", "report/qualification.json"
COORDINATOR_LOG, TIMELINE = "logs/coordinator.log", "evidence/timeline.tsv"
IDENTITY, CONTINUITY = "evidence/identity.tsv", "evidence/process-continuity.tsv"
FILE_PROBLEMS = "flaws.json"
"""The file in which the importer lists the gate's missing, damaged or unsupported files."""

FileProblem = Literal["missing", "damaged", "newer"]
Operation = Literal["hot", "cold", "sync"]
"""A send to a loaded channel (hot) or an unloaded channel (cold), or the sync after a login."""
OPERATIONS: tuple[Operation, ...] = ("hot", "cold", "sync")
ALLOWED_SHARES = {"p95": 0.05, "p99": 0.01, "p999": 0.001}
"""The share of the operations that may take longer than the limit of each percentile."""
LATENCY_CRITERIA: Mapping[str, tuple[Operation, str]] = {
    "gate_hot_over_p95": ("hot", "p95"),
    "gate_hot_over_p99": ("hot", "p99"),
    "gate_hot_over_p999": ("hot", "p999"),
    "gate_cold_over_p99": ("cold", "p99"),
    "gate_cold_over_p999": ("cold", "p999"),
    "gate_sync_over_p95": ("sync", "p95"),
    "gate_sync_over_p99": ("sync", "p99"),
    "gate_sync_over_p999": ("sync", "p999"),
}
"""Maps each latency signal to the operation and percentile whose limit the signal checks."""

_GOOD_OUTCOMES = ("operator_stop", "pass")
"""How the coordinator ends if it found no fault. The script normally stops it."""

NANOSECONDS = 1e9
_Count = Annotated[int, Meta(ge=0, le=2**63 - 1)]
_Word = Annotated[str, Meta(pattern=r"^[a-z0-9_]{0,80}\Z")]
_Counts = Annotated[list[_Count], Meta(min_length=1, max_length=100)]
_Document = TypeVar("_Document")


class GateResult(Struct):
    """The content of local-step.json, which decides whether WuKongIM's CI load test passes."""

    outcome: _Word
    reason: _Word
    offered_rate_per_second: _Count
    minimum_throughput_percent: _Count
    measured_duration_seconds: Annotated[float, Meta(ge=0, le=1e9)]
    qualification_reached: bool
    product_queue_evidence_complete: bool
    product_queues_converged: bool
    acknowledged: _Count
    harness_failure_reason: _Word = ""
    operator_interrupted: bool = False
    storage_evidence_complete: bool = True
    host_io_evidence_complete: bool = True
    product_metrics_complete: bool = True
    process_continuity_complete: bool = True
    timeline_evidence_complete: bool = True


class Latencies(Struct):
    """A client latency histogram from a gate report. The bucket counts are not cumulative."""

    count: _Count
    sum_nanos: _Count
    bucket_upper_nanos: _Counts
    buckets: _Counts

    def since(self, earlier: Latencies | None) -> Histogram | None:
        """Subtract an earlier snapshot from this histogram, and convert the result to seconds.

        If ``earlier`` is None, nothing is subtracted. Returns None if the snapshots are
        inconsistent, for example because a bucket count decreased.
        """
        bounds = self.bucket_upper_nanos
        earlier = earlier or Latencies(0, 0, bounds, [0] * len(bounds))
        added = [now - then for now, then in zip(self.buckets, earlier.buckets, strict=False)]
        same_buckets = earlier.bucket_upper_nanos == sorted(bounds) and len(added) == len(bounds)
        if not same_buckets or min(added) < 0 or sum(added) != self.count - earlier.count:
            return None
        buckets = tuple(zip((bound / NANOSECONDS for bound in bounds), added, strict=True))
        return Histogram(sum(added), (self.sum_nanos - earlier.sum_nanos) / NANOSECONDS, buckets)


class Messages(Struct):
    """The message counters of the gate's clients. ``terminal`` counts permanently failed sends."""

    sent: _Count
    send_acknowledged: _Count
    received: _Count
    retry_attempts: _Count
    terminal: _Count
    losses: _Count
    duplicates: _Count
    corruptions: _Count
    sequence_regressions: _Count


class _PercentileLimits(Struct):
    """Limits in nanoseconds. A percentile without a limit is zero or left out."""

    p95: _Count = 0
    p99: _Count = 0
    p999: _Count = 0

    @property
    def percentiles(self) -> tuple[str, ...]:
        return tuple(name for name in ALLOWED_SHARES if getattr(self, name))


class _LatencyLimits(Struct):
    hot: _PercentileLimits = msgspec.field(name="hot_sendack")
    cold: _PercentileLimits
    sync: _PercentileLimits

    def __post_init__(self) -> None:
        # A limit that got lost must not turn into a criterion that is not checked.
        for operation, known in versions.GATE_PERCENTILES.items():
            if getattr(self, operation).percentiles not in known:
                raise ValueError(f"unknown limits for {operation}")


class _Thresholds(Struct):
    latency: _LatencyLimits


class _ClientLatencies(Struct):
    hot_sendack: Latencies
    cold_first_create_sendack: Latencies
    full_sync: Latencies
    send_pending_to_write: Latencies
    send_write_to_ack: Latencies
    warnings: dict[Operation, _Count]


class _Lifecycle(Struct):
    product_failures: _Count
    reheat_latency: Latencies


class _CountedOverLimits(
    Struct, rename={"p95": "AboveP95", "p99": "AboveP99", "p999": "AboveP999"}
):
    """Operations above each limit. Go may leave out a count of zero."""

    p999: _Count
    p99: _Count = 0
    p95: _Count = 0


class _Sync(Struct):
    failures: _Count
    thresholds: _CountedOverLimits


class _Creations(Struct):
    errors: _Count


class _Capacity(Struct):
    samples: _Count
    cpu_high_samples: _Counts
    host_cpu_percent_basis_points: _Counts


class _Resources(Struct):
    capacity: _Capacity


class _Verdict(Struct):
    outcome: _Word = ""


class _Harness(Struct):
    failures: _Count
    drain_timed_out: bool
    unexpected_exit: bool


class GateReport(Struct):
    """The fields that wktriage reads from the gate's final.json and qualification.json reports."""

    thresholds: _Thresholds
    messages: Messages
    latency: _ClientLatencies
    lifecycle: _Lifecycle
    sync: _Sync
    meta_create: _Creations
    resources: _Resources
    verdict: _Verdict
    harness: _Harness

    def histograms(self, name: str) -> list[Latencies]:
        """Return the client latency histograms for one kind of measurement.

        ``name`` must be one of these values:

        - "hot": Sends to a channel that is already loaded.
        - "cold": Sends that create or reload a channel. Each case has its own histogram.
        - "sync": The conversation sync after a login.
        - "unwritten": The time until a send is written to the connection.
        - "unanswered": The time from that write until the acknowledgement.
        """
        return {
            "hot": [self.latency.hot_sendack],
            "cold": [self.latency.cold_first_create_sendack, self.lifecycle.reheat_latency],
            "sync": [self.latency.full_sync],
            "unwritten": [self.latency.send_pending_to_write],
            "unanswered": [self.latency.send_write_to_ack],
        }[name]


def limited_percentiles(report: GateReport | None, operation: Operation) -> tuple[str, ...]:
    """Return the percentiles for which the gate sets a latency limit on an operation.

    The names are in ascending order, for example ``("p99", "p999")``. If ``report`` is None, the
    gate's default percentiles are returned.
    """
    if report is None:
        return versions.GATE_PERCENTILES[operation][0]
    limits: _PercentileLimits = getattr(report.thresholds.latency, operation)
    return limits.percentiles


class HotLatency(Struct):
    """A latency limit for sends to loaded channels, and the number of sends that exceeded it.

    If the gate has limits for several percentiles, the limit of the lowest percentile is used.
    """

    limit_nanos: _Count
    above_limit: _Count


class _LoggedCut(Struct):
    at: str
    cut: str
    messages: Messages
    hot_latency: HotLatency | None = None


class Cut(NamedTuple):
    """A snapshot of the message counters, which the gate's coordinator logs every 5 seconds.

    ``time`` is in epoch seconds.
    """

    line: int
    time: float
    kind: str
    messages: Messages
    hot_latency: HotLatency | None


class Ending(NamedTuple):
    """The log line in which the gate's coordinator reports the outcome of the run.

    ``codes`` contains the key-value pairs of the line, such as ``{"outcome": "harness_invalid"}``.
    """

    line: int
    codes: Mapping[str, str]

    @property
    def is_early(self) -> bool:
        """Whether the gate's coordinator aborted the run instead of ending normally."""
        return self.codes.get("outcome") not in _GOOD_OUTCOMES


@dataclass(frozen=True)
class GateRun:
    """The results that WuKongIM's CI load test (the gate) reported for one run.

    Attributes:
        result: The content of local-step.json, or None if the file is unusable.
        warmed_up: The report from the end of the warm-up, or None if there is no usable report.
        final: The report from the end of the run, or None if there is no usable report.
        cuts: The counter snapshots from the end of the warm-up and from the end of the run. If the
            warm-up never ended, the list starts with the earliest snapshot.
        ending: The outcome that the coordinator logged, if any.
        dead: The processes that exited early. Each name, such as "worker-2", maps to a line number
            in process-continuity.tsv.
        file_problems: The problem with each untrusted file, such as "missing" or "damaged".
    """

    result: GateResult | None
    warmed_up: GateReport | None
    final: GateReport | None
    cuts: list[Cut]
    ending: Ending | None
    dead: Mapping[str, int]
    file_problems: Mapping[str, FileProblem]

    @property
    def passed(self) -> bool:
        """Whether the gate's result file, local-step.json, reports the outcome "clean"."""
        return self.result is not None and self.result.outcome == "clean"

    @property
    def failure(self) -> str:
        """The first failure reason in the gate's files, or an empty string if there is none."""
        return next(self._failures(), "")

    def _failures(self) -> Iterator[str]:
        if result := self.result:
            if not self.passed:
                yield result.reason or result.outcome or f"{RESULT} has no outcome"
            if result.harness_failure_reason:
                yield f"{RESULT} names the failure {result.harness_failure_reason}"
            if result.operator_interrupted or not result.qualification_reached:
                yield f"{RESULT} says that the run ended early"
            parts = (name for name in result.__struct_fields__ if name.endswith("_complete"))
            if not all(getattr(result, name) for name in parts):
                yield f"{RESULT} says that its evidence is incomplete"
        if self.final and self.final.verdict.outcome not in _GOOD_OUTCOMES:
            yield f"{FINAL} says {self.final.verdict.outcome or 'nothing about the outcome'}"
        if self.warmed_up and self.warmed_up.verdict.outcome not in ("", *_GOOD_OUTCOMES):
            yield f"{WARMED_UP} says {self.warmed_up.verdict.outcome}"
        if self.ending and self.ending.is_early:
            yield f"{COORDINATOR_LOG} says {self.ending.codes.get('outcome', 'that it gave up')}"
        if self.final and any(msgspec.structs.astuple(self.final.harness)):
            yield f"{FINAL} says that the load generator failed"
        yield from (f"{name} exited" for name in self.dead)

    @property
    def retried(self) -> bool:
        """Whether any client retried a send.

        A retried message can be acknowledged twice although it is delivered only once.
        """
        return any(cut.messages.retry_attempts for cut in self.cuts)

    def contradicting_files(self) -> list[str]:
        """Return the names of two gate files whose message counts contradict each other.

        The list is empty if the counts are consistent. Only runs that passed the gate and have all
        their reports are checked.
        """
        if not (self.passed and self.result and self.final and self.warmed_up and self.cuts):
            return []
        first, last = self.warmed_up.messages, self.final.messages
        for file, earlier in ((WARMED_UP, first), (COORDINATOR_LOG, self.cuts[-1].messages)):
            if any(getattr(earlier, name) > getattr(last, name) for name in last.__struct_fields__):
                return [FINAL, file]
        if self.cuts[0].kind == "qualification" and self.cuts[0].messages != first:
            return [WARMED_UP, COORDINATOR_LOG]
        acknowledged = last.send_acknowledged - first.send_acknowledged
        if not 0 < self.result.acknowledged <= acknowledged:
            return [FINAL, RESULT]
        timed = sum((self.latencies(operation) or EMPTY).count for operation in ("hot", "cold"))
        # The sends that load a channel again are timed separately, so the two are not equal.
        measured = 2 * timed >= acknowledged and last.received > first.received
        return [] if measured else [FINAL, WARMED_UP]

    def limit(self, operation: Operation, percentile: str = "") -> float | None:
        """Return the gate's latency limit for an operation, in seconds.

        ``percentile`` is a name such as "p99". It defaults to the lowest percentile that has a
        limit. Returns None if there is no report, or if the percentile has no limit.
        """
        if (report := self.final or self.warmed_up) is None:
            return None
        limits = getattr(report.thresholds.latency, operation)
        return int(getattr(limits, percentile or limits.percentiles[0])) / NANOSECONDS or None

    def share_over_limit(self, operation: Operation, percentile: str = "") -> float | None:
        """Return the fraction (0 to 1) of operations that exceeded the gate's latency limit.

        The gate's own count of slow operations is used if available. Otherwise, the count is taken
        from the latency histogram.

        Returns None if the gate's count contradicts the histogram, or if there is no exact count.
        For example, a bucket from 400 ms to 1 s cannot show how many operations exceeded 600 ms.
        """
        percentile = percentile or limited_percentiles(self.final, operation)[0]
        observed, limit = self.latencies(operation), self.limit(operation, percentile)
        if not (observed and limit):
            return None
        least = round((observed.share_above(limit) or 0.0) * observed.count)
        most = sum(count for upper, count in observed.buckets if upper > limit)
        over = self._counted_over_limit(operation, percentile)
        if over is None and least == most:
            over = least
        if over is None or not least <= over <= observed.count:
            return None
        return over / max(1, observed.count)

    def _counted_over_limit(self, operation: Operation, percentile: str) -> int | None:
        """Return the gate's own count of the operations above a limit, if it keeps one."""
        if operation == "sync" and self.final:
            before = getattr(self.warmed_up.sync.thresholds, percentile) if self.warmed_up else 0
            return int(getattr(self.final.sync.thresholds, percentile) - before)
        logged = {
            cut.kind: cut.hot_latency.above_limit
            for cut in self.cuts
            if operation == "hot" and cut.hot_latency
            if cut.hot_latency.limit_nanos / NANOSECONDS == self.limit(operation, percentile)
        }
        if "terminal" not in logged or (self.warmed_up and "qualification" not in logged):
            return None
        return logged["terminal"] - logged.get("qualification", 0)

    def latencies(self, name: str) -> Histogram | None:
        """Return a histogram of the latencies that the gate's clients measured after the warm-up.

        If the run ended during the warm-up, the histogram covers the whole run. See
        :meth:`GateReport.histograms` for the valid names.

        Returns None if a required report is unusable, or if the warm-up report contradicts the
        final report.
        """
        if self.final is None or (self.warmed_up is None and WARMED_UP in self.file_problems):
            return None
        total = EMPTY
        for position, latest in enumerate(self.final.histograms(name)):
            earlier = self.warmed_up.histograms(name)[position] if self.warmed_up else None
            if (added := latest.since(earlier)) is None:
                return None
            total += added
        return total


def in_bundle(file: str) -> str:
    """Convert a path in the gate's output directory to the corresponding path in a bundle.

    For example, "evidence/timeline.tsv" becomes "gate/evidence/timeline.tsv.txt". The ".txt" suffix
    prevents TSV files from being redacted as configuration files.
    """
    return f"{layout.GATE}/{file}{'.txt' if file.endswith('.tsv') else ''}"


def read(bundle: EvidenceFiles) -> GateRun | None:
    """Read the results of WuKongIM's CI load test (the gate) from a bundle.

    Returns None if the bundle was not imported from a gate run.
    """
    return bundle.once("gate", lambda: _read(bundle))


def _read(bundle: EvidenceFiles) -> GateRun | None:
    if not any(file.startswith(f"{layout.GATE}/") for file in bundle.files):
        return None
    noted = typed(bundle.read_json(in_bundle(FILE_PROBLEMS)), dict[FileProblem, list[str]])
    file_problems: dict[str, FileProblem] = {FILE_PROBLEMS: "damaged"} if noted is None else {}
    file_problems |= {file: problem for problem, files in (noted or {}).items() for file in files}

    def document(file: str, kind: type[_Document], *, due: bool = True) -> _Document | None:
        content = typed(bundle.read_json(in_bundle(file)), kind)
        if content is None and (due or bundle.exists(in_bundle(file))):
            file_problems.setdefault(
                file, "damaged" if bundle.exists(in_bundle(file)) else "missing"
            )
        # In a newer format, the same names may mean something else.
        return None if file_problems.get(file) == "newer" else content

    result = document(RESULT, GateResult)
    warmed_up = document(WARMED_UP, GateReport, due=result is None or result.qualification_reached)
    final, ending = document(FINAL, GateReport), _ending(bundle)
    if ending is None:
        file_problems.setdefault(COORDINATOR_LOG, "damaged")
    if not any(bundle.grep(in_bundle(CONTINUITY), b"service-")):
        file_problems.setdefault(CONTINUITY, "damaged")
    dead = {
        gone[1].decode(): number
        for number, line in bundle.lines(in_bundle(CONTINUITY))
        if (gone := re.fullmatch(rb"((?:service|worker)-\d)\tfalse", line))
    }
    return GateRun(
        result, warmed_up, final, _first_and_last_cut(bundle), ending, dead, file_problems
    )


def typed(document: object, kind: type[_Document]) -> _Document | None:
    """Convert parsed JSON to the type ``kind``. Return None if a field is missing or invalid."""
    try:
        return msgspec.convert(document, kind)
    except msgspec.ValidationError:
        return None


def _first_and_last_cut(bundle: EvidenceFiles) -> list[Cut]:
    ends: list[Cut] = []
    for number, line in bundle.grep(in_bundle(COORDINATOR_LOG), b"worker_status_cut"):
        logged = typed(parse_object(line), _LoggedCut)
        if logged and (time := parse_time(logged.at)):
            cut = Cut(number, time, logged.cut, logged.messages, logged.hot_latency)
            ends = [cut] if cut.kind == "qualification" else [*ends[:1], cut]
    return ends


def _ending(bundle: EvidenceFiles) -> Ending | None:
    lines = bundle.grep(in_bundle(COORDINATOR_LOG), b"chat-lifecycle outcome=")
    for number, line in deque(lines, maxlen=1):
        text = line[:1000].decode(errors="replace")
        codes = re.findall(r"\b(outcome|cause|[a-z_]{1,40}_code)=([a-z_]{1,60}) ", text)
        return Ending(number, dict(codes)) if codes else None
    return None
