"""Defines the formats of the three files in a bundle's ``client/`` directory.

- ``plan.json`` contains the fault and the time limits that the user requested.
- ``history.jsonl`` contains the events that the verifying client observed.
- ``faults.jsonl`` records when the fault was injected and healed.

All times are epoch seconds on the controller's clock. Node names match ``topology.json``. The files
never contain authentication tokens. Their JSON schemas are generated from this module.
"""

from typing import Annotated, Literal

from msgspec import Meta, Struct

from wktriage.core.declarations import Count, Declared
from wktriage.request.verification import FaultKind

PLAN, HISTORY, FAULTS = "client/plan.json", "client/history.jsonl", "client/faults.jsonl"

Time = Annotated[float, Meta(ge=0, le=1e11)]
Seconds = Annotated[float, Meta(gt=0, le=86_400)]
Name = Annotated[str, Meta(max_length=200)]
Text = Annotated[str, Meta(max_length=500)]
Users = Annotated[tuple[Name, ...], Meta(max_length=1000)]


class ClientPlan(Declared, frozen=True):
    """The fault and the time limits that the user requested for a run that verifies messages.

    The plan is saved even if the verifying client fails to start.

    Attributes:
        fault: The kind of fault to inject, if any.
        recovery_limit_seconds: The time within which the cluster must recover from the fault.
        deadline_seconds: The time within which a send must be acknowledged. The same limit applies
            from the acknowledgement to the delivery. A slower send or delivery counts as late.
        membership_changes: Whether the client changes group members during the run.
    """

    fault: FaultKind | None = None
    recovery_limit_seconds: Seconds = 60.0
    deadline_seconds: Seconds = 2.0
    membership_changes: bool = False


class _Event(Struct, frozen=True, tag_field="event", omit_defaults=True, gc=False):
    time: Time


class Channel(_Event, frozen=True, tag="channel"):
    """Records a channel and its initial members.

    A person (one-to-one) channel is recorded under the same name for both of its users.
    """

    channel: Name
    kind: Literal["person", "group"]
    members: Users


class Connect(_Event, frozen=True, tag="connect"):
    """Records that a node accepted a user's connection.

    The ``connection`` field is a unique number that identifies the connection in later events.
    """

    connection: Count
    user: Name
    node: Name


class Disconnect(_Event, frozen=True, tag="disconnect"):
    """Records that the client or the server closed a connection."""

    connection: Count
    reason: Text = ""


class Send(_Event, frozen=True, tag="send"):
    """Records that a message was due to be sent, even if its sender was disconnected.

    Attributes:
        message: The id that the client gave the message (``client_msg_no``).
        barrier: Whether the message marks the end of the channel's traffic. Barrier messages are
            sent after all faults are repaired. The client then reads the stored messages.
    """

    message: Name
    channel: Name
    user: Name
    payload: Text
    barrier: bool = False


class Attempt(_Event, frozen=True, tag="attempt"):
    """Records that the client wrote a message to a connection. Each retry is a new attempt."""

    message: Name
    connection: Count


class Ack(_Event, frozen=True, tag="ack"):
    """Records that a node acknowledged a message and assigned it the sequence number ``seq``."""

    message: Name
    connection: Count
    seq: Count


class Reject(_Event, frozen=True, tag="reject"):
    """Records that a node refused a message. ``reason`` is the WKProto reason code."""

    message: Name
    connection: Count
    reason: int


class Delivery(_Event, frozen=True, tag="delivery"):
    """Records that the client received a message.

    The message details are copied from the received frame, so they can differ from the sent values.
    """

    connection: Count
    message: Name
    channel: Name
    sender: Name
    seq: Count
    payload: Text


class Stored(Struct, frozen=True, array_like=True, gc=False):
    """One stored message that a node returned when the client read a channel's history."""

    seq: Count
    message: Name
    payload: Text


class Read(_Event, frozen=True, tag="read"):
    """Records the result of asking a node for all stored messages of a channel.

    Attributes:
        started: The time at which the request was made.
        final: Whether the request was made at the end of the run, after the last messages.
        messages: The messages, in the order in which the node returned them.
        error: The error message, if the request failed.
    """

    started: Time
    channel: Name
    node: Name
    final: bool = False
    messages: tuple[Stored, ...] = ()
    error: Text | None = None


class Membership(_Event, frozen=True, tag="membership"):
    """Records the result of a request to add or remove group members.

    If ``error`` is set, the client does not know whether the change was applied.
    """

    started: Time
    channel: Name
    node: Name
    added: Users = ()
    removed: Users = ()
    error: Text | None = None


class End(_Event, frozen=True, tag="end"):
    """The last event in the client's history file.

    Attributes:
        events: The number of lines that precede this event.
        error: The reason why the client gave up, if it did not finish normally.
        failed_logins: A mapping from node names to login errors. At the end of a run, the client
            tests each node by logging in as a new user.
    """

    events: Count
    cpu_seconds: Annotated[float, Meta(ge=0)] | None = None
    error: Text | None = None
    failed_logins: dict[Name, Text] = {}


Event = (
    Channel
    | Connect
    | Disconnect
    | Send
    | Attempt
    | Ack
    | Reject
    | Delivery
    | Read
    | Membership
    | End
)
"""One line of ``history.jsonl``. Lines are in the order in which the client saw the events."""


class FaultEvent(Declared, frozen=True):
    """Records an action that injected or repaired a fault, such as killing or restarting a node.

    Attributes:
        started: The time at which the action began.
        time: The time at which the action finished.
        effective: Whether the intended result was observed, for example that the process exited.
        detail: A description of the observed result, or the reason why the action failed.
    """

    time: Time
    started: Time
    action: Literal["inject", "heal"]
    nodes: Annotated[tuple[Name, ...], Meta(min_length=1, max_length=100)]
    effective: bool
    detail: Text = ""
