"""The model of all profiles and dumps: stacks of frames, each with a weight."""

from __future__ import annotations

import re
from collections import defaultdict
from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from functools import lru_cache
from typing import NamedTuple

MODULE = "github.com/WuKongIM/WuKongIM/"
"""The Go module of the server. Work in libraries counts for the function of it that called them."""

DEPTH, NAME_CAP = 128, 300
"""Frames kept of a stack (as many as Go records), and characters kept of a name."""

LAUNCHED = 5
"""A function that starts so many different ones is a wrapper around ``go``, not a worker."""

_CLOSURE = re.compile(r"(?:\.(?:func|gowrap|deferwrap)\d|-fm$|-range\d).*")
_IN_MODULE = re.compile(r"(?:^|/)((?:internal\w*|pkg|cmd)/.*)")


class Frame(NamedTuple):
    """A line of code. In the server's ``own`` code, ``file`` is relative to its repository."""

    function: str
    file: str
    line: int
    own: bool

    @property
    def name(self) -> str:
        """The function as Go programmers write it: ``message.(*App).Send``."""
        return self.function.rpartition("/")[2]

    @property
    def position(self) -> str:
        """File name and line: ``send.go:488``."""
        return f"{self.file.rpartition('/')[2]}:{self.line}"

    @property
    def declaration(self) -> str:
        """The function, or for a closure the one in which it is written."""
        return _declaration(self.function)

    @property
    def package(self) -> str:
        """The import path of the function's package."""
        return self.function.removesuffix(self.name) + self.name.partition(".")[0]

    @property
    def third_party(self) -> bool:
        """Whether it is in a library that is neither Go's nor the server's."""
        host = self.package.partition("/")[0]
        return not self.own and "." in host and host != "golang.org"

    @property
    def receiver(self) -> str:
        """The type of a method with a pointer receiver; for other functions, their declaration."""
        receiver, found, _ = self.function.partition(").")
        return f"{receiver})" if found else self.declaration

    def follows(self, other: Frame) -> bool:
        """Return whether this is a later line of the same function."""
        return self.line > other.line and self.declaration == other.declaration


Frames = tuple[Frame, ...]


class Stack(NamedTuple):
    """Frames from the innermost outwards, with their nanoseconds, bytes, objects or goroutines.

    From a text dump, ``state`` is Go's word for what the goroutines do, and ``line`` is where the
    first of them is in the file.
    """

    frames: Frames
    value: float
    state: str = ""
    line: int | None = None


@dataclass(frozen=True)
class Profile:
    """The stacks of one process. ``time`` (epoch) and ``duration`` are seconds, 0 if unknown."""

    stacks: Sequence[Stack]
    time: float = 0.0
    duration: float = 0.0

    @property
    def total(self) -> float:
        """The sum over all stacks."""
        return sum(stack.value for stack in self.stacks)


@lru_cache(maxsize=20_000)
def _declaration(function: str) -> str:
    return _CLOSURE.sub("", function)


@lru_cache(maxsize=20_000)
def _names(function: str, file: str) -> tuple[str, str, bool]:
    own = function.startswith((MODULE, "main."))
    if own:
        folder, _, base = file.rpartition("/")
        package = Frame(function, "", 0, own).package.removeprefix(MODULE)
        if folder.endswith(package):
            file = f"{package}/{base}"
        elif inside := _IN_MODULE.search(file.rpartition(MODULE)[2]):
            file = inside[1]
    return function, file, own


def frame(function: str, file: str, line: int) -> Frame:
    """Return a frame that is equal in every kind of profile, wherever the server was built."""
    # Some profiles spell out the type arguments of generic functions.
    head, generic, rest = function.partition("[")
    function = f"{head}[...]{rest.rpartition(']')[2]}" if generic else head
    function, file, own = _names(function[:NAME_CAP], file[-NAME_CAP:])
    return Frame(function, file, line, own)


def owner(frames: Frames) -> Frame | None:
    """Return the innermost frame of the server's own code, if there is one."""
    for candidate in frames:
        if candidate.own:
            return candidate
    return None


def launchers(stacks: Iterable[Sequence[Frame]]) -> set[str]:
    """Return the wrappers around ``go``, given the server's own frames of many stacks."""
    launched: dict[str, set[str]] = defaultdict(set)
    for frames in filter(None, stacks):
        root = frames[-1].declaration
        first = next((f for f in reversed(frames) if f.declaration != root), None)
        launched[root].update([first.package] if first else [])
    return {root for root, packages in launched.items() if len(packages) >= LAUNCHED}


def merged(stacks: Iterable[Stack]) -> list[Stack]:
    """Add up stacks with equal frames, and leave out those that cancel each other out."""
    values: dict[Frames, float] = {}
    for stack in stacks:
        values[stack.frames] = values.get(stack.frames, 0) + stack.value
    return [Stack(frames, value) for frames, value in values.items() if value]


def scaled(stacks: Iterable[Stack], factor: float) -> list[Stack]:
    """Return the stacks with their values multiplied."""
    return [Stack(s.frames, s.value * factor, s.state, s.line) for s in stacks]


def difference(before: Profile, after: Profile) -> Profile:
    """Return what was added between two profiles of one process; what shrank is negative."""
    stacks = merged([*after.stacks, *scaled(before.stacks, -1)])
    return Profile(stacks, before.time, after.time - before.time)
