"""Checks whether a verdict is specific enough to justify a change to the server's code.

wktriage recommends a code change only when five conditions are met. This module checks the first
condition: the verdict must identify the failing part of the server. The other four conditions need
several runs and are checked in ``case/eligibility.py``.
"""

from __future__ import annotations

from wktriage.core.categories import SERVERS
from wktriage.diagnosis.text import POSSIBLE


def names_failing_part(category: str, component: str, confidence: float, *, in_code: bool) -> bool:
    """Return whether a verdict identifies the failing part of the server.

    The verdict must name a server component or a line of code, and its confidence must be at least
    ``POSSIBLE``. Pass ``in_code=True`` if the verdict names a line of code.
    """
    return (in_code or (category in SERVERS and component != "none")) and confidence >= POSSIBLE
