"""Describes the verifying client's results for verdict.json, using the templates in client.yml."""

from __future__ import annotations

from collections import Counter
from collections.abc import Sequence

from wktriage.bundle.bundle import Bundle
from wktriage.bundle.client_events import Ack, Connect, Delivery, Read
from wktriage.core.model import SignalSet
from wktriage.core.text import natural_order
from wktriage.core.times import iso
from wktriage.diagnosis.client_document import Anomaly, AnomalyKind, ClientResult, FaultResponse
from wktriage.diagnosis.clients.checkers import Violation
from wktriage.diagnosis.clients.history import MAX_CHANNELS, ClientHistory
from wktriage.diagnosis.clients.recovery import RecoveryTime
from wktriage.diagnosis.clients.verification import Fault, Verification, verify
from wktriage.diagnosis.signals.verification import ANOMALIES
from wktriage.diagnosis.text import clean
from wktriage.verdict.wording.templates import say

MAX_NODES = 50
"""Limits the names of nodes that a hostile history can put into a verdict."""


def document(bundle: Bundle, signal_set: SignalSet, explanation: str) -> ClientResult | None:
    """Build the ``client`` section of verdict.json, which has the verifying client's results.

    ``explanation`` is a sentence that says why recovery from an injected fault took as long as it
    did. The sentence is copied into the result.

    Returns None if the bundle has no usable client history.
    """
    if isinstance(result := verify(bundle), str):
        return None
    messages, fault = result.history.scheduled, result.fault
    outcomes = Counter(message.outcome for message in messages)
    response = None
    if fault and fault.took_effect:
        response = _fault_response(result, fault, signal_set, explanation)
    return {
        "acknowledged": outcomes["acknowledged"],
        "rejected": outcomes["rejected"],
        "unknown": outcomes["unknown"],
        "unverified": len(result.unverified),
        "expected_deliveries": sum(len(message.expected) for message in messages),
        "durability": say(
            "durability",
            lost=len(result.anomalies["lost_messages"]),
            unverified=len(result.unverified),
            acknowledged=outcomes["acknowledged"],
        ),
        "anomalies": [
            _anomaly(bundle, result, kind, violations)
            for kind, violations in result.anomalies.items()
            if violations
        ],
        "fault": response,
    }


def describe(history: ClientHistory, violation: Violation) -> str:
    """Describe one violation of a messaging guarantee, such as a lost message, in a sentence."""
    last, user, seqs = violation.events[-1], "", []
    if isinstance(last, Connect | Delivery):
        user = history.connections[last.connection].user
    if isinstance(last, Read):
        seqs = [stored.seq for stored in last.messages if stored.message == violation.message]
    elif isinstance(last, Ack | Delivery):
        seqs = [last.seq]
    return say(
        f"example_{violation.example}",
        message=violation.message,
        channel=violation.channel,
        first=violation.events[0],
        last=last,
        node=history.node_of(last),
        user=user,
        seqs=list(map(str, seqs)),
    )


def _anomaly(
    bundle: Bundle, result: Verification, kind: AnomalyKind, violations: Sequence[Violation]
) -> Anomaly:
    history = result.history
    channels = sorted({each.channel for each in violations}, key=natural_order)[:MAX_CHANNELS]
    nodes = {history.node_of(event) for violation in violations for event in violation.events}
    times = list(map(result.time_of, violations))
    return {
        "kind": kind,
        "fails_run": kind in ANOMALIES,
        "count": len(violations),
        "channels": channels,
        "nodes": sorted(filter(None, nodes))[:MAX_NODES],
        "since": iso(min(times)),
        "until": iso(max(times)),
        "text": say("anomaly", kind=kind, count=len(violations), channels=channels),
        "example": clean(describe(history, violations[0])),
        "citations": [each.as_dict() for each in result.cite(bundle, *violations[0].events)],
    }


def _fault_response(
    result: Verification, fault: Fault, signal_set: SignalSet, explanation: str
) -> FaultResponse:
    recovery, history = result.recovery, result.history
    return {
        "kind": fault.kind,
        "nodes": fault.nodes[:MAX_NODES],
        "started": iso(recovery.injections[0]),
        "limit_seconds": result.plan.recovery_limit_seconds,
        "channels": [
            {
                "channel": name,
                "send_seconds": _seconds(recovery.sends[name]),
                "delivery_seconds": _seconds(recovery.deliveries[name]),
            }
            for name in sorted(history.channels, key=natural_order)
        ],
        "tolerated": {kind: len(found) for kind, found in result.tolerated.items() if found},
        "recovery": say(
            "fault_recovery",
            kind=fault.kind,
            nodes=list(map(clean, fault.nodes)),
            everywhere=len(fault.nodes) == len(signal_set.nodes) > 1,
            sends=signal_set.value("send_recovery_seconds"),
            deliveries=signal_set.value("delivery_recovery_seconds"),
            unrecovered=signal_set.value("unrecovered_channels"),
            channels=len(history.channels),
            observed=recovery.observed_seconds,
            limit=result.plan.recovery_limit_seconds,
            deadline=history.deadline,
        ),
        "impact": say(
            "fault_impact",
            affected=signal_set.value("affected_channels"),
            affected_users=signal_set.value("affected_users"),
            users=len({user for channel in history.channels.values() for user in channel.users}),
            late=signal_set.value("sends_late_in_fault"),
            missed=signal_set.value("deliveries_missed_in_fault"),
            duplicates=len(result.tolerated["duplicate_deliveries"]),
            reordered=len(result.tolerated["reordered_messages"]),
        ),
        "explanation": explanation,
    }


def _seconds(time: RecoveryTime) -> float | None:
    return time.seconds if time.recovered else None
