from __future__ import annotations

import json
from pathlib import Path
from typing import Any

import pytest

from wktriage.core.errors import UsageError
from wktriage.request import scenarios
from wktriage.request import workload as workloads

CUSTOM: dict[str, Any] = {"users": 40, "person_channels": 10, "rate": "0.5/s"}


def test_presets_are_those_of_the_product() -> None:
    smoke, mixed = (
        tuple(scenarios.effective_workload(name, {}).values())
        for name in ("smoke-default", "mixed-highrate")
    )
    assert smoke == (1000, 500, 500, 10, "0.25/s", 128, "10s", "none")
    assert mixed == (500, 250, 250, 10, "1/s", 256, "10s", "none")


def test_presets_take_no_overrides() -> None:
    with pytest.raises(UsageError, match="--scenario custom"):
        scenarios.effective_workload("smoke-default", {"users": 10})


def test_unknown_scenario_lists_those_there_are() -> None:
    with pytest.raises(UsageError, match="mixed-highrate"):
        scenarios.load("mixed-highrates")
    with pytest.raises(UsageError, match="unknown scenario"):
        scenarios.load("../scenarios/custom")


def test_workload_becomes_the_simulators_variables() -> None:
    workload = scenarios.effective_workload("custom", CUSTOM) | {"uid_prefix": "x"}
    env = workloads.environment(workload)
    assert env["WK_SIM_USERS"] == "40"
    assert env["WK_SIM_TRAFFIC_CONCURRENCY"] == "128"
    assert env["WK_SIM_UID_PREFIX"] == "x"
    assert len(env) == 9


@pytest.mark.parametrize(
    ("change", "message"),
    [
        ({"users": 0}, "users: expected a whole number >= 1"),
        ({"users": 10, "person_channels": 100}, "needs 200 users"),
        ({"group_channels": 1, "group_members": 41}, "must not exceed users"),
        ({"rate": "1"}, "such as 0.25/s"),
        ({"rate": "0/s"}, "more than 0"),
        ({"rate": "inf/s"}, "such as 0.25/s"),
        ({"concurrency": -1}, ">= 0, but it is -1"),
        ({"warmup": "10"}, "duration such as"),
        ({"verify_recv": "all"}, "valid names are full, none, sampled"),
        ({"person_channels": 0}, "no channels"),
    ],
)
def test_what_the_simulator_refuses_is_refused_before(change: dict[str, Any], message: str) -> None:
    with pytest.raises(UsageError, match=message):
        scenarios.effective_workload("custom", CUSTOM | change)


LIMIT = {"signal": "send_errors", "op": "==", "value": 0}


@pytest.mark.parametrize(
    "success",
    [
        {"any": [LIMIT]},
        {"all": [{"not": LIMIT}]},
        {"all": [{"all_nodes": LIMIT}]},
        {"all": [{"signal": "send_errors", "op": "==", "other_signal": "recv_errors"}]},
    ],
)
def test_criteria_must_be_a_list_of_limits(tmp_path: Path, success: dict[str, Any]) -> None:
    scenario = {**scenarios.load("custom").as_dict(), "isolates": [], "success": success}
    (tmp_path / "custom.yml").write_text(json.dumps(scenario))
    with pytest.raises(UsageError, match="/success"):
        scenarios.load("custom", tmp_path)
