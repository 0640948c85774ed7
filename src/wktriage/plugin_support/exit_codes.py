"""Exit codes of a triage: 0 healthy, 3 a problem was found, 4 inconclusive, 5 hard stop."""

from __future__ import annotations

from wktriage.diagnosis.document import Verdict

INCONCLUSIVE, HARD_STOP = 4, 5
_BY_CATEGORY = {"healthy": 0, "insufficient_evidence": INCONCLUSIVE, "baseline_health": HARD_STOP}


def exit_code(verdict: Verdict) -> int:
    """Return the exit code for a verdict."""
    return _BY_CATEGORY.get(verdict["category"], 3)
