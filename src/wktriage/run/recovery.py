"""Creates the bundle of a run, even if the run's playbook was killed.

Each run has a background *guard* process, which is started as ``python -m wktriage.run.recovery
RUNS_DIR BUNDLE_ID PID``. If the process PID dies before the run is finished, the guard creates the
bundle. The guard uses the teardown playbook to fetch evidence from remote hosts. If the guard also
dies, for example in a reboot, the next wktriage command finishes the run.

If PID is omitted, the command immediately finishes a run whose evidence is already on this machine.

If a host's evidence cannot be fetched, the bundle is written without that evidence and the run is
marked as *waiting*. The next command that uses the host fetches the evidence, rebuilds the bundle
and classifies it again.
"""

from __future__ import annotations

import fcntl
import os
import shutil
import signal
import subprocess
import sys
import time
from collections.abc import Iterable, Mapping, Sequence
from contextlib import suppress
from pathlib import Path
from typing import Any, BinaryIO

import msgspec

from wkcollect import command as collector_command
from wktriage import report
from wktriage.bundle import assembly, fingerprint, layout, manifest
from wktriage.bundle.bundle import Bundle
from wktriage.bundle.host_evidence import PROBLEM
from wktriage.bundle.run_record import RunRecord
from wktriage.client.control import ClientProcess
from wktriage.core import private_files
from wktriage.core import topology as topologies
from wktriage.core.errors import TriageError
from wktriage.core.json_files import read_object, write_object
from wktriage.diagnosis import verdict_files
from wktriage.diagnosis.document import Verdict
from wktriage.diagnosis.findings import summary
from wktriage.run import record
from wktriage.run.baseline import ACCEPTED_PURPOSES, find_references, find_twin, in_short, reference
from wktriage.run.collector import directory_in
from wktriage.run.record import CONTROLLER_GONE, RunPaths, process_start
from wktriage.run.verdicts import cached_summary, cached_verdict
from wktriage.stack import drivers
from wktriage.verdict.classification import verdict_of

WATCH_SECONDS = 1.0
HUNG_SECONDS = 60.0
"""Seconds after which an interrupted controller is killed. It normally ends in one or two."""


def make_bundle(
    paths: RunPaths, *, secrets: Iterable[str] = (), interrupted: str | None = None
) -> manifest.Manifest:
    """Assemble a run's bundle from the collected evidence, and return the bundle's manifest.

    Any collectors that are still running on this machine are stopped first. Errors from
    :func:`assembly.assemble` are passed on to the caller.

    Args:
        paths: The paths of the run's files.
        secrets: Strings to redact, in addition to the secrets found in configuration files.
        interrupted: The reason why the run ended early, or None.
    """
    earlier = record.facts(paths)
    # Recorded, since a bundle that is made again needs the same.
    secrets = sorted({*secrets, *earlier.secrets})
    if earlier.ended_early is not msgspec.UNSET:
        interrupted = earlier.ended_early
    stack = read_object(paths.work / "stack.json") or {}
    record.note(paths, **stack, secrets=secrets, ended_early=interrupted)
    ClientProcess(paths.work).abort()
    _pack_here(paths, interrupted)
    tars = {host: paths.archive(host) for host in _directories(paths)}
    baseline = paths.work / "baseline.json"
    return assembly.assemble(
        paths.bundle,
        tars,
        paths.run_file,
        paths.topology_file,
        references={**({"baseline": baseline} if baseline.is_file() else {}), **_others(paths)},
        clocks=paths.packed,
        secrets=secrets,
        interrupted=interrupted,
        left_on_hosts=left_on_hosts(paths),
    )


def _directories(paths: RunPaths) -> dict[str, str]:
    """Return the collector's directory on each host of a run."""
    if not paths.topology_file.exists():
        return {}
    stack = topologies.load(paths.topology_file)
    top = str(record.facts(paths).host_dir or paths.runs_dir)
    hosts = sorted(stack.hosts)
    return {host: directory_in(top, paths.bundle_id, host) for host in hosts}


def left_on_hosts(paths: RunPaths) -> list[dict[str, Any]]:
    """Return an entry for each host that still holds evidence of the run.

    Each entry has the keys ``host``, ``directory`` and ``fetched``. A remote host stays in the list
    until it confirms that it holds no more evidence.
    """
    remote, left = record.facts(paths).remote, []
    for host, directory in _directories(paths).items():
        fetched = paths.archive(host).exists()
        if host in remote:
            there = not paths.cleared(host).exists()
        else:
            there = not fetched and collector_command.has_evidence(directory)
        if there:
            left.append({"host": host, "directory": directory, "fetched": fetched})
    return left


def _pack_here(paths: RunPaths, reason: str | None) -> None:
    """Stop and pack the local collectors whose evidence has not been fetched yet."""
    remote = record.facts(paths).remote
    for left in left_on_hosts(paths):
        if (host := left["host"]) not in remote:
            private_files.directory(paths.packed)
            try:
                archive = str(paths.archive(host))
                collector_command.pack(left["directory"], archive, reason or "the run ended")
            except (collector_command.CommandError, OSError) as exc:
                private_files.write(paths.packed / f"{host}{PROBLEM}", str(exc).encode())


def close(paths: RunPaths) -> None:
    """Mark a run as finished after its bundle has been written.

    If a host still holds evidence, the run's temporary files are kept so that the evidence can be
    added later.
    """
    record.end(paths, waits=bool(left_on_hosts(paths)))


def _others(paths: RunPaths) -> dict[str, Path]:
    """Write the summaries of the run's references and clean twin, and return their paths by name.

    A replay uses the twin of its recording.
    """
    run, topology = record.facts(paths), topologies.load(paths.topology_file)
    if topology.replay_of or run.refused:
        return {}
    inputs = fingerprint.inputs_of(run, topology.driver, [node.host for node in topology.nodes])
    known, files = (paths.runs_dir, inputs, run.image_digest), list[Path]()
    if inputs["mode"] == "accumulated" and (twin := find_twin(*known)):
        files.append(paths.work / "clean-twin.json")
        write_object(files[-1], in_short(*twin))
    by_user = (run.purpose or "target") in ACCEPTED_PURPOSES
    others = find_references(*known, run.duration) if by_user else []
    for name, other in zip((summary.REFERENCE, summary.OLDEST_REFERENCE), others, strict=False):
        files.append(paths.work / Path(name).name)
        private_files.write(files[-1], cached_summary(other))
    return {file.stem: file for file in files}


def refer(paths: RunPaths, baseline: Path, verdict: Verdict) -> None:
    """Save a summary of the baseline run, so that it is included in the current run's bundle."""
    write_object(paths.work / "baseline.json", reference(baseline, verdict))


def refuse(paths: RunPaths, run: Mapping[str, Any], baseline: Path, *, pid: int) -> None:
    """Create a bundle for a run that was not started because its baseline run was unhealthy.

    The bundle contains the requested options, the baseline's topology, and a summary of the
    baseline in ``references/baseline.json``.
    """
    record.begin(paths, {**run, "refused": "baseline"}, pid=pid)
    refer(paths, baseline, cached_verdict(baseline))
    shutil.copyfile(baseline / "topology.json", paths.topology_file)
    make_bundle(paths)
    record.end(paths)


def finalise_all(
    runs_dir: Path, *, reason: str = CONTROLLER_GONE, asked: Sequence[str] = ()
) -> list[Path]:
    """Finish all interrupted runs, and return the paths of their bundles.

    For each run, the evidence is saved in a bundle and the cluster is removed. Older bundles are
    also rebuilt if their missing evidence has arrived. A file lock ensures that only one process
    does this work at a time.

    Args:
        runs_dir: The directory that contains the runs.
        reason: The reason for the interruption, for runs that did not record their own.
        asked: The hosts from which evidence has been fetched. A run on remote hosts is skipped
            unless it used at least one of these hosts.

    Raises:
        TriageError: A run could not be finished. The next call tries again.
    """
    marks = runs_dir / ".pending"
    if not marks.is_dir():
        return []
    with (marks / ".finishing").open("w") as guard:
        fcntl.flock(guard, fcntl.LOCK_EX)
        runs = [
            paths
            for paths in record.interrupted(runs_dir)
            if not (remote := record.facts(paths).remote) or set(remote) & set(asked)
        ]
        late = [paths for paths in record.waiting(runs_dir) if not paths.pending_file.exists()]
        completed = [paths.bundle for paths in late if _complete(paths)]
        return [*completed, *(_finalise(paths, reason) for paths in runs)]


def _outdated(paths: RunPaths) -> bool:
    """Return whether a run's bundle is missing or lacks evidence that arrived later."""
    document = read_object(paths.bundle / layout.MANIFEST)
    if document is None:
        return not (paths.bundle / layout.MANIFEST).exists()
    if not document.get(manifest.LEFT):
        return False
    then, now = document[manifest.LEFT], left_on_hosts(paths)
    return [host["fetched"] for host in then] != [host["fetched"] for host in now]


def _complete(paths: RunPaths) -> bool:
    """Add late evidence to the bundle of a waiting run; return whether there was any."""
    _pack_here(paths, None)
    # A bundle that the user has removed stays removed.
    if outdated := paths.bundle.is_dir() and _outdated(paths):
        make_bundle(paths)
        _analyze(paths.bundle)
    close(paths)
    return outdated


def _analyze(bundle: Path) -> None:
    verdict = verdict_of(bundle)
    verdict_files.write(bundle, verdict)
    report.write_all(Bundle.open(bundle), verdict, bundle)


def _finalise(paths: RunPaths, reason: str | None) -> Path:
    bundle = paths.bundle
    evidence = any(p.exists() for p in (paths.topology_file, bundle / layout.MANIFEST))
    try:
        if evidence and _outdated(paths):
            make_bundle(paths, interrupted=record.why_unfinished(paths) or reason)
    finally:
        # Remove the stack even if the bundle could not be created.
        run = record.facts(paths)
        if run.project and drivers.exists(run.driver):
            with suppress(*() if evidence else (TriageError,)):
                drivers.named(run.driver).remove(run.project, paths.runs_dir)
    if not evidence and bundle.is_dir() and any(bundle.iterdir()):
        raise TriageError(
            f"The run in {bundle} cannot be recovered, because the directory is neither empty nor "
            "a finished bundle. Move it out of the runs directory."
        )
    if not evidence and any(paths.packed.glob("*.spec.json")):
        raise TriageError(
            f"The evidence in {paths.work} cannot be recovered, because there is no topology.json. "
            "Move that directory out of the runs directory."
        )
    close(paths)
    if evidence:
        _analyze(bundle)
    return bundle


def unfetched(runs_dir: Path) -> list[RunPaths]:
    """Return the ended or interrupted runs that still have evidence on at least one host."""
    runs = {p.bundle_id: p for p in (*record.waiting(runs_dir), *record.interrupted(runs_dir))}
    return [paths for paths in runs.values() if left_on_hosts(paths)]


def to_fetch(runs_dir: Path, hosts: Sequence[str]) -> list[dict[str, Any]]:
    """Return the earlier runs that left evidence or a cluster on any of the given hosts.

    Each entry is a dict with these keys:

    - ``request`` identifies the run and its cluster.
    - ``reason`` explains why the run ended early.
    - ``interrupted`` is true if the run is unfinished, so its cluster still has to be removed.
    """
    places = [(p, [x["host"] for x in left_on_hosts(p)]) for p in record.waiting(runs_dir)]
    places += [(paths, record.facts(paths).remote) for paths in record.interrupted(runs_dir)]
    runs = []
    for paths, names in places:
        if set(names) & set(hosts) and paths.topology_file.exists():
            run = record.facts(paths)
            named = {"driver": run.driver, "project": run.project, "host_dir": run.host_dir}
            stack = {name: value for name, value in named.items() if value}
            runs.append(
                {
                    "request": {"bundle_id": paths.bundle_id, **stack},
                    "reason": run.interrupted or CONTROLLER_GONE,
                    "interrupted": not paths.waiting_file.exists(),
                }
            )
    return runs


def command_line(paths: RunPaths) -> list[str]:
    """Return the command that finishes a run in another process."""
    # Without -P, Python would import from the current directory, which may be a stranger's.
    return [sys.executable, "-P", "-m", __name__, str(paths.runs_dir), paths.bundle_id]


def guard_run(paths: RunPaths, pid: int) -> int:
    """Start a background process that finishes the run if the process ``pid`` dies.

    The background process is detached from the terminal. Returns its process id.
    """
    argv = [*command_line(paths), str(pid)]
    null = subprocess.DEVNULL
    guard = subprocess.Popen(
        argv, stdin=null, stdout=null, stderr=null, start_new_session=True, cwd="/"
    )
    return guard.pid


def watch(paths: RunPaths, pid: int) -> None:
    """Wait for a run to finish, and take over if the run's controlling process dies.

    ``pid`` identifies the controlling process. If that process is still alive ``HUNG_SECONDS``
    after the run was interrupted, it is killed.
    """
    start = process_start(pid)
    hung_at: float | None = None
    while paths.pending_file.exists():
        if start is None or process_start(pid) != start:
            if record.facts(paths).remote:
                with (paths.work / "finish.log").open("wb") as log:
                    fetch_and_finish(paths, log)
            else:
                finalise_all(paths.runs_dir)
            return
        if hung_at is None and record.facts(paths).interrupted:
            hung_at = time.monotonic() + HUNG_SECONDS
        if hung_at is not None and time.monotonic() > hung_at:
            with suppress(OSError):
                os.kill(pid, signal.SIGKILL)
        time.sleep(WATCH_SECONDS)


def fetch_and_finish(paths: RunPaths, log: BinaryIO | None = None) -> None:
    """Execute the teardown command that was recorded for a run.

    Output goes to ``log``, if given. If the teardown fails, the next wktriage command tries again.
    For safety, the command is executed only if it was recorded on this machine.
    """
    run = record.facts(paths)
    if (command := run.finish) and record.may_finish(paths, run):
        # Options may have relative paths.
        cwd = run.cwd if run.cwd and Path(run.cwd).is_dir() else None
        subprocess.run(command, cwd=cwd, stdout=log, stderr=log, check=False)


def await_guard(paths: RunPaths) -> bool:
    """Wait for the background process that cleans up an interrupted run.

    Returns True if the run is finished after that process has exited.
    """
    guard = record.facts(paths).guard
    while guard is not None and process_start(guard) is not None:
        time.sleep(WATCH_SECONDS / 2)
    return record.facts(paths) == RunRecord()


if __name__ == "__main__":
    run = RunPaths(Path(sys.argv[1]), sys.argv[2])
    if sys.argv[3:]:
        watch(run, int(sys.argv[3]))
    else:
        _finalise(run, None)
