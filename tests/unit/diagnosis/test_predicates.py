from __future__ import annotations

from typing import Any

import pytest
from hypothesis import given
from hypothesis import strategies as st

from wktriage.core.errors import UnknownSignalError, UsageError
from wktriage.core.model import Signal, SignalSet, Tri
from wktriage.diagnosis import predicates

CATALOGUE = {
    "a": {"scope": "cluster"},
    "b": {"scope": "cluster"},
    "n": {"scope": "node"},
    "both": {"scope": "both"},
}
NODES = ("wk-node1", "wk-node2", "wk-node3")


def signals(values: dict[str, Any], per_node: dict[str, list[Any]] | None = None) -> SignalSet:
    found = SignalSet(names=CATALOGUE, nodes=NODES)
    for name, value in values.items():
        found.add(Signal(name, "count", value))
    for name, row in (per_node or {}).items():
        for node, value in zip(NODES, row, strict=True):
            found.add(Signal(name, "count", value, node=node))
    return found


def tri(raw: Any, found: SignalSet) -> Tri:
    return predicates.parse(raw, "test", CATALOGUE).evaluate(found).tri


def compared(*names: str) -> st.SearchStrategy[dict[str, Any]]:
    operators = st.sampled_from(list(predicates.OPERATORS))
    fields = {"signal": st.sampled_from(names), "op": operators, "value": st.integers(0, 3)}
    return st.fixed_dictionaries(fields)


def one(key: str, inner: st.SearchStrategy[Any]) -> st.SearchStrategy[dict[str, Any]]:
    return st.fixed_dictionaries({key: inner})


TREES = st.recursive(
    compared("a", "b", "both") | one("any_node", compared("n")) | one("all_nodes", compared("n")),
    lambda inner: (
        one("all", st.lists(inner, min_size=1, max_size=3))
        | one("any", st.lists(inner, min_size=1, max_size=3))
        | one("not", inner)
    ),
    max_leaves=8,
)
MAYBE = st.one_of(st.none(), st.integers(0, 3))
WORLD = st.tuples(MAYBE, MAYBE, MAYBE, st.lists(MAYBE, min_size=3, max_size=3))


def world(values: tuple[Any, Any, Any, list[Any]]) -> SignalSet:
    a, b, both, row = values
    return signals({"a": a, "b": b, "both": both}, {"n": row})


@given(TREES, WORLD, st.tuples(*[st.integers(0, 3)] * 6))
def test_evidence_never_flips_what_was_decided_without_it(
    tree: Any, values: Any, filler: tuple[int, ...]
) -> None:
    a, b, both, row = values
    before = tri(tree, world(values))
    full = (
        filler[0] if a is None else a,
        filler[1] if b is None else b,
        filler[2] if both is None else both,
        [f if v is None else v for f, v in zip(filler[3:], row, strict=True)],
    )
    after = tri(tree, world(full))
    assert after is not Tri.UNKNOWN
    if before is not Tri.UNKNOWN:
        assert after is before


A = {"signal": "a", "op": ">", "value": 1}


@pytest.mark.parametrize(
    ("raw", "values", "expected"),
    [
        (A, {"a": None}, Tri.UNKNOWN),
        ({"not": A}, {"a": None}, Tri.UNKNOWN),
        ({"all": [A, {"not": A}]}, {"a": 2}, Tri.NO),
        ({"any": [A, {"not": A}]}, {"a": 2}, Tri.YES),
        ({"known": "a"}, {"a": None}, Tri.NO),
        ({"seen": A}, {"a": None}, Tri.NO),
        (A, {"a": float("nan")}, Tri.UNKNOWN),
        (A, {"a": "text"}, Tri.UNKNOWN),
        (A, {"a": True}, Tri.UNKNOWN),
        ({"signal": "a", "op": ">", "other_signal": "b"}, {"a": 2, "b": 1}, Tri.YES),
        ({"signal": "a", "op": ">", "other_signal": "b"}, {"a": 2, "b": None}, Tri.UNKNOWN),
    ],
)
def test_what_cannot_be_compared_is_unknown(raw: Any, values: Any, expected: Tri) -> None:
    assert tri(raw, signals(values)) is expected


def test_nodes_are_those_for_which_the_quantifier_holds() -> None:
    found = signals({}, {"n": [1, None, 5]})
    raw = {"any_node": {"signal": "n", "op": ">", "value": 2}}
    result = predicates.parse(raw, "t", CATALOGUE).evaluate(found)
    assert result.tri is Tri.YES
    assert result.nodes == ("wk-node3",)
    inverted = predicates.parse({"not": {"not": raw}}, "t", CATALOGUE).evaluate(found)
    assert inverted.nodes == ()


def test_a_name_that_is_not_in_the_catalogue_is_a_mistake_and_not_unknown() -> None:
    some = signals({"a": 1})
    for ask in (some.get, some.per_node, some.value):
        with pytest.raises(UnknownSignalError, match="'bth'; did you mean 'both'"):
            ask("bth")
    with pytest.raises(UnknownSignalError):
        some.add(Signal("c", "count", 1))
    assert some.get("b") is None


@pytest.mark.parametrize(
    ("raw", "place"),
    [
        ({"signal": "aa", "op": ">", "value": 1}, "did you mean 'a'?"),
        ({"all": [{"signal": "a", "op": "=>", "value": 1}]}, "f.yml/all/0/op"),
        ({"signal": "n", "op": ">", "value": 1}, "any_node"),
        ({"signal": "a", "op": ">"}, "either value or other_signal"),
    ],
)
def test_errors_name_file_and_place(raw: Any, place: str) -> None:
    with pytest.raises(UsageError) as caught:
        predicates.parse(raw, "f.yml", CATALOGUE)
    assert "f.yml" in str(caught.value)
    assert place in str(caught.value)


@given(st.lists(TREES, min_size=1, max_size=4), WORLD)
def test_de_morgan(items: list[Any], values: Any) -> None:
    found = world(values)
    negated = [{"not": i} for i in items]
    assert tri({"not": {"all": items}}, found) is tri({"any": negated}, found)
    assert tri({"not": {"any": items}}, found) is tri({"all": negated}, found)


def test_no_nodes_known_is_unknown() -> None:
    empty = SignalSet(names=CATALOGUE)
    assert tri({"all_nodes": {"signal": "n", "op": ">", "value": 0}}, empty) is Tri.UNKNOWN


def test_what_can_never_be_evaluated_is_refused() -> None:
    for raw, why in (
        ({"all": [{"signal": "a", "op": "=>", "value": 1}]}, "f.yml/all/0/op"),
        ({"signal": "n", "op": ">", "value": 1}, "any_node"),
        ({"signal": "a", "op": ">"}, "either value or other_signal"),
    ):
        with pytest.raises(UsageError, match=why):
            predicates.parse(raw, "f.yml", CATALOGUE)


@pytest.mark.parametrize(("known", "missing"), [("a", "b"), ("b", "a"), ("", "ab")])
def test_the_missing_side_of_a_comparison_is_named(known: str, missing: str) -> None:
    parsed = predicates.parse({"signal": "a", "op": "<", "other_signal": "b"}, "test", CATALOGUE)
    assert parsed.evaluate(signals(dict.fromkeys(known, 1))).undecided == tuple(missing)
