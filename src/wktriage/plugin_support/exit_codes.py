"""Exit codes of a triage: 0 healthy, 3 a problem was found, 4 inconclusive, 5 hard stop."""

from __future__ import annotations

from wktriage.diagnosis.document import Verdict

HARD_STOP = 5
_BY_CATEGORY = {"healthy": 0, "insufficient_evidence": 4, "baseline_health": HARD_STOP}
_ANSWERS = {
    0: "supported isolated healthy named verified agree same better changed",
    3: "refuted nothing_left like_good not_verified differ worse",
    HARD_STOP: "stopped",
}
"""Exit codes by outcome of an experiment or search. Other outcomes are inconclusive (4)."""


def exit_code(verdict: Verdict) -> int:
    """Return the exit code for a verdict."""
    return _BY_CATEGORY.get(verdict["category"], 3)


def of_answer(outcome: str) -> int:
    """Return the exit code for the outcome of an experiment or search."""
    return next((code for code, known in _ANSWERS.items() if outcome in known.split()), 4)
