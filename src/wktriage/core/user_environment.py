"""Saves and restores the user's original environment variables.

wktriage sets some variables for Ansible, and these variables must not affect the user's own
commands.
"""

from __future__ import annotations

import json
import os
from collections.abc import Mapping

REPLACED = "WKTRIAGE_REPLACED"
"""An environment variable with the original values as JSON.

Null marks a variable that was unset.
"""


def noted(changed: Mapping[str, str]) -> dict[str, str]:
    """Add a backup of the user's original values to a set of changed environment variables.

    The result is a copy of ``changed`` with the backup in one extra variable, WKTRIAGE_REPLACED. A
    child process can then call :func:`original` to recover the user's environment.
    """
    user = original()
    replaced = {name: user.get(name) for name in changed if changed[name] != user.get(name)}
    return {**changed, REPLACED: json.dumps(replaced)}


def original() -> dict[str, str]:
    """Return the environment in which the user started ``wktriage`` or ``ansible-playbook``."""
    restored = {**os.environ, **json.loads(os.environ.get(REPLACED, "{}")), REPLACED: None}
    return {name: value for name, value in restored.items() if value is not None}
