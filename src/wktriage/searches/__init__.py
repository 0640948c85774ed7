"""Commands that answer a question with a series of runs, such as ``regress`` and ``capacity``.

Each module is named after its command and exports ``SEARCH``, a subclass of
``trials.search.Search``. A playbook selects a search by passing the command name to ``wk_search``.
"""

from __future__ import annotations

from importlib import import_module
from typing import Any

from wktriage.core.commands import SEARCHES
from wktriage.core.errors import UsageError
from wktriage.trials.search import Search


def named(name: str) -> type[Search[Any]]:
    """Return the class that implements a search command, such as "bisect".

    Raises UsageError if the name is unknown.
    """
    if name not in SEARCHES:
        raise UsageError(f"no search {name!r}: there are {', '.join(SEARCHES)}")
    search: type[Search[Any]] = import_module(f"{__name__}.{name.replace('-', '_')}").SEARCH
    return search
