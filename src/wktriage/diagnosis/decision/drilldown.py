"""Follows a symptom to its cause: first to the slow stage, then to a resource or a line of code.

This is drill-down analysis (Gregg, *Systems Performance*). For example: a send takes 900 ms, of
which 800 ms pass in the queue of the append pool, whose workers are all busy.

The rules in ``rules.py`` get :class:`Observations`, and return a :class:`Diagnosis`.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, replace
from functools import cached_property

from wktriage.core.categories import ABSTAIN, HEALTHY
from wktriage.core.model import Citation, SignalSet, Tri
from wktriage.core.times import parse_time
from wktriage.diagnosis.decision.breakdown import COMPONENTS, STAGES, Breakdown, sources_of
from wktriage.diagnosis.decision.causes import State
from wktriage.diagnosis.decision.checks import Gap
from wktriage.diagnosis.decision.symptom import (
    ANOMALY,
    CAPACITY,
    DELIVERIES,
    FAILED_RECEIVES,
    FAILED_SENDS,
    MISCOUNTED,
    NO_IMPACT,
    RECOVERY,
    SLOW,
    Symptom,
    SymptomKind,
)
from wktriage.diagnosis.document import Level
from wktriage.diagnosis.findings.finding import LEAKS, WAITS, Finding, Proof
from wktriage.diagnosis.signals.deliveries import LOST, REPEATED
from wktriage.diagnosis.signals.hosts import BUSY_CPU_SHARE

UNEXPLAINED = {
    FAILED_SENDS: "send_path",
    FAILED_RECEIVES: "delivery_path",
    CAPACITY: "server_hot_path",
    DELIVERIES: "delivery_path",
    MISCOUNTED: "delivery_path",
    ANOMALY: "delivery_path",
    RECOVERY: "delivery_path",
}
"""The category for each symptom if no rule names another."""


MIN_COVERED_SHARE = 0.8
"""Share of the window that the simulator's counters must cover before a run is called healthy."""

LATE_S = 10.0
"""An event that starts so many seconds after the symptom did not cause it. Less can be normal: a
stopped node refuses sends for up to 10 s before it ends (the container engine's timeout)."""


OUTSIDE_P99_RATIO = 2.5
"""From this ratio of the clients' p99 to the servers', most of it passes outside the servers.
Theirs is read from buckets whose limits are up to 2.5 times apart."""

USUAL_CREATION_S = 0.75
"""WuKongIM's gate creates channels on purpose. In its green runs, that takes 0.55 s each."""

DELIVERY = "delivery"
"""The stage after the sendack: from the commit to the receiver."""

TITLES = {**STAGES, DELIVERY: "between commit and receiver"}


@dataclass(frozen=True)
class Hop:
    """One step from the symptom to its cause, with the mean seconds that a message spends there.

    ``name`` is the kind of symptom, the stage, the cause or the function.
    """

    level: Level
    name: str
    seconds: float | None
    citations: tuple[Citation, ...]


@dataclass(frozen=True)
class Diagnosis:
    """The answer of a rule: its ``path``, which ends at a ``cause``, at ``code``, or open.

    A node that crashed has both: the event, and the line that panicked. ``others`` are other causes
    that hold, in their order. ``contested``: the evidence fits both code and a resource.
    ``miscounted``: it is open, but the step that loses or repeats deliveries is known.
    ``rule`` is the name of the rule that decided.
    """

    category: str
    component: str
    cause: State | None = None
    others: tuple[State, ...] = ()
    code: Finding | None = None
    path: tuple[Hop, ...] = ()
    contested: bool = False
    miscounted: bool = False
    rule: str = ""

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
        """Failures of further nodes, each node once: one dead node must not hide another.

        There are only any beside a cause of the kind "run" or "event" that does not hold on all
        nodes, and none if they may just follow from a failed or interrupted start.
        """
        if self.cause is None or self.kind not in ("run", "event") or self.cause.everywhere:
            return ()
        # Nodes that are still starting don't answer, either.
        if self.cause.element == "interrupted_start":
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
        """Whether too much load or contention is the problem, and not a failure or a defect."""
        if self.cause is None:
            return not (self.code or self.miscounted or self.category in (HEALTHY, ABSTAIN))
        return self.cause.cause.entry.by_load


@dataclass(frozen=True)
class Observations:
    """All that was measured and found in a bundle, before anything is decided.

    ``states`` says of each known cause whether it holds, in the order in which causes are tried.
    ``findings`` are lines of code, the most important first. ``gaps`` are checks that could not be
    made. ``changes`` are functions that cost more than in the reference run: they are worth fixing,
    but never the cause, since one pair of runs proves nothing.
    """

    symptom: Symptom
    breakdown: Breakdown
    signals: SignalSet
    states: Sequence[State]
    findings: Sequence[Finding] = ()
    gaps: Sequence[Gap] = ()
    changes: Sequence[Finding] = ()

    @property
    def all_checked(self) -> bool:
        """Whether every check could be made that this kind of run requires."""
        return not any(gap.due for gap in self.gaps)

    @cached_property
    def holding(self) -> list[State]:
        """The causes whose condition holds."""
        return [state for state in self.states if state.tri is Tri.YES]

    @cached_property
    def suspects(self) -> list[Finding]:
        """The findings that can account for the symptom."""
        return [finding for finding in self.findings if self._explained_by(finding)]

    @property
    def slow(self) -> bool:
        """Whether a latency criterion is missed, unless most of the p99 is outside the servers."""
        outside = (self.signals.number("client_p99_vs_servers") or 0.0) >= OUTSIDE_P99_RATIO
        return self.symptom.missed[SLOW] is Tri.YES and not outside

    @property
    def fast(self) -> bool:
        """Whether no slow stage can explain the symptom.

        That needs a measured time in the servers, sends that are not :attr:`slow`, and a symptom
        other than capacity.
        """
        timed = self.signals.value("send_server_latency_mean") is not None
        return self.symptom.kind != CAPACITY and timed and not self.slow

    @property
    def stages(self) -> list[str]:
        """The stages that can explain the symptom, slowest first."""
        if self.symptom.kind in (DELIVERIES, MISCOUNTED, ANOMALY, RECOVERY):
            return [DELIVERY] * ("delivery_delay" in self.symptom.deliveries)
        return [] if self.fast or self.symptom.kind == FAILED_RECEIVES else self.breakdown.slowest()

    @property
    def server_stage(self) -> str:
        """The slowest stage inside the servers that is not slow by design, or ""."""
        creation = self.signals.number("gate_creation_mean")
        usual = ("client", "create") if creation and creation <= USUAL_CREATION_S else ("client",)
        return next((stage for stage in self.stages if stage not in usual), "")

    @property
    def is_whole(self) -> bool:
        """Whether there is enough evidence to call a run healthy that meets its criteria.

        The simulator's counters must cover ``MIN_COVERED_SHARE`` of the window; without a
        simulator, each node's failed sends must be known. A last error or a panic rules it out.
        After a requested fault, the simulator does not matter.
        """
        if self.signals.value("fault_took_effect"):
            return True
        covered = self.signals.value("publication_coverage")
        # None means that there was no simulator. Then only each node knows about its own users.
        if covered is None:
            seen = all(
                self.signals.value("sendack_errors", n) is not None for n in self.signals.nodes
            )
        else:
            seen = isinstance(covered, int | float) and covered >= MIN_COVERED_SHARE
        return seen and not any(map(self.signals.value, ("last_error_seen", "node_panics")))

    def category(self, state: State) -> str | None:
        """Return the verdict's category if this cause explains the symptom; None if it can't.

        If the kind of the symptom is unknown, all possible kinds must have the same category.
        """
        kinds: set[SymptomKind] = {self.symptom.kind if self.symptom.kind != "none" else NO_IMPACT}
        if self.symptom.kind == DELIVERIES:
            # The simulator's limits are no reason for the servers to deliver late.
            kinds = {NO_IMPACT if state.cause.kind == "client" else CAPACITY}
        if self.symptom.kind == MISCOUNTED and state.category(MISCOUNTED) is None:
            # An event can lose deliveries, and so can a link that they cross. Limits only delay.
            crossed = self.signals.value("step_of_loss") in ("bound", "received")
            loses = state.cause.kind == "event" or (state.cause.kind == "link" and crossed)
            kinds = {FAILED_RECEIVES if loses else NO_IMPACT}
        if self.symptom.kind == ANOMALY:
            kinds = {FAILED_RECEIVES if state.disrupts_clients else NO_IMPACT}
        if self.symptom.kind == "unknown":
            kinds = {k for k, tri in self.symptom.dominant.items() if tri is not Tri.NO} or kinds
        answers = {state.category(kind) for kind in kinds}
        return answers.pop() if len(answers) == 1 else None

    def is_late(self, state: State) -> bool:
        """Return whether all signs of a cause started clearly after the symptom."""
        onsets = [
            parse_time(s.since)
            for n in self.symptom.signs
            if (s := self.signals.get(n)) is not None
        ]
        shown = [leaf for leaf in state.evaluation.leaves if leaf.result is Tri.YES]
        seen = [parse_time(leaf.since_not_before) for leaf in shown]
        first = min((moment for moment in onsets if moment is not None), default=None)
        return (
            first is not None
            and bool(seen)
            and all(m is not None and m > first + LATE_S for m in seen)
        )

    def _fills_host(self, finding: Finding) -> bool:
        """Return whether a function takes the CPU of a host that the cluster itself keeps busy."""
        ours, whole = (self.signals.number(n) for n in ("containers_cpu_of_host", "host_cpu_busy"))
        return finding.kind == "cpu" and (ours or whole or 0.0) >= BUSY_CPU_SHARE

    def _explained_by(self, finding: Finding) -> bool:
        """Return whether a line of code can account for the symptom.

        It needs a proof, and must fit: a panic always does, an error if messages fail, and a leak
        only if none fail or are late. Waits and CPU time never explain lost or repeated deliveries.
        """
        kind = self.symptom.kind
        if not finding.proof or finding.kind == "panic":
            return bool(finding.proof)
        if finding.kind in LEAKS:
            # While messages are held up, they and their goroutines add up without any leak.
            return kind in ("none", MISCOUNTED)
        if finding.kind == "error":
            return kind in (FAILED_SENDS, FAILED_RECEIVES)
        if kind not in UNEXPLAINED or kind in (MISCOUNTED, ANOMALY, RECOVERY):
            return False
        if finding.kind == "stuck" or self.slow or self._fills_host(finding):
            return True
        if finding.kind == "cpu":
            return kind in (CAPACITY, DELIVERIES)
        # Sends are fast enough: only a wait that is not part of their time can be the reason.
        send = self.signals.number("send_server_latency_mean")
        return bool(send and finding.per_message and finding.per_message > 2 * send)

    def to_resource(self, state: State, stage: str = "", panic: Finding | None = None) -> Diagnosis:
        """Return the diagnosis that blames a known cause: an event, a limit or a resource.

        ``stage`` is the stage of a message that it slows down, if any; ``panic`` the crashed line.
        """
        measure = state.cause.entry.seconds
        seconds = self.signals.number(measure) if measure else None
        path = (*self._to_stage(stage), Hop("resource", state.element, seconds, state.citations))
        category = str(self.category(state))
        others = tuple(other for other in self.holding if other is not state)
        return Diagnosis(category, state.component, state, others, panic, path + _code_hop(panic))

    def to_measured(self, state: State, stage: str = "") -> Diagnosis:
        """Return the diagnosis that blames a resource which was measured to be slow.

        It is marked as contested if a line of code could explain the symptom as well.
        """
        contested = any(finding.kind != "error" for finding in self.suspects)
        return replace(self.to_resource(state, stage), contested=contested)

    def to_code(self, finding: Finding) -> Diagnosis:
        """Return the diagnosis that blames this finding's line of the server's code."""
        timed = finding.kind in (*WAITS, "cpu")
        path = self._to_stage(self.server_stage if timed else "") + _code_hop(finding)
        # A leak is a symptom of its own, and has nothing to do with lost deliveries.
        own = "send_path" if finding.kind == "panic" else "server_hot_path"
        category = own if finding.kind in LEAKS else UNEXPLAINED.get(self.symptom.kind, own)
        return Diagnosis(
            category,
            finding.component,
            None,
            tuple(self.holding),
            finding,
            path,
            finding.proof is Proof.WEAK,
        )

    def open(self) -> Diagnosis:
        """Return a diagnosis without a cause: only the symptom and the slowest stage.

        It abstains if capacity falls short although the servers are not slow.
        """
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
        counted = kind == MISCOUNTED and not {LOST, REPEATED}.isdisjoint(self.symptom.deliveries)
        others, path = tuple(self.holding), self._to_stage(stage)
        return Diagnosis(category, component, None, others, None, path, miscounted=counted)

    def _to_stage(self, stage: str) -> tuple[Hop, ...]:
        def cited(*names: str) -> tuple[Citation, ...]:
            known = filter(None, map(self.signals.get, names))
            return tuple(citation for signal in known for citation in signal.citations[:2])[:4]

        account, signs = self.breakdown.cluster, self.symptom.as_dict()["signs"]
        if stage == DELIVERY:
            whole = seconds = self.signals.number("delivery_delay")
            sources: tuple[str, ...] = ("delivery_delay",)
        else:
            whole, seconds = account.whole if stage else None, account.stages.get(stage)
            sources = sources_of(stage)
        hops = [Hop("symptom", self.symptom.kind, whole, cited(*signs))] if signs else []
        return (*hops, Hop("stage", stage, seconds, cited(*sources))) if stage else tuple(hops)


def _code_hop(finding: Finding | None) -> tuple[Hop, ...]:
    if finding is None:
        return ()
    seconds = finding.per_message if finding.kind in (*WAITS, "cpu") else None
    return (Hop("code", finding.frame.function or finding.frame.file, seconds, finding.citations),)
