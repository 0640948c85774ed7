"""Splits the mean send latency into processing stages, for the cluster and for each node.

The total latency comes from the first source that applies:

1. The latency that the load generator measured.
2. An estimate by Little's law (messages in flight / rate), if the load generator fell behind.
3. The latency that the servers measured.

Most stages have their own histogram. The remaining stages are calculated by subtraction. If a
required metric is missing, the duration of the stage is None.

The list of stages comes from WuKongIM's docs/development/PERF_TRIAGE.md.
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
    """The mean time that a message spends in each processing stage.

    Attributes:
        node: The node that was measured, or None for the whole cluster.
        whole: The total send latency in seconds.
        stages: The duration of each stage in seconds. Unknown durations are None.
    """

    node: str | None
    whole: float | None
    stages: Mapping[str, float | None]

    def share(self, stage: str) -> float | None:
        """Return the fraction of the send latency that is spent in a stage, or None if unknown.

        The stage durations can add up to more than the measured latency, because only some stages
        include failed messages. In that case, the sum of the durations is used as the total.
        """
        seconds = self.stages.get(stage)
        if seconds is None or not self.whole:
            return None
        return seconds / max(
            self.whole, exact_sum(s for s in self.stages.values() if s is not None)
        )


@dataclass(frozen=True)
class Breakdown:
    """The send latency per processing stage, and the failures that the servers counted.

    ``baseline`` holds comparison values from the healthy baseline run. It maps each stage to its
    fraction of the latency, and is empty if no baseline was recorded.
    """

    cluster: Account
    nodes: tuple[Account, ...]
    failures: tuple[Failures, ...]
    baseline: Mapping[str, float] = field(default_factory=dict)

    def slowest(self) -> list[str]:
        """Return the names of the slowest stages in descending order of duration.

        A stage is included if its duration is at least 20 % of the longest duration.
        """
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
    """Split a run's mean send latency into processing stages.

    ``baseline`` supplies comparison values from the baseline run. It maps each stage to its
    fraction of the latency. Values that are not numbers between 0 and 1 are ignored.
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
