"""Summarizes where messages spend their time, and compares the results of two builds.

The critical paths of the messages are grouped by *place*. A place is a function combined with an
activity, such as waiting for a lock in ``Send``.

CPU, disk and network times vary by 50 % or more with the speed of the machine, so they are not
reported as changes. The comparison looks at waits that the code controls (``CHOSEN_WAITS``), and at
the number of waits per message.

The number of waits helps to find the real cause. Suppose that the time at a commit timer rises from
1.3 to 2.6 ms because each send now waits for the timer twice. The timer has not changed. The cause
is the new code that runs two commits one after the other.

A single stall delays many consecutive messages, so their latencies are not independent. Standard
errors are therefore computed from the means of groups of consecutive messages (the method of batch
means).
"""

from __future__ import annotations

import math
from collections import Counter, defaultdict
from collections.abc import Iterator, Mapping, Sequence
from functools import cached_property
from itertools import groupby, islice, pairwise
from statistics import fmean, median, quantiles, stdev
from typing import Annotated, Literal, NamedTuple

import msgspec
from msgspec import Meta
from msgspec.structs import replace

from wktriage.profiles.critical_path import PIECES_CAP, MessagePath, Piece, PieceKind
from wktriage.profiles.stacks import NAME_CAP, Frames

CHOSEN_WAITS: tuple[PieceKind, ...] = ("timer", "lock", "queue", "syscall")
"""The kinds of time that depend more on the code than on the machine."""

SLOWEST_SHARE, LEAST_SLOWEST = 0.02, 3
"""The share and the minimum number of messages that count as the slowest. The median of the slowest
2 % is the p99."""

BATCHES, LEAST_MESSAGES = 20, 40
"""The number of batches for a standard error, and the minimum number of messages for a comparison
(two per batch)."""

MIN_SIGMAS = 4.0
"""The minimum size of a significant change, in standard errors. One test in 2500 reaches it by
chance (Student's t with 19 degrees of freedom), and a comparison makes about 50 tests."""

LEAST_SECONDS, LEAST_SHARE = 0.0004, 0.02
"""The smallest change that is reported, in seconds per message and as a share of the latency."""

LEAST_PASSES, LEAST_PASSES_FACTOR = 0.4, 1.25
"""The smallest reported change in the number of waits per message, as a difference and as a factor.
The number varies slightly in identical builds, depending on which of two parallel branches finishes
last."""

DRIFT_FACTOR, TIMER_SLACK_SECONDS = 1.5, 0.0005
"""The factor by which a wait may grow, and the seconds by which a timer may be late, in unchanged
code. An idle Go process rounds its timers up to a millisecond, but a busy one does not."""

LATE_TIMER_SECONDS = 0.02
"""The delay that any timer can occasionally have. It equals two of the 10 ms cycles in which Go's
sysmon retakes a processor from a system call. In unchanged code, a 1 ms timer took up to 20 ms."""

STARVED_FACTOR = 2.0
"""A host counts as CPU-starved if messages wait this many times longer for a CPU than in the
reference run."""

TAIL_SHARE, TAIL_FACTOR = 0.3, 5.0
"""To be reported as a change in tail latency, a wait must take this share of the slowest messages'
latency, and must have grown by this factor."""

STALL_FACTOR, LEAST_STALLS = 3.0, 5
"""A wait is a stall if it takes most of a message's latency and at least ``STALL_FACTOR`` times the
median latency. ``LEAST_STALLS`` stalls at one place are significant: at equal rates, the chance
that all five occur in the later run is 1 in 32."""

LEAST_LONG_STALLS = 2
"""The number of stalls that is significant if they outlast even the slowest messages of the
reference run. A periodic job runs only a few times during a trace, so it cannot reach
``LEAST_STALLS``. A single stall is never reported, because a pause of the host looks the same."""

RELEASE_NS = 50_000_000
"""The messages that one stall held up finish at most this long after one another: five of the
10 ms time slices of Go's scheduler."""

FOLLOWED_SHARE = 0.9
"""The waits of a message are only counted if this share of its latency is explained, or ends at a
connection to another process."""

COUNTED_SHARE = 2 / 3
"""Wait counts are only compared if they are known for this share of the messages. On a CPU-starved
host, only the messages with the fewest steps can be followed, which biases the counts."""

SIMILAR_NAME, NAMESAKES_CAP = 0.85, 5
"""The minimum similarity of the old and new name of a moved function, and the maximum number of
candidates that are tried."""

PLACES_CAP = 500
"""The maximum number of places that are kept per group of messages. Real sends pass about 150."""

# The totals of a reference run are read from an untrusted bundle, so these types have limits.
_Amount = Annotated[float, Meta(ge=0, le=1e12)]
_Name = Annotated[str, Meta(max_length=NAME_CAP)]


class PathPlace(NamedTuple):
    """A function and an activity in it, such as waiting for a lock in ``Send``.

    Message latency is broken down by this key. The key has no line number, because line numbers
    change between builds.
    """

    kind: PieceKind
    function: _Name


def place_of(piece: Piece) -> PathPlace:
    """Return the activity and the function name for one interval of a critical path.

    Time in a closure is attributed to the enclosing function.
    """
    return PathPlace(piece.kind, piece.frames[0].declaration if piece.frames else "")


class PerMessage(msgspec.Struct, frozen=True, array_like=True):
    """Statistics for a value that is measured once per message, such as latency.

    Attributes:
        mean: The mean over all messages.
        deviation: The standard deviation.
        batches: The means of 20 groups of consecutive messages, which are used to estimate the
            standard error. The tuple is empty if the means were not computed.
    """

    mean: _Amount = 0.0
    deviation: _Amount = 0.0
    batches: Annotated[tuple[_Amount, ...], Meta(max_length=BATCHES)] = (0.0,) * BATCHES

    @classmethod
    def from_values(cls, values: Sequence[float]) -> PerMessage:
        """Compute the statistics from a chronological list that has one value per message."""
        mean = fmean(values)
        deviation = math.sqrt(fmean([(value - mean) ** 2 for value in values]))
        cuts = [len(values) * n // BATCHES for n in range(BATCHES + 1) if len(values) >= BATCHES]
        return cls(mean, deviation, tuple(round(fmean(values[a:b]), 7) for a, b in pairwise(cuts)))

    @property
    def error(self) -> float:
        """The standard error of the mean, or the standard deviation if there are too few values."""
        enough = len(self.batches) == BATCHES
        return stdev(self.batches) / math.sqrt(BATCHES) if enough else self.deviation

    def exceeds(self, other: PerMessage, factor: float = 1.0) -> float:
        """Return a t-statistic for the hypothesis that ``self.mean > factor * other.mean``.

        The test uses the square roots of the batch means, so that one large burst cannot dominate
        the variance. The result is 0 if either sample has too few messages.
        """
        if min(len(self.batches), len(other.batches)) < BATCHES:
            return 0.0
        ours = [math.sqrt(mean) for mean in self.batches]
        theirs = [math.sqrt(factor * mean) for mean in other.batches]
        error = math.hypot(stdev(ours), stdev(theirs)) / math.sqrt(BATCHES)
        # A count can have zero variance.
        return (fmean(ours) - fmean(theirs)) / max(error, 1e-9)


class PlaceCost(msgspec.Struct, frozen=True, array_like=True):
    """The time that messages spend on one activity in one function, such as a lock wait.

    Attributes:
        place: The function and the activity.
        seconds: The time per message.
        passes: The number of waits per message.
        spanned: The total waiting time per message, in seconds. It includes time that is attributed
            to the work being waited for.
        occasions: The number of separate incidents with long waits.
        disjoint: The number of incidents that do not overlap in time. It is only set for stalls.
    """

    place: PathPlace
    seconds: PerMessage = PerMessage()
    passes: PerMessage = PerMessage()
    spanned: _Amount = 0.0
    occasions: int = 0
    disjoint: int = 0


class PathStretch(NamedTuple):
    """An uninterrupted period that a message spent on the same activity, function and node."""

    place: PathPlace
    line: int
    seconds: Annotated[float, Meta(ge=1e-9, le=1e12)]
    node: _Name


class PathGroup(msgspec.Struct, frozen=True, dict=True):
    """A breakdown of the latency of a group of messages.

    Attributes:
        latency: The total latency in seconds.
        costs: The time spent on each activity in each function.
        in_a_row: The number of sequential requests that each function makes.
        is_counted: Whether enough messages were fully traced for the wait counts to be reliable.
        example: The critical path of the message with the median latency.
    """

    latency: PerMessage
    costs: Annotated[list[PlaceCost], Meta(max_length=PLACES_CAP)]
    in_a_row: Annotated[list[PlaceCost], Meta(max_length=PLACES_CAP)]
    is_counted: bool
    example: Annotated[list[PathStretch], Meta(min_length=1, max_length=PIECES_CAP)]

    def __post_init__(self) -> None:
        if self.latency.mean < 1e-10:
            raise ValueError("no message takes no time")

    def at(self, place: PathPlace) -> PlaceCost:
        """Return the cost per message of one activity in one function.

        The cost is zero if no message spent time there.
        """
        return self._by_place.get(place) or PlaceCost(place)

    @cached_property
    def _by_place(self) -> dict[PathPlace, PlaceCost]:
        return {cost.place: cost for cost in self.costs}

    @cached_property
    def means(self) -> dict[PathPlace, float]:
        """The mean latency in seconds, broken down by function and activity."""
        return {cost.place: cost.seconds.mean for cost in self.costs if cost.seconds.mean}

    @cached_property
    def steps(self) -> list[PathPlace]:
        """The places in the code where messages wait for a timer, disk sync or other goroutine."""
        return sorted(cost.place for cost in self.costs if cost.passes.mean)

    @cached_property
    def starved(self) -> float:
        """The mean time per message that goroutines spent waiting for a free CPU, in seconds."""
        return self.seconds_of("runnable")

    def seconds_of(self, *kinds: PieceKind) -> float:
        """Return the mean seconds per message spent on the given activities, such as "disk"."""
        return sum(seconds for place, seconds in self.means.items() if place.kind in kinds)


class PathCosts(msgspec.Struct, frozen=True):
    """A breakdown of the send latency or delivery latency of one run.

    Attributes:
        messages: The number of messages that were analyzed.
        mean: The mean latency in seconds.
        typical: The breakdown for all messages except the slowest.
        slowest: The breakdown for the slowest 2 % of the messages (at least three).
        unknown_share: The fraction of the latency that could not be explained.
        link_share: The fraction of the latency that could not be followed across a network
            connection. It is included in ``unknown_share``.
        stalls: The waits that made individual messages unusually slow.
        stacks: An example stack for each function and activity.
    """

    messages: int
    mean: _Amount
    typical: PathGroup
    slowest: PathGroup
    unknown_share: _Amount
    link_share: _Amount
    stalls: Annotated[list[PlaceCost], Meta(max_length=PLACES_CAP)]
    stacks: list[tuple[PathPlace, Frames]] = []

    def frames(self, place: PathPlace) -> Frames:
        """Return the call stack that accounts for the most time in a given function and activity.

        The stack is empty if no message spent time there.
        """
        return next((frames for known, frames in self.stacks if known == place), ())


def aggregate(paths: Sequence[MessagePath]) -> PathCosts:
    """Combine the critical paths of individual messages into a latency breakdown.

    ``paths`` must be in chronological order and contain more than ``LEAST_SLOWEST`` entries.
    """
    # Use id() as the key, because hashing a stack is slow and a node stores each stack only once.
    times: dict[tuple[PieceKind, int], int] = defaultdict(int)
    pieces = {}
    for path in paths:
        for piece in (*path.pieces, *path.steps):
            times[key := (piece.kind, id(piece.frames))] += piece.end - piece.start
            pieces[key] = piece
    places = {key: place_of(piece) for key, piece in pieces.items()}
    stacks = {places[key]: pieces[key].frames for key in sorted(times, key=times.__getitem__)}
    stacks = {place_of(step): step.frames for path in paths for step in path.in_a_row()} | stacks
    by_latency = sorted(range(len(paths)), key=lambda n: -paths[n].duration)
    slow = max(LEAST_SLOWEST, round(SLOWEST_SHARE * len(paths)))
    whole = sum(path.duration for path in paths)
    unknown = [piece for path in paths for piece in path.pieces if piece.kind == "unknown"]
    return PathCosts(
        messages=len(paths),
        mean=whole / 1e9 / len(paths),
        typical=_group([paths[n] for n in sorted(by_latency[slow:])], places),
        slowest=_group([paths[n] for n in sorted(by_latency[:slow])], places),
        unknown_share=sum(p.end - p.start for p in unknown) / whole,
        link_share=sum(p.end - p.start for p in unknown if p.at_link) / whole,
        stalls=_stalls(paths),
        stacks=list(stacks.items()),
    )


def _group(
    paths: Sequence[MessagePath], places: Mapping[tuple[PieceKind, int], PathPlace]
) -> PathGroup:
    seconds: dict[PathPlace, dict[int, float]] = defaultdict(lambda: defaultdict(float))
    passes: dict[PathPlace, dict[int, int]] = defaultdict(lambda: defaultdict(int))
    spanned: dict[PathPlace, float] = defaultdict(float)
    for number, path in enumerate(paths):
        for piece in path.pieces:
            seconds[places[piece.kind, id(piece.frames)]][number] += (piece.end - piece.start) / 1e9
        for step in path.steps:
            passes[place := places[step.kind, id(step.frames)]][number] += 1
            spanned[place] += (step.end - step.start) / 1e9
    followed = [number for number, path in enumerate(paths) if _is_followed(path)]

    def cost(place: PathPlace) -> PlaceCost:
        by_message, counts = seconds[place], passes[place]
        if place.kind not in CHOSEN_WAITS and not counts:
            # Most places are of this kind. Only their mean is shown, so skip the other statistics.
            mean = sum(by_message.values()) / len(paths)
            return PlaceCost(place, PerMessage(mean, batches=()), PerMessage(batches=()))
        times = [by_message.get(number, 0.0) for number in range(len(paths))]
        return PlaceCost(
            place,
            PerMessage.from_values(times),
            PerMessage.from_values([counts.get(number, 0) for number in followed] or [0]),
            spanned[place] / len(paths),
            _occasions(paths, times),
        )

    largest = sorted({*seconds, *passes}, key=lambda p: (-spanned[p] - sum(seconds[p].values()), p))
    examples = sorted([paths[n] for n in followed] or paths, key=lambda path: path.duration)
    return PathGroup(
        latency=PerMessage.from_values([path.duration / 1e9 for path in paths]),
        costs=list(map(cost, largest[:PLACES_CAP])),
        in_a_row=_in_a_row([paths[n] for n in followed]),
        is_counted=len(followed) >= COUNTED_SHARE * len(paths),
        example=list(islice(_stretches(examples[len(examples) // 2]), PIECES_CAP)),
    )


def _stalls(paths: Sequence[MessagePath]) -> list[PlaceCost]:
    least = STALL_FACTOR * median(path.duration for path in paths)
    stalled: dict[PathPlace, list[tuple[MessagePath, float]]] = defaultdict(list)
    for path in (path for path in paths if path.duration >= least):
        times: Counter[PathPlace] = Counter()
        for piece in path.pieces:
            times[place_of(piece)] += piece.end - piece.start
        ((place, longest),) = times.most_common(1)
        if place.kind in CHOSEN_WAITS and longest >= max(least, path.duration / 2):
            stalled[place].append((path, longest / 1e9))
    found = []
    for place, hits in stalled.items():
        messages, seconds = zip(*hits, strict=True)
        occasions = _occasions(messages, seconds)
        disjoint = _occasions(messages, seconds, release_ns=math.inf)
        waited = PerMessage.from_values(seconds)
        found.append(PlaceCost(place, waited, occasions=occasions, disjoint=disjoint))
    return found


def _in_a_row(paths: Sequence[MessagePath]) -> list[PlaceCost]:
    counts: dict[PathPlace, list[int]] = defaultdict(lambda: [0] * len(paths))
    spanned: dict[PathPlace, float] = defaultdict(float)
    for number, path in enumerate(paths):
        for step in path.in_a_row():
            counts[place := place_of(step)][number] += 1
            spanned[place] += (step.end - step.start) / 1e9 / len(paths)
    return [
        PlaceCost(place, passes=PerMessage.from_values(counts[place]), spanned=spanned[place])
        for place in islice(counts, PLACES_CAP)
    ]


def _occasions(
    paths: Sequence[MessagePath], times: Sequence[float], release_ns: float = RELEASE_NS
) -> int:
    """Count the separate incidents in which messages waited long at one place.

    ``times`` has each message's wait in seconds. A wait is long if it is at least half of the mean.
    One stall holds up all messages in flight, so messages count once if they overlap and finish
    within ``release_ns`` of each other. Times of different clocks cannot be compared, so only the
    clock with the most incidents counts.
    """
    least = fmean(times) / 2
    held_up = (path for path, seconds in zip(paths, times, strict=True) if seconds >= least)
    occasions, last_end = Counter[int](), dict[int, int]()
    for path in sorted(held_up, key=lambda path: path.pieces[-1].end):
        gap = path.pieces[-1].end - last_end.get(path.clock, -math.inf)
        occasions[path.clock] += gap > min(path.duration, release_ns)
        last_end[path.clock] = path.pieces[-1].end
    return max(occasions.values())


def _stretches(path: MessagePath) -> Iterator[PathStretch]:
    for (node, place), neighbours in groupby(path.pieces, lambda p: (p.node, place_of(p))):
        pieces = list(neighbours)
        line = pieces[0].frames[0].line if pieces[0].frames else 0
        if (nanoseconds := pieces[-1].end - pieces[0].start) > 0:
            yield PathStretch(place, line, nanoseconds / 1e9, node)


def _is_followed(path: MessagePath) -> bool:
    lost = sum(p.end - p.start for p in path.pieces if p.kind == "unknown" and not p.at_link)
    return lost <= (1 - FOLLOWED_SHARE) * path.duration


Measure = Literal["time", "count", "order", "tail"]
COUNTS: tuple[Measure, ...] = ("count", "order")


class PathChange(NamedTuple):
    """A significant change in how long or how often messages wait in one function.

    Attributes:
        place: The function and the type of wait.
        measure: The quantity that changed. "time" is the seconds per typical message, and "tail" is
            the seconds per slow message. "count" is the number of waits per message, and "order" is
            the number of sequential requests per message.
        before: The value in the earlier run.
        now: The value in the later run.
        seconds: The maximum effect of the change on the latency of an affected message.
    """

    place: PathPlace
    measure: Measure
    before: float
    now: float
    seconds: float

    @property
    def is_queueing(self) -> bool:
        """Whether the change affects queueing time, which can be a symptom of a delay elsewhere."""
        return self.measure not in COUNTS and self.place.kind == "queue"

    @property
    def rank(self) -> int:
        """A sort key that puts likely causes before their symptoms.

        The values are:

        - 0: More time is spent on a timer, lock or system call.
        - 1: A wait was added or removed.
        - 2: Requests became sequential.
        - 3: An existing wait happens more often.
        - 4: More time is spent in a queue.
        """
        if self.measure == "count":
            return 3 if self.before and self.now else 1
        return 2 if self.measure == "order" else 4 if self.is_queueing else 0


def _similarity(one: str, other: str) -> float:
    """Return the share of adjacent character pairs that two names share (Dice coefficient).

    "abcd" and "abce" share two of three pairs. Unlike difflib, this takes linear time.
    """
    shared = Counter(pairwise(one)) & Counter(pairwise(other))
    return 2 * shared.total() / max(1, len(one) + len(other) - 2)


def under_new_names(before: PathCosts, now: PathCosts) -> PathCosts:
    """Update the function names of an earlier run to match a later run, and return the copy.

    This keeps a function comparable after it has moved to another package or type. For example,
    ``transportv2.(*Conn).Call`` becomes ``transport.(*Conn).Call``. Two names are matched if they
    are similar, end with the same identifier, and each appear in only one of the runs.
    """

    def functions(side: PathCosts) -> set[str]:
        costs = (*side.typical.costs, *side.typical.in_a_row, *side.slowest.costs)
        return {cost.place.function for cost in costs}

    old, new, names = functions(before), functions(now), {}
    added = sorted(new - old)
    for gone in old - new:
        same = [name for name in added if name.rpartition(".")[2] == gone.rpartition(".")[2]]
        scored = ((_similarity(gone, name), name) for name in same[:NAMESAKES_CAP])
        similarity, name = max(scored, default=(0.0, ""))
        if similarity >= SIMILAR_NAME:
            names[gone] = name

    def renamed(costs: Sequence[PlaceCost]) -> list[PlaceCost]:
        return [
            replace(cost, place=PathPlace(cost.place.kind, names[cost.place.function]))
            if cost.place.function in names
            else cost
            for cost in costs
        ]

    typical, slowest = (
        replace(group, costs=renamed(group.costs), in_a_row=renamed(group.in_a_row))
        for group in (before.typical, before.slowest)
    )
    return replace(before, typical=typical, slowest=slowest, stalls=renamed(before.stalls))


def changed(before: PathCosts, now: PathCosts) -> tuple[list[PathChange], list[PathChange]]:
    """Compare the waits of two runs, and return ``(regressions, improvements)``.

    A new long wait can hide shorter waits that run in parallel with it, so that they falsely appear
    to have improved. If latency rose and one regression outweighs all improvements, the
    improvements are therefore omitted. The reverse applies if latency fell. Changes in tail latency
    are always reported.
    """
    more, less = grown(before, now), grown(now, before)
    if is_slower(before, now) and _hides(more, less):
        less = [change for change in less if change.measure == "tail"]
    elif is_slower(now, before) and _hides(less, more):
        more = [change for change in more if change.measure == "tail"]
    return more, [change._replace(before=change.now, now=change.before) for change in less]


def _hides(added: Sequence[PathChange], gone: Sequence[PathChange]) -> bool:
    longest = max((change.seconds for change in added if change.measure != "tail"), default=0.0)
    return longest > sum(change.seconds for change in gone if change.measure == "time")


def grown(before: PathCosts, now: PathCosts) -> list[PathChange]:
    """Find the functions in which messages wait longer or more often than in the earlier run.

    The list has one entry per function, starting with the most likely cause. It excludes functions
    that were merely renamed, and increases that are side effects of a new sequential request.
    """
    serial = _more_in_a_row(before.typical, now.typical)
    # An additional sequential request passes existing waits again and shifts the phase of their
    # timers. Ignore the changes that this can explain.
    added_step = max((change.seconds for change in serial), default=0.0)
    longer = _longer(before.typical, now.typical)
    times = [change for change in longer if change.seconds > added_step / 2 or not change.before]
    times += _longer_tail(before, now)
    # Weight a change in tail latency by the share of messages that it affects.
    times.sort(key=lambda c: -c.seconds * (SLOWEST_SHARE if c.measure == "tail" else 1))
    more_often = _more_often(before.typical, now.typical)
    counts = [change for change in more_often if change.seconds > added_step or not change.before]
    found = [*times, *serial, *counts]
    first: dict[str, PathChange] = {}
    for change in sorted(found, key=lambda change: change.rank):
        if change.place.function and not _is_renamed(change.place, before.typical, now.typical):
            first.setdefault(change.place.function, change)
    return list(first.values())


def is_slower(before: PathCosts, now: PathCosts) -> bool:
    """Return whether the typical latency rose significantly, regardless of the cause."""
    return now.typical.latency.exceeds(before.typical.latency) >= MIN_SIGMAS


def _longer(before: PathGroup, now: PathGroup) -> Iterator[PathChange]:
    least = max(LEAST_SECONDS, LEAST_SHARE * now.latency.mean)
    # A busy machine delays all timers, and slows down lock holders and queue consumers.
    lateness = _lateness(before, now)
    slowdown = _slowdown(before, now)
    starvation = _starvation(before, now)
    for place, seconds in now.means.items():
        if place.kind not in CHOSEN_WAITS or seconds < least:
            continue
        was = before.at(place).seconds
        passed, passes = before.at(place).passes, now.at(place).passes
        if place.kind == "timer" and passed.mean:
            factor = max(1.0, passes.mean / passed.mean)
            others = [late for other, late in lateness.items() if other != place]
            # Without the upper limit, two timers that both grew would excuse each other.
            late = min(max(0.0, median(others or [0.0])), now.starved)
            slack = passes.mean * (TIMER_SLACK_SECONDS + DRIFT_FACTOR * late)
            slack = max(slack, now.starved - before.starved)
            limit = max(DRIFT_FACTOR * factor * was.mean, factor * was.mean + slack)
        else:
            # Queueing time grows with the square of the service time.
            factor = slowdown**2 if place.kind == "queue" else slowdown
            limit = DRIFT_FACTOR * factor * was.mean + least
            # CPU starvation creates new queues and makes timeouts expire. Allow for that, except at
            # a timer that most messages pass, which is an intended wait.
            if place.kind != "timer" or passes.mean <= 0.5:
                limit += starvation
        if seconds > limit and now.at(place).seconds.exceeds(was, factor) >= MIN_SIGMAS:
            yield PathChange(place, "time", was.mean, seconds, seconds - was.mean)


def _starvation(before: PathGroup, now: PathGroup) -> float:
    """Return the seconds that a message waits for a CPU beyond what is usual between two runs."""
    return max(0.0, now.starved - STARVED_FACTOR * before.starved)


def _slowdown(before: PathGroup, now: PathGroup) -> float:
    """Return the slowdown factor (at least 1) of the work that locks and queues wait for.

    The time at locks and queues is left out. Otherwise a regression would raise its own threshold.
    """
    work: tuple[PieceKind, ...] = ("cpu", "runnable", "disk", "network", "timer")
    return max(1.0, now.seconds_of(*work) / max(before.seconds_of(*work), LEAST_SECONDS))


def _lateness(before: PathGroup, now: PathGroup) -> dict[PathPlace, float]:
    """Return the added seconds per wait for each timer that is frequent in both runs."""
    found = {}
    for place in (place for place in now.steps if place.kind == "timer"):
        passed, passes = before.at(place).passes.mean, now.at(place).passes.mean
        if min(passed, passes) >= LEAST_PASSES:
            found[place] = (
                now.at(place).seconds.mean / passes - before.at(place).seconds.mean / passed
            )
    return found


def tail_only(costs: PathCosts) -> Iterator[PathChange]:
    """Yield the waits that repeatedly delay the slowest messages but barely affect the others.

    Any timer occasionally fires late. Waits of less than 20 ms are therefore ignored if typical
    messages use the same timer.
    """
    slowest = costs.slowest
    for place, seconds in slowest.means.items():
        if place.kind not in CHOSEN_WAITS or seconds < TAIL_SHARE * slowest.latency.mean:
            continue
        if _is_only_late(place, seconds, costs.typical):
            continue
        occasions = slowest.at(place).occasions
        if (
            seconds > TAIL_FACTOR * costs.typical.at(place).seconds.mean
            and occasions >= LEAST_SLOWEST
        ):
            yield PathChange(place, "tail", 0.0, seconds, seconds)


def _is_only_late(place: PathPlace, seconds: float, typical: PathGroup) -> bool:
    """Return whether a wait may be a timer that many messages pass, and that fired late."""
    usual = place.kind == "timer" and typical.at(place).passes.mean >= LEAST_PASSES
    return usual and seconds < LATE_TIMER_SECONDS


def _longer_tail(before: PathCosts, now: PathCosts) -> Iterator[PathChange]:
    # On a starved host, the slowest messages run into timeouts without any change of the code.
    least = STARVED_FACTOR * _starvation(before.typical, now.typical)
    for wait in tail_only(now):
        was = before.slowest.at(wait.place).seconds.mean
        if wait.now > max(least, TAIL_FACTOR * was):
            yield wait._replace(before=was, seconds=wait.now - was)
    # Also check stalls. Even slower messages, such as the first of each channel, can displace the
    # messages with a backoff from the slowest group.
    earlier = {cost.place: cost.occasions for cost in before.stalls}
    expected_p99 = _slowdown(before.typical, now.typical) * before.slowest.latency.mean
    long_stall = max(LATE_TIMER_SECONDS, DRIFT_FACTOR * expected_p99)
    for stall in now.stalls:
        was, seconds = before.slowest.at(stall.place).seconds.mean, stall.seconds.mean
        expected = 1 + earlier.get(stall.place, 0)
        frequent = stall.occasions >= LEAST_STALLS * expected
        severe = seconds > long_stall and stall.disjoint >= LEAST_LONG_STALLS * expected
        late = _is_only_late(stall.place, seconds, now.typical)
        if (frequent or severe) and seconds > TAIL_FACTOR * was and not late:
            yield PathChange(stall.place, "tail", was, seconds, seconds - was)


def _more_often(before: PathGroup, now: PathGroup) -> list[PathChange]:
    """Return the waits that a message passes more often than before.

    An increase must be significant and cost at least ``LEAST_SECONDS``. New waits come first,
    followed by the most significant increases. The list is empty if too few messages could be
    followed in either run.
    """
    found = []
    for place in now.steps if before.is_counted and now.is_counted else ():
        was, passes = before.at(place).passes, now.at(place).passes
        least = max(was.mean + LEAST_PASSES, was.mean * LEAST_PASSES_FACTOR)
        if passes.mean < least or (sigmas := passes.exceeds(was)) < MIN_SIGMAS:
            continue
        # A code change shifts the count of all messages equally. An expiring cache adds calls to
        # only some messages, which increases the variance instead.
        if not was.mean or passes.mean - was.mean > max(was.deviation, passes.deviation):
            seconds = now.at(place).spanned * (1 - was.mean / passes.mean)
            change = PathChange(place, "count", was.mean, passes.mean, seconds)
            found.append((was.mean > 0, -sigmas, change))
    return [change for *_, change in sorted(found) if change.seconds >= LEAST_SECONDS]


def _more_in_a_row(before: PathGroup, now: PathGroup) -> list[PathChange]:
    """Return the functions that make more sequential requests than before, the costliest first.

    The rise must be significant, last through most of the trace, and not match what another
    function lost. There are none if too few messages of either side could be followed.
    """
    old = {cost.place: cost.passes for cost in before.in_a_row}
    new = {cost.place: cost.passes for cost in now.in_a_row}
    # What one function gains and another loses has only moved, as after a renaming.
    losses = [passes.mean - new.get(place, PerMessage()).mean for place, passes in old.items()]
    found = []
    for cost in now.in_a_row if before.is_counted and now.is_counted else ():
        was, passes = old.get(cost.place, PerMessage()), cost.passes
        more = passes.mean - was.mean
        moved = any(
            more / LEAST_PASSES_FACTOR < loss < more * LEAST_PASSES_FACTOR for loss in losses
        )
        if more < LEAST_PASSES or moved or passes.exceeds(was) < MIN_SIGMAS:
            continue
        # An expiring cache also adds requests, but only during a part of the trace.
        if quantiles(passes.batches, n=5)[0] > quantiles(was.batches, n=5)[-1]:
            seconds = cost.spanned * more / passes.mean
            found.append(PathChange(cost.place, "order", was.mean, passes.mean, seconds))
    costly = (change for change in found if change.seconds >= LEAST_SECONDS)
    return sorted(costly, key=lambda change: -change.seconds)


def _is_renamed(place: PathPlace, before: PathGroup, now: PathGroup) -> bool:
    """Return whether a new wait is as frequent and as long as one that is gone."""
    if place in before.steps or place not in now.steps:
        return False
    return any(
        abs(before.at(gone).passes.mean - now.at(place).passes.mean) < LEAST_PASSES
        and 1 / DRIFT_FACTOR * before.at(gone).spanned
        <= now.at(place).spanned
        <= DRIFT_FACTOR * before.at(gone).spanned
        for gone in set(before.steps).difference(now.steps)
        if gone.kind == place.kind
    )
