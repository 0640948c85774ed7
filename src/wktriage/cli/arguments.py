"""Arguments and options shared by several commands."""

from __future__ import annotations

import time
from collections.abc import Iterable
from functools import partial
from pathlib import Path
from typing import Any

import click
from click.shell_completion import CompletionItem

from wktriage.core.durations import parse_duration
from wktriage.core.errors import UsageError
from wktriage.core.paths import runs_dirs, work_dir
from wktriage.core.times import parse_time

LATEST = "latest"


def run_path(text: str, runs_dir: Path | None = None) -> Path:
    """Return the path of a bundle, given as a path, a run's id, or ``latest``.

    Searches only ``runs_dir`` if given, else all known directories of runs. For an unknown id, the
    returned path doesn't exist. Raises UsageError for ``latest`` if there are no runs.
    """
    path = Path(text).expanduser()
    if path.exists() or path.name != text:
        return path
    places = runs_dirs() if runs_dir is None else [runs_dir]
    runs = _runs(places)
    if text == LATEST and not runs:
        raise UsageError(f"no run yet in {', '.join(map(str, places))}")
    if text == LATEST:
        return runs[max(runs)]
    return runs.get(text, path)


def _runs(places: Iterable[Path]) -> dict[str, Path]:
    """Return the bundles in these directories by id."""
    found = (file.parent for top in places for file in top.glob("[!.]*/manifest.json"))
    return {path.name: path for path in found}


def _offered(_context: Any, _parameter: Any, typed: str) -> list[CompletionItem]:
    """Return shell completions: ids of runs, or files if none matches."""
    ids = (LATEST, *sorted(_runs(runs_dirs()), reverse=True))
    fitting = [CompletionItem(name) for name in ids if name.startswith(typed)]
    return fitting or [CompletionItem(typed, type="file")]


def directory(value: str) -> Path:
    """Return a directory to write to. Rejects an empty value, which would be the current one."""
    if not value:
        raise click.BadParameter("must not be empty")
    return Path(value)


def moment(value: str) -> float:
    """Parse a moment in the past (epoch s), given as a time or as a duration before now."""
    ago = parse_duration(value.removesuffix(" ago"))
    found = parse_time(value) if ago is None else time.time() - ago
    if found is None:
        raise click.BadParameter(
            f"{value!r}: must be a time such as 2026-12-24T14:30:00Z, or 20m for 20 minutes ago"
        )
    return found


RUN = partial(click.argument, "bundle", type=run_path, shell_complete=_offered)
BUNDLE = RUN(metavar="BUNDLE")
PATH = click.Path(path_type=Path)
DIRECTORY = click.Path(exists=True, file_okay=False, path_type=Path)
CASES = partial(
    click.option,
    "--cases",
    "cases_dir",
    help="The directory of cases. Default: cases/.",
    callback=lambda _context, _parameter, named: named or work_dir() / "cases",
)
JSON = click.option("--json", "as_json", is_flag=True, help="Print it as JSON.")
