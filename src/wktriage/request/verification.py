"""Defines the options for fault injection and for the client that verifies every message."""

from __future__ import annotations

import re
from collections.abc import Collection, Mapping
from typing import Any, Literal, get_args

from wktriage.core.declarations import Declared
from wktriage.core.errors import UsageError

FaultKind = Literal[
    "restart", "crash", "kill", "pause", "rolling-restart", "crash-all", "partition"
]
FAULTS: tuple[FaultKind, ...] = get_args(FaultKind)
ALL_NODES = "all"
OF_ALL_NODES = ("rolling-restart", "crash-all")

DEFAULT_SECONDS = {"crash": 2, "crash-all": 2, "pause": 10, "partition": 10}
"""The default duration of each fault in seconds. Restarts have no delay.

Two seconds ensure that nodes on different hosts are down at the same time. Ten seconds are several
times the election timeout of a slot.
"""

FAULT_DURATION = 20
"""The default for the minimum length of a window with a fault, in seconds."""

MAX_SECONDS = 600
"""The longest window, fault and recovery limit. The history grows by about 1.5 MB per minute."""

CONFIRMATION_SECONDS = 8
"""How long the client continues after the recovery limit, to confirm a recovery just before it."""

READY_SECONDS = 60
"""How long a restarted node may take to become ready."""


class ClientOptions(Declared, frozen=True, omit_defaults=True):
    """The options for the client that verifies every message, and for an optional fault.

    Attributes:
        verifying_client: Whether the client runs.
        membership_changes: Whether the client also changes the members of groups.
        fault: The fault to inject, such as "crash", or None.
        fault_node: The affected nodes, as comma-separated ids or "all".
        fault_at: The number of seconds between the start of the measurement and the fault.
        fault_seconds: The duration of the fault.
        recovery_limit: The number of seconds that clients have to recover after the fault starts.
    """

    verifying_client: bool
    membership_changes: bool = False
    fault: FaultKind | None = None
    fault_node: str = ""
    fault_at: int = 5
    fault_seconds: int | None = None
    recovery_limit: int = 60

    def targets(self, node_ids: Collection[int]) -> list[int]:
        """Return the ids of the nodes into which the fault is injected.

        ``node_ids`` lists all nodes of the cluster. Raises UsageError if the ``fault_node`` option
        names any other node.
        """
        if self.fault in OF_ALL_NODES or self.fault_node == ALL_NODES:
            return sorted(node_ids)
        chosen = [int(each) for each in self.fault_node.split(",") if each] or [max(node_ids)]
        if not set(chosen) <= set(node_ids):
            known = ", ".join(map(str, sorted(node_ids)))
            raise UsageError(
                f"fault_node={self.fault_node} names an unknown node. The cluster's nodes are "
                f"{known}."
            )
        return chosen

    def longest_window(self, node_count: int) -> int:
        """Return the maximum length of a measurement window with a fault, in seconds.

        Normally, the controller ends the window. This limit applies if the controller dies.
        """
        steps = node_count if self.fault == "rolling-restart" else 1
        fault = steps * (self.fault_at + (self.fault_seconds or 0) + READY_SECONDS)
        # The additional READY_SECONDS cover the wait for the leaders of the slots.
        return fault + READY_SECONDS + self.recovery_limit + CONFIRMATION_SECONDS


OPTIONS = ClientOptions.__struct_fields__
FAULT_OPTIONS = OPTIONS[OPTIONS.index("fault") + 1 :]


def recorded_options(inputs: Mapping[str, Any]) -> dict[str, Any]:
    """Extract the verifying client's options from the recorded inputs of a run.

    Unknown keys are dropped, because the inputs can come from an untrusted bundle.
    """
    recorded = inputs.get("verification")
    return {k: v for k, v in recorded.items() if k in OPTIONS} if isinstance(recorded, dict) else {}


def node_list(value: object) -> str:
    """Normalize the ``fault_node`` option to sorted, comma-separated node ids.

    The values "all" and "" are returned unchanged. Raises UsageError for an invalid id.

    >>> node_list("wk-node3, 1")
    '1,3'
    """
    if value in ("", ALL_NODES):
        return str(value)
    words = value if isinstance(value, list) else str(value).split(",")
    ids = [str(word).strip().removeprefix("wk-node") for word in words]
    if not all(re.fullmatch(r"[0-9]{1,9}", each) for each in ids):
        raise UsageError(
            f"fault_node={value} is invalid. It must be node ids, such as 2 or 1,2, or {ALL_NODES}"
        )
    return ",".join(map(str, sorted(set(map(int, ids)))))
