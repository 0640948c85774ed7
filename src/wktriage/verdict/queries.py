"""Helper functions that look up facts in a verdict."""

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
    """Return the cluster-wide value of the named signal, or None if the value is unknown."""
    return verdict["signals"][name]["value"] if name in verdict["signals"] else None


def is_standalone(verdict: Verdict) -> bool:
    """Return whether a verdict is based on standalone files, such as logs, rather than on a run."""
    return verdict["hypothesis"]["id"] in list(StandaloneHypothesis)


def has_standalone_crash(verdict: Verdict) -> bool:
    """Return whether a verdict reports a crash that was found in standalone files, such as logs.

    Callers need this check because the category of such a verdict does not indicate a problem.
    """
    return verdict["hypothesis"]["id"] == StandaloneHypothesis.CRASH


def cause(verdict: Verdict) -> CodeLocation | None:
    """Return the code location that caused the problem, or None if the verdict blames no code."""
    return next((p for p in verdict["code_locations"] if p["is_cause"]), None)


def known_cause(verdict: Verdict) -> CheckedCause | None:
    """Return the predefined cause that explains the problem, such as a full disk.

    The predefined causes are in the ``causes/`` directory. Returns None if the verdict is not based
    on any of them.
    """
    return next((each for each in verdict["causes"] if each["result"] == "cause"), None)


def decided_by_client(verdict: Verdict) -> bool:
    """Return whether a verdict is based on the results of the verifying client.

    This is the case if an injected fault took effect. It is also the case if the verdict's cause is
    an anomaly that the client detected, such as a lost message.
    """
    cause = known_cause(verdict)
    return bool(signal(verdict, "fault_took_effect") or (cause and cause["kind"] == "anomaly"))


def by_position(verdict: Verdict) -> dict[int, WorthFixing]:
    """Return a verdict's findings as an ``{index: finding}`` dictionary.

    Each key is the index of the matching entry in ``verdict["code_locations"]``. The findings keep
    their original order.
    """
    key = itemgetter("kind", "function", "line")
    # One line may log several errors; the finding is the first of them.
    positions = {key(p): n for n, p in reversed(list(enumerate(verdict["code_locations"])))}
    return {positions[key(f)]: f for f in verdict["findings"] if key(f) in positions}


def journeys(verdict: Verdict) -> list[JourneyPath]:
    """Return the critical paths of message sends and deliveries from a verdict.

    The list is empty if the run has no execution traces.
    """
    return verdict["critical_path"]["journeys"] if "critical_path" in verdict else []


def has_grown(verdict: Verdict) -> bool:
    """Return whether standalone execution traces show a regression.

    A regression means that messages wait more in some function than they did in the reference
    traces. For a complete run, the result is always False, because a run reports such an increase
    as a finding instead.
    """
    changes = (change for path in journeys(verdict) for change in path["changes"])
    return is_standalone(verdict) and any(change["now"] > change["before"] for change in changes)
