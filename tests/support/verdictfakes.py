"""Whole verdicts for tests that care about a few of their fields."""

from __future__ import annotations

import copy
from typing import Any

from wktriage.diagnosis import verdict_files
from wktriage.diagnosis.document import Verdict
from wktriage.verdict.wording import advice

_BLANK: dict[str, Any] = {
    "schema_version": 2,
    "bundle": "run",
    "driver": "compose",
    "headline": "It is slow.",
    "category": "send_path",
    "component": "none",
    "confidence": 0.8,
    **dict.fromkeys(("manifest_sha256", "replay_of", "since", "since_not_before")),
    **{key: [] for key in ("mismatches", "nodes", "code_locations", "unknown", "hard_stops")},
    **{key: [] for key in ("findings", "walk", "causes", "settings", "inferred")},
    "decided_by": "unexplained",
    "evidence": {},
    "missing_metrics": {},
    "signals": {},
    "reasons": [{"rule": "symptom", "text": "It is slow.", "citations": []}],
    "alternatives": [{"category": "healthy", "confidence": 0.1, "why_not": "It is slow."}],
    "hypothesis": {"id": "none", "statement": "-", "falsification_test": "-", "variable": "none"},
    "next_experiment": {
        "kind": "none",
        "by": "nobody",
        "variable": "none",
        "expected_result": "-",
        "stop_condition": "-",
        **dict.fromkeys(("knob", "from", "to", "expect", "falsified_if", "check")),
        **dict.fromkeys(("command", "experiment", "action")),
    },
    "fix_eligibility": advice.eligibility("send_path", "none", 0.8, []),
    "symptom": {
        "kind": "unknown",
        "missed": [],
        "signs": [],
        "shares": {},
        "since": None,
        "since_not_before": None,
    },
    "breakdown": {"whole_s": None, "stages": [], "failures": []},
    "scenario": {
        "name": "custom",
        "workload": {},
        "mode": "clean",
        "duration_s": None,
        "success_criteria": [],
    },
}


def verdict_with(**parts: Any) -> Verdict:
    """Return a valid verdict with these parts, whose missing fields are filled in."""
    verdict = copy.deepcopy(_BLANK)
    for name, part in parts.items():
        verdict[name] = {**verdict[name], **part} if isinstance(part, dict) else part
    verdict["hard_stops"] = [{"citations": [], **stop} for stop in verdict["hard_stops"]]
    verdict["signals"] = {name: {"unit": "", **each} for name, each in verdict["signals"].items()}
    return verdict_files.decode(verdict, "the test's verdict")
