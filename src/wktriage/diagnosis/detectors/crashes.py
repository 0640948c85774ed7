"""Finds the lines that are to blame for panics, fatal errors and data races."""

from __future__ import annotations

import re
from collections import Counter, defaultdict
from collections.abc import Iterator
from itertools import takewhile

from wktriage.bundle import traces
from wktriage.bundle.readers import log_entries
from wktriage.bundle.traces import Crash
from wktriage.diagnosis.findings.evidence import MAX_CITATIONS, Evidence
from wktriage.diagnosis.findings.finding import Fact, Finding, Gain, Proof
from wktriage.diagnosis.text import clean
from wktriage.profiles import stacks
from wktriage.profiles.dumps import CRASHES_CAP
from wktriage.profiles.stacks import Frame, Frames

MOST_CRASH_SITES = 20
"""The maximum number of distinct crash sites that are reported."""

RACE = "data race"
"""The ``error`` of the two findings of a race."""

UNREACHABLE = re.compile(r"\bdial (?:tcp|udp|unix)|connection refused|no such host")
_STORAGE = re.compile(r"/(?:b?bolt|pebble|badger|goleveldb|wal)\b")
_DEFECT_MESSAGE = re.compile(r"runtime error|^fatal error|^SIG|concurrent|\bnil\b|channel|reflect")
"""Messages of Go's runtime, and of libraries that are used wrongly."""

_NOWHERE = Frame("", "", 0, False)


class Crashed(Fact, frozen=True):
    """Details about a panic or fatal error.

    Attributes:
        nodes: The nodes that crashed. The tuple is empty when standalone files are analyzed.
        exited: Whether the program exited deliberately.
        raised_in: The library function in which the failure started, if any.
    """

    nodes: tuple[str, ...]
    exited: bool
    has_stack: bool
    raised_in: Frame | None


class Raced(Fact, frozen=True):
    """A data race, with the nodes that reported it and the conflicting lines of code."""

    nodes: tuple[str, ...]
    lines: Frames


class Repeated(Fact, frozen=True):
    """The number of times that the same line of code crashed.

    ``capped`` is true if counting may have stopped at a limit, so the real number can be higher.
    """

    times: int
    capped: bool


def find(evidence: Evidence) -> Iterator[Finding]:
    """Yield a finding for each line that caused a crash or a data race.

    Fatal crashes come first, and crashes without a known line come last.
    """
    bundle = evidence.bundle
    by_line: dict[str, dict[str, list[Crash]]] = defaultdict(lambda: defaultdict(list))
    for node in bundle.nodes:
        for crash in traces.crashes(bundle, node):
            if bundle.sha256(crash.file):
                # Group by file and line, because gin and loggers format function names differently.
                line = "".join(f"{frame.file}:{frame.line}" for frame in crash.frames[:1])
                by_line[line][node].append(crash)

    def rank(line: str) -> tuple[bool, bool]:
        origins = {crash.origin for crashes in by_line[line].values() for crash in crashes}
        return not line, "runtime" not in origins

    for line in sorted(by_line, key=rank)[:MOST_CRASH_SITES]:
        by_node = by_line[line]
        firsts = [crashes[0] for crashes in by_node.values()][:MAX_CITATIONS]
        message = RACE if firsts[0].origin == "race" else clean(firsts[0].message, 300)
        exited = firsts[0].origin == "exit"
        facts = _crash_fact(firsts[0], message, tuple(by_node)), *_repetition_facts(by_node)
        for frames in (firsts[0].frames, *filter(None, [firsts[0].other])):
            frame = frames[0] if frames else _NOWHERE
            yield Finding(
                "panic",
                frame,
                1.0,
                facts,
                tuple(bundle.cite(crash.file, line=crash.line) for crash in firsts),
                # After a deliberate exit, the line only reports the cause.
                Proof.FIRM if frame.own and not exited else Proof.NONE,
                nodes=evidence.affected(dict.fromkeys(by_node, 1.0)),
                frames=frames,
                error=message or None,
                gain=Gain("failures", 1.0),
                remedy=_remedy(firsts[0], message),
            )


def _remedy(crash: Crash, message: str) -> str:
    """Return the name of the remedy for a crash, or "" if the crash is a defect in the code."""
    starting = any(frame.function == "main.main" or ".init." in frame.name for frame in crash.stack)
    if remedy := log_entries.remedy(message):
        return remedy
    if starting and UNREACHABLE.search(message):
        return "unreachable"
    if crash.origin == "exit":
        return "gave_up"
    if crash.origin == "race" or _DEFECT_MESSAGE.search(message):
        return ""
    # A storage engine panics when its files contradict each other.
    raised = stacks.blamed(_called(crash), message) or crash.frames
    if raised and not raised[0].own and _STORAGE.search(raised[0].package):
        return "damaged_data"
    # panic(err) is how many programs end if they can't start.
    return "gave_up" if starting and log_entries.reads_like_an_error(message) else ""


def _called(crash: Crash) -> Frames:
    """Return the top of a crash's stack: the frames that the blamed line had called."""
    return tuple(takewhile(lambda frame: frame not in crash.frames[:1], crash.stack))


def _crash_fact(crash: Crash, message: str, nodes: tuple[str, ...]) -> Fact:
    if crash.origin == "race":
        return Raced(nodes, crash.frames[:1] + crash.other[:1])
    inside = stacks.blamed(_called(crash), message)[:1]
    raised = (
        inside and not inside[0].own and not stacks.panics(inside) and not _is_logger(inside[0])
    )
    return Crashed(nodes, crash.origin == "exit", bool(crash.stack), inside[0] if raised else None)


def _is_logger(frame: Frame) -> bool:
    return any(name in frame.package for name in ("/zap", "logrus", "zerolog", "klog", "glog"))


def _repetition_facts(by_node: dict[str, list[Crash]]) -> list[Fact]:
    # One crash may be in several files, and be printed by the logger and again by Go.
    counts = [
        Counter((c.file, c.origin, c.frames[:1]) for c in crashes) for crashes in by_node.values()
    ]
    times = sum(max(of_node.values()) for of_node in counts)
    return [Repeated(times, times >= CRASHES_CAP / 2)] if times > len(by_node) else []
