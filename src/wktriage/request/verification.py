"""The options of the verifying client, and of the fault that it may observe."""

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
    """What the verifying client does. Each field has the name of its option.

    The fault hits the nodes in ``fault_node`` (ids with commas between them, or "all"). It starts
    ``fault_at`` seconds into the window and lasts ``fault_seconds``. Clients must recover within
    ``recovery_limit`` seconds from its start.
    """

    verifying_client: bool
    membership_changes: bool = False
    fault: FaultKind | None = None
    fault_node: str = ""
    fault_at: int = 5
    fault_seconds: int | None = None
    recovery_limit: int = 60

    def targets(self, node_ids: Collection[int]) -> list[int]:
        """Return the ids of the nodes that the fault hits. Raises UsageError for an unknown id."""
        if self.fault in OF_ALL_NODES or self.fault_node == ALL_NODES:
            return sorted(node_ids)
        chosen = [int(each) for each in self.fault_node.split(",") if each] or [max(node_ids)]
        if not set(chosen) <= set(node_ids):
            known = ", ".join(map(str, sorted(node_ids)))
            raise UsageError(f"fault_node={self.fault_node}: the cluster's nodes are {known}")
        return chosen

    def longest_window(self, node_count: int) -> int:
        """Return the seconds after which the window ends even if the controller is gone."""
        steps = node_count if self.fault == "rolling-restart" else 1
        fault = steps * (self.fault_at + (self.fault_seconds or 0) + READY_SECONDS)
        # The additional READY_SECONDS cover the wait for the leaders of the slots.
        return fault + READY_SECONDS + self.recovery_limit + CONFIRMATION_SECONDS


OPTIONS = ClientOptions.__struct_fields__
FAULT_OPTIONS = OPTIONS[OPTIONS.index("fault") + 1 :]


def recorded_options(inputs: Mapping[str, Any]) -> dict[str, Any]:
    """Return the known verification options from untrusted fingerprint inputs."""
    recorded = inputs.get("verification")
    return {k: v for k, v in recorded.items() if k in OPTIONS} if isinstance(recorded, dict) else {}


def node_list(value: object) -> str:
    """Return the option ``fault_node`` in its normal form. Raises UsageError.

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
