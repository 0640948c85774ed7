"""How sure a difference between a few runs a side is."""

from __future__ import annotations

import json
import random
from collections.abc import Sequence
from pathlib import Path
from statistics import fmean, stdev
from typing import Any

import pytest
from hypothesis import given
from hypothesis import strategies as st
from tests.support.experimentlab import TEN_PERCENT, registered, signals

from wktriage.case.registration import MinEffect, Side
from wktriage.case.results import Count, Effect, Evaluation, Outcome
from wktriage.trials.decisions import ranks
from wktriage.trials.decisions.evaluation import compare, evaluate

SCIPY = json.loads((Path(__file__).parents[2] / "fixtures" / "scipy.json").read_text())


def evaluated(control: Sequence[float], treatment: Sequence[float], **changes: Any) -> Evaluation:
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
        # It moved, but not as far as expected.
        ((0.50, 0.52, 0.51, 0.49), (0.70, 0.71, 0.72, 0.73), "refuted", None),
        # As expected, but by less than matters.
        ((0.88, 0.89, 0.88, 0.89), (0.91, 0.90, 0.91, 0.90), "refuted", None),
        ((0.50, 0.52), (0.50, 0.51), "inconclusive", None),
        ((0.50, 0.52, 0.51, 0.49, 0.50), (0.99, 0.98, 1.00, 0.97, None), "inconclusive", None),
        ((None,) * 4, (0.99, 0.98, 1.00, 0.97), "inconclusive", None),
        ((0, 0, 0, 0), (0.99, 0.98, 1.00, 0.97), "inconclusive", None),
        ((), (), "inconclusive", None),
    ],
)
def test_outcomes(
    control: Sequence[float], treatment: Sequence[float], outcome: str, more: int | None
) -> None:
    evaluate_counts = evaluated(control, treatment)
    assert (evaluate_counts.outcome, evaluate_counts.more_pairs) == (outcome, more), (
        evaluate_counts.why
    )
    assert evaluate_counts.why
    assert more is None or f"{more} more" in evaluate_counts.why


def test_this_host_s_own_noise_holds_back_what_min_effect_would_let_pass() -> None:
    control, treatment = (0.80, 0.81, 0.80, 0.79), (0.92, 0.93, 0.92, 0.94)
    assert evaluated(control, treatment).outcome is Outcome.SUPPORTED
    assert "noise not measured" in evaluated(control, treatment).why
    noisy = evaluated(control, treatment, equal_runs=[0.5, 0.9, 0.6, 1.0, 0.5, 0.9, 0.7, 1.0])
    assert "own noise is" in noisy.why
    assert noisy.outcome is Outcome.INCONCLUSIVE


def test_what_is_counted_is_decided_by_the_runs_that_show_it() -> None:
    """The worked example: half of the control runs are clean anyway."""

    def evaluate_counts(control: Sequence[int], treatment: Sequence[int]) -> Evaluation:
        made = registered("recv_errors == 0")
        runs = [[signals(recv_errors=count) for count in side] for side in (control, treatment)]
        return evaluate(made, *runs)

    assert evaluate_counts((3, 5, 2, 9), (0, 0, 0, 0)).outcome is Outcome.SUPPORTED
    assert evaluate_counts((3, 5, 2, 9), (1, 1, 2, 1)).outcome is Outcome.REFUTED
    open_one = evaluate_counts((8, 7, 0, 0), (0, 0, 0, 0))
    assert open_one.outcome is Outcome.INCONCLUSIVE
    assert open_one.more_pairs in range(10, 15)
    appeared = evaluate_counts((0, 0, 0, 0), (1, 0, 0, 0)).errors[0]
    assert appeared.appeared()


def test_equal_sides_are_hardly_ever_distinguished_and_ten_percent_is_found() -> None:
    draw = random.Random(0)
    alpha = ranks.next_level(0.05, ())

    def changes(planted: float) -> list[str]:
        def side(centre: float) -> list[float]:
            return [centre * draw.lognormvariate(0, 0.015) for _ in range(4)]

        size = MinEffect(0.02, relative=True)
        return [compare("x", side(1), side(planted), size, alpha).change() for _ in range(300)]

    assert sum(change in ("more", "less") for change in changes(1.0)) <= 15
    assert changes(1.1).count("more") >= 270
    assert changes(0.9).count("less") >= 270


def test_an_interval_covers_the_shift_as_often_as_it_says() -> None:
    draw = random.Random(0)
    missed = 0
    for _ in range(400):
        sides = [[draw.gauss(centre, 1) for _ in range(5)] for centre in (0, 3)]
        _, low, high = ranks.interval(*sides, 0.05)
        assert low is not None
        assert high is not None
        missed += not low <= 3 <= high
    assert missed <= 28


@given(st.integers(1, 6), st.floats(0.01, 0.2))
def test_all_looks_together_stay_below_alpha(looks: int, alpha: float) -> None:
    spent: list[float] = []
    for _ in range(looks):
        spent.append(ranks.next_level(alpha, spent))
    assert sum(spent) <= alpha


@pytest.mark.parametrize("sample", SCIPY["samples"])
def test_results_are_those_of_scipy(sample: dict[str, Any]) -> None:
    sides = sample["control"], sample["treatment"]
    controls, treatments = map(len, sides)
    assert ranks.mann_whitney(controls, treatments) == pytest.approx(sample["p_values"])
    for each in sample["intervals"]:
        assert ranks.interval(*sides, each["alpha"]) == pytest.approx(
            (sample["shift"], *each["ends"])
        )
        level = ranks.attained(controls, treatments, each["alpha"])
        assert level == pytest.approx(each["level"])
        assert ranks.attained(controls, treatments, level) == level
    for positive, expected in enumerate(sample["fisher"]):
        ours = [ranks.fisher((positive, controls), (n, treatments)) for n in range(treatments + 1)]
        assert ours == pytest.approx(expected)


@pytest.mark.parametrize(
    ("spent", "level"), [((), 0.04), ((0.0,), 0.04), ((0.04,), 0.01), ((0.04, 0.03), 0.0)]
)
def test_a_later_evaluation_gets_half_of_what_is_left(spent: Sequence[float], level: float) -> None:
    assert ranks.next_level(0.06, spent) == pytest.approx(level)


@given(st.integers(0, 2**62), st.integers(1, 12))
def test_sides_are_balanced_and_a_longer_order_begins_with_the_shorter(
    seed: int, repeats: int
) -> None:
    order = registered(seed=seed).order(repeats)
    assert order.count(Side.CONTROL) == order.count(Side.TREATMENT) == repeats
    assert registered(seed=seed).order(repeats + 3)[: len(order)] == order


def runs(name: str, values: Sequence[float | None], **others: Any) -> list[Any]:
    return [signals(**{name: value}, **others) for value in values]


@pytest.mark.parametrize(
    ("low", "high", "floor", "change"),
    [
        (0.11, 0.3, None, "more"),
        (0.1, 0.3, None, "unclear"),
        (0.11, 0.3, 0.2, "unclear"),
        (-0.3, -0.11, None, "less"),
        (-0.3, -0.1, None, "unclear"),
        (0.0, 0.0, None, "same"),
        (-0.1, 0.0, None, "unclear"),
        (0.0, 0.1, None, "unclear"),
        (None, 0.0, None, "unclear"),
    ],
)
def test_a_change_must_exceed_the_minimum_effect_and_the_noise(
    low: float | None, high: float, floor: float | None, change: str
) -> None:
    assert Effect("x", (), (), True, 0.1, floor, 0, low, high).change() == change


def test_effects_are_shares_of_the_control_or_in_the_unit_of_the_signal() -> None:
    sides = [19, 20, 20, 21], [29, 30, 30, 31]
    relative = compare("x", *sides, TEN_PERCENT, 0.05)
    assert (relative.shift, relative.low, relative.high) == (0.5, 0.4, 0.6)
    assert all(share in str(relative) for share in ("+50.0 %", "+40.0 %", "+60.0 %"))
    absolute = compare("x", *sides, MinEffect(9, relative=False), 0.05)
    assert (absolute.shift, absolute.low, absolute.high) == (10, 8, 12)
    assert absolute.amount(absolute.shift) == "+10"
    assert "2 runs" in str(compare("x", [1, 2, None], [3, 4, 5], TEN_PERCENT, 0.05))


@pytest.mark.parametrize(
    ("treatment", "outcome"),
    [
        ((5, 5, 5, 5), "supported"),
        ((9, 9, 9, 9), "refuted"),
        ((8, 8, 8, 8), "inconclusive"),
        ((5, 5, 5, 9), "inconclusive"),
    ],
)
@pytest.mark.parametrize("rises", [True, False])
def test_a_signal_may_be_expected_to_rise_or_to_fall(
    monkeypatch: pytest.MonkeyPatch, treatment: Sequence[float], outcome: str, rises: bool
) -> None:
    monkeypatch.setattr(ranks, "MORE_PAIRS", ())
    expected = "sent_rate > 10" if rises else "sent_rate < 10"
    plan = registered(expected, min_effect=MinEffect(2, relative=False))
    values = [20 - value if rises else value for value in treatment]
    result = evaluate(plan, runs("sent_rate", [10] * 4), runs("sent_rate", values))
    assert result.outcome == outcome
    assert str(result.comparisons[0]) in result.why


@pytest.mark.parametrize(
    ("control", "treatment", "outcome", "more"),
    [
        ((3,), (0,), "inconclusive", 3),
        ((3, 3), (0, 0), "inconclusive", 2),
        ((3, 3, 3, 3), (0, 1, 1, 1), "inconclusive", None),
        ((None,) * 4, (0, 0, 0, 0), "inconclusive", None),
        ((3, 3, 3, 3), (None,) * 4, "inconclusive", None),
    ],
)
def test_counts_that_decide_nothing(
    control: Sequence[int | None], treatment: Sequence[int | None], outcome: str, more: int | None
) -> None:
    sides = runs("recv_errors", control), runs("recv_errors", treatment)
    result = evaluate(registered("recv_errors == 0"), *sides)
    assert (result.outcome, result.more_pairs) == (outcome, more)
    assert str(result.held) in result.why


@pytest.mark.parametrize(("rate", "outcome"), [(200, "supported"), (102, "refuted")])
def test_every_part_of_an_expectation_must_be_supported(rate: int, outcome: str) -> None:
    control = runs("recv_errors", [3] * 4, sent_rate=100)
    treatment = runs("recv_errors", [0] * 4, sent_rate=rate)
    plan = registered("recv_errors == 0 and sent_rate > 101")
    assert evaluate(plan, control, treatment).outcome == outcome


def test_a_falsification_test_of_its_own_refutes_what_was_expected() -> None:
    result = evaluated([0.5] * 4, [1.0] * 4, falsified_if="send_errors == 0")
    assert result.outcome is Outcome.REFUTED
    assert "send_errors == 0" in result.why


def test_a_second_evaluation_needs_more_runs_than_the_first() -> None:
    sides = [runs("achieved_rate_ratio", [value] * 4) for value in (0.5, 1.0)]
    first = evaluate(registered(), *sides)
    second = evaluate(registered(), *sides, spent=[first.level])
    assert (first.outcome, second.outcome, second.more_pairs) == ("supported", "inconclusive", 1)


@pytest.mark.parametrize(
    ("name", "control", "treatment", "listed", "appeared"),
    [
        ("send_errors", (0, 0), (0, 0), False, False),
        ("send_errors", (0, 0), (0, 2), True, True),
        ("send_errors", (1, 0), (0, 2), True, False),
        ("send_errors", (1, 1), (None, None), True, False),
        ("send_errors", (None, None), (None, None), True, False),
        ("sendack_errors", (0, 0), (0, None), True, False),
        ("sendack_errors", (None, None), (None, None), False, False),
        ("messages_sent", (0, 0), (5, 5), False, False),
    ],
)
def test_an_unknown_error_count_is_not_zero(
    name: str, control: Any, treatment: Any, listed: bool, appeared: bool
) -> None:
    errors = evaluate(registered(), runs(name, control), runs(name, treatment)).errors
    assert errors == ((Count(name, control, treatment),) if listed else ())
    assert any(error.appeared() for error in errors) is appeared


def test_runs_without_a_count_are_not_shown_as_free_of_errors() -> None:
    text = str(Count("errors", (7, 0, 0), (None,) * 4))
    assert [word for word in text.split() if word.isdigit()] == ["1", "3", "4"]


def test_further_runs_are_drawn_like_those_so_far() -> None:
    def drawn() -> list[float]:
        values = []

        def decides(control: Sequence[float], treatment: Sequence[float]) -> bool:
            values.extend(treatment[3:])
            # Exactly four draws in five.
            return len(control) == 6 and len(values) % 5 > 0

        assert ranks.more_pairs([9, 10, 11], [93, 100, 107], decides) == 3
        return values

    values = drawn()
    assert (fmean(values), stdev(values)) == pytest.approx((100, 5), abs=0.3)
    assert drawn() == values


def test_the_noise_floor_is_what_equal_sides_rarely_exceed() -> None:
    assert ranks.noise_floor([1, 2, 3, 4, 5], 3) is None
    assert ranks.noise_floor([1, 4], 1) == 3
    # The difference of two uniform values exceeds 1 - sqrt(0.05) one time in twenty.
    values = [n / 1000 for n in range(1000)]
    floor = ranks.noise_floor(values, 1)
    assert floor == pytest.approx(0.776, abs=0.03)
    assert ranks.noise_floor(values, 1) == floor


def test_seeds_draw_both_kinds_of_blocks() -> None:
    orders = {"".join(side[0] for side in registered(seed=n).order(2)) for n in range(20)}
    assert orders == {"cttc", "tcct"}


def test_no_more_runs_are_asked_for_if_the_effect_is_within_the_noise(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr(ranks, "MORE_PAIRS", (2,))
    sides = [0.8] * 2, [0.95] * 2
    assert evaluated(*sides).more_pairs == 2
    assert evaluated(*sides, equal_runs=[0.5, 1.0] * 2).more_pairs is None


def test_a_p_value_equal_to_the_level_decides(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(ranks, "next_level", lambda *_: 2 / 70)
    sides = runs("recv_errors", [3] * 4), runs("recv_errors", [0] * 4)
    assert evaluate(registered("recv_errors == 0"), *sides).outcome is Outcome.SUPPORTED


@pytest.mark.parametrize("effect", [TEN_PERCENT, MinEffect(10, relative=False)])
def test_side_by_side_an_interval_is_not_narrowed_or_widened_by_earlier_looks(
    effect: MinEffect,
) -> None:
    plan = registered("sent_rate > 120", together=True, min_effect=effect)
    control = runs("sent_rate", [100, 90, 110, 100])
    treatment = runs("sent_rate", [150, 136, 164, 151])
    first = evaluate(plan, control, treatment)
    assert first.outcome is Outcome.SUPPORTED
    assert first.comparisons[0].shift == pytest.approx(0.5 if effect.relative else 50, rel=0.02)
    assert evaluate(plan, control, treatment, spent=[0.03, 0.01]).comparisons == first.comparisons
    early = evaluate(plan, control[:2], treatment[:2])
    assert (early.outcome, early.more_pairs) == (Outcome.INCONCLUSIVE, 1)
    # One pair can't tell the sides from their places, so it spends nothing of alpha.
    assert evaluate(plan, control[:1], treatment[:1]).level == 0 < early.level
