"""The headings that tell a user what a playbook is doing."""

from __future__ import annotations

from collections.abc import Sequence

from wktriage.diagnosis.text import counted

_HEADINGS = {
    "preflight": "Checking the request and the hosts",
    "baseline": "Looking for a healthy baseline",
    "stack identified": "Preparing the build",
    "stack created": "Creating the cluster",
    "stack started": "Starting {nodes}",
    "workload start": "Starting the load",
    "pair start": "Starting both clusters and their load",
    "stack absent": "Stopping the cluster",
    "verifying_client main": "Starting the verifying client",
    "verifying_client finish": "Reading the stored messages",
    "evidence await_window": "Measuring",
    "evidence follow": "Measuring",
    "evidence hand_in": "Fetching the evidence",
    "evidence pack": "Packing the evidence",
    "report": "Writing the report",
}


def heading(roles: Sequence[str], step: str, *, nodes: int | None, attached: bool) -> str | None:
    """Return the progress heading for a playbook step, or None to keep the previous heading.

    Args:
        roles: The current Ansible role, followed by the roles that included it.
        step: The name of the step within the role, such as "started".
        nodes: The number of nodes, if known, for headings such as "Starting 3 nodes".
        attached: Whether wktriage only observes an existing cluster. If so, the headings about
            starting and stopping the cluster are omitted.
    """
    if not roles or (attached and roles[0] == "stack"):
        return None
    text = _HEADINGS.get(f"{roles[0]} {step}") or _HEADINGS.get(roles[0])
    if text is None:
        return None
    text = text.format(nodes=counted(nodes, "node") if nodes else "the nodes")
    if "preflight" in roles and roles[0] != "preflight" and step != "identified":
        return f"{text} (interrupted run)"
    if "baseline" in roles and {"run", "report"} & set(roles):
        return f"{text} (baseline)"
    return text
