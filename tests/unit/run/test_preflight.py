"""Preflight: each failure names the cause and what to do."""

from __future__ import annotations

import os
from pathlib import Path
from typing import Any
from unittest.mock import Mock

import pytest
from ansible.module_utils import wk_docker
from ansible.modules import wk_host_probe
from tests.support.stackfakes import FakeDocker, asks
from tests.support.stackfakes import docker as docker

from wktriage.core.errors import InfraError, UsageError
from wktriage.request.request import Request
from wktriage.run import preflight
from wktriage.stack import drivers
from wktriage.stack.compose.checkout import host_ports
from wktriage.stack.compose.driver import ComposeDriver
from wktriage.stack.driver import Findings

GIB = 1024**3
DISK = {
    "free_bytes": 50 * GIB,
    "total_bytes": 100 * GIB,
    "filesystem": "ext4",
    "writable": True,
    "inspected": "/srv",
}


def run_checks(request: Request, taken: dict[str, str]) -> Findings:
    found, driver = Findings(), ComposeDriver()
    engine = wk_host_probe.docker(**driver.docker(request), ports_taken=bool(taken))
    driver.preflight(request, {"localhost": {"taken": taken, "docker": engine}}, found)
    return found


def compose(docker: FakeDocker, build: str = "auto", **taken: str) -> Findings:
    request = asks(docker.checkout, stack_build=build)
    return run_checks(request, {port.removeprefix("p"): who for port, who in taken.items()})


def test_a_check_names_all_that_is_missing_with_what_to_do(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    no_daemon = wk_docker.DockerError("Cannot connect to the Docker daemon")
    monkeypatch.setattr(wk_docker, "run", Mock(side_effect=no_daemon))
    asked = {"driver": "compose", "benchmark_host": True, "root": tmp_path}
    found = run_checks(drivers.check_request({}, only_check=True, **asked), {})
    with pytest.raises(UsageError) as output:
        found.settle()
    for remedy in ("Add --wukongim-checkout", "start Docker Desktop or the docker service"):
        assert remedy in str(output.value)


def test_a_missing_image_is_built_or_refused(docker: FakeDocker) -> None:
    docker.image = None
    compose(docker).settle()
    with pytest.raises(UsageError, match="stack_build=never"):
        compose(docker, "never").settle()


def test_our_own_stale_stack_is_taken_over_and_unowned_ones_are_not(docker: FakeDocker) -> None:
    docker.add("wk-node1")
    compose(docker).settle()
    docker.add("wk-node2", ours=False)
    with pytest.raises(InfraError, match="--stack-project NAME"):
        compose(docker).settle()


def bind(docker: FakeDocker, ident: str, port: int) -> None:
    docker.containers[ident]["NetworkSettings"]["Ports"] = {
        "5001/tcp": [{"HostIp": "0.0.0.0", "HostPort": str(port)}]
    }


def test_a_taken_port_names_container_or_process(docker: FakeDocker) -> None:
    bind(docker, docker.add("wk-node1", "dev", ours=False, Running=True), 15001)
    bind(docker, docker.add("wk-node2", "wktriage", Running=True), 15002)
    # docker run -p 8000-8010:80 takes one of them.
    ranged = docker.containers[docker.add("web", "shop", ours=False, Running=True)]
    ranged["HostConfig"] = {"PortBindings": {"80/tcp": [{"HostPort": "8000-8010"}]}}
    proxy = "pid 7 (docker-proxy)"
    found = compose(docker, p15001=proxy, p15002=proxy, p19091="pid 9 (x)")
    output = [str(e) for e in found.errors]
    assert output[0].startswith("port 15001 is held by container dev-wk-node1-1")
    assert "docker compose -p dev stop" in output[0]
    assert output[1].startswith("port 19091 is held by pid 9 (x)")
    assert len(output) == 2


def test_ports_are_those_of_the_services_we_start() -> None:
    services: dict[str, Any] = {
        "wk-node1": {
            "ports": ["15001:5001", "127.0.0.1:15100:5100/tcp", {"published": "17000"}, "5200"]
        },
        "wk-sim": {"ports": ["19091:19091"]},
        "grafana": {"ports": ["3000:3000"]},
    }
    assert host_ports(services, 0) == [15001, 15100, 17000, 19091]
    assert host_ports(services, 7) == [15008, 15107, 17007, 19098]


@pytest.mark.parametrize(
    ("change", "says"),
    [
        ({"free_bytes": GIB}, "1.0 GiB free"),
        ({"writable": False}, "data_root: /srv is not writable"),
    ],
)
def test_disk_errors(change: dict[str, Any], says: str) -> None:
    found = Findings()
    disk = {**DISK, **change}
    preflight.check_disks("h", {"data_root": disk, "host_dir": disk}, found)
    with pytest.raises(InfraError, match=says):
        found.settle()


@pytest.mark.parametrize(
    ("offsets", "uncertainty", "warns"),
    [
        ({"a": 0.0}, 0.0, False),
        ({"a": 3.0}, 0.0, False),
        ({"a": 0.0, "b": 0.4}, 0.0, False),
        ({"a": -0.4, "b": 0.4}, 0.0, True),
        ({"a": -0.4, "b": 0.4}, 0.2, False),
    ],
)
def test_clocks(offsets: dict[str, float], uncertainty: float, warns: bool) -> None:
    found = Findings()
    preflight.check_clocks(offsets, uncertainty=uncertainty, findings=found)
    assert bool(found.warnings) is warns
    assert not found.errors


def test_boot_of_all_hosts_or_unknown() -> None:
    assert preflight.boot_id({"a": "x"}) == "x"
    assert preflight.boot_id({"b": "y", "a": "x"}) == "a=x,b=y"
    assert preflight.boot_id({"b": None, "a": "x"}) is None


def test_several_errors_are_one_message_and_hosts_with_the_same_are_named_together() -> None:
    found = Findings(errors=[UsageError("first")])
    for host in ("a", "b"):
        found.add(host, InfraError("second"))
        found.add(host, f"a remark on {host}")
    with pytest.raises(UsageError, match=r"first\na, b: second$"):
        found.settle()
    assert found.warnings == ["a: a remark on a", "b: a remark on b"]


def test_bundles_need_a_directory_that_may_be_written(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(os, "access", lambda path, _mode: path != Path("/"))
    found = Findings()
    preflight.check_runs_dir(Path("/absent/runs"), found)
    with pytest.raises(InfraError, match="set runs_dir"):
        found.settle()
