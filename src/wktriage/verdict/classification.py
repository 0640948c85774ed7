"""Analyzes a bundle and builds the contents of verdict.json.

The analysis itself is in ``diagnosis/reading.py``. The verdict does not depend on the current time,
the network or directory names, so a bundle produces an identical verdict on every machine.
"""

from __future__ import annotations

import math
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Any, Final

from wktriage.bundle.bundle import Bundle
from wktriage.core.model import Citation, SignalSet
from wktriage.core.times import parse_time
from wktriage.diagnosis import signals
from wktriage.diagnosis.advice import hard_stops, inputs, next_experiment
from wktriage.diagnosis.decision import checks, symptom
from wktriage.diagnosis.document import HardStop, Measurement, Verdict, WorthFixing
from wktriage.diagnosis.reading import Reading, read
from wktriage.diagnosis.text import clean, worded
from wktriage.verdict import changes, critical_path
from wktriage.verdict.wording import advice, deliveries, explanation, findings, gate, standalone
from wktriage.verdict.wording.sentences import criteria, stated_value

SCHEMA_VERSION: Final = 2
_CITATION = frozenset(Citation("", "").as_dict())
_SENTENCES = frozenset({"headline", "text", "action", "statement", "reason", "what", "why", "read"})
"""The keys of a verdict whose values are our own wording. All other texts count as evidence."""
MISMATCHES_LISTED = 20
"""Maximum number of differences from the manifest that a verdict lists."""


def analyze(bundle: Bundle, reference: Bundle | None = None) -> Verdict:
    """Analyze the evidence in a bundle and return the verdict.

    By default, the run is compared with the reference data stored in the bundle, if there is any.
    Pass ``reference`` to compare it with a different run.
    """
    reading = read(bundle, reference)
    decision, observed = reading.decision, reading.decision.observed
    signal_set, diagnosis, run = observed.signals, decision.diagnosis, reading.run
    hypothesis, proposed = advice.next_step(
        reading.advice.next_step, explanation.step_context(decision)
    )
    since, not_before = decision.since
    # A running cluster may have had its problem long before the window's first sample.
    began = bundle.window[0] + 1 if bundle.window else 0.0
    if run.mode == inputs.ATTACHED and (parse_time(not_before) or 0.0) <= began:
        not_before = None
    success = symptom.all_criteria(signal_set, inputs.scenario_of(bundle).success)
    locations = explanation.code_locations(decision)
    if bundle.is_standalone:
        asked, unknown, answer = [], [], standalone.answer(reading, proposed)
    else:
        asked = criteria(success, signal_set, signals.catalogue())
        unknown = explanation.unknowns(decision)
        answer = explanation.answer(decision, proposed, asked)
    verdict: Verdict = {
        "schema_version": SCHEMA_VERSION,
        "bundle": bundle.bundle_id,
        "manifest_sha256": bundle.manifest_sha256,
        "mismatches": _first_of(bundle.mismatches),
        "driver": bundle.driver,
        "replay_of": bundle.replay_of,
        "headline": answer.headline,
        "category": diagnosis.category,
        "component": decision.component,
        "confidence": decision.confidence,
        "nodes": list(decision.nodes),
        "since": since,
        "since_not_before": not_before,
        "findings": [],
        "code_locations": locations,
        "reasons": answer.reasons,
        "alternatives": explanation.alternatives(decision),
        "unknown": unknown,
        "missing_metrics": checks.missing_metrics(bundle),
        "hard_stops": [advice.hard_stop(stop) for stop in reading.advice.hard_stops],
        "hypothesis": hypothesis,
        "next_experiment": answer.next_step,
        "fix_eligibility": advice.eligibility(
            diagnosis.category,
            decision.component,
            decision.confidence,
            decision.nodes,
            locations[0] if diagnosis.code else None,
            by_environment=bool(diagnosis.code and diagnosis.code.remedy),
        ),
        "symptom": observed.symptom.as_dict(),
        "breakdown": observed.breakdown.as_dict(),
        "walk": explanation.walk(decision),
        "decided_by": diagnosis.rule,
        "causes": explanation.causes_table(diagnosis, observed.states),
        "scenario": {
            "name": run.scenario,
            "workload": dict(run.workload),
            "mode": run.mode,
            "duration_s": signal_set.number("window_seconds"),
            "success_criteria": asked,
        },
        "settings": [setting.as_dict() for setting in reading.advice.differing],
        "evidence": answer.evidence,
        "inferred": [*bundle.inferred, *bundle.problems, *bundle.budget.statements()],
        "signals": _signal_table(signal_set),
    }
    if client := explanation.client_result(decision):
        verdict["client"] = client
    if not bundle.is_standalone and not signal_set.value("fault_took_effect"):
        verdict["deliveries"] = deliveries.document(bundle)
    verdict = gate.with_answer(verdict, diagnosis, bundle, reference)
    plain: Verdict = _plain(verdict)
    # It has only typed values, and must not be cut off like other long texts.
    plain["next_experiment"]["command"] = verdict["next_experiment"]["command"]
    plain["next_experiment"]["experiment"] = verdict["next_experiment"]["experiment"]
    plain["findings"] = _worth_fixing(reading, verdict["hard_stops"])
    if compared := reading.compared:
        plain["changes"] = _plain(changes.document(compared))
        if compared.other_code and compared.changes and "gate" not in verdict:
            plain["changes"]["command"] = next_experiment.regression(run)
    if reading.since_oldest:
        plain["changes_since_oldest"] = _plain(changes.document(reading.since_oldest))
    if reading.paths:
        plain["critical_path"] = _plain(critical_path.document(reading.paths, signal_set))
    return plain


def verdict_of(path: Path) -> Verdict:
    """Return the verdict of the bundle at ``path``. Raises UsageError if it is not a bundle."""
    return analyze(Bundle.open(path))


# -- parts of a verdict ---------------------------------------------------------------------------


def _worth_fixing(reading: Reading, stops: Sequence[HardStop]) -> list[WorthFixing]:
    """Return the findings that are worth fixing, each with its whole command."""
    testable = reading.run.repeatable and not hard_stops.before_code(stops)
    entries: list[WorthFixing] = _plain(
        [findings.worth_fixing(f, f.gain) for f in reading.decision.worth_fixing if f.gain]
    )
    for entry, finding in zip(entries, reading.decision.worth_fixing, strict=True):
        if testable and not finding.changed and finding.kind not in ("error", "panic"):
            entry["command"] = next_experiment.investigation(reading.run, finding.frame.name)
    return entries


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
        nodes = {n: stated_value(s) for n, s in signal_set.per_node(name).items()}
        if nodes:
            entry["nodes"] = nodes
        entries[name] = entry
    return entries


def _first_of(mismatches: Sequence[str]) -> list[str]:
    """Return the first differences from the manifest, and how many more there are."""
    more = len(mismatches) - MISMATCHES_LISTED
    return [*mismatches[:MISMATCHES_LISTED], *([f"and {more} more"] if more > 0 else [])]


def _plain(value: Any, key: str = "") -> Any:
    """Return a JSON-ready copy of a value, with floats rounded and strings sanitized."""
    if isinstance(value, bool) or value is None or isinstance(value, int):
        return value
    if isinstance(value, float):
        return float(f"{value:.6g}") if math.isfinite(value) else None
    if isinstance(value, Mapping):
        if set(value) == _CITATION:
            # Unchanged, so that it can be compared with the file.
            return value
        return {str(k): _plain(v, k) for k, v in value.items()}
    if isinstance(value, (list, tuple)):
        return [_plain(v, key) for v in value]
    return worded(value) if key in _SENTENCES else clean(value)
