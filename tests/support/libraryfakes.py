"""A made-up incident, and a project that has it packed."""

from __future__ import annotations

from pathlib import Path

import pytest
from tools.lab import packing

from wktriage.incidents import library

FIXTURES = Path(__file__).parents[1] / "fixtures" / "replay"


def incident(root: Path, name: str = "made-up") -> library.Incident:
    return library.Incident(
        bundle=name,
        label="send_path",
        fault="wk-node2 paused, wk-node3 killed",
        scenario="sampled-correctness",
        title="Two nodes gone",
        archive=root / f"{name}.tar.xz",
        nodes=("wk-node2", "wk-node3"),
        fault_at_s=26.0,
        baseline=name,
        recorded_on="2026-11-01",
        checks=("docker inspect said paused",),
    )


@pytest.fixture
def project(tmp_path: Path) -> Path:
    """A project directory with one packed incident."""
    packing.pack(FIXTURES / "full", incident(tmp_path / "incidents"))
    return tmp_path
