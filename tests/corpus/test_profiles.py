"""The dumps and profiles of recorded runs: one of them is enough to start."""

from __future__ import annotations

import json
from pathlib import Path

import pytest
from tests.support import schemas
from tests.support.incidents import recorded, wktriage

from wktriage.bundle.bundle import Bundle
from wktriage.diagnosis.scaling import window
from wktriage.profiles import dumps

FIXTURES = Path(__file__).parents[1] / "fixtures"


def test_every_goroutine_of_a_dump_is_counted_even_if_it_is_cut() -> None:
    data = (recorded("mutex") / "pprof/node1-goroutine.txt").read_bytes()
    for part in (data, data[: len(data) // 3], data[len(data) // 3 :]):
        entries = (b"\n" + part).count(b"\ngoroutine ")
        assert entries - dumps.parse(enumerate(part.splitlines())).dumps[0].total in (0, 1)


def test_tables_of_the_storage_engine_are_no_live_memory_that_could_grow() -> None:
    measured = window.measure(
        "heap", Bundle.open(recorded("users-1000-for-20s")), lambda frames: frames[0]
    )
    assert measured is not None
    holders = {name.rpartition("/")[2] for name in measured.values}
    assert "diagnostics.NewStore" in holders
    assert "engine.(*Batch).Commit" not in holders


@pytest.mark.parametrize(
    ("incident", "file", "source", "line"),
    [
        ("mutex", "pprof/node1-goroutine.txt", "send.go", 488),
        ("", "grouped-dump.txt.gz", "send.go", 488),
        ("regexp", "pprof/node2-cpu.pb.gz", "mapper.go", 48),
        ("heapleak", "pprof/node2-heap.pb.gz", "async_send.go", 312),
        ("august-frames", "logs/warn/wk-node1.log", "handler.go", 379),
        ("", "panic.log", "main.go", 4),
        ("", "recovered.log", "main.go", 4),
    ],
)
def test_one_file_shows_its_line_and_is_never_healthy(
    incident: str, file: str, source: str, line: int, tmp_path: Path
) -> None:
    folder = recorded(incident) if incident else FIXTURES / "go"
    code, printed = wktriage("classify", folder / file, "--json", "--out", tmp_path)
    verdict = json.loads(printed)
    schemas.validate("verdict", verdict)
    first = verdict["code_locations"][0]
    assert (Path(first["file"]).name, first["line"]) == (source, line)
    assert f"{source}:{line}" in verdict["headline"]
    assert code != 0
    assert verdict["next_experiment"]["action"]
