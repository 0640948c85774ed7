"""Adds up critical paths by function and kind, and compares those of two builds.

The machine's speed changes the time on a CPU, a disk or the network by half and more. So only two
things name a function: the time of its timers, locks and queues, and how often a message waits in
it. If a commit's timer goes from 1.3 to 2.6 ms because a send now passes it twice, the timer has
not changed: the new wait that put two commits in a row has.

Messages that are close in time share their delays. So standard errors come from the means of
consecutive groups of messages (the method of batch means), and one stall counts once.
"""

from __future__ import annotations

import math
from collections import Counter, defaultdict
from collections.abc import Iterator, Mapping, Sequence
from functools import cached_property
from itertools import pairwise
from statistics import fmean, median, stdev
from typing import Literal, NamedTuple

from wktriage.profiles.critical_path import MessagePath, Piece, PieceKind
from wktriage.profiles.stacks import Frames

CHOSEN_WAITS: tuple[PieceKind, ...] = ("timer", "lock", "queue")
"""The kinds of time that the code decides, more than the machine does."""

SLOWEST_SHARE, LEAST_SLOWEST = 0.02, 3
"""The slowest messages are this share of all, whose middle is the p99, and at least so many."""

BATCHES, LEAST_MESSAGES = 20, 40
"""Groups for a standard error, and the fewest messages that are compared: two for each."""

SIGMAS = 4.0
"""Standard errors that a change must have. By chance, one of 2500 tests has so many (Student's t
with 19 degrees of freedom), and a comparison makes about 50."""

LEAST_SECONDS, LEAST_SHARE = 0.0004, 0.02
"""The least change of a message's time that is named, also as a share of that time."""

LEAST_PASSES, LEAST_PASSES_FACTOR = 0.4, 1.25
"""The least change of how often a message waits in a function. Which of two parallel branches
ends last moves that a little in equal builds."""

DRIFT, TIMER_SLACK_SECONDS = 1.5, 0.0005
"""A wait may be so many times longer without any change, and a timer so much later: an idle Go
process rounds its timers up to a millisecond, a busy one does not."""

TAIL_SHARE, TAIL_FACTOR = 0.3, 5.0
"""A change of the tail has this share of the slowest messages' time, and grew so many times."""

FOLLOWED_SHARE = 0.9
"""Waits are only counted in messages of whose time this share is known, or ends at a link."""

COUNTED_SHARE = 2 / 3
"""Counts are only compared if this share of the messages has them. On a starved host, few have,
and those are the ones with the fewest steps."""


class PathPlace(NamedTuple):
    """A kind of time in a function. Lines shift between builds, so they are not part of it."""

    kind: PieceKind
    function: str


def place_of(piece: Piece) -> PathPlace:
    """Return where a piece is added up. Closures count for the function that they are in."""
    return PathPlace(piece.kind, piece.frames[0].declaration if piece.frames else "")


class PerMessage:
    """A time or a count of each message, in the order of time."""

    def __init__(self, values: Sequence[float]) -> None:
        self.values = values
        self.mean = fmean(values) if values else 0.0

    def exceeds(self, other: PerMessage, factor: float = 1.0) -> float:
        """Return by how many standard errors it is above ``factor`` times the other.

        The square roots of the batch means are compared. Waits for a lock come in bursts, and the
        largest burst would otherwise raise the error as much as the mean. It is 0 for too few.
        """
        if min(len(self.values), len(other.values)) < BATCHES:
            return 0.0
        ours, theirs = self._roots(1.0), other._roots(factor)
        error = math.hypot(stdev(ours), stdev(theirs)) / math.sqrt(BATCHES)
        # A count may not scatter at all.
        return (fmean(ours) - fmean(theirs)) / max(error, 1e-9)

    def _roots(self, factor: float) -> list[float]:
        cuts = (len(self.values) * n // BATCHES for n in range(BATCHES + 1))
        return [math.sqrt(factor * fmean(self.values[a:b])) for a, b in pairwise(cuts)]


class PathGroup:
    """Some messages in the order of time. All its figures are per message, times in seconds."""

    def __init__(self, paths: Sequence[MessagePath]) -> None:
        self.paths = paths
        self.latency = PerMessage([path.duration / 1e9 for path in paths])
        self.each = [_by_place(path.pieces) for path in paths]
        self.means: dict[PathPlace, float] = defaultdict(float)
        for times in self.each:
            for place, seconds in times.items():
                self.means[place] += seconds / len(paths)
        followed = list(filter(_is_followed, paths))
        self.is_counted = len(followed) >= COUNTED_SHARE * len(paths)
        self._passes = [Counter(map(place_of, path.steps)) for path in followed]
        self.steps = sorted({place for passes in self._passes for place in passes})

    def seconds(self, place: PathPlace) -> PerMessage:
        """Return the time at a place."""
        return PerMessage([times.get(place, 0.0) for times in self.each])

    def passes(self, place: PathPlace) -> PerMessage:
        """Return how often a message waits at a place."""
        return PerMessage([passes[place] for passes in self._passes])

    def spanned(self, place: PathPlace) -> float:
        """Return the time of the waits at a place, with all that they waited for."""
        return fmean(_by_place(path.steps).get(place, 0.0) for path in self.paths)

    @property
    def starved(self) -> float:
        """The time in which a message waited for a CPU. A timer may be late by as much."""
        return sum(seconds for place, seconds in self.means.items() if place.kind == "runnable")

    @property
    def example(self) -> MessagePath:
        """The message with the median latency, of those that were followed if there are any."""
        paths = list(filter(_is_followed, self.paths)) or self.paths
        return sorted(paths, key=lambda path: path.duration)[len(paths) // 2]


def _by_place(pieces: Sequence[Piece]) -> Mapping[PathPlace, float]:
    seconds: dict[PathPlace, float] = defaultdict(float)
    for piece in pieces:
        seconds[place_of(piece)] += (piece.end - piece.start) / 1e9
    return seconds


def _is_followed(path: MessagePath) -> bool:
    lost = sum(p.end - p.start for p in path.pieces if p.kind == "unknown" and not p.at_link)
    return lost <= (1 - FOLLOWED_SHARE) * path.duration


class PathCosts:
    """The paths of sends or of deliveries: the ``slowest``, and the others, which are ``typical``.

    There must be more than ``LEAST_SLOWEST`` of them.
    """

    def __init__(self, paths: Sequence[MessagePath]) -> None:
        self.paths = paths
        by_latency = sorted(range(len(paths)), key=lambda n: -paths[n].duration)
        slow = max(LEAST_SLOWEST, round(SLOWEST_SHARE * len(paths)))
        self.slowest = PathGroup([paths[n] for n in sorted(by_latency[:slow])])
        self.typical = PathGroup([paths[n] for n in sorted(by_latency[slow:])])
        whole = sum(path.duration for path in paths)
        unknown = [piece for path in paths for piece in path.pieces if piece.kind == "unknown"]
        self.unknown_share = sum(p.end - p.start for p in unknown) / whole
        self.link_share = sum(p.end - p.start for p in unknown if p.at_link) / whole

    def frames(self, place: PathPlace) -> Frames:
        """Return the stack with most time at a place; none if no message was there."""
        return self._stacks.get(place, ())

    @cached_property
    def _stacks(self) -> dict[PathPlace, Frames]:
        # Hashing a stack is slow, and a node has each one only once.
        times: Counter[tuple[PieceKind, int]] = Counter()
        pieces = {}
        for path in self.paths:
            for piece in (*path.pieces, *path.steps):
                times[key := (piece.kind, id(piece.frames))] += piece.end - piece.start
                pieces[key] = piece
        return {place_of(pieces[key]): pieces[key].frames for key, _ in times.most_common()[::-1]}


Measure = Literal["time", "count", "tail"]


class PathChange(NamedTuple):
    """A place that grew in its time, in its time in the slowest messages, or in its count of waits.

    ``seconds`` is the most that undoing it saves such a message.
    """

    place: PathPlace
    measure: Measure
    before: float
    now: float
    seconds: float

    @property
    def rank(self) -> int:
        """Causes sort first: a timer or lock changes the counts, and both make queues."""
        return 1 if self.measure == "count" else 2 if self.place.kind == "queue" else 0


def grown(before: PathCosts, now: PathCosts) -> list[PathChange]:
    """Return each function in which messages wait longer or more often, the likely cause first.

    With the sides swapped, these are the gains.
    """
    times = [*_longer(before.typical, now.typical), *_longer_tail(before, now)]
    # Seconds of the slowest messages count for as many messages as there are of them.
    times.sort(key=lambda c: -c.seconds * (SLOWEST_SHARE if c.measure == "tail" else 1))
    first: dict[str, PathChange] = {}
    for change in sorted([*times, *_more_often(before.typical, now.typical)], key=lambda c: c.rank):
        if change.place.function and not _is_renamed(change.place, before.typical, now.typical):
            first.setdefault(change.place.function, change)
    return list(first.values())


def is_slower(before: PathCosts, now: PathCosts) -> bool:
    """Return whether the typical latency rose beyond its scatter, for whatever reason."""
    return now.typical.latency.exceeds(before.typical.latency) >= SIGMAS


def _longer(before: PathGroup, now: PathGroup) -> Iterator[PathChange]:
    least = max(LEAST_SECONDS, LEAST_SHARE * now.latency.mean)
    # A busy machine makes all timers late, and keeps whoever holds a lock or serves a queue.
    lateness = _lateness(before, now)
    slowdown = max(1.0, now.latency.mean / before.latency.mean)
    for place, seconds in now.means.items():
        if place.kind not in CHOSEN_WAITS or seconds < least:
            continue
        was, passes, passed = before.seconds(place), now.passes(place), before.passes(place)
        if place.kind == "timer" and passed.mean:
            factor = max(1.0, passes.mean / passed.mean)
            others = [late for other, late in lateness.items() if other != place]
            slack = passes.mean * (TIMER_SLACK_SECONDS + DRIFT * max(0.0, median(others or [0.0])))
            slack = max(slack, now.starved - before.starved)
            limit = max(DRIFT * factor * was.mean, factor * was.mean + slack)
        else:
            # The wait in a queue grows with the square of the time of its service.
            factor = slowdown**2 if place.kind == "queue" else slowdown
            limit = DRIFT * factor * was.mean + least
        if seconds > limit and now.seconds(place).exceeds(was, factor) >= SIGMAS:
            yield PathChange(place, "time", was.mean, seconds, seconds - was.mean)


def _lateness(before: PathGroup, now: PathGroup) -> dict[PathPlace, float]:
    """Return how much longer one wait has become, for the timers that both sides often pass."""
    found = {}
    for place in (place for place in now.steps if place.kind == "timer"):
        passed, passes = before.passes(place).mean, now.passes(place).mean
        if min(passed, passes) >= LEAST_PASSES:
            found[place] = now.seconds(place).mean / passes - before.seconds(place).mean / passed
    return found


def tail_only(costs: PathCosts) -> Iterator[PathChange]:
    """Yield the waits that again and again make a message one of the slowest, and spare others."""
    slowest = costs.slowest
    for place, seconds in slowest.means.items():
        if place.kind not in CHOSEN_WAITS or seconds < TAIL_SHARE * slowest.latency.mean:
            continue
        # One stall of the machine holds up all messages that are under way, wherever they are.
        occasions, until = 0, -math.inf
        for path, times in zip(slowest.paths, slowest.each, strict=True):
            if times.get(place, 0.0) >= seconds / 2:
                occasions += not path.pieces[0].start <= until <= path.pieces[-1].end
                until = path.pieces[-1].end
        if seconds > TAIL_FACTOR * costs.typical.seconds(place).mean and occasions >= LEAST_SLOWEST:
            yield PathChange(place, "tail", 0.0, seconds, seconds)


def _longer_tail(before: PathCosts, now: PathCosts) -> Iterator[PathChange]:
    for wait in tail_only(now):
        was = before.slowest.seconds(wait.place).mean
        if wait.now > TAIL_FACTOR * was:
            yield wait._replace(before=was, seconds=wait.now - was)


def _more_often(before: PathGroup, now: PathGroup) -> list[PathChange]:
    """Return the waits that a message passes more often: new ones first, then the most certain."""
    found = []
    for place in now.steps if before.is_counted and now.is_counted else ():
        was, passes = before.passes(place), now.passes(place)
        least = max(was.mean + LEAST_PASSES, was.mean * LEAST_PASSES_FACTOR)
        if passes.mean < least or (sigmas := passes.exceeds(was)) < SIGMAS:
            continue
        # Another order of steps shifts the count of all messages alike. When a cache expires, some
        # of them make several more calls for a few seconds, which widens the spread instead.
        if not was.mean or passes.mean - was.mean > max(stdev(was.values), stdev(passes.values)):
            seconds = now.spanned(place) * (1 - was.mean / passes.mean)
            change = PathChange(place, "count", was.mean, passes.mean, seconds)
            found.append((was.mean > 0, -sigmas, change))
    return [change for *_, change in sorted(found) if change.seconds >= LEAST_SECONDS]


def _is_renamed(place: PathPlace, before: PathGroup, now: PathGroup) -> bool:
    """Return whether a new wait is as frequent and as long as one that is gone."""
    if place in before.steps or place not in now.steps:
        return False
    return any(
        abs(before.passes(gone).mean - now.passes(place).mean) < LEAST_PASSES
        and 1 / DRIFT * before.spanned(gone) <= now.spanned(place) <= DRIFT * before.spanned(gone)
        for gone in set(before.steps).difference(now.steps)
        if gone.kind == place.kind
    )
