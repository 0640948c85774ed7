"""Prints and scores the delivery accounting of runs, with the time spent waiting for leaders.

    python -m tools.accuracy.deliveries [--labels FILE] BUNDLE...

Each row of FILE has the name of a ``bundle`` and the ``step`` at which a defect was planted. A run
without a row used unchanged code, so any mismatch in its counts needs investigation.
"""

from __future__ import annotations

import json
from collections import Counter
from pathlib import Path
from statistics import mean

import click

from wktriage.core.categories import HEALTHY
from wktriage.diagnosis.document import Verdict
from wktriage.diagnosis.text import show
from wktriage.run.verdicts import cached_verdict
from wktriage.trials.validity import value


def result(verdict: Verdict, planted_step: str | None) -> str:
    """Return how a verdict's first miscount compares with what was planted."""
    miscounts = verdict["deliveries"]["miscounts"]
    if planted_step is None:
        return "alarm" if miscounts else "no alarm"
    if not miscounts or verdict["category"] == HEALTHY:
        return "missed"
    return "right step" if miscounts[0]["step"] == planted_step else "other step"


@click.command(help=__doc__)
@click.option("--labels", type=click.Path(exists=True, path_type=Path))
@click.argument("bundles", nargs=-1, required=True, type=click.Path(exists=True, path_type=Path))
def main(labels: Path | None, bundles: tuple[Path, ...]) -> None:
    """Print a table in Markdown, and the totals."""
    rows = map(json.loads, labels.read_text().splitlines() if labels else [])
    planted = {row["bundle"]: row["step"] for row in rows}
    results, waits = Counter[str](), []
    print("| scenario | driver | other programs | wait | category | miscounts | result |")
    print("| --- " * 7 + "|")
    for bundle in bundles:
        verdict = cached_verdict(bundle)
        scored, wait = result(verdict, planted.get(bundle.name)), value(verdict, "settling_seconds")
        results[scored] += 1
        waits += [] if wait is None else [wait]
        cells = (
            verdict["scenario"]["name"],
            verdict["driver"],
            show(value(verdict, "foreign_cpu_of_host"), "share"),
            show(wait, "s"),
            verdict["category"],
            " ".join(each["text"] for each in verdict["deliveries"]["miscounts"]),
            scored,
        )
        print(f"| {' | '.join(cells)} |")
    print("\n" + "; ".join(f"{name}: {count}" for name, count in results.items()) + ".")
    if waits:
        print(f"The load waited {mean(waits):.1f} s on average, and at most {max(waits):.1f} s.")


if __name__ == "__main__":
    main()
