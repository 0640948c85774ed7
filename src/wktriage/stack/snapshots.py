"""Saves and restores copies of the nodes' data, so that several runs can start from the same state.

Each snapshot is stored in ``<data root>-snapshots/<name>/``. Restoring a snapshot deletes the
current data, so it is only allowed in a data directory that wktriage owns.
"""

from __future__ import annotations

import hashlib
import json
import re
import shutil
from collections.abc import Sequence
from contextlib import nullcontext
from pathlib import Path
from typing import Any

from wkhost import wk_data_root
from wktriage.core.errors import UsageError
from wktriage.core.json_files import read_object
from wktriage.stack import data_root as roots

NAME = re.compile(r"[a-z0-9][a-z0-9-]{0,62}\Z")
FACTS = "snapshot.json"
MAX_BYTES = 20 * 1024**3
"""Maximum size of a snapshot in bytes: each run copies all of it, which takes minutes."""
SPARE_BYTES = 1024**3
"""Bytes to leave free on the disk. Latency is not comparable on a nearly full disk (below 10 %)."""
_BLOCK = 1024 * 1024


def directory(data_root: Path) -> Path:
    """Return the directory that holds the snapshots of ``data_root``.

    The snapshots are stored outside the data root, because a clean run empties the data root.
    """
    return data_root.with_name(f"{data_root.name}-snapshots")


def take(data_root: Path, nodes: Sequence[str], name: str) -> dict[str, Any]:
    """Copy the nodes' data to a named snapshot, unless that snapshot already exists.

    Returns a dict with the snapshot's ``name``, ``sha256`` and size in ``bytes``. Raises UsageError
    if the data is missing, unreadable or too large to copy.
    """
    kept = directory(data_root) / _checked(name)
    if (known := read_object(kept / FACTS)) is not None:
        return known
    roots.check(str(data_root), wipe=True)
    total = wk_data_root.data_bytes(str(data_root), nodes)
    if not total:
        raise UsageError(f"data_root {data_root} has no data: run once without data_snapshot")
    _fits(total, data_root)
    partial_copy = kept.with_name(f".{name}.part")
    shutil.rmtree(partial_copy, ignore_errors=True)
    partial_copy.mkdir(parents=True)
    try:
        facts = {"name": name, "sha256": _copy(data_root, partial_copy, nodes), "bytes": total}
        (partial_copy / FACTS).write_text(json.dumps(facts) + "\n")
        partial_copy.rename(kept)
    finally:
        shutil.rmtree(partial_copy, ignore_errors=True)
    return facts


def restore(
    data_root: Path, nodes: Sequence[str], name: str, *, as_root: roots.RemoveAsRoot | None
) -> dict[str, Any]:
    """Replace the nodes' data with a snapshot, and return its name, checksum and size.

    The callback ``as_root`` deletes old files that the current user has no permission to delete.
    Raises UsageError if the snapshot is missing, has been modified, or does not fit on the disk.
    In these cases, the current data is kept.
    """
    kept = directory(data_root) / _checked(name)
    facts = read_object(kept / FACTS)
    if facts is None:
        there = ", ".join(sorted(p.parent.name for p in kept.parent.glob(f"*/{FACTS}"))) or "none"
        raise UsageError(
            f"There is no snapshot {name!r} of {data_root}. Available snapshots: {there}"
        )
    _fits(int(facts["bytes"]), data_root, wk_data_root.data_bytes(str(data_root), nodes) or 0)
    if _copy(kept, None, nodes) != facts["sha256"]:
        raise UsageError(
            f"snapshot {name!r} was changed after it was taken: remove {kept} and take a new one"
        )
    roots.wipe(str(data_root), as_root=as_root)
    wk_data_root.prepare(str(data_root), (), project="")
    _copy(kept, data_root, nodes)
    return facts


def _checked(name: str) -> str:
    if not NAME.match(name):
        raise UsageError(f"data_snapshot {name!r}: use lower-case letters, digits and '-' only")
    return name


def _fits(total: int, data_root: Path, freed: int = 0) -> None:
    if total > MAX_BYTES:
        raise UsageError(
            f"{data_root} has {_size(total)} of data, but snapshots are limited to "
            f"{_size(MAX_BYTES)}, since every run copies them. Use less data, or a control run "
            "with mode=clean."
        )
    free = shutil.disk_usage(data_root.parent).free + freed
    if total + SPARE_BYTES > free:
        raise UsageError(
            f"There is no space for {_size(total)} of data. The disk of {data_root} has "
            f"{_size(free)} free, and {_size(SPARE_BYTES)} must stay free. Free some space, or "
            "move data_root to another disk."
        )


def _copy(source: Path, target: Path | None, nodes: Sequence[str]) -> str:
    """Copy the nodes' directories without their logs; return the hash of the copied files.

    If ``target`` is None, only the hash is computed.
    """
    digest = hashlib.sha256()
    try:
        for path in map(Path, wk_data_root.data_files(str(source), nodes)):
            if path.is_symlink() or not path.is_file():
                continue
            rel = path.relative_to(source)
            if target:
                (target / rel).parent.mkdir(parents=True, exist_ok=True)
            digest.update(f"{rel.as_posix()}\0{path.stat().st_size}\0".encode())
            with (
                path.open("rb") as data,
                (target / rel).open("xb") if target else nullcontext() as out,
            ):
                while block := data.read(_BLOCK):
                    digest.update(block)
                    if out:
                        out.write(block)
    except OSError as exc:
        raise UsageError(
            f"the data in {source} cannot be copied: {exc}. If containers wrote it as another "
            "user, run this as that user or as root"
        ) from exc
    return digest.hexdigest()


def _size(total: int) -> str:
    return f"{total / 1024**3:.1f} GiB" if total >= 1024**3 else f"{total / 1024**2:.1f} MiB"
