"""A small checkout and a Docker engine of canned answers."""

from __future__ import annotations

import json
from collections.abc import Sequence
from pathlib import Path
from typing import Any

import jinja2
import pytest
import yaml
from ansible.module_utils import wk_docker
from ansible.module_utils.wk_docker import OWNER_LABEL, PROJECT_LABEL, SERVICE_LABEL
from ansible.plugins.filter.core import FilterModule
from msgspec.structs import replace

from wkhost import wk_docker as on_controller
from wktriage.core.paths import COLLECTION
from wktriage.request.request import Request
from wktriage.stack import drivers

NODE_TOML = """
[node]
id = {n}
data_dir = "/var/lib/wukongim"
[api]
listen_addr = "0.0.0.0:5001"
[log]
dir = "/var/lib/wukongim/logs"
"""


def make_checkout(path: Path, *, nodes: int = 3, sim: bool = True) -> Path:
    """Write a compose file, node configurations and dev-sim.yaml, as a checkout has them."""
    services: dict[str, Any] = {}
    for n in range(1, nodes + 1):
        services[f"wk-node{n}"] = {
            "image": "wukongim-dev:local",
            "build": {"context": "."},
            "volumes": [
                f"./docker/conf/node{n}.toml:/etc/wukongim/wukongim.toml:ro",
                f"${{WK_NODE{n}_DATA_MOUNT:-./docker/dev-cluster/node{n}}}:/var/lib/wukongim",
            ],
            "ports": [f"{15000 + n}:5001", f"{15099 + n}:5100"],
        }
        conf = path / "docker" / "conf" / f"node{n}.toml"
        conf.parent.mkdir(parents=True, exist_ok=True)
        conf.write_text(NODE_TOML.format(n=n))
    if sim:
        services["wk-sim"] = {
            "image": "wukongim-dev:local",
            "profiles": ["dev-sim"],
            "entrypoint": ["/usr/local/bin/wkbench"],
            "volumes": ["./docker/sim:/etc/wkbench:ro", "./docker/dev-sim:/var/lib/wkbench"],
            "ports": ["19091:19091"],
        }
        conf = path / "docker" / "sim" / "dev-sim.yaml"
        conf.parent.mkdir(parents=True, exist_ok=True)
        conf.write_text("status:\n  listen: 0.0.0.0:19091\nonline:\n  connect_rate: 10/s\n")
    (path / "docker-compose.yml").write_text(yaml.safe_dump({"services": services}))
    return path


def asks(checkout: Path, **given: Any) -> Request:
    """Return the checked request for a stack of containers; its data lies beside the checkout."""
    request = drivers.check_request(
        {"wukongim_checkout": str(checkout), **given},
        driver="compose",
        benchmark_host=True,
        root=checkout.parent,
    )
    return replace(request, data_root=str(checkout.parent / "data"))


def render(role: str, template: str, **variables: Any) -> str:
    """Render a role's template with Ansible's settings and filters."""
    environment = jinja2.Environment(trim_blocks=True, undefined=jinja2.StrictUndefined)
    environment.filters |= FilterModule().filters()
    text = (COLLECTION / "roles" / role / "templates" / template).read_text()
    return environment.from_string(text).render(variables)


@pytest.fixture
def docker(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> FakeDocker:
    """The engine that modules and controller call, with a checkout."""
    engine = FakeDocker(make_checkout(tmp_path / "checkout"))
    for module in (wk_docker, on_controller):
        monkeypatch.setattr(module, "run", engine.run)
    return engine


class FakeDocker:
    """Remembers commands; answers ps, inspect, compose config and up like an engine would."""

    def __init__(self, checkout: Path) -> None:
        self.checkout = checkout
        self.image: str | None = "sha256:abc"
        self.image_created = "2020-01-01T00:00:00.123456789Z"
        self.mounts: list[dict[str, str]] = []
        self.image_labels: dict[str, str] = {}
        self.containers: dict[str, dict[str, Any]] = {}
        self.commands: list[list[str]] = []
        self.program = "wukongim"
        self.binaries = {name: name for name in ("wukongim", "wkbench")}
        """The contents of the image's programs; the last one is the load generator."""

    def add(
        self, service: str, project: str = "wktriage", *, ours: bool = True, **state: Any
    ) -> str:
        """Add a container; return its id."""
        ident = f"id-{project}-{service}"
        labels = {PROJECT_LABEL: project, SERVICE_LABEL: service}
        if ours:
            labels[OWNER_LABEL] = project
        self.containers[ident] = {
            "Id": ident,
            "Name": f"/{project}-{service}-1",
            "Path": "/usr/local/bin/"
            + ([*self.binaries][-1] if service == "wk-sim" else self.program),
            "Image": self.image,
            "Mounts": self.mounts,
            "Config": {"Labels": labels},
            "State": {"Running": False, "Paused": False, **state},
            "HostConfig": {"PortBindings": {}},
            "NetworkSettings": {"Ports": {}},
        }
        return ident

    def ran(self, *words: str) -> bool:
        """Tell whether a command held these words, in this order."""
        for command in self.commands:
            rest = iter(command)
            if all(word in rest for word in words):
                return True
        return False

    def run(self, args: Sequence[str], **options: Any) -> str:
        command = list(args)
        self.commands.append(command)
        if command[-1] == wk_docker.MOUNTS:
            running = (c for c in self.containers.values() if c["State"]["Running"])
            sources = {c["Name"][1:]: [mount["Source"] for mount in c["Mounts"]] for c in running}
            return "".join(f"{name} {','.join(each)}\n" for name, each in sources.items())
        if command[0] == "ps":
            wanted = [c.partition(f"{PROJECT_LABEL}=")[2] for c in command if PROJECT_LABEL in c]
            found = [
                i
                for i, c in self.containers.items()
                if not wanted or c["Config"]["Labels"].get(PROJECT_LABEL) == wanted[0]
            ]
            return "\n".join(found)
        if command[:2] == ["image", "inspect"]:
            if self.image is None:
                raise wk_docker.DockerError(
                    "`docker image inspect` failed: Error: No such image: x"
                )
            config = {"Labels": self.image_labels}
            return json.dumps([{"Id": self.image, "Created": self.image_created, "Config": config}])
        if command[0] == "inspect":
            return json.dumps([self.containers[i] for i in command[3:]])
        if command[0] in ("start", "stop"):
            for ident in command[1:]:
                self.containers[ident]["State"]["Running"] = command[0] == "start"
        if command[0] == "compose":
            return self._compose(command)
        if command[0] == "cp":
            self._copy(Path(command[-2]).name, Path(command[-1]))
        return "24.0.0\n"

    def _copy(self, program: str, target: Path) -> None:
        if program not in self.binaries:
            raise wk_docker.DockerError(f"Error: No such container:path: {program}")
        target.write_text(self.binaries[program])

    def _compose(self, command: list[str]) -> str:
        if "version" in command:
            return "2.40.3\n"
        if "build" in command:
            self.image = "sha256:built"
        if "down" in command:
            project = command[command.index("--project-name") + 1]
            self.containers = {
                i: c
                for i, c in self.containers.items()
                if c["Config"]["Labels"].get(PROJECT_LABEL) != project
            }
        if "up" in command:
            services = yaml.safe_load((self.checkout / "docker-compose.yml").read_text())[
                "services"
            ]
            for service in [w for w in command if w.startswith("wk-")]:
                ports = [port.split(":") for port in services[service]["ports"]]
                asked = {f"{inner}/tcp": [{"HostPort": outer}] for outer, inner in ports}
                self.containers[self.add(service)]["HostConfig"]["PortBindings"] = asked
        return ""
