"""Finds the run that a user names, in the same way for commands, playbooks and filters."""

from __future__ import annotations

from collections.abc import Iterable
from pathlib import Path

from wktriage.bundle.archive import unpack_cached
from wktriage.core.errors import UsageError
from wktriage.core.paths import PROJECT, cache_dir, runs_dirs
from wktriage.core.suggestions import did_you_mean
from wktriage.incidents import library

LATEST = "latest"


def run_path(name: str, runs_dir: Path | None = None) -> Path:
    """Return the directory or archive for a path, ``latest``, a run's id or an incident's name.

    They are tried in this order. Searches only ``runs_dir`` if given, else all known directories
    of runs. Raises UsageError if there is no such run.
    """
    path = Path(name).expanduser()
    if name and path.exists():
        return path
    places = runs_dirs() if runs_dir is None else [runs_dir]
    known = by_name(places)
    if name in known:
        return known[name]
    if name == LATEST:
        raise UsageError(f"no run yet in {', '.join(map(str, places))}")
    if path.name != name:
        raise UsageError(f"{path}: no such directory or archive")
    raise UsageError(
        f"no directory, archive, run or incident {name!r} "
        f"(wktriage runs and wktriage incidents list them){did_you_mean(name, known)}"
    )


def lasting_directory(run: Path) -> Path:
    """Return a run's directory for a case to refer to: archives go into the cache.

    Raises UsageError when the archive is damaged, unsafe, or no run.
    """
    return unpack_cached(run, cache_dir() / "archives") if run.is_file() else run


def by_name(places: Iterable[Path]) -> dict[str, Path]:
    """Return the recorded incidents, the runs in these directories, and ``latest``."""
    found = (file.parent for top in places for file in top.glob("[!.]*/manifest.json"))
    runs = {path.name: path for path in found}
    incidents = {
        each.bundle: each.archive for each in library.list_incidents(PROJECT / "incidents")
    }
    return incidents | runs | ({LATEST: runs[max(runs)]} if runs else {})
