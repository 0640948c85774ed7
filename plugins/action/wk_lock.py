# Copyright (c) the WuKongIM triage harness authors
# SPDX-License-Identifier: Apache-2.0
"""Action plugin that locks a cluster, so that only one playbook can use it at a time.

A background process renews the lock until the playbook exits.
"""

from __future__ import annotations

import getpass
import os
import shlex
import signal
import socket
import time
from contextlib import suppress
from pathlib import Path
from typing import Any

from ansible.errors import AnsibleError

from wkhost import wk_lease
from wktriage.core.errors import InfraError
from wktriage.core.json_files import parse_object
from wktriage.core.times import utc_now
from wktriage.plugin_support.action_base import REQUEST, TriageAction
from wktriage.run.record import LOCK_LOST, interrupted, note, process_start

RENEW_SECONDS = 10
"""The host gives up on the controller after four missed renewals."""

SIGNALS = (signal.SIGINT, signal.SIGTERM, signal.SIGHUP)

OWN = "grep -qsF {id} {file}"
RENEW = f"{OWN} && touch {{file}}"
END = f"{OWN} && chmod a-w {{file}}"
LET_GO = f"{OWN} && rm -f {{file}}"
WHOSE = f"{OWN} || cat {{file}}"
"""Shell commands for hosts; module_utils/wk_lease.py explains how the keeper reacts to them."""


class ActionModule(TriageAction):
    ARGUMENTS = {
        "request": REQUEST,
        "state": {"type": "str", "choices": ["held", "kept"], "default": "held"},
        "brief": {"type": "bool", "default": False},
    }
    _requires_connection = True

    def act(self, arguments: dict[str, Any], task_vars: dict[str, Any]) -> dict[str, Any]:
        if self._task.check_mode:
            return {"changed": False, "lost": ""}
        request = self.request
        # Stacks with the same name on one machine are the same stack, even with other data roots.
        files = [f"/tmp/wktriage-{request.project}.lock"]  # noqa: S108
        if not request.incident:
            files.insert(0, f"{request.data_root}.lock")
        # This process ends with its task, so the lock belongs to the playbook's process.
        controller, host = os.getppid(), socket.gethostname()
        start = process_start(controller)
        holder = {
            "id": f"{host}:{controller}:{start}",
            "owner": f"{getpass.getuser()}@{host}",
            "run_id": request.bundle_id,
            "since": utc_now(),
            "brief": arguments["brief"],
        }
        names = {"id": shlex.quote(holder["id"]), "file": shlex.quote(files[0])}
        if arguments["state"] == "kept":
            if lost := self._lost(WHOSE.format(**names)):
                note(self.paths, ended_early=lost)
            return {"changed": False, "lost": lost}
        asked = {"request": request.as_dict(), "holder": holder, "files": files}
        result = self.call_module("wk_lock", asked, task_vars)
        if result.get("in_use"):
            raise InfraError(f"{task_vars['inventory_hostname']}: {result['msg']}")
        if result.get("taken"):
            # This process is killed with the controller, but the one that renews must outlive it.
            heard = {number: signal.signal(number, signal.SIG_IGN) for number in SIGNALS}
            if os.fork() == 0:
                try:
                    self._renew(names, controller, start, Path(request.runs_dir))
                finally:
                    os._exit(0)
            for number, handler in heard.items():
                signal.signal(number, handler)
        return result

    def _lost(self, whose: str) -> str:
        answer = self._low_level_execute_command(whose)
        other = parse_object(str(answer["stdout"]).strip())
        if answer["rc"] == 0 and not other:
            return ""
        if other and other.get("id"):
            return f"{LOCK_LOST}; taken over by {other.get('owner')}, run {other.get('run_id')}"
        return f"{LOCK_LOST}; its lease expired"

    def _renew(
        self, names: dict[str, str], controller: int, start: str | None, runs_dir: Path
    ) -> None:
        """Renew the lease until the controller ends; then release it, or have the run stopped."""
        wk_lease.detach([])
        # Messages of the connection must not wait for the queue to a playbook that has ended.
        self._display.set_queue(None)
        due = 0.0
        while process_start(controller) == start:
            if time.monotonic() >= due:
                due = time.monotonic() + RENEW_SECONDS
                self._send_command(RENEW.format(**names))
            time.sleep(1)
        # If the run is unfinished, its stack is still running and must be stopped.
        self._send_command((END if interrupted(runs_dir) else LET_GO).format(**names))

    def _send_command(self, command: str) -> None:
        # Ignore errors: the host may be reachable again next time.
        with suppress(AnsibleError):
            self._low_level_execute_command(command)
