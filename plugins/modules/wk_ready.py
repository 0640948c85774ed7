#!/usr/bin/python
# Copyright (c) the WuKongIM triage harness authors
# SPDX-License-Identifier: Apache-2.0
"""Wait for this host's nodes to be ready for writes."""

from __future__ import annotations

import http.client
import os
import threading
import time
from contextlib import closing
from urllib.parse import urlsplit

from ansible.module_utils.basic import AnsibleModule

PAUSE = 0.1
# /readyz does a write probe on every slot and may take 5 s.
ANSWER_SECONDS = 6


def ask(url: str) -> str | None:
    """Return None if the node is ready, else the reason from its answer."""
    # Not Ansible's open_url: importing it takes longer than all the rest of this module.
    try:
        with closing(
            http.client.HTTPConnection(urlsplit(url).netloc, timeout=ANSWER_SECONDS)
        ) as node:
            node.request("GET", "/readyz")
            answer = node.getresponse()
            reason = answer.read(300).decode("utf-8", "replace")
        return None if answer.status == 200 else reason or "HTTP %d" % answer.status
    except (OSError, ValueError, http.client.HTTPException) as exc:
        return str(exc)[:300]


def main() -> None:
    """Run the module."""
    spec = {
        "nodes": {"type": "list", "elements": "dict", "required": True},
        "timeout": {"type": "float", "default": 60},
        "unless": {"type": "path", "default": ""},
    }
    module = AnsibleModule(argument_spec=spec, supports_check_mode=True)
    start, nodes = time.monotonic(), {n["name"]: n["api_url"] for n in module.params["nodes"]}
    waiting: dict[str, str | None] = dict.fromkeys(nodes, "not asked")

    def wait(name: str) -> None:
        while not module.check_mode:
            waiting[name] = ask(nodes[name])
            if waiting[name] is None or time.monotonic() - start > module.params["timeout"]:
                break
            time.sleep(PAUSE)

    # In threads: each answer takes a while, and another program on a node's port may give none.
    threads = [threading.Thread(target=wait, args=(name,), daemon=True) for name in nodes]
    for thread in threads:
        thread.start()
    gave_up = False
    for thread in threads:
        while not (gave_up := os.path.exists(module.params["unless"])) and thread.is_alive():
            thread.join(PAUSE)
    seconds = round(time.monotonic() - start, 2)
    unready = {name: why for name, why in waiting.items() if why is not None}
    module.exit_json(changed=False, waiting=unready, gave_up=gave_up, seconds=seconds)


if __name__ == "__main__":
    main()
