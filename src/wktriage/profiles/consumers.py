"""Attributes CPU time and memory to the server functions that are responsible for them."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field

from wktriage.profiles.stacks import Frame, Frames, Stack, launchers, owner

HELPER_DEPTH = 3
"""The maximum call depth at which a callee counts as a helper of a function. The work that a
dispatcher delegates happens at a greater depth."""

DOMINANT_SHARE = 2 / 3
"""If one callee accounts for this share of a function's cost, the function only delegates the
work."""

FORCED_COLLECTION = "runtime.GC"

_COLLECTOR = ("runtime.gcBgMarkWorker", "runtime.bgsweep", "runtime.bgscavenge")
_ALLOCATOR = ("runtime.mallocgc", "runtime.gcAssist", "runtime.gcStart")
_PROMETHEUS = "github.com/prometheus/client_golang/prometheus"
# A registry runs its collectors in goroutines of their own, without the handler on their stacks.
_OBSERVERS = (
    "net/http/pprof.",
    "runtime.traceLocker.",
    f"{_PROMETHEUS}/promhttp.",
    f"{_PROMETHEUS}.(*Registry).Gather",
    f"{_PROMETHEUS}.(*wrappingCollector).Collect",
)


@dataclass
class Consumer:
    """The CPU time or memory that one function uses, including its closures and library calls.

    Attributes:
        value: The total cost.
        lines: The cost of each source line.
        nodes: The cost on each node.
        heaviest: The most expensive stack.
        callees: The cost of each server function that this function calls. This field is only set
            by :func:`with_helpers`.
    """

    value: float = 0.0
    lines: dict[Frame, float] = field(default_factory=lambda: defaultdict(float))
    nodes: dict[str, float] = field(default_factory=lambda: defaultdict(float))
    heaviest: Stack = field(default_factory=lambda: Stack((), 0))
    callees: dict[str, float] = field(default_factory=lambda: defaultdict(float))

    def add(self, node: str, frame: Frame, stack: Stack) -> None:
        """Add the cost of a sampled stack to the totals for the function, source line and node."""
        self.value += stack.value
        self.lines[frame] += stack.value
        self.nodes[node] += stack.value
        if stack.value > self.heaviest.value:
            self.heaviest = stack

    @property
    def in_library(self) -> bool:
        """Whether the innermost frame of the most expensive stack is in a third-party library."""
        return any(frame.third_party for frame in self.heaviest.frames[:1])

    @property
    def frame(self) -> Frame:
        """The source line in this function that uses the most CPU time or memory."""
        return max(self.lines, key=lambda line: (self.lines[line], line))


def by_function(stacks: Mapping[str, Iterable[Stack]]) -> dict[str, Consumer]:
    """Return the total cost of each server function, sorted from highest to lowest.

    ``stacks`` maps each node to its sampled stacks. The cost of a stack is charged to its innermost
    server function. Monitoring overhead, such as serving metrics or profiles, is excluded.
    """
    consumers: dict[str, Consumer] = defaultdict(Consumer)
    for node, of_node in stacks.items():
        for stack in of_node:
            frame = owner(stack.frames)
            if frame is not None and not observes(stack.frames):
                consumers[frame.declaration].add(node, frame, stack)
    return dict(sorted(consumers.items(), key=lambda item: (-item[1].value, item[0])))


def with_helpers(stacks: Mapping[str, Iterable[Stack]]) -> dict[str, Consumer]:
    """Return the total cost of each server function, including the helpers that it calls.

    The cost of a stack is charged to its innermost server function and to as many as three callers
    above that function. Use :func:`by_function` to charge only the innermost function.
    """
    calls = [
        (node, stack, [frame for frame in stack.frames if frame.own])
        for node, of_node in stacks.items()
        for stack in of_node
        if not observes(stack.frames)
    ]
    wrappers = launchers(own for _, _, own in calls)
    consumers: dict[str, Consumer] = defaultdict(Consumer)
    for node, stack, own in calls:
        counted: list[str] = []
        for frame in own:
            name = frame.declaration
            if len(counted) > HELPER_DEPTH or (counted and name in wrappers):
                break
            if name not in counted:
                consumers[name].add(node, frame, stack)
                if counted:
                    consumers[name].callees[counted[-1]] += stack.value
                counted.append(name)
    return dict(consumers)


def forced(cpu: Iterable[Stack]) -> list[Stack]:
    """Return the stacks that are inside ``runtime.GC``."""
    return [s for s in cpu if any(f.function == FORCED_COLLECTION for f in s.frames)]


def forcing_collections(cpu: Iterable[Stack]) -> str | None:
    """Return the name of the server function that spends the most CPU time in ``runtime.GC``.

    The result is None if no server function calls ``runtime.GC``.
    """
    return next(iter(by_function({"": forced(cpu)})), None)


def observes(frames: Frames) -> bool:
    """Return whether a stack serves a request for metrics, a profile or a trace."""
    return any(frame.function.startswith(_OBSERVERS) for frame in frames)


def collecting(cpu: Iterable[Stack], *, with_allocating: bool = False) -> float:
    """Return the CPU time of garbage collection, optionally including memory allocation."""
    names = _COLLECTOR + _ALLOCATOR if with_allocating else _COLLECTOR
    return sum(s.value for s in cpu if any(f.function.startswith(names) for f in s.frames))
