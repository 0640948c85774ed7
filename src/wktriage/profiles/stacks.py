"""Defines the frames and call stacks that represent Go profiles and goroutine dumps."""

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
    """One frame of a Go call stack.

    Attributes:
        function: The function name, including the import path of its package.
        file: The source file. For server code, the path is relative to the repository if possible.
        line: The line number.
        own: Whether the code belongs to the server rather than to Go or a library.
    """

    function: str
    file: str
    line: int
    own: bool

    @property
    def name(self) -> str:
        """The short name of the function, such as ``message.(*App).Send``."""
        return self.function.rpartition("/")[2]

    @property
    def position(self) -> str:
        """The file name and line number, such as ``send.go:488``."""
        return f"{self.file.rpartition('/')[2]}:{self.line}"

    @property
    def declaration(self) -> str:
        """The full function name without a closure suffix such as ``.func1``."""
        return declaration_of(self.function)

    @property
    def package(self) -> str:
        """The import path of the function's package."""
        return self.function.removesuffix(self.name) + self.name.partition(".")[0]

    @property
    def third_party(self) -> bool:
        """Whether this frame belongs to a third-party library rather than to Go or the server."""
        host = self.package.partition("/")[0]
        return not self.own and "." in host and host != "golang.org"

    @property
    def receiver(self) -> str:
        """The receiver type of the method, such as ``net.(*netFD)``.

        If the function has no pointer receiver, the function's name is returned instead.
        """
        receiver, found, _ = self.function.partition(").")
        return f"{receiver})" if found else self.declaration

    def follows(self, other: Frame) -> bool:
        """Return whether this frame is in the same function as ``other``, but on a later line."""
        return self.line > other.line and self.declaration == other.declaration


Frames = tuple[Frame, ...]


class Stack(NamedTuple):
    """A call stack and the value that was measured for it.

    Attributes:
        frames: The frames, starting with the innermost.
        value: The nanoseconds, bytes, objects or goroutines, depending on the type of profile.
        state: The goroutine state that Go printed (text dumps only).
        line: The line of the dump on which the stack first appears (text dumps only).
        minutes: The longest time that a goroutine with this stack was blocked (text dumps only).
    """

    frames: Frames
    value: float
    state: str = ""
    line: int | None = None
    minutes: int = 0


@dataclass(frozen=True)
class Profile:
    """A profile or goroutine dump of one process.

    Attributes:
        stacks: The sampled call stacks and their values.
        time: The time of the recording in epoch seconds, or 0 if unknown.
        duration: The length of the recording in seconds, or 0 if unknown.
        period: The sampling interval, or 0 if unknown. The unit is bytes for a heap profile and
            nanoseconds for a CPU profile.
    """

    stacks: Sequence[Stack]
    time: float = 0.0
    duration: float = 0.0
    period: int = 0

    @property
    def total(self) -> float:
        """The sum of the values of all stacks."""
        return sum(stack.value for stack in self.stacks)


@lru_cache(maxsize=20_000)
def declaration_of(function: str) -> str:
    """Return a function's name without a closure suffix such as ``.func1``."""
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
    """Guess the import path of a Go package from the path of one of its source files.

    This is needed for stack traces from the gin web framework, which omit package names.
    """
    folder = file.rpartition("/")[0]
    standard = _IN_GOROOT.search(folder)
    return standard[1] if standard else _VERSION.sub("", folder)


def with_main_module(stacks: list[Stack]) -> list[Stack]:
    """Return the stacks with the frames of the main Go module marked as the program's own code.

    This is needed for programs built with ``go install``. Their source paths contain a version
    number, so their code would otherwise be mistaken for a dependency.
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
    """Create a stack frame with a normalized function name and file path.

    Type arguments and the server's build directory are removed, so that frames from different
    profiles and builds can be compared.
    """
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
    """Return whether a stack contains a panic or a call to a logger's Panic or Fatal method."""
    return in_panic(frames) or any(_RAISES.search(frame.function) for frame in frames)


def in_panic(frames: Frames) -> bool:
    """Return whether a stack was captured during a panic or while recovering from a panic."""
    return any(map(_is_panic, frames))


def _is_panic(frame: Frame) -> bool:
    if frame.file.endswith("runtime/panic.go"):
        return not any(word in frame.function.lower() for word in ("defer", "goexit"))
    return frame.function == "panic"


def blamed(frames: Frames, message: str) -> Frames:
    """Trim the stack of a crash so that it starts at the frame that is responsible.

    The responsible frame is normally the innermost frame of the program's own code, ignoring
    logging and assertion helpers. If the stack has no such frame, a third-party library is blamed.
    The result is empty if all frames belong to Go itself.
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
    """Return the names of wrapper functions that only start goroutines, such as ``SafeGo``.

    A function counts as a wrapper if it is the entry point of goroutines and directly calls into at
    least five different packages.
    """
    launched: dict[str, set[str]] = defaultdict(set)
    for frames in filter(None, stacks):
        root = frames[-1].declaration
        first = next((f for f in reversed(frames) if f.declaration != root), None)
        launched[root].update([first.package] if first else [])
    return {root for root, packages in launched.items() if len(packages) >= MIN_LAUNCHED_PACKAGES}


def size_of(frames: Frames) -> int:
    """Estimate the memory needed to store a stack, in bytes."""
    return 200 + 16 * len(frames)


def summed(stacks: Iterable[Stack]) -> dict[Frames, float]:
    """Add up the values of stacks with equal frames."""
    values: dict[Frames, float] = {}
    for stack in stacks:
        values[stack.frames] = values.get(stack.frames, 0) + stack.value
    return values


def merged(stacks: Iterable[Stack]) -> list[Stack]:
    """Merge identical stacks by adding their values, and drop stacks whose total is zero."""
    return [Stack(frames, value) for frames, value in summed(stacks).items() if value]


def scaled(stacks: Iterable[Stack], factor: float) -> list[Stack]:
    """Return copies of the stacks with each value multiplied by ``factor``."""
    return [Stack(s.frames, s.value * factor, s.state, s.line) for s in stacks]


def difference(before: Profile, after: Profile) -> Profile:
    """Subtract an earlier profile from a later profile of the same process.

    If the value of a stack decreased, its value in the result is negative.
    """
    stacks = merged([*after.stacks, *scaled(before.stacks, -1)])
    return Profile(stacks, before.time, after.time - before.time, after.period)
