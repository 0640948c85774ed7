"""The hard stops that a verdict states: what must not be done after this run.

Those that refuse a run or an experiment are in ``run/baseline.py`` and
``trials/designs/validation.py``.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping

from wktriage.core.categories import HEALTHY
from wktriage.core.model import SignalSet
from wktriage.diagnosis.document import HardStop, StopName
from wktriage.diagnosis.signals.window import NO_TWIN

CITATIONS_PER_SIGNAL = 2
"""A counter is cited by its first and its last sample."""

TEXTS: Mapping[StopName, str] = {
    "baseline_failed": "Start no high-rate run before smoke-default is healthy on this stack.",
    "classify_before_optimisation": "Messages failed. Fix that before you optimise anything.",
    "evidence_class": "This run used existing data. Compare only pass or fail with a clean run.",
    "client_is_the_limit": (
        "The simulator was the bottleneck, so this run says nothing about the servers."
    ),
    "isolate_before_mixed": (
        "Person and group traffic ran together. Run the isolated scenarios first."
    ),
}


def of(
    signals: SignalSet, *, category: str, scenario: str, client_limited: bool, isolate: bool
) -> list[HardStop]:
    """Return the hard stops that apply to a run, in the format of verdict.json.

    ``client_limited``: the simulator was at a limit, even if the verdict names another cause.
    ``isolate``: the isolated scenarios are the next thing to run.
    """
    failed = category != HEALTHY
    stops = []
    if category == "baseline_health" or (failed and scenario == "smoke-default"):
        cited = ("baseline_passed", "sim_ever_running", "send_errors")
        stops.append(_stop("baseline_failed", signals, *cited))
    if errors := [n for n in ("send_errors", "recv_errors", "last_error_seen") if signals.value(n)]:
        stops.append(_stop("classify_before_optimisation", signals, *errors))
    if signals.value("mode_accumulated"):
        stop = _stop("evidence_class", signals, "mode_accumulated")
        if failed and signals.value("clean_twin_passed") is None:
            stop["text"] += f" There is none yet: {NO_TWIN}."
        stops.append(stop)
    if category == "client_bottleneck" or (failed and client_limited):
        cited = ("achieved_rate_ratio", "in_flight_limit_binds", "sim_cpu_of_limit")
        stops.append(_stop("client_is_the_limit", signals, *cited))
    if isolate:
        stops.append(_stop("isolate_before_mixed", signals, "offered_rate"))
    return stops


def before_code(stops: Iterable[HardStop]) -> bool:
    """Return whether a stop must be dealt with before a line of code can be tested."""
    return any(stop["id"] in ("client_is_the_limit", "isolate_before_mixed") for stop in stops)


def _stop(name: StopName, signals: SignalSet, *cited: str) -> HardStop:
    known = [signal for signal in map(signals.get, cited) if signal is not None]
    citations = [c.as_dict() for signal in known for c in signal.citations[:CITATIONS_PER_SIGNAL]]
    return {"id": name, "text": TEXTS[name], "citations": citations}
