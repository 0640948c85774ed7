"""A cluster that runs already is looked at, judged by what its gateways see, and left alone."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import pytest
from tests.support.stackfakes import FakeDocker
from tests.support.stackfakes import docker as docker
from tests.support.standin import serving

from wktriage.core import topology
from wktriage.core.errors import UsageError
from wktriage.request.request import Request, RequestBuilder, StackHost
from wktriage.run.preflight import is_down
from wktriage.stack.attach.driver import AttachDriver
from wktriage.stack.compose.checkout import NODE_CONFIG_TARGET
from wktriage.stack.driver import Site

LOOKS = {"ps", "inspect"}


def cluster(docker: FakeDocker, *services: str, **state: Any) -> None:
    for number, service in enumerate(services):
        container = docker.containers[docker.add(service, "mine", ours=False, Running=True)]
        bindings = {"5001/tcp": [{"HostIp": "", "HostPort": str(15001 + number)}]}
        container["HostConfig"]["PortBindings"] = bindings
        container["Config"]["Env"] = ["WK_SIM_USERS=40", "WK_SIM_PERSON_CHANNELS=20", "PATH=/bin"]
        container["Mounts"] = [{"Destination": "/var/lib/wukongim", "Source": f"/srv/{service}"}]
        container["State"].update(state)


def attach(tmp_path: Path, *hosts: StackHost, **values: Any) -> Request:
    return AttachDriver().check_request(RequestBuilder(values, tmp_path, False, hosts=hosts))


@pytest.mark.parametrize("simulator", [["wk-sim"], []])
def test_a_compose_project_is_only_looked_at(
    docker: FakeDocker, tmp_path: Path, simulator: list[str]
) -> None:
    cluster(docker, "wk-node1", "wk-node2", *simulator)
    request = attach(tmp_path, stack_project="mine", duration=20)
    driver, site = AttachDriver(), Site(tmp_path)
    facts = driver.create(request, site)
    assert driver.remove(request.project, tmp_path) is False
    assert {command[0] for command in docker.commands} <= LOOKS
    found = topology.load(tmp_path / "topology.json")
    assert [node.api_url for node in found.nodes] == [
        "http://127.0.0.1:15001",
        "http://127.0.0.1:15002",
    ]
    assert (found.sim is not None) == bool(simulator)
    assert request.scenario == ("custom" if simulator else "attached")
    assert facts["workload"]["users"] == (40 if simulator else None)


def test_hosts_name_their_nodes(docker: FakeDocker, tmp_path: Path) -> None:
    hosts = [
        StackHost(
            f"im{n}", f"10.0.0.{n}", False, settings={"wk_api_urls": {n: "http://[::1]:5001/"}}
        )
        for n in (1, 2)
    ]
    request = attach(tmp_path, *hosts)
    AttachDriver().create(request, Site(tmp_path))
    found = topology.load(tmp_path / "topology.json")
    assert [(n.id, n.host, n.api_url) for n in found.nodes] == [
        (1, "im1", "http://[::1]:5001"),
        (2, "im2", "http://[::1]:5001"),
    ]


@pytest.mark.parametrize("values", [{}, {"stack_project": "other"}, {"mode": "clean"}])
def test_what_cannot_be_attached_to_is_refused(
    docker: FakeDocker, tmp_path: Path, values: dict[str, Any]
) -> None:
    cluster(docker, "wk-node1")
    with pytest.raises(UsageError):
        attach(tmp_path, **values)


def test_a_node_whose_container_was_removed_is_still_expected(
    docker: FakeDocker, tmp_path: Path
) -> None:
    cluster(docker, "wk-node1")
    config = tmp_path / "node1.toml"
    config.write_text('addr = "wk-node1:7000"\naddr = "wk-node2:7000"\n')
    for container in docker.containers.values():
        container["Mounts"].append({"Destination": NODE_CONFIG_TARGET, "Source": str(config)})
    AttachDriver().create(attach(tmp_path, stack_project="mine"), Site(tmp_path))
    assert [node.id for node in topology.load(tmp_path / "topology.json").nodes] == [1, 2]


def test_runs_are_in_nobodys_way(docker: FakeDocker, tmp_path: Path) -> None:
    cluster(docker, "wk-node1")
    one, other = (attach(tmp_path, stack_project="mine") for _ in range(2))
    assert one.project != other.project
    assert one.data_root != other.data_root


@pytest.mark.parametrize(
    ("message", "down"),
    [
        ("ssh: connect to host im1 port 22: No route to host", True),
        ("Host key verification failed.", False),
        ("root@im1: Permission denied (publickey).", False),
    ],
)
def test_a_refused_login_is_not_a_missing_node(message: str, down: bool) -> None:
    assert is_down({"unreachable": True, "msg": message}) is down


def test_a_v2_cluster_is_recognised_and_not_called_down(docker: FakeDocker, tmp_path: Path) -> None:
    # The routes are those of internal/api in v2.2.5.
    with serving({"/health": {"status": "ok"}, "/varz": {"server_id": "1001"}}) as node:
        cluster(docker, "wukongim1")
        (container,) = docker.containers.values()
        container["HostConfig"]["PortBindings"]["5001/tcp"][0]["HostPort"] = node.url.split(":")[2]
        host = StackHost("localhost", "127.0.0.1", True, settings={"wk_api_urls": {1: node.url}})
        for hosts in ([], [host]):
            with pytest.raises(UsageError, match="v2"):
                attach(tmp_path, *hosts, stack_project="mine")
        node.answers["/healthz"] = (503, b"")
        assert attach(tmp_path, host).own["nodes"]
