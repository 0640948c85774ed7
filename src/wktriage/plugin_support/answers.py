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
    """Return the part of a task's result that publishes facts; later ones replace earlier ones."""
    data = {PREFIX + name: value for name, value in facts.items()}
    return {"ansible_stats": {"data": data, "per_host": False, "aggregate": False}}
