"""Compares how long runs take on a real cluster with this checkout and with another one.

    python -m tools.speed.run_times OTHER_CHECKOUT --wukongim FILE --wkbench FILE

The other checkout needs its own .venv. A single run has 5 s of warm-up and a 30 s window at 100
messages/s, and the whole command is timed. The tool also times the pairs of runs in ``wktriage
regress``, with the same binaries on both sides. A pair lasts from its progress line to the next
one, or to the end of the command. The first pair is excluded, because it also measures the idle
clusters.
"""

from __future__ import annotations

import argparse
import json
import re
import shlex
import signal
import subprocess
import tempfile
import time
from itertools import pairwise
from pathlib import Path
from statistics import median

from tests.support.repositories import commit

from wktriage.core.paths import PROJECT

RUN = {
    "scenario": "custom",
    "users": 400,
    "person_channels": 200,
    "group_channels": 200,
    "rate": "0.25/s",
    "warmup": "5s",
    "duration": 30,
    "triage_purpose": "comparison",  # a light one needs no baseline
}


def _command(checkout: Path, folder: Path, *words: str, **values: object) -> list[str]:
    places = {name: str(folder / name) for name in ("runs_dir", "data_root")}
    program = str(checkout / ".venv/bin/wktriage")
    return [program, *words, "-i", "processes", "-e", json.dumps(places | values)]


def run_seconds(checkout: Path, folder: Path, binaries: dict[str, Path]) -> float:
    """Return how long a run takes. Raises CalledProcessError if it is not healthy."""
    given = {f"{name}_binary": str(file) for name, file in binaries.items()}
    began = time.monotonic()
    command = _command(checkout, folder, "triage", **RUN, **given)
    subprocess.run(command, cwd=checkout, stdout=2, check=True)
    return time.monotonic() - began


def pair_seconds(
    checkout: Path, folder: Path, binaries: dict[str, Path], count: int
) -> list[float]:
    """Return how long each of so many pairs takes; fewer if the comparison is decided before."""
    for tag in ("base", "head"):
        commit(folder / "repository", tag, tag_txt=tag)
    copies = (f'cp {shlex.quote(str(f))} "$WK_BUILD_DIRECTORY/{n}"' for n, f in binaries.items())
    command = _command(
        checkout,
        folder,
        *("regress", "--base", "base", "--head", "head"),
        wukongim_checkout=str(folder / "repository"),
        stack_build_command=" && ".join(copies),
        cases_dir=str(folder / "cases"),
    )
    announced: list[float] = []
    with subprocess.Popen(command, cwd=checkout, stdout=subprocess.PIPE, text=True) as search:
        for line in search.stdout or ():
            if re.search(r": pair \d+ at ", line):
                announced.append(time.monotonic())
                if len(announced) == count + 2:
                    search.send_signal(signal.SIGINT)
    # A machine that knows its noise may decide after two pairs. The last then ends with the answer.
    marks = [*announced, time.monotonic()][1 : count + 2]
    return [end - start for start, end in pairwise(marks)]


def main() -> None:
    """Print the times, and the ratio of their medians."""
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("other", type=Path)
    parser.add_argument("--wukongim", type=Path, required=True)
    parser.add_argument("--wkbench", type=Path, required=True)
    parser.add_argument("--runs", type=int, default=2)
    parser.add_argument("--pairs", type=int, default=2)
    asked = parser.parse_args()
    binaries = {name: getattr(asked, name).resolve() for name in ("wukongim", "wkbench")}
    sides = {"other": asked.other.resolve(), "this": PROJECT}
    runs: dict[str, list[float]] = {side: [] for side in sides}
    pairs: dict[str, list[float]] = {side: [] for side in sides}
    for side in [*sides] * asked.runs:
        with tempfile.TemporaryDirectory() as folder:
            runs[side].append(run_seconds(sides[side], Path(folder), binaries))
    for side in sides if asked.pairs else ():
        with tempfile.TemporaryDirectory(ignore_cleanup_errors=True) as folder:
            pairs[side] = pair_seconds(sides[side], Path(folder), binaries, asked.pairs)
    for name, seconds in (("run", runs), ("pair", pairs)):
        if all(seconds.values()):
            shown = (
                f"{side} {', '.join(f'{s:.1f}' for s in each)} s" for side, each in seconds.items()
            )
            ratio = median(seconds["this"]) / median(seconds["other"])
            print(f"{name}: {'; '.join(shown)}; {ratio:.1%}")


if __name__ == "__main__":
    main()
