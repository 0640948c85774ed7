"""Derives workload, baseline, time limits and run.json from a request."""

from __future__ import annotations

import hashlib
import math
from pathlib import Path
from typing import Any

from msgspec.structs import replace

from wktriage.core.durations import parse_duration
from wktriage.core.git import GitState, git_state
from wktriage.request import scenarios
from wktriage.request import workload as workloads
from wktriage.request.code import CLEAN_DIFF
from wktriage.request.request import DEFAULT_PROFILE_SECONDS, Request, new_bundle_id
from wktriage.run.baseline import BASELINE_SCENARIO
from wktriage.stack import drivers

BASELINE_SECONDS = 30
SETUP_SECONDS = 20.0  # to start and stop three nodes and to judge them, on two cores
SHIPPED_CONNECT_RATE = 10.0  # users/s, docker/sim/dev-sim.yaml of WuKongIM
READINESS_SECONDS = 120.0  # the simulator's own readiness_timeout
COUNTER_SECONDS = 10.0  # interval at which it updates its counters
RETRY_SECONDS = 5.0  # its restart_backoff
STEPS_SECONDS = 55.0  # six steps of a capacity search; sixteen slow ones take ten times as long


def workload(request: Request) -> dict[str, Any]:
    """Return a run's workload settings with a unique prefix for user ids.

    The prefix prevents the run from reusing the channels of an earlier run.
    """
    run = hashlib.sha256(request.bundle_id.encode()).hexdigest()[:8]
    return {**request.workload, "uid_prefix": f"t{run}-u"}


def sim_env(request: Request) -> dict[str, str]:
    """Return the simulator's WK_SIM_* variables for a request."""
    return workloads.environment(workload(request))


def baseline_request(request: Request) -> Request:
    """Return the request for a baseline on the same stack.

    The baseline keeps the node environment and the connect rate of ``request``. It always starts
    without data and waits for the cluster to settle. If ``request`` uses accumulated data, the
    baseline gets its own data root so that this data is not deleted.
    """
    data_root = Path(request.data_root)
    return replace(
        request,
        scenario=BASELINE_SCENARIO,
        duration=BASELINE_SECONDS,
        profile_seconds=min(request.profile_seconds, DEFAULT_PROFILE_SECONDS),
        mode="clean",
        workload=scenarios.effective_workload(BASELINE_SCENARIO, {}),
        data_root=str(data_root / "baseline" if request.mode == "accumulated" else data_root),
        data_snapshot=None,
        limits={},
        load=None,
        verification=None,
        start_at_once=False,
        keep_stack=False,
        bundle_id=new_bundle_id(BASELINE_SCENARIO),
    )


def ready_timeout(request: Request) -> float:
    """Return how many seconds to wait for the load simulator to start.

    The timeout covers the simulator's readiness check, connecting all users, the warm-up and any
    load steps of a capacity search. It also allows for one restart of the simulator.
    """
    starting = READINESS_SECONDS + _connecting(request) + RETRY_SECONDS
    return starting + _before_window(request) + 10 * _steps(request)


def _steps(request: Request) -> float:
    return STEPS_SECONDS + 6 * _connecting(request) if request.load and request.load.steps else 0.0


def _connecting(request: Request) -> float:
    rate = (request.load and request.load.connect_rate) or request.connect_rate
    return int(request.workload["users"]) / (rate or SHIPPED_CONNECT_RATE)


def _before_window(request: Request) -> float:
    warmup = parse_duration(request.workload["warmup"]) or 0.0
    at_once = drivers.named(request.driver).opens_window_at_once(request)
    return _connecting(request) + warmup + (0.0 if at_once else COUNTER_SECONDS)


def expected_seconds(request: Request) -> float:
    """Estimate how many seconds a run takes, excluding any build or baseline run."""
    # Otherwise the cluster runs already, or is a recording.
    starts_load = drivers.named(request.driver).runs_baselines
    waiting = _before_window(request) + _steps(request) if starts_load else 0.0
    if starts_load and (client := request.verification) and client.fault:
        # The window grows until the clients have recovered, which may take up to the limit.
        waiting += max(0, client.fault_at + client.recovery_limit - request.duration)
    measured = max if request.profile == "during" else sum
    return SETUP_SECONDS + waiting + measured([request.duration, request.profile_seconds])


def expected_time(*requests: Request) -> str:
    """Return the estimated total duration of the runs as text, such as "50 s" or "3.5 min"."""
    seconds = sum(map(expected_seconds, requests))
    if seconds <= 90:
        return f"{math.ceil(seconds / 10) * 10} s"
    return f"{math.ceil(seconds / 30) / 2:g} min"


def run_document(request: Request, *, purpose: str, boot_id: str | None) -> dict[str, Any]:
    """Return the initial contents of run.json, which describe the requested run.

    Details of the cluster are added to the file later.
    """
    definition, git = None, None
    if request.scenario in scenarios.names():  # a recording may have an unknown one
        definition = scenarios.as_run(request.scenario, request.limits, request.workload).as_dict()
    if code := request.code:
        git = GitState(code.ref, code.commit, "", CLEAN_DIFF)
    elif request.checkout:
        git = git_state(Path(request.checkout))
    return {
        **request.as_dict(),
        "definition": definition,
        "purpose": purpose,
        "workload": workload(request),
        "git": git and git.as_dict(),
        "boot_id": boot_id,
        # The stack adds the snapshot once it is restored.
        "data_snapshot": None,
    }
