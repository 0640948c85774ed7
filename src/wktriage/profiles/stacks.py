"""The model of all profiles and dumps: stacks of frames, each with a weight."""

from __future__ import annotations

import re
from collections import Counter, defaultdict
from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from functools import lru_cache
from itertools import dropwhile, pairwise
from typing import NamedTuple

MODULE = "github.com/WuKongIM/WuKongIM/"
"""WuKongIM's Go module. It counts as the program's own code even if another program embeds it."""

DEPTH, NAME_CAP = 128, 300
"""The maximum number of frames per stack (as many as Go records), and of characters per name."""

MIN_LAUNCHED_PACKAGES = 5
"""A function that starts goroutines in this many packages is a wrapper around ``go``, not a
worker."""

MAX_LOGGER_FRAMES = 5
"""The maximum number of frames that a logger and its wrappers add above their caller."""

_CLOSURE = re.compile(r"(?:\.(?:func|gowrap|deferwrap)\d|-fm$|-range\d).*")
# A logger counts as a library, so that its cost is attributed to the function that logs.
_LOGGER = re.compile(r"/(?:wk)?log\.[^/]*\Z")
_IN_MODULE = re.compile(r"(?:^|/)((?:internal\w*|pkg|cmd)/.*)")
_STANDARD = (
    "archive|bufio|bytes|cmp|compress|container|context|crypto|database|debug|embed|encoding|errors"
    "|expvar|flag|fmt|go|hash|html|image|index|internal|io|iter|log|maps|math|mime|net|os|path"
    "|plugin|reflect|regexp|runtime|slices|sort|strconv|strings|structs|sync|syscall|testing|text"
    "|time|unicode|unique|unsafe|vendor/golang\\.org|weak"
)
"""The top-level directories of Go's standard library. They must be listed, because other modules
can also have names without a dot."""

_GO_FUNCTION = re.compile(rf"(?:{_STANDARD}|type)(?:[/:]|\.(?![\w.-]*/)|$)|golang\.org/|[^./]*$")
"""Functions of Go itself; those in assembly or C have no package."""

_IN_GOROOT = re.compile(
    rf"(?i)(?:^|/(?:go(?:lang|root)?|go-?1[^/]*|toolchain@[^/]*|libexec|x64|arm64)/src/)"
    rf"((?:{_STANDARD})(?:/.*)?)$"
)
_VERSION = re.compile(r"@v\d[^/]*")
_DEPENDENCY = re.compile(r"@v\d|(?:^|/)vendor/")
"""Go keeps a dependency in a folder with its version, also with -trimpath, or under vendor/."""

_RAISES = re.compile(r"(?i)\.(?:log|must|do)?(?:d?panic|fatal)(?:[fw]|ln|(?:on|if|with)\w+)?$")
_ERROR_HELPER = re.compile(
    r"(?i)\.(?:(?:error|warn|log|assert|throw)(?:[fw]|ln)?|must|check(?:err\w*)?)$"
)
"""Matches logging wrappers and assertion helpers, which only report an error that their caller
found."""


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
        """The name of the function, or of the enclosing function for a closure."""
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
    """A stack, innermost frame first, with a value in nanoseconds, bytes, objects or goroutines.

    The other fields are for text dumps. ``state`` is the goroutine state that Go printed. ``line``
    is the line in the file at which the stack first occurs. ``minutes`` is the longest time that a
    goroutine with this stack has been blocked.
    """

    frames: Frames
    value: float
    state: str = ""
    line: int | None = None
    minutes: int = 0


@dataclass(frozen=True)
class Profile:
    """The stacks of one process. ``time`` (epoch) and ``duration`` are seconds, 0 if unknown.

    One sample of a heap or CPU profile stands for ``period`` bytes or nanoseconds; 0 if unknown.
    """

    stacks: Sequence[Stack]
    time: float = 0.0
    duration: float = 0.0
    period: int = 0

    @property
    def total(self) -> float:
        """The sum over all stacks."""
        return sum(stack.value for stack in self.stacks)


@lru_cache(maxsize=20_000)
def _declaration(function: str) -> str:
    return _CLOSURE.sub("", function)


@lru_cache(maxsize=20_000)
def _names(function: str, file: str) -> tuple[str, str, bool]:
    function = _as_written(function, file)
    # The program's own code is what is neither Go's nor a dependency.
    own = function.startswith((MODULE, "main.")) or not (
        _GO_FUNCTION.match(function) or _DEPENDENCY.search(file)
    )
    # Code generated by cgo is not in the repository, so it does not count as the program's own.
    own = own and not _LOGGER.search(function) and not file.endswith("_cgo_gotypes.go")
    if own and file:
        folder, _, base = file.rpartition("/")
        package = Frame(function, "", 0, own).package.removeprefix(MODULE)
        if function.startswith(MODULE) and folder.endswith(package):
            file = f"{package}/{base}"
        elif inside := _IN_MODULE.search(_VERSION.split(file.rpartition(MODULE)[2])[-1]):
            file = inside[1]
    return function, file, own


def _as_written(function: str, file: str) -> str:
    """Correct the package of an inlined closure of Go's library, which has its caller's name."""
    folder = _IN_GOROOT.search(file.rpartition("/")[0]) if _CLOSURE.search(function) else None
    package, _, rest = function.rpartition("/")[2].partition(".")
    # A program's own packages can have the same folders, above all "internal".
    if not folder or folder[1].startswith("internal") or folder[1].endswith(package):
        return function
    return f"{folder[1]}.{rest}"


def package_of(file: str) -> str:
    """Guess a package's import path from a source file, since gin's stacks don't name it."""
    folder = file.rpartition("/")[0]
    standard = _IN_GOROOT.search(folder)
    return standard[1] if standard else _VERSION.sub("", folder)


def with_main_module(stacks: list[Stack]) -> list[Stack]:
    """Mark the frames of the main module as the program's own code.

    After ``go install``, the paths of that module contain a version and look like a dependency.
    """
    frames = {frame for stack in stacks for frame in stack.frames}
    if any(frame.own and frame.package != "main" for frame in frames):
        return stacks
    # main.main is at the root, and what it calls is the program.
    called = (
        inner.file[: version.end()]
        for stack in stacks
        for inner, outer in pairwise(stack.frames)
        if outer.function == "main.main" and (version := _VERSION.search(inner.file))
    )
    module = next(called, None)
    if module is None:
        return stacks
    ours = {f: f._replace(own=True) if f.file.startswith(module) else f for f in frames}
    return [stack._replace(frames=tuple(map(ours.__getitem__, stack.frames))) for stack in stacks]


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


def panics(frames: Frames) -> bool:
    """Return whether a stack is inside a panic, or inside a logger's Panic or Fatal."""
    return in_panic(frames) or any(_RAISES.search(frame.function) for frame in frames)


def in_panic(frames: Frames) -> bool:
    """Return whether a stack is inside a panic, including a deferred function that recovers it."""
    return any(map(_is_panic, frames))


def _is_panic(frame: Frame) -> bool:
    if frame.file.endswith("runtime/panic.go"):
        return not any(word in frame.function.lower() for word in ("defer", "goexit"))
    return frame.function == "panic"


def blamed(frames: Frames, message: str) -> Frames:
    """Return the frame that is responsible for a crash, followed by its callers.

    This is the program's innermost frame, or that of a dependency if the program is not on the
    stack. The result is empty if all frames belong to Go itself.
    """
    # Above the call of panic are the deferred functions that caught it.
    frames = frames[max((n for n, f in enumerate(frames) if _is_panic(f)), default=0) :]
    suspects = [f for f in frames if f.own] or [
        f for f in frames if not _GO_FUNCTION.match(f.function)
    ]
    if "stack overflow" in message:
        # Blame the most frequent frame. The innermost call only happened to reach the limit.
        suspects = [frame for frame, _ in Counter(suspects).most_common(1)]
    elif "runtime error" not in message:
        raising = (
            n + 1 for n, f in enumerate(suspects[:MAX_LOGGER_FRAMES]) if _RAISES.search(f.function)
        )
        outside = suspects[max(raising, default=0) :]
        suspects = list(dropwhile(lambda f: _ERROR_HELPER.search(f.function), outside)) or suspects
    return frames[frames.index(suspects[0]) :] if suspects else ()


def launchers(stacks: Iterable[Sequence[Frame]]) -> set[str]:
    """Return the helper functions that only start goroutines for others, such as a ``SafeGo``.

    They are at the root of stacks that go on into many different packages.
    """
    launched: dict[str, set[str]] = defaultdict(set)
    for frames in filter(None, stacks):
        root = frames[-1].declaration
        first = next((f for f in reversed(frames) if f.declaration != root), None)
        launched[root].update([first.package] if first else [])
    return {root for root, packages in launched.items() if len(packages) >= MIN_LAUNCHED_PACKAGES}


def size_of(frames: Frames) -> int:
    """Return the bytes of memory that a stack takes, roughly."""
    return 200 + 16 * len(frames)


def summed(stacks: Iterable[Stack]) -> dict[Frames, float]:
    """Add up the values of stacks with equal frames."""
    values: dict[Frames, float] = {}
    for stack in stacks:
        values[stack.frames] = values.get(stack.frames, 0) + stack.value
    return values


def merged(stacks: Iterable[Stack]) -> list[Stack]:
    """Add up stacks with equal frames, and leave out those that cancel each other out."""
    return [Stack(frames, value) for frames, value in summed(stacks).items() if value]


def scaled(stacks: Iterable[Stack], factor: float) -> list[Stack]:
    """Return the stacks with their values multiplied."""
    return [Stack(s.frames, s.value * factor, s.state, s.line) for s in stacks]


def difference(before: Profile, after: Profile) -> Profile:
    """Subtract two profiles of one process. Stacks whose value decreased become negative."""
    stacks = merged([*after.stacks, *scaled(before.stacks, -1)])
    return Profile(stacks, before.time, after.time - before.time, after.period)
