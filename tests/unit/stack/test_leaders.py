"""When the leaders of the slots count as settled. The orders are those of real starts."""

from __future__ import annotations

from typing import Any

import pytest

from wkhost.wk_leaders import UNCHANGED_SECONDS, Leaders


def view(leaders: str, term: int = 2, nodes: int = 3) -> dict[str, Any]:
    same = {"term": term, "replicas": list(range(1, nodes + 1))}
    return {"slots": [{"slot_id": n, "leader_id": int(x), **same} for n, x in enumerate(leaders)]}


def test_leaders_in_the_controllers_order_need_no_wait() -> None:
    assert Leaders().why_unsettled([view("2132132132")] * 3, 100) is None
    assert Leaders().why_unsettled([view("1", nodes=1)], 100) is None


@pytest.mark.parametrize("order", ["2133132132", "2122122122", "2132132133", "213"])
def test_any_other_order_has_to_last(order: str) -> None:
    leaders = Leaders()
    assert leaders.why_unsettled([view(order)], 100)
    assert leaders.why_unsettled([view(order, term=3)], 105)
    assert leaders.why_unsettled([view(order, term=3)], 104 + UNCHANGED_SECONDS)
    assert leaders.why_unsettled([view(order, term=3)], 105 + UNCHANGED_SECONDS) is None


@pytest.mark.parametrize("orders", [["2132032132"], ["2132132132", "2133132132"], [""]])
def test_no_time_settles_a_slot_without_one_leader(orders: list[str]) -> None:
    leaders = Leaders()
    assert all(leaders.why_unsettled(list(map(view, orders)), now) for now in (100, 1000))
