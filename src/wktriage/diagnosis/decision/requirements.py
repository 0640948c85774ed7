"""Defines which checks a run must pass before it can be reported as healthy.

The requirements depend on how the evidence was collected. For example, logs are not required for
data imported from Prometheus. The checks themselves are implemented in ``checks.py``.

If a required check fails or is skipped, an otherwise healthy run is reported as inconclusive.
:data:`WAIVED` lists the exceptions.
"""

from __future__ import annotations

from collections.abc import Mapping, Set
from typing import Literal

from wktriage.bundle import client_history, layout
from wktriage.bundle.bundle import Bundle
from wktriage.bundle.readers import gate
from wktriage.diagnosis.clients.verification import requested_fault
from wktriage.diagnosis.document import Check

InputKind = Literal[
    "own_stack", "replay", "attached", "script", "benchmark", "gate", "prometheus", "fault"
]
"""The source of a run's evidence. Standalone files are not a run, and are never called healthy."""

_ALWAYS: Set[Check] = {"run", "sends", "deliveries", "connections", "counters"}
_LEAKS: Set[Check] = {"goroutine_leaks", "heap_leaks"}
_LOGS: Set[Check] = {"logs"}

REQUIRED: Mapping[InputKind, Set[Check]] = {
    # Our collector observed a cluster that we started, a recording, or somebody's running cluster.
    "own_stack": _ALWAYS | _LOGS | _LEAKS,
    "replay": _ALWAYS | _LOGS,
    "attached": _ALWAYS | _LOGS | _LEAKS,
    # WuKongIM's dev-sim-perf-triage.sh always copies the logs.
    "script": _ALWAYS | _LOGS,
    # Its benchmark scripts only have logs if they started the nodes themselves.
    "benchmark": _ALWAYS,
    "gate": {*_ALWAYS, *_LOGS, "gate_files"},
    "prometheus": _ALWAYS,
    # A requested fault resets counters and interrupts scrapes. The logs show any other crash.
    "fault": {"run", "client", "steady_state", "load_recovery", *_LOGS},
}
"""The checks that must pass. Any other check is optional: the verdict only lists it as unknown."""

WAIVED: Mapping[str, Set[InputKind]] = {
    # The user turned profiles off, or chose a window that is too short to show a leak.
    "not_profiled": {"own_stack", "attached"},
    "no_pprof": {"own_stack", "attached"},
    "short_window": {"own_stack", "attached"},
    # It is normal that users connect, but their connections look like a leak.
    "new_connections": {"own_stack", "attached"},
    # An earlier version of our collector recorded the run.
    "heap_not_sampled": {"own_stack", "attached"},
    "goroutines_not_sampled": {"own_stack", "attached"},
    # A running node may log nothing in the window, or its logs may be out of our reach.
    "no_log": {"attached"},
    # These tools copy a log while the node is writing it.
    "log_cut": {"script", "gate"},
    # The simulator does not reconnect, and it reports errors late. The verdict shows a caveat.
    "load_failing": {"fault"},
}
"""For each reason (``GapReason.code``), the kinds of input for which it waives a required check."""

RECORD = (
    layout.MANIFEST,
    "window.json",
    "topology.json",
    "config/workload.json",
    "fingerprint.json",
)
"""The files that say how a run was set up."""
_ONLY_OURS = (*RECORD, "clocks.json", "redaction.json")
"""Files that only wktriage writes. Any of them identifies a bundle that wktriage assembled."""


def kind_of(bundle: Bundle) -> InputKind:
    """Return the type of run that produced a bundle, such as "replay" or "prometheus".

    The type determines which checks are required. The default is "own_stack", which means that
    wktriage started the cluster itself.
    """
    hosts = {node.host for node in bundle.topology.nodes}
    if (fault := requested_fault(bundle)) and fault.took_effect:
        return "fault"
    if gate.read(bundle):
        return "gate"
    if not any(map(bundle.exists, _ONLY_OURS)):
        return "script"
    if bundle.replay_of is not None:
        return "replay"
    inputs = (bundle.read_json("fingerprint.json") or {}).get("inputs")
    if not (isinstance(inputs, dict) and inputs.get("mode") == "attached"):
        return "own_stack"
    if hosts == {layout.PROMETHEUS}:
        return "prometheus"
    return "benchmark" if hosts == {layout.LOAD_TOOL} else "attached"


def required(bundle: Bundle) -> Set[Check]:
    """Return the checks that must pass before this run can be called healthy."""
    of_client: Set[Check] = {"client"} if client_history.was_requested(bundle) else set()
    return REQUIRED[kind_of(bundle)] | of_client


def forbids_healthy(bundle: Bundle, check: Check, reason: str) -> bool:
    """Return whether a failed check prevents the run from being reported as healthy.

    ``reason`` is the code of the failure, such as "no_log". A required check is allowed to fail for
    the reasons listed in ``WAIVED``.
    """
    return check in required(bundle) and kind_of(bundle) not in WAIVED.get(reason, ())
