"""Finds the line at which messages wait.

By Little's law, the mean number of goroutines at a line, divided by the messages per second, is how
long a message waits there. The largest pile is often a victim, though: it waits for a future, a
call or a lock whose server is slow. So such waits are passed on to what ends them.
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from dataclasses import replace
from itertools import takewhile
from statistics import median

from wktriage.bundle import profiles
from wktriage.bundle.bundle import Bundle
from wktriage.core.model import Citation
from wktriage.diagnosis.code import location
from wktriage.diagnosis.code.location import EXPLAINS, Gain, Load, Location, Proof, named
from wktriage.diagnosis.document import Budget, Kind
from wktriage.diagnosis.text import counted, show
from wktriage.profiles import waiting
from wktriage.profiles.stacks import owner
from wktriage.profiles.waiting import PASSIVE, Activity, Place

EXAMINED = 60
"""The largest piles that are examined; a node has about 20 places with work."""

SEEN = 8
"""Least number of goroutines in all samples together for a pile: fewer are there by chance."""

STILL = 4
"""A goroutine that waits at one line in so many samples in a row is stuck. On a busy host,
where locks are contended, it takes two more."""

STALLS = 3
"""A stall is seen in at least so many samples, with so many times the usual work piled up."""

USUAL = 0.15
"""Share of a message's time at the largest sleep or lock of a healthy server."""

LINGERS = 0.1
"""Workers that spend less of their time in a wait in their loop just give a batch time to fill.
In a healthy server they spend 1 to 3 % there."""

SATURATED = 0.65
"""From this share of a pool's time on, work waits twice as long for it as it takes (M/M/1)."""

LEAD = 1.4
"""The prominence of a wait that may be the end of a chain of waits: above all places of a healthy
server, and below one that stands out."""

JAM = 2.0
"""Least prominence of a jam in a pasted dump, which may be an excerpt: it stands out."""

_POLLS = re.compile(r"^(?:unix|syscall)\.(?:EpollWait|Kevent)")
_HANDS_OVER = re.compile(r"(?i)wait|future|call|rpc|submit|poll")
"""How Go programmers name what hands work to another goroutine and waits for its result."""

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
    blocked = [
        p
        for p in examined
        if p.activity in ("lock", "full_channel", "result")
        and (_seen(p) >= STILL or (bundle.pasted and p.activity == "lock"))
    ]
    with_work = sum(place.goroutines for place in examined)
    holders = [(place, waiting.holder(place, examined)) for place in blocked]
    narrowest = _narrowest(examined) if load.is_slow and with_work >= SEEN else None
    # In a single dump, a holder that waits for a result may be waiting for one that is stuck.
    victims = [
        waiters
        for waiters, holder in holders
        if holder and holder.activity in PASSIVE and any(map(_lone_waiter, examined))
    ]
    timer = None if load.host_busy else _unserved(examined)
    for place in examined:
        holder = next((holder for waiters, holder in holders if waiters is place), None)
        behind = [waiters for waiters, holder in holders if holder is place]
        if place.activity == "running" or any(_same_function(place, w) for w in behind):
            continue
        inside = [holder] if holder and _same_function(place, holder) else []
        together = [place, *inside, *behind]
        pile = _pile(bundle, load, together)
        if with_work >= SEEN and not bundle.pasted and (inside or place.activity not in PASSIVE):
            pile = _stalling(_saturating(pile, together), place, examined)
        if holder is not None:
            pile = _behind_holder(bundle, load, pile, place, holder)
            if place in victims and not inside:
                pile = replace(pile, prominence=min(pile.prominence, 1.0))
        elif place.activity in PASSIVE:
            pile = _for_result(pile, place, [other for other in examined if other is not place])
        elif with_work >= SEEN and _lone_waiter(place) and not place.for_minutes:
            text = f"{pile.text} Another dump would show whether it is stuck."
            prominence = LEAD if victims else 0.5
            pile = replace(pile, text=text, share=_occupied(place), prominence=prominence)
        else:
            pile = _blocked(pile, place, load, queued=with_work >= SEEN)
        ends_chain = pile.prominence >= 1 or place.in_library or place is timer
        if place is narrowest and pile.prominence < LEAD:
            ends_chain |= place.activity not in PASSIVE
            if not ends_chain or pile.share < EXPLAINS:
                pile = _of_workers(pile, place, _occupied(place))
            pile = replace(pile, prominence=LEAD)
        if bundle.pasted and _is_jam(place):
            pile = replace(pile, prominence=max(pile.prominence, JAM + pile.share))
        yield pile if ends_chain else replace(pile, gain=None)


def _called(place: Place) -> list[str]:
    return [frame.name for frame in takewhile(lambda frame: not frame.own, place.frames)]


def _is_jam(place: Place) -> bool:
    """Return whether several goroutines, or one for minutes, are held up in the last dump."""
    several = any(counts[-1] > 1 for counts in place.counts.values())
    return place.activity in ("lock", "full_channel") and (several or place.for_minutes)


def _unserved(examined: list[Place]) -> Place | None:
    """Return the wait for a result that is too large for all the work that could be serving it.

    Piles shrink along a chain of waits. One that is larger than all smaller ones together waits for
    a timer, unless a few workers that are taken up by a wait of their own serve it in batches.
    """
    for position, place in reversed(list(enumerate(examined))):
        if _seen(place) < SEEN or not place.takes_work:
            continue
        if place.activity not in PASSIVE or place.in_library:
            if place.activity != "running" and _occupied(place) >= EXPLAINS:
                return None
        elif place.goroutines > sum(other.goroutines for other in examined[position + 1 :]):
            return None if _HANDS_OVER.search(place.frame.name) else place
    return None


def _narrowest(examined: list[Place]) -> Place | None:
    """Return the wait that takes up the smallest pool of workers, or that one of them never leaves.

    A select does not show whether it waits for a timer. But piles shrink along a chain of waits,
    since each pool lets only a few through, so the smallest one is nearest to the cause. A sleep,
    lock or system call with enough goroutines to account for that pile is nearer still.
    """
    waits = [
        place
        for place in examined
        if place.activity in PASSIVE
        and place.takes_work
        and _seen(place) >= SEEN
        and not _HANDS_OVER.search(place.frame.name)
        and _occupied(place) >= (USUAL if _never_leave(place, SEEN) else SATURATED)
    ]
    last = min(waits, key=lambda place: place.goroutines, default=None)
    served_by = (
        place
        for place in examined
        if last
        and place.activity not in (*PASSIVE, "running")
        and place.goroutines >= EXPLAINS * last.goroutines
        and _occupied(place) >= USUAL
        and _seen(place) >= SEEN
    )
    return next(served_by, last)


def _pile(bundle: Bundle, load: Load, together: list[Place]) -> Location:
    """Weigh the goroutines at the first place, together with those at the same lock."""
    place = together[0]
    kind, how, _ = _KINDS[place.activity]
    goroutines = sum(each.goroutines for each in together)
    seconds = goroutines / load.rate if load.rate else None
    # A wait belongs to the sends, unless they are too fast for it.
    delivers = bool(
        seconds and load.send and load.delivery and min(seconds, load.delivery) > 2 * load.send
    )
    who, whole = ("Deliveries", load.delivery) if delivers else ("Sends", load.send)
    where = f"{how} in {named(place.frame)}"
    # The holder's time is a part of a message's, but the holder is no waiter.
    waiters = [p for p in together if p is place or not _same_function(place, p)]
    text = f"{_goroutines(sum(each.goroutines for each in waiters))} waited {where}."
    if bundle.pasted:
        text = _by_dump(waiters, where)
    if seconds and whole:
        share = min(1.0, seconds / whole)
        if seconds <= whole:
            text = f"{who} wait {show(seconds, 's')} of their {show(whole, 's')} {where}."
        else:
            text += f" {who} take {show(whole, 's')}."
    else:
        # Without metrics, the largest pile is the best estimate of the messages in flight.
        share = min(1.0, goroutines / max(places(bundle)[0].goroutines, SEEN))
    if len(together) > 1 and not _same_function(place, together[-1]):
        text += (
            f" That includes waiting in {named(together[-1].frame)} for a lock that is held there."
        )
    seen = sum(map(_seen, together))
    weight = 1.0 if seen >= SEEN else USUAL * seen / SEEN
    if len(together) == 1 and place.depth < waiting.LOOP_DEPTH:
        weight *= min(1.0, _occupied(place) / LINGERS) ** 2
    # A count scatters by its square root; the share must be large without that.
    measured = seconds and whole and seen >= SEEN and share * (1 - seen**-0.5) >= USUAL
    budget: Budget = "delivery_time" if delivers else "send_time"
    return Location(
        kind,
        place.frame,
        share,
        text,
        citations(bundle, place),
        prominence=weight * share / USUAL,
        proof=Proof.WEAK if share >= EXPLAINS and weight == 1 else Proof.NONE,
        per_message=seconds,
        nodes=location.affected(bundle, place.nodes),
        frames=place.frames,
        gain=Gain(budget, share) if measured else None,
    )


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


def _saturating(pile: Location, together: list[Place]) -> Location:
    """Weigh a small pile by the share of its pool that it takes.

    A few workers can hold up all messages, which then wait in a queue and not at this line.
    """
    place, occupied = together[0], max(map(_occupied, together))
    workers = any(each.takes_work for each in together)
    if pile.proof or not workers or occupied < EXPLAINS or sum(map(_seen, together)) < SEEN:
        return pile
    return replace(
        _of_workers(pile, place, occupied), prominence=occupied / USUAL, proof=Proof.WEAK
    )


def _of_workers(pile: Location, place: Place, occupied: float) -> Location:
    text = (
        f"Work queues up while workers spend {show(occupied, 'share')} of their time waiting "
        f"{_KINDS[place.activity][1]} in {named(place.frame)}."
    )
    share = min(1.0, occupied)
    return replace(pile, text=text, share=share, gain=Gain("worker_time", share))


def _stalling(pile: Location, place: Place, examined: list[Place]) -> Location:
    """Weigh a wait that comes and goes by how much more work piles up while a worker is in it."""
    during, between = [], []
    for node, counts in place.counts.items():
        piles = zip(*(p.counts[node] for p in examined if node in p.counts), strict=True)
        for here, all_places in zip(counts, piles, strict=True):
            if not here:
                between.append(sum(all_places))
            elif here >= USUAL * place.workers[node]:
                during.append(sum(all_places))
    if pile.proof or min(len(during), len(between)) < STALLS:
        return pile
    high, low = median(during), median(between)
    share = (sum(during) - low * len(during)) / (sum(during) + sum(between))
    if high < STALLS * max(low, SEEN) or share < EXPLAINS:
        return pile
    text = (
        f"Work stalls whenever a worker waits {_KINDS[place.activity][1]} in {named(place.frame)}: "
        f"then {_goroutines(high)} of its node wait, and otherwise {show(low)}."
    )
    stall = replace(pile, text=text, share=share, gain=Gain("send_time", share))
    return replace(stall, prominence=share / USUAL, proof=Proof.WEAK)


def _behind_holder(
    bundle: Bundle, load: Load, pile: Location, place: Place, holder: Place
) -> Location:
    """Name the holder of a lock. If that is in another function, it may be a victim itself."""
    inside = _same_function(place, holder)
    at = f"at {holder.frame.position}" if inside else f"in {named(holder.frame)}"
    deadlock = holder.activity == "lock" and _stuck(holder, load) is Proof.FIRM
    firm = pile.proof and inside and (deadlock or holder.activity in ("sleep", "result"))
    if not pile.proof and inside and holder.activity == "sleep" and _seen(place) >= SEEN:
        # No load makes a holder sleep, even if a full host hides how much that costs.
        pile = replace(pile, prominence=EXPLAINS / USUAL, proof=Proof.WEAK)
    return replace(
        pile,
        text=f"{pile.text} Its holder {_KINDS[holder.activity][2]} {at}.",
        citations=pile.citations[: location.CITED - 1] + citations(bundle, holder)[:1],
        prominence=pile.prominence * (1 if inside else 0.5),
        proof=Proof.FIRM if firm else pile.proof,
    )


def _for_result(pile: Location, place: Place, others: list[Place]) -> Location:
    """Weigh a wait for a result: every message does that nearly all the time, in any server.

    It only stands out if nobody can be serving it: the function hands its work on only afterwards,
    or there is hardly any work at the ``others``.
    """
    frequent = [other for other in others if _seen(other) >= STILL]
    callers = {f for other in frequent for f in other.frames if f.own and f != other.frame}
    if _HANDS_OVER.search(place.frame.name):
        if pile.proof and any(other.frame.follows(place.frame) for other in frequent):
            # No proof: it may wait for room in a queue whose server is slow.
            text = f"{pile.text} That is before it waits for the result."
            return replace(pile, text=text, prominence=EXPLAINS / USUAL, proof=Proof.NONE)
        return replace(pile, prominence=pile.prominence * USUAL * 0.3, proof=Proof.NONE)
    if place.depth > waiting.LOOP_DEPTH and any(frame.follows(place.frame) for frame in callers):
        return replace(pile, text=f"{pile.text} Their work only begins after that.")
    serving = sum(other.goroutines for other in others)
    unserved = place.goroutines >= SEEN and serving < USUAL * place.goroutines
    if unserved and (pile.proof or _occupied(place) >= EXPLAINS):
        text = f"{pile.text} No goroutine works for them meanwhile."
        return replace(pile, text=text, prominence=EXPLAINS / USUAL, proof=Proof.WEAK)
    lines = {frame.function: frame.line for frame in place.frames if frame.own}
    elsewhere = (frame for other in frequent for way in other.stacks for frame in way)
    if place.depth > waiting.LOOP_DEPTH and any(
        f.line > lines.get(f.function, f.line) for f in elsewhere
    ):
        # A step on the way to the wait for the result.
        return replace(pile, prominence=min(pile.prominence, LEAD), proof=Proof.NONE)
    return replace(pile, prominence=pile.prominence * USUAL * 0.9, proof=Proof.NONE)


def _blocked(pile: Location, place: Place, load: Load, *, queued: bool) -> Location:
    """Weigh a wait that ends the search. ``queued``: work piles up, here or elsewhere."""
    if queued and place.activity == "lock" and (proof := _stuck(place, load)):
        stuck = _goroutines(sum(counts[-1] for counts in place.counts.values()))
        text = f"{stuck} got stuck on a lock in {named(place.frame)}. No holder is in sight."
        return replace(pile, kind="stuck", text=text, prominence=1 / USUAL, proof=proof)
    if queued and place.activity == "full_channel" and not pile.proof and _stuck(place, load):
        # A slow receiver keeps a channel full, too.
        text = f"A worker never gets past a full channel in {named(place.frame)}."
        return replace(
            pile, text=text, share=_occupied(place), prominence=EXPLAINS / USUAL, proof=Proof.WEAK
        )
    return replace(pile, proof=Proof.FIRM) if pile.proof and place.activity == "sleep" else pile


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
