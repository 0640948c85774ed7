"""Defines the ``client`` section of verdict.json, which reports the checks of each message."""

from typing import Literal, TypedDict

from wktriage.core.model import Cited

AnomalyKind = Literal[
    "lost_messages",
    "messages_stored_twice",
    "divergent_messages",
    "sequence_conflicts",
    "wrong_receivers",
    "wrong_payloads",
    "membership_violations",
    "reordered_messages",
    "duplicate_deliveries",
    "missing_deliveries",
    "stale_reads",
]


class Anomaly(TypedDict):
    """All violations of one property. The citations are the events of the example.

    The nodes are those on which the client observed the violations, which need not be at fault.
    Since and until are the times at which the first and the last affected message were sent.
    """

    kind: AnomalyKind
    fails_run: bool
    count: int
    channels: list[str]
    nodes: list[str]
    since: str | None
    until: str | None
    text: str
    example: str
    citations: list[Cited]


class ChannelRecovery(TypedDict):
    """The seconds from the fault until a channel recovered; null if it had not recovered."""

    channel: str
    send_seconds: float | None
    delivery_seconds: float | None


class FaultResponse(TypedDict):
    """How the cluster responded to a requested fault.

    Tolerated has the counts of missed, duplicate and reordered live deliveries between the fault
    and the recovery. The explanation is empty if the servers' evidence does not explain the delay.
    """

    kind: str
    nodes: list[str]
    started: str | None
    limit_seconds: float
    channels: list[ChannelRecovery]
    tolerated: dict[str, int]
    recovery: str
    impact: str
    explanation: str


class ClientResult(TypedDict):
    """The sends of the verifying client by outcome, and the results of the checkers.

    Unverified messages were acknowledged, but no read shows whether they are stored or lost.
    """

    acknowledged: int
    rejected: int
    unknown: int
    unverified: int
    expected_deliveries: int
    durability: str
    anomalies: list[Anomaly]
    fault: FaultResponse | None
