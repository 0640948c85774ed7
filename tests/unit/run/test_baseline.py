"""What stands for a stack: its healthy baseline, and the clean twin of a run on old data."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from pathlib import Path
from typing import Any
from unittest import mock

import pytest
from tests.support.baselinefakes import HEALTHY, INPUTS, NOW, STACK, bundle, gate
from tests.support.experimentlab import StandIn

from wkload.steps import OFFER_MET_SHARE
from wktriage.core.errors import UsageError
from wktriage.run import baseline
from wktriage.run.baseline import find_baseline, find_twin

Analyze = Callable[[Path], Mapping[str, Any]]


def look(runs: Path, analyze: Analyze = lambda _: HEALTHY, **stack: Any) -> Path | None:
    with (
        mock.patch.object(baseline, "cached_verdict", analyze),
        mock.patch("time.time", return_value=NOW),
    ):
        found = find_baseline(runs, {**STACK, **stack})
    return found and found[0]


def twin(runs: Path, analyze: Analyze = lambda _: HEALTHY) -> Path | None:
    with (
        mock.patch.object(baseline, "cached_verdict", analyze),
        mock.patch("time.time", return_value=NOW),
    ):
        found = find_twin(runs, INPUTS, "sha256:a")
    return found and found[0]


@pytest.mark.parametrize(
    ("purpose", "load", "needed"),
    [
        ("comparison", {}, False),
        ("comparison", {"rate": "0.5/s"}, True),
        ("comparison", {"group_members": 11}, True),
        ("comparison", {"users": 1001}, True),
        ("scale", {"users": 1001}, False),
        ("scale", {"rate": "0.5/s"}, True),
        ("target", {}, True),
        ("experiment", {}, True),
        ("target", {"scenario": "smoke-default"}, False),
    ],
)
def test_only_a_comparison_below_the_baseline_runs_without_one(
    tmp_path: Path, purpose: str, load: dict[str, Any], needed: bool
) -> None:
    request = StandIn("compose", True, tmp_path).check(
        {"scenario": "custom", "duration": 20, **load}
    )
    assert baseline.needed(request, purpose) is needed


def test_the_newest_one_is_taken(tmp_path: Path) -> None:
    assert look(tmp_path / "none") is None
    bundle(tmp_path / ".work")
    assert look(tmp_path) is twin(tmp_path) is None
    older, newest = bundle(tmp_path, "10"), bundle(tmp_path)
    assert look(tmp_path) == twin(tmp_path) == newest

    def analyze(path: Path) -> Mapping[str, Any]:
        if path == newest:
            raise UsageError("torn")
        return HEALTHY

    assert (look(tmp_path, analyze), twin(tmp_path, analyze)) == (None, older)


@pytest.mark.parametrize("changes", [{"complete": False}, {"interrupted": "by the user"}])
def test_an_older_baseline_does_not_stand_in_for_an_unfinished_one(
    tmp_path: Path, changes: dict[str, Any]
) -> None:
    bundle(tmp_path, "10").rename(tmp_path / "named-by-the-user")
    bundle(tmp_path, **changes)
    assert look(tmp_path) is None
    assert next(baseline.earlier_runs(tmp_path, lambda *_: True)).verdict is None


def test_newer_runs_of_other_stacks_do_not_matter(tmp_path: Path) -> None:
    ours = bundle(tmp_path, "09")
    bundle(tmp_path, "10", hosts=["elsewhere"], complete=False)
    (bundle(tmp_path) / "fingerprint.json").unlink()
    assert look(tmp_path) == ours


@pytest.mark.parametrize("created", ["2026-01-01T12:00:00.000Z", "2026-01-02T12:01:00.000Z"])
def test_a_baseline_counts_for_a_day(tmp_path: Path, created: str) -> None:
    assert bundle(tmp_path, created=created) == look(tmp_path)


def test_unknown_on_both_sides_is_not_equal(tmp_path: Path) -> None:
    bundle(tmp_path, image_digest=None)
    assert look(tmp_path, image_digest=None) is None


def test_a_stack_that_runs_no_baselines_needs_none(tmp_path: Path) -> None:
    assert gate(tmp_path, runs_baselines=False) == baseline.Gate()


UNUSABLE: list[dict[str, Any]] = [
    {"complete": False},
    {"interrupted": "by the user"},
    {"created": "2026-01-01T11:59:59.000Z"},
    {"created": "2026-01-02T13:00:00.000Z"},
    {"created": "yesterday"},
]


@pytest.mark.parametrize(
    "changes",
    [
        *UNUSABLE,
        {"image_digest": "sha256:other"},
        {"node_config_sha256": "other"},
        {"node_env": {}},
        {"hosts": ["elsewhere"]},
        {"driver": "processes"},
        {"boot_id": "other"},
        {"boot_id": None},
        {"purpose": "lab"},
        {"verification": {"verifying_client": True, "fault": "restart"}},
        {"scenario": "mixed-highrate"},
    ],
)
def test_what_is_no_baseline(tmp_path: Path, changes: dict[str, Any]) -> None:
    bundle(tmp_path, **changes)
    assert look(tmp_path) is None


@pytest.mark.parametrize(
    "changes",
    [
        *UNUSABLE,
        {"workload": {"users": 10, "rate": "0.25/s"}},
        {"node_env": {}},
        {"git_revision": None},
        {"image_digest": None},
        {"mode": "accumulated"},
        {"data_bytes_at_start": None},
    ],
)
def test_what_is_no_twin(tmp_path: Path, changes: dict[str, Any]) -> None:
    rejected = bundle(tmp_path, **changes)
    assert twin(tmp_path) is None
    (rejected / "fingerprint.json").write_text("[]")
    assert twin(tmp_path) is None


def test_a_failed_twin_counts_unless_that_says_nothing(tmp_path: Path) -> None:
    failed = {"category": "send_path"}
    there = bundle(tmp_path, boot_id="other")
    assert twin(tmp_path, lambda _: failed) == there
    assert twin(tmp_path, lambda _: {"category": "insufficient_evidence"}) is None
    bundle(tmp_path / "lab", purpose="lab")
    assert twin(tmp_path / "lab", lambda _: failed) is None


@pytest.mark.parametrize(
    ("change", "close"),
    [
        ({}, True),
        ({"send_errors": 1}, False),
        ({"achieved_rate_ratio": 0.9}, False),
        ({"recv_errors": None}, False),
        ({"achieved_rate_ratio": None}, False),
    ],
)
def test_a_baseline_that_was_only_a_little_slow_runs_once_more(
    tmp_path: Path, change: dict[str, Any], close: bool
) -> None:
    values = {"send_errors": 0, "recv_errors": 0, "achieved_rate_ratio": OFFER_MET_SHARE, **change}
    for runs, again in ((1, close), (2, False)):
        directory = tmp_path / str(runs)
        answer = gate(directory, now=["local_capacity"] * runs, signals=values)
        assert (answer.run_next, answer.refused) == (again, not again)
        assert answer.found is not None
        assert answer.found[0] == max(directory.glob("2*"))


@pytest.mark.parametrize(
    "newer",
    [
        {"image_digest": "sha256:now"},
        {"image_digest": None},
        {"workload": {"users": 10}},
        {"mode": "accumulated"},
        {"purpose": "lab"},
        {"complete": False},
        {"category": "send_path"},
        {"seconds": 60},
    ],
)
def test_references_are_the_newest_and_oldest_healthy_run_of_other_code(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, newer: dict[str, Any]
) -> None:
    facts = {name: value for name, value in newer.items() if name not in ("category", "seconds")}
    runs = [bundle(tmp_path, "09"), bundle(tmp_path, "10"), bundle(tmp_path, "11", **facts)]
    odd = {runs[-1]: newer}
    for run in runs:
        seconds = odd.get(run, {}).get("seconds", 30)
        (run / "window.json").write_text(f'{{"asked_seconds": {seconds}.0}}')
    monkeypatch.setattr(baseline, "cached_verdict", lambda run: {**HEALTHY, **odd.get(run, {})})
    inputs = {**INPUTS, "scenario": "smoke-default", "mode": "clean", "git_revision": "next"}
    assert baseline.find_references(tmp_path, inputs, "sha256:now", 30) == [runs[1], runs[0]]


@pytest.mark.parametrize(
    ("seen", "repeated"),
    [
        ({"deliveries_lost_ratio": 0.1, "routes_explain_loss": True}, True),
        ({"deliveries_lost_ratio": 0.1, "routes_explain_loss": False}, False),
        ({"deliveries_repeated_ratio": 0.1}, False),
    ],
)
def test_only_deliveries_lost_to_an_election_get_a_second_chance(
    seen: dict[str, Any], repeated: bool
) -> None:
    values = {"send_errors": 0, "recv_errors": 0, "achieved_rate_ratio": 1.0, **seen}
    verdict: Any = {"signals": {name: {"value": value} for name, value in values.items()}}
    assert baseline.missed_narrowly(verdict) is repeated
