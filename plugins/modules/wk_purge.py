#!/usr/bin/python
# Copyright (c) the WuKongIM triage harness authors
# SPDX-License-Identifier: Apache-2.0
"""Delete the node data, cached binaries and evidence that earlier runs left on a host."""

from __future__ import annotations

import glob
import os
import shutil
from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ..module_utils import wk_data_root, wk_supervisor


def size(top: str) -> int:
    """Return the disk usage of a directory in bytes."""
    files = (os.path.join(folder, name) for folder, _dirs, names in os.walk(top) for name in names)
    return sum(os.lstat(path).st_blocks * 512 for path in files if os.path.lexists(path))


def evidence(host_dir: str) -> list[str]:
    """Return the evidence directories that wktriage's collectors left under ``host_dir``."""
    marks = glob.glob(os.path.join(os.path.realpath(host_dir), ".work/*/collector/*/made"))
    return [os.path.dirname(mark) for mark in marks if os.path.realpath(mark) == mark]


SPEC: dict[str, Any] = {
    "argument_spec": {
        "data_root": {"type": "path", "required": True},
        "host_dir": {"type": "path", "required": True},
    }
}


def run(asked: dict[str, Any], check_mode: bool) -> dict[str, Any]:
    """Delete the files of earlier runs, and return a task result that reports their size."""
    data_root, host_dir = asked["data_root"], asked["host_dir"]
    binaries = os.path.join(host_dir, ".processes", ".binaries")
    collected = evidence(host_dir)
    # The second stack of a comparison has a data root of its own.
    roots = [root for root in (data_root, data_root + "-beside") if wk_data_root.has_marker(root)]
    found = {
        **{root: size(root) for root in roots},
        binaries: size(binaries),
        os.path.join(host_dir, ".work"): sum(map(size, collected)),
    }
    left = ["%.0f MB in %s" % (count / 1e6, place) for place, count in found.items() if count > 1e5]
    try:
        if not check_mode:
            for root in roots:
                wk_data_root.wipe(root)
            if os.path.lexists(binaries):
                wk_supervisor.remove_directory(binaries)
            for folder in collected:
                shutil.rmtree(folder)
    except (wk_data_root.DataRootError, wk_supervisor.ProcessError, OSError) as exc:
        return {"failed": True, "msg": str(exc)}
    done = "runs left" if check_mode else "removed"
    return {"changed": bool(left), "msg": "%s %s" % (done, ", ".join(left) or "nothing")}


def main() -> None:
    """Run the module."""
    module = AnsibleModule(**SPEC, supports_check_mode=True)
    module.exit_json(**run(module.params, module.check_mode))


if __name__ == "__main__":
    main()
