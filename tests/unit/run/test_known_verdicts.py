"""A run is judged again only if its evidence, its verdict or the rules have changed."""

from __future__ import annotations

from pathlib import Path
from unittest import mock

import pytest
from tests.support.verdictfakes import verdict_with

from wktriage.diagnosis import verdict_files
from wktriage.run import verdicts


@pytest.mark.parametrize(
    "changed", ["run/verdict.json", "run/status.jsonl", "run/added.log", "rules/cause.yml"]
)
def test_a_run_is_analyzed_once_until_something_changes(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, changed: str
) -> None:
    run, failed = tmp_path / "run", verdict_with(category="send_path")
    for file in (run / "status.jsonl", tmp_path / "rules/cause.yml"):
        file.parent.mkdir()
        file.touch()
    analyze = mock.Mock(return_value=failed)
    monkeypatch.setattr(verdicts.classification, "analyze", analyze)
    monkeypatch.setattr(verdicts, "RULES", [tmp_path / "rules"])
    monkeypatch.setattr(verdicts.receipts, "cache_dir", lambda: tmp_path / "cache")
    verdict_files.write(run, verdicts.cached_verdict(run))
    assert (verdicts.cached_verdict(run), analyze.call_count) == (failed, 1)
    (tmp_path / changed).write_bytes(verdict_files.dump(verdict_with(category="healthy")))
    assert (verdicts.cached_verdict(run), analyze.call_count) == (failed, 2)
