"""Finds the Prometheus scrape targets of a WuKongIM cluster, including nodes that are down."""

from __future__ import annotations

import json
import re
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass
from itertools import combinations

from wktriage.core.errors import UsageError
from wktriage.core.times import iso
from wktriage.importers.prometheus_api import Prometheus

IDENTIFYING = ("wukongim_node_goroutines", "wukongim_gateway_connections_active")
"""Families with the label node_id. The second only exists once a client has connected."""

LOOK_BACK = 3600
"""A target that was scraped up to this many seconds before the window is expected in the window."""

RETENTION = "15d"
"""How far to look back for the id of a node that is down: Prometheus's default retention."""

CLUSTER_LABELS = ("job", "cluster", "namespace", "env", "environment")
"""Labels that by convention tell clusters apart."""


@dataclass(frozen=True)
class Target:
    """A scrape target of Prometheus.

    ``up`` maps each scrape time (epoch seconds) to whether the scrape succeeded. ``node_id`` is
    None if the target never reported a WuKongIM node id.
    """

    labels: Mapping[str, str]
    up: Mapping[float, bool]
    node_id: int | None

    @property
    def answers(self) -> list[float]:
        """The times of the successful scrapes."""
        return [time for time, up in self.up.items() if up]

    @property
    def address(self) -> str:
        """The target's ``instance`` label, which is normally "host:port"."""
        return self.labels.get("instance", "unknown")

    def matchers(self, names: Iterable[str]) -> str:
        """Format the selected labels of this target as PromQL matchers.

        For example, the names ``["job", "env"]`` could give ``job="wk",env="prod"``. Labels that
        the target does not have are skipped.
        """
        own = (name for name in names if name in self.labels)
        return ",".join(f"{n}={json.dumps(self.labels[n], ensure_ascii=False)}" for n in own)


def find(server: Prometheus, start: float, end: float) -> list[Target]:
    """Return the Prometheus scrape targets of the WuKongIM cluster in a time range.

    ``start`` and ``end`` are in epoch seconds. If a node's labels changed, the node appears as
    several targets. Raises UsageError unless exactly one cluster is found.
    """
    span = f"{round(end - start) + LOOK_BACK}s"
    # Recent ones first: an address may have belonged to another node before.
    nodes = [
        series["metric"]
        for back in (span, RETENTION)
        for family in IDENTIFYING
        for series in server.ask(f"max_over_time({family}{{{server.selector}}}[{back}])", end)
        if re.fullmatch("[0-9]{1,9}", series["metric"].get("node_id", ""))
    ]
    targets = []
    for job in sorted({node.get("job", "") for node in nodes}):
        for series in server.ask(f"up{{job={json.dumps(job)},{server.selector}}}[{span}]", end):
            labels = {key: value for key, value in series["metric"].items() if key != "__name__"}
            ids = (int(node["node_id"]) for node in nodes if labels.items() <= node.items())
            up = {time: value == "1" for time, value in series["values"]}
            targets.append(Target(labels, up, next(ids, None)))
    known = [target for target in targets if target.node_id is not None]
    if not known:
        raise UsageError(
            f"Prometheus has no WuKongIM node between {iso(start)} and {iso(end)}. Check the time "
            "range and --selector, and make sure that Prometheus scrapes /metrics on the nodes."
        )
    _require_one_cluster(known, selected=bool(server.selector))
    # A target that never answered is a node, unless its job also has other programs.
    groups = {target.matchers(CLUSTER_LABELS) for target in known}
    groups -= {t.matchers(CLUSTER_LABELS) for t in targets if t.node_id is None and t.answers}
    nameless = [t for t in targets if t.node_id is None and max(t.up) > start]
    return known + [target for target in nameless if target.matchers(CLUSTER_LABELS) in groups]


def _require_one_cluster(targets: Sequence[Target], *, selected: bool) -> None:
    """Raise UsageError with a selector for each cluster, if there is more than one."""
    same_id_pairs = [(a, b) for a, b in combinations(targets, 2) if a.node_id == b.node_id]
    groups = {target.matchers(CLUSTER_LABELS) for target in targets}
    spread = any(a.matchers(CLUSTER_LABELS) != b.matchers(CLUSTER_LABELS) for a, b in same_id_pairs)
    # Some installations have one job per node, which does not mean several clusters.
    grouped = spread or len(groups) not in (1, len({target.node_id for target in targets}))
    if not any(_simultaneous(a, b) for a, b in same_id_pairs) and (selected or not grouped):
        return
    names = sorted({name for target in targets for name in target.labels})
    shared = [n for n in names if 1 < len({t.labels.get(n) for t in targets}) < len(targets)]
    distinguishing = [
        n for n in shared if all(a.labels.get(n) != b.labels.get(n) for a, b in same_id_pairs)
    ]
    by = CLUSTER_LABELS if len(groups) > 1 else distinguishing[:1] or ["instance"]
    choices = sorted({f"--selector '{target.matchers(by)}'" for target in targets})
    raise UsageError(
        "Prometheus has more than one cluster. Select the nodes of one cluster (use =~ to match "
        f"several values): {' or '.join(choices[:20])}"
    )


def _simultaneous(one: Target, other: Target) -> bool:
    a, b = one.answers, other.answers
    return bool(a and b) and max(a[0], b[0]) < min(a[-1], b[-1])
