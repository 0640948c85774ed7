"""What was chosen for a run, and what was observed on its hosts."""

from __future__ import annotations

import copy
from pathlib import Path
from typing import Any

import pytest
from msgspec.structs import replace

from wktriage.bundle import fingerprint
from wktriage.bundle.run_record import RunRecord
from wktriage.core.topology import Topology, api_node

TOPOLOGY = Topology("compose", "p", None, (api_node(1, "here", "here:1"),), None)
RUN: dict[str, Any] = {
    "scenario": "custom",
    "mode": "clean",
    "mode_measured": "accumulated",
    "profile_seconds": 10,
    "workload": {
        "users": 4,
        "person_channels": 1,
        "group_channels": 0,
        "group_members": 2,
        "rate": "1/s",
        "concurrency": 8,
        "warmup": "10s",
        "verify_recv": "none",
        "uid_prefix": "t1-u",
        "scenario": "custom",
    },
    "node_env": {"WK_LOG_FORMAT": "json"},
    "node_config_sha256": "c",
    "image": "i:1",
    "git_revision": "r",
    "git_diff_sha256": "d",
    "hosts": ["here"],
    "connect_rate": None,
    "image_digest": "sha256:1",
    "data_bytes_at_start": 5,
}


def test_three_parts_and_measured_mode(tmp_path: Path) -> None:
    facts = {"here": {"kernel": "Linux 6", "cpu_model": "m", "ncpu": 2, "boot_id": "b"}}
    made = fingerprint.build(RunRecord.from_document(RUN), TOPOLOGY, tmp_path, facts)
    assert made["inputs"]["mode"] == "accumulated"
    assert made["inputs"]["profiled"] == "after"
    assert "uid_prefix" not in made["inputs"]["workload"]
    assert made["derived"] == {"image_digest": "sha256:1"}
    assert made["observed"]["boot_id"] == "b"


def test_bundles_that_only_say_whether_they_were_profiled_are_compared_all_the_same() -> None:
    def with_profiles(value: object) -> dict[str, Any]:
        return {"inputs": {"profiled": value}}

    assert fingerprint.compare(with_profiles(True), with_profiles("after")) == []
    assert fingerprint.compare(with_profiles(False), with_profiles("none")) == []
    assert fingerprint.compare(with_profiles(True), with_profiles("onset")) == ["profiled"]


def test_unknown_stays_unknown(tmp_path: Path) -> None:
    made = fingerprint.build(
        RunRecord.from_document({**RUN, "profile_seconds": None}), TOPOLOGY, tmp_path, {}
    )
    assert made["observed"]["kernel"] is None
    assert made["inputs"]["profiled"] is None


def test_compare_names_each_input_that_differs(tmp_path: Path) -> None:
    one = fingerprint.build(RunRecord.from_document(RUN), TOPOLOGY, tmp_path, {})
    other = copy.deepcopy(one)
    assert fingerprint.compare(one, other) == []
    other["inputs"]["workload"]["rate"] = "2/s"
    other["inputs"]["node_env"]["WK_X"] = "1"
    other["observed"]["kernel"] = "other"
    assert fingerprint.compare(one, other) == ["node_env.WK_X", "workload.rate"]


@pytest.mark.parametrize(
    ("asked", "profiled"),
    [
        ({"profile": "onset"}, "onset"),
        ({"profile": "after"}, "after"),
        ({"profile": "onset", "profile_seconds": 0}, "none"),
        ({"profile_seconds": None}, None),
    ],
)
def test_it_says_when_profiles_were_asked_for(
    tmp_path: Path, asked: dict[str, Any], profiled: str | None
) -> None:
    made = fingerprint.build(RunRecord.from_document({**RUN, **asked}), TOPOLOGY, tmp_path, {})
    assert made["inputs"]["profiled"] == profiled


def test_replay_shows_what_was_observed_then(tmp_path: Path) -> None:
    recorded = {"observed": {"kernel": "Linux 5", "ncpu": 5, "boot_id": "then"}}
    made = fingerprint.build(
        RunRecord.from_document(RUN),
        replace(TOPOLOGY, driver="replay"),
        tmp_path,
        {"here": {"kernel": "now"}},
        recorded,
    )
    assert made["observed"]["kernel"] == "Linux 5"
    assert made["observed"]["ncpu"] == 5
    assert made["observed"]["boot_id"] is None
    assert made["inputs"]["driver"] == "replay"


def test_unknown_inputs_are_not_equal(tmp_path: Path) -> None:
    one = fingerprint.build(
        RunRecord.from_document({**RUN, "git_diff_sha256": None}), TOPOLOGY, tmp_path, {}
    )
    assert fingerprint.compare(one, copy.deepcopy(one)) == ["git_diff_sha256"]
