"""Data types for the results that wktriage's Ansible modules return from each host."""

from __future__ import annotations

import msgspec

from wktriage.core.declarations import Declared
from wktriage.core.topology import Handle, Node, Sim, container_verbs
from wktriage.core.versions import Binary

GATEWAY_PORT = 5100
"""The port of WKProto over TCP in WuKongIM's containers."""


class PublishedPort(Declared, frozen=True):
    """A container port that Docker publishes on the host.

    ``target`` is the container port, such as "5001/tcp". ``address`` and ``port`` are the host side
    of the mapping.
    """

    target: str
    address: str
    port: str


class Container(Declared, frozen=True):
    """The identity and published ports of a Docker container.

    ``ours`` is true if wktriage created the container.
    """

    id: str
    name: str
    project: str
    service: str
    ours: bool
    ports: tuple[PublishedPort, ...]

    def url(self, port: int) -> str | None:
        """Return the host's URL for a container port, or None if the port is not published."""
        for published in self.ports:
            if published.target == f"{port}/tcp":
                everywhere = published.address in {"", "0.0.0.0", "::"}  # noqa: S104 (never bound)
                return f"http://{'127.0.0.1' if everywhere else published.address}:{published.port}"
        return None

    def as_node(self, number: int, host: str, url: str, data: str | None, logs: str | None) -> Node:
        """Return the topology.json entry for the WuKongIM node that runs in this container.

        ``number`` is the node ID, and ``url`` is the address of the node's API. ``data`` and
        ``logs`` are the node's data and log directories on the host.
        """
        verbs = container_verbs(self.id)
        return Node(self.service, number, host, url, self._handle(), data, logs, verbs)

    def as_sim(self, host: str, url: str) -> Sim:
        """Return the topology.json entry for the load simulator that runs in this container.

        ``url`` is the base URL of the simulator's API.
        """
        verbs = container_verbs(self.id)
        return Sim(self.service, host, f"{url}/status", self._handle(), verbs=verbs)

    def _handle(self) -> Handle:
        gateway = self.url(GATEWAY_PORT)
        ports = {"gateway": int(gateway.rpartition(":")[2])} if gateway else None
        return Handle(kind="container", id=self.id, name=self.name, ports=ports)


class DockerProbe(Declared, frozen=True):
    """The state of Docker on a host, as reported by the ``wk_host_probe`` Ansible module."""

    problem: str | None = None
    image_missing: bool = False
    running: tuple[Container, ...] = ()


class HostReport(Declared, frozen=True):
    """The combined results of the Ansible modules that inspect and set up one host.

    Attributes:
        data_formats: The format version of each data directory, or None if it is unknown.
        platform: The operating system and CPU architecture, such as ``("Linux", "x86_64")``.
        programs: The inspected binaries, keyed by path. A missing file has the value None.
        entrypoints: The binaries that the containers actually run, keyed by path.
        known_programs: A cache of inspected binaries, keyed by image ID and path.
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
