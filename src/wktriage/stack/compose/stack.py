"""Runs the checkout's compose file as a separate project, with other data directories.

The checkout is never written to. An override file replaces mounts of the checkout's data
directories (compose merges volumes by target), so the user's own stack is not affected.
"""

from __future__ import annotations

import json
from collections.abc import Iterable, Mapping
from pathlib import Path
from typing import Any

import yaml

from wktriage.bundle.manifest import sha256
from wktriage.core.errors import InfraError, UsageError
from wktriage.core.git import GitState, git_state
from wktriage.core.topology import Node, Sim
from wktriage.request.request import Request
from wktriage.stack import data_root, snapshots
from wktriage.stack.compose import engine
from wktriage.stack.compose.checkout import (
    COMPOSE_FILE,
    SIM_SERVICE,
    NodeConfig,
    config_sha256,
    image_of,
    mounted_from,
    numbers,
    port_mappings,
    port_of,
    read_services,
)
from wktriage.stack.compose.engine import Docker
from wktriage.stack.driver import PROGRAMS, Site, write_topology

SIM_CONFIG_TARGET = "/etc/wkbench"
SIM_DATA_TARGET = "/var/lib/wkbench"
SIM_CONFIG_NAME = "dev-sim.yaml"
SOURCE_LABEL = "org.wktriage.source"
STOP_SECONDS = 10
BUILD_SECONDS = 1800
UP_SECONDS = 120


class ComposeStack:
    """A compose project of the harness."""

    def __init__(self, request: Request, site: Site, docker: Docker) -> None:
        self.request, self.site, self.docker = request, site, docker
        self.checkout, self.data_root = Path(str(request.checkout)), Path(request.data_root)
        self.services = read_services(self.checkout)
        self.nodes = numbers(self.services)
        self.configs = {n: NodeConfig(self.services[n], self.checkout) for n in self.nodes}
        self.override_file = site.work_dir / "override.yml"
        self.sim_dir = site.work_dir / "sim"

    def compose(self, *args: str, timeout: float = UP_SECONDS) -> str:
        """Run ``docker compose ARGS`` on this stack (timeout in seconds). Raises InfraError."""
        files = ["--file", str(self.checkout / COMPOSE_FILE), "--file", str(self.override_file)]
        project = ["--project-name", self.request.project]
        return self.docker.run(
            ["compose", *project, *files, "--profile", "dev-sim", *args], timeout=timeout
        )

    def identify(self) -> dict[str, Any]:
        """Build the image if ``stack_build`` requires it, and return the facts of the stack.

        Raises UsageError when the image is missing and must not be built.
        """
        source, code = git_state(self.checkout), self.request.code
        self._write_inputs(source)
        name = code.image if code else image_of(self.services)
        image = self.docker.inspect_image(name)
        must_build = code is None and self._must_build(image, source)
        if must_build:
            self.compose("build", next(iter(self.nodes)), timeout=BUILD_SECONDS)
            image = self.docker.inspect_image(name)
        if image is None:
            raise UsageError(f"image {name} is not present: build it, or use stack_build=auto")
        return {
            "driver": "compose",
            "project": self.request.project,
            "hosts": [self.site.hosts[0]],
            "image": name,
            "image_digest": image["Id"],
            "image_built": must_build,
            "git_revision": source.revision,
            "git_diff_sha256": source.diff_sha256,
            **(code.inputs() if code else {}),
            "node_env": dict(self.request.node_env),
            "node_config_sha256": config_sha256(self.configs),
            "node_configs": {n: str(c.path) if c.path else None for n, c in self.configs.items()},
            "sim_config": str(self.sim_dir / SIM_CONFIG_NAME),
        }

    def create(self) -> dict[str, Any]:
        """Prepare the data, create all containers and write topology.json; return more facts.

        A stack left by an earlier run is replaced.
        """
        remove(self.docker, self.request.project)
        facts = self.identify()
        names = [data_name(node) for node in self.nodes]

        def remove_as_root(folder: object, entries: list[str]) -> None:
            mount = f"type=bind,source={folder},target=/wktriage-data"
            run = ["run", "--rm", "--network", "none", "--user", "0", "--mount", mount]
            rm = ["--entrypoint", "/bin/rm", facts["image"], "-rf", "--"]
            paths = [f"/wktriage-data/{entry}" for entry in entries]
            self.docker.run([*run, *rm, *paths], timeout=300)

        if self.request.mode == "clean":
            data_root.wipe(self.data_root, as_root=remove_as_root)
        elif self.request.data_snapshot is not None:
            facts["data_snapshot"] = snapshots.restore(
                self.data_root, names, self.request.data_snapshot, as_root=remove_as_root
            )
        else:
            data_root.check(self.data_root, wipe=False)
        measured = data_root.data_bytes(self.data_root, names)
        data_root.prepare(self.data_root, names, project=self.request.project)
        self.compose("up", "--no-start", "--no-build", "--pull", "never", *self.nodes, SIM_SERVICE)
        containers = self._containers()
        self._write_topology(containers)
        # Secrets are removed when it is added to the bundle.
        config = self.site.work_dir / "compose-config.yml"
        config.write_text(self.compose("config"))
        return {
            **facts,
            "binaries": self._binaries(containers),
            "compose_config": str(config),
            "data_bytes_at_start": measured,
            "mode_measured": data_root.measured_mode(measured),
        }

    def start(self, services: Iterable[str]) -> bool:
        """Start containers at once, as a single node gives up after 30 s. Return if any started."""
        containers = self._containers()
        idle = [containers[name]["Id"] for name in services if not _is(containers[name], "Running")]
        if idle:
            self.docker.run(["start", *idle], timeout=UP_SECONDS)
        return bool(idle)

    def _must_build(self, image: Mapping[str, Any] | None, source: GitState) -> bool:
        if self.request.stack_build != "auto":
            return self.request.stack_build == "always"
        # Rebuild an image that we built if the checkout has changed since. Other images belong to
        # the user, and we don't know what they contain.
        return image is None or engine.label(image, SOURCE_LABEL) not in ("", source.mark)

    def _write_inputs(self, source: GitState) -> None:
        """Write the override file, and the simulator's configuration with the connect rate."""
        sim_data = self.site.work_dir / "sim-data"
        for folder in (self.sim_dir, sim_data):
            folder.mkdir(parents=True, exist_ok=True)
        origin = mounted_from(self.services[SIM_SERVICE], SIM_CONFIG_TARGET, self.checkout)
        rate = self.request.connect_rate
        if origin is not None and (origin / SIM_CONFIG_NAME).is_file():
            text = (origin / SIM_CONFIG_NAME).read_text(encoding="utf-8")
            (self.sim_dir / SIM_CONFIG_NAME).write_text(_sim_config(text, rate))
        elif rate is not None:
            raise UsageError(
                f"connect_rate can't be set: {SIM_SERVICE} in the checkout's compose file doesn't "
                f"mount {SIM_CONFIG_NAME} at {SIM_CONFIG_TARGET}. Add -e connect_rate=simulator"
            )
        common: dict[str, Any] = {"labels": {engine.OWNER_LABEL: self.request.project}}
        if self.request.code:
            common["image"] = self.request.code.image
        built_from = {"build": {"labels": {SOURCE_LABEL: source.mark}}} if source.mark else {}
        # Nodes refuse to start with variables of the simulator.
        services: dict[str, Any] = {
            name: {
                **common,
                **built_from,
                "volumes": [_bind(self.data_root / data_name(name), config.data_dir)],
                "environment": _literal(self.request.node_env),
            }
            for name, config in self.configs.items()
        }
        services[SIM_SERVICE] = {
            **common,
            "volumes": [
                _bind(self.sim_dir, SIM_CONFIG_TARGET, read_only=True),
                _bind(sim_data, SIM_DATA_TARGET),
            ],
            "environment": _literal(self.site.sim_env),
        }
        if offset := self.request.port_offset:
            for name, service in services.items():
                service["ports"] = port_mappings(self.services[name], offset)
        # JSON is valid YAML without anchors. Without the tag, Compose would add to the ports.
        text = json.dumps({"services": services}, indent=2)
        self.override_file.write_text(text.replace('"ports": [', '"ports": !override ['))

    def _containers(self) -> dict[str, dict[str, Any]]:
        """Return the stack's containers by service. Raises InfraError when one is missing."""
        found = self.docker.services(self.request.project)
        if missing := [s for s in (*self.nodes, SIM_SERVICE) if s not in found]:
            raise InfraError(
                f"project {self.request.project} has no container for {', '.join(missing)}: "
                "was it removed by something else?"
            )
        return found

    def _write_topology(self, containers: Mapping[str, Mapping[str, Any]]) -> None:
        host, nodes = self.site.hosts[0], []
        for name, number in self.nodes.items():
            config, data = self.configs[name], self.data_root / data_name(name)
            url, logs = _url(containers[name], config.api_port), config.log_dir(data)
            process = engine.process(containers[name], host)
            nodes.append(Node(id=number, api_url=url, data_dir=str(data), log_dir=logs, **process))
        sim_file = self.sim_dir / SIM_CONFIG_NAME
        document = yaml.safe_load(sim_file.read_text("utf-8")) if sim_file.exists() else {}
        listen = ((document or {}).get("status") or {}).get("listen")
        status_url = _url(containers[SIM_SERVICE], port_of(listen, 19091)) + "/status"
        sim = Sim(status_url=status_url, **engine.process(containers[SIM_SERVICE], host))
        write_topology(self.request, self.site, nodes, sim, str(self.data_root))

    def _binaries(self, containers: Mapping[str, Mapping[str, Any]]) -> dict[str, str]:
        """Return the sha256 of the binaries that the containers run; {} if unknown.

        They are copied out of the containers, since images may have no tool to hash them.
        """
        hashes = {}
        for service, name in zip((next(iter(self.nodes)), SIM_SERVICE), PROGRAMS, strict=True):
            file, copy = str(containers[service].get("Path")), self.site.work_dir / f"{name}.copy"
            if Path(file).name != name:
                return {}
            try:
                source = f"{containers[service]['Id']}:{file}"
                self.docker.run(["cp", "--follow-link", source, str(copy)], timeout=UP_SECONDS)
                hashes[name] = sha256(copy)
            except InfraError:
                return {}
            finally:
                copy.unlink(missing_ok=True)
        return hashes


def data_name(service: str) -> str:
    """Return the name of a node's directory in the data root."""
    return service.removeprefix("wk-")


def remove(docker: Docker, project: str) -> bool:
    """Stop and remove a project of the harness, but keep its data; return whether it existed.

    Needs no checkout and no override file. Raises InfraError when containers of this project
    were not created by the harness.
    """
    containers = docker.inspect(project=project)
    if problem := engine.foreign(containers, project):
        raise problem
    if not containers:
        return False
    # Paused containers don't react to a stop signal.
    if paused := [str(c["Id"]) for c in containers if _is(c, "Paused")]:
        docker.run(["unpause", *paused])
    down = ["compose", "--project-name", project, "down", "--remove-orphans"]
    docker.run([*down, "--timeout", str(STOP_SECONDS)], timeout=UP_SECONDS)
    return True


def _is(container: Mapping[str, Any], state: str) -> bool:
    return bool((container.get("State") or {}).get(state))


def _url(container: Mapping[str, Any], port: int) -> str:
    if url := engine.url(container, port):
        return url
    raise UsageError(f"the compose file publishes no host port for container port {port}")


def _sim_config(text: str, connect_rate: int | None) -> str:
    """Set the connect rate (users/s) in dev-sim.yaml, as there is no variable for it."""
    if connect_rate is None:
        return text
    document = yaml.safe_load(text)
    if not isinstance(document, dict) or not isinstance(document.setdefault("online", {}), dict):
        raise UsageError("the checkout's docker/sim/dev-sim.yaml is not a mapping")
    document["online"]["connect_rate"] = f"{connect_rate}/s"
    return yaml.safe_dump(document, sort_keys=False)


def _bind(source: Path, target: str, *, read_only: bool = False) -> dict[str, Any]:
    return {
        "type": "bind",
        **_literal({"source": str(source)}),
        "target": target,
        "read_only": read_only,
        # Fail if the source is missing. By default, Docker would create it as root.
        "bind": {"create_host_path": False},
    }


def _literal(values: Mapping[str, str]) -> dict[str, str]:
    # Compose interpolates $NAME in values; $$ is a literal dollar.
    return {name: value.replace("$", "$$") for name, value in values.items()}
