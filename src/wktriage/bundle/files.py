"""Read-only access to the files of an evidence directory, with limits on size and time."""

from __future__ import annotations

import itertools
import re
from collections.abc import Callable, Iterable, Iterator
from contextlib import suppress
from dataclasses import dataclass, field
from functools import cached_property
from pathlib import Path
from typing import Any, TypeVar

from wktriage import redaction
from wktriage.bundle.manifest import sha256
from wktriage.core import json_files, private_files
from wktriage.core.budget import Budget
from wktriage.core.evidence_files import content, walk
from wktriage.redaction import CONFIG_CAP, CONFIGS_CAP, without_input_secrets

T = TypeVar("T")

READ_CAP = 64 * 1024 * 1024
"""The maximum number of bytes that are read from a file in one call, after decompression."""

FILES_CAP = 100_000
"""The maximum number of files in a bundle. A one-hour run has a few thousand."""

SIZE_CAP = 2 * 1024 * 1024 * 1024
"""Largest file that is read, in bytes: hashing a huge sparse file would take too long."""

OBJECT_FACTOR = 12
"""Estimated bytes of memory per byte of JSON after parsing."""

EXCERPT_CAP, OMISSION = 200, " … "
"""The maximum length of a cited excerpt in characters, and the marker for omitted text."""

LINE_CAP = 64 * 1024
"""Bytes kept of one line; the rest of a longer line is dropped."""

_BLOCK = 256 * 1024
"""The number of bytes that are read between two checks of the time budget."""

Mark = bytes | re.Pattern[bytes]
"""A text or pattern within one line."""


def _lines_with(block: bytes, size: int, texts: Iterable[Mark]) -> list[int]:
    """Return the start offsets of the lines in ``block[:size]`` that contain any of ``texts``."""
    begins = set()
    for text in texts:
        start = 0
        while span := _find(text, block, start, size):
            begin = block.rfind(b"\n", 0, span[0]) + 1
            if span[1] <= begin + LINE_CAP:
                begins.add(begin)
            start = block.index(b"\n", span[0]) + 1
    return sorted(begins)


def _find(text: Mark, block: bytes, start: int, end: int) -> tuple[int, int] | None:
    if isinstance(text, bytes):
        found = block.find(text, start, end)
        return (found, found + len(text)) if found >= 0 else None
    match = text.search(block, start, end)
    return match.span() if match else None


@dataclass
class EvidenceFiles:
    """Provides read-only access to the regular files in an evidence directory.

    The methods identify each file by its path relative to ``root``.
    """

    root: Path
    budget: Budget = field(default_factory=Budget, repr=False)
    files: tuple[str, ...] = ()
    too_large: tuple[str, ...] = ()
    inferred: list[str] = field(default_factory=list)
    problems: list[str] = field(default_factory=list)
    _file_set: frozenset[str] = field(default_factory=frozenset, repr=False)
    _read: dict[str, Any] = field(default_factory=dict, repr=False)

    def __post_init__(self) -> None:
        """List the regular files; links are ignored."""
        walked = list(itertools.islice(walk(self.root), FILES_CAP + 1))
        if len(walked) > FILES_CAP:
            self.problems.append(f"more than {FILES_CAP} files: the rest is ignored")
        self.too_large = tuple(sorted(rel for rel, size in walked[:FILES_CAP] if size > SIZE_CAP))
        self.keep_only(sorted(rel for rel, size in walked[:FILES_CAP] if size <= SIZE_CAP))

    def keep_only(self, files: Iterable[str]) -> None:
        """Restrict access to the given files. All other files are then treated as missing."""
        self.files = tuple(files)
        self._file_set = frozenset(self.files)

    def once(self, what: str, read: Callable[[], T]) -> T:
        """Return a cached value, and call ``read()`` to compute the value on first use.

        The ``what`` argument is the cache key.
        """
        if what not in self._read:
            self._read[what] = read()
        value: T = self._read[what]
        return value

    def problem(self, text: str) -> None:
        """Add a message to ``self.problems``, unless the message is already listed."""
        if text not in self.problems:
            self.problems.append(text)

    def exists(self, rel: str) -> bool:
        """Return whether the evidence includes a regular file at the relative path ``rel``."""
        return rel in self._file_set

    def size(self, rel: str) -> int:
        """Return the size of a file in bytes, or 0 if the file is missing."""
        try:
            return (self.root / rel).stat().st_size if self.exists(rel) else 0
        except OSError:
            return 0

    def error(self, rel: str) -> str | None:
        """Return the recorded reason why a file could not be collected.

        The reason is the first line of ``<rel>.err``. Returns None if there is no such error file.
        """
        if not self.exists(rel + ".err"):
            return None
        text = self.read_text(rel + ".err", cap=2000) or ""
        return text.splitlines()[0][:EXCERPT_CAP] if text.strip() else "no reason recorded"

    def read_bytes(self, rel: str, cap: int = READ_CAP) -> bytes | None:
        """Read up to ``cap`` bytes from a file.

        A .gz file is decompressed, and reading stops at the first damaged part. Returns None if the
        file is missing or unreadable, or if the time budget has run out.
        """
        if not self.exists(rel) or self.budget.out_of_time(rel):
            return None
        try:
            return content(self.root / rel, cap)
        except OSError:
            return None

    def tail(self, rel: str) -> bytes | None:
        """Return the last 64 KiB of a file, or None if the file is missing or unreadable."""
        if not self.exists(rel):
            return None
        try:
            with private_files.opened(self.root / rel) as handle:
                handle.seek(max(0, self.size(rel) - LINE_CAP))
                return handle.read(LINE_CAP)
        except OSError:
            return None

    def sha256(self, rel: str) -> str:
        """Return a file's SHA-256 hash in hex, or an empty string if the file cannot be read."""
        if not self.exists(rel):
            return ""
        try:
            return self.once(
                f"hash of {rel}",
                lambda: sha256(self.root / rel, lambda: self.budget.out_of_time(rel)),
            )
        except OSError:
            return ""

    def read_text(self, rel: str, cap: int = READ_CAP) -> str | None:
        """Read a file as UTF-8 text, replacing any invalid bytes.

        Returns None if the file is missing or unreadable.
        """
        data = self.read_bytes(rel, cap)
        return None if data is None else data.decode("utf-8", errors="replace")

    def read_json(self, rel: str) -> dict[str, Any] | None:
        """Return the JSON object in a file, or None if the file is missing, too big or invalid."""
        data = self.read_bytes(rel, json_files.CAP)
        if data is None or not self.budget.keep(rel, OBJECT_FACTOR * len(data)):
            return None
        return json_files.parse_object(data)

    def lines(self, rel: str) -> Iterator[tuple[int, bytes]]:
        """Yield a (line number, line) pair for each line of a file, starting at line 1.

        Line endings are removed, and long lines are truncated to ``LINE_CAP`` bytes. Known secrets
        are redacted immediately, because they might be unrecognizable after parsing. Iteration
        stops early if a read fails or the time budget runs out.
        """
        return self.grep(rel, wants_next=lambda: True)

    def grep(
        self, rel: str, *texts: Mark, wants_next: Callable[[], bool] = bool
    ) -> Iterator[tuple[int, bytes]]:
        """Yield (line number, line) for each line that contains any of the given search terms.

        A search term is a byte string or a compiled pattern. This method is much faster than
        filtering the output of :meth:`lines`.

        As long as the optional ``wants_next`` callback returns True, lines are yielded even if they
        do not match. Use the callback to read the stack trace after a panic line, for example.
        """
        if not self.exists(rel):
            return
        with suppress(OSError), private_files.opened(self.root / rel) as handle:
            number, rest = 1, b""
            while (read := handle.read(_BLOCK)) or rest:
                if self.budget.out_of_time(rel):
                    return
                block = rest + (read or b"\n")
                size = block.rfind(b"\n") + 1
                rest, start = block[size : size + LINE_CAP], 0
                for begin in [*_lines_with(block, size, texts), size]:
                    while start < size and (wants_next() or start <= begin < size):
                        if start < begin and not wants_next():
                            number += block.count(b"\n", start, begin)
                            start = begin
                        end = block.index(b"\n", start)
                        line = block[start : min(end, start + LINE_CAP)].rstrip(b"\r")
                        yield number, without_input_secrets(line)
                        number, start = number + 1, end + 1
                number += block.count(b"\n", start)

    def redact(self, text: str) -> str:
        """Redact the secrets in a piece of evidence text, so that the text is safe to display.

        wktriage redacts its own bundles when it writes them, but evidence from other sources can
        still contain secrets.
        """
        return redaction.redact_text(text, self._redactor)

    def redacted_json(self, rel: str) -> dict[str, Any] | None:
        """Return a JSON object like :meth:`read_json`, with secrets redacted."""
        document = self.read_json(rel)
        return None if document is None else self._redactor.document(document)

    @cached_property
    def _redactor(self) -> redaction.Redactor:
        """A redactor that knows the secrets in the configuration files."""
        redactor = redaction.Redactor()
        for file in [file for file in self.files if redaction.is_configuration(file)][:CONFIGS_CAP]:
            redaction.learn(file, self.read_text(file, CONFIG_CAP) or "", redactor)
        return redactor
