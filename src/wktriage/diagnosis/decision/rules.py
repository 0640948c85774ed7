"""Which cause wins: the first of :data:`RULES` that applies decides.

A rule's name goes into the verdict, and its docstring into ``wktriage explain`` and the reference
page. There is no cause by elimination: if nothing is proven, the path ends where the time is.
``python -m tools.accuracy.ablation`` shows which recordings each rule decides.
"""

from __future__ import annotations

import inspect
from collections.abc import Callable, Sequence
from dataclasses import replace

from wktriage.core.categories import ABSTAIN, HEALTHY
from wktriage.diagnosis.decision.causes import State
from wktriage.diagnosis.decision.drilldown import UNEXPLAINED, Descent, Diagnosis
from wktriage.diagnosis.findings.finding import Finding, Proof

Exclusion = Callable[[Descent, State], bool]
"""Says whether a cause that holds is out of the question."""

Rule = Callable[[Descent, Sequence[State]], Diagnosis | None]
"""Gets the causes that hold and are not excluded, in their order; None if it does not apply."""


def other_symptom(descent: Descent, cause: State) -> bool:
    """The cause has no category for this symptom, so it can't explain it."""
    return descent.category(cause) is None


def began_late(descent: Descent, cause: State) -> bool:
    """The cause began clearly after the symptom, and another one that holds did not."""
    return descent.is_late(cause) and not all(map(descent.is_late, descent.holding))


def consequence_of_code(descent: Descent, cause: State) -> bool:
    """Slow code has the same effect, such as a busy pool, and the profiles show such code."""
    return cause.cause.entry.consequence and bool(descent.suspects)


EXCLUSIONS: Sequence[Exclusion] = (other_symptom, began_late, consequence_of_code)


def recorded_cause(descent: Descent, causes: Sequence[State]) -> Diagnosis | None:
    """An invalid run, a limit or an event was recorded, which counts more than any measurement.

    If a node crashed, the line that panicked is named, too.
    """
    cause = next((c for c in causes if c.cause.kind in ("run", "client", "event", "limit")), None)
    if cause is None:
        return None
    crashed = cause.component in ("node_process", "stack")
    panic = next((f for f in descent.suspects if crashed and f.kind == "panic"), None)
    return descent.to_resource(cause, panic=panic)


def code_behind_link(descent: Descent, causes: Sequence[State]) -> Diagnosis | None:
    """Nodes look far away or cold, but firm evidence shows code that slows down just these."""
    cause = _link_or_start(causes)
    code = (f for f in _firm(descent) if cause and _slows_down(f, cause.nodes))
    return next((replace(descent.to_code(f), contested=True) for f in code), None)


def link_or_start(descent: Descent, causes: Sequence[State]) -> Diagnosis | None:
    """A bad link or a cold start blocks goroutines, too, so it comes before other code."""
    cause = _link_or_start(causes)
    return descent.to_measured(cause) if cause else None


def firm_code(descent: Descent, _: Sequence[State]) -> Diagnosis | None:
    """A line of code accounts for the symptom, and no slow disk or host would look the same."""
    return next(map(descent.to_code, _firm(descent)), None)


def healthy(descent: Descent, _: Sequence[State]) -> Diagnosis | None:
    """All criteria are met, every check that was due was made, and the evidence is whole."""
    all_clear = descent.symptom.kind == "none" and descent.all_checked and descent.is_whole
    return Diagnosis(HEALTHY, "none") if all_clear else None


def no_symptom(descent: Descent, _: Sequence[State]) -> Diagnosis | None:
    """There is no known symptom to explain, and not enough evidence for an all-clear."""
    return None if descent.symptom.kind in UNEXPLAINED else Diagnosis(ABSTAIN, "none")


def bottleneck_of_stage(descent: Descent, causes: Sequence[State]) -> Diagnosis | None:
    """A resource is at its limit that serves a slow stage. The slowest stage is tried first."""
    served = ((c, s) for s in descent.stages for c in causes if s in c.cause.entry.serves)
    return next((descent.to_measured(cause, stage) for cause, stage in served), None)


def other_bottleneck(descent: Descent, causes: Sequence[State]) -> Diagnosis | None:
    """A resource is at its limit that belongs to no single stage, or no stage was measured."""
    unmeasured = not descent.stages and not descent.fast
    possible = (cause for cause in causes if unmeasured or not cause.cause.entry.serves)
    return next(map(descent.to_measured, possible), None)


def weak_code(descent: Descent, _: Sequence[State]) -> Diagnosis | None:
    """A line of code accounts for the symptom. A slow disk or host could, too, but none is seen."""
    return next(map(descent.to_code, descent.suspects), None)


def unexplained(descent: Descent, _: Sequence[State]) -> Diagnosis | None:
    """No cause has evidence of its own, so the verdict only says where the time goes."""
    return descent.open()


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


def decide(descent: Descent) -> Diagnosis:
    """Return the diagnosis of the first rule that applies. The last one always does."""
    causes = [c for c in descent.holding if not any(out(descent, c) for out in EXCLUSIONS)]
    answers = ((rule.__name__, rule(descent, causes)) for rule in RULES)
    return next(replace(diagnosis, rule=name) for name, diagnosis in answers if diagnosis)


def reasons() -> dict[str, str]:
    """Return the reason of each exclusion and rule, by name and in their order."""
    both: list[Exclusion | Rule] = [*EXCLUSIONS, *RULES]
    return {each.__name__: " ".join((inspect.getdoc(each) or "").split()) for each in both}


def _link_or_start(causes: Sequence[State]) -> State | None:
    return next((cause for cause in causes if cause.cause.kind in ("link", "start")), None)


def _firm(descent: Descent) -> list[Finding]:
    return [finding for finding in descent.suspects if finding.proof is Proof.FIRM]


def _slows_down(finding: Finding, nodes: tuple[str, ...]) -> bool:
    """Return whether a line of code can make these nodes look far away.

    It must be on just these nodes, or use up the CPU of all. A cut link makes goroutines wait on
    both of its sides, and only the peers spin and retry.
    """
    if not finding.nodes:
        return finding.kind == "cpu" and bool(nodes)
    return finding.kind != "error" and finding.nodes == nodes
