"""Decides whether a run is valid. A search can report success only on the basis of valid runs.

A run is invalid if it had a crash, errors, lost deliveries or missing evidence. The reason is
stored in ``Run.flaw``. A slow run is still valid, because each search applies its own latency and
rate limits.
"""

from __future__ import annotations

from collections.abc import Iterable

from msgspec.structs import replace

from wktriage.bundle.readers.jsonl import number
from wktriage.case.document import Answer, InvalidReason, Run, Trial
from wktriage.core.categories import ABSTAIN
from wktriage.diagnosis.decision.symptom import CAPACITY, MISCOUNTS
from wktriage.diagnosis.document import Verdict
from wktriage.diagnosis.signals import title
from wktriage.diagnosis.signals.deliveries import LOST, REPEATED
from wktriage.diagnosis.signals.verification import ANOMALIES
from wktriage.diagnosis.text import counted, rough_percent
from wktriage.verdict import queries

NEVER_RAN = "baseline_health"
UNUSABLE = "unusable_run"
"""The outcome of any search whose passing answer would rest on a flawed run."""

ONE_UPDATE = 12
"""Seconds that surely hold one update of the simulator's counters, which come every 10 s. A shorter
window may have no verdict, and only the servers' counters show its errors."""

_CRASHES = (
    "node_panics",
    "node_restarted",
    "node_exited",
    "node_exited_after",
    "node_oom_killed",
)
_FAILING = ("send_path", "cold_start", "online_churn")
_LOST = MISCOUNTS | {"deliveries_unacknowledged_ratio"}
_CHECKS = ("run", "client", "sends", "deliveries", "connections", "counters", "logs")
"""Without one of these checks, a crash, an error or a lost delivery may have gone unseen."""


def value(verdict: Verdict, signal: str) -> float | None:
    """Return the value of the named signal, or None if it is missing or not a number."""
    return number(verdict["signals"][signal]["value"]) if signal in verdict["signals"] else None


def why_invalid(verdict: Verdict) -> InvalidReason | None:
    """Return the most serious reason why a run is invalid, or None if the run is valid.

    The possible reasons are a crash, errors, lost deliveries and missing evidence.
    """
    category, signals = verdict["category"], verdict["signals"]
    if category == NEVER_RAN:
        return InvalidReason("crash", "did not start")
    if queries.signal(verdict, "fault_took_effect"):
        return _why_invalid_after_fault(verdict)
    crashes = (signals[name] for name in _CRASHES if name in signals)
    if any(each["value"] or any(each.get("nodes", {}).values()) for each in crashes):
        return InvalidReason("crash", "had a node that panicked, exited or restarted")
    sends, receives, answers = (
        value(verdict, name) or 0 for name in ("send_errors", "recv_errors", "sendack_errors")
    )
    if errors := round(max(sends, answers) + receives):
        return InvalidReason("errors", f"had {counted(errors, 'error')}")
    if anomaly := _anomaly(verdict):
        return anomaly
    if category in _FAILING:
        return InvalidReason("errors", "lost messages or connections")
    for verb, signal in (("lost", LOST), ("repeated", REPEATED)):
        if share := value(verdict, signal):
            return InvalidReason(
                "lost_deliveries", f"{verb} {rough_percent(share)} of its deliveries"
            )
    if category == "delivery_path" or _LOST.intersection(verdict["symptom"]["signs"]):
        return InvalidReason("lost_deliveries", "did not deliver all messages")
    return InvalidReason("missing_evidence", "lacks evidence") if _lacks_evidence(verdict) else None


def _anomaly(verdict: Verdict) -> InvalidReason | None:
    found = (name for name in ANOMALIES if value(verdict, name))
    return next((InvalidReason("lost_deliveries", f"had {title(name)}") for name in found), None)


def _why_invalid_after_fault(verdict: Verdict) -> InvalidReason | None:
    """Return why a run with a requested fault is invalid. Errors and slow recovery are allowed."""
    if verdict["component"] == "node_process":
        return InvalidReason("crash", "had a node that crashed apart from the requested fault")
    lacking = verdict["category"] == ABSTAIN
    return _anomaly(verdict) or (
        InvalidReason("missing_evidence", "lacks evidence") if lacking else None
    )


def _lacks_evidence(verdict: Verdict) -> bool:
    if any(gap.get("due") and gap.get("check") in _CHECKS for gap in verdict["unknown"]):
        return True
    # A slight miss of latency or rate may have no cause that shows.
    if verdict["category"] != ABSTAIN or verdict["symptom"]["kind"] == CAPACITY:
        return False
    short = (value(verdict, "window_seconds") or ONE_UPDATE) < ONE_UPDATE
    valid = verdict["signals"].get("collector_window_valid")
    return not (short and valid and valid["value"] and value(verdict, "sendack_errors") == 0)


def first(runs: Iterable[Run]) -> str | None:
    """Return a sentence that describes the first invalid run, or None if all runs are valid."""
    return next((f"Run {run.bundle.bundle_id} {run.flaw.text}." for run in runs if run.flaw), None)


def checked(answer: Answer, supporting: Iterable[Run], trials: Iterable[Trial]) -> Answer:
    """Reject an answer that is based on an invalid run.

    If any run in ``supporting`` is invalid, a "No answer" result is returned. Otherwise, the
    original answer is returned. If ``trials`` contains other invalid runs, a note about those runs
    is added to the answer.
    """
    if why := first(supporting):
        then = "Inspect that run with `wktriage open`, and start again with a new --case <id>."
        return Answer(UNUSABLE, f"No answer. {why}", (then,))
    invalid_runs = [
        run for trial in trials if not trial.disturbed for run in trial.runs if run.flaw
    ]
    answer_text = " ".join((answer.why, *answer.details))
    if not invalid_runs or (
        len(invalid_runs) == 1 and invalid_runs[0].bundle.bundle_id in answer_text
    ):
        return answer
    others = f" {counted(len(invalid_runs) - 1, 'earlier run')} also failed or lacked evidence."
    text = f"{first(invalid_runs[-1:])}{others if invalid_runs[1:] else ''}"
    return replace(answer, details=(*answer.details, text))
