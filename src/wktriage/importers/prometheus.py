"""Downloads a cluster's past metrics from Prometheus, and saves them as bundle files.

The queries use the exact timestamps of the original scrapes, so the files contain the same values
that the nodes reported.
"""

from __future__ import annotations

import gzip
import json
import re
from collections.abc import Collection, Iterable, Mapping, Sequence
from itertools import count, pairwise
from pathlib import Path
from statistics import median
from typing import Any

from wktriage.bundle import collected
from wktriage.bundle.layout import PROMETHEUS
from wktriage.core.errors import UsageError
from wktriage.core.times import iso
from wktriage.core.topology import Node, api_node
from wktriage.core.yaml_files import read_mapping
from wktriage.importers import prometheus_targets
from wktriage.importers.prometheus_api import Prometheus, Series
from wktriage.importers.prometheus_targets import Target

MAX_SCRAPES = 60
"""The maximum number of scrapes to fetch per node. Longer windows are sampled evenly."""

LOOKBACK_SECONDS = 120
"""Seconds before the window in which to look for each node's first scrape."""

MAX_MISSED_SCRAPES = 3
"""A target counts as gone after this many scrape intervals without a sample. A gap of one interval
is normal, and the newest sample may not be stored yet."""

DROPPED = "# Prometheus was configured to drop some series,\n# so missing ones are unknown\n"
NO_ANSWER = "Prometheus got no answer"

Scrapes = dict[float, Target | None]
"""Maps each scrape time to the target at which the node responded, or to None if it did not."""


def fetch(server: Prometheus, folder: Path, start: float, end: float) -> tuple[list[Node], str]:
    """Download a cluster's metrics for a time range from Prometheus into ``folder``.

    ``start`` and ``end`` are in epoch seconds.

    Returns:
        The nodes of the cluster, and the label selector that identifies the cluster.

    Raises:
        UsageError: No cluster or several clusters match, or the data ends too early.
        InfraError: Prometheus does not respond.
    """
    targets = prometheus_targets.find(server, start, end)
    ids = {target.node_id for target in targets}
    unused = (number for number in count(1) if number not in ids)
    by_id: dict[int, list[Target]] = {}
    for target in sorted(targets, key=lambda target: max(target.up)):
        number = next(unused) if target.node_id is None else target.node_id
        by_id.setdefault(number, []).append(target)
    nodes = [
        api_node(n, PROMETHEUS, by_id[n][-1].address, identified=n in ids) for n in sorted(by_id)
    ]
    newest = max(max(target.up) for target in targets)
    if newest <= start or end - newest > MAX_MISSED_SCRAPES * _interval(targets):
        raise UsageError(
            f"Prometheus has no data for {', '.join(node.name for node in nodes)} after "
            f"{iso(newest)}. Either all nodes were gone, or Prometheus stopped scraping. Choose a "
            "window that ends by that time."
        )
    probes: list[dict[str, Any]] = []
    for node in nodes:
        scrapes = _scrapes(by_id[node.id], newest)
        _write_scrapes(server, folder, node.id, scrapes, start)
        durations = _durations(server, by_id[node.id], start, end)
        probes += _probes(node.name, scrapes, durations)
    _write_rows(folder / "health.jsonl", probes)
    hosts = {_host(target.address) for target in targets}
    for file, fields in read_mapping(Path(__file__).with_suffix(".yml")).items():
        _write_rows(folder / file, _rows_of_hosts(_rows(server, file, fields, start, end), hosts))
    groups = sorted({target.matchers(prometheus_targets.CLUSTER_LABELS) for target in targets})
    return nodes, server.selector or " or ".join(groups)


def _interval(targets: Iterable[Target]) -> float:
    """Return the seconds between scrapes; Prometheus's default if there are too few."""
    return median([b - a for target in targets for a, b in pairwise(target.up)] or [60.0])


def _scrapes(targets: Sequence[Target], newest: float) -> Scrapes:
    """Merge the targets of a node; ``newest`` is the last scrape of any node."""
    interval = _interval(targets)
    lives = [(t, answers[0], answers[-1] + interval) for t in targets if (answers := t.answers)]
    scrapes: Scrapes = {
        time: target if up else None
        for target in targets
        for time, up in target.up.items()
        # An old address may still be scraped after the node has moved.
        if up or not any(other is not target and a <= time <= b for other, a, b in lives)
    }
    # Service discovery removes the target of a lost node, so Prometheus records no failed scrapes.
    # Add them here.
    last = max(scrapes)
    if (missed := int((newest - last) / interval)) >= MAX_MISSED_SCRAPES:
        scrapes |= dict.fromkeys(newest - n * interval for n in range(missed))
    return dict(sorted(scrapes.items()))


def _write_scrapes(
    server: Prometheus, folder: Path, number: int, scrapes: Scrapes, start: float
) -> None:
    def write(name: str, time: float) -> None:
        file, target = folder / "metrics" / name, scrapes[time]
        file.parent.mkdir(parents=True, exist_ok=True)
        if target is None:
            Path(f"{file}.err").write_text(f"{NO_ANSWER}\n")
            return
        series = server.ask(f"{{{target.matchers(target.labels)}}}", time)
        text = _text(series, {"__name__", *target.labels}).encode()
        file.write_bytes(gzip.compress(text) if file.suffix == ".gz" else text)

    inside = [time for time in scrapes if time > start]
    before = [time for time in scrapes if start - LOOKBACK_SECONDS < time <= start][-1:]
    for time in [time for time in (*before, *inside) if scrapes[time]][:1] or inside[:1]:
        write(f"node{number}-before.prom", time)
    for time in inside[-1:]:
        write(f"node{number}.prom", time)
    for time in inside[:: -(-len(inside) // MAX_SCRAPES) or 1]:
        write(f"series/node{number}/{round(time * 1000)}.prom.gz", time)


def _durations(
    server: Prometheus, targets: Iterable[Target], start: float, end: float
) -> dict[float, float]:
    """Map the time of each scrape to its duration in milliseconds."""
    span = f"[{round(end - start) + 1}s]"
    return {
        time: round(float(seconds) * 1000, 1)
        for t in targets
        for series in server.ask(f"scrape_duration_seconds{{{t.matchers(t.labels)}}}{span}", end)
        for time, seconds in series["values"]
    }


def _probes(node: str, scrapes: Scrapes, durations: Mapping[float, float]) -> list[dict[str, Any]]:
    """Return a row of health.jsonl for each scrape of a node: healthy if the scrape succeeded."""
    return [
        {
            "sample_time": iso(time),
            "node": node,
            "probe": "healthz",
            "ok": target is not None,
            "http_status": None,
            # The duration of a scrape is not that of a health check.
            "took_ms": None if target else durations.get(time),
            "body": None,
            "error": None if target else NO_ANSWER,
        }
        for time, target in scrapes.items()
    ]


def _host(address: str) -> str:
    return re.sub(r":\d+$", "", address)


def _rows_of_hosts(rows: list[dict[str, Any]], hosts: Collection[str]) -> list[dict[str, Any]]:
    """Return the rows that belong to ``hosts``.

    If all rows come from a single host, they are returned regardless of the host's name.
    """
    alone = len({row["host"] for row in rows}) == 1
    return [row for row in rows if alone or _host(row["host"]) in hosts]


_quoted = json.JSONEncoder(ensure_ascii=False).encode


def _text(series: Series, target: Collection[str]) -> str:
    """Return a scrape as the node returned it, without the labels that Prometheus added."""
    values = {each["metric"]["__name__"]: each["value"][1] for each in series}
    families: dict[str, list[str]] = {}
    for each in series:
        name = each["metric"]["__name__"]
        stem = re.sub("_(bucket|sum|count)$", "", name)
        labels = {
            plain if (plain := key.removeprefix("exported_")) in target else key: value
            for key, value in each["metric"].items()
            if key not in target
        }
        shown = ",".join(f"{k}={_quoted(v)}" for k, v in labels.items())
        whole = f"{stem}_sum" in values and f"{stem}_count" in values
        line = f"{name}{{{shown}}} {each['value'][1]}\n"
        families.setdefault(stem if whole else name, []).append(line)
    kept = [f"scrape_samples_{what}" for what in ("scraped", "post_metric_relabeling")]
    dropped = DROPPED if values.get(kept[0]) != values.get(kept[1]) else ""
    return "".join(
        f"# TYPE {family} untyped\n{dropped}{''.join(sorted(lines))}"
        for family, lines in sorted(families.items())
    )


def _rows(
    server: Prometheus, file: str, fields: Mapping[str, str], start: float, end: float
) -> list[dict[str, Any]]:
    """Return a row for each instance and time; ``fields`` maps each column to its query."""
    kind = collected.ROWS[file]
    empty = {name: None for name in kind.__annotations__ if name in kind.__required_keys__}
    rows: dict[tuple[float, str], dict[str, Any]] = {}
    for field, expression in fields.items():
        for series in server.ask(expression, end, start=start, step=max(5.0, (end - start) / 500)):
            host = series["metric"].get("instance", "unknown")
            for time, value in series["values"]:
                row = rows.setdefault((time, host), {**empty, "sample_time": iso(time)})
                row |= {"host": host, field: float(value)}
    return [rows[key] for key in sorted(rows)]


def _write_rows(file: Path, rows: Iterable[Mapping[str, Any]]) -> None:
    if text := "".join(json.dumps(row) + "\n" for row in rows):
        file.write_text(text, encoding="utf-8")
