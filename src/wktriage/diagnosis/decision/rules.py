"""Chooses the cause of a run. The first rule in :data:`RULES` that applies decides.

A rule's name is stored in the verdict. Its docstring is shown by ``wktriage explain`` and on the
reference page. A cause is never chosen by elimination: without direct evidence, the verdict only
names the slowest stage.

``python -m tools.accuracy.ablation`` shows which recordings each rule decides.
"""

from __future__ import annotations

import inspect
from collections.abc import Callable, Sequence
from dataclasses import replace

from wktriage.core.categories import ABSTAIN, HEALTHY
from wktriage.diagnosis.decision.causes import State
from wktriage.diagnosis.decision.drilldown import UNEXPLAINED, Diagnosis, Observations
from wktriage.diagnosis.decision.symptom import CAPACITY, DELIVERIES, FAILED_SENDS
from wktriage.diagnosis.findings.finding import Finding, Proof

Exclusion = Callable[[Observations, State], bool]
"""A function that returns whether a detected cause must be ignored."""

Rule = Callable[[Observations, Sequence[State]], Diagnosis | None]
"""A function that receives the remaining causes in order, and returns None if it does not apply."""


def other_symptom(observed: Observations, cause: State) -> bool:
    """The cause cannot produce this kind of symptom."""
    return observed.category(cause) is None


def consequence_of_code(observed: Observations, cause: State) -> bool:
    """The cause, such as a busy pool, can result from slow code, and such code was found."""
    return cause.cause.entry.consequence and bool(observed.suspects)


def consequence_of_outage(observed: Observations, cause: State) -> bool:
    """The verifying client missed messages, but an overload or a known failure explains that."""
    if cause.cause.kind != "anomaly" or not cause.cause.entry.consequence:
        return False
    others = (other for other in observed.holding if other.disrupts_clients)
    overloaded = observed.symptom.kind in (CAPACITY, DELIVERIES, FAILED_SENDS)
    return overloaded or any(map(observed.category, others))


EXCLUSIONS: Sequence[Exclusion] = (
    other_symptom,
    consequence_of_code,
    consequence_of_outage,
)


def recorded_cause(observed: Observations, causes: Sequence[State]) -> Diagnosis | None:
    """An invalid run, anomaly, limit or event was recorded. This overrides all measurements.

    If a node crashed, the verdict also names the line that panicked.
    """
    recorded = ("run", "anomaly", "recovery", "client", "event", "limit")
    cause = next((c for c in causes if c.cause.kind in recorded), None)
    if cause is None:
        return None
    crashed = cause.component in ("node_process", "stack")
    panic = next((f for f in observed.suspects if crashed and f.kind == "panic"), None)
    return observed.to_resource(cause, panic=panic)


def code_behind_link(observed: Observations, causes: Sequence[State]) -> Diagnosis | None:
    """The run suggests a bad link or cold start, but strong evidence points to slow code."""
    cause = _link_or_start(causes)
    code = (f for f in _firm(observed) if cause and _slows_down(f, cause.nodes))
    return next((replace(observed.to_code(f), contested=True) for f in code), None)


def link_or_start(observed: Observations, causes: Sequence[State]) -> Diagnosis | None:
    """A bad link or a cold start was detected. Either can make correct code look slow."""
    cause = _link_or_start(causes)
    return observed.to_measured(cause) if cause else None


def firm_code(observed: Observations, _: Sequence[State]) -> Diagnosis | None:
    """A line of code explains the symptom, and a slow disk or host cannot have this effect."""
    return next(map(observed.to_code, _firm(observed)), None)


def healthy(observed: Observations, _: Sequence[State]) -> Diagnosis | None:
    """All criteria are met, and all required checks passed."""
    all_clear = (
        observed.symptom.kind == "none" and observed.all_checked and observed.has_complete_evidence
    )
    return Diagnosis(HEALTHY, "none") if all_clear else None


def no_symptom(observed: Observations, _: Sequence[State]) -> Diagnosis | None:
    """No symptom is known, but there is not enough evidence to call the run healthy."""
    return None if observed.symptom.kind in UNEXPLAINED else Diagnosis(ABSTAIN, "none")


def bottleneck_of_stage(observed: Observations, causes: Sequence[State]) -> Diagnosis | None:
    """A slow stage uses a resource that is at its limit. The slowest stage is checked first."""
    served = ((c, s) for s in observed.stages for c in causes if s in c.cause.entry.serves)
    return next((observed.to_measured(cause, stage) for cause, stage in served), None)


def other_bottleneck(observed: Observations, causes: Sequence[State]) -> Diagnosis | None:
    """A resource is at its limit. It belongs to no single stage, or no stage was measured."""
    unmeasured = not observed.stages and not observed.fast
    possible = (cause for cause in causes if unmeasured or not cause.cause.entry.serves)
    return next(map(observed.to_measured, possible), None)


def weak_code(observed: Observations, _: Sequence[State]) -> Diagnosis | None:
    """A line of code explains the symptom. So would a slow disk or host, but none was found."""
    return next(map(observed.to_code, observed.suspects), None)


def unexplained(observed: Observations, _: Sequence[State]) -> Diagnosis | None:
    """No cause was confirmed, so the verdict only shows where messages spend their time."""
    return observed.open()


RULES: Sequence[Rule] = (
    recorded_cause,
    code_behind_link,
    link_or_start,
    firm_code,
    healthy,
    no_symptom,
    bottleneck_of_stage,
    other_bottleneck,
    weak_code,
    unexplained,
)


def decide(observed: Observations) -> Diagnosis:
    """Return the diagnosis of the first rule that applies. The last one always does."""
    causes = [c for c in observed.holding if not any(out(observed, c) for out in EXCLUSIONS)]
    answers = ((rule.__name__, rule(observed, causes)) for rule in RULES)
    return next(replace(diagnosis, rule=name) for name, diagnosis in answers if diagnosis)


def reasons() -> dict[str, str]:
    """Return the docstring of each exclusion and rule on one line, by name and in their order."""
    both: list[Exclusion | Rule] = [*EXCLUSIONS, *RULES]
    return {each.__name__: " ".join((inspect.getdoc(each) or "").split()) for each in both}


def _link_or_start(causes: Sequence[State]) -> State | None:
    return next((cause for cause in causes if cause.cause.kind in ("link", "start")), None)


def _firm(observed: Observations) -> list[Finding]:
    return [finding for finding in observed.suspects if finding.proof is Proof.FIRM]


def _slows_down(finding: Finding, nodes: tuple[str, ...]) -> bool:
    """Return whether a line of code can explain why these nodes seem to have a slow network.

    The finding must affect exactly these nodes, or be a CPU finding on all nodes. A broken link
    looks different: goroutines wait on both sides, and only the peers spend CPU time on retries.
    """
    if not finding.nodes:
        return finding.kind == "cpu" and bool(nodes)
    return finding.kind != "error" and finding.nodes == nodes
