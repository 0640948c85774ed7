"""Assigns a host and ports to each node and load generator of a cluster."""

from __future__ import annotations

import ipaddress
from collections.abc import Iterable, Sequence
from pathlib import Path

from msgspec.structs import replace

from wktriage.core.declarations import Declared
from wktriage.core.errors import UsageError
from wktriage.request.request import RequestBuilder, StackHost
from wktriage.stack.driver import shifted

NODE_GROUP, SIM_GROUP = "wk_nodes", "wk_sim"
LISTENERS = ("api", "gateway", "websocket", "cluster")
"""The listeners of a node; the simulator only has the API."""

FIRST_PORT = 21000
"""The simulator's port. Those of nodes follow in steps of ten, all below the ephemeral range."""

PORTS_A_NODE = 10
MAX_NODES_A_HOST = 100


class Place(Declared, frozen=True):
    """The host and ports that are assigned to one process.

    ``id`` is the WuKongIM node ID, or None if the process is a load generator.
    """

    name: str
    host: str
    address: str
    ports: dict[str, int]
    id: int | None = None

    def moved(self, offset: int) -> Place:
        """Return a copy with ``offset`` added to every port.

        Raises UsageError if a resulting port number is too high.
        """
        return replace(self, ports={name: shifted(p, offset) for name, p in self.ports.items()})

    def at(self, listener: str = "api") -> str:
        """Return the ``address:port`` that clients use for a listener, such as "gateway"."""
        return _endpoint(self.address, self.ports[listener])

    def bound(self, listener: str = "api") -> str:
        """Return the ``address:port`` that the process should listen on.

        If the inventory gives a hostname instead of an IP address, the process listens on 0.0.0.0.
        A machine can resolve its own hostname to 127.0.0.1, which other hosts could not reach.
        """
        try:
            ipaddress.ip_address(self.address)
        except ValueError:
            return _endpoint("0.0.0.0", self.ports[listener])  # noqa: S104 (hosts go by names)
        return self.at(listener)


def _endpoint(address: str, port: int) -> str:
    return f"[{address}]:{port}" if ":" in address else f"{address}:{port}"


def layout(hosts: Sequence[StackHost]) -> tuple[Place, ...]:
    """Return the host and ports of each node, followed by those of the simulator.

    Each host in the group wk_nodes runs ``wk_node_count`` nodes (default 1). Without that group,
    all hosts run nodes. The simulator runs on the first host in wk_sim, or else next to the first
    node. Raises UsageError if there are no hosts or a host variable is invalid.
    """
    node_hosts, sim_hosts = _groups(hosts)
    if not node_hosts:
        raise UsageError(
            "The inventory group wk_stack is empty. Add the hosts that should run the nodes."
        )
    nodes: list[Place] = []
    for host in node_hosts:
        for number in range(1, _number(host, "wk_node_count", 1, MAX_NODES_A_HOST) + 1):
            first = _first_port(host) + PORTS_A_NODE * number
            ports = {listener: first + i for i, listener in enumerate(LISTENERS)}
            name = f"wk-node{len(nodes) + 1}"
            nodes.append(Place(name, host.name, host.address, ports, len(nodes) + 1))
    sim = sim_hosts[0]
    return (*nodes, Place("wk-sim", sim.name, sim.address, {"api": _first_port(sim)}))


def workers(hosts: Sequence[StackHost]) -> tuple[Place, ...]:
    """Assign a host and a port to each wkbench load worker.

    Each host in the inventory group ``wk_sim`` runs ``wk_worker_count`` workers (default 1). The
    workers are named wk-sim, wk-sim2 and so on. Raises UsageError if a host variable is invalid.
    """
    places: list[Place] = []
    for host in _groups(hosts)[1]:
        for number in range(1, _number(host, "wk_worker_count", 1, PORTS_A_NODE - 1) + 1):
            name = f"wk-sim{len(places) + 1}" if places else "wk-sim"
            ports = {"control": _first_port(host) + number}
            places.append(Place(name, host.name, host.address, ports))
    return tuple(places)


def _groups(hosts: Sequence[StackHost]) -> tuple[Sequence[StackHost], Sequence[StackHost]]:
    nodes = [host for host in hosts if NODE_GROUP in host.groups] or hosts
    return nodes, [host for host in hosts if SIM_GROUP in host.groups] or nodes[:1]


def peers(places: Iterable[Place]) -> dict[str, Place]:
    """Choose one endpoint on each host for testing connectivity between the hosts.

    The result maps each ``address:port`` to the process that will listen there. It is empty if all
    processes run on the same host.
    """
    by_host = {place.host: place for place in places}
    if len(by_host) == 1:
        return {}
    return {place.at(list(place.ports)[-1]): place for place in by_host.values()}


def _first_port(host: StackHost) -> int:
    highest = 65535 - PORTS_A_NODE * (MAX_NODES_A_HOST + 1)
    return _number(host, "wk_first_port", FIRST_PORT, highest)


def _number(host: StackHost, name: str, default: int, highest: int) -> int:
    try:
        return RequestBuilder(host.settings, Path(), False).integer(name, default, 1, highest)
    except UsageError as exc:
        raise UsageError(f"host {host.name}: {exc}") from None
