"""Every Molecule scenario, each from an empty start to a clean end."""

from __future__ import annotations

import fcntl
import os
import re
import shutil
import subprocess
import sys
import tempfile
from collections.abc import Iterable, Iterator
from contextlib import contextmanager, suppress
from pathlib import Path

import pytest

ROOT = Path(__file__).resolve().parents[2]
SCENARIOS = sorted(p.parent.name for p in ROOT.glob("molecule/*/molecule.yml"))
REPETITIONS = ("compose_pair", "processes", "remote", "workers_interrupted")
"""What other scenarios or tests do with another driver, or with the other load generator."""
COLOUR = re.compile(r"\x1b\[[0-9;]*m")


def needs(scenario: str) -> list[pytest.MarkDecorator]:
    files = sorted((ROOT / "molecule" / scenario).glob("*.yml"))
    text = "\n".join(path.read_text(encoding="utf-8") for path in files)
    words = {"inventory/compose": pytest.mark.docker, "sshhosts.py": pytest.mark.hosts}
    return [mark for word, mark in words.items() if word in text]


def case(scenario: str) -> object:
    full = [pytest.mark.full] if scenario in REPETITIONS else []
    return pytest.param(scenario, marks=[*needs(scenario), *full])


@contextmanager
def alone(scenario: str) -> Iterator[None]:
    """Let one test run of a machine at a time use a scenario's ports, image and project name."""
    name = "docker" if pytest.mark.docker in needs(scenario) else scenario
    lock = Path(tempfile.gettempdir(), f"wktriage-molecule-{name}.lock")
    # Another user may have made it, so it is never opened for writing.
    with suppress(FileExistsError):
        lock.touch(exist_ok=False)
        lock.chmod(0o644)
    with lock.open() as handle:
        fcntl.flock(handle, fcntl.LOCK_EX)
        yield


@pytest.mark.molecule
@pytest.mark.slow
@pytest.mark.parametrize("scenario", [case(name) for name in SCENARIOS])
def test_scenario(scenario: str, tmp_path: Path) -> None:
    tools = Path(sys.executable).parent
    env = os.environ | {
        "PATH": f"{tools}{os.pathsep}{os.environ['PATH']}",
        "MOLECULE_COMMAND_BORDERS": "0",
        "MOLECULE_EPHEMERAL_DIRECTORY": str(tmp_path / "molecule"),
        "NO_COLOR": "1",
    }

    def molecule(*words: str) -> None:
        log = tmp_path / f"{words[0]}.log"
        with log.open("wb") as out:
            done = subprocess.run(
                [str(tools / "molecule"), *words, "--scenario-name", scenario],
                cwd=ROOT,
                env=env,
                stdin=subprocess.DEVNULL,
                stdout=out,
                stderr=out,
                timeout=900,
            )
        shown = COLOUR.sub("", log.read_text(errors="replace"))
        # The last lines before the failure, since records of long outputs leave out the middle.
        assert done.returncode == 0, shown.partition("Executed: Failed")[0][-6000:]

    with alone(scenario):
        try:
            molecule("test", "--destroy=never")
        except BaseException:
            with suppress(OSError):
                shutil.copytree(tmp_path / "molecule/stack", tmp_path / "stack", symlinks=True)
            molecule("destroy")
            raise
        # All else that a scenario makes is in its folder.
        if needs(scenario):
            molecule("destroy")


def test_every_role_has_a_scenario_in_the_usual_suite() -> None:
    def roles_in(folders: Iterable[Path]) -> set[str]:
        text = "".join(file.read_text() for folder in folders for file in folder.rglob("*.yml"))
        return set(re.findall(r"name: wukongim\.triage\.(\w+)", text))

    used = roles_in(ROOT / "molecule" / name for name in SCENARIOS if name not in REPETITIONS)
    used |= roles_in([ROOT / "roles" / name for name in used])
    assert used == {role.name for role in (ROOT / "roles").iterdir()}


def test_every_assertion_shows_its_values() -> None:
    for file in ROOT.glob("molecule/**/*.yml"):
        text = file.read_text()
        assert text.count("builtin.assert:") == text.count("fail_msg:"), file
        # A lone expression keeps its type, and Ansible refuses a message that is no text.
        assert not re.search(r'fail_msg: "\{\{[^{}]*\}\}"', text), file
