"""Programs of this environment, run as a person runs them."""

from __future__ import annotations

import os
import subprocess
import sys
from contextlib import suppress
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]


def suite_variables() -> dict[str, str]:
    """Return the variables by which playbooks are counted, for a clean environment."""
    return {name: os.environ[name] for name in ("ANSIBLE_CALLBACK_PLUGINS", "PLAYBOOK_LOG")}


def run(
    program: str, *words: str, cwd: Path = ROOT, **env: str
) -> subprocess.CompletedProcess[str]:
    """Run ``wktriage``, ``ansible-playbook`` or another that lies beside Python, in plain text."""
    done = subprocess.run(
        [str(Path(sys.executable).with_name(program)), *words],
        cwd=cwd,
        umask=0,
        timeout=900,
        capture_output=True,
        text=True,
        env={**os.environ, "WKTRIAGE_PLAIN": "1", **env},
    )
    # pytest shows this if the test fails.
    sys.stdout.write(f"$ {program} {' '.join(words)}\n{done.stdout}{done.stderr}")
    return done


def extra(**values: object) -> list[str]:
    """Return the words that set these extra vars."""
    return [word for name, value in values.items() for word in ("-e", f"{name}={value}")]


def replay(playbook: str, **values: object) -> subprocess.CompletedProcess[str]:
    """Run a playbook on a recording, with these extra vars."""
    return run("ansible-playbook", "-i", "inventory/replay", playbook, *extra(**values))


def processes(mark: str) -> dict[int, str]:
    """Return the command line of each process whose environment holds a mark."""
    found = {}
    for entry in Path("/proc").glob("[0-9]*"):
        with suppress(OSError):
            if mark.encode() in (entry / "environ").read_bytes().split(b"\0"):
                found[int(entry.name)] = (entry / "cmdline").read_text().replace("\0", " ")
    return found
