"""Compares two profiles and finds the functions whose cost per message has changed.

Profiles are sampled, so small differences arise by chance. Each difference is therefore tested for
significance with the conditional binomial test for two Poisson rates. The resulting score is called
*evidence*. It equals -ln(p), where p is the Chernoff bound on the p-value. The more tests are made,
the higher the score must be (Bonferroni correction).

The search works as follows:

1. Test each function, including its callees, and each call from one function to another.
2. Pick the change with the highest score. Skip it if the cost only moved between functions, for
   example because a function was renamed.
3. Report the deepest callee that still accounts for most of the change. If code was added or
   removed, report the outermost function of that code instead.
4. Remove the samples of the reported function, so that they are not counted twice, and repeat.

In this example, both runs sent 1000 messages. ``encode`` grew from 100 to 300 samples, and is
reported. ``store`` grew from 400 to 420 samples, which is noise. Their caller ``Send`` is not
reported, because ``encode`` explains its growth:

>>> def profile(**samples):
...     costs = [PathCost(("Send", name, ""), n, variance=n) for name, n in samples.items()]
...     return Sampled(costs, scale=1 / 1000)
>>> before, now = profile(encode=100, store=400), profile(encode=300, store=420)
>>> (change,) = ProfileDiff(before, now, Tolerance(margin=1.1)).changes
>>> change.function, change.before, change.now, round(change.evidence)
('encode', 0.1, 0.3, 43)

The score of 43 is well above the threshold. For five tests, the threshold would be ln(2 * 5 / 0.01)
= 6.9.
"""

from __future__ import annotations

import math
from collections import defaultdict
from collections.abc import Container, Iterable, Iterator, Sequence
from itertools import islice, pairwise
from statistics import median
from typing import NamedTuple

from wktriage.profiles.consumers import DOMINANT_SHARE
from wktriage.profiles.path_costs import PathChange
from wktriage.profiles.stacks import Frame, Frames

ALPHA = 0.01
"""The false positive rate for one kind of profile, over all of its functions. The five kinds
together have a rate of at most 5 %."""

THREE_SIGMA_EVIDENCE = 4.5
"""The evidence of a difference of three standard deviations."""

SMALL_CHANGE_SHARE = 0.02
"""A change below this share of a profile is reported only if it continues after the window. A
random amount of warm-up work falls into the window: identical builds differed by up to 0.6 % of the
allocated bytes."""

# These limits bound the time for hostile input. A real profile has about 1000 call paths of up to
# 30 calls.
MAX_CALL_PATHS = 4000
MAX_CALLS_PER_PATH = 40
MAX_CANDIDATES = 100
MAX_CHANGES = 12


class PathCost(NamedTuple):
    """The total cost of all profile samples that have the same call path.

    Attributes:
        calls: The program's own functions, starting with the outermost. An extra last element names
            the library function that was called, or is "" if there is no such call.
        value: The sum of the sample values.
        variance: The sampling variance of the sum.
        later: The sum of the samples that were taken after the measurement ended, if any.
        frames: The most expensive stack with this call path, if available.
    """

    calls: tuple[str, ...]
    value: float
    variance: float
    later: float = 0.0
    frames: Frames = ()


class Sampled(NamedTuple):
    """A profile, such as a CPU profile, whose samples are grouped by call path.

    Multiply a value by ``scale`` to get the cost per message.
    """

    costs: Sequence[PathCost]
    scale: float


class Tolerance(NamedTuple):
    """The normal variation between two profiles of the same build, in addition to sampling error.

    Attributes:
        margin: The factor by which one function's cost can vary relative to the whole profile.
        drift: The factor by which the cost of the whole profile can vary.
        least: The smallest change to report, as a fraction of the whole profile.
    """

    margin: float
    drift: float = 1.0
    least: float = 0.0


class FunctionChange(NamedTuple):
    """A change in a function's cost per message between two runs.

    Attributes:
        function: The name of the function.
        callee: The called function that accounts for most of the change, or "".
        before: The cost in the earlier run.
        now: The cost in the later run.
        amount: The increase in cost, excluding any drift that affected the whole profile. A
            negative value is an improvement.
        error: The standard deviation of ``amount``.
        evidence: The significance of the change. The p-value is at most ``exp(-evidence)``.
        callers: The calling functions, starting with the outermost.
        frames: An example stack from the later run. It is empty for an improvement.
        wait: The details of a change that was found in execution traces. Such a change does not use
            ``evidence``.
    """

    function: str
    callee: str
    before: float
    now: float
    amount: float
    error: float
    evidence: float
    callers: tuple[str, ...]
    frames: Frames
    wait: PathChange | None = None

    @property
    def frame(self) -> Frame | None:
        """The function's stack frame in the later run, or None if the function became cheaper."""
        return next((frame for frame in self.frames if frame.declaration == self.function), None)


def calls_of(frames: Frames) -> tuple[str, ...]:
    """Convert a stack to a tuple of function names, starting with the outermost caller.

    The tuple lists the program's own functions, followed by the library function that they call. An
    example is ``("app.Send", "app.encode", "json.Marshal")``. If no library is called, the last
    element is "". A wrapper with the same name as the library function is treated as the library
    call.

    The tuple is empty if the stack contains none of the program's own functions.
    """
    own = [frame.declaration for frame in frames if frame.own][: MAX_CALLS_PER_PATH - 1]
    if not own:
        return ()
    library = library_call(frames)
    if own[1:] and own[0].rpartition(".")[2] == library.rpartition(".")[2]:
        library = own.pop(0)
    return (*dict.fromkeys(reversed(own)), library)


def library_call(frames: Frames) -> str:
    """Return the name of the library function that the program calls at the top of a stack.

    The result is "" if there is no library call. Calls that the compiler inserts, such as
    ``runtime.newobject``, do not count as library calls.
    """
    library = next((callee.declaration for callee, frame in pairwise(frames) if frame.own), "")
    # Go's compiler makes these calls: they are the function's own work.
    by_compiler = library.startswith("runtime.") and library[8:9].islower()
    return "" if by_compiler or not frames or frames[0].own else library


def folded(samples: Iterable[PathCost]) -> list[PathCost]:
    """Merge the costs that have the same call path, even if their line numbers differ.

    The result contains the ``MAX_CALL_PATHS`` largest costs in descending order.
    """
    costs: dict[tuple[str, ...], PathCost] = {}
    for cost in sorted(samples, key=lambda cost: -cost.value):
        if old := costs.get(cost.calls):
            sums = old.value + cost.value, old.variance + cost.variance, old.later + cost.later
            cost = PathCost(cost.calls, *sums, old.frames)
        costs[cost.calls] = cost
    return sorted(costs.values(), key=lambda cost: -cost.value)[:MAX_CALL_PATHS]


def pooled(profiles: Sequence[Sampled]) -> Sampled:
    """Merge the profiles of several runs as if they were one long run."""
    costs = folded(cost for profile in profiles for cost in profile.costs)
    return Sampled(costs, 1 / sum(1 / profile.scale for profile in profiles))


Key = tuple[str, ...]
"""A function, or a function and its callee."""


class ProfileDiff:
    """Compares two profiles and finds the functions whose cost changed significantly.

    Args:
        before: The profile of the earlier run.
        now: The same type of profile from the later run.
        tolerance: The normal variation between runs.
        unmatched: The names of the functions that appear in only one of the runs.

    Attributes:
        changes: The changes that were found, starting with the most significant.
    """

    def __init__(
        self, before: Sampled, now: Sampled, tolerance: Tolerance, unmatched: Container[str] = ()
    ) -> None:
        self._before, self._now, self._tolerance = before, now, tolerance
        self._unmatched = unmatched
        # Everywhere below, ``stacks`` are positions in this list.
        self._costs = [*before.costs, *now.costs]
        self._stacks: dict[Key, set[int]] = defaultdict(set)
        # The first function of a goroutine counts as called by "".
        self._callees: dict[str, dict[str, set[int]]] = defaultdict(lambda: defaultdict(set))
        for number, cost in enumerate(self._costs):
            for caller, callee in pairwise(("", *cost.calls)):
                self._callees[caller][callee].add(number)
            for caller, callee in pairwise(cost.calls):
                self._stacks[caller,].add(number)
                self._stacks[caller, callee].add(number)
        # The Bonferroni correction for two-sided tests.
        self._needed_evidence = math.log(2 * max(1, len(self._stacks)) / ALPHA)
        self._unexplained = set(range(len(self._costs)))
        self._ratio = self._usual_ratio(self._unexplained)
        self._total = sum(cost.value for cost in now.costs)
        found = list(islice(self._search(), MAX_CHANGES))
        self.changes = sorted((self._change(*each) for each in found), key=lambda c: -c.evidence)

    @property
    def resolution(self) -> float | None:
        """The minimum cost per message that a new function must have to be detected.

        The value is None if the profiles contain no samples.
        """
        weights = sorted(cost.variance / cost.value for cost in self._costs if cost.value)
        if not weights:
            return None
        samples = self._needed_evidence / math.log1p(1 / (self._ratio * self._tolerance.margin))
        least = self._tolerance.least * self._total
        return max(least, samples * weights[len(weights) // 2]) * self._now.scale

    def _search(self) -> Iterator[tuple[Key, set[int]]]:
        queue = self._candidates(self._stacks)
        for _ in range(MAX_CANDIDATES):
            if not queue:
                return
            first = queue.pop(0)
            ratio, self._ratio = self._ratio, self._ratio_without(first)
            if self._only_moved(first):
                self._ratio = ratio
                continue
            key = self._entry(self._deepest(first))
            stacks = self._unexplained_stacks(key)
            if self._persists(stacks):
                yield key, stacks
            self._unexplained -= stacks
            self._ratio = self._usual_ratio(self._unexplained)
            drifted = abs(self._ratio / ratio - 1) > SMALL_CHANGE_SHARE
            queue = self._candidates(self._stacks if drifted else [first, *queue])

    def _candidates(self, keys: Iterable[Key]) -> list[Key]:
        """Return the functions and calls whose change is significant, the strongest first."""
        scored = sorted(
            (-self._evidence(self._unexplained_stacks(key)), len(key), key) for key in keys
        )
        return [key for evidence, _, key in scored if -evidence > self._needed_evidence]

    def _deepest(self, key: Key) -> Key:
        """Return the deepest callee that accounts for most of a function's change, or ``key``."""
        stacks = self._unexplained_stacks(key)
        whole_change = self._excess(stacks)
        least_evidence = max(self._needed_evidence, DOMINANT_SHARE * self._evidence(stacks))
        calls = self._heaviest(stacks).calls
        for call in reversed(list(pairwise(calls[calls.index(key[0]) :]))):
            # The whole function, unless one of its calls shows the change more clearly.
            evidence, deeper = max(
                (self._evidence(self._unexplained_stacks(k)), k) for k in (call, call[:1])
            )
            share = self._excess(self._unexplained_stacks(deeper) & stacks) / whole_change
            if evidence >= least_evidence and share >= DOMINANT_SHARE:
                return deeper
        return key

    def _entry(self, key: Key) -> Key:
        """Return the function at which the new or removed code begins.

        This function is the outermost caller of ``key`` that appears in only one of the two builds.
        If there is no such caller, the result is ``key``.
        """
        calls = self._heaviest(self._unexplained_stacks(key)).calls
        callers = calls[: calls.index(key[0])]
        entry = next((name for name in callers if name in self._unmatched), None)
        return key if entry is None else (entry,)

    def _only_moved(self, key: Key) -> bool:
        """Return whether a function's cost only moved to or from another, as after a renaming.

        If ``Send`` calls ``check`` for 11.7 kB where it called ``validate`` for 11.5 kB, neither
        has changed. Each call is weighed alone: 11.5 kB may be within the noise of all of ``Send``.
        """
        stacks = self._unexplained_stacks(key)
        calls, excess = self._heaviest(stacks).calls, self._excess(stacks)
        paths = (self._costs[number].calls for number in stacks)
        callers = {name for path in paths for name in path[: path.index(key[0]) + 1]}
        opposite: set[int] = set()
        for caller in ("", *callers) if calls[0] in self._unmatched else callers:
            for callee, through in self._callees[caller].items():
                others = (through & self._unexplained) - stacks
                changed = callee in self._unmatched or self._evidence(others) > THREE_SIGMA_EVIDENCE
                if changed and self._excess(others) / excess < 0:
                    opposite |= others
        return self._excess(opposite) / excess < -0.5

    def _persists(self, stacks: set[int]) -> bool:
        """Return whether a change is lasting, and not caused by remaining warm-up work.

        A change is attributed to the warm-up if it is small and disappears after the measured
        window.
        """
        excess = self._excess(stacks)
        grew = excess > 0
        # Only the run that has more of this work is looked at.
        run = self._now if grew else self._before
        first_of_now = len(self._before.costs)
        costs = [self._costs[n] for n in stacks if (n >= first_of_now) == grew]
        value, later = sum(c.value for c in costs), sum(c.later for c in costs)
        share = sum(c.later for c in run.costs) / sum(c.value for c in run.costs)
        expected_samples = share * value**2 / sum(c.variance for c in costs)
        stopped = expected_samples >= 2 and later < share * value / 10
        return not stopped or abs(excess) >= SMALL_CHANGE_SHARE * self._total

    def _change(self, key: Key, stacks: set[int]) -> FunctionChange:
        before, now, variance = self._sums(stacks)
        cost, scale, excess = self._heaviest(stacks), self._now.scale, self._excess(stacks)
        depth = cost.calls.index(key[0])
        in_callee = self._excess(self._stacks[cost.calls[depth : depth + 2]] & stacks)
        return FunctionChange(
            key[0],
            cost.calls[depth + 1] if abs(in_callee) >= DOMINANT_SHARE * abs(excess) else "",
            before * self._before.scale,
            now * scale,
            excess * scale,
            math.sqrt(variance) * scale,
            self._evidence(stacks),
            cost.calls[:depth],
            cost.frames if excess > 0 else (),
        )

    def _unexplained_stacks(self, key: Key) -> set[int]:
        return self._stacks[key] & self._unexplained

    def _sums(self, stacks: Iterable[int]) -> tuple[float, float, float]:
        """Return the earlier total, the later total and the combined variance of ``stacks``."""
        sums, variance, first = [0.0, 0.0], 0.0, len(self._before.costs)
        for number in stacks:
            cost = self._costs[number]
            sums[number >= first] += cost.value
            variance += cost.variance
        return sums[0], sums[1], variance

    def _excess(self, stacks: Iterable[int]) -> float:
        """Return how much more these stacks cost in the later run than unchanged code would."""
        before, now, _ = self._sums(stacks)
        return now - self._ratio * before

    def _heaviest(self, stacks: set[int]) -> PathCost:
        """Return the call path that contributes most to the overall change of ``stacks``."""
        by_path = defaultdict(list)
        for number in sorted(stacks):
            by_path[self._costs[number].calls].append(number)
        sign = math.copysign(1, self._excess(stacks))
        return self._costs[max(by_path.values(), key=lambda path: sign * self._excess(path))[-1]]

    def _usual_ratio(self, stacks: set[int]) -> float:
        """Return the expected ratio of later to earlier values for an unchanged function.

        It is the ratio of the costs of these stacks, kept within the tolerated drift.
        """
        same, drift = self._before.scale / self._now.scale, self._tolerance.drift
        before, now, _ = self._sums(stacks)
        return min(max(now / before, same / drift), same * drift) if before else same

    def _ratio_without(self, key: Key) -> float:
        """Return the usual ratio without a function, if the function itself caused the drift.

        A large regression raises the total. All other functions would then seem to have become
        cheaper by the same amount, as if their cost had only moved.
        """
        same = self._before.scale / self._now.scale
        others = self._usual_ratio(self._unexplained - self._stacks[key])
        return median((same, others, self._ratio))

    def _evidence(self, stacks: Iterable[int]) -> float:
        """Return how significant the change of these stacks is, as -ln of a p-value.

        The result is 0 if the change is within the tolerance. The p-value is the Chernoff bound,
        which also holds for small counts. Unequal sample weights reduce the effective sample size.
        """
        before, now, variance = self._sums(stacks)
        excess = now - self._ratio * before
        more, less = (now, before) if excess > 0 else (before, now)
        odds = self._tolerance.margin * (self._ratio if excess > 0 else 1 / self._ratio)
        if not variance or more <= odds * less or abs(excess) < self._tolerance.least * self._total:
            return 0.0
        both = more + less
        # Pair each run's sum with its expected share of the total under the null hypothesis.
        parts = (more, odds / (1 + odds)), (less, 1 / (1 + odds))
        log_likelihood_ratio = sum(x * math.log(x / (both * p)) for x, p in parts if x)
        samples_per_unit = both / variance
        return samples_per_unit * log_likelihood_ratio
