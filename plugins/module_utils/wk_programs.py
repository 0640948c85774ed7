# Copyright (c) the WuKongIM triage harness authors
# SPDX-License-Identifier: Apache-2.0
"""Identifies WuKongIM binaries on a host, in a container or in an image.

The caller passes a ``query`` dict that says what to look for:

- ``markers`` lists the strings to search for in the binary.
- ``version_marker`` is a string that only occurs in binaries that can print their version.
- ``version_arguments`` lists the arguments that make such a binary print its version.

The result contains the binary's ``sha256``, the ``markers`` that were found, and the ``version``,
which is None if it is unknown.

Ansible modules run this code on remote hosts, so it must use only the Python 3.8 standard library.
The controller imports it from the ``wkhost`` package.
"""

from __future__ import annotations

import hashlib
import json
import os
import re
import subprocess
import tempfile
from collections.abc import Mapping, Sequence
from typing import Any

from . import wk_docker

VERSION_SECONDS = 20
_NOT_IN_CONTAINER = re.compile("No such container:path|Could not find the file")


def describe(path: str, query: Mapping[str, Any], command: Sequence[str] = ()) -> dict[str, Any]:
    """Return a dict with the ``sha256``, ``version`` and ``markers`` of a binary.

    ``markers`` lists the strings from ``query["markers"]`` that occur in the file. The version is
    found by running the binary. Pass ``command`` if the binary must be started in another way, such
    as through ``docker run``.

    Raises OSError if the file cannot be read.
    """
    with open(path, "rb") as source:
        content = source.read()
    version = None
    # A server without the version command would ignore the arguments and start.
    if query["version_marker"].encode() in content:
        version = _printed_version([*(command or [path]), *query["version_arguments"]])
    return {
        "sha256": hashlib.sha256(content).hexdigest(),
        "markers": [marker for marker in query["markers"] if marker.encode() in content],
        "version": version,
    }


def _printed_version(command: list[str]) -> str | None:
    """Return the version that a command prints; None if it fails, as on another platform."""
    try:
        done = subprocess.run(
            command, input=b"", capture_output=True, timeout=VERSION_SECONDS, check=True
        )
        return str(json.loads(done.stdout)["version"])[:80]
    except (OSError, subprocess.SubprocessError, ValueError, KeyError, TypeError):
        return None


def in_container(
    container: Mapping[str, Any], path: str, query: Mapping[str, Any], known: dict[str, Any]
) -> dict[str, Any] | None:
    """Run :func:`describe` on a binary inside a container. Return None if the file is missing.

    The binary is first copied to the host, because the image might have no tools to inspect it. The
    dict ``known`` is a cache of results, which this function reads and updates.

    Raises DockerError if the binary cannot be copied.
    """
    # A mounted binary can change while the image stays the same.
    if any((path + "/").startswith(mount["Destination"] + "/") for mount in container["Mounts"]):
        known = {}
    key = container["Image"] + path
    if key not in known:
        with tempfile.TemporaryDirectory(prefix="wktriage-") as folder:
            copy = os.path.join(folder, "program")
            options = ["--rm", "--network", "none", "--volumes-from", container["Id"] + ":ro"]
            command = ["docker", "run", *options, "--entrypoint", path, container["Image"]]
            try:
                wk_docker.run(["cp", "--follow-link", "%s:%s" % (container["Id"], path), copy])
                known[key] = describe(copy, query, command)
            except wk_docker.DockerError as exc:
                if not _NOT_IN_CONTAINER.search(str(exc)):
                    raise
                known[key] = None
    description: dict[str, Any] | None = known[key]
    return description


def in_image(
    name: str, paths: Sequence[str], query: Mapping[str, Any], known: dict[str, Any]
) -> dict[str, Any]:
    """Identify the binaries at the given paths in a Docker image.

    Returns a dict that maps each path to its result from :func:`in_container`. The dict is empty if
    the image does not exist.
    """
    image = wk_docker.image(name)
    if image is None:
        return {}
    if any(image["Id"] + path not in known for path in paths):
        # Docker only copies from containers. This one is never started.
        created = wk_docker.run(["create", "--entrypoint", "unused", image["Id"]]).strip()
        try:
            for path in paths:
                in_container(
                    {"Id": created, "Image": image["Id"], "Mounts": []}, path, query, known
                )
        finally:
            wk_docker.run(["rm", "--volumes", created])
    return {path: known[image["Id"] + path] for path in paths}
