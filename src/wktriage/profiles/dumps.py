"""Reads goroutines from text: ``goroutine?debug=1``, ``debug=2``, and what a panic prints."""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Iterable, Iterator

from wktriage.profiles.stacks import DEPTH, Frame, Profile, Stack, frame

STACKS_CAP = 5_000
"""Most different stacks of a dump that are kept; a node has about a hundred."""

MINUTES = " minutes"
"""Ends the state of goroutines that have been blocked for a minute or more."""

UNSTATED = "blocked or running"
"""The state in a ``debug=1`` dump, which omits it along with the frames of the runtime."""

_ONE = re.compile(rb"goroutine \d+ [^\[]{0,80}\[([^,\]]{1,60})(?:, \d+( minutes))?")
_MANY = re.compile(rb"(\d{1,12}) @ 0x")
_LINE_CAP = 1000


def parse(lines: Iterable[tuple[int, bytes]]) -> Profile:
    """Return the goroutines in numbered lines, with equal stacks added up.

    Other lines are skipped, so the dump may be cut off or be part of a log.
    """
    counts: Counter[tuple[bytes, tuple[Frame, ...]]] = Counter()
    first_lines: dict[tuple[bytes, tuple[Frame, ...]], int] = {}
    for number, state, count, frames in _goroutines(lines):
        key = state, tuple(frames)
        if frames and (key in counts or len(counts) < STACKS_CAP):
            counts[key] += count
            first_lines.setdefault(key, number)
    return Profile(
        [Stack(key[1], count, _text(key[0]), first_lines[key]) for key, count in counts.items()]
    )


def _goroutines(
    lines: Iterable[tuple[int, bytes]],
) -> Iterator[tuple[int, bytes, int, list[Frame]]]:
    """Yield line number, state, count and frames of each entry."""
    entry: tuple[int, bytes, int, list[Frame]] | None = None
    known: dict[tuple[bytes, bytes], Frame | None] = {}
    call = b""
    for number, line in lines:
        line = line[:_LINE_CAP]
        if line.startswith(b"\t"):
            source = line
        elif line.startswith(b"#\t0x"):
            call, _, source = line[2:].partition(b"\t")[2].lstrip().partition(b"\t")
            call = call.rpartition(b"+0x")[0]
        elif header := _ONE.match(line) or _MANY.match(line):
            if entry:
                yield entry
            single = header.re is _ONE
            entry = (
                number,
                b"".join(header.groups(b"")) if single else UNSTATED.encode(),
                1 if single else int(header[1]),
                [],
            )
            continue
        else:
            call = b"" if line.startswith(b"created by ") else line.rpartition(b"(")[0]
            continue
        if entry and call and len(entry[3]) < DEPTH:
            key = call, source.partition(b" +0x")[0]
            if key not in known and len(known) < 10 * STACKS_CAP:
                known[key] = _frame(*key)
            if found := known.get(key):
                entry[3].append(found)
    if entry:
        yield entry


def _frame(function: bytes, source: bytes) -> Frame | None:
    file, _, line = source.strip().rpartition(b":")
    valid = line.isdigit() and len(line) < 10
    return frame(_text(function), _text(file), int(line)) if valid else None


def _text(data: bytes) -> str:
    return data.decode("utf-8", "replace")
