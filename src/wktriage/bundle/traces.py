"""The goroutine dumps and the crashes in a bundle's logs."""

from __future__ import annotations

import re
from collections.abc import Iterator
from typing import NamedTuple

from wktriage.bundle.bundle import Bundle
from wktriage.bundle.readers import log_entries
from wktriage.profiles import dumps, stacks
from wktriage.profiles.stacks import Frames

MAX_PARSED_LINES = 10_000
"""The number of lines at the start of a standalone text file that are parsed one by one. The rest
is only searched for markers, which is much faster."""

_NOT_THE_MESSAGE = re.compile(r'(?:","\w{1,40}":|(?<=[a-z\]])\d{4}[-/]\d\d[-/]\d\d[ T]\d\d:).*')
"""Matches text that follows a crash message on the same line: the remaining JSON fields of a
truncated entry, or a log line that another goroutine wrote at the same time."""


class Crash(NamedTuple):
    """A panic, fatal error or data race that was found in a log.

    Attributes:
        origin: How the crash was reported (see :class:`dumps.PrintedCrash`). The additional value
            "exit" means that the program called a logger's Fatal method.
        message: The redacted crash message.
        frames: The stack frame that is responsible for the crash, followed by its callers.
        other: For a data race, the frame of the earlier memory access, followed by its callers.
        stack: The complete stack trace.
        file: The path of the log in the bundle.
        line: The line number of the crash in the log.
    """

    origin: str
    message: str
    frames: Frames
    other: Frames
    stack: Frames
    file: str
    line: int


def read(bundle: Bundle, file: str) -> dumps.Traces:
    """Find the goroutine dumps, crashes and stack traces in a log file. The result is cached."""

    def search() -> dumps.Traces:
        reader = dumps.Reader(MAX_PARSED_LINES if bundle.texts else 0)
        traces = reader.read(bundle.grep(file, *dumps.MARKS, wants_next=reader.wants_next))
        kept = [
            *(stack.frames for dump in traces.dumps for stack in dump.stacks),
            *(crash.frames for crash in traces.crashes),
            *traces.logged.values(),
        ]
        size = sum(map(stacks.size_of, kept)) + sum(len(c.heading) for c in traces.crashes)
        return traces if bundle.budget.keep(file, size) else dumps.Traces()

    return bundle.once(f"stacks in {file}", search)


def crashes(bundle: Bundle, node: str) -> list[Crash]:
    """Return the crashes in the logs of a node or load worker, including recovered panics."""
    return bundle.once(f"crashes of {node}", lambda: list(_crashes(bundle, node)))


def _crashes(bundle: Bundle, node: str) -> Iterator[Crash]:
    for file in bundle.texts or [f"logs/{kind}/{node}.log" for kind in ("compose", "error")]:
        found = read(bundle, file).crashes
        for origin, heading, line, frames, other in found:
            if bundle.budget.out_of_time(file):
                return
            message, kind = bundle.redact(heading.decode("utf-8", "replace")), str(origin)
            if origin == "log" and not message.startswith("panic recovered: "):
                entry = log_entries.parse(message.encode(errors="replace"))
                message = entry.words.partition("\n")[0]
                kind = "exit" if entry.level == "FATAL" and not stacks.in_panic(frames) else kind
            message = _NOT_THE_MESSAGE.sub("", message.removeprefix("panic: "))
            blamed, earlier = stacks.blamed(frames, message), stacks.blamed(other, message)
            yield Crash(kind, message, blamed, earlier, frames, file, line)
        # The compose log repeats the error log.
        if not bundle.texts and any(crash.frames for crash in found):
            return
