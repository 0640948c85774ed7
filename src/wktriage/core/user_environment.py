"""Keeps the variables that ``wktriage`` sets for Ansible away from the user's own commands."""

from __future__ import annotations

import json
import os
from collections.abc import Mapping

REPLACED = "WKTRIAGE_REPLACED"
"""Has the user's values of those variables as JSON, with null for one that was not set."""


def noted(changed: Mapping[str, str]) -> dict[str, str]:
    """Return a child's environment with a note of our changes, for :func:`original` to undo."""
    user = original()
    replaced = {name: user.get(name) for name in changed if changed[name] != user.get(name)}
    return {**changed, REPLACED: json.dumps(replaced)}


def original() -> dict[str, str]:
    """Return the environment in which the user started ``wktriage`` or ``ansible-playbook``."""
    restored = {**os.environ, **json.loads(os.environ.get(REPLACED, "{}")), REPLACED: None}
    return {name: value for name, value in restored.items() if value is not None}
