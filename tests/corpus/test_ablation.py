"""Which rule decided a recording, and what changes without it."""

from __future__ import annotations

from pathlib import Path

import pytest
from tests.support.incidents import copied, recorded, wktriage
from tests.support.signalfakes import observations, run
from tools.accuracy import ablation

from wktriage.bundle.bundle import Bundle
from wktriage.diagnosis.decision import checks, rules
from wktriage.diagnosis.decision.result import decide
from wktriage.diagnosis.reading import read
from wktriage.diagnosis.text import POSSIBLE


class OtherNumbers:
    """All numbers but two, which would take long to try."""

    def __contains__(self, name: object) -> bool:
        tried = (
            "number signals.traffic.COUNTERS_STALLED_S",
            "number detectors.leaks.CROWD_GOROUTINES",
        )
        return str(name).startswith("number") and name not in tried


def test_only_what_decides_a_verdict_changes_it() -> None:
    changed = ablation.changes(read(Bundle.open(recorded("short-window"))), OtherNumbers())
    assert changed["rule recorded_cause"]
    assert changed["cause window_too_short"]
    assert changed["threshold window_too_short: window_seconds < 20"]
    assert changed["number signals.traffic.COUNTERS_STALLED_S"]
    assert changed.get("number detectors.leaks.CROWD_GOROUTINES") is False
    assert not changed["rule firm_code"]
    assert not changed["cause paused"]


def test_explain_gives_the_reason_of_the_rule_that_decided() -> None:
    _, printed = wktriage("explain", recorded("short-window"))
    assert [name for name, why in rules.reasons().items() if why in printed] == ["recorded_cause"]


# The cases for numbers that decide no recording.


def test_a_status_that_ends_early_with_a_whole_row_is_no_all_clear(tmp_path: Path) -> None:
    root = copied("baseline", tmp_path / "run")
    rows = (root / "status.jsonl").read_text().splitlines(keepends=True)
    (root / "status.jsonl").write_text("".join(rows[: len(rows) // 2]))
    assert "sends" in [gap.check for gap in checks.gaps(Bundle.open(root), run(), {}) if gap.due]


@pytest.mark.parametrize(("gateway", "possible"), [(0.9, True), (0.3, False)])
def test_without_a_cause_only_a_stage_with_most_of_the_time_is_possible(
    gateway: float, possible: bool
) -> None:
    slow = run(send_server_latency_mean=1.0, send_server_latency_p99=2, dispatch_wait_mean=gateway)
    decision = decide(Bundle.open(recorded("baseline")), observations(slow))
    assert decision.diagnosis.rule == "unexplained"
    assert (decision.confidence >= POSSIBLE) == possible
