"""Measures how often critical path analysis names the function in which messages wait more.

    python -m tools.accuracy.path_score FOLDER [--yardstick SCRIPT]    # with labels.jsonl

A label names ``traces`` and their ``reference``, each a run, a directory or NAME.tar.xz. The first
changed function must be in the label's ``functions``. If that list is empty, no function may have
changed. Otherwise the exit code is 1. The column "ticks" is the share of typical send latency that
is wrongly attributed to periodic loops.

The yardstick is another program, called as SCRIPT FOLDER [REFERENCE] [--tail]. It prints a heading
with "-> MEAN ms", and lines such as "1.39 -> 5.30 ms (+-0.08) timer pkg.Function:504", with "x" for
a count. It has no threshold, so the table says in which of its lists the function is first.
"""

from __future__ import annotations

import math
import re
import subprocess
import sys
import time
from collections.abc import Iterator
from contextlib import ExitStack
from functools import cache
from pathlib import Path

import click
import msgspec

from wktriage.bundle import layout
from wktriage.bundle.bundle import Bundle
from wktriage.bundle.message_paths import traced
from wktriage.core.budget import Budget
from wktriage.core.garbage import collect_rarely
from wktriage.core.tables import aligned
from wktriage.importers.archive import open_input
from wktriage.verdict.changes import short
from wktriage.verdict.classification import analyze

TICKS = re.compile(
    r"runTicker|runDeferredFlusher|raft\.\(\*Service\)\.run|start\w+Loop|ObserverDrain\)\.run"
    r"|runPressurePublisher|topCollector|EpollWait|ticktock|periodicGranter"
)
"""WuKongIM's periodic loops and pollers, picked by hand. The method itself does not know them."""

_LINE = re.compile(r"-> +([\d.]+) (ms|x) +\(\S+\) +\w+ *([^\s:]*)")


class TraceLabel(msgspec.Struct, frozen=True):
    """What is needed of a row of labels.jsonl."""

    traces: str
    reference: str
    functions: tuple[str, ...]


def ours(now: Bundle, reference: Bundle, label: TraceLabel) -> list[str]:
    """Return the result, the first finding, the shares of ticks and unknown, and the CPU time."""
    traced(reference)
    began = time.process_time()
    verdict = analyze(now, reference)
    took = f"{time.process_time() - began:.1f} s"
    sends = traced(now).costs.get("send")
    if not sends or not any(path["before"] for path in verdict["critical_path"]["journeys"]):
        return ["not compared", "", "", "", took]
    changed = [finding["function"] for finding in verdict["findings"]]
    if "changes" in verdict:
        changed = list(dict.fromkeys(each["function"] for each in verdict["changes"]["functions"]))
    wanted = set(map(short, label.functions))
    rank = next((n for n, function in enumerate(changed, 1) if short(function) in wanted), 0)
    if rank == 1 or not (changed or wanted):
        result = "right"
    else:
        result = f"number {rank}" if rank else "wrong" if changed else "missed"
    ticks = sum(time for place, time in sends.typical.means.items() if TICKS.search(place.function))
    return [
        result,
        short(changed[0]) if changed else "",
        f"{ticks / sends.typical.latency.mean:.1%}",
        f"{sends.unknown_share:.1%}",
        took,
    ]


def theirs(script: Path, now: Bundle, reference: Bundle, label: TraceLabel) -> list[str]:
    """Return the yardstick's lists in which the function is first, and its share of ticks."""

    def run(*arguments: str | Path) -> str:
        command = [sys.executable, script, now.root / layout.TRACES, *arguments]
        return subprocess.run(command, capture_output=True, text=True, check=True).stdout

    def names(output: str, unit: str) -> bool:
        first = next((name for _, of, name in _LINE.findall(output) if of == unit), "")
        return short(first) in map(short, label.functions)

    alone, found = run(), "-"
    ticks = sum(float(value) for value, _, name in _LINE.findall(alone) if TICKS.search(name))
    if label.functions:
        mean = run(before := reference.root / layout.TRACES)
        found = "by time" if names(mean, "ms") else "by count" if names(mean, "x") else ""
        found = found or ("by tail" if names(run(before, "--tail"), "ms") else "missed")
    whole = float(re.findall(r"-> ([\d.]+) ms", alone)[0])
    return [found, f"{ticks / whole:.1%}"]


def scores(folder: Path, yardstick: Path | None = None) -> Iterator[list[str]]:
    """Yield the cells of each label: its name, ours, and the yardstick's if there is one."""
    labels = msgspec.json.Decoder(TraceLabel).decode_lines((folder / "labels.jsonl").read_bytes())
    with ExitStack() as stack:

        @cache
        def bundle(name: str) -> Bundle:
            path = folder / name if (folder / name).exists() else folder / f"{name}.tar.xz"
            # The budget is for one verdict, and a reference serves many.
            return Bundle.open(stack.enter_context(open_input([path])), Budget(seconds=math.inf))

        for label in labels:
            sides = bundle(label.traces), bundle(label.reference)
            cells = [label.traces, *ours(*sides, label)]
            yield cells + (theirs(yardstick, *sides, label) if yardstick else [])


@click.command(help=__doc__)
@click.argument("folder", type=click.Path(exists=True, file_okay=False, path_type=Path))
@click.option("--yardstick", type=click.Path(exists=True, dir_okay=False, path_type=Path))
def main(folder: Path, yardstick: Path | None) -> None:
    """Print a row for each label, and the sum."""
    collect_rarely()
    header = ["traces", "result", "first finding", "ticks", "unknown", "CPU time"]
    rows = list(scores(folder, yardstick))
    print("\n".join(aligned([header + (["yardstick", "its ticks"] if yardstick else []), *rows])))
    right = sum(row[1] == "right" for row in rows)
    print(f"{right} of {len(rows)} right")
    sys.exit(right != len(rows))


if __name__ == "__main__":
    main()
