"""Detects a latency regression early by comparing the wait times at individual call sites.

Total latency varies by about 10 % between two clusters that run the same build. Comparing total
latencies therefore takes at least five pairs of runs. The wait time at a single call site is much
less noisy, so fewer pairs are enough.

A pair of runs *votes* for a call site if the new build (head) waits longer there than the old
build. A pair has only one vote per call site, because the messages within a run are not
statistically independent. A call site is confirmed when it has at least two votes and a majority of
the pairs.

The voting is a sequential binomial test. Let p be the probability that a pair of identical builds
casts a false vote. We assume that p is at most ``FALSE_VOTE_RATE``. In the worst case, all false
votes go to the same call site. That call site then gets two of three votes with a probability of
about 3p², or 0.73 %. Later pairs add 0.04 %. Run ``python -m tools.noise.false_votes`` to measure p
on real runs.

For example, head sleeps for 5 ms in the first and third of three pairs:

>>> nap = WaitChange(LATENCY, "main.nap", "main.go:7", 0.005)
>>> leading(LATENCY, [[nap], []]).confirmed
False
>>> leading(LATENCY, [[nap], [], [nap]]).confirmed
True
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator, Sequence
from statistics import fmean

from msgspec.structs import replace

from wktriage.bundle.message_paths import Traced
from wktriage.case.document import DELIVERY, LATENCY, LIMITS, TAIL, Suspect, WaitChange
from wktriage.diagnosis.findings.traced import TracedPair
from wktriage.diagnosis.text import clean
from wktriage.profiles import path_costs
from wktriage.profiles.path_costs import CHOSEN_WAITS, PathChange, PathCosts, PathPlace

FALSE_VOTE_RATE = 0.05
"""The share of the pairs of equal builds that may vote for a call site, over all latencies."""

ALPHA = 0.008
"""The probability that a call site is ever confirmed between equal builds, at that rate."""

MIN_VOTES = 2

MIN_STALLS = 2
"""The stalls at a call site that make a vote, if the other side has none. A trace has about 200
messages, and a wait must affect 1 % of them to change the p99."""


def within_pair(base: Traced, head: Traced) -> tuple[WaitChange, ...]:
    """Compare the traces of two runs, and return the call sites whose wait time differs.

    A positive difference means that the head run waits longer. The result is empty if the traces
    cannot be compared.
    """
    found = []
    for journey, (before, now) in TracedPair(head, base).compared.items():
        signal = LATENCY if journey == "send" else DELIVERY
        more, less = path_costs.grown(before, now), path_costs.grown(now, before)
        for sign, one, other, grown, shrunk in (
            (1, before, now, more, less),
            (-1, now, before, less, more),
        ):
            added = {signal: dict(_added_waits(one, other, grown, shrunk, LIMITS[signal] / 2))}
            if journey == "send":
                added[TAIL] = dict(_added_stalls(one, other, grown))
            found += [
                WaitChange(name, clean(place.function), _position(other, place), sign * seconds)
                for name, places in added.items()
                for place, seconds in places.items()
            ]
    return tuple(found)


def _added_waits(
    before: PathCosts,
    now: PathCosts,
    grown: Sequence[PathChange],
    shrunk: Sequence[PathChange],
    share: float,
) -> Iterator[tuple[PathPlace, float]]:
    """Yield the grown waits that add this ``share`` to a typical message, with their seconds.

    A wait that only moved adds nothing: the time that other call sites lost is subtracted, and the
    sum of all waits must have grown as well.
    """
    least = share * before.typical.latency.mean
    if now.typical.latency.mean - before.typical.latency.mean < least:
        return
    gained, lost = (sum(c.seconds for c in each if c.measure == "time") for each in (grown, shrunk))
    overall = now.typical.seconds_of(*CHOSEN_WAITS) - before.typical.seconds_of(*CHOSEN_WAITS)
    net = min(gained - lost, overall)
    for change in grown:
        # One more step also adds CPU, disk and network time, which the sum of the waits lacks.
        added = change.seconds - lost if change.measure in path_costs.COUNTS else net
        if change.measure != "tail" and min(added, change.seconds) >= least:
            yield change.place, change.seconds


def _added_stalls(
    before: PathCosts, now: PathCosts, grown: Sequence[PathChange]
) -> Iterator[tuple[PathPlace, float]]:
    """Yield the call sites that stall messages longer or more often, with the seconds of a stall.

    A call site is compared with the stalls of similar length anywhere on the other side, so that
    a stall that only moved does not count.
    """
    if now.slowest.latency.mean >= (1 + LIMITS[TAIL] / 2) * before.slowest.latency.mean:
        yield from ((c.place, c.seconds) for c in grown if c.measure == "tail")
    for stall in now.stalls:
        seconds = stall.seconds.mean
        similar = seconds / path_costs.DRIFT_FACTOR
        earlier = sum(each.occasions for each in before.stalls if each.seconds.mean >= similar)
        frequent = stall.occasions >= MIN_STALLS * (1 + earlier)
        if frequent and stall.place.function and seconds >= path_costs.LATE_TIMER_SECONDS:
            yield stall.place, seconds


def _position(costs: PathCosts, place: PathPlace) -> str:
    frames = costs.frames(place)
    return clean(frames[0].position, 80) if frames else ""


def leading(signal: str, pairs: Sequence[Sequence[WaitChange]]) -> Suspect | None:
    """Return the call site that most often explains a latency increase, or None if there is none.

    ``signal`` names the latency. ``pairs`` contains the result of :func:`within_pair` for each pair
    of runs.

    A call site gains a vote for each pair in which the head build waited longer there. It loses a
    vote for each pair in which the base build waited longer. The builds swap clusters after each
    pair, so the votes cancel out if one cluster is simply slower.
    """
    by_pair = [{wait.function: wait for wait in pair if wait.signal == signal} for pair in pairs]
    changes = [wait for pair in by_pair for wait in pair.values()]
    votes = Counter(wait.function for wait in changes if wait.seconds > 0)
    votes -= Counter(wait.function for wait in changes if wait.seconds < 0)
    if not votes:
        return None
    ((function, count),) = votes.most_common(1)
    seen = [wait for wait in changes if wait.function == function and wait.seconds > 0]
    mean = replace(seen[-1], seconds=fmean(wait.seconds for wait in seen))
    confirmed = count >= MIN_VOTES and count > len(pairs) / 2
    return Suspect(mean, len(seen), len(pairs), confirmed)
