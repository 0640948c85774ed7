"""Finds goroutines and live memory that grow with each message, and do not level off.

Memory in third-party libraries is left out: the storage engine's tables and caches have a limit,
but take minutes to fill up.
"""

from __future__ import annotations

import math
from collections import defaultdict
from collections.abc import Iterator, Mapping, Sequence
from itertools import pairwise

from wktriage.bundle import profiles
from wktriage.bundle.bundle import Bundle
from wktriage.bundle.profiles import Source
from wktriage.diagnosis.code import location
from wktriage.diagnosis.code.location import Gain, Load, Location, Proof, named
from wktriage.diagnosis.signals.metrics import ACTIVE, HEAP, Metrics
from wktriage.diagnosis.text import show
from wktriage.profiles import consumers, pprof
from wktriage.profiles.consumers import Consumer
from wktriage.profiles.stacks import Frame, Frames, difference, owner

PARTS = 4
"""The window is cut into so many parts; the lowest value must rise from each to the next."""

GOES_ON = 0.4
"""Growth has levelled off if it ends at less than this share of its mean speed."""

SHORTEST = 15.0
"""Least seconds of growth for a leak: timeouts keep work alive for up to 10 s."""

GOROUTINES, BYTES = 100, 16e6
"""Least growth on a node. That is a worker pool, or 32 samples at the default rate of Go."""

SIGMAS, KEPT = 4, 1000
"""Less growth than that fails no run, but is a finding if it is so many standard deviations above
chance, and so many bytes a message. The caches of unchanged code keep up to 300 while they fill."""

CROWD = 1000
"""Least goroutines in one function of a single dump. A healthy node has about 600 in all."""


def find(bundle: Bundle, load: Load) -> Iterator[Location]:
    """Yield the leaks. Nodes that gained connections are left out: these need memory, too."""
    nodes = []
    for node in bundle.nodes:
        connections = Metrics.of(bundle).levels(node, ACTIVE)
        if not connections or connections[-1] <= 1.1 * connections[0]:
            nodes.append(node)
    seconds = bundle.window[1] - bundle.window[0] if bundle.window else 0.0
    yield from _crowds(bundle, load)
    if seconds >= SHORTEST:
        yield from _goroutines(bundle, nodes, load, seconds)
        yield from _heap(bundle, nodes, load, seconds)


def _least(growth: float, load: Load) -> float:
    """Return the least growth for a leak: more while messages are held up, as they pile up, too."""
    return 10 * growth if load.is_slow else growth


def _beyond_chance(before: float, after: float, load: Load) -> bool:
    """Return whether a count grew by more than it scatters (Poisson), with no messages held up."""
    return not load.is_slow and after - before > SIGMAS * math.sqrt(max(0.0, before + after))


def span(samples: Sequence[Source]) -> float:
    """Return the seconds from the first sample to the last."""
    return samples[-1].profile.time - samples[0].profile.time if samples else 0.0


def rises(values: Sequence[float]) -> bool:
    """Return whether evenly spaced values rise all the time, without levelling off."""
    if len(values) < PARTS:
        return False
    size = len(values) // PARTS
    starts = [round(part * (len(values) - size) / (PARTS - 1)) for part in range(PARTS)]
    floors = [min(values[start : start + size]) for start in starts]
    steps = [later - earlier for earlier, later in pairwise(floors)]
    return min(steps) > 0 and steps[-1] >= GOES_ON * sum(steps) / len(steps)


def _goroutines(bundle: Bundle, nodes: list[str], load: Load, seconds: float) -> Iterator[Location]:
    of = profiles.read(bundle)
    grown: dict[Frame, dict[str, float]] = defaultdict(dict)
    ways: dict[Frame, Frames] = {}
    for node in nodes:
        samples, counts = of[node].through_window, dict[Frame, list[float]]()
        if span(samples) < SHORTEST:
            continue
        for position, sample in enumerate(samples):
            for stack in sample.profile.stacks:
                if frame := owner(stack.frames):
                    counts.setdefault(frame, [0.0] * len(samples))[position] += stack.value
                    ways[frame] = stack.frames
        for frame, series in counts.items():
            large = series[-1] - series[0] >= _least(GOROUTINES, load)
            if (large or _beyond_chance(series[0], series[-1], load)) and rises(series):
                grown[frame][node] = series[-1] - series[0]
    for frame, by_node in grown.items():
        added = sum(by_node.values())
        alive = sum(of[node].through_window[-1].profile.total for node in by_node)
        files = [of[node].through_window[end].files[0] for node in by_node for end in (0, -1)]
        share, large = added / max(added, alive), max(by_node.values()) >= GOROUTINES
        per_message = added / seconds / load.rate if load.rate else None
        yield Location(
            "goroutine_leak",
            frame,
            share,
            f"Goroutines pile up in {named(frame)}: {show(added)} more at the end of the window, "
            "and their number still grows.",
            location.cite(bundle, files, frame),
            Proof.FIRM if large else Proof.NONE,
            per_message,
            location.affected(bundle, by_node),
            ways[frame],
            gain=Gain("goroutines", share, per_message),
        )


def _crowds(bundle: Bundle, load: Load) -> Iterator[Location]:
    """Yield the line with most goroutines of a node that has only one dump, if they are many.

    They may be idle workers or serve one connection each, so that is no proof. Of several pasted
    dumps, the last is compared with the first.
    """
    for node, of in profiles.read(bundle).items():
        if not of.samples or (of.samples[1:] and not bundle.pasted):
            continue
        dump, files = of.samples[-1]
        before, now = (consumers.by_function({node: of.samples[n].profile.stacks}) for n in (0, -1))
        grown = {name: c.value - before.get(name, Consumer()).value for name, c in now.items()}
        name = max(now, key=lambda name: (grown[name] >= GOROUTINES, now[name].value), default="")
        crowd, more = now.get(name, Consumer()), grown.get(name, 0)
        trend = "Another dump would show whether they pile up."
        if of.samples[1:]:
            trend = f"The first dump had {show(crowd.value - more)}."
        if more >= GOROUTINES or crowd.value >= max(_least(CROWD, load), dump.total / 2):
            yield Location(
                "goroutine_leak",
                crowd.frame,
                crowd.value / dump.total,
                f"{show(crowd.value)} of {show(dump.total)} goroutines are in "
                f"{named(crowd.frame)}. {trend}",
                location.cite(bundle, files, crowd.frame),
                nodes=location.affected(bundle, crowd.nodes),
                frames=crowd.heaviest.frames,
                gain=Gain("goroutines", crowd.value / dump.total),
            )


def _heap(bundle: Bundle, nodes: list[str], load: Load, seconds: float) -> Iterator[Location]:
    of = profiles.read(bundle)
    speeds: dict[str, dict[str, float]] = defaultdict(dict)
    holders: dict[str, Consumer] = {}
    for node in nodes:
        heaps = of[node].heaps
        if len(heaps) == 3:
            growing = _by_profiles(heaps)
        else:
            growing = _by_metrics(heaps, Metrics.of(bundle).levels(node, HEAP), seconds)
        for consumer, speed in growing:
            if speed * seconds < _least(BYTES, load):
                continue
            speeds[consumer.frame.declaration][node] = speed
            holders[consumer.frame.declaration] = consumer
    large = set(speeds)
    for name, consumer in _on_all_nodes({node: of[node].heaps for node in nodes}, load).items():
        if name not in large:
            speeds[name] = {
                node: size / seconds for node, size in consumer.nodes.items() if size > 0
            }
            holders[name] = consumer
    for name, by_node in speeds.items():
        frame, speed = holders[name].frame, sum(by_node.values())
        live = sum(of[node].heaps[-1].profile.total for node in by_node)
        per_message = speed / load.rate if load.rate else None
        each = f", {show(per_message, 'bytes')} per message" if per_message else ""
        files = [heap.files[0] for node in by_node for heap in of[node].heaps]
        share = speed * seconds / max(speed * seconds, live)
        yield Location(
            "heap_leak",
            frame,
            share,
            f"Memory {'leaks' if name in large else 'may leak'} in {named(frame)}: the live heap "
            f"grows by {show(60 * speed, 'bytes')} a minute{each}, and does not level off.",
            location.cite(bundle, files, frame),
            Proof.FIRM if name in large else Proof.NONE,
            per_message,
            location.affected(bundle, by_node),
            holders[name].heaviest.frames,
            gain=Gain("memory", share, per_message),
        )


def _on_all_nodes(heaps: Mapping[str, Sequence[Source]], load: Load) -> dict[str, Consumer]:
    """Return what each function gained in the window, if that shows when nodes are added up."""
    whole = {node: [heap.profile for heap in of] for node, of in heaps.items() if len(of) == 3}
    during = {node: difference(first, second) for node, (first, second, _) in whole.items()}
    after = {node: difference(second, third) for node, (_, second, third) in whole.items()}
    seconds, more = (min((p.duration for p in d.values()), default=0) for d in (during, after))
    if seconds < SHORTEST or more <= 0:
        return {}
    start, grown, later = (
        consumers.by_function({node: profile.stacks for node, profile in part.items()})
        for part in ({node: of[0] for node, of in whole.items()}, during, after)
    )
    found, sample = {}, max(of[0].period for of in whole.values()) or pprof.DEFAULT_PERIOD
    for name, consumer in grown.items():
        before = start.get(name, Consumer()).value / sample
        goes_on = later.get(name, Consumer()).value / more >= GOES_ON * consumer.value / seconds
        grew = _beyond_chance(before, before + consumer.value / sample, load)
        kept = consumer.value >= KEPT * seconds * (load.rate or 0.0)
        if grew and kept and goes_on and not consumer.in_library:
            found[name] = consumer
    return found


def _by_profiles(heaps: Sequence[Source]) -> Iterator[tuple[Consumer, float]]:
    """Yield what grew in the window and went on growing after it, with its bytes per second."""
    during, after = (difference(a.profile, b.profile) for a, b in pairwise(heaps))
    if during.duration < SHORTEST or after.duration <= 0:
        return
    later = consumers.by_function({"": after.stacks})
    for name, consumer in consumers.by_function({"": during.stacks}).items():
        speed = consumer.value / during.duration
        goes_on = later.get(name, Consumer()).value / after.duration >= GOES_ON * speed
        if goes_on and not consumer.in_library:
            yield consumer, speed


def _by_metrics(
    heaps: Sequence[Source], in_use: Sequence[float], seconds: float
) -> Iterator[tuple[Consumer, float]]:
    """Yield the function that holds most of a heap which at least doubled in the window.

    Less than that may be garbage: Go lets the heap double between two collections.
    """
    if heaps and rises(in_use) and in_use[-1] >= 2 * in_use[0]:
        last = heaps[-1].profile
        for consumer in list(consumers.by_function({"": last.stacks}).values())[:1]:
            if consumer.value >= last.total / 2 and not consumer.in_library:
                yield consumer, consumer.value * (1 - in_use[0] / in_use[-1]) / seconds
