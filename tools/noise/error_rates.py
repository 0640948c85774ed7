"""Runs the real decision code on simulated comparisons, and prints its error rates.

python -m tools.noise.error_rates [--comparisons 1000]

Each row simulates a machine with a multiple of the noise that we measured. The machine has no
history, has learned its noise from earlier comparisons, or became noisier or quieter after
learning. The simulated builds are identical, differ in one signal by exactly its limit in either
direction, or have such a regression together with an improvement in another signal. The exit code
is 1 if an error rate exceeds its stated bound.

The traces within a pair are simulated as the worst case that the test of waits allows: false votes
come at the highest permitted rate, always name the same call site, and fall on the pairs in which
head's latency is highest by chance. The last column has a real wait that adds 30 % to the mean
latency or doubles the p99, and that the traces of a pair miss one time in ten.
"""

from __future__ import annotations

import argparse
import math
import sys
from collections import Counter
from collections.abc import Callable, Mapping
from dataclasses import dataclass
from functools import cache
from itertools import product
from random import Random
from statistics import fmean, median_high

from wktriage.case.document import DELIVERY, LATENCY, LIMITS, MOVED, TAIL, Run, WaitChange
from wktriage.case.registration import BundleRef
from wktriage.searches.regress import Regress
from wktriage.trials.decisions import costs, noise, waits
from wktriage.trials.designs.commits import FEWEST_PAIRS, MOST_PAIRS

OURS = {
    "cost_cpu": 0.018,
    "cost_allocations": 0.012,
    "cost_allocated": 0.02,
    "cost_calls": 0.015,
    "cost_sent": 0.015,
    LATENCY: 0.08,
    TAIL: 0.25,
    DELIVERY: 0.14,
}
"""The standard deviation of the ratio between equal builds on our machine with two cores. Those of
the tail and of a delivery are estimates from a few pairs."""

FALSE_ALARMS, MISSES = 0.05, 0.1
GAIN = -0.1
"""The gain beside a regression: 10 % fewer allocations, or else less CPU time."""
FACTORS = (0.5, 1, 1.5, 2, 4)
NOISES: Mapping[str, Callable[[Random], float]] = {
    "normal": lambda random: random.gauss(0, 1),
    # Student's t with three degrees of freedom, scaled to a variance of 1.
    "heavy tails": lambda random: random.gauss(0, 1) / math.sqrt(random.gammavariate(1.5, 2)),
}
NEW, LEARNED, OUTDATED = KNOWLEDGE = ("nothing", "its own", "ours, outdated")
WARM_UP = 10
"""Comparisons that a machine has done before those that are counted."""
PLANTED = {LATENCY: 0.3, TAIL: 1.0}
TRUE_VOTE_RATE = 0.9

Result = tuple[str, int]
"""The outcome of a comparison, and its number of pairs."""


@cache
def _false_vote_from(shape: str) -> float:
    """Return the value that noise of this shape exceeds as often as a false vote may occur."""
    random = Random(shape)
    draws = sorted(NOISES[shape](random) for _ in range(20_000))
    return draws[-round(waits.FALSE_VOTE_RATE * len(draws))]


@dataclass(frozen=True)
class Machine:
    """A machine with ``factor`` times our noise, that ``knows`` one of KNOWLEDGE."""

    shape: str
    factor: float
    knows: str

    def results(self, count: int, *, changed: bool, gain: bool = False) -> list[Result]:
        """Simulate comparisons of equal or ``changed`` builds, always with the same draws.

        With ``gain``, the change is a regression, and another signal gets better.
        """
        random = Random(f"{self} {changed}")
        memory: list[noise.Noise] = []
        results = []
        for _ in range(WARM_UP + count):
            if self.knows == OUTDATED:
                memory.insert(0, self._compare(random, 1, {}, noise.learned(memory))[1])
            name = random.choice(list(LIMITS))
            change = {name: random.choice((-1, 1)) * LIMITS[name]} if changed else {}
            if gain:
                other = "cost_cpu" if name == "cost_allocations" else "cost_allocations"
                change = {name: LIMITS[name], other: GAIN}
            result, seen = self._compare(random, self.factor, change, noise.learned(memory))
            if self.knows == LEARNED:
                memory.insert(0, seen)
            del memory[noise.REMEMBERED_DEGREES :]
            results.append(result)
        return results[WARM_UP:]

    def found_early(self, count: int) -> float:
        """Return the share of planted waits that three pairs find without stored noise."""
        random, found = Random(f"{self.shape} {self.factor}"), 0
        for name in random.choices(list(PLANTED), k=count):
            change = {name: PLANTED[name]}
            (outcome, pairs), _ = self._compare(random, self.factor, change, {}, wait_in=name)
            found += outcome == "worse" and pairs <= 3
        return found / count

    def _compare(
        self,
        random: Random,
        factor: float,
        change: Mapping[str, float],
        learned: noise.Noise,
        wait_in: str | None = None,
    ) -> tuple[Result, noise.Noise]:
        base = Run(BundleRef("", ""), "healthy", values=dict.fromkeys(LIMITS, 1.0))
        pairs: list[tuple[Run, Run]] = []
        outcome: str = costs.UNCLEAR
        while len(pairs) < MOST_PAIRS and outcome == costs.UNCLEAR:
            draws = {name: NOISES[self.shape](random) for name in OURS}
            values = {
                name: (1 + change.get(name, 0)) * math.exp(factor * size * draws[name])
                for name, size in OURS.items()
            }
            votes = []
            if draws[LATENCY] >= _false_vote_from(self.shape):
                votes.append(WaitChange(LATENCY, "unchanged", "", 1.0))
            if wait_in and random.random() < TRUE_VOTE_RATE:
                votes.append(WaitChange(wait_in, "planted", "", 1.0))
            pairs.append((base, Run(base.bundle, base.category, values=values, waits=tuple(votes))))
            if len(pairs) >= FEWEST_PAIRS:
                outcome = costs.answer(pairs, costs.rows(pairs, learned), LIMITS).outcome
        return (outcome, len(pairs)), costs.variances(pairs)


def shares(results: list[Result]) -> tuple[float, float, int]:
    """Return the shares of "worse or better" and of "same", and the median number of pairs."""
    outcomes = Counter(outcome for outcome, _ in results)
    moved = sum(outcomes[outcome] for outcome in MOVED)
    pairs = median_high(pairs for _, pairs in results)
    return moved / len(results), outcomes["same"] / len(results), pairs


def passed(results: list[Result]) -> float:
    """Return the share of the answers with exit code 0."""
    return fmean(Regress.EXIT_CODES.get(outcome) == 0 for outcome, _ in results)


def main() -> int:
    """Print a Markdown table with a row for each machine."""
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("--comparisons", type=int, default=1000, help="of each kind, per row")
    count, kept = parser.parse_args().comparisons, True
    print(
        "| distribution | noise | knows | equal: false alarm | same | pairs "
        "| at the limit: called same | found | pairs | beside a gain: exit 0 "
        "| a wait: found in three pairs |"
    )
    print("| --- " * 11 + "|")
    for shape, knows, factor in product(NOISES, KNOWLEDGE, FACTORS):
        machine = Machine(shape, factor, knows)
        alarms, same, pairs = shares(machine.results(count, changed=False))
        found, missed, changed_pairs = shares(machine.results(count, changed=True))
        hidden = passed(machine.results(count, changed=True, gain=True))
        kept &= alarms <= FALSE_ALARMS and max(missed, hidden) <= MISSES
        early = f"{machine.found_early(count):.0%}" if knows == NEW else ""
        print(
            f"| {shape} | {factor:g} times | {knows} | {alarms:.1%} | {same:.0%} | {pairs} "
            f"| {missed:.1%} | {found:.0%} | {changed_pairs} | {hidden:.1%} "
            f"| {early} |".replace("%", " %"),
            flush=True,
        )
    return 0 if kept else 1


if __name__ == "__main__":
    sys.exit(main())
