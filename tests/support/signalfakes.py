"""Signals of runs that were never recorded, and what is diagnosed from them."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any

from wktriage.core.model import Signal, SignalSet
from wktriage.diagnosis import signals
from wktriage.diagnosis.decision import breakdown, causes, drilldown, rules, symptom
from wktriage.diagnosis.decision.drilldown import Diagnosis
from wktriage.diagnosis.findings.finding import Finding
from wktriage.request import scenarios

NODES = ("wk-node1", "wk-node2", "wk-node3")
SUCCESS = scenarios.load(scenarios.CUSTOM).success

HEALTHY: Mapping[str, Any] = {
    "sim_ever_running": True,
    "counters_moved": True,
    "workload_ran": True,
    "workload_mismatch": 0,
    "window_seconds": 60,
    "counter_intervals": 6,
    "publication_coverage": 1,
    "status_longest_gap": 1,
    "sim_restarts": 0,
    "send_errors": 0,
    "recv_errors": 0,
    "messages_sent": 12000,
    "offered_rate": 200,
    "in_flight_limit": 128,
    "in_flight_limit_binds": False,
    "achieved_rate_ratio": 1,
    "worst_achieved_rate_ratio": 1,
    "sends_slow_share": 0,
    "send_server_latency_p99": 0.03,
    "send_server_latency_mean": 0.01,
    "mode_accumulated": False,
}
QUIET: Mapping[str, Any] = {
    "node_unreachable_at_end": False,
    "node_restarted": False,
    "node_frozen": False,
    "node_never_up": False,
    "connections_lost": 0,
    "connections_lost_ratio": 0,
}


def signal_set(
    run: Mapping[str, Any], nodes: Mapping[str, Mapping[str, Any]] | None = None
) -> SignalSet:
    """Return signals with these values, of the run and by node."""
    found = SignalSet(names=signals.catalogue(), nodes=NODES)
    for name, value in run.items():
        found.add(Signal(name, signals.catalogue()[name]["unit"], value))
    for node, values in (nodes or {}).items():
        for name, value in values.items():
            found.add(Signal(name, signals.catalogue()[name]["unit"], value, node=node))
    return found


def run(nodes: Mapping[str, Mapping[str, Any]] | None = None, **changes: Any) -> SignalSet:
    """Return the signals of a healthy run with some changes."""
    by_node = {node: {**QUIET, **(nodes or {}).get(node, {})} for node in NODES}
    return signal_set({**HEALTHY, **changes}, by_node)


def observations(
    found: SignalSet, success: Mapping[str, Any] = SUCCESS, locations: Sequence[Finding] = ()
) -> drilldown.Observations:
    """Return what the rules decide on."""
    impact, states = symptom.find_symptom(found, success), causes.states(found)
    return drilldown.Observations(
        impact, breakdown.latency_breakdown(found), found, states, locations
    )


def diagnose(
    found: SignalSet, success: Mapping[str, Any] = SUCCESS, locations: Sequence[Finding] = ()
) -> Diagnosis:
    """Return what is diagnosed from signals."""
    return rules.decide(observations(found, success, locations))


def element(diagnosis: Diagnosis) -> str:
    """Return the name of the cause, "" where none is known."""
    return diagnosis.cause.element if diagnosis.cause is not None else ""
