"""Uses Go execution traces to find the lines of code at which messages are delayed."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from dataclasses import replace

from wktriage.diagnosis.document import Budget, Kind
from wktriage.diagnosis.findings.evidence import Evidence, cite_function
from wktriage.diagnosis.findings.finding import MIN_CAUSE_SHARE, Fact, Finding, Gain, Proof
from wktriage.diagnosis.findings.traced import TracedPair
from wktriage.diagnosis.signals.plain import SLOW_S
from wktriage.profiles.critical_path import Journey, PieceKind
from wktriage.profiles.path_costs import (
    CHOSEN_WAITS,
    COUNTS,
    Measure,
    PathChange,
    PathGroup,
    tail_only,
)

LEAST_SHARE = 0.05
"""The minimum share of the latency at which a wait is reported without a reference run. Traces are
exact, so this threshold is a third of the one for sampled waits."""

_BUDGETS: Mapping[Journey, Budget] = {"send": "send_time", "delivery": "delivery_time"}
_KINDS: Mapping[PieceKind, Kind] = {
    "timer": "sleep",
    "lock": "lock",
    "disk": "system_call",
    "syscall": "system_call",
}


class OnPath(Fact, frozen=True):
    """A wait that adds to the latency of messages, as measured in an execution trace.

    Attributes:
        measure: The measured quantity, which is either a time in seconds or a number of waits.
        now: The value in this run.
        before: The value in the reference run, or None if the runs were not compared.
    """

    journey: Journey
    kind: PieceKind
    measure: Measure
    now: float
    before: float | None


def find(evidence: Evidence) -> Iterator[Finding]:
    """Yield findings for the lines at which messages wait in the execution traces.

    Two groups of waits are reported, in this order:

    1. Waits that have grown since the reference run, unless both runs used the same code.
    2. The longest waits for timers, locks and queues, if the traces explain the measured latency.

    Standalone trace files have no measured latency. Their longest waits are reported whenever no
    reference trace is given.
    """
    paths, compared = evidence.paths, evidence.compared
    if paths is None:
        return
    if compared is None or compared.other_code:
        changed = [change.function for _, change in compared.changes] if compared else []
        changed += [change.place.function for _, change in paths.grown]
        for journey, change in paths.grown:
            finding = _finding(evidence, paths, journey, change, change.before)
            yield replace(finding, changed=1 + changed.index(change.place.function))
    if evidence.is_traced or not (evidence.bundle.window or paths.reference):
        yield from _largest(evidence, paths)


def _largest(evidence: Evidence, paths: TracedPair) -> Iterator[Finding]:
    named = {""}
    for journey, costs in paths.now.costs.items():
        least = LEAST_SHARE * costs.typical.latency.mean
        typical = (
            PathChange(place, "time", 0.0, seconds, seconds)
            for place, seconds in costs.typical.means.items()
            if place.kind in CHOSEN_WAITS and seconds >= least
        )
        for wait in sorted([*tail_only(costs), *typical], key=lambda wait: -wait.seconds):
            if wait.place.function not in named:
                named.add(wait.place.function)
                proof = _proof(journey, wait, costs.typical) if evidence.is_traced else Proof.NONE
                yield replace(_finding(evidence, paths, journey, wait, None), proof=proof)


def _proof(journey: Journey, wait: PathChange, typical: PathGroup) -> Proof:
    """Return how strongly a wait shows that the code makes messages slow.

    A timer is firm proof if it is still long after subtracting the host's scheduling delay. A lock
    is weak proof, because a slow disk or host also prolongs it. A queue proves nothing, because it
    only shows that its consumer is busy.
    """
    whole = wait.now if wait.measure == "tail" else typical.latency.mean
    # A large part of a fast delivery, or of a fast tail, can't be why sends are slow.
    matters = (journey, wait.measure) == ("send", "time") or whole >= SLOW_S
    if not matters or wait.now < MIN_CAUSE_SHARE * whole or wait.is_queueing:
        return Proof.NONE
    on_time = wait.measure == "time" and wait.now - typical.starved >= MIN_CAUSE_SHARE * whole
    return Proof.FIRM if wait.place.kind == "timer" and on_time else Proof.WEAK


def _finding(
    evidence: Evidence, paths: TracedPair, journey: Journey, wait: PathChange, before: float | None
) -> Finding:
    costs = paths.now.costs[journey]
    latency = (costs.slowest if wait.measure == "tail" else costs.typical).latency.mean
    frames = costs.frames(wait.place)
    frame = frames[0]._replace(function=wait.place.function)
    seconds = wait.seconds if wait.measure in COUNTS else wait.now
    return Finding(
        _KINDS.get(wait.place.kind, "wait"),
        frame,
        min(1.0, seconds / latency),
        (OnPath(journey, wait.place.kind, wait.measure, wait.now, before),),
        cite_function(evidence.bundle, paths.now.files.values(), frame),
        per_message=seconds,
        frames=frames,
        gain=Gain(_BUDGETS[journey], min(1.0, wait.seconds / latency), wait.seconds),
    )
