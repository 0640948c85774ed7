"""Defines the file and directory names that are used in a bundle."""

from __future__ import annotations

import re

from wktriage.bundle import collected

MANIFEST = "manifest.json"
COMPOSE_CONFIG = "compose-config.yml"


ROWS = tuple(collected.ROWS)
"""The JSON-lines files, each ordered by time."""

STANDALONE = "logs/pasted"
"""The directory for text files in a bundle that was created from standalone files."""

TRACES = "traces"
"""The folder of Go's execution traces: ``NODE.trace`` for each node."""

SCRAPES = "scrapes"
"""The directory for scrapes of /metrics in a bundle that was created from standalone files."""

GATE = "gate"
"""The directory for the reports of WuKongIM's pull request gate."""

CONTROLLER = "controller"
"""The ``host`` of files that the controller adds to a bundle."""

PROMETHEUS = "prometheus"
"""The ``host`` of nodes imported from Prometheus. The label selector serves as the project name."""

LOAD_TOOL = "load-tool"
"""The only host of bundles that were made from the output of a WuKongIM load tool."""


_EVIDENCE = re.compile(
    r"(?:"
    + "|".join(re.escape(name) for name in ROWS)
    + r"|window\.json|load\.json|fingerprint\.json|env\.txt|git\.txt|compose-config\.yml"
    r"|config/(?:workload\.json|node\d+\.toml|dev-sim\.yaml)"
    r"|metrics/node\d+(?:-before)?\.prom"
    r"|metrics/(?:series|idle|steps)/node\d+/\d+\.prom(?:\.gz)?"
    r"|pprof/node\d+-(?:cpu\.pb\.gz|heap(?:-before|-after)?\.pb\.gz"
    r"|(?:onset-)?goroutine\.txt|goroutine-summary\.json)"
    r"|pprof/series/node\d+/(?:(?:before-|after-)?\d+|idle)\.pb\.gz"
    r"|traces/node\d+\.trace"
    r"|gate/(?:(?:report|logs|evidence|metrics)/)?[a-z][a-z0-9.-]*"
    r"|counts/node\d+\.jsonl"
    r"|client/(?:plan\.json|history\.jsonl|faults\.jsonl)"
    r"|logs/(?:compose|app|error|warn|debug)/[A-Za-z0-9][A-Za-z0-9._-]*\.log"
    r")(?:\.err)?"
)


def is_evidence(name: str) -> bool:
    """Return whether a relative path is an allowed name for an evidence file in a bundle."""
    return _EVIDENCE.fullmatch(name) is not None
