"""Replays incidents in a full triage, and compares each verdict with that of the recording.

    python -m tools.stress.replay_all [ID ...]

This takes a minute and a half per incident. Prints one line for each, and fails if a category or
node differs.
"""

from __future__ import annotations

import os
import subprocess
import sys
import tempfile
from pathlib import Path

from wktriage.bundle.manifest import ENDED_BY
from wktriage.diagnosis import verdict_files
from wktriage.diagnosis.document import Verdict
from wktriage.incidents import library
from wktriage.verdict.classification import verdict_of

ROOT = Path(__file__).resolve().parents[2]


def main(names: list[str]) -> int:
    """Replay the named incidents (all own ones by default); return how many differ."""
    incidents = library.list_incidents(ROOT / "incidents")
    chosen = [i for i in incidents if (i.bundle in names if names else not i.shared)]
    different = 0
    for incident in chosen:
        with tempfile.TemporaryDirectory() as directory:
            where = Path(directory)
            recorded = verdict_of(library.unpack(incident, where / "recorded"))
            if recorded["signals"]["ended_by"]["value"] in ENDED_BY:
                print("not replayed, since it was interrupted:", incident.bundle, flush=True)
                continue
            argv = [str(Path(sys.executable).with_name("wktriage")), "triage"]
            argv += ["-i", "inventory/replay", "-e", f"incident={incident.bundle}"]
            argv += ["-e", f"runs_dir={where}/runs", "-e", f"stack_project=replay-{os.getpid()}"]
            done = subprocess.run(argv, cwd=ROOT, capture_output=True, text=True, check=False)
            file = next((where / "runs").glob("*/verdict.json"), None)
            before, after = _result(recorded), _result(verdict_files.read(file)) if file else ()
            same = before[:2] == after[:2]
            different += not same
            if file is None:
                print(done.stdout[-2000:], done.stderr[-2000:], file=sys.stderr)
            print("same" if same else "DIFFERENT", incident.bundle, before, after, flush=True)
    return different


def _result(verdict: Verdict) -> tuple[object, ...]:
    return verdict["category"], verdict["nodes"], verdict["confidence"]


if __name__ == "__main__":
    sys.exit(bool(main(sys.argv[1:])))
