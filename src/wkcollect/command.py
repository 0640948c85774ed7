"""Implements the collector's ``start``, ``stop`` and ``pack`` commands.

The commands still work if the PID file or the state file is damaged. They detect a running
collector by the lock on its directory, and ``pack`` archives whatever evidence it finds on disk.
"""

from __future__ import annotations

import fcntl
import gzip
import hashlib
import json
import logging
import os
import signal
import tarfile
import time
import zlib
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from typing import Any

from wkcollect import counts
from wkcollect.collector import Collector
from wkcollect.evidence import (
    PARTIAL,
    Evidence,
    Reserve,
    compact_json,
    read_json,
    replacing,
    write_atomic,
)

ENDED = "the collector was ended by a signal"
#: Seconds for scrapes, heap dumps and logs after a stop.
_FINISH_SECONDS = 90.0
_PACKED = ("evidence", "collectors.json", "collector.log", "state.json")


class CommandError(Exception):
    """Raised when the collector's ``start``, ``stop`` or ``pack`` command fails."""


def start(spec_file: str) -> str:
    """Start the collector in the background and return JSON such as ``{"pid":123}``.

    ``spec_file`` is the collector's JSON configuration. The collector is a fork of this process, so
    it keeps working if its program file is deleted.

    Raises CommandError if the output directory was already used or the collector fails to start.
    """
    with open(spec_file, encoding="utf-8") as source:
        spec = json.load(source)
    out = spec["out_dir"] = os.path.abspath(spec["out_dir"])
    if _running(out):
        raise CommandError(f"a collector already runs in {out}: stop it first")
    if has_evidence(out):
        raise CommandError(f"{out} contains an earlier run: use another out_dir")
    os.makedirs(out, exist_ok=True)
    reader, writer = os.pipe()
    with _locked(out, fcntl.LOCK_EX):
        os.mkdir(os.path.join(out, "evidence"))
        if os.fork() == 0:
            try:
                os.close(reader)
                _detach(spec, writer)
            except BaseException:
                logging.exception("the collector ended")
            finally:
                # Does not wait for threads, which may still be in a request.
                os._exit(1)
    os.close(writer)
    with os.fdopen(reader, "rb") as pipe:
        answer = pipe.read().decode()
    if not answer:
        raise CommandError(f"the collector did not start, see {out}/collector.log")
    return answer


def _detach(spec: dict[str, Any], writer: int) -> None:
    """Detach from the session and the terminal, then collect."""
    out = spec["out_dir"]
    os.setsid()
    os.chdir("/")
    log = os.open(os.path.join(out, "collector.log"), os.O_WRONLY | os.O_CREAT | os.O_APPEND, 0o600)
    for number, file in enumerate((os.open(os.devnull, os.O_RDWR), log, log)):
        os.dup2(file, number)
    # Unlike print, logging ignores write errors, such as a full disk.
    logging.Formatter.converter = time.gmtime
    logging.basicConfig(format="%(asctime)s UTC %(message)s", level=logging.INFO)
    # Set signal handlers before the pid is published.
    signal.signal(signal.SIGINT, signal.SIG_IGN)
    signal.signal(signal.SIGHUP, signal.SIG_IGN)
    collector = Collector(spec)
    signal.signal(signal.SIGTERM, lambda _signum, _frame: collector.run.stop(ENDED))
    mark = {"pid": os.getpid()}
    write_atomic(os.path.join(out, "pid"), compact_json(mark).encode())
    collector.publish()
    os.write(writer, compact_json(mark).encode())
    os.close(writer)
    collector.collect()


@contextmanager
def _locked(directory: str, how: int) -> Iterator[None]:
    """Hold a ``flock`` on a directory. A process that is forked meanwhile keeps it."""
    file = os.open(directory, os.O_RDONLY)
    try:
        fcntl.flock(file, how)
        yield
    finally:
        os.close(file)


def _running(out: str) -> bool:
    try:
        with suppress(FileNotFoundError), _locked(out, fcntl.LOCK_SH | fcntl.LOCK_NB):
            pass
    except BlockingIOError:
        return True
    return False


def has_evidence(out: str) -> bool:
    """Return whether a collector was ever started in this directory."""
    return os.path.isdir(os.path.join(out, "evidence"))


def stop(out: str, reason: str) -> str:
    """Ask the collector in the directory ``out`` to finish early, without waiting for it.

    Returns the JSON text ``{"alive":true}`` if the collector is still running, and
    ``{"alive":false}`` otherwise.
    """
    if not os.path.isdir(out):
        raise CommandError(f"no such directory: {out}")
    path = os.path.join(out, "stop")
    try:
        if not os.path.exists(path):  # The first reason is kept.
            write_atomic(path, reason.encode("utf-8", "replace")[:300])
    except OSError:
        # The disk is full: send a signal instead.
        mark = read_json(os.path.join(out, "pid"))
        if mark and _running(out):
            with suppress(ProcessLookupError):
                os.kill(mark["pid"], signal.SIGTERM)
    return compact_json({"alive": _running(out)})


def pack(out: str, tar_file: str, reason: str) -> str:
    """Pack the evidence from the directory ``out`` into a tar.gz archive.

    If the collector is still running, it is stopped first, and ``reason`` is recorded as the cause.
    If a complete archive already exists, it is reused so that an interrupted download can resume.

    Returns JSON with the archive's size (``bytes``) and checksum (``sha256``).
    """
    end = time.monotonic() + _FINISH_SECONDS
    while _running(out):
        if time.monotonic() > end:
            raise CommandError(f"the collector did not finish within {_FINISH_SECONDS:.0f} s")
        stop(out, reason)
        time.sleep(0.2)
    state = _state(out)
    window_file = os.path.join(out, "evidence", "window.json")
    reserve = Reserve(out)
    # The pack command of an interrupted controller may still be at work.
    with _locked(os.path.join(out, "evidence"), fcntl.LOCK_EX):
        if read_json(window_file) is None and "window" in state:
            window = compact_json(_last_window(state)).encode()
            reserve.use(lambda: write_atomic(window_file, window))
        if not _intact(tar_file):
            reserve.use(lambda: _add_counts(out))
            reserve.use(lambda: _archive(out, tar_file))
    total = hashlib.sha256()
    with open(tar_file, "rb") as source:
        for block in iter(lambda: source.read(1 << 20), b""):
            total.update(block)
    return compact_json({"bytes": os.path.getsize(tar_file), "sha256": total.hexdigest()})


def _add_counts(out: str) -> None:
    """Add the execution counts, which the nodes write only when they exit."""
    spec = read_json(os.path.join(out, "spec.json")) or {}
    evidence = Evidence(os.path.join(out, "evidence"))
    counts.collect(evidence, spec.get("nodes") or [])
    path = os.path.join(out, "collectors.json")
    if evidence.tallies() and (report := read_json(path)):
        rows = [row for row in report["collectors"] if row["name"] != counts.NAME]
        report["collectors"] = [*rows, evidence.tally(counts.NAME).row(spec["host"])]
        write_atomic(path, compact_json(report).encode())


def _last_window(state: dict[str, Any]) -> dict[str, Any]:
    """Return window.json from a collector's last state.json."""
    window, reason = dict(state["window"]), f"the collector died in phase {state['phase']}"
    if state["done"]:
        return window
    if window["start"] and not window["end"]:
        window["end"] = state["sample_time"]
    return {**window, "valid": False, "reason": reason, "interrupted": reason}


def _intact(tar_file: str) -> bool:
    """Return whether an archive is complete, which it may not be after a power failure."""
    with suppress(OSError, EOFError, zlib.error), gzip.open(tar_file) as archive:
        return archive.seek(0, os.SEEK_END) > 0
    return False


def _archive(out: str, tar_file: str) -> None:
    def complete(member: tarfile.TarInfo) -> tarfile.TarInfo | None:
        return None if member.name.endswith(PARTIAL) else member

    with replacing(tar_file) as file, tarfile.open(None, "w:gz", file, compresslevel=1) as archive:
        for name in _PACKED:
            if os.path.exists(os.path.join(out, name)):
                archive.add(os.path.join(out, name), name, filter=complete)


def _state(out: str) -> dict[str, Any]:
    """Return state.json, empty if it is damaged. Raises CommandError without evidence."""
    if not has_evidence(out):
        raise CommandError(f"nothing was collected in {out}")
    state = read_json(os.path.join(out, "state.json"))
    return state if isinstance(state, dict) else {}
