"""Reads the client's events from a bundle, checks each message, and measures fault recovery."""

from __future__ import annotations

from collections.abc import Sequence
from contextlib import suppress
from dataclasses import dataclass
from functools import cached_property

from wktriage.bundle import client_history
from wktriage.bundle.bundle import Bundle
from wktriage.bundle.client_events import HISTORY, ClientPlan, End, Event, FaultEvent
from wktriage.bundle.client_history import UnusableHistoryError
from wktriage.core.model import Citation
from wktriage.diagnosis.client_document import AnomalyKind
from wktriage.diagnosis.clients.checkers import CHECKERS, Violation, unverified_messages
from wktriage.diagnosis.clients.history import ClientHistory, SentMessage
from wktriage.diagnosis.clients.recovery import STABLE_SECONDS, Recovery

NOT_REQUESTED = "the verifying client did not run"


@dataclass(frozen=True)
class Fault:
    """A fault that the user asked wktriage to inject, such as a node crash.

    ``steps`` lists the actions that injected and repaired the fault. Each action corresponds to one
    line of the recorded file, in the same order.
    """

    kind: str
    steps: Sequence[FaultEvent]

    @property
    def took_effect(self) -> bool:
        """Whether the fault was injected, and each injection was observed to work."""
        injections = [step.effective for step in self.steps if step.action == "inject"]
        return bool(injections) and all(injections)

    @cached_property
    def nodes(self) -> list[str]:
        """The nodes into which the fault was injected."""
        return sorted({node for step in self.steps for node in step.nodes})

    @cached_property
    def unhealed(self) -> set[str]:
        """The nodes on which the injected fault was not repaired by the end of the run."""
        last = {node: step for step in self.steps for node in step.nodes}
        return {node for node, step in last.items() if step.action != "heal" or not step.effective}


class Verification:
    """The result of checking every message that the verifying client sent.

    Attributes:
        anomalies: The violations of WuKongIM's guarantees, grouped by type.
        tolerated: The deliveries that were missed, duplicated or reordered during an injected
            fault. WuKongIM does not guarantee real-time delivery until it has recovered.
    """

    def __init__(
        self, events: Sequence[Event], plan: ClientPlan, fault: Fault | None = None
    ) -> None:
        """Run the checkers. Raises UnusableHistoryError if the events contradict each other."""
        self.plan, self.fault = plan, fault
        self.history = ClientHistory(events, plan.deadline_seconds)
        self.recovery = Recovery(self.history, fault.steps if fault else ())
        self.anomalies: dict[AnomalyKind, list[Violation]] = {kind: [] for kind in CHECKERS}
        self.tolerated: dict[AnomalyKind, list[Violation]] = {kind: [] for kind in CHECKERS}
        for kind, checker in CHECKERS.items():
            for violation in checker(self.history):
                disrupted = any(map(self.recovery.disrupts, violation.live))
                (self.tolerated if disrupted else self.anomalies)[kind].append(violation)
        self.unverified = list(unverified_messages(self.history))

    def running(self, nodes: Sequence[str]) -> set[str]:
        """Return the nodes that should be running at the end of the history."""
        return set(nodes) - (self.fault.unhealed if self.fault else set())

    def failed_logins(self, nodes: Sequence[str]) -> dict[str, str]:
        """Return the login error for each node that refused a new user at the end of the run.

        Nodes on which the injected fault was never repaired are excluded.
        """
        end, running = self.history.events[-1], self.running(nodes)
        failed = end.failed_logins if isinstance(end, End) else {}
        return {node: error for node, error in failed.items() if node in running}

    @property
    def overdue(self) -> list[SentMessage]:
        """The acknowledged messages that were very slow or never reached a receiver.

        A message is very slow if its acknowledgement or delivery took longer than WuKongIM's send
        timeout. Messages that were in flight during an injected fault are excluded.
        """

        def is_overdue(message: SentMessage) -> bool:
            due = message.send.time + STABLE_SECONDS
            late = (delivery is None or delivery.time > due for _, delivery in message.expected)
            return message.acknowledged_at > due or any(late)

        acknowledged = (message for message in self.history.scheduled if message.acks)
        return [m for m in acknowledged if is_overdue(m) and not self.recovery.disrupts(m)]

    def unread(self, nodes: Sequence[str]) -> list[tuple[str, str]]:
        """Return the (channel, node) pairs that the client could not read at the end of the run.

        Nodes on which the injected fault was never repaired are excluded.
        """
        running = self.running(nodes)
        return [
            (name, node)
            for name, channel in self.history.channels.items()
            for node in sorted(running - {read.node for read in channel.final_reads})
        ]

    @property
    def exercised_membership_change(self) -> bool:
        """Whether the run tested message delivery to a newly added group member."""
        return any(
            receiver.user not in channel.first_members
            for channel in self.history.channels.values()
            for message in channel.messages
            for receiver, _ in message.expected
        )

    def time_of(self, violation: Violation) -> float:
        """Return the time at which the affected message was sent.

        If the client never sent the message, return the time at which the violation was observed.
        """
        message = self.history.messages.get(violation.message)
        return message.send.time if message else violation.events[-1].time

    def cite(self, bundle: Bundle, *events: Event) -> list[Citation]:
        """Return references to the lines of the history file that record the given events.

        If no events are given, the result refers to the last line of the file.
        """
        lines = list(map(self.history.line_of, events)) or [len(self.history.events)]
        return [bundle.cite(HISTORY, line=line) for line in dict.fromkeys(lines)]


def requested_fault(bundle: Bundle) -> Fault | None:
    """Return the fault that the user asked to inject, or None if no fault was requested.

    If the log of the injection cannot be read, the returned fault has an empty ``steps`` list.
    """

    def read() -> Fault | None:
        kind, steps = None, []
        with suppress(UnusableHistoryError):
            kind = client_history.read_plan(bundle).fault
            steps = client_history.read_faults(bundle)
        return Fault(kind, steps) if kind else None

    return bundle.once("requested fault", read)


def verify(bundle: Bundle) -> Verification | str:
    """Check the messages that the verifying client recorded in a bundle.

    If the client did not run or its files are unusable, return a string that explains the problem.
    """

    def read() -> Verification | str:
        if not client_history.was_requested(bundle):
            return NOT_REQUESTED
        try:
            plan, events = client_history.read_plan(bundle), client_history.read_events(bundle)
            return Verification(events, plan, requested_fault(bundle))
        except UnusableHistoryError as error:
            return str(error)

    return bundle.once("client verification", read)
