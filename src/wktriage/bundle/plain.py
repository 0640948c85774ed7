"""Infers the nodes, workload and measurement window of a bundle that does not record them.

WuKongIM's own collection script writes such bundles. They are called plain bundles.
"""

from __future__ import annotations

import re
from collections.abc import Mapping
from typing import Any

from wktriage.bundle.files import EXCERPT_CAP, EvidenceFiles
from wktriage.bundle.readers import status as status_reader
from wktriage.bundle.readers.topology import NODES_CAP
from wktriage.core.text import natural_order
from wktriage.request import workload as workloads

_NODE_FILE = re.compile(r"^metrics/node(\d+)(?:-before)?\.prom(?:\.err)?$")
_LOG_FILE = re.compile(r"^logs/[^/]+/([A-Za-z0-9][\w.-]*)\.log(?:\.err)?$")
_ENV_CAP = 64 * 1024


def nodes(evidence: EvidenceFiles) -> tuple[str, ...]:
    """Infer the node names from the names of the metrics files, log files and containers.

    The names are sorted numerically, so wk-node2 comes before wk-node10.
    """
    metrics = {f"wk-node{match[1]}" for f in evidence.files if (match := _NODE_FILE.match(f))}
    logs = {match[1] for f in evidence.files if (match := _LOG_FILE.match(f))} - {"wk-sim"}
    containers = re.findall(
        r"wk-node\d{1,3}\b", evidence.read_text("docker-stats.jsonl", _ENV_CAP) or ""
    )
    return tuple(sorted({*metrics, *logs, *containers}, key=natural_order)[:NODES_CAP])


def env(evidence: EvidenceFiles) -> dict[str, str]:
    """Return the KEY=value lines of env.txt."""
    variables: dict[str, str] = {}
    text = evidence.read_text("env.txt", _ENV_CAP) or ""
    # Ignore a last line without a newline, because it may hold a truncated value.
    for line in text[: text.rfind("\n") + 1].splitlines():
        key, separator, value = line.partition("=")
        if separator and key.replace("_", "").isalnum():
            variables[key.strip()] = value.strip()[:EXCERPT_CAP]
    return variables


def workload(evidence: EvidenceFiles, variables: Mapping[str, str]) -> dict[str, Any]:
    """Return the workload according to env.txt and the simulator's status."""
    values: dict[str, Any] = {}
    for variable, name in workloads.VARIABLES.items():
        if variable in variables:
            text = variables[variable]
            values[name] = int(text) if text.isascii() and text.isdigit() else text
    config = status_reader.effective_config(evidence)
    for theirs, name in workloads.STATUS_NAMES.items():
        if theirs in config and name not in values:
            values[name] = config[theirs]
    return values


def window(evidence: EvidenceFiles) -> tuple[tuple[float, float] | None, str]:
    """Infer the measurement window from the simulator's status samples.

    The window starts when the running simulator first reports a traffic counter above zero. If the
    counters stay at zero, the window starts at the first sample in the "running" state. The window
    ends at the last status request, even if that request failed, so that it covers a simulator
    outage.

    Returns:
        A pair ``(window, explanation)``. The window is ``(start, end)`` in epoch seconds, or None
            if there are too few samples.
    """
    seen = status_reader.samples(evidence)
    running = [s for s in seen if s.state == "running"]
    if not running:
        return None, "none: the simulator was never seen running"
    end = seen[-1].time
    moved = next((s for s in running if s.total > 0), None)
    if moved is not None and end > moved.time:
        return (moved.time, end), "from the first counters above 0 to the last status sample"
    if end > running[0].time:
        return (running[0].time, end), "from the first running sample: its counters stayed at 0"
    return None, "none: there is only one running sample"
