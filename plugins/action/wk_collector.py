# Copyright (c) the WuKongIM triage harness authors
# SPDX-License-Identifier: Apache-2.0
"""Action plugin that starts the collector, shows its progress and downloads its results.

The collector is a background process that gathers metrics, logs and profiles on one host.
"""

from __future__ import annotations

import json
import re
import shlex
import signal
import time
from collections.abc import Callable, Mapping
from contextlib import suppress
from functools import partial
from pathlib import Path
from typing import Any

from ansible.errors import AnsibleActionFail, AnsibleConnectionFailure, AnsibleError

from wkcollect import host_tasks
from wkcollect.start import FAILED_START
from wkcollect.window import RELEASE
from wktriage.bundle.clocks import SUFFIX, ClockReading
from wktriage.bundle.host_evidence import PROBLEM, fell_silent
from wktriage.client.control import ClientProcess
from wktriage.core import topology, zipapps
from wktriage.core.errors import TriageError
from wktriage.core.json_files import parse_object, read_object, write_object
from wktriage.plugin_support import progress
from wktriage.plugin_support.action_base import PLAIN, REQUEST, WIDTH, TriageAction
from wktriage.run import collector, record
from wktriage.run.record import BY_USER, CONTROLLER_GONE

QUIET_SECONDS = 10
"""Seconds between polls of a host whose progress is not shown."""

OPENED = "window-opened"
"""File that marks the start of the window. If a host is lost later, the run continues."""

RELEASE_SECONDS = 3
"""Seconds from recovery to the end of a fault's window, so that all hosts are notified in time."""

STATES = ("started", "opened", "followed", "collected")

SSH_ENDED = re.compile(r"^(?:Shared c|C)onnection to \S+ closed\.\s*$", re.MULTILINE)


class ActionModule(TriageAction):
    ARGUMENTS = {
        "request": REQUEST,
        "state": {"type": "str", "required": True, "choices": STATES},
        "python": {"type": "str", "default": "python3"},
        "settings": {"type": "dict", "default": {}},
        "interrupted": {"type": "str"},
    }
    _requires_connection = True

    def act(self, arguments: dict[str, Any], task_vars: dict[str, Any]) -> dict[str, Any]:
        if self.dry:
            return {"changed": arguments["state"] in ("started", "collected")}
        self._host = task_vars["inventory_hostname"]
        self._python = arguments["python"]
        self._out = collector.directory(self.request, self._host)
        self.paths.packed.mkdir(parents=True, exist_ok=True)
        try:
            if arguments["state"] == "started":
                return self._start(arguments["settings"])
            if arguments["state"] in ("opened", "followed"):
                return self._follow(until_open=arguments["state"] == "opened")
            return self._collect(arguments["interrupted"] or "the run ended before its window did")
        except (AnsibleError, TriageError) as exc:
            # If this can't be written (full disk), the error itself matters more.
            with suppress(OSError):
                if not self._problem.exists():
                    self._problem.write_text(str(exc))
            raise

    @property
    def _problem(self) -> Path:
        return self.paths.packed / f"{self._host}{PROBLEM}"

    @property
    def _spec(self) -> Path:
        """The specification of this host's collector, which exists once it was started."""
        return self.paths.packed / f"{self._host}.spec.json"

    # -- start ---------------------------------------------------------------------------------

    def _start(self, settings: Mapping[str, Any]) -> dict[str, Any]:
        stack = topology.load(self.paths.topology_file)
        if self._host not in stack.hosts:
            return {"changed": False}
        clock = self._read_clock("before")
        spec = json.dumps(collector.spec(self.request, stack, self._host, clock, settings))
        self._run_on_host(host_tasks.start, zipapps.content("wkcollect"), spec)
        self._spec.write_text(spec)
        return {"changed": True}

    def _read_clock(self, moment: str) -> ClockReading:
        """Read the host's clock and save it; ``moment`` is before or after the run."""
        ask = shlex.join([self._python, "-ISc", collector.READ_CLOCK])
        reading = collector.read_clock(lambda: self._shell(ask))
        file = self.paths.packed / f"{self._host}{SUFFIX}"
        write_object(file, {**(read_object(file) or {}), moment: dict(reading)})
        return reading

    # -- follow --------------------------------------------------------------------------------

    def _follow(self, *, until_open: bool) -> dict[str, Any]:
        """Follow the collector until it is done, dies or hangs. None of these fails the task.

        If a host is lost before the window, the run ends on all hosts. With ``until_open``, only
        the lead host is followed, and only until its window opens.
        """
        spec = read_object(self._spec)
        if spec is None or (until_open and not spec["lead"]):
            return {"changed": False, "skipped": True}
        self._heard, self._answered = time.time(), True
        watch = progress.ProgressWatch(time.monotonic(), progress.offered(self.request))
        for signum in (signal.SIGINT, signal.SIGTERM):
            signal.signal(signum, self._interrupt)
        try:
            self._watch(watch, spec, until_open=until_open)
        except KeyboardInterrupt:
            reason = record.facts(self.paths).interrupted or CONTROLLER_GONE
            stop = [f"{self._out}/{host_tasks.PROGRAM}", "stop", self._out, reason]
            self._low_level_execute_command(shlex.join([self._python, *stop]))
            raise
        finally:
            self.show_live("")
        if not self._answered:
            silent = fell_silent(self._heard)
            self._problem.write_text(silent)
            if not (self.paths.packed / OPENED).exists():
                raise AnsibleActionFail(f"{silent}, before the window began")
        return {"changed": False, "done": watch.done, "open": watch.measuring}

    def _interrupt(self, signum: int, _frame: object) -> None:
        for number in (signal.SIGINT, signal.SIGTERM):
            signal.signal(number, signal.SIG_IGN)
        # Our callback notes this, too, but the user may have chosen another.
        if signum == signal.SIGINT:
            record.note(self.paths, interrupted=BY_USER)
        raise KeyboardInterrupt

    def _watch(
        self, watch: progress.ProgressWatch, spec: Mapping[str, Any], *, until_open: bool
    ) -> None:
        lead, seconds = spec["lead"], collector.deadline_seconds(spec)
        due = time.monotonic()
        end, opened = due + seconds, self.paths.packed / OPENED
        while True:
            pause = QUIET_SECONDS if opened.exists() else collector.START_POLL_SECONDS
            if held := watch.state.get("held", bool(self.request.fault)):
                pause = 0
            # After the window the host waits, and so answers as soon as its collector is done.
            state = self._poll((1 if watch.closing else 0) if lead else pause, held=held)
            now = time.monotonic()
            watch.update(state, now)
            if watch.state.get("failed_start"):
                self.paths.failed_start.touch()
            if lead:
                self._show(watch, now)
                if watch.opened:
                    opened.touch()
            elif not opened.exists() and any(self.paths.packed.glob(f"*{PROBLEM}")):
                return
            if watch.done or watch.stalled(now) or now > end or (until_open and watch.opened):
                return
            due = max(due + 1.0, now)
            time.sleep(due - now)

    def _poll(self, seconds: int, *, held: bool) -> dict[str, Any] | None:
        """Return the collector's state; None if its host does not answer or has none.

        The host waits up to ``seconds`` for the end, since each connection is expensive.
        """
        # Use cat for the polls every second. Starting Python would take CPU from the cluster.
        command, data = shlex.join(["cat", f"{self._out}/state.json"]), None
        if seconds:
            command, data = collector.host_task_command(
                self._python, host_tasks.await_end, self._out, seconds
            )
        if self.paths.failed_start.exists():
            command = f"touch {shlex.quote(self._out)}/{FAILED_START}; {command}"
        if held and (over := ClientProcess(self.paths.work).observed_until()):
            file = shlex.quote(f"{self._out}/{RELEASE}")
            command = f"echo {over + RELEASE_SECONDS} > {file}; {command}"
        try:
            answer = self._low_level_execute_command(command, in_data=data)
        except AnsibleConnectionFailure:
            # The collector continues without us, and its evidence is fetched later.
            self._answered = False
            return None
        self._answered, self._heard = True, time.time()
        return parse_object(collector.last_line(str(answer["stdout"])))

    def _show(self, watch: progress.ProgressWatch, now: float) -> None:
        if not PLAIN and watch.state:
            self.show_live(f"        {progress.render(watch.state, WIDTH - 8, watch.offer)}")
        elif PLAIN and watch.state and (line := watch.line(now)) is not None:
            self._display.display(f"        {line}")

    # -- collect -------------------------------------------------------------------------------

    def _collect(self, reason: str) -> dict[str, Any]:
        archive, cleared = self.paths.archive(self._host), self.paths.cleared(self._host)
        if cleared.exists():
            return {"changed": False}
        # Never fetched twice: an interrupted removal may have left only a part on the host.
        arrived = not archive.exists() and self._fetch(archive, reason)
        # A clock offset that is measured long after the run would not apply to its samples.
        if arrived and not self.paths.waiting_file.exists():
            self._read_clock("after")
        self._run_on_host(host_tasks.remove)
        cleared.touch()
        return {"changed": archive.exists()}

    def _fetch(self, archive: Path, reason: str) -> bool:
        """Fetch this host's evidence; return False if it has none."""
        offer = self._run_on_host(host_tasks.pack, zipapps.content("wkcollect"), reason)
        ask = partial(self._run_on_host, host_tasks.send)
        return collector.fetch(offer, ask, archive, AnsibleError) > 0

    def _run_on_host(self, function: Callable[..., None], *arguments: object) -> str:
        return self._shell(
            *collector.host_task_command(self._python, function, self._out, *arguments)
        )

    def _shell(self, command: str, data: bytes | None = None) -> str:
        done = self._low_level_execute_command(command, in_data=data)
        if done["rc"] != 0:
            # Both, since with a terminal the command's errors are in stdout, and ssh's in stderr.
            streams = (SSH_ENDED.sub("", done[name]).strip() for name in ("stdout", "stderr"))
            message = "\n".join(text[-500:] for text in streams if text)
            raise AnsibleActionFail(message or f"a command ended with status {done['rc']}")
        return str(done["stdout"])
