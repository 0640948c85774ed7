"""The descent from the symptom to its cause: stage, resource, line of code.

Recorded events and limits are named as themselves. Otherwise the descent starts at the slowest
stage and ends at the first thing that has evidence of its own. A slow disk, link or host makes
goroutines pile up, too, so code comes before them only if nothing else would look like it. There
is no cause by elimination: if nothing is proven, the path ends where the time is.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, replace

from wktriage.core.categories import ABSTAIN, HEALTHY
from wktriage.core.model import Citation, SignalSet, Tri
from wktriage.core.times import parse_time
from wktriage.diagnosis import causes
from wktriage.diagnosis.breakdown import COMPONENTS, STAGES, Breakdown, sources_of
from wktriage.diagnosis.causes import State
from wktriage.diagnosis.code.location import LEAKS, WAITS, Location, Proof
from wktriage.diagnosis.document import Level
from wktriage.diagnosis.signals.hosts import BUSY
from wktriage.diagnosis.symptom import (
    CAPACITY,
    DELIVERIES,
    FAILED_RECEIVES,
    FAILED_SENDS,
    NO_IMPACT,
    SLOW,
    Symptom,
    SymptomKind,
    number,
)

UNEXPLAINED = {
    FAILED_SENDS: "send_path",
    FAILED_RECEIVES: "delivery_path",
    CAPACITY: "server_hot_path",
    DELIVERIES: "delivery_path",
}
"""The category for each symptom if no rule names another."""


COVERED = 0.8
"""Share of the window that the simulator's counters must cover before a run is called healthy."""

LATE_S = 10.0
"""An event that starts so many seconds after the symptom did not cause it. Less can be normal: a
stopped node refuses sends for up to 10 s before it ends (the container engine's timeout)."""


OUTSIDE = 2.5
"""From this ratio of the clients' p99 to the servers', most of it passes outside the servers.
Theirs is read from buckets whose limits are up to 2.5 times apart."""

DELIVERY = "delivery"
"""The stage after the sendack: from the commit to the receiver."""

TITLES = {**STAGES, DELIVERY: "between commit and receiver"}

_RECORDED = ("run", "client", "event", "limit")


@dataclass(frozen=True)
class Hop:
    """One step of the descent, with the mean seconds of a message that it accounts for.

    ``name`` is the kind of symptom, the stage, the cause or the function.
    """

    level: Level
    name: str
    seconds: float | None
    citations: tuple[Citation, ...]


@dataclass(frozen=True)
class Diagnosis:
    """The result of the descent: its ``path``, which ends at a ``cause``, at ``code``, or open.

    A node that crashed has both: the event, and the line that panicked. ``others`` are other causes
    that hold, in their order. ``contested``: the evidence fits both code and a resource.
    """

    category: str
    component: str
    cause: State | None = None
    others: tuple[State, ...] = ()
    code: Location | None = None
    path: tuple[Hop, ...] = ()
    contested: bool = False

    @property
    def stage(self) -> str:
        """The slow stage on the path, or ""."""
        return next((hop.name for hop in self.path if hop.level == "stage"), "")

    @property
    def nodes(self) -> tuple[str, ...]:
        """The nodes at fault, if any."""
        if self.cause is None and self.code is not None:
            return self.code.nodes
        states = (self.cause, *self.other_failures) if self.cause is not None else ()
        return tuple(node for state in states for node in state.nodes)

    @property
    def other_failures(self) -> tuple[State, ...]:
        """Failures of further nodes, each node once: one dead node must not hide another."""
        if self.cause is None or self.kind not in ("run", "event") or self.cause.everywhere:
            return ()
        # The peers of a node that does not start give up waiting for it, and exit.
        holding = (leaf.signal for leaf in self.cause.evaluation.leaves if leaf.result is Tri.YES)
        if self.cause.nodes and (self.cause.element == "never_ran" or "node_last_words" in holding):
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
        return self.cause.cause.kind if self.cause is not None else "code" if self.code else ""

    @property
    def by_load(self) -> bool:
        """Whether load or contention is the problem, as far as is known."""
        if self.cause is None:
            return self.code is None and self.category not in (HEALTHY, ABSTAIN)
        return self.cause.cause.entry.by_load


def find(
    symptom: Symptom,
    breakdown: Breakdown,
    signal_set: SignalSet,
    states: Sequence[State],
    locations: Sequence[Location] = (),
    *,
    all_checked: bool = True,
) -> Diagnosis:
    """Return what explains a symptom. Causes (``states``) and code are in their order.

    Without ``all_checked``, a check that was due could not be made, and the run is never healthy.
    """
    holding = [s for s in states if s.tri is Tri.YES]
    descent = _Descent(symptom, breakdown, signal_set, holding)
    suspects = [place for place in locations if descent.explained_by(place)]
    timely = [s for s in holding if not _late(s, symptom, signal_set)] or holding
    rules = [
        state
        for state in timely
        if _category(state, symptom) and not (suspects and state.cause.entry.consequence)
    ]
    for state in rules:
        if state.cause.kind in _RECORDED:
            crashed = state.component in ("node_process", "stack")
            panics = (place for place in suspects if crashed and place.kind == "panic")
            return descent.to_resource(state, "", next(panics, None))
    firm = [place for place in suspects if place.proof is Proof.FIRM]
    contested = any(place.kind != "error" for place in suspects)
    for state in rules:
        if state.cause.kind != "wait":
            for place in firm:
                if _slows_down(place, state.nodes):
                    return replace(descent.to_code(place), contested=True)
            return replace(descent.to_resource(state, ""), contested=contested)
    if firm:
        return descent.to_code(firm[0])
    if symptom.kind == "none" and all_checked and _evidence_is_whole(signal_set):
        return Diagnosis(HEALTHY, "none")
    if symptom.kind not in UNEXPLAINED:
        return Diagnosis(ABSTAIN, "none")
    for stage in [*descent.stages, ""]:
        for state in rules:
            serves: tuple[str, ...] = state.cause.entry.serves
            # If no stage was measured, any of them may be the slow one.
            if stage in serves if stage else not (serves and (descent.stages or descent.fast)):
                return replace(descent.to_resource(state, stage), contested=contested)
    return descent.to_code(suspects[0]) if suspects else descent.open()


@dataclass(frozen=True)
class _Descent:
    """The measurements that lead from a symptom to its stage, and the ways in which a path ends."""

    symptom: Symptom
    breakdown: Breakdown
    signals: SignalSet
    holding: Sequence[State]

    @property
    def slow(self) -> bool:
        """Whether sends take too long in the servers."""
        outside = (number(self.signals, "client_p99_vs_servers") or 0.0) >= OUTSIDE
        return self.symptom.missed[SLOW] is Tri.YES and not outside

    @property
    def fast(self) -> bool:
        """Whether messages fail although sends are fast, so that no stage of them is the reason."""
        timed = self.signals.value("send_server_latency_mean") is not None
        return self.symptom.kind != CAPACITY and timed and not self.slow

    @property
    def stages(self) -> list[str]:
        """The stages that can explain the symptom, slowest first."""
        if self.symptom.kind == DELIVERIES:
            return [DELIVERY] * ("delivery_delay" in self.symptom.deliveries)
        return [] if self.fast or self.symptom.kind == FAILED_RECEIVES else self.breakdown.slowest()

    @property
    def server_stage(self) -> str:
        """The slowest of them inside the servers, or ""."""
        return next((stage for stage in self.stages if stage != "client"), "")

    def fills_host(self, place: Location) -> bool:
        """Return whether a function takes the CPU of a host that the cluster itself keeps busy."""
        ours, whole = (number(self.signals, n) for n in ("containers_cpu_of_host", "host_cpu_busy"))
        return place.kind == "cpu" and (ours or whole or 0.0) >= BUSY

    def explained_by(self, place: Location) -> bool:
        """Return whether a place in the code can account for the symptom."""
        kind = self.symptom.kind
        if not place.proof or place.kind == "panic":
            return bool(place.proof)
        if place.kind in LEAKS:
            # While messages are held up, they and their goroutines pile up without any leak.
            return kind == "none"
        if place.kind == "error":
            return kind in (FAILED_SENDS, FAILED_RECEIVES)
        if kind not in UNEXPLAINED:
            return False
        if place.kind == "stuck" or self.slow or self.fills_host(place):
            return True
        if place.kind == "cpu":
            return kind in (CAPACITY, DELIVERIES)
        # Sends are fast enough: only a wait that is not part of their time can be the reason.
        send = number(self.signals, "send_server_latency_mean")
        return bool(send and place.per_message and place.per_message > 2 * send)

    def to_resource(self, state: State, stage: str, panic: Location | None = None) -> Diagnosis:
        """End at an event, a limit or a resource, which serves ``stage`` if that is not ""."""
        measure = state.cause.entry.seconds
        seconds = number(self.signals, measure) if measure else None
        path = (*self._to_stage(stage), Hop("resource", state.element, seconds, state.citations))
        category, others = str(_category(state, self.symptom)), _others(state, self.holding)
        return Diagnosis(category, state.component, state, others, panic, path + _code_hop(panic))

    def to_code(self, place: Location) -> Diagnosis:
        """End at a line of the server's code."""
        timed = place.kind in (*WAITS, "cpu")
        path = self._to_stage(self.server_stage if timed else "") + _code_hop(place)
        category = UNEXPLAINED.get(
            self.symptom.kind, "send_path" if place.kind == "panic" else "server_hot_path"
        )
        return Diagnosis(
            category,
            place.component,
            None,
            tuple(self.holding),
            place,
            path,
            place.proof is Proof.WEAK,
        )

    def open(self) -> Diagnosis:
        """End where the time is, without a cause."""
        kind, stage = self.symptom.kind, self.server_stage
        if kind == CAPACITY and not self.slow:
            # The servers are fast enough, so there is no evidence against them.
            return Diagnosis(ABSTAIN, "none", path=self._to_stage(next(iter(self.stages), "")))
        category = UNEXPLAINED[kind]
        if kind == CAPACITY and stage == "followers":
            category = "distributed_lag"
        component = (
            DELIVERY if category == "delivery_path" else COMPONENTS.get(stage, "channel_append")
        )
        return Diagnosis(
            category, component, None, tuple(self.holding), None, self._to_stage(stage)
        )

    def _to_stage(self, stage: str) -> tuple[Hop, ...]:
        def cited(*names: str) -> tuple[Citation, ...]:
            known = filter(None, map(self.signals.get, names))
            return tuple(citation for signal in known for citation in signal.citations[:2])[:4]

        account, signs = self.breakdown.cluster, (*self.symptom.signs, *self.symptom.deliveries)
        if stage == DELIVERY:
            whole = seconds = number(self.signals, "delivery_delay")
            sources: tuple[str, ...] = ("delivery_delay",)
        else:
            whole, seconds = account.whole if stage else None, account.stages.get(stage)
            sources = sources_of(stage)
        hops = [Hop("symptom", self.symptom.kind, whole, cited(*signs))] if signs else []
        return (*hops, Hop("stage", stage, seconds, cited(*sources))) if stage else tuple(hops)


def _slows_down(place: Location, nodes: tuple[str, ...]) -> bool:
    """Return whether a place can make these nodes look far away.

    It must be on just these nodes, or use up the CPU of all. A cut link makes goroutines wait on
    both of its sides, and only the peers spin and retry.
    """
    if not place.nodes:
        return place.kind == "cpu" and bool(nodes)
    return place.kind != "error" and place.nodes == nodes


def _code_hop(place: Location | None) -> tuple[Hop, ...]:
    if place is None:
        return ()
    seconds = place.per_message if place.kind in (*WAITS, "cpu") else None
    return (Hop("code", place.frame.function or place.frame.file, seconds, place.citations),)


def _evidence_is_whole(signal_set: SignalSet) -> bool:
    """Return whether there is enough evidence to call a run healthy that meets its criteria."""
    covered = signal_set.value("publication_coverage")
    # None means that there was no simulator. Then only each node knows about its own users.
    if covered is None:
        seen = all(signal_set.value("sendack_errors", n) is not None for n in signal_set.nodes)
    else:
        seen = isinstance(covered, int | float) and covered >= COVERED
    return seen and not any(map(signal_set.value, ("last_error_seen", "node_panics")))


def _category(state: State, symptom: Symptom) -> str | None:
    """Return the category for this cause and symptom, or None.

    If the kind of the symptom is unknown, all possible kinds must have the same category.
    """
    kinds: set[SymptomKind] = {symptom.kind if symptom.kind != "none" else NO_IMPACT}
    if symptom.kind == DELIVERIES:
        # The simulator's limits are no reason for the servers to deliver late.
        kinds = {NO_IMPACT if state.cause.kind == "client" else CAPACITY}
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
