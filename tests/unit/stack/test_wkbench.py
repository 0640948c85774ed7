"""The load of wkbench run: its workers, their files, and what is refused before anything starts."""

from __future__ import annotations

from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest
import yaml
from tests.support.processfakes import DRIVER, ask, here, recorded, remote, report
from tests.support.processfakes import binaries as binaries
from tests.support.stackfakes import render

from wktriage.bundle import fingerprint
from wktriage.bundle.run_record import RunRecord
from wktriage.core import topology
from wktriage.core.errors import UsageError
from wktriage.request.request import Request, StackHost
from wktriage.run import baseline, planning
from wktriage.run.bench import request_of

OWN = Path(__file__).parents[2] / "fixtures" / "wkbench-scenario.yml"


def two_load_hosts() -> list[StackHost]:
    *nodes, sim, _ = remote(3)
    return [*nodes, sim, replace(sim, name="sim2", address="10.0.0.102")]


def rendered(request: Request, work: Path) -> dict[str, Any]:
    """Return what role workload hands to the first load host."""
    reports = {host: report() for host in ("localhost", "n1", "n2", "n3", "sim", "sim2")}
    site = recorded(request, work, reports=reports)
    DRIVER.create(request, site)
    text = render(
        "workload",
        "wkbench.yml.j2",
        workload_request=request.as_dict(),
        workload_topology=topology.load(work / "topology.json").as_dict(),
        workload_preset=yaml.safe_load(site.config("wk-sim").read_text()),
    )
    return dict(yaml.safe_load(text))


def inputs(request: Request) -> dict[str, Any]:
    document = planning.run_document(request, purpose="target", boot_id=None)
    return fingerprint.inputs_of(RunRecord.from_document(document), "processes", ["localhost"])


def test_workers_divide_the_load_and_share_no_user_or_channel(
    tmp_path: Path, binaries: dict[str, str]
) -> None:
    odd = {"scenario": "client-latency", "users": 405, "person_channels": 201}
    load = rendered(ask(tmp_path, two_load_hosts(), **odd, **binaries), tmp_path)
    scenarios = [part["scenario"] for part in load["parts"]]
    assert [part["url"] for part in load["parts"]] == [
        "http://10.0.0.100:21001",
        "http://10.0.0.102:21001",
    ]
    assert [s["online"]["total_users"] for s in scenarios] == [203, 202]
    assert [s["channels"]["profiles"][0]["count"] for s in scenarios] == [101, 100]
    assert len({s["identity"]["uid_prefix"] for s in scenarios}) == 2
    assert len({s["run"]["id"] for s in scenarios}) == 2
    assert load["rate"] == 401 * 0.25


def test_the_baseline_stays_on_the_simulator_of_the_same_hosts(
    tmp_path: Path, binaries: dict[str, str]
) -> None:
    request = ask(tmp_path, two_load_hosts(), scenario="client-latency", **binaries)
    first = planning.baseline_request(request)
    sites = [recorded(each, tmp_path) for each in (request, first)]
    plans = [DRIVER.place(each, sites[0])["processes"] for each in (request, first)]
    assert [p["argv"][1] for plan in plans for h in ("sim", "sim2") for p in plan[h]] == [
        "worker",
        "worker",
        "dev-sim",
    ]
    assert DRIVER.identify(request, sites[0]) == DRIVER.identify(first, sites[1])


@pytest.mark.parametrize(
    ("asked", "says"),
    [
        ({"scenario": "hot-channel"}, "too few for 2 workers"),
        ({"scenario": "client-latency", "group_members": 300}, "users=600"),
        ({"scenario": "churn", "duration": 5}, "reconnect every 10 s"),
        ({"scenario": "client-latency", "steps_up_to": 50}, "starting load of 100 messages/s"),
        ({"scenario": "smoke-default", "steps_up_to": 500}, "needs a scenario of wkbench"),
    ],
)
def test_what_cannot_work_is_refused(
    asked: dict[str, Any], says: str, tmp_path: Path, binaries: dict[str, str]
) -> None:
    with pytest.raises(UsageError, match=says):
        ask(tmp_path, two_load_hosts(), **asked, **binaries)


def test_runs_of_the_two_generators_are_never_comparable(
    tmp_path: Path, binaries: dict[str, str]
) -> None:
    bench = ask(tmp_path, here(), scenario="client-latency", **binaries)
    sim = ask(tmp_path, here(), scenario="custom", **bench.workload, **binaries)
    two = ask(tmp_path, here(wk_worker_count=2), scenario="client-latency", **binaries)
    for other in (sim, two):
        assert "load.workers" in fingerprint.compare(
            *({"inputs": inputs(r)} for r in (bench, other))
        )


@pytest.mark.parametrize(
    "asked",
    [
        {"scenario": "hot-channel", "rate": "7/s"},
        {"scenario": "client-latency", "steps_up_to": 300, "client_latency_p99": 0.1},
        {"scenario": "client-latency", "steps_up_to": 300, "steps_confirm": True},
        {"wkbench_scenario": str(OWN), "rate": "2/s"},
    ],
)
def test_a_run_is_repeated_with_its_own_generator(
    asked: dict[str, Any], tmp_path: Path, binaries: dict[str, str]
) -> None:
    first = inputs(ask(tmp_path, here(), **asked, **binaries))
    again = ask(tmp_path, here(), **request_of(first), **binaries)
    assert inputs(again) == first


@pytest.mark.parametrize(("most", "needed"), [(249, False), (250, True)])
def test_steps_need_a_baseline_by_their_highest_rate(
    most: int, needed: bool, tmp_path: Path, binaries: dict[str, str]
) -> None:
    request = ask(tmp_path, here(), scenario="client-latency", steps_up_to=most, **binaries)
    assert baseline.needed(request, baseline.COMPARISON) is needed


def own_file(folder: Path, **changes: Any) -> str:
    (folder / "own.yml").write_text(yaml.safe_dump(yaml.safe_load(OWN.read_text()) | changes))
    return str(folder / "own.yml")


def test_an_own_scenario_runs_as_it_is_with_its_limits_as_criteria(
    tmp_path: Path, binaries: dict[str, str]
) -> None:
    limits = {"hard": {"max_sendack_error_rate": 0.01}, "soft": {"max_sendack_p99": "150ms"}}
    goals = {"ingress_qps": "22/s", "tolerance_ratio": 0.1}
    file = own_file(tmp_path, limits=limits, objectives=goals, run={"id": "x", "duration": "1m"})
    request = ask(tmp_path, here(), wkbench_scenario=file, **binaries)
    load, written = rendered(request, tmp_path), yaml.safe_load(Path(file).read_text())
    (scenario,) = (part["scenario"] for part in load["parts"])
    assert scenario["identity"].pop("client_msg_prefix") != written["identity"].pop(
        "client_msg_prefix", None
    )
    written["identity"]["token"] = {"mode": "bench_api"}  # or current servers refuse its users
    assert (scenario, load["seconds"], load["rate"]) == (written, 60, 22)
    definition = planning.run_document(request, purpose="target", boot_id=None)["definition"]
    criteria = {each["signal"]: each["value"] for each in definition["success"]["all"]}
    expected = {"client_latency_p99": 0.15, "send_error_ratio": 0.01, "client_unsent_ratio": 0.1}
    assert criteria.items() >= {**expected, "recv_error_ratio": 0}.items()


@pytest.mark.parametrize(
    ("changes", "asked", "workers", "says"),
    [
        ({}, {}, 2, "the same users"),
        ({}, {"users": 7}, 1, "Change the value in that file"),
        ({}, {"scenario": "churn"}, 1, "leave out scenario"),
        ({"run": {"id": "${WK_BENCH_WORKER_TOKEN}"}}, {}, 1, "variables"),
        ({"channels": {"profiles": []}}, {}, 1, "channel_ref"),
        ({"version": "wkbench/dev-sim/v1"}, {}, 1, "version"),
    ],
)
def test_an_own_scenario_that_cannot_work_is_refused(
    changes: dict[str, Any],
    asked: dict[str, Any],
    workers: int,
    says: str,
    tmp_path: Path,
    binaries: dict[str, str],
) -> None:
    file, hosts = own_file(tmp_path, **changes), here(wk_worker_count=workers)
    with pytest.raises(UsageError, match=says):
        ask(tmp_path, hosts, wkbench_scenario=file, **asked, **binaries)


def test_a_bundle_cannot_choose_a_file_of_this_machine() -> None:
    assert "wkbench_scenario" not in request_of({"load": {"file": "/etc/passwd"}})
