# Copyright (c) the WuKongIM triage harness authors
# SPDX-License-Identifier: Apache-2.0
"""A small process supervisor for WuKongIM nodes and load generators.

Ansible modules import this file. It is also installed on each host as a script that you can run,
for example, as ``wk_supervisor.py restart DIRECTORY``.

Each supervised process has its own directory with these files:

- ``process.json`` contains the command line and the environment.
- ``output.log`` receives standard output and standard error.
- ``wanted`` exists for as long as the process should be kept running.
- ``restarts`` grows by one byte each time the process exits unexpectedly.
- ``pid`` contains the process ID. It is locked while the process or its supervisor is alive.

This module must use only the Python 3.8 standard library.
"""

from __future__ import annotations

import contextlib
import fcntl
import hashlib
import json
import os
import shutil
import signal
import subprocess
import sys
import time
from collections.abc import Iterator
from typing import Any

MARKER = ".wktriage-processes"
PROGRAM = "wk_supervisor.py"
POLL_SECONDS = 0.05
RESTART_SECONDS = 1.0
KILL_SECONDS = 10.0
#: Variables of the host that processes inherit. Nodes refuse to start with unknown WK_* variables.
PASSED = ("HOME", "LANG", "LC_ALL", "PATH", "TMPDIR", "TZ")


class ProcessError(Exception):
    """Raised when a supervised process cannot be started, signaled, stopped or removed."""


def is_locked(path: str) -> bool:
    """Return whether a file exists and some process holds an exclusive ``flock`` on it."""
    try:
        with contextlib.suppress(FileNotFoundError), open(path, "rb") as file:
            fcntl.flock(file, fcntl.LOCK_SH | fcntl.LOCK_NB)
    except BlockingIOError:
        return True
    return False


class Process:
    """A supervised node or load generator whose state is stored in a directory."""

    def __init__(self, directory: str) -> None:
        self.directory = os.path.abspath(directory)
        self.name = os.path.basename(self.directory)
        self.log_file = self.path("output.log")

    def path(self, name: str) -> str:
        """Return the path of the file ``name`` in this process's directory."""
        return os.path.join(self.directory, name)

    def spec(self) -> dict[str, Any]:
        """Read process.json, which contains ``argv``, ``env`` and ``stop_seconds``.

        Raises ProcessError if the file is missing or invalid.
        """
        try:
            with open(self.path("process.json"), encoding="utf-8") as source:
                return dict(json.load(source))
        except (OSError, ValueError) as exc:
            raise ProcessError("%s has no process: %s" % (self.directory, exc)) from None

    def alive(self) -> bool:
        """Return whether the process or its supervisor is running."""
        return is_locked(self.path("pid"))

    def pid(self) -> int | None:
        """Return the process ID, or None if the process is not running."""
        with contextlib.suppress(OSError, ValueError), open(self.path("pid")) as pid:
            return int(pid.read()) if self.alive() else None
        return None

    def state(self) -> str:
        """Return the state of the process, which is "running", "paused" or "exited"."""
        pid, letter = self.pid(), ""
        if pid is not None and os.path.isdir("/proc/self"):
            with contextlib.suppress(OSError), open("/proc/%d/stat" % pid) as stat:
                letter = stat.read().rpartition(") ")[2][:1]
        elif pid is not None:  # macOS
            letter = subprocess.getoutput("ps -o state= -p %d" % pid).strip()[:1]
        return {"": "exited", "Z": "exited", "T": "paused"}.get(letter.upper(), "running")

    @contextlib.contextmanager
    def _turn(self) -> Iterator[None]:
        """Let one caller at a time start or stop the process, so that it has one supervisor."""
        directory = os.open(self.directory, os.O_RDONLY)
        try:
            fcntl.flock(directory, fcntl.LOCK_EX)
            yield
        finally:
            os.close(directory)

    def start(self, secrets: dict[str, str] | None = None) -> bool:
        """Start the process and return True, or return False if it is already running.

        ``secrets`` contains extra environment variables that are never written to disk.

        Raises ProcessError if the program cannot be executed. A crash right after the start does
        not raise an error, because wktriage should go on to diagnose that crash.
        """
        with self._turn():
            if self.alive():
                return False
            self._launch(secrets or {})
        return True

    def _launch(self, secrets: dict[str, str]) -> None:
        program = os.path.join(os.path.dirname(self.directory), PROGRAM)
        done = subprocess.run(
            [sys.executable, "-S", program, "supervise", self.directory],
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            start_new_session=True,
            cwd="/",
            env=dict({name: os.environ[name] for name in PASSED if name in os.environ}, **secrets),
            check=False,
        )
        if done.stdout:
            output = done.stdout.decode("utf-8", "replace").strip()
            raise ProcessError("%s did not start: %s" % (self.name, output.splitlines()[-1]))

    def supervise(self) -> None:
        """Fork a supervisor that runs the program and restarts it whenever it exits.

        In the parent process, this method returns immediately. The supervisor closes its original
        standard output after starting the program, so the launcher can wait for end-of-file. Call
        :meth:`begin_stop` to end the restarts.
        """
        spec = self.spec()
        if os.fork():
            return
        # Its output and its files may contain secrets.
        os.umask(0o077)
        wanted = self.path("wanted")
        lock = os.open(self.path("pid"), os.O_RDWR | os.O_CREAT, 0o600)
        with open(self.log_file, "ab", 0) as log:
            fcntl.flock(lock, fcntl.LOCK_EX)
            open(wanted, "w").close()
            while os.path.exists(wanted):
                child = subprocess.Popen(
                    spec["argv"],
                    cwd=self.directory,
                    env=dict(os.environ, **spec["env"]),
                    stdin=subprocess.DEVNULL,
                    stdout=log,
                    stderr=log,
                    start_new_session=True,
                    pass_fds=[lock],
                )
                # Overwritten in place, which works even on a full disk.
                os.pwrite(lock, b"%-10d\n" % child.pid, 0)
                os.dup2(log.fileno(), 1)
                os.dup2(log.fileno(), 2)
                code = child.wait()
                os.pwrite(lock, b" " * 10, 0)
                with contextlib.suppress(OSError):
                    log.write(b"wktriage: pid %d ended with status %d\n" % (child.pid, code))
                if os.path.exists(wanted):
                    # Its size changes even on a full disk, as no block is written.
                    with contextlib.suppress(OSError), open(self.path("restarts"), "ab") as count:
                        count.truncate(count.tell() + 1)
                end = time.monotonic() + RESTART_SECONDS
                while time.monotonic() < end and os.path.exists(wanted):
                    time.sleep(POLL_SECONDS)

    def send(self, number: int) -> None:
        """Send a signal to the process and its children.

        Raises ProcessError if the process is not running.
        """
        pid = self.pid()
        try:
            if pid is not None:
                os.killpg(pid, number)
                return
        except ProcessLookupError:
            pass
        raise ProcessError("%s does not run" % self.name)

    def begin_stop(self, number: int = signal.SIGTERM) -> None:
        """Signal the process to end, and tell its supervisor not to restart it."""
        with contextlib.suppress(FileNotFoundError), self._turn():
            os.remove(self.path("wanted"))
        with contextlib.suppress(ProcessError):
            self.send(number)
            # A frozen process only reacts to SIGCONT and SIGKILL.
            self.send(signal.SIGCONT)

    def finish_stop(self) -> None:
        """Wait for the process to exit after a call to :meth:`begin_stop`.

        The process is killed if it takes longer than the ``stop_seconds`` in its process.json.
        Raises ProcessError if even SIGKILL does not end the process.
        """
        end = time.monotonic() + self.spec()["stop_seconds"]
        kill = end + KILL_SECONDS
        while self.alive():
            if time.monotonic() > kill:
                raise ProcessError("%s (pid %s) can't be ended" % (self.name, self.pid()))
            if time.monotonic() > end:
                with contextlib.suppress(ProcessError):
                    self.send(signal.SIGKILL)
            time.sleep(POLL_SECONDS)


def write(path: str, text: str, mode: int = 0o644) -> None:
    """Write a text file atomically. The caller must hold the cluster's lock."""
    fresh = path + ".new"
    with open(os.open(fresh, os.O_WRONLY | os.O_CREAT | os.O_TRUNC, mode), "w") as out:
        out.write(text)
    os.replace(fresh, path)


# --- all processes of a stack on this host --------------------------------------------------


def make_directory(top: str) -> None:
    """Create the directory ``top`` and add a file that marks it as owned by wktriage.

    Missing parent directories are also created. The marker file records where the new directories
    begin, so that :func:`remove_directory` can delete them again.
    """
    first = os.path.abspath(top)
    while not os.path.lexists(os.path.dirname(first)):
        first = os.path.dirname(first)
    os.makedirs(top, mode=0o700)
    write(os.path.join(top, MARKER), first)


def remove_directory(top: str) -> None:
    """Delete a directory that :func:`make_directory` created.

    Parent directories that were created with it are also deleted if they are empty. Raises
    ProcessError if the directory lacks wktriage's marker file.
    """
    check_ours(top)
    with open(os.path.join(top, MARKER), encoding="utf-8", errors="replace") as source:
        first = source.read(4096)
    shutil.rmtree(top)
    above = os.path.dirname(os.path.abspath(top))
    with contextlib.suppress(OSError):
        while first and (above + "/").startswith(first + "/"):
            os.rmdir(above)
            above = os.path.dirname(above)


def install(top: str) -> None:
    """Copy this module into the directory ``top``, so that it can be run as a script.

    The source is read through the module loader, because Ansible ships modules in a zip file.
    """
    loader: Any = sys.modules[__name__].__loader__
    write(os.path.join(top, PROGRAM), loader.get_data(__file__).decode("utf-8"))


def check_ours(top: str) -> None:
    """Raise ProcessError unless the directory ``top`` contains wktriage's marker file."""
    marker = os.path.join(top, MARKER)
    if os.path.islink(top) or os.path.islink(marker) or not os.path.isfile(marker):
        raise ProcessError(
            "%s has no file %s, so it was not removed. wktriage only removes directories "
            "that it created." % (top, MARKER)
        )


def processes(top: str) -> list[Process]:
    """Return all processes that are defined in the cluster directory ``top``, running or not."""
    names = sorted(os.listdir(top)) if os.path.isdir(top) else []
    found = [Process(os.path.join(top, name)) for name in names]
    return [process for process in found if os.path.isfile(process.path("process.json"))]


def sha256_of(path: str) -> str:
    """Return the SHA-256 hex digest of a file. Raises OSError if the file cannot be read."""
    digest = hashlib.sha256()
    with open(path, "rb") as source:
        for piece in iter(lambda: source.read(1 << 20), b""):
            digest.update(piece)
    return digest.hexdigest()


def check_programs(ours: list[Process]) -> None:
    """Raise ProcessError if the binary of any process no longer matches its recorded SHA-256."""
    for program, sha256 in {(s["argv"][0], s["sha256"]) for s in map(Process.spec, ours)}:
        if sha256 is not None and sha256_of(program) != sha256:
            raise ProcessError("%s has changed since it was checked: start the run again" % program)


def forbid_starts(top: str) -> None:
    """Prevent new processes from starting by deleting the supervisor script from ``top``.

    Call this function before stopping a cluster. Otherwise, a leftover task from an interrupted
    playbook could start a process during the shutdown.
    """
    with contextlib.suppress(OSError):
        os.remove(os.path.join(top, PROGRAM))


def remove(top: str) -> bool:
    """Stop all processes in the cluster directory ``top``, and then delete the directory.

    Returns False if the directory did not exist.
    """
    if not os.path.lexists(top):
        return False
    check_ours(top)
    forbid_starts(top)
    ours = processes(top)
    for process in ours:
        process.begin_stop()
    for process in ours:
        process.finish_stop()
        # The file with which a killed lab run has filled a volume.
        with contextlib.suppress(OSError), open(process.path("filled")) as note:
            os.remove(note.read())
    remove_directory(top)
    return True


VERBS = ("start", "stop", "kill", "restart", "pause", "unpause", "state")


def act(verb: str, directory: str) -> None:
    """Apply a command, such as ``stop`` or ``pause``, to the process defined in ``directory``.

    Raises ProcessError if the command fails.
    """
    process = Process(directory)
    if verb in ("stop", "kill", "restart"):
        process.begin_stop(signal.SIGKILL if verb == "kill" else signal.SIGTERM)
        process.finish_stop()
    if verb in ("start", "restart"):
        process.start()
    if verb in ("pause", "unpause"):
        process.send(signal.SIGSTOP if verb == "pause" else signal.SIGCONT)
    if verb == "state":
        sys.stdout.write("%s %s\n" % (process.state(), process.pid()))
    if verb == "supervise":
        process.supervise()


def main(argv: list[str]) -> int:
    """Run ``wk_supervisor.py VERB DIRECTORY`` and return the exit status."""
    if len(argv) != 2 or argv[0] not in (*VERBS, "supervise"):
        sys.stderr.write("usage: %s VERB DIRECTORY, VERB is %s\n" % (PROGRAM, ", ".join(VERBS)))
        return 2
    try:
        act(*argv)
    except (ProcessError, OSError) as exc:
        sys.stderr.write("%s\n" % exc)
        return 1
    return 0


if __name__ == "__main__":
    raise SystemExit(main(sys.argv[1:]))
