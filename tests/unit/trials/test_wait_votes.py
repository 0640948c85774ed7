"""Which waits within a pair count as a vote, and which votes decide a comparison."""

from __future__ import annotations

from collections.abc import Callable, Mapping

import pytest
from tests.unit.profiles.test_path_costs import USUAL, Waits
from tests.unit.profiles.test_path_costs import costs as paths

from wktriage.bundle.message_paths import Traced
from wktriage.case.document import LATENCY, LIMITS, TAIL, Answer, Run, WaitChange
from wktriage.case.registration import BundleRef
from wktriage.diagnosis import signals
from wktriage.trials.decisions import costs, waits

Build = Callable[[int], Waits]


def waiting(every: int = 1, **milliseconds: float) -> Build:
    added: Waits = [("lock", function, ms) for function, ms in milliseconds.items()]
    return lambda number: USUAL + added * (number % every == 0)


@pytest.mark.parametrize(
    ("base", "head", "expected"),
    [
        pytest.param(waiting(), waiting(a=3), {(LATENCY, "a", True)}, id="new"),
        pytest.param(waiting(a=3), waiting(), {(LATENCY, "a", False)}, id="gone"),
        pytest.param(waiting(), waiting(a=0.5), set(), id="too small"),
        pytest.param(
            waiting(a=5),
            lambda number: [*waiting(b=5)(number), ("disk", "slow", 0.3), ("cpu", "encode", 2)],
            set(),
            id="moved, on a slower cluster",
        ),
        pytest.param(waiting(), waiting(100, a=60), {(TAIL, "a", True)}, id="two stalls"),
        pytest.param(waiting(), waiting(200, a=60), set(), id="one stall"),
        pytest.param(waiting(50, a=60), waiting(50, b=60), set(), id="moved stalls"),
        pytest.param(
            waiting(50, a=60), waiting(50, a=140), {(TAIL, "a", True)}, id="longer stalls"
        ),
    ],
)
def test_votes_of_a_pair(base: Build, head: Build, expected: set[object]) -> None:
    sides = (Traced({}, {}, {"send": paths(side)}, 100, True, True) for side in (base, head))
    assert {(w.signal, w.function, w.seconds > 0) for w in waits.within_pair(*sides)} == expected


def answer(votes: str, factors: Mapping[str, float]) -> Answer:
    """Each character is a pair: head waits longer in a or b, base waits longer in a, or neither."""
    found = {name: (WaitChange(LATENCY, name, f"{name}.go:1", 0.005),) for name in "ab"}
    found |= {"-": (WaitChange(LATENCY, "a", "a.go:1", -0.005),), ".": ()}
    base = Run(BundleRef("", ""), "healthy", values=dict.fromkeys(LIMITS, 1.0))
    values = {**base.values, **factors}
    pairs = [(base, Run(base.bundle, "healthy", values=values, waits=found[v])) for v in votes]
    return costs.answer(pairs, costs.rows(pairs, {}), LIMITS)


@pytest.mark.parametrize("votes", ["aa", "a.a", ".aa", "baa"])
def test_a_repeated_wait_is_worse_only_if_the_latency_rose(votes: str) -> None:
    assert answer(votes, {LATENCY: 1.3}).outcome == "worse"
    for factor in (0.7, 1.05):
        assert answer(votes, {LATENCY: factor}).outcome in ("unclear", "same")


@pytest.mark.parametrize("votes", ["a", "ab", "a-a", "a..a", "--"])
def test_votes_that_chance_or_the_cluster_explain_do_not_decide(votes: str) -> None:
    assert answer(votes, {LATENCY: 1.3}).outcome == "unclear"


def test_false_votes_stay_within_their_share_of_the_error_rate_over_all_looks() -> None:
    vote, rate = [WaitChange(LATENCY, "a", "", 1.0)], waits.FALSE_VOTE_RATE
    undecided = [1.0]  # the probability of each number of votes
    for pairs in range(1, 31):
        steps = zip([*undecided, 0.0], [0.0, *undecided], strict=True)
        undecided = [same * (1 - rate) + fewer * rate for same, fewer in steps]
        for count in range(1, pairs + 1):
            if waits.leading(LATENCY, [vote] * count + [[]] * (pairs - count)).confirmed:
                undecided[count] = 0.0
    assert waits.ALPHA / 2 < 1 - sum(undecided) <= waits.ALPHA


@pytest.mark.parametrize(("votes", "first"), [("a.", LATENCY), ("..", "cost_sent")])
def test_an_unclear_answer_names_the_most_likely_regression(votes: str, first: str) -> None:
    why = answer(votes, {"cost_cpu": 0.5, "cost_sent": 1.1, LATENCY: 1.3, TAIL: 1.5}).why
    assert [name for name in LIMITS if signals.title(name) in why] == [first]
    assert ("a.go:1" in why) is (first == LATENCY)
