"""The compose driver: states, take-over, build policy, what reaches which container."""

from __future__ import annotations

import hashlib
from datetime import datetime, timedelta, timezone
from pathlib import Path
from typing import Any

import pytest
import yaml
from ansible.module_utils import wk_docker, wk_lease
from ansible.modules import wk_compose, wk_members, wk_wkbench
from msgspec.structs import replace
from tests.support.composefakes import Stack, stack
from tests.support.repositories import commit, git
from tests.support.stackfakes import FakeDocker, asks, make_checkout
from tests.support.stackfakes import docker as docker

from wktriage.core import topology
from wktriage.core.errors import UsageError
from wktriage.core.git import git_state
from wktriage.request.request import MEMPROFILERATE, Request, RequestBuilder, StackHost
from wktriage.run import planning
from wktriage.run.bench import Bench
from wktriage.stack.compose.checkout import NODE_CONFIG_TARGET, numbers, read_services
from wktriage.stack.compose.driver import DRIVER


def remote(docker: FakeDocker, hosts: int = 1, benchmark: bool = True, **given: Any) -> Request:
    values = {"wukongim_checkout": docker.checkout, "host_dir": "/srv/files", **given}
    machines = tuple(StackHost(f"bench{n}", "10.0.0.1", False) for n in range(hosts))
    return DRIVER.check_request(
        RequestBuilder(values, docker.checkout.parent, benchmark, hosts=machines)
    )


def test_created_writes_a_topology_that_reads_back(docker: FakeDocker, tmp_path: Path) -> None:
    facts = stack(docker).create()
    found = topology.load(tmp_path / "work" / "topology.json")
    assert [n.name for n in found.nodes] == ["wk-node1", "wk-node2", "wk-node3"]
    assert found.nodes[1].api_url == "http://127.0.0.1:15002"
    assert found.nodes[2].log_dir == str(tmp_path / "data" / "node3" / "logs")
    assert found.sim.status_url == "http://127.0.0.1:19091/status"
    assert found.nodes[0].verbs["pause"] == ["docker", "pause", "id-wktriage-wk-node1"]
    assert facts["mode_measured"] == "clean"
    assert not docker.ran("start")


@pytest.mark.parametrize("command", [["wkbench"], ["wkcli", "bench"]])
def test_wkbench_runs_in_the_simulators_container_and_the_engine_keeps_no_token(
    docker: FakeDocker, tmp_path: Path, monkeypatch: pytest.MonkeyPatch, command: list[str]
) -> None:
    docker.binaries = {"wukongim": "", command[0]: ""}
    compose = stack(docker, scenario="client-latency")
    compose.create()
    found = topology.load(tmp_path / "work" / "topology.json")
    (worker,) = found.workers
    assert found.sim
    assert (worker.url, worker.handle) == ("http://127.0.0.1:19091", found.sim.handle)
    assert not found.sim.status_url.startswith(worker.url), "its leader is on the host"
    assert compose.override()["wk-sim"]["entrypoint"] == ["sleep"]
    directory = Path(compose.plan["directory"])
    started: dict[str, list[str]] = {}
    monkeypatch.setattr(
        wk_wkbench.Process,
        "start",
        lambda self, _: started.update({self.name: self.spec()["argv"]}),
    )
    asked = {"directory": str(directory), "handles": [worker.handle.as_dict()], "delay": 0}
    load = {"parts": [{"workers": {"workers": [{"addr": worker.coordinator_url}]}}]}
    asked |= {"load": load, "program": "", "control_token": "s3cret", "api_token": ""}
    asked |= {"generator": list(found.load_generator), "mounted_at": "/etc/wkbench"}
    assert wk_wkbench.start(asked, check_mode=False)
    assert list(started) == ["wk-sim", "wk-load"]
    assert started["wk-sim"][:2] == ["docker", "exec"]
    inside = started["wk-sim"][started["wk-sim"].index(worker.handle.id) + 1 :]
    assert inside == [*command, "worker", "--listen", "0.0.0.0:19091"]
    written = (path.read_text() for path in directory.rglob("*") if path.is_file())
    assert "s3cret" not in repr([docker.commands, *written])


def test_binaries_are_hashed_once_for_an_image_unless_they_are_mounted(docker: FakeDocker) -> None:
    def copies() -> int:
        docker.commands.clear()
        assert stack(docker, stack_build="never").create()["binaries"] == expected
        return sum(command[0] == "cp" for command in docker.commands)

    expected = {n: hashlib.sha256(n.encode()).hexdigest() for n in ("wukongim", "wkbench")}
    assert (copies(), copies()) == (3, 0)
    docker.image = "sha256:another"
    assert (copies(), copies()) == (3, 0)
    docker.mounts = [{"Destination": "/usr/local/bin/wkbench"}]
    assert (copies(), copies()) == (1, 1)
    docker.program = "sh"  # a wrapper hides which program it is
    assert stack(docker, stack_build="never").create()["binaries"] == {}


@pytest.mark.parametrize("nodes", [1, 3, 5])
def test_all_nodes_start_in_one_command_and_only_once(docker: FakeDocker, nodes: int) -> None:
    make_checkout(docker.checkout, nodes=nodes)
    ours = stack(docker)
    ours.create()
    members = [node.as_dict() for node in topology.load(ours.work / "topology.json").nodes]
    assert len(members) == nodes
    for check_mode, changed in ((True, True), (False, True), (False, False), (True, False)):
        assert wk_members.start(members, 0, check_mode) is changed
    assert [len(c) - 1 for c in docker.commands if c[0] == "start"] == [nodes]


def test_the_simulators_of_two_stacks_start_in_one_command(docker: FakeDocker) -> None:
    simulators = [docker.add("wk-sim", project) for project in ("one", "other")]
    members = [{"handle": {"kind": "container", "id": each}} for each in simulators]
    for check_mode, changed in ((True, True), (False, True), (False, False)):
        assert wk_members.start(members, 0, check_mode) is changed
    assert [c[1:] for c in docker.commands if c[0] == "start"] == [simulators]


def test_nodes_stop_after_the_simulator_once_their_users_have_left(
    docker: FakeDocker, monkeypatch: pytest.MonkeyPatch
) -> None:
    node, simulator = (docker.add(name, "one") for name in ("wk-node1", "wk-sim"))
    members: list[dict[str, Any]] = [
        {"handle": {"kind": "container", "id": node}, "api_url": "http://node"},
        {"handle": {"kind": "container", "id": simulator}},
    ]
    wk_members.start(members, 0, check_mode=False)
    stopped_when_asked = []

    def stopped() -> list[list[str]]:
        return [command[1:] for command in docker.commands if command[0] == "stop"]

    def has_connections(_url: str) -> bool:
        stopped_when_asked.append(stopped())
        return len(stopped_when_asked) < 3

    monkeypatch.setattr(wk_members, "has_connections", has_connections)
    monkeypatch.setattr(wk_members, "POLL_SECONDS", 0)
    for check_mode, changed in ((True, True), (False, True), (False, False)):
        assert wk_members.stop(members, 30, check_mode) is changed
    assert stopped_when_asked == [[[simulator]]] * 3
    assert stopped() == [[simulator], [node]]


def test_variables_reach_their_own_side_and_those_of_nodes_no_file(docker: FakeDocker) -> None:
    ours = stack(docker, node_env={"WK_TOKEN": "a$b"})
    assert ours.override()["wk-node1"]["environment"] == {
        "WK_TOKEN": "${NODE_WK_TOKEN}",
        "GODEBUG": f"memprofilerate={MEMPROFILERATE}",
    }
    assert ours.plan["env"] == {"NODE_WK_TOKEN": "a$b"}
    assert ours.override()["wk-sim"]["environment"] == {"WK_SIM_USERS": "40"}


@pytest.mark.parametrize(
    ("in_file", "node_env", "kept", "rate"),
    [
        ({"GODEBUG": "gctrace=1"}, {}, "gctrace=1", MEMPROFILERATE),
        (["GODEBUG=gctrace=1"], {}, "gctrace=1", MEMPROFILERATE),
        ({}, {"GODEBUG": "memprofilerate=512,gctrace=1"}, "memprofilerate=512,gctrace=1", 512),
    ],
)
def test_the_users_godebug_is_kept_and_the_rate_that_counts_is_recorded(
    docker: FakeDocker, in_file: Any, node_env: dict[str, str], kept: str, rate: int
) -> None:
    file = docker.checkout / "docker-compose.yml"
    compose = yaml.safe_load(file.read_text())
    compose["services"]["wk-node1"]["environment"] = in_file
    file.write_text(yaml.safe_dump(compose))
    ours = stack(docker, node_env=node_env)
    assert ours.override()["wk-node1"]["environment"] == {
        "GODEBUG": f"{kept},memprofilerate={rate}"
    }
    assert ours.create()["memprofilerate"] == rate


def test_nothing_is_written_into_the_checkout(docker: FakeDocker) -> None:
    before = sorted(docker.checkout.rglob("*"))
    ours = stack(docker)
    ours.create()
    volumes = [volume for service in ours.override().values() for volume in service["volumes"]]
    for volume in (each for each in volumes if each["type"] == "bind"):
        assert not volume["source"].startswith(str(docker.checkout))
        assert volume["bind"]["create_host_path"] is False
    targets = {volume["target"] for volume in volumes}
    assert targets == {"/var/lib/wukongim", "/etc/wkbench", "/var/lib/wkbench"}
    assert sorted(docker.checkout.rglob("*")) == before


def test_paths_are_quoted_for_yaml_and_compose(docker: FakeDocker) -> None:
    ours = Stack(replace(asks(docker.checkout), data_root='/a: "$b" #数'))
    assert ours.override()["wk-node1"]["volumes"][0]["source"] == '/a: "$$b" #数/node1'


def test_a_port_offset_replaces_the_published_ports(docker: FakeDocker) -> None:
    moved = stack(docker, port_offset=1000)
    ports = [port for service in moved.override().values() for port in service["only_ports"]]
    assert {"published": "16001", "target": 5001} in ports
    assert sorted(int(port["published"]) for port in ports) == DRIVER.ports(moved.request)


def test_the_preset_is_the_checkouts_file_with_the_requested_load(docker: FakeDocker) -> None:
    ours = stack(docker, connect_rate=50)
    preset = yaml.safe_load(ours.preset())
    users = ours.request.workload["users"]
    assert preset["online"] == {"connect_rate": "50/s", "total_users": users}
    assert preset["status"]["listen"] == "0.0.0.0:19091"
    assert not ours.plan["sim"]["has_secrets"]
    (docker.checkout / "docker/sim/dev-sim.yaml").write_text("target: {token: a1234567}")
    assert stack(docker).plan["sim"]["has_secrets"]


@pytest.mark.parametrize(
    ("policy", "image", "built_from", "builds"),
    [
        ("auto", None, "", True),
        ("auto", "sha256:abc", "", True),  # Without git, the age of the code is unknown.
        ("auto", "sha256:abc", "some other state", True),
        ("always", "sha256:abc", "", True),
        ("never", "sha256:abc", "some other state", False),
    ],
)
def test_build_policy(
    docker: FakeDocker, policy: str, image: str | None, built_from: str, builds: bool
) -> None:
    docker.image, docker.image_labels = image, {wk_compose.SOURCE_LABEL: built_from}
    assert stack(docker, stack_build=policy).create()["image_built"] is builds
    assert docker.ran("compose", "build") is builds


@pytest.mark.parametrize(
    ("policy", "hours", "builds"), [("auto", -1, True), ("auto", 1, False), ("never", -1, False)]
)
def test_the_users_image_is_rebuilt_if_it_is_older_than_the_code(
    docker: FakeDocker, policy: str, hours: int, builds: bool
) -> None:
    git(docker.checkout, "init")
    commit(docker.checkout, "first", a_go="1")
    now = datetime.now(timezone(timedelta(hours=8)))
    docker.image_created = (now + timedelta(hours=hours)).isoformat()
    assert stack(docker, stack_build=policy).create()["image_built"] is builds


@pytest.mark.parametrize("is_current", [True, False])
def test_an_existing_image_only_gets_the_checkouts_revision_if_it_is_up_to_date(
    docker: FakeDocker, is_current: bool
) -> None:
    git(docker.checkout, "init")
    commit(docker.checkout, "first", a_go="1")
    state = git_state(docker.checkout)
    docker.image_labels = {wk_compose.SOURCE_LABEL: str(state.mark) if is_current else "other"}
    ours = stack(docker, stack_build="never")
    run = planning.run_document(ours.request, purpose="target", boot_id="b") | ours.create()
    assert (str(state.revision) in repr(run)) is is_current
    values = {"wukongim_checkout": str(docker.checkout), "stack_build": "never"}
    repeated = Bench("compose", True, docker.checkout.parent).predict(values, run)
    assert repeated["git_revision"] == run["git_revision"]


def test_a_compose_file_without_a_build_section_reports_no_build(docker: FakeDocker) -> None:
    services = read_services(docker.checkout)
    for service in services.values():
        service.pop("build", None)
    (docker.checkout / "docker-compose.yml").write_text(yaml.safe_dump({"services": services}))
    assert not stack(docker, stack_build="always").create()["image_built"]


def test_clean_empties_and_accumulated_keeps(docker: FakeDocker, tmp_path: Path) -> None:
    stack(docker).create()
    (tmp_path / "data" / "node1" / "logs").mkdir(parents=True)
    (tmp_path / "data" / "node1" / "1.log").write_bytes(b"x" * 10)
    (tmp_path / "data" / "node1" / "logs" / "app.log").write_bytes(b"x" * 99)
    planned = wk_compose.created(stack(docker, mode="clean").arguments(), check_mode=True)["diff"]
    assert "node1 (empty)" in planned["after"][str(tmp_path / "data")]
    again = stack(docker, mode="accumulated")
    planned = wk_compose.created(again.arguments(), check_mode=True)["diff"]
    assert planned["before"] == planned["after"]
    kept = again.create()
    assert (kept["data_bytes_at_start"], kept["mode_measured"]) == (10, "accumulated")
    wiped = stack(docker, mode="clean").create()
    assert (wiped["data_bytes_at_start"], wiped["mode_measured"]) == (0, "clean")


def test_data_that_another_stack_has_mounted_is_not_emptied(
    docker: FakeDocker, tmp_path: Path
) -> None:
    stack(docker).create()
    (precious := tmp_path / "data" / "node1" / "1.log").touch()
    other = docker.containers[docker.add("wk-node1", "kept", Running=True)]
    other["Mounts"] = [{"Source": "a-volume"}, {"Source": str(precious.parent)}]
    with pytest.raises(wk_docker.DockerError, match="kept-wk-node1-1"):
        stack(docker).create()
    assert precious.exists()
    other["Mounts"] = [{"Source": "/"}, {"Source": f"{tmp_path}/data-beside/node1"}]
    assert stack(docker).create()["data_bytes_at_start"] == 0


def test_a_comma_in_its_path_does_not_hide_mounted_data(docker: FakeDocker, tmp_path: Path) -> None:
    other = docker.containers[docker.add("wk-node1", "kept", Running=True)]
    other["Mounts"] = [{"Source": f"{tmp_path}/a,b"}, {"Source": "a-volume"}]
    with pytest.raises(wk_docker.DockerError, match="kept-wk-node1-1"):
        wk_docker.check_unmounted(f"{tmp_path}/a,b")


def test_a_stale_stack_is_replaced_and_only_its_simulator_killed(docker: FakeDocker) -> None:
    node, sim = docker.add("wk-node1", Running=True, Paused=True), docker.add("wk-sim")
    stack(docker).create()
    assert docker.ran("unpause", node)
    assert docker.ran("rm", "--force", sim)
    assert not docker.ran("rm", node)
    assert docker.ran("compose", "down")


def test_unowned_containers_of_that_name_are_left_alone(docker: FakeDocker) -> None:
    docker.add("wk-sim", ours=False)
    with pytest.raises(wk_docker.DockerError, match="--stack-project"):
        stack(docker).create()
    assert {command[0] for command in docker.commands} == {"ps", "inspect"}


def test_the_configuration_hash_sees_settings_and_templates_but_no_secret(
    docker: FakeDocker,
) -> None:
    toml = docker.checkout / "docker/conf/node2.toml"
    before = toml.read_text()

    def known(more: str, *templates: str) -> str:
        toml.write_text(f"{before}\n[x]\n{more}\n")
        return str(stack(docker).create(*templates)["node_config_sha256"])

    assert known("workers = 1") != known("workers = 2")
    assert known("", "cpus: 1") != known("", "cpus: 2")
    # Who has the rest of the file could try passwords until the hash is right.
    assert known('password = "a1234567"') == known('password = "b7654321"')
    assert known("", "password: a1234567") == known("", "password: b7654321")


def test_the_controller_only_removes_a_stack_that_is_here(
    docker: FakeDocker, tmp_path: Path
) -> None:
    assert not DRIVER.remove("wktriage", tmp_path / "runs")
    assert docker.commands == []
    stack(docker).create()
    assert DRIVER.remove("wktriage", tmp_path / "runs")
    assert not docker.containers
    assert not DRIVER.remove("wktriage", tmp_path / "runs")


def test_a_host_stops_its_containers_when_the_controller_is_gone(
    docker: FakeDocker, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(wk_lease, "SETTLE_SECONDS", 0.9)
    stack(docker).create()
    sim = docker.add("wk-sim", Running=True)
    wk_lease.end(str(tmp_path / "runs"), "wktriage")
    assert ["stop", sim] in docker.commands


def test_a_remote_host_gets_all_that_it_needs_of_the_checkout(docker: FakeDocker) -> None:
    ours = Stack(remote(docker))
    volumes = [volume for service in ours.override().values() for volume in service["volumes"]]
    configs = [volume["source"] for volume in volumes if volume["target"] == NODE_CONFIG_TARGET]
    assert len(configs) == 3
    assert [copy["dest"] for copy in ours.plan["copies"]] == [ours.plan["compose_file"], *configs]
    assert ours.plan["build"] == "never"
    assert stack(docker).plan["copies"] == []


@pytest.mark.parametrize(
    ("given", "names"),
    [
        ({"hosts": 2}, "--limit"),
        ({"benchmark": False, "mode": "accumulated"}, "wk_benchmark_host"),
        ({"mode": "accumulated", "data_snapshot": "before"}, "snapshot"),
        ({"stack_build": "always"}, "stack_build"),
    ],
)
def test_what_a_remote_host_cannot_do_is_refused(
    docker: FakeDocker, given: dict[str, Any], names: str
) -> None:
    with pytest.raises(UsageError, match=names):
        remote(docker, **given)


def test_a_v2_checkout_learns_what_still_works(tmp_path: Path) -> None:
    (tmp_path / "pkg" / "wkdb").mkdir(parents=True)
    with pytest.raises(UsageError, match="wktriage classify"):
        asks(tmp_path)


def test_nodes_are_ordered_by_number_not_by_text() -> None:
    services = {f"wk-node{n}": {} for n in (10, 2, 1)} | {"wk-nodes": {}, "wk-sim": {}}
    assert list(numbers(services)) == ["wk-node1", "wk-node2", "wk-node10"]


@pytest.mark.parametrize(
    "text",
    ["- a\n", "services: 3\n", "services: {web: {}}\n", "services: {wk-node1: {}}", "a: [\n"],
)
def test_a_file_without_the_services_is_refused(tmp_path: Path, text: str) -> None:
    (tmp_path / "docker-compose.yml").write_text(text)
    with pytest.raises(UsageError, match=r"checkout|compose file"):
        read_services(tmp_path)
