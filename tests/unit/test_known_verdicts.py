"""A run is judged again only if its evidence, its verdict or the rules have changed."""

from __future__ import annotations

from pathlib import Path
from unittest import mock

import pytest

from wktriage.diagnosis import verdict_files
from wktriage.run import verdicts


@pytest.mark.parametrize(
    "changed", ["run/verdict.json", "run/status.jsonl", "run/added.log", "rules/cause.yml"]
)
def test_a_run_is_judged_once_until_something_changes(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, changed: str
) -> None:
    run, failed = tmp_path / "run", {"category": "send_path"}
    for file in (run / "status.jsonl", tmp_path / "rules/cause.yml"):
        file.parent.mkdir()
        file.touch()
    judge = mock.Mock(return_value=failed)
    monkeypatch.setattr(verdicts.verdict, "verdict_of", judge)
    monkeypatch.setattr(verdicts, "RULES", [tmp_path / "rules"])
    monkeypatch.setattr(verdicts, "cache_dir", lambda: tmp_path / "cache")
    verdict_files.write(run, verdicts.verdict_of(run))
    assert (verdicts.verdict_of(run), judge.call_count) == (failed, 1)
    (tmp_path / changed).write_text('{"category": "healthy"}')
    assert (verdicts.verdict_of(run), judge.call_count) == (failed, 2)
