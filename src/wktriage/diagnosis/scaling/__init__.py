"""Finds code whose cost grows too quickly as the number of users or channels increases.

The same build is run at several *sizes*, such as 250, 1000 and 4000 users. The formula ``cost = c *
size ** exponent`` is then fitted to each piece of code. The method comes from *trend-prof*
(Goldsmith, Aiken & Wilkerson 2007).

All runs use the same message rate, so the cost of handling messages should stay constant (exponent
0). Work that is done once per user should grow linearly (exponent 1).

    users                          250      1000        4000    exponent
    a loop in the login         31 000   500 000   8 000 000           2    a finding
    creating a session             250      1000        4000           1    as expected
    storing a message              600       600         600           0    as expected

The entry point is :func:`fit`. ``statements.py`` analyzes Go's coverage counters, and ``window.py``
analyzes profiles and metrics. Both modules use ``fit.py`` to calculate exponents.
"""

from __future__ import annotations

import dataclasses
import math
from typing import NamedTuple

from wktriage.bundle import counts
from wktriage.bundle.bundle import Bundle
from wktriage.diagnosis.decision.checks import GapReason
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
    """The result of analyzing how costs grow with the number of users or channels.

    Attributes:
        groups: The costs that grow too quickly, starting with the worst. Findings about the same
            code are grouped together.
        as_expected: A few costs that grow normally, for comparison.
        counted: Whether Go coverage counts were available for all runs.
        unknown: The reasons why some costs could not be measured.
    """

    groups: list[list[Finding]]
    as_expected: list[Finding]
    counted: bool
    unknown: list[GapReason]


def shortfall(bundle: Bundle) -> str | None:
    """Return a description of the problem if the servers could not keep up with the load.

    An example is "12 of 20 messages/s were acknowledged". Returns None if the servers reached at
    least 80 % of the target rate.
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
    """Measure a previously reported cost in another run, for example to verify a fix.

    Pass ``same_build=False`` if the code has changed. Line numbers may then have moved, so the
    function's most frequently executed line is measured instead of the original line.

    Returns:
        The value in ``cost.unit``, or None if the run lacks the required data.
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
    """Find the costs that grow too quickly as the number of users or channels increases.

    A cost that rises only in the largest run may be a side effect of an overloaded host. Such a
    cost is reported as unknown, unless ``runs.jumps`` indicates that the host had spare CPU.
    """
    found = _fit(runs)
    if not runs.jumps:
        known = {name for group in found.groups for each in group for name in _names(each)}
        with_jumps = _fit(dataclasses.replace(runs, jumps=True)).groups
        if new := [group[0] for group in with_jumps if _names(group[0])[0] not in known]:
            names = [named(each.frame) or _names(each)[0] for each in new]
            found.unknown.append(
                GapReason("jump", names, runs.sizes[-1], detail=runs.dimension.items)
            )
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
    unknown = [GapReason("not_counted", want=window.LEAST_SHARE, detail=why) for why in reasons[:1]]
    functions = [sum(len(node.rows) for node in run) for run in nodes]
    if statements and min(functions) < MIN_FUNCTIONS_SHARE * max(functions):
        unknown.append(GapReason("counts_incomplete", have=min(functions), want=max(functions)))
    if statements and statements.may_miss_idle_work:
        unknown.append(GapReason("idle_work_missed"))
    for kind in window.UNITS:
        costs = window.findings(kind, runs, statements)
        found += costs or ()
        if costs is None:
            unknown.append(GapReason("not_measured", detail=kind))
    expected = statements.as_expected(EXPECTED_COSTS_SHOWN) if statements else []
    return Scaling(ranking.merged(ranking.ranked(found)), expected, bool(statements), unknown)
