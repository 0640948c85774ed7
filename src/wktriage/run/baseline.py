"""Finds the earlier runs that a new run depends on or is compared with.

- A *baseline* is a recent, healthy run of smoke-default on the same stack. Most runs need a
  baseline before they can start.
- A *clean twin* had the same inputs as a run on accumulated data, but started without data.
- A *reference* is a healthy run that had the same inputs but used different code.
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
    """Return the bundle path and the verdict of a healthy baseline run, or None.

    Only the newest smoke-default run on the same stack is considered. That run must be complete,
    healthy and at most 24 hours old.

    ``stack`` identifies the stack. It contains the fields of stack.json and the hosts' ``boot_id``.
    If an identifying field is unknown, no run matches.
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
    """The result of checking whether a run has the healthy baseline that it needs to start.

    Attributes:
        found: The bundle path and the verdict of the baseline run, or None.
        run_next: Whether a baseline must be run first.
        refused: Whether the run must not start because its baseline failed.
    """

    found: Found | None = None
    run_next: bool = False
    refused: bool = False


def gate(request: Request, boot_id: str | None, ran: Sequence[str]) -> Gate:
    """Decide whether a run can start, needs a baseline run first, or must be refused.

    ``ran`` lists the bundle ids of the baseline runs that were already attempted for this request.
    If the first attempt failed only narrowly, one retry is requested. A replayed run uses the
    baseline from its recording.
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
    """Return whether a healthy baseline run is required before the requested run.

    The baseline prevents a heavy load from being applied to a broken cluster. These runs do not
    need a baseline:

    - Runs of the baseline scenario itself, unless they inject a fault.
    - Comparison runs with a lighter load than the baseline. They can diagnose a failing baseline.
    - Runs of ``scale`` with a lower message rate than the baseline, even if they have more users.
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
    """Find a recent run that had the given inputs and image, but started without any data.

    Comparing with such a run shows whether accumulated data causes a problem. The scenario name can
    differ, as long as the success criteria are the same.

    Runs without a conclusive verdict are skipped. Failed runs of the fault lab are also skipped,
    because they were broken on purpose.

    Returns:
        The bundle path and the verdict of the newest match, or None.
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
    """Find earlier healthy runs that differ from the current run only in their code.

    Runs that were started by the fault lab or for comparisons and experiments are ignored.

    Args:
        runs_dir: The directory to search.
        inputs: The current run's inputs, in the format of fingerprint.json.
        image_digest: The digest of the current run's build.
        seconds: The length of the current run's measurement window.

    Returns:
        Up to two bundle paths, for the newest match and the oldest match. The oldest match reveals
            small regressions that add up over time.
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
    """A past run that is stored in the runs directory.

    ``verdict`` is None if the run was interrupted, or if its bundle is incomplete or unreadable.
    """

    bundle: Path
    manifest: Mapping[str, Any]
    verdict: Verdict | None

    @property
    def category(self) -> str:
        """The category of the run's verdict, or "insufficient_evidence" if there is no verdict."""
        return self.verdict["category"] if self.verdict else ABSTAIN


def earlier_runs(runs_dir: Path, fits: Fits, *, newest_first: bool = True) -> Iterator[EarlierRun]:
    """Yield the stored runs for which ``fits(manifest, fingerprint)`` returns true.

    The runs are sorted by creation time. Verdicts are computed lazily, so stopping the iteration
    early saves time.
    """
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
    """Return a summary of a baseline run, in the format of references/baseline.json."""
    return {
        **in_short(bundle, verdict),
        "figures": {k: v for k, v in verdict["signals"].items() if k in FIGURES},
        "code_locations": verdict["code_locations"][:3],
        # Only shares, since times of different runs are not compared.
        "stages": {s["stage"]: s["share"] for s in verdict["breakdown"]["stages"]},
    }


def in_short(bundle: Path, verdict: Verdict) -> dict[str, Any]:
    """Return a dict that identifies a bundle and summarizes its verdict.

    The dict contains no measurements, because it is also used to compare clean runs with runs on
    accumulated data. Measurements from those two modes are not comparable.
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
