"""The result of the decision: the diagnosis, where and since when, and how sure it is."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from functools import cached_property
from typing import Any

from wktriage.bundle import layout
from wktriage.bundle.bundle import Bundle
from wktriage.core.categories import ABSTAIN, COMPONENTS, HEALTHY
from wktriage.core.model import Tri
from wktriage.diagnosis.decision import rules, worth_fixing
from wktriage.diagnosis.decision.checks import Gap
from wktriage.diagnosis.decision.drilldown import Descent, Diagnosis
from wktriage.diagnosis.decision.symptom import ANY, FAILED_SENDS
from wktriage.diagnosis.findings import ranking
from wktriage.diagnosis.findings.finding import Finding
from wktriage.diagnosis.signals.deliveries import read_deliveries
from wktriage.diagnosis.signals.hosts import FULL
from wktriage.diagnosis.text import POSSIBLE, clean

BASELINE = "references/baseline.json"

CONFIDENCE = dict.fromkeys((HEALTHY, "run", "client", "event", "limit"), 0.95)
CONFIDENCE |= {"code": 0.9, "link": 0.9, "start": 0.85, "wait": 0.85}
"""How often a verdict is right if no evidence is missing, by the kind of its cause."""
CONFIDENCE_UNEXPLAINED, CONFIDENCE_ON_FULL_HOST, MIN_CONFIDENCE = 0.4, 0.8, 0.05
CONFIDENCE_OF_STEP = 0.9
"""For the step at which deliveries are lost or repeated, which is counted and not inferred."""
CONFIDENCE_IF_CONTESTED = 0.7
"""If the evidence fits both a line of code and a slow disk, link or host."""
CONFIDENCE_IF_HIDDEN = 0.7
"""If evidence is missing that could have shown another cause: possible, but not likely."""


@dataclass(frozen=True, kw_only=True)
class Decision(Descent):
    """What is decided about a bundle, whose ``gaps`` are the checks that could not be made.

    The ``changes`` since its reference are worth fixing, but one pair of runs decides nothing.
    """

    bundle: Bundle
    gaps: Sequence[Gap]
    changes: Sequence[Finding] = ()

    @cached_property
    def diagnosis(self) -> Diagnosis:
        """The path from the symptom to the cause."""
        return rules.decide(self)

    @cached_property
    def worth_fixing(self) -> list[Finding]:
        """The findings that are worth fixing, the cause first."""
        return worth_fixing.select(self.diagnosis, [*self.changes, *self.findings])

    @property
    def lead(self) -> Finding | None:
        """The line of code that is the cause, or else the first that is worth fixing."""
        return self.diagnosis.code or next(iter(self.worth_fixing), None)

    @cached_property
    def listed(self) -> list[Finding]:
        """The findings that a verdict shows. Those that are worth fixing are among them."""
        first = ranking.listed(self.findings, self.diagnosis.code)
        after_cause = 1 if self.diagnosis.code else 0
        first[after_cause:after_cause] = (f for f in self.worth_fixing if f.changed)
        return first + [finding for finding in self.worth_fixing if finding not in first]

    @property
    def failed_baseline(self) -> Mapping[str, Any]:
        """What the bundle has of its baseline's verdict if that is the cause; else empty."""
        cause = self.diagnosis.cause
        failed = cause is not None and cause.element == "baseline_failed"
        return (self.bundle.read_json(BASELINE) or {}) if failed else {}

    @property
    def component(self) -> str:
        """The part that is at fault; for a failed baseline, that of its verdict."""
        if self.bundle.only_clients and self.diagnosis.cause is None:
            return "none"
        named = self.failed_baseline.get("component")
        return str(named) if named in COMPONENTS else self.diagnosis.component

    @property
    def nodes(self) -> tuple[str, ...]:
        """The nodes at fault; for a failed baseline, those of its verdict."""
        named = self.failed_baseline.get("nodes")
        if isinstance(named, list):
            return tuple(clean(node, 80) for node in named[:50])
        if self.diagnosis.miscounted and (account := read_deliveries(self.bundle).account):
            return tuple(dict.fromkeys(each.node for each in account.miscounts if each.node))
        return self.diagnosis.nodes

    @property
    def since(self) -> tuple[str | None, str | None]:
        """The latest and earliest possible start of the problem, from symptom and cause."""
        diagnosis = self.diagnosis
        if diagnosis.category == HEALTHY:
            return None, None
        # A mean has no start, and the worst interval need not be the first that fell short.
        signs = [
            self.signals.get("intervals_below_offer_ratio" if "achieved_rate" in name else name)
            for name in self.symptom.signs or self.symptom.deliveries
        ]
        known = [(s.since, s.since_not_before or s.since) for s in signs if s and s.since]
        dated = diagnosis.cause.moments if diagnosis.cause else []
        # A recorded event has its own time; the symptom is only seen every ten seconds.
        known = dated if dated and diagnosis.kind == "event" else known + dated
        if not known and (onset := self.symptom.since):
            known = [(onset, self.symptom.since_not_before or onset)]
        # ISO times in UTC with equal precision sort as text.
        return min(known) if known else (None, None)

    @property
    def unchecked(self) -> list[Gap]:
        """The checks that were due and not made, if nothing else speaks against a healthy run."""
        undecided = self.diagnosis.category == ABSTAIN and self.diagnosis.cause is None
        return [gap for gap in self.gaps if gap.due and undecided and self.symptom.kind == "none"]

    @cached_property
    def confidence(self) -> float:
        """The confidence of the verdict, as a probability (0 to 1)."""
        kind = self.diagnosis.kind
        if not kind and self.diagnosis.category == ABSTAIN:
            return MIN_CONFIDENCE
        # Without a known cause, most of the time must pass in the part that is named.
        where = self.diagnosis.stage if self.diagnosis.cause is None else ""
        unexplained = POSSIBLE if self.breakdown.holds_most(where) else CONFIDENCE_UNEXPLAINED
        confidence = CONFIDENCE.get(kind or self.diagnosis.category, unexplained)
        if self.diagnosis.miscounted:
            confidence = CONFIDENCE_OF_STEP
        busy, cause = self.signals.number("host_cpu_busy"), self.diagnosis.cause
        full = busy is not None and busy >= FULL
        inferred = kind in ("link", "start", "wait") or (cause and cause.cause.entry.inferred)
        by_host = self.diagnosis.category == "local_capacity"
        # Missing routes are counted, however slow the host is.
        counted = self.diagnosis.component == "presence"
        if inferred and not counted and (self._may_hide_a_defect if by_host else full):
            confidence = min(confidence, CONFIDENCE_ON_FULL_HOST)
        # Times since the nodes started are a mix of the window and what came before it.
        if kind == "wait" and self.bundle.scraped_once:
            confidence = min(confidence, POSSIBLE)
        if self.diagnosis.contested:
            confidence = min(confidence, CONFIDENCE_IF_CONTESTED)
        confidence *= 1 - self._damage
        if self._may_hide_a_cause:
            confidence = min(confidence, CONFIDENCE_IF_HIDDEN)
        return round(max(MIN_CONFIDENCE, confidence), 2)

    @property
    def _may_hide_a_cause(self) -> bool:
        """Whether evidence is missing that could have shown a cause which comes before this one."""
        kind, cause = self.diagnosis.kind, self.diagnosis.cause
        # A leak is only ever the cause of a run without a symptom.
        doubts = {gap.check for gap in self.gaps if gap.may_hide} - {"heap_leaks"}
        never_ran = kind == "run" or self.signals.value("sim_ever_running") is False
        if never_ran or self.diagnosis.category == HEALTHY:
            return "run" in doubts
        # Without the sends' metrics, a category that depends on the symptom is a guess.
        guessed = self.symptom.kind == "unknown" and "sends" in doubts
        if guessed and cause is not None and ANY not in cause.cause.entry.category:
            return True
        # Only another event comes before a recorded one, and no profile or other metric shows that.
        if kind == "event" and cause is not None and not cause.cause.entry.inferred:
            # What happened to a node's process stays true if another node restarted unseen.
            restarts = set() if self.diagnosis.component == "node_process" else {"connections"}
            return bool(doubts & {"run", "samples", "logs", *restarts})
        return bool(doubts)

    @property
    def _may_hide_a_defect(self) -> bool:
        """Whether the run might fail with enough CPU, too.

        That is only unlikely if the load itself fills the host, no send fails, and the CPU was
        profiled and no function stands out. Beside other programs, every wait is long anyway.
        """
        listed = [finding for finding in self.listed if not finding.changed]
        return (
            not self.diagnosis.by_load
            or self.symptom.missed[FAILED_SENDS] is Tri.YES
            or not any(finding.kind == "cpu" for finding in listed)
            or any(map(ranking.stands_out, listed))
        )

    @property
    def _damage(self) -> float:
        """How much of the evidence is missing or damaged (0 to 1)."""
        bundle, counts = self.bundle, self.signals
        invalid = counts.number("status_unreadable_rows") or 0.0
        samples = counts.number("status_samples") or 0.0
        unreadable = invalid / (invalid + samples) if invalid else 0.0
        # If load or nodes never started, missing scrapes are no damage.
        never_ran = self.diagnosis.kind == "run" or counts.value("sim_ever_running") is False
        # That the host of a blamed node delivered nothing is the finding, not a doubt about it.
        silent = [node for node in self.diagnosis.nodes if counts.value("node_host_silent", node)]
        gone = 0.0 if never_ran else bundle.lost(silent)
        # Notes and other files that somebody put beside the evidence take nothing away from it.
        notes = sum(not layout.is_evidence(file) for file in bundle.added)
        problems = min(0.2 * (len(bundle.problems) + len(bundle.mismatches) - notes), 0.6)
        return min(1.0, unreadable + gone + problems)
