"""Measures how long messages wait at each line, and how much of that the line itself costs.

By Little's law, the mean number of goroutines at a line, divided by the messages per second, is how
long a message waits there. The largest group is often a victim, though: it waits for a future, a
call or a lock whose server is slow. Only the end of such a chain of waits has a gain.
"""

from __future__ import annotations

import re
from collections import defaultdict
from collections.abc import Iterable, Iterator
from dataclasses import dataclass, replace
from functools import cached_property
from itertools import islice, pairwise, takewhile

from wktriage.bundle import profiles
from wktriage.diagnosis.document import Budget, Kind
from wktriage.diagnosis.findings.evidence import (
    CITED,
    Evidence,
    call_sites,
    cite_goroutines,
    usage,
)
from wktriage.diagnosis.findings.finding import EXPLAINS, Fact, Finding, Gain, Proof
from wktriage.diagnosis.findings.ranking import LEAST_GAIN
from wktriage.profiles import waiting
from wktriage.profiles.consumers import HELPER_DEPTH
from wktriage.profiles.stacks import Frame
from wktriage.profiles.waiting import PASSIVE, Activity, CallSite

MOST_CALL_SITES = 60
"""Most call sites that are examined; a node has about 20 with work."""

LEAST_GOROUTINES = 8
"""Least number of goroutines in all samples together that prove anything."""

STUCK_SAMPLES = 4
"""A goroutine that waits at one line in so many samples in a row is stuck. On a busy host, where
locks are contended, it takes two more."""

LINGERS = 0.1
"""Workers that spend less of their time in a wait in their loop just give a batch time to fill.
In a healthy server they spend 1 to 8 % there."""

_ALL = Gain("worker_time", 1.0)
"""The gain of removing a wait that never ends."""

JAM = 2 * LEAST_GAIN
"""Least gain of a jam in a pasted dump, which may be an excerpt: it stands out."""

_POLLS = re.compile(r"^(?:unix|syscall)\.(?:EpollWait|Kevent)")

_HANDS_OVER = re.compile(r"(?i)future|call|rpc|submit|enqueue|poll|\.(a?wait)$")
"""How Go programmers name what hands work to another goroutine, or waits for its result."""

_WAIT_GROUP = "sync.(*WaitGroup).Wait"
_TIMERS = ("time.NewTimer", "time.After", "time.NewTicker", "time.Tick", "time.(*Timer).Reset")

_KINDS: dict[Activity, Kind] = {
    "lock": "lock",
    "sleep": "sleep",
    "full_channel": "full_channel",
    "system_call": "system_call",
}
"""The activities that have a kind of finding of their own. Any other is a "wait"."""


class Waited(Fact, frozen=True):
    """The mean number of blocked goroutines. A whole send or delivery takes ``latency`` seconds."""

    activity: Activity
    goroutines: float
    of_deliveries: bool
    latency: float | None


class WaitedInDumps(Fact, frozen=True):
    """How many goroutines wait here in each of the pasted dumps."""

    activity: Activity
    counts: tuple[float, ...]
    minutes: int


class WorkersWait(Fact, frozen=True):
    """Workers spend the finding's share of their time here, while work queues up."""

    activity: Activity


class Stuck(Fact, frozen=True):
    """The number of goroutines that never get a lock whose holder is not in sight."""

    goroutines: float


class StuckOnChannel(Fact, frozen=True):
    """A worker never gets past a full channel."""


class MayBeStuck(Fact, frozen=True):
    """A single dump has one goroutine at a lock, and no holder."""


class MayHoldItself(Fact, frozen=True):
    """The goroutine came through ``frame``, a method of the same type, which may hold the lock."""

    frame: Frame


class Unserved(Fact, frozen=True):
    """No goroutine works for those who wait here."""


class BlocksOthers(Fact, frozen=True):
    """The wait includes that of others at ``frame``, for a lock that is held here."""

    frame: Frame


class Holder(Fact, frozen=True):
    """Where the holder of the lock is, and what it does."""

    activity: Activity
    frame: Frame
    same_function: bool


def find(evidence: Evidence) -> Iterator[Finding]:
    """Yield the lines at which work waits."""
    waits = _Waits(evidence) if evidence.bundle.window else _Dumps(evidence)
    for site in waits.examined:
        merged = any(_same_function(site, waiters) for waiters in waits.behind(site))
        if site.activity != "running" and not merged:
            finding = waits.measure(site)
            if not evidence.is_traced or _adds_to_paths(finding, site, waits):
                yield finding


def _adds_to_paths(finding: Finding, site: CallSite, waits: _Waits) -> bool:
    """Return whether samples show something that the critical paths of the same run don't.

    That is a goroutine which never finishes, or what blocks at a line that the paths pass: the
    holder of its lock, a full channel, a system call. Who waits for whom is not guessed then.
    """
    paths = waits.evidence.paths
    if paths is None or finding.gain == _ALL:
        return True
    behind = waits.behind(site)
    on_paths = {
        place.function for costs in paths.now.costs.values() for place in costs.typical.means
    }
    passed = any(each.frame.declaration in on_paths for each in (site, *behind))
    if behind or site.activity in ("lock", "full_channel"):
        # The paths have the time of these waits, but can't prove that the code is at fault.
        return passed and bool(finding.proof)
    return passed and site.activity not in (*PASSIVE, "sleep")


@dataclass(frozen=True)
class _Waits:
    """The call sites with work of one run, and how they wait for each other."""

    evidence: Evidence

    @cached_property
    def examined(self) -> list[CallSite]:
        """The call sites with most goroutines, the largest first."""
        return call_sites(self.evidence.bundle)[:MOST_CALL_SITES]

    @cached_property
    def holders(self) -> list[tuple[CallSite, CallSite]]:
        """The waiters for a lock or semaphore whose holder is in sight, each with the holder."""
        found = (
            (site, waiting.holder(site, self.examined))
            for site in self.examined
            if site.activity in ("lock", "full_channel", "result")
            if self._may_have_holder(site)
        )
        return [(site, holder) for site, holder in found if holder]

    def _may_have_holder(self, site: CallSite) -> bool:
        return _seen(site) >= STUCK_SAMPLES

    def _holder_of(self, site: CallSite) -> CallSite | None:
        return next((holder for waiters, holder in self.holders if waiters is site), None)

    def behind(self, site: CallSite) -> list[CallSite]:
        """Return those who wait for a lock that is held at a call site."""
        return [waiters for waiters, holder in self.holders if holder is site]

    @cached_property
    def queued(self) -> bool:
        """Whether work queues up anywhere."""
        return sum(site.goroutines for site in self.examined) >= LEAST_GOROUTINES

    @cached_property
    def ends(self) -> list[CallSite]:
        """The call sites that use the time themselves, and don't wait for another goroutine."""
        found = [
            site
            for site in self.examined
            if site.activity != "result" or site.in_library or self._waits_for_nobody(site)
        ]
        last = self._unserved()
        larger = last and all(last.goroutines > site.goroutines for site in found)
        return [last, *found] if last and larger and not self._hands_over(last) else found

    def _hands_over(self, site: CallSite) -> bool:
        """Return whether a function is named for handing work over, or has just done so."""
        in_group = any(frame.function == _WAIT_GROUP for frame in site.frames)
        return in_group or bool(_HANDS_OVER.search(site.frame.name)) or self._has_submitted(site)

    def _has_submitted(self, site: CallSite) -> bool:
        calls = self._calls.get(site.frame.declaration, set())
        earlier = (callee for line, callee in calls if callee.own and line <= site.frame.line)
        return any(_HANDS_OVER.search(callee.name) for callee in earlier)

    def _waits_for_nobody(self, site: CallSite) -> bool:
        """Return whether a select or receive waits for a timer or a turn, and not for a result.

        Its stack does not say. But no result is due before the work was handed over, and the other
        profiles show what its function calls.
        """
        if any(frame.function == _WAIT_GROUP for frame in site.frames):
            return False
        if self._comes_before_work(site, 1):
            return True
        if self._has_submitted(site):
            return False
        calls = self._calls.get(site.frame.declaration, set())
        timer = any(callee.function in _TIMERS for _, callee in calls)
        step = self._comes_before_work(site, HELPER_DEPTH)
        if _HANDS_OVER.search(site.frame.name):
            return timer and step
        return timer or step

    def _comes_before_work(self, site: CallSite, depth: int) -> bool:
        """Return whether others wait at a later line of one of its innermost functions."""
        own = [frame for frame in site.frames if frame.own][:depth]
        later = sum(
            len(other.samples[path])
            for other in self.examined
            if other is not site and other.activity in (*PASSIVE, "sleep", "http")
            for path in other.stacks
            if any(frame.follows(line) for line in own for frame in path if frame.own)
        )
        return later >= STUCK_SAMPLES and site.depth > waiting.LOOP_DEPTH

    @cached_property
    def _calls(self) -> dict[str, set[tuple[int, Frame]]]:
        """For each function with waiters: the lines at which it calls another, and that one."""
        wanted = {site.frame.declaration for site in self.examined if site.activity == "result"}
        calls = defaultdict(set)
        for kind in ("cpu", "allocated_bytes"):
            for source in usage(self.evidence.bundle)[kind].sources.values():
                for stack in source.profile.stacks:
                    for callee, caller in pairwise(stack.frames):
                        if caller.own and caller.declaration in wanted:
                            calls[caller.declaration].add((caller.line, callee))
        return calls

    def _unserved(self) -> CallSite | None:
        """Return the wait for a result that is too large for all the work that could be serving it.

        Fewer goroutines wait at each link of a chain. A group that is larger than all smaller ones
        together waits for a timer, unless a few workers with a wait of their own serve it in
        batches. On a busy host, its servers may just not get their turn.
        """
        for position, site in reversed(list(enumerate(self.examined))):
            if _seen(site) < LEAST_GOROUTINES or not site.takes_work or self.evidence.host_busy:
                continue
            if site.activity not in PASSIVE or site.in_library:
                taken_up = _occupied(site) >= (EXPLAINS if site.in_library else LEAST_GAIN)
                if taken_up and site.activity != "running":
                    return None
            elif site.goroutines > _goroutines_at(self.examined[position + 1 :]):
                return site
        return None

    def measure(self, site: CallSite) -> Finding:
        """Measure the goroutines at a call site, together with those at the same lock."""
        holder = self._holder_of(site)
        finding = self._measure(site, holder)
        if holder is None:
            return finding
        cited = finding.citations[: CITED - 1] + cite_goroutines(self.evidence.bundle, holder)[:1]
        fact = Holder(holder.activity, holder.frame, _same_function(site, holder))
        return replace(finding.noting(fact), citations=cited)

    def _measure(self, site: CallSite, holder: CallSite | None) -> Finding:
        inside = [holder] if holder and _same_function(site, holder) else []
        together = [site, *inside, *self.behind(site)]
        finding = self._of_messages(together)
        passive = site.activity in PASSIVE and not inside
        # In a single dump, a holder that waits for a result may be waiting for one that is stuck.
        kept = ("running",) if any(map(_lone_waiter, self.examined)) else (*PASSIVE, "running")
        passed_on = holder and not inside and holder.activity not in kept
        if passed_on or not (inside or any(end is site for end in self.ends)):
            return replace(finding, gain=None)
        if self.queued and self.evidence.is_slow:
            finding = _of_workers(finding, together)
        if site.activity == "lock" and not holder:
            finding = self._of_deadlock(finding, site)
        if finding.proof:
            return finding
        proof = Proof.NONE
        if (
            finding.gain
            and finding.gain.share >= EXPLAINS
            and sum(map(_seen, together)) >= LEAST_GOROUTINES
        ):
            proof = self._proof(site, next(iter(inside), None), finding.gain)
        elif inside and inside[0].activity == "sleep" and _seen(site) >= LEAST_GOROUTINES:
            # No load makes a holder sleep, even if a full host hides how much that costs.
            proof = Proof.WEAK
        elif self.queued and site.activity == "full_channel" and _stuck(site, self.evidence):
            finding, proof = replace(finding, facts=(StuckOnChannel(),), gain=_ALL), Proof.WEAK
        if passive and proof:
            finding = finding.noting(Unserved())
        return replace(finding, proof=proof)

    def _proof(self, site: CallSite, holder: CallSite | None, gain: Gain) -> Proof:
        """Return what a wait proves that is large enough to be the cause."""
        if holder:
            deadlock = holder.activity == "lock" and _stuck(holder, self.evidence) is Proof.FIRM
            return Proof.FIRM if deadlock or holder.activity in ("sleep", "result") else Proof.WEAK
        if site.activity not in PASSIVE:
            by_messages = gain.budget != "worker_time"
            return Proof.FIRM if site.activity == "sleep" and by_messages else Proof.WEAK
        if site.in_library or _HANDS_OVER.search(site.frame.name):
            # It may wait for the disk, or for room in a queue whose server is slow.
            return Proof.NONE
        others = _goroutines_at(self.examined) - site.goroutines
        alone = others < LEAST_GAIN * site.goroutines or self._comes_before_work(site, 1)
        return Proof.WEAK if alone else Proof.NONE

    def _of_messages(self, together: list[CallSite]) -> Finding:
        """Measure a wait as a part of a message's time."""
        site, evidence = together[0], self.evidence
        goroutines = _goroutines_at(together)
        seconds = goroutines / evidence.rate if evidence.rate else None
        # A wait belongs to the sends, unless they are too fast for it.
        delivers = bool(
            seconds
            and evidence.send
            and evidence.delivery
            and min(seconds, evidence.delivery) > 2 * evidence.send
        )
        whole = evidence.delivery if delivers else evidence.send
        # The holder's time is a part of a message's, but the holder is no waiter.
        waiters = [s for s in together if s is site or not _same_function(site, s)]
        facts = [self._waited(waiters, delivers, whole)]
        if not _same_function(site, together[-1]):
            facts.append(BlocksOthers(together[-1].frame))
        if seconds and whole:
            share = min(1.0, seconds / whole)
        else:
            # Without metrics, the most goroutines at one line estimate the messages in flight.
            share = min(1.0, goroutines / max(self.examined[0].goroutines, LEAST_GOROUTINES))
        # Replicas and connections work at the same time, but all gains add up to one message.
        own = min(share, goroutines / max(goroutines, _goroutines_at(self.ends)))
        if len(together) == 1 and site.depth < waiting.LOOP_DEPTH:
            own *= min(1.0, _occupied(site) / LINGERS)
        budget: Budget = "delivery_time" if delivers else "send_time"
        return Finding(
            _KINDS.get(site.activity, "wait"),
            site.frame,
            share,
            tuple(facts),
            cite_goroutines(evidence.bundle, site),
            per_message=seconds,
            nodes=evidence.affected(site.nodes),
            frames=site.frames,
            gain=Gain(budget, own, own * whole if whole else None, sum(map(_seen, together))),
        )

    def _waited(self, waiters: list[CallSite], delivers: bool, whole: float | None) -> Fact:
        return Waited(waiters[0].activity, _goroutines_at(waiters), delivers, whole)

    def _of_deadlock(self, finding: Finding, site: CallSite) -> Finding:
        """Measure a lock without a holder in sight. If it is never released, it costs all."""
        if self.queued and (proof := _stuck(site, self.evidence)):
            stuck = Stuck(sum(counts[-1] for counts in site.counts.values()))
            return replace(finding, kind="stuck", facts=(stuck,), proof=proof, gain=_ALL)
        if self.queued and _lone_waiter(site):
            # The best lead, but too little to be worth fixing.
            lead = Gain("worker_time", LEAST_GAIN)
            return replace(finding.noting(MayBeStuck()), share=min(1.0, _occupied(site)), gain=lead)
        return finding


class _Dumps(_Waits):
    """Dumps without a measured window: they are few, may be excerpts, and are never added up."""

    @cached_property
    def examined(self) -> list[CallSite]:
        """The call sites without event loops: no sample before the load shows that they idle."""
        return [site for site in super().examined if not _polls(site)]

    def measure(self, site: CallSite) -> Finding:
        """Let a lock or channel stand out at which several goroutines are, or one for minutes."""
        finding = super().measure(site)
        if Unserved() in finding.facts and self._may_idle(site):
            facts = tuple(fact for fact in finding.facts if fact != Unserved())
            return replace(finding, facts=facts, proof=Proof.NONE, gain=None)
        if site.activity == "lock" and site.minutes and not self._holder_of(site):
            same = (f for f in site.frames if f.receiver == site.frame.receiver)
            for outer in islice((f for f in same if f.declaration != site.frame.declaration), 1):
                facts = tuple(fact for fact in finding.facts if fact != MayBeStuck())
                finding = replace(finding, facts=(*facts, MayHoldItself(outer)))
        held_up = site.minutes or any(counts[-1] > 1 for counts in site.counts.values())
        jam = Gain("worker_time", JAM + LEAST_GAIN * finding.share)
        larger = finding.gain and finding.gain.sure > jam.sure
        jammed = site.activity in ("lock", "full_channel") and held_up and not larger
        return replace(finding, gain=jam) if jammed else finding

    def _may_idle(self, site: CallSite) -> bool:
        """Return whether they wait at the top of their loop, and are not the largest group."""
        samples = (
            of.samples[-1] for of in profiles.read(self.evidence.bundle).values() if of.samples
        )
        groups = (stack.value for sample in samples for stack in sample.profile.stacks)
        return site.depth < waiting.LOOP_DEPTH and any(size > site.goroutines for size in groups)

    def _may_have_holder(self, site: CallSite) -> bool:
        return site.activity == "lock" or super()._may_have_holder(site)

    def _waited(self, waiters: list[CallSite], delivers: bool, whole: float | None) -> Fact:
        series = (counts for site in waiters for counts in site.counts.values())
        totals = tuple(map(sum, zip(*series, strict=True)))
        return WaitedInDumps(waiters[0].activity, totals, max(s.minutes for s in waiters))


def _polls(site: CallSite) -> bool:
    called = takewhile(lambda frame: not frame.own, site.frames)
    return any(_POLLS.search(frame.name) for frame in called)


def _of_workers(finding: Finding, together: list[CallSite]) -> Finding:
    """Measure a few blocked goroutines by their share of their pool.

    A few workers can hold up all messages, which then wait in a queue and not at this line.
    """
    site, share = together[0], min(1.0, max(map(_occupied, together)))
    workers = (
        any(each.takes_work for each in together) and sum(map(_seen, together)) >= LEAST_GOROUTINES
    )
    if not workers or share < EXPLAINS or (finding.gain and finding.gain.share >= EXPLAINS):
        return finding
    gain = Gain("worker_time", share, finding.per_message, sum(map(_seen, together)))
    return replace(finding, facts=(WorkersWait(site.activity),), share=share, gain=gain)


def _goroutines_at(found: Iterable[CallSite]) -> float:
    return sum(site.goroutines for site in found)


def _seen(site: CallSite) -> float:
    return sum(map(sum, site.counts.values()))


def _same_function(one: CallSite, other: CallSite) -> bool:
    return one.frame.declaration == other.frame.declaration


def _lone_waiter(site: CallSite) -> bool:
    """Return whether there is a single dump, in which one goroutine waits for this lock."""
    return site.activity == "lock" and list(site.counts.values()) == [[1]]


def _never_leave(site: CallSite, samples: int) -> bool:
    """Return whether a node has goroutines here in so many of its last samples, never fewer."""
    endings = (list(takewhile(bool, reversed(counts))) for counts in site.counts.values())
    return any(len(last) >= samples and last == sorted(last, reverse=True) for last in endings)


def _stuck(site: CallSite, evidence: Evidence) -> Proof:
    """Return how sure it is that goroutines never leave a line."""
    if site.minutes or _never_leave(site, STUCK_SAMPLES + 2 * evidence.host_busy):
        return Proof.FIRM
    # Single dumps: a lone waiter at the same lock on several nodes, while messages are held up.
    dumps = [counts for counts in site.counts.values() if counts == [1]]
    return (
        Proof.WEAK if len(dumps) > 1 and evidence.is_slow and not evidence.host_busy else Proof.NONE
    )


def _occupied(site: CallSite) -> float:
    """Return the share of their time that a node's workers spend at a line, at most."""
    return max(mean / site.workers[node] for node, mean in site.nodes.items())
