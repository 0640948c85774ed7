"""Compares the fingerprints of two runs to decide whether their results are comparable."""

from __future__ import annotations

import re
from collections.abc import Collection, Mapping
from typing import Annotated, Any

import msgspec

from wktriage.bundle import fingerprint
from wktriage.bundle.bundle import Bundle
from wktriage.bundle.readers import gate
from wktriage.core.durations import parse_rate
from wktriage.core.errors import UsageError

CODE = frozenset({"image", "git_revision", "git_diff_sha256", "binaries"})


class CodeVersion(msgspec.Struct, frozen=True):
    """The image digest and git commit of the server that was used in a run.

    ``edited`` is true if the checkout had uncommitted changes to Go files.
    """

    digest: Annotated[str, msgspec.Meta(max_length=100)] | None = None
    commit: Annotated[str, msgspec.Meta(pattern=r"^[0-9a-f]{40}\Z")] | None = None
    edited: bool = False


def build_of(bundle: Bundle) -> CodeVersion:
    """Return the version of the server's code that a bundle records."""
    digest = at(bundle.read_json("fingerprint.json") or {}, "derived.image_digest")
    state = bundle.read_text("git.txt") or ""
    commit = re.search(r"^[0-9a-f]{40}$", state, re.MULTILINE)
    edited = any(word.endswith(".go") for word in state.split())
    return CodeVersion(
        digest[:100] if isinstance(digest, str) else None, commit and commit[0], edited
    )


def fingerprint_of(bundle: Bundle) -> Mapping[str, Any]:
    """Return the fingerprint of a bundle. Raises UsageError if it is missing or damaged."""
    document = bundle.redacted_json("fingerprint.json")
    if document is None or not _has_valid_sections(document):
        raise UsageError(
            f"{bundle.bundle_id} can't be compared or repeated, because it has no usable "
            "fingerprint.json. That file records how a run was started. Record a new run with "
            "wktriage triage."
        )
    return fingerprint.current(document)


def _has_valid_sections(document: Mapping[str, Any]) -> bool:
    """Return whether a fingerprint has ``inputs``, and all its sections are mappings."""
    if not isinstance(inputs := document.get("inputs"), dict):
        return False
    load = inputs.get("load")
    parts = [document.get("derived"), document.get("observed"), inputs.get("workload")]
    parts += [inputs.get("node_env"), load.get("steps") if isinstance(load, dict) else load]
    return all(isinstance(part, dict | None) for part in parts)


def measured_mode(document: Mapping[str, Any]) -> str | None:
    """Read from a run's fingerprint whether the cluster started with existing data.

    Returns "clean" for empty data directories, "accumulated" for existing data, and "attached" for
    a cluster that was already running. Returns None if the mode is unknown.

    If the data size was measured at the start of the run, the size determines the result.
    Otherwise, the mode in the fingerprint's ``inputs`` is returned.
    """
    total = (document.get("observed") or {}).get("data_bytes_at_start")
    if isinstance(total, int) and not isinstance(total, bool):
        return "accumulated" if total else "clean"
    mode = document["inputs"].get("mode")
    return mode if mode in ("clean", "accumulated", "attached") else None


def at(inputs: Mapping[str, Any], path: str) -> Any:
    """Look up a path such as "workload.rate" in nested mappings. Return None if it is missing."""
    value: Any = inputs
    for part in path.split("."):
        value = value.get(part) if isinstance(value, Mapping) else None
    return value


def incompatibilities(one: Mapping[str, Any], other: Mapping[str, Any]) -> dict[str, str]:
    """Return the differences between two fingerprints that rule out a comparison.

    The result maps a reason code, such as "mode", to a message that says how to fix the problem.
    """
    found = {}
    modes = measured_mode(one), measured_mode(other)
    if None in modes or modes[0] != modes[1]:
        found["mode"] = (
            f"One run started with {modes[0] or 'unknown'} data, and the other with "
            f"{modes[1] or 'unknown'} data. Run both in the same mode."
        )
    profiled = {one["inputs"].get("profiled"), other["inputs"].get("profiled")}
    if len(profiled) > 1 or None in profiled:
        found["profiled"] = (
            "CPU profiles slow the servers down, and these runs take them at different times. Run "
            "both with the same profile and profile_seconds."
        )
    if len({bool((each.get("derived") or {}).get("counters")) for each in (one, other)}) > 1:
        found["counters"] = (
            "Coverage counters slow the servers down, and only one of these builds has them. Use "
            "the same coverage flags for both builds."
        )
    if len({bool(each["inputs"].get("quiet_window")) for each in (one, other)}) > 1:
        found["quiet_window"] = (
            "Only one run scraped metrics during the measurement, which increases its cost per "
            "message. Run both with the same quiet_window."
        )
    if one["inputs"].get("verification") != other["inputs"].get("verification"):
        found["verification"] = (
            "The runs injected different faults, or only one run used the verifying client. Run "
            "both with this version of wktriage and with the same options."
        )
    if one["inputs"].get("memprofilerate") != other["inputs"].get("memprofilerate"):
        found["memprofilerate"] = (
            "Sampling allocations costs CPU time, and these runs sample at different rates. Run "
            "both with this version of wktriage, and with the same memprofilerate in GODEBUG."
        )
    return found


def refusals(one: Bundle, other: Bundle) -> list[str]:
    """List the reasons why the results of two runs cannot be compared.

    Each reason is a message that also says how to fix the problem. The list is empty if the runs
    are comparable. Raises UsageError if either run has no usable fingerprint.json.
    """
    if any(each.is_standalone and each.execution_traces for each in (one, other)):
        both = one.execution_traces and other.execution_traces
        return (
            []
            if both
            else [
                "Only one input has execution traces. Pass a directory of traces for both inputs."
            ]
        )
    if (gate.read(one) is None) != (gate.read(other) is None):
        return ["Only one input is a run of WuKongIM's gate. Pass a gate artifact for both inputs."]
    found = list(incompatibilities(fingerprint_of(one), fingerprint_of(other)).values())
    if (one.replay_of is None) != (other.replay_of is None):
        found.append(
            "A replay cannot be compared with a live run. Use the original recording instead of "
            "the replay."
        )
    unmeasured = (bundle.bundle_id for bundle in (one, other) if bundle.window is None)
    return found + [f"{name} has no measured window. Repeat that run." for name in unmeasured]


def is_lighter(one: Bundle, other: Bundle) -> bool:
    """Return whether the first run has a lower message rate but otherwise matches the second."""
    fingerprints = [each.read_json("fingerprint.json") or {} for each in (one, other)]
    if not all(isinstance(each.get("inputs"), dict) for each in fingerprints):
        return False
    low, high = (parse_rate(each.workload.get("rate")) for each in (one, other))
    if fingerprint.same_binaries(*fingerprints) is False or not (low and high and low < high):
        return False
    return set(fingerprint.compare(*fingerprints)) <= set(fingerprint.RATE)


def differing(
    paths: Collection[str], one: Mapping[str, Any], other: Mapping[str, Any]
) -> list[str]:
    """List the independent variables that changed between two runs.

    One change can affect several settings, so related settings are combined. For example,
    ``["image", "git_revision"]`` becomes ``["code"]``. Likewise, a workload change renames the
    scenario to "custom", but only the workload change is listed.

    Settings that prevent a comparison, such as the mode, are omitted because
    :func:`incompatibilities` reports them.

    Args:
        paths: The dotted paths of all settings that differ.
        one: The ``inputs`` section of the first run's fingerprint.
        other: The ``inputs`` section of the second run's fingerprint.
    """
    excluded = {*CODE, "mode", "profiled", "memprofilerate", "quiet_window", "verification"}
    left = [path for path in paths if path.partition(".")[0] not in excluded]
    renamed = "custom" in (one.get("scenario"), other.get("scenario"))
    if renamed and any(path.startswith("workload.") for path in left):
        left = [path for path in left if path != "scenario"]
    return ["code", *left] if CODE.intersection(paths) else left
