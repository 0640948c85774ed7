"""The whole triage on a replayed incident: what a bare machine shows."""

from __future__ import annotations

import json
import os
import secrets
import stat
import subprocess
import threading
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import Path

import pytest
from tests.support.programs import ROOT, extra, run

from wktriage.incidents import library

INCIDENT = library.DEFAULT


def _triage(runs: Path, *words: str) -> subprocess.CompletedProcess[str]:
    # These tests run beside each other, and a stack's lock is the machine's.
    given = extra(runs_dir=runs, stack_project=f"e2e-{secrets.token_hex(4)}", fail_on="never")
    return run("ansible-playbook", "-i", "inventory/replay", "triage.yml", *given, *words)


@contextmanager
def open_to_others(top: Path) -> Iterator[set[str]]:
    """Collect what lies below a directory meanwhile, with it, that others may read or write."""
    found: set[str] = set()
    over = threading.Event()

    def look() -> None:
        while not over.wait(0.25):
            for folder, _, files in os.walk(top):
                for path in (Path(folder), *(Path(folder, file) for file in files)):
                    with suppress(OSError):
                        mode = path.lstat().st_mode
                        if mode & 0o077 and not stat.S_ISLNK(mode):
                            found.add(f"{path.relative_to(top)} {mode:o}")

    watcher = threading.Thread(target=look)
    watcher.start()
    try:
        yield found
    finally:
        over.set()
        watcher.join()


def test_what_was_not_recorded_is_refused_before_anything_starts(tmp_path: Path) -> None:
    done = _triage(tmp_path / "runs", *extra(incident=INCIDENT, scenario="no-such-thing"))
    assert done.returncode != 0
    assert "not recorded: scenario=no-such-thing" in " ".join(done.stdout.split())
    assert "request.yml" not in done.stdout
    assert not list((tmp_path / "runs").glob("[!.]*"))
    assert not (tmp_path / "runs" / ".replay").exists()


def replayed(runs: Path) -> Path:
    """Triage a replay, check what it leaves, and return its bundle."""
    shorter = extra(duration=8, profile_seconds=0)
    with open_to_others(runs) as exposed:
        done = _triage(runs, "-e", "incident=baseline", *shorter)
    assert done.returncode == 0, done.stdout[-4000:]
    # Evidence holds secrets until it is a bundle.
    assert exposed == set()
    # Nothing of it runs on.
    assert not list(runs.glob(".replay/e2e-*"))
    (old,) = (path for path in runs.iterdir() if not path.name.startswith("."))
    # Every output says what it is.
    for name in ("manifest.json", "verdict.json"):
        assert json.loads((old / name).read_text())["replay_of"] == "baseline"
    for text in (done.stdout, *((old / n).read_text() for n in ("summary.md", "report.html"))):
        assert "REPLAY" in text
    return old


@pytest.mark.slow
def test_a_replay_leaves_only_a_private_bundle_that_says_what_it_is(tmp_path: Path) -> None:
    replayed(tmp_path / "runs")


@pytest.mark.slow
@pytest.mark.full  # a second replay; tests/unit/stack/test_same_bundle.py compares runs
def test_a_replayed_run_is_reproduced_from_its_bundle(tmp_path: Path) -> None:
    done = _reproduce(replayed(tmp_path / "runs"), tmp_path / "again")
    assert done.returncode == 0, done.stdout[-4000:]
    (new,) = (path for path in (tmp_path / "again").glob("2*"))
    compared = json.loads((new / "reproduction.json").read_text())
    assert (compared["inputs"], compared["refused"]) == ([], [])
    assert "both runs have the same verdict and cause" in done.stdout


def test_the_name_of_a_bundle_is_nobodys_template(tmp_path: Path) -> None:
    bundle = tmp_path / "{{ lookup('pipe', 'touch HERE') }}"
    bundle.mkdir()
    done = _reproduce(bundle, tmp_path / "runs")
    assert done.returncode == 2
    assert "lookup('pipe'" in done.stdout
    assert not (ROOT / "HERE").exists()
    assert not (tmp_path / "HERE").exists()


def _reproduce(bundle: Path, runs: Path) -> subprocess.CompletedProcess[str]:
    given = extra(runs_dir=runs, stack_project="e2e-reproduce")
    return run("wktriage", "runs", "reproduce", str(bundle), "-i", "replay", *given)
