"""How sure a difference between a few runs a side is."""

from __future__ import annotations

import random
from collections.abc import Sequence
from typing import Any

import pytest
from hypothesis import given
from hypothesis import strategies as st
from tests.unit.experimentlab import signals

from wktriage.experiment import statistics
from wktriage.experiment.evaluation import Evaluation, Outcome, compare, evaluate
from wktriage.experiment.registration import BundleRef, MinEffect, Registration, Side, Variable

TEN_PERCENT = MinEffect(0.1, relative=True)


def registered(expected: str = "achieved_rate_ratio >= 0.9", **changes: Any) -> Registration:
    parts: dict[str, Any] = {
        "question": "Why?",
        "statement": "It is so.",
        "cause": "x",
        "control": BundleRef("c", "0"),
        "variable": Variable("concurrency", "workload", "workload.concurrency", 2, 64),
        "expected": expected,
        "falsified_if": f"not ({expected})",
        "min_effect": TEN_PERCENT,
        "registered_at": "2026-11-26T10:00:00Z",
        "seed": 7,
        "duration": 60,
    }
    return Registration(**{**parts, **changes})


def judged(control: Sequence[float], treatment: Sequence[float], **changes: Any) -> Evaluation:
    """Judge values of achieved_rate_ratio."""
    equal = changes.pop("equal_runs", ())
    sides = [
        [signals(achieved_rate_ratio=value) for value in side]
        for side in (control, treatment, equal)
    ]
    return evaluate(registered(**changes), sides[0], sides[1], equal_runs=sides[2])


@pytest.mark.parametrize(
    ("control", "treatment", "outcome", "more"),
    [
        ((0.50, 0.52, 0.51, 0.49), (0.99, 0.98, 1.00, 0.97), "supported", None),
        ((0.50, 0.52, 0.51, 0.49), (0.50, 0.51, 0.52, 0.50), "refuted", None),
        ((0.50, 0.52, 0.51, 0.49), (0.40, 0.41, 0.42, 0.40), "refuted", None),
        ((0.50, 0.52), (0.99, 0.98), "inconclusive", 2),
        # It moved, and not every run is as expected: more of them cannot decide that.
        ((0.50, 0.52, 0.51, 0.49), (0.99, 0.98, 1.00, 0.70), "inconclusive", None),
        ((0.50, 0.52, 0.51, 0.49), (0.99,), "inconclusive", None),
    ],
)
def test_outcomes(
    control: Sequence[float], treatment: Sequence[float], outcome: str, more: int | None
) -> None:
    said = judged(control, treatment)
    assert (said.outcome, said.more_pairs) == (outcome, more), said.why


def test_this_host_s_own_noise_holds_back_what_min_effect_would_let_pass() -> None:
    control, treatment = (0.80, 0.81, 0.80, 0.79), (0.92, 0.93, 0.92, 0.94)
    assert judged(control, treatment).outcome is Outcome.SUPPORTED
    assert "noise not measured" in judged(control, treatment).why
    noisy = judged(control, treatment, equal_runs=[0.5, 0.9, 0.6, 1.0, 0.5, 0.9, 0.7, 1.0])
    assert "own noise is" in noisy.why
    assert noisy.outcome is Outcome.INCONCLUSIVE


def test_what_is_counted_is_decided_by_the_runs_that_show_it() -> None:
    """The worked example: half of the control runs are clean anyway."""

    def said(control: Sequence[int], treatment: Sequence[int]) -> Evaluation:
        made = registered("recv_errors == 0")
        runs = [[signals(recv_errors=count) for count in side] for side in (control, treatment)]
        return evaluate(made, *runs)

    assert said((3, 5, 2, 9), (0, 0, 0, 0)).outcome is Outcome.SUPPORTED
    assert said((3, 5, 2, 9), (1, 1, 2, 1)).outcome is Outcome.REFUTED
    open_one = said((8, 7, 0, 0), (0, 0, 0, 0))
    assert open_one.outcome is Outcome.INCONCLUSIVE
    assert open_one.more_pairs in range(10, 15)
    appeared = said((0, 0, 0, 0), (1, 0, 0, 0)).errors[0]
    assert appeared.appeared


def test_equal_sides_are_hardly_ever_told_apart_and_ten_percent_is_found() -> None:
    draw = random.Random(0)
    alpha = statistics.next_level(0.05, ())

    def changes(planted: float) -> list[str]:
        def side(centre: float) -> list[float]:
            return [centre * draw.lognormvariate(0, 0.015) for _ in range(4)]

        size = MinEffect(0.02, relative=True)
        return [compare("x", side(1), side(planted), size, alpha).change for _ in range(300)]

    assert sum(change in ("more", "less") for change in changes(1.0)) <= 15
    assert changes(1.1).count("more") >= 270
    assert changes(0.9).count("less") >= 270


def test_an_interval_covers_the_shift_as_often_as_it_says() -> None:
    draw = random.Random(0)
    missed = 0
    for _ in range(400):
        sides = [[draw.gauss(centre, 1) for _ in range(5)] for centre in (0, 3)]
        _, low, high = statistics.interval(*sides, 0.05)
        assert low is not None
        assert high is not None
        missed += not low <= 3 <= high
    assert missed <= 28


@given(st.integers(1, 6), st.floats(0.01, 0.2))
def test_all_looks_together_stay_below_alpha(looks: int, alpha: float) -> None:
    spent: list[float] = []
    for _ in range(looks):
        spent.append(statistics.next_level(alpha, spent))
    assert sum(spent) <= alpha


def test_levels_are_those_of_the_exact_tests() -> None:
    planned = statistics.next_level(0.05, ())
    assert statistics.attained(3, 3, planned) == 0 < statistics.attained(4, 4, planned)
    # Critical values of U from printed tables, and the p that SciPy gives for them.
    for sides, alpha, level in (
        ((4, 4), 0.05, 2 / 70),
        ((5, 5), 0.05, 8 / 252),
        ((8, 8), 0.05, 0.049883),
        ((4, 6), 0.01, 2 / 210),
    ):
        assert statistics.attained(*sides, alpha) == pytest.approx(level, abs=1e-6)
    assert statistics.interval([1, 2, 3], [7, 8, 9], 0.034)[1] is None
    # Fisher's own example, a lady who tastes tea; and a table that is not symmetric.
    assert statistics.fisher((3, 4), (1, 4)) == pytest.approx(34 / 70)
    assert statistics.fisher((8, 10), (1, 6)) == pytest.approx(0.034965, abs=1e-6)


@given(st.integers(0, 2**62), st.integers(1, 12))
def test_sides_are_balanced_and_a_longer_order_begins_with_the_shorter(
    seed: int, repeats: int
) -> None:
    order = registered(seed=seed).order(repeats)
    assert order.count(Side.CONTROL) == order.count(Side.TREATMENT) == repeats
    assert registered(seed=seed).order(repeats + 3)[: len(order)] == order
