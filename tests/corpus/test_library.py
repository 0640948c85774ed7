"""Incidents: finding them, what they can answer for, packing and verifying."""

from __future__ import annotations

import gzip
import json
import shutil
from pathlib import Path
from typing import Any

import pytest
from tests.support.incidents import recorded
from tools import packing

from wkreplay.__main__ import main
from wktriage.bundle import fingerprint, manifest
from wktriage.bundle.bundle import Bundle
from wktriage.core.errors import UsageError
from wktriage.core.paths import PROJECT
from wktriage.incidents import library
from wktriage.request.request import Asked, Request
from wktriage.stack.driver import Site
from wktriage.stack.replay.driver import DRIVER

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


def test_packed_incident_comes_back_whole(project: Path) -> None:
    found = library.find_incident(project / "incidents", "made-up")
    assert found == incident(project / "incidents")
    bundle = library.unpack(found, project / "out")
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
    bundle = library.unpack(incident(tmp_path / "incidents"), tmp_path / "out")
    assert not (bundle / "verdict.json").exists()
    assert not (bundle / "logs" / "link.log").exists()
    assert (source / "verdict.json").exists()


def test_the_clean_twin_survives_packing_and_reaches_the_replayed_run(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    source = shutil.copytree(FIXTURES / "full", tmp_path / "bundle")
    (source / "references").mkdir(exist_ok=True)
    (source / "references" / "clean-twin.json").write_text('{"passed": true}')
    manifest.reseal(source)
    packing.pack(source, incident(tmp_path / "incidents"))
    told = DRIVER.identify(replay(tmp_path, monkeypatch), Site(tmp_path))
    assert Path(told["references"]["clean-twin"]).read_text() == '{"passed": true}'


def test_unknown_incident_gets_a_suggestion(project: Path) -> None:
    with pytest.raises(UsageError, match=r"no incident 'madeup'.*; did you mean 'made-up'\?"):
        library.find_incident(project / "incidents", "madeup")


def test_shared_incidents_get_title_and_baseline_from_beside(tmp_path: Path) -> None:
    shared = tmp_path / "shared"
    shared.mkdir()
    row = {"bundle": "p01", "label": "send_path", "fault": "paused", "scenario": "smoke-small"}
    (shared / "labels.jsonl").write_text(json.dumps(row) + "\n")
    (tmp_path / "shared.yml").write_text("baseline: h02\ntitles: {p01: One node paused}\n")
    (found,) = library.list_incidents(tmp_path)
    assert (found.title, found.baseline, found.shared) == ("One node paused", "h02", True)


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


def test_request_names_the_recorded_baseline(project: Path) -> None:
    request = library.replay_request(project, {"incident": "made-up"})
    assert request["baseline_dir"] == request["bundle_dir"]
    assert (Path(request["bundle_dir"]) / "status.jsonl").is_file()
    assert library.replay_request(project, {"incident": "made-up"}) == request


def replay(project: Path, monkeypatch: pytest.MonkeyPatch) -> Request:
    monkeypatch.setattr("wktriage.stack.replay.driver.PROJECT", project)
    return DRIVER.check_request(Asked({"incident": "made-up"}, project, False))


def test_nodes_are_spread_over_hosts_and_exported(
    project: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    request = replay(project, monkeypatch)
    placed = DRIVER.place(request, Site(project, ("a", "b")))["hosts"]
    assert [a.split("=")[1] for a in placed["a"][:-1]] == ["wk-node1", "wk-node3", "wk-sim"]
    assert placed["b"] == ["--listen=wk-node2=127.0.0.1:26002", "--control=127.0.0.1:26101"]
    ports = {
        "a": {"wk-node1": 1, "wk-node3": 2, "wk-sim": 3, "control": 4},
        "b": {"wk-node2": 5, "control": 6},
    }
    known = DRIVER.create(request, Site(project, ("a", "b"), held_ports=ports))
    topology = json.loads((project / "topology.json").read_text())
    assert (topology["driver"], topology["replay_of"]) == ("replay", "made-up")
    node = topology["nodes"][1]
    assert (node["name"], node["host"], node["api_url"]) == ("wk-node2", "b", "http://127.0.0.1:5")
    assert node["handle"]["logs_url"] == "http://127.0.0.1:6/_replay/wk-node2/logs"
    assert topology["sim"]["status_url"] == "http://127.0.0.1:3/status"
    assert (known["hosts"], known["mode_measured"]) == (["a", "b"], "clean")


def test_more_hosts_than_processes_is_fine(project: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    site, request = Site(project, ("a", "b", "c", "d")), replay(project, monkeypatch)
    assert sorted(DRIVER.place(request, site)["hosts"]) == ["a", "b", "c"]
    assert DRIVER.identify(request, site)["hosts"] == ["a", "b", "c"]


def test_host_program_and_controller_agree_on_the_archive(project: Path) -> None:
    archive = project / "incidents" / "made-up.tar.xz"
    assert main(["unpack", str(archive), str(project / "b")]) == 0
    assert (project / "b" / "status.jsonl").is_file()
    assert main(["unpack", str(archive), str(project / "b")]) == 2


def inputs_of(name: str) -> dict[str, Any]:
    return json.loads((recorded(name) / "fingerprint.json").read_text())["inputs"]


@pytest.mark.parametrize(
    ("control", "like", "played"),
    [
        ("one-in-flight", "one-in-flight", "one-in-flight"),
        ("one-in-flight", "collector-frozen", None),
        ("commitwin", "baseline", "baseline"),
        ("commitwin", "batches", None),
        # An injected fault is not among the inputs, but a repeat must have it, too.
        ("paused-node", "paused-node", "paused-node"),
        ("paused-node", "commitwin", None),
    ],
)
def test_only_a_recording_of_the_treatment_stands_for_it(
    control: str, like: str, played: str | None
) -> None:
    original = Bundle.open(recorded(control))
    original.replay_of = control
    if played:
        assert DRIVER.recall(original, inputs_of(like)) == {"incident": played}
    else:
        with pytest.raises(UsageError, match="not recorded"):
            DRIVER.recall(original, inputs_of(like))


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
    bundle = library.unpack(
        library.find_incident(project / "incidents", "made-up"), project / "out"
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


def test_a_recorded_treatment_differs_in_one_variable() -> None:
    for control in library.list_incidents(PROJECT / "incidents"):
        for treatment in control.treatments:
            sides = ({"inputs": inputs_of(name)} for name in (control.bundle, treatment))
            assert len(fingerprint.compare(*sides)) == 1, control.bundle


def test_packing_leaves_the_name_of_the_go_module_alone(tmp_path: Path) -> None:
    source = shutil.copytree(FIXTURES / "full", tmp_path / "bundle")
    dump = "main.main()\n\tgithub.com/WuKongIM/WuKongIM/cmd/wukongim/main.go:15 +0x13\n"
    (source / "pprof/node1-goroutine.txt").write_text(dump)
    packing.pack(source, incident(tmp_path / "incidents"))
    bundle = library.unpack(incident(tmp_path / "incidents"), tmp_path / "out")
    assert (bundle / "pprof/node1-goroutine.txt").read_text() == dump
