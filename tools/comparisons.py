"""Repeats ``wktriage regress``, and prints how often it gave which answer, and in how many minutes.

python -m tools.comparisons FILE --label equal --times 10 -- --base A --head B ...   adds to FILE
python -m tools.comparisons FILE                                                     only prints

Comparisons whose label starts with "equal" also give the scatter within pairs.
"""

from __future__ import annotations

import argparse
import json
import math
import subprocess
import sys
import tempfile
import time
from collections import Counter, defaultdict
from collections.abc import Iterator, Sequence
from pathlib import Path
from statistics import fmean
from typing import Any

from wktriage.diagnosis import signals
from wktriage.experiment import case, changes, comparison


def measure(label: str, options: Sequence[str]) -> dict[str, Any]:
    """Run one comparison in a new case; return its answer, time and values."""
    with tempfile.TemporaryDirectory() as cases:
        command = [str(Path(sys.executable).with_name("wktriage")), "regress", *options]
        began = time.monotonic()
        subprocess.run([*command, "-e", f"cases_dir={cases}"], check=False)
        seconds = time.monotonic() - began
        (compared,) = case.readable(Path(cases))[0].document.comparisons
    return {
        "label": label,
        "seconds": round(seconds),
        "outcome": compared.result.outcome,
        "why": compared.result.why,
        "functions": comparison.findings(compared),
        "method": comparison.method(compared),
        "pairs": [[run.values for run in pair] for pair in zip(*compared.sides, strict=False)],
    }


def tables(results: Sequence[dict[str, Any]]) -> Iterator[str]:
    """Yield Markdown tables of the answers, and of the scatter between equal builds."""
    groups = defaultdict(list)
    for result in results:
        groups[result["label"]].append(result)
    pairs = {label: [p for each in group for p in each["pairs"]] for label, group in groups.items()}
    yield "| comparison | answers | minutes | host busy |\n| --- | --- | --- | --- |"
    for label, group in groups.items():
        answers = Counter(each["outcome"].replace("_", " ") for each in group).most_common()
        minutes = sorted(
            {round(end(each["seconds"] for each in group) / 60, 1) for end in (min, max)}
        )
        busy = fmean(run["host_cpu_busy"] for pair in pairs[label] for run in pair if run)
        counts = ", ".join(f"{count} {answer}" for answer, count in answers)
        yield f"| {label} | {counts} | {' to '.join(map(str, minutes))} | {100 * busy:.0f} % |"
    equal = [label for label in groups if label.startswith("equal")]
    yield "\n| scatter within a pair |" + "".join(f" {e} ({len(pairs[e])} pairs) |" for e in equal)
    yield "| --- |" + " --- |" * len(equal)
    for name in changes.DECIDING:
        cells = "".join(f" {_scatter(name, pairs[label])} |" for label in equal)
        yield f"| {signals.title(name)} |{cells}"


def _scatter(name: str, pairs: Sequence[Sequence[dict[str, float]]]) -> str:
    squares = [math.log(a[name] / b[name]) ** 2 for a, b in pairs if a.get(name) and b.get(name)]
    return f"{100 * math.sqrt(fmean(squares)):.1f} %" if squares else "unknown"


def main() -> None:
    """Run the comparisons that were asked for, then print the tables of all in the file."""
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("file", type=Path)
    parser.add_argument("--label", default="equal")
    parser.add_argument("--times", type=int, default=1)
    end = [*sys.argv, "--"].index("--")
    asked, options = parser.parse_args(sys.argv[1:end]), sys.argv[end + 1 :]
    for _ in range(asked.times if options else 0):
        result = measure(asked.label, options)
        with asked.file.open("a") as file:
            print(json.dumps(result), file=file)
    print(*tables([json.loads(line) for line in asked.file.read_text().splitlines()]), sep="\n")


if __name__ == "__main__":
    main()
