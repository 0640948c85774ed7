"""A git ref is built and run on a recording: the first run of a bisection, whose good is not."""

from __future__ import annotations

import json
from pathlib import Path

import pytest
from tests.support.programs import replay
from tests.support.repositories import commit, git

pytestmark = pytest.mark.slow


@pytest.mark.full  # test_searches.py builds commits, too, with another driver
def test_a_good_commit_that_is_slow_is_refused_after_its_run(tmp_path: Path) -> None:
    repository = tmp_path / "repository"
    good, _ = (
        commit(repository, tag, play_txt="slowvol-all\n", tag_txt=tag) for tag in ("good", "bad")
    )
    done = replay(
        "playbooks/bisect.yml",
        good="good",
        bad="bad",
        expect="send_server_latency_mean <= 0.2",
        # Spaces, quotes and a variable arrive at the shell as they were typed.
        stack_build_command='cp play.txt "$WK_BUILD_DIRECTORY/incident" && echo "built $PWD"',
        wukongim_checkout=repository,
        runs_dir=tmp_path / "runs",
        cases_dir=tmp_path / "cases",
        stack_project="e2e-code",
        duration=12,
        profile_seconds=0,
    )
    assert done.returncode != 0
    shown = " ".join(done.stdout.split())
    assert "The good commit does not meet send_server_latency_mean <= 0.2" in shown, shown[-4000:]
    (bundle,) = (p for p in (tmp_path / "runs").iterdir() if p.name[0] != ".")
    inputs = json.loads((bundle / "fingerprint.json").read_text())["inputs"]
    assert inputs["git_revision"] == good
    assert inputs["image"].startswith(f"wktriage-build:{good}-")
    (case,) = (tmp_path / "cases").glob("*/case.json")
    (trial,) = json.loads(case.read_text())["trials"]
    assert trial["excluded"]  # so the same command runs it again
    kept = case.parent / "evidence" / f"build-{good[:12]}.txt"
    assert kept.read_text().startswith("built /")
    assert git(repository, "status", "--short") == ""
    assert len(git(repository, "worktree", "list").splitlines()) == 1


def test_what_cannot_be_run_is_refused_before_it_is_built(tmp_path: Path) -> None:
    commit(tmp_path / "repository", "first")
    done = replay(
        "triage.yml",
        scenario="custom",
        code="main",
        duratoin=12,
        runs_dir=tmp_path / "runs",
        stack_build_command=f"touch {tmp_path}/built",
        wukongim_checkout=tmp_path / "repository",
    )
    assert done.returncode != 0
    assert "unknown extra var 'duratoin'" in " ".join(done.stdout.split())
    assert not (tmp_path / "built").exists()
