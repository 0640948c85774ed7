"""Measures how often a standalone log, dump or profile is analyzed correctly.

    python -m tools.accuracy.standalone_score FOLDER    # with labels.jsonl

A label has a ``file`` (or directory) and an optional ``twin``. ``must_name`` and ``must_not_name``
list the texts that the answer must and must not contain, ignoring case. An answer is "right" if its
headline and next step contain all required texts, and "listed" if some appear only in the other
locations. "nothing" means that nothing was found, and "refused" that the file was not understood.
The exit code is 1 unless all answers are right.
"""

from __future__ import annotations

import sys
from collections import Counter
from collections.abc import Iterator
from pathlib import Path

import click
import msgspec

from wktriage.core.errors import UsageError
from wktriage.importers.archive import open_input
from wktriage.verdict.classification import verdict_of


class Label(msgspec.Struct, frozen=True):
    """What is needed of a row of labels.jsonl."""

    file: str
    must_name: tuple[str, ...]
    must_not_name: tuple[str, ...] = ()
    twin: str | None = None


def score(path: Path, label: Label) -> tuple[str, str]:
    """Return the result for a file, and the headline that it got."""
    try:
        with open_input([path]) as folder:
            verdict = verdict_of(folder)
    except UsageError as error:
        return "refused", str(error)
    headline, places = verdict["headline"], verdict["code_locations"]
    first = f"{headline} {verdict['next_experiment']['action']}".lower()
    whole = " ".join([first, *(place["text"].lower() for place in places)])
    if not any(text.lower() in whole for text in label.must_not_name):
        for result, answer in (("right", first), ("listed", whole)):
            if all(text.lower() in answer for text in label.must_name):
                return result, headline
    return "wrong" if places else "nothing", headline


def scores(folder: Path) -> Iterator[tuple[str, str, str]]:
    """Yield name, result and headline of each labelled file."""
    labels = msgspec.json.Decoder(Label).decode_lines((folder / "labels.jsonl").read_bytes())
    for label in labels:
        for name in filter(None, (label.file, label.twin)):
            yield name, *score(folder / name, label)


@click.command(help=__doc__)
@click.argument("folder", type=click.Path(exists=True, file_okay=False, path_type=Path))
def main(folder: Path) -> None:
    """Print a row for each file, and the sum."""
    results: Counter[str] = Counter()
    for name, result, headline in scores(folder):
        results[result] += 1
        print(f"{result:<8}{name}: {headline}")
    print(f"{results.total()} files: {', '.join(f'{n} {r}' for r, n in results.most_common())}")
    sys.exit(results["right"] != results.total())


if __name__ == "__main__":
    main()
