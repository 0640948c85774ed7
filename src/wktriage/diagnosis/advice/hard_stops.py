"""Determines which hard stops apply after a run.

A hard stop tells the user to solve a basic problem before going further. For example, the user must
not tune the servers while the load generator is the bottleneck.

This module only lists hard stops for the verdict. The code that refuses to start a run or an
experiment is in ``run/baseline.py`` and ``trials/designs/validation.py``.
"""

from __future__ import annotations

from collections.abc import Iterable
from typing import NamedTuple

from wktriage.core.categories import HEALTHY
from wktriage.core.model import Citation, SignalSet
from wktriage.diagnosis.document import HardStop, StopName

CITATIONS_PER_SIGNAL = 2
"""A counter is cited by its first and its last sample."""


class Stop(NamedTuple):
    """A hard stop, which tells the user to solve a basic problem before going further.

    ``needs_clean_run`` is true if the user should repeat the run with empty data directories and
    compare the results.
    """

    name: StopName
    citations: list[Citation]
    needs_clean_run: bool = False


def applicable(
    signals: SignalSet, *, category: str, scenario: str, client_limited: bool, isolate: bool
) -> list[Stop]:
    """Return the hard stops for a run, such as "fix the baseline before tuning".

    Args:
        signals: The values measured in the run.
        category: The type of problem that was diagnosed.
        scenario: The name of the scenario that was run.
        client_limited: Whether the load generator reached one of its own limits.
        isolate: Whether the next step is to run person traffic and group traffic separately.
    """
    if signals.value("fault_took_effect"):
        return []  # Errors are expected, and such a run is neither a baseline nor a load test.
    failed = category != HEALTHY
    stops = []
    if category == "baseline_health" or (failed and scenario == "smoke-default"):
        cited = ("baseline_passed", "sim_ever_running", "send_errors")
        stops.append(_stop("baseline_failed", signals, *cited))
    if errors := [n for n in ("send_errors", "recv_errors", "last_error_seen") if signals.value(n)]:
        stops.append(_stop("classify_before_optimisation", signals, *errors))
    if signals.value("mode_accumulated"):
        lacking = failed and signals.value("clean_twin_passed") is None
        stop = _stop("evidence_class", signals, "mode_accumulated")
        stops.append(stop._replace(needs_clean_run=lacking))
    if category == "client_bottleneck" or (failed and client_limited):
        cited = ("achieved_rate_ratio", "in_flight_limit_binds", "sim_cpu_of_limit")
        stops.append(_stop("client_is_the_limit", signals, *cited))
    if isolate:
        stops.append(_stop("isolate_before_mixed", signals, "offered_rate"))
    return stops


def before_code(stops: Iterable[HardStop]) -> bool:
    """Return whether the user must resolve a hard stop before experimenting with server code."""
    return any(stop["id"] in ("client_is_the_limit", "isolate_before_mixed") for stop in stops)


def _stop(name: StopName, signals: SignalSet, *cited: str) -> Stop:
    known = [signal for signal in map(signals.get, cited) if signal is not None]
    return Stop(name, [c for signal in known for c in signal.citations[:CITATIONS_PER_SIGNAL]])
