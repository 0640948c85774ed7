"""Finds the lines that are to blame for panics, fatal errors and data races."""

from __future__ import annotations

from collections import Counter, defaultdict
from collections.abc import Iterator
from itertools import takewhile

from wktriage.bundle import traces
from wktriage.bundle.bundle import Bundle
from wktriage.bundle.readers import log_entries
from wktriage.bundle.traces import Crash
from wktriage.diagnosis.code import location
from wktriage.diagnosis.code.location import Gain, Location, Proof, named
from wktriage.diagnosis.text import clean, counted, join
from wktriage.profiles import stacks
from wktriage.profiles.dumps import CRASHES_CAP
from wktriage.profiles.stacks import Frame

EXAMINED = 20
"""Most different lines whose crashes are weighed."""

RACE = "data race"
"""The ``error`` of the two places of a race."""

_NOWHERE = Frame("", "", 0, False)


def find(bundle: Bundle) -> Iterator[Location]:
    """Yield a place for each line. What ended the process comes first, then what happened first."""
    by_line: dict[str, dict[str, list[Crash]]] = defaultdict(lambda: defaultdict(list))
    for node in bundle.nodes:
        for crash in traces.crashes(bundle, node):
            if bundle.sha256(crash.file):
                # gin names a function differently than a logger does, but not its file.
                line = "".join(f"{frame.file}:{frame.line}" for frame in crash.frames[:1])
                by_line[line][node].append(crash)

    def rank(line: str) -> tuple[bool, bool]:
        origins = {crash.origin for crashes in by_line[line].values() for crash in crashes}
        return not line, "runtime" not in origins

    for line in sorted(by_line, key=rank)[:EXAMINED]:
        by_node = by_line[line]
        firsts = [crashes[0] for crashes in by_node.values()][: location.CITED]
        message = RACE if firsts[0].origin == "race" else clean(firsts[0].message, 300)
        exited = firsts[0].origin == "exit"
        who = "The process" if bundle.pasted else join(by_node)
        text = _sentence(who, firsts[0], message) + _how_often(by_node)
        for frames in (firsts[0].frames, *filter(None, [firsts[0].other])):
            frame = frames[0] if frames else _NOWHERE
            yield Location(
                "panic",
                frame,
                1.0,
                text,
                tuple(bundle.cite(crash.file, line=crash.line) for crash in firsts),
                # In a run, what made a node give up is the cause, not the line that says so.
                Proof.FIRM if frame.own and (bundle.pasted or not exited) else Proof.NONE,
                nodes=location.affected(bundle, dict.fromkeys(by_node, 1.0)),
                frames=frames,
                error=message or None,
                gain=Gain("failures", 1.0),
                remedy=log_entries.os_error(message.encode(errors="replace")) or "gave_up" * exited,
            )


def _sentence(who: str, crash: Crash, message: str) -> str:
    lines = [named(frames[0]) for frames in (crash.frames, crash.other) if frames]
    if crash.origin == "race":
        where = f" between {join(lines)}" if lines[1:] else f" in {lines[0]}" if lines else ""
        return f"{who} had a data race{where}."
    verb = "crashed" if message.startswith(("fatal error: ", "SIG")) else "panicked"
    verb = "gave up" if crash.origin == "exit" else verb
    text = f"{who} {verb} in {lines[0]}" if lines else f"{who} {verb}"
    text += f': "{message}".' if message else "."
    if not crash.frames:
        return f"{text} Its stack {'has only code of Go' if crash.stack else 'is missing'}."
    if not crash.frames[0].own:
        return f"{text} That is in a dependency: the program's own code is not on the stack."
    called = takewhile(lambda frame: frame != crash.frames[0], crash.stack)
    inside = stacks.blamed(tuple(called), message)[:1]
    if inside and not inside[0].own and not stacks.panics(inside) and not _logs(inside[0]):
        text += f" It was raised in the dependency {named(inside[0])}."
    return text


def _logs(frame: Frame) -> bool:
    return any(name in frame.package for name in ("/zap", "logrus", "zerolog", "klog", "glog"))


def _how_often(by_node: dict[str, list[Crash]]) -> str:
    # One crash may be in several files, and be printed by the logger and again by Go.
    counts = [
        Counter((c.file, c.origin, c.frames[:1]) for c in crashes) for crashes in by_node.values()
    ]
    times = sum(max(of_node.values()) for of_node in counts)
    if times <= len(by_node):
        return ""
    return f" That happened {'at least ' * (times >= CRASHES_CAP / 2)}{counted(times, 'time')}."
