"""Checks the first of the five conditions that must be met before server code is changed.

The other conditions need more than one bundle, so ``case/eligibility.py`` checks them.
"""

from __future__ import annotations

from wktriage.core.categories import SERVERS
from wktriage.diagnosis.text import POSSIBLE


def names_failing_part(category: str, component: str, confidence: float, *, in_code: bool) -> bool:
    """Return whether a verdict identifies a server component with enough confidence.

    ``in_code`` means that the verdict names a line of code, which also counts as a component.
    """
    return (in_code or (category in SERVERS and component != "none")) and confidence >= POSSIBLE
