"""Uses profiles and server metrics to find costs that scale badly.

These sources reveal costs that Go's coverage counters miss, such as work inside libraries and slow
calls that execute few statements.
"""

from __future__ import annotations

import re
from collections import defaultdict
from collections.abc import Callable, Iterator, Mapping
from dataclasses import dataclass, field

from wktriage.bundle import profiles
from wktriage.bundle.bundle import Bundle
from wktriage.core.model import Citation
from wktriage.diagnosis.findings.evidence import CostKind, call_sites, usage
from wktriage.diagnosis.findings.finding import Fact, Finding, PowerLaw, WindowMeterKind
from wktriage.diagnosis.scaling.fit import EXCESS_EXPONENT, Runs, finding
from wktriage.diagnosis.scaling.statements import Statements
from wktriage.diagnosis.signals.metrics import RPC, Metrics, P
from wktriage.profiles import consumers, pprof, waiting
from wktriage.profiles.stacks import Frame, Frames
from wktriage.request.dimensions import HEARTBEAT_SECONDS, Dimension

COMMITS = P + "storage_commit_batch_duration_seconds"

UNITS: Mapping[WindowMeterKind, str] = {
    "allocated_bytes": "bytes per second",
    "cpu": "samples of 10 ms per second",
    "heap": "bytes",
    "waiting": "waiting goroutines",
    "calls": "calls per second",
    "commits": "commits per second",
}
"""The kinds of cost and their units. ``verdict/wording/growth.yml`` has their messages."""

LEAST_SHARE = 0.05
"""The minimum share of a sampled cost at the largest size. Smaller costs are too noisy to fit."""

MIN_SAMPLES = 30
"""The minimum number of samples at the largest size, which keeps Poisson noise below 20 %."""

FOLLOWED_SAMPLES = MIN_SAMPLES // 3
"""The lower minimum for a cost that was already a finding, so that noise cannot make it vanish."""

Blame = Callable[[Frames], Frame]
"""A function that returns the stack frame to which a wait is attributed."""


@dataclass
class MeasuredCost:
    """One type of cost in one run, such as CPU time, summed over all nodes.

    Attributes:
        values: The cost of each function. For a cost from a metric, the keys are label values.
        sample: The cost that a single sample represents.
        frames: The source location of each function, followed by the functions that it calls.
        totals: The value of each counter since the processes started.
    """

    values: dict[str, float] = field(default_factory=lambda: defaultdict(float))
    sample: float = 0.0
    frames: dict[str, Frames] = field(default_factory=dict)
    files: list[str] = field(default_factory=list)
    series: dict[str, Citation] = field(default_factory=dict)
    totals: dict[str, float] = field(default_factory=lambda: defaultdict(float))

    def cite(self, bundle: Bundle, name: str) -> list[Citation]:
        """Return a reference to the metric or profile in which a cost was measured.

        ``name`` is a metric's label value or a function name.
        """
        in_profiles = [bundle.cite(file, excerpt=name) for file in self.files[:1]]
        return [self.series[name]] if name in self.series else in_profiles


class CostGrows(Fact, frozen=True):
    """The measurements of a cost that grows too quickly with the number of users or channels.

    ``points`` contains the (size, cost) pairs from which the growth was calculated.
    """

    dimension: Dimension
    points: list[tuple[int, float]]


def measure(kind: WindowMeterKind, bundle: Bundle, blame: Blame) -> MeasuredCost | None:
    """Measure one type of cost in a run, such as CPU time or RPC calls.

    ``UNITS`` lists the unit of each type. For waits, the ``blame`` callback chooses the responsible
    frame of each stack. Returns None if the data is missing for any node.
    """
    match kind:
        case "calls":
            return _counted(bundle, RPC, "service")
        case "commits":
            return _counted(bundle, COMMITS, "store", "commit")
        case "allocated_bytes" | "cpu" | "heap":
            return _profiled(bundle, kind)
    return _waiting(bundle, blame)


def _profiled(bundle: Bundle, kind: CostKind) -> MeasuredCost | None:
    """Sum one profile of each node by function. Values are per second, except for the live heap.

    Live memory in libraries is ignored, because the storage engine's tables are bounded but take
    minutes to fill.
    """
    measured, sources = MeasuredCost(), usage(bundle)[kind].sources
    for node, (profile, files) in sources.items():
        if (seconds := 1.0 if kind == "heap" else profile.duration) <= 0:
            return None
        unit = pprof.CPU_PERIOD if kind == "cpu" else 1
        measured.sample = (1 if kind == "cpu" else profile.period or pprof.DEFAULT_PERIOD) / seconds
        measured.files.append(files[-1])
        for name, consumer in consumers.by_function({node: profile.stacks}).items():
            if kind != "heap" or not consumer.in_library:
                measured.values[name] += consumer.value / unit / seconds
                measured.frames.setdefault(name, (consumer.frame,))
    return measured if len(sources) == len(bundle.nodes) else None


def _waiting(bundle: Bundle, blame: Blame) -> MeasuredCost | None:
    """Return how many goroutines wait, by the function that is to blame.

    By Little's law, that is the seconds of waiting in each second. Idle workers are left out. None
    if a node has fewer than two samples.
    """
    nodes = profiles.read(bundle)
    if (samples := min((len(each.samples) for each in nodes.values()), default=0)) < 2:
        return None
    measured = MeasuredCost(sample=1 / samples)
    measured.files = [each.samples[-1].files[0] for each in nodes.values()]
    for stack in sorted(waiting.busy_stacks(call_sites(bundle)), key=lambda s: -s.value):
        own = tuple(frame for frame in stack.frames if frame.own)
        if own and stack.state != "running":
            frame = blame(own)
            measured.values[frame.declaration] += stack.value
            measured.frames.setdefault(frame.declaration, own[own.index(frame) :: -1])
    return measured


def _counted(
    bundle: Bundle, family: str, label: str, stage: str | None = None
) -> MeasuredCost | None:
    """Return the growth of a counter, or of a histogram's count, per second and by a label."""
    metrics, measured = Metrics.from_bundle(bundle), MeasuredCost()
    for node in bundle.nodes:
        ends, seconds = metrics.ends(node, family), metrics.seconds(node)
        if isinstance(ends, str) or not seconds or (grown := metrics.grown(node, family)) is None:
            return None
        measured.sample = 1 / seconds
        for growth, point in grown:
            is_count = point.series.startswith((f"{family}{{", f"{family}_count"))
            if is_count and point.labels.get("stage") == stage:
                name = point.labels.get(label, "")
                measured.values[name] += growth / seconds
                measured.totals[name] += point.value
                if growth:
                    measured.series.setdefault(name, metrics.cite(ends[1], point))
    return measured


def expected_exponent(kind: WindowMeterKind, runs: Runs) -> int:
    """Return the normal growth exponent for a type of cost (0 is constant, 1 is linear).

    RPCs, commits and waits should stay constant. For CPU and memory, the exponent depends on which
    quantity the runs increase, such as users or channels.
    """
    if kind == "heap":
        return runs.dimension.heap
    return runs.dimension.steady if kind in ("cpu", "allocated_bytes") else 0


def findings(
    kind: WindowMeterKind, runs: Runs, statements: Statements | None
) -> list[Finding] | None:
    """Return findings for the code whose cost of the given kind grows faster than expected.

    Very small costs are ignored as noise. A cost is also ignored if a second, shorter run at the
    same size does not reproduce at least half of it. Returns None if any run lacks the required
    data.
    """
    blame: Blame = statements.responsible if statements else lambda frames: frames[0]
    read = [measure(kind, bundle, blame) for bundle in (*runs.bundles, runs.short) if bundle]
    measured = [each for each in read if each is not None]
    if len(measured) < len(read):
        return None
    return list(_growing(kind, runs, measured, statements))


def _growing(
    kind: WindowMeterKind, runs: Runs, measured: list[MeasuredCost], statements: Statements | None
) -> Iterator[Finding]:
    by_size, expected = measured[: len(runs.sizes)], expected_exponent(kind, runs)
    largest = by_size[-1]
    total = sum(value for value in largest.values.values() if value > 0)
    for name, value in largest.values.items():
        # A cost that was not seen is below one sample.
        values = [max(each.values.get(name, 0.0), each.sample) for each in by_size]
        least = max(LEAST_SHARE * total, MIN_SAMPLES * largest.sample)
        large = value >= (FOLLOWED_SAMPLES * largest.sample if name in runs.followed else least)
        # Exclude the cost of heartbeats, which only occur in the longer window.
        recurring = measured[-1].values.get(name, 0.0) >= value / 2
        if runs.dimension.of_users and name in largest.totals:
            # If connecting is slow, the short run also has heartbeats. Allow one call for each.
            recurring &= (value - values[0]) * HEARTBEAT_SECONDS > runs.sizes[-1]
        if not (large and recurring and runs.exceeds(values, expected + EXCESS_EXPONENT)):
            continue
        known = largest.frames.get(name)
        frames = known or _functions_for_label(name, by_size, statements)
        exponent, label = runs.exponent(values) or 0.0, "" if known else name
        yield finding(
            tuple(frames),
            value / total,
            PowerLaw(kind, exponent, expected, values, UNITS[kind], label),
            CostGrows(runs.dimension, runs.fitted(values)),
            {b.bundle_id: m.cite(b, name) for b, m in zip(runs.bundles, by_size, strict=True)},
        )


def _functions_for_label(
    label: str, by_size: list[MeasuredCost], statements: Statements | None
) -> list[Frame]:
    """Guess from coverage counts which functions make the RPCs or commits with a metric's label."""
    totals = [each.totals.get(label, 0.0) for each in by_size]
    words = re.findall("[a-z]+", label.lower())
    return statements.making(totals, words) if statements else []
