"""Writes the evidence files of a run and tracks which kinds of evidence were collected.

In this module, a ``collector`` argument names one kind of evidence, such as "metrics" or "health".
"""

from __future__ import annotations

import errno
import json
import os
import threading
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from typing import IO, Any

from wkcollect.http import NOT_RECORDED, RequestError, describe, parse_json

SCHEMA_VERSION = 1
RESERVE_BYTES = 4 << 20
FULL = (errno.ENOSPC, errno.EDQUOT)
PARTIAL = ".part"


@contextmanager
def replacing(path: str) -> Iterator[IO[bytes]]:
    """Open a temporary file that atomically replaces ``path`` when the ``with`` block succeeds.

    Each call uses a different temporary file, so concurrent writers cannot mix their output. Raises
    OSError if the file cannot be written.
    """
    partial = f"{path}.{os.urandom(8).hex()}{PARTIAL}"
    try:
        with open(partial, "xb") as handle:
            yield handle
        os.replace(partial, path)
    except BaseException:
        with suppress(OSError):
            os.remove(partial)
        raise


def write_atomic(path: str, data: bytes) -> None:
    """Write a file atomically, so that readers never see partial content.

    Raises OSError if the file cannot be written.
    """
    with replacing(path) as handle:
        handle.write(data)


def read_json(path: str) -> Any:
    """Parse a JSON file. Return None if the file is missing, unreadable or invalid."""
    with suppress(OSError, ValueError), open(path, "rb") as handle:
        return parse_json(handle.read())
    return None


def compact_json(document: Any) -> str:
    """Serialize a value as a single line of ASCII JSON without extra spaces."""
    return json.dumps(document, separators=(",", ":"))


class Reserve:
    """A placeholder file that reserves disk space for the collector's final results.

    If the disk fills up during a run, the placeholder is deleted to make room.
    """

    def __init__(self, directory: str) -> None:
        self._path = os.path.join(directory, "reserve")

    def keep(self) -> None:
        """Reserve disk space by writing a placeholder file. Write errors are ignored."""
        with suppress(OSError):
            write_atomic(self._path, b"\1" * RESERVE_BYTES)

    def use(self, write: Callable[[], Any]) -> None:
        """Call ``write()``. If the disk is full, free the reserved space and retry once."""
        try:
            write()
        except OSError as error:
            if error.errno not in FULL or not os.path.exists(self._path):
                raise
            os.remove(self._path)
            write()


class Tally:
    """Counts the successful and failed attempts to collect one kind of evidence, such as logs."""

    def __init__(self, name: str) -> None:
        self.name = name
        self.error: str | None = None
        self.files: set[str] = set()
        self._ok = self._failed = self._timeouts = 0
        self._settled: str | None = None
        self._times: list[float] = []

    def note(self, began: float, error: BaseException | None = None) -> None:
        """Record an attempt to collect evidence. Pass ``error`` if the attempt failed.

        ``began`` is the monotonic time at which the attempt started.
        """
        self._times = [min([began, *self._times]), time.monotonic()]
        if error is None:
            self._ok += 1
        else:
            self._failed += 1
            self._timeouts += getattr(error, "timeout", False)
            self.error = self.error or describe(error)

    def settle(self, status: str, error: str | None = None) -> None:
        """Set the final status, such as "skipped", overriding the result of the attempts."""
        self._settled, self.error = status, error or self.error

    def status(self) -> str:
        """Summarize all attempts as "ok", "partial", "failed", "timeout" or "skipped".

        A status that was set explicitly with :meth:`settle` takes precedence.
        """
        if self._settled:
            return self._settled
        if not self._failed:
            return "ok" if self._ok else "skipped"
        if self._ok:
            return "partial"
        if self.error == NOT_RECORDED:
            return "skipped"
        return "timeout" if self._timeouts == self._failed else "failed"

    def row(self, host: str) -> dict[str, Any]:
        """Return the status, duration, files and error as an entry for collectors.json."""
        return {
            "name": self.name,
            "host": host,
            "status": self.status(),
            "duration_s": round(self._times[1] - self._times[0], 3) if self._times else 0.0,
            "files": sorted(self.files),
            "error": self.error,
        }


class Evidence:
    """A thread-safe writer for the evidence directory of a run.

    File names passed to the methods are relative to this directory.
    """

    def __init__(self, directory: str) -> None:
        self._directory = directory
        self._tallies: dict[str, Tally] = {}
        self._rows: dict[str, IO[bytes]] = {}
        self._lock = threading.Lock()

    def path(self, name: str) -> str:
        """Return the full path for an evidence file, creating its subdirectory if necessary.

        Raises OSError if the evidence directory itself has been deleted.
        """
        os.stat(self._directory)
        full = os.path.join(self._directory, name)
        os.makedirs(os.path.dirname(full), exist_ok=True)
        return full

    def tally(self, collector: str) -> Tally:
        """Get or create the success and failure counts for a kind of evidence, such as "health"."""
        return self._tallies.setdefault(collector, Tally(collector))

    def tallies(self) -> list[Tally]:
        """Return the :class:`Tally` for each kind of evidence, sorted by name."""
        return [self._tallies[name] for name in sorted(self._tallies)]

    def add_row(self, collector: str, row: dict[str, Any]) -> None:
        """Append a row to <collector>.jsonl, without buffering."""
        name = collector + ".jsonl"
        line = compact_json(row).encode() + b"\n"
        with self._lock:
            if name not in self._rows:
                self._rows[name] = open(self.path(name), "ab")
            self._rows[name].write(line)
            self._rows[name].flush()
        self.tally(collector).files.add(name)

    def add_file(self, collector: str, name: str, content: bytes) -> None:
        """Write an evidence file and add its name to the file list of ``collector``."""
        write_atomic(self.path(name), content)
        self.tally(collector).files.add(name)

    def add_error(self, collector: str, name: str, error: BaseException, began: float) -> None:
        """Record that the file ``name`` could not be collected.

        The error message is written to ``<name>.err``, and a failed attempt is counted for
        ``collector``. ``began`` is the monotonic time at which the attempt started.
        """
        self.tally(collector).note(began, error)
        self.add_file(collector, name + ".err", describe(error).encode() + b"\n")

    def store(self, collector: str, name: str, fetch: Callable[[], bytes]) -> bool:
        """Call ``fetch()``, save its result in the file ``name``, and return True.

        If the request or the write fails, save the error in ``<name>.err`` and return False.
        """
        began = time.monotonic()
        try:
            self.add_file(collector, name, fetch())
        except (RequestError, OSError) as error:
            self.add_error(collector, name, error, began)
            return False
        self.tally(collector).note(began)
        return True

    def close(self) -> None:
        """Close all open JSON Lines files. A later :meth:`add_row` call reopens its file."""
        with self._lock:
            while self._rows:
                self._rows.popitem()[1].close()
