"""Exit codes of a triage: 0 healthy, 3 a problem was found, 4 inconclusive, 5 hard stop."""

from __future__ import annotations

from wktriage.diagnosis.document import Verdict
from wktriage.verdict.queries import has_grown, has_standalone_crash

PROBLEM, INCONCLUSIVE, HARD_STOP = 3, 4, 5
_BY_CATEGORY = {"healthy": 0, "insufficient_evidence": INCONCLUSIVE, "baseline_health": HARD_STOP}


def exit_code(verdict: Verdict, fail_on: str | None = None) -> int:
    """Return the exit code for a verdict. With ``fail_on="findings"``, a finding is a problem."""
    if has_standalone_crash(verdict) or has_grown(verdict):
        return PROBLEM
    found = fail_on == "findings" and verdict["findings"]
    return _BY_CATEGORY.get(verdict["category"], PROBLEM) or (PROBLEM if found else 0)
