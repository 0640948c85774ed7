"""The fixed lists of verdict categories and components."""

from __future__ import annotations

from collections.abc import Mapping
from typing import TYPE_CHECKING, Literal

MEANINGS: Mapping[str, str] = {
    "insufficient_evidence": (
        "The run was invalid, or the evidence needed for a verdict is missing."
    ),
    "baseline_health": "The cluster or the load did not start, or the baseline run failed.",
    "history_sensitive": "The run fails with existing data but passes with empty data.",
    "client_bottleneck": "The load generator is the bottleneck, not the servers.",
    "online_churn": "Users lost their connections and did not reconnect.",
    "cold_start": "Messages failed only at the start, when channels or leaders were new.",
    "delivery_path": "Messages are accepted, but do not reach their recipients exactly once.",
    "send_path": "Messages are not accepted: sends fail or time out.",
    "local_capacity": "The machine, or its CPU quota, is fully used.",
    "distributed_lag": "Messages are late because nodes wait for one another.",
    "server_hot_path": "Messages are late because a server component is at its limit.",
    "healthy": "Every success criterion is met.",
}
"""The meaning of each category. Categories are checked in this order, and the first match wins."""

CATEGORIES = tuple(MEANINGS)

SERVERS = frozenset(
    {"cold_start", "delivery_path", "send_path", "distributed_lag", "server_hot_path"}
)
"""Categories that a defect in the server's code can cause."""

COMPONENTS = (
    "none",
    "client",
    "gateway",
    "channel_append",
    "storage_commit",
    "replication",
    "slot_raft",
    "controller",
    "transport",
    "delivery",
    "presence",
    "connections",
    "node_process",
    "host",
    "stack",
    "history",
)
"""The parts of the system that a verdict may name."""

# Types for declarations; a type checker can't follow a Literal that is built at run time.
if TYPE_CHECKING:
    CategoryName = str
    ComponentName = str
else:
    CategoryName = Literal[CATEGORIES]
    ComponentName = Literal[COMPONENTS]

ABSTAIN = "insufficient_evidence"
HEALTHY = "healthy"
