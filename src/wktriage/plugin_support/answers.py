"""A playbook's answer: what its tasks publish as ``set_stats`` does. See docs/automation.md."""

from __future__ import annotations

from typing import Any

PREFIX = "wktriage_"
"""AWX makes variables of these for the next job of a workflow."""

ARTIFACTS, FILE = "AWX_ISOLATED_DATA_DIR", "answer.json"
"""The variable with ansible-runner's directory of artifacts, and our callback's file there."""

MISSING = (
    "the playbook ended without an answer, since its tasks were skipped. Select no tags or tasks: "
    "look at ANSIBLE_RUN_TAGS, ANSIBLE_SKIP_TAGS and [tags] in your ansible.cfg, too"
)
"""The error for a playbook that has neither failed nor published an exit code."""


def published(**facts: Any) -> dict[str, Any]:
    """Return the part of a task's result that publishes facts; later ones replace earlier ones."""
    data = {PREFIX + name: value for name, value in facts.items()}
    return {"ansible_stats": {"data": data, "per_host": False, "aggregate": False}}
