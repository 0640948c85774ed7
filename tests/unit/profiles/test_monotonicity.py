"""A larger regression is never harder to detect, in critical paths or in profiles."""

from __future__ import annotations

from collections.abc import Callable

import pytest
from hypothesis import Phase, example, given, settings
from hypothesis import strategies as st
from tests.unit.profiles.test_changes import profile
from tests.unit.profiles.test_path_costs import USUAL, Waits, costs

from wktriage.bundle.message_paths import Traced
from wktriage.diagnosis.findings.comparison import TOLERANCES
from wktriage.diagnosis.findings.evidence import ProfileKind
from wktriage.diagnosis.findings.traced import TracedPair
from wktriage.profiles.changes import ProfileDiff
from wktriage.profiles.critical_path import PieceKind
from wktriage.profiles.path_costs import CHOSEN_WAITS

FACTORS = (2, 3, 5, 10, 30, 100, 1000)
WITHOUT_SHRINKING = (Phase.explicit, Phase.generate)  # Shrinking a failure would take minutes.


def assert_monotonic(is_named: Callable[[int], bool]) -> None:
    named = [factor for factor in FACTORS if is_named(factor)]
    assert named
    assert named == [factor for factor in FACTORS if factor >= named[0]]


@pytest.mark.parametrize("kind", CHOSEN_WAITS)
@settings(max_examples=3, deadline=None, derandomize=True, phases=WITHOUT_SHRINKING)
@given(
    milliseconds=st.floats(0.1, 20),
    every=st.sampled_from([1, 3, 10, 25, 40]),
    functions=st.integers(1, 3),
    at_link=st.sampled_from([0, 20]),
)
@example(milliseconds=7, every=1, functions=1, at_link=20)
@example(milliseconds=2, every=1, functions=3, at_link=0)
@example(milliseconds=5, every=40, functions=1, at_link=0)
def test_a_longer_wait_is_still_named(
    kind: PieceKind, milliseconds: float, every: int, functions: int, at_link: int
) -> None:
    def traced(factor: int) -> Traced:
        slow: Waits = [(kind, f"slow{n}", factor * milliseconds) for n in range(functions)]
        sends = costs(lambda n: [*USUAL, ("unknown", "link", at_link), *slow * (n % every == 0)])
        return Traced({}, {}, {"send": sends}, 100, one_clock=not at_link, simultaneous=True)

    def is_named(factor: int) -> bool:
        grown = TracedPair(traced(factor), before).grown
        return any(change.place.function.startswith("slow") for _, change in grown[:1])

    before = traced(1)
    assert_monotonic(is_named)


@pytest.mark.parametrize("kind", TOLERANCES)
@settings(max_examples=30, deadline=None, derandomize=True)
@given(samples=st.integers(5, 5000), others=st.lists(st.integers(50, 5000), min_size=1, max_size=6))
@example(samples=500, others=[3000, 500])
def test_a_more_expensive_function_is_still_named(
    kind: ProfileKind, samples: int, others: list[int]
) -> None:
    rest = {f"loop step{n % 2} other{n}": count for n, count in enumerate(others)}

    def is_named(factor: int) -> bool:
        before, now = (profile(rest | {"loop step0 slow": n * samples}) for n in (1, factor))
        changes = ProfileDiff(before, now, TOLERANCES[kind]).changes
        return any("slow" in (c.function, c.callee) and c.amount > 0 for c in changes)

    assert_monotonic(is_named)
