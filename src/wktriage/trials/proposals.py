"""Lists the experiments that could explain a failed run. A verdict shows only one of them."""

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
    """A possible cause of a problem, together with an experiment that tests the cause.

    Attributes:
        cause: The name of the hypothesis or of the suspected setting.
        share: The estimated probability of the cause, from 0 to 1.
        hypothesis: The hypothesis, in the format of verdict.json.
        experiment: The experiment, in the format of verdict.json.
    """

    cause: str
    share: float
    hypothesis: Hypothesis
    experiment: NextExperiment


def proposals(bundle: Bundle) -> list[Proposal]:
    """Return one proposed experiment for each possible cause of a run's problem.

    The list starts with suspicious non-default settings. The cause that the verdict names comes
    next, followed by other causes that match the evidence. The list is empty for a healthy run.

    Use :func:`parts` to find out whether each type of traffic should first be run separately.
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
    """One type of traffic from a mixed workload, such as only the group messages."""

    name: str
    scenario: str
    workload: dict[str, Any]


def parts(bundle: Bundle) -> list[Part]:
    """Split a run's mixed workload into types of traffic that can be run separately.

    Separate runs show which type of traffic causes the problem. The list is empty if the diagnosis
    does not recommend separate runs.
    """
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
