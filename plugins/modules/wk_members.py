#!/usr/bin/python
# Copyright (c) the WuKongIM triage harness authors
# SPDX-License-Identifier: Apache-2.0
"""Start, stop or wait for the members of a cluster on one host.

A member is a node or a load simulator. Each member is passed as its entry from topology.json.
"""

from __future__ import annotations

import http.client
import json
import os
import re
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing
from typing import Any
from urllib.parse import urlsplit

from ansible.module_utils.basic import AnsibleModule

from ..module_utils import wk_docker, wk_leaders, wk_supervisor

CONNECTIONS = re.compile(rb"^wukongim_gateway_connections_active\S* ([0-9.e+]+)$", re.MULTILINE)
POLL_SECONDS, READY_POLL_SECONDS, LEADERS_POLL_SECONDS = 0.5, 0.1, 0.25
# /readyz does a write probe on every slot and may take 5 s.
ANSWER_SECONDS = 6
# Enough for one node to hand over seven slots, one every 5 s.
SETTLE_SECONDS = 40.0
NO_ANSWER = (OSError, ValueError, http.client.HTTPException)


def get(url: str, page: str, cap: int) -> tuple[int, bytes]:
    """Request the path ``page`` from the node at ``url``, and return the HTTP status and body.

    The body is truncated to ``cap`` bytes. A failed request raises one of the exception types in
    ``NO_ANSWER``.
    """
    # Not Ansible's open_url: importing it takes longer than all the rest of this module.
    with closing(http.client.HTTPConnection(urlsplit(url).netloc, timeout=ANSWER_SECONDS)) as node:
        node.request("GET", page)
        answer = node.getresponse()
        return answer.status, answer.read(cap)


def has_connections(url: str) -> bool:
    """Return whether any clients are connected to a node, or False if the node is unreachable."""
    try:
        return any(map(float, CONNECTIONS.findall(get(url, "/metrics", 64 << 20)[1])))
    except NO_ANSWER:
        return False


def why_not_ready(url: str) -> str | None:
    """Call a node's /readyz endpoint. Return the error text, or None if the node is ready."""
    try:
        status, reason = get(url, "/readyz", 300)
    except NO_ANSWER as exc:
        return str(exc)[:300]
    return None if status == 200 else reason.decode("utf-8", "replace") or "HTTP %d" % status


def await_ready(nodes: list[dict[str, Any]], timeout: float) -> dict[str, Any]:
    """Wait up to ``timeout`` seconds for all nodes to become ready.

    A node's entry can name an abort file under the key ``unless``. If this file appears, the
    cluster has failed to start, and the function stops waiting for that node.

    Returns:
        A dict with two keys. ``waiting`` maps the URL of each unready node to its last error.
            ``given_up`` lists the abort files that exist.
    """
    end = time.monotonic() + timeout
    waiting: dict[str, str | None] = {node["api_url"]: "not asked" for node in nodes}

    def wait(url: str) -> None:
        while True:
            waiting[url] = why_not_ready(url)
            if waiting[url] is None or time.monotonic() > end:
                return
            time.sleep(READY_POLL_SECONDS)

    # In threads: each answer takes a while, and another program on a node's port may give none.
    files = {
        threading.Thread(target=wait, args=(node["api_url"],), daemon=True): node.get("unless", "")
        for node in nodes
    }
    for thread in files:
        thread.start()
    for thread, file in files.items():
        while thread.is_alive() and not os.path.exists(file):
            thread.join(READY_POLL_SECONDS)
    return {
        "waiting": {url: why for url, why in waiting.items() if why is not None},
        "given_up": sorted(set(filter(os.path.exists, files.values()))),
    }


def await_settled(nodes: list[dict[str, Any]], end: float) -> str | None:
    """Wait until the slot leaders of a cluster stop changing.

    ``end`` is the deadline, as a ``time.monotonic()`` value. Returns None on success, or a message
    that explains why the leaders could not be confirmed as stable.
    """
    leaders = wk_leaders.Leaders()
    while True:
        why: str | None = "a node does not answer /debug/cluster"
        try:
            answers = [get(node["api_url"], "/debug/cluster", 4 << 20) for node in nodes]
            if any(400 <= status < 500 for status, _ in answers):
                return "the nodes do not serve /debug/cluster"
            if all(status == 200 for status, _ in answers):
                views = [json.loads(body) for _, body in answers]
                why = leaders.why_unsettled(views, time.monotonic())
        except (KeyError, TypeError):
            return "/debug/cluster does not name the leaders"
        except NO_ANSWER:
            pass
        given_up = any(os.path.exists(node.get("unless", "")) for node in nodes)
        if why is None or given_up or time.monotonic() >= end:
            return why
        time.sleep(LEADERS_POLL_SECONDS)


def settle(clusters: list[list[dict[str, Any]]], timeout: float) -> dict[str, Any]:
    """Wait up to ``timeout`` seconds for the slot leaders of every cluster to stop changing.

    In the returned dict, ``settling_seconds`` is the time spent waiting. ``unsettled`` is None on
    success, and otherwise describes the problem.
    """
    began = time.monotonic()
    with ThreadPoolExecutor() as pool:
        reasons = list(pool.map(lambda nodes: await_settled(nodes, began + timeout), clusters))
    return {
        "unsettled": next(filter(None, reasons), None),
        "settling_seconds": round(time.monotonic() - began, 1),
    }


def find(
    members: list[dict[str, Any]], *, running: bool
) -> tuple[list[wk_supervisor.Process], list[str]]:
    """Select the running cluster members, or the stopped members if ``running`` is false.

    Returns a list of processes and a list of container IDs, because a member can be of either kind.
    """
    handles = [member["handle"] for member in members]
    directories = [os.path.dirname(h["pid_file"]) for h in handles if h["kind"] == "process"]
    ids = [handle["id"] for handle in handles if handle["kind"] == "container"]
    inspected = json.loads(wk_docker.run(["inspect", "--type", "container", *ids])) if ids else []
    return (
        [each for each in map(wk_supervisor.Process, directories) if each.alive() == running],
        [each["Id"] for each in inspected if each["State"]["Running"] == running],
    )


def start(members: list[dict[str, Any]], delay: float, check_mode: bool) -> bool:
    """Wait ``delay`` seconds, and then start each node or simulator that is not running.

    Returns False without waiting if all members are already running.
    """
    due = time.monotonic() + delay
    # Do the slow checks first, so that all members start at the same time.
    processes, containers = find(members, running=False)
    wk_supervisor.check_programs(processes)
    changed = bool(processes or containers)
    if changed and not check_mode:
        time.sleep(max(0.0, due - time.monotonic()))
        # Start them concurrently, because a running process would slow down later starts.
        with ThreadPoolExecutor() as pool:
            list(pool.map(wk_supervisor.Process.start, processes))
        if containers:
            wk_docker.run(["start", *containers])
    return changed


def stop(members: list[dict[str, Any]], drain: float, check_mode: bool) -> bool:
    """Stop the load simulators first and then the nodes. Return whether anything was running.

    Before stopping the nodes, this function waits up to ``drain`` seconds for their client
    connections to close.
    """
    nodes = [member for member in members if member.get("api_url")]
    simulators = [member for member in members if member not in nodes]
    changed = False
    for group in (simulators, nodes):
        processes, containers = find(group, running=True)
        changed |= bool(processes or containers)
        if check_mode or not (processes or containers):
            continue
        end = time.monotonic() + drain
        for url in filter(None, (member.get("api_url") for member in group)):
            while time.monotonic() < end and has_connections(url):
                time.sleep(POLL_SECONDS)
        for process in processes:
            process.begin_stop()
        if containers:
            wk_docker.run(["stop", *containers])
        for process in processes:
            process.finish_stop()
    return changed


SPEC: dict[str, Any] = {
    "argument_spec": {
        "state": {"type": "str", "choices": ["started", "ready", "stopped"], "required": True},
        "members": {"type": "list", "elements": "dict", "required": True},
        "simulators": {"type": "list", "elements": "dict", "default": []},
        "settle": {"type": "list", "elements": "list", "default": []},
        "delay": {"type": "float", "default": 0},
        "drain": {"type": "float", "default": 0},
        "timeout": {"type": "float", "default": 60},
    }
}


def run(asked: dict[str, Any], check_mode: bool) -> dict[str, Any]:
    """Start, stop or wait for the requested nodes and simulators, and return the task result."""
    members, delay, found = asked["members"], asked["delay"], {}
    if asked["state"] == "ready":
        found = await_ready([] if check_mode else members, asked["timeout"])
        members = [] if found["waiting"] else asked["simulators"]
        if asked["settle"] and not found["waiting"] and not check_mode:
            # The delay comes first: idle nodes are measured in it, and our requests would count.
            time.sleep(delay)
            delay = 0
            found.update(settle(asked["settle"], SETTLE_SECONDS))
    try:
        if asked["state"] == "stopped":
            changed = stop(members, asked["drain"], check_mode)
        else:
            changed = start(members, delay, check_mode)
    except (wk_docker.DockerError, wk_supervisor.ProcessError, OSError) as exc:
        return {"failed": True, "msg": str(exc)}
    return {"changed": changed, **found}


def main() -> None:
    """Run the module."""
    module = AnsibleModule(**SPEC, supports_check_mode=True)
    module.exit_json(**run(module.params, module.check_mode))


if __name__ == "__main__":
    main()
