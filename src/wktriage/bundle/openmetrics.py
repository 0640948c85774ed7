"""Exports a bundle's series as OpenMetrics with timestamps, for import with ``promtool``."""

from __future__ import annotations

import re
from collections.abc import Iterator
from typing import Any

from wktriage.bundle.bundle import Bundle
from wktriage.bundle.readers import prom
from wktriage.bundle.readers.jsonl import number, rows
from wktriage.bundle.readers.usage import SIM

JOB = "wukongim"
"""The label ``job`` of all series; ``instance`` is the node, the simulator or the host."""
OWN = ("instance", "job")

_ROWS = ("status.jsonl", "resources.jsonl", "host.jsonl", "health.jsonl")
_INSTANCE_KEYS = ("node", "name", "host")
_TIME = re.compile(r"/(\d{10,16})\.prom(?:\.gz)?(\.err)?$")


def texts(bundle: Bundle) -> Iterator[str]:
    """Export a bundle's metrics in the OpenMetrics format, and yield the text in chunks.

    The samples of each series are in chronological order. Numeric fields of the JSON-lines files
    are also exported, unless they are inside a list. For example, the ``load1`` field of host.jsonl
    becomes the metric ``wktriage_host_load1``.
    """
    for node in bundle.nodes:
        for time, file, failed in _scrapes(bundle, node):
            yield _line("up", {}, node, 0 if failed else 1, time)
            # A bundle without a manifest may not be redacted.
            text = "" if failed else bundle.read_text(file, prom.SCRAPE_CAP) or ""
            yield "".join(
                _timestamped_lines(text if bundle.manifest else bundle.redact(text), node, time)
            )
    for file in _ROWS:
        kind = file.removesuffix(".jsonl")
        last: dict[tuple[str, str], float] = {}
        for row in rows(bundle, file, whole=False):
            instance = next(
                (str(row.data[key]) for key in _INSTANCE_KEYS if row.data.get(key)), SIM
            )
            probe = str(row.data.get("probe", ""))
            if row.time is not None and last.get((instance, probe), 0.0) < row.time:
                last[instance, probe] = row.time
                labels = {"probe": probe} if probe else {}
                figures = {**row.data, **(row.data.pop("status", None) or {})}
                yield "".join(
                    _line(f"wktriage_{name}", labels, instance, value, row.time)
                    for name, value in _numbers(kind, figures)
                )
    yield "# EOF\n"


def _scrapes(bundle: Bundle, node: str) -> list[tuple[float, str, bool]]:
    """Return (time, file, whether it failed) of a node's scrapes, ordered by time."""
    key = bundle.metrics_key(node)
    start, end = bundle.window or (0.0, 0.0)
    found: dict[float, tuple[str, bool]] = {}
    for file in bundle.files:
        if file.startswith(f"metrics/series/{key}/") and (name := _TIME.search(file)):
            found[int(name[1]) / 1000] = file, bool(name[2])
    for time, file in ((start, f"metrics/{key}-before.prom"), (end, f"metrics/{key}.prom")):
        if bundle.window and (bundle.exists(file) or bundle.exists(f"{file}.err")):
            found[time] = file, not bundle.exists(file)
    return [(time, *found[time]) for time in sorted(found)]


def _timestamped_lines(text: str, node: str, time: float) -> Iterator[str]:
    # Skip duplicate lines.
    for line in dict.fromkeys(text.split("\n")):
        if line[:1] != "#" and (sample := prom.SAMPLE.fullmatch(line)):
            pairs = prom.LABEL.findall(sample["labels"] or "")
            labels = {f"exported_{key}" if key in OWN else key: text for key, text in pairs}
            yield _line(sample["name"], labels, node, sample["value"], time)


def _numbers(name: str, value: Any) -> Iterator[tuple[str, float]]:
    if isinstance(value, dict):
        for key, inner in value.items():
            yield from _numbers(f"{name}_{re.sub(r'[^a-zA-Z0-9_]', '_', str(key))}", inner)
    elif (figure := number(int(value) if isinstance(value, bool) else value)) is not None:
        yield name, figure


def _line(name: str, labels: dict[str, str], instance: str, value: object, time: float) -> str:
    """Return a line with one sample. The values of ``labels`` are escaped already."""
    shown = instance.replace("\\", r"\\").replace('"', r"\"").replace("\n", r"\n")
    given = "".join(f'{key}="{text}",' for key, text in labels.items())
    return f'{name}{{{given}instance="{shown}",job="{JOB}"}} {value} {time:.3f}\n'
