"""Runs both sides of a comparison at the same time (duet benchmarking, Bulej et al. 2020).

Background load then affects both sides equally. This only works if the host is not CPU-saturated.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any, Literal

from wktriage.case.registration import Variable
from wktriage.core.errors import UsageError
from wktriage.core.model import SignalSet
from wktriage.diagnosis.signals.hosts import BUSY_CPU_SHARE, FULL_CPU_SHARE
from wktriage.request import code as codes
from wktriage.run.bench import START_AT_ONCE, Bench
from wktriage.stack import drivers

Schedule = Literal["auto", "together", "in-turn"]

SUFFIX, PORT_OFFSET = "-beside", 1000
"""What the second stack adds to the project name, the data root and the ports of the first."""

FIRST_RATE = 50.0
"""Messages per second of each side in the probe: two such clusters fit on two cores."""

MIN_CPU_SHARE, TARGET_CPU_SHARE = 0.25, 0.55
"""Shares of the host's CPU. If both stacks use less than MIN_CPU_SHARE, most of their cost is idle
work. Until the host is full, less load gains little: on two cores, a third less took the stacks
from 85 to 76 %."""

SHARED = frozenset({"storage_commit", "host"})
"""Components that both stacks would compete for."""


def on_second_stack(bench: Bench, values: Mapping[str, Any]) -> dict[str, Any]:
    """Return a run's extra vars with the project, data root and ports of the second stack.

    If the run names a revision, that revision is built first, because validation needs the
    binaries. Raises BuildError if the build fails, and UsageError if the run is invalid or cannot
    run in parallel.
    """
    if ref := values.get(codes.CODE):
        bench.build(str(ref), counters=bool(values.get("counters")))
    request = bench.check(values)
    if request.load:
        raise UsageError(
            f"Runs of {request.scenario} cannot run in parallel. Add --schedule in-turn."
        )
    return {
        **values,
        "stack_project": f"{request.project}{SUFFIX}",
        "data_root": f"{request.data_root}{SUFFIX}",
        "keep_stack": False,
        "port_offset": request.port_offset + PORT_OFFSET,
    }


def possible(schedule: Schedule, bench: Bench, mode: str, fault: str | None = None) -> bool:
    """Return whether two runs in this mode and with this fault may run together.

    Raises UsageError if they can't, although the user asked for it.
    """
    if fault:
        if schedule == "together":
            raise UsageError("Runs with a fault cannot run side by side. Remove --schedule.")
        return False
    can = mode == "clean" and drivers.named(bench.driver).runs_baselines
    if schedule == "together" and not can:
        raise UsageError(
            "schedule=together needs mode=clean and a cluster that is started for the run. It "
            "does not work with a replay or an attached cluster. Remove --schedule."
        )
    return can and schedule != "in-turn"


def fits_in_parallel(control: SignalSet, component: str, variable: Variable) -> bool:
    """Return whether two runs like the control can run in parallel without interfering.

    The estimate assumes the full offered rate, which a successful treatment would reach. The load
    of a changed workload cannot be predicted. ``start_at_once`` is excluded because both loads
    start together.
    """
    if variable.knob == START_AT_ONCE:
        return False
    used, sent = control.number("containers_cpu_of_host"), control.number("achieved_rate_ratio")
    if used is None or not sent or component in SHARED or variable.kind == "workload":
        return False
    return 2 * used / min(1.0, sent) <= BUSY_CPU_SHARE


def fitted(share: float, used: float, busy: float) -> float:
    """Return the fraction of the workload to use after a calibration pair that ran at ``share``.

    ``used`` is the CPU share of both stacks, and ``busy`` is that of all programs. The load is only
    raised if the host has idle CPU, because stacks that are starved by other programs also use
    little. It is only lowered if the stacks themselves saturate the host.
    """
    if busy > FULL_CPU_SHARE and used > BUSY_CPU_SHARE * busy:
        return share * TARGET_CPU_SHARE / used
    if used < MIN_CPU_SHARE and busy < TARGET_CPU_SHARE:
        return min(1.0, share * TARGET_CPU_SHARE / max(used, busy))
    return share
