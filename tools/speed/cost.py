"""Measures how CPU time and memory of a diagnosis grow with nodes, rows, series, files and logs.

    python -m tools.speed.cost [--only nodes]

The size is doubled for each row, which runs `wktriage classify --json --out DIR` in a new process.
It shows CPU seconds, peak memory, a bar of the seconds, and the ratio to the row before. The ratio
approaches 2.0 for linear growth and 4.0 for quadratic growth; fixed costs make it smaller.
"""

from __future__ import annotations

import argparse
import json
import os
import resource
import shutil
import subprocess
import sys
import tempfile
from collections.abc import Callable
from pathlib import Path

from tests.support import hostileplants

PEAK_UNIT = 1 if sys.platform == "darwin" else 1024
BAR = 30
LOG = "logs/compose/wk-node1.log"
NODE_METRICS = "# TYPE go_goroutines gauge\ngo_goroutines 5\n"


def nodes(root: Path, size: int) -> None:
    """Add this many nodes, each with metrics, logs and health checks."""
    named = [{"name": f"wk-node{n}", "id": n} for n in range(1, size + 1)]
    (root / "topology.json").write_text(json.dumps({"nodes": named}))
    with (root / "health.jsonl").open("w") as health:
        for n in range(1, size + 1):
            (root / f"metrics/node{n}.prom").write_text(NODE_METRICS)
            (root / f"logs/app/wk-node{n}.log").write_text("2026-01-01T00:00:00Z\tINFO\tx\n" * 20)
            for second in range(0, 60, 10):
                health.write(
                    json.dumps(
                        {
                            "sample_time": json.loads(hostileplants.row(second))["sample_time"],
                            "node": f"wk-node{n}",
                            "probe": "healthz",
                            "ok": True,
                            "http_status": 200,
                        }
                    )
                    + "\n"
                )


def rows(root: Path, size: int) -> None:
    """Add this many status rows."""
    with (root / "status.jsonl").open("w") as file:
        file.writelines(map(hostileplants.row, range(size)))


def series(root: Path, size: int) -> None:
    """Add this many series to a node's metrics before and after the window."""
    text = "# TYPE wukongim_gateway_connections_active gauge\n" + "".join(
        f'wukongim_gateway_connections_active{{protocol="p{n}"}} {n}\n' for n in range(size)
    )
    for name in ("node1-before.prom", "node1.prom"):
        (root / "metrics" / name).write_text(text)


def files(root: Path, size: int) -> None:
    """Add this many files that are never read."""
    for n in range(size):
        directory = root / "logs" / f"d{n // 1000}"
        directory.mkdir(exist_ok=True)
        (directory / f"{n}.log").write_bytes(b"")


def log(root: Path, size: int) -> None:
    """Give a node a log of this many megabytes, with a warning in every 50 lines."""
    entry = (
        "2026-01-01 00:00:{second:02}.{n:03}\t{level}\t[delivery]\tapp/online.go:59\tpush ended\t"
        '{{"event": "internal.app.delivery.push", "channelID": "g{n}", "ownerNodeID": 2{more}}}\n'
    )
    failed = {"level": "WARN", "more": ', "error": "push: context deadline exceeded"'}
    lines = (
        entry.format(
            second=n % 60, n=n % 1000, **{"level": "INFO", "more": ""} if n % 50 else failed
        )
        for n in range(10_000)
    )
    block = "".join(lines).encode()
    (root / LOG).parent.mkdir(exist_ok=True)
    with (root / LOG).open("wb") as file:
        file.writelines([block] * round(size * 1e6 / len(block)))


def write_standalone(root: Path, size: int) -> None:
    """Replace the bundle by such a log alone."""
    log(root, size)
    alone = (root / LOG).rename(root.with_name("alone"))
    shutil.rmtree(root)
    alone.rename(root)


KINDS: dict[str, tuple[Callable[[Path, int], None], int]] = {
    "nodes": (nodes, 50),
    "rows": (rows, 12_500),
    "series": (series, 6_250),
    "files": (files, 6_250),
    "log": (log, 125),
    "standalone": (write_standalone, 125),
}
DOUBLINGS = 4


def measured(plant: Callable[[Path, int], None], size: int) -> tuple[float, float]:
    """Return the CPU seconds and megabytes to judge a bundle of this size."""
    with tempfile.TemporaryDirectory(prefix="wktriage-cost-") as temporary:
        root = hostileplants.make(Path(temporary) / "bundle")
        plant(root, size)
        # Started from another process, since the peak memory of this one would be counted, too.
        done = subprocess.run(
            [sys.executable, "-m", "tools.speed.cost", "--analyze", str(root)],
            check=True,
            capture_output=True,
            text=True,
        )
    seconds, megabytes = map(float, done.stdout.split())
    return seconds, megabytes


def analyze(root: Path) -> None:
    """Judge a bundle in a new process, and print CPU seconds and memory."""
    words = ["classify", str(root), "--json", "--out", str(root.with_name("out"))]
    subprocess.run(
        [str(Path(sys.executable).with_name("wktriage")), *words],
        stdout=subprocess.DEVNULL,
        check=False,
        env=dict(os.environ),
    )
    used = resource.getrusage(resource.RUSAGE_CHILDREN)
    print(used.ru_utime + used.ru_stime, used.ru_maxrss * PEAK_UNIT / 1e6)


def main() -> int:
    """Print the table for the chosen kinds."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--only", choices=KINDS)
    parser.add_argument("--analyze", type=Path, help=argparse.SUPPRESS)
    asked = parser.parse_args()
    if asked.analyze:
        analyze(asked.analyze)
        return 0
    print("| what | how many | CPU s | MB | | ratio |\n| --- | --- | --- | --- | --- | --- |")
    for kind, (plant, smallest) in KINDS.items():
        if asked.only in (kind, None):
            sizes = [smallest << n for n in range(DOUBLINGS)]
            taken = [measured(plant, size) for size in sizes]
            longest = max(seconds for seconds, _ in taken)
            before = None
            for size, (seconds, megabytes) in zip(sizes, taken, strict=True):
                bar = "█" * max(1, round(BAR * seconds / longest))
                growth = "" if before is None else f"{seconds / before:.1f}"
                many = f"{size:,}".replace(",", " ")
                cells = (kind, many, f"{seconds:.2f}", f"{megabytes:.0f}", bar, growth)
                print(f"| {' | '.join(cells)} |", flush=True)
                before = seconds
    return 0


if __name__ == "__main__":
    sys.exit(main())
