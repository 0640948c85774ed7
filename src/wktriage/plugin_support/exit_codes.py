"""Maps verdicts to process exit codes.

- 0: The cluster is healthy.
- 3: A problem was found.
- 4: There is not enough evidence for a conclusion.
- 5: The baseline (the initial smoke test) failed, which must be fixed first.
"""

from __future__ import annotations

from wktriage.diagnosis.document import Verdict
from wktriage.verdict.queries import has_grown, has_standalone_crash

PROBLEM, INCONCLUSIVE, HARD_STOP = 3, 4, 5
_BY_CATEGORY = {"healthy": 0, "insufficient_evidence": INCONCLUSIVE, "baseline_health": HARD_STOP}


def exit_code(verdict: Verdict, fail_on: str | None = None) -> int:
    """Return the process exit code for a verdict.

    A healthy verdict normally gives 0, even if it has findings (suggested code improvements). Pass
    ``fail_on="findings"`` to get exit code 3 when there are findings.
    """
    if has_standalone_crash(verdict) or has_grown(verdict):
        return PROBLEM
    found = fail_on == "findings" and verdict["findings"]
    return _BY_CATEGORY.get(verdict["category"], PROBLEM) or (PROBLEM if found else 0)
