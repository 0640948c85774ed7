"""Starts and stops the verifying client, which runs in the background during an Ansible playbook.

The playbook communicates with the client through files in the run's work directory.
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
    """The settings that the verifying client needs to connect to a cluster.

    Attributes:
        nodes: The nodes of the cluster.
        playbook_pid: The process id of the playbook. The client exits when the playbook exits.
        ssh: Maps each remote host to its SSH login command.
        gateways: Maps node ids to gateway addresses (``host:port``) that the user has configured.
    """

    nodes: tuple[Node, ...]
    playbook_pid: int
    ssh: dict[str, list[str]] = msgspec.field(default_factory=dict)
    gateways: dict[str, str] = msgspec.field(default_factory=dict)


class ClientProcess:
    """Controls the background process of the verifying client.

    The playbook and the client notify each other by creating files in the work directory.

    Attributes:
        fault_over: Created by the playbook when fault injection has ended.
        finishing: Created by the playbook to make the client read the stored messages and exit.
        aborting: Created by the playbook to make the client exit immediately.
        sending: Created by the client when its users are connected.
        recovery_over: Created by the client when it stops waiting for the cluster to recover.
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
        """Save the requested verification options to the plan file.

        Once this file exists, the run can only pass if the client also records a message history.
        """
        plan = events.ClientPlan(
            fault=options.fault,
            recovery_limit_seconds=options.recovery_limit,
            membership_changes=options.membership_changes,
        )
        write_object(self.plan, plan.as_dict())

    def start(self, spec: ClientSpec) -> None:
        """Start the client process, and wait until it begins to send messages or exits.

        If the client is not sending after ``START_SECONDS``, it is told to abort.
        """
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
        """Return the Unix time at which the client stopped waiting for the cluster to recover.

        The result is None if the client is still waiting. If the client exited without recording
        the time, the current time is returned.
        """
        if self.recovery_over.exists():
            return self.recovery_over.stat().st_mtime
        return None if self.is_running() else time.time()

    def finish(self, recovery_seconds: float) -> None:
        """Ask the client to complete its checks, and wait for it to exit.

        The timeout is ``FINISH_SECONDS`` plus ``recovery_seconds``, which gives the cluster time to
        recover from a fault. After the timeout, the client is told to abort.
        """
        self.finishing.touch()
        self._wait(recovery_seconds + FINISH_SECONDS)
        self.abort()

    def abort(self) -> None:
        """Ask the client to skip its remaining checks and exit, and wait up to five seconds."""
        if self.is_running():
            self.aborting.touch()
            self._wait(ABORT_SECONDS)

    def problem(self) -> str:
        """Return the client's error message, which is the last line of its output."""
        return self.log.read_text(errors="replace").strip().rpartition("\n")[2]

    def add_fault_event(self, event: events.FaultEvent) -> None:
        """Append a fault injection event, such as killing a node, to the fault log.

        Several processes can safely call this method at the same time.
        """
        with self.faults.open("ab", buffering=0) as file:
            file.write(msgspec.json.encode(event) + b"\n")

    def fault_events(self) -> list[events.FaultEvent]:
        """Return the fault injection events that have been recorded so far."""
        lines = self.faults.read_bytes() if self.faults.exists() else b""
        return msgspec.json.Decoder(events.FaultEvent).decode_lines(lines)

    def _wait(self, seconds: float, done: Callable[[], bool] = lambda: False) -> None:
        deadline = time.monotonic() + seconds
        while self.is_running() and not done() and time.monotonic() < deadline:
            time.sleep(POLL_SECONDS)
