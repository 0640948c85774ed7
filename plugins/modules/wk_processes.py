#!/usr/bin/python
# Copyright (c) the WuKongIM triage harness authors
# SPDX-License-Identifier: Apache-2.0
"""Create and remove the stack's processes on one host."""

from __future__ import annotations

import json
import os
import sys
from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ..module_utils import wk_data_root, wk_supervisor

Process = wk_supervisor.Process
BINARIES = ".binaries"


def binaries_of(top: str) -> str:
    """Return the directory in which this host caches binaries copied from the controller.

    The cache is next to the cluster directory ``top``, so that all clusters can share it.
    """
    return os.path.join(os.path.dirname(os.path.abspath(top)), BINARIES)


def create(top: str, processes: list[dict[str, Any]], files: dict[str, str]) -> None:
    """Set up the cluster directory ``top`` without starting any processes.

    Any previous cluster in that directory is stopped and removed first. Each entry in ``processes``
    gets its own subdirectory. ``files`` maps the path of each configuration file to its content.
    """
    copied = binaries_of(top)
    if os.path.lexists(copied):
        wk_supervisor.check_ours(copied)
    wk_supervisor.remove(top)
    for entry in processes:
        if entry["argv"][0].startswith(copied + "/"):
            if not os.path.lexists(copied):
                wk_supervisor.make_directory(copied)
            os.makedirs(os.path.dirname(entry["argv"][0]), exist_ok=True)
    wk_supervisor.make_directory(top)
    for entry in processes:
        process = Process(os.path.join(top, entry["name"]))
        os.mkdir(process.directory)
        # The environment may contain secrets.
        wk_supervisor.write(process.path("process.json"), json.dumps(entry), 0o600)
    for path, text in files.items():
        wk_supervisor.write(path, text, 0o600)
    wk_supervisor.install(top)


def absent(top: str, forget_binaries: bool, check_mode: bool) -> bool:
    """Stop the cluster and delete its directory ``top``. Return whether anything existed.

    If ``forget_binaries`` is true, the host's cached binaries are also deleted.
    """
    copied = binaries_of(top)
    found = os.path.lexists(top) or (forget_binaries and os.path.lexists(copied))
    if not check_mode:
        wk_supervisor.remove(top)
        if forget_binaries and os.path.lexists(copied):
            wk_supervisor.remove_directory(copied)
    return found


SPEC: dict[str, Any] = {
    "argument_spec": {
        "state": {"type": "str", "required": True, "choices": ["created", "absent"]},
        "directory": {"type": "path", "required": True},
        "processes": {"type": "list", "elements": "dict", "default": []},
        "configs": {"type": "dict", "default": {}},
        "data": {"type": "dict", "default": {}},
        "forget_binaries": {"type": "bool", "default": False},
        "data_root": {"type": "path", "default": ""},
    }
}


def run(asked: dict[str, Any], check_mode: bool) -> dict[str, Any]:
    """Create or remove the cluster's processes on this host, and return the task result."""
    state, top = asked["state"], asked["directory"]
    changed = state == "created"
    files = {
        os.path.join(top, entry["name"], entry["config_file"]): asked["configs"][entry["name"]]
        for entry in asked["processes"]
        if entry["config_file"]
    }
    diff = [{"before": "", "after": text, "after_header": path} for path, text in files.items()]
    report: dict[str, Any] = {"python": sys.executable}
    try:
        if state == "absent":
            if asked["data_root"] and not os.path.lexists(top):
                wk_data_root.check_unused(asked["data_root"])
            changed = absent(top, asked["forget_binaries"], check_mode)
        elif not check_mode:
            create(top, asked["processes"], files)
        if asked["data"].get("nodes"):
            data = wk_data_root.provide(check_mode, **asked["data"])
            diff.append(data["diff"])
            report.update(data["report"])
    except (wk_supervisor.ProcessError, wk_data_root.DataRootError) as exc:
        return {"failed": True, "msg": str(exc)}
    except OSError as exc:
        return {"failed": True, "msg": "%s: %s" % (top, exc)}
    return {"changed": changed, "diff": diff, "report": report}


def main() -> None:
    """Run the module."""
    module = AnsibleModule(**SPEC, supports_check_mode=True)
    module.exit_json(**run(module.params, module.check_mode))


if __name__ == "__main__":
    main()
