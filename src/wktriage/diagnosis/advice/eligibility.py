"""Fix eligibility: the first of five conditions for changing server code.

The others can't be checked in a bundle: ``case/eligibility.py`` does that later.
"""

from __future__ import annotations

from wktriage.core.categories import SERVERS
from wktriage.diagnosis.text import POSSIBLE


def names_failing_part(category: str, component: str, confidence: float, *, in_code: bool) -> bool:
    """Return whether a verdict names a part of the server, or with ``in_code`` a line of it."""
    return (in_code or (category in SERVERS and component != "none")) and confidence >= POSSIBLE
