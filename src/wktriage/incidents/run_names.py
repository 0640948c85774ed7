"""Converts between run names, such as ``latest`` or ``c506``, and the paths of the runs."""

from __future__ import annotations

import re
from collections.abc import Iterable
from pathlib import Path

from wktriage.core import commands
from wktriage.core.errors import UsageError
from wktriage.core.paths import PROJECT, cache_dir, runs_dir, runs_dirs, shown_path
from wktriage.core.suggestions import did_you_mean
from wktriage.importers.archive import unpack_cached
from wktriage.incidents import library

LATEST = "latest"


def run_path(name: str, runs_dir: Path | None = None) -> Path:
    """Return the directory or archive of the run called ``name``.

    The name is tried as a path, as ``latest``, as a run id, as an incident name, and finally as the
    last four characters of a run id. All known runs directories are searched unless ``runs_dir`` is
    given. Raises UsageError if no run or more than one run matches.
    """
    path = Path(name).expanduser()
    if name and path.exists():
        return path
    places = runs_dirs() if runs_dir is None else [runs_dir]
    known = by_name(places)
    if name in known:
        return known[name]
    if len(matches := [each for each in known if _short(each) == name]) == 1:
        return known[matches[0]]
    if matches:
        raise UsageError(f"{name} matches several runs. Choose one of {', '.join(matches)}")
    if name == LATEST:
        raise UsageError(
            f"There is no run yet in {', '.join(map(str, places))}. Start a run with wktriage "
            "triage."
        )
    if path.name != name:
        raise UsageError(f"{path}: no such directory or archive")
    raise UsageError(
        f"There is no directory, archive, run or incident {name!r} (wktriage runs and wktriage "
        f"incidents list them){did_you_mean(name, known)}"
    )


def name_of(run: Path) -> str:
    """Return the shortest name by which a user can refer to a run on the command line.

    The preferred name is the last four characters of the run id, such as "c506". If that name is
    ambiguous, the full id is used. A run outside the default runs directory is identified by its
    path, and a recorded incident by its name.
    """
    known, whole = by_name(runs_dirs()), run.resolve()
    ours = whole.parent == runs_dir().resolve() or whole.is_file()
    for name in (each for each in known if ours and known[each].resolve() == whole):
        unique = [each for each in known if _short(name) in (each, _short(each))] == [name]
        short = (unique and _short(name)) or name
        if name != LATEST and not Path(short).exists():
            return commands.argument(short, "RUN")
    return commands.argument(shown_path(run), "RUN")


def _short(name: str) -> str | None:
    found = re.fullmatch(r"\d{8}T\d{6}Z-.*-([0-9a-f]{4})", name)
    return found[1] if found else None


def permanent_directory(run: Path) -> Path:
    """Return a permanent directory for a run, unpacking an archive into the cache if needed.

    Raises UsageError if the archive is damaged, unsafe, or does not contain a run.
    """
    return unpack_cached(run, cache_dir() / "archives") if run.is_file() else run


def by_name(places: Iterable[Path]) -> dict[str, Path]:
    """Return a dictionary that maps every known run name to its path.

    ``places`` lists the directories to search for runs. The keys are run ids, incident names and
    "latest", which refers to the newest run.
    """
    found = (file.parent for top in places for file in top.glob("[!.]*/manifest.json"))
    runs = {path.name: path for path in found}
    incidents = {
        each.bundle: each.archive for each in library.list_incidents(PROJECT / "incidents")
    }
    return incidents | runs | ({LATEST: runs[max(runs)]} if runs else {})
