"""A node that dies after the window, while its profiles are taken, is no healthy node."""

from __future__ import annotations

import json
from pathlib import Path

import pytest
from tests.support.incidents import copied, recorded

from wktriage.bundle import manifest
from wktriage.bundle.bundle import Bundle
from wktriage.core.times import iso
from wktriage.plugin_support.exit_codes import PROBLEM, exit_code
from wktriage.trials import validity
from wktriage.verdict.classification import verdict_of


@pytest.mark.parametrize(("action", "hypothesis"), [("oom", "more_memory"), ("die", "node_back")])
def test_a_node_that_dies_just_after_the_window_is_a_problem(
    action: str, hypothesis: str, tmp_path: Path
) -> None:
    bundle = copied("healthy", tmp_path / "bundle")
    window = Bundle.open(bundle).window
    assert window
    events = map(json.loads, (recorded("oom1") / "events.jsonl").read_text().splitlines())
    event = next(each for each in events if each["action"] == action)
    with (bundle / "events.jsonl").open("a") as file:
        file.write(json.dumps(event | {"time": iso(window[1] + 3)}) + "\n")
    manifest.reseal(bundle)
    verdict = verdict_of(bundle)
    assert (exit_code(verdict), verdict["nodes"]) == (PROBLEM, [event["name"]])
    assert verdict["hypothesis"]["id"] == hypothesis
    assert validity.why_invalid(verdict)
