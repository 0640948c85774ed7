"""What grows faster with the size of a cluster than it should, from runs at several sizes."""

from __future__ import annotations

import dataclasses
import math
from typing import NamedTuple

from wktriage.bundle import counts
from wktriage.bundle.bundle import Bundle
from wktriage.diagnosis.decision.checks import Lack
from wktriage.diagnosis.findings import ranking
from wktriage.diagnosis.findings.finding import Finding, named
from wktriage.diagnosis.scaling import window
from wktriage.diagnosis.scaling.document import GrowthEntry
from wktriage.diagnosis.scaling.fit import Runs, loaded_seconds, offered
from wktriage.diagnosis.scaling.statements import Statements, runs_of
from wktriage.diagnosis.signals.metrics import SENDACKS, Metrics
from wktriage.request.dimensions import Dimension

AS_EXPECTED = 3
"""Number of costs with the expected exponent that are shown beside the findings."""

CARRIED = 0.8
"""A run is fitted if this share of its load was acknowledged: 0.16 of an exponent at most."""

COMPLETE = 0.8
"""Runs of one build execute much the same functions, whatever their size: in six real searches,
their number differed by less than 2 %."""


class Scaling(NamedTuple):
    """What grows too fast, as ranked groups of findings, and some that grows ``as_expected``.

    ``unknown`` is what could not be looked at. ``counted`` is false without Go's counters.
    """

    groups: list[list[Finding]]
    as_expected: list[Finding]
    counted: bool
    unknown: list[Lack]


def shortfall(bundle: Bundle) -> str | None:
    """Say how much of its load a run lacked; None if it had it. Latency doesn't matter here."""
    # The simulator's own counters don't move in a short window.
    metrics, acknowledged = Metrics.from_bundle(bundle), 0.0
    for node in bundle.nodes:
        by_reason = metrics.growth_by(node, SENDACKS, "reason")
        acknowledged += by_reason.get("success", 0.0) / (metrics.seconds(node) or math.inf)
    if acknowledged >= CARRIED * (offer := offered(bundle)) > 0:
        return None
    return f"{acknowledged:.3g} of {offer:.3g} messages/s were acknowledged"


def value_of(
    cost: GrowthEntry, bundle: Bundle, dimension: Dimension, *, same_build: bool = True
) -> float | None:
    """Return what the line of a cost costs in another run, in its unit; None if unknown."""
    if cost.kind == "statements":
        nodes = counts.read(bundle)
        if isinstance(nodes, str):
            return None
        longer = loaded_seconds(bundle, dimension) / cost.seconds if cost.seconds else 1.0
        return runs_of(cost, nodes, same_build=same_build) / longer
    meter = next(meter for meter in window.METERS if meter.kind == cost.kind)
    measured = meter.read(
        bundle,
        lambda frames: next((f for f in frames if f.declaration == cost.function), frames[0]),
    )
    return None if measured is None else measured.values.get(cost.label or cost.function, 0.0)


def fit(runs: Runs) -> Scaling:
    """Return what grows in these runs.

    On a full host, retries and queues jump, too. So a jump there is unknown, and no finding.
    """
    found = _fit(runs)
    if not runs.jumps:
        known = {name for group in found.groups for each in group for name in _names(each)}
        with_jumps = _fit(dataclasses.replace(runs, jumps=True)).groups
        if new := [group[0] for group in with_jumps if _names(group[0])[0] not in known]:
            names = [named(each.frame) or _names(each)[0] for each in new]
            found.unknown.append(Lack("jump", names, runs.sizes[-1], detail=runs.dimension.items))
    return found


def _names(finding: Finding) -> list[str]:
    """Return the function of a finding and its helpers, or else the label of its counter."""
    label = finding.law.label if finding.law else ""
    return [frame.declaration for frame in finding.frames] or [label]


def _fit(runs: Runs) -> Scaling:
    read = [counts.read(bundle) for bundle in (*runs.bundles, runs.short) if bundle]
    nodes = [each for each in read if not isinstance(each, str)]
    statements = Statements(runs, nodes) if len(nodes) == len(read) else None
    found = list(statements.findings()) if statements else []
    whys = [each for each in read if isinstance(each, str)]
    unknown = [Lack("not_counted", want=window.LEAST_SHARE, detail=why) for why in whys[:1]]
    functions = [sum(len(node.rows) for node in run) for run in nodes]
    if statements and min(functions) < COMPLETE * max(functions):
        unknown.append(Lack("counts_incomplete", have=min(functions), want=max(functions)))
    if statements and statements.may_miss_idle_work:
        unknown.append(Lack("idle_work_missed"))
    for meter in window.METERS:
        costs = window.findings(meter, runs, statements)
        found += costs or ()
        if costs is None:
            unknown.append(Lack("not_measured", detail=meter.kind))
    expected = statements.as_expected(AS_EXPECTED) if statements else []
    return Scaling(ranking.merged(ranking.ranked(found)), expected, bool(statements), unknown)
