"""Parses and evaluates conditions on a run's measured values (signals).

Conditions are used to detect causes, define success criteria and evaluate experiments. They are
written in YAML or JSON. In this grammar, P stands for a nested condition::

    {all: [P, …]}  {any: [P, …]}  {not: P}
    {signal: name, op: ">|>=|<|<=|==|!=", value: X}        or other_signal: name instead of value
    {known: name}  {seen: P}
    {any_node: P}  {all_nodes: P}

A condition evaluates to YES, NO or UNKNOWN, following Kleene's three-valued logic. A comparison
with a missing signal is UNKNOWN, and so is its negation.

- ``known`` tests whether a signal has a value.
- ``seen`` converts UNKNOWN to NO. Use it for optional evidence, but never in success criteria.
- ``any_node`` and ``all_nodes`` evaluate P once per node, using that node's signals.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator, Mapping
from dataclasses import dataclass, field, replace
from typing import Any

from wktriage.core.errors import UsageError
from wktriage.core.model import Citation, Signal, SignalSet, Tri, Value
from wktriage.core.suggestions import did_you_mean

OPERATORS: dict[str, Callable[[Any, Any], bool]] = {
    ">": lambda a, b: a > b,
    ">=": lambda a, b: a >= b,
    "<": lambda a, b: a < b,
    "<=": lambda a, b: a <= b,
    "==": lambda a, b: a == b,
    "!=": lambda a, b: a != b,
}
_FORMS = ("all", "any", "not", "seen", "signal", "known", "any_node", "all_nodes")
_COMPARISON = {"signal", "op", "value", "other_signal"}
_DEPTH = 40

Catalogue = Mapping[str, Mapping[str, Any]]


@dataclass(frozen=True)
class Leaf:
    """The result of comparing one signal with a threshold.

    If the signal was compared with another signal, ``threshold`` is the text ``signal <name>``.
    """

    signal: str
    node: str | None
    op: str
    threshold: Value
    value: Value
    result: Tri
    citations: tuple[Citation, ...] = ()
    since: str | None = None
    since_not_before: str | None = None


@dataclass(frozen=True)
class PredicateResult:
    """The result of evaluating a condition.

    Attributes:
        tri: The overall result, which is YES, NO or UNKNOWN.
        leaves: The results of the individual comparisons.
        nodes: The nodes that meet the condition.
        undecided: The names of the missing signals, if the result is UNKNOWN.
    """

    tri: Tri
    leaves: tuple[Leaf, ...] = ()
    nodes: tuple[str, ...] = ()
    undecided: tuple[str, ...] = ()


@dataclass(frozen=True)
class Predicate:
    """A parsed condition on a run's measurements. Use :func:`parse` to create an instance."""

    form: str
    children: tuple[Predicate, ...] = ()
    name: str = ""
    op: str = "=="
    value: Value = None
    other: str | None = None
    scope: Mapping[str, str] = field(default_factory=dict, repr=False, compare=False)

    def evaluate(self, signals: SignalSet) -> PredicateResult:
        """Evaluate the predicate with a bundle's signals."""
        return _evaluate(self, signals, None)

    def signals(self) -> Iterator[str]:
        """Yield the names of all signals in the tree."""
        if self.name:
            yield self.name
        if self.other:
            yield self.other
        for child in self.children:
            yield from child.signals()


# -- parsing ------------------------------------------------------------------------------------


def parse(raw: Any, where: str, catalogue: Catalogue, *, of_node: bool = False) -> Predicate:
    """Validate a condition that was loaded from YAML or JSON, and return it as a ``Predicate``.

    Args:
        raw: The condition as nested mappings and lists.
        where: The location of the condition, which is used as the prefix of error messages.
        catalogue: The definitions of the available signals.
        of_node: Whether to wrap the condition in ``any_node``, so that it is tested on each node.

    Raises:
        UsageError: The condition is malformed, names an unknown signal, or uses a per-node signal
            outside ``any_node`` or ``all_nodes``.
    """
    scope = {name: str(entry["scope"]) for name, entry in catalogue.items()}
    inner = _parse(raw, where, scope, in_node=of_node, depth=0)
    return Predicate("any_node", (inner,), scope=scope) if of_node else inner


def _parse(
    raw: Any, where: str, scope: Mapping[str, str], *, in_node: bool, depth: int
) -> Predicate:
    if depth > _DEPTH:
        raise UsageError(f"{where}: nested deeper than {_DEPTH}")
    if not isinstance(raw, Mapping):
        raise UsageError(f"{where}: expected a mapping such as {{signal: …}}, found {raw!r:.80}")
    forms = [f for f in _FORMS if f in raw]
    if len(forms) != 1:
        raise UsageError(f"{where}: needs exactly one of {', '.join(_FORMS)}, has {list(raw)!r}")
    form, inner = forms[0], raw[forms[0]]
    if extra := set(map(str, raw)) - (_COMPARISON if form == "signal" else {form}):
        raise UsageError(f"{where}: {', '.join(sorted(extra))} can't be combined with {form}")
    if form in ("signal", "known"):
        name = _signal(inner, f"{where}/{form}", scope, in_node=in_node)
        return _comparison(raw, where, Predicate(form, name=name, scope=scope), in_node=in_node)
    items = inner if form in ("all", "any") else [inner]
    if not isinstance(items, list) or not items:
        raise UsageError(f"{where}/{form}: needs a non-empty list")
    of_node = form in ("any_node", "all_nodes")
    if of_node and in_node:
        raise UsageError(f"{where}: {form} can't be inside any_node or all_nodes")
    children = tuple(
        _parse(
            item,
            f"{where}/{form}/{place}" if items is inner else f"{where}/{form}",
            scope,
            in_node=in_node or of_node,
            depth=depth + 1,
        )
        for place, item in enumerate(items)
    )
    return Predicate(form, children, scope=scope)


def _comparison(raw: Mapping[str, Any], where: str, left: Predicate, *, in_node: bool) -> Predicate:
    if left.form == "known":
        return left
    if ("value" in raw) == ("other_signal" in raw):
        raise UsageError(f"{where}: needs either value or other_signal")
    if raw.get("op") not in OPERATORS:
        raise UsageError(f"{where}/op: {raw.get('op')!r} must be one of {' '.join(OPERATORS)}")
    if "other_signal" in raw:
        other = _signal(raw["other_signal"], f"{where}/other_signal", left.scope, in_node=in_node)
        return replace(left, op=raw["op"], other=other)
    if not isinstance(raw["value"], (int, float, bool, str)):
        raise UsageError(f"{where}/value: needs a number, text, true or false")
    return replace(left, op=raw["op"], value=raw["value"])


def _signal(name: Any, where: str, scope: Mapping[str, str], *, in_node: bool) -> str:
    if not isinstance(name, str) or name not in scope:
        hint = did_you_mean(name, scope)
        raise UsageError(f"{where}: unknown signal {name!r}{hint}")
    if scope[name] == "node" and not in_node:
        raise UsageError(
            f"{where}: {name} has one value per node. Put the condition inside any_node or "
            "all_nodes."
        )
    return name


# -- evaluation ---------------------------------------------------------------------------------


def kleene_and(values: list[Tri]) -> Tri:
    """Return NO if any value is NO, YES if all are YES, else UNKNOWN."""
    if Tri.NO in values:
        return Tri.NO
    return Tri.UNKNOWN if Tri.UNKNOWN in values else Tri.YES


def kleene_or(values: list[Tri]) -> Tri:
    """Return YES if any value is YES, NO if all are NO, else UNKNOWN."""
    return ~kleene_and([~v for v in values])


def _evaluate(p: Predicate, signals: SignalSet, node: str | None) -> PredicateResult:
    if p.form in ("any_node", "all_nodes"):
        return _quantifier(p, signals)
    if p.form == "signal":
        leaf = _compare(p, signals, node)
        sides = ((name, _lookup(p, name, signals, node)) for name in p.signals())
        missing = (name for name, side in sides if side is None or side.value is None)
        undecided = (tuple(missing) or (p.name,)) if leaf.result is Tri.UNKNOWN else ()
        return PredicateResult(leaf.result, (leaf,), undecided=undecided)
    if p.form == "known":
        signal = _lookup(p, p.name, signals, node)
        known = signal is not None and signal.value is not None
        leaf = _leaf(p, node, True, signal, Tri.from_bool(known))
        return PredicateResult(leaf.result, (leaf,))
    parts = [_evaluate(child, signals, node) for child in p.children]
    leaves = tuple(leaf for part in parts for leaf in part.leaves)
    if p.form == "not":
        # Return no nodes, because they match the inner predicate and not its negation.
        return PredicateResult(~parts[0].tri, leaves, undecided=parts[0].undecided)
    if p.form == "seen":
        return PredicateResult(Tri.from_bool(parts[0].tri is Tri.YES), leaves, parts[0].nodes)
    tris = [part.tri for part in parts]
    tri = kleene_and(tris) if p.form == "all" else kleene_or(tris)
    names = dict.fromkeys(n for part in parts if part.tri is Tri.YES for n in part.nodes)
    return PredicateResult(tri, leaves, tuple(names), _undecided(tri, parts))


def _undecided(tri: Tri, parts: Iterable[PredicateResult]) -> tuple[str, ...]:
    if tri is not Tri.UNKNOWN:
        return ()
    return tuple(dict.fromkeys(name for part in parts for name in part.undecided))


def _quantifier(p: Predicate, signals: SignalSet) -> PredicateResult:
    child = p.children[0]
    parts = {node: _evaluate(child, signals, node) for node in signals.nodes}
    leaves = tuple(leaf for part in parts.values() for leaf in part.leaves)
    tris = [part.tri for part in parts.values()]
    if not tris:
        return PredicateResult(Tri.UNKNOWN)
    tri = kleene_or(tris) if p.form == "any_node" else kleene_and(tris)
    names = tuple(n for n, e in parts.items() if e.tri is Tri.YES)
    return PredicateResult(tri, leaves, names, _undecided(tri, parts.values()))


def _lookup(p: Predicate, name: str, signals: SignalSet, node: str | None) -> Signal | None:
    return signals.get(name, None if p.scope.get(name) == "cluster" else node)


def _compare(p: Predicate, signals: SignalSet, node: str | None) -> Leaf:
    signal = _lookup(p, p.name, signals, node)
    if p.other is None:
        return _leaf(p, node, p.value, signal, _test(p.op, signal, p.value))
    other = _lookup(p, p.other, signals, node)
    right = other.value if other is not None else None
    return _leaf(p, node, f"signal {p.other}", signal, _test(p.op, signal, right))


def _test(op: str, signal: Signal | None, right: Value) -> Tri:
    left = signal.value if signal is not None else None
    if left is None or right is None or left != left or right != right:
        return Tri.UNKNOWN
    if any(isinstance(left, kind) != isinstance(right, kind) for kind in (str, bool)):
        return Tri.UNKNOWN
    return Tri.from_bool(OPERATORS[op](left, right))


def _leaf(
    p: Predicate, node: str | None, threshold: Value, signal: Signal | None, result: Tri
) -> Leaf:
    op = "known" if p.form == "known" else p.op
    if signal is None:
        return Leaf(p.name, node, op, threshold, None, result)
    moments = signal.since, signal.since_not_before
    return Leaf(
        p.name, signal.node, op, threshold, signal.value, result, signal.citations, *moments
    )
