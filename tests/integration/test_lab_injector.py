"""A fault is injected into the window of a run, and always healed."""

from __future__ import annotations

import json
from collections.abc import Iterator
from pathlib import Path

import pytest
from msgspec.structs import replace
from tests.support.labfakes import topology
from tests.support.standin import serving
from tools.lab import faults, injector
from tools.lab.injector import Injector

from wktriage.core.errors import InfraError


@pytest.fixture
def path(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[Path]:
    """The topology of a stack whose load runs."""
    monkeypatch.setattr(injector, "CHECK_AFTER_SECONDS", 0.01)
    with serving({"/status": {"state": "running", "messages_sent": 5}}) as simulator:
        yield topology(tmp_path, f"{simulator.url}/status")


def injected(path: Path, hold_s: float = 0.05, **options: str) -> injector.Record:
    """Pause a node as soon as the load runs; return what is known when the run has ended."""
    fault = replace(faults.load("pause-node"), after_s=0.01)
    thread = Injector(fault, path, hold_s=hold_s, node=options.get("node"), seed=1)
    thread.start()
    thread.join(timeout=10)
    return thread.record


def test_fault_is_injected_once_the_load_runs_and_healed_when_the_run_ends(
    path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("wktriage.stack.faults.Host.state", lambda *_: ("paused", "1"))
    record = injected(path, 0.3, node="wk-node2")
    assert (path.parent / "log").read_text().split() == ["pause", "unpause"]
    assert (record.took_hold, record.targets) == (True, ["wk-node2"])


@pytest.mark.parametrize("ends", [False, True])
def test_a_fault_that_did_not_take_hold_is_reported_and_healed(
    path: Path, monkeypatch: pytest.MonkeyPatch, ends: bool
) -> None:
    answers = iter([("running", "1")] * (2 if ends else 1000))

    def inspect(*_: object) -> tuple[str, str]:
        if (answer := next(answers, None)) is None:
            raise InfraError("docker inspect 1f: Error: No such object: 1f")
        return answer

    monkeypatch.setattr("wktriage.stack.faults.Host.state", inspect)
    record = injected(path)
    assert record.took_hold is False
    assert "is running, not paused" in record.problems[0]
    assert (path.parent / "log").read_text().split()[-1] == "unpause"


@pytest.mark.parametrize(
    ("answer", "problems"),
    [("Container 1f is not paused", 0), ("No such container: 1f", 0), ("no space left", 1)],
)
def test_a_fault_that_went_with_its_container_is_healed(
    path: Path, monkeypatch: pytest.MonkeyPatch, answer: str, problems: int
) -> None:
    monkeypatch.setattr("wktriage.stack.faults.Host.state", lambda *_: ("paused", "1"))
    fails = ["sh", "-c", f"echo Error response: {answer} >&2; exit 1"]
    stack = json.loads(path.read_text())
    for node in stack["nodes"]:
        node["verbs"]["unpause"] = fails
    path.write_text(json.dumps(stack))
    record = injected(path)
    assert (record.took_hold, len(record.problems)) == (True, problems)


def test_a_run_that_ends_before_its_load_injects_nothing(tmp_path: Path) -> None:
    thread = Injector(faults.load("pause-node"), topology(tmp_path), hold_s=1, node=None, seed=1)
    thread.start()
    thread.end()
    assert thread.record.took_hold is False
    assert not (tmp_path / "log").exists()
