"""Lists all possible next experiments for a bundle, not only the one in its verdict."""

from __future__ import annotations

from dataclasses import dataclass
from typing import Any

import msgspec

from wktriage.bundle.bundle import Bundle
from wktriage.core.categories import HEALTHY
from wktriage.diagnosis.advice import next_experiment
from wktriage.diagnosis.advice.next_experiment import UNEXPLAINED, setting_hypothesis
from wktriage.diagnosis.advice.settings import Setting
from wktriage.diagnosis.document import Hypothesis, NextExperiment
from wktriage.diagnosis.reading import Reading, read
from wktriage.request import scenarios
from wktriage.verdict.wording import advice
from wktriage.verdict.wording.explanation import step_context


@dataclass(frozen=True)
class Proposal:
    """One hypothesis with its experiment, both in the format of verdict.json.

    ``cause`` is the name of the hypothesis, or of the setting if several settings are suspected.
    ``share`` is its probability (0 to 1) according to the verdict.
    """

    cause: str
    share: float
    hypothesis: Hypothesis
    experiment: NextExperiment


def proposals(bundle: Bundle) -> list[Proposal]:
    """Return the possible experiments, each cause once, with the verdict's own first.

    Settings that differ from the defaults come first, then the cause of the verdict, then other
    causes that hold. Splitting mixed traffic is up to the caller (see :func:`parts`).
    """
    reading = read(bundle)
    diagnosis, confidence = reading.decision.diagnosis, reading.decision.confidence
    if diagnosis.category == HEALTHY:
        return []
    found: dict[str, Proposal] = {}
    suspected = reading.advice.suspect_settings
    for position, setting in enumerate(suspected):
        name = setting_hypothesis(setting)
        cause = name if position == 0 else setting.name
        found[cause] = _proposal(name, confidence / len(suspected), reading, cause, setting)
    names = [state.cause.entry.hypothesis for state in diagnosis.others]
    if reading.advice.hypothesis != UNEXPLAINED or not names:
        names.insert(0, reading.advice.hypothesis)
    for position, name in enumerate(dict.fromkeys(names)):
        share = confidence if position == 0 else (1 - confidence) / len(names)
        found.setdefault(name, _proposal(name, share, reading, name))
    return list(found.values())


def _proposal(
    name: str, share: float, reading: Reading, cause: str, setting: Setting | None = None
) -> Proposal:
    step = next_experiment.step_of(
        name, reading.run, setting, reading.decision.observed.signals, reading.advice.function
    )
    return Proposal(cause, share, *advice.next_step(step, step_context(reading.decision)))


@dataclass(frozen=True)
class Part:
    """A part of mixed traffic, to run on its own."""

    name: str
    scenario: str
    workload: dict[str, Any]


def parts(bundle: Bundle) -> list[Part]:
    """Return the parts of mixed traffic to run before any experiment; empty if not needed."""
    reading = read(bundle)
    run = reading.run
    if not reading.advice.isolate:
        return []
    if run.isolates and set(run.isolates) <= set(scenarios.names()):
        workloads = {name: scenarios.load(name).workload for name in run.isolates}
        return [Part(n, n, msgspec.structs.asdict(load)) for n, load in workloads.items()]
    kinds = {"person": "group_channels", "group": "person_channels"}
    return [
        Part(f"{kind} traffic", scenarios.adjustable(run.scenario), {**run.workload, other: 0})
        for kind, other in kinds.items()
    ]
