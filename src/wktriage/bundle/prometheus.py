"""Exports a past window from a Prometheus that scraped the cluster, as files of a bundle.

Each scrape is queried at its own time, so that it has exactly the values that the node returned.
"""

from __future__ import annotations

import gzip
import json
import re
from collections.abc import Iterable, Mapping
from pathlib import Path
from typing import Any
from urllib.parse import urlencode

from wkcollect import http
from wktriage.core import schemas
from wktriage.core.errors import InfraError, UsageError
from wktriage.core.times import iso
from wktriage.core.yaml_files import read_mapping

TIMEOUT, ANSWER_CAP = 60.0, 64 * 1024 * 1024
"""Limits for one response, in seconds and bytes. A node's scrape has about 1.5 MB."""

SCRAPES = 60
"""Most scrapes to fetch per node; in a longer window they are evenly spaced."""

LOOK_BACK, BEFORE = 3600, 120
"""Seconds before the window in which to look for nodes, and for each node's first scrape."""

NODES = "wukongim_gateway_connections_active"
DROPPED = "# Prometheus was configured to drop some series,\n# so missing ones are unknown\n"

Series = list[dict[str, Any]]


def fetch(url: str, folder: Path, start: float, end: float) -> dict[int, str]:
    """Write the data of a window to ``folder``; return the nodes' addresses by id.

    ``start`` and ``end`` are epoch seconds. Raises UsageError when Prometheus has no node in that
    time, InfraError when it does not answer.
    """
    found = _ask(url, f"{NODES}[{round(end - start) + LOOK_BACK}s]", end)
    nodes = {
        int(labels["node_id"]): labels
        for labels in (series["metric"] for series in found)
        if re.fullmatch("[0-9]{1,9}", labels.get("node_id", ""))
    }
    if not nodes:
        raise UsageError(
            f"Prometheus has no WuKongIM node between {iso(start)} and {iso(end)}: check the "
            f"times, and that it scrapes /metrics of the nodes ({NODES})"
        )
    probes = [row for n in sorted(nodes) for row in _node(url, folder, n, nodes[n], start, end)]
    _write_rows(folder / "health.jsonl", probes)
    for file, fields in read_mapping(Path(__file__).with_suffix(".yml")).items():
        _write_rows(folder / file, _rows(url, file, fields, start, end))
    return {number: labels.get("instance", "unknown") for number, labels in nodes.items()}


def _ask(url: str, expression: str, end: float, **span: float) -> Series:
    """Return the result of a query at the time ``end``, or of a range query with ``span``."""
    times = {**span, "end": end} if span else {"time": end}
    path = f"/api/v1/query{'_range' if span else ''}?"
    path += urlencode({"query": expression, **times})
    try:
        answer = http.get_object(url, path, TIMEOUT, ANSWER_CAP)
        return list(answer["data"]["result"])
    except (http.Unanswered, KeyError, TypeError) as exc:
        raise InfraError(f"Prometheus returned no usable response: {exc}") from exc


def _node(
    url: str, folder: Path, number: int, labels: Mapping[str, str], start: float, end: float
) -> Iterable[dict[str, Any]]:
    """Write a node's scrapes; yield a health row for each one in the window."""
    own = [f"{k}={json.dumps(labels.get(k, ''), ensure_ascii=False)}" for k in ("instance", "job")]
    target, span = f"{{{','.join(own)}}}", f"[{round(end - start) + BEFORE}s]"
    up = _ask(url, f"up{target}{span}", end)[0]
    took = _ask(url, f"scrape_duration_seconds{target}{span}", end)
    seconds = {time: float(value) for series in took for time, value in series["values"]}
    answered = {time: value == "1" for time, value in up["values"]}
    inside = [time for time in answered if time > start]
    good = [time for time in inside if answered[time]]
    first = [time for time in answered if time <= start and answered[time]][-1:] or good[:1]

    def write(name: str, time: float) -> None:
        file = folder / "metrics" / name
        file.parent.mkdir(parents=True, exist_ok=True)
        if not answered[time]:
            Path(f"{file}.err").write_text("Prometheus got no answer\n")
            return
        text = _text(_ask(url, target, time), up["metric"]).encode()
        file.write_bytes(gzip.compress(text) if file.suffix == ".gz" else text)

    for time in first:
        write(f"node{number}-before.prom", time)
    for time in inside[-1:]:
        write(f"node{number}.prom", time)
    step = -(-len(good) // SCRAPES) or 1
    for time in (time for time in inside if not answered[time] or time in good[::step]):
        write(f"series/node{number}/{round(time * 1000)}.prom.gz", time)
    for time in inside:
        ok = answered[time]
        # The duration of a scrape is not that of a health check.
        took_ms = None if ok else round(seconds.get(time, 0.0) * 1000, 1)
        yield {
            "sample_time": iso(time),
            "node": f"wk-node{number}",
            "probe": "healthz",
            "ok": ok,
            "http_status": None,
            "took_ms": took_ms,
            "body": None,
            "error": None if ok else "Prometheus got no answer",
        }


def _text(series: Series, target: Mapping[str, str]) -> str:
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
        shown = ",".join(f"{k}={json.dumps(v, ensure_ascii=False)}" for k, v in labels.items())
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
    url: str, file: str, fields: Mapping[str, str], start: float, end: float
) -> Iterable[dict[str, Any]]:
    """Return a row for each instance and time; ``fields`` maps each column to its query."""
    empty = dict.fromkeys(schemas.load(schemas.ROW_SCHEMAS[file])["required"])
    rows: dict[tuple[float, str], dict[str, Any]] = {}
    for field, expression in fields.items():
        for series in _ask(url, expression, end, start=start, step=max(5.0, (end - start) / 500)):
            host = series["metric"].get("instance", "unknown")
            for time, value in series["values"]:
                row = rows.setdefault((time, host), {**empty, "sample_time": iso(time)})
                row |= {"host": host, field: float(value)}
    return [rows[key] for key in sorted(rows)]


def _write_rows(file: Path, rows: Iterable[Mapping[str, Any]]) -> None:
    if text := "".join(json.dumps(row) + "\n" for row in rows):
        file.write_text(text, encoding="utf-8")
