"""Whether head is worse than base: the error rates, and what failed runs mean."""

from __future__ import annotations

import json
import math
from pathlib import Path
from random import Random

import pytest
from tools.noise import error_rates
from tools.noise.error_rates import LEARNED, NEW, OUTDATED, Machine

from wktriage.case.document import LIMITS, MOVED, Run
from wktriage.case.registration import BundleRef
from wktriage.trials.decisions import costs, noise, sequential
from wktriage.trials.decisions.sequential import Variance


@pytest.mark.parametrize(
    "machine",
    [
        Machine("normal", 4, NEW),
        Machine("normal", 2, LEARNED),
        Machine("normal", 4, OUTDATED),
        Machine("heavy tails", 0.5, NEW),
        Machine("heavy tails", 2, LEARNED),
    ],
    ids=str,
)
def test_error_rates_hold_over_all_signals_and_looks(machine: Machine) -> None:
    alarms, _, _ = error_rates.shares(machine.results(100, changed=False))
    _, missed, _ = error_rates.shares(machine.results(100, changed=True))
    assert alarms <= error_rates.FALSE_ALARMS
    assert missed <= error_rates.MISSES


@pytest.mark.parametrize(
    "machine", [Machine("normal", 1, LEARNED), Machine("normal", 2, NEW)], ids=str
)
def test_a_gain_does_not_hide_a_regression(machine: Machine) -> None:
    assert error_rates.passed(machine.results(60, changed=True, gain=True)) <= error_rates.MISSES


def test_a_new_machine_finds_five_of_six_waits_within_three_pairs() -> None:
    assert Machine("normal", 1, NEW).found_early(60) >= 5 / 6


def test_a_machine_that_knows_its_noise_decides_as_well_and_sooner() -> None:
    new, learned = (
        error_rates.shares(Machine("normal", 1, knows).results(60, changed=True))
        for knows in (NEW, LEARNED)
    )
    assert min(new[0], learned[0]) >= 0.9
    assert learned[2] < new[2]


@pytest.mark.parametrize(("count", "degrees"), [(5, 0), (2, 8), (12, 3)])
def test_at_the_end_of_an_interval_the_published_e_value_is_one_over_alpha(
    count: int, degrees: int
) -> None:
    random = Random(count)
    logs = [random.gauss(0.1, 0.01) for _ in range(count)]
    variance = Variance.from_sample(logs).value
    shift, low, high = sequential.interval(logs, 0.01, Variance(variance, degrees))
    assert math.log1p(shift) == pytest.approx(sum(logs) / count)
    assert low < shift < high
    freedom, shrinkage = count - 1 + degrees, 0.25 / (0.25 + count)
    for end in (low, high):
        t_squared = count * (math.log1p(shift) - math.log1p(end)) ** 2 / variance
        ratio = (1 + t_squared / freedom) / (1 + shrinkage * t_squared / freedom)
        assert math.sqrt(shrinkage * ratio ** (freedom + 1)) == pytest.approx(100)


@pytest.mark.parametrize(
    ("logs", "earlier"),
    [([0.5], Variance(1e-6, 8)), ([0.5, 0.5], Variance()), ([-4.0, 4.0], Variance(1e-6, 8))],
    ids=["one pair", "two that agree on a new machine", "too wide to mean anything"],
)
def test_too_few_pairs_have_no_interval(logs: list[float], earlier: Variance) -> None:
    assert sequential.interval(logs, 0.01, earlier)[1:] == (None, None)


def test_one_outlier_is_no_change_even_on_a_quiet_machine() -> None:
    _, low, high = sequential.interval([0.0, 0.3], 0.01, Variance(0.01**2, 8))
    assert low < 0 < high


def test_only_known_values_have_a_ratio_and_zero_has_one_too() -> None:
    pairs = [(None, 1), (1, None), (0, 1), (2, 4), (1, 0), (1, 1e9)]
    assert sequential.log_ratios(pairs) == pytest.approx([math.log(r) for r in (2, 0.01, 100)])


def test_a_machine_learns_from_its_newest_comparisons() -> None:
    newer, older = ({"x": Variance(value, noise.REMEMBERED_DEGREES // 2)} for value in (1.0, 3.0))
    assert noise.learned([newer, older, older]) == {"x": Variance(2.0, noise.TRUSTED_DEGREES)}
    assert noise.learned([{"x": Variance(1.0, 1)}, {"y": Variance()}]) == {
        "x": Variance(1.0, 1),
        "y": Variance(),
    }


def test_only_samples_of_other_comparisons_at_a_similar_rate_are_recalled(tmp_path: Path) -> None:
    for name, rate, value in (("own", 50, 7.0), ("slower", 30, 1.0), ("much-faster", 150, 9.0)):
        noise.Memory(tmp_path, f"{name}.json", rate).remember({"x": Variance(value, 2)})
    (tmp_path / "damaged.json").write_text("{")
    assert noise.Memory(tmp_path, "own.json", 50).recall() == {"x": Variance(1.0, 2)}


def run(values: dict[str, float], failure: str | None = None) -> Run:
    return Run(BundleRef("", ""), "healthy", failure=failure, values=values)


def outcome(pairs: costs.Pairs, learned: noise.Noise, deciding: object = LIMITS) -> str:
    return costs.answer(pairs, costs.rows(pairs, learned), deciding).outcome


@pytest.mark.parametrize("deciding", [LIMITS, ()], ids=["by costs", "by an expectation"])
@pytest.mark.parametrize(
    ("base", "head", "expected"),
    [
        ("...", "...", "same"),
        ("..", "xx", "unclear"),
        ("...", "xxx", "worse"),
        ("xxx", "...", "better"),
        ("...", "xx.", "unclear"),
        (".........", "xx.xxxxxx", "worse"),
        ("...", "x..", "flaky"),
        ("x..", ".x.", "flaky"),
        ("x", "x", "unclear"),
        ("xx", "xx", "both_fail"),
        ("x...", "x...", "same"),
    ],
)
def test_failed_runs(base: str, head: str, expected: str, deciding: object) -> None:
    runs = {".": run(dict.fromkeys(LIMITS, 1.0)), "x": run(dict.fromkeys(LIMITS, 1.0), "failed")}
    pairs = [(runs[one], runs[other]) for one, other in zip(base, head, strict=True)]
    assert outcome(pairs, dict.fromkeys(LIMITS, Variance(1e-6, 8)), deciding) == expected


def test_real_comparisons_keep_their_answer_or_ask_for_more_pairs() -> None:
    file = Path(__file__).parents[3] / "docs" / "measurements" / "comparisons.jsonl"
    recorded = [json.loads(line) for line in file.read_text().splitlines()]
    series = [[(run(base), run(head)) for base, head in each["pairs"]] for each in recorded]
    decided = set()
    for each, pairs in zip(recorded, series, strict=True):
        others = [costs.variances(other) for other in series if other is not pairs]
        for count in range(2, len(pairs) + 1):
            now = outcome(pairs[:count], noise.learned(others))
            assert now in (each["outcome"], costs.UNCLEAR), each["label"]
            decided.add(now)
    assert decided & set(MOVED)
    assert "same" in decided


def test_a_head_that_delivers_nothing_is_worse() -> None:
    base, head = (run(dict.fromkeys(LIMITS, 1.0) | {"deliveries_per_message": n}) for n in (1, 0))
    assert outcome([(base, head)] * 3, {}, ()) == "worse"
