"""Finds the functions whose cost per message is higher than in the reference run."""

from __future__ import annotations

from collections.abc import Iterator

from wktriage.bundle import profiles
from wktriage.diagnosis.findings.evidence import Evidence, cite_function, usage
from wktriage.diagnosis.findings.finding import Fact, Finding, Gain
from wktriage.diagnosis.findings.summary import BUDGETS


class Grew(Fact, frozen=True):
    """A function's cost in the reference run (``before``) and in this run (``now``).

    If most of the increase comes from a function that it calls, ``callee`` names that function.
    """

    before: float
    now: float
    callee: str


def find(evidence: Evidence) -> Iterator[Finding]:
    """Yield one finding for each function that costs more than in the reference run.

    These findings are unconfirmed, because they come from a single pair of runs. Waits on the
    critical path are reported by ``critical_path.py``. Nothing is yielded if the reference run has
    the same code.
    """
    compared = evidence.compared
    if compared is None or not compared.other_code:
        return
    bundle, seen = evidence.bundle, set[str]()
    for position, (total, change) in enumerate(compared.changes, 1):
        if total.kind and change.frame and change.function not in seen:
            seen.add(change.function)
            if change.wait:
                continue  # The detector of the critical path names it.
            if total.kind == "wait":
                sources = [
                    s for recorded in profiles.read(bundle).values() for s in recorded.samples[-1:]
                ]
            else:
                sources = list(usage(bundle)[total.kind].sources.values())
            per_message = None if total.kind == "heap" else change.amount
            yield Finding(
                total.kind,
                change.frame,
                min(1.0, change.now / total.now),
                (Grew(change.before, change.now, change.callee),),
                cite_function(bundle, (s.files[-1] for s in sources), change.frame),
                per_message=per_message and change.now,
                frames=change.frames,
                gain=Gain(BUDGETS[total.name], min(1.0, change.amount / total.now), per_message),
                changed=position,
            )
