"""Turns the runs of a capacity search into its points."""

from __future__ import annotations

import tempfile
from pathlib import Path

import msgspec

from wktriage.bundle.bundle import Bundle
from wktriage.bundle.readers import prom
from wktriage.bundle.readers.jsonl import number
from wktriage.case.capacity import Point
from wktriage.core.declarations import salvage
from wktriage.diagnosis import breakdown, signals
from wktriage.diagnosis.document import Verdict
from wktriage.diagnosis.signals import client


class _Latency(msgspec.Struct):
    mean: float
    p99: float


class _Step(msgspec.Struct):
    """A step in load.json."""

    offered_rate: float = 0.0
    seconds: float = 0.0
    sent: float = 0.0
    send_errors: float = 0.0
    recv_errors: float = 0.0
    sendack: _Latency | None = None
    passed: bool = False
    lost: tuple[str, ...] = ()


def met(verdict: Verdict) -> bool | None:
    """Return whether a run met its criteria; None if one is unknown, and none was missed."""
    results = [criterion["met"] for criterion in verdict["scenario"]["success_criteria"]]
    return False if False in results else None if None in results else True


def value(verdict: Verdict, signal: str) -> float | None:
    """Return a signal of a verdict if it is a number."""
    return number(verdict["signals"][signal]["value"]) if signal in verdict["signals"] else None


def of_run(verdict: Verdict, *, passed: bool) -> Point:
    """Return the point of a run on a clean cluster."""
    errors = [value(verdict, name) for name in ("send_errors", "recv_errors")]
    stages = verdict["breakdown"]["stages"]
    return Point(
        round(value(verdict, "offered_rate") or 0.0, 3),
        passed,
        clean=True,
        bundle_id=verdict["bundle"],
        sent_rate=value(verdict, "sent_rate"),
        p99=value(verdict, "client_latency_p99"),
        mean=value(verdict, "client_latency_mean"),
        errors=None if None in errors else sum(filter(None, errors)),
        stages={each["stage"]: seconds for each in stages if (seconds := each["seconds"])},
    )


def of_steps(bundle: Bundle) -> list[Point]:
    """Return the points of the steps before a run's window, up to one that lost a worker."""
    recorded = (bundle.read_json(client.FILE) or {}).get("steps")
    steps = [salvage(each, _Step) for each in recorded] if isinstance(recorded, list) else []
    passed = {step.offered_rate for step in steps if step.passed}
    points = []
    for position, step in enumerate(steps, 1):
        if step.lost or step.seconds <= 0 or step.offered_rate <= 0:
            break
        points.append(
            Point(
                round(step.offered_rate, 3),
                step.passed,
                bundle_id=bundle.bundle_id,
                sent_rate=step.sent / step.seconds,
                p99=step.sendack.p99 if step.sendack else None,
                mean=step.sendack.mean if step.sendack else None,
                errors=step.send_errors + step.recv_errors,
                stages=_stages(bundle, position, step.sendack.mean if step.sendack else None),
                overruled=not step.passed and step.offered_rate in passed,
            )
        )
    return points


def _stages(bundle: Bundle, step: int, at_client: float | None) -> dict[str, float]:
    """Return the latency breakdown of a step, from the scrapes around it; empty without them."""
    with tempfile.TemporaryDirectory(prefix="wktriage-") as directory:
        metrics = Path(directory, "metrics")
        metrics.mkdir()
        for index, node in enumerate(bundle.nodes, 1):
            for scrape, suffix in ((step, "-before"), (step + 1, "")):
                name = f"metrics/steps/{bundle.metrics_key(node)}/{scrape}.prom.gz"
                if not (data := bundle.read_bytes(name, prom.SCRAPE_CAP)):
                    return {}
                (metrics / f"node{index}{suffix}.prom").write_bytes(data)
        servers = breakdown.of(signals.compute(Bundle.open(Path(directory)))).cluster
    if servers.whole is None or at_client is None:
        return {}
    stages = {**servers.stages, "client": max(0.0, at_client - servers.whole)}
    return {stage: seconds for stage, seconds in stages.items() if seconds}
