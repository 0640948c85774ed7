"""The processes driver: what is asked, where it runs, and what the topology says of it."""

from __future__ import annotations

import shutil
import tomllib
from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest
import yaml
from ansible.modules import wk_processes
from tests.support import schemas
from tests.support.processfakes import DRIVER, ask, here, recorded, remote, report
from tests.support.processfakes import binaries as binaries
from tests.support.processfakes import request_here as request_here

from wktriage.core.errors import InfraError, UsageError
from wktriage.core.versions import Binary
from wktriage.request.request import Request, StackHost
from wktriage.stack import drivers
from wktriage.stack.driver import Findings, Site
from wktriage.stack.processes.placement import FIRST_PORT, Place, layout
from wktriage.stack.reports import HostReport

# --- placement and configuration ------------------------------------------------------------


@pytest.mark.parametrize(("count", "replicas"), [(1, 1), (2, 2), (3, 3), (50, 3)])
def test_any_number_of_nodes_is_a_whole_cluster_on_one_machine(
    tmp_path: Path, binaries: dict[str, str], count: int, replicas: int
) -> None:
    request = ask(tmp_path, here(wk_node_count=count), **binaries)
    ports = DRIVER.ports(request)
    assert len(ports) == 4 * count + 1
    assert max(ports) < 32768, "outgoing connections take ports from there"
    assert DRIVER.peers(request) == []
    known = DRIVER.identify(request, recorded(request, tmp_path / "work"))
    listeners = set()
    for number, file in enumerate(known["node_configs"].values(), 1):
        document = tomllib.loads(Path(file).read_text())
        assert document["node"] == {"id": number, "data_dir": f"{tmp_path}/.data/node{number}"}
        peers = {peer["id"]: peer["addr"] for peer in document["cluster"]["nodes"]}
        assert peers[number] == document["cluster"]["listen_addr"]
        assert len(peers) == count
        assert document["cluster"]["slot_replica_n"] == replicas
        listeners |= {document["api"]["listen_addr"], document["cluster"]["listen_addr"]}
        listeners |= {listener["address"] for listener in document["gateway"]["listeners"]}
    assert len(listeners) == 4 * count
    simulator = yaml.safe_load(Path(known["sim_config"]).read_text())
    assert len(simulator["target"]["api_addrs"]) == count
    assert simulator["online"]["connect_rate"] == "1000/s"


def test_a_port_offset_moves_every_port_and_is_no_setting(
    tmp_path: Path, binaries: dict[str, str]
) -> None:
    plain, moved = (ask(tmp_path, here(), port_offset=n, **binaries) for n in (0, 500))
    assert DRIVER.ports(moved) == [port + 500 for port in DRIVER.ports(plain)]
    one, other = (
        DRIVER.identify(r, recorded(r, tmp_path))["node_config_sha256"] for r in (plain, moved)
    )
    assert one == other
    with pytest.raises(UsageError, match="port_offset"):
        ask(tmp_path, here(), port_offset=60000, **binaries)


def test_an_address_is_bound_and_a_name_is_not() -> None:
    def node(address: str) -> Place:
        return layout(remote(1, address=address))[0]

    assert (node("10.0.0.1").bound(), node("10.0.0.1").at()) == ("10.0.0.1:21010",) * 2
    assert (node("n1.bench").bound(), node("n1.bench").at()) == ("0.0.0.0:21010", "n1.bench:21010")
    assert node("fd00::1").at() == "[fd00::1]:21010"


@pytest.mark.parametrize(
    ("hosts", "says"),
    [
        ([], "group wk_stack is empty"),
        (
            here(wk_node_count=0),
            "host localhost: wk_node_count=0 is invalid. It must be a whole number",
        ),
        (here(wk_node_count="many"), "wk_node_count='many'"),
        (here(wk_node_count=True), "wk_node_count=True"),
        (here(wk_first_port=65000), "wk_first_port=65000"),
    ],
)
def test_what_cannot_be_placed_is_reported(hosts: list[StackHost], says: str) -> None:
    with pytest.raises(UsageError, match=says):
        layout(hosts)


# --- what is asked --------------------------------------------------------------------------


def test_both_binaries_are_needed(tmp_path: Path, binaries: dict[str, str]) -> None:
    with pytest.raises(UsageError, match=r"no wukongim binary\. Add --wukongim-binary FILE"):
        ask(tmp_path, here())
    with pytest.raises(UsageError, match="no wkbench or wkcli binary"):
        ask(tmp_path, here(), wukongim_binary=binaries["wukongim_binary"])
    Path(binaries["wkbench_binary"]).chmod(0o644)
    with pytest.raises(UsageError, match=r"wkbench_binary .* is not executable: chmod \+x"):
        ask(tmp_path, here(), **binaries)
    binaries["wkbench_binary"] = "host:relative"
    with pytest.raises(UsageError, match="must be an absolute path"):
        ask(tmp_path, here(), **binaries)


@pytest.mark.parametrize("mode", ["clean", "accumulated"])
@pytest.mark.parametrize("flag", [False, None, "true", 1])
def test_a_host_that_is_no_benchmark_host_is_neither_loaded_nor_emptied(
    tmp_path: Path, binaries: dict[str, str], flag: Any, mode: str
) -> None:
    hosts = remote(3)
    hosts[1] = replace(hosts[1], settings={"wk_benchmark_host": flag})
    with pytest.raises(UsageError, match="n2: not declared as a benchmark host"):
        ask(tmp_path, hosts, mode=mode, **binaries)


def run_checks(request: Request, probes: dict[str, dict[str, Any]]) -> list[str]:
    findings = Findings()
    blank = {"taken": {}, "unreached": {}}
    DRIVER.preflight(request, {host: blank | probe for host, probe in probes.items()}, findings)
    try:
        findings.settle()
    except (InfraError, UsageError) as exc:
        return str(exc).splitlines()
    return []


def test_who_holds_a_port_is_named_with_its_host(tmp_path: Path, binaries: dict[str, str]) -> None:
    request = ask(tmp_path, remote(2), **binaries)
    assert FIRST_PORT in DRIVER.ports(request)
    first = str(FIRST_PORT)
    taken = {
        "sim": {},
        "n1": {first: "pid 7 (nginx)"},  # the simulator's, which runs elsewhere
        "n2": {str(int(first) + 10): "pid 8 (java)", str(int(first) + 11): "pid 8 (java)"},
    }
    (output,) = run_checks(request, {host: {"taken": ports} for host, ports in taken.items()})
    assert output.startswith("n2: ports 21010, 21011 are held by pid 8 (java)")


def test_a_data_root_that_is_not_ours_is_refused_before_anything_is_created(
    tmp_path: Path, binaries: dict[str, str]
) -> None:
    problem = "data_root /srv/data has files but no marker"
    probes = {host: {"data_root_problem": problem} for host in ("n1", "n2", "sim")}
    # The simulator's host keeps no data, and its directories are nobody's business.
    assert run_checks(ask(tmp_path, remote(2), **binaries), probes) == [f"n1, n2: {problem}"]


def test_hosts_that_do_not_reach_each_other_are_named_once(
    tmp_path: Path, binaries: dict[str, str]
) -> None:
    request = ask(tmp_path, remote(2, address="node{}.bench"), **binaries)
    nobody = dict.fromkeys(DRIVER.peers(request)[:2], "Name or service not known")
    assert len(nobody) == 2
    (output,) = run_checks(request, {host: {"unreached": nobody} for host in ("n1", "n2", "sim")})
    assert "node1.bench:21013 from n1, n2, sim" in output
    assert "wk_address of n1, n2" in output
    # One that does not answer the controller either has been named for that.
    (output,) = run_checks(request, {"n1": {"unreached": nobody}})
    assert "node2.bench" not in output


def test_a_check_needs_no_binaries_and_tells_the_missing_flag_with_the_rest(tmp_path: Path) -> None:
    hosts = [replace(host, settings={}) for host in remote(2)]
    asked = {"driver": "processes", "benchmark_host": False, "root": tmp_path, "hosts": hosts}
    request = drivers.check_request({}, only_check=True, **asked)
    flag, port = run_checks(request, {"n1": {"taken": {"21010": "pid 7 (nginx)"}}})
    assert flag.startswith("n1, n2, sim: not declared as a benchmark host")
    assert port.startswith("n1: port 21010")


def test_a_host_of_the_stack_that_limit_leaves_out_stops_the_run(
    tmp_path: Path, binaries: dict[str, str]
) -> None:
    *hosts, sim, load = remote(2)
    with pytest.raises(UsageError, match="--limit excludes sim"):
        ask(tmp_path, [*hosts, replace(sim, in_play=False), load], **binaries)
    assert ask(tmp_path, [*hosts, sim, replace(load, in_play=False)], **binaries)


def test_a_home_directory_is_that_of_the_hosts(tmp_path: Path, binaries: dict[str, str]) -> None:
    hosts = [replace(host, home="/users/bench") for host in remote(2)]
    places = {"data_root": "~/data", "host_dir": "~/files"}
    request = ask(tmp_path, hosts, **binaries, **places)
    assert (request.data_root, request.host_dir) == ("/users/bench/data", "/users/bench/files")
    assert request.runs_dir == str(tmp_path / "runs")
    plan = DRIVER.place(request, Site(tmp_path / "work"))
    assert plan["directory"].startswith("/users/bench/files/")
    hosts[0] = replace(hosts[0], home="/root")
    with pytest.raises(UsageError, match="Use an absolute path"):
        ask(tmp_path, hosts, **binaries, **places)


# --- plan, identity, topology ---------------------------------------------------------------


def test_each_host_gets_its_own_part(tmp_path: Path, binaries: dict[str, str]) -> None:
    request = ask(tmp_path, remote(2), node_env={"WK_LOG_LEVEL": "debug"}, **binaries)
    plan = DRIVER.place(request, Site(tmp_path / "work", sim_env={"WK_SIM_USERS": "40"}))
    assert sorted(plan["processes"]) == ["n1", "n2", "sim"]
    (node,) = plan["processes"]["n2"]
    (copy,) = plan["copies"]["n2"]
    assert node["argv"] == [copy["dest"], "-config", "wukongim.toml"]
    assert copy["src"] == binaries["wukongim_binary"]
    # Other code lies elsewhere, so that what is there need not be copied again.
    assert copy["dest"].endswith(f"/.binaries/{node['sha256']}/wukongim")
    assert node["env"] == {"WK_LOG_LEVEL": "debug", "GODEBUG": request.godebug()}
    (sim,) = plan["processes"]["sim"]
    assert sim["env"] == {"WK_SIM_USERS": "40"}


def test_the_identity_follows_binaries_and_cluster_and_not_the_place_of_data(
    tmp_path: Path, binaries: dict[str, str]
) -> None:
    def identity(count: int = 3, **raw: Any) -> tuple[str, str]:
        request = ask(tmp_path, here(wk_node_count=count), **binaries, **raw)
        known = DRIVER.identify(request, recorded(request, tmp_path / "work"))
        return known["image_digest"], known["node_config_sha256"]

    before = identity()
    assert identity(data_root=str(tmp_path / "elsewhere")) == before
    assert identity(count=5)[0] == before[0]
    assert identity(count=5)[1] != before[1]
    Path(binaries["wkbench_binary"]).write_text("#!/bin/sh\n# another\n")
    assert identity()[0] != before[0]


def test_binaries_on_the_hosts_are_identified_by_them(tmp_path: Path) -> None:
    on_hosts = {"wukongim_binary": "host:/opt/wukongim", "wkbench_binary": "host:/opt/wkbench"}
    request = ask(tmp_path, remote(2), **on_hosts)
    assert DRIVER.inspection(request, "n1")["programs"] == ["/opt/wukongim", "/opt/wkbench"]

    def identify(**by_host: dict[str, Binary | None]) -> dict[str, Any]:
        reports = {
            host: HostReport(programs=by_host.get(host, same)) for host in ("n1", "n2", "sim")
        }
        site = recorded(request, tmp_path / "work", reports=reports)
        assert DRIVER.place(request, site)["copies"] == {}
        return DRIVER.identify(request, site)

    same = {"/opt/wukongim": Binary("a" * 64), "/opt/wkbench": Binary("b" * 64)}
    assert identify(n1=same, n2=same)["binaries"] == {"wukongim": "a" * 64, "wkbench": "b" * 64}
    with pytest.raises(InfraError, match="n2: no binary at /opt/wukongim"):
        identify(n1=same, n2=same | {"/opt/wukongim": None})
    with pytest.raises(InfraError, match="not the same file on all hosts"):
        identify(n1=same, n2=same | {"/opt/wukongim": Binary("c" * 64)})


def test_the_topology_names_every_process_and_its_verbs(
    tmp_path: Path, binaries: dict[str, str]
) -> None:
    request = ask(tmp_path, remote(5), **binaries)
    work = tmp_path / "work"
    reports = {host: report(7) for host in ("n1", "n2", "n3", "n4", "n5")} | {"sim": report(None)}
    known = DRIVER.create(request, recorded(request, work, reports=reports))
    assert (known["data_bytes_at_start"], known["mode_measured"]) == (35, "accumulated")
    document = yaml.safe_load((work / "topology.json").read_text())
    schemas.validate("topology", document)
    assert [node["host"] for node in document["nodes"]] == [f"n{n}" for n in range(1, 6)]
    node = document["nodes"][4]
    top = f"{tmp_path}/runs/.processes/wktriage"
    assert node["handle"]["pid_file"] == f"{top}/wk-node5/pid"
    assert node["verbs"]["pause"] == ["py3", f"{top}/wk_supervisor.py", "pause", f"{top}/wk-node5"]
    assert document["sim"]["status_url"] == "http://10.0.0.100:21000/status"
    known = DRIVER.create(request, recorded(request, work, reports=reports | {"n1": report(None)}))
    assert known["mode_measured"] is None
    with pytest.raises(InfraError, match="n2: no processes were created"):
        DRIVER.create(request, recorded(request, work, reports=reports | {"n2": HostReport()}))


def test_what_is_copied_stays_for_the_next_run_and_goes_when_it_is_torn_down(
    tmp_path: Path, request_here: Request
) -> None:
    plan = DRIVER.place(request_here, Site(tmp_path))
    top, ours = plan["directory"], plan["processes"]["localhost"]
    copied = Path(top).parent / ".binaries"
    copied.mkdir(parents=True)
    with pytest.raises(wk_processes.wk_supervisor.ProcessError, match="it was not removed"):
        wk_processes.create(top, ours, {})
    shutil.rmtree(tmp_path / "runs")
    ours[0]["argv"][0] = str(copied / "0e5b" / "wukongim")
    wk_processes.create(top, ours, {})
    (copied / "0e5b" / "wukongim").touch()
    assert wk_processes.absent(top, forget_binaries=False, check_mode=False)
    assert wk_processes.absent(top, forget_binaries=True, check_mode=True)
    assert (copied / "0e5b" / "wukongim").exists()
    assert wk_processes.absent(top, forget_binaries=True, check_mode=False)
    assert not (tmp_path / "runs").exists()
    assert not wk_processes.absent(top, forget_binaries=True, check_mode=False)
