"""Recorded incidents: free of their machine, and read alike on the controller and on hosts."""

from __future__ import annotations

import json
import re
from pathlib import Path

import pytest
from tools.lab import packing

from wktriage.core.paths import cache_dir
from wktriage.incidents import library
from wktriage.request import scenarios

ROOT = Path(__file__).resolve().parents[2]
ALL = library.list_incidents(ROOT / "incidents")
OWN = [i for i in ALL if not i.shared]


def test_every_incident_has_one_label_an_archive_and_a_baseline_that_there_is() -> None:
    names = [incident.bundle for incident in ALL]
    assert len(names) == len(set(names))
    assert {i.archive for i in ALL} == set((ROOT / "incidents").rglob("*.tar.xz"))
    assert {i.baseline for i in ALL} - {None} <= set(names)


@pytest.mark.full  # it unpacks them all
@pytest.mark.parametrize("incident", OWN, ids=lambda i: i.bundle)
def test_archive_names_no_directory_of_its_machine(incident: library.Incident) -> None:
    bundle = library.unpacked(incident, cache_dir() / "incidents")
    topology = json.loads((bundle / "topology.json").read_text())
    assert topology["data_root"] in {None, packing.SCRUBBED["data"]}
    compose = bundle / "compose-config.yml"
    text = compose.read_text() if compose.exists() else ""
    sources = re.findall(r"^\s*source: (/\S+)", text, re.MULTILINE)
    assert all(source.startswith("/srv/") for source in sources)
    for path in bundle.rglob("*.txt"):
        assert b"/root/" not in path.read_bytes()


PRESETS = {name for name in scenarios.names() if not scenarios.load(name).wkbench}


# The size limit of the checkout leaves no room for a recording of membership-change.
@pytest.mark.parametrize("name", sorted(PRESETS - {"attached", "custom", "membership-change"}))
def test_every_scenario_with_a_preset_replays_by_name(name: str) -> None:
    request = library.replay_request(ROOT, {"scenario": name})
    assert (request["scenario"], request["mode"]) == (name, scenarios.load(name).mode)
