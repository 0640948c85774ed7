"""What the tests of searches share: proposals of a verdict, a load, and a row of commits."""

from __future__ import annotations

import functools
import os
import shutil
import tempfile
from pathlib import Path
from typing import Any

import pytest
from tests.support.experimentlab import WORKLOAD, Lab
from tests.support.repositories import commit

from wktriage.case.document import LIMITS
from wktriage.searches import investigate
from wktriage.trials.proposals import Proposal

EXPECT = "achieved_rate_ratio >= 0.95"


COSTS = tuple(LIMITS)


def proposal(cause: str, share: float, kind: str, **parts: Any) -> Proposal:
    experiment = {
        "kind": kind,
        "by": "harness",
        "knob": cause,
        "variable": cause,
        "from": None,
        "to": None,
        "expect": EXPECT,
        "expected_result": "",
        "check": None,
        **parts,
    }
    return Proposal(cause, share, {"statement": f"{cause} is to blame."}, experiment)


CONCURRENCY = proposal("concurrency", 0.6, "workload", **{"from": 2, "to": 128})


USERS = proposal("users", 0.2, "workload", **{"from": 1000, "to": 2000})


GATEWAY = proposal("gateway_workers", 0.1, "config", **{"from": 128, "to": 512})


NODE_BACK = proposal(
    "node_back",
    0.05,
    "state",
    by="person",
    knob=None,
    expected_result="Keep wk-node2 running.",
    check="nodes_frozen == 0",
)


@pytest.fixture
def proposals(lab: Lab, monkeypatch: pytest.MonkeyPatch) -> list[Proposal]:
    """What the verdict on a failed run proposes."""
    proposed = [NODE_BACK, GATEWAY, USERS, CONCURRENCY]
    monkeypatch.setattr(investigate, "proposals", lambda control: proposed)
    monkeypatch.setattr(investigate, "parts", lambda control: [])
    # Which of several causes may be tried first is the verdict's to say, which is none here.
    lab.verdict["next_experiment"] = {}
    return proposed


def load(**values: Any) -> dict[str, Any]:
    workload = {name: str(value) for name, value in WORKLOAD.items()}
    return {"scenario": "custom", "duration": 60, "connect_rate": 100, **workload, **values}


@functools.cache
def _original(commits: int) -> tuple[Path, tuple[str, ...]]:
    folder = Path(tempfile.mkdtemp(dir=os.environ["JUDGED_RECORDINGS"]), "repository")
    texts = (f"package x // {n}\n" for n in range(commits))
    return folder, tuple(commit(folder, f"commit{n}", code_go=go) for n, go in enumerate(texts))


class Repository:
    """Commits in a row; each has its number as its subject and in a file."""

    def __init__(self, directory: Path, commits: int) -> None:
        original, hashes = _original(commits)
        self.directory, self.commits = Path(shutil.copytree(original, directory)), list(hashes)

    def asked(self, **values: Any) -> dict[str, Any]:
        return {
            "wukongim_checkout": str(self.directory),
            "stack_build_command": "make",
            **values,
        }


@pytest.fixture
def repository(tmp_path: Path) -> Repository:
    return Repository(tmp_path / "repository", 9)
