"""Reads the results of the nodes' health checks from health.jsonl."""

from __future__ import annotations

from dataclasses import dataclass

from wktriage.bundle.files import EvidenceFiles
from wktriage.bundle.readers.jsonl import number, rows

#: HTTP status of a replay for what was not recorded; real nodes never return it.
NOT_RECORDED = 501


@dataclass(frozen=True)
class Probe:
    """The result of one health check of a node. ``took`` is the response time in seconds."""

    time: float
    line: int
    kind: str
    ok: bool
    took: float | None
    error: str | None


def read(bundle: EvidenceFiles) -> dict[str, list[Probe]]:
    """Return a mapping from each node name to its health check results, oldest first."""
    by_node: dict[str, list[Probe]] = {}
    for row in rows(bundle, "health.jsonl"):
        node, ok = row.data.get("node"), row.data.get("ok")
        if row.time is None or not isinstance(node, str) or not isinstance(ok, bool):
            continue
        if row.data.get("http_status") == NOT_RECORDED:
            continue
        took = number(row.data.get("took_ms"))
        error = row.data.get("error")
        by_node.setdefault(node, []).append(
            Probe(
                row.time,
                row.line,
                str(row.data.get("probe", "")),
                ok,
                None if took is None else took / 1000,
                error if isinstance(error, str) else None,
            )
        )
    return by_node
