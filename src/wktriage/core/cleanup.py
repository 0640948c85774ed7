"""Runs cleanup commands even if the current process is killed.

On Ctrl-C, Ansible kills the process of a task, so ``finally`` blocks do not run. This module
therefore starts a separate shell that waits on a pipe. When the process dies, the operating system
closes the pipe, and the shell runs the cleanup commands.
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
    """Run a cleanup shell script when the ``with`` block exits or this process dies.

    The script receives the arguments as ``$1``, ``$2`` and so on. Errors in the script are ignored.
    If blocks are nested, the innermost script runs first.

    Yields:
        The process group id of the shell that will run the script.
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
    """Return a context manager that creates a process group and yields the group's id.

    All processes in the group are killed when the ``with`` block exits or this process dies.
    """
    return afterwards("kill -s KILL 0")


def signal_after_parent(parent: int, number: signal.Signals) -> None:
    """Arrange for this process to receive a signal when its parent process exits.

    ``parent`` is the process id of the parent. If the parent has already exited, the signal is
    raised immediately. Detecting a later exit requires PR_SET_PDEATHSIG, which is available only on
    Linux. The request stays active after ``exec``, but child processes do not inherit it.
    """
    if sys.platform == "linux":
        ctypes.CDLL(None).prctl(PR_SET_PDEATHSIG, int(number))
    if os.getppid() != parent:
        signal.raise_signal(number)
