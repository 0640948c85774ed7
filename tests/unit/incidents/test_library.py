"""Incidents: finding them, what they can answer for, packing and verifying."""

from __future__ import annotations

import gzip
import json
import shutil
from pathlib import Path
from typing import Any

import pytest
from tests.support.libraryfakes import FIXTURES, incident
from tests.support.libraryfakes import project as project
from tools.lab import packing

from wktriage.bundle import manifest
from wktriage.core.errors import UsageError
from wktriage.importers.archive import unpack_bundle
from wktriage.incidents import library


def test_packed_incident_comes_back_whole(project: Path) -> None:
    found = library.find_incident(project / "incidents", "made-up")
    assert found == incident(project / "incidents")
    bundle = unpack_bundle(found.archive, project / "out")
    before = {p.relative_to(FIXTURES / "full") for p in (FIXTURES / "full").rglob("*")}
    after = {p.relative_to(bundle) for p in bundle.rglob("*")}
    assert after == before
    scrape = next(bundle.glob("metrics/series/node1/*26000.prom.gz"))
    original = FIXTURES / "full" / scrape.relative_to(bundle)
    assert gzip.decompress(scrape.read_bytes()) == gzip.decompress(original.read_bytes())
    files = json.loads((bundle / "manifest.json").read_text())["files"]
    assert all(manifest.sha256(bundle / f["path"]) == f["sha256"] for f in files)
    everything = b"".join(p.read_bytes() for p in bundle.rglob("*") if p.is_file())
    assert b"send_path" not in everything, "the label is not in the archive"


def test_packing_leaves_links_and_derived_files_out(tmp_path: Path) -> None:
    source = shutil.copytree(FIXTURES / "full", tmp_path / "bundle")
    (source / "verdict.json").write_text("{}")
    (source / "logs" / "link.log").symlink_to("/etc/hostname")
    packing.pack(source, incident(tmp_path / "incidents"))
    bundle = unpack_bundle(incident(tmp_path / "incidents").archive, tmp_path / "out")
    assert not (bundle / "verdict.json").exists()
    assert not (bundle / "logs" / "link.log").exists()
    assert (source / "verdict.json").exists()


def test_unknown_incident_gets_a_suggestion(project: Path) -> None:
    with pytest.raises(UsageError, match=r"no incident 'madeup'.*; did you mean 'made-up'\?"):
        library.find_incident(project / "incidents", "madeup")


def test_a_shared_incident_without_a_title_is_listed_by_its_fault(tmp_path: Path) -> None:
    shared = tmp_path / "shared"
    shared.mkdir()
    row = {"bundle": "p01", "label": "send_path", "fault": "paused", "scenario": "smoke-small"}
    (shared / "labels.jsonl").write_text(json.dumps(row) + "\n")
    (found,) = library.list_incidents(tmp_path)
    assert (found.title, found.shared) == ("paused", True)


@pytest.mark.parametrize(
    ("asked", "says"),
    [
        ({"scenario": "person-hotpath"}, "with scenario=sampled-correctness"),
        ({"mode": "accumulated"}, "with mode=clean"),
        ({"users": 30}, "with users=20"),
        ({"rate": "2/s"}, "with rate=1/s"),
        ({"connect_rate": "50"}, "with connect_rate=10"),
        ({"duration": 9}, "with a window of 8 s"),
        ({"node_env": {}}, "with WK_LOG_LEVEL=info"),
        ({"node_env": {"WK_X": "1"}}, "node_env WK_X=1"),
    ],
)
def test_what_was_not_recorded_is_refused(tmp_path: Path, asked: dict[str, Any], says: str) -> None:
    held = library.recorded(FIXTURES / "full")
    with pytest.raises(UsageError, match="not recorded") as refused:
        library.check_request(incident(tmp_path), held, asked)
    assert says in str(refused.value)


def test_what_was_recorded_may_be_asked_for(tmp_path: Path) -> None:
    held = library.recorded(FIXTURES / "full")
    asked = {"scenario": "sampled-correctness", "duration": "6", "users": "20"}
    request = library.check_request(incident(tmp_path), held, asked)
    assert request["duration"] == 6
    assert library.check_request(incident(tmp_path), held, {})["duration"] == 8


def test_plain_recording_needs_its_whole_window(tmp_path: Path) -> None:
    held = library.recorded(FIXTURES / "plain")
    with pytest.raises(UsageError, match="only at the start and the end of its window of 8 s"):
        library.check_request(incident(tmp_path), held, {"duration": 5})


def test_full_recording_says_what_it_holds() -> None:
    held = library.recorded(FIXTURES / "full")
    assert (held.scenario, held.mode, held.duration_s) == ("sampled-correctness", "clean", 8)
    assert held.workload["users"] == 20
    assert "uid_prefix" not in held.workload
    assert held.node_env == {"WK_LOG_LEVEL": "info"}
    assert held.connect_rate == 10
    assert held.stack["git_revision"] == "b249d3a61"
    assert not held.plain


def test_nothing_to_replay_is_not_packed(tmp_path: Path) -> None:
    (tmp_path / "bundle").mkdir()
    with pytest.raises(UsageError, match="nothing to replay"):
        packing.pack(tmp_path / "bundle", incident(tmp_path / "incidents"))
    assert not (tmp_path / "incidents").exists()


def test_the_label_is_not_in_the_archive(project: Path) -> None:
    bundle = unpack_bundle(
        library.find_incident(project / "incidents", "made-up").archive, project / "out"
    )
    everything = b"".join(p.read_bytes() for p in bundle.rglob("*") if p.is_file())
    assert b"send_path" not in everything
    assert b"made-up" not in everything


def test_packing_twice_gives_the_same_bytes_and_one_label(project: Path) -> None:
    root = project / "incidents"
    first = (root / "made-up.tar.xz").read_bytes()
    packing.pack(FIXTURES / "full", incident(root))
    assert (root / "made-up.tar.xz").read_bytes() == first
    assert [i.bundle for i in library.list_incidents(root)] == ["made-up"]


def test_odd_label_row_is_one_clear_error(tmp_path: Path) -> None:
    (tmp_path / "labels.jsonl").write_text('{"bundle": "../x"}\n')
    with pytest.raises(UsageError, match=r"labels\.jsonl:1: at /bundle: '\.\./x' is not"):
        library.list_incidents(tmp_path)


def test_plain_recording_reads_the_workload_from_status() -> None:
    held = library.recorded(FIXTURES / "plain")
    assert (held.scenario, held.duration_s, held.plain) == ("smoke-small", 8, True)
    assert held.workload["rate"] == "1/s"
    assert held.workload["users"] == 20
    assert held.node_env == {}
    assert held.stack["git_revision"] == "b249d3a6169f1b532c57a72314ad30c7c97f8438"


def test_packing_leaves_the_name_of_the_go_module_alone(tmp_path: Path) -> None:
    source = shutil.copytree(FIXTURES / "full", tmp_path / "bundle")
    dump = "main.main()\n\tgithub.com/WuKongIM/WuKongIM/cmd/wukongim/main.go:15 +0x13\n"
    (source / "pprof/node1-goroutine.txt").write_text(dump)
    packing.pack(source, incident(tmp_path / "incidents"))
    bundle = unpack_bundle(incident(tmp_path / "incidents").archive, tmp_path / "out")
    assert (bundle / "pprof/node1-goroutine.txt").read_text() == dump
