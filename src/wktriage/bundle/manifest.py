"""manifest.json: the identity of a bundle, the results of its collectors, and all file hashes."""

from __future__ import annotations

import hashlib
from collections.abc import Callable, Mapping, Sequence
from pathlib import Path
from typing import Any

from wktriage.bundle.layout import MANIFEST, walk
from wktriage.core import private_files, schemas
from wktriage.core.json_files import read_object, write_object

SCHEMA_VERSION = 1
ENDED_BY = {
    "user": "interrupted by the user",
    "lost_hosts": "the run lost its hosts",
    "controller": "the controller ended before the run did",
}
"""Start of ``interrupted`` for runs that did not end with a failed task."""
LEFT = "left_on_hosts"
"""Key of the list of hosts that still have evidence of the run."""
_BLOCK = 1 << 20


def sha256(path: Path, stop: Callable[[], bool] = lambda: False) -> str:
    """Return the hash of a file in hexadecimal, or "" if ``stop`` returns True. Raises OSError."""
    digest = hashlib.sha256()
    with private_files.opened(path) as handle:
        while block := handle.read(_BLOCK):
            digest.update(block)
            if len(block) == _BLOCK and stop():
                return ""
    return digest.hexdigest()


def build(
    root: Path, identity: Mapping[str, Any], collectors: Sequence[Mapping[str, Any]]
) -> dict[str, Any]:
    """Return the manifest of the files under ``root``.

    ``identity`` has bundle_id, created, scenario, mode, driver, purpose, replay_of, complete and
    interrupted; ``collectors`` have name, host, status, duration_s, error and ``files`` (paths, of
    which the manifest gets number and size). Raises SchemaError.
    """
    files = _entries(root)
    sizes = {str(f["path"]): f["bytes"] for f in files}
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
    schemas.validate("manifest", document)
    return document


def reseal(root: Path) -> None:
    """Update the manifest of a bundle to its current files; do nothing without a manifest."""
    document = read_object(root / MANIFEST)
    if document is None:
        return
    document["files"] = _entries(root)
    write_object(root / MANIFEST, document)


def _entries(root: Path) -> list[dict[str, Any]]:
    """Return the evidence files: all but the manifest, generated files and hidden ones."""
    return [
        {"path": rel, "bytes": size, "sha256": sha256(root / rel)}
        for rel, size in sorted(walk(root))
        if rel != MANIFEST and not any(part[0] == "." for part in rel.split("/"))
    ]
