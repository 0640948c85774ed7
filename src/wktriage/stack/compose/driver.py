"""The compose driver: runs the checkout's compose file under the harness's project name."""

from __future__ import annotations

from collections.abc import Mapping
from pathlib import Path
from typing import Any

from msgspec.structs import replace

from wktriage.core.errors import InfraError, UsageError
from wktriage.request.code import Code
from wktriage.request.request import Asked, Request
from wktriage.stack import data_root, snapshots
from wktriage.stack.compose import engine
from wktriage.stack.compose.checkout import (
    COMPOSE_FILE,
    SIM_SERVICE,
    host_ports,
    image_of,
    numbers,
    read_services,
)
from wktriage.stack.compose.engine import DOCKER, Docker
from wktriage.stack.compose.stack import ComposeStack, data_name, remove
from wktriage.stack.driver import Driver, Findings, Site, held_ports

PROJECT = "wktriage"
NO_CHECKOUT = (
    "no WuKongIM checkout: add -e wukongim_checkout=/path/to/WuKongIM "
    "(or show a recorded incident with -i inventory/replay)"
)


class ComposeDriver(Driver):
    """Runs the stack in containers on the controller."""

    name = "compose"
    keeps_snapshots = True

    def __init__(self, docker: Docker = DOCKER) -> None:
        """Use this Docker engine."""
        self.docker = docker

    def check_request(self, asked: Asked) -> Request:
        """Return the checked request, which needs a checkout and a data root with our marker."""
        request = asked.live(driver=self.name, project=PROJECT, checkout=None)
        if not asked.needs_stack:
            return request
        data_root.check(request.data_root, wipe=request.mode == "clean")
        if "wukongim_checkout" not in asked.values:
            if asked.only_check:
                return request
            raise UsageError(NO_CHECKOUT)
        checkout = asked.path("wukongim_checkout", Path()).resolve()
        if not (checkout / COMPOSE_FILE).is_file():
            raise UsageError(f"wukongim_checkout {checkout} has no {COMPOSE_FILE}")
        read_services(checkout)
        return replace(request, checkout=str(checkout))

    def ports(self, request: Request) -> list[int]:
        """Return the host ports that the compose file publishes."""
        if request.checkout is None:
            return []
        return host_ports(read_services(Path(request.checkout)), request.port_offset)

    def preflight(
        self, request: Request, probes: Mapping[str, Mapping[str, Any]], findings: Findings
    ) -> None:
        """Check checkout, engine, image, stale stack and ports."""
        if request.checkout is None:
            findings.errors.append(UsageError(NO_CHECKOUT))
        try:
            self._check_engine()
        except InfraError as exc:
            findings.errors.append(exc)
            return
        if request.checkout is not None:
            self._check_image(request, findings)
        found = self.docker.inspect(project=request.project)
        if problem := engine.foreign(found, request.project):
            findings.errors.append(problem)
        elif found:
            findings.notes.append(
                f"a stack of an earlier run still exists ({request.project}): it will be replaced"
            )
        for probe in probes.values():
            self._check_ports(probe["taken"], request.project, findings)

    def identify(self, request: Request, site: Site) -> dict[str, Any]:
        """Build the image if needed, and return the facts of the stack."""
        return ComposeStack(request, site, self.docker).identify()

    def create(self, request: Request, site: Site) -> dict[str, Any]:
        """Create all containers, with clean or accumulated data."""
        return ComposeStack(request, site, self.docker).create()

    def start(self, request: Request, site: Site) -> bool:
        """Start all node containers at once."""
        stack = ComposeStack(request, site, self.docker)
        return stack.start(stack.nodes)

    def load(self, request: Request, site: Site) -> bool:
        """Start the simulator's container."""
        return ComposeStack(request, site, self.docker).start([SIM_SERVICE])

    def remove(self, project: str, runs_dir: Path) -> bool:
        """Take the project down; data is kept."""
        return remove(self.docker, project)

    def snapshot(self, request: Request, name: str) -> dict[str, Any]:
        """Take a snapshot of the data of all nodes, which must be stopped."""
        if self.docker.inspect(project=request.project, running_only=True):
            raise UsageError(
                f"the stack {request.project} is running and changes its data: take it down first "
                "(wktriage teardown)"
            )
        nodes = [data_name(node) for node in numbers(read_services(Path(str(request.checkout))))]
        return snapshots.take(Path(request.data_root), nodes, name)

    def unbuilt(self, code: Code) -> str | None:
        """Check that the image is there."""
        if self.docker.inspect_image(code.image) is not None:
            return None
        return f"image {code.image} ($WK_BUILD_IMAGE) does not exist"

    def _check_engine(self) -> None:
        """Raise InfraError unless the daemon answers and compose is installed."""
        try:
            self.docker.run(["version", "--format", "{{.Server.Version}}"], timeout=15)
        except InfraError as exc:
            if isinstance(exc.__cause__, FileNotFoundError):
                raise  # Docker isn't installed; the message has the remedy
            raise InfraError(
                f"Docker does not answer ({exc}): start Docker Desktop or the docker service, "
                "check DOCKER_HOST and your membership in group docker; or use -i inventory/replay"
            ) from exc
        try:
            self.docker.run(["compose", "version"], timeout=15)
        except InfraError as exc:
            raise InfraError(
                f"docker has no compose command ({exc}): install the compose v2 plugin"
            ) from exc

    def _check_image(self, request: Request, findings: Findings) -> None:
        services = read_services(Path(str(request.checkout)))
        # The image of a git ref is checked when it is built.
        if request.code or self.docker.inspect_image(name := image_of(services)) is not None:
            return
        missing = f"image {name} is not present"
        if request.stack_build == "never":
            remedy = f"docker compose build in {request.checkout}, or -e stack_build=auto"
            findings.errors.append(UsageError(f"{missing} and stack_build=never: {remedy}"))
        elif not services[next(iter(numbers(services)))].get("build"):
            findings.errors.append(UsageError(f"{missing} and the compose file can't build it"))
        else:
            findings.notes.append(f"{missing}: it will be built")

    def _check_ports(self, taken: Mapping[str, str], project: str, findings: Findings) -> None:
        """Add an error for each port that something other than our stack uses."""
        by_port = {
            binding.get("HostPort"): container
            for container in (self.docker.inspect(running_only=True) if taken else ())
            for bindings in engine.published(container).values()
            for binding in bindings
        }
        holders = {}
        for port, process in taken.items():
            container = by_port.get(port, {})
            owner = engine.label(container, engine.PROJECT_LABEL)
            if not container:
                remedy = "end it, or move the stack's ports with -e port_offset=1000"
                holders[port] = f"{process}: {remedy}"
            elif owner != project or not engine.label(container, engine.OWNER_LABEL):
                name = engine.name_of(container)
                stop = f"docker compose -p {owner} stop" if owner else f"docker stop {name}"
                holders[port] = f"container {name}: stop it with `{stop}`"
        findings.errors += [InfraError(line) for line in held_ports(holders)]


DRIVER = ComposeDriver()
