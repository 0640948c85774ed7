"""Builds and compares fingerprints, which record the settings and conditions of a run.

A fingerprint is stored in fingerprint.json and has four sections:

- ``inputs`` contains the settings that the user chose. An experiment changes exactly one input.
- ``derived`` contains values that result from the inputs, such as the hashes of the binaries.
- ``observed`` describes the hosts. Small differences in this section do not prevent a comparison.
- ``scenario`` is a copy of the scenario, so that every machine applies the same success criteria.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping
from pathlib import Path
from typing import Any, Literal, NotRequired, TypedDict

from wktriage.bundle.files import EvidenceFiles
from wktriage.bundle.run_record import RunRecord
from wktriage.core.declarations import Amount, Count, checked
from wktriage.core.errors import TriageError
from wktriage.core.topology import Topology
from wktriage.redaction import Redactor
from wktriage.request.workload import KEYS

SCHEMA_VERSION = 1
RATE = ("workload.rate", "load.steps.max_rate", "load.steps.p99", "load.steps.confirm")
"""The inputs that decide the message rate."""


class Inputs(TypedDict):
    """The settings that the user chose for a run.

    Attributes:
        load: The settings for ``wkbench run``. Runs that use ``dev-sim`` do not have this key.
        verification: The options for message verification and fault injection, if they were used.
        profiled: When the profiles were taken. Older bundles store a boolean here.
        memprofilerate: The sampling rate of the heap profiler in bytes, if wktriage set the rate.
    """

    scenario: str | None
    workload: dict[str, Any]
    load: NotRequired[dict[str, Any]]
    verification: NotRequired[dict[str, Any]]
    node_env: dict[str, Any]
    node_config_sha256: str | None
    mode: str | None
    image: str | None
    git_revision: str | None
    git_diff_sha256: str | None
    driver: str
    hosts: list[str]
    connect_rate: float | None
    profiled: Literal["onset", "during", "after", "none"] | bool | None
    counters: NotRequired[bool]
    quiet_window: NotRequired[bool]
    start_at_once: NotRequired[bool]
    memprofilerate: NotRequired[Count]


class Derived(TypedDict):
    """Details of the binaries and configuration files that resulted from a run's settings.

    Attributes:
        binaries: The SHA-256 hash of each program that ran.
        changed_files: The hash of each file with uncommitted changes, or null for a deleted file.
        counters: Whether the server was built with Go's coverage counters. The value does not say
            whether the counts were collected.
        config_sources: The file or template that was used to configure each process.
    """

    image_digest: str | None
    binaries: NotRequired[dict[str, str]]
    changed_files: NotRequired[dict[str, str | None]]
    counters: NotRequired[bool]
    config_sources: NotRequired[dict[str, str | None]]


class Observed(TypedDict):
    """The hardware and the starting conditions that were observed for a run.

    Attributes:
        settling_seconds: How long wktriage waited for stable slot leaders before applying load.
        unsettled: The reason why the slot leaders were still unstable after the wait, if they were.
        unsettled_after_fault: The reason why the slot leaders stayed unstable after a fault.
        disk_free_bytes: The free disk space. Only older bundles have this key.
        foreign_cpu: The background CPU load. Only older bundles have this key.
    """

    data_bytes_at_start: Count | None
    data_snapshot: NotRequired[dict[str, Any]]
    disk_free_bytes: NotRequired[Count | None]
    foreign_cpu: NotRequired[Amount | None]
    kernel: str | None
    cpu_model: str | None
    ncpu: Count | None
    boot_id: str | None
    settling_seconds: NotRequired[Amount]
    unsettled: NotRequired[str | None]
    unsettled_after_fault: NotRequired[str]
    hosts: NotRequired[dict[str, Any]]


class Fingerprint(TypedDict):
    """The settings and conditions of a run, which determine whether two runs can be compared.

    The ``scenario`` field is a copy of the run's scenario, in the format of scenario.schema.json.
    """

    schema_version: Literal[1]
    inputs: Inputs
    derived: Derived
    observed: Observed
    scenario: NotRequired[dict[str, Any] | None]


def build(
    run: RunRecord,
    topology: Topology,
    bundle_dir: Path,
    host_facts: Mapping[str, Mapping[str, Any]],
    recorded: Mapping[str, Any] | None = None,
) -> Fingerprint:
    """Create the content of fingerprint.json, which records a run's settings and conditions.

    Args:
        run: The content of run.json.
        topology: The cluster that was used for the run.
        bundle_dir: The directory with the collected evidence.
        host_facts: The hardware and kernel details of each host. The simulator's host must be the
            first entry.
        recorded: For a replay, the fingerprint of the original run. The observed conditions are
            copied from this fingerprint, because the original run produced the evidence.

    Raises:
        TriageError: The new fingerprint does not match its schema.
    """
    files = EvidenceFiles(bundle_dir)
    facts: Mapping[str, Any] = next(iter(host_facts.values()), {})
    observed = {
        "data_bytes_at_start": run.data_bytes_at_start,
        "kernel": facts.get("kernel"),
        "cpu_model": facts.get("cpu_model"),
        "ncpu": facts.get("ncpu"),
        "boot_id": run.boot_id or facts.get("boot_id"),
        "hosts": {name: dict(known) for name, known in host_facts.items()},
    }
    if run.data_snapshot is not None:
        observed["data_snapshot"] = run.data_snapshot
    if run.settling_seconds is not None:
        observed |= {"settling_seconds": run.settling_seconds, "unsettled": run.unsettled}
    recorded_observed = (recorded or {}).get("observed")
    unsettled = run.unsettled_after_fault
    if isinstance(recorded_observed, dict):
        unsettled = recorded_observed.get("unsettled_after_fault")
        observed.update(
            {k: recorded_observed[k] for k in observed if k in recorded_observed and k != "boot_id"}
        )
    if unsettled:
        observed["unsettled_after_fault"] = unsettled
    derived = {
        "image_digest": run.image_digest,
        "binaries": run.binaries or ((recorded or {}).get("derived") or {}).get("binaries"),
        "changed_files": run.git.changed if run.git else None,
        "counters": _has_counters(files),
        "config_sources": run.config_sources,
    }
    document = {
        "schema_version": SCHEMA_VERSION,
        "inputs": inputs_of(run, topology.driver, [node.host for node in topology.nodes]),
        "derived": {k: v for k, v in derived.items() if v or k == "image_digest"},
        "observed": observed,
        "scenario": (recorded or {}).get("scenario") or run.definition,
    }
    return checked(document, Fingerprint, "fingerprint.json", TriageError)


def inputs_of(run: RunRecord, driver: str, hosts: Iterable[str]) -> dict[str, Any]:
    """Return the ``inputs`` section of a fingerprint, which lists the settings of a run.

    You can call this function before the run starts. The ``hosts`` argument is a fallback that is
    used while ``run.hosts`` is still empty.
    """
    workload = run.workload
    load = {name: value for name, value in (run.load or {}).items() if value is not None}
    return {
        **({"load": load} if load else {}),
        **({"verification": run.verification} if run.verification else {}),
        "scenario": run.scenario,
        "workload": {k: workload.get(k) for k in KEYS},
        "node_env": Redactor().settings(run.node_env),
        "node_config_sha256": run.node_config_sha256,
        # As measured from the data directories: the requested mode may be wrong.
        "mode": run.mode_measured or run.mode,
        "image": run.image,
        "git_revision": run.git_revision,
        "git_diff_sha256": run.git_diff_sha256,
        "driver": driver,
        "hosts": sorted(set(run.hosts or hosts)),
        "connect_rate": run.connect_rate,
        "profiled": _requested_profiling(run),
        **({"counters": True} if run.counters else {}),
        **({"quiet_window": True} if run.quiet_window else {}),
        **({"start_at_once": True} if run.start_at_once else {}),
        **({} if run.memprofilerate is None else {"memprofilerate": run.memprofilerate}),
    }


def _requested_profiling(run: RunRecord) -> str | None:
    if run.profile_seconds is None:
        return None
    return (run.profile or "after") if run.profile_seconds > 0 else "none"


def profiled(value: object) -> str | None:
    """Convert a fingerprint's ``profiled`` value to "after", "during", "onset" or "none".

    The value says when CPU profiles were taken. Older bundles store a boolean, so True becomes
    "after" and False becomes "none". Returns None if the value is neither a string nor a boolean.
    """
    if isinstance(value, bool):
        return "after" if value else "none"
    return value if isinstance(value, str) else None


def current(document: Mapping[str, Any]) -> dict[str, Any]:
    """Convert a fingerprint from an older version of wktriage to the current format."""
    inputs = dict(document["inputs"])
    if "profiled" in inputs:
        inputs["profiled"] = profiled(inputs["profiled"])
    return {**document, "inputs": inputs}


def same_binaries(one: Mapping[str, Any], other: Mapping[str, Any]) -> bool | None:
    """Return whether two run fingerprints list the same binary hashes.

    Returns None if either fingerprint has no binary hashes.
    """
    left, right = ((each.get("derived") or {}).get("binaries") for each in (one, other))
    return left == right if left and right else None


def compare(one: Mapping[str, Any], other: Mapping[str, Any]) -> list[str]:
    """List the settings that differ between the fingerprints of two runs.

    The result is a sorted list of dotted paths, such as ``["image", "workload.rate"]``. A setting
    that is unknown (None) in both runs is also listed, because the real values could differ. The
    exception is ``connect_rate``, where None stands for the simulator's default.
    """
    left, right = (dict(_leaves(current(each)["inputs"])) for each in (one, other))
    # None means here that the simulator's own setting was kept.
    optional = {"connect_rate"}
    return sorted(
        path
        for path in left.keys() | right.keys()
        if left.get(path) != right.get(path) or (left.get(path) is None and path not in optional)
    )


def _leaves(value: Any, prefix: str = "") -> Iterator[tuple[str, Any]]:
    if isinstance(value, Mapping):
        for key in value:
            yield from _leaves(value[key], f"{prefix}.{key}" if prefix else str(key))
    else:
        yield prefix, value


def _has_counters(files: EvidenceFiles) -> bool:
    """Return whether counts or Go's GOCOVERDIR warning show a build with coverage counters."""
    outputs = (name for name in files.files if name.startswith("logs/compose/wk-node"))
    return any(
        name.startswith("counts/") and name.endswith(".jsonl") for name in files.files
    ) or any(b"GOCOVERDIR not set" in (files.read_bytes(name, 4096) or b"") for name in outputs)
