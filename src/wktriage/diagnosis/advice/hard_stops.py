"""Finds the hard stops of a verdict: rules about what the user must not do after this run.

The hard stops that refuse to start a run or an experiment are in ``run/baseline.py`` and
``trials/designs/validation.py``.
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
    """A hard stop. ``needs_clean_run`` is true if a clean run is needed for comparison."""

    name: StopName
    citations: list[Citation]
    needs_clean_run: bool = False


def applicable(
    signals: SignalSet, *, category: str, scenario: str, client_limited: bool, isolate: bool
) -> list[Stop]:
    """Return the hard stops that apply to a run.

    Set ``client_limited`` if the simulator was at a limit, even if the verdict names another cause.
    Set ``isolate`` if the isolated scenarios must run next.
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
    """Return whether one of these hard stops forbids experiments on the code for now."""
    return any(stop["id"] in ("client_is_the_limit", "isolate_before_mixed") for stop in stops)


def _stop(name: StopName, signals: SignalSet, *cited: str) -> Stop:
    known = [signal for signal in map(signals.get, cited) if signal is not None]
    return Stop(name, [c for signal in known for c in signal.citations[:CITATIONS_PER_SIGNAL]])
