"""Splits the mean send latency into stages, for the cluster and for each node.

The total is the latency at the clients if the load generator measures it. If the simulator cannot
keep up with the offered rate, the total is estimated by Little's law (messages in flight / rate).
Otherwise, it is the latency in the servers.

Time that no histogram covers is assigned to remainder stages, so that the stages sum to the total.
A stage without evidence is unknown, not zero, and so is any stage computed from it.

The stages and their order are from WuKongIM's docs/development/PERF_TRIAGE.md.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass, field
from typing import Any, Literal

from wktriage.bundle.readers.jsonl import exact_sum
from wktriage.core.categories import ComponentName
from wktriage.core.model import SignalSet
from wktriage.diagnosis.document import Failures, Times

StageName = Literal[
    "client", "gateway", "create", "route", "append_pool", "own_store", "followers", "append_rest"
]

STAGES: Mapping[str, str] = {
    "client": "outside the servers",
    "gateway": "waiting for a gateway worker",
    "create": "creating the channel",
    "route": "between gateway and append",
    "append_pool": "append: waiting for a worker",
    "own_store": "append: writing on the leader",
    "followers": "append: waiting for followers",
    "append_rest": "append: other work",
}
"""Titles of the stages, in the order in which a message passes them."""

COMPONENTS: Mapping[str, ComponentName] = {
    "client": "client",
    "gateway": "gateway",
    "create": "channel_append",
    "route": "channel_append",
    "append_pool": "channel_append",
    "own_store": "storage_commit",
    "followers": "replication",
    "append_rest": "channel_append",
}
"""The component that each stage belongs to."""

MIN_STAGE_RATIO = 0.2
"""The minimum duration of a stage that can explain slow messages, relative to the slowest stage.
Removing a shorter stage would barely reduce the latency."""

_MEASURED = {
    "gateway": "dispatch_wait_mean",
    "create": "channel_create_mean",
    "append_pool": "append_pool_wait_mean",
    "own_store": "local_store_mean",
    "followers": "quorum_wait_mean",
}
"""The signal with the mean time (s) of each stage that has its own histogram."""

_FAILURES = {
    "sendack_errors": "gateway responses",
    "append_errors_backpressured": "append queues",
    "storage_errors": "the leader's store",
    "peer_exchange_errors": "exchanges with followers",
    "rpc_errors": "calls between nodes",
    "push_errors": "delivery pushes",
}
"""The signals that count failures, and where the servers count them."""


@dataclass(frozen=True)
class Account:
    """Mean seconds per message by stage, on one node or (``node`` is None) in the cluster.

    ``whole`` is the total.
    """

    node: str | None
    whole: float | None
    stages: Mapping[str, float | None]

    def share(self, stage: str) -> float | None:
        """Return a stage's share (0 to 1) of the total, None when unknown.

        Some stages count failed messages and others don't, so their sum can exceed the total. Then
        this is the share of the sum.
        """
        seconds = self.stages.get(stage)
        if seconds is None or not self.whole:
            return None
        return seconds / max(
            self.whole, exact_sum(s for s in self.stages.values() if s is not None)
        )


@dataclass(frozen=True)
class Breakdown:
    """The latency breakdown of the cluster and of each node, with the counted failures.

    ``baseline`` has the share (0 to 1) of each stage in the run's baseline, if recorded.
    """

    cluster: Account
    nodes: tuple[Account, ...]
    failures: tuple[Failures, ...]
    baseline: Mapping[str, float] = field(default_factory=dict)

    def slowest(self) -> list[str]:
        """Return the stages that take at least a fifth as long as the slowest, slowest first."""
        known = {stage: seconds for stage, seconds in self.cluster.stages.items() if seconds}
        least = MIN_STAGE_RATIO * max(known.values(), default=0.0)
        return sorted((s for s in known if known[s] >= least), key=lambda s: -known[s])

    def holds_most(self, stage: str) -> bool:
        """Return whether this stage takes more than half of the server-side latency."""
        seconds, client = (self.cluster.stages.get(s) or 0.0 for s in (stage, "client"))
        return seconds > ((self.cluster.whole or 0.0) - client) / 2

    def as_dict(self) -> Times:
        """Return the ``breakdown`` part of verdict.json."""
        return {
            "whole_s": self.cluster.whole,
            "stages": [
                {
                    "stage": stage,
                    "title": STAGES[stage],
                    "seconds": seconds,
                    "share": self.cluster.share(stage),
                    "baseline_share": self.baseline.get(stage),
                    "nodes": {str(a.node): a.stages.get(stage) for a in self.nodes},
                }
                for stage, seconds in self.cluster.stages.items()
            ],
            "failures": list(self.failures),
        }


def latency_breakdown(
    signal_set: SignalSet, baseline: Mapping[str, Any] | None = None
) -> Breakdown:
    """Return the breakdown of a run from its signals.

    ``baseline`` has the shares of its baseline as recorded in the bundle; invalid ones are ignored.
    """
    recorded_shares = (baseline or {}).items()
    shares = {s: float(v) for s, v in recorded_shares if isinstance(v, int | float) and 0 <= v <= 1}
    if shares:
        # Older baselines lack this stage; it is 0, as their channels existed already.
        shares.setdefault("create", 0.0)
    return Breakdown(
        _account(signal_set, None),
        tuple(_account(signal_set, node) for node in signal_set.nodes),
        tuple(_failures(signal_set)),
        {stage: shares[stage] for stage in STAGES if stage in shares},
    )


def sources_of(stage: str) -> tuple[str, ...]:
    """Return the names of the signals from which the time of a stage is computed."""
    if stage in _MEASURED:
        return (_MEASURED[stage],)
    return "send_server_latency_mean", "send_cycle_time" if stage == "client" else "append_mean"


def _account(signal_set: SignalSet, node: str | None) -> Account:
    measured = {stage: signal_set.number(name, node) for stage, name in _MEASURED.items()}
    servers = signal_set.number("send_server_latency_mean", node)
    append = signal_set.number("append_mean", node)
    # Little's law only applies if the simulator is always at its in-flight limit, which means that
    # it cannot keep up. Otherwise, this share needs a latency measured by the clients.
    outside = signal_set.number("cycle_share_outside_servers")
    cycle = signal_set.number("send_cycle_time") if outside is not None else None
    client = None
    if node is None and cycle is not None and servers is not None:
        client = max(0.0, cycle - servers)
    inside = [measured[s] for s in ("append_pool", "own_store", "followers")]
    measured["client"] = client
    measured["route"] = _remainder(servers, [measured["gateway"], measured["create"], append])
    measured["append_rest"] = _remainder(append, inside)
    whole = None if servers is None else servers + (client or 0.0)
    return Account(node, whole, {stage: measured[stage] for stage in STAGES})


def _remainder(whole: float | None, parts: Iterable[float | None]) -> float | None:
    """Return the total minus its parts, None if any of them is unknown."""
    known = list(parts)
    if whole is None or any(part is None for part in known):
        return None
    return max(0.0, whole - exact_sum(part for part in known if part is not None))


def _failures(signal_set: SignalSet) -> Iterator[Failures]:
    for name, where in _FAILURES.items():
        for node in signal_set.nodes:
            if count := signal_set.number(name, node):
                why = name == "sendack_errors" and signal_set.value("sendack_error_class", node)
                yield Failures(
                    where=where, node=node, count=count, reason=str(why) if why else None
                )
