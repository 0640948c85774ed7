"""Measures how long messages wait at each line, and how much of that the line itself costs.

By Little's law, the mean number of goroutines at a line, divided by the messages per second, is how
long a message waits there. The largest pile is often a victim, though: it waits for a future, a
call or a lock whose server is slow. Only the end of such a chain of waits has a gain.
"""

from __future__ import annotations

import re
from collections import defaultdict
from collections.abc import Iterable, Iterator
from dataclasses import dataclass, replace
from functools import cached_property
from itertools import pairwise, takewhile

from wktriage.bundle import profiles
from wktriage.bundle.bundle import Bundle
from wktriage.core.model import Citation
from wktriage.diagnosis.code import costs, location
from wktriage.diagnosis.code.location import EXPLAINS, Gain, Load, Location, Proof, named
from wktriage.diagnosis.code.ranking import LEAST
from wktriage.diagnosis.document import Budget, Kind
from wktriage.diagnosis.text import counted, show
from wktriage.profiles import waiting
from wktriage.profiles.consumers import HELPERS
from wktriage.profiles.stacks import Frame, owner
from wktriage.profiles.waiting import PASSIVE, Activity, Place

EXAMINED = 60
"""The largest piles that are examined; a node has about 20 places with work."""

SEEN = 8
"""Least number of goroutines in all samples together that prove anything."""

STILL = 4
"""A goroutine that waits at one line in so many samples in a row is stuck. On a busy host, where
locks are contended, it takes two more."""

LINGERS = 0.1
"""Workers that spend less of their time in a wait in their loop just give a batch time to fill.
In a healthy server they spend 1 to 8 % there."""

_ALL = Gain("worker_time", 1.0)
"""What a wait costs that never ends."""

JAM = 2 * LEAST
"""Least gain of a jam in a pasted dump, which may be an excerpt: it stands out."""

_POLLS = re.compile(r"^(?:unix|syscall)\.(?:EpollWait|Kevent)")

_HANDS_OVER = re.compile(r"(?i)future|call|rpc|submit|enqueue|poll|\.(a?wait)$")
"""How Go programmers name what hands work to another goroutine, or waits for its result."""

_WAIT_GROUP = "sync.(*WaitGroup).Wait"
_TIMERS = ("time.NewTimer", "time.After", "time.NewTicker", "time.Tick", "time.(*Timer).Reset")

_KINDS: dict[Activity, tuple[Kind, str, str]] = {
    "lock": ("lock", "for a lock", "waits for another lock"),
    "sleep": ("sleep", "in a sleep", "sleeps"),
    "full_channel": ("full_channel", "on a full channel", "waits on a full channel"),
    "system_call": ("system_call", "for a system call", "is in a system call"),
    "runtime": ("wait", "for Go's garbage collector or scheduler", "waits for Go's runtime"),
    "http": ("wait", "for an HTTP request", "waits for an HTTP request"),
    "result": ("wait", "for another goroutine or a timer", "waits"),
    "network": ("wait", "for the network", "waits for the network"),
    "running": ("cpu", "", "is running"),
}
"""For each activity: the kind of its place, how messages wait there, and what a holder does."""


def places(bundle: Bundle) -> list[Place]:
    """Return where goroutines with work were on all nodes, the largest pile first."""

    def find() -> list[Place]:
        nodes = profiles.read(bundle)
        samples = {node: [s.profile for s in of.samples] for node, of in nodes.items()}
        return waiting.places(samples, [of.idle.profile for of in nodes.values() if of.idle])

    return bundle.once("places", find)


def find(bundle: Bundle, load: Load) -> Iterator[Location]:
    """Yield the lines at which work waits."""
    examined = places(bundle)[:EXAMINED]
    if bundle.pasted:
        # In a run, the sample before the load shows that event loops are idle.
        examined = [p for p in examined if not any(map(_POLLS.search, _called(p)))]
    piles = _Piles(bundle, load, examined)
    for place in piles.examined:
        merged = any(_same_function(place, waiters) for waiters in piles.behind(place))
        if place.activity != "running" and not merged:
            pile = piles.measure(place)
            jam = Gain("worker_time", JAM + LEAST * pile.share)
            if bundle.pasted and _is_jam(place) and not (pile.gain and pile.gain.sure > jam.sure):
                pile = replace(pile, gain=jam)
            yield pile


def _called(place: Place) -> list[str]:
    return [frame.name for frame in takewhile(lambda frame: not frame.own, place.frames)]


def _is_jam(place: Place) -> bool:
    """Return whether several goroutines, or one for minutes, are held up in the last dump."""
    several = any(counts[-1] > 1 for counts in place.counts.values())
    return place.activity in ("lock", "full_channel") and (several or place.for_minutes)


@dataclass(frozen=True)
class _Piles:
    """The places with work of one run, the largest first, and how they wait for each other."""

    bundle: Bundle
    load: Load
    examined: list[Place]

    @cached_property
    def holders(self) -> list[tuple[Place, Place]]:
        """The waiters for a lock or semaphore whose holder is in sight, each with the holder."""
        found = (
            (place, waiting.holder(place, self.examined))
            for place in self.examined
            if place.activity in ("lock", "full_channel", "result")
            if _seen(place) >= STILL or (self.bundle.pasted and place.activity == "lock")
        )
        return [(place, holder) for place, holder in found if holder]

    def behind(self, place: Place) -> list[Place]:
        """Return those who wait for a lock that is held at a place."""
        return [waiters for waiters, holder in self.holders if holder is place]

    @cached_property
    def queued(self) -> bool:
        """Whether work piles up anywhere."""
        return sum(place.goroutines for place in self.examined) >= SEEN

    @cached_property
    def ends(self) -> list[Place]:
        """The places that don't just wait for another goroutine, but use the time themselves."""
        found = [
            place
            for place in self.examined
            if place.activity != "result" or place.in_library or self._waits_for_nobody(place)
        ]
        last = self._unserved()
        larger = last and all(last.goroutines > place.goroutines for place in found)
        return [last, *found] if last and larger and not self._hands_over(last) else found

    def _hands_over(self, place: Place) -> bool:
        """Return whether a function is named for handing work over, or has just done so."""
        in_group = any(frame.function == _WAIT_GROUP for frame in place.frames)
        return in_group or bool(_HANDS_OVER.search(place.frame.name)) or self._has_submitted(place)

    def _has_submitted(self, place: Place) -> bool:
        calls = self._calls.get(place.frame.declaration, set())
        earlier = (callee for line, callee in calls if callee.own and line <= place.frame.line)
        return any(_HANDS_OVER.search(callee.name) for callee in earlier)

    def _waits_for_nobody(self, place: Place) -> bool:
        """Return whether a select or receive waits for a timer or a turn, and not for a result.

        Its stack does not say. But no result is due before the work was handed over, and the other
        profiles show what its function calls.
        """
        if any(frame.function == _WAIT_GROUP for frame in place.frames):
            return False
        if self._comes_before_work(place, 1):
            return True
        if self._has_submitted(place):
            return False
        calls = self._calls.get(place.frame.declaration, set())
        timer = any(callee.function in _TIMERS for _, callee in calls)
        step = self._comes_before_work(place, HELPERS)
        if _HANDS_OVER.search(place.frame.name):
            return timer and step
        return timer or step

    def _comes_before_work(self, place: Place, depth: int) -> bool:
        """Return whether others wait at a later line of one of its innermost functions."""
        own = [frame for frame in place.frames if frame.own][:depth]
        later = sum(
            len(other.samples[way])
            for other in self.examined
            if other is not place and other.activity in (*PASSIVE, "sleep", "http")
            for way in other.stacks
            if any(frame.follows(line) for line in own for frame in way if frame.own)
        )
        return later >= STILL and place.depth > waiting.LOOP_DEPTH

    @cached_property
    def _calls(self) -> dict[str, set[tuple[int, Frame]]]:
        """For each function with waiters: the lines at which it calls another, and that one."""
        wanted = {place.frame.declaration for place in self.examined if place.activity == "result"}
        calls = defaultdict(set)
        for kind in ("cpu", "allocated_bytes"):
            for source in costs.read(self.bundle)[kind].sources.values():
                for stack in source.profile.stacks:
                    for callee, caller in pairwise(stack.frames):
                        if caller.own and caller.declaration in wanted:
                            calls[caller.declaration].add((caller.line, callee))
        return calls

    def _unserved(self) -> Place | None:
        """Return the wait for a result that is too large for all the work that could be serving it.

        Piles shrink along a chain of waits. One that is larger than all smaller ones together waits
        for a timer, unless a few workers that are taken up by a wait of their own serve it in
        batches. On a busy host, its servers may just not get their turn.
        """
        for position, place in reversed(list(enumerate(self.examined))):
            if _seen(place) < SEEN or not place.takes_work or self.load.host_busy:
                continue
            if place.activity not in PASSIVE or place.in_library:
                taken_up = _occupied(place) >= (EXPLAINS if place.in_library else LEAST)
                if taken_up and place.activity != "running":
                    return None
            elif place.goroutines > _goroutines_at(self.examined[position + 1 :]):
                return place
        return None

    def measure(self, place: Place) -> Location:
        """Measure the goroutines at a place, together with those at the same lock."""
        holder = next((holder for waiters, holder in self.holders if waiters is place), None)
        inside = [holder] if holder and _same_function(place, holder) else []
        together = [place, *inside, *self.behind(place)]
        pile = self._of_messages(together)
        passive = place.activity in PASSIVE and not inside
        # In a single dump, a holder that waits for a result may be waiting for one that is stuck.
        kept = ("running",) if any(map(_lone_waiter, self.examined)) else (*PASSIVE, "running")
        passed_on = holder and not inside and holder.activity not in kept
        if passed_on or not (inside or any(end is place for end in self.ends)):
            return _with_holder(self.bundle, replace(pile, gain=None), place, holder)
        if self.queued and self.load.is_slow and not self.bundle.pasted:
            pile = _of_workers(pile, together)
        if place.activity == "lock" and not holder:
            pile = self._of_deadlock(pile, place)
        if pile.proof:
            return _with_holder(self.bundle, pile, place, holder)
        proof = Proof.NONE
        if pile.gain and pile.gain.share >= EXPLAINS and sum(map(_seen, together)) >= SEEN:
            proof = self._proof(place, next(iter(inside), None), pile.gain)
        elif inside and inside[0].activity == "sleep" and _seen(place) >= SEEN:
            # No load makes a holder sleep, even if a full host hides how much that costs.
            proof = Proof.WEAK
        elif self.queued and place.activity == "full_channel" and _stuck(place, self.load):
            text = f"A worker never gets past a full channel in {named(place.frame)}."
            pile, proof = replace(pile, text=text, gain=_ALL), Proof.WEAK
        if passive and proof:
            pile = replace(pile, text=f"{pile.text} No goroutine works for them meanwhile.")
        return _with_holder(self.bundle, replace(pile, proof=proof), place, holder)

    def _proof(self, place: Place, holder: Place | None, gain: Gain) -> Proof:
        """Return what a wait proves that is large enough to be the cause."""
        if holder:
            deadlock = holder.activity == "lock" and _stuck(holder, self.load) is Proof.FIRM
            return Proof.FIRM if deadlock or holder.activity in ("sleep", "result") else Proof.WEAK
        if place.activity not in PASSIVE:
            by_messages = gain.budget != "worker_time"
            return Proof.FIRM if place.activity == "sleep" and by_messages else Proof.WEAK
        if place.in_library or _HANDS_OVER.search(place.frame.name):
            # It may wait for the disk, or for room in a queue whose server is slow.
            return Proof.NONE
        others = _goroutines_at(self.examined) - place.goroutines
        alone = others < LEAST * place.goroutines or self._comes_before_work(place, 1)
        return Proof.WEAK if alone else Proof.NONE

    def _of_messages(self, together: list[Place]) -> Location:
        """Measure a wait as a part of a message's time."""
        place, load = together[0], self.load
        kind, how, _ = _KINDS[place.activity]
        goroutines = _goroutines_at(together)
        seconds = goroutines / load.rate if load.rate else None
        # A wait belongs to the sends, unless they are too fast for it.
        delivers = bool(
            seconds and load.send and load.delivery and min(seconds, load.delivery) > 2 * load.send
        )
        who, whole = ("Deliveries", load.delivery) if delivers else ("Sends", load.send)
        where = f"{how} in {named(place.frame)}"
        # The holder's time is a part of a message's, but the holder is no waiter.
        waiters = [p for p in together if p is place or not _same_function(place, p)]
        text = f"{_goroutines(_goroutines_at(waiters))} waited {where}."
        if self.bundle.pasted:
            text = _by_dump(waiters, where)
        if seconds and whole:
            share = min(1.0, seconds / whole)
            if seconds <= whole:
                text = f"{who} wait {show(seconds, 's')} of their {show(whole, 's')} {where}."
            else:
                text += f" {who} take {show(whole, 's')}."
        else:
            # Without metrics, the largest pile is the best estimate of the messages in flight.
            share = min(1.0, goroutines / max(self.examined[0].goroutines, SEEN))
        if len(together) > 1 and not _same_function(place, together[-1]):
            behind = named(together[-1].frame)
            text += f" That includes waiting in {behind} for a lock that is held there."
        # Replicas and connections work at the same time, but all gains add up to one message.
        own = min(share, goroutines / max(goroutines, _goroutines_at(self.ends)))
        if len(together) == 1 and place.depth < waiting.LOOP_DEPTH:
            own *= min(1.0, _occupied(place) / LINGERS)
        budget: Budget = "delivery_time" if delivers else "send_time"
        return Location(
            kind,
            place.frame,
            share,
            text,
            citations(self.bundle, place),
            per_message=seconds,
            nodes=location.affected(self.bundle, place.nodes),
            frames=place.frames,
            gain=Gain(budget, own, own * whole if whole else None, sum(map(_seen, together))),
        )

    def _of_deadlock(self, pile: Location, place: Place) -> Location:
        """Measure a lock without a holder in sight. If it is never released, it costs all."""
        if self.queued and (proof := _stuck(place, self.load)):
            stuck = _goroutines(sum(counts[-1] for counts in place.counts.values()))
            text = f"{stuck} got stuck on a lock in {named(place.frame)}. No holder is in sight."
            return replace(pile, kind="stuck", text=text, proof=proof, gain=_ALL)
        if self.queued and _lone_waiter(place):
            # The best lead, but too little for a finding.
            text = f"{pile.text} Another dump would show whether it is stuck."
            lead = Gain("worker_time", LEAST)
            return replace(pile, text=text, share=min(1.0, _occupied(place)), gain=lead)
        return pile


def _by_dump(waiters: list[Place], where: str) -> str:
    """Say how many goroutines wait in each of the pasted dumps, which are never added up."""
    series = (counts for place in waiters for counts in place.counts.values())
    first, *later = map(sum, zip(*series, strict=True))
    text = f"{_goroutines(later[-1] if later else first)} waited {where}"
    text += ", some of them for minutes" * any(place.for_minutes for place in waiters)
    if not later:
        return f"{text}."
    change = "grew" if later[-1] > first else "fell"
    trend = f"{change} from {show(first)} to {show(later[-1])}"
    trend = f"was {show(first)} in the first, too" if later[-1] == first else trend
    return f"{text}, in the last of {len(later) + 1} dumps. Their number {trend}."


def _of_workers(pile: Location, together: list[Place]) -> Location:
    """Measure a small pile by the share of its pool that it takes.

    A few workers can hold up all messages, which then wait in a queue and not at this line.
    """
    place, share = together[0], min(1.0, max(map(_occupied, together)))
    workers = any(each.takes_work for each in together) and sum(map(_seen, together)) >= SEEN
    if not workers or share < EXPLAINS or (pile.gain and pile.gain.share >= EXPLAINS):
        return pile
    text = (
        f"Work queues up while workers spend {show(share, 'share')} of their time waiting "
        f"{_KINDS[place.activity][1]} in {named(place.frame)}."
    )
    gain = Gain("worker_time", share, pile.per_message, sum(map(_seen, together)))
    return replace(pile, text=text, share=share, gain=gain)


def _with_holder(bundle: Bundle, pile: Location, place: Place, holder: Place | None) -> Location:
    if holder is None:
        return pile
    inside = _same_function(place, holder)
    at = f"at {holder.frame.position}" if inside else f"in {named(holder.frame)}"
    return replace(
        pile,
        text=f"{pile.text} Its holder {_KINDS[holder.activity][2]} {at}.",
        citations=pile.citations[: location.CITED - 1] + citations(bundle, holder)[:1],
    )


def _goroutines_at(found: Iterable[Place]) -> float:
    return sum(place.goroutines for place in found)


def _seen(place: Place) -> float:
    return sum(map(sum, place.counts.values()))


def _same_function(one: Place, other: Place) -> bool:
    return one.frame.declaration == other.frame.declaration


def _goroutines(mean: float) -> str:
    return counted(round(mean) if mean >= 10 else round(mean, 1), "goroutine")


def _lone_waiter(place: Place) -> bool:
    """Return whether there is a single dump, in which one goroutine waits for this lock."""
    return place.activity == "lock" and list(place.counts.values()) == [[1]]


def _never_leave(place: Place, samples: int) -> bool:
    """Return whether a node has this pile in so many of its last samples, never shrinking."""
    endings = (list(takewhile(bool, reversed(counts))) for counts in place.counts.values())
    return any(len(last) >= samples and last == sorted(last, reverse=True) for last in endings)


def _stuck(place: Place, load: Load) -> Proof:
    """Return how sure it is that goroutines never leave a line."""
    if place.for_minutes or _never_leave(place, STILL + 2 * load.host_busy):
        return Proof.FIRM
    # Single dumps: a lone waiter at the same lock on several nodes, while messages are held up.
    dumps = [counts for counts in place.counts.values() if counts == [1]]
    return Proof.WEAK if len(dumps) > 1 and load.is_slow and not load.host_busy else Proof.NONE


def _occupied(place: Place) -> float:
    """Return the share of their time that a node's workers spend at a line, at most."""
    return max(mean / place.workers[node] for node, mean in place.nodes.items())


def citations(bundle: Bundle, place: Place) -> tuple[Citation, ...]:
    """Cite a goroutine at this line in a text dump, and the samples with most of them."""
    nodes, lines, files = profiles.read(bundle), list[Citation](), list[str]()
    ordered = sorted(place.counts, key=lambda node: -place.nodes[node])[: location.CITED - 1]
    for node in ordered:
        counts, of = place.counts[node], nodes[node]
        sample = of.samples[counts.index(max(counts))]
        is_text = sample.profile.stacks[0].line is not None
        files += () if is_text else sample.files
        if (dump := sample if is_text else of.dump) and bundle.sha256(dump.files[0]):
            here = (s.line for s in dump.profile.stacks if owner(s.frames) == place.frame)
            lines += [bundle.cite(dump.files[0], line=line) for line in here][:1]
    return (*lines[:1], *location.cite(bundle, files, place.frame), *lines[1:])[: location.CITED]
