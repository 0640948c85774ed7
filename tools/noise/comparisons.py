"""Repeats ``wktriage regress``, and prints the frequency of each result and the run times.

python -m tools.noise.comparisons FILE --label equal --times 10 -- --base A --head B ...
    adds to FILE
python -m tools.noise.comparisons FILE
    only prints

For labels that start with "equal", the tool also prints the noise within pairs. For other labels,
it prints the mean change over all pairs. To measure under background load, run two instances at
once, each with its own --stack-project, --data-root and --port-offset.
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
from collections.abc import Callable, Iterator, Mapping, Sequence
from pathlib import Path
from statistics import fmean
from typing import Any

from wktriage.case import store
from wktriage.case.document import LIMITS
from wktriage.diagnosis import signals
from wktriage.report.cases import case_text

Pairs = Sequence[Sequence[Mapping[str, float]]]
"""The values of base and head in each pair of runs."""


def measure(label: str, options: Sequence[str]) -> dict[str, Any]:
    """Run one comparison in a new case; return its answer, time and values."""
    with tempfile.TemporaryDirectory() as cases:
        command = [str(Path(sys.executable).with_name("wktriage")), "regress", *options]
        began = time.monotonic()
        subprocess.run([*command, "-e", f"cases_dir={cases}"], check=False)
        seconds = time.monotonic() - began
        document = store.readable(Path(cases))[0].document
    (compared,) = document.comparisons
    return {
        "label": label,
        "seconds": round(seconds),
        "outcome": compared.result.outcome,
        "why": compared.result.why,
        "functions": compared.findings,
        "method": case_text.method(document, compared),
        "pairs": [[run.values for run in pair] for pair in document.series(compared.series).pairs],
    }


def tables(results: Sequence[dict[str, Any]]) -> Iterator[str]:
    """Yield Markdown tables of the answers, and of the noise between equal builds."""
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
    equal = {label: each for label, each in pairs.items() if label.startswith("equal")}
    others = {label: each for label, each in pairs.items() if label not in equal}
    yield from _by_signal("noise within a pair", equal, _noise)
    yield from _by_signal("mean change", others, _change)


def _by_signal(
    title: str, pairs: Mapping[str, Pairs], figure: Callable[[Sequence[float]], str]
) -> Iterator[str]:
    """Yield a table with a column for each label; ``figure`` gets the logarithms of the ratios."""
    if not pairs:
        return
    yield f"\n| {title} |" + "".join(f" {label} ({len(of)} pairs) |" for label, of in pairs.items())
    yield "| --- |" + " --- |" * len(pairs)
    for name in LIMITS:
        ratios = (
            [
                math.log(head[name] / base[name])
                for base, head in of
                if base.get(name) and head.get(name)
            ]
            for of in pairs.values()
        )
        cells = "".join(f" {figure(logs) if logs else 'unknown'} |" for logs in ratios)
        yield f"| {signals.title(name)} |{cells}"


def _noise(logs: Sequence[float]) -> str:
    return f"{100 * math.sqrt(fmean(log**2 for log in logs)):.1f} %"


def _change(logs: Sequence[float]) -> str:
    return f"{100 * math.expm1(fmean(logs)):+.1f} %"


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
