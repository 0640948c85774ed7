"""Publishes the result of a playbook as Ansible custom stats, like ``set_stats``."""

from __future__ import annotations

from typing import Any

PREFIX = "wktriage_"
"""The prefix of published names. AWX passes them as variables to the next job in a workflow."""

ARTIFACTS, FILE = "AWX_ISOLATED_DATA_DIR", "answer.json"
"""The environment variable for ansible-runner's artifact directory, and our result file in it."""

MISSING = (
    "The playbook ended without an answer because its tasks were skipped. Remove any tag or task "
    "selection, including ANSIBLE_RUN_TAGS, ANSIBLE_SKIP_TAGS and the [tags] section of your "
    "ansible.cfg."
)
"""The error for a playbook that has neither failed nor published an exit code."""


def published(**facts: Any) -> dict[str, Any]:
    """Return a dict that publishes values as Ansible custom stats when added to a task result.

    Each name gets a prefix, so ``exit_code=3`` is published as ``wktriage_exit_code``. Publishing
    the same name again replaces the earlier value.
    """
    data = {PREFIX + name: value for name, value in facts.items()}
    return {"ansible_stats": {"data": data, "per_host": False, "aggregate": False}}
