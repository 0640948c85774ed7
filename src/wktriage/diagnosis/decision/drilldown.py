"""Follows a symptom to its cause: first to the slow stage, then to a resource or a line of code.

This is drill-down analysis (Gregg, *Systems Performance*). For example, a send takes 900 ms. It
spends 800 ms in the queue of the append pool, because all of the pool's workers are busy.

The rules in ``rules.py`` get :class:`Observations`, and return a :class:`Diagnosis`.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, replace
from functools import cached_property

from wktriage.core.categories import ABSTAIN, HEALTHY
from wktriage.core.model import Citation, SignalSet, Tri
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

OUTSIDE_P99_RATIO = 2.5
"""If the clients' p99 is at least this multiple of the servers' p99, most of the latency is outside
the servers. The bounds of the servers' histogram buckets are up to 2.5 times apart."""

USUAL_CREATION_S = 0.75
"""The longest normal channel creation in WuKongIM's gate. Passing runs take 0.55 s on average."""

DELIVERY = "delivery"
"""The stage after the sendack: from the commit to the receiver."""

TITLES = {**STAGES, DELIVERY: "between commit and receiver"}


@dataclass(frozen=True)
class Hop:
    """One step in the explanation that leads from a symptom to its cause.

    Attributes:
        level: Whether the step is a symptom, a processing stage, a resource or a line of code.
        name: The name of the symptom, stage, resource or function.
        seconds: The mean latency that the step accounts for, if known.
    """

    level: Level
    name: str
    seconds: float | None
    citations: tuple[Citation, ...]


@dataclass(frozen=True)
class Diagnosis:
    """The type of problem that a run has, and its most likely cause.

    Attributes:
        cause: The known cause that was chosen, such as a full disk.
        others: The causes that were detected but not chosen.
        code: The line of code at fault, if any. A crash can have both ``cause`` and ``code``.
        path: The steps that lead from the symptom to the cause.
        contested: Whether slow code and a slow resource could both explain the evidence.
        miscounted: Whether counters show lost or duplicate deliveries whose cause is unknown.
        rule: The name of the rule in ``rules.py`` that produced this diagnosis.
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
        """The name of the processing stage that was found to be slow, or an empty string."""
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
        """The process failures on nodes other than the node that the diagnosis blames.

        For example, if two nodes crashed for different reasons, the second crash is listed here.
        Failures are only listed if the main cause has the kind "run" or "event". Failures that
        merely result from an unsuccessful cluster start are omitted.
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
        """The kind of cause, such as "event" or "code", or an empty string if none was found."""
        return self.cause.cause.kind if self.cause is not None else "code" if self.code else ""

    @property
    def by_load(self) -> bool:
        """Whether the problem is due to overload or contention rather than a failure or a bug."""
        if self.cause is None:
            return not (self.code or self.miscounted or self.category in (HEALTHY, ABSTAIN))
        return self.cause.cause.entry.by_load


@dataclass(frozen=True)
class Observations:
    """The measurements and findings from which the cause of a problem is chosen.

    Attributes:
        states: The result of testing for each known cause, in order of priority.
        findings: The suspicious lines of code, starting with the most important.
        gaps: The checks of the evidence that did not pass.
        changes: The functions that became more expensive since the reference run. These functions
            are never reported as the cause, because a single comparison can be wrong.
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
        """Whether all checks that this kind of run requires have passed."""
        return not any(gap.due for gap in self.gaps)

    @cached_property
    def holding(self) -> list[State]:
        """The known causes that were detected in this run."""
        return [state for state in self.states if state.tri is Tri.YES]

    @cached_property
    def suspects(self) -> list[Finding]:
        """The findings that can account for the symptom."""
        return [finding for finding in self.findings if self._explained_by(finding)]

    @property
    def slow(self) -> bool:
        """Whether the run exceeded a latency limit because of the servers.

        The value is false if the clients measured a much higher latency than the servers did.
        """
        outside = (self.signals.number("client_p99_vs_servers") or 0.0) >= OUTSIDE_P99_RATIO
        return self.symptom.missed[SLOW] is Tri.YES and not outside

    @property
    def fast(self) -> bool:
        """Whether slow send processing in the servers can be ruled out as the problem.

        The value is true if all of these conditions are met:

        - The server-side send latency was measured.
        - The servers did not cause the run to exceed a latency limit.
        - The main symptom is something other than slow or unsent messages.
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
        """The name of the slowest server stage that can explain the symptom, or an empty string.

        Channel creation is always slow in WuKongIM's CI load test, so for such runs that stage is
        only returned if it took longer than usual.
        """
        creation = self.signals.number("gate_creation_mean")
        usual = ("client", "create") if creation and creation <= USUAL_CREATION_S else ("client",)
        return next((stage for stage in self.stages if stage not in usual), "")

    @property
    def has_complete_evidence(self) -> bool:
        """Whether the run was observed well enough to be reported as healthy.

        The load generator's counters must cover at least ``MIN_COVERED_SHARE`` of the measurement.
        If no load generator ran, every node must report its number of failed sends. In addition,
        there must be no load generator error and no server panic.

        The value is always true for a run with an injected fault, which has its own checks.
        """
        if self.signals.value("fault_took_effect"):
            return True
        covered = self.signals.value("publication_coverage")
        # Without a simulator, failed sends are only visible in each node's own metrics.
        if covered is None:
            seen = all(
                self.signals.value("sendack_errors", n) is not None for n in self.signals.nodes
            )
        else:
            seen = isinstance(covered, int | float) and covered >= MIN_COVERED_SHARE
        return seen and not any(map(self.signals.value, ("last_error_seen", "node_panics")))

    def category(self, state: State) -> str | None:
        """Return the category that the verdict would have if the given cause were chosen.

        Returns None if the cause cannot explain the run's symptom. If the main symptom is unclear,
        a category is only returned when every possible symptom leads to the same category.
        """
        kinds: set[SymptomKind] = {self.symptom.kind if self.symptom.kind != "none" else NO_IMPACT}
        if self.symptom.kind == DELIVERIES:
            # A limit of the simulator cannot make the servers deliver late.
            kinds = {NO_IMPACT if state.cause.kind == "client" else CAPACITY}
        if self.symptom.kind == MISCOUNTED and state.category(MISCOUNTED) is None:
            # Events and bad links on the delivery path can lose deliveries. Limits only delay them.
            crossed = self.signals.value("step_of_loss") in ("bound", "received")
            loses = state.cause.kind == "event" or (state.cause.kind == "link" and crossed)
            kinds = {FAILED_RECEIVES if loses else NO_IMPACT}
        if self.symptom.kind == ANOMALY:
            kinds = {FAILED_RECEIVES if state.disrupts_clients else NO_IMPACT}
        if self.symptom.kind == "unknown":
            kinds = {k for k, tri in self.symptom.dominant.items() if tri is not Tri.NO} or kinds
        answers = {state.category(kind) for kind in kinds}
        return answers.pop() if len(answers) == 1 else None

    def _fills_host(self, finding: Finding) -> bool:
        """Return whether this is a CPU finding, and the cluster itself keeps the host busy."""
        ours, whole = (self.signals.number(n) for n in ("containers_cpu_of_host", "host_cpu_busy"))
        return finding.kind == "cpu" and (ours or whole or 0.0) >= BUSY_CPU_SHARE

    def _explained_by(self, finding: Finding) -> bool:
        """Return whether a line of code can account for the symptom.

        The finding needs at least weak proof. A panic explains any symptom, and an error explains
        failed messages. A leak only counts if no messages fail or are late. Waits and CPU time
        never explain lost or duplicate deliveries.
        """
        kind = self.symptom.kind
        if not finding.proof or finding.kind == "panic":
            return bool(finding.proof)
        if finding.kind in LEAKS:
            # Delayed messages accumulate memory and goroutines even without a leak.
            return kind in ("none", MISCOUNTED)
        if finding.kind == "error":
            return kind in (FAILED_SENDS, FAILED_RECEIVES)
        if kind not in UNEXPLAINED or kind in (MISCOUNTED, ANOMALY, RECOVERY):
            return False
        if finding.kind == "stuck" or self.slow or self._fills_host(finding):
            return True
        if finding.kind == "cpu":
            return kind in (CAPACITY, DELIVERIES)
        # Sends are fast enough, so only a wait outside the send path can be the cause.
        send = self.signals.number("send_server_latency_mean")
        return bool(send and finding.per_message and finding.per_message > 2 * send)

    def to_resource(self, state: State, stage: str = "", panic: Finding | None = None) -> Diagnosis:
        """Build a diagnosis that blames a known cause, such as a crash or a full disk.

        Args:
            state: The detected cause.
            stage: The processing stage that the cause slows down, if any.
            panic: The line of code that panicked, if a node crashed.
        """
        measure = state.cause.entry.seconds
        seconds = self.signals.number(measure) if measure else None
        path = (*self._to_stage(stage), Hop("resource", state.element, seconds, state.citations))
        category = str(self.category(state))
        others = tuple(other for other in self.holding if other is not state)
        return Diagnosis(category, state.component, state, others, panic, path + _code_hop(panic))

    def to_measured(self, state: State, stage: str = "") -> Diagnosis:
        """Build a diagnosis that blames a slow resource, such as a disk or a network link.

        If a line of code could also explain the symptom, the diagnosis is marked as ``contested``.
        """
        contested = any(finding.kind != "error" for finding in self.suspects)
        return replace(self.to_resource(state, stage), contested=contested)

    def to_code(self, finding: Finding) -> Diagnosis:
        """Build a diagnosis that blames the line of server code in ``finding``."""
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
        """Build the diagnosis for a problem whose cause was not found.

        The diagnosis names only the symptom and the slowest processing stage. If too few messages
        were sent but the servers responded quickly, the diagnosis is inconclusive.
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
