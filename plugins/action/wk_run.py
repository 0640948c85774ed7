# Copyright (c) the WuKongIM triage harness authors
# SPDX-License-Identifier: Apache-2.0
"""Action plugin that manages the life cycle of a run.

The plugin records when a run starts, fails or ends, and it packs the collected evidence into a
bundle. It also completes the bundles of earlier runs that were interrupted.
"""

from __future__ import annotations

import os
from collections.abc import Mapping
from contextlib import suppress
from pathlib import Path
from typing import Any

from wktriage.bundle.host_evidence import PROBLEM, fell_silent
from wktriage.client.control import ClientProcess
from wktriage.core import private_files
from wktriage.core.errors import InfraError, UsageError
from wktriage.core.paths import note_runs_dir
from wktriage.plugin_support.action_base import (
    REQUEST,
    TriageAction,
    finishing_command,
    stack_hosts,
)
from wktriage.plugin_support.extra_vars import typed_variables
from wktriage.report.text import verdict_text
from wktriage.run import planning, record, recovery
from wktriage.stack import drivers
from wktriage.stack.driver import Findings

STATES = ("found", "finished", "opened", "failed", "packed", "closed")


class ActionModule(TriageAction):
    ARGUMENTS = {
        "request": REQUEST,
        # found and finished are for interrupted runs; the others follow this run, in this order.
        "state": {"type": "str", "required": True, "choices": STATES},
        "purpose": {"type": "str", "default": "target"},
        "boot_id": {"type": "str"},
        "interrupted": {"type": "str"},
        "secrets_file": {"type": "path"},
    }

    def act(self, arguments: dict[str, Any], task_vars: dict[str, Any]) -> dict[str, Any]:
        state, paths = arguments["state"], self.paths
        hosts = task_vars["ansible_play_hosts_all"]
        if state == "found":
            runs = [] if self.dry else recovery.to_fetch(paths.runs_dir, hosts)
            return {"changed": False, "runs": runs}
        if state == "failed":
            # Not templated: the failed task's own variables may be undefined outside its role.
            task, why = what_failed({name: task_vars["hostvars"].raw_get(name) for name in hosts})
            if self.dry:
                raise InfraError(why)
            # On a full disk, the failure can't be recorded, but is still reported.
            with suppress(InfraError):
                record.note_failure(paths, task, why)
            return {"changed": True, "msg": why}
        places = {"bundle": str(paths.bundle), "work": str(paths.work)}
        about = {"paths": places, "attached": drivers.named(self.request.driver).attached}
        if self.dry:
            return {"changed": state != "finished", **about, "left_on": []}
        if state == "finished":
            finished = recovery.finalise_all(paths.runs_dir, asked=reached(task_vars))
            for bundle in filter(Path.exists, finished):
                self.say(
                    f"The bundle of an earlier run is now complete. See {bundle / 'summary.md'}"
                )
            left_on = self._mention(recovery.unfetched(paths.runs_dir))
            return {"changed": bool(finished), "left_on": sorted(left_on & set(hosts))}
        if state == "opened":
            self._open(arguments, task_vars)
            if arguments["purpose"] == "target":
                self.say(f"This run takes about {planning.expected_time(self.request)}.")
            return {"changed": True, **about}
        if state == "packed":
            return self._pack(arguments["secrets_file"], arguments["interrupted"], task_vars)
        failed = record.facts(paths).failed
        recovery.close(paths)
        self._mention([paths])
        if self.request.keep_stack:
            self.say(f"The cluster {self.request.project} keeps running until you tear it down.")
        if failed is not None:
            raise InfraError(failed.message)
        return {"changed": True}

    def _mention(self, runs: list[record.RunPaths]) -> set[str]:
        """Report which hosts still hold evidence of these runs, and return their names."""
        left = [host for paths in runs for host in recovery.left_on_hosts(paths)]
        if left:
            # So that `wktriage runs fetch` finds it.
            note_runs_dir(self.paths.runs_dir)
            self.say(f"{verdict_text.left_on_hosts(left)} Run: wktriage runs fetch")
        return {host["host"] for host in left}

    def _open(self, arguments: Mapping[str, Any], task_vars: Mapping[str, Any]) -> None:
        purpose, boot_id = arguments["purpose"], arguments["boot_id"]
        document = planning.run_document(self.request, purpose=purpose, boot_id=boot_id)
        remote = [host.name for host in stack_hosts(task_vars) if host.in_play and not host.local]
        pid = os.getppid()
        # Another process needs these values to create the bundle if this process dies.
        document |= {"cwd": str(Path.cwd()), "secrets": read_secrets(arguments["secrets_file"])}
        record.begin(self.paths, document, pid=pid, remote=remote)
        if self.request.verification:
            ClientProcess(self.paths.work).write_plan(self.request.verification)
        typed = typed_variables(self._loader)
        finish = finishing_command(typed, self.request, self.paths.work / "typed.json")
        record.note(self.paths, finish=finish, guard=recovery.guard_run(self.paths, pid))

    def _pack(
        self, secrets_file: str | None, interrupted: str | None, task_vars: Mapping[str, Any]
    ) -> dict[str, Any]:
        if not self.paths.topology_file.exists():
            return {"changed": False, "msg": "no stack was created: there is no evidence"}
        for name in (host.name for host in stack_hosts(task_vars) if host.down):
            problem = fell_silent(self.paths.topology_file.stat().st_mtime)
            private_files.write(self.paths.packed / f"{name}{PROBLEM}", problem.encode())
            # It was down before any collector started, so there is nothing to fetch later.
            private_files.write(self.paths.cleared(name), b"")
        if not reached(task_vars):
            # The controller is offline. The hosts will stop the stack and keep their evidence.
            reason = f"{record.LOCK_LOST}; no host could be reached"
            record.note(self.paths, interrupted=reason)
            raise InfraError("the evidence can't be fetched, because no host can be reached")
        secrets = read_secrets(secrets_file)
        recovery.make_bundle(self.paths, secrets=secrets, interrupted=interrupted or None)
        return {"changed": True}


def read_secrets(file: str | None) -> list[str]:
    """Read the secrets to redact from a file that has one secret per line.

    Returns an empty list if no file is given. Raises UsageError if the file cannot be read.
    """
    try:
        return Path(file).read_text("utf-8").splitlines() if file else []
    except (OSError, UnicodeDecodeError) as exc:
        raise UsageError(f"evidence_secrets_file can't be read: {exc}") from exc


def reached(task_vars: Mapping[str, Any]) -> list[str]:
    """Return the hosts of the play that are still reachable.

    A host counts as reachable unless Ansible failed to connect to it to download the evidence.
    """
    return [
        host
        for host in task_vars["ansible_play_hosts_all"]
        if not task_vars["hostvars"][host].get("evidence_handed_in", {}).get("unreachable")
    ]


def what_failed(hosts: Mapping[str, Mapping[str, Any]]) -> tuple[str, str]:
    """Return the name of the failed task and an error message that covers all hosts.

    ``hosts`` maps each host name to its Ansible variables. A task failure is read from
    ``ansible_failed_result``, which Ansible sets in a ``rescue`` block. A lost connection is read
    from ``run_answer``, which the ``run`` role sets.
    """
    found, task = Findings(), ""
    for host, variables in hosts.items():
        failed, answer = variables.get("ansible_failed_result"), variables.get("run_answer")
        if failed:
            task = variables["ansible_failed_task"]["name"]
            # The result of a loop only says that some item failed.
            failed = next((one for one in failed.get("results", ()) if one.get("failed")), failed)
            words = (" ".join(str(failed.get(key) or "").split()) for key in ("msg", "stderr"))
            error = InfraError(": ".join(filter(None, words)) or "no message")
            if variables["ansible_failed_task"].get("run_once"):
                found.errors.append(error)
            else:
                found.add(host, error)
        elif answer and answer.get("unreachable"):
            found.add(host, InfraError(f"can't be reached any more: {answer['msg']}"))
    try:
        found.settle()
    except InfraError as exc:
        return task, str(exc)
    return task, "a host was temporarily unreachable: see above"
