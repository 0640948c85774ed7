"""Finds the loops that run too often at a larger size, from Go's coverage counters.

Counts cover a whole process. Connecting users and scanning them every second both grow in
proportion, so a short run tells them apart: only the scan goes on.
"""

from __future__ import annotations

import math
from bisect import bisect_right
from collections import Counter, defaultdict
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field
from functools import cached_property

from wktriage.bundle import profiles
from wktriage.bundle.bundle import Bundle
from wktriage.bundle.counts import Counts
from wktriage.core.model import Citation
from wktriage.diagnosis.findings.finding import Fact, Finding, PowerLaw
from wktriage.diagnosis.scaling.document import GrowthEntry
from wktriage.diagnosis.scaling.fit import (
    EXCESS,
    Runs,
    finding,
    loaded_seconds,
    offered,
    running_since,
)
from wktriage.diagnosis.signals.metrics import SENDACKS, Metrics
from wktriage.profiles import pprof
from wktriage.profiles.stacks import Frame, Frames
from wktriage.request.dimensions import Dimension

NOISE_COUNT, LEAST_COUNT = 20, 300
"""Counts up to the first are mostly noise; below the second, at the largest size, they cost
nothing."""

SUPERLINEAR = 0.3
"""Counts are exact, so they need less excess than samples: only more than the 0.2 that the
logarithm in the cost of sorting or of a tree adds at these sizes."""

LEAST_STATEMENT_SHARE = 1e-4
"""A finding has this share of all statements, at least. A square then needs a hundred times the
size to cost as much as the rest."""

LATER = 1.4
"""A function ran up to so many times as often as a counter says, which is read before the end."""

SAME_CALLS = 0.03
"""Counts that differ by less are taken for the same calls. Other callers add a few."""


class StatementsGrow(Fact, frozen=True):
    """A block runs too often; ``points`` are the fitted sizes and counts."""

    dimension: Dimension
    points: list[tuple[int, float]]
    of_messages: bool


@dataclass(eq=False)
class Function:
    """A function with the counts of its blocks on all nodes: for each size, then the short run.

    ``statements`` is how many it executed at the largest size.
    """

    frame: Frame
    counts: dict[tuple[int, int], list[int]] = field(default_factory=dict)
    statements: int = 0

    @property
    def calls(self) -> list[int]:
        """The counts of its first block."""
        return next(iter(self.counts.values()))


@dataclass(frozen=True, eq=False)
class GrowingBlock:
    """The block of a function that grows most. If it is ``steady``, it goes on all the time.

    ``loops`` means that each call does more at a larger size.
    """

    function: Function
    block: tuple[int, int]
    values: list[float]
    exponent: float
    steady: bool
    loops: bool
    suspect: bool

    @property
    def power(self) -> int:
        """The nearest whole exponent."""
        return round(self.exponent)


class Statements:
    """The counts of all runs. ``nodes`` has those of each node, for each size and the short run."""

    def __init__(self, runs: Runs, nodes: Sequence[Sequence[Counts]]) -> None:
        self._runs, self._nodes = runs, nodes
        self._largest = len(runs.sizes) - 1
        self._seconds = [loaded_seconds(run[0].bundle, runs.dimension) for run in nodes]
        self._functions: dict[Frame, Function] = {}
        for position, run in enumerate(nodes):
            for node in run:
                self._add(position, node)
        self._total = sum(function.statements for function in self._functions.values()) or 1
        growing = filter(None, map(self._growth, self._functions.values()))
        ordered = sorted(growing, key=lambda g: (-g.function.statements, g.function.frame))
        self._growing = {growth.function: growth for growth in ordered}

    def _add(self, position: int, node: Counts) -> None:
        for frame, (_, row) in node.rows.items():
            function = self._functions.get(frame) or self._functions.setdefault(
                frame, Function(frame)
            )
            for first, last, statements, runs in row.blocks:
                function.counts.setdefault((first, last), [0] * len(self._nodes))[position] += runs
                function.statements += statements * runs if position == self._largest else 0

    # -- what grows

    def _growth(self, function: Function) -> GrowingBlock | None:
        """Return the block that grows most, one that grows too fast before any other."""
        busy = (
            block
            for block, counts in function.counts.items()
            if counts[self._largest] >= LEAST_COUNT
        )
        return max(
            filter(None, (self._of_block(function, block) for block in busy)),
            key=lambda growth: (growth.suspect, growth.power, growth.values[-1], -growth.block[0]),
            default=None,
        )

    def _of_block(self, function: Function, block: tuple[int, int]) -> GrowingBlock | None:
        runs, counts = self._runs, function.counts[block]
        steady = self._goes_on(counts)
        too_fast = runs.exceeds(self._fitted(counts, steady=steady), 1 + SUPERLINEAR, NOISE_COUNT)
        too_fast = too_fast and not self._is_branch(function, block)
        # A square doubles the noise of a count, so its calls tell better whether it goes on.
        steady &= not too_fast or self._goes_on(function.calls)
        values = self._fitted(counts, steady=steady)
        if not runs.exceeds(values, EXCESS, NOISE_COUNT):
            return None
        if (exponent := runs.exponent(values, NOISE_COUNT) or 0.0) < EXCESS:
            return None
        of_calls = runs.exponent(self._fitted(function.calls, steady=steady)) or 0.0
        # A branch that is taken more often, such as a cache miss, is no loop.
        repeats = counts[self._largest] > 2 * function.calls[self._largest]
        loops = repeats and exponent - of_calls >= EXCESS
        in_proportion = exponent >= 1 - EXCESS / 2
        suspect = too_fast or (steady and in_proportion and self._for_all(function, counts))
        return GrowingBlock(function, block, values, exponent, steady, loops, suspect)

    def _is_branch(self, function: Function, block: tuple[int, int]) -> bool:
        """Return whether a block ran no more often than the one before it, which has its condition.

        It may be taken more and more often, as for collisions in a table, but never more than that.
        """
        before = max((other for other in function.counts if other < block), default=None)
        counts, largest = function.counts, self._largest
        return before is not None and counts[block][largest] <= counts[before][largest]

    def _goes_on(self, counts: Sequence[int]) -> bool:
        """Return whether a count is nearer to growing with the time than to staying the same."""
        if self._runs.short is None:
            return False
        return counts[self._largest] >= self._once * math.sqrt(self._longer) * counts[-1]

    @property
    def _longer(self) -> float:
        return max(1.0, self._seconds[self._largest] / self._seconds[-1])

    @property
    def may_miss_idle_work(self) -> bool:
        """Whether the warm-up left out so many channels that idle work looks like creating them."""
        return self._once > math.sqrt(self._longer)

    @cached_property
    def _once(self) -> float:
        """The ratio of one-time work, such as creating channels, in the long run to the short one.

        That is 1, unless a busy host kept the warm-up from creating all of many channels. The
        longer run creates the rest later.
        """
        if not self._runs.dimension.idle_calls:
            return 1.0
        return max(1.0, self._runs.sizes[-1] / max(1.0, _warmed_up(self._nodes[-1][0].bundle)))

    def _fitted(self, counts: Sequence[int], *, steady: bool) -> list[float]:
        """Return the counts by size, those that go on scaled to the length of the largest run."""
        length = self._seconds[self._largest]
        pairs = zip(counts[: self._largest + 1], self._seconds, strict=False)
        return [count * (length / seconds if steady else 1) for count, seconds in pairs]

    def _for_all(self, function: Function, counts: Sequence[int]) -> bool:
        """Return whether a block is run for all items again and again, and not for their events."""
        size, largest = self._runs.sizes[-1], self._largest
        if counts[largest] - counts[-1] > self._runs.dimension.events * size:
            return True
        each_call = counts[largest] / max(1, function.calls[largest])
        return self._goes_on(function.calls) and each_call > size / len(self._nodes[largest]) / 2

    # -- who calls whom: counts don't say, but profiles do for some

    @cached_property
    def _by_file(self) -> dict[str, list[Frame]]:
        by_file = defaultdict(list)
        for frame in sorted(self._functions, key=lambda frame: frame.line):
            by_file[frame.file].append(frame)
        return by_file

    def _at(self, frame: Frame) -> Function | None:
        """Return the function with a profile's line. Their names differ for generic types."""
        starts = self._by_file.get(frame.file, [])
        position = bisect_right(starts, frame.line, key=lambda start: start.line)
        return self._functions[starts[position - 1]] if position else None

    @cached_property
    def _callers(self) -> dict[Function, Counter[Function]]:
        """For each function, the growing ones above it in the profiles of the largest run.

        The nearest counts most. Functions that are in no profile are missing.
        """
        stacks = set()
        for node in profiles.read(self._runs.bundles[-1]).values():
            for source in filter(None, (node.cpu, node.allocated(pprof.ALLOCATED), *node.samples)):
                stacks |= {stack.frames for stack in source.profile.stacks}
        functions = {frame: self._at(frame) for frame in set().union(*stacks) if frame.own}
        callers: dict[Function, Counter[Function]] = defaultdict(Counter)
        for frames in sorted(stacks):
            chain = list(dict.fromkeys(filter(None, map(functions.get, frames))))
            for depth, function in enumerate(chain):
                above = [each for each in chain[depth + 1 :] if each in self._growing]
                callers[function].update({each: len(above) - n for n, each in enumerate(above)})
        return callers

    @cached_property
    def _resident(self) -> set[Function | None]:
        """The functions that goroutines were in before the load: loops that wait for work."""
        nodes = profiles.read(self._runs.bundles[-1]).values()
        stacks = (stack for node in nodes if node.idle for stack in node.idle.profile.stacks)
        return {self._at(frame) for stack in stacks for frame in stack.frames if frame.own}

    def _goes_through_items(self, growth: GrowingBlock) -> bool:
        called = growth.function.calls[self._largest] > NOISE_COUNT
        return growth.loops and called and growth.function not in self._resident

    def _is_origin(self, growth: GrowingBlock) -> bool:
        """Return whether a function makes its own work grow.

        One that is hardly called, and is no worker, has only made closures that others call.
        """
        called = growth.function.calls[self._largest] > len(self._nodes[self._largest])
        return growth.loops and (called or growth.function in self._resident)

    def responsible(self, frames: Frames) -> Frame:
        """Return the frame of a stack that makes its work grow.

        That is the innermost loop over more items, or else the outermost that is called more often.
        """
        growing = [(f, self._growing[at]) for f in frames if (at := self._at(f)) in self._growing]
        loops = [frame for frame, growth in growing if self._goes_through_items(growth)]
        called = [frame for frame, growth in reversed(growing) if not growth.loops]
        return [*loops, *called, frames[0]][0]

    def _caller(
        self, helper: GrowingBlock, suspects: Sequence[GrowingBlock]
    ) -> GrowingBlock | None:
        """Return the suspect that a function follows, as far as that is known.

        That is one above it in a profile, or else one with a block that ran as often as it was
        called, or else a larger one or a loop in its package.
        """
        if self._is_origin(helper):
            return None
        for function, _ in self._callers.get(helper.function, Counter()).most_common():
            above = self._growing[function]
            idle = above.steady and self._runs.dimension.idle_calls
            if (above.suspect or idle) and above.power <= helper.power:
                return above
        calls, frame = helper.function.calls[self._largest :], helper.function.frame
        ranked, larger = [], True
        for other in suspects:
            larger &= other is not helper
            if other is not helper and (larger or other.loops):
                blocks = (counts[self._largest :] for counts in other.function.counts.values())
                as_often = any(_alike(counts, calls, SAME_CALLS) for counts in blocks)
                near = other.function.frame.package == frame.package and other.power == helper.power
                if as_often or near:
                    ranked.append(
                        ((as_often, near, other.function.frame.file == frame.file), other)
                    )
        if ranked:
            return max(ranked, key=lambda entry: entry[0])[1]
        if helper.function in self._callers or not helper.steady:
            return None
        # No profile has it, so it is a leaf: it follows the largest idle work of its shape.
        seen = (other for other in suspects if other.steady and other.function in self._callers)
        return next((o for o in seen if abs(o.exponent - helper.exponent) < EXCESS / 2), None)

    # -- results

    def findings(self) -> Iterator[Finding]:
        """Yield what grows faster than it should, with the helpers that only follow it."""
        suspects = [growth for growth in self._growing.values() if growth.suspect]
        groups: dict[GrowingBlock, list[Function]] = defaultdict(list)
        order = list(self._growing.values())
        for growth in suspects:
            chain = [growth]
            while (caller := self._caller(chain[-1], suspects)) and caller not in chain:
                chain.append(caller)
            # Of functions that follow each other, the largest stands for all.
            first = min(chain[chain.index(caller) :], key=order.index) if caller else chain[-1]
            groups[first] += [] if first is growth else [growth.function]
        for growth, helpers in groups.items():
            cost = self._cost(growth, helpers, self._runs.dimension.steady if growth.steady else 1)
            followed = any(frame.function in self._runs.followed for frame in cost.frames)
            large = cost.share >= LEAST_STATEMENT_SHARE or followed
            if large and (growth.loops or self._is_called_too_often(growth)):
                yield cost

    def _is_called_too_often(self, growth: GrowingBlock) -> bool:
        """Return whether a function that has no loop is a finding.

        The loop that calls it may be in a library, or each item may have a timer.
        """
        runs, calls = self._runs, growth.function.calls
        if runs.exceeds(self._fitted(calls, steady=growth.steady), 1 + EXCESS, NOISE_COUNT):
            return True
        # Messages find colder caches among more channels, but that doesn't grow in proportion.
        in_proportion = (runs.exponent(self._fitted(calls, steady=True)) or 0) >= 1 - EXCESS / 2
        return runs.dimension.idle_calls and self._goes_on(calls) and in_proportion

    def as_expected(self, most: int) -> list[Finding]:
        """Return the largest functions that grow in proportion, as they may."""
        linear = (g for g in self._growing.values() if not g.suspect and abs(g.exponent - 1) < 0.1)
        return [self._cost(growth, [], 1) for growth in list(linear)[:most]]

    def making(self, totals: Sequence[float], words: Sequence[str]) -> list[Frame]:
        """Return the functions that make the calls or commits of a counter.

        They ran as often as it says, and have all these words in their names. The loop that
        calls one of them comes first.
        """
        named = [
            function
            for frame, function in sorted(self._functions.items())
            if words and all(word in frame.name.lower() for word in words)
            if all(
                total - NOISE_COUNT <= calls <= LATER * total + NOISE_COUNT
                for calls, total in zip(function.calls, totals, strict=False)
            )
        ]
        frames = [function.frame for function in named]
        for function in named:
            above = (
                self._growing[each]
                for each, _ in self._callers.get(function, Counter()).most_common()
            )
            if loop := next(filter(self._goes_through_items, above), None):
                return [loop.function.frame._replace(line=loop.block[0]), *frames]
        return frames

    def _cost(self, growth: GrowingBlock, helpers: Sequence[Function], expected: int) -> Finding:
        function, runs = growth.function, self._runs
        frame = function.frame._replace(line=growth.block[0])
        share = sum(each.statements for each in (function, *helpers)) / self._total
        cited: dict[str, list[Citation]] = defaultdict(list)
        for node in (node for run in self._nodes[: self._largest + 1] for node in run):
            cited[node.bundle.bundle_id] += filter(None, [node.cite(function.frame, frame.line)])
        seconds = self._seconds[self._largest] if growth.steady else None
        law = PowerLaw(
            "statements",
            growth.exponent,
            expected,
            [round(value) for value in growth.values],
            f"runs in {seconds:.0f} s" if seconds else "runs",
            seconds=seconds,
            blocks=[(b, n[: self._largest + 1]) for b, n in sorted(function.counts.items())],
        )
        fact = StatementsGrow(
            runs.dimension, runs.fitted(growth.values, NOISE_COUNT), runs.short is None
        )
        return finding((frame, *(helper.frame for helper in helpers)), share, law, fact, cited)


def _warmed_up(bundle: Bundle) -> float:
    """Return how many messages the warm-up sent, which is one for each channel that it reached."""
    scrapes = filter(None, map(Metrics.from_bundle(bundle).before, bundle.nodes))
    sent = sum(point.value for scrape in scrapes for point in scrape.points(SENDACKS))
    start, _ = bundle.window or (0.0, 0.0)
    return sent - offered(bundle) * (start - running_since(bundle))


def _alike(counts: Sequence[float], others: Sequence[float], tolerance: float) -> bool:
    return all(
        abs(a - b) <= tolerance * b + NOISE_COUNT for a, b in zip(counts, others, strict=False)
    )


def runs_of(cost: GrowthEntry, nodes: Sequence[Counts], *, same_build: bool) -> float:
    """Return the count of a cost's line in another run; in another build, that of the busiest."""
    by_line: Counter[int] = Counter()
    for node in nodes:
        for _, row in node.rows.values():
            if (row.function, row.file) == (cost.function, cost.file):
                by_line.update({block.first: block.runs for block in row.blocks})
    return by_line[cost.line] if same_build else max(by_line.values(), default=0)
