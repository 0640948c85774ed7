"""Measures what sampling costs the nodes of a cluster that runs under a steady load.

    python -m tools.sampling http://127.0.0.1:15001 http://127.0.0.1:15002 http://127.0.0.1:15003

Periods without requests, with samples of goroutines and with heap profiles take turns. Requests
are far more frequent than in a run, since their cost would vanish in the noise otherwise.
"""

from __future__ import annotations

import re
import time
from statistics import mean, stdev

import click

from wkcollect import limits, profiles
from wkcollect.http import get_body

PERIOD = 3.0
WINDOW = 60.0
"""Seconds of a period, and of the window for which the cost is stated."""

_CPU = re.compile(rb"^process_cpu_seconds_total (\S+)", re.MULTILINE)


def cores(urls: tuple[str, ...], page: str, requests: int) -> float:
    """Return the cores that all nodes use in a period in which each gets so many requests."""

    def ask(path: str) -> list[bytes]:
        return [get_body(url, path, limits.PPROF_TIMEOUT, limits.FILE_BYTES) for url in urls]

    def cpu_seconds() -> float:
        return sum(float(_CPU.findall(scrape)[0]) for scrape in ask("/metrics"))

    before, began = cpu_seconds(), time.monotonic()
    for _ in range(requests):
        ask(page)
        time.sleep(PERIOD / requests / 2)
    time.sleep(max(0.0, began + PERIOD - time.monotonic()))
    return (cpu_seconds() - before) / (time.monotonic() - began)


@click.command(help=__doc__)
@click.argument("urls", nargs=-1, required=True)
@click.option("--rounds", type=click.IntRange(2, 100), default=8, show_default=True)
def main(urls: tuple[str, ...], rounds: int) -> None:
    """Print the cost of each kind of request as a share of the nodes' CPU time."""
    kinds = {
        "goroutines": (profiles.STACKS, 20, WINDOW / profiles.STACKS_EVERY),
        "heap at the start": (profiles.HEAP, 2, 1.0),
    }
    shares: dict[str, list[float]] = {name: [] for name in kinds}
    for _ in range(rounds):
        without = cores(urls, "", 0)
        for name, (page, requests, in_window) in kinds.items():
            added = cores(urls, page, requests) / without - 1
            shares[name].append(added * (in_window / WINDOW) / (requests / PERIOD))
    for name, values in shares.items():
        print(f"{name}: {mean(values):.2%} (standard error {stdev(values) / rounds**0.5:.2%})")


if __name__ == "__main__":
    main()
