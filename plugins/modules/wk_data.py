#!/usr/bin/python
# Copyright (c) the WuKongIM triage harness authors
# SPDX-License-Identifier: Apache-2.0
"""Empty or keep the nodes' data on a host, and measure it."""

from __future__ import annotations

import os
from functools import partial
from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ..module_utils import wk_data_root, wk_docker


def prepare(module: AnsibleModule) -> dict[str, Any]:
    """Bring the data root into its mode; return the module's result."""
    params = module.params
    root, nodes, clean = params["data_root"], params["nodes"], params["mode"] == "clean"
    wk_data_root.check(root, wipe=clean)
    before = sorted(os.listdir(root)) if os.path.isdir(root) else []
    kept = [wk_data_root.MARKER] if clean or not before else before
    after = sorted({*kept, *nodes})
    if not module.check_mode:
        if clean:
            image = params["image"]
            wk_data_root.wipe(root, partial(wk_docker.remove_as_root, image) if image else None)
        wk_data_root.prepare(root, nodes, params["project"])
    return {
        "changed": before != kept or kept != after,
        "diff": {
            "before": {root: before},
            "after": {root: [name if name in kept else name + " (empty)" for name in after]},
        },
        "report": {"data_bytes_at_start": wk_data_root.data_bytes(root, nodes)},
    }


def main() -> None:
    """Run the module."""
    spec = {
        "data_root": {"type": "str", "required": True},
        "mode": {"type": "str", "required": True, "choices": ["clean", "accumulated"]},
        "nodes": {"type": "list", "elements": "str", "required": True},
        "project": {"type": "str", "required": True},
        "image": {"type": "str"},
    }
    module = AnsibleModule(argument_spec=spec, supports_check_mode=True)
    try:
        result = prepare(module)
    except (wk_data_root.DataRootError, wk_docker.DockerError, OSError) as exc:
        module.fail_json(msg=str(exc))
    module.exit_json(**result)


if __name__ == "__main__":
    main()
