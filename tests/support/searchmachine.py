"""Runs the command of a search on this machine, on builds of tests/support/fakebuild.py."""

from __future__ import annotations

import json
import os
import shlex
import signal
import subprocess
import sys
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path

from tests.support import fakebuild, incidents, programs
from tests.support.collectstack import until
from tests.support.programs import extra, processes

from wktriage.case.document import LIMITS, Trial
from wktriage.case.store import Case, readable
from wktriage.trials import duet
from wktriage.trials.decisions import noise
from wktriage.trials.decisions.sequential import Variance

LIGHT = extra(scenario="custom", users=80, person_channels=40, group_channels=40, duration=10)
"""Less load than a probe, so no pair is repeated with another; one update of the counters."""
PATIENCE = 900
"""Seconds to wait for what takes less than a minute on a quiet machine."""
FIRST_PORTS = {"regress": 27100, "bisect": 27200, "verify-fix": 27300}


def allocating(times: int) -> str:
    """Return the cost.go of a commit."""
    return f"package server\n\nconst Allocations = {times}\n"


@dataclass(frozen=True)
class Machine:
    """The directories and the stack of one test."""

    folder: Path
    project: str

    @property
    def checkout(self) -> Path:
        return self.folder / "checkout"

    @property
    def log(self) -> Path:
        return self.folder / "interrupted.log"

    @property
    def case(self) -> Case:
        (case,) = readable(self.folder / "cases")
        return case

    @property
    def running(self) -> dict[int, str]:
        """The processes that its commands have started."""
        return processes(f"WKTRIAGE_TEST={self.project}")

    def words(self, search: str, *options: str, complete: bool = False) -> list[str]:
        """Return a search's arguments. A ``complete`` node has a gateway and a trace."""
        build = [sys.executable, fakebuild.__file__, "build", str(incidents.recorded("healthy"))]
        build += ["--complete"] if complete else []
        stack = extra(
            wukongim_checkout=self.checkout,
            stack_project=self.project,
            data_root=self.folder / "data",
            runs_dir=self.folder / "runs",
            cases_dir=self.folder / "cases",
            noise_dir=self.folder / "noise",
            wk_node_count=1,
            wk_first_port=FIRST_PORTS[search],
        )
        command = ("--stack-build-command", shlex.join(build))
        return [search, "-i", "processes", *command, *stack, *options]

    def run(self, words: list[str]) -> subprocess.CompletedProcess[str]:
        """Run a command to its end, which leaves nothing running."""
        done = programs.run("wktriage", *words, WKTRIAGE_TEST=self.project)
        until(lambda: not self.running)
        return done

    def start(self, words: list[str]) -> subprocess.Popen[bytes]:
        """Start a command in a session of its own. Its output goes to ``log``."""
        with self.log.open("wb") as out:
            return subprocess.Popen(
                [Path(sys.executable).with_name("wktriage"), *words],
                cwd=programs.ROOT,
                stdin=subprocess.DEVNULL,
                stdout=out,
                stderr=subprocess.STDOUT,
                start_new_session=True,
                env={**os.environ, "WKTRIAGE_PLAIN": "1", "WKTRIAGE_TEST": self.project},
            )

    def interrupt(self, words: list[str]) -> tuple[Trial, ...]:
        """Press Ctrl-C under load, once a pair counts; return the trials that had finished."""
        command = self.start(words)
        until(lambda: command.poll() is not None or self._in_next_trial(), PATIENCE)
        assert command.poll() is None, self.log.read_text()
        finished = self.case.document.trials
        os.killpg(command.pid, signal.SIGINT)
        assert command.wait(PATIENCE) == 130, self.log.read_text()
        assert self.left_behind() == []
        assert self.case.document.trials == finished
        return finished

    def left_behind(self) -> list[str]:
        """Wait for the keepers of the locks to end; return the processes and files that remain."""
        with suppress(AssertionError):
            until(lambda: not self.running)
        runs = self.folder / "runs"
        places = (".pending/*.json", ".work/*", ".processes/*", ".assemble-*")
        files = [*(path for place in places for path in runs.glob(place)), *self._locks]
        files += [path for path in runs.glob("2*") if not (path / "manifest.json").exists()]
        return [*self.running.values(), *(str(path) for path in files if path.exists())]

    def clear(self) -> None:
        """Kill what still runs, and remove the locks."""
        for pid in self.running:
            with suppress(OSError):
                os.kill(pid, signal.SIGKILL)
        for lock in self._locks:
            lock.unlink(missing_ok=True)

    @property
    def _locks(self) -> list[Path]:
        return [Path(f"/tmp/wktriage-{self.project}{end}.lock") for end in ("", duet.SUFFIX)]

    def _in_next_trial(self) -> bool:
        # The first pair that counts leaves its noise.
        analyzed = any(self.folder.glob("noise/*/*.json"))
        return analyzed and len([*self.folder.glob("runs/.processes/*/wk-sim/pid")]) == 2

    def learn_noise(self) -> None:
        """Add what comparisons would learn on a quiet machine: two pairs are enough then."""
        (own,) = self.folder.glob("noise/*/*.json")
        memory = noise.Memory(own.parent, "calibrated.json", json.loads(own.read_text())["rate"])
        memory.remember(dict.fromkeys(LIMITS, Variance(0.002**2, noise.TRUSTED_DEGREES)))

    def comparison(self) -> tuple[str, dict[str, str]]:
        """Return the outcome in comparison.json, and the change of each signal that decides."""
        document = json.loads(self.case.evidence("comparison.json").read_text())
        changes = {row["comparison"]["signal"]: row["change"] for row in document["rows"]}
        return document["outcome"], {name: changes[name] for name in changes.keys() & LIMITS}
