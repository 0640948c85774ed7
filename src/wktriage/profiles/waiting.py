"""Finds where goroutines wait, separates idle workers from blocked work, and finds lock holders.

This module relies only on function names from Go's runtime and libraries, not from the server.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from functools import cached_property, lru_cache
from itertools import pairwise, takewhile
from typing import Literal

from wktriage.profiles.consumers import FORCED_COLLECTION, observes
from wktriage.profiles.dumps import UNSTATED
from wktriage.profiles.stacks import Frame, Frames, Profile, Stack, launchers

Activity = Literal[
    "lock",
    "sleep",
    "full_channel",
    "system_call",
    "runtime",
    "http",
    "running",
    "result",
    "network",
]
"""What a goroutine is doing. "result" means that it waits for another goroutine or a timer in a
select, receive, condition variable or wait group. "runtime" means that it called ``runtime.GC``,
``runtime.ReadMemStats`` or ``runtime.Gosched``."""

PASSIVE: tuple[Activity, ...] = ("result", "network")
"""The activities that wait for an outside event. Idle workers also wait in these ways."""

LOOP_DEPTH = 3
"""The maximum stack depth of an idle worker: its entry function, its loop, and the queue's method.
A deeper stack means that the worker is busy."""

_ACTIVITY_PREFIXES: tuple[tuple[Activity, tuple[str, ...]], ...] = (
    ("runtime", (FORCED_COLLECTION, "runtime.ReadMemStats", "runtime.Gosched")),
    ("http", ("net/http.(*Client).",)),
    ("running", ("runnable", "running", "GC assist", "runtime.mallocgc", "runtime.gcStart")),
    ("lock", ("sync.runtime_SemacquireMutex", "sync.runtime_SemacquireRWMutex")),
    ("lock", ("internal/sync.runtime_SemacquireMutex",)),
    ("lock", ("sync.Mutex.Lock", "sync.RWMutex.")),
    ("sleep", ("time.Sleep", "syscall.Nanosleep", "golang.org/x/time/rate.(*Limiter).wait")),
    ("full_channel", ("chan send", "runtime.chansend")),
    ("network", ("IO wait", "internal/poll.runtime_pollWait")),
    # Go's sockets never block in a system call, so that is CPU time.
    ("running", ("net.(",)),
    ("system_call", ("syscall", "golang.org/x/sys/unix.")),
    ("result", ("select", "chan receive", "runtime.gopark", "sync.runtime_", UNSTATED)),
)
"""The prefixes of goroutine states and function names for each activity. The first matching row
wins."""


@dataclass
class CallSite:
    """The goroutines that were found working or blocked at one line of the server's code.

    Attributes:
        frame: The line of code.
        activity: What the goroutines were doing, such as waiting for a lock.
        depth: The number of server frames in the first stack that was found at this line.
        minutes: The longest blocking time that a text dump reports.
        takes_work: Whether the goroutines are workers rather than periodic background jobs.
        counts: For each node, the number of goroutines at this line in each sample.
        workers: For each node, the mean size of the goroutines' worker pools, including idle
            workers.
        stacks: For each call stack, the mean number of goroutines.
        samples: For each call stack, the samples that contain it, as ``(node, index)`` pairs.
    """

    frame: Frame
    activity: Activity
    depth: int
    minutes: int = 0
    takes_work: bool = False
    counts: dict[str, list[float]] = field(default_factory=dict)
    workers: dict[str, float] = field(default_factory=dict)
    stacks: dict[Frames, float] = field(default_factory=lambda: defaultdict(float))
    samples: dict[Frames, set[tuple[str, int]]] = field(default_factory=lambda: defaultdict(set))

    @cached_property
    def nodes(self) -> dict[str, float]:
        """A mapping from each node to its mean number of goroutines at this line of code."""
        return {node: sum(counts) / len(counts) for node, counts in self.counts.items()}

    @cached_property
    def goroutines(self) -> float:
        """The mean number of goroutines at this line, on all nodes together."""
        return sum(self.nodes.values())

    @cached_property
    def frames(self) -> Frames:
        """The most frequent call path to this line."""
        return max(self.stacks, key=lambda frames: self.stacks[frames])

    @property
    def in_library(self) -> bool:
        """Whether these goroutines are inside a third-party library, such as the storage engine."""
        return any(frame.third_party for frame in takewhile(lambda f: not f.own, self.frames))


@lru_cache(maxsize=5_000)
def activity(frames: Frames, state: str) -> Activity:
    """Classify a goroutine's activity, such as "lock" or "sleep", from its stack and state.

    Locks, sleeps and similar waits inside a third-party library are classified as "result". From
    the server's point of view, the goroutine is simply waiting for the library to return.
    """
    called = list(takewhile(lambda f: not f.own, frames))
    names = [state, *(frame.function for frame in called)]
    # Old versions of Go have one semaphore for all waits: only its caller shows that it is a lock.
    if any(a == "sync.runtime_Semacquire" and "Mutex)." in b for a, b in pairwise(names)):
        names.append("sync.runtime_SemacquireMutex")
    for found, signs in _ACTIVITY_PREFIXES:
        if any(name.startswith(signs) for name in names):
            # The caller is not responsible for how a library waits internally.
            internal = found in ("lock", "sleep", "full_channel", "runtime") and any(
                f.third_party for f in called
            )
            return "result" if internal else found
    return "running"


def call_sites(samples: Mapping[str, Sequence[Profile]], idle: Iterable[Profile]) -> list[CallSite]:
    """Group the sampled goroutines by line of code and activity, and list the largest group first.

    Only goroutines that run server code are included. Idle workers and monitoring requests, such as
    metric scrapes, are ignored.

    Args:
        samples: The goroutine profiles of each node under load.
        idle: Goroutine profiles from before the load, which help to recognize idle workers.
    """
    everything = [s for profiles in samples.values() for p in profiles for s in p.stacks]
    before_load = [stack for profile in idle for stack in profile.stacks]
    calls = _calls({stack.frames for stack in (*everything, *before_load)})
    parked = _idle(everything, before_load, calls)
    with_queue = {own[-1].function for own in parked if own}
    found: dict[tuple[Frame, Activity], CallSite] = {}
    for node, profiles in samples.items():
        workers: dict[str, float] = defaultdict(float)
        loops: dict[tuple[Frame, Activity], dict[str, None]] = defaultdict(dict)
        for position, profile in enumerate(profiles):
            for stack in profile.stacks:
                own = calls.get(stack.frames)
                if not own or stack.value <= 0:
                    continue
                loop, doing = own[-1].function, activity(stack.frames, stack.state)
                workers[loop] += stack.value / len(profiles)
                if own in parked:
                    continue
                site = found.setdefault((own[0], doing), CallSite(own[0], doing, len(own)))
                site.counts.setdefault(node, [0.0] * len(profiles))[position] += stack.value
                site.minutes = max(site.minutes, stack.minutes)
                site.takes_work |= loop in with_queue or len(own) >= LOOP_DEPTH
                site.stacks[stack.frames] += stack.value / len(profiles)
                site.samples[stack.frames].add((node, position))
                loops[own[0], doing][loop] = None
        for key, names in loops.items():
            found[key].workers[node] = sum(workers[name] for name in names)
    return sorted(found.values(), key=lambda p: (-p.goroutines, p.frame, p.activity))


def busy_stacks(found: Iterable[CallSite]) -> list[Stack]:
    """Return all stacks of the given call sites.

    The value of each stack is the mean number of goroutines that had that stack.
    """
    return [Stack(frames, n, site.activity) for site in found for frames, n in site.stacks.items()]


def _idle(
    stacks: Sequence[Stack], before_load: Sequence[Stack], calls: Mapping[Frames, Frames]
) -> set[Frames]:
    """Return the server's own frames of the stacks in which workers wait for work.

    Two kinds of wait count as idle. One is the first passive wait in each loop, because the work
    follows it. The other is any wait that already existed before the load, except at a lock.
    Examples are a sleeping periodic job and an event loop in a system call. Only shallow stacks
    count (see ``LOOP_DEPTH``).
    """
    by_loop: dict[str, set[Frames]] = defaultdict(set)
    for stack in (*stacks, *before_load):
        own = calls.get(stack.frames)
        if own and len(own) <= LOOP_DEPTH and activity(stack.frames, stack.state) in PASSIVE:
            by_loop[own[-1].function].add(own)
    parked = {
        min(waits, key=lambda own: ([frame.line for frame in reversed(own)], own))
        for waits in by_loop.values()
    }
    for stack in before_load:
        own, doing = calls.get(stack.frames, ()), activity(stack.frames, stack.state)
        if doing != "lock" and len(own) <= (LOOP_DEPTH + 1 if doing in PASSIVE else 1):
            parked.add(own)
    return parked


def _calls(stacks: Iterable[Frames]) -> dict[Frames, Frames]:
    """Map each stack to the server's own frames, without wrappers that start goroutines.

    Stacks that serve a request for metrics, a profile or a trace are left out, because they exist
    only while the server is being observed.
    """
    own = {frames: [f for f in frames if f.own] for frames in stacks if not observes(frames)}
    wrappers = launchers(own.values())
    return {
        whole: tuple(f for f in frames if f.declaration not in wrappers)
        for whole, frames in own.items()
    }


def holder(waiters: CallSite, others: Iterable[CallSite]) -> CallSite | None:
    """Guess which call site holds the lock or semaphore that other goroutines are waiting for.

    Go does not record lock holders. This function therefore looks for a goroutine that is in the
    same function as the waiters, but on a later line. For a lock, it also considers goroutines that
    are working or sleeping in the same file, or in a method of the same type.

    A candidate must have been sampled at the same time as at least half of the waiters. The result
    is None if there is no such candidate.
    """
    line = waiters.frame

    def nearby(frame: Frame) -> bool:
        return frame.file == line.file or frame.receiver == line.receiver

    ranked = []
    for other in others:
        frames = [frame for frame in other.frames if frame.own]
        active = other.activity not in (*PASSIVE, "lock")
        # A select may be a semaphore, but mostly it is just one of several steps.
        passed = [path for path in other.stacks if any(frame.follows(line) for frame in path)]
        inside = bool(passed) and (active or waiters.activity not in PASSIVE)
        is_nearby = active and waiters.activity == "lock" and any(map(nearby, frames[:LOOP_DEPTH]))
        if (
            other is not waiters
            and (inside or is_nearby)
            and (share := _cooccurrence(waiters, other, passed or other.stacks)) >= 0.5
        ):
            ranked.append(((active, inside, share), other))
    return max(ranked, key=lambda entry: entry[0])[1] if ranked else None


def _cooccurrence(waiters: CallSite, other: CallSite, call_paths: Iterable[Frames]) -> float:
    """Return the share of the ``waiters`` that were sampled while a goroutine was at ``other``.

    Only goroutines with one of the ``call_paths`` count. A high share suggests the lock's holder.
    """
    samples = {sample for path in call_paths for sample in other.samples[path]}
    together = sum(waiters.counts[node][n] for node, n in samples if node in waiters.counts)
    return together / sum(map(sum, waiters.counts.values()))
