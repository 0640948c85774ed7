"""What modules report from the stack's hosts."""

from __future__ import annotations

import msgspec

from wktriage.core.declarations import Declared
from wktriage.core.topology import Handle, Node, Sim, container_verbs
from wktriage.core.versions import Binary

GATEWAY_PORT = 5100
"""The port of WKProto over TCP in WuKongIM's containers."""


class PublishedPort(Declared, frozen=True):
    """The ``address`` and ``port`` on the host for a container's ``target``, such as 5001/tcp."""

    target: str
    address: str
    port: str


class Container(Declared, frozen=True):
    """A container with its Compose project and service; ``ours`` if the harness created it."""

    id: str
    name: str
    project: str
    service: str
    ours: bool
    ports: tuple[PublishedPort, ...]

    def url(self, port: int) -> str | None:
        """Return the URL at which one of its ports is published on its host, or None."""
        for published in self.ports:
            if published.target == f"{port}/tcp":
                everywhere = published.address in {"", "0.0.0.0", "::"}  # noqa: S104 (never bound)
                return f"http://{'127.0.0.1' if everywhere else published.address}:{published.port}"
        return None

    def as_node(self, number: int, host: str, url: str, data: str | None, logs: str | None) -> Node:
        """Return this container as a topology node. ``data`` and ``logs`` are host paths."""
        verbs = container_verbs(self.id)
        return Node(self.service, number, host, url, self._handle(), data, logs, verbs)

    def as_sim(self, host: str, url: str) -> Sim:
        """Return this container as the topology's simulator. ``url`` is the address of its API."""
        verbs = container_verbs(self.id)
        return Sim(self.service, host, f"{url}/status", self._handle(), verbs=verbs)

    def _handle(self) -> Handle:
        gateway = self.url(GATEWAY_PORT)
        ports = {"gateway": int(gateway.rpartition(":")[2])} if gateway else None
        return Handle(kind="container", id=self.id, name=self.name, ports=ports)


class DockerProbe(Declared, frozen=True):
    """What wk_host_probe found out about Docker."""

    problem: str | None = None
    image_missing: bool = False
    running: tuple[Container, ...] = ()


class HostReport(Declared, frozen=True):
    """The combined reports of wk_inspect, and of wk_compose or wk_processes, on one host.

    ``programs`` describes binaries by path, ``known_programs`` by image id and path; None means
    that there is no such file. ``data_formats`` has the format of each data directory, if known.
    ``platform`` is the operating system and the processor, as ``uname`` names them.
    ``entrypoints`` describes the binaries that the created containers really run.
    """

    data_bytes_at_start: int | None = None
    data_formats: dict[str, int | None] = msgspec.field(default_factory=dict)
    platform: tuple[str, str] = ("", "")
    programs: dict[str, Binary | None] = msgspec.field(default_factory=dict)
    entrypoints: dict[str, Binary | None] = msgspec.field(default_factory=dict)
    python: str = ""
    image_id: str | None = None
    image_built: bool = False
    image_was_outdated: bool = False
    containers: tuple[Container, ...] = ()
    known_programs: dict[str, Binary | None] = msgspec.field(default_factory=dict)
    compose_config: str = ""
