# Copyright (c) the WuKongIM triage harness authors
# SPDX-License-Identifier: Apache-2.0
"""Describes WuKongIM's binaries, on a host or in a container.

This code knows nothing about versions. The controller says what to look for in a *query*:
``markers`` are strings to find, and a binary that contains ``version_marker`` is called with
``version_arguments``. A *description* has the ``sha256``, the ``markers`` that were found and the
``version``, which may be None.

Used by modules on hosts, and on the controller as ``wkhost``. Standard library only, Python 3.8.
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
    """Return the description of a binary. Raises OSError if it can't be read.

    ``command`` runs the binary, if its path alone does not.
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
    """Return the description of a container's binary; None if it has none at this path.

    The binary is copied out, since images may have no tools. ``known`` caches the results by image
    id and path, and is updated. Raises DockerError.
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
    """Return :func:`in_container` by path for an image; empty if the image does not exist."""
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
