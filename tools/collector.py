"""Measures the overhead of the collector, and how regular its samples are.

    python -m tools.collector [--seconds 60] [--nodes 3] [--metrics-kb 650] [--hang]

Stand-ins answer like nodes under load (measured: /metrics has 640 to 660 KB per node), and the
collector runs as a detached process, as on hosts. Prints one JSON object: CPU in percent of one
core, jitter of the status samples, samples due and taken, bytes written.
"""

from __future__ import annotations

import argparse
import json
import tempfile
from contextlib import ExitStack
from pathlib import Path
from typing import Any

from tests.support.collectstack import Detached, Stack, until


def metrics(kilobytes: int) -> bytes:
    """Return a /metrics response of about this size, which compresses like a real one."""
    line = 'wukongim_channelv2_append_duration_seconds_bucket{node_id="1",mode="m%d",le="%g"} %d\n'
    text, number = "", 0
    while len(text) < kilobytes * 1024:
        text += line % (number % 40, 0.001 * 2 ** (number % 16), number * number % 99991)
        number += 1
    return text.encode()


def measure(seconds: float, nodes: int, kilobytes: int, *, hang: bool) -> dict[str, Any]:
    """Run the collector for a window of ``seconds``, and return the measurements."""
    with ExitStack() as exits:
        tmp = Path(exits.enter_context(tempfile.TemporaryDirectory()))
        stack = Stack(tmp, exits, nodes)
        stack.spec.update(window={"seconds": seconds}, interval=1.0, series_interval=10)
        body = metrics(kilobytes)
        for server in stack.nodes:
            server.answers["/metrics"] = body
        run = Detached(stack)
        run("start", str(run.spec))
        stack.sim.run()
        if hang:
            stack.nodes[0].hung.set()
        state = run.out / "state.json"
        until(lambda: json.loads(state.read_text())["done"], seconds + 120)
        window = json.loads((stack.evidence / "window.json").read_text())
        size = sum(p.stat().st_size for p in stack.evidence.rglob("*") if p.is_file())
        requests = sum(len(s.seen) for s in [*stack.nodes, stack.front])
    (cost,) = window["collector"]
    return {
        "window_s": seconds,
        "nodes": nodes,
        "metrics_kb": kilobytes,
        "one_node_hangs": hang,
        "cpu_percent_of_core": round(100 * cost["cpu_seconds"] / cost["wall_seconds"], 2),
        **cost,
        **{key: window["cadence"][key] for key in ("due", "taken", "jitter_ms")},
        "bytes_written": size,
        "requests": requests,
    }


def main() -> None:
    """Run from the command line."""
    parser = argparse.ArgumentParser(description=__doc__.split("\n", 1)[0] if __doc__ else "")
    parser.add_argument("--seconds", type=float, default=60)
    parser.add_argument("--nodes", type=int, default=3)
    parser.add_argument("--metrics-kb", type=int, default=650)
    parser.add_argument("--hang", action="store_true", help="one node accepts and never answers")
    args = parser.parse_args()
    found = measure(args.seconds, args.nodes, args.metrics_kb, hang=args.hang)
    print(json.dumps(found, indent=2))


if __name__ == "__main__":
    main()
