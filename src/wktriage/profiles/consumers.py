"""Who uses CPU and memory: adds up stacks by the server's function that is responsible for them."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field

from wktriage.profiles.stacks import Frame, Frames, Stack, owner

_COLLECTOR = ("runtime.gcBgMarkWorker", "runtime.bgsweep", "runtime.bgscavenge")
_ALLOCATOR = ("runtime.mallocgc", "runtime.gcAssist", "runtime.gcStart")
_OBSERVERS = ("net/http/pprof.", "github.com/prometheus/client_golang/prometheus/promhttp.")


@dataclass
class Consumer:
    """What one function uses, with its closures and the libraries that it calls."""

    value: float = 0.0
    lines: dict[Frame, float] = field(default_factory=lambda: defaultdict(float))
    nodes: dict[str, float] = field(default_factory=lambda: defaultdict(float))
    heaviest: Stack = field(default_factory=lambda: Stack((), 0))

    @property
    def frame(self) -> Frame:
        """Its line that uses most."""
        return max(self.lines, key=lambda line: (self.lines[line], line))


def by_function(stacks: Mapping[str, Iterable[Stack]]) -> dict[str, Consumer]:
    """Add up the stacks of all nodes by function, the largest first.

    Stacks without the server's own code are left out, and so is the work for our own requests.
    """
    consumers: dict[str, Consumer] = defaultdict(Consumer)
    for node, of_node in stacks.items():
        for stack in of_node:
            frame = owner(stack.frames)
            if frame is None or observes(stack.frames):
                continue
            consumer = consumers[frame.declaration]
            consumer.value += stack.value
            consumer.lines[frame] += stack.value
            consumer.nodes[node] += stack.value
            if stack.value > consumer.heaviest.value:
                consumer.heaviest = stack
    return dict(sorted(consumers.items(), key=lambda item: (-item[1].value, item[0])))


def observes(frames: Frames) -> bool:
    """Return whether a stack serves a request for metrics or for a profile."""
    for frame in frames:
        if frame.own:
            break
        if frame.function.startswith(_OBSERVERS):
            return True
    return False


def collecting(cpu: Iterable[Stack], *, with_allocating: bool = False) -> float:
    """Return the CPU time of the garbage collector's goroutines, or that of allocating, too."""
    names = _COLLECTOR + _ALLOCATOR if with_allocating else _COLLECTOR
    return sum(s.value for s in cpu if any(f.function.startswith(names) for f in s.frames))
