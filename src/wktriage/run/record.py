"""Saves the state of an unfinished run on disk, so that another process can finish the run.

A run uses these paths in the runs directory:

- ``<bundle_id>/`` is the bundle.
- ``.work/<bundle_id>/`` holds temporary files. It is kept until all evidence has been fetched.
- ``.pending/<bundle_id>.json`` marks the run as unfinished until the bundle is written.

The state is stored in both the pending file and ``.work/<bundle_id>/run.json``. The run can still
be recovered if one of the two files is lost.
"""

from __future__ import annotations

import glob
import shutil
import subprocess
from collections.abc import Mapping, Sequence
from contextlib import suppress
from pathlib import Path
from typing import Any

from wktriage.bundle.assembly import scratch_prefix
from wktriage.bundle.manifest import ENDED_BY
from wktriage.bundle.run_record import RunRecord
from wktriage.core import receipts
from wktriage.core.errors import InfraError, UsageError
from wktriage.core.json_files import read_object, write_object
from wktriage.core.paths import PROJECT
from wktriage.core.private_files import PRIVATE_DIRECTORY, directory, locked, write
from wktriage.core.times import utc_now
from wktriage.request.request import Request

BY_USER, LOCK_LOST, CONTROLLER_GONE = ENDED_BY.values()

RESERVE_BYTES = 256 * 1024
"""Bytes reserved at the start, so that a run can record its failure even on a full disk."""


def process_start(pid: int) -> str | None:
    """Return the start time of a process, or None if it has exited or is a zombie.

    Callers compare start times to detect that a pid was reused.
    """
    try:
        fields = Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()
        return None if fields[0] in {"Z", "X"} else fields[19]
    except (OSError, IndexError):
        if Path("/proc/self/stat").exists():
            return None
    # macOS has no /proc, but ps prints the start time (lstart).
    listed = subprocess.run(
        ["ps", "-o", "lstart=", "-p", str(pid)], capture_output=True, text=True, check=False
    )
    return listed.stdout.strip() or None


class RunPaths:
    """The paths of a run's bundle and temporary files.

    These attributes need an explanation:

    - ``work`` is the directory for temporary files.
    - ``run_file`` stores the request and the description of the stack.
    - ``topology_file`` is written by the driver.
    - ``packed`` holds the evidence archive and the clock offset of each host.
    - ``pending_file`` exists while the run is unfinished.
    - ``waiting_file`` replaces ``pending_file`` if the run ends while a host still has evidence.
    - ``reserve_file`` is deleted when the disk is full, which frees space to record the failure.
    - ``failed_start`` tells the tasks of all hosts that a process keeps exiting on some host.
    """

    def __init__(self, runs_dir: Path, bundle_id: str) -> None:
        self.runs_dir, self.bundle_id = runs_dir, bundle_id
        self.bundle = runs_dir / bundle_id
        self.work = runs_dir / ".work" / bundle_id
        self.run_file = self.work / "run.json"
        self.topology_file = self.work / "topology.json"
        self.packed = self.work / "packed"
        self.failed_start = self.work / "failed-start"
        self.waiting_file = self.work / "waiting.json"
        self.pending_file = runs_dir / ".pending" / f"{bundle_id}.json"
        self.reserve_file = runs_dir / ".pending" / f".{bundle_id}.reserve"

    def archive(self, host: str) -> Path:
        """Return the local path of a host's evidence archive.

        The file exists only after the download is complete.
        """
        return self.packed / f"{host}.tar.gz"

    def cleared(self, host: str) -> Path:
        """Return the path of the marker file that shows that a host has no evidence left."""
        return self.packed / f"{host}.cleared"

    @classmethod
    def from_request(cls, request: Request) -> RunPaths:
        """Return the paths of the run that ``request`` describes."""
        return cls(Path(request.runs_dir), request.bundle_id)


def claim(runs_dir: Path, *, named: bool) -> None:
    """Mark a runs directory as trusted, or raise UsageError if it might belong to someone else.

    wktriage executes programs from hidden subdirectories of the runs directory. If a directory
    already has such subdirectories when wktriage first uses it, an attacker could have planted
    them, so the directory is rejected.

    Pass ``named=True`` to skip this check when the user chose the directory explicitly.
    """
    if runs_dir.parent == PROJECT or receipts.exists(runs_dir, b""):
        return
    if not named and any(path.is_dir() for path in runs_dir.glob(".*")):
        raise UsageError(
            f"{runs_dir} may belong to someone else, and a run would execute programs from it. "
            "Change to another directory. If the directory is yours, pass it once with "
            "--runs-dir."
        )
    receipts.keep(runs_dir, b"")


def begin(paths: RunPaths, run: Mapping[str, Any], *, pid: int, remote: Sequence[str] = ()) -> None:
    """Create a run's directories, run.json and pending file.

    ``pid`` identifies the process that controls the run. ``remote`` lists the remote hosts. They
    are recorded because fetching their evidence requires a playbook.

    Raises UsageError if the bundle already exists.
    """
    try:
        if not paths.runs_dir.is_dir():
            directory(paths.runs_dir)
        paths.bundle.mkdir(mode=PRIVATE_DIRECTORY)
    except FileExistsError as exc:
        raise UsageError(f"{paths.bundle} exists already: bundles are never overwritten") from exc
    for path in (paths.work.parent, paths.work, paths.pending_file.parent):
        directory(path)
    write(paths.reserve_file, b"\1" * RESERVE_BYTES)
    document = {
        **run,
        "remote": list(remote),
        "pid": pid,
        "pid_start": process_start(pid),
        "started": utc_now(),
    }
    for file in (paths.pending_file, paths.run_file):
        write_object(file, document)


def _files(paths: RunPaths) -> tuple[Path, Path]:
    mark = paths.waiting_file if paths.waiting_file.exists() else paths.pending_file
    return paths.run_file, mark


def facts(paths: RunPaths) -> RunRecord:
    """Read the saved state of an unfinished run. For a finished run, the result is empty."""
    return RunRecord.from_document(_document(paths))


def may_finish(paths: RunPaths, run: RunRecord) -> bool:
    """Return whether the run's ``finish`` command is safe to execute.

    The command is trusted only if wktriage recorded it on this machine. A record that was unpacked
    from someone else's archive could contain any command.
    """
    return receipts.exists(paths.run_file, _finishing(run))


def _finishing(run: RunRecord) -> bytes:
    return ascii((run.finish, run.cwd)).encode()


def _document(paths: RunPaths) -> dict[str, Any]:
    run, mark = (read_object(file) or {} for file in _files(paths))
    return mark | run


def note(paths: RunPaths, **news: Any) -> bool:
    """Add fields to a run's record. Return False without writing if the run is finished.

    The fields include:

    - ``interrupted`` is the reason why the run ends early.
    - ``finish`` is the command that finishes a run on remote hosts.
    - ``cwd`` is the working directory for that command.
    - ``guard`` is the pid of the process that finishes the run if the controller dies.

    If a write fails, the reserve file is deleted to free disk space. Raises InfraError if the
    record still cannot be written.
    """
    if not paths.runs_dir.is_dir():
        return False
    with locked(paths.runs_dir):
        run, mark = _files(paths)
        if not run.exists() and not mark.exists():
            return False
        document = _document(paths) | news
        if "finish" in news:
            receipts.keep(paths.run_file, _finishing(RunRecord.from_document(document)))
        for file in (run, mark) if mark.exists() else (run,):
            try:
                write_object(file, document)
            except InfraError:
                if not paths.reserve_file.exists():
                    raise
                paths.reserve_file.unlink()
                write_object(file, document)
    return True


def note_failure(paths: RunPaths, task: str, message: str) -> None:
    """Save the name and the error message of a failed task in the run's record.

    Raises InfraError if the record cannot be written.
    """
    note(paths, failed={"task": task, "message": message[:2000]})


def note_settling(paths: RunPaths, seconds: float, unsettled: str | None) -> None:
    """Record how many seconds a host waited for the cluster's leaders to become stable.

    ``unsettled`` is the reason why the wait failed, or None if the wait succeeded.
    """
    # Hosts report in any order, and one's success must not erase another's reason.
    note(paths, settling_seconds=seconds, **({"unsettled": unsettled} if unsettled else {}))


def why_unfinished(paths: RunPaths) -> str | None:
    """Return the recorded reason why a run ended early, or None."""
    run = facts(paths)
    return run.interrupted or (str(run.failed) if run.failed else None)


def interrupt(paths: RunPaths | None) -> list[str]:
    """Record that the user interrupted a run, and return the lines to print.

    The lines tell the user whether evidence is saved, and where. Pass None if no run has started
    yet.
    """
    if paths is None or not (paths.pending_file.exists() or paths.bundle.exists()):
        return ["Interrupted before the run started: there is no evidence to save."]
    if not note(paths, interrupted=BY_USER):
        return [f"Interrupted after the run: its evidence is complete in {paths.bundle}"]
    if not paths.topology_file.exists():
        return ["Interrupted before the stack was created: there is no evidence to save."]
    return [
        "Interrupted. Saving the evidence so far, which takes a few seconds.",
        f"The bundle will be in {paths.bundle}",
    ]


def end(paths: RunPaths, *, waits: bool = False) -> None:
    """Mark a run as finished and remove its temporary files.

    Empty and partially written bundle directories of the run are also removed.

    Pass ``waits=True`` if some evidence has not been fetched from a host yet. The temporary files
    are then kept, so that the bundle can be rebuilt when that evidence arrives.
    """
    with suppress(OSError):
        paths.bundle.rmdir()
    scratch = scratch_prefix(paths.bundle)
    for folder in paths.runs_dir.glob(f"{glob.escape(scratch)}*"):
        shutil.rmtree(folder, ignore_errors=True)
    with locked(paths.runs_dir):
        paths.reserve_file.unlink(missing_ok=True)
        if waits:
            write_object(paths.waiting_file, _document(paths))
        else:
            # Moved first: the holder of the stack's lock may still write a collector's stop file.
            work = paths.work
            with suppress(OSError):
                work = work.rename(paths.runs_dir / f"{scratch}work")
            shutil.rmtree(work, ignore_errors=True)
        paths.pending_file.unlink(missing_ok=True)


def under_way(runs_dir: Path) -> bool:
    """Return whether any run in the directory is unfinished, including interrupted runs."""
    return any((runs_dir / ".pending").glob("*.json"))


def interrupted(runs_dir: Path) -> list[RunPaths]:
    """Return the unfinished runs whose controlling process has exited. The oldest run is first."""
    # Ids are taken from the names of files, since their contents may be damaged.
    marked = {mark.stem for mark in runs_dir.glob(".pending/*.json")}
    ids = marked | {file.parent.name for file in runs_dir.glob(".work/*/run.json")}
    runs = []
    for paths in (RunPaths(runs_dir, name) for name in sorted(ids)):
        run = facts(paths)
        pid = run.pid
        start = process_start(pid) if pid is not None else None
        unfinished = paths.pending_file.exists() or (pid and not paths.waiting_file.exists())
        if unfinished and (start is None or start != run.pid_start):
            runs.append(paths)
    return runs


def waiting(runs_dir: Path) -> list[RunPaths]:
    """Return the runs that have ended but still have evidence on a host.

    The runs are sorted from oldest to newest.
    """
    marks = sorted(runs_dir.glob(".work/*/waiting.json"))
    return [RunPaths(runs_dir, mark.parent.name) for mark in marks]
