"""Recorded runs that lose or repeat deliveries, and those that only look like it."""

from __future__ import annotations

import json
import re
from pathlib import Path

import pytest
from tests.support import incidents
from tests.support.incidents import copied, recorded

from wktriage.bundle import manifest
from wktriage.bundle.bundle import Bundle
from wktriage.core.versions import PRESENCE_RECOVERY
from wktriage.diagnosis.signals.deliveries import read_deliveries
from wktriage.trials import validity
from wktriage.verdict.classification import verdict_of


def test_a_planted_repetition_fails_the_run_and_every_search() -> None:
    verdict = incidents.verdict("written-twice")
    (miscount,) = verdict["deliveries"]["miscounts"]
    assert (miscount["kind"], miscount["step"]) == ("repeated", "written")
    assert miscount["share"] == pytest.approx(0.04, abs=0.001)
    steps = verdict["deliveries"]["steps"]
    assert [step["adds_up"] for step in steps] == [None, True, True, True, False, True]
    flaw = validity.why_invalid(verdict)
    assert (verdict["category"], flaw and flaw.kind) == ("delivery_path", "lost_deliveries")


def test_routes_lost_at_the_start_are_tested_by_a_settled_start() -> None:
    verdict = incidents.verdict("routes-at-start")
    routes, step = verdict["deliveries"]["missing_routes"], verdict["next_experiment"]
    assert routes is not None
    assert routes["moved_slots"]
    assert routes["back"]
    assert (step["knob"], step["to"], step["by"]) == ("start_at_once", "false", "harness")


def test_routes_lost_in_a_restart_are_reported_with_it() -> None:
    verdict = incidents.verdict("routes-after-restart")
    routes = verdict["deliveries"]["missing_routes"]
    assert routes is not None
    assert routes["moved_slots"]
    assert routes["back"]
    assert {"restarted", "routes"} <= {reason["rule"] for reason in verdict["reasons"]}
    assert verdict["signals"]["deliveries_lost_ratio"]["value"] is None


def test_a_server_that_rebuilds_routes_still_fails_by_lost_deliveries(tmp_path: Path) -> None:
    file = copied("routes-at-start", tmp_path / "run") / "topology.json"
    topology = json.loads(file.read_text()) | {"capabilities": [PRESENCE_RECOVERY.name]}
    file.write_text(json.dumps(topology))
    manifest.reseal(file.parent)
    verdict = verdict_of(file.parent)
    assert (verdict["category"], verdict["deliveries"]["missing_routes"]) == ("delivery_path", None)


def test_a_gauge_that_is_behind_at_the_start_is_no_outage(tmp_path: Path) -> None:
    root = copied("capacity-steps", tmp_path / "run")
    scrape = root / "metrics/node1-before.prom"
    text, edits = re.subn(r"(expiry_index_routes\{.*) \d+", r"\1 50", scrape.read_text())
    scrape.write_text(text)
    deliveries = read_deliveries(Bundle.open(root))
    assert (edits, deliveries.cuts[0]["wk-node1"].values["routes"]) == (1, 50)
    assert deliveries.outage is None


@pytest.mark.parametrize(
    "name",
    [
        "late-pause",  # The last scrape of one node is older than the others.
        "slow-july",  # That revision does not count every delivery that it binds.
        "slowdelivery",  # A backlog.
        "busy1",  # Sends to groups fall behind, and catch up.
        "commitwin",  # Sends time out, and are delivered.
    ],
)
def test_what_only_looks_like_a_miscount_is_none(name: str) -> None:
    account = read_deliveries(Bundle.open(recorded(name))).account
    assert account is not None
    assert account.miscounts == []
