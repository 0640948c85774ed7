#!/usr/bin/python
# Copyright (c) the WuKongIM triage harness authors
# SPDX-License-Identifier: Apache-2.0
"""Report a host's platform, its WuKongIM binaries, and the format version of the nodes' data."""

from __future__ import annotations

import json
import os
import platform
from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ..module_utils import wk_docker, wk_programs

MARKER_BYTES = 16 << 10  # the server's own limit


def data_format(directory: str, query: dict[str, Any], image: str | None) -> int | None:
    """Return the format version of the data in a node's directory.

    The result is 0 for the original format, which has no version file. The result is None if the
    directory has no data or cannot be read.

    If the current user has no permission to read the version file, a temporary container is started
    from ``image`` to read it as root.
    """
    marker = os.path.join(directory, query["format_file"])
    try:
        if not set(os.listdir(directory)) - set(query["not_data"]):
            return None
        if not os.path.isfile(marker):
            return 0
        if image and not os.access(marker, os.R_OK):
            text = wk_docker.read_as_root(image, directory, query["format_file"], MARKER_BYTES)
        else:
            with open(marker, encoding="utf-8") as source:
                text = source.read(MARKER_BYTES)
        return int(json.loads(text)[query["format_key"]])
    except (OSError, wk_docker.DockerError, ValueError, KeyError, TypeError):
        return None  # The server decides, and the verdict quotes its error.


SPEC: dict[str, Any] = {
    "argument_spec": {
        "request": {"type": "dict"},
        "query": {"type": "dict", "default": {}},
        "programs": {"type": "list", "elements": "path", "default": []},
        "image": {"type": "str"},
        "known_programs": {"type": "dict", "default": {}},
        "data_dirs": {"type": "list", "elements": "path", "default": []},
    }
}


def run(asked: dict[str, Any], _check_mode: bool) -> dict[str, Any]:
    """Inspect the requested binaries and data directories, and return the task result."""
    query, image, known = asked["query"], asked["image"], dict(asked["known_programs"])
    try:
        if image:
            programs = wk_programs.in_image(image, asked["programs"], query, known)
        else:
            programs = {
                path: wk_programs.describe(path, query) if os.path.exists(path) else None
                for path in asked["programs"]
            }
    except (wk_docker.DockerError, OSError) as exc:
        return {"failed": True, "msg": str(exc)}
    report = {
        "platform": [platform.system(), platform.machine()],
        "programs": programs,
        "known_programs": known,
        "data_formats": {each: data_format(each, query, image) for each in asked["data_dirs"]},
    }
    return {"changed": False, "report": report}


def main() -> None:
    """Run the module."""
    module = AnsibleModule(**SPEC, supports_check_mode=True)
    module.exit_json(**run(module.params, module.check_mode))


if __name__ == "__main__":
    main()
