"""Uses Go's coverage counters to find loops that scale badly.

A build with ``-cover`` counts how often each basic block runs. This module fits a power law to each
block's counts, as in *trend-prof* (Goldsmith, Aiken & Wilkerson 2007). The *size* of a run is its
number of *items*, such as users or channels.

The counts include both one-time work and *steady* work, which repeats while the cluster runs. An
extra, shorter run separates the two types, because only steady work depends on the duration:

    users, seconds of load   250, 30   1000, 30    4000, 30    4000, 15   exponent
    accept a connection          250       1000        4000        4000   1, one-time
    scan all users each second  7500     30 000     120 000      60 000   1, steady: suspect
    search a list at login    31 000    500 000   8 000 000   8 000 000   2, one-time: suspect

The analysis has three steps:

1. Mark a block as *suspect* if its count grows faster than linearly, or if it repeatedly scans all
   items.
2. Group each suspect loop with the functions that it calls (its *helpers*). Coverage counters do
   not record callers, so calls are inferred from profiles or from matching counts.
3. Report each group that accounts for a large enough fraction of all executed statements.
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
    EXCESS_EXPONENT,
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
"""Counts up to NOISE_COUNT are treated as noise. A block is ignored if it runs fewer than
LEAST_COUNT times at the largest size."""

SUPERLINEAR_MARGIN = 0.3
"""A count is superlinear if its exponent exceeds 1 by this margin. Counts are exact, so the margin
only has to exceed the 0.2 that an n log n algorithm adds at these sizes."""

LEAST_STATEMENT_SHARE = 1e-4
"""The minimum share of all executed statements for a finding. Quadratic work with this share costs
as much as all other work at 100 times the size."""

MAX_CALLS_PER_METRIC = 1.4
"""A coverage count may exceed a metric of the same calls by this factor, because the metric is
scraped earlier."""

SAME_CALLS_TOLERANCE = 0.03
"""Two counts within this relative tolerance are assumed to count the same calls."""


class StatementsGrow(Fact, frozen=True):
    """The measurements of a code block whose execution count grows too quickly.

    Attributes:
        dimension: The quantity that was increased, such as the number of users.
        points: The (size, execution count) pairs.
        of_messages: Whether messages cause the work, as opposed to idle users or channels.
    """

    dimension: Dimension
    points: list[tuple[int, float]]
    of_messages: bool


@dataclass(eq=False)
class Function:
    """The coverage counts of one Go function, summed over all nodes.

    Attributes:
        counts: A mapping from each basic block's line range to its execution count in each run. The
            runs are ordered by size, and the extra short run comes last.
        statements: The number of statements that the function executed in the largest run.
    """

    frame: Frame
    counts: dict[tuple[int, int], list[int]] = field(default_factory=dict)
    statements: int = 0

    @property
    def calls(self) -> list[int]:
        """The number of times that the function was called in each run."""
        return next(iter(self.counts.values()))


@dataclass(frozen=True, eq=False)
class GrowingBlock:
    """A basic block that runs more often as the number of users or channels increases.

    Attributes:
        values: The execution count at each tested size.
        steady: Whether the block keeps running over time, rather than once per user or channel.
        loops: Whether each call of the function does more work at a larger size.
        suspect: Whether the count grows faster than expected.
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
        """The growth exponent, rounded to the nearest integer."""
        return round(self.exponent)


class Statements:
    """Finds code that scales badly by comparing the Go coverage counts of several runs.

    ``nodes[i][j]`` contains the counts from node j in run i. The runs must be ordered by size,
    followed by the extra short run if there is one.
    """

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
            if frame not in self._functions:
                self._functions[frame] = Function(frame)
            function = self._functions[frame]
            for first, last, statements, runs in row.blocks:
                function.counts.setdefault((first, last), [0] * len(self._nodes))[position] += runs
                function.statements += statements * runs if position == self._largest else 0

    # -- what grows

    def _growth(self, function: Function) -> GrowingBlock | None:
        """Return a function's fastest-growing block, preferring a suspect; None if none grows.

        Blocks that ran fewer than ``LEAST_COUNT`` times at the largest size are ignored.
        """
        counts = function.counts
        busy = (block for block in counts if counts[block][self._largest] >= LEAST_COUNT)
        return max(
            filter(None, (self._block_growth(function, block) for block in busy)),
            key=lambda growth: (growth.suspect, growth.power, growth.values[-1], -growth.block[0]),
            default=None,
        )

    def _block_growth(self, function: Function, block: tuple[int, int]) -> GrowingBlock | None:
        runs, counts = self._runs, function.counts[block]
        steady = self._is_steady(counts)
        values = self._by_size(counts, steady=steady)
        too_fast = runs.exceeds(values, 1 + SUPERLINEAR_MARGIN, NOISE_COUNT)
        too_fast = too_fast and not self._is_branch(function, block)
        if too_fast:
            # With 10 % more items, a quadratic count is 21 % higher and may look like steady work.
            # The number of calls varies less, so it must also be steady.
            steady = steady and self._is_steady(function.calls)
        values = self._by_size(counts, steady=steady)
        if not runs.exceeds(values, EXCESS_EXPONENT, NOISE_COUNT):
            return None
        if (exponent := runs.exponent(values, NOISE_COUNT) or 0.0) < EXCESS_EXPONENT:
            return None
        calls_exponent = runs.exponent(self._by_size(function.calls, steady=steady)) or 0.0
        # A branch that is taken more often, such as a cache miss, is no loop.
        repeats = counts[self._largest] > 2 * function.calls[self._largest]
        loops = repeats and exponent - calls_exponent >= EXCESS_EXPONENT
        in_proportion = exponent >= 1 - EXCESS_EXPONENT / 2
        scans_all = steady and in_proportion and self._visits_all_items(function, counts)
        suspect = too_fast or scans_all
        return GrowingBlock(function, block, values, exponent, steady, loops, suspect)

    def _is_branch(self, function: Function, block: tuple[int, int]) -> bool:
        """Return whether a block is the body of an ``if``, and not of a loop.

        Such a block runs no more often than the one before it, which has its condition. So its
        growth has a ceiling, like that of collisions in a hash table.
        """
        before = max((other for other in function.counts if other < block), default=None)
        counts, largest = function.counts, self._largest
        return before is not None and counts[block][largest] <= counts[before][largest]

    def _is_steady(self, counts: Sequence[int]) -> bool:
        """Return whether work repeats while the cluster runs, instead of being done once.

        Work repeats if its count is clearly higher in the long run than in the short run of the
        same size. Without a short run, no work counts as steady.
        """
        if self._runs.short is None:
            return False
        in_long_run, in_short_run = counts[self._largest], counts[-1]
        # One-time work has a ratio of 1, steady work that of the durations. This is their
        # geometric mean.
        dividing_ratio = self._one_time_ratio * math.sqrt(self._duration_ratio)
        return in_long_run >= dividing_ratio * in_short_run

    @property
    def _duration_ratio(self) -> float:
        return max(1.0, self._seconds[self._largest] / self._seconds[-1])

    @property
    def may_miss_idle_work(self) -> bool:
        """Whether the analysis may overlook periodic work for idle channels.

        Periodic work is recognized because a longer run does more of it. If the warm-up did not
        create all channels, a longer run also does more one-time setup. The two types of work then
        look alike.
        """
        return self._one_time_ratio > math.sqrt(self._duration_ratio)

    @cached_property
    def _one_time_ratio(self) -> float:
        """The ratio of one-time work, such as creating channels, in the long run to the short one.

        That is 1, unless a busy host kept the warm-up from creating all of many channels. The
        longer run creates the rest later.
        """
        if not self._runs.dimension.idle_calls:
            return 1.0
        return max(1.0, self._runs.sizes[-1] / max(1.0, _warmed_up(self._nodes[-1][0].bundle)))

    def _by_size(self, counts: Sequence[int], *, steady: bool) -> list[float]:
        """Return one count for each size; ``steady`` ones are scaled to runs of equal length."""
        length = self._seconds[self._largest]
        pairs = zip(counts[: self._largest + 1], self._seconds, strict=False)
        return [count * (length / seconds if steady else 1) for count, seconds in pairs]

    def _visits_all_items(self, function: Function, counts: Sequence[int]) -> bool:
        """Return whether a block repeatedly scans all users or channels.

        This is assumed if the block runs more often than per-item events such as heartbeats
        explain, or if each call visits more than half of a node's items.
        """
        size, largest = self._runs.sizes[-1], self._largest
        if counts[largest] - counts[-1] > self._runs.dimension.events * size:
            return True
        each_call = counts[largest] / max(1, function.calls[largest])
        return self._is_steady(function.calls) and each_call > size / len(self._nodes[largest]) / 2

    # -- callers, which only profiles record

    @cached_property
    def _by_file(self) -> dict[str, list[Frame]]:
        by_file = defaultdict(list)
        for frame in sorted(self._functions, key=lambda frame: frame.line):
            by_file[frame.file].append(frame)
        return by_file

    def _function_at(self, frame: Frame) -> Function | None:
        """Return the counted function that contains a profile's frame, found by file and line.

        Names can't be used, since profiles and counters spell generic types differently.
        """
        starts = self._by_file.get(frame.file, [])
        position = bisect_right(starts, frame.line, key=lambda start: start.line)
        return self._functions[starts[position - 1]] if position else None

    @cached_property
    def _callers(self) -> dict[Function, Counter[Function]]:
        """For each function, its direct and indirect callers whose counts grow, with a weight.

        They come from the profiles of the largest run, and nearer callers weigh more. Functions
        that are in no profile are missing.
        """
        stacks = set()
        for node in profiles.read(self._runs.bundles[-1]).values():
            for source in filter(None, (node.cpu, node.allocated(pprof.ALLOCATED), *node.samples)):
                stacks |= {stack.frames for stack in source.profile.stacks}
        functions = {frame: self._function_at(frame) for frame in set().union(*stacks) if frame.own}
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
        return {self._function_at(frame) for stack in stacks for frame in stack.frames if frame.own}

    def _goes_through_items(self, growth: GrowingBlock) -> bool:
        called = growth.function.calls[self._largest] > NOISE_COUNT
        return growth.loops and called and growth.function not in self._resident

    def _is_origin(self, growth: GrowingBlock) -> bool:
        """Return whether a function's own loop causes its growth, rather than one of its callers.

        A function that is hardly ever called, and is no long-lived worker, only seems to loop: its
        counts are those of closures that others call.
        """
        called = growth.function.calls[self._largest] > len(self._nodes[self._largest])
        return growth.loops and (called or growth.function in self._resident)

    def responsible(self, frames: Frames) -> Frame:
        """Return the stack frame that most likely causes a cost to grow in larger runs.

        The first match in this list is returned:

        1. The innermost function whose loop has more iterations in larger runs.
        2. The outermost function that is called more often in larger runs.
        3. The top frame of the stack.
        """
        growing = [
            (f, self._growing[at]) for f in frames if (at := self._function_at(f)) in self._growing
        ]
        loops = [frame for frame, growth in growing if self._goes_through_items(growth)]
        called = [frame for frame, growth in reversed(growing) if not growth.loops]
        return [*loops, *called, frames[0]][0]

    def _caller(
        self, helper: GrowingBlock, suspects: Sequence[GrowingBlock]
    ) -> GrowingBlock | None:
        """Guess which growing function calls ``helper``, and so causes its growth; None if none.

        The best evidence is a caller in a profile. Next is a suspect with a block that ran as often
        as ``helper`` was called, and then one in its package with the same exponent. Steady work
        that is in no profile falls back on a steady suspect with a similar exponent. A function
        whose own loop causes its growth gets None.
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
                as_often = any(_alike(counts, calls, SAME_CALLS_TOLERANCE) for counts in blocks)
                near = other.function.frame.package == frame.package and other.power == helper.power
                if as_often or near:
                    same_file = other.function.frame.file == frame.file
                    ranked.append(((as_often, near, same_file), other))
        if ranked:
            return max(ranked, key=lambda entry: entry[0])[1]
        if helper.function in self._callers or not helper.steady:
            return None
        # The function is in no profile. Choose the largest steady work with a similar exponent.
        seen = (other for other in suspects if other.steady and other.function in self._callers)
        return next(
            (o for o in seen if abs(o.exponent - helper.exponent) < EXCESS_EXPONENT / 2), None
        )

    # -- results

    def findings(self) -> Iterator[Finding]:
        """Yield findings for the code whose execution count grows too quickly.

        A growing loop also raises the counts of the functions that it calls, so the loop and those
        functions are reported as one finding. A finding must account for at least
        ``LEAST_STATEMENT_SHARE`` of all executed statements, unless it includes a function listed
        in ``Runs.followed``.
        """
        suspects = [growth for growth in self._growing.values() if growth.suspect]
        groups: dict[GrowingBlock, list[Function]] = defaultdict(list)
        order = list(self._growing.values())
        for growth in suspects:
            chain = [growth]
            while (caller := self._caller(chain[-1], suspects)) and caller not in chain:
                chain.append(caller)
            # If the guessed callers form a cycle, its largest function represents the group.
            first = min(chain[chain.index(caller) :], key=order.index) if caller else chain[-1]
            helpers = groups[first]
            if first is not growth:
                helpers.append(growth.function)
        for growth, helpers in groups.items():
            cost = self._cost(growth, helpers, self._runs.dimension.steady if growth.steady else 1)
            followed = any(frame.function in self._runs.followed for frame in cost.frames)
            large = cost.share >= LEAST_STATEMENT_SHARE or followed
            if large and (growth.loops or self._is_called_too_often(growth)):
                yield cost

    def _is_called_too_often(self, growth: GrowingBlock) -> bool:
        """Return whether the number of calls alone grows enough to report a function without loop.

        The calls must grow clearly faster than the size, as when a library's loop makes them. For a
        dimension with ``idle_calls``, steady calls that grow in proportion are enough: each item
        may have a timer.
        """
        runs, calls = self._runs, growth.function.calls
        values = self._by_size(calls, steady=growth.steady)
        if runs.exceeds(values, 1 + EXCESS_EXPONENT, NOISE_COUNT):
            return True
        # More channels cause more cache misses, but that growth is less than linear.
        exponent = runs.exponent(self._by_size(calls, steady=True)) or 0
        in_proportion = exponent >= 1 - EXCESS_EXPONENT / 2
        return runs.dimension.idle_calls and self._is_steady(calls) and in_proportion

    def as_expected(self, most: int) -> list[Finding]:
        """Return examples of functions whose cost grows linearly, as expected.

        The busiest functions come first. ``most`` is the maximum number of results.
        """
        linear = (g for g in self._growing.values() if not g.suspect and abs(g.exponent - 1) < 0.1)
        return [self._cost(growth, [], 1) for growth in list(linear)[:most]]

    def making(self, totals: Sequence[float], words: Sequence[str]) -> list[Frame]:
        """Guess which functions make the RPCs or commits that a metric counts.

        ``totals`` contains the metric's value in each run, and ``words`` contains the words in its
        label. A function matches if its call counts are close to those values and its name contains
        all of those words.

        If a match is called from a loop that scales badly, the loop is listed before the matches.
        """
        named = [
            function
            for frame, function in sorted(self._functions.items())
            if words and all(word in frame.name.lower() for word in words)
            if all(
                total - NOISE_COUNT <= calls <= MAX_CALLS_PER_METRIC * total + NOISE_COUNT
                for calls, total in zip(function.calls, totals, strict=False)
            )
        ]
        frames = [function.frame for function in named]
        for function in named:
            callers = self._callers.get(function, Counter()).most_common()
            above = (self._growing[caller] for caller, _ in callers)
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
            f"executions in {seconds:.0f} s" if seconds else "executions",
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


def executions(cost: GrowthEntry, nodes: Sequence[Counts], *, same_build: bool) -> float:
    """Return how often the line described by ``cost`` was executed on the given nodes.

    If ``same_build`` is false, line numbers may have changed. The count of the function's most
    frequently executed line is then returned instead.
    """
    by_line: Counter[int] = Counter()
    for node in nodes:
        for _, row in node.rows.values():
            if (row.function, row.file) == (cost.function, cost.file):
                by_line.update({block.first: block.runs for block in row.blocks})
    return by_line[cost.line] if same_build else max(by_line.values(), default=0)
