# Copyright (c) the WuKongIM triage harness authors
# SPDX-License-Identifier: Apache-2.0
"""Starts the collector on a host, follows its progress, and fetches the evidence."""

from __future__ import annotations

import json
import re
import shlex
import signal
import time
from collections.abc import Mapping
from contextlib import suppress
from pathlib import Path
from typing import Any

from ansible.errors import AnsibleActionFail, AnsibleConnectionFailure, AnsibleError

from wkcollect.start import FAILED_START
from wktriage.bundle.clocks import SUFFIX, Reading
from wktriage.bundle.host_evidence import PROBLEM, fell_silent
from wktriage.core import topology, zipapps
from wktriage.core.errors import TriageError
from wktriage.core.json_files import parse_object, read_object, write_object
from wktriage.plugin_support import progress
from wktriage.plugin_support.action_base import PLAIN, REQUEST, WIDTH, TriageAction
from wktriage.run import collector, record
from wktriage.run.record import BY_USER, CONTROLLER_GONE

QUIET_SECONDS = 10
"""Seconds between polls of a host whose progress is not shown."""

LAST_POLL_SECONDS = 0.2
"""Seconds between polls when nothing is measured any more, and the collector is about to finish."""

OPENED = "window-opened"
"""File that marks the start of the window. If a host is lost later, the run continues."""

MAKE = """\
umask 077; first={out}
while [ ! -e "$(dirname "$first")" ]; do first=$(dirname "$first"); done
mkdir -p {out} && printf '%s\\n' "$first" > {out}/made"""
REMOVE = """\
above=$(dirname {out})
{{ read -r first < {out}/made; }} 2>/dev/null || first=${{above%/*/collector}}
rm -rf {out} || exit
while [ "${{#above}}" -ge "${{#first}}" ] && {{ rmdir "$above" || [ ! -e "$above" ]; }}; do
above=$(dirname "$above"); done 2>/dev/null; true"""
"""Shell code for hosts: removes the collector's directory, and empty parents created for it."""

PACK = """\
if [ ! -d {out}/evidence ]; then cat > /dev/null; echo {nothing}; exit; fi
if [ -f {program} ] && [ $(wc -c < {program}) -eq {size} ]
then cat > /dev/null; else cat > {program}; fi; {pack}"""
"""Shell code for hosts that packs the evidence. Standard input replaces a damaged program."""

POLL = """\
n=0; while [ $n -lt {seconds} ] && ! grep -q '"done":true' {out}/state.json; do
n=$((n+1)); sleep 1; done; cat {out}/state.json"""
"""Shell code for hosts. It waits for the end on the host, since each connection is expensive."""

UNPACK = f"""\
import sys
for name, size in (("{collector.PROGRAM}", int(sys.argv[1])), ("spec.json", -1)):
    open(sys.argv[2] + "/" + name, "wb").write(sys.stdin.buffer.read(size))"""
"""Python code for hosts that reads the program and its spec from standard input."""

SSH_ENDED = re.compile(r"^(?:Shared c|C)onnection to \S+ closed\.\s*$", re.MULTILINE)


class ActionModule(TriageAction):
    ARGUMENTS = {
        "request": REQUEST,
        "state": {"type": "str", "required": True, "choices": ["started", "followed", "collected"]},
        "python": {"type": "str", "default": "python3"},
        "settings": {"type": "dict", "default": {}},
        "interrupted": {"type": "str"},
    }
    _requires_connection = True

    def act(self, arguments: dict[str, Any], task_vars: dict[str, Any]) -> dict[str, Any]:
        if self.dry:
            return {"changed": arguments["state"] != "followed"}
        self._host = task_vars["inventory_hostname"]
        self._python = arguments["python"]
        self._out = collector.directory(self.request, self._host)
        self.paths.packed.mkdir(parents=True, exist_ok=True)
        try:
            if arguments["state"] == "started":
                return self._start(arguments["settings"])
            if arguments["state"] == "followed":
                return self._follow()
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
        # One command, since each connection takes a while on a busy controller.
        program = zipapps.content("wkcollect")
        make = MAKE.format(out=shlex.quote(self._out))
        unpack = shlex.join([self._python, "-c", UNPACK, str(len(program)), self._out])
        start = self._collector("start", f"{self._out}/spec.json")
        self._shell(f"{make} && {unpack} && {start}", program + spec.encode())
        self._spec.write_text(spec)
        return {"changed": True}

    def _read_clock(self, moment: str) -> Reading:
        """Read the host's clock and save it; ``moment`` is before or after the run."""
        ask = shlex.join([self._python, "-ISc", collector.READ_CLOCK])
        reading = collector.read_clock(lambda: self._shell(ask))
        file = self.paths.packed / f"{self._host}{SUFFIX}"
        write_object(file, {**(read_object(file) or {}), moment: dict(reading)})
        return reading

    # -- follow --------------------------------------------------------------------------------

    def _follow(self) -> dict[str, Any]:
        """Follow the collector until it is done, dies or hangs. None of these fails the task.

        If a host is lost before the window, the run ends on all hosts.
        """
        spec = read_object(self._spec)
        if spec is None:
            return {"changed": False, "skipped": True}
        self._heard, self._answered = time.time(), True
        watch = progress.Watch(time.monotonic())
        for signum in (signal.SIGINT, signal.SIGTERM):
            signal.signal(signum, self._interrupt)
        try:
            self._watch(watch, lead=spec["lead"], seconds=collector.deadline_seconds(spec))
        except KeyboardInterrupt:
            reason = record.facts(self.paths).interrupted or CONTROLLER_GONE
            self._low_level_execute_command(self._collector("stop", self._out, "--reason", reason))
            raise
        finally:
            self.show_live("")
        if not self._answered:
            silent = fell_silent(self._heard)
            self._problem.write_text(silent)
            if not (self.paths.packed / OPENED).exists():
                raise AnsibleActionFail(f"{silent}, before the window began")
        return {"changed": False, "done": watch.done}

    def _interrupt(self, signum: int, _frame: object) -> None:
        for number in (signal.SIGINT, signal.SIGTERM):
            signal.signal(number, signal.SIG_IGN)
        # Our callback notes this, too, but the user may have chosen another.
        if signum == signal.SIGINT:
            record.note(self.paths, interrupted=BY_USER)
        raise KeyboardInterrupt

    def _watch(self, watch: progress.Watch, *, lead: bool, seconds: float) -> None:
        out, due = shlex.quote(self._out), time.monotonic()
        end, opened = due + seconds, self.paths.packed / OPENED
        while True:
            pause = QUIET_SECONDS if opened.exists() else collector.START_POLL_SECONDS
            poll = POLL.format(out=out, seconds=0 if lead else pause)
            if self.paths.failed_start.exists():
                poll = f"touch {out}/{FAILED_START}; {poll}"
            state = self._poll(poll)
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
            if watch.done or watch.stalled(now) or now > end:
                return
            due = max(due + (LAST_POLL_SECONDS if watch.closing else 1.0), now)
            time.sleep(due - now)

    def _poll(self, command: str) -> dict[str, Any] | None:
        """Return the collector's state; None if its host does not answer or has none."""
        try:
            answer = self._low_level_execute_command(command)
        except AnsibleConnectionFailure:
            # The collector continues without us, and its evidence is fetched later.
            self._answered = False
            return None
        self._answered, self._heard = True, time.time()
        return parse_object(collector.last_line(str(answer["stdout"])))

    def _show(self, watch: progress.Watch, now: float) -> None:
        if not PLAIN and watch.state:
            self.show_live(f"        {progress.render(watch.state, WIDTH - 8)}")
        elif PLAIN and watch.state and (line := watch.line(now)) is not None:
            self._display.display(f"        {line}")

    # -- collect -------------------------------------------------------------------------------

    def _collect(self, reason: str) -> dict[str, Any]:
        archive, cleared = self.paths.archive(self._host), self.paths.cleared(self._host)
        if cleared.exists():
            return {"changed": False}
        # Never fetched twice: an interrupted removal may have left only a part on the host.
        arrived = not archive.exists() and self._fetch(archive, reason)
        # Long after the run, a clock says nothing about it.
        if arrived and not self.paths.waiting_file.exists():
            self._read_clock("after")
        self._shell(REMOVE.format(out=shlex.quote(self._out)))
        cleared.touch()
        return {"changed": archive.exists()}

    def _fetch(self, archive: Path, reason: str) -> bool:
        """Fetch this host's evidence; return False if it has none."""
        packed, program = f"{self._out}/evidence.tar.gz", zipapps.content("wkcollect")
        pack = PACK.format(
            out=shlex.quote(self._out),
            nothing=collector.NOTHING,
            program=shlex.quote(f"{self._out}/{collector.PROGRAM}"),
            size=len(program),
            pack=self._collector("pack", self._out, packed, "--stop", reason),
        )

        def ask(offset: int, length: int) -> str:
            argv = [self._python, "-c", collector.SEND, packed, str(offset), str(length)]
            return self._shell(shlex.join(argv))

        return collector.fetch(self._shell(pack, program), ask, archive, AnsibleError) > 0

    def _collector(self, *words: str) -> str:
        return shlex.join([self._python, f"{self._out}/{collector.PROGRAM}", *words])

    def _shell(self, command: str, data: bytes | None = None) -> str:
        done = self._low_level_execute_command(command, in_data=data)
        if done["rc"] != 0:
            # Both, since with a terminal the command's errors are in stdout, and ssh's in stderr.
            streams = (SSH_ENDED.sub("", done[name]).strip() for name in ("stdout", "stderr"))
            message = "\n".join(text[-500:] for text in streams if text)
            raise AnsibleActionFail(message or f"a command ended with status {done['rc']}")
        return str(done["stdout"])
