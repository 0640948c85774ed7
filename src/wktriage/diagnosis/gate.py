"""Determines why a run of WuKongIM's CI load test (the *gate*) failed.

The failure is attributed to the servers, the machine or the load generator.
"""

from __future__ import annotations

from typing import NamedTuple

from wktriage.core.categories import ABSTAIN, HEALTHY
from wktriage.core.model import SignalSet
from wktriage.diagnosis.decision.drilldown import Diagnosis
from wktriage.diagnosis.document import Party

_CAUSES_IN_MACHINE = frozenset(
    {"data_device", "stuck_device", "disk_full", "read_only_disk", "gate_standstill"}
)
"""Causes that appear in a server component but originate in the machine."""

CHANGED_FACTOR = 1.5
"""CPU time per message varies by up to half between equal runs (docs/explanation/accuracy.md)."""
LEAST_CHANGE_S = 0.05
"""The minimum reported change of a stage, in seconds. Smaller changes matter little, because the
gate's limits are 400 ms or more."""
_COMPARED_TIMES = (
    "gate_time_outside_servers",
    "dispatch_wait_mean",
    "gate_creation_mean",
    "append_mean",
    "storage_commit_mean",
    "push_rpc_latency_mean",
)


class ChangedTime(NamedTuple):
    """A latency in seconds, as measured in the reference run and in this run."""

    signal: str
    before: float
    now: float


def at_fault(diagnosis: Diagnosis, signals: SignalSet, reference: SignalSet | None) -> Party:
    """Attribute a failed load test to the servers, the machine or the load generator.

    Disk problems, stalled processes and CPU saturation are attributed to the machine. However, CPU
    saturation is attributed to the servers if they used much more CPU than in the reference run
    under the same load.

    Returns "nobody" for a healthy run, and "unknown" if the evidence is inconclusive.
    """
    if diagnosis.category in (HEALTHY, ABSTAIN):
        return "nobody" if diagnosis.category == HEALTHY else "unknown"
    if not (diagnosis.kind or diagnosis.stage) and diagnosis.category == "server_hot_path":
        return "unknown"  # Sends are late, but no stage of the servers is slower than usual.
    if diagnosis.component == "client":
        return "load_generator"
    if diagnosis.component == "host":
        return "servers" if reference and _needs_more_cpu(signals, reference) else "machine"
    in_machine = diagnosis.cause and diagnosis.cause.element in _CAUSES_IN_MACHINE
    return "machine" if in_machine else "servers"


def _needs_more_cpu(signals: SignalSet, reference: SignalSet) -> bool:
    now, before = (each.number("node_cpu_cores") for each in (signals, reference))
    same_load = signals.value("offered_rate") == reference.value("offered_rate")
    return bool(same_load and now and before and now > CHANGED_FACTOR * before)


def changed_times(signals: SignalSet, reference: SignalSet) -> list[ChangedTime]:
    """Return the processing stages whose mean latency clearly differs from the reference run.

    The stage with the largest relative change comes first.
    """
    factors = {}
    for name in _COMPARED_TIMES:
        before, now = reference.number(name), signals.number(name)
        if before is not None and now is not None and abs(now - before) >= LEAST_CHANGE_S:
            factors[ChangedTime(name, before, now)] = max(before, now) / max(min(before, now), 1e-3)
    changed = (change for change in factors if factors[change] >= CHANGED_FACTOR)
    return sorted(changed, key=lambda change: -factors[change])
