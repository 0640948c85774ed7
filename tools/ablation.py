"""Switches off each rule and each threshold in turn, and counts the verdicts that change.

    python -m tools.ablation              # the recordings in incidents/
    python -m tools.ablation BUNDLE...    # these bundles, archives or pasted files

Signals and findings of a recording are computed once; only the decision is repeated. So this covers
the rules, the named numbers of the decision, each cause and each threshold in its condition, but
not the thresholds of signals and detectors. A threshold is moved out of reach, to either side.
What changes no verdict needs a unit test that shows the case that it is for, or should go.
"""

from __future__ import annotations

import math
from collections import defaultdict
from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path
from unittest import mock

import click

from wktriage.bundle.archive import gathered
from wktriage.bundle.bundle import Bundle
from wktriage.core.errors import UsageError
from wktriage.core.paths import PROJECT, cache_dir
from wktriage.diagnosis.advice.inputs import scenario_of
from wktriage.diagnosis.decision import breakdown, checks, drilldown, result, rules, symptom
from wktriage.diagnosis.predicates import Predicate
from wktriage.diagnosis.reading import PastedReading, Reading, read
from wktriage.incidents import library

NAMED = 3
"""Recordings that are named in a row."""


def outcome(reading: Reading) -> object:
    """Return what must not change: category, cause, nodes, confidence and the findings' order."""
    try:
        diagnosis = reading.diagnosis
    except (LookupError, StopIteration):
        return "no rule applies"
    cause = diagnosis.cause and diagnosis.cause.element, diagnosis.code, diagnosis.stage
    return diagnosis.category, cause, reading.nodes, reading.confidence, reading.worth_fixing


def changes(reading: Reading) -> dict[str, bool]:
    """Return for each rule and threshold whether the verdict is another one without it."""
    usual, changed = outcome(reading), defaultdict[str, bool](bool)
    for switch in (_without_rules, _without_numbers, _without_causes):
        for name, other in switch(reading):
            changed[name] |= outcome(other) != usual
    return changed


def _without_rules(reading: Reading) -> Iterator[tuple[str, Reading]]:
    for listed in ("EXCLUSIONS", "RULES"):
        every = getattr(rules, listed)
        for rule in every:
            with mock.patch.object(rules, listed, [each for each in every if each is not rule]):
                yield f"rule {rule.__name__}", replace(reading)


def _without_numbers(reading: Reading) -> Iterator[tuple[str, Reading]]:
    for module in (checks, symptom, breakdown, drilldown, result):
        for name in [name for name, value in vars(module).items() if isinstance(value, float)]:
            for value in (0.0, 1e9):
                with mock.patch.object(module, name, value):
                    again = replace(reading)
                    if module is symptom:
                        success = scenario_of(reading.bundle).success
                        again = replace(again, symptom=symptom.of(reading.signals, success))
                    elif module is checks and not isinstance(reading, PastedReading):
                        gaps = checks.gaps(reading.bundle, reading.signals)
                        again = replace(again, gaps=gaps, all_checked=not any(g.due for g in gaps))
                    yield f"number {module.__name__.rpartition('.')[2]}.{name}", again


def _without_causes(reading: Reading) -> Iterator[tuple[str, Reading]]:
    for position, state in enumerate(reading.states):
        before, after = reading.states[:position], reading.states[position + 1 :]
        yield f"cause {state.element}", replace(reading, states=[*before, *after])
        for comparison, when in _moved(state.cause.when):
            other = replace(state.cause, when=when).state(reading.signals)
            same = (other.tri, other.nodes) == (state.tri, state.nodes)
            again = reading if same else replace(reading, states=[*before, other, *after])
            yield f"threshold {state.element}: {comparison}", again


def _moved(tree: Predicate) -> Iterator[tuple[str, Predicate]]:
    """Yield each comparison with a threshold twice, with the whole condition without it."""
    if tree.op[0] in "<>" and tree.other is None:
        for value in (-math.inf, math.inf):
            yield f"{tree.name} {tree.op} {tree.value}", replace(tree, value=value)
    for position, child in enumerate(tree.children):
        for comparison, other in _moved(child):
            children = (*tree.children[:position], other, *tree.children[position + 1 :])
            yield comparison, replace(tree, children=children)


@click.command(help=__doc__)
@click.argument("paths", nargs=-1, type=click.Path(exists=True, path_type=Path))
def main(paths: tuple[Path, ...]) -> None:
    """Print a row for each rule and threshold."""
    incidents = () if paths else library.list_incidents(PROJECT / "incidents")
    decided: dict[str, list[str]] = defaultdict(list)
    for path in paths or (library.unpacked(each, cache_dir() / "incidents") for each in incidents):
        try:
            with gathered([path]) as folder:
                for name, changed in changes(read(Bundle.open(folder))).items():
                    decided[name] += [path.name] * changed
        except UsageError as error:
            print(f"{path} is left out: {error}")
    for name, recordings in decided.items():
        print(f"{len(recordings):4} {name}  {' '.join(recordings[:NAMED])}".rstrip())
    print(f"{sum(not each for each in decided.values())} of {len(decided)} change no verdict.")


if __name__ == "__main__":
    main()
