"""Lists the bundles in a runs directory, and selects old bundles for deletion.

The runs directory also holds builds of git refs (see :mod:`wktriage.stack.builds`). A build is
selected for deletion when no remaining bundle uses it.
"""

from __future__ import annotations

import os
import time
from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import msgspec

from wktriage.bundle.readers.jsonl import number
from wktriage.case.store import cases
from wktriage.core.errors import TriageError, UsageError
from wktriage.core.json_files import read_object
from wktriage.diagnosis import verdict_files
from wktriage.request import code as codes
from wktriage.run import record
from wktriage.stack import builds


class ListedRun(msgspec.Struct, frozen=True):
    """A summary of one bundle in the list of runs.

    ``category`` is read from the bundle's verdict.json. If that file is missing, the category is
    "not classified".
    """

    id: str
    created: str
    scenario: str
    mode: str
    purpose: str
    driver: str
    category: str
    confidence: float | None
    nodes: tuple[str, ...]
    complete: bool
    bytes: int


@dataclass(frozen=True)
class Built:
    """The path and the size of a stored build. The build may have failed or be incomplete."""

    path: Path
    bytes: int


@dataclass(frozen=True)
class Prune:
    """A plan for cleaning up the runs directory.

    ``removed`` and ``builds`` list what to delete. ``needed`` lists the old bundles that must stay,
    together with the reason for each.
    """

    removed: tuple[ListedRun, ...]
    needed: tuple[tuple[ListedRun, str], ...]
    builds: tuple[Built, ...]


def runs(runs_dir: Path) -> list[ListedRun]:
    """Return the bundles with a readable manifest, newest first."""
    rows = []
    for path in runs_dir.glob("[!.]*/manifest.json"):
        manifest = read_object(path)
        if manifest is not None and not path.parent.is_symlink():
            rows.append(_row(path.parent, manifest))
    return sorted(rows, key=lambda row: (row.created, row.id), reverse=True)


def plan_prune(runs_dir: Path, cases_dir: Path, keep: int) -> Prune:
    """Select the old bundles and builds to delete, without deleting anything.

    ``keep`` is the number of recent bundles to retain. An older bundle is also retained if a case
    uses it, or if it is the baseline of a retained bundle. An old build is deleted if no retained
    bundle uses it.

    Raises UsageError if a case cannot be read, because the bundles that the case needs are then
    unknown.
    """
    rows = runs(runs_dir)
    needed: dict[str, str] = {}
    for name, case in cases(cases_dir):
        if isinstance(case, TriageError):
            raise UsageError(
                f"No runs were removed, because case {name} cannot be read and might need them: "
                f"{case}"
            )
        needed |= {bundle.bundle_id: f"case {name} needs it" for bundle in case.bundles()}
    staying = [row.id for row in rows[:keep]] + [row.id for row in rows if row.id in needed]
    while staying:
        reference = read_object(runs_dir / staying.pop() / "references" / "baseline.json") or {}
        baseline = reference.get("bundle_id")
        if isinstance(baseline, str) and baseline not in needed:
            needed[baseline] = "it is the baseline of a run that is kept"
            staying.append(baseline)
    old = rows[keep:]
    removed = tuple(row for row in old if row.id not in needed)
    ran = set()
    for row in rows:
        inputs = (read_object(runs_dir / row.id / "fingerprint.json") or {}).get("inputs")
        if row not in removed and isinstance(inputs, Mapping):
            ran.add(codes.build_of(inputs))
    return Prune(
        removed,
        tuple((row, needed[row.id]) for row in old if row.id in needed),
        tuple(build for build in _old_builds(runs_dir) if build.path.name not in ran),
    )


def _old_builds(runs_dir: Path) -> Iterator[Built]:
    """Yield the builds that are older than the build timeout.

    Nothing is yielded while a run is in progress, because that run could be using any build.
    """
    directory = runs_dir / codes.DIRECTORY
    if directory.is_symlink() or not directory.is_dir() or record.under_way(runs_dir):
        return
    for entry in sorted(directory.iterdir()):
        if time.time() - entry.lstat().st_mtime >= builds.TIMEOUT_SECONDS:
            files = [Path(where) / name for where, _, names in os.walk(entry) for name in names]
            yield Built(entry, sum(file.lstat().st_size for file in files or [entry]))


def _row(directory: Path, manifest: Mapping[str, Any]) -> ListedRun:
    verdict = verdict_files.stored(directory)
    files = manifest.get("files")
    listed = [f for f in files if isinstance(f, dict)] if isinstance(files, list) else []
    names = ("scenario", "mode", "purpose", "driver")
    return ListedRun(
        id=directory.name,
        created=str(manifest.get("created") or ""),
        category=verdict["category"] if verdict else "not classified",
        confidence=verdict["confidence"] if verdict else None,
        nodes=tuple(verdict["nodes"][:6]) if verdict else (),
        complete=manifest.get("complete") is True and not manifest.get("interrupted"),
        bytes=round(sum(number(file.get("bytes")) or 0 for file in listed)),
        **{name: str(manifest.get(name) or "unknown") for name in names},
    )
