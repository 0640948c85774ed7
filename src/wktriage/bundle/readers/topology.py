"""Reads the untrusted topology.json of a bundle.

The file could be outdated, damaged or malicious, so every field is optional. Commands and URLs are
never loaded, which prevents a bundle from making wktriage run a program or send a request. To read
the topology of a running cluster, use :mod:`wktriage.core.topology`.
"""

from __future__ import annotations

from itertools import islice

import msgspec

from wktriage.bundle.files import EXCERPT_CAP, EvidenceFiles
from wktriage.core.declarations import salvage

NAME_CAP = 253
"""Longest node name, in characters: the limit for host names."""

NODES_CAP = 5_000
"""The maximum number of nodes to read from a topology."""


class RecordedHandle(msgspec.Struct, frozen=True):
    """Records how a node was run, such as "container" or "process", and its container name."""

    kind: str | None = None
    name: str | None = None


class RecordedNode(msgspec.Struct, frozen=True):
    """A node or load generator, as described in a bundle's topology.json."""

    name: str = ""
    id: int | None = None
    host: str | None = None
    data_dir: str | None = None
    handle: RecordedHandle | None = None


class RecordedTopology(msgspec.Struct, frozen=True):
    """The description of the cluster in a bundle's topology.json.

    ``pasted`` is true if the bundle was created from standalone files instead of a run. In that
    case, ``unread`` has a message for each skipped file. ``capabilities`` lists the
    version-specific features of the server, which are defined in ``core/versions.py``.
    """

    driver: str = ""
    project: str = ""
    replay_of: str = ""
    pasted: bool = False
    unread: tuple[str, ...] = ()
    nodes: tuple[RecordedNode, ...] = ()
    sim: RecordedNode = RecordedNode()
    workers: tuple[RecordedNode, ...] = ()
    capabilities: tuple[str, ...] = ()


def read(files: EvidenceFiles) -> RecordedTopology:
    """Read a bundle's topology.json.

    Invalid fields get their default values. Nodes without a valid name are omitted.
    """
    document = files.read_json("topology.json") or {}
    entries, sim = document.pop("nodes", None), document.pop("sim", None)
    workers = document.pop("workers", None)
    workers = workers[:NODES_CAP] if isinstance(workers, list) else []
    entries = islice(entries, NODES_CAP) if isinstance(entries, list) else ()
    nodes = (salvage(entry, RecordedNode) for entry in entries)
    topology = salvage(document, RecordedTopology)
    return msgspec.structs.replace(
        topology,
        driver=topology.driver[:EXCERPT_CAP],
        replay_of=topology.replay_of[:EXCERPT_CAP],
        nodes=tuple(node for node in nodes if 0 < len(node.name) <= NAME_CAP),
        sim=salvage(sim, RecordedNode),
        workers=tuple(salvage(worker, RecordedNode) for worker in workers),
    )
