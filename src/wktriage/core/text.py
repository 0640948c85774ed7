"""Defines the placeholder for redacted secrets and a natural sort order for names."""

import re

HIDDEN = "REDACTED"
"""Replaces each secret in a bundle."""


def natural_order(name: str) -> str:
    """Return a sort key that compares the numbers in names by value: g2 comes before g10."""
    return re.sub(r"\d+", lambda digits: digits[0].zfill(20), name)
