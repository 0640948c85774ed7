"""Finds the code whose cost grows faster with the size of a cluster than it should.

The method is empirical computational complexity (Goldsmith, Aiken & Wilkerson 2007, *trend-prof*):
run one build at several sizes, such as numbers of users, and fit ``cost = c * size ** exponent``
for each piece of code. The message rate stays the same, so work for messages should not grow at all
(exponent 0), and work that is done once for each user may grow in proportion (exponent 1).

    users                          250      1000        4000    exponent
    a loop in the login         31 000   500 000   8 000 000           2    a finding
    creating a session             250      1000        4000           1    as expected
    storing a message              600       600         600           0    as expected

``fit.py`` computes exponents. ``statements.py`` applies them to the exact counts of Go's coverage
counters, and ``window.py`` to profiles and metrics. :func:`fit` ranks and merges what both find.
"""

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
from wktriage.diagnosis.scaling.statements import Statements, executions
from wktriage.diagnosis.signals.metrics import SENDACKS, Metrics
from wktriage.request.dimensions import Dimension

EXPECTED_COSTS_SHOWN = 3
"""The number of normally growing costs that are shown for comparison with the findings."""

MIN_CARRIED_SHARE = 0.8
"""A run is only used in a fit if at least this share of its load was acknowledged. The shortfall
then changes an exponent by at most 0.16."""

MIN_FUNCTIONS_SHARE = 0.8
"""Coverage counts are incomplete if a run executed less than this share of the functions of another
run. In six real searches, the number of functions differed by less than 2 %."""


class Scaling(NamedTuple):
    """The result of fitting all costs against the size of the cluster.

    ``groups`` has the findings that grow too fast, the worst first; a group is about the same code.
    ``as_expected`` has a few costs that grow normally, for contrast. ``unknown`` is what could not
    be measured. ``counted`` is false if the build had no coverage counters.
    """

    groups: list[list[Finding]]
    as_expected: list[Finding]
    counted: bool
    unknown: list[Lack]


def shortfall(bundle: Bundle) -> str | None:
    """Return a phrase such as "12 of 20 messages/s were acknowledged" if a run fell short.

    None if the servers acknowledged at least 80 % of the offered messages, however slowly.
    """
    # The simulator's own counters don't move in a short window.
    metrics, acknowledged = Metrics.from_bundle(bundle), 0.0
    for node in bundle.nodes:
        by_reason = metrics.growth_by(node, SENDACKS, "reason")
        acknowledged += by_reason.get("success", 0.0) / (metrics.seconds(node) or math.inf)
    if acknowledged >= MIN_CARRIED_SHARE * (offer := offered(bundle)) > 0:
        return None
    return f"{acknowledged:.3g} of {offer:.3g} messages/s were acknowledged"


def value_of(
    cost: GrowthEntry, bundle: Bundle, dimension: Dimension, *, same_build: bool = True
) -> float | None:
    """Measure a fitted cost, such as the executions of one line, again in another run.

    The result is in ``cost.unit``; None if that run lacks the evidence. Without ``same_build``,
    line numbers may have moved, so the function's busiest line is taken.
    """
    if cost.kind == "statements":
        nodes = counts.read(bundle)
        if isinstance(nodes, str):
            return None
        longer = loaded_seconds(bundle, dimension) / cost.seconds if cost.seconds else 1.0
        return executions(cost, nodes, same_build=same_build) / longer
    measured = window.measure(
        cost.kind,
        bundle,
        lambda frames: next((f for f in frames if f.declaration == cost.function), frames[0]),
    )
    return None if measured is None else measured.values.get(cost.label or cost.function, 0.0)


def fit(runs: Runs) -> Scaling:
    """Return the costs that grow too fast with the size in these runs.

    A cost that only jumps at the largest size is listed as unknown unless the host had spare CPU,
    because an overload also causes a jump in retries and queue lengths.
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
    """Return the functions that a finding is about; without any, the label of its metric."""
    label = finding.law.label if finding.law else ""
    return [frame.declaration for frame in finding.frames] or [label]


def _fit(runs: Runs) -> Scaling:
    read = [counts.read(bundle) for bundle in (*runs.bundles, runs.short) if bundle]
    nodes = [each for each in read if not isinstance(each, str)]
    statements = Statements(runs, nodes) if len(nodes) == len(read) else None
    found = list(statements.findings()) if statements else []
    reasons = [each for each in read if isinstance(each, str)]
    unknown = [Lack("not_counted", want=window.LEAST_SHARE, detail=why) for why in reasons[:1]]
    functions = [sum(len(node.rows) for node in run) for run in nodes]
    if statements and min(functions) < MIN_FUNCTIONS_SHARE * max(functions):
        unknown.append(Lack("counts_incomplete", have=min(functions), want=max(functions)))
    if statements and statements.may_miss_idle_work:
        unknown.append(Lack("idle_work_missed"))
    for kind in window.UNITS:
        costs = window.findings(kind, runs, statements)
        found += costs or ()
        if costs is None:
            unknown.append(Lack("not_measured", detail=kind))
    expected = statements.as_expected(EXPECTED_COSTS_SHOWN) if statements else []
    return Scaling(ranking.merged(ranking.ranked(found)), expected, bool(statements), unknown)
