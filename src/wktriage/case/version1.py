"""Converts a case.json from before there were trials, when each part kept its own runs."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator, Sequence
from typing import Any

import msgspec

from wktriage.case.document import PLACE_SERIES, comparison_series, experiment_series
from wktriage.case.registration import Registration, Side

Json = dict[str, Any]


def converted(old: Json) -> Json:
    """Return the document in today's form. Raises LookupError or TypeError if it is damaged."""
    trials = [*_steps(old), *_experiments(old), *_place(old), *_comparisons(old)]
    trials.sort(key=lambda trial: trial["runs"][0]["bundle"]["bundle_id"][:16])
    numbers: Counter[str] = Counter()
    for trial in trials:
        numbers[trial["series"]] += 1
        trial["number"] = numbers[trial["series"]]
    asked = old["request"].get("asked", {})
    if "duration" in asked:
        asked.setdefault("run", {})["duration"] = asked.pop("duration")
    comparisons = [{**each, "probes": []} for each in old.get("comparisons", ())]
    return {**old, "trials": trials, "comparisons": comparisons}


def _trial(series: str, runs: Sequence[Json], sides: Sequence[Side], variable: Any = None) -> Json:
    return {
        "series": series,
        "title": runs[0]["what"],
        "sides": sides,
        "rules": {"variable": variable},
        "runs": [{**run, "measured": bool(run["values"] or run["failure"])} for run in runs],
        "excluded": runs[0]["excluded"],
    }


def _steps(old: Json) -> Iterator[Json]:
    for position, run in enumerate(old["runs"]):
        yield _trial(f"earlier/{position}" if position else "first", [run], [Side.CONTROL])


def _experiments(old: Json) -> Iterator[Json]:
    for number, experiment in enumerate(old["experiments"], 1):
        registration = msgspec.convert(experiment["registration"], Registration)
        variable, size = experiment["registration"]["variable"], 1 + registration.together
        order, counted = registration.order(experiment["repeats"] + 1), 0
        for first in range(0, len(experiment["runs"]), size):
            runs = experiment["runs"][first : first + size]
            yield _trial(experiment_series(number), runs, order[counted:][:size], variable)
            counted += 0 if runs[0]["excluded"] else size


def _place(old: Json) -> Iterator[Json]:
    if place := old.get("place"):
        for run in place["runs"]:
            yield _trial(PLACE_SERIES, [run], [Side.TREATMENT], place["variable"])


def _comparisons(old: Json) -> Iterator[Json]:
    order = [Side.CONTROL, Side.TREATMENT, Side.TREATMENT, Side.CONTROL]
    for each in old.get("comparisons", ()):
        series, size = comparison_series(each["base"], each["head"]), 1 + each["together"]
        counted = [run["bundle"] for run in each["runs"]]
        probes = [run for run in each["probes"] if run["bundle"] not in counted]
        for first in range(0, len(probes), 2):
            trial = _trial(series, probes[first : first + 2], order[:2])
            yield trial | {"excluded": "its load did not fit the machine"}
        for first in range(0, len(counted), size):
            yield _trial(series, each["runs"][first : first + size], order[first % 4 :][:size])
