"""Copies cited lines of evidence into the HTML report, so readers do not need the bundle."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field
from itertools import islice

from wktriage import redaction
from wktriage.bundle import profiles
from wktriage.bundle.bundle import Bundle
from wktriage.core.model import Cited
from wktriage.diagnosis.text import clean
from wktriage.profiles import pprof
from wktriage.profiles.stacks import Stack

PER_CLAIM, PER_PAGE, LINE_CAP = 3, 400, 1600
"""Citations shown per claim and per page (real pages have about 100), and characters per line."""

CONTEXT, STACK_LINES = 1, 16
"""Lines shown on each side of a log line, and of a stack trace."""


@dataclass
class Passage:
    """A part of an evidence file that the report quotes.

    ``fact`` states the cited value, such as ``send_errors = 3``. ``lines`` maps line numbers to the
    quoted text, which is already sanitized for display.
    """

    id: str
    file: str
    line: int | None
    series: str
    excerpt: str
    fact: str
    lines: dict[int, str] = field(default_factory=dict)

    @property
    def location(self) -> str:
        """The text of a link to this passage, such as ``status.jsonl:42``."""
        return clean(self.file, 80) + (f":{self.line}" if self.line else "")


class CitedLines:
    """Collects citations while a page is rendered, then reads each cited file once."""

    def __init__(self, bundle: Bundle) -> None:
        self._bundle = bundle
        self._passages: dict[tuple[object, ...], Passage] = {}

    def add(self, citations: Sequence[Cited]) -> list[Passage]:
        """Register the citations of one statement in the report, and return their passages.

        Citations of the same file and line produce a single passage. At most ``PER_CLAIM`` passages
        are returned.
        """
        by_location: dict[tuple[str, int | None], Cited] = {}
        for cited in citations:
            by_location.setdefault((cited["file"], cited["line"]), cited)
        linked = []
        for location, cited in islice(by_location.items(), PER_CLAIM):
            series, value = cited["series"] or "", cited["value"]
            name = clean(series or cited["pointer"] or "", 300)
            fact = f"{name} = {clean(value, 300)}" if name and value is not None else name
            key = (*location, series, cited["excerpt"], fact)
            if key in self._passages or len(self._passages) < PER_PAGE:
                passage = Passage(f"cited-{len(self._passages)}", *key)
                linked.append(self._passages.setdefault(key, passage))
        return linked

    def read(self) -> list[Passage]:
        """Load the quoted text from the bundle, and return all registered passages.

        A passage has no text if it cites a whole file or if the file cannot be read.
        """
        by_file: dict[str, list[Passage]] = {}
        for passage in self._passages.values():
            if passage.line:
                by_file.setdefault(passage.file, []).append(passage)
            elif passage.series:
                self._read_series(passage)
            elif passage.file.startswith("pprof/"):
                self._read_stack(passage)
        for file, passages in by_file.items():
            self._read_lines(file, passages)
        return list(self._passages.values())

    def _read_lines(self, file: str, passages: Sequence[Passage]) -> None:
        spans = [(passage, _span(passage)) for passage in passages]
        wanted = {number for _, span in spans for number in span}
        lines = islice(self._bundle.lines(file), max(wanted))
        found = {number: self._shown(line) for number, line in lines if number in wanted}
        for passage, span in spans:
            passage.lines = {number: found[number] for number in span if number in found}

    def _read_series(self, passage: Passage) -> None:
        data = b"\n" + (self._bundle.read_bytes(passage.file) or b"") + b"\n"
        if start := data.find(f"\n{passage.series} ".encode(errors="replace")) + 1:
            passage.line = data.count(b"\n", 0, start)
            passage.lines = {passage.line: self._shown(data[start : data.find(b"\n", start)])}
            passage.fact = ""

    def _read_stack(self, passage: Passage) -> None:
        """Fill ``passage`` with the largest stack that contains the cited function.

        A stack is shown because a profile has no lines of text to quote.
        """
        function = passage.excerpt
        stacks = (
            stack
            for stack in self._stacks(passage.file)
            if not function or any(frame.function == function for frame in stack.frames)
        )
        if largest := max(stacks, key=lambda stack: stack.value, default=None):
            frames = list(enumerate(largest.frames, 1))
            passage.line = next((n for n, frame in frames if frame.function == function), None)
            first = max(0, (passage.line or 0) - STACK_LINES // 2)
            passage.fact = "The largest stack" + " with this function" * bool(function)
            passage.lines = {
                number: clean(f"{frame.function.rpartition('/')[2]} {frame.file}:{frame.line}", 300)
                for number, frame in frames[first : first + STACK_LINES]
            }

    def _stacks(self, file: str) -> Iterator[Stack]:
        for name, node in profiles.read(self._bundle).items():
            if self._bundle.metrics_key(name) in file:
                memory = node.allocated(pprof.ALLOCATED), *node.heaps
                for source in (node.cpu, node.idle, node.dump, *node.samples, *memory):
                    if source and file in source.files:
                        yield from source.profile.stacks

    def _shown(self, line: bytes) -> str:
        text = self._bundle.redact(line[: 4 * LINE_CAP].decode("utf-8", "replace"))
        return clean(text, LINE_CAP) + " …" * (len(text) > LINE_CAP)


def _span(passage: Passage) -> range:
    """Return the numbers of the lines to show. Samples and settings have no useful context."""
    line = passage.line or 0
    if passage.file.endswith(".jsonl") or redaction.is_configuration(passage.file):
        return range(line, line + 1)
    crashed = any(mark in passage.excerpt for mark in ("panic: ", "fatal error: "))
    trace = crashed or passage.file.startswith("pprof/") or not passage.excerpt
    return range(line - CONTEXT, line + (STACK_LINES if trace else CONTEXT) + 1)
