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
    """A summary of all message handling errors of one kind, such as lost or reordered messages.

    Attributes:
        fails_run: Whether this kind of error makes the run fail.
        nodes: The nodes on which the client saw the errors. Other nodes may have caused them.
        since: The time at which the first affected message was sent.
        until: The time at which the last affected message was sent.
        example: A description of one of the errors.
        citations: References to the client events that show the example.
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
    """The time that a channel needed to resume sending and delivering messages after a fault.

    Both times are in seconds. A time is null if the channel had not recovered when the run ended.
    """

    channel: str
    send_seconds: float | None
    delivery_seconds: float | None


class FaultResponse(TypedDict):
    """The cluster's response to a deliberately injected fault, such as a killed node.

    Attributes:
        limit_seconds: The time within which the cluster was required to recover.
        channels: The recovery times of each channel.
        tolerated: The numbers of missed, duplicate and reordered deliveries between the fault and
            the recovery. These errors are expected, so they do not fail the run.
        explanation: The reason for the recovery time. It is empty if the evidence from the servers
            shows no reason.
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
    """The results of the verifying client, which checks every message that it sends.

    Attributes:
        acknowledged: The number of messages that the cluster accepted.
        rejected: The number of messages that the cluster refused.
        unknown: The number of messages whose outcome is unknown.
        unverified: The number of acknowledged messages for which the client could not determine
            whether they were stored or lost.
        anomalies: The errors that were found, such as lost messages.
        fault: The cluster's response to an injected fault, if there was one.
    """

    acknowledged: int
    rejected: int
    unknown: int
    unverified: int
    expected_deliveries: int
    durability: str
    anomalies: list[Anomaly]
    fault: FaultResponse | None
