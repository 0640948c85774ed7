"""Suggestions for misspelt names."""

from __future__ import annotations

import difflib
from collections.abc import Collection, Iterable

from wktriage.core.errors import UsageError

LISTED_MAX = 60
"""The maximum number of names to suggest. A longer list would hide the error message."""


def did_you_mean(name: object, known: Iterable[object]) -> str:
    """Return a hint to append to an error message, such as "; did you mean 'users'?".

    If no known name is similar, the hint lists all known names. If that list would be too long, the
    hint is empty.
    """
    names = sorted(str(one) for one in known)
    if near := difflib.get_close_matches(str(name), names, n=1):
        return f"; did you mean {near[0]!r}?"
    if 0 < len(names) <= LISTED_MAX:
        return f"; valid names are {', '.join(names)}"
    return ""


def require_known(name: object, known: Collection[object], problem: str) -> None:
    """Raise UsageError if ``name`` is not one of the known names.

    ``problem`` is the start of the error message, such as "unknown key". The full message then
    looks like "unknown key 'usres'; did you mean 'users'?".
    """
    if name not in known:
        raise UsageError(f"{problem} {name!r}{did_you_mean(name, known)}")
