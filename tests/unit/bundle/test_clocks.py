"""Clocks of hosts: measured from the controller, corrected in samples, and said when set."""

from __future__ import annotations

import json
import time
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

import pytest
from tests.support import schemas
from tests.support.bundlefakes import Run

from wkcollect.clock import Clock, parse_iso
from wktriage.bundle import clocks as documents
from wktriage.core.errors import InfraError
from wktriage.run import collector


def reading(offset: float, uncertainty: float, second: int = 0) -> dict[str, Any]:
    at = f"2026-01-01T00:{second // 60:02d}:{second % 60:02d}.000Z"
    return {"offset_s": offset, "uncertainty_s": uncertainty, "at": at}


def answers(*values: Any) -> Callable[[], Any]:
    each: Iterator[Any] = iter(values)
    return lambda: next(each)


def test_the_fastest_answer_counts(monkeypatch: pytest.MonkeyPatch) -> None:
    # Question and answer of three rounds, 2 s, 0.2 s and 1 s long.
    monkeypatch.setattr(time, "time", answers(100.0, 102.0, 110.0, 110.2, 120.0, 121.0))
    found = collector.read_clock(answers("191.0", "login: hi\r\n200.1\r\n", "210.5"))
    monkeypatch.undo()
    assert found["offset_s"] == pytest.approx(90.0)
    assert found["uncertainty_s"] == pytest.approx(0.1)
    assert parse_iso(found["at"]) == pytest.approx(110.1)


def test_a_host_that_prints_no_time_is_an_error() -> None:
    with pytest.raises(InfraError, match="the host's clock cannot be read"):
        collector.read_clock(lambda: "tool: cannot rehash: isn't writable\r\n")


def test_what_is_less_than_known_is_not_corrected() -> None:
    readings = (None, reading(0.02, 0.05), reading(90, 0.1), reading(-3, 0.1))
    assert [documents.correction(before) for before in readings] == [0, 0, 90, -3]


@pytest.mark.parametrize(
    ("before", "after", "step"),
    [
        (reading(90, 0.1), reading(90.15, 0.1, 60), 0),
        (reading(0, 0.1), reading(-2, 0.1, 60), -2),
        (reading(0, 0.001), reading(0.1, 0.001, 1800), 0),  # half an hour of drift
        (reading(0, 0.001), reading(0.1, 0.001, 60), 0.1),
        (None, reading(0, 0.1), None),
    ],
)
def test_a_clock_that_was_set_is_distinguished_from_drift_and_doubt(
    before: dict[str, Any] | None, after: dict[str, Any] | None, step: float | None
) -> None:
    assert documents.step(before, after) == step


def test_the_bundle_has_the_readings_and_says_which_clock_was_set(tmp_path: Path) -> None:
    run, folder = Run(tmp_path, "one", "two"), tmp_path / "packed"
    folder.mkdir()
    readings = {"before": reading(0, 0.1), "after": reading(5, 0.1, 60)}
    (folder / "one.clock.json").write_text(json.dumps(readings))
    (folder / "two.clock.json").write_text("torn")
    made = run.make({}, clocks=folder)
    document = json.loads((run.bundle / "clocks.json").read_text())
    schemas.validate("clocks", document)
    assert {host["host"]: host["step_s"] for host in document["hosts"]} == {"one": 5, "two": None}
    (row,) = [c for c in made["collectors"] if c["name"] == "clocks"]
    assert row["status"] == "partial"
    assert "clock of one was set 5.000 s forward" in row["error"]


def test_an_answer_that_says_enough_is_not_asked_for_again(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(time, "time", answers(100.0, 100.04))
    found = collector.read_clock(answers("190.02"))
    monkeypatch.undo()
    assert found["offset_s"] == pytest.approx(90.0)


def test_a_collector_keeps_the_controllers_time() -> None:
    ahead = Clock(90.0)
    assert ahead.wall() == pytest.approx(time.time() - 90, abs=1)
    assert parse_iso(ahead.iso()) == pytest.approx(time.time() - 90, abs=1)
