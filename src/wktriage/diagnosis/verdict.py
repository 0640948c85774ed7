"""Judges a bundle: signals, symptom, latency breakdown, cause, and next experiment.

The verdict depends only on the bundle, not on time, network or directory names. So the same bundle
gives the same bytes anywhere.
"""

from __future__ import annotations

import math
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, replace
from functools import cached_property
from pathlib import Path
from typing import Any, Final

from wktriage.bundle import fingerprint, layout
from wktriage.bundle.bundle import Bundle
from wktriage.bundle.files import EXCERPT_CAP
from wktriage.core.categories import ABSTAIN, COMPONENTS, HEALTHY
from wktriage.core.declarations import convert
from wktriage.core.durations import parse_rate
from wktriage.core.errors import UsageError
from wktriage.core.model import Citation, SignalSet, Tri
from wktriage.core.times import parse_time
from wktriage.diagnosis import (
    breakdown,
    checks,
    code,
    drilldown,
    eligibility,
    explanation,
    findings,
    hard_stops,
    next_experiment,
    pasted,
    predicates,
    settings,
    signals,
    symptom,
)
from wktriage.diagnosis.breakdown import Breakdown
from wktriage.diagnosis.causes import State
from wktriage.diagnosis.code.location import WAITS, Location, named
from wktriage.diagnosis.code.ranking import stands_out
from wktriage.diagnosis.document import Finding, HardStop, Measurement, Verdict
from wktriage.diagnosis.drilldown import Diagnosis
from wktriage.diagnosis.evidence_summary import evidence_lines
from wktriage.diagnosis.signals.hosts import FULL
from wktriage.diagnosis.symptom import Symptom
from wktriage.diagnosis.text import POSSIBLE, SentenceFormatter, clean, criteria
from wktriage.request import scenarios
from wktriage.request.request import NODE_ENV

SCHEMA_VERSION: Final = 2
_CITATION = frozenset(Citation("", "").as_dict())
MISMATCHES = 20
"""Most differences from the manifest that a verdict lists."""

SCENARIO_CAP = 20_000
"""Largest scenario in a bundle, in characters; the project's own have up to 900."""

SHORTEST = 20
"""Shortest window to propose, in seconds: two updates of the simulator's counters."""

CONFIDENCE = dict.fromkeys((HEALTHY, "run", "client", "event", "limit"), 0.95)
CONFIDENCE |= {"code": 0.9, "link": 0.9, "start": 0.85, "wait": 0.85}
"""How often a verdict is right if no evidence is missing, by the kind of its cause."""
CONFIDENCE_UNEXPLAINED, CONFIDENCE_ON_FULL_HOST, MIN_CONFIDENCE = 0.4, 0.8, 0.05
CONFIDENCE_IF_CONTESTED = 0.7
"""If the evidence fits both a line of code and a slow disk, link or host."""
CONFIDENCE_IF_HIDDEN = 0.7
"""If evidence is missing that could have shown another cause: possible, but not likely."""
PART = 0.1
"""From this share of the latency on, a stage is part of the symptom."""


@dataclass(frozen=True)
class Reading:
    """The results of all steps of the diagnosis of a bundle."""

    bundle: Bundle
    signals: SignalSet
    scenario: scenarios.Scenario
    symptom: Symptom
    breakdown: Breakdown
    states: Sequence[State]
    diagnosis: Diagnosis
    run: next_experiment.Run
    findings: Sequence[Location]
    locations: Sequence[Location]
    gaps: Sequence[checks.Gap]

    @property
    def formatter(self) -> SentenceFormatter:
        """Fills sentences about the cause, or in a healthy run about the first finding."""
        formatter = explanation.formatter_for(self.signals, self.diagnosis.cause)
        cause = self.diagnosis.code or next(iter(self.findings), None)
        place, error = (named(cause.frame), cause.error or "") if cause else ("", "")
        words = explanation.step_words(self.bundle, formatter.nodes, place, error)
        words["function"] = cause.frame.name if cause else ""
        return replace(formatter, words={**formatter.words, **words})

    @property
    def shown(self) -> Sequence[Location]:
        """The places that a headline may name: in a healthy run, only findings."""
        return self.findings if self.diagnosis.category == HEALTHY else self.locations

    @property
    def hypothesis(self) -> str:
        """The name of the hypothesis to test; if the cause is open, one about the slow stage."""
        diagnosis = self.diagnosis
        if diagnosis.code is not None:
            return "code_wait" if diagnosis.code.kind in WAITS else f"code_{diagnosis.code.kind}"
        if self.bundle.pasted:
            return "collect_more"
        if diagnosis.cause is not None:
            return diagnosis.cause.cause.entry.hypothesis
        if diagnosis.category == HEALTHY and self.findings:
            return "finding" if self.run.repeatable else "finding_recurs"
        if diagnosis.category == HEALTHY:
            return "still_healthy"
        if self.bundle.only_clients:
            return "measure_servers"
        if self.unchecked:
            return "unchecked"
        stage = diagnosis.stage if diagnosis.category != ABSTAIN else ""
        return _OF_OPEN_STAGES.get(stage, next_experiment.UNEXPLAINED)

    @property
    def unchecked(self) -> list[checks.Gap]:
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
        busy, cause = self.signals.value("host_cpu_busy"), self.diagnosis.cause
        full = isinstance(busy, int | float) and busy >= FULL
        inferred = kind in ("link", "start", "wait") or (cause and cause.cause.entry.inferred)
        by_host = self.diagnosis.category == "local_capacity"
        if inferred and (self._may_hide_a_defect if by_host else full):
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
        if guessed and cause is not None and symptom.ANY not in cause.cause.entry.category:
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
        profiled and no place stands out. Beside other programs, every wait is long anyway.
        """
        return (
            not self.diagnosis.by_load
            or self.symptom.missed[symptom.FAILED_SENDS] is Tri.YES
            or not any(place.kind == "cpu" for place in self.locations)
            or any(map(stands_out, self.locations))
        )

    @property
    def _damage(self) -> float:
        """How much of the evidence is missing or damaged (0 to 1)."""
        bundle, counts = self.bundle, self.signals
        invalid, samples = (
            float(value) if isinstance(value := counts.value(name), int | float) else 0.0
            for name in ("status_unreadable_rows", "status_samples")
        )
        unreadable = invalid / (invalid + samples) if invalid else 0.0
        # If load or nodes never started, missing scrapes are no damage.
        never_ran = self.diagnosis.kind == "run" or counts.value("sim_ever_running") is False
        # That the host of a blamed node delivered nothing is the finding, not a doubt about it.
        silent = [node for node in self.diagnosis.nodes if counts.value("node_host_silent", node)]
        gone = 0.0 if never_ran or bundle.pasted else bundle.lost(silent)
        # Notes and other files that somebody put beside the evidence take nothing away from it.
        notes = sum(not layout.is_evidence(file) for file in bundle.added)
        problems = min(0.2 * (len(bundle.problems) + len(bundle.mismatches) - notes), 0.6)
        return min(1.0, unreadable + gone + problems)

    @cached_property
    def differing(self) -> list[settings.Setting]:
        """The settings that differ from the defaults or the scenario's workload."""
        run = self.run
        return settings.differing(run.definition, run.workload, run.node_env)

    @cached_property
    def suspects(self) -> list[settings.Setting]:
        """The differing settings that may be the cause; none if the cause can't be a setting."""
        diagnosis = self.diagnosis
        if diagnosis.kind in _KNOWN or diagnosis.category in (HEALTHY, ABSTAIN):
            return []
        stages = [s for s in breakdown.STAGES if (self.breakdown.cluster.share(s) or 0) >= PART]
        reach = {diagnosis.component, *(breakdown.COMPONENTS[stage] for stage in stages)}
        if self.symptom.missed[symptom.FAILED_RECEIVES] is Tri.YES:
            reach |= {"delivery", "presence", "connections"}
        return settings.suspects(
            self.differing, diagnosis.component, reach, by_load=diagnosis.by_load
        )

    @property
    def isolate(self) -> bool:
        """Whether to run the isolated scenarios next: load is the problem, and it was mixed."""
        return self.diagnosis.by_load and next_experiment.must_isolate(self.run)


_OF_OPEN_STAGES = {
    "gateway": "gateway_workers",
    "followers": "replication_rpc",
    drilldown.DELIVERY: "delivery_workers",
}
"""For a slow stage without a proven cause: the hypothesis about the setting that governs it."""

_KNOWN = ("run", "event", "link")
"""Kinds of causes that are never due to a setting."""


def read(bundle: Bundle, healthy: Bundle | None = None) -> Reading:
    """Run all steps of the diagnosis. With a ``healthy`` run, code counts by what it adds to it.

    Raises UsageError if that run has a problem itself, or no pasted line is understood.
    """
    signal_set = signals.compute(bundle)
    scenario = bundle.once("scenario", lambda: _scenario(bundle))
    user_impact = symptom.of(signal_set, scenario.success)
    stages = (bundle.read_json(explanation.BASELINE) or {}).get("stages")
    times = breakdown.of(signal_set, stages if isinstance(stages, dict) else {})
    states = drilldown.states(signal_set)
    places = code.find(bundle, signal_set)
    if bundle.pasted:
        pasted.require_understood(bundle, places)
    if healthy is not None and is_lighter(healthy, bundle):
        places = code.beside_lighter(places, code.find(healthy, signals.compute(healthy)))
        bundle.inferred.append(f"code: compared with {healthy.bundle_id}, at a lower rate")
    elif healthy is not None:
        places = code.beside(places, _usual_places(healthy))
        bundle.inferred.append(f"code: compared with the healthy run {healthy.bundle_id}")
    gaps = checks.gaps(bundle, signal_set)
    all_checked = not any(gap.due for gap in gaps)
    diagnosis = drilldown.find(
        user_impact, times, signal_set, states, places, all_checked=all_checked
    )
    found = findings.of(diagnosis, places)
    places = code.listed(places, diagnosis.code)
    places += [place for place in found if place not in places]
    run = _run(bundle, signal_set, scenario)
    return Reading(
        bundle,
        signal_set,
        scenario,
        user_impact,
        times,
        states,
        diagnosis,
        run,
        found,
        places,
        gaps,
    )


def is_lighter(one: Bundle, other: Bundle) -> bool:
    """Return whether a run is like the other in everything but its lower message rate."""
    prints = [each.read_json("fingerprint.json") or {} for each in (one, other)]
    if not all(isinstance(each.get("inputs"), dict) for each in prints):
        return False
    low, high = (parse_rate(each.workload.get("rate")) for each in (one, other))
    if fingerprint.same_binaries(*prints) is False or not (low and high and low < high):
        return False
    return set(fingerprint.compare(*prints)) <= set(fingerprint.RATE)


def _usual_places(healthy: Bundle) -> list[Location]:
    """Return the places of a healthy run. A defect that it shares would cancel out."""
    reading = read(healthy)
    if reading.diagnosis.category not in (HEALTHY, ABSTAIN) or reading.diagnosis.code:
        verdict = reading.diagnosis.category.replace("_", " ")
        raise UsageError(
            f"{healthy.bundle_id} is not healthy ({verdict}), so it could hide the cause: "
            "compare with another run, or leave --healthy out"
        )
    return code.find(healthy, reading.signals)


def judge(bundle: Bundle, healthy: Bundle | None = None) -> Verdict:
    """Return the verdict of a bundle, sharpened by the profiles of a ``healthy`` run if given."""
    reading = read(bundle, healthy)
    signal_set, diagnosis, run = reading.signals, reading.diagnosis, reading.run
    category, confidence = diagnosis.category, reading.confidence
    component, nodes = _where(bundle, diagnosis)
    suspect = next(iter(reading.suspects), None)
    hypothesis, experiment = next_experiment.propose(
        reading.hypothesis, run, reading.formatter, suspect, signal_set, isolate=reading.isolate
    )
    if remedy := explanation.step_of_baseline(bundle, diagnosis, signal_set, nodes):
        experiment["action"] = remedy
    since, not_before = _since(reading)
    # A running cluster may have had its problem long before the window's first sample.
    began = bundle.window[0] + 1 if bundle.window else 0.0
    if run.mode == next_experiment.ATTACHED and (parse_time(not_before) or 0.0) <= began:
        not_before = None
    success = {"all": [reading.scenario.success, symptom.delivery_criteria(signal_set)]}
    places = explanation.code_of_baseline(bundle, diagnosis) or [
        place.as_dict(is_cause=place is diagnosis.code) for place in reading.locations
    ]
    asked = criteria(success, signal_set, signals.catalogue())
    missed = [row for row in asked if row["met"] is False]
    verdict: Verdict = {
        "schema_version": SCHEMA_VERSION,
        "bundle": bundle.bundle_id,
        "manifest_sha256": bundle.manifest_sha256,
        "mismatches": _first_of(bundle.mismatches),
        "driver": bundle.driver,
        "replay_of": bundle.replay_of,
        "headline": explanation.of_clients(bundle, diagnosis, reading.symptom, signal_set)
        or explanation.unchecked(reading.unchecked)
        or explanation.headline(bundle, diagnosis, signal_set, reading.shown, reading.gaps),
        "category": category,
        "component": component,
        "confidence": confidence,
        "nodes": list(nodes),
        "since": since,
        "since_not_before": not_before,
        "findings": [],
        "code_locations": places,
        "reasons": [
            *explanation.reasons(
                bundle, diagnosis, reading.symptom, missed, signal_set, reading.gaps
            ),
            *explanation.worth_a_look(diagnosis, reading.locations, reading.findings),
            *explanation.growing(signal_set),
        ],
        "alternatives": explanation.alternatives(
            diagnosis, reading.symptom.kind, signal_set, confidence
        ),
        "unknown": [
            *(gap.as_dict() for gap in reading.gaps),
            *explanation.unknowns(
                diagnosis, reading.states, signal_set, at_gateways=reading.symptom.at_gateways
            ),
        ],
        "missing_metrics": checks.missing_metrics(bundle),
        "hard_stops": hard_stops.of(
            signal_set,
            category=category,
            scenario=run.scenario,
            client_limited=any(
                s.cause.kind == "client" and s.tri is Tri.YES for s in reading.states
            ),
            # A suspect setting is tested before the isolated scenarios.
            isolate=reading.isolate and suspect is None,
        ),
        "hypothesis": hypothesis,
        "next_experiment": experiment,
        "fix_eligibility": eligibility.assess(
            category,
            component,
            confidence,
            nodes,
            places[0] if diagnosis.code else None,
            by_environment=bool(diagnosis.code and diagnosis.code.remedy),
        ),
        "symptom": reading.symptom.as_dict(),
        "breakdown": reading.breakdown.as_dict(),
        "walk": explanation.walk(diagnosis, reading.breakdown, signal_set),
        "causes": explanation.causes_table(diagnosis, reading.states),
        "scenario": {
            "name": run.scenario,
            "workload": dict(run.workload),
            "mode": run.mode,
            "duration_s": symptom.number(signal_set, "window_seconds"),
            "success_criteria": asked,
        },
        "settings": [setting.as_dict() for setting in reading.differing],
        "evidence": evidence_lines(bundle, signal_set, reading.locations),
        "inferred": [*bundle.inferred, *bundle.problems, *bundle.budget.statements()],
        "signals": _signal_table(signal_set),
    }
    if bundle.pasted:
        experiment = pasted.next_step(bundle, reading.locations, experiment)
        verdict["next_experiment"] = experiment
        verdict["headline"] = pasted.headline(bundle, reading.locations)
        verdict["reasons"] = pasted.reasons(bundle, reading.locations)
        verdict["evidence"]["read"] = pasted.how_read(bundle)
    plain: Verdict = _plain(verdict)
    # It has only typed values, and must not be cut off like other long texts.
    plain["next_experiment"]["command"] = experiment["command"]
    plain["next_experiment"]["experiment"] = experiment["experiment"]
    plain["findings"] = _findings(reading, verdict["hard_stops"])
    return plain


def verdict_of(path: Path) -> Verdict:
    """Return the verdict of the bundle at ``path``. Raises UsageError if it is not a bundle."""
    return judge(Bundle.open(path))


# -- parts of a verdict ---------------------------------------------------------------------------


def _findings(reading: Reading, stops: Sequence[HardStop]) -> list[Finding]:
    """Return the findings, each with its whole command."""
    testable = reading.run.repeatable and not hard_stops.before_code(stops)
    entries: list[Finding] = _plain(
        [findings.as_dict(p, p.gain) for p in reading.findings if p.gain]
    )
    for entry, place in zip(entries, reading.findings, strict=True):
        if testable and place.kind not in ("error", "panic"):
            entry["command"] = next_experiment.investigation(reading.run, place.frame.name)
    return entries


def _scenario(bundle: Bundle) -> scenarios.Scenario:
    """Return the scenario in the bundle; if it has none, use this installation's and note that."""
    where = "fingerprint.json: at /scenario"
    carried = (bundle.read_json("fingerprint.json") or {}).get("scenario")
    if carried is not None:
        try:
            if len(str(carried)) > SCENARIO_CAP:
                raise UsageError(f"{where}: is too long for a scenario")
            scenario = convert(carried, scenarios.Scenario, where)
            predicates.parse(scenario.success, f"{where}/success", signals.catalogue())
            if scenario.name == bundle.scenario:
                return scenario
            bundle.problems.append(f"{where}: is not the scenario that was run")
        except UsageError as exc:
            bundle.problems.append(str(exc)[:EXCERPT_CAP])
    # For an unknown scenario, use the general criteria of the custom one.
    name = bundle.scenario if bundle.scenario in scenarios.names() else scenarios.CUSTOM
    bundle.inferred.append(f"success criteria: those of scenario {name} of this installation")
    return scenarios.load(name)


def _run(
    bundle: Bundle, signal_set: SignalSet, scenario: scenarios.Scenario
) -> next_experiment.Run:
    manifest = bundle.manifest or {}
    accumulated = signal_set.value("mode_accumulated")
    seconds = signal_set.value("window_seconds")
    duration = round(seconds) if isinstance(seconds, (int, float)) else scenario.duration
    inputs = (bundle.shown_json("fingerprint.json") or {}).get("inputs")
    inputs = inputs if isinstance(inputs, dict) else {}
    env, rate = inputs.get("node_env"), inputs.get("connect_rate")
    env = env if isinstance(env, dict) else {}
    attached = inputs.get("mode") == next_experiment.ATTACHED or bundle.pasted
    mode = "accumulated" if accumulated is True else "clean"
    return next_experiment.Run(
        scenario=clean(bundle.scenario, 80),
        workload={
            clean(k, 40): v if isinstance(v, (int, float, bool)) or v is None else clean(v, 80)
            for k, v in sorted(bundle.workload.items())
        },
        mode=next_experiment.ATTACHED if attached else mode,
        duration=max(duration, SHORTEST),
        purpose=clean(manifest.get("purpose", "target"), 40),
        node_env={k: str(v) for k, v in env.items() if NODE_ENV.match(k)},
        refused=explanation.refused_settings(signal_set),
        bundle="" if attached else bundle.bundle_id,
        connect_rate=rate if type(rate) is int and rate > 0 else None,
        profiled=fingerprint.profiled(inputs.get("profiled")) or "after",
        # Binaries have no revision.
        replayed=bundle.replay_of is not None,
        from_checkout=inputs.get("git_revision") != "not_applicable",
        carried=scenario if scenario.name == bundle.scenario else None,
    )


def _where(bundle: Bundle, diagnosis: Diagnosis) -> tuple[str, tuple[str, ...]]:
    """Return component and nodes of the verdict; for a failed baseline, those of its verdict."""
    component, nodes = diagnosis.component, diagnosis.nodes
    if bundle.only_clients and diagnosis.cause is None:
        return "none", ()
    if diagnosis.cause is not None and diagnosis.cause.element == "baseline_failed":
        reference = bundle.read_json(explanation.BASELINE) or {}
        if reference.get("component") in COMPONENTS:
            component = str(reference["component"])
        listed = reference.get("nodes")
        if isinstance(listed, list):
            nodes = tuple(clean(n, 80) for n in listed[:50])
    return component, nodes


def _signal_table(signal_set: SignalSet) -> dict[str, Measurement]:
    """Return every signal by name, with unit, value, and the values by node."""
    entries = {}
    for name, meta in signals.catalogue().items():
        whole = signal_set.get(name)
        entry: Measurement = {"unit": meta["unit"], "value": whole.value if whole else None}
        if whole is not None and whole.since:
            entry["since"] = whole.since
        if whole is not None and whole.value is None and whole.why_unknown:
            entry["why_unknown"] = whole.why_unknown
        nodes = {n: s.value for n, s in signal_set.per_node(name).items()}
        if nodes:
            entry["nodes"] = nodes
        entries[name] = entry
    return entries


def _first_of(mismatches: Sequence[str]) -> list[str]:
    """Return the first differences from the manifest, and how many more there are."""
    more = len(mismatches) - MISMATCHES
    return [*mismatches[:MISMATCHES], *([f"and {more} more"] if more > 0 else [])]


def _since(reading: Reading) -> tuple[str | None, str | None]:
    """Return the latest and earliest possible start of the problem, from symptom and cause."""
    diagnosis, signal_set = reading.diagnosis, reading.signals
    if diagnosis.category == HEALTHY:
        return None, None
    signs = [signal_set.get(n) for n in reading.symptom.signs if not n.startswith("worst_")]
    known = [(s.since, s.since_not_before or s.since) for s in signs if s is not None and s.since]
    if diagnosis.cause is not None:
        dated = explanation.moments(diagnosis.cause)
        # A recorded event has its own time; the symptom is only seen every ten seconds.
        known = dated if dated and diagnosis.kind == "event" else known + dated
    onset = signal_set.get("onset_seen")
    if not known and onset is not None and onset.value is True and onset.since:
        known = [(onset.since, onset.since_not_before or onset.since)]
    # ISO times in UTC with equal precision sort as text.
    return min(known, default=(None, None), key=lambda m: (m[0] or "", m[1] or ""))


def _plain(value: Any) -> Any:
    """Return a copy for JSON, the same on any machine: rounded, finite, printable."""
    if isinstance(value, bool) or value is None or isinstance(value, int):
        return value
    if isinstance(value, float):
        return float(f"{value:.6g}") if math.isfinite(value) else None
    if isinstance(value, Mapping):
        if set(value) == _CITATION:
            # Unchanged, so that it can be compared with the file.
            return value
        return {str(k): _plain(v) for k, v in value.items()}
    if isinstance(value, (list, tuple)):
        return [_plain(v) for v in value]
    return clean(value)
