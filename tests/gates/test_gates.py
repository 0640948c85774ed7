"""The static gates, as targets of the Makefile. As tests they share the workers with all others."""

from __future__ import annotations

import re
import subprocess

import pytest
from tests.support.incidents import mostly_in_full
from tests.support.programs import ROOT

GATES = re.findall(r"^(lint-\w+):", (ROOT / "Makefile").read_text(), re.MULTILINE)


@pytest.mark.parametrize("gate", mostly_in_full(GATES, {*GATES} - {"lint-molecule"}))
def test_gate(gate: str) -> None:
    done = subprocess.run(["make", gate], cwd=ROOT, capture_output=True, text=True)
    if done.returncode:
        pytest.fail(done.stdout + done.stderr, pytrace=False)
