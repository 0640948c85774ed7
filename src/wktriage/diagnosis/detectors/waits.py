"""Uses goroutine snapshots to find the lines of code at which messages wait.

The waiting time at a line (a *call site*) follows from Little's law. It equals the mean number of
goroutines at the line divided by the message rate.

The line with the longest wait is often just a *victim* that waits for slower code elsewhere. The
detector therefore follows each chain of waits to its end. Only the last line in a chain is given a
*gain*, which is the time that a fix could save.

In this example, the rate is 100 messages per second and a send takes 250 ms:

    call site                       goroutines   per message
    Send waits for a future                 24        240 ms   a victim: no gain
    Append waits for a mutex                19        190 ms   a victim of the mutex's holder
    flush sleeps, holding the mutex          1         10 ms   the end of the chain

``flush`` is responsible for its own 10 ms and for the 190 ms spent waiting for its mutex. Together,
these waits make up 80 % of the send latency.

A wait can be reported as the cause if it makes up at least 30 % of the latency. A deadlock is firm
proof of a problem in the code, and so is a sleep by a lock holder or a message's own goroutine. A
worker's sleep is only weak proof, as is a wait that a slow disk or host could also explain.

Stack traces do not show which goroutine is waiting for which. The detector infers the chains from
line numbers and goroutine counts, with help from ``profiles/waiting.py``. If execution traces
already explain the latency, the detector only reports additional information.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator
from dataclasses import dataclass, replace
from functools import cached_property
from itertools import islice, takewhile

from wktriage.bundle import profiles
from wktriage.diagnosis.document import Budget, Kind
from wktriage.diagnosis.findings.evidence import (
    MAX_CITATIONS,
    Evidence,
    call_sites,
    cite_goroutines,
)
from wktriage.diagnosis.findings.finding import MIN_CAUSE_SHARE, Fact, Finding, Gain, Proof
from wktriage.diagnosis.findings.ranking import LEAST_GAIN
from wktriage.profiles import waiting
from wktriage.profiles.consumers import HELPER_DEPTH
from wktriage.profiles.stacks import Frame
from wktriage.profiles.waiting import PASSIVE, Activity, CallSite

MOST_CALL_SITES = 60
"""The maximum number of call sites that are examined. A node has about 20 that are not idle."""

LEAST_GOROUTINES = 8
"""The minimum number of goroutines, summed over all samples, that counts as proof."""

STUCK_SAMPLES = 4
"""A goroutine is stuck if it waits at one line in this many consecutive samples. A busy host needs
two more samples, because its locks are more contended."""

BATCHING_TIME_SHARE = 0.1
"""If workers spend less than this share of their time at a wait in their loop, they are probably
collecting a batch. In a healthy server, they spend 1 to 8 % there."""

_TOTAL_GAIN = Gain("worker_time", 1.0)
"""The gain of removing a wait that never ends."""

MIN_CONTENTION_GAIN = 2 * LEAST_GAIN
"""The minimum gain of a contended lock or channel in a standalone dump, which ensures that it is
reported. The dump may be an excerpt, so shares of goroutines are unreliable."""

_POLLS = re.compile(r"^(?:unix|syscall)\.(?:EpollWait|Kevent)")

_HANDS_OVER = re.compile(r"(?i)future|call|rpc|submit|enqueue|poll|\.(a?wait)$")
"""Common names of functions that pass work to another goroutine or wait for its result. Without
traces, a match marks a call site as a victim. A name is never used to blame a call site."""

_WAIT_GROUP = "sync.(*WaitGroup).Wait"

_KINDS: dict[Activity, Kind] = {
    "lock": "lock",
    "sleep": "sleep",
    "full_channel": "full_channel",
    "system_call": "system_call",
}
"""The activities that have a kind of finding of their own. Any other is a "wait"."""


class Waited(Fact, frozen=True):
    """The mean number of goroutines that are blocked at one line of code.

    ``latency`` is the total latency, in seconds, to which the wait contributes. It refers to
    deliveries if ``of_deliveries`` is true, and to sends otherwise.
    """

    activity: Activity
    goroutines: float
    of_deliveries: bool
    latency: float | None


class WaitedInDumps(Fact, frozen=True):
    """The number of goroutines that wait at this line in each standalone dump."""

    activity: Activity
    counts: tuple[float, ...]
    minutes: int


class WorkersWait(Fact, frozen=True):
    """Marks a line at which a pool's workers spend much of their time while work queues up."""

    activity: Activity


class Stuck(Fact, frozen=True):
    """The number of goroutines that remain blocked on a lock with no visible holder."""

    goroutines: float


class StuckOnChannel(Fact, frozen=True):
    """Marks a line at which a worker remains blocked while sending to a full Go channel."""


class MayBeStuck(Fact, frozen=True):
    """Marks a possible deadlock that a single goroutine dump cannot confirm.

    The dump shows one goroutine waiting for a lock, but no goroutine that holds the lock.
    """


class MayHoldItself(Fact, frozen=True):
    """Marks a goroutine that may be waiting for a lock that it already holds.

    ``frame`` is the caller that may have taken the lock. The caller is suspected because it has the
    same receiver type as the blocked method.
    """

    frame: Frame


class Unserved(Fact, frozen=True):
    """Marks a line that waits for a result which no goroutine appears to be producing."""


class BlocksOthers(Fact, frozen=True):
    """Marks a line that holds a lock and thereby blocks other goroutines.

    ``frame`` is the line at which the other goroutines wait. The finding includes their waiting
    time.
    """

    frame: Frame


class Holder(Fact, frozen=True):
    """The location and activity of the goroutine that holds a contended lock."""

    activity: Activity
    frame: Frame
    same_function: bool


def find(evidence: Evidence) -> Iterator[Finding]:
    """Yield findings for the lines of code at which the most goroutines are blocked.

    Idle workers are ignored. If a lock is held and awaited in the same function, only one finding
    is reported. Waits that the execution traces already explain are omitted.
    """
    waits = _Waits(evidence) if evidence.bundle.window else _Dumps(evidence)
    for site in waits.examined:
        merged = any(_same_function(site, waiters) for waiters in waits.behind(site))
        if site.activity != "running" and not merged:
            finding = waits.measure(site)
            if not evidence.is_traced or _adds_to_paths(finding, site, waits):
                yield finding


def _adds_to_paths(finding: Finding, site: CallSite, waits: _Waits) -> bool:
    """Return whether samples show something that the critical paths of the same run don't.

    Samples can add a goroutine that never finishes. For a line on a critical path, they can also
    add the reason why it blocks: a lock holder, a full channel or a system call.
    """
    paths = waits.evidence.paths
    if paths is None or finding.gain == _TOTAL_GAIN:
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
    """The non-idle call sites of one run, and how they wait for each other."""

    evidence: Evidence

    @cached_property
    def examined(self) -> list[CallSite]:
        """The call sites with most goroutines, the largest first."""
        return call_sites(self.evidence.bundle)[:MOST_CALL_SITES]

    @cached_property
    def holders(self) -> list[tuple[CallSite, CallSite]]:
        """The (waiters, holder) pairs for each lock or semaphore whose holder was found."""
        found = (
            (site, waiting.holder(site, self.examined))
            for site in self.examined
            if site.activity in ("lock", "full_channel", "result")
            if self._may_have_holder(site)
        )
        return [(site, holder) for site, holder in found if holder]

    def _may_have_holder(self, site: CallSite) -> bool:
        return _sightings(site) >= STUCK_SAMPLES

    def _holder_of(self, site: CallSite) -> CallSite | None:
        return next((holder for waiters, holder in self.holders if waiters is site), None)

    def behind(self, site: CallSite) -> list[CallSite]:
        """Return the call sites that wait for a lock which the goroutines at ``site`` hold."""
        return [waiters for waiters, holder in self.holders if holder is site]

    @cached_property
    def queued(self) -> bool:
        """Whether enough goroutines are busy or blocked to suggest that work is queuing up."""
        return sum(site.goroutines for site in self.examined) >= LEAST_GOROUTINES

    @cached_property
    def ends(self) -> list[CallSite]:
        """The call sites that cause a delay themselves instead of waiting for another goroutine.

        Waits inside a library are included. A wait for a result that no goroutine appears to
        produce is included if it blocks more goroutines than any other listed site.
        """
        found = [
            site
            for site in self.examined
            if site.activity != "result" or site.in_library or self._waits_for_nobody(site)
        ]
        last = self._unserved()
        larger = last and all(last.goroutines > site.goroutines for site in found)
        return [last, *found] if last and larger and not _hands_over(last) else found

    def _waits_for_nobody(self, site: CallSite) -> bool:
        """Return whether a select or receive seems to wait for a timer or semaphore.

        The stack does not show this directly. It is assumed if the goroutine has not yet started
        its real work.
        """
        depth = 1 if _hands_over(site) else HELPER_DEPTH
        return not _in_wait_group(site) and self._comes_before_work(site, depth)

    def _comes_before_work(self, site: CallSite, depth: int) -> bool:
        """Return whether goroutines pass this wait before they start their real work.

        This is assumed if other goroutines wait at a later line in one of the site's ``depth``
        innermost functions.
        """
        own = [frame for frame in site.frames if frame.own][:depth]
        later = sum(
            len(other.samples[path])
            for other in self.examined
            if other is not site and other.activity in (*PASSIVE, "sleep", "http")
            for path in other.stacks
            if any(frame.follows(line) for line in own for frame in path if frame.own)
        )
        return later >= STUCK_SAMPLES and site.depth > waiting.LOOP_DEPTH

    def _unserved(self) -> CallSite | None:
        """Return a site with more waiters than any visible work could be serving, or None.

        Groups of goroutines get smaller along a chain of waits. A group that is larger than all
        smaller groups together therefore probably waits for a timer. This does not apply if a few
        busy workers may serve the group in batches, or if the host is so busy that the workers may
        lack CPU.
        """
        for position, site in reversed(list(enumerate(self.examined))):
            if (
                _sightings(site) < LEAST_GOROUTINES
                or not site.takes_work
                or self.evidence.host_busy
            ):
                continue
            if site.activity not in PASSIVE or site.in_library:
                taken_up = _worker_share(site) >= (
                    MIN_CAUSE_SHARE if site.in_library else LEAST_GAIN
                )
                if taken_up and site.activity != "running":
                    return None
            elif site.goroutines > _goroutines_at(self.examined[position + 1 :]):
                return site
        return None

    def measure(self, site: CallSite) -> Finding:
        """Return a finding that says how long a message waits at a call site.

        If the site waits for a lock whose holder was found, the finding names the holder. The
        finding has no gain if the holder or another wait is to blame for the delay.
        """
        holder = self._holder_of(site)
        finding = self._measure(site, holder)
        if holder is None:
            return finding
        cited = (
            finding.citations[: MAX_CITATIONS - 1]
            + cite_goroutines(self.evidence.bundle, holder)[:1]
        )
        fact = Holder(holder.activity, holder.frame, _same_function(site, holder))
        return replace(finding.noting(fact), citations=cited)

    def _measure(self, site: CallSite, holder: CallSite | None) -> Finding:
        # A holder in the same function is reported with its waiters, as one finding.
        inside = [holder] if holder and _same_function(site, holder) else []
        together = [site, *inside, *self.behind(site)]
        finding = self._as_message_time(together)
        passive = site.activity in PASSIVE and not inside
        # In a single dump, a holder that waits for a result may be waiting for one that is stuck.
        blameless = ("running",) if any(map(_lone_waiter, self.examined)) else (*PASSIVE, "running")
        holder_is_to_blame = holder and not inside and holder.activity not in blameless
        ends_chain = bool(inside) or any(end is site for end in self.ends)
        if holder_is_to_blame or not ends_chain:
            return replace(finding, gain=None)
        if self.queued and self.evidence.is_slow:
            finding = _as_worker_time(finding, together)
        if site.activity == "lock" and not holder:
            finding = self._as_deadlock(finding, site)
        if finding.proof:
            return finding
        proof = Proof.NONE
        seen_enough = sum(map(_sightings, together)) >= LEAST_GOROUTINES
        if finding.gain and finding.gain.share >= MIN_CAUSE_SHARE and seen_enough:
            proof = self._proof(site, next(iter(inside), None), finding.gain)
        elif inside and inside[0].activity == "sleep" and _sightings(site) >= LEAST_GOROUTINES:
            # Load cannot make a lock holder sleep, even if a saturated host hides the cost.
            proof = Proof.WEAK
        elif self.queued and site.activity == "full_channel" and _stuck(site, self.evidence):
            finding, proof = (
                replace(finding, facts=(StuckOnChannel(),), gain=_TOTAL_GAIN),
                Proof.WEAK,
            )
        if passive and proof:
            finding = finding.noting(Unserved())
        return replace(finding, proof=proof)

    def _proof(self, site: CallSite, holder: CallSite | None, gain: Gain) -> Proof:
        """Return how firmly a large wait points at the code, and not at a slow disk or host."""
        if holder:
            deadlock = holder.activity == "lock" and _stuck(holder, self.evidence) is Proof.FIRM
            return Proof.FIRM if deadlock or holder.activity in ("sleep", "result") else Proof.WEAK
        if site.activity not in PASSIVE:
            by_messages = gain.budget != "worker_time"
            return Proof.FIRM if site.activity == "sleep" and by_messages else Proof.WEAK
        if site.in_library or _HANDS_OVER.search(site.frame.name):
            # The site may wait for the disk, or for space in a queue with a slow consumer.
            return Proof.NONE
        others = _goroutines_at(self.examined) - site.goroutines
        alone = others < LEAST_GAIN * site.goroutines or self._comes_before_work(site, 1)
        return Proof.WEAK if alone else Proof.NONE

    def _as_message_time(self, together: list[CallSite]) -> Finding:
        """Return a finding with the seconds that a message waits at these sites (Little's law).

        The finding is for the first site. The other sites hold or wait for the same lock.
        """
        site, evidence = together[0], self.evidence
        goroutines = _goroutines_at(together)
        seconds = goroutines / evidence.rate if evidence.rate else None
        # Attribute the wait to sends, unless it is far longer than the send latency.
        delivers = bool(
            seconds
            and evidence.send
            and evidence.delivery
            and min(seconds, evidence.delivery) > 2 * evidence.send
        )
        whole = evidence.delivery if delivers else evidence.send
        # The holder's time is part of the latency, but the holder does not count as a waiter.
        waiters = [s for s in together if s is site or not _same_function(site, s)]
        facts = [self._waited(waiters, delivers, whole)]
        if not _same_function(site, together[-1]):
            facts.append(BlocksOthers(together[-1].frame))
        if seconds and whole:
            share = min(1.0, seconds / whole)
        else:
            # Without metrics, the most goroutines at one line estimate the messages in flight.
            share = min(1.0, goroutines / max(self.examined[0].goroutines, LEAST_GOROUTINES))
        # Replicas and connections wait in parallel, so cap the sum of all gains at 100 %.
        own = min(share, goroutines / max(goroutines, _goroutines_at(self.ends)))
        if len(together) == 1 and site.depth < waiting.LOOP_DEPTH:
            own *= min(1.0, _worker_share(site) / BATCHING_TIME_SHARE)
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
            gain=Gain(budget, own, own * whole if whole else None, sum(map(_sightings, together))),
        )

    def _waited(self, waiters: list[CallSite], delivers: bool, whole: float | None) -> Fact:
        return Waited(waiters[0].activity, _goroutines_at(waiters), delivers, whole)

    def _as_deadlock(self, finding: Finding, site: CallSite) -> Finding:
        """Mark a finding as stuck if work queues up and the goroutines never get their lock.

        This method is for locks whose holder was not found. If there is only one dump with one
        waiting goroutine, the finding is marked as possibly stuck.
        """
        if self.queued and (proof := _stuck(site, self.evidence)):
            stuck = Stuck(sum(counts[-1] for counts in site.counts.values()))
            return replace(finding, kind="stuck", facts=(stuck,), proof=proof, gain=_TOTAL_GAIN)
        if self.queued and _lone_waiter(site):
            # This gain ranks first among minor findings, but is not enough to be worth fixing.
            lead = Gain("worker_time", LEAST_GAIN)
            return replace(
                finding.noting(MayBeStuck()), share=min(1.0, _worker_share(site)), gain=lead
            )
        return finding


class _Dumps(_Waits):
    """The wait analysis for standalone goroutine dumps, which are few and may be excerpts."""

    @cached_property
    def examined(self) -> list[CallSite]:
        """The largest call sites, without event loops that are idle in epoll or kevent."""
        return [site for site in super().examined if not _polls(site)]

    def measure(self, site: CallSite) -> Finding:
        """Return a finding for the goroutines that are blocked at a call site.

        A wait for a lock or a full channel ranks higher if it blocks several goroutines or has
        lasted for minutes. If the goroutines may be idle workers, no saving is estimated.
        """
        finding = super().measure(site)
        if Unserved() in finding.facts and self._may_idle(site):
            facts = tuple(fact for fact in finding.facts if fact != Unserved())
            return replace(finding, facts=facts, proof=Proof.NONE, gain=None)
        if site.activity == "lock" and site.minutes and not self._holder_of(site):
            same = (f for f in site.frames if f.receiver == site.frame.receiver)
            for outer in islice((f for f in same if f.declaration != site.frame.declaration), 1):
                facts = tuple(fact for fact in finding.facts if fact != MayBeStuck())
                finding = replace(finding, facts=(*facts, MayHoldItself(outer)))
        blocked = site.minutes or any(counts[-1] > 1 for counts in site.counts.values())
        contention_gain = Gain("worker_time", MIN_CONTENTION_GAIN + LEAST_GAIN * finding.share)
        larger = finding.gain and finding.gain.sure > contention_gain.sure
        contended = site.activity in ("lock", "full_channel") and blocked and not larger
        return replace(finding, gain=contention_gain) if contended else finding

    def _may_idle(self, site: CallSite) -> bool:
        """Return whether the goroutines at a site may just be idle workers.

        This is possible if they wait at the top of their loop and are not the largest group.
        """
        samples = (
            recorded.samples[-1]
            for recorded in profiles.read(self.evidence.bundle).values()
            if recorded.samples
        )
        groups = (stack.value for sample in samples for stack in sample.profile.stacks)
        return site.depth < waiting.LOOP_DEPTH and any(size > site.goroutines for size in groups)

    def _may_have_holder(self, site: CallSite) -> bool:
        return site.activity == "lock" or super()._may_have_holder(site)

    def _waited(self, waiters: list[CallSite], delivers: bool, whole: float | None) -> Fact:
        series = (counts for site in waiters for counts in site.counts.values())
        totals = tuple(map(sum, zip(*series, strict=True)))
        return WaitedInDumps(waiters[0].activity, totals, max(s.minutes for s in waiters))


def _in_wait_group(site: CallSite) -> bool:
    return any(frame.function == _WAIT_GROUP for frame in site.frames)


def _hands_over(site: CallSite) -> bool:
    return _in_wait_group(site) or bool(_HANDS_OVER.search(site.frame.name))


def _polls(site: CallSite) -> bool:
    called = takewhile(lambda frame: not frame.own, site.frames)
    return any(_POLLS.search(frame.name) for frame in called)


def _as_worker_time(finding: Finding, together: list[CallSite]) -> Finding:
    """Restate a finding as the share of a worker pool's time, if only that share is large.

    A few workers can hold up all messages, which then wait in a queue and not at this line.
    """
    site, share = together[0], min(1.0, max(map(_worker_share, together)))
    sightings = sum(map(_sightings, together))
    are_workers = any(each.takes_work for each in together) and sightings >= LEAST_GOROUTINES
    large_already = finding.gain is not None and finding.gain.share >= MIN_CAUSE_SHARE
    if not are_workers or share < MIN_CAUSE_SHARE or large_already:
        return finding
    gain = Gain("worker_time", share, finding.per_message, sightings)
    return replace(finding, facts=(WorkersWait(site.activity),), share=share, gain=gain)


def _goroutines_at(found: Iterable[CallSite]) -> float:
    return sum(site.goroutines for site in found)


def _sightings(site: CallSite) -> float:
    """Return the goroutines at a site, summed over all samples and nodes."""
    return sum(map(sum, site.counts.values()))


def _same_function(one: CallSite, other: CallSite) -> bool:
    return one.frame.declaration == other.frame.declaration


def _lone_waiter(site: CallSite) -> bool:
    """Return whether there is a single dump, in which one goroutine waits for this lock."""
    return site.activity == "lock" and list(site.counts.values()) == [[1]]


def _never_leave(site: CallSite, samples: int) -> bool:
    """Return whether goroutines stayed at a site until the last sample of some node.

    Their number must be above zero and must never fall during the last ``samples`` samples.
    """
    endings = (list(takewhile(bool, reversed(counts))) for counts in site.counts.values())
    return any(len(last) >= samples and last == sorted(last, reverse=True) for last in endings)


def _stuck(site: CallSite, evidence: Evidence) -> Proof:
    """Return the strength of the evidence that goroutines are stuck at a line.

    The proof is firm if a dump shows a wait of minutes, or if the number of goroutines never fell
    in the last samples. It is weak if several nodes have one waiter in their only dump, messages
    are slow, and the host is not busy.
    """
    if site.minutes or _never_leave(site, STUCK_SAMPLES + 2 * evidence.host_busy):
        return Proof.FIRM
    # Single dumps: a lone waiter at the same lock on several nodes, while messages are held up.
    dumps = [counts for counts in site.counts.values() if counts == [1]]
    return (
        Proof.WEAK if len(dumps) > 1 and evidence.is_slow and not evidence.host_busy else Proof.NONE
    )


def _worker_share(site: CallSite) -> float:
    """Return the share of a pool's workers that are at this line, on the worst node."""
    return max(mean / site.workers[node] for node, mean in site.nodes.items())
