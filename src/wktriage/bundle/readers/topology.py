"""topology.json as evidence: it may be old, damaged or hostile, so every field may be unknown.

:mod:`wktriage.core.topology` is the strict form for a running stack. Its commands and URLs are left
out here, so that nothing can run or call what a bundle says.
"""

from __future__ import annotations

from itertools import islice

import msgspec

from wktriage.bundle.files import EXCERPT_CAP, EvidenceFiles
from wktriage.core.declarations import salvage

NAME_CAP = 253
"""Longest node name, in characters: the limit for host names."""

NODES_CAP = 5_000
"""Most nodes that are read of a cluster."""


class RecordedHandle(msgspec.Struct, frozen=True):
    """Whether a node was a container or a process, and the container's name."""

    kind: str | None = None
    name: str | None = None


class RecordedNode(msgspec.Struct, frozen=True):
    """A node, or the simulator."""

    name: str = ""
    id: int | None = None
    host: str | None = None
    data_dir: str | None = None
    handle: RecordedHandle | None = None


class RecordedTopology(msgspec.Struct, frozen=True):
    """The cluster of a bundle.

    ``pasted``: it was generated for standalone files, and ``unread`` lists the skipped ones.
    ``capabilities`` names what was detected in the server's binary; see ``core/versions.py``.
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
    """Return what is valid in a bundle's topology; nodes without a valid name are left out."""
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
