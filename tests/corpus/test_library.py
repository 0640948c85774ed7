"""Recorded incidents: their baselines, twins and treatments, and their places on hosts."""

from __future__ import annotations

import json
import shutil
from pathlib import Path
from typing import Any

import pytest
from tests.support.incidents import recorded
from tests.support.libraryfakes import FIXTURES, incident
from tests.support.libraryfakes import project as project
from tools.lab import packing

from wktriage.bundle import fingerprint, manifest
from wktriage.bundle.bundle import Bundle
from wktriage.core.errors import InfraError, UsageError
from wktriage.core.paths import PROJECT
from wktriage.incidents import library
from wktriage.request.request import Request, RequestBuilder, StackHost
from wktriage.stack.driver import Site
from wktriage.stack.replay.driver import DRIVER


def test_the_clean_twin_survives_packing_and_reaches_the_replayed_run(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    source = shutil.copytree(FIXTURES / "full", tmp_path / "bundle")
    (source / "references").mkdir(exist_ok=True)
    (source / "references" / "clean-twin.json").write_text('{"passed": true}')
    manifest.reseal(source)
    packing.pack(source, incident(tmp_path / "incidents"))
    message = DRIVER.identify(replay(tmp_path, monkeypatch), Site(tmp_path))
    assert Path(message["references"]["clean-twin"]).read_text() == '{"passed": true}'


def test_request_names_the_recorded_baseline(project: Path) -> None:
    request = library.replay_request(project, {"incident": "made-up"})
    assert request["baseline_dir"] == request["bundle_dir"]
    assert (Path(request["bundle_dir"]) / "status.jsonl").is_file()
    assert library.replay_request(project, {"incident": "made-up"}) == request


def replay(project: Path, monkeypatch: pytest.MonkeyPatch) -> Request:
    monkeypatch.setattr("wktriage.stack.replay.driver.PROJECT", project)
    return DRIVER.check_request(RequestBuilder({"incident": "made-up"}, project, False))


def test_a_replay_on_another_machine_is_refused(tmp_path: Path) -> None:
    asked = RequestBuilder({}, tmp_path, False, hosts=(StackHost("bench", "10.0.0.1", False),))
    with pytest.raises(UsageError, match="-i replay"):
        DRIVER.check_request(asked)


def test_a_replay_that_was_not_created_cannot_start(
    project: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    request = replay(project, monkeypatch)
    with pytest.raises(InfraError):
        DRIVER.start(request)


def inputs_of(name: str) -> dict[str, Any]:
    return json.loads((recorded(name) / "fingerprint.json").read_text())["inputs"]


@pytest.mark.parametrize(
    ("control", "like", "played"),
    [
        ("one-in-flight", "one-in-flight", "one-in-flight"),
        ("one-in-flight", "collector-frozen", None),
        ("commitwin", "baseline", "baseline"),
        ("commitwin", "batches", None),
        # An injected fault is not among the inputs, but a repeat must have it, too.
        ("paused-node", "paused-node", "paused-node"),
        ("paused-node", "commitwin", None),
    ],
)
def test_only_a_recording_of_the_treatment_stands_for_it(
    control: str, like: str, played: str | None
) -> None:
    original = Bundle.open(recorded(control))
    original.replay_of = control
    if played:
        assert DRIVER.recall(original, inputs_of(like)) == {"incident": played}
    else:
        with pytest.raises(UsageError, match="not recorded"):
            DRIVER.recall(original, inputs_of(like))


def test_a_recorded_treatment_differs_in_one_variable() -> None:
    for control in library.list_incidents(PROJECT / "incidents"):
        for treatment in control.treatments:
            sides = ({"inputs": inputs_of(name)} for name in (control.bundle, treatment))
            assert len(fingerprint.compare(*sides)) == 1, control.bundle


@pytest.mark.parametrize("name", ["interrupted-start", "interrupted-run", "lost-hosts"])
def test_an_interruption_is_not_replayed(name: str) -> None:
    with pytest.raises(UsageError, match=f"wktriage classify {name}"):
        library.replay_request(PROJECT, {"incident": name})
