"""What runs on hosts starts on a bare Python 3.8, and goes on when its file is gone."""

from __future__ import annotations

import re
import subprocess
from pathlib import Path

import pytest
from tests.support.hostprograms import oldest_python, zipapp

PROGRAMS = ("wkcollect", "wkload")
SRC = Path(__file__).resolve().parents[2] / "src"


@pytest.mark.parametrize("program", PROGRAMS)
def test_program_starts_on_the_oldest_python_with_nothing_installed(program: str) -> None:
    command = [oldest_python(), "-I", "-S", str(zipapp(program)), "--help"]
    subprocess.run(command, check=True, capture_output=True)


@pytest.mark.parametrize("program", PROGRAMS)
def test_modules_are_imported_before_anything_runs(program: str) -> None:
    # A detached process may outlive its zipapp, and could not import from it then.
    late = re.compile(rf"^ +(from|import) {program}", re.MULTILINE)
    assert [p for p in (SRC / program).rglob("*.py") if late.search(p.read_text("utf-8"))] == []
