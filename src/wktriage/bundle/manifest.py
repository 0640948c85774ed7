"""Builds manifest.json, which lists a bundle's metadata, collector results and file hashes."""

from __future__ import annotations

import hashlib
from collections.abc import Callable, Mapping, Sequence
from pathlib import Path
from typing import Annotated, Any, Final, Literal, NotRequired, TypedDict

from msgspec import Meta

from wktriage.bundle.collected import Status
from wktriage.bundle.layout import MANIFEST
from wktriage.core import private_files
from wktriage.core.declarations import Amount, Count, Timestamp, checked
from wktriage.core.errors import TriageError
from wktriage.core.evidence_files import walk
from wktriage.core.json_files import read_object, write_object

SCHEMA_VERSION = 1
ENDED_BY = {
    "user": "interrupted by the user",
    "lost_hosts": "the run lost its hosts",
    "controller": "the controller ended before the run did",
}
"""Start of ``interrupted`` for runs that did not end with a failed task."""
LEFT: Final = "left_on_hosts"
"""Key of the list of hosts that still have evidence of the run."""
_BLOCK = 1 << 20


class File(TypedDict):
    """The path, size and hash of one evidence file."""

    path: Annotated[str, Meta(min_length=1)]
    bytes: Count
    sha256: Annotated[str, Meta(pattern="^[0-9a-f]{64}$")]


class Collector(TypedDict):
    """The result of collecting one kind of evidence on a host, with its file count and size."""

    name: str
    host: str
    status: Status
    duration_s: Amount | None
    bytes: Count | None
    files: Count | None
    error: str | None


class LeftOnHost(TypedDict):
    """A host on which evidence of the run remains.

    If `fetched` is true, the evidence was copied to the bundle but could not be deleted from the
    host.
    """

    host: str
    directory: str
    fetched: bool


class Manifest(TypedDict):
    """The index of a bundle: its metadata, each collector's result and each file's hash."""

    schema_version: Literal[1]
    bundle_id: Annotated[str, Meta(min_length=1)]
    created: Timestamp
    scenario: str | None
    mode: str | None
    driver: Annotated[str, Meta(min_length=1)]
    purpose: str
    replay_of: str | None
    complete: bool
    interrupted: str | None
    collectors: list[Collector]
    files: list[File]
    left_on_hosts: NotRequired[list[LeftOnHost]]


def sha256(path: Path, stop: Callable[[], bool] = lambda: False) -> str:
    """Return the SHA-256 hash of a file as a hexadecimal string.

    The ``stop`` callback is called after each MiB. If it returns True, hashing is canceled and the
    result is an empty string. Raises OSError if the file cannot be read.
    """
    digest = hashlib.sha256()
    with private_files.opened(path) as handle:
        while block := handle.read(_BLOCK):
            digest.update(block)
            if len(block) == _BLOCK and stop():
                return ""
    return digest.hexdigest()


def build(
    root: Path, identity: Mapping[str, Any], collectors: Sequence[Mapping[str, Any]]
) -> Manifest:
    """Hash the evidence files of a bundle, and return the content of its manifest.json.

    Args:
        root: The directory that contains the evidence.
        identity: The metadata fields of :class:`Manifest`, such as ``bundle_id`` and ``scenario``.
        collectors: The result of each collector, with the keys name, host, status, duration_s,
            error and files. The files entry is a list of paths.

    Raises:
        TriageError: The new manifest does not match its schema.
    """
    files = _entries(root)
    sizes = {f["path"]: f["bytes"] for f in files}
    document = {
        "schema_version": SCHEMA_VERSION,
        **identity,
        "collectors": [
            {
                **{key: c[key] for key in ("name", "host", "status", "duration_s", "error")},
                "bytes": sum(sizes.get(name, 0) for name in c["files"]),
                "files": sum(name in sizes for name in c["files"]),
            }
            for c in collectors
        ],
        "files": files,
    }
    return checked(document, Manifest, MANIFEST, TriageError)


def reseal(root: Path) -> None:
    """Update the file list and the hashes in a bundle's manifest after files have changed.

    Does nothing if the bundle has no readable manifest.
    """
    document = read_object(root / MANIFEST)
    if document is None:
        return
    document["files"] = _entries(root)
    write_object(root / MANIFEST, document)


def _entries(root: Path) -> list[File]:
    """Return the evidence files: all but the manifest, generated files and hidden ones."""
    return [
        {"path": rel, "bytes": size, "sha256": sha256(root / rel)}
        for rel, size in sorted(walk(root))
        if rel != MANIFEST and not any(part[0] == "." for part in rel.split("/"))
    ]
