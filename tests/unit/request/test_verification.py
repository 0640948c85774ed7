"""The options of the verifying client and of faults."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import pytest

from wktriage.bundle import fingerprint
from wktriage.bundle.run_record import RunRecord
from wktriage.core.errors import UsageError
from wktriage.request.request import Request, StackHost, from_dict
from wktriage.request.verification import FAULTS
from wktriage.run import baseline, bench, planning
from wktriage.stack import drivers

HOST = StackHost(
    "here", "10.0.0.1", False, settings={"wk_node_count": 3, "wk_benchmark_host": True}
)


def checked(driver: str = "processes", **values: Any) -> Request:
    values |= {"wukongim_binary": "host:/wukongim", "wkbench_binary": "host:/wkbench"}
    root = Path("/nowhere")
    return drivers.check_request(
        values, driver=driver, benchmark_host=True, root=root, hosts=[HOST]
    )


def inputs_of(request: Request) -> dict[str, Any]:
    return fingerprint.inputs_of(RunRecord.from_document(request.as_dict()), request.driver, [])


@pytest.mark.parametrize(
    "values",
    [
        {"scenario": "sampled-correctness"},
        {"scenario": "membership-change"},
        {"verifying_client": "true"},
        {"fault": "pause", "fault_node": "wk-node2,1", "fault_seconds": 0, "recovery_limit": "9"},
        *({"fault": fault} for fault in FAULTS if fault != "partition"),
    ],
)
def test_a_repeated_run_has_the_same_client_and_fault(values: dict[str, Any]) -> None:
    request = checked(**values)
    assert request.verification
    assert from_dict(request.as_dict()).verification == request.verification
    assert checked(**bench.request_of(inputs_of(request))).verification == request.verification
    assert planning.baseline_request(request).verification is None


def test_a_fingerprint_cannot_set_other_options() -> None:
    inputs = inputs_of(checked()) | {"verification": {"stack_build_command": "reboot"}}
    assert "stack_build_command" not in bench.request_of(inputs)


def test_the_baseline_scenario_needs_a_baseline_when_it_has_a_fault() -> None:
    assert baseline.needed(checked(scenario="smoke-default", fault="crash"), "target")


@pytest.mark.parametrize(
    ("values", "ids"),
    [
        ({"fault": "kill"}, [3]),
        ({"fault": "crash", "fault_node": [2, 1]}, [1, 2]),
        ({"fault": "pause", "fault_node": "all"}, [1, 2, 3]),
        ({"fault": "rolling-restart"}, [1, 2, 3]),
    ],
)
def test_the_nodes_of_a_fault(values: dict[str, Any], ids: list[int]) -> None:
    assert checked(**values).verification.targets([1, 2, 3]) == ids


@pytest.mark.parametrize(
    ("values", "named"),
    [
        ({"fault": "reboot"}, "rolling-restart"),
        ({"fault": "partition"}, "compose"),
        ({"fault": "crash", "driver": "attach"}, "--attach"),
        ({"fault": "crash", "fault_node": 4}, "1, 2, 3"),
        ({"fault": "crash", "fault_node": "leader"}, "fault_node"),
        ({"fault": "crash-all", "fault_node": 1}, "fault_node"),
        ({"fault": "kill", "fault_seconds": 3}, "crash"),
        ({"recovery_limit": 10}, "--fault"),
        ({"scenario": "sampled-correctness", "verifying_client": False}, "verifying_client"),
        ({"verifying_client": True, "duration": 3600}, "duration"),
    ],
)
def test_contradictory_options_are_refused(values: dict[str, Any], named: str) -> None:
    with pytest.raises(UsageError, match=named):
        checked(**values)
