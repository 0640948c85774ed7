"""Evidence that was collected reaches the bundle, whatever happens to the bookkeeping."""

from __future__ import annotations

import json
import os
import shutil
import subprocess
import sys
from collections.abc import Callable
from contextlib import ExitStack
from pathlib import Path
from typing import Any

import pytest
from ansible.errors import AnsibleActionFail
from ansible.plugins.action import wk_collector
from tests.support import bundlefakes
from tests.support.collectstack import Detached, Stack, until
from tests.support.incidents import in_full, wktriage
from tests.support.races import overtake

from wkcollect import collector as on_host
from wkcollect import command, host_tasks
from wkcollect.evidence import write_atomic
from wktriage.bundle.bundle import Bundle
from wktriage.case.registration import BundleRef
from wktriage.core.errors import InfraError, UsageError
from wktriage.run import collector, record, recovery
from wktriage.run.record import BY_USER, CONTROLLER_GONE, RunPaths

HOST, ID = "here", "20260101T000000Z-custom-abcd"
NO_PROCESS = 2**22 + 1
DAMAGE: dict[str, Callable[[Path], object]] = {
    "cut": lambda file: os.truncate(file, file.stat().st_size // 2),
    "empty": lambda file: os.truncate(file, 0),
    "missing": Path.unlink,
}


# -- two writers -----------------------------------------------------------------------------------


def test_two_writers_of_a_file_do_not_disturb_each_other(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    def write(file: Path, document: object) -> None:
        write_atomic(str(file), json.dumps(document).encode())

    file, long = tmp_path / "state.json", {"a": "long" * 9}
    overtake(monkeypatch, os, "replace", lambda: write(file, long), lambda: write(file, {}))
    assert json.loads(file.read_text()) in (long, {})
    assert list(tmp_path.iterdir()) == [file]


def test_a_late_state_does_not_replace_the_final_one(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    (tmp_path / "evidence").mkdir()
    run = on_host.Collector({"host": HOST, "out_dir": str(tmp_path), "window": {"seconds": 1}})
    overtake(monkeypatch, on_host, "write_atomic", run.publish, run._finish)
    assert json.loads((tmp_path / "state.json").read_text())["done"] is True


@pytest.mark.parametrize("ends", [False, True])
def test_a_note_neither_undoes_another_nor_the_end_of_a_run(
    ends: bool, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    paths = RunPaths(tmp_path, ID)
    record.begin(paths, {}, pid=NO_PROCESS)
    overtake(
        monkeypatch,
        record,
        "write_object",
        lambda: record.note(paths, guard=7),
        lambda: record.end(paths) if ends else record.note(paths, interrupted=BY_USER),
    )
    facts = record.facts(paths)
    assert (facts.guard, facts.interrupted) == ((None, None) if ends else (7, BY_USER))


# -- from a host to the bundle ---------------------------------------------------------------------


@pytest.fixture(scope="module")
def collected(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """The directory of a collector that its host has stopped, since the controller was gone."""
    with ExitStack() as exits:
        stack = Stack(tmp_path_factory.mktemp("collected"), exits, nodes=1)
        stack.spec["window"] = {"seconds": 600}
        stack.nodes[0].answers["/debug/pprof/goroutine"] = b"goroutine 1 [of-the-caller]:\n"
        stack.sim.run()
        run = Detached(stack)
        run("start", str(run.spec))
        until(lambda: run.poll()["window"]["start"])
        run("stop", str(run.out), CONTROLLER_GONE)
        until(lambda: not run.poll()["alive"])
    shutil.copy(run.program, run.out / host_tasks.PROGRAM)
    shutil.copy(run.spec, run.out)
    return run.out


class Run:
    """An interrupted run on one other machine, whose shell is ours."""

    def __init__(self, tmp: Path, collected: Path) -> None:
        self.paths, self.host_dir = RunPaths(tmp / "runs", ID), tmp / "host"
        self.out = Path(collector.directory_in(str(self.host_dir), ID, HOST))
        self.samples = (collected / "evidence/status.jsonl").read_text()
        self.refuses: str | None = None
        document = bundlefakes.RUN | {"bundle_id": ID, "host_dir": str(self.host_dir)}
        record.begin(self.paths, document, pid=NO_PROCESS, remote=[HOST])
        record.note(self.paths, interrupted=BY_USER)
        self.paths.topology_file.write_text(json.dumps(bundlefakes.topology(HOST)))
        self.paths.packed.mkdir()
        self.host_dir.mkdir()
        host_tasks.make(str(self.out))
        shutil.copytree(collected, self.out, dirs_exist_ok=True)

    def shell(self, words: str, in_data: bytes | None = None) -> dict[str, Any]:
        if self.refuses and self.refuses in words:
            return {"rc": 1, "stdout": "", "stderr": "Permission denied"}
        done = subprocess.run(["sh", "-c", words], input=in_data or b"", capture_output=True)
        return {
            "rc": done.returncode,
            "stdout": done.stdout.decode(),
            "stderr": done.stderr.decode(),
        }

    def fetch(self) -> None:
        """Do what the next command does on the host."""
        (run,) = recovery.to_fetch(self.paths.runs_dir, [HOST])
        action = object.__new__(wk_collector.ActionModule)
        action._low_level_execute_command = self.shell
        action._host, action._python, action.paths = HOST, sys.executable, self.paths
        action._out = collector.directory_in(run["request"]["host_dir"], ID, HOST)
        action._collect(run["reason"])

    def finish(self) -> list[Path]:
        return recovery.finalise_all(self.paths.runs_dir, asked=[HOST])

    def read(self, name: str) -> str:
        return (self.paths.bundle / name).read_text()

    def assert_delivered(self) -> None:
        assert self.read("status.jsonl") == self.samples
        window = json.loads(self.read("window.json"))
        assert window["start"]
        assert CONTROLLER_GONE not in self.read("window.json") + self.read("manifest.json")
        assert json.loads(self.read("manifest.json"))["interrupted"] == BY_USER
        assert Bundle.open(self.paths.bundle).mismatches == []
        assert not self.paths.work.exists()


@pytest.fixture
def run(tmp_path: Path, collected: Path) -> Run:
    return Run(tmp_path, collected)


@pytest.fixture
def unanalyzed(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(recovery, "_analyze", lambda _bundle: None)


DAMAGED = [
    *("state.json", "collectors.json", "evidence/window.json", "evidence.tar.gz", "made"),
    *("pid", "stop", "spec.json", host_tasks.PROGRAM, "run_file", "pending_file"),
    "state.json collectors.json collector.log reserve",
]


@pytest.mark.usefixtures("unanalyzed")
@pytest.mark.parametrize(
    ("names", "damage"),
    [
        # Each file with one kind of damage, in turn.
        (names, damage) if row % len(DAMAGE) == column else in_full(names, damage)
        for row, names in enumerate(DAMAGED)
        for column, damage in enumerate(DAMAGE)
    ],
)
def test_no_damaged_file_keeps_evidence_from_the_bundle(run: Run, names: str, damage: str) -> None:
    if names == "evidence.tar.gz":
        command.pack(str(run.out), str(run.out / names), BY_USER)
    for name in names.split():
        DAMAGE[damage](getattr(run.paths, name, run.out / name))
    run.fetch()
    run.finish()
    run.assert_delivered()
    assert list(run.host_dir.iterdir()) == []


@pytest.mark.usefixtures("unanalyzed")
def test_this_machine_needs_no_bookkeeping_either(run: Run) -> None:
    record.note(run.paths, remote=[])
    for file in filter(Path.is_file, run.out.iterdir()):
        file.unlink()
    run.finish()
    run.assert_delivered()


def test_a_failed_fetch_is_reported_and_the_next_one_completes_the_bundle(run: Run) -> None:
    run.refuses = " pack"
    with pytest.raises(AnsibleActionFail, match="Permission denied"):
        run.fetch()
    recovery.make_bundle(run.paths, secrets=["of-the-caller"], interrupted=BY_USER)
    assert run.finish() == [run.paths.bundle]
    for name in ("summary.md", "report.html"):
        assert f"{ID}/collector/{HOST}" in run.read(name)
        assert "wktriage runs fetch" in run.read(name)
    # A case knows its bundles by their hashes.
    with pytest.raises(UsageError, match="wktriage runs fetch"):
        BundleRef.from_bundle(Bundle.open(run.paths.bundle))
    assert (run.finish(), record.interrupted(run.paths.runs_dir)) == ([], [])
    record.note(run.paths, finish=["touch", "tried"], cwd=str(run.host_dir))
    with pytest.raises(InfraError, match=f"collector/{HOST}"):
        wktriage("runs", "fetch", "--runs-dir", run.paths.runs_dir)
    assert (run.host_dir / "tried").exists()

    verdict, run.refuses = run.read("verdict.json"), None
    run.fetch()
    assert run.finish() == [run.paths.bundle]
    run.assert_delivered()
    assert run.read("verdict.json") != verdict
    assert "wktriage runs fetch" not in run.read("summary.md")
    assert "of-the-caller" not in run.read("pprof/node1-goroutine.txt")
    assert not run.out.exists()
    assert wktriage("runs", "fetch", "--runs-dir", run.paths.runs_dir)[0] == 0


@pytest.mark.usefixtures("unanalyzed")
@pytest.mark.parametrize("damage", DAMAGE)
def test_what_a_failed_removal_leaves_is_mentioned_and_replaces_nothing(
    run: Run, damage: str
) -> None:
    run.refuses = " remove"
    with pytest.raises(AnsibleActionFail):
        run.fetch()
    run.finish()
    (left,) = json.loads(run.read("manifest.json"))["left_on_hosts"]
    assert (left["host"], left["fetched"]) == (HOST, True)
    for name in ("evidence.tar.gz", "evidence/status.jsonl"):
        (run.out / name).unlink()
    DAMAGE[damage](run.paths.waiting_file)
    run.refuses = None
    run.fetch()
    run.finish()
    run.assert_delivered()
    assert not run.out.exists()
