#!/usr/bin/python
# Copyright (c) the WuKongIM triage harness authors
# SPDX-License-Identifier: Apache-2.0
"""Hold the lock of a stack on its hosts."""

from __future__ import annotations

from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ..module_utils import wk_lease


def main() -> None:
    """Run the module."""
    module = AnsibleModule(
        argument_spec={
            "request": {"type": "dict", "required": True},
            "holder": {"type": "dict", "required": True},
            "files": {"type": "list", "elements": "path", "required": True},
        },
    )
    request: dict[str, Any] = module.params["request"]
    files, holder = module.params["files"], module.params["holder"]
    try:
        taken = wk_lease.take(files, holder, request["host_dir"], request["project"])
    except wk_lease.LockHeldError as exc:
        module.fail_json(msg=str(exc), in_use=True)
    except OSError as exc:
        module.fail_json(msg="The stack's lock file cannot be created: %s" % exc)
    module.exit_json(changed=False, taken=taken)


if __name__ == "__main__":
    main()
