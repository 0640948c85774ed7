#!/usr/bin/python
# Copyright (c) the WuKongIM triage harness authors
# SPDX-License-Identifier: Apache-2.0
"""Lock a cluster on one host, so that two runs cannot use it at the same time."""

from __future__ import annotations

from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ..module_utils import wk_lease

SPEC: dict[str, Any] = {
    "argument_spec": {
        "request": {"type": "dict", "required": True},
        "holder": {"type": "dict", "required": True},
        "files": {"type": "list", "elements": "path", "required": True},
    }
}


def run(asked: dict[str, Any], _check_mode: bool) -> dict[str, Any]:
    """Acquire the cluster's lock and return the task result.

    If another run holds the lock, the result has ``failed`` and ``in_use`` set to true.
    """
    request, files, holder = asked["request"], asked["files"], asked["holder"]
    try:
        taken = wk_lease.take(files, holder, request["host_dir"], request["project"])
    except wk_lease.LockHeldError as exc:
        return {"failed": True, "msg": str(exc), "in_use": True}
    except OSError as exc:
        return {"failed": True, "msg": "The stack's lock file cannot be created: %s" % exc}
    return {"changed": False, "taken": taken}


def main() -> None:
    """Run the module."""
    module = AnsibleModule(**SPEC)
    module.exit_json(**run(module.params, module.check_mode))


if __name__ == "__main__":
    main()
