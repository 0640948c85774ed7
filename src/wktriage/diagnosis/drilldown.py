"""Finds the cause of the symptom: events and limits first, then causes of slow stages.

If no event or limit explains the symptom, the search starts at the stage that grew most compared
with the baseline, and looks for a cause that slows it down. On a host without free CPU, all nodes
are slow, so causes there need more evidence than times to blame a single node.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, replace

from wktriage.core.categories import ABSTAIN, HEALTHY
from wktriage.core.model import SignalSet, Tri
from wktriage.core.times import parse_time
from wktriage.diagnosis import causes
from wktriage.diagnosis.breakdown import COMPONENTS, Breakdown
from wktriage.diagnosis.causes import State
from wktriage.diagnosis.symptom import (
    CAPACITY,
    FAILED_RECEIVES,
    FAILED_SENDS,
    NO_IMPACT,
    SLOW,
    Symptom,
    SymptomKind,
)

UNEXPLAINED = {
    FAILED_SENDS: "send_path",
    FAILED_RECEIVES: "delivery_path",
    CAPACITY: "server_hot_path",
}
"""The category for each symptom without a known cause."""


COVERED = 0.8
"""Share of the window that the simulator's counters must cover before a run is called healthy."""

LATE_S = 10.0
"""An event that starts so many seconds after the symptom did not cause it. Less can be normal: a
stopped node refuses sends for up to 10 s before it ends (the container engine's timeout)."""


@dataclass(frozen=True)
class Diagnosis:
    """The result of the search. ``cause`` is None for a healthy run, without enough evidence, and
    if no known cause explains the symptom.

    ``stage`` is the slow stage that led to the cause, or "". ``others`` are other causes that hold,
    in their order.
    """

    category: str
    component: str
    cause: State | None = None
    stage: str = ""
    others: tuple[State, ...] = ()

    @property
    def nodes(self) -> tuple[str, ...]:
        """The nodes at fault, if any."""
        states = (self.cause, *self.other_failures) if self.cause is not None else ()
        return tuple(node for state in states for node in state.nodes)

    @property
    def other_failures(self) -> tuple[State, ...]:
        """Failures of further nodes, each node once: one dead node must not hide another."""
        if self.cause is None or self.kind not in ("run", "event") or self.cause.everywhere:
            return ()
        named, failures = set(self.cause.nodes), []
        for state in self.others:
            if state.cause.kind != "event" or state.component != "node_process":
                continue
            if nodes := tuple(node for node in state.evaluation.nodes if node not in named):
                failures.append(replace(state, nodes=nodes))
                named.update(nodes)
        return tuple(failures)

    @property
    def kind(self) -> str:
        """The kind of the cause, "" without one."""
        return self.cause.cause.kind if self.cause is not None else ""

    @property
    def by_load(self) -> bool:
        """Whether load or contention is the problem, as far as is known."""
        if self.cause is None:
            return self.category not in (HEALTHY, ABSTAIN)
        return self.cause.cause.entry.by_load


def find(
    symptom: Symptom, breakdown: Breakdown, signal_set: SignalSet, states: Sequence[State]
) -> Diagnosis:
    """Return what explains a symptom. ``states`` has all causes, in their order."""
    holding = [s for s in states if s.tri is Tri.YES]
    timely = [s for s in holding if not _late(s, symptom, signal_set)] or holding
    for state in timely:
        category = _category(state, symptom)
        if category is not None and state.cause.kind != "wait":
            return Diagnosis(category, state.component, state, "", _others(state, holding))
    if symptom.kind == "none" and _evidence_is_whole(signal_set):
        return Diagnosis(HEALTHY, "none")
    if symptom.kind not in UNEXPLAINED:
        return Diagnosis(ABSTAIN, "none")
    stages = breakdown.by_excess() if symptom.kind != FAILED_RECEIVES else []
    # If messages are fast, a slow stage can't be why they fail. With few messages, the p99 is
    # unknown.
    timed = signal_set.value("send_server_latency_mean") is not None
    fast = symptom.kind != CAPACITY and timed and symptom.missed[SLOW] is not Tri.YES
    for stage in [""] if fast else [*stages, ""]:
        for state in timely:
            serves: tuple[str, ...] = state.cause.entry.serves
            category = _category(state, symptom)
            here = stage in serves if stage else not (serves and (stages or fast))
            if state.cause.kind == "wait" and category and here:
                others = _others(state, holding)
                return Diagnosis(category, state.component, state, stage, others)
    if symptom.kind == CAPACITY and symptom.missed[SLOW] is not Tri.YES:
        # The servers are fast enough, so there is no evidence against them.
        return Diagnosis(ABSTAIN, "none")
    first = next((s for s in stages if s != "client"), "")
    component = "delivery" if symptom.kind == FAILED_RECEIVES else COMPONENTS.get(first)
    category = UNEXPLAINED[symptom.kind]
    stage = "" if fast else first
    return Diagnosis(category, component or "channel_append", None, stage, tuple(holding))


def _evidence_is_whole(signal_set: SignalSet) -> bool:
    """Return whether there is enough evidence to call a run healthy that meets its criteria."""
    covered = signal_set.value("publication_coverage")
    # None means that there was no simulator. Then only each node knows about its own users.
    if covered is None:
        seen = all(signal_set.value("sendack_errors", n) is not None for n in signal_set.nodes)
    else:
        seen = isinstance(covered, int | float) and covered >= COVERED
    return seen and signal_set.value("last_error_seen") is not True


def _category(state: State, symptom: Symptom) -> str | None:
    """Return the category for this cause and symptom, or None.

    If the kind of the symptom is unknown, all possible kinds must have the same category.
    """
    kinds: set[SymptomKind] = {symptom.kind if symptom.kind != "none" else NO_IMPACT}
    if symptom.kind == "unknown":
        kinds = {k for k, tri in symptom.dominant.items() if tri is not Tri.NO} or kinds
    answers = {state.category(kind) for kind in kinds}
    return answers.pop() if len(answers) == 1 else None


def _late(state: State, symptom: Symptom, signal_set: SignalSet) -> bool:
    """Return whether all signs of a cause started clearly after the symptom."""
    onsets = [parse_time(s.since) for n in symptom.signs if (s := signal_set.get(n)) is not None]
    shown = [leaf for leaf in state.evaluation.leaves if leaf.result is Tri.YES]
    seen = [parse_time(leaf.since_not_before) for leaf in shown]
    first = min((moment for moment in onsets if moment is not None), default=None)
    return (
        first is not None and bool(seen) and all(m is not None and m > first + LATE_S for m in seen)
    )


def _others(cause: State, holding: Iterable[State]) -> tuple[State, ...]:
    return tuple(state for state in holding if state is not cause)


def states(signal_set: SignalSet, left_out: Iterable[str] = ()) -> list[State]:
    """Check all causes, except those in ``left_out``."""
    known: Mapping[str, causes.Cause] = causes.load()
    return [c.state(signal_set) for name, c in known.items() if name not in set(left_out)]
