"""Sorts findings by how much a fix could save, and merges findings about the same code."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Mapping, Sequence
from functools import partial
from typing import NamedTuple

from wktriage.diagnosis.document import Kind
from wktriage.diagnosis.findings.finding import GARBAGE, LEAKS, WAITS, Finding
from wktriage.profiles.consumers import HELPER_DEPTH


class Rank(NamedTuple):
    """The parameters that determine the priority of one kind of finding.

    Attributes:
        tier: The priority group. Findings in lower tiers are listed first.
        least: The fraction of a cost that a fix must save to be worthwhile.
        worth: The weight applied to the saving when findings in the same tier are sorted.
    """

    tier: int
    least: float
    worth: float = 1.0


LEAST_GAIN = 0.15
"""The share above which a finding is worth fixing. In unchanged code, no function uses more than 10
% of the CPU time. Disk and batching waits take a similar share of the send latency."""

CHANGES_TIER = 1
"""Functions that cost more than in the reference run rank last in this tier: after crashes and
leaks, and before all other findings."""

MINOR_TIER = 3
"""The last tier, for findings that are too small to be worth fixing."""

TABLE: Mapping[Kind, Rank] = {
    "panic": Rank(0, 0.0),
    # These costs grow without limit, so even a small one is worth fixing.
    **dict.fromkeys((*LEAKS, "growth"), Rank(1, 0.0)),
    **dict.fromkeys(("error", "cpu", *WAITS), Rank(2, LEAST_GAIN)),
    # Garbage only costs time indirectly. The largest source in unchanged code has 22 % of the
    # bytes, which ranks below the smallest finding that is measured in time.
    **dict.fromkeys(GARBAGE, Rank(2, LEAST_GAIN, 2 / 3)),
    # It is normal for one cache to hold most of the heap.
    "heap": Rank(MINOR_TIER, 1.0),
}

LISTED_PER_KIND, MIN_LISTED_SHARE = 3, 0.01
"""The maximum number of listed findings per kind, and the minimum share of a listed finding."""


def ranked(findings: Iterable[Finding], lead: Finding | None = None) -> list[Finding]:
    """Return the findings sorted from most to least important.

    Crashes come first, then leaks, then functions whose cost changed since the reference run. The
    remaining findings are sorted by how much a fix could save. The finding passed as ``lead`` is
    moved to the front of its priority group.
    """

    def order(finding: Finding) -> tuple[int, bool, float, bool]:
        if finding.changed:
            return CHANGES_TIER, True, finding.changed, False
        rank = TABLE[finding.kind]
        # A wait or an error without a gain is only a consequence.
        share = finding.gain.sure if finding.gain else finding.share * (finding.kind in GARBAGE)
        tier = rank.tier if is_worth_fixing(finding) else MINOR_TIER
        # On a tie, errors and waits come first, because they affect messages directly.
        return tier, finding is not lead, -share * rank.worth, finding.kind not in ("error", *WAITS)

    return sorted(findings, key=order)


def merged(findings: Iterable[Finding], cause: Finding | None = None) -> list[list[Finding]]:
    """Group the findings that refer to the same code, and sort the groups by importance.

    For example, a function's CPU usage and its allocations form one group. Findings that are not
    worth fixing are dropped. The group that contains ``cause`` comes first.

    Each group starts with the finding that is most useful to show. For example, CPU time is
    preferred over allocations, and exact counts are preferred over samples.
    """
    groups = [[cause]] if cause else []
    worth = filter(is_worth_fixing, findings)
    for finding in sorted(worth, key=lambda f: (not f.changed, f.changed, f.kind in GARBAGE)):
        if group := next((group for group in groups if _same_work(finding, group[0])), None):
            group.append(finding)
        else:
            groups.append([finding])
    order = ranked(group[0] for group in groups)
    groups.sort(key=lambda group: (group[0] is not cause, order.index(group[0])))
    return [sorted(group, key=partial(_is_sampled, group[0])) for group in groups]


def _is_sampled(first: Finding, finding: Finding) -> bool:
    counted = finding.law is not None and finding.law.kind == "statements"
    return not (counted and finding.frame.declaration == first.frame.declaration)


def listed(findings: Sequence[Finding], cause: Finding | None) -> list[Finding]:
    """Select the findings to show in the verdict from a list that is sorted by importance.

    The result starts with ``cause`` and has at most ``LISTED_PER_KIND`` findings of each kind. A
    finding smaller than ``MIN_LISTED_SHARE`` is omitted unless the evidence marks it as a possible
    cause.
    """
    kept, kinds = [cause] if cause else [], Counter([cause.kind] if cause else [])
    for finding in findings:
        matters = finding.proof or finding.share >= MIN_LISTED_SHARE
        if finding is not cause and matters and kinds[finding.kind] < LISTED_PER_KIND:
            kinds[finding.kind] += 1
            kept.append(finding)
    return kept


def first_of(findings: Sequence[Finding], *groups: Sequence[Kind]) -> list[Finding]:
    """Return the first matching finding for each group of finding kinds.

    For example, ``first_of(findings, WAITS, LEAKS)`` returns the first wait and the first leak. A
    group without a match is skipped.
    """
    firsts = (next((f for f in findings if f.kind in kinds), None) for kinds in groups)
    return [finding for finding in firsts if finding]


def is_worth_fixing(finding: Finding) -> bool:
    """Return whether fixing a finding could save enough to be worthwhile.

    Each kind of finding has its own threshold. A function whose cost changed since the reference
    run always qualifies.
    """
    if finding.changed:
        return True
    return finding.gain is not None and finding.gain.sure > TABLE[finding.kind].least


def stands_out(finding: Finding) -> bool:
    """Return whether a finding is clearly abnormal for a healthy server.

    Leaks and panics are always abnormal. For other findings, the possible saving must be well above
    the threshold at which a fix becomes worthwhile.
    """
    rank = TABLE[finding.kind]
    return finding.gain is not None and finding.gain.sure * rank.worth > 1.5 * rank.least


def _same_work(one: Finding, other: Finding) -> bool:
    """Return whether two findings measure one function, or a function and its helper.

    An error matches no other finding, and a leak only matches another leak. Waits and leaks must be
    in exactly the same function. Two "growth" findings must measure different kinds of cost.
    """

    def callers(finding: Finding) -> list[str]:
        depth = None if finding.law else HELPER_DEPTH + 1
        return [frame.declaration for frame in finding.frames if frame.own][:depth]

    if (one.kind in LEAKS) != (other.kind in LEAKS):
        return False
    if "error" in (one.kind, other.kind):
        return one is other
    names = one.frame.declaration, other.frame.declaration
    consumers = not {one.kind, other.kind} & {*WAITS, *LEAKS}
    calls = names[0] in callers(other) or names[1] in callers(one)
    if one.law and other.law:
        return calls and one.law.kind != other.law.kind
    return names[0] == names[1] or (consumers and calls)
