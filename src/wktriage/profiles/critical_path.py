"""Explains the latency of each message with critical path analysis (Yang and Miller, 1988).

A Go execution trace records when each goroutine ran, when it blocked, and which goroutine woke it.
The critical path is the chain of work and waits that determined the latency of a message. To find
the path, a *walk* starts at the completion of the message and goes backwards in time:

- If the goroutine was running, runnable, in a system call, or blocked on a lock or a full channel,
  that period is added to the path. Each such period is called a *piece*.
- If another goroutine woke the goroutine, the walk continues with the other goroutine.
- If network data woke the goroutine, the walk continues with the writer on the other node.
- Otherwise, the goroutine was waiting for a timer.

For example:

    handler   asks at 0 ms ...................................... woken at 5, answers at 6
    committer      woken at 0, sleeps until 3, syncs until 5, wakes the handler

Going backwards, the walk finds 1 ms of CPU time in the handler. It then finds 2 ms of disk time and
3 ms of sleep in the committer. These pieces add up to the latency of 6 ms. The handler's own wait
is not counted, because the committer's pieces already cover that time.

The walk can follow unrelated work by mistake, because Go records no event when work is passed to a
goroutine that is already awake. To limit the damage, each wait for a result is analyzed separately.
The walk must lead back to the waiting goroutine or to one of its known workers. If it does not, the
time is marked as unknown, and the walk resumes at the start of the wait.

In newer servers, the gateway's handler passes each send to a worker, which writes the
acknowledgement. The path then covers both goroutines. The period that one goroutine spends on a
message is called its *turn*.
"""

from __future__ import annotations

from bisect import bisect_left
from collections import Counter, defaultdict
from collections.abc import Collection, Container, Iterator, Sequence
from dataclasses import dataclass, field
from typing import Literal, NamedTuple, get_args

from wktriage.core import versions
from wktriage.profiles.execution_trace import CREATED, FOUND, Trace, Transition
from wktriage.profiles.stacks import Frames
from wktriage.profiles.timelines import DISK_SYNCS, Goroutine, TracedNode, is_timeout

Journey = Literal["send", "delivery"]
PieceKind = Literal[
    "timer", "lock", "queue", "syscall", "disk", "network", "cpu", "runnable", "unknown"
]
Ending = Literal["arrived", "tick", "link", "lost"]
"""Why a walk stopped: at its goal, at a timer that started the work, at a connection whose other
end is unknown, or because the trace shows no more."""

HANDOFFS_CAP = 4
"""The most handoffs between the gateway's handler and the goroutine that acknowledges a send."""

BUSY_SYNCS = 20
"""Traces with this many disk syncs have messages in them. Each message is synced on each replica,
whereas an idle node only stores a health report every five seconds."""

MESSAGES_CAP, PIECES_CAP, NESTING_CAP, WORK_CAP = 1000, 2000, 12, 2_000_000
"""The maximum numbers of analyzed sends or deliveries, of pieces per walk, of nested waits, and of
pieces in all walks together. A real send has about 100 pieces, nested up to 7 levels deep."""


class Piece(NamedTuple):
    """One time interval on the critical path of a message.

    Attributes:
        start: The start time, in nanoseconds on the node's clock.
        end: The end time on the same clock.
        kind: The activity during the interval, such as "cpu", "lock" or "disk".
        node: The name of the node.
        frames: The call stack, without library frames.
        at_link: Whether the activity is unknown because the path could not be followed across a
            network connection.
        task: Identifies the job that was waiting for a result, if any. The tuple contains an id for
            the goroutine and the time at which it started the job.
    """

    start: int
    end: int
    kind: PieceKind
    node: str
    frames: Frames
    at_link: bool = False
    task: tuple[int, int] | None = None


class MessagePath(NamedTuple):
    """The critical path of one message: the work and waits that determined its latency.

    Attributes:
        pieces: Consecutive time intervals that add up to the latency.
        steps: The waits for a timer, a disk sync or another goroutine. Waits can be nested.
        clock: The id of the clock that the timestamps use. Timestamps from different clocks cannot
            be compared.
    """

    pieces: Sequence[Piece]
    steps: Sequence[Piece]
    clock: int = 0

    @property
    def duration(self) -> int:
        """The latency in nanoseconds."""
        return self.pieces[-1].end - self.pieces[0].start

    def in_a_row(self) -> Iterator[Piece]:
        """Find requests that a goroutine made one after the other instead of concurrently.

        One ``Piece`` is yielded for each pair of consecutive requests. Its duration is that of the
        shorter request, because running both at once would save that much time. Its stack ends at
        the closest common caller. For example, if ``Send`` waits in ``check`` and then in
        ``store``, the stack ends at ``Send``.
        """
        previous: dict[tuple[int, int] | None, Piece] = {}
        for step in sorted((step for step in self.steps if step.task), key=lambda step: step.start):
            earlier, previous[step.task] = previous.get(step.task), step
            if earlier is None:
                continue
            shared = 0
            for one, other in zip(reversed(earlier.frames), reversed(step.frames), strict=False):
                shared += one.function == other.function
                if one != other:
                    break
            # Making both at once would save the time of the shorter one.
            end = min(step.end, step.start + earlier.end - earlier.start)
            if shared:
                yield step._replace(end=end, kind="queue", frames=step.frames[-shared:])


@dataclass
class _Walk:
    """The state of following a critical path backwards: now at ``time``, on ``goroutine``.

    ``pieces`` is the path so far, the latest piece first. Pieces before the time ``sure`` may
    belong to other messages, because a message leaves no event when it joins a batch that waits for
    a timer.
    """

    goroutine: Goroutine
    time: int
    stack: int = 0
    pieces: list[Piece] = field(default_factory=list)
    steps: list[Piece] = field(default_factory=list)
    visited: list[tuple[int, Goroutine]] = field(default_factory=list)
    fallback: Frames = ()
    sure: int | None = None

    def back_to(self, start: int, kind: PieceKind, *, at_link: bool = False) -> Piece:
        node = self.goroutine.node
        frames = node.own[self.stack] or self.fallback
        piece = Piece(start, self.time, kind, node.name, frames, at_link)
        if start < self.time:
            self.pieces.append(piece)
            self.time = start
        return piece

    def move_to(self, goroutine: Goroutine, stack: int) -> None:
        self.goroutine, self.stack = goroutine, stack
        self.visited.append((self.time, goroutine))

    def forget_before(self, time: int) -> None:
        self.time = max(self.time, time)
        self.pieces, self.steps = (
            [p if p.start >= time else p._replace(start=time) for p in pieces if p.end > time]
            for pieces in (self.pieces, self.steps)
        )


class _Walker:
    """Walks back through the traces of a cluster, and explains each wait only once."""

    def __init__(self) -> None:
        self._explained: dict[tuple[Goroutine, int], _Walk] = {}
        self._nesting = 0
        self._work_left = WORK_CAP

    def walk(
        self, walk: _Walk, floor: int, goal: Goroutine | None = None, stops: Container[int] = ()
    ) -> Ending:
        """Extend a critical path backwards in time, and return why that ended.

        The result is "arrived" if the walk reaches the goroutine ``goal`` or a wait whose stack is
        in ``stops``. It is "lost" if the walk reaches the time ``floor`` first. See ``Ending``.
        """
        node = walk.goroutine.node
        for _ in range(PIECES_CAP):
            goroutine, index = walk.goroutine, walk.goroutine.index_at(walk.time)
            if goroutine is goal and walk.visited:
                return "arrived"
            self._work_left -= 1
            if index < 0 or walk.time <= floor or self._work_left < 0:
                break
            state = goroutine.transitions[index]
            if state.state != "waiting":
                ending = _active(walk, index)
            elif goroutine.node is node and state.stack in stops:
                ending = "arrived"
            else:
                ending = self._waiting(walk, index)
            if ending:
                return ending
        return "lost"

    def _waiting(self, walk: _Walk, index: int) -> Ending | None:
        goroutine, node = walk.goroutine, walk.goroutine.node
        if index + 1 == len(goroutine.transitions):
            return "lost"
        wait, woken = goroutine.transitions[index : index + 2]
        walk.stack = wait.stack
        if wait.stack in node.locks:
            walk.back_to(wait.time, "lock")
        elif wait.reason == "chan send":
            walk.back_to(wait.time, "queue")
        elif wait.reason.startswith(("GC ", "preempted")):
            walk.back_to(wait.time, "runnable")
        elif goroutine.is_idle(wait):
            return _to_waker(walk, index)
        elif is_timeout(wait, woken):
            began = goroutine.transitions[self._series(goroutine, index)[-1]].time
            walk.steps.append(walk.back_to(began, "timer"))
            walk.sure = walk.sure or walk.time
        elif _is_released_by_peer(node, wait, woken):
            # Do not follow the peer, because it was working on another message.
            walk.steps.append(walk.back_to(wait.time, "queue"))
        else:
            if (goroutine, index) not in self._explained:
                self._explained[goroutine, index] = self._explain(goroutine, index)
            inner = self._explained[goroutine, index]
            self._work_left -= len(inner.pieces) + len(inner.steps)
            walk.pieces += inner.pieces
            walk.steps += inner.steps
            walk.time = inner.time
        return None

    def _explain(self, waiter: Goroutine, index: int) -> _Walk:
        """Return the critical path of the work that a blocked goroutine was waiting for.

        It goes from the wake-up back to the request; ``index`` is the wait's transition.
        """
        node, series = waiter.node, self._series(waiter, index)
        wait, woken = waiter.transitions[index : index + 2]
        began = waiter.transitions[series[-1]].time
        walk = _Walk(waiter, woken.time, wait.stack, fallback=node.own[wait.stack])
        ending = _to_waker(walk, index) if self._nesting < NESTING_CAP else "lost"
        self._nesting += 1
        ending = ending or self.walk(walk, waiter.busy_since(began), waiter)
        self._nesting -= 1
        if ending != "arrived" or walk.time > wait.time:
            _repair_walk(walk, ending, waiter, wait.stack, began)
        for each in series:
            start, end = (t.time for t in waiter.transitions[each : each + 2])
            if end > walk.time:
                task = _task(waiter, start) if each == index else None
                walk.steps.append(Piece(start, end, "queue", node.name, walk.fallback, task=task))
        return walk

    def _series(self, goroutine: Goroutine, index: int) -> list[int]:
        """Return the indexes of consecutive waits at one line of code, going back from ``index``.

        Such a series counts as one wait. An example is a loop that collects several answers. The
        series ends where the goroutine made a new request or its timer fired.
        """
        transitions, series = goroutine.transitions, [index]
        for earlier in range(index - 1, max(-1, index - PIECES_CAP), -1):
            wait = transitions[earlier]
            self._work_left -= 1
            if earlier + 1 in goroutine.asked or wait.state == "syscall":
                break
            if wait.state == "waiting" and wait.stack not in goroutine.node.locks:
                fired = is_timeout(wait, transitions[earlier + 1])
                if fired or wait.stack != transitions[index].stack:
                    break
                series.append(earlier)
        return series


def _task(goroutine: Goroutine, time: int) -> tuple[int, int]:
    return id(goroutine), goroutine.busy_since(time)


def _active(walk: _Walk, index: int) -> Ending | None:
    """Add a span in which the goroutine was running, runnable or in a system call to the path.

    Returns why the backward walk ends there, or None if it goes on.
    """
    node, state = walk.goroutine.node, walk.goroutine.transitions[index]
    if state.state == "running":
        walk.back_to(state.time, "cpu")
    elif state.state == "syscall":
        if state.stack in node.pollers:
            return "lost"
        walk.stack = state.stack
        piece = walk.back_to(state.time, _syscall_kind(node, state.stack))
        if state.stack in node.syncs:
            walk.steps.append(piece._replace(task=_task(walk.goroutine, state.time)))
    else:
        walk.back_to(state.time, "runnable")
        if state.reason == CREATED:
            if state.waker not in node.goroutines:
                return "tick"  # time.AfterFunc
            walk.move_to(node.goroutines[state.waker], state.waker_stack)
    return None


def _syscall_kind(node: TracedNode, stack: int) -> PieceKind:
    if stack in node.files:
        return "disk"
    if stack in node.sockets:
        return "network"
    return "syscall" if stack in node.own_syscalls else "cpu"


def _is_released_by_peer(node: TracedNode, wait: Transition, woken: Transition) -> bool:
    """Return whether another goroutine in the same function ended a wait, as at a barrier."""
    waiting, waking = node.own[wait.stack], node.own[woken.waker_stack]
    return bool(waiting and waking) and waiting[0].function == waking[0].function


def _to_waker(walk: _Walk, index: int) -> Ending | None:
    """Move the backward walk to the goroutine that ended a wait, which can be on another node.

    Returns None on success. Returns "tick" if a timer ended the wait, and "link" if the wait was
    ended by network data whose writer is unknown.
    """
    goroutine = walk.goroutine
    wait, woken = goroutine.transitions[index : index + 2]
    if wait.reason == "network" or (
        wait.reason == FOUND and goroutine.is_reader and not woken.waker
    ):
        peer = goroutine.peer
        delay = goroutine.node.delays[peer.node] if peer else 0
        written = bisect_left(peer.written, woken.time - delay) if peer else 0
        if not peer or not written:
            return "link"
        write = peer.index_at(peer.written[written - 1] + 1)
        # A write cannot have woken the reader if it arrived before the previous read, even assuming
        # twice the link's minimum delay.
        looked = goroutine.transitions[max(0, index - 2)].time - 2 * delay
        if any(over.time < looked for over in peer.transitions[write + 1 : write + 2]):
            return "link"
        walk.back_to(peer.written[written - 1], "network")
        walk.move_to(peer, peer.transitions[write].stack)
    elif is_timeout(wait, woken):
        return "tick"
    else:
        walk.move_to(goroutine.node.goroutines[woken.waker], woken.waker_stack)
    return None


def _callback(walk: _Walk, waiter: Goroutine) -> Frames:
    """Return the ``time.AfterFunc`` callback at which a walk ended on the waiter's node, if any."""
    first = walk.goroutine.transitions[0]
    at_its_start = first.reason == CREATED and first.time == walk.time
    local = walk.goroutine.node is waiter.node
    return waiter.node.own[walk.stack][-1:] if at_its_start and local else ()


def _repair_walk(walk: _Walk, ending: Ending, waiter: Goroutine, stack: int, began: int) -> None:
    """Repair a backward walk that strayed, and did not lead back to the waiting goroutine.

    Its trustworthy pieces are kept. The rest of the wait, back to the time ``began``, is filled in
    as timer, queue or unknown.
    """
    helpers = waiter.node.helpers.get(waiter.node.site[stack], ())
    visited = [(time, goroutine) for time, goroutine in walk.visited if time > began]
    rest: PieceKind = "unknown"
    if ending == "tick" and walk.time > began and walk.goroutine in helpers:
        # An event loop accepted the request and deferred it until its own timer fired.
        walk.steps.append(walk.back_to(began, "timer"))
    elif ending == "tick" and walk.time > began and len(visited) == 1:
        # The goroutine with the timer woke the waiter directly, so this is a wait for the timer.
        rest = "timer"
    elif ending == "tick" and walk.time > began and (callback := _callback(walk, waiter)):
        # Unlike a ticker, time.AfterFunc was set for this one occasion.
        walk.stack, walk.fallback, own = 0, callback, walk.fallback
        walk.steps.append(walk.back_to(began, "timer"))
        walk.fallback = own
    elif visited and visited[-1][1] in helpers and walk.time <= began:
        # The helper was already busy. The requests that it made earlier belong to other messages.
        earlier = (s.end for s in walk.steps if s.start < began and s.kind != "timer")
        walk.forget_before(max(earlier, default=began))
        rest = "queue"
    elif ending != "link" or walk.time <= began:
        walk.forget_before(walk.sure or max((time for time, _ in visited[1:]), default=began))
    at_link = ending == "link"
    walk.forget_before(began)
    walk.move_to(waiter, stack)
    walk.back_to(began, rest, at_link=at_link)


class _Turn(NamedTuple):
    """The time in which a goroutine handled a message, or a batch of one client's messages.

    ``stack`` is where the goroutine was at the ``end``.
    """

    goroutine: Goroutine
    start: int
    end: int
    stack: int


_Message = Sequence[_Turn]
"""The consecutive turns of one message, the latest first."""


def _turns(node: TracedNode, journey: Journey) -> Iterator[_Turn]:
    """Yield each send or delivery that one goroutine of this node handled from start to end."""
    handlers = versions.SEND_HANDLERS if journey == "send" else versions.DELIVERY_HANDLERS
    inside, answers = node.trace.stacks_in(*handlers), node.trace.stacks_in(*versions.ACK_WRITERS)
    for goroutine in node.goroutines.values() if inside else ():
        entered, previous = None, node.trace.start
        for state in goroutine.transitions:
            handles = state.stack in inside
            answered = state.stack in answers and state.state == "syscall"
            if entered is None:
                # Every send waits for its append, so a new send is only counted once the handler
                # blocks.
                waits = state.state == "waiting" and state.stack not in node.locks
                if handles and state.stack not in answers and (waits or journey != "send"):
                    entered = state.time
            elif answered or state.state == "gone" or (state.stack and not handles):
                start = max(previous, goroutine.busy_since(entered))
                yield _Turn(goroutine, start, state.time, state.stack)
                entered, previous = None, state.time


class _DeferredSends:
    """Finds the sends of a node that are acknowledged after the gateway's handler has returned."""

    def __init__(self, node: TracedNode) -> None:
        self._node, trace = node, node.trace
        self._handler = trace.stacks_in(*versions.DEFERRED_SEND_HANDLERS)
        acks = trace.stacks_in(*versions.ACK_WRITERS) - trace.stacks_in(*versions.SEND_HANDLERS)
        self._acks: dict[Goroutine, list[tuple[int, int]]] = defaultdict(list)
        self._handoffs: dict[tuple[Goroutine, int], list[tuple[int, int]]] = defaultdict(list)
        for goroutine in node.goroutines.values() if self._handler else ():
            has_waited = True
            for state in goroutine.transitions:
                if waker := node.goroutines.get(state.waker):
                    self._handoffs[waker, state.waker_stack].append((state.time, state.waker_stack))
                elif state.stack not in acks:
                    has_waited |= state.state == "waiting" and state.stack not in node.locks
                elif state.state == "syscall" and has_waited:
                    # Further acknowledgements without a wait between them are of the same batch.
                    self._acks[goroutine].append((state.time, state.stack))
                    has_waited = False
        for handoffs in self._handoffs.values():
            handoffs.sort()

    def __iter__(self) -> Iterator[_Message]:
        """Yield the sends that lead back to the handler, or all sends if most of them do not.

        A worker that takes a send from a backlog leaves no event, so only its own turn is known.
        A few such sends would make the handler's waits look shorter than they are.
        """
        last = [self._turn(worker, *ack) for worker, acks in self._acks.items() for ack in acks]
        sends = list(map(self._back_to_handler, last))
        has_backlog = 2 * sends.count(None) > len(sends)
        for turn, send in zip(last, sends, strict=True):
            if send or has_backlog:
                yield send or [turn]

    def _turn(self, goroutine: Goroutine, end: int, stack: int) -> _Turn:
        """Return the turn since the goroutine was idle, or was done with its previous message."""
        start = goroutine.busy_since(end)
        for done in (self._acks.get(goroutine, []), self._handoffs.get((goroutine, stack), [])):
            if earlier := bisect_left(done, (end,)):
                start = max(start, done[earlier - 1][0])
        return _Turn(goroutine, start, end, stack)

    def _back_to_handler(self, turn: _Turn) -> _Message | None:
        turns = [turn]
        while turn.stack not in self._handler:
            states = turn.goroutine.transitions
            woken = states[min(turn.goroutine.index_at(turn.start) + 1, len(states) - 1)]
            waker = self._node.goroutines.get(woken.waker)
            if not waker or woken.time != turn.start or len(turns) > HANDOFFS_CAP:
                return None
            turns.append(turn := self._turn(waker, woken.time, woken.waker_stack))
        return turns


def _covered_messages(
    nodes: Sequence[TracedNode], journey: Journey
) -> tuple[list[_Message], float]:
    """Return the handled messages within the time that all traces cover, and their rate in 1/s."""
    messages, rate = list[_Message](), 0.0
    for node in nodes:
        traces = [node.trace, *(other.trace for other in nodes if other.trace.overlaps(node.trace))]
        start, end = max(t.start for t in traces), min(t.end for t in traces)
        found: list[_Message] = [[turn] for turn in _turns(node, journey)]
        if journey == "send":
            found.extend(_DeferredSends(node))
        own = [turns for turns in found if start < turns[-1].start < turns[0].end <= end]
        messages, rate = messages + own, rate + len(own) * 1e9 / max(1, end - start)
    messages.sort(key=lambda turns: turns[0].end + turns[0].goroutine.node.trace.booted)
    return messages, rate


def _walk_message(walker: _Walker, message: _Message) -> _Walk:
    walk = _Walk(message[0].goroutine, message[0].end)
    for turn in message:
        walk.goroutine, walk.stack = turn.goroutine, turn.stack
        walker.walk(walk, turn.start)
        walk.forget_before(turn.start)
        walk.back_to(turn.start, "unknown")
    return walk


def _extend_to_storage(
    walker: _Walker, nodes: Sequence[TracedNode], walks: Sequence[_Walk]
) -> None:
    """Extend the paths of deliveries back to when their message was stored, if traces show it.

    A path that leads to a periodic timer is only kept if most deliveries start from that timer.
    They are then taken to have waited for it since the node last stored a message.
    """
    stores = {node: node.trace.stacks_in(*versions.MESSAGE_STORES) - node.locks for node in nodes}
    stored = {
        node: sorted(
            woken.time
            for goroutine in node.goroutines.values()
            for wait, woken in goroutine.waits()
            if wait.stack in stores[node]
        )
        for node in nodes
    }
    ticked = []
    for walk in walks:
        node, taken = walk.goroutine.node, walk.time
        if walk.goroutine.busy_since(taken + 1) != taken:
            continue  # The worker came straight from another delivery, whose past this would be.
        ending = walker.walk(walk, node.trace.start, stops=stores[node])
        local = all(goroutine.node is node for _, goroutine in walk.visited)
        if ending == "tick" and local and (earlier := bisect_left(stored[node], walk.time)):
            ticked.append((walk, taken, walk.back_to(stored[node][earlier - 1], "timer")))
        elif ending != "arrived" or not local:
            walk.forget_before(taken)
    ticks = Counter(tick.frames for _, _, tick in ticked)
    for walk, taken, tick in ticked:
        walk.steps.append(tick)
        if ticks[tick.frames] <= len(walks) / 2:
            walk.forget_before(taken)


def is_unrecognized(traces: Collection[Trace]) -> bool:
    """Return whether the server seems to handle sends in functions that wktriage does not know.

    The result is true if the traces contain many disk syncs, which indicate message traffic, but
    none of the known send functions.
    """
    syncs = 0
    for trace in traces:
        defers = trace.stacks_in(*versions.DEFERRED_SEND_HANDLERS)
        if trace.stacks_in(*(versions.ACK_WRITERS if defers else versions.SEND_HANDLERS)):
            return False
        stacks = trace.stacks_in(*DISK_SYNCS)
        syncs += sum(state.stack in stacks for each in trace.goroutines.values() for state in each)
    return syncs >= BUSY_SYNCS


def follow(nodes: Sequence[TracedNode]) -> tuple[dict[Journey, list[MessagePath]], float]:
    """Compute the critical paths of the sends and deliveries in a cluster's execution traces.

    A send starts when a gateway worker picks up the message, and ends when the acknowledgement is
    written. A delivery starts when the message is stored, and ends when the nodes of all receivers
    have accepted it. Large traces are sampled evenly, so that at most ``MESSAGES_CAP`` paths of
    each type are computed.

    Returns:
        A tuple ``(paths, sends_per_second)``. ``paths`` maps "send" and "delivery" to lists in
            chronological order.
    """
    walker = _Walker()
    walks, rates = {}, {}
    for journey in get_args(Journey):
        turns, rates[journey] = _covered_messages(nodes, journey)
        walks[journey] = [
            _walk_message(walker, t) for t in turns[:: 1 + len(turns) // MESSAGES_CAP]
        ]
    _extend_to_storage(walker, nodes, walks["delivery"])
    clocks = {
        node: next(n for n, other in enumerate(nodes) if other.trace.shares_clock(node.trace))
        for node in nodes
    }
    paths = {
        journey: [
            MessagePath(walk.pieces[::-1], walk.steps, clocks[walk.goroutine.node])
            for walk in found
        ]
        for journey, found in walks.items()
    }
    return paths, rates["send"]
