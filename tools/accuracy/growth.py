"""Records results of ``wktriage scale``, and prints how repeatable and accurate they are.

python -m tools.accuracy.growth FILE CASE --label L [--host quiet] [--known FUNCTION ...]
    adds a case
python -m tools.accuracy.growth FILE
    only prints

Cases with the same label are repetitions. ``--known`` names the functions whose cost is known to
grow, or that the fix changed. The column "known code" shows the first finding that is one of these
functions. The value in brackets is the first finding that has one of them among its helpers.
"""

from __future__ import annotations

import json
from collections import defaultdict
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import Any

import click

from wktriage.case.store import NAME, Case
from wktriage.core.times import parse_time
from wktriage.profiles.stacks import frame

KEPT, COMPARED = 5, 3
"""The first findings that are kept of a case, and those that repeats must agree on."""


def result_of(directory: Path, label: str, host: str, known: Sequence[str]) -> dict[str, Any]:
    """Return the row of a case. Its minutes are only right if it has not been changed since."""
    document = Case.load(directory.parent, directory.name).document
    findings = document.growth.fit.findings if document.growth else ()
    wanted = {frame(name, "", 0).declaration for name in known}
    ranked = list(enumerate(findings, 1))
    seconds = (directory / NAME).stat().st_mtime - (parse_time(document.created_at) or 0.0)
    return {
        "label": label,
        "host": host,
        "minutes": round(seconds / 60, 1),
        "outcome": document.answer.outcome if document.answer else None,
        "findings": [[cost.name, cost.exponent] for cost in findings[:KEPT]],
        "count": len(findings),
        "known": next((n for n, cost in ranked if cost.function in wanted), None),
        "as_helper": next((n for n, cost in ranked if wanted & set(cost.helpers)), None),
    }


def tables(results: Sequence[dict[str, Any]]) -> Iterator[str]:
    """Yield a Markdown table of all cases, and how far the repeats agree."""
    yield "| case | host | minutes | findings | known code | the first, with their exponents |"
    yield "| --- |" + " --- |" * 5
    repeats = defaultdict(list)
    for row in results:
        repeats[row["label"]].append(row["findings"][:COMPARED])
        first = ", ".join(f"{name} {exponent}" for name, exponent in row["findings"][:COMPARED])
        known = f"{row['known'] or '-'}" + (f" ({row['as_helper']})" if row["as_helper"] else "")
        cells = row["label"], row["host"], row["minutes"], row["count"], known, first
        yield f"| {' | '.join(map(str, cells))} |"
    for label, answers in repeats.items():
        exponents = defaultdict(list)
        for name, exponent in (finding for answer in answers for finding in answer):
            exponents[name].append(exponent)
        if len(answers) > 1:
            yield f"\n{label}: among the first {COMPARED} of {len(answers)} repeats"
            for name, seen in exponents.items():
                yield f"- {name}: {len(seen)} times, exponent {min(seen)} to {max(seen)}"


@click.command(help=__doc__)
@click.argument("file", type=click.Path(dir_okay=False, path_type=Path))
@click.argument("case", required=False, type=click.Path(exists=True, path_type=Path))
@click.option("--label", default="")
@click.option("--host", default="quiet")
@click.option("--known", multiple=True)
def main(file: Path, case: Path | None, label: str, host: str, known: tuple[str, ...]) -> None:
    """Add a case to the file, or print the tables."""
    if case is not None:
        with file.open("a") as out:
            print(json.dumps(result_of(case, label or case.name, host, known)), file=out)
    else:
        print(*tables([json.loads(line) for line in file.read_text().splitlines()]), sep="\n")


if __name__ == "__main__":
    main()
