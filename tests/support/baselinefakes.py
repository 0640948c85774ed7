"""Earlier runs of smoke-default, and what the gate makes of them."""

from __future__ import annotations

import json
from collections.abc import Mapping, Sequence
from datetime import UTC, datetime
from pathlib import Path
from types import SimpleNamespace
from typing import Any
from unittest import mock

from msgspec.structs import replace
from tests.support.experimentlab import StandIn
from tests.support.verdictfakes import verdict_with

from wktriage.diagnosis.document import Verdict
from wktriage.run import baseline
from wktriage.run.record import RunPaths

NOW = datetime(2026, 1, 2, 12, 0, tzinfo=UTC).timestamp()
STACK: dict[str, Any] = {
    "driver": "compose",
    "hosts": ["localhost"],
    "image_digest": "sha256:a",
    "node_config_sha256": "c",
    "node_env": {"WK_LOG_LEVEL": "info"},
    "boot_id": "b",
}
INPUTS: dict[str, Any] = {
    **{name: STACK[name] for name in ("driver", "hosts", "node_config_sha256", "node_env")},
    "scenario": "accumulated-data",
    "workload": {"users": 1000, "rate": "0.25/s"},
    "mode": "accumulated",
    "git_revision": "r",
    "git_diff_sha256": "d",
    "connect_rate": None,
    "profiled": "after",
}
HEALTHY = verdict_with(category="healthy")


def bundle(runs: Path, at: str = "11", **changes: Any) -> Path:
    """Make the bundle of a clean smoke-default of this stack; changes go where they belong."""
    path = runs / f"20260102T{at}0000Z-smoke-default-aaaa"
    path.mkdir(parents=True)
    manifest = {
        "scenario": "smoke-default",
        "purpose": "baseline",
        "complete": True,
        "interrupted": None,
        "created": f"2026-01-02T{at}:00:00.000Z",
    }
    inputs = {**INPUTS, "scenario": "smoke-default", "mode": "clean"}
    derived = {"image_digest": STACK["image_digest"]}
    observed = {"boot_id": STACK["boot_id"], "data_bytes_at_start": 0}
    for key, value in changes.items():
        next((d for d in (manifest, derived, observed) if key in d), inputs)[key] = value
    prints = {"inputs": inputs, "derived": derived, "observed": observed}
    (path / "manifest.json").write_text(json.dumps(manifest))
    (path / "fingerprint.json").write_text(json.dumps(prints))
    # A verdict that lies beside the evidence is not trusted.
    (path / "verdict.json").write_text(json.dumps(HEALTHY))
    return path


def gate(
    runs: Path,
    earlier: Sequence[str] = (),
    now: Sequence[str] = (),
    recorded: str | None = None,
    signals: Mapping[str, Any] | None = None,
    *,
    runs_baselines: bool = True,
) -> baseline.Gate:
    """Ask the gate for a high-rate run, after baselines of these categories.

    Those of ``now`` ran for this very run; ``recorded`` is the one of a replay.
    """
    categories = {bundle(runs, f"{hour:02}"): each for hour, each in enumerate((*earlier, *now))}
    ran = [path.name for path in categories][len(earlier) :]
    own = runs / "recorded" if recorded else None
    values = {name: {"value": value} for name, value in (signals or {}).items()}
    request = StandIn("compose", True, runs).check({"scenario": "mixed-highrate", "duration": 60})
    request = replace(request, runs_dir=str(runs))
    work = RunPaths.from_request(request).work
    work.mkdir(parents=True)
    (work / "stack.json").write_text(json.dumps(STACK))
    driver = SimpleNamespace(own_baseline=lambda _: own, runs_baselines=runs_baselines)

    def analyze(path: Path) -> Verdict:
        return verdict_with(category=recorded if path == own else categories[path], signals=values)

    with (
        mock.patch.object(baseline.drivers, "named", return_value=driver),
        mock.patch.object(baseline, "cached_verdict", analyze),
        mock.patch("time.time", return_value=NOW),
    ):
        return baseline.gate(request, STACK["boot_id"], ran)
