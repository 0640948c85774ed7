"""Looks up facts in a verdict, for searches, exit codes and reports alike."""

from __future__ import annotations

from operator import itemgetter

from wktriage.core.model import Value
from wktriage.diagnosis.document import (
    CheckedCause,
    CodeLocation,
    StandaloneHypothesis,
    Verdict,
    WorthFixing,
)
from wktriage.diagnosis.path_document import JourneyPath


def signal(verdict: Verdict, name: str) -> Value:
    """Return the value of a signal for the whole run; None if it is unknown."""
    return verdict["signals"][name]["value"] if name in verdict["signals"] else None


def is_standalone(verdict: Verdict) -> bool:
    """Return whether a verdict is about standalone logs, dumps or profiles, and not about a run."""
    return verdict["hypothesis"]["id"] in list(StandaloneHypothesis)


def has_standalone_crash(verdict: Verdict) -> bool:
    """Return whether standalone files show a crash. That is a problem, even without a category."""
    return verdict["hypothesis"]["id"] == StandaloneHypothesis.CRASH


def cause(verdict: Verdict) -> CodeLocation | None:
    """Return the line of code that is the cause, if one is."""
    return next((p for p in verdict["code_locations"] if p["is_cause"]), None)


def known_cause(verdict: Verdict) -> CheckedCause | None:
    """Return the entry of ``causes/`` that decided the verdict, if one did."""
    return next((each for each in verdict["causes"] if each["result"] == "cause"), None)


def decided_by_client(verdict: Verdict) -> bool:
    """Return whether the verdict is about a requested fault or an anomaly, and not the load."""
    cause = known_cause(verdict)
    return bool(signal(verdict, "fault_took_effect") or (cause and cause["kind"] == "anomaly"))


def by_position(verdict: Verdict) -> dict[int, WorthFixing]:
    """Return the findings in their order, by the index of their entry in ``code_locations``."""
    key = itemgetter("kind", "function", "line")
    # One line may log several errors; the finding is the first of them.
    positions = {key(p): n for n, p in reversed(list(enumerate(verdict["code_locations"])))}
    return {positions[key(f)]: f for f in verdict["findings"] if key(f) in positions}


def journeys(verdict: Verdict) -> list[JourneyPath]:
    """Return a verdict's critical paths of sends and of deliveries; none without traces."""
    return verdict["critical_path"]["journeys"] if "critical_path" in verdict else []


def has_grown(verdict: Verdict) -> bool:
    """Return whether standalone traces wait more in some function than their reference.

    They have no other criterion. In a run, such a change is a finding.
    """
    changes = (change for path in journeys(verdict) for change in path["changes"])
    return is_standalone(verdict) and any(change["now"] > change["before"] for change in changes)
