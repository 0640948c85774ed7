"""Computes signals from the messages that the verifying client sent and received.

The signals count anomalies, such as lost messages, and measure how quickly the cluster recovered
from an injected fault.
"""

from __future__ import annotations

from collections.abc import Iterable

from wktriage.bundle.client_events import FAULTS, PLAN
from wktriage.core.model import SignalSet
from wktriage.diagnosis.clients.checkers import CHECKERS
from wktriage.diagnosis.clients.recovery import RecoveryTime
from wktriage.diagnosis.clients.verification import Verification, requested_fault, verify
from wktriage.diagnosis.signals.context import CitedValue, Context, Found, of_nodes, of_run, ratio

ANOMALIES = (*(name for name in CHECKERS if name != "stale_reads"), "unacknowledged_sends")
"""The signals that must be zero in every run with the client. Stale reads are only a finding."""

OVER_LIMIT = "channels_over_recovery_limit"
NO_FAULT = "no fault was injected"

DIAL_FAILED = "transport: dial failed"
"""The error of a node that cannot connect to another node (WuKongIM, pkg/transport)."""

_NEED_READS = ("lost_messages", "messages_stored_twice", "divergent_messages", "stale_reads")


def has_history(signal_set: SignalSet) -> bool:
    """Return whether the verifying client recorded a usable message history during the run."""
    return any(signal_set.value(name) is not None for name in ANOMALIES)


@of_run(*CHECKERS, "unacknowledged_sends")
def _anomalies(ctx: Context) -> Found:
    """Count the violations. A count of zero is unknown if its checker lacked the evidence."""
    if isinstance(result := verify(ctx.bundle), str):
        return result
    found: dict[str, CitedValue | str] = {}
    scheduled = result.history.scheduled
    lacks_reads = result.unverified or result.unread(ctx.nodes)
    for name, violations in result.anomalies.items():
        if violations:
            cites = result.cite(ctx.bundle, *violations[0].events)
            found[name] = CitedValue(len(violations), cites, min(map(result.time_of, violations)))
        elif not any(message.expected for message in scheduled):
            found[name] = "no message was acknowledged while its receivers were connected"
        elif name in _NEED_READS and lacks_reads:
            found[name] = "not all stored messages could be read from every running node"
        else:
            found[name] = CitedValue(0, result.cite(ctx.bundle))
    failed = [m.send for m in scheduled if not m.acks and not result.recovery.disrupts(m)]
    found["unacknowledged_sends"] = CitedValue(len(failed), result.cite(ctx.bundle, *failed[:1]))
    return found


@of_run("fault_took_effect", "fault_problem", why=NO_FAULT)
def _fault(ctx: Context) -> Found:
    if (fault := requested_fault(ctx.bundle)) is None:
        return {}
    failed = [(line, step) for line, step in enumerate(fault.steps, 1) if not step.effective]
    if failed:
        line, step = failed[0]
        problem, cited = step.detail or "a step failed", ctx.bundle.cite(FAULTS, line=line)
    elif not fault.took_effect:
        problem, cited = f"{FAULTS} is missing, empty or damaged", ctx.bundle.cite(PLAN)
    else:
        unfinished = fault.unhealed and fault.kind != "kill"
        problem = "the last step of the fault was not recorded" if unfinished else "none"
        cited = ctx.bundle.cite(FAULTS, line=1)
    return {
        "fault_took_effect": CitedValue(fault.took_effect, [cited]),
        "fault_problem": CitedValue(problem, [cited]),
    }


@of_nodes("node_stopped_by_fault", why=NO_FAULT)
def _stopped(ctx: Context, node: str) -> Found:
    if (fault := requested_fault(ctx.bundle)) is None:
        return {}
    stopped = node in fault.nodes and fault.kind not in ("pause", "partition")
    return CitedValue(stopped, ctx.cites("fault_took_effect"))


@of_run(
    "send_recovery_seconds",
    "delivery_recovery_seconds",
    "send_share_of_recovery",
    "unrecovered_channels",
    OVER_LIMIT,
    "late_before_fault_ratio",
    "affected_channels",
    "affected_users",
    "sends_late_in_fault",
    "deliveries_missed_in_fault",
)
def _recovery(ctx: Context) -> Found:
    if not ctx.value("fault_took_effect"):
        return NO_FAULT
    if isinstance(result := verify(ctx.bundle), str):
        return result
    recovery, limit = result.recovery, result.plan.recovery_limit_seconds
    channels = recovery.deliveries.values()
    last = [message.send for message in recovery.affected[-1:]]
    cites = [*ctx.cites("fault_took_effect"), *result.cite(ctx.bundle, *last)]
    counts = {
        "unrecovered_channels": sum(not each.recovered for each in channels),
        OVER_LIMIT: sum(each.seconds > limit for each in channels),
        "affected_channels": len({message.send.channel for message in recovery.affected}),
        "affected_users": len(recovery.affected_users),
        "sends_late_in_fault": sum(map(result.history.is_send_late, recovery.affected)),
        "deliveries_missed_in_fault": len(result.tolerated["missing_deliveries"]),
    }
    found: dict[str, CitedValue | str] = {
        name: CitedValue(count, cites, recovery.injections[0]) for name, count in counts.items()
    }
    if counts["unrecovered_channels"] and not counts[OVER_LIMIT]:
        found[OVER_LIMIT] = "the run ended before the recovery was stable or had missed its limit"
    found["late_before_fault_ratio"] = CitedValue(recovery.late_share_before, cites)
    found["send_recovery_seconds"] = _slowest(ctx, result, recovery.sends.values())
    found["delivery_recovery_seconds"] = _slowest(ctx, result, channels)
    send_outage, whole_outage = (
        max((each.seconds for each in times.values()), default=0.0)
        for times in (recovery.sends, recovery.deliveries)
    )
    found["send_share_of_recovery"] = CitedValue(ratio(send_outage, whole_outage) or 0.0, cites)
    return found


@of_run("channels_with_dead_leader")
def _dead_leaders(ctx: Context) -> Found:
    """Count channels by the error of their final reads, which a node forwards to the leader."""
    if isinstance(result := verify(ctx.bundle), str):
        return result
    unreadable = [each for each in result.history.channels.values() if not each.final_reads]
    failed = {
        read.channel: read
        for channel in unreadable
        for read in channel.reads
        if read.final and DIAL_FAILED in (read.error or "")
    }
    if unreadable and not failed:
        return "channels could not be read for another reason"
    return CitedValue(len(failed), result.cite(ctx.bundle, *list(failed.values())[:2]))


def _slowest(
    ctx: Context, result: Verification, channels: Iterable[RecoveryTime]
) -> CitedValue | str:
    """Return the recovery time of the slowest channel, which is unknown if one did not recover."""
    slowest = max(channels, key=lambda each: (not each.recovered, each.seconds), default=None)
    if slowest is None or not slowest.recovered:
        return f"not recovered after {result.recovery.observed_seconds:.0f} s"
    failure = [slowest.last_failure.send] if slowest.last_failure else []
    cites = [*ctx.cites("fault_took_effect"), *result.cite(ctx.bundle, *failure)]
    return CitedValue(slowest.seconds, cites)
