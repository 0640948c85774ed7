"""Our regular expressions mean the same in every Python that we support.

Before 3.11.5 (Debian 12 has 3.11.2), a possessive group keeps what its last, failed repetition has
consumed (CPython issues 100061 and 106052). A last alternative ``|(?!)`` never matches, but trying
it resets the position. Unlike an atomic group, it needs no memory for each repetition.
"""

from __future__ import annotations

import gc
import pkgutil
import re
from collections.abc import Iterator
from importlib import import_module
from typing import Any

import wktriage

PARSER = import_module("re._parser")
CHARACTERS = {PARSER.LITERAL, PARSER.NOT_LITERAL, PARSER.IN, PARSER.ANY}


def possessive_groups(tree: Any) -> Iterator[Any]:
    if isinstance(tree, tuple) and tree[0] is PARSER.POSSESSIVE_REPEAT:
        yield tree[1][2]
    if isinstance(tree, tuple | list | PARSER.SubPattern):
        for part in tree:
            yield from possessive_groups(part)


def fails_in_place(group: Any) -> bool:
    """Return whether the position is the same after this group has failed to match."""
    if len(group) != 1:
        return all(operation in CHARACTERS for operation, _ in group)
    operation, arguments = group[0]
    if operation is PARSER.BRANCH:
        never = str(PARSER.parse("(?!)"))
        return str(arguments[1][-1]) == never or all(map(fails_in_place, arguments[1]))
    if operation in (PARSER.MAX_REPEAT, PARSER.POSSESSIVE_REPEAT):
        return arguments[0] <= 1 and fails_in_place(arguments[2])
    return operation in CHARACTERS


def test_no_possessive_group_depends_on_the_version_of_python() -> None:
    modules = [import_module(m.name) for m in pkgutil.walk_packages(wktriage.__path__, "wktriage.")]
    values = [value for module in modules for value in vars(module).values()]
    patterns = {each for each in (*values, *gc.get_referents(*values)) if type(each) is re.Pattern}
    groups = [
        (pattern.pattern, group)
        for pattern in patterns
        for group in possessive_groups(PARSER.parse(pattern.pattern, pattern.flags))
    ]
    assert groups
    assert [text for text, group in groups if not fails_in_place(group)] == []
