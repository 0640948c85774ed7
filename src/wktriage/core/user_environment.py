"""Keeps the variables that ``wktriage`` sets for Ansible away from the user's own commands."""

from __future__ import annotations

import json
import os
from collections.abc import Mapping

REPLACED = "WKTRIAGE_REPLACED"
"""An environment variable with the original values as JSON.

Null marks a variable that was unset.
"""


def noted(changed: Mapping[str, str]) -> dict[str, str]:
    """Return ``changed`` plus a record of the original values, which :func:`original` restores."""
    user = original()
    replaced = {name: user.get(name) for name in changed if changed[name] != user.get(name)}
    return {**changed, REPLACED: json.dumps(replaced)}


def original() -> dict[str, str]:
    """Return the environment in which the user started ``wktriage`` or ``ansible-playbook``."""
    restored = {**os.environ, **json.loads(os.environ.get(REPLACED, "{}")), REPLACED: None}
    return {name: value for name, value in restored.items() if value is not None}
