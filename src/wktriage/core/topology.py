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
    """How to reach a node's or simulator's process: a container, a process, or replay URLs.

    For kind ``api``, only the address of its API is known. ``ports`` are the ports of a process by
    their purpose; a container only has the published port of its gateway here.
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
    """One WuKongIM node: name, numeric id, inventory host, API address, handle, directories.

    ``counts_dir`` is where it writes Go's coverage counters, if those are collected.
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
    """The simulator: its status URL, handle and commands."""

    name: Name
    host: str
    status_url: Url
    handle: Handle
    log_dir: str | None = None
    verbs: Verbs = msgspec.field(default_factory=dict)


class Worker(Declared, frozen=True):
    """A worker of ``wkbench run``, with the URL of its control API. The first is the simulator.

    Its coordinator reaches that API at ``coordinator_url``.
    """

    name: Name
    host: str
    url: Url
    handle: Handle
    coordinator_url: Url | None = None


class Topology(Declared, frozen=True):
    """A stack as its driver exports it.

    ``replay_of`` is the replayed incident. ``sim`` is None when other clients make the load.
    ``version``, ``capabilities`` and the command of the ``load_generator`` were detected in the
    binaries; see ``core/versions.py``.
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
