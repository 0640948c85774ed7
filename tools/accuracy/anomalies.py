"""Scores the anomalies that the verifying client found in runs with known defects.

    python -m tools.accuracy.anomalies [--labels FILE] BUNDLE...

Each row of FILE has the name of a ``bundle`` and the signal name of the planted ``anomaly``. A run
without a row used unchanged code, and must be healthy.
"""

from __future__ import annotations

import json
from collections import Counter
from pathlib import Path

import click

from wktriage.core.categories import HEALTHY
from wktriage.diagnosis.document import Verdict
from wktriage.diagnosis.text import show
from wktriage.trials.validity import value
from wktriage.verdict import queries
from wktriage.verdict.classification import verdict_of


def result(verdict: Verdict, planted: str | None) -> str:
    """Return how the cause in a verdict compares with the planted anomaly."""
    if planted is None:
        return "no alarm" if verdict["category"] == HEALTHY else "alarm"
    if (cause := queries.known_cause(verdict)) and cause["element"] == planted:
        return "right"
    return "listed, but not as the cause" if value(verdict, planted) else "missed"


@click.command(help=__doc__)
@click.option("--labels", type=click.Path(exists=True, path_type=Path))
@click.argument("bundles", nargs=-1, required=True, type=click.Path(exists=True, path_type=Path))
def main(labels: Path | None, bundles: tuple[Path, ...]) -> None:
    """Print a table in Markdown, and the totals."""
    rows = map(json.loads, labels.read_text().splitlines() if labels else [])
    planted = {row["bundle"]: row["anomaly"] for row in rows}
    results = Counter[str]()
    print("| run | background load | category | anomalies | result |")
    print("| --- " * 5 + "|")
    for bundle in bundles:
        verdict = verdict_of(bundle.resolve())
        scored = result(verdict, planted.get(bundle.name))
        results[scored] += 1
        anomalies = verdict["client"]["anomalies"] if "client" in verdict else []
        found = ", ".join(f"{each['kind']} {each['count']}" for each in anomalies)
        load = show(value(verdict, "foreign_cpu_of_host"), "share")
        print(f"| {bundle.name} | {load} | {verdict['category']} | {found} | {scored} |")
    print("\n" + "; ".join(f"{name}: {count}" for name, count in results.items()) + ".")


if __name__ == "__main__":
    main()
