"""Finds and unpacks recorded incidents, and validates requests to replay them.

An incident is a recorded run whose problem is known. Its evidence is in ``incidents/<id>.tar.xz``,
and its correct diagnosis (the label) is in ``incidents/labels.jsonl``. The labels are stored
outside the archives so that the analysis cannot see them.

The incidents in ``incidents/shared/`` use the file layout of WuKongIM's own triage script. They
were recorded without a baseline run, so their labels name a healthy recording as a substitute.
"""

from __future__ import annotations

import re
from collections.abc import Mapping
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import msgspec

from wkreplay.errors import ReplayError
from wkreplay.recording import Recording
from wktriage.bundle.bundle import Bundle
from wktriage.bundle.manifest import ENDED_BY
from wktriage.bundle.readers import status
from wktriage.core.declarations import convert
from wktriage.core.durations import parse_rate
from wktriage.core.errors import UsageError
from wktriage.core.paths import cache_dir
from wktriage.core.suggestions import did_you_mean
from wktriage.importers.archive import unpack_cached
from wktriage.incidents import labels
from wktriage.request.verification import OPTIONS as VERIFICATION_OPTIONS
from wktriage.request.verification import ClientOptions, recorded_options
from wktriage.request.workload import KEYS

DEFAULT = "mutex"
OF_SCENARIO = {
    "smoke-default": "baseline",
    "sampled-correctness": "delivery-off",
    "person-hotpath": "hotpath",
    "group-fanout": "fanout",
    "mixed-highrate": "highrate",
    "accumulated-data": "accumulated",
    "client-latency": "capacity-ends",
}
"""The incident that is replayed when a request names only a scenario."""

WITH_FAULT = "fault-{fault}"
"""The incident that is replayed when a request names a fault."""

WITH_COUNTERS = "users-{users}-for-{duration}s"
"""The incidents that are replayed for ``scale``."""

WITH_STEPS = {False: "capacity-steps", True: "capacity-ends"}
"""The incidents for ``capacity``: False selects the search run, and True the confirming run."""

_STACK_INPUTS = ("image", "git_revision", "git_diff_sha256", "node_config_sha256")


class Incident(labels.Label, frozen=True, kw_only=True):
    """A recorded run, together with its correct diagnosis and the path of its archive.

    ``shared`` is true for the incidents in ``incidents/shared/``, which use the file layout of
    WuKongIM's own triage script.
    """

    title: str
    archive: Path
    shared: bool = False

    def as_label(self) -> labels.Label:
        """Return only the fields that are stored in labels.jsonl."""
        return labels.Label(*(getattr(self, name) for name in labels.Label.__struct_fields__))


@dataclass(frozen=True)
class Recorded:
    """The settings with which an incident was recorded. A replay cannot change these settings.

    ``duration_s`` is the length of the measurement window in seconds. ``node_ids`` maps node names
    to WuKongIM's numeric node ids.
    """

    scenario: str
    mode: str
    duration_s: int
    workload: Mapping[str, Any]
    node_env: dict[str, str]
    connect_rate: int | None
    node_ids: Mapping[str, int]
    sim: str
    plain: bool
    stack: Mapping[str, Any]
    steps: Mapping[str, Any] | None = None
    verification: ClientOptions | None = None


def list_incidents(root: Path) -> list[Incident]:
    """Return all recorded incidents.

    ``root`` is the path of the ``incidents/`` directory. Incidents from its ``shared/``
    subdirectory come last. Raises UsageError if a labels.jsonl file has an invalid entry.
    """
    incidents = []
    for directory in (root, root / "shared"):
        path = directory / labels.LABELS
        for label in labels.read(path) if path.is_file() else ():
            known = msgspec.structs.asdict(label) | {"title": label.title or label.fault}
            archive = directory / f"{label.bundle}.tar.xz"
            incidents.append(Incident(**known, archive=archive, shared=directory != root))
    return incidents


def find_incident(root: Path, name: str) -> Incident:
    """Return the incident with the given name.

    Raises UsageError if the name is unknown or the incident's archive is missing.
    """
    known = list_incidents(root)
    for incident in known:
        if incident.bundle == name:
            if not incident.archive.is_file():
                raise UsageError(f"incident {name}: {incident.archive} is missing")
            return incident
    hint = did_you_mean(name, [incident.bundle for incident in known])
    raise UsageError(f"no incident {name!r} (`wktriage incidents` lists them){hint}")


def unpacked(incident: Incident, cache: Path) -> Path:
    """Unpack an incident's archive into the cache, and return the bundle's directory.

    If the archive was unpacked earlier, the cached copy is reused.
    """
    return unpack_cached(incident.archive, cache)


def recorded(bundle_dir: Path) -> Recorded:
    """Read the settings of a recording. Raises UsageError if the bundle cannot be replayed."""
    try:
        bundle, recording = Bundle.open(bundle_dir), Recording(bundle_dir)
    except (UsageError, ReplayError) as error:
        raise UsageError(f"nothing to replay: {error}") from error
    inputs = (bundle.read_json("fingerprint.json") or {}).get("inputs") or {}
    rate = parse_rate(status.effective_config(bundle).get("connect_rate"))
    scenario = bundle.scenario if bundle.scenario != "unknown" else inputs.get("scenario")
    client = recorded_options(inputs)
    return Recorded(
        scenario=str(scenario or "custom"),
        mode=str(inputs.get("mode") or bundle.env.get("MODE") or "clean"),
        # Rounded, since a window may end up to one status sample early.
        duration_s=round((recording.window[1] - recording.window[0]) / 1e9),
        workload={key: bundle.workload[key] for key in KEYS if key in bundle.workload},
        node_env={str(k): str(v) for k, v in (inputs.get("node_env") or {}).items()},
        connect_rate=int(rate) if rate else None,
        node_ids={name: int(number) for name, number in recording.numbers.items()},
        sim=recording.sim_name,
        plain=not bundle.exists("manifest.json"),
        stack=_stack_facts(bundle, inputs),
        steps=(inputs.get("load") or {}).get("steps"),
        verification=convert(client, ClientOptions, "fingerprint.json") if client else None,
    )


def _stack_facts(bundle: Bundle, inputs: Mapping[str, Any]) -> dict[str, Any]:
    """Return image, revision and data of the recording, with the keys of stack.json."""
    fingerprint = bundle.read_json("fingerprint.json") or {}
    revision = re.search(r"\b[0-9a-f]{40}\b", bundle.read_text("git.txt") or "")
    files = {rel: str(bundle.root / rel) for rel in bundle.files}
    # The baseline is a separate incident. For the matching run on clean data, only a reference file
    # was recorded.
    twin = files.get("references/clean-twin.json")
    return {
        **{name: inputs.get(name) for name in _STACK_INPUTS},
        "git_revision": inputs.get("git_revision") or (revision[0] if revision else None),
        "image_digest": (fingerprint.get("derived") or {}).get("image_digest"),
        "compose_config": files.get("compose-config.yml"),
        "env": bundle.env,
        "node_configs": {
            f"wk-node{match[1]}": path
            for rel, path in files.items()
            if (match := re.fullmatch(r"config/node(\d+)\.toml", rel))
        },
        "sim_config": files.get("config/dev-sim.yaml"),
        "references": {"clean-twin": twin} if twin else {},
        "data_bytes_at_start": (fingerprint.get("observed") or {}).get("data_bytes_at_start"),
    }


def check_request(
    incident: Incident, recording: Recorded, asked: Mapping[str, Any]
) -> dict[str, Any]:
    """Verify that a recording matches the user's options, and return the replay parameters.

    ``asked`` contains the user's Ansible extra vars, such as the scenario and the duration in
    seconds.

    A replay can only reproduce the recorded run. If an option conflicts with the recording, the
    function raises UsageError with a message that starts with "not recorded".
    """

    def refuse(what: str, holds: str) -> None:
        raise UsageError(
            f"not recorded: {what}. Incident {incident.bundle} was recorded with {holds}. Remove "
            "the option, choose another incident (wktriage incidents), or use a real cluster (-i "
            "inventory/compose)."
        )

    request = {name: getattr(recording, name) for name in ("scenario", "mode", "connect_rate")}
    for key, value in {**request, **{key: recording.workload.get(key) for key in KEYS}}.items():
        if key in asked and str(asked[key]) != str(value):
            refuse(f"{key}={asked[key]}", f"{key}={'unknown' if value is None else value}")
    for key, value in asked.get("steps", {}).items():
        if value != (own := (recording.steps or {}).get(key)):
            refuse(f"steps with {key}={value}", f"{key}={own}" if own else "no steps")
    for key in asked.keys() & VERIFICATION_OPTIONS:
        own = getattr(recording.verification, key, None)
        if str(asked[key]).lower() != str(own).lower():
            refuse(f"{key}={asked[key]}", f"{key}={own}" if own else f"no {key}")
    node_env = dict(asked.get("node_env", recording.node_env))
    if node_env != recording.node_env:
        settings = _settings(recording.node_env) or "no node_env"
        refuse(f"node_env {_settings(node_env) or '{}'}", settings)
    window = recording.duration_s
    duration = int(asked.get("duration", window))
    if duration > window:
        refuse(f"duration={duration}", f"a window of {window} s")
    if recording.plain and duration < window:
        ends = f"/metrics only at the start and the end of its window of {window} s"
        refuse(f"duration={duration}", ends)
    return {
        **request,
        "incident": incident.bundle,
        "duration": duration,
        "workload": dict(recording.workload),
        "node_env": node_env,
        "verification": recording.verification,
    }


def _settings(values: Mapping[str, Any]) -> str:
    return ", ".join(f"{name}={value}" for name, value in values.items())


def _default(root: Path, asked: Mapping[str, Any]) -> str:
    """Choose the incident for a request that names none. Raises UsageError if none is recorded.

    An installed wheel includes only a few incidents.
    """
    if asked.get("counters"):
        name = WITH_COUNTERS.format(users=asked.get("users"), duration=asked.get("duration"))
        missing = (
            "counters at this size. Only scale --along users with the default sizes can be "
            "replayed. For anything else, use a real cluster (-i inventory/processes)."
        )
    elif "fault" in asked:
        name = WITH_FAULT.format(fault=asked["fault"])
        missing = (
            f"fault={asked['fault']}. Choose a recorded fault (wktriage incidents), or use a real "
            "cluster (-i inventory/compose)."
        )
    elif "steps" in asked:
        name = WITH_STEPS[asked["steps"]["confirm"]]
        missing = "a capacity search. Only the source repository of wktriage has its recordings."
    else:
        name = OF_SCENARIO.get(str(asked.get("scenario")), DEFAULT)
        return name if (root / f"{name}.tar.xz").is_file() else DEFAULT
    if not (root / f"{name}.tar.xz").is_file():
        raise UsageError(f"not recorded: {missing}")
    return name


def replay_request(project: Path, asked: Mapping[str, Any]) -> dict[str, Any]:
    """Find and unpack the incident that the user asked for, and return the replay parameters.

    ``project`` is the project directory, and ``asked`` contains the user's Ansible extra vars.

    The result contains the parameters from :func:`check_request` and two paths. ``bundle_dir`` is
    the unpacked incident. ``baseline_dir`` is its unpacked baseline run, or None if it has none.

    Raises UsageError if no recording matches the request. The recording of an interrupted run is
    also rejected, because a replay cannot reproduce the interruption.
    """
    root, cache = project / "incidents", cache_dir() / "incidents"
    incident = find_incident(root, str(asked.get("incident") or _default(root, asked)))
    bundle_dir = unpacked(incident, cache)
    ended = str((Bundle.open(bundle_dir).manifest or {}).get("interrupted"))
    if ended.startswith(tuple(ENDED_BY.values())):
        raise UsageError(
            f"incident {incident.bundle} was interrupted, which a replay can't repeat. "
            f"See its verdict: wktriage classify {incident.bundle}"
        )
    request = check_request(incident, recorded(bundle_dir), asked)
    baseline = incident.baseline and str(unpacked(find_incident(root, incident.baseline), cache))
    return {**request, "bundle_dir": str(bundle_dir), "baseline_dir": baseline}


def recording_for(project: Path, original: Bundle, inputs: Mapping[str, Any]) -> Incident:
    """Find the recording to use when a replayed run is repeated, possibly with a changed setting.

    ``original`` is the bundle of the earlier replay, and ``inputs`` contains the settings for the
    new run. If the settings are unchanged, the same incident is returned.

    Otherwise, the function searches the recorded variants in that incident's ``treatments`` list.
    Unrelated incidents are never used, because they could contain a different fault.

    Raises UsageError if no recording matches.
    """
    names = (*_STACK_INPUTS, "scenario", "mode", "node_env", "workload", "connect_rate")

    def has_inputs(bundle: Bundle) -> bool:
        theirs = (bundle.redacted_json("fingerprint.json") or {}).get("inputs")
        return isinstance(theirs, dict) and all(theirs.get(n) == inputs.get(n) for n in names)

    remedy = "Use a real cluster (-i inventory/compose)"
    if original.replay_of is None:
        raise UsageError(f"not recorded: {original.bundle_id} is not a replayed incident. {remedy}")
    incident = find_incident(project / "incidents", original.replay_of)
    if has_inputs(original):
        return incident
    for name in incident.treatments:
        treatment = find_incident(project / "incidents", name)
        if has_inputs(Bundle.open(unpacked(treatment, cache_dir() / "incidents"))):
            return treatment
    raise UsageError(f"not recorded: incident {incident.bundle} with this change. {remedy}")
