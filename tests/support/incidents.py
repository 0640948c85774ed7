"""Recorded incidents as bundles, and the command that is given them."""

from __future__ import annotations

import fcntl
import functools
import json
import os
import shutil
from collections.abc import Container, Iterable
from pathlib import Path
from typing import cast

import pytest
from click.testing import CliRunner

from wktriage.cli import main
from wktriage.core.paths import PROJECT, cache_dir
from wktriage.diagnosis import verdict_files
from wktriage.diagnosis.document import Verdict
from wktriage.incidents import library
from wktriage.verdict.classification import verdict_of


@functools.cache
def recorded(name: str) -> Path:
    """Return an incident's bundle, which all tests share: change a copy of it."""
    found = library.find_incident(PROJECT / "incidents", name)
    return library.unpacked(found, cache_dir() / "incidents")


def verdict(name: str) -> Verdict:
    """Return an incident's verdict, which is made once for all workers of a test run."""
    file = Path(os.environ["JUDGED_RECORDINGS"], f"{recorded(name).name}.json")
    with file.open("ab+") as kept:
        fcntl.flock(kept, fcntl.LOCK_EX)
        kept.seek(0)
        if not (data := kept.read()):
            kept.write(data := verdict_files.dump(verdict_of(recorded(name))))
    return cast(Verdict, json.loads(data))


def copied(name: str, target: Path) -> Path:
    """Copy an incident's bundle to the new directory ``target``; return that."""
    return Path(shutil.copytree(recorded(name), target))


def wktriage(*words: str | Path) -> tuple[int, str]:
    """Run a command; return its exit code and what it printed. What it raises is raised."""
    ended = CliRunner().invoke(
        main.group, [str(word) for word in words], standalone_mode=False, catch_exceptions=False
    )
    return int(ended.return_value or 0), ended.output


def in_full(*values: object) -> object:
    """Return parameters that repeat a test with another recording, for ``make test-full``."""
    return pytest.param(*values, marks=pytest.mark.full)


def mostly_in_full(names: Iterable[str], usual: Container[str]) -> list[object]:
    """Return these names as parameters, of which only the ``usual`` ones run in ``make test``."""
    return [name if name in usual else in_full(name) for name in names]
