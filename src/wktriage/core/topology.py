"""Defines topology.json, which lists a cluster's nodes, addresses and control commands.

The driver that provides the cluster writes this file. All later steps of a run read the file to
find the nodes.
"""

from __future__ import annotations

import re
from pathlib import Path
from typing import Annotated, Literal, get_args

import msgspec
from msgspec import Meta

from wktriage.core import json_files
from wktriage.core.declarations import Declared, convert, shown
from wktriage.core.errors import InfraError

Verb = Literal["pause", "unpause", "kill", "stop", "start", "restart"]
Verbs = dict[str, list[str]]
Name = Annotated[str, Meta(pattern=r"^[A-Za-z0-9][A-Za-z0-9._-]*$")]
Url = Annotated[str, Meta(pattern="^http://")]


class Handle(Declared, frozen=True, omit_defaults=True):
    """Identifies the container or process that runs a node or a load generator.

    Attributes:
        kind: "container" or "process" for a program on a known host, and "http" for a replayed
            recording. The kind is "api" if only the API address is known.
        ports: A mapping from the purpose of each port to its number. For a container, only the
            published gateway port is listed.
    """

    kind: Literal["container", "process", "http", "api"]
    id: str | None = None
    name: str | None = None
    pid: int | None = None
    pid_file: str | None = None
    log_file: str | None = None
    restarts_file: str | None = None
    resource_url: str | None = None
    logs_url: str | None = None
    host_url: str | None = None
    events_url: str | None = None
    bundle_url: str | None = None
    ports: dict[str, int] | None = None


class Node(Declared, frozen=True):
    """The identity and location of one WuKongIM node.

    Attributes:
        host: The name of the node's host in the Ansible inventory.
        handle: The container or process that runs the node.
        verbs: The command line for each action on the node, such as "stop" or "restart".
        counts_dir: The directory for Go's coverage counters, if the run collects them.
    """

    name: Name
    id: Annotated[int, Meta(ge=0)]
    host: str
    api_url: Url
    handle: Handle
    data_dir: str | None
    log_dir: str | None
    verbs: Verbs = msgspec.field(default_factory=dict)
    counts_dir: str | None = None


def api_node(number: int, host: str, address: str, *, identified: bool = True) -> Node:
    """Create a Node for a server that is known only by its API address.

    Args:
        number: The WuKongIM node id.
        host: The name of the node's host.
        address: The API address, as a URL or as "host:port".
        identified: Pass False if the real node id is unknown and ``number`` is a placeholder. The
            node is then named after its address.
    """
    name = f"wk-node{number}" if identified else "node-at-" + re.sub("[^A-Za-z0-9._]", "-", address)
    url = address if "://" in address else f"http://{address}"
    return Node(name, number, host, url, Handle("api"), None, None)


class Sim(Declared, frozen=True):
    """The location of the simulator, which is the program that generates the load.

    The ``verbs`` field maps actions, such as "stop", to the commands that perform them.
    """

    name: Name
    host: str
    status_url: Url
    handle: Handle
    log_dir: str | None = None
    verbs: Verbs = msgspec.field(default_factory=dict)


class Worker(Declared, frozen=True):
    """A worker process of the ``wkbench run`` load generator.

    The first worker is also listed as the simulator in the topology.

    Attributes:
        url: The URL of the worker's control API.
        coordinator_url: The URL that the wkbench coordinator uses to reach the same API.
    """

    name: Name
    host: str
    url: Url
    handle: Handle
    coordinator_url: Url | None = None


class Topology(Declared, frozen=True):
    """The nodes and load generators that take part in a run, as stored in topology.json.

    Attributes:
        driver: The name of the driver that provides the cluster.
        sim: The load simulator, or None if the load comes from other clients.
        replay_of: The name of the recorded incident, if the run is a replay.
        version: The WuKongIM version that was detected in the binaries.
        capabilities: The features that were detected in the binaries (see ``core/versions.py``).
        load_generator: The command that runs the load generator of this version.
    """

    driver: Name
    project: str
    data_root: str | None
    nodes: tuple[Node, ...]
    sim: Sim | None
    replay_of: str | None = None
    workers: tuple[Worker, ...] = ()
    version: str | None = None
    capabilities: tuple[str, ...] = ()
    load_generator: tuple[str, ...] = ()
    schema_version: Literal[1] = 1

    @property
    def lead(self) -> str:
        """The name of the host that decides when the measurement starts.

        This is the simulator's host. If there is no simulator, the first node's host is used.
        """
        return (self.sim or self.nodes[0]).host

    @property
    def hosts(self) -> set[str]:
        """The names of all hosts that run a node or a load generator."""
        return {self.lead, *(n.host for n in self.nodes), *(w.host for w in self.workers)}

    def write(self, path: Path) -> None:
        """Write topology.json."""
        json_files.write_object(path, self.as_dict())


def load(path: Path) -> Topology:
    """Read and validate a topology.json file. Raises InfraError if it is missing or invalid."""
    return convert(json_files.read_object(path), Topology, shown(path), InfraError)


def container_verbs(container_id: str) -> Verbs:
    """Return the Docker command for each action that can be applied to a container.

    For example, the key "stop" maps to ``["docker", "stop", container_id]``.
    """
    return {verb: ["docker", verb, container_id] for verb in get_args(Verb)}
