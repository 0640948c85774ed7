"""Go's counter files become evidence. The fixtures were written by Go; main.go says how."""

from __future__ import annotations

import json
import re
import shutil
from pathlib import Path

import pytest

from wkcollect import counts
from wkcollect.evidence import Evidence

FIXTURES = Path(__file__).parents[2] / "fixtures" / "go-counts"
(META,), (COUNTERS,) = FIXTURES.glob("covmeta.*"), FIXTURES.glob("covcounters.*")


@pytest.fixture
def written(tmp_path: Path) -> Path:
    """Return a $GOCOVERDIR as a process leaves it."""
    directory = tmp_path / "node"
    directory.mkdir()
    for file in (META, COUNTERS):
        shutil.copy(file, directory)
    return directory


def collected(tmp_path: Path, directory: Path) -> tuple[list[str], str]:
    """Return the files that the collector stores for a node, and its status."""
    (tmp_path / "evidence").mkdir()
    evidence = Evidence(str(tmp_path / "evidence"))
    counts.collect(evidence, [{"id": 2, "counts_dir": str(directory)}, {"id": 3}])
    tally = evidence.tally(counts.NAME)
    return sorted(tally.files), tally.status()


def test_the_counts_are_those_of_go_tool_covdata() -> None:
    head, *rows = map(json.loads, counts.decode(META.read_bytes(), COUNTERS.read_bytes()).split())
    block = r"counted/(.+):(\d+)\.\d+,(\d+)\.\d+ (\d+) ([1-9]\d*)"
    by_go = re.findall(block, (FIXTURES / "counts.txt").read_text())
    ours = [(row["file"], *map(str, block)) for row in rows for block in row["blocks"]]
    assert head == {"mode": "atomic"}
    assert sorted(ours) == sorted(by_go)
    assert {row["function"] for row in rows} == {
        "main.main",
        "example.com/counted/store.(*Users).Add",
        "example.com/counted/store.Last",
    }


def test_only_nodes_with_a_directory_get_a_file(tmp_path: Path, written: Path) -> None:
    assert collected(tmp_path, written) == (["counts/node2.jsonl"], "ok")


@pytest.mark.parametrize("trouble", ["no counters", "killed", "restarted", "link", "no directory"])
def test_without_the_counts_of_one_whole_process_there_is_a_reason_and_no_file(
    tmp_path: Path, written: Path, trouble: str
) -> None:
    counters = written / COUNTERS.name
    if trouble == "restarted":
        shutil.copy(counters, f"{counters}1")
    elif trouble == "no directory":
        shutil.rmtree(written)
    else:
        counters.unlink()
    if trouble == "no counters":
        (written / META.name).unlink()
    if trouble == "link":
        counters.symlink_to(COUNTERS)
    assert collected(tmp_path, written) == (["counts/node2.jsonl.err"], "failed")


def test_a_file_that_was_cut_short_gives_an_error_or_all_counts() -> None:
    meta, counters = META.read_bytes(), COUNTERS.read_bytes()
    whole, errors = counts.decode(meta, counters), 0
    cut = [(meta[:n], counters) for n in range(len(meta))]
    for files in cut + [(meta, counters[:n]) for n in range(len(counters))]:
        try:
            assert counts.decode(*files) == whole
        except OSError:
            errors += 1
    assert errors > len(meta) / 2
