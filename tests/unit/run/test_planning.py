"""From a request to its baseline, its simulator variables and its time-outs."""

from __future__ import annotations

import json
from pathlib import Path

import pytest
from msgspec.structs import replace
from tests.support import topologyfakes
from tests.support.experimentlab import INPUTS, bundle
from tests.support.stackfakes import make_checkout

from wktriage.bundle.bundle import Bundle
from wktriage.core.versions import PRESENCE_RECOVERY
from wktriage.request.request import Request, new_bundle_id
from wktriage.run import collector, planning, reproduce, watch
from wktriage.run.bench import Bench, request_of
from wktriage.stack.drivers import check_request


@pytest.fixture
def asked(tmp_path: Path) -> Request:
    checkout = make_checkout(tmp_path / "checkout")
    return check_request(
        {
            "wukongim_checkout": str(checkout),
            "scenario": "mixed-highrate",
            "node_env": {"WK_LOG_LEVEL": "debug"},
            "connect_rate": 50,
            "keep_stack": True,
        },
        driver="compose",
        benchmark_host=True,
        root=tmp_path,
    )


def test_the_baseline_differs_in_workload_and_not_in_stack(asked: Request) -> None:
    made = planning.baseline_request(asked)
    assert (made.scenario, made.mode, made.duration) == ("smoke-default", "clean", 30)
    assert made.node_env == asked.node_env
    assert made.connect_rate == 50
    assert made.bundle_id != asked.bundle_id
    assert not made.keep_stack
    assert made.data_root == asked.data_root
    second = planning.baseline_request(replace(asked, mode="accumulated"))
    assert Path(second.data_root).parent == Path(asked.data_root)


def test_every_run_has_its_own_users(asked: Request) -> None:
    other = replace(asked, bundle_id=new_bundle_id("mixed-highrate"))
    first, second = planning.sim_env(asked), planning.sim_env(other)
    assert first.pop("WK_SIM_UID_PREFIX") != second.pop("WK_SIM_UID_PREFIX")
    assert first == second
    assert first["WK_SIM_RATE"] == "1/s"
    assert first["WK_SIM_TRAFFIC_CONCURRENCY"] == "256"


def test_slow_connects_are_waited_for(asked: Request) -> None:
    fast = planning.ready_timeout(asked)
    slow = planning.ready_timeout(replace(asked, connect_rate=None))
    assert slow - fast == pytest.approx(2 * 500 / 10 - 2 * 500 / 50)


@pytest.mark.parametrize("rate", [None, 50])
def test_an_earlier_run_is_repeated_at_its_own_connect_rate(
    asked: Request, tmp_path: Path, rate: int | None
) -> None:
    values = request_of({**asked.as_dict(), "connect_rate": rate})
    values["wukongim_checkout"] = asked.checkout
    again = check_request(values, driver="compose", benchmark_host=True, root=tmp_path)
    assert again.connect_rate == rate


def test_the_estimate_counts_what_the_run_waits_for(asked: Request) -> None:
    longer = replace(asked, duration=asked.duration + 100, connect_rate=10)
    assert planning.expected_seconds(longer) - planning.expected_seconds(asked) == 100 + 50 - 10
    usual = replace(asked, connect_rate=200)
    assert planning.expected_time(planning.baseline_request(usual), usual) == "3 min"
    assert planning.expected_time(replace(asked, driver="attach", workload={})) == "90 s"


@pytest.mark.parametrize(
    ("capabilities", "waits"), [((), True), ((PRESENCE_RECOVERY.name,), False)]
)
def test_the_window_only_waits_for_routes_that_are_not_rebuilt_on_demand(
    asked: Request, capabilities: tuple[str, ...], waits: bool
) -> None:
    topology = replace(topologyfakes.sample(), capabilities=capabilities)
    spec = collector.spec(asked, topology, "localhost", None, watch.SETTINGS)
    assert bool(spec["presence_urls"]) is waits


@pytest.mark.parametrize("given", [{}, {"send_errors": 1}])
def test_a_repeated_run_keeps_its_limits(
    asked: Request, tmp_path: Path, given: dict[str, int]
) -> None:
    limits = {"send_server_latency_p99": 0.02, "send_errors": 5}
    original = replace(asked, limits=limits, checkout=None)
    run = planning.run_document(original, purpose="target", boot_id=None)
    inputs = {**INPUTS, "scenario": asked.scenario, "workload": asked.workload}
    root = bundle(tmp_path, "old", inputs).root
    (root / "manifest.json").write_text(json.dumps({"scenario": asked.scenario}))
    recorded = {"inputs": inputs, "scenario": run["definition"]}
    (root / "fingerprint.json").write_text(json.dumps(recorded))
    stack = {"wukongim_checkout": asked.checkout, **given}
    bench = Bench("compose", True, tmp_path, stack=stack)
    assert bench.check(bench.request(Bundle.open(root), inputs, 30)).limits == limits | given
    assert bench.check(reproduce.like(str(root), stack)[0]).limits == limits | given
