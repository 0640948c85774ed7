"""What grows faster with the size of a cluster than it should, from runs at several sizes."""

from __future__ import annotations

import dataclasses
import math

import msgspec
from msgspec.structs import replace

from wktriage.bundle import counts
from wktriage.bundle.bundle import Bundle
from wktriage.diagnosis.scaling import window
from wktriage.diagnosis.scaling.fit import Cost, Runs, loaded_seconds, offered
from wktriage.diagnosis.scaling.statements import Statements, runs_of
from wktriage.diagnosis.signals.metrics import SENDACKS, Metrics
from wktriage.diagnosis.wording.templates import say
from wktriage.request.dimensions import Dimension

AS_EXPECTED = 3
"""So many costs that grow as they should are kept, to be shown beside the findings."""

CARRIED = 0.8
"""A run is fitted if this share of its load was acknowledged: 0.16 of an exponent at most."""

COMPLETE = 0.8
"""Runs of one build execute much the same functions, whatever their size: in six real searches,
their number differed by less than 2 %."""


class Fit(msgspec.Struct, frozen=True):
    """The costs at these ``sizes``: ``findings``, the heaviest first, and some ``as_expected``.

    ``unknown`` says what could not be looked at. ``counted`` is false without Go's counters.
    """

    sizes: tuple[int, ...]
    findings: tuple[Cost, ...]
    as_expected: tuple[Cost, ...]
    counted: bool
    unknown: tuple[str, ...]


def shortfall(bundle: Bundle) -> str | None:
    """Say how much of its load a run lacked; None if it had it. Latency doesn't matter here."""
    # The simulator's own counters don't move in a short window.
    metrics, acknowledged = Metrics.of(bundle), 0.0
    for node in bundle.nodes:
        by_reason = metrics.growth_by(node, SENDACKS, "reason")
        acknowledged += by_reason.get(("success",), 0.0) / (metrics.seconds(node) or math.inf)
    if acknowledged >= CARRIED * (offer := offered(bundle)) > 0:
        return None
    return f"{acknowledged:.3g} of {offer:.3g} messages/s were acknowledged"


def value_of(
    cost: Cost, bundle: Bundle, dimension: Dimension, *, same_build: bool = True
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


def fit(runs: Runs) -> Fit:
    """Return what grows in these runs.

    On a full host, retries and queues jump, too. So a jump there is unknown, and no finding.
    """
    found = _fit(runs)
    if runs.jumps:
        return found
    known = {
        name for cost in found.findings for name in (cost.function or cost.label, *cost.helpers)
    }
    with_jumps = _fit(dataclasses.replace(runs, jumps=True)).findings
    if names := [cost.name for cost in with_jumps if (cost.function or cost.label) not in known]:
        text = say("jump", names=names, size=runs.sizes[-1], dimension=runs.dimension)
        return replace(found, unknown=(*found.unknown, text))
    return found


def _fit(runs: Runs) -> Fit:
    read = [counts.read(bundle) for bundle in (*runs.bundles, runs.short) if bundle]
    nodes = [each for each in read if not isinstance(each, str)]
    statements = Statements(runs, nodes) if len(nodes) == len(read) else None
    found = list(statements.findings()) if statements else []
    unknown = [
        say("not_counted", why=why, least=window.LEAST_SHARE)
        for why in [each for each in read if isinstance(each, str)][:1]
    ]
    functions = [sum(len(node.rows) for node in run) for run in nodes]
    if statements and min(functions) < COMPLETE * max(functions):
        unknown.append(say("counts_incomplete", functions=functions))
    if statements and statements.may_miss_idle_work:
        unknown.append(say("idle_work_missed"))
    for meter in window.METERS:
        costs = window.findings(meter, runs, statements)
        found += costs or ()
        if costs is None:
            unknown.append(say("not_measured", kind=meter.kind))
    expected = statements.as_expected(AS_EXPECTED) if statements else ()
    return Fit(tuple(runs.sizes), _ranked(found), tuple(expected), bool(statements), tuple(unknown))


def _ranked(found: list[Cost]) -> tuple[Cost, ...]:
    """Return the findings by their weight. The kinds of cost that one cause has become one."""
    groups: list[list[Cost]] = []
    for cost in sorted(found, key=lambda cost: -cost.weight):
        known = (group for group in groups if _same_cause(cost, group))
        if group := next(known, None):
            group.append(cost)
        else:
            groups.append([cost])
    return tuple(map(_merged, groups))


def _same_cause(cost: Cost, group: list[Cost]) -> bool:
    return all(cost.kind != other.kind for other in group) and any(
        one.function and one.function in (other.function, *other.helpers)
        for member in group
        for one, other in ((cost, member), (member, cost))
    )


def _merged(group: list[Cost]) -> Cost:
    """Return the heaviest with the evidence of all. Of one function, exact counts come first."""
    exact = (c for c in group if c.kind == "statements" and c.function == group[0].function)
    first = next(exact, group[0])
    others = [cost for cost in group if cost is not first]
    helpers = [name for cost in (first, *others) for name in (cost.function, *cost.helpers)]
    return replace(
        first,
        text=" ".join(cost.text for cost in (first, *others)),
        helpers=tuple(name for name in dict.fromkeys(helpers) if name not in ("", first.function)),
        citations=tuple(cited for cost in (first, *others) for cited in cost.citations),
    )
