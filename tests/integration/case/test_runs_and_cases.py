"""What a user types and sees of experiments: extra vars, the list of runs, comparisons, repeats."""

from __future__ import annotations

import json
import os
import re
import time
from pathlib import Path
from typing import Any

import pytest
from click.testing import CliRunner
from tests.support.experimentlab import INPUTS, Lab, bundle, changed
from tests.support.experimentlab import lab as lab
from tests.support.verdictfakes import verdict_with

from wktriage.bundle import fingerprint
from wktriage.bundle.run_record import RunRecord
from wktriage.case.store import Case
from wktriage.cli.main import group
from wktriage.core.errors import UsageError
from wktriage.request import code as codes
from wktriage.run import differences, index


def shelved(root: Path, name: str, created: str, baseline: str | None = None) -> None:
    reference = {"healthy": True, "bundle_id": baseline} if baseline else {"healthy": True}
    made = bundle(root, name, INPUTS, baseline=reference)
    path = made.root / "manifest.json"
    manifest = json.loads(path.read_text())
    path.write_text(json.dumps({**manifest, "created": created, "purpose": "target"}))


def test_prune_never_removes_what_a_case_or_a_baseline_reference_needs(lab: Lab) -> None:
    runs, cases = lab.root / "runs", lab.root / "cases"
    lab.control()
    lab.play("experiment", most=2, control="control", proposal="1")
    for day, name in enumerate(("baseline", "old", "new"), start=1):
        shelved(runs, name, f"2099-11-0{day}T00:00:00Z", "baseline" if name == "new" else None)
    words = ["runs", "prune", "--keep", "1", "--runs-dir", str(runs), "--cases-dir", str(cases)]
    message = CliRunner().invoke(group, [*words, "--dry-run"]).output
    assert "would remove old" in message.splitlines()
    assert {"control", "baseline"} <= set(re.findall(r"^kept (\S+):", message, re.MULTILINE))
    assert (runs / "old").is_dir()
    done = CliRunner().invoke(group, words)
    assert done.exit_code == 0, done.output
    assert not (runs / "old").exists()
    assert (runs / "control").is_dir()


def built(runs: Path, name: str, *, age: float = 7200) -> Path:
    """Write a build of 3 bytes that is so many seconds old."""
    directory = runs / ".builds" / name
    directory.mkdir(parents=True)
    (directory / "output.txt").write_text("ok\n")
    at = time.time() - age
    os.utime(directory, (at, at))
    return directory


def test_prune_takes_the_builds_that_nothing_needs_any_more(tmp_path: Path) -> None:
    runs, cases = tmp_path / "runs", tmp_path / "cases"
    commits = {letter: letter * 40 for letter in "abd"}
    for day, letter in enumerate("ab", start=1):
        image = f"wktriage-build:{commits[letter]}-00000000"
        bundle(runs, f"run-{letter}", {**INPUTS, "git_revision": commits[letter], "image": image})
        path = runs / f"run-{letter}" / "manifest.json"
        created = {"created": f"2026-11-0{day}T00:00:00Z", "purpose": "target"}
        path.write_text(json.dumps({**json.loads(path.read_text()), **created}))
    places = {letter: built(runs, f"{commit}-00000000") for letter, commit in commits.items()}
    young = built(runs, f"{'e' * 40}-00000000", age=60)
    words = ["runs", "prune", "--keep", "1", "--runs-dir", str(runs), "--cases-dir", str(cases)]
    pending = runs / ".pending" / "run-f.json"
    pending.parent.mkdir()
    pending.write_text("{}")
    assert "and 0 builds" in CliRunner().invoke(group, [*words, "--dry-run"]).output
    pending.unlink()
    dry = CliRunner().invoke(group, [*words, "--dry-run"]).output.splitlines()
    assert dry[:3] == [
        "would remove run-a",
        f"would remove build .builds/{commits['a']}-00000000",
        f"would remove build .builds/{commits['d']}-00000000",
    ]
    assert all(path.is_dir() for path in places.values())
    done = CliRunner().invoke(group, words)
    assert done.exit_code == 0, done.output
    assert sorted(letter for letter, path in places.items() if path.is_dir()) == ["b"]
    assert young.is_dir()


def test_prune_follows_no_link_out_of_the_builds(tmp_path: Path) -> None:
    outside = tmp_path / "outside"
    outside.mkdir()
    (outside / "file").write_text("mine")
    builds = tmp_path / "runs" / ".builds"
    builds.mkdir(parents=True)
    (builds / "link").symlink_to(outside)
    os.utime(builds / "link", (0, 0), follow_symlinks=False)
    words = ["runs", "prune", "--keep", "0", "--runs-dir", str(tmp_path / "runs")]
    done = CliRunner().invoke(group, [*words, "--cases-dir", str(tmp_path / "cases")])
    assert done.exit_code == 0, done.output
    assert not (builds / "link").is_symlink()
    assert (outside / "file").read_text() == "mine"


def test_prune_stops_at_a_case_that_cannot_be_read(tmp_path: Path) -> None:
    shelved(tmp_path / "runs", "old", "2026-11-01T00:00:00Z")
    (tmp_path / "cases" / "broken").mkdir(parents=True)
    (tmp_path / "cases" / "broken" / "case.json").write_text("{")
    with pytest.raises(UsageError, match="broken"):
        index.plan_prune(tmp_path / "runs", tmp_path / "cases", keep=0)


def test_runs_are_listed_newest_first_and_filtered(tmp_path: Path) -> None:
    shelved(tmp_path, "first", "2026-11-01T00:00:00Z")
    shelved(tmp_path, "second", "2026-11-02T00:00:00Z")
    (tmp_path / "second" / "verdict.json").write_text(json.dumps(verdict_with(category="healthy")))
    done = CliRunner().invoke(group, ["runs", "--runs-dir", str(tmp_path)])
    lines = done.output.splitlines()
    assert [line.split()[0] for line in lines] == ["run", "second", "first"]
    one = CliRunner().invoke(
        group, ["runs", "--runs-dir", str(tmp_path), "--category", "healthy", "--json"]
    )
    assert [json.loads(line)["id"] for line in one.output.splitlines()] == ["second"]
    wrong = CliRunner().invoke(group, ["runs", "--runs-dir", str(tmp_path), "--category", "helthy"])
    assert wrong.exit_code == 2
    nowhere = CliRunner().invoke(group, ["runs", "--runs-dir", str(tmp_path / "nowhere")])
    assert nowhere.exit_code == 2


def test_compare_says_inputs_first_and_refuses_other_modes(tmp_path: Path) -> None:
    bundle(tmp_path, "a", INPUTS)
    bundle(tmp_path, "b", changed(INPUTS, "workload.concurrency", 64))
    done = CliRunner().invoke(
        group, ["runs", "compare", "a", "b", "--runs-dir", str(tmp_path)], standalone_mode=False
    )
    assert done.return_value == 0
    assert "workload.concurrency" in done.output
    bundle(tmp_path, "c", INPUTS, data_bytes_at_start=7)
    refused = CliRunner().invoke(
        group, ["runs", "compare", "a", "c", "--runs-dir", str(tmp_path)], standalone_mode=False
    )
    assert refused.return_value == 2
    assert "the other with accumulated data" in refused.output


def test_a_quiet_window_is_not_compared_with_a_scraped_one(tmp_path: Path) -> None:
    for name, quiet in (("a", False), ("b", True)):
        inputs = fingerprint.inputs_of(
            RunRecord.from_document({"quiet_window": quiet}), "compose", []
        )
        bundle(tmp_path, name, {**inputs, **INPUTS})
    refused = CliRunner().invoke(
        group, ["runs", "compare", "a", "b", "--runs-dir", str(tmp_path)], standalone_mode=False
    )
    assert refused.return_value == 2
    assert "quiet_window" in refused.output


def test_cases_are_listed_and_shown(lab: Lab) -> None:
    lab.control()
    lab.play("experiment", most=2, control="control", proposal="1")
    case, where = lab.case(), ["--cases-dir", str(lab.root / "cases")]
    (lab.root / "cases" / "broken").mkdir()
    (lab.root / "cases" / "broken" / "case.json").write_text("{")
    listed = CliRunner().invoke(group, ["case", "list", *where]).output
    assert "1 of 8 runs done" in listed
    assert "cannot be read" in listed
    shown = CliRunner().invoke(group, ["case", "show", case.document.id, *where])
    assert shown.exit_code == 0, shown.output
    assert "concurrency: 2 -> 128" in shown.output
    assert (case.directory / "case.html").is_file()


@pytest.mark.parametrize("text", ["[]", '{"id": "a"}', '{"request": 1, "runs": [1]}', "\xff"])
def test_a_damaged_case_is_one_error(tmp_path: Path, text: str) -> None:
    (tmp_path / "a").mkdir()
    (tmp_path / "a" / "case.json").write_text(text)
    with pytest.raises(UsageError):
        Case.load(tmp_path, "a")


BUILT = codes.inputs_of("a" * 40, f"wktriage-build:{'a' * 40}-01234567")
REQUESTS: list[tuple[dict[str, Any], dict[str, Any], dict[str, Any]]] = [
    ({}, {}, {"rate": "0.25/s", "users": 1000, "duration": 60, "connect_rate": 100}),
    ({"node_env": {"GOGC": "50"}}, {}, {"node_env": {"GOGC": "50"}}),
    ({"node_env": {"WK_T": "REDACTED"}}, {"node_env": {"WK_T": "t"}}, {"node_env": {"WK_T": "t"}}),
    ({"quiet_window": True}, {}, {"quiet_window": True}),
    ({"profiled": "none"}, {}, {"profile_seconds": 0}),
    ({"profiled": "during"}, {}, {"profile": "during"}),
    (BUILT, {}, {"code": None}),
]


@pytest.mark.parametrize(("inputs", "asked", "wanted"), REQUESTS)
def test_a_run_is_asked_for_again_as_it_was(
    lab: Lab, inputs: dict[str, Any], asked: dict[str, Any], wanted: dict[str, Any]
) -> None:
    lab.inputs |= inputs
    again = lab.step("reproduce", {}, bundle=str(lab.control().root), **asked)["run"]
    assert {name: again.get(name) for name in wanted} == wanted


@pytest.mark.parametrize(
    ("inputs", "asked", "says"),
    [
        ({"node_env": {"WK_T": "REDACTED"}}, {}, "WK_T"),
        ({"node_env": {"WK_PLUGIN_DIR": "plugins"}}, {}, "WK_PLUGIN_DIR"),
        ({}, {"node_env": {"WK_T": "t"}}, "WK_T"),
        ({"workload": {}}, {}, "does not say which workload"),
        ({}, {"users": "5"}, "leave it out"),
    ],
)
def test_what_cannot_be_done_again_is_reported(
    lab: Lab, inputs: dict[str, Any], asked: dict[str, Any], says: str
) -> None:
    lab.inputs |= inputs
    with pytest.raises(UsageError, match=says):
        lab.step("reproduce", {}, **{"bundle": str(lab.control().root), **asked})


def test_an_experiment_takes_no_unknown_setting_from_its_control(lab: Lab) -> None:
    settings = {"WK_PLUGIN_DIR": "plugins"}
    lab.inputs |= {"node_env": settings}
    asked = {"control": str(lab.control().root), "proposal": "1"}
    with pytest.raises(UsageError, match="WK_PLUGIN_DIR"):
        lab.step("experiment", {}, **asked)
    run = lab.step("experiment", {}, node_env=settings, **asked)["run"]
    assert run["node_env"].items() >= settings.items()


def test_a_run_done_again_is_compared_with_the_old_one(lab: Lab) -> None:
    lab.monkeypatch.setattr(differences, "analyze", lab.analyze)
    old = lab.control()
    same = lab.play("reproduce", bundle=str(old.root))
    assert (same["outcome"], same["ending"]["exit_code"]) == ("agree", 0)
    written = lab.root / "runs" / lab.ran[0]["bundle_id"] / "reproduction.json"
    assert json.loads(written.read_text())["one"] == "control"
    lab.shows = lambda run: {"achieved_rate_ratio": 0.97}
    assert lab.play("reproduce", bundle=str(old.root))["ending"]["exit_code"] == 3
    other = bundle(lab.root, "other", lab.inputs, data_bytes_at_start=7)
    assert lab.play("reproduce", bundle=str(other.root))["ending"]["exit_code"] == 4
