"""Checks the false positive rate and the power of experiments, by comparing equal runs (A/A test).

python -m tools.noise.aa runs/2026*-smoke-*        bundles with equal inputs
python -m tools.noise.aa tests/fixtures/noise/*    recorded values of such bundles
python -m tools.noise.aa --costs runs/*smoke-*     the noise of each cost per message
python -m tools.noise.aa --windows 4 runs/*smoke-* the noise within runs and between runs
python -m tools.noise.aa --synthetic 0.01 0.05     expected power for runs with this relative noise
"""

from __future__ import annotations

import argparse
import gzip
import json
import math
import random
import shutil
import sys
import tempfile
from collections.abc import Iterator, Mapping, Sequence
from pathlib import Path
from statistics import mean, stdev, variance

from wktriage.bundle.bundle import Bundle
from wktriage.bundle.comparability import fingerprint_of
from wktriage.bundle.readers.jsonl import number
from wktriage.case.document import LIMITS
from wktriage.case.registration import ALPHA, MinEffect
from wktriage.core.errors import TriageError
from wktriage.core.model import SignalSet
from wktriage.core.times import iso
from wktriage.diagnosis import signals
from wktriage.diagnosis.text import show
from wktriage.trials.decisions import ranks
from wktriage.trials.decisions.evaluation import compare

SIGNALS = ("achieved_rate_ratio", "sent_rate", "sendack_mean")
FALSE_ALLOWED = 0.05
WEAK = 0.03
"""Noise beyond which a cost says little about a change."""


def main() -> int:
    """Print the rates. Returns 1 when there are too many false positives, 2 for bad input."""
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("bundles", nargs="*", type=Path)
    parser.add_argument("--signal", nargs="*", default=list(SIGNALS))
    parser.add_argument("--repeats", type=int, default=4, help="runs per side")
    parser.add_argument("--min-effect", default="5%", help="below the planted effect")
    parser.add_argument("--planted", type=float, default=0.10, help="size of the planted effect")
    parser.add_argument("--comparisons", type=int, default=400)
    parser.add_argument("--synthetic", nargs="*", type=float, default=[], metavar="SIGMA")
    parser.add_argument("--costs", action="store_true", help="noise of each cost")
    parser.add_argument("--windows", type=int, help="parts to split each run's window into")
    asked = parser.parse_args()
    if asked.windows:
        print(*variances(asked.bundles, asked.windows), sep="\n")
        return 0
    if asked.costs:
        asked.signal = [name for name in signals.catalogue() if name.startswith("cost_")]
    draw = random.Random(0)
    series = {
        f"noise {sigma:.1%}": [draw.lognormvariate(0, sigma) for _ in range(60)]
        for sigma in asked.synthetic
    }
    try:
        series |= recorded(asked.bundles, asked.signal) if asked.bundles else {}
    except TriageError as error:
        print(error, file=sys.stderr)
        return 2
    if asked.costs:
        print(*noise(series), sep="\n")
        return 0
    honest = [print_rates(name, values, asked) for name, values in series.items()]
    return 0 if honest and all(honest) else 1


def recorded(bundles: Sequence[Path], names: Sequence[str]) -> dict[str, list[float]]:
    """Return the values of each signal in equal runs."""
    kept = [json.loads(path.read_text())["runs"] for path in bundles if path.is_file()]
    if kept:
        return {
            f"{path.stem}, {name}": [run["values"][name] for run in runs if run["values"].get(name)]
            for path, runs in zip(bundles, kept, strict=True)
            for name in names
        }
    opened = [Bundle.open(path) for path in bundles]
    if len({str(fingerprint_of(bundle)["inputs"]) for bundle in opened}) > 1:
        raise TriageError("the bundles have different inputs, but must be equal runs")
    seen = [signals.compute(bundle) for bundle in opened]
    values = {name: [run.value(name) for run in seen] for name in names}
    return {
        name: [float(v) for v in known if isinstance(v, int | float)]
        for name, known in values.items()
    }


def noise(series: Mapping[str, Sequence[float]]) -> Iterator[str]:
    """Yield a Markdown table with the mean and relative standard deviation of each cost."""
    yield "| cost | runs | mean | noise | |"
    yield "| --- | --- | --- | --- | --- |"
    for name, values in series.items():
        if len(values) > 1 and (middle := mean(values)):
            share, entry = stdev(values) / middle, signals.catalogue()[name]
            shown = f"{entry['title']} | {len(values)} | {show(middle, entry['unit'])}"
            yield f"| {shown} | {100 * share:.1f} % | {'weak' if share > WEAK else ''} |"


def variances(bundles: Sequence[Path], parts: int) -> Iterator[str]:
    """Yield a Markdown table with the noise within equal runs, and what runs add to it."""
    runs = [list(split(Bundle.open(path), parts)) for path in bundles]
    yield f"| {len(runs)} runs, each in {parts} parts | within a run | between runs |"
    yield "| --- | --- | --- |"
    for name in LIMITS:
        values = [[number(part.value(name)) or 0.0 for part in run] for run in runs]
        middle = mean(mean(run) for run in values)
        within = mean(variance(run) for run in values)
        between = max(0.0, variance([mean(run) for run in values]) - within / parts)
        shown = " | ".join(f"{100 * math.sqrt(v) / middle:.1f} %" for v in (within, between))
        yield f"| {signals.catalogue()[name]['title']} | {shown} |"


def split(bundle: Bundle, parts: int) -> Iterator[SignalSet]:
    """Yield the signals of each part of a run's window, using the scrapes taken during it."""
    start, end = bundle.window or (0.0, 0.0)
    for part in range(parts):
        edges = [start + (end - start) * (part + side) / parts for side in (0, 1)]
        with tempfile.TemporaryDirectory() as directory:
            copy = Path(directory) / "part"
            shutil.copytree(bundle.root, copy)
            window = json.loads((copy / "window.json").read_text())
            window |= dict(zip(("start", "end"), map(iso, edges), strict=True))
            (copy / "window.json").write_text(json.dumps(window))
            for node in (copy / "metrics/series").iterdir():
                ends = [copy / f"metrics/{node.name}{side}.prom" for side in ("-before", "")]
                scrapes = [(int(file.name.split(".")[0]) / 1000, file) for file in node.iterdir()]
                for edge, whole, outer in zip(edges, ends, (start, end), strict=True):
                    if edge != outer:
                        _, nearest = min((abs(time - edge), file) for time, file in scrapes)
                        whole.write_bytes(gzip.decompress(nearest.read_bytes()))
            yield signals.compute(Bundle.open(copy))


def print_rates(name: str, values: Sequence[float], asked: argparse.Namespace) -> bool:
    """Print the rates for one series; return whether its false positive rate is acceptable."""
    if len(values) < 2 * asked.repeats:
        print(f"{name}: {len(values)} runs, one comparison takes {2 * asked.repeats}")
        return True
    size, draw = MinEffect.parse(asked.min_effect), random.Random(0)
    alpha = ranks.next_level(ALPHA, ())

    def differ(factor: float) -> float:
        found = 0
        for _ in range(asked.comparisons):
            chosen = draw.sample(range(len(values)), 2 * asked.repeats)
            rest = [value for place, value in enumerate(values) if place not in chosen]
            control, treatment = chosen[: asked.repeats], chosen[asked.repeats :]
            change = compare(
                name,
                [values[i] for i in control],
                [factor * values[i] for i in treatment],
                size,
                alpha,
                rest,
            ).change()
            found += change == "more" if factor > 1 else change in ("more", "less")
        return found / int(asked.comparisons)

    false, power = differ(1.0), differ(1 + asked.planted)
    print(
        f"{name}: {len(values)} runs; equal sides differ in {false:.1%} of comparisons, "
        f"{asked.planted:+.0%} is found in {power:.0%}"
    )
    return false <= FALSE_ALLOWED


if __name__ == "__main__":
    sys.exit(main())
