"""The processes driver: what is asked, where it runs, and what the topology says of it."""

from __future__ import annotations

import json
import shutil
import tomllib
from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest
import yaml
from tests.integration.test_host_modules import module as host_module
from tests.support import schemas
from tests.support.stackfakes import render

from wktriage.core.errors import InfraError, UsageError
from wktriage.request.request import Request, StackHost, from_dict
from wktriage.stack import drivers
from wktriage.stack.driver import Findings, Site
from wktriage.stack.processes.placement import FIRST_PORT, Place, layout
from wktriage.stack.reports import HostReport

DRIVER = drivers.named("processes")
BENCHMARK = {"wk_benchmark_host": True}


def here(**settings: Any) -> list[StackHost]:
    """This machine alone."""
    return [StackHost("localhost", "127.0.0.1", True, frozenset(), BENCHMARK | settings)]


def remote(nodes: int, *, address: str = "10.0.0.{}") -> list[StackHost]:
    """One node a host, the simulator and foreign load on hosts of their own."""
    hosts = [
        StackHost(f"n{n}", address.format(n), False, frozenset({"wk_stack", "wk_nodes"}), BENCHMARK)
        for n in range(1, nodes + 1)
    ]
    sim = StackHost("sim", "10.0.0.100", False, frozenset({"wk_stack", "wk_sim"}), BENCHMARK)
    load = StackHost("load", "10.0.0.101", False, frozenset({"wk_stack", "wk_load"}))
    return [*hosts, sim, load]


@pytest.fixture
def binaries(tmp_path: Path) -> dict[str, str]:
    files = {}
    for name in ("wukongim", "wkbench"):
        file = tmp_path / name
        file.write_text(f"#!/bin/sh\n# {name}\n")
        file.chmod(0o755)
        files[f"{name}_binary"] = str(file)
    return files


def ask(tmp_path: Path, hosts: list[StackHost], needs_stack: bool = True, **raw: Any) -> Request:
    request = drivers.check_request(
        raw,
        driver="processes",
        benchmark_host=True,
        root=tmp_path,
        needs_stack=needs_stack,
        hosts=hosts,
    )
    return from_dict(json.loads(json.dumps(request.as_dict())))


def recorded(request: Request, work: Path, **given: Any) -> Site:
    """A site with the configuration files that the roles render and record."""
    site = Site(work, **given)
    plan = DRIVER.place(request, site)
    site.config("wk-sim").parent.mkdir(parents=True, exist_ok=True)
    for node in plan["nodes"]:
        text = render("stack", "processes/node.toml.j2", stack_plan=plan, stack_node=node)
        site.config(node["name"]).write_text(text)
    variables = {"stack_plan": plan, "stack_request": request}
    site.config("wk-sim").write_text(render("stack", "processes/dev-sim.yaml.j2", **variables))
    return site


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
        (here(wk_node_count=0), "host localhost: wk_node_count=0: must be a whole number"),
        (here(wk_node_count="many"), "wk_node_count='many'"),
        (here(wk_node_count=True), "wk_node_count=True"),
        (here(wk_first_port=65000), "wk_first_port=65000"),
        ([*remote(1), replace(remote(1)[1], name="sim2")], "wk_sim has sim, sim2: only one host"),
    ],
)
def test_what_cannot_be_placed_is_said(hosts: list[StackHost], says: str) -> None:
    with pytest.raises(UsageError, match=says):
        layout(hosts)


# --- what is asked --------------------------------------------------------------------------


def test_both_binaries_are_needed(tmp_path: Path, binaries: dict[str, str]) -> None:
    with pytest.raises(UsageError, match="no wukongim binary: add -e wukongim_binary=FILE"):
        ask(tmp_path, here())
    with pytest.raises(UsageError, match="no wkbench binary"):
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


def judged(request: Request, probes: dict[str, dict[str, Any]]) -> list[str]:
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
    (said,) = judged(request, {host: {"taken": ports} for host, ports in taken.items()})
    assert said.startswith("n2: ports 21010, 21011 are held by pid 8 (java)")


def test_a_data_root_that_is_not_ours_is_refused_before_anything_is_created(
    tmp_path: Path, binaries: dict[str, str]
) -> None:
    problem = "data_root /srv/data has files but no marker"
    probes = {host: {"data_root_problem": problem} for host in ("n1", "n2", "sim")}
    # The simulator's host keeps no data, and its directories are nobody's business.
    assert judged(ask(tmp_path, remote(2), **binaries), probes) == [f"n1, n2: {problem}"]


def test_hosts_that_do_not_reach_each_other_are_named_once(
    tmp_path: Path, binaries: dict[str, str]
) -> None:
    request = ask(tmp_path, remote(2, address="node{}.bench"), **binaries)
    nobody = dict.fromkeys(DRIVER.peers(request)[:2], "Name or service not known")
    assert len(nobody) == 2
    (said,) = judged(request, {host: {"unreached": nobody} for host in ("n1", "n2", "sim")})
    assert "node1.bench:21013 from n1, n2, sim" in said
    assert "wk_address of n1, n2" in said
    # One that does not answer the controller either has been named for that.
    (said,) = judged(request, {"n1": {"unreached": nobody}})
    assert "node2.bench" not in said


def test_a_check_needs_no_binaries_and_tells_the_missing_flag_with_the_rest(tmp_path: Path) -> None:
    hosts = [replace(host, settings={}) for host in remote(2)]
    asked = {"driver": "processes", "benchmark_host": False, "root": tmp_path, "hosts": hosts}
    request = drivers.check_request({}, only_check=True, **asked)
    flag, port = judged(request, {"n1": {"taken": {"21010": "pid 7 (nginx)"}}})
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
    with pytest.raises(UsageError, match="use an absolute path"):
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
    assert node["env"] == {"WK_LOG_LEVEL": "debug"}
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


def test_binaries_on_the_hosts_are_told_by_them(tmp_path: Path) -> None:
    on_hosts = {"wukongim_binary": "host:/opt/wukongim", "wkbench_binary": "host:/opt/wkbench"}
    request = ask(tmp_path, remote(2), **on_hosts)
    plan = DRIVER.place(request, Site(tmp_path / "work"))
    assert (plan["copies"], plan["on_hosts"]) == ({}, ["/opt/wukongim", "/opt/wkbench"])

    def identify(**by_host: dict[str, str | None]) -> dict[str, Any]:
        reports = {host: HostReport(programs=programs) for host, programs in by_host.items()}
        return DRIVER.identify(request, recorded(request, tmp_path / "work", reports=reports))

    same = {"/opt/wukongim": "a" * 64, "/opt/wkbench": "b" * 64}
    assert identify(n1=same, n2=same)["binaries"] == {"wukongim": "a" * 64, "wkbench": "b" * 64}
    with pytest.raises(InfraError, match="n2: no wukongim at /opt/wukongim"):
        identify(n1=same, n2=same | {"/opt/wukongim": None})
    with pytest.raises(InfraError, match="not the same file on all hosts"):
        identify(n1=same, n2=same | {"/opt/wukongim": "c" * 64})


def report(data_bytes: int | None = 0) -> HostReport:
    return HostReport(data_bytes_at_start=data_bytes, python="py3")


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


# --- on a host, by module wk_processes ------------------------------------------------------


@pytest.fixture
def request_here(tmp_path: Path, binaries: dict[str, str]) -> Iterator[Request]:
    for file in binaries.values():
        Path(file).write_text("#!/bin/sh\nexec sleep 60\n")
    yield ask(tmp_path, here(), **binaries)
    DRIVER.remove("wktriage", tmp_path / "runs")


def test_processes_are_made_started_and_removed(tmp_path: Path, request_here: Request) -> None:
    module = host_module("wk_processes")
    plan = DRIVER.place(request_here, Site(tmp_path))
    top, ours = plan["directory"], plan["processes"]["localhost"]
    assert plan["copies"] == {}
    config = Path(top) / "wk-node1" / "wukongim.toml"
    module.create(top, ours, {str(config): "id = 1"})
    assert config.read_text() == "id = 1"
    for file in (config, config.with_name("process.json")):
        assert file.stat().st_mode & 0o077 == 0
    assert module.start(top, ["wk-node1"], check_mode=True)
    assert module.start(top, ["wk-node1"], check_mode=False)
    assert not module.start(top, ["wk-node1"], check_mode=False)
    # Created anew: what was left is stopped first.
    module.create(top, ours, {})
    Path(ours[0]["argv"][0]).write_text("#!/bin/sh\n# another\n")
    with pytest.raises(module.wk_supervisor.ProcessError, match="has changed since"):
        module.start(top, ["wk-node1"], check_mode=False)
    assert DRIVER.remove("wktriage", tmp_path / "runs")
    assert not DRIVER.remove("wktriage", tmp_path / "runs")
    assert not (tmp_path / "runs").exists()


def test_the_simulators_of_two_stacks_start_in_one_call(
    tmp_path: Path, request_here: Request
) -> None:
    module = host_module("wk_processes")
    plan = DRIVER.place(request_here, Site(tmp_path))
    tops = [plan["directory"], str(tmp_path / "other")]
    for top in tops:
        module.create(top, plan["processes"]["localhost"], {})
    try:
        handles = [{"kind": "process", "pid_file": f"{top}/wk-sim/pid"} for top in tops]
        for check_mode, changed in ((True, True), (False, True), (False, False)):
            assert host_module("wk_simulator").start(handles, 0, check_mode) is changed
        assert all(module.Process(f"{top}/wk-sim").alive() for top in tops)
    finally:
        module.wk_supervisor.remove(tops[1])


def test_what_is_copied_stays_for_the_next_run_and_goes_when_it_is_torn_down(
    tmp_path: Path, request_here: Request
) -> None:
    module = host_module("wk_processes")
    plan = DRIVER.place(request_here, Site(tmp_path))
    top, ours = plan["directory"], plan["processes"]["localhost"]
    copied = Path(top).parent / ".binaries"
    copied.mkdir(parents=True)
    with pytest.raises(module.wk_supervisor.ProcessError, match="only what wktriage made"):
        module.create(top, ours, {})
    shutil.rmtree(tmp_path / "runs")
    ours[0]["argv"][0] = str(copied / "0e5b" / "wukongim")
    module.create(top, ours, {})
    (copied / "0e5b" / "wukongim").touch()
    assert module.absent(top, forget_binaries=False, check_mode=False)
    assert module.absent(top, forget_binaries=True, check_mode=True)
    assert (copied / "0e5b" / "wukongim").exists()
    assert module.absent(top, forget_binaries=True, check_mode=False)
    assert not (tmp_path / "runs").exists()
    assert not module.absent(top, forget_binaries=True, check_mode=False)
