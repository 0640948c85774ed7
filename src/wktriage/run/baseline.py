"""Finds earlier bundles for a run: its healthy baseline, its clean twin and its reference.

Scenarios only run after a recent, healthy smoke-default on the same stack, the baseline. A clean
twin has the same inputs as a run on accumulated data, except for the mode. A reference has
the same inputs except for the code.
"""

from __future__ import annotations

import time
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass
from itertools import islice
from pathlib import Path
from typing import Any

from wkload.steps import OFFER_MET_SHARE
from wktriage.bundle import fingerprint
from wktriage.bundle.comparability import CODE
from wktriage.bundle.layout import MANIFEST
from wktriage.bundle.manifest import sha256
from wktriage.core.categories import ABSTAIN, HEALTHY
from wktriage.core.errors import TriageError, UsageError
from wktriage.core.json_files import read_object
from wktriage.core.times import parse_time
from wktriage.diagnosis.document import Verdict
from wktriage.diagnosis.signals.deliveries import LOST, REPEATED
from wktriage.redaction import Redactor
from wktriage.request import scenarios, workload
from wktriage.request.request import Request
from wktriage.run.record import RunPaths
from wktriage.run.verdicts import cached_verdict
from wktriage.stack import drivers

BASELINE_SCENARIO = "smoke-default"
MAX_AGE = 24 * 3600.0
CLOCK_TOLERANCE = 60.0
"""Seconds by which a bundle may seem to come from the future, after the clock was corrected."""

ACCEPTED_PURPOSES = frozenset({"target", "baseline"})
"""Runs of the lab, which breaks the cluster, and of experiments don't count as baselines."""

COMPARISON = "comparison"
"""The purpose of runs whose load the harness chooses."""
SCALE = "scale"
"""The purpose of runs at several sizes."""

SHARED = ("driver", "hosts", "image_digest", "node_config_sha256", "node_env", "boot_id")
"""Facts that a run and its baseline must have in common."""

FIGURES = ("node_cpu_cores", "node_cpu_max_cores", "node_healthz_p99_ms", "send_server_latency_p99")
"""Signals of the baseline that the report's plots show as a band."""

CANDIDATES = 20
"""The maximum number of runs to try as a reference. After an upgrade, each is classified again."""

Found = tuple[Path, Verdict]
"""A bundle and its verdict."""


Fits = Callable[[Mapping[str, Any], Mapping[str, Any]], bool]
"""A condition on the manifest and the fingerprint of a run."""


def find_baseline(runs_dir: Path, stack: Mapping[str, Any]) -> Found | None:
    """Return the newest smoke-default on the same stack if it is healthy, or else None.

    If the newest run failed or did not finish, older runs are not considered. ``stack`` contains
    the fields of stack.json and the ``boot_id`` of the hosts. Two stacks count as different if any
    of the compared fields is unknown.
    """
    target = _identity(stack)

    def fits(manifest: Mapping[str, Any], prints: Mapping[str, Any]) -> bool:
        asked = manifest.get("scenario") == BASELINE_SCENARIO and _is_recent(manifest)
        candidate = _identity({**prints["observed"], **prints["derived"], **prints["inputs"]})
        same = candidate == target and None not in target.values()
        if prints["inputs"].get("verification"):
            return False  # A fault or the verifying client makes it a different test.
        return asked and same and manifest.get("purpose") in ACCEPTED_PURPOSES

    newest = next(earlier_runs(runs_dir, fits), None)
    if newest is None or newest.verdict is None or newest.category != HEALTHY:
        return None
    return newest.bundle, newest.verdict


def _identity(facts: Mapping[str, Any]) -> dict[str, Any]:
    # Secrets are hidden as in the fingerprint. They don't affect measurements.
    env = Redactor().settings(dict(facts.get("node_env") or {}))
    shared = {name: facts.get(name) for name in SHARED}
    return {**shared, "node_env": env, "hosts": sorted(map(str, facts["hosts"]))}


@dataclass(frozen=True)
class Gate:
    """The decision whether a run can start.

    ``found`` is the baseline that the decision is based on. ``run_next`` means that a baseline must
    run first. ``refused`` means that the baseline failed.
    """

    found: Found | None = None
    run_next: bool = False
    refused: bool = False


def gate(request: Request, boot_id: str | None, ran: Sequence[str]) -> Gate:
    """Decide whether a run may start. ``ran`` has the baselines that ran for it so far.

    A baseline that missed its criteria only slightly is repeated once before it counts as failed. A
    replay uses the recorded baseline.
    """
    driver, paths = drivers.named(request.driver), RunPaths.from_request(request)
    own = driver.own_baseline(request)
    if own is not None:
        verdict = cached_verdict(own)
        return Gate((own, verdict), refused=verdict["category"] != HEALTHY)
    if not driver.runs_baselines:
        return Gate()
    stack = read_object(paths.work / "stack.json")
    if stack and (found := find_baseline(paths.runs_dir, {**stack, "boot_id": boot_id})):
        return Gate(found)
    if not ran:
        return Gate(run_next=True)
    latest = paths.runs_dir / ran[-1]
    verdict = cached_verdict(latest)
    again = len(ran) == 1 and missed_narrowly(verdict)
    return Gate((latest, verdict), run_next=again, refused=not again)


def needed(request: Request, purpose: str) -> bool:
    """Return whether a run needs a healthy baseline first.

    The baseline protects against running high rates on a broken stack. A comparison with a lighter
    load is exempt, so that it can diagnose a failing baseline. Runs of ``scale`` may also have more
    users, because their rate is low and their size increases gradually.
    """
    if request.scenario == BASELINE_SCENARIO and not request.fault:
        return False
    if purpose not in (COMPARISON, SCALE):
        return True
    own, usual = request.workload, scenarios.effective_workload(BASELINE_SCENARIO, {})
    larger = any(own[name] > usual[name] for name in ("users", "group_members"))
    steps = request.load and request.load.steps
    most = steps.max_rate if steps else workload.offered(own)
    return (larger and purpose != SCALE) or most >= workload.offered(usual)


def missed_narrowly(verdict: Verdict) -> bool:
    """Return whether a failed baseline came close enough to passing to deserve a retry.

    The run must have reached the offered rate without send errors, receive errors or duplicate
    deliveries. Such a run typically failed on latency, which varies a lot on small machines.

    Lost deliveries are tolerated only if missing presence routes explain them. A leader election
    can cause such a loss even with a good build.
    """
    values = {name: signal["value"] for name, signal in verdict["signals"].items()}
    if values.get(REPEATED) or (values.get(LOST) and not values.get("routes_explain_loss")):
        return False
    met = values.get("achieved_rate_ratio")
    errors = (values.get("send_errors"), values.get("recv_errors"))
    return errors == (0, 0) and isinstance(met, int | float) and met >= OFFER_MET_SHARE


def find_twin(runs_dir: Path, inputs: Mapping[str, Any], image_digest: str | None) -> Found | None:
    """Return the newest clean twin of a run on accumulated data, or None.

    A clean twin is a run that started without data but had the same image and otherwise the same
    ``inputs`` (see fingerprint.json). The scenario name can differ if the success criteria are
    equal. For example, ``accumulated-data`` is ``smoke-default`` on old data. The boot id and the
    window length can also differ.

    Unclassified runs are skipped. Failed runs of the fault lab are also skipped, because their
    inputs do not show which fault was injected.
    """

    def fits(manifest: Mapping[str, Any], prints: Mapping[str, Any]) -> bool:
        theirs = prints["inputs"]
        clean = theirs["mode"] == "clean" and prints["observed"]["data_bytes_at_start"] == 0
        same_image = image_digest is not None and prints["derived"]["image_digest"] == image_digest
        differing = set(fingerprint.compare({"inputs": inputs}, prints)) - {"mode", "scenario"}
        asked = _ask_the_same(str(inputs["scenario"]), str(theirs["scenario"]))
        return clean and same_image and asked and not differing and _is_recent(manifest)

    for run in earlier_runs(runs_dir, fits):
        failed = run.category != ABSTAIN and run.manifest.get("purpose") != "lab"
        if run.verdict and (run.category == HEALTHY or failed):
            return run.bundle, run.verdict
    return None


def find_references(
    runs_dir: Path, inputs: Mapping[str, Any], image_digest: str | None, seconds: float | None
) -> list[Path]:
    """Return the newest and the oldest healthy run with the same inputs and window, but other code.

    The list has zero to two entries. The oldest run reveals small regressions that add up over
    time. ``inputs`` has the format of fingerprint.json. Runs of the fault lab and of searches are
    ignored.
    """

    def fits(manifest: Mapping[str, Any], prints: Mapping[str, Any]) -> bool:
        digests = {image_digest, prints["derived"]["image_digest"]}
        same = set(fingerprint.compare({"inputs": inputs}, prints)) <= CODE
        ours = manifest.get("purpose") in ACCEPTED_PURPOSES and not manifest.get("replay_of")
        return same and ours and len(digests - {None}) == 2

    found = []
    for newest_first in (True, False):
        for run in islice(earlier_runs(runs_dir, fits, newest_first=newest_first), CANDIDATES):
            window = read_object(run.bundle / "window.json") or {}
            if run.category == HEALTHY and window.get("asked_seconds") == seconds:
                found.append(run.bundle)
                break
    return list(dict.fromkeys(found))


def _ask_the_same(one: str, other: str) -> bool:
    try:
        return one == other or scenarios.load(one).success == scenarios.load(other).success
    except UsageError:
        return False


@dataclass(frozen=True)
class EarlierRun:
    """A bundle in the directory of runs.

    If it is interrupted, incomplete or unreadable, it has no verdict.
    """

    bundle: Path
    manifest: Mapping[str, Any]
    verdict: Verdict | None

    @property
    def category(self) -> str:
        """The category of its verdict; "insufficient evidence" without one."""
        return self.verdict["category"] if self.verdict else ABSTAIN


def earlier_runs(runs_dir: Path, fits: Fits, *, newest_first: bool = True) -> Iterator[EarlierRun]:
    """Yield the matching runs in order of age. Each run is classified only when it is reached."""
    manifests = {path: read_object(path / MANIFEST) or {} for path in runs_dir.glob("[!.]*")}
    # Sort by creation time, because the user can choose any id. UTC timestamps sort as text.
    for bundle in sorted(
        manifests, key=lambda b: str(manifests[b].get("created")), reverse=newest_first
    ):
        manifest = manifests[bundle]
        try:
            if not fits(manifest, read_object(bundle / "fingerprint.json") or {}):
                continue
        except (KeyError, TypeError, AttributeError):
            continue  # its fingerprint is incomplete
        verdict = None
        if manifest.get("complete") and not manifest.get("interrupted"):
            with suppress(TriageError):
                verdict = cached_verdict(bundle)
        yield EarlierRun(bundle, manifest, verdict)


def _is_recent(manifest: Mapping[str, Any]) -> bool:
    created = parse_time(manifest.get("created"))
    return created is not None and -CLOCK_TOLERANCE <= time.time() - created <= MAX_AGE


def reference(bundle: Path, verdict: Verdict) -> dict[str, Any]:
    """Return the contents of references/baseline.json: the baseline's bundle and verdict."""
    return {
        **in_short(bundle, verdict),
        "figures": {k: v for k, v in verdict["signals"].items() if k in FIGURES},
        "code_locations": verdict["code_locations"][:3],
        # Only shares, since times of different runs are not compared.
        "stages": {s["stage"]: s["share"] for s in verdict["breakdown"]["stages"]},
    }


def in_short(bundle: Path, verdict: Verdict) -> dict[str, Any]:
    """Return a reference to a bundle, with the main results of its verdict.

    Measurements are left out, because they are not comparable between a clean run and a run on
    accumulated data.
    """
    manifest = bundle / MANIFEST
    return {
        "schema_version": 1,
        "bundle_id": bundle.name,
        "manifest_sha256": sha256(manifest) if manifest.exists() else None,
        "category": verdict["category"],
        "healthy": verdict["category"] == HEALTHY,
        "headline": verdict["headline"],
        "hypothesis": verdict["hypothesis"]["id"],
        "component": verdict["component"],
        "nodes": verdict["nodes"],
    }
