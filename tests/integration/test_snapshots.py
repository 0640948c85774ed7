"""Named snapshots of a data root, and experiments on accumulated data that begin with one."""

from __future__ import annotations

import json
import shutil
from pathlib import Path
from typing import Any

import pytest
from tests.support.composefakes import stack
from tests.support.experimentlab import Lab, bundle
from tests.support.experimentlab import lab as lab
from tests.support.repositories import commit
from tests.support.stackfakes import FakeDocker
from tests.support.stackfakes import docker as docker

from wkhost import wk_data_root
from wktriage.case.registration import TamperedError
from wktriage.core.errors import UsageError
from wktriage.stack import drivers, snapshots

NODES = ("node1", "node2")


@pytest.fixture
def data(tmp_path: Path) -> Path:
    root = tmp_path / "data"
    wk_data_root.prepare(root, NODES, project="p")
    (root / "node1" / "messages").mkdir()
    (root / "node1" / "messages" / "1.log").write_bytes(b"one")
    (root / "node2" / "raft.db").write_bytes(b"two")
    (root / "node1" / "logs").mkdir()
    (root / "node1" / "logs" / "app.log").write_text("not data")
    return root


def test_what_was_kept_is_put_back_and_nothing_else_is_there(data: Path) -> None:
    kept = snapshots.take(data, NODES, "before")
    (data / "node1" / "messages" / "1.log").write_bytes(b"changed")
    (data / "node2" / "more").write_text("more")
    assert snapshots.restore(data, NODES, "before", as_root=None) == kept
    assert (kept["name"], kept["bytes"]) == ("before", 6)
    assert (data / "node1" / "messages" / "1.log").read_bytes() == b"one"
    assert not (data / "node2" / "more").exists()
    assert wk_data_root.has_marker(data)


def test_a_name_that_is_taken_is_not_taken_anew(data: Path) -> None:
    kept = snapshots.take(data, NODES, "before")
    (data / "node2" / "more").write_text("more")
    assert snapshots.take(data, NODES, "before") == kept


def test_a_changed_snapshot_is_seen(data: Path) -> None:
    snapshots.take(data, NODES, "before")
    (snapshots.directory(data) / "before" / "node2" / "raft.db").write_bytes(b"owt")
    with pytest.raises(UsageError, match="was changed after it was taken"):
        snapshots.restore(data, NODES, "before", as_root=None)


@pytest.mark.parametrize(
    ("free", "largest", "says"),
    [
        (snapshots.SPARE_BYTES + 5, 99, "no space for"),
        (snapshots.SPARE_BYTES * 9, 5, "are limited to"),
    ],
)
def test_what_does_not_fit_is_reported_before_anything_is_copied(
    data: Path, monkeypatch: pytest.MonkeyPatch, free: int, largest: int, says: str
) -> None:
    monkeypatch.setattr(shutil, "disk_usage", lambda of: shutil._ntuple_diskusage(9, 9, free))
    monkeypatch.setattr(snapshots, "MAX_BYTES", largest)
    with pytest.raises(UsageError, match=says):
        snapshots.take(data, NODES, "before")
    assert not snapshots.directory(data).exists()


def test_only_data_of_the_harness_is_touched(data: Path) -> None:
    snapshots.take(data, NODES, "before")
    (data / wk_data_root.MARKER).unlink()
    with pytest.raises(UsageError, match="will not empty"):
        snapshots.restore(data, NODES, "before", as_root=None)
    assert (data / "node2" / "raft.db").exists()


def test_no_data_no_such_name_and_a_bad_name(data: Path) -> None:
    with pytest.raises(UsageError, match="has no data"):
        snapshots.take(data, ("node9",), "before")
    with pytest.raises(UsageError, match="snapshots: none"):
        snapshots.restore(data, NODES, "before", as_root=None)
    with pytest.raises(UsageError, match="lower-case letters"):
        snapshots.take(data, NODES, "../elsewhere")


def test_a_stack_begins_with_the_snapshot_that_is_asked_for(data: Path, docker: FakeDocker) -> None:
    kept = snapshots.take(data, NODES, "before")
    (data / "node2" / "more").write_text("more")
    facts = stack(docker, mode="accumulated", data_snapshot="before").create()
    assert facts["data_snapshot"] == kept
    assert facts["data_bytes_at_start"] == 6


def test_every_run_of_an_experiment_on_old_data_begins_with_the_same(
    lab: Lab, monkeypatch: pytest.MonkeyPatch
) -> None:
    class Driver:
        keeps_snapshots = runs_baselines = True
        replays = False

        def snapshot(self, request: Any, name: str) -> dict[str, Any]:
            return {"name": name, "sha256": "s" * 64, "bytes": 9}

        def recall(self, original: Any, inputs: Any) -> dict[str, Any]:
            return {}

        @staticmethod
        def opens_window_at_once(request: Any) -> bool:
            return True

    monkeypatch.setattr(drivers, "named", lambda name: Driver)
    monkeypatch.setattr(Driver, "snapshot", classmethod(Driver.snapshot))
    monkeypatch.setattr(Driver, "recall", classmethod(Driver.recall))
    lab.inputs["mode"] = "accumulated"
    lab.seen["control"] = {"achieved_rate_ratio": 0.5}
    bundle(lab.root / "runs", "control", lab.inputs, data_bytes_at_start=9)
    asked = {"control": "control", "proposal": "1"}
    Driver.keeps_snapshots = False
    with pytest.raises(UsageError, match="Use a stack that supports snapshots"):
        lab.step("experiment", {}, **asked)
    Driver.keeps_snapshots = True
    last = lab.step("experiment", {}, **asked)
    snapshot = lab.case().experiments[0].registration.snapshot
    assert snapshot is not None
    assert last["run"]["data_snapshot"] == snapshot.name
    assert last["run"]["mode"] == "accumulated"
    lab.run(last["run"])
    with pytest.raises(TamperedError, match="the data at its start"):
        lab.step("experiment", last, **asked)
    kept = {"sha256": snapshot.sha256}
    inputs = json.loads(
        (lab.root / "runs" / last["run"]["bundle_id"] / "fingerprint.json").read_text()
    )["inputs"]
    bundle(lab.root / "runs", "restored", inputs, data_bytes_at_start=9, data_snapshot=kept)
    assert lab.step("experiment", {**last, "run": {"bundle_id": "restored"}}, **asked)["run"]


def test_both_commits_of_a_comparison_on_old_data_begin_with_the_same(
    lab: Lab, monkeypatch: pytest.MonkeyPatch
) -> None:
    driver = drivers.named("compose")
    kept = {"name": "old", "sha256": "s" * 64, "bytes": 9}
    monkeypatch.setattr(type(driver), "snapshot", lambda *_: kept)
    for tag in ("base", "head"):
        commit(lab.root / "checkout", tag, a_go=tag)
    asked = {"wukongim_checkout": str(lab.root / "checkout"), "stack_build_command": "make"}
    asked |= {"base": "base", "mode": "accumulated"}
    last = lab.step("regress", {}, **asked)
    assert (last["run"]["data_snapshot"], last["beside"]) == ("old", {})
    lab.shows = lambda run: {"achieved_rate_ratio": 1.0}
    lab.run(last["run"])
    with pytest.raises(TamperedError, match="the data at its start"):
        lab.step("regress", last, **asked)


@pytest.mark.parametrize(("content", "missing_bytes"), [(b"owt", 0), (b"two", 1)])
def test_a_refused_restore_keeps_the_data(
    data: Path, monkeypatch: pytest.MonkeyPatch, content: bytes, missing_bytes: int
) -> None:
    snapshots.take(data, NODES, "before")
    free = snapshots.SPARE_BYTES - missing_bytes
    monkeypatch.setattr(shutil, "disk_usage", lambda of: shutil._ntuple_diskusage(9, 9, free))
    (snapshots.directory(data) / "before/node2/raft.db").write_bytes(content)
    (data / "node2/raft.db").write_bytes(b"new")
    with pytest.raises(UsageError, match="no space" if missing_bytes else "changed"):
        snapshots.restore(data, NODES, "before", as_root=None)
    assert (data / "node2/raft.db").read_bytes() == b"new"
