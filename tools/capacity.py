"""Repeats ``wktriage capacity``, in turn with WuKongIM's own ``wkbench capacity send``.

python -m tools.capacity --wkbench FILE -- -i processes -e wukongim_binary=… -e wkbench_binary=…

Prints each bracket with its time and its bottleneck, and whether the brackets overlap. The options
after ``--`` describe the stack. For the comparison they also go to ``ansible-playbook``, so use
only ``-i`` and ``-e``, and the nodes must be processes on this machine.
Without ``--wkbench`` only our search runs: for a planted limit, once with ``--repeats 1``.
"""

from __future__ import annotations

import argparse
import json
import re
import shlex
import subprocess
import sys
import tempfile
import time
from collections.abc import Sequence
from itertools import pairwise
from pathlib import Path
from urllib.parse import urlsplit

from wktriage.cli.ansible import run_playbook
from wktriage.core import topology
from wktriage.plugin_support import inventories

WKTRIAGE = str(Path(sys.executable).with_name("wktriage"))
Bracket = tuple[float | None, float | None]


def ours(stack: Sequence[str], p99: str, most: str) -> tuple[Bracket, str]:
    """Return the bracket of one search, and its answer."""
    argv = [WKTRIAGE, "capacity", "--json", "--p99", p99, "--max-rate", most, *stack]
    done = subprocess.run(argv, stdout=subprocess.PIPE, text=True, check=False)
    if not done.stdout:
        sys.exit(f"wktriage capacity ended with {done.returncode}, and without an answer")
    answer = json.loads(done.stdout)
    return (answer["passed_rate"], answer["failed_rate"]), answer["why"]


def theirs(
    wkbench: str, options: str, stack: Sequence[str], p99: str, most: str
) -> tuple[Bracket, float]:
    """Return the bracket of ``wkbench capacity send`` on a new cluster, and its seconds."""
    # The smallest run there is, only for the cluster that it leaves.
    load = {"scenario": "custom", "users": 2, "person_channels": 1, "rate": "1/s", "warmup": "1s"}
    run = {**load, "duration": 5, "profile": "none", "keep_stack": True}
    run["triage_purpose"] = "comparison"
    # Ansible doesn't know the short names of inventories.
    stack = [
        inventories.resolve(word) if before in ("-i", "--inventory") else word
        for before, word in pairwise(["", *stack])
    ]
    try:
        ran = run_playbook("playbooks/collect.yml", [*stack, "-e", json.dumps(run)], aside=True)
        if ran.rc or ran.bundle is None:
            sys.exit("the cluster for wkbench capacity send did not start")
        cluster = topology.load(ran.bundle / "topology.json")
        if cluster.sim is None or not all(node.handle.ports for node in cluster.nodes):
            sys.exit("--wkbench needs nodes that are processes on this machine")
        subprocess.run(cluster.sim.verbs["stop"], check=True)
        gateways = (
            f"{urlsplit(node.api_url).hostname}:{(node.handle.ports or {})['gateway']}"
            for node in cluster.nodes
        )
        argv = [wkbench, "capacity", "send", "--stable-p99", p99, "--max-qps", most]
        argv += ["--api", ",".join(node.api_url for node in cluster.nodes)]
        argv += ["--gateway", ",".join(gateways), *shlex.split(options)]
        began = time.monotonic()
        with tempfile.TemporaryDirectory() as reports:
            done = subprocess.run(argv, cwd=reports, capture_output=True, text=True, check=False)
        seconds = time.monotonic() - began
    finally:
        run_playbook("playbooks/teardown.yml", stack, aside=True)
    printed = done.stdout + done.stderr
    if "max_stable_qps" not in printed:
        sys.exit(f"wkbench capacity send failed: {printed[-500:]}")
    found = dict(re.findall(r"(max_stable|first_failed)_qps: ([\d.]+)", printed))
    low, high = (float(found.get(end, 0)) or None for end in ("max_stable", "first_failed"))
    return (low, high), seconds


def row(bracket: Bracket, seconds: float) -> str:
    """Return a bracket with its width and its time."""
    low, high = bracket
    width = f" ({high / low - 1:.0%} wide)" if low and high else ""
    return f"{low or 'nothing'} to {high or 'open'}{width} in {seconds / 60:.1f} min"


def overlap(brackets: Sequence[Bracket]) -> bool:
    """Return whether one rate lies in all brackets."""
    return max(low or 0.0 for low, _ in brackets) <= min(high or 1e18 for _, high in brackets)


def main() -> int:
    """Print the figures. Returns 1 if our brackets don't all overlap."""
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("--repeats", type=int, default=5)
    parser.add_argument("--p99", default="200ms")
    parser.add_argument("--max-rate", default="100000")
    parser.add_argument("--wkbench", type=Path, help="the binary, to compare with its own search")
    parser.add_argument("--wkbench-options", default="", help="more options for that search")
    parser.add_argument("--has-baseline", action="store_true", help="a healthy one is there")
    parser.add_argument("stack", nargs="*", help="options of wktriage")
    asked = parser.parse_args()
    if float(asked.max_rate) >= 250 and not asked.has_baseline:
        # The baseline is no part of the time of a search.
        subprocess.run(
            [WKTRIAGE, "triage", "--duration", "30", *asked.stack], stdout=2, check=False
        )
    found: dict[str, list[Bracket]] = {"wktriage": []}
    for _ in range(asked.repeats):
        if asked.wkbench:
            binary = str(asked.wkbench.resolve())
            bracket, seconds = theirs(
                binary, asked.wkbench_options, asked.stack, asked.p99, asked.max_rate
            )
            found.setdefault("wkbench", []).append(bracket)
            print(f"wkbench:  {row(bracket, seconds)}", flush=True)
        began = time.monotonic()
        bracket, why = ours(asked.stack, asked.p99, asked.max_rate)
        found["wktriage"].append(bracket)
        print(f"wktriage: {row(bracket, time.monotonic() - began)}. {why}", flush=True)
    for name, brackets in found.items():
        print(f"{name}: the brackets {'all' if overlap(brackets) else 'do not all'} overlap")
    return int(not overlap(found["wktriage"]))


if __name__ == "__main__":
    sys.exit(main())
