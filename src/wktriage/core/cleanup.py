"""Cleans up after a block of code, even if this process is killed inside it.

On Ctrl-C, Ansible kills the process of a task, and no ``finally`` runs. So the cleanup is left to a
shell that waits for a pipe to close, which happens however this process ends.
"""

from __future__ import annotations

import ctypes
import os
import signal
import subprocess
import sys
from collections.abc import Iterator
from contextlib import AbstractContextManager, contextmanager
from contextvars import ContextVar
from pathlib import Path

PR_SET_PDEATHSIG = 1

_OUTER_PIPES: ContextVar[tuple[int, ...]] = ContextVar("outer_pipes", default=())


@contextmanager
def afterwards(script: str, *arguments: str | Path) -> Iterator[int]:
    """Run a shell script when the block or this process ends; yield the shell's process group.

    The arguments are ``$1``, ``$2`` and so on. Scripts of nested blocks run from the inside out.
    Their errors are ignored.
    """
    reader, writer = os.pipe()
    outer = _OUTER_PIPES.get()
    with subprocess.Popen(
        ["/bin/sh", "-c", f"trap '' HUP INT TERM; read -r _; {script}", "sh", *arguments],
        stdin=reader,
        stdout=subprocess.DEVNULL,
        stderr=subprocess.DEVNULL,
        # The outer shells go on waiting while this one holds their pipes.
        pass_fds=outer,
        process_group=0,
    ) as shell:
        os.close(reader)
        _OUTER_PIPES.set((*outer, writer))
        try:
            yield shell.pid
        finally:
            _OUTER_PIPES.set(outer)
            os.close(writer)


def process_group() -> AbstractContextManager[int]:
    """Yield a new process group, whose processes are killed when the block or this process ends."""
    return afterwards("kill -s KILL 0")


def signal_after_parent(parent: int, number: signal.Signals) -> None:
    """Arrange for this process to receive a signal when its parent, with pid ``parent``, exits.

    If the parent has already exited, the signal is raised immediately. A later exit is detected
    only on Linux (PR_SET_PDEATHSIG). That setting survives ``exec`` and is not inherited by
    children.
    """
    if sys.platform == "linux":
        ctypes.CDLL(None).prctl(PR_SET_PDEATHSIG, int(number))
    if os.getppid() != parent:
        signal.raise_signal(number)
