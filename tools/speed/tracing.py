"""Measures the overhead of execution tracing, the accuracy of its paths, and the analysis cost.

    wktriage triage --keep-stack true ...
    python -m tools.speed.tracing [RUN]

The cluster of RUN (default: the latest run) must be running and under load. Periods with and
without tracing alternate. The nodes are scraped before and after each period, so that their metrics
cover the same time as the trace.
"""

from __future__ import annotations

import re
import resource
import tempfile
import time
from collections.abc import Sequence
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from statistics import median
from typing import NamedTuple

import click

from wkcollect import limits
from wkcollect.http import get_body
from wkcollect.profiles import TRACE_ENOUGH_BYTES, TRACE_SECONDS
from wktriage.bundle.bundle import Bundle
from wktriage.bundle.message_paths import traced
from wktriage.core import topology
from wktriage.core.tables import aligned
from wktriage.diagnosis.signals.metrics import DISPATCH_WAIT, SEND
from wktriage.diagnosis.text import show
from wktriage.importers.archive import open_input
from wktriage.incidents.run_names import LATEST, run_path


class Spell(NamedTuple):
    """The seconds of a send and of CPU time per message in a spell, and its traces, if any."""

    send: float
    cpu: float
    traces: list[bytes]


def fetch(urls: Sequence[str], page: str, enough: int = 0) -> list[bytes]:
    """Return a page of all nodes, asked at once."""
    with ThreadPoolExecutor(len(urls)) as pool:
        return list(pool.map(lambda url: get_body(url, page, 30, limits.FILE_BYTES, enough), urls))


def spell(urls: Sequence[str], *, tracing: bool) -> Spell:
    """Watch the nodes for the time of one trace."""
    scrapes, traces = [fetch(urls, "/metrics")], []
    if tracing:
        traces = fetch(urls, f"/debug/pprof/trace?seconds={TRACE_SECONDS}", TRACE_ENOUGH_BYTES)
    else:
        time.sleep(TRACE_SECONDS)
    scrapes.append(fetch(urls, "/metrics"))

    def increase(series: str) -> float:
        pattern = re.compile(rf"^{series}\S* (\S+)".encode(), re.M)
        before, after = (sum(map(float, pattern.findall(b"".join(each)))) for each in scrapes)
        return after - before

    seconds, sends = (increase(rf'{SEND}_{part}\S*"SEND"') for part in ("sum", "count"))
    # The servers measure the wait for a worker apart from its handling.
    seconds += increase(f"{DISPATCH_WAIT}_sum")
    return Spell(seconds / sends, increase("process_cpu_seconds_total") / sends, traces)


def row(measured: Spell) -> list[str]:
    """Follow the messages of a traced spell, and return its cells."""
    with tempfile.TemporaryDirectory() as folder:
        for number, trace in enumerate(measured.traces):
            Path(folder, f"{number}.trace").write_bytes(trace)
        began = time.process_time()
        with open_input([Path(folder)]) as root:
            sends = traced(Bundle.open(root)).costs["send"]
    return [
        str(sends.messages),
        show(measured.send, "s"),
        f"{sends.mean / measured.send - 1:+.1%}",
        f"{sends.unknown_share:.1%}",
        show(sum(map(len, measured.traces)), "bytes"),
        show(time.process_time() - began, "s"),
    ]


@click.command(help=__doc__)
@click.argument("run", type=run_path, default=LATEST)
@click.option("--rounds", type=click.IntRange(1, 100), default=5, show_default=True)
def main(run: Path, rounds: int) -> None:
    """Print a row for each trace, the median disturbance, and the peak of our memory."""
    urls = [node.api_url for node in topology.load(run / "topology.json").nodes]
    pairs = [(spell(urls, tracing=False), spell(urls, tracing=True)) for _ in range(rounds)]
    header = ["sends", "servers' time", "path", "unknown", "size", "CPU time to read"]
    print("\n".join(aligned([header, *(row(with_trace) for _, with_trace in pairs)])))
    send = median(with_trace.send / without.send - 1 for without, with_trace in pairs)
    cpu = median(with_trace.cpu / without.cpu - 1 for without, with_trace in pairs)
    print(f"while traced: time of a send {send:+.1%}, CPU time per message {cpu:+.1%}")
    peak = 1024 * resource.getrusage(resource.RUSAGE_SELF).ru_maxrss
    print(f"peak memory: {show(peak, 'bytes')}")


if __name__ == "__main__":
    main()
