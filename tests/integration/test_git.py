"""The state of a checkout: known, partly known, and unknown."""

from __future__ import annotations

import hashlib
from pathlib import Path

from tests.support.repositories import commit, git

from wktriage.core.git import WORKING_TREE, GitState, git_state, resolve


def test_a_directory_without_git_is_unknown(tmp_path: Path) -> None:
    state = git_state(tmp_path / "absent")
    assert state == GitState(None, None, None, None)
    assert state.mark is None


def test_uncommitted_changes_have_a_mark_of_their_own(tmp_path: Path) -> None:
    root = tmp_path / "checkout"
    assert git_state(root) == GitState(None, None, None, None)
    revision = commit(root, "first", a_txt="1", notes_md="1")
    clean = git_state(root)
    assert (clean.branch, clean.revision, clean.status) == ("main", revision, "")
    assert (clean.diff_sha256, clean.changed) == (hashlib.sha256(b"").hexdigest(), {})
    # A finding that was recorded in the checkout makes it no other code.
    (root / "notes.md").write_text("2")
    assert git_state(root).mark == clean.mark
    (root / "notes.md").write_text("1")
    (root / "a.txt").write_text("2")
    changed = git_state(root)
    assert (changed.revision, changed.status) == (revision, " M a.txt\n")
    assert changed.mark != clean.mark
    assert changed.changed == {"a.txt": hashlib.sha256(b"2").hexdigest()}
    (root / "a.txt").unlink()
    assert git_state(root).changed == {"a.txt": None}


def test_untracked_go_files_change_the_mark(tmp_path: Path) -> None:
    root = tmp_path / "checkout"
    commit(root, "first", a_go="1")
    marks = {git_state(root).mark}
    (root / "app.log").write_text("1")
    assert git_state(root).mark in marks
    (root / "pkg").mkdir()
    for content in ("1", "2"):
        (root / "pkg/new.go").write_text(content)
        marks.add(git_state(root).mark)
    assert len(marks) == 3
    assert list(git_state(root).changed) == ["pkg/new.go"]


def test_a_sparse_checkout_that_lacks_other_files_has_a_working_tree(tmp_path: Path) -> None:
    root = tmp_path / "checkout"
    commit(root, "first", a_go="1", picture_png="2")
    blob = git(root, "rev-parse", "HEAD:picture.png")
    git(root, "sparse-checkout", "set", "--no-cone", "/a.go")
    (root / ".git/objects" / blob[:2] / blob[2:]).unlink()
    (root / "a.go").write_text("3")
    assert git(root, "show", f"{resolve(root, WORKING_TREE)}:a.go") == "3"
