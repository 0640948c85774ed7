"""The report of a recorded run beside a healthy one."""

from __future__ import annotations

from pathlib import Path

import pytest
from tests.support.incidents import copied, recorded, wktriage

from wktriage.bundle.bundle import Bundle
from wktriage.core.errors import UsageError


def test_a_comparison_never_replaces_the_verdict_of_a_run(tmp_path: Path) -> None:
    run, out, healthy = tmp_path / "runs" / "one", tmp_path / "out", recorded("healthy")
    copied("regexp", run)
    command = "classify", run, "--runs-dir", run.parent, "--reference", healthy
    wktriage(*command)
    with pytest.raises(UsageError):
        wktriage(*command, "--out", run)
    wktriage(*command, "--out", out)
    assert not (run / "verdict.json").exists()
    for name in ("verdict.json", "report.html"):
        assert Bundle.open(healthy).bundle_id in (out / name).read_text()
