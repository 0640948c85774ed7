"""Parses predicates written as text: ``achieved_rate_ratio >= 0.95 and send_errors == 0``.

The syntax is like Python's. A comparison is between a signal and a number, ``true``, ``false``, a
``'text'`` or another signal. Comparisons are combined with ``and``, ``or`` and ``not``, and with
``any_node(...)``, ``all_nodes(...)``, ``seen(...)`` and ``known(signal)``, which
:mod:`wktriage.diagnosis.predicates` explains.
"""

from __future__ import annotations

import ast
from collections.abc import Mapping
from typing import Any

from wktriage.core.errors import UsageError
from wktriage.diagnosis import predicates
from wktriage.diagnosis.predicates import Catalogue, Predicate

_LONGEST = 1000
_OPERATORS = {
    ast.Gt: ">",
    ast.GtE: ">=",
    ast.Lt: "<",
    ast.LtE: "<=",
    ast.Eq: "==",
    ast.NotEq: "!=",
}
_QUANTIFIERS = ("any_node", "all_nodes", "seen")


def parse(text: str, what: str, catalogue: Catalogue) -> Predicate:
    """Parse a condition such as ``send_errors == 0`` into a ``Predicate``.

    Raises:
        UsageError: The syntax is invalid or a signal is unknown. The ``what`` argument is used as
            the prefix of the error message.
    """
    return predicates.parse(tree(text, what), what, catalogue)


def tree(text: str, what: str) -> Mapping[str, Any]:
    """Convert a condition from text to nested dictionaries.

    For example, ``send_errors == 0`` becomes ``{"signal": "send_errors", "op": "==", "value": 0}``.

    Raises:
        UsageError: The syntax is invalid. The ``what`` argument is used as the message prefix.
    """
    if not text.strip():
        raise UsageError(f"{what}: is empty; an example is 'achieved_rate_ratio >= 0.95'")
    if len(text) > _LONGEST:
        raise UsageError(f"{what}: is longer than {_LONGEST} characters")
    try:
        return _tree(ast.parse(text.strip().replace("\n", " "), mode="eval").body)
    except (SyntaxError, ValueError, RecursionError, MemoryError) as error:
        why = error.args[0] if type(error) is ValueError else "cannot be read"
        raise UsageError(f"{what}: {why}: {text[:200]!r}") from error


def _tree(node: ast.expr) -> dict[str, Any]:
    match node:
        case ast.BoolOp(op=op, values=values):
            return {"all" if isinstance(op, ast.And) else "any": [_tree(v) for v in values]}
        case ast.UnaryOp(op=ast.Not(), operand=operand):
            return {"not": _tree(operand)}
        case ast.Call(func=ast.Name(id="known"), args=[ast.Name(id=name)], keywords=[]):
            return {"known": name}
        case ast.Call(func=ast.Name(id=form), args=[inner], keywords=[]) if form in _QUANTIFIERS:
            return {form: _tree(inner)}
        case ast.Compare(left=ast.Name(id=name), ops=[op], comparators=[right]):
            if type(op) in _OPERATORS:
                return {"signal": name, "op": _OPERATORS[type(op)], **_right(right)}
    raise ValueError("needs comparisons such as achieved_rate_ratio >= 0.95")


def _right(node: ast.expr) -> dict[str, Any]:
    match node:
        case ast.Name(id="true" | "false"):
            return {"value": node.id == "true"}
        case ast.Name(id=name):
            return {"other_signal": name}
        case ast.Constant(value=int() | float() | str()):
            return {"value": node.value}
        case ast.UnaryOp(op=ast.USub(), operand=ast.Constant(value=int() | float() as number)):
            return {"value": -number}
    raise ValueError("compares with a number, true, false, 'text' or another signal")
