"""The compose driver: states, take-over, build policy, what reaches which container."""

from __future__ import annotations

import hashlib
from collections.abc import Mapping
from pathlib import Path
from typing import Any

import pytest
import yaml
from tests.unit.stackfakes import FakeDocker, asks, make_checkout

from wktriage.core import topology
from wktriage.core.errors import InfraError, UsageError
from wktriage.stack.compose.checkout import numbers, read_services
from wktriage.stack.compose.driver import ComposeDriver
from wktriage.stack.compose.stack import SOURCE_LABEL
from wktriage.stack.driver import Site


@pytest.fixture
def checkout(tmp_path: Path) -> Path:
    return make_checkout(tmp_path / "checkout")


class Stack:
    """The compose driver with a request, as the role asks it."""

    def __init__(
        self,
        checkout: Path,
        docker: FakeDocker,
        sim_env: Mapping[str, str] | None = None,
        **given: Any,
    ) -> None:
        self.work = checkout.parent / "work"
        self.work.mkdir(exist_ok=True)
        self.driver = ComposeDriver(docker)
        self.asked = (asks(checkout, **given), Site(self.work, sim_env=sim_env or {}))

    def identify(self) -> dict[str, Any]:
        return self.driver.identify(*self.asked)

    def create(self) -> dict[str, Any]:
        return self.driver.create(*self.asked)

    def start(self) -> bool:
        return self.driver.start(*self.asked)

    def load(self) -> bool:
        return self.driver.load(*self.asked)

    def override(self) -> dict[str, Any]:
        """The services of the file that is put over the checkout's own."""
        return dict(yaml.safe_load((self.work / "override.yml").read_text())["services"])


def test_created_writes_a_topology_that_reads_back(checkout: Path, tmp_path: Path) -> None:
    docker = FakeDocker(checkout)
    facts = Stack(checkout, docker).create()
    found = topology.load(tmp_path / "work" / "topology.json")
    assert [n.name for n in found.nodes] == ["wk-node1", "wk-node2", "wk-node3"]
    assert found.nodes[1].api_url == "http://127.0.0.1:15002"
    assert found.nodes[2].log_dir == str(tmp_path / "data" / "node3" / "logs")
    assert found.sim.status_url == "http://127.0.0.1:19091/status"
    assert found.nodes[0].verbs["pause"] == ["docker", "pause", "id-wktriage-wk-node1"]
    assert facts["mode_measured"] == "clean"
    assert not docker.ran("start")


def test_what_runs_is_known_by_the_hashes_of_the_containers_programs(
    checkout: Path, tmp_path: Path
) -> None:
    docker = FakeDocker(checkout)
    expected = {n: hashlib.sha256(n.encode()).hexdigest() for n in ("wukongim", "wkbench")}
    assert Stack(checkout, docker).create()["binaries"] == expected
    assert not list((tmp_path / "work").glob("*.copy"))
    docker.program = "sh"  # a wrapper hides which program it is
    assert Stack(checkout, docker).create()["binaries"] == {}


def test_all_nodes_start_in_one_command_and_only_once(checkout: Path, tmp_path: Path) -> None:
    docker = FakeDocker(checkout)
    made = Stack(checkout, docker)
    made.create()
    assert made.start()
    starts = [c for c in docker.commands if c[0] == "start"]
    assert len(starts) == 1
    assert len(starts[0]) == 4
    assert not made.start()
    assert made.load()
    assert not made.load()


def test_variables_reach_their_own_side_only(checkout: Path, tmp_path: Path) -> None:
    made = Stack(
        checkout,
        FakeDocker(checkout),
        node_env={"WK_LOG_LEVEL": "a$b"},
        sim_env={"WK_SIM_USERS": "40"},
    )
    made.identify()
    services = made.override()
    assert services["wk-node1"]["environment"] == {"WK_LOG_LEVEL": "a$$b"}
    assert services["wk-sim"]["environment"] == {"WK_SIM_USERS": "40"}


def test_no_mount_points_into_the_checkout_but_read_only_ones(
    checkout: Path, tmp_path: Path
) -> None:
    before = sorted(checkout.rglob("*"))
    made = Stack(checkout, FakeDocker(checkout))
    made.create()
    services = made.override()
    for service in services.values():
        for volume in service["volumes"]:
            assert not volume["source"].startswith(str(checkout))
            assert volume["bind"]["create_host_path"] is False
    targets = {v["target"] for v in services["wk-sim"]["volumes"]}
    assert targets == {"/etc/wkbench", "/var/lib/wkbench"}
    assert sorted(checkout.rglob("*")) == before


def test_connect_rate_changes_a_copy(checkout: Path, tmp_path: Path) -> None:
    original = (checkout / "docker/sim/dev-sim.yaml").read_text()
    Stack(checkout, FakeDocker(checkout), connect_rate=50).identify()
    copy = yaml.safe_load((tmp_path / "work/sim/dev-sim.yaml").read_text())
    assert copy["online"]["connect_rate"] == "50/s"
    assert copy["status"]["listen"] == "0.0.0.0:19091"
    assert (checkout / "docker/sim/dev-sim.yaml").read_text() == original


@pytest.mark.parametrize(
    ("policy", "image", "built_from", "builds"),
    [
        ("auto", None, None, True),
        ("auto", "sha256:abc", None, False),
        ("auto", "sha256:abc", "some other state", True),
        ("always", "sha256:abc", None, True),
        ("never", "sha256:abc", "some other state", False),
    ],
)
def test_build_policy(
    checkout: Path,
    tmp_path: Path,
    policy: str,
    image: str | None,
    built_from: str | None,
    builds: bool,
) -> None:
    docker = FakeDocker(checkout, image=image)
    if built_from is not None:
        docker.image_labels[SOURCE_LABEL] = built_from
    facts = Stack(checkout, docker, stack_build=policy).identify()
    assert docker.ran("compose", "build") is builds
    assert facts["image_built"] is builds


def test_clean_empties_and_accumulated_keeps(checkout: Path, tmp_path: Path) -> None:
    docker = FakeDocker(checkout)
    Stack(checkout, docker).create()
    (tmp_path / "data" / "node1" / "messages").mkdir()
    (tmp_path / "data" / "node1" / "messages" / "1.log").write_bytes(b"x" * 10)
    (tmp_path / "data" / "node1" / "logs").mkdir()
    (tmp_path / "data" / "node1" / "logs" / "app.log").write_bytes(b"x" * 99)
    kept = Stack(checkout, docker, mode="accumulated").create()
    assert (kept["data_bytes_at_start"], kept["mode_measured"]) == (10, "accumulated")
    wiped = Stack(checkout, docker, mode="clean").create()
    assert (wiped["data_bytes_at_start"], wiped["mode_measured"]) == (0, "clean")


def test_a_stale_stack_of_ours_is_taken_over(checkout: Path, tmp_path: Path) -> None:
    docker = FakeDocker(checkout)
    docker.add("wk-node1", Running=True, Paused=True)
    Stack(checkout, docker).create()
    assert docker.ran("unpause")
    assert docker.ran("compose", "down")


def test_foreign_containers_of_that_name_are_left_alone(checkout: Path) -> None:
    docker = FakeDocker(checkout)
    docker.add("wk-node1", ours=False)
    with pytest.raises(InfraError, match="stack_project"):
        ComposeDriver(docker).remove("wktriage", Path())
    assert not docker.ran("down")


def test_node_configuration_hash_sees_settings_and_no_secret(
    checkout: Path, tmp_path: Path
) -> None:
    docker = FakeDocker(checkout)
    toml = checkout / "docker/conf/node2.toml"
    before = toml.read_text()

    def known(more: str) -> str:
        toml.write_text(f"{before}\n[x]\n{more}\n")
        return str(Stack(checkout, docker).identify()["node_config_sha256"])

    assert known("workers = 1") != known("workers = 2")
    # Who has the rest of the file could try passwords until the hash is right.
    assert known('password = "a1234567"') == known('password = "b7654321"')


@pytest.mark.parametrize("nodes", [1, 5])
def test_any_number_of_nodes_takes_the_same_path(tmp_path: Path, nodes: int) -> None:
    checkout = make_checkout(tmp_path / "checkout", nodes=nodes)
    docker = FakeDocker(checkout)
    made = Stack(checkout, docker)
    made.create()
    assert made.start()
    assert len(topology.load(tmp_path / "work" / "topology.json").nodes) == nodes


def test_removing_needs_no_checkout_and_is_idempotent(checkout: Path) -> None:
    docker = FakeDocker(checkout)
    docker.add("wk-sim")
    assert ComposeDriver(docker).remove("wktriage", Path())
    assert not ComposeDriver(docker).remove("wktriage", Path())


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
