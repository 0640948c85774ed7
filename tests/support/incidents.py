"""Recorded incidents as bundles, and the command that is given them."""

from __future__ import annotations

import functools
import shutil
from pathlib import Path

from click.testing import CliRunner

from wktriage.cli import main
from wktriage.core.paths import PROJECT, cache_dir
from wktriage.incidents import library


@functools.cache
def recorded(name: str) -> Path:
    """Return an incident's bundle, which all tests share: change a copy of it."""
    found = library.find_incident(PROJECT / "incidents", name)
    return library.unpacked(found, cache_dir() / "incidents")


def copied(name: str, target: Path) -> Path:
    """Copy an incident's bundle to the new directory ``target``; return that."""
    return Path(shutil.copytree(recorded(name), target))


def wktriage(*words: str | Path) -> tuple[int, str]:
    """Run a command; return its exit code and what it printed. What it raises is raised."""
    ended = CliRunner().invoke(
        main.group, [str(word) for word in words], standalone_mode=False, catch_exceptions=False
    )
    return int(ended.return_value or 0), ended.output
