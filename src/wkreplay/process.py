"""Starts and stops a replay in the background, by its pidfile."""

from __future__ import annotations

import contextlib
import os
import re
import shutil
import signal
import subprocess
import time
from pathlib import Path

from wkreplay.errors import ReplayError
from wkreplay.files import read_object, write_object

MARKER = ".wktriage-replay"
_SERVES = re.compile(r"wkreplay\S* serve ")
PATIENCE_SECONDS = 60.0
"""A busy host may need many seconds to start a process."""


def create(directory: Path) -> None:
    """Create a replay's directory with this program in it; an earlier replay there is removed.

    Raises ReplayError for an existing directory without the marker file.
    """
    packed = Path(__file__).resolve().parents[1]
    if not packed.is_file():
        raise ReplayError("only the packed program (wkreplay.pyz) can create its own directory")
    remove(directory)
    directory.mkdir(parents=True)
    (directory / MARKER).write_text("recorded incident, served by the WuKongIM triage harness\n")
    shutil.copyfile(packed, directory / "wkreplay.pyz")


def remove(directory: Path) -> str:
    """Stop the replay of a directory and remove the directory; return what was done.

    Raises ReplayError for a directory without the marker file.
    """
    if not directory.exists() and not directory.is_symlink():
        return "nothing there"
    marker = directory / MARKER
    if directory.is_symlink() or not marker.is_file() or marker.is_symlink():
        raise ReplayError(f"{directory} has no file {MARKER}: remove it, or use another directory")
    stop(directory / "replay.pid")
    shutil.rmtree(directory)
    return "removed"


def detach(pidfile: Path) -> None:
    """Fork into the background. The function returns only in the child process.

    The calling process waits for the pidfile, prints it and exits, or fails after a timeout.
    """
    log = pidfile.with_suffix(".log")
    if os.fork():
        deadline = time.monotonic() + PATIENCE_SECONDS
        while time.monotonic() < deadline:
            if pidfile.exists():
                os.write(1, pidfile.read_bytes())
                os._exit(0)
            time.sleep(0.05)
        os.write(2, f"replay: did not start, see {log}\n".encode())
        os._exit(2)
    os.setsid()
    out = os.open(str(log), os.O_WRONLY | os.O_CREAT | os.O_TRUNC, 0o644)
    for number, file in enumerate((os.open(os.devnull, os.O_RDONLY), out, out)):
        os.dup2(file, number)


def begin_file(pidfile: Path) -> Path:
    """Return the path of the file with the start time, for which a replay waits."""
    return pidfile.with_suffix(".begin")


def forget(pidfile: Path) -> None:
    """Remove the pidfile and the begin file."""
    pidfile.unlink(missing_ok=True)
    begin_file(pidfile).unlink(missing_ok=True)


def running(pidfile: Path) -> int | None:
    """Return the pid in the file if that is a running replay, else None."""
    pid = read_object(pidfile).get("pid")
    if not isinstance(pid, int) or pid <= 1:
        return None
    with contextlib.suppress(OSError):
        shown = subprocess.run(
            ["ps", "-ww", "-o", "args=", "-p", str(pid)], stdout=subprocess.PIPE, check=False
        ).stdout.decode("utf-8", "replace")
        return pid if _SERVES.search(shown) and str(pidfile) in shown else None
    return None


def begin(pidfile: Path, start_at: float) -> None:
    """Start the clock of a waiting replay at ``start_at`` (epoch seconds).

    Does nothing if it has started already. Raises ReplayError when there is none.
    """
    deadline = time.monotonic() + PATIENCE_SECONDS
    while running(pidfile) and time.monotonic() < deadline:
        if not begin_file(pidfile).exists():
            write_object(begin_file(pidfile), {"start_at": start_at})
        if "shift_ms" in read_object(pidfile):
            return
        time.sleep(0.02)
    raise ReplayError(f"no replay is waiting at {pidfile}; create the stack first")


def stop(pidfile: Path) -> str:
    """Stop the replay with this pidfile. Return "stopped" or "not running"."""
    pid = running(pidfile)
    for number in (signal.SIGTERM, signal.SIGKILL) if pid else ():
        deadline = time.monotonic() + 5
        with contextlib.suppress(ProcessLookupError):
            os.kill(pid or 0, number)
        while running(pidfile) and time.monotonic() < deadline:
            time.sleep(0.05)
        if not running(pidfile):
            break
    forget(pidfile)
    return "stopped" if pid else "not running"
