"""Remote tasks that install the collector, download its evidence and clean up the host.

To run a task, the controller pipes this file into Python on the host, followed by a call to
:func:`main`. The tasks therefore work even if the collector is missing or damaged, and their
arguments never pass through a shell.

This file is sent on its own, so it must not import other modules of the package.
"""

from __future__ import annotations

import base64
import os
import shutil
import sys
import time
from contextlib import suppress

PROGRAM = "collector.pyz"
"""The collector's file in its directory."""

NOTHING = "nothing"
"""The output of :func:`pack` on a host that has no evidence."""


def make(out: str) -> None:
    """Create the collector's directory ``out``, including any missing parent directories.

    The topmost new directory is recorded in the file ``made``, so that :func:`remove` knows which
    parents to delete.
    """
    first = out
    while not os.path.exists(os.path.dirname(first)):
        first = os.path.dirname(first)
    os.makedirs(out, exist_ok=True)
    _write(f"{out}/made", os.fsencode(f"{first}\n"))


def start(out: str, program: bytes, spec: str) -> None:
    """Install the collector and start it in the background."""
    make(out)
    _write(f"{out}/spec.json", spec.encode())
    _run(out, program, "start", f"{out}/spec.json")


def await_end(out: str, seconds: int) -> None:
    """Wait for the collector to finish, and then print its state.json.

    ``seconds`` is the timeout. The state is also printed if the timeout expires.
    """
    end = time.monotonic() + seconds
    while b'"done":true' not in (state := _read(f"{out}/state.json")) and time.monotonic() < end:
        time.sleep(0.1)
    sys.stdout.buffer.write(state)


def pack(out: str, program: bytes, reason: str) -> None:
    """Stop the collector if necessary, and pack its evidence into ``<out>/evidence.tar.gz``.

    ``program`` is the collector's zipapp, which is reinstalled if it is missing or incomplete.
    ``reason`` is recorded if the collector has to be stopped. The task prints the archive's size
    and checksum as JSON, or "nothing" if the host has no evidence.
    """
    if os.path.isdir(f"{out}/evidence"):
        _run(out, program, "pack", out, f"{out}/evidence.tar.gz", reason)
    sys.stdout.write(NOTHING)


def send(out: str, offset: int, length: int) -> None:
    """Read ``length`` bytes at ``offset`` from the evidence archive and print them as Base64."""
    with open(f"{out}/evidence.tar.gz", "rb") as source:
        source.seek(offset)
        sys.stdout.buffer.write(base64.b64encode(source.read(length)))


def remove(out: str) -> None:
    """Delete the collector's directory and any empty parents that :func:`make` created."""
    above = os.path.dirname(out)
    first, whole, _ = os.fsdecode(_read(f"{out}/made")).partition("\n")
    top = first if whole else os.path.dirname(os.path.dirname(above))
    if os.path.lexists(out):
        shutil.rmtree(out)
    with suppress(OSError):
        while len(above) >= max(2, len(top)):
            with suppress(FileNotFoundError):
                os.rmdir(above)
            above = os.path.dirname(above)


def _run(out: str, program: bytes, *words: str) -> None:
    """Replace this process with the collector, writing its zipapp first if that is incomplete."""
    file = f"{out}/{PROGRAM}"
    if len(_read(file)) != len(program):
        _write(file, program)
    os.execv(sys.executable, [sys.executable, file, *words])


def _read(file: str) -> bytes:
    with suppress(OSError), open(file, "rb") as source:
        return source.read()
    return b""


def _write(file: str, data: bytes) -> None:
    with open(file, "wb") as target:
        target.write(data)


def main(task: str, *arguments: object) -> None:
    """Run the named task. On an OSError, such as a full disk, exit with a one-line message."""
    os.umask(0o077)
    try:
        globals()[task](*arguments)
    except OSError as error:
        sys.exit(f"collector: {error}")
