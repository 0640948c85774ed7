"""Compares the capacity of two commits: a search for each, in turn, since each fills the hosts.

A machine's speed can change by more than a bracket is wide. So a difference only counts if it shows
again in the opposite order.
"""

from __future__ import annotations

import math

from wktriage.case.capacity import Capacity
from wktriage.case.document import Answer, Direction
from wktriage.case.registration import Variable
from wktriage.case.store import Case
from wktriage.diagnosis.text import show
from wktriage.report import comment
from wktriage.request.code import CODE
from wktriage.run.verdicts import cached_verdict
from wktriage.trials.designs import rates
from wktriage.trials.engine import Plan

HIDDEN = 1.6
"""The largest ratio of two capacities that still counts as the same. Two brackets of 25 % that
touch can hide 1.56."""


def direction(base: Capacity, head: Capacity) -> Direction:
    """Return how the head's bracket lies to the base's."""
    (base_low, base_high), (head_low, head_high) = _ends(base), _ends(head)
    if head_high <= base_low:
        return "worse"
    if base_high <= head_low:
        return "better"
    if min(base_low, head_low) >= base.max_rate:
        return "same"
    return "same" if min(base_high, base.max_rate) <= HIDDEN * head_low else "unclear"


def _ends(found: Capacity) -> tuple[float, float]:
    return found.lower.rate if found.lower else 0.0, found.upper.rate if found.upper else math.inf


def step(case: Case, base: rates.Search, head: rates.Search) -> Plan | Answer:
    """Return the next trial or the answer, which is also written as a comment.

    Raises BuildError.
    """
    searches = {"base": base, "head": head}
    variable = Variable(CODE, "code", CODE, base.run[CODE], head.run[CODE])
    if not case.document.trials:
        for search in searches.values():
            case.keep(*search.bench.build(search.run[CODE]))
    rounds: list[dict[str, rates.Result]] = []
    for order in (("base", "head"), ("head", "base")):
        rounds.append({})
        for side in order:
            beside = (rounds[0]["base"].first, variable) if side == "head" else None
            found = searches[side].step(case, f"capacity/{side}/{len(rounds)}", beside)
            if isinstance(found, Plan):
                return found
            if isinstance(found, Answer):
                return _published(case, Answer("unclear", found.why, found.next))
            rounds[-1][side] = found
        if _direction(rounds[0]) in ("same", "unclear"):
            break
    return _published(case, _answer(rounds))


def _direction(pair: dict[str, rates.Result]) -> Direction:
    if any(each.client_limited for each in pair.values()):
        return "unclear"
    return direction(pair["base"].capacity, pair["head"].capacity)


def _answer(rounds: list[dict[str, rates.Result]]) -> Answer:
    seen = set(map(_direction, rounds))
    outcome = seen.pop() if len(seen) == 1 else "unclear"
    head, base = (
        " and then ".join(_bracket(pair[side].capacity) for pair in rounds)
        for side in ("head", "base")
    )
    limit = show(rounds[0]["base"].capacity.p99, "s")
    why = f"With a p99 under {limit}, the head carries {head} messages/s, and the base {base}."
    details = tuple(
        f"What gives first in the {side}: {cached_verdict(found.failing.root)['headline']}"
        for side, found in rounds[0].items()
        if found.failing
    )
    then = {
        "same": ("Without --capacity, regress sees far smaller changes: in what a message costs.",),
        "unclear": ("Find out what else uses the machine, and what limits the load generator.",),
    }
    return Answer(outcome, why, then.get(outcome, ()), details)


def _bracket(found: Capacity) -> str:
    low, high = _ends(found)
    return f"at least {low:g}" if math.isinf(high) else f"{low:g} to {high:g}"


def _published(case: Case, answer: Answer) -> Answer:
    method = "Each commit had its own capacity search, one after the other."
    comment.write(case, answer, " ".join((method, *answer.details)), (), None)
    return answer
