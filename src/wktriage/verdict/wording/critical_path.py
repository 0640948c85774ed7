"""Describes the results and the limitations of an execution trace analysis."""

from __future__ import annotations

from collections.abc import Iterator
from typing import get_args

from wktriage.diagnosis.findings.finding import Finding
from wktriage.diagnosis.findings.ranking import LISTED_PER_KIND
from wktriage.diagnosis.findings.traced import TracedPair
from wktriage.profiles.critical_path import Journey
from wktriage.profiles.path_costs import LEAST_MESSAGES
from wktriage.verdict.wording import findings
from wktriage.verdict.wording.templates import say

NOTED_LINK_SHARE = 0.05
"""Minimum share of untraced time between nodes that is reported as a limitation."""


def answer(paths: TracedPair, first: Finding | None) -> tuple[str, str]:
    """Return the headline and the next step for a verdict that is based on execution traces.

    ``first`` is the most important finding in the traces, or None if there are no findings.
    """
    if first and first.gain:
        step = "path_read_change" if first.changed else "path_shorten"
        if _has_gaps(paths):
            step = "path_read_line"  # The measured wait is no upper bound for the gain.
        return findings.text(first), say(step, gain=first.gain.amount)
    if not paths.now.recognized:
        return say("path_unrecognized"), say("path_update")
    before = paths.reference
    # A build that no longer delivers waits nowhere, which must not read like "no change".
    if not paths.now.costs or (before and (paths.mismatch or before.costs.keys() - paths.compared)):
        return next(unknowns(paths)), say("path_trace_again", reference=before)
    if network := paths.slower_network:
        return say("path_network", seconds=network), say("path_check_links")
    if _has_gaps(paths):
        headline = say("path_gaps", slower=paths.slower)
        return headline, say("path_trace_again", reference=before)
    return _without_line(paths), say("path_profile")


def unknowns(paths: TracedPair) -> Iterator[str]:
    """Yield a sentence for each limitation of the execution traces, such as an unreadable file.

    The most serious limitations come first.
    """
    now = paths.now
    for side in filter(None, (now, paths.reference)):
        for node, why in list(side.unread.items())[:LISTED_PER_KIND]:
            yield say("path_unread", node=node, why=why, of_reference=side is not now)
    if not now.files:
        return
    if not now.recognized:
        yield say("path_unrecognized")
    elif missing := [journey for journey in get_args(Journey) if journey not in now.costs]:
        yield say("path_no_messages", missing=missing)
    if not now.costs:
        return
    if paths.mismatch:
        yield say("path_mismatch", paths=paths, least=LEAST_MESSAGES)
    elif paths.reference and (few := [name for name in now.costs if name not in paths.compared]):
        yield say("path_too_few", journey=few[0], least=LEAST_MESSAGES)
    yield say("path_unknown", shares={name: c.unknown_share for name, c in now.costs.items()})
    if not all(side.typical.is_counted for pair in paths.compared.values() for side in pair):
        yield say("path_uncounted")
    if _has_gaps(paths):
        yield say("path_ends", one_clock=now.one_clock, simultaneous=now.simultaneous)
    elif not now.simultaneous:
        yield say("path_pooled")
    if now.clock_uncertainty is not None:
        yield say("path_aligned", uncertainty=now.clock_uncertainty)


def _has_gaps(paths: TracedPair) -> bool:
    """Return whether messages spent a notable share of their time where no trace follows them."""
    return any(costs.link_share >= NOTED_LINK_SHARE for costs in paths.now.costs.values())


def _without_line(paths: TracedPair) -> str:
    if paths.slower:
        before, now = (side.typical.latency.mean for side in paths.compared[paths.slower[0]])
        return say("path_slower", journey=paths.slower[0], before=before, now=now)
    if paths.shrunk:
        journey, gain = paths.shrunk[0]
        function = gain.place.function.rpartition("/")[2]
        return say("path_gain", journey=journey, measure=gain.measure, function=function)
    return (
        say("path_same", compared=list(paths.compared)) if paths.compared else say("path_no_wait")
    )
