"""What the controller does on a host besides running the collector: install, fetch and remove it.

This file is sent to the host's Python as its standard input, followed by one call of :func:`main`.
So it works before the collector is there and after it was damaged, each task takes one
connection, and no argument passes a shell. It must import nothing of this package.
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
"""What a host without evidence prints."""


def make(out: str) -> None:
    """Create the collector's directory, and note the topmost new parent for its removal."""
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
    """Print the collector's state when it is done, or after so many seconds."""
    end = time.monotonic() + seconds
    while b'"done":true' not in (state := _read(f"{out}/state.json")) and time.monotonic() < end:
        time.sleep(0.1)
    sys.stdout.buffer.write(state)


def pack(out: str, program: bytes, reason: str) -> None:
    """Have the evidence packed. A collector that still runs is stopped with this reason."""
    if os.path.isdir(f"{out}/evidence"):
        _run(out, program, "pack", out, f"{out}/evidence.tar.gz", "--stop", reason)
    sys.stdout.write(NOTHING)


def send(out: str, offset: int, length: int) -> None:
    """Print a piece of the packed evidence, in Base64."""
    with open(f"{out}/evidence.tar.gz", "rb") as source:
        source.seek(offset)
        sys.stdout.buffer.write(base64.b64encode(source.read(length)))


def remove(out: str) -> None:
    """Remove the collector's directory, and empty parents that were created for it."""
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
    """Do the host task with this name. An error of the system, such as a full disk, is one line."""
    os.umask(0o077)
    try:
        globals()[task](*arguments)
    except OSError as error:
        sys.exit(f"collector: {error}")
