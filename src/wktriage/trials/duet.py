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
    """Adapt a run's extra vars so that its cluster can run in parallel with another cluster.

    The returned copy has a different project name, data directory and ports. If the extra vars name
    a git revision, that revision is built first, because validating the run requires the binaries.

    Raises BuildError if the build fails. Raises UsageError if the run is invalid or cannot run in
    parallel.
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
    """Return whether the two runs of a comparison are allowed to run in parallel.

    Parallel runs require clean clusters that wktriage starts itself, and no injected fault. The
    schedule "in-turn" disables parallel runs. Raises UsageError if the schedule is "together" but
    the requirements are not met.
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
    """Return whether an experiment's control and treatment can share a host without interfering.

    The host must have enough CPU for two clusters at the full message rate. The CPU usage is
    estimated from the measurements in ``control``.

    The result is always False in these cases:

    - The suspected component is the disk or the host, which both clusters share.
    - The experiment changes the workload, so the CPU usage cannot be predicted.
    - The experiment changes ``start_at_once``. Parallel runs always start their loads together.
    """
    if variable.knob == START_AT_ONCE:
        return False
    used, sent = control.number("containers_cpu_of_host"), control.number("achieved_rate_ratio")
    if used is None or not sent or component in SHARED or variable.kind == "workload":
        return False
    return 2 * used / min(1.0, sent) <= BUSY_CPU_SHARE


def fitted(share: float, used: float, busy: float) -> float:
    """Return the fraction of the workload that two parallel clusters should run on this host.

    The arguments describe a calibration run. The load is lowered if the clusters themselves
    saturated the CPU. The load is raised if the clusters used little CPU and the host had CPU to
    spare.

    Args:
        share: The fraction of the workload that the calibration run used.
        used: The fraction of the host's CPU that the two clusters used together.
        busy: The fraction of the host's CPU that all programs used together.
    """
    if busy > FULL_CPU_SHARE and used > BUSY_CPU_SHARE * busy:
        return share * TARGET_CPU_SHARE / used
    if used < MIN_CPU_SHARE and busy < TARGET_CPU_SHARE:
        return min(1.0, share * TARGET_CPU_SHARE / max(used, busy))
    return share
