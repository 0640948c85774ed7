"""From what hosts packed to a bundle: merging, redacting, and what the controller adds."""

from __future__ import annotations

import json
import tarfile
from pathlib import Path
from typing import Any

import pytest
from tests.support import schemas
from tests.support.bundlefakes import Run, host_row, packed

from wktriage.bundle import assembly
from wktriage.bundle.bundle import Bundle
from wktriage.core.errors import UsageError


def test_bundle_of_two_hosts_is_one_timeline(tmp_path: Path) -> None:
    run = Run(tmp_path, "a", "b")
    tars = {h: packed(tmp_path, h, lead=h == "b") for h in ("a", "b")}
    made = run.make(tars)
    assert made["complete"] is True
    assert made["interrupted"] is None
    rows = [json.loads(x) for x in (run.bundle / "cluster.jsonl").read_text().splitlines()]
    assert [r["sample_time"] for r in rows] == sorted(r["sample_time"] for r in rows)
    assert {r["node"] for r in rows} == {"a", "b"}
    assert [c["host"] for c in run.json("window.json")["collector"]] == ["b", "a"]
    assert run.json("fingerprint.json")["observed"]["kernel"] == "Linux b"
    assert set(run.json("fingerprint.json")["observed"]["hosts"]) == {"a", "b"}
    for name in ("manifest", "window", "fingerprint", "topology", "redaction"):
        schemas.validate(name, run.json(f"{name}.json"))


def test_secrets_of_the_configuration_are_nowhere(tmp_path: Path) -> None:
    run = Run(tmp_path, "a")
    log = "2026-01-01 boot with s3cr3t-of-node-1 and of-the-caller\n"
    error = "GET http://a/debug?token=q7Zk2Wm9Xc4V: s3cr3t-of-node-1 refused"
    files = {"evidence/logs/app/wk-node1.log": log, "evidence/q7Zk2Wm9Xc4VbN5t.log": "fine\n"}
    tar = packed(tmp_path, "a", lead=True, error=error, **files)
    run.run["failed"] = {"task": "t", "message": "auth with of-the-caller refused"}
    run.run["image"] = "https://im:q7Zk2Wm9Xc4V@registry/wk:1"
    run.run["git"] = {"branch": "q7Zk2Wm9Xc4VbN5t", "status": "?? token-q7Zk2Wm9Xc4V"}
    run.topology["nodes"][0]["verbs"] = {"kill": ["ssh", "--password", "q7Zk2Wm9Xc4V", "n1"]}
    made = run.make({"a": tar}, secrets=["of-the-caller"])
    for path in (p for p in run.bundle.rglob("*") if p.is_file()):
        assert b"s3cr3t-of-node-1" not in path.read_bytes(), path
        assert b"of-the-caller" not in path.read_bytes(), path
        assert b"q7Zk2Wm9Xc4V" not in str(path).encode() + path.read_bytes(), path
    assert made["interrupted"] == "task 't' failed: auth with REDACTED refused"
    hidden = {r["file"] for r in run.json("redaction.json")["redactions"]}
    assert hidden >= {"config/node1.toml", "logs/app/wk-node1.log", "topology.json"}


def test_hashes_of_two_runs_compare_and_their_key_stays_at_home(tmp_path: Path) -> None:
    shown = []
    for name in ("b1", "b2"):
        run = Run(tmp_path, "a")
        run.bundle = tmp_path / "runs" / name
        run.make({"a": packed(tmp_path, "a", lead=True)})
        shown.append((run.bundle / "config/node1.toml").read_text())
    assert shown[0] == shown[1]
    assert "REDACTED-" in shown[0]
    key = tmp_path / "runs" / assembly.HASH_KEY
    assert key.stat().st_mode & 0o777 == 0o600
    assert not list((tmp_path / "runs" / "b1").rglob(assembly.HASH_KEY))


def test_a_host_without_evidence_costs_its_own_only_unless_it_watched_the_simulator(
    tmp_path: Path,
) -> None:
    run = Run(tmp_path, "a", "b")
    made = run.make({"a": packed(tmp_path, "a", lead=True)})
    assert made["complete"] is False
    assert (run.status(made, "collector", "b"), run.status(made, "cluster", "a")) == (
        "failed",
        "ok",
    )
    assert run.json("window.json")["valid"] is True
    for name, tars in (("b2", {"b": packed(tmp_path, "b", lead=False)}), ("b3", {})):
        run.bundle = tmp_path / "runs" / name
        made = run.make(tars, interrupted="killed")
        assert made["interrupted"].startswith("killed; a, where the simulator ran: ")
        assert run.json("window.json")["valid"] is False


@pytest.mark.parametrize(
    ("name", "content"),
    [
        ("evidence/window.json", {"collector": [7]}),
        ("state.json", {"done": True, "elapsed_s": "long", "window_seconds": []}),
        ("collectors.json", {"collectors": 3}),
        (
            "collectors.json",
            {
                "schema_version": 1,
                "host": "b",
                "lead": False,
                "collectors": [],
                "facts": {"ncpu": "many"},
            },
        ),
    ],
)
@pytest.mark.parametrize("odd", ["a", "b"])
def test_odd_types_cost_a_host_its_own_evidence_only(
    odd: str, name: str, content: object, tmp_path: Path
) -> None:
    run = Run(tmp_path, "a", "b")
    more = {odd: {name: json.dumps(content)}}
    made = run.make({h: packed(tmp_path, h, lead=h == "a", **more.get(h, {})) for h in "ab"})
    assert run.status(made, "cluster", "b" if odd == "a" else "a") == "ok"
    rows = [json.loads(x) for x in (run.bundle / "cluster.jsonl").read_text().splitlines()]
    assert {r["node"] for r in rows} == {"a", "b"}


def test_refused_run_says_so(tmp_path: Path) -> None:
    run = Run(tmp_path, "a")
    run.run["refused"] = "baseline"
    reference = tmp_path / "r.json"
    reference.write_text('{"schema_version": 1}')
    made = run.make({}, references={"baseline": reference})
    assert made["interrupted"] == "not started: refused by baseline"
    assert (run.bundle / "references/baseline.json").exists()
    assert {c["host"] for c in made["collectors"]} == {"controller"}


def test_rows_that_break_their_schema_are_reported(tmp_path: Path) -> None:
    run = Run(tmp_path, "a")
    tar = packed(tmp_path, "a", lead=True, **{"evidence/cluster.jsonl": '{"sample_time": 5}\n'})
    made = run.make({"a": tar})
    (row,) = [c for c in made["collectors"] if c["name"] == "cluster"]
    assert row["status"] == "partial"
    assert row["error"].startswith("cluster.jsonl line 1")


def test_torn_last_row_is_dropped(tmp_path: Path) -> None:
    run = Run(tmp_path, "a")
    text = host_row(1, "a") + "\n" + host_row(2, "a")[:20]
    run.make({"a": packed(tmp_path, "a", lead=True, **{"evidence/cluster.jsonl": text})})
    assert (run.bundle / "cluster.jsonl").read_text() == host_row(1, "a") + "\n"


def test_bundle_is_written_once(tmp_path: Path) -> None:
    run = Run(tmp_path, "a")
    run.make({})
    with pytest.raises(UsageError, match="written once"):
        run.make({})


def test_replayed_documents_stand_in_for_the_stacks(tmp_path: Path) -> None:
    run = Run(tmp_path, "a")
    run.topology.update(driver="replay", replay_of="p01")
    recorded = {"observed": {"kernel": "Linux then"}}
    tar = packed(
        tmp_path,
        "a",
        lead=True,
        **{
            "evidence/env.txt": "SCENARIO=then\n",
            "evidence/config/node1.toml": "[node]\n",
            "evidence/fingerprint.json": json.dumps(recorded),
        },
    )
    made = run.make({"a": tar})
    assert made["replay_of"] == "p01"
    assert (run.bundle / "env.txt").read_text() == "SCENARIO=then\n"
    assert (run.bundle / "config/node1.toml").read_text() == "[node]\n"
    assert run.json("fingerprint.json")["observed"]["kernel"] == "Linux then"


def test_references_of_the_recording_are_carried(tmp_path: Path) -> None:
    run = Run(tmp_path, "a")
    for name in ("then", "now"):
        (tmp_path / f"{name}.json").write_text(json.dumps({"bundle_id": name}))
    run.run["references"] = {"clean-twin": str(tmp_path / "then.json")}
    run.make({}, references={"baseline": tmp_path / "now.json"})
    assert run.json("references/clean-twin.json")["bundle_id"] == "then"
    assert run.json("references/baseline.json")["bundle_id"] == "now"
    assert Bundle.open(run.bundle).mismatches == []


def test_bad_reference_name_is_refused(tmp_path: Path) -> None:
    run = Run(tmp_path, "a")
    with pytest.raises(UsageError, match="reference"):
        run.make({}, references={"../x": tmp_path})
    assert not (run.bundle / "manifest.json").exists()


@pytest.mark.parametrize(
    ("run", "text"),
    [
        ({"git": {"branch": "main", "revision": "r1", "status": " M a\n"}}, "main\nr1\n M a\n"),
        ({"git": None, "git_revision": "r2"}, "unknown\nr2\n"),
        ({}, "unknown\nunknown\n"),
    ],
)
def test_git_state_of_the_run_is_carried(tmp_path: Path, run: dict[str, Any], text: str) -> None:
    made = Run(tmp_path, "a")
    made.run |= run
    made.make({})
    assert (made.bundle / "git.txt").read_text() == text


def test_host_without_evidence_is_recorded_and_costs_nothing_else(tmp_path: Path) -> None:
    run = Run(tmp_path, "a", "b")
    made = run.make({"a": packed(tmp_path, "a", lead=True)})
    assert made["complete"] is False
    assert run.status(made, "collector", "b") == "failed"
    assert run.status(made, "cluster", "a") == "ok"
    assert run.json("window.json")["valid"] is True


def test_without_the_lead_the_window_is_invalid(tmp_path: Path) -> None:
    run = Run(tmp_path, "a", "b")
    run.make({"b": packed(tmp_path, "b", lead=False)})
    assert run.json("window.json")["valid"] is False
    assert "simulator" in run.json("window.json")["reason"]


def test_nothing_at_all_is_a_bundle_too(tmp_path: Path) -> None:
    run = Run(tmp_path, "a")
    made = run.make({}, interrupted="killed")
    assert made["interrupted"].startswith("killed; a, where the simulator ran: ")
    assert made["complete"] is False
    assert run.json("window.json")["valid"] is False


def test_hostile_archive_stays_inside(tmp_path: Path) -> None:
    run = Run(tmp_path, "a")
    tar = packed(
        tmp_path,
        "a",
        lead=True,
        **{
            "../evil": "x",
            "/abs": "x",
            "evidence/../../evil": "x",
            "evidence/verdict.json": "{}",
            "evidence/logs/app/../../x.log": "x",
            "evidence/logs/app/.log": "x",
        },
    )
    with tarfile.open(tar, "r:gz") as source:
        members = [(m, source.extractfile(m)) for m in source]
        with tarfile.open(tmp_path / "evil.tar.gz", "w:gz") as target:
            link = tarfile.TarInfo("evidence/status.jsonl")
            link.type, link.linkname = tarfile.SYMTYPE, "/etc/passwd"
            target.addfile(link)
            for member, content in members:
                target.addfile(member, content)
    made = run.make({"a": tmp_path / "evil.tar.gz"})
    assert not (run.bundle / "status.jsonl").exists()
    assert not (run.bundle / "verdict.json").exists()
    assert not (tmp_path / "evil").exists()
    assert not (tmp_path / "runs/evil").exists()
    (row,) = [c for c in made["collectors"] if c["name"] == "collector"]
    assert row["status"] == "partial"
    assert "left out 7 entries" in row["error"]
