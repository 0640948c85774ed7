"""A run's record, and the bundles of runs that nobody finishes: kept, said to be interrupted."""

from __future__ import annotations

import errno
import json
import os
import signal
import subprocess
import sys
from contextlib import ExitStack, suppress
from pathlib import Path
from typing import Any

import pytest
from tests.support import bundlefakes
from tests.support.collectstack import Detached, Stack, until
from tests.support.topologyfakes import sample
from tests.support.verdictfakes import verdict_with

from wkcollect import command
from wkcollect.host_tasks import PROGRAM
from wktriage.bundle import assembly
from wktriage.bundle.bundle import Bundle
from wktriage.core import zipapps
from wktriage.core.errors import InfraError, UsageError
from wktriage.diagnosis.findings.summary import OLDEST_REFERENCE, REFERENCE
from wktriage.run import record, recovery
from wktriage.run.baseline import Found
from wktriage.run.record import BY_USER, CONTROLLER_GONE, RunPaths, begin, end, note

RUN = bundlefakes.RUN | {
    "bundle_id": "20260101T000000Z-custom-abcd",
    "driver": "compose",
    "boot_id": "b",
    "project": "wktriage-unit-test",
}
FAILED = verdict_with(component="node_process", nodes=["wk-node2"], confidence=0.9)


@pytest.fixture
def paths(tmp_path: Path) -> RunPaths:
    return RunPaths(tmp_path / "runs", str(RUN["bundle_id"]))


@pytest.fixture(autouse=True)
def removed(monkeypatch: pytest.MonkeyPatch) -> list[str]:
    """Remember the stacks that were taken down, instead of asking an engine."""
    projects: list[str] = []

    def remove(_driver: object, project: str, _runs_dir: Path) -> bool:
        projects.append(project)
        return True

    monkeypatch.setattr("wktriage.stack.compose.driver.ComposeDriver.remove", remove)
    return projects


def dead_pid() -> int:
    process = subprocess.Popen([sys.executable, "-c", ""])
    process.wait()
    return process.pid


def interrupted(paths: RunPaths, **options: Any) -> None:
    """Leave the files of a run whose controller is gone and whose stack was created."""
    begin(paths, RUN, pid=dead_pid(), **options)
    sample().write(paths.topology_file)


def read(paths: RunPaths, name: str) -> dict[str, Any]:
    found: dict[str, Any] = json.loads((paths.bundle / name).read_text())
    return found


# -- the record ------------------------------------------------------------------------------------


def test_only_a_run_whose_process_is_gone_is_interrupted(paths: RunPaths) -> None:
    begin(paths, RUN, pid=os.getpid())
    sample().write(paths.topology_file)
    assert record.interrupted(paths.runs_dir) == []
    assert recovery.finalise_all(paths.runs_dir) == []
    assert paths.pending_file.exists()
    paths.run_file.write_text("{")
    assert record.interrupted(paths.runs_dir) == []
    paths.pending_file.write_text("{")  # torn, it still names its run
    assert [run.bundle for run in record.interrupted(paths.runs_dir)] == [paths.bundle]


def test_closing_leaves_the_bundle_only(paths: RunPaths) -> None:
    begin(paths, RUN, pid=os.getpid())
    with pytest.raises(UsageError, match="never overwritten"):
        begin(paths, RUN, pid=os.getpid())
    (paths.bundle / "status.jsonl").write_text("")
    end(paths)
    assert not paths.work.exists()
    assert not record.under_way(paths.runs_dir)
    assert (paths.bundle / "status.jsonl").exists()


def test_a_late_stop_of_the_collector_leaves_no_work_files(
    paths: RunPaths, monkeypatch: pytest.MonkeyPatch
) -> None:
    """When the controller dies, the holder of the stack's lock stops the collector, too."""
    begin(paths, RUN, pid=os.getpid())
    collector = paths.work / "collector" / "localhost"
    collector.mkdir(parents=True)
    rmdir = os.rmdir

    def stop_first(path: Any, **options: Any) -> None:
        with suppress(command.CommandError):
            command.stop(str(collector), CONTROLLER_GONE)
        rmdir(path, **options)

    monkeypatch.setattr(os, "rmdir", stop_first)
    end(paths)
    assert not paths.work.exists()
    assert not list(paths.runs_dir.glob(".assemble-*"))


def test_on_a_full_disk_a_run_still_notes_why_it_failed(
    paths: RunPaths, monkeypatch: pytest.MonkeyPatch
) -> None:
    def full(_file: int) -> None:
        if paths.reserve_file.exists():
            raise OSError(errno.ENOSPC, os.strerror(errno.ENOSPC))

    begin(paths, RUN, pid=os.getpid())
    monkeypatch.setattr(os, "fsync", full)
    record.note_failure(paths, "Make the bundle", "No space left on device")
    assert record.why_unfinished(paths) == "task 'Make the bundle' failed: No space left on device"
    assert note(paths, interrupted=BY_USER)
    assert record.why_unfinished(paths) == BY_USER


# -- what becomes of an interrupted run ------------------------------------------------------------


def test_an_interrupted_run_becomes_an_analyzed_bundle(paths: RunPaths, removed: list[str]) -> None:
    interrupted(paths)
    half = paths.runs_dir / f"{assembly.scratch_prefix(paths.bundle)}x" / "hosts"
    other = paths.runs_dir / ".assemble-another-run-x"
    for folder in (half, other):
        folder.mkdir(parents=True)
    assert recovery.finalise_all(paths.runs_dir) == [paths.bundle]
    document = read(paths, "manifest.json")
    # The collector had not begun either, and that is said as well.
    assert document["interrupted"].split("; ")[0] == CONTROLLER_GONE
    assert document["complete"] is False
    assert read(paths, "verdict.json")["category"] == "insufficient_evidence"
    assert removed == ["wktriage-unit-test"]
    assert not paths.work.exists()
    assert not half.exists()
    assert other.is_dir()
    assert recovery.finalise_all(paths.runs_dir) == []


def test_a_run_that_had_created_nothing_leaves_nothing(paths: RunPaths, removed: list[str]) -> None:
    begin(paths, RUN, pid=dead_pid())
    recovery.finalise_all(paths.runs_dir)
    assert not paths.bundle.exists()
    assert not paths.pending_file.exists()
    # What was just being created may be half there.
    assert removed == ["wktriage-unit-test"]


def test_a_run_on_other_machines_waits_for_a_command_that_can_ask_them(paths: RunPaths) -> None:
    interrupted(paths, remote=["here", "there"])
    assert note(paths, interrupted=BY_USER)
    assert recovery.finalise_all(paths.runs_dir) == []
    assert recovery.finalise_all(paths.runs_dir, asked=["elsewhere"]) == []
    assert recovery.to_fetch(paths.runs_dir, ["elsewhere"]) == []
    (run,) = recovery.to_fetch(paths.runs_dir, ["there", "elsewhere"])
    stack = {"driver": "compose", "project": "wktriage-unit-test"}
    assert run == {
        "request": {"bundle_id": paths.bundle_id, **stack},
        "reason": BY_USER,
        "interrupted": True,
    }
    assert recovery.finalise_all(paths.runs_dir, asked=["there"]) == [paths.bundle]
    assert recovery.to_fetch(paths.runs_dir, ["there"]) == []


def test_a_bundle_that_cannot_be_made_keeps_no_stack_running(
    paths: RunPaths, removed: list[str], monkeypatch: pytest.MonkeyPatch
) -> None:
    def full(*_: Any, **__: Any) -> None:
        raise InfraError("No space left on device")

    interrupted(paths)
    with monkeypatch.context() as patched:
        patched.setattr(recovery, "make_bundle", full)
        with pytest.raises(InfraError):
            recovery.finalise_all(paths.runs_dir)
    assert removed == ["wktriage-unit-test"]
    assert recovery.finalise_all(paths.runs_dir) == [paths.bundle]


def test_a_collector_of_this_machine_loses_nothing_with_its_controller(paths: RunPaths) -> None:
    begin(paths, RUN, pid=dead_pid())
    out = paths.work / "collector" / "here"
    out.mkdir(parents=True)
    with ExitStack() as exits:
        stack = Stack(paths.runs_dir.parent, exits)
        (out / PROGRAM).write_bytes(zipapps.content("wkcollect"))
        stack.spec.update(out_dir=str(out), window={"seconds": 60})
        (out / "spec.json").write_text(json.dumps(stack.spec))
        stack.sim.run()
        watched = Detached(stack)
        watched.out = out
        watched("start", str(out / "spec.json"))
        until(lambda: watched.poll()["window"]["cadence"]["taken"] > 3)
        paths.topology_file.write_text(
            json.dumps(bundlefakes.Run(paths.runs_dir.parent, "here").topology)
        )
        recovery.make_bundle(paths, interrupted="controller was killed")
    assert Bundle.open(paths.bundle).mismatches == []
    assert read(paths, "manifest.json")["interrupted"] == "controller was killed"
    assert read(paths, "window.json")["interrupted"] == "controller was killed"
    assert len((paths.bundle / "status.jsonl").read_text().splitlines()) > 3


# -- references ------------------------------------------------------------------------------------


def test_a_refused_run_points_at_its_baseline(
    paths: RunPaths, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    baseline = tmp_path / "20260101T000000Z-smoke-default-beef"
    baseline.mkdir()
    sample().write(baseline / "topology.json")
    (baseline / "manifest.json").write_text(json.dumps({"created": "2026-01-01T00:00:00.000Z"}))
    with monkeypatch.context() as patched:
        patched.setattr(recovery, "cached_verdict", lambda _b: FAILED)
        recovery.refuse(paths, RUN, baseline, pid=os.getpid())
    reference = read(paths, "references/baseline.json")
    assert (reference["bundle_id"], reference["healthy"]) == (baseline.name, False)
    assert "refused by baseline" in read(paths, "manifest.json")["interrupted"]
    assert not paths.pending_file.exists()
    assert recovery.cached_verdict(paths.bundle)["category"] == "baseline_health"


@pytest.mark.parametrize(
    ("mode_measured", "replay_of", "searched"),
    [("accumulated", None, True), ("accumulated", "p01", False), ("clean", None, False)],
)
def test_only_a_run_that_stood_on_old_data_has_a_twin(
    paths: RunPaths,
    monkeypatch: pytest.MonkeyPatch,
    mode_measured: str,
    replay_of: str | None,
    searched: bool,
) -> None:
    def find(runs_dir: Path, inputs: Any, image: str) -> Found:
        assert (runs_dir, inputs["mode"], image) == (paths.runs_dir, "accumulated", "sha256:a")
        return runs_dir / "twin", {**FAILED, "category": "healthy"}

    monkeypatch.setattr(recovery, "find_twin", find)
    interrupted(paths)
    found = {"image_digest": "sha256:a", "mode_measured": mode_measured}
    (paths.work / "stack.json").write_text(json.dumps(found))
    topology = json.loads(paths.topology_file.read_text())
    paths.topology_file.write_text(json.dumps({**topology, "replay_of": replay_of}))
    recovery.make_bundle(paths)
    assert (paths.bundle / "references" / "clean-twin.json").exists() is searched
    if searched:
        assert read(paths, "references/clean-twin.json")["healthy"] is True


def test_a_bundle_takes_the_summary_of_its_reference_along(
    paths: RunPaths, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(
        recovery, "find_references", lambda runs, *_: [runs / "earlier", runs / "first"]
    )
    monkeypatch.setattr(
        recovery, "cached_summary", lambda run: json.dumps({"run": run.name}).encode()
    )
    interrupted(paths)
    recovery.make_bundle(paths)
    assert Bundle.open(paths.bundle).read_json(REFERENCE) == {"run": "earlier"}
    assert Bundle.open(paths.bundle).read_json(OLDEST_REFERENCE) == {"run": "first"}


# -- the guard -------------------------------------------------------------------------------------


def test_the_guard_of_a_run_on_other_machines_has_it_fetched(paths: RunPaths) -> None:
    interrupted(paths, remote=["there"])
    fetched = paths.runs_dir / "fetched"
    note(paths, finish=["touch", str(fetched)], guard=dead_pid())
    recovery.watch(paths, dead_pid())
    assert fetched.exists()
    # It did not finish the run, so the next command will.
    assert not recovery.await_guard(paths)


def test_the_command_in_a_record_from_somebody_else_is_not_run(paths: RunPaths) -> None:
    interrupted(paths, remote=["there"])
    ran = paths.runs_dir / "ran"
    sent = json.loads(paths.run_file.read_text()) | {"finish": ["touch", str(ran)]}
    paths.run_file.write_text(json.dumps(sent))
    recovery.fetch_and_finish(paths)
    assert not ran.exists()


@pytest.mark.parametrize(
    ("failed", "by_user", "reason"),
    [
        ("No space left on device", False, "task 'Make the bundle' failed: No space left on"),
        (None, True, BY_USER),
    ],
)
def test_the_bundle_says_what_the_run_itself_noted_of_its_end(
    paths: RunPaths, failed: str | None, by_user: bool, reason: str
) -> None:
    interrupted(paths)
    if failed:
        record.note_failure(paths, "Make the bundle", failed)
    if by_user:
        note(paths, interrupted=BY_USER)
    recovery.finalise_all(paths.runs_dir)
    assert read(paths, "manifest.json")["interrupted"].startswith(reason)
    assert CONTROLLER_GONE not in read(paths, "manifest.json")["interrupted"]


def test_the_guard_finishes_when_the_controller_is_gone(
    paths: RunPaths, monkeypatch: pytest.MonkeyPatch
) -> None:
    controller = subprocess.Popen([sys.executable, "-c", "input()"], stdin=subprocess.PIPE)
    begin(paths, RUN, pid=controller.pid)

    def end_it(_seconds: float) -> None:
        controller.kill()
        controller.communicate()

    monkeypatch.setattr(recovery.time, "sleep", end_it)
    recovery.watch(paths, controller.pid)
    assert not paths.pending_file.exists()
    recovery.watch(paths, controller.pid)  # it ends with the run


def test_the_guard_ends_a_controller_that_hangs_after_its_interruption(
    paths: RunPaths, monkeypatch: pytest.MonkeyPatch
) -> None:
    # Ignores what asks it to end, as a task does that was just being started.
    script = "import signal, sys; signal.signal(signal.SIGINT, signal.SIG_IGN); input()"
    controller = subprocess.Popen([sys.executable, "-c", script], stdin=subprocess.PIPE)
    begin(paths, RUN, pid=controller.pid)
    note(paths, interrupted=BY_USER)
    monkeypatch.setattr(recovery, "HUNG_SECONDS", 0.0)
    monkeypatch.setattr(recovery, "WATCH_SECONDS", 0.05)
    recovery.watch(paths, controller.pid)
    controller.communicate()
    assert controller.returncode == -signal.SIGKILL
    assert not paths.pending_file.exists()


def test_finishing_a_run_imports_nothing_from_the_current_directory(tmp_path: Path) -> None:
    (tmp_path / "wktriage.py").write_text("open('imported', 'w')")
    subprocess.run(recovery.command_line(RunPaths(tmp_path, "none")), cwd=tmp_path)
    assert not (tmp_path / "imported").exists()
