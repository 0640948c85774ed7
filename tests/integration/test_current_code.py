"""A run tests the code that its user expects, and says which that is."""

from __future__ import annotations

import os
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest
from tests.support.processfakes import DRIVER, ask, here
from tests.support.processfakes import binaries as binaries
from tests.support.repositories import commit, git

from wktriage.core import settings
from wktriage.core.errors import UsageError
from wktriage.plugin_support import saved_settings
from wktriage.request import code as codes
from wktriage.run import record
from wktriage.stack import builds

BUILD = 'for name in wukongim wkbench; do install a.go "$WK_BUILD_DIRECTORY/$name"; done'


@pytest.fixture
def checkout(tmp_path: Path, binaries: dict[str, str], monkeypatch: pytest.MonkeyPatch) -> Path:
    """A remembered checkout of two hours ago, with remembered binaries of one hour ago."""
    root, then = tmp_path / "checkout", int(time.time()) - 7200
    with monkeypatch.context() as patch:
        patch.setenv("GIT_COMMITTER_DATE", f"{then} +0000")
        commit(root, "first", a_go="old", b_go="old")
    for file in root.iterdir():
        os.utime(file, (then, then))
    for name in binaries.values():
        os.utime(name, (then + 3600, then + 3600))
    monkeypatch.setenv(settings.FILE, str(tmp_path / "settings.json"))
    settings.save({settings.CHECKOUT: str(root), **binaries})
    return root


def variables(*, may_build: bool = True, **given: str) -> dict[str, Any]:
    values, _ = saved_settings.completed(given, DRIVER)
    return saved_settings.up_to_date(values, DRIVER, may_build=may_build)[0]


@pytest.mark.parametrize(
    "change",
    [
        lambda root: commit(root, "second", a_go="new"),
        lambda root: (root / "a.go").write_text("new"),
        lambda root: (root / "c.go").write_text("new"),
        lambda root: (root / "b.go").unlink(),
        lambda root: (git(root, "rm", "b.go"), commit(root, "second")),
    ],
    ids=["commit", "edit", "new file", "deletion", "committed deletion"],
)
def test_a_remembered_binary_that_is_older_than_a_change_does_not_run(
    checkout: Path, change: Callable[[Path], object]
) -> None:
    change(checkout)
    with pytest.raises(UsageError, match="--stack-build-command"):
        variables()
    settings.save({settings.COMMAND: BUILD})
    assert git(checkout, "diff", "first", variables()["code"])
    with pytest.raises(UsageError, match="--wukongim-binary"):
        variables(may_build=False)
    assert "code" not in variables(wukongim_binary="named") | variables(stack_build="never")


def test_the_working_tree_is_built_if_no_binary_is_saved(checkout: Path, tmp_path: Path) -> None:
    (tmp_path / "settings.json").unlink()
    settings.save({settings.CHECKOUT: str(checkout)})
    assert "code" not in variables()
    settings.save({settings.COMMAND: BUILD})
    (checkout / "a.go").write_text("uncommitted")
    assert "uncommitted" in git(checkout, "diff", "first", variables()["code"])
    assert "code" not in variables(wukongim_release="3.0.0") | variables(may_build=False)


def test_a_current_binary_runs_and_is_named_without_the_checkout(
    checkout: Path, tmp_path: Path, binaries: dict[str, str]
) -> None:
    commit(checkout, "second", README_md="words", a_test_go="a test")
    output = str(
        DRIVER.describe_code(ask(tmp_path, here(), **variables(stack_build_command=BUILD)))
    )
    assert binaries["wukongim_binary"] in output
    assert str(checkout) not in output


@pytest.mark.usefixtures("checkout")
def test_a_named_binary_does_not_pass_for_a_build(tmp_path: Path, binaries: dict[str, str]) -> None:
    values = variables(code="first", stack_build_command=BUILD) | binaries
    with pytest.raises(UsageError, match="wukongim_binary"):
        ask(tmp_path, here(), needs_stack=False, **values)


def test_a_build_is_named_with_its_checkout(checkout: Path, tmp_path: Path) -> None:
    values = variables(code="first", stack_build_command=BUILD)
    code = codes.requested(values, tmp_path / "runs")
    assert code
    builds.build(code, DRIVER)
    assert str(checkout) in str(DRIVER.describe_code(ask(tmp_path, here(), **values)))


def test_builds_among_somebody_elses_runs_do_not_run_until_these_are_named(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("wktriage.core.receipts.cache_dir", lambda: tmp_path / "cache")
    own, theirs = tmp_path / "own", tmp_path / "theirs"
    record.claim(own, named=False)
    for runs in (own, theirs):
        (runs / codes.DIRECTORY).mkdir(parents=True)
    record.claim(own, named=False)
    with pytest.raises(UsageError, match="--runs-dir"):
        record.claim(theirs, named=False)
    record.claim(theirs, named=True)
    record.claim(theirs, named=False)
