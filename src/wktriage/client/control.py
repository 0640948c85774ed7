"""Starts and stops the client's process, which runs in the background across several tasks.

The tasks of a playbook and the client communicate through files in the run's work directory.
"""

from __future__ import annotations

import fcntl
import subprocess
import sys
import time
from collections.abc import Callable
from pathlib import Path

import msgspec

from wkhost.wk_supervisor import is_locked
from wktriage.bundle import client_events as events
from wktriage.core.declarations import Declared
from wktriage.core.json_files import write_object
from wktriage.core.topology import Node
from wktriage.request.verification import ClientOptions

POLL_SECONDS = 0.1
START_SECONDS, FINISH_SECONDS, ABORT_SECONDS = 60.0, 90.0, 5.0
"""The longest waits for the client. Its own timeouts normally end each step much earlier."""


class ClientSpec(Declared, frozen=True):
    """What the client needs besides the plan. It ends when the process ``playbook_pid`` does.

    ``ssh`` has the login command of each remote host, and ``gateways`` the user's ``host:port``
    by node id.
    """

    nodes: tuple[Node, ...]
    playbook_pid: int
    ssh: dict[str, list[str]] = msgspec.field(default_factory=dict)
    gateways: dict[str, str] = msgspec.field(default_factory=dict)


class ClientProcess:
    """The verifying client of the run that has this work directory.

    The playbook creates the file ``fault_over`` after the last step of a fault, ``finishing`` to
    ask for the final reads, and ``aborting`` to end the client at once. The client creates
    ``sending`` when its users are connected, and ``recovery_over`` when the cluster has recovered
    or has missed the limit.
    """

    def __init__(self, work: Path) -> None:
        self.work = work
        self.plan = work / events.PLAN
        self.history = work / events.HISTORY
        self.faults = work / events.FAULTS
        directory = self.plan.parent
        self.spec, self.log = directory / "spec.json", directory / "output.log"
        self.fault_over = directory / "fault-over"
        self.finishing, self.aborting = directory / "finishing", directory / "aborting"
        self.sending, self.recovery_over = directory / "sending", directory / "recovery-over"

    def write_plan(self, options: ClientOptions) -> None:
        """Record what was requested. From then on, a verdict without a history cannot pass."""
        plan = events.ClientPlan(
            fault=options.fault,
            recovery_limit_seconds=options.recovery_limit,
            membership_changes=options.membership_changes,
        )
        write_object(self.plan, plan.as_dict())

    def start(self, spec: ClientSpec) -> None:
        """Start the client, and wait until it sends messages or has given up."""
        write_object(self.spec, spec.as_dict())
        # Without -P, Python would import from the current directory, which may be a stranger's.
        command = [sys.executable, "-P", "-m", "wktriage.client", str(self.work)]
        with self.log.open("wb") as log:
            # The client inherits this lock with its standard output, and holds it until it exits.
            fcntl.flock(log, fcntl.LOCK_EX)
            with self.log.open("ab") as errors:
                self._process = subprocess.Popen(
                    command,
                    stdin=subprocess.DEVNULL,
                    stdout=log,
                    stderr=errors,
                    start_new_session=True,
                )
        self._wait(START_SECONDS, self.sending.exists)
        if not self.sending.exists():
            self.abort()

    def is_running(self) -> bool:
        """Return whether the client's process exists."""
        return is_locked(str(self.log))

    def observed_until(self) -> float | None:
        """Return when the client stopped waiting for a recovery (epoch seconds), or None."""
        if self.recovery_over.exists():
            return self.recovery_over.stat().st_mtime
        return None if self.is_running() else time.time()

    def finish(self, recovery_seconds: float) -> None:
        """Let the client complete its history. It may first wait so long for a recovery."""
        self.finishing.touch()
        self._wait(recovery_seconds + FINISH_SECONDS)
        self.abort()

    def abort(self) -> None:
        """End the client without the final reads, if it is running."""
        if self.is_running():
            self.aborting.touch()
            self._wait(ABORT_SECONDS)

    def problem(self) -> str:
        """Return the last line of the client's output, which says why it gave up."""
        return self.log.read_text(errors="replace").strip().rpartition("\n")[2]

    def add_fault_event(self, event: events.FaultEvent) -> None:
        """Record a step of the fault. The tasks of several hosts may call this at the same time."""
        with self.faults.open("ab", buffering=0) as file:
            file.write(msgspec.json.encode(event) + b"\n")

    def fault_events(self) -> list[events.FaultEvent]:
        """Return the steps of the fault so far."""
        lines = self.faults.read_bytes() if self.faults.exists() else b""
        return msgspec.json.Decoder(events.FaultEvent).decode_lines(lines)

    def _wait(self, seconds: float, done: Callable[[], bool] = lambda: False) -> None:
        deadline = time.monotonic() + seconds
        while self.is_running() and not done() and time.monotonic() < deadline:
            time.sleep(POLL_SECONDS)
