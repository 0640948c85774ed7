"""Which rule decided a recording, and what changes without it."""

from __future__ import annotations

from tests.support.incidents import recorded, wktriage
from tools import ablation

from wktriage.bundle.bundle import Bundle
from wktriage.diagnosis.decision import rules
from wktriage.diagnosis.reading import read


def test_only_what_decides_a_verdict_changes_it() -> None:
    changed = ablation.changes(read(Bundle.open(recorded("short-window"))))
    assert changed["rule recorded_cause"]
    assert changed["cause window_too_short"]
    assert changed["threshold window_too_short: window_seconds < 20"]
    assert not changed["rule firm_code"]
    assert not changed["cause paused"]


def test_explain_gives_the_reason_of_the_rule_that_decided() -> None:
    _, printed = wktriage("explain", recorded("short-window"))
    assert [name for name, why in rules.reasons().items() if why in printed] == ["recorded_cause"]
