"""No input makes a command exceed its budget of CPU time and memory."""

from __future__ import annotations

import gzip
import re
import resource
import signal
import subprocess
import sys
import tracemalloc
import zipfile
from contextlib import suppress
from pathlib import Path

import pytest

from wktriage import redaction
from wktriage.core import budget, evidence_files
from wktriage.core.errors import BudgetError


def test_a_step_that_never_asks_is_stopped_in_time(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(budget, "GRACE_SECONDS", 0.0)
    limits = resource.getrlimit(resource.RLIMIT_DATA)
    with (
        pytest.raises(BudgetError, match="--budget-seconds"),
        budget.enforced(budget.Budget(seconds=0.02)),
        suppress(Exception),
    ):
        re.match(r"(a+)+b", "a" * 28)
    assert signal.getitimer(signal.ITIMER_PROF) == (0, 0)
    assert resource.getrlimit(resource.RLIMIT_DATA) == limits


def test_a_bomb_inside_an_archive_is_stopped_and_leaves_no_files(tmp_path: Path) -> None:
    with zipfile.ZipFile(tmp_path / "a.zip", "w") as packed:
        profile = b"heap profile: 1: 1 [1: 1] @ heap/2\n" + b"ok\n" * 2_700_000
        packed.writestr("heap.gz", gzip.compress(profile, 1))
    command = [Path(sys.executable).with_name("wktriage"), "explain", "a.zip", "--budget-mb", "10"]
    environment = {"TMPDIR": str(tmp_path), "WKTRIAGE_SETTINGS": "off"}
    ended = subprocess.run(command, cwd=tmp_path, env=environment, capture_output=True, check=False)
    assert (ended.returncode, b"--budget-mb" in ended.stderr) == (4, True)
    assert [file.name for file in tmp_path.iterdir()] == ["a.zip"]


def test_a_log_is_redacted_in_less_memory_than_its_size(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(evidence_files, "_BLOCK", 1000)
    harmless = b"the node is up and well\n" * 20_000
    (tmp_path / "a.log").write_bytes(harmless + b"password=hunter2\n")
    tracemalloc.start()
    redaction.redact_tree(tmp_path)
    _, peak = tracemalloc.get_traced_memory()
    tracemalloc.stop()
    assert peak < len(harmless)
    assert (tmp_path / "a.log").read_bytes() == harmless + b"password=REDACTED\n"


def test_readers_stop_before_the_command_has_to(monkeypatch: pytest.MonkeyPatch) -> None:
    used = [0.0]
    monkeypatch.setattr(budget, "_peak_bytes", lambda: used[0])
    with budget.enforced(budget.Budget(megabytes=500)):
        assert budget.current().keep("first", 1)
        used[0] = 490e6
        signal.raise_signal(signal.SIGPROF)
        assert not budget.current().keep("second", 1)
        assert budget.current().statements()
