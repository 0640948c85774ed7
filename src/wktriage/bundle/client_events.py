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
    """What was requested. The controller writes this file even if the client never started.

    A send is late if it is not acknowledged within deadline_seconds. A delivery is late if it
    does not arrive within deadline_seconds after the acknowledgement.
    """

    fault: FaultKind | None = None
    recovery_limit_seconds: Seconds = 60.0
    deadline_seconds: Seconds = 2.0
    membership_changes: bool = False


class _Event(Struct, frozen=True, tag_field="event", omit_defaults=True, gc=False):
    time: Time


class Channel(_Event, frozen=True, tag="channel"):
    """A channel exists with these members. A person channel has one name for both of its users."""

    channel: Name
    kind: Literal["person", "group"]
    members: Users


class Connect(_Event, frozen=True, tag="connect"):
    """A node accepted a user's connection. Each connection of a history has its own number."""

    connection: Count
    user: Name
    node: Name


class Disconnect(_Event, frozen=True, tag="disconnect"):
    """A connection was closed by either side."""

    connection: Count
    reason: Text = ""


class Send(_Event, frozen=True, tag="send"):
    """A message was due on the schedule, whether or not its sender was connected.

    The message is named by its client_msg_no. A barrier is one of the last messages of its
    channel, which are sent after all faults are healed and before the final reads.
    """

    message: Name
    channel: Name
    user: Name
    payload: Text
    barrier: bool = False


class Attempt(_Event, frozen=True, tag="attempt"):
    """A message was written to a connection, for the first time or as a retry."""

    message: Name
    connection: Count


class Ack(_Event, frozen=True, tag="ack"):
    """A node acknowledged an attempt, and gave the message this sequence number."""

    message: Name
    connection: Count
    seq: Count


class Reject(_Event, frozen=True, tag="reject"):
    """A node answered an attempt with a WKProto reason code other than success."""

    message: Name
    connection: Count
    reason: int


class Delivery(_Event, frozen=True, tag="delivery"):
    """A connection received a message. All fields are those of the received frame."""

    connection: Count
    message: Name
    channel: Name
    sender: Name
    seq: Count
    payload: Text


class Stored(Struct, frozen=True, array_like=True, gc=False):
    """One message of a channel's stored history."""

    seq: Count
    message: Name
    payload: Text


class Read(_Event, frozen=True, tag="read"):
    """A node returned all stored messages of a channel in this order, or an error.

    The request was made at the time ``started``. A final read started after the barriers.
    """

    started: Time
    channel: Name
    node: Name
    final: bool = False
    messages: tuple[Stored, ...] = ()
    error: Text | None = None


class Membership(_Event, frozen=True, tag="membership"):
    """A request to change a group's members returned. After an error, its effect is unknown."""

    started: Time
    channel: Name
    node: Name
    added: Users = ()
    removed: Users = ()
    error: Text | None = None


class End(_Event, frozen=True, tag="end"):
    """The last line, with the number of lines before it. An error says why the client gave up.

    At the end, a new user logs in on each node. The errors are in failed_logins, by node.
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
    """One step of a fault, which began at the time ``started`` and was complete at ``time``.

    A step is effective if its result was observed, for example that the process is gone. The
    detail says what was observed, or why the step failed.
    """

    time: Time
    started: Time
    action: Literal["inject", "heal"]
    nodes: Annotated[tuple[Name, ...], Meta(min_length=1, max_length=100)]
    effective: bool
    detail: Text = ""
