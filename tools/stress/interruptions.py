"""Interrupts runs at random times, and checks that evidence is saved and hosts are cleaned up.

    python -m tools.stress.interruptions [--runs 30] [--pairs 12] [--seed N] [--busy 3]

The four SSH hosts are namespaces on this machine, so the tool needs root. The nodes and the
simulator are fakes. The first run measures how long each phase takes, and in the second run a fetch
fails. Each further run gets a Ctrl-C between the start of the collectors and the end of the fetch,
and every second run has background load. The tool prints one line per run, and keeps the logs and
bundles after a failure.

Pairs of runs use ``wktriage regress`` on this machine. Each pair gets its Ctrl-C at a different
stage. It must exit with 130 and leave no process, lock or work file behind.
"""

from __future__ import annotations

import argparse
import itertools
import json
import math
import os
import random
import re
import shutil
import signal
import subprocess
import sys
import tempfile
import time
from collections import Counter
from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager, suppress
from pathlib import Path

from tests.support import sshhosts, standin
from tests.support.collectstack import until
from tests.support.repositories import commit
from tests.support.searchmachine import LIGHT, Machine, allocating

from wktriage.bundle.bundle import Bundle
from wktriage.core.paths import PROJECT
from wktriage.run import record
from wktriage.run.record import BY_USER, CONTROLLER_GONE, RunPaths

PHASES = ("start", "window", "finish", "fetch")
RUN_SECONDS = 600
"""A run that takes longer hangs."""

BUSY = f"import time\nend = time.time() + {RUN_SECONDS}\nwhile time.time() < end: pass"
BINARY = r"""
import re, sys
config = open(sys.argv[-1]).read()
host, port = re.search(r'(?:listen: |\[api\]\nlisten_addr = )"(.+):(\d+)"', config).groups()
simulator = Simulator()
simulator.run()
StandIn({**node_answers(), "/status": simulator}, address=(host, int(port))).closing.wait()
"""
"""Makes a program of the tests' stand-in that takes the arguments of a node or the simulator."""


class Trial:
    """One run, watched from outside. ``samples`` has the most that were seen on each host."""

    def __init__(self, base: Path, hosts: list[sshhosts.Host], number: int) -> None:
        self.base, self.hosts = base, hosts
        self.paths = RunPaths(base / "runs", f"20260101T000000Z-smoke-default-{number:04x}")
        self.log = base / f"{number}.log"
        self.samples: dict[str, int] = {}
        self._deadline = time.monotonic() + RUN_SECONDS
        self._ticks = _cpu_ticks()
        variables = {
            "wukongim_binary": str(base / "binary"),
            "wkbench_binary": str(base / "binary"),
            "runs_dir": str(self.paths.runs_dir),
            "host_dir": "/srv/files",
            "data_root": "/srv/data",
            "bundle_id": self.paths.bundle_id,
            "duration": 5,
            "profile_seconds": 0,
        }
        self.options = ("-i", str(base / "hosts.yml"), "-e", json.dumps(variables))

    @contextmanager
    def running(self, program: str, *words: str) -> Iterator[subprocess.Popen[bytes]]:
        """Start a command, and wait for it after the block."""
        argv = [str(Path(sys.executable).with_name(program)), *words]
        with self.log.open("ab") as log:
            self._process = subprocess.Popen(
                argv, cwd=PROJECT, stdout=log, stderr=log, start_new_session=True
            )
        try:
            yield self._process
            self.wait(lambda: False)
        finally:
            self._process.kill()

    def command(self, *words: str) -> int:
        """Run ``wktriage``; return its exit code."""
        with self.running("wktriage", *words) as process:
            pass
        return process.wait()

    def out(self, host: sshhosts.Host) -> Path:
        """Return the directory of a host's collector, seen from outside."""
        return host.folder / "srv/files/.work" / self.paths.bundle_id / "collector" / host.name

    def wait(self, condition: Callable[[], bool]) -> None:
        """Count the hosts' samples until the condition holds or the command has ended."""
        while not condition() and self._process.poll() is None:
            if time.monotonic() > self._deadline:
                raise TimeoutError(f"the run hangs: see {self.log}")
            for host in self.hosts:
                if (evidence := self.out(host) / "evidence").is_dir():
                    self.samples.setdefault(host.name, 0)
                    with suppress(OSError):
                        self.samples[host.name] = (evidence / "host.jsonl").read_text().count("\n")
            time.sleep(0.02)

    def phase(self) -> int:
        """Return the run's place in PHASES: -1 before the first, their number after the last."""
        cleared = [self.paths.cleared(host.name).exists() for host in self.hosts]
        outs = [self.out(host) for host in self.hosts]
        begun = (
            any(out.exists() for out in outs),
            (self.paths.packed / "window-opened").exists(),
            any((out / "collectors.json").exists() for out in outs),
            any(cleared) or any((out / "evidence.tar.gz").exists() for out in outs),
            all(cleared),
        )
        return max((at for at, yes in enumerate(begun) if yes), default=-1)

    def reach(self, phase: int) -> float:
        """Wait for the start of a phase; return that time (monotonic)."""
        self.wait(lambda: self.phase() >= phase)
        return time.monotonic()

    def problems(self, reason: str | None) -> list[str]:
        """Return what is wrong after a run that should have ended for this reason."""
        if not (self.paths.bundle / "manifest.json").exists():
            return ["no bundle"]
        bundle = Bundle.open(self.paths.bundle)
        manifest, wrong = bundle.manifest or {}, list(bundle.mismatches)
        lines = (bundle.read_text("host.jsonl") or "").splitlines()
        arrived = Counter(json.loads(line)["host"] for line in lines)
        rows = {row["host"]: row for row in manifest["collectors"] if row["name"] == "collector"}
        for name, seen in self.samples.items():
            if rows[name]["status"] != "ok" or arrived[name] < seen:
                wrong.append(f"{name}: {arrived[name]} of {seen} samples, {rows[name]['error']}")
        folders = (self.paths.work, *(self.out(host).parents[1] for host in self.hosts))
        wrong += [f"{folder} is left" for folder in folders if folder.exists()]
        why = manifest["interrupted"] or ""
        if (why.partition("; ")[0] or None) != reason or CONTROLLER_GONE in why:
            wrong.append(f"the reason is {why!r}")
        return wrong

    def report(self, what: str, wrong: list[str]) -> bool:
        """Print the run's line; return whether it passed."""
        idle, total = (now - then for now, then in zip(_cpu_ticks(), self._ticks, strict=True))
        seconds = time.monotonic() - self._deadline + RUN_SECONDS
        print(
            f"{self.log.stem:>3} {'FAILED' if wrong else 'ok'} {what}: {len(self.samples)} "
            f"collectors, {sum(self.samples.values())} samples, {seconds:.0f} s, host "
            f"{1 - idle / total:.0%} busy, load {os.getloadavg()[0]:.1f}",
            *wrong,
            sep="\n    ",
            flush=True,
        )
        return not wrong


def _cpu_ticks() -> tuple[int, int]:
    """Return this machine's idle and total CPU time."""
    ticks = [int(word) for word in Path("/proc/stat").read_text().split()[1:9]]
    return ticks[3] + ticks[4], sum(ticks)


def undisturbed(trial: Trial) -> list[float]:
    """Return the seconds that each phase takes. Exits if the run fails."""
    with trial.running("wktriage", "triage", "--collect-only", *trial.options):
        starts = [trial.reach(phase) for phase in range(len(PHASES) + 1)]
    if not trial.report("undisturbed", trial.problems(None)):
        sys.exit(f"see {trial.log}")
    return [end - start for start, end in itertools.pairwise(starts)]


def failed_fetch(trial: Trial) -> bool:
    """Keep the simulator's host from packing its evidence, and fetch that afterwards."""
    obstacle = trial.out(trial.hosts[-1]) / "evidence.tar.gz"
    with trial.running("wktriage", "triage", *trial.options):
        trial.reach(PHASES.index("window"))
        obstacle.mkdir()
    summary, place = trial.paths.bundle / "summary.md", f"collector/{trial.hosts[-1].name}"
    checks = {"the summary says where it is": place in summary.read_text()}
    checks["a teardown fails meanwhile"] = trial.command("teardown", *trial.options) != 0
    obstacle.rmdir()
    checks["fetch works"] = (
        trial.command("runs", "fetch", "--runs-dir", str(trial.paths.runs_dir)) == 0
    )
    checks["the summary is new"] = place not in summary.read_text()
    wrong = [f"not true: {claim}" for claim, holds in checks.items() if not holds]
    return trial.report("a failed fetch", wrong + trial.problems(None))


def interrupted(trial: Trial, phase: int, delay: float, *, busy: int, teardown: bool) -> bool:
    """Send Ctrl-C ``delay`` seconds into a phase, or at its end.

    ``wktriage`` waits for the run's guard. With ``teardown``, the playbook is run directly, and a
    teardown right after it competes with the guard.
    """
    command = ("ansible-playbook", "triage.yml") if teardown else ("wktriage", "triage")
    with ExitStack() as load:
        with trial.running(*command, *trial.options) as process:
            trial.reach(0)
            for _ in range(busy):
                other = subprocess.Popen([sys.executable, "-c", BUSY], start_new_session=True)
                load.callback(load.enter_context(other).kill)
            began = trial.reach(phase)
            trial.wait(lambda: time.monotonic() > began + delay or trial.phase() > phase)
            process.send_signal(signal.SIGINT)
            what = f"Ctrl-C {time.monotonic() - began:.2f} s into the {PHASES[phase]}"
        guard = record.facts(trial.paths).guard
        code = trial.command("teardown", *trial.options) if teardown else 0
    wrong = trial.problems(BY_USER) + ([f"the teardown ended with {code}"] if code else [])
    if not (trial.paths.bundle / "summary.md").exists():
        wrong.append("the bundle was not judged")
    # Its teardown would take the hosts from the next run.
    while guard and record.process_start(guard):
        time.sleep(0.1)
    return trial.report(f"{what}, {busy} busy processes{', teardown' * teardown}", wrong)


def interrupt_runs(base: Path, count: int, busy: int, draw: random.Random) -> bool:
    """Do so many runs over SSH; return whether all passed."""
    if why := sshhosts.missing():
        sys.exit(why)
    (base / "binary").write_text(
        f"#!/usr/bin/python3\n{Path(standin.__file__).read_text()}{BINARY}"
    )
    (base / "binary").chmod(0o755)
    with sshhosts.running(base, 3) as hosts:
        trials = (Trial(base, hosts, number) for number in itertools.count())
        seconds = undisturbed(next(trials))
        fetched, passed = failed_fetch(next(trials)), 0
        for number in range(count):
            # In turns, since the short phases would hardly be hit otherwise.
            phase = number // 2 % len(PHASES)
            delay, teardown = draw.uniform(0, seconds[phase]), draw.random() < 0.5
            others = number % 2 * busy
            passed += interrupted(next(trials), phase, delay, busy=others, teardown=teardown)
    print(f"{passed} of {count} interrupted runs delivered all evidence and left none")
    return fetched and passed == count


def interrupt_pair(folder: Path, delay: float | None) -> tuple[float, bool]:
    """Send Ctrl-C ``delay`` seconds into the first pair, or with None when it is recorded.

    Returns after how many seconds it was sent, and whether the command ended well.
    """
    folder.mkdir()
    machine = Machine(folder, f"interrupted-{os.getpid()}")
    commit(machine.checkout, "base", cost_go=allocating(1))
    commit(machine.checkout, "head", cost_go=allocating(2))
    command = machine.start(machine.words("regress", "--base", "base", *LIGHT))

    def printed(text: str) -> bool:
        return text in machine.log.read_text() or command.poll() is not None

    try:
        until(lambda: printed("pair 1"), RUN_SECONDS)
        began = time.monotonic()
        due = math.inf if delay is None else began + delay
        until(lambda: time.monotonic() > due or printed("is recorded"), RUN_SECONDS)
        with suppress(ProcessLookupError):
            os.killpg(command.pid, signal.SIGINT)
        seconds = time.monotonic() - began
        heading = re.findall(r"^\[[\d:]+\] +(.+)", machine.log.read_text(), re.MULTILINE)[-1]
        code = command.wait(RUN_SECONDS)
        wrong = [f"exit code {code}"] * (code != 130) + machine.left_behind()
    finally:
        machine.clear()
    line = f"{folder.name} {'FAILED' if wrong else 'ok'} Ctrl-C after {seconds:.1f} s: {heading}"
    print(line, *wrong, sep="\n    ", flush=True)
    return seconds, not wrong


def interrupt_pairs(base: Path, count: int, draw: random.Random) -> bool:
    """Interrupt so many pairs; return whether all passed. The first measures how long one takes."""
    whole, first = interrupt_pair(base / "pair-0", None)
    passed = int(first)
    for number in range(1, count):
        delay = whole * (number - draw.random()) / (count - 1)
        passed += interrupt_pair(base / f"pair-{number}", delay)[1]
    print(f"{passed} of {count} interrupted pairs exited with 130 and left nothing behind")
    return passed == count


def main() -> int:
    """Do the runs and the pairs; return 1 if one failed."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--runs", type=int, default=30)
    parser.add_argument("--pairs", type=int, default=12)
    parser.add_argument("--seed", type=int, default=random.randrange(10**6))
    parser.add_argument("--busy", type=int, default=3, help="processes beside every other run")
    options = parser.parse_args()
    base, draw = Path(tempfile.mkdtemp(prefix="wktriage-ssh-")), random.Random(options.seed)
    print(f"seed {options.seed}; logs and bundles are in {base}", flush=True)
    runs = not options.runs or interrupt_runs(base, options.runs, options.busy, draw)
    pairs = not options.pairs or interrupt_pairs(base, options.pairs, draw)
    if not (runs and pairs):
        return 1
    shutil.rmtree(base)
    return 0


if __name__ == "__main__":
    sys.exit(main())
