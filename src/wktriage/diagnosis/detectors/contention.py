"""Finds lock and channel contention in Go's mutex and block profiles.

A mutex profile attributes waiting time to the line that released the lock. A block profile
attributes waiting time to the line that waited. Both profiles cover the entire lifetime of the
process.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator

from wktriage.bundle import profiles
from wktriage.bundle.bundle import Bundle
from wktriage.bundle.profiles import Source
from wktriage.diagnosis.document import Kind
from wktriage.diagnosis.findings.evidence import Evidence, cite_function
from wktriage.diagnosis.findings.finding import Fact, Finding, Gain
from wktriage.diagnosis.findings.ranking import MIN_LISTED_SHARE
from wktriage.profiles import pprof, stacks
from wktriage.profiles.stacks import Frame, Stack

LEAST_DELAY_S = 1.0
"""The minimum total delay, in seconds, of significant contention. A share alone is not enough,
because some lock dominates every profile. Smaller delays rank below all other findings."""

_RELEASES = ("Unlock", "unlock", "unlockSlow", "_LostContendedRuntimeLock")


class Contended(Fact, frozen=True):
    """The total time for which a line of code delayed goroutines.

    If ``holds`` is true, the line released a lock that other goroutines were waiting for.
    Otherwise, the goroutines waited at the line itself.
    """

    seconds: float
    holds: bool


class DelayInTable(Fact, frozen=True):
    """Marks a finding that comes from ``pprof -top`` output for a mutex or block profile."""


def find(evidence: Evidence) -> Iterator[Finding]:
    """Yield findings for the lines that cause the most waiting in mutex and block profiles.

    The latest profile of each type is analyzed, as well as any text output of ``pprof -top``.
    """
    bundle = evidence.bundle
    for recorded in profiles.read(bundle).values() if bundle.is_standalone else ():
        latest = {_is_of_mutexes(s): s for s in recorded.delays if s.profile.total > 0}
        for holds in sorted(latest, reverse=True):
            yield from _call_sites(bundle, latest[holds], holds=holds)
    for file in bundle.texts:
        table = profiles.table(bundle, file)
        if table.kind == pprof.DELAY and (row := table.responsible) and bundle.sha256(file):
            cited = (bundle.cite(file, line=row.line),)
            yield Finding("wait", row.frame, row.cum, (DelayInTable(),), cited)


def _is_of_mutexes(source: Source) -> bool:
    """Return whether a profile is a mutex profile rather than a block profile.

    Both kinds have the same sample types, so this function looks for an unlock call in the stacks.
    """
    innermost = (frame for stack in source.profile.stacks for frame in stack.frames[:1])
    return any(frame.function.endswith(_RELEASES) and not frame.own for frame in innermost)


def _call_sites(bundle: Bundle, source: Source, *, holds: bool) -> Iterator[Finding]:
    sites: dict[tuple[Kind, Frame], list[Stack]] = defaultdict(list)
    for stack in source.profile.stacks:
        if stack.frames and stack.value > 0:
            library = next((frame for frame in stack.frames if frame.third_party), stack.frames[-1])
            kind: Kind = "lock" if holds else _waits_for(stack.frames[0])
            sites[kind, stacks.owner(stack.frames) or library].append(stack)
    delays = {site: sum(stack.value for stack in each) / 1e9 for site, each in sites.items()}
    # Idle workers wait in receives and selects all the time, which would dwarf any contention.
    # So the share of a lock or a full channel is of the contention only.
    total = sum(delays.values())
    contention = sum(seconds for (kind, _), seconds in delays.items() if kind != "wait")
    for kind, frame in sorted(delays, key=lambda site: -delays[site]):
        seconds = delays[kind, frame]
        share = seconds / (total if kind == "wait" else contention)
        if share < MIN_LISTED_SHARE:
            continue
        matters = kind != "wait" and seconds >= LEAST_DELAY_S
        yield Finding(
            kind,
            frame,
            share,
            (Contended(seconds, holds),),
            cite_function(bundle, source.files, frame),
            frames=max(sites[kind, frame], key=lambda stack: stack.value).frames,
            gain=Gain("worker_time", share) if matters else None,
        )


def _waits_for(innermost: Frame) -> Kind:
    if "Mutex" in innermost.function:
        return "lock"
    return "full_channel" if innermost.function.startswith("runtime.chansend") else "wait"
