"""Finds goroutine leaks and memory leaks by looking for growth that does not level off.

Memory allocated by third-party libraries is ignored. The storage engine's caches take minutes to
fill, so they would look like leaks in a short run.
"""

from __future__ import annotations

import math
from collections import defaultdict
from collections.abc import Iterator, Mapping, Sequence
from itertools import takewhile

from wktriage.bundle import profiles
from wktriage.bundle.profiles import Source
from wktriage.diagnosis.findings.evidence import Evidence, cite_function
from wktriage.diagnosis.findings.finding import Fact, Finding, Gain, Proof
from wktriage.diagnosis.signals.metrics import ACTIVE, HEAP, Metrics
from wktriage.diagnosis.signals.trend import Trend
from wktriage.profiles import consumers, pprof
from wktriage.profiles.consumers import Consumer
from wktriage.profiles.stacks import Frame, Frames, difference, owner

MIN_FINAL_SPEED_SHARE = 0.4
"""Growth has levelled off if it ends at less than this share of its mean speed."""

LEAK_TREND = Trend(parts=4, last_step=MIN_FINAL_SPEED_SHARE)
"""The trend test for leaks. It uses only four parts, because a window has about a dozen samples."""

SHORTEST_LEAK_S = 15.0
"""The minimum duration of growth for a leak, in seconds. Timeouts keep work alive for up to 10
s."""

MIN_LEAKED_GOROUTINES, MIN_LEAKED_BYTES = 100, 16e6
"""The minimum growth on a node. 100 goroutines are about one worker pool, and 16 MB are about 32
heap samples at Go's default sampling rate."""

MIN_SIGMAS, MIN_BYTES_PER_MESSAGE = 4, 1000
"""Thresholds for smaller leaks, which are reported but do not fail a run. The growth must exceed
the noise by this many standard deviations, and a heap leak must retain this many bytes per message.
In unchanged code, caches retain up to 300 bytes per message while they fill."""

CROWD_GOROUTINES = 1000
"""The minimum number of goroutines in one function that is reported from a single dump. A healthy
node has about 600 goroutines in total."""


class GoroutinesGrow(Fact, frozen=True):
    """A steady increase in the number of goroutines at one line of code.

    ``added`` is the size of the increase during the measurement.
    """

    added: float


class ManyGoroutines(Fact, frozen=True):
    """An unusually large group of goroutines in the same function.

    Attributes:
        count: The number of goroutines in the group.
        total: The number of goroutines in the whole dump.
        at_first: The size of the group in the first dump, or None if there is only one dump.
        inside: The library function that the goroutines have called, if any.
    """

    count: float
    total: float
    at_first: float | None
    inside: Frame | None


class HeapGrows(Fact, frozen=True):
    """A steady increase in the live memory that one function has allocated.

    ``large`` is true if the leak is big enough to fail the run.
    """

    bytes_per_second: float
    large: bool


def find(evidence: Evidence) -> Iterator[Finding]:
    """Yield findings for goroutine leaks, memory leaks and very large groups of goroutines.

    Leaks are only detected if the measurement lasted at least ``SHORTEST_LEAK_S`` seconds. A node
    is not checked for leaks if its connection count grew by more than 10 %, because new connections
    also use memory.
    """
    bundle = evidence.bundle
    nodes = [n for n in bundle.nodes if not gained_connections(Metrics.from_bundle(bundle), n)]
    seconds = bundle.window[1] - bundle.window[0] if bundle.window else 0.0
    yield from _large_goroutine_groups(evidence)
    if seconds >= SHORTEST_LEAK_S:
        yield from _goroutines(evidence, nodes, seconds)
        yield from _heap(evidence, nodes, seconds)


def gained_connections(scrapes: Metrics, node: str) -> bool:
    """Return whether a node's connection count grew too much to check the node for leaks."""
    connections = scrapes.levels(node, ACTIVE)
    return bool(connections) and connections[-1] > 1.1 * connections[0]


def _threshold(growth: float, evidence: Evidence) -> float:
    """Return the threshold for a leak: ``growth``, or ten times that while sends are slow.

    Messages that are held up keep memory and goroutines alive without any leak.
    """
    return 10 * growth if evidence.is_slow else growth


def _exceeds_noise(before: float, after: float, evidence: Evidence) -> bool:
    """Return whether a count grew by more than four standard deviations of Poisson noise.

    The result is false while messages are slow, because waiting messages also raise the count.
    """
    deviation = math.sqrt(max(0.0, before + after))
    return not evidence.is_slow and after - before > MIN_SIGMAS * deviation


def span(samples: Sequence[Source]) -> float:
    """Return the seconds from the first sample to the last."""
    return samples[-1].profile.time - samples[0].profile.time if samples else 0.0


def _goroutines(evidence: Evidence, nodes: list[str], seconds: float) -> Iterator[Finding]:
    taken = profiles.read(evidence.bundle)
    grown: dict[Frame, dict[str, float]] = defaultdict(dict)
    call_paths: dict[Frame, Frames] = {}
    for node in nodes:
        samples, counts = taken[node].through_window, dict[Frame, list[float]]()
        if span(samples) < SHORTEST_LEAK_S:
            continue
        for position, sample in enumerate(samples):
            for stack in sample.profile.stacks:
                if frame := owner(stack.frames):
                    counts.setdefault(frame, [0.0] * len(samples))[position] += stack.value
                    call_paths[frame] = stack.frames
        for frame, series in counts.items():
            large = series[-1] - series[0] >= _threshold(MIN_LEAKED_GOROUTINES, evidence)
            grew = large or _exceeds_noise(series[0], series[-1], evidence)
            if grew and LEAK_TREND.growth([*enumerate(series)]):
                grown[frame][node] = series[-1] - series[0]
    for frame, by_node in grown.items():
        added = sum(by_node.values())
        alive = sum(taken[node].through_window[-1].profile.total for node in by_node)
        files = [taken[node].through_window[end].files[0] for node in by_node for end in (0, -1)]
        share, large = added / max(added, alive), max(by_node.values()) >= MIN_LEAKED_GOROUTINES
        per_message = added / seconds / evidence.rate if evidence.rate else None
        yield Finding(
            "goroutine_leak",
            frame,
            share,
            (GoroutinesGrow(added),),
            cite_function(evidence.bundle, files, frame),
            Proof.FIRM if large else Proof.NONE,
            per_message,
            evidence.affected(by_node),
            call_paths[frame],
            gain=Gain("goroutines", share, per_message),
        )


def _large_goroutine_groups(evidence: Evidence) -> Iterator[Finding]:
    """Yield the function with the most goroutines in a node's dump, if it has very many.

    This does not prove a leak, because the goroutines may be idle workers or may each serve one
    connection. With several standalone dumps, the last is compared with the first.
    """
    for node, taken in profiles.read(evidence.bundle).items():
        if not taken.samples or (taken.samples[1:] and evidence.bundle.window):
            continue
        dump, files = taken.samples[-1]
        before, now = (
            consumers.by_function({node: taken.samples[n].profile.stacks}) for n in (0, -1)
        )
        grown = {name: c.value - before.get(name, Consumer()).value for name, c in now.items()}
        growing = [name for name in now if grown[name] >= MIN_LEAKED_GOROUTINES]
        name = next(iter(growing or now), "")  # The functions are sorted, the largest first.
        group, more = now.get(name, Consumer()), grown.get(name, 0)
        at_first = group.value - more if taken.samples[1:] else None
        if growing or group.value >= max(_threshold(CROWD_GOROUTINES, evidence), dump.total / 2):
            called = takewhile(lambda frame: not frame.own, group.heaviest.frames)
            inside = next((frame for frame in called if frame.third_party), None)
            yield Finding(
                "goroutine_leak",
                group.frame,
                group.value / dump.total,
                (ManyGoroutines(group.value, dump.total, at_first, inside),),
                cite_function(evidence.bundle, files, group.frame),
                nodes=evidence.affected(group.nodes),
                frames=group.heaviest.frames,
                gain=Gain("goroutines", group.value / dump.total),
            )


def _heap(evidence: Evidence, nodes: list[str], seconds: float) -> Iterator[Finding]:
    taken = profiles.read(evidence.bundle)
    speeds: dict[str, dict[str, float]] = defaultdict(dict)
    holders: dict[str, Consumer] = {}
    for node in nodes:
        heaps = taken[node].heaps
        if len(heaps) == 3:
            growing = _by_profiles({node: heaps})
        else:
            in_use = Metrics.from_bundle(evidence.bundle).levels(node, HEAP)
            growing = _by_metrics(heaps, in_use, seconds)
        for consumer, speed in growing:
            if speed * seconds < _threshold(MIN_LEAKED_BYTES, evidence):
                continue
            speeds[consumer.frame.declaration][node] = speed
            holders[consumer.frame.declaration] = consumer
    large = set(speeds)
    for consumer in _on_all_nodes({node: taken[node].heaps for node in nodes}, evidence):
        if (name := consumer.frame.declaration) not in large:
            speeds[name] = {n: size / seconds for n, size in consumer.nodes.items() if size > 0}
            holders[name] = consumer
    for name, by_node in speeds.items():
        frame, speed = holders[name].frame, sum(by_node.values())
        live = sum(taken[node].heaps[-1].profile.total for node in by_node)
        per_message = speed / evidence.rate if evidence.rate else None
        files = [heap.files[0] for node in by_node for heap in taken[node].heaps]
        share = speed * seconds / max(speed * seconds, live)
        yield Finding(
            "heap_leak",
            frame,
            share,
            (HeapGrows(speed, name in large),),
            cite_function(evidence.bundle, files, frame),
            Proof.FIRM if name in large else Proof.NONE,
            per_message,
            evidence.affected(by_node),
            holders[name].heaviest.frames,
            gain=Gain("memory", share, per_message),
        )


def _on_all_nodes(heaps: Mapping[str, Sequence[Source]], evidence: Evidence) -> Iterator[Consumer]:
    """Yield the functions whose live heap, summed over all nodes, grew by more than noise.

    The sum reveals leaks that are too small to show on a single node. A function must retain at
    least ``MIN_BYTES_PER_MESSAGE``, and its memory must keep growing after the window. Nothing is
    reported while messages are slow, because waiting messages also hold memory.
    """
    whole = {node: taken for node, taken in heaps.items() if len(taken) == 3}
    start = consumers.by_function({node: taken[0].profile.stacks for node, taken in whole.items()})
    periods = (taken[0].profile.period for taken in whole.values())
    sample = max(periods, default=0) or pprof.DEFAULT_PERIOD
    for consumer, speed in _by_profiles(whole):
        before = start.get(consumer.frame.declaration, Consumer()).value / sample
        grew = _exceeds_noise(before, before + consumer.value / sample, evidence)
        if grew and speed >= MIN_BYTES_PER_MESSAGE * (evidence.rate or 0.0):
            yield consumer


def _by_profiles(heaps: Mapping[str, Sequence[Source]]) -> Iterator[tuple[Consumer, float]]:
    """Yield each function whose heap grew during and after the window, with its bytes/s.

    Each node has three profiles: from the window's start, from its end, and a later one. Memory in
    third-party libraries is left out.
    """
    during, after = (
        {node: difference(taken[n].profile, taken[n + 1].profile) for node, taken in heaps.items()}
        for n in (0, 1)
    )
    seconds, more = (min((p.duration for p in d.values()), default=0) for d in (during, after))
    if seconds < SHORTEST_LEAK_S or more <= 0:
        return
    later = consumers.by_function({node: profile.stacks for node, profile in after.items()})
    for name, consumer in consumers.by_function({n: p.stacks for n, p in during.items()}).items():
        speed = consumer.value / seconds
        final_speed = later.get(name, Consumer()).value / more
        if final_speed >= MIN_FINAL_SPEED_SHARE * speed and not consumer.in_library:
            yield consumer, speed


def _by_metrics(
    heaps: Sequence[Source], in_use: Sequence[float], seconds: float
) -> Iterator[tuple[Consumer, float]]:
    """Yield the function that holds most of a growing heap, and its growth in bytes per second.

    The heap must at least double in the window. Smaller growth may be garbage, because Go lets the
    heap double between two collections.
    """
    if heaps and LEAK_TREND.growth([*enumerate(in_use)]) and in_use[-1] >= 2 * in_use[0]:
        last = heaps[-1].profile
        for consumer in list(consumers.by_function({"": last.stacks}).values())[:1]:
            if consumer.value >= last.total / 2 and not consumer.in_library:
                yield consumer, consumer.value * (1 - in_use[0] / in_use[-1]) / seconds
