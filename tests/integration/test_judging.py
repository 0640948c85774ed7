"""The two runs of a pair are judged at the same time, and only once."""

from __future__ import annotations

from pathlib import Path

import pytest
from tests.support import incidents

from wktriage.core.errors import UsageError
from wktriage.run.verdicts import cached_verdict, judge_together
from wktriage.verdict import judging


def test_neither_run_of_a_pair_is_judged_again(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    expected = incidents.verdict("refused")
    runs = [incidents.copied("refused", tmp_path / side) for side in ("base", "head")]
    judge_together(*runs)
    monkeypatch.delattr(judging, "judge")
    assert [cached_verdict(run) for run in runs] == [expected, expected]


def test_a_second_run_that_is_no_bundle_fails_where_it_is_read(tmp_path: Path) -> None:
    judge_together(incidents.copied("refused", tmp_path / "base"), tmp_path / "head")
    with pytest.raises(UsageError):
        cached_verdict(tmp_path / "head")
