"""Writes the evidence of a run, and records the result of each collector."""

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
    """Open a file that replaces ``path`` once it is complete. Raises OSError.

    Each writer has a file of its own, so two at once never mix their contents.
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
    """Write a file so that readers see all of it or nothing. Raises OSError."""
    with replacing(path) as handle:
        handle.write(data)


def read_json(path: str) -> Any:
    """Return the JSON document in a file, or None."""
    with suppress(OSError, ValueError), open(path, "rb") as handle:
        return parse_json(handle.read())
    return None


def compact_json(document: Any) -> str:
    """Return ASCII JSON on one line."""
    return json.dumps(document, separators=(",", ":"))


class Reserve:
    """Disk space that is reserved for the end of the run, in case the disk fills up."""

    def __init__(self, directory: str) -> None:
        self._path = os.path.join(directory, "reserve")

    def keep(self) -> None:
        """Reserve the space, if there is any."""
        with suppress(OSError):
            write_atomic(self._path, b"\1" * RESERVE_BYTES)

    def use(self, write: Callable[[], Any]) -> None:
        """Call ``write``; if the disk is full, free the reserved space and try again."""
        try:
            write()
        except OSError as error:
            if error.errno not in FULL or not os.path.exists(self._path):
                raise
            os.remove(self._path)
            write()


class Tally:
    """The result of one collector: its attempts, files and status."""

    def __init__(self, name: str) -> None:
        self.name = name
        self.error: str | None = None
        self.files: set[str] = set()
        self._ok = self._failed = self._timeouts = 0
        self._settled: str | None = None
        self._times: list[float] = []

    def note(self, began: float, error: BaseException | None = None) -> None:
        """Count one attempt with its start (monotonic) and its error, if any."""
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
        """Return the status: the one set by ``settle``, or else from the attempts."""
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
        """Return the row for collectors.json."""
        return {
            "name": self.name,
            "host": host,
            "status": self.status(),
            "duration_s": round(self._times[1] - self._times[0], 3) if self._times else 0.0,
            "files": sorted(self.files),
            "error": self.error,
        }


class Evidence:
    """Writes files in one directory, from any thread; ``name`` is always relative to it."""

    def __init__(self, directory: str) -> None:
        self._directory = directory
        self._tallies: dict[str, Tally] = {}
        self._rows: dict[str, IO[bytes]] = {}
        self._lock = threading.Lock()

    def path(self, name: str) -> str:
        """Return the path of a file, after creating its folder. Raises OSError.

        If the evidence directory itself was deleted, it is not created again.
        """
        os.stat(self._directory)
        full = os.path.join(self._directory, name)
        os.makedirs(os.path.dirname(full), exist_ok=True)
        return full

    def tally(self, collector: str) -> Tally:
        """Return the tally of a collector; the first call creates it."""
        return self._tallies.setdefault(collector, Tally(collector))

    def tallies(self) -> list[Tally]:
        """Return all tallies by name."""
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
        """Write a file for a collector."""
        write_atomic(self.path(name), content)
        self.tally(collector).files.add(name)

    def add_error(self, collector: str, name: str, error: BaseException, began: float) -> None:
        """Write the reason for a missing file to <name>.err, and count the failed attempt."""
        self.tally(collector).note(began, error)
        self.add_file(collector, name + ".err", describe(error).encode() + b"\n")

    def store(self, collector: str, name: str, fetch: Callable[[], bytes]) -> bool:
        """Write the result of fetch(), or its error to <name>.err; return whether it succeeded."""
        began = time.monotonic()
        try:
            self.add_file(collector, name, fetch())
        except (RequestError, OSError) as error:
            self.add_error(collector, name, error, began)
            return False
        self.tally(collector).note(began)
        return True

    def close(self) -> None:
        """Close the JSON-lines files; adding a row opens its file again."""
        with self._lock:
            while self._rows:
                self._rows.popitem()[1].close()
