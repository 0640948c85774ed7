"""Measures what our own requests cost the nodes, and their share of a run's costs per message.

    wktriage triage --keep-stack true ...
    python -m tools.sampling [RUN ...]

The cluster of the first RUN (default: the latest) must be up. Series of requests of one kind take
turns with pauses; the difference of the nodes' own counters is their cost. On a busy host, pause
the simulator first: the less else the nodes do, the more exact it is. The CPU profiler is not
counted.
"""

from __future__ import annotations

import re
import time
from collections import Counter
from collections.abc import Sequence
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from pathlib import Path
from statistics import median

import click

from wkcollect import limits, profiles
from wkcollect.http import get_body
from wktriage.bundle import profiles as profile_files
from wktriage.bundle.bundle import Bundle
from wktriage.bundle.readers.jsonl import rows
from wktriage.core import topology
from wktriage.core.times import parse_time
from wktriage.diagnosis.text import show
from wktriage.incidents.run_names import LATEST, run_path

COUNTERS = {
    "go_memstats_mallocs_total": ("allocations", "count"),
    "go_memstats_alloc_bytes_total": ("bytes allocated", "bytes"),
    "process_cpu_seconds_total": ("CPU time", "s"),
}
KINDS = {
    "metrics": ("/metrics", 10),
    "goroutine sample": (profiles.STACKS, 10),
    "heap profile": (profiles.HEAP, 4),
    "healthz": ("/healthz", 400),
    "readyz": ("/readyz", 20),
    "goroutines": ("/debug/goroutines/summary", 100),
    "cluster": ("/debug/cluster", 50),
}
"""For each kind of request: its page, and how many make a series of about a second."""

Cost = list[float]
"""A value for each of COUNTERS."""


def counted(scrape: bytes) -> Cost:
    """Return the counters in a scrape."""
    return [float(re.findall(rf"^{name} (\S+)", scrape.decode(), re.M)[0]) for name in COUNTERS]


def request_cost(url: str, page: str, requests: int) -> Cost:
    """Return what one request costs a node."""

    def ask(path: str) -> bytes:
        return get_body(url, path, 60.0, limits.FILE_BYTES)

    def reading() -> tuple[float, Cost]:
        began = time.monotonic()
        values = counted(ask("/metrics"))
        return (began + time.monotonic()) / 2, values

    readings = [reading()]
    for _ in range(requests):
        ask(page)
    readings.append(reading())
    # As long as the series, so that the scrapes that read the counters cancel out.
    time.sleep(max(0.0, 2 * readings[1][0] - readings[0][0] - time.monotonic()))
    readings.append(reading())
    (start, first), (middle, second), (end, third) = readings
    scale = (middle - start) / (end - middle)
    return [
        (b - a - (c - b) * scale) / requests for a, b, c in zip(first, second, third, strict=True)
    ]


def requests_in_window(bundle: Bundle) -> Counter[str]:
    """Count the requests to all nodes between the scrapes from which a run's costs come."""
    start, end = bundle.window or (0.0, 0.0)
    # The counters are read in the middle of a scrape: together, those at both ends count as one.
    found = Counter({"metrics": len(bundle.nodes)})
    for file in bundle.files:
        sample = re.fullmatch(r"(metrics|pprof)/series/\w+/(\d+)\..*", file)
        if sample and start <= int(sample[2]) / 1000 <= end:
            found["metrics" if sample[1] == "metrics" else "goroutine sample"] += 1
    for file in ("health.jsonl", "cluster.jsonl"):
        for row in rows(bundle, file):
            if start <= (parse_time(row.data.get("sample_time")) or 0.0) <= end:
                found[row.data.get("probe", "cluster")] += 1
    for node in profile_files.read(bundle).values():
        found["heap profile"] += sum(start <= heap.profile.time < end for heap in node.heaps)
    return found


def window_cost(bundle: Bundle) -> Cost:
    """Return what all nodes used in a run's window."""
    ends = [
        [
            counted(bundle.read_bytes(f"metrics/{key}{end}.prom") or b"")
            for key in map(bundle.metrics_key, bundle.nodes)
        ]
        for end in ("-before", "")
    ]
    before, after = ([sum(values) for values in zip(*end, strict=True)] for end in ends)
    return [b - a for a, b in zip(before, after, strict=True)]


@click.command(help=__doc__)
@click.argument("runs", nargs=-1, type=run_path)
@click.option("--rounds", type=click.IntRange(1, 100), default=3, show_default=True)
def main(runs: Sequence[Path], rounds: int) -> None:
    """Print the cost of each kind of request, and its share in the window of each run."""
    runs = runs or [run_path(LATEST)]
    urls = [node.api_url for node in topology.load(runs[0] / "topology.json").nodes]
    costs: dict[str, Cost] = {}
    titles, units = zip(*COUNTERS.values(), strict=True)
    print(f"one request: {', '.join(titles)}")
    with ThreadPoolExecutor() as pool:
        for kind, (page, requests) in KINDS.items():
            cost_of = partial(request_cost, page=page, requests=requests)
            measured = [cost for _ in range(rounds) for cost in pool.map(cost_of, urls)]
            costs[kind] = [median(values) for values in zip(*measured, strict=True)]
            print(f"  {kind}: {', '.join(map(show, costs[kind], units))}", flush=True)
    for run in runs:
        bundle = Bundle.open(run)
        whole, requests_of = window_cost(bundle), requests_in_window(bundle)
        shares = {
            f"{requests_of[kind]} x {kind}": [
                requests_of[kind] * one / used for one, used in zip(cost, whole, strict=True)
            ]
            for kind, cost in costs.items()
        }
        shares["all"] = [sum(values) for values in zip(*shares.values(), strict=True)]
        print(f"share in the window of {run.name}:")
        for name, values in shares.items():
            print(f"  {name}: {', '.join(f'{value:.1%}' for value in values)}")


if __name__ == "__main__":
    main()
