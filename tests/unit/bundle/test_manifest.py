"""The manifest covers every evidence file, and tells when one changed."""

from __future__ import annotations

import json
from pathlib import Path
from typing import Any

import pytest

from wktriage.bundle import manifest
from wktriage.bundle.bundle import Bundle
from wktriage.core.json_files import write_object

IDENTITY: dict[str, Any] = {
    "bundle_id": "b1",
    "created": "2026-01-01T00:00:00.000Z",
    "scenario": "custom",
    "mode": "clean",
    "driver": "compose",
    "purpose": "target",
    "replay_of": None,
    "complete": True,
    "interrupted": None,
}


COLLECTOR = {
    "name": "status",
    "host": "here",
    "status": "ok",
    "duration_s": 1.0,
    "error": None,
    "files": ["status.jsonl", "gone.jsonl"],
}


@pytest.fixture
def bundle(tmp_path: Path) -> Path:
    (tmp_path / "logs").mkdir()
    (tmp_path / "status.jsonl").write_text("{}\n")
    (tmp_path / "logs/a.log").write_text("x\n")
    (tmp_path / "verdict.json").write_text("{}")
    (tmp_path / ".part").write_text("half")
    (tmp_path / "link").symlink_to(tmp_path / "status.jsonl")
    write_object(tmp_path / "manifest.json", manifest.build(tmp_path, IDENTITY, [COLLECTOR]))
    return tmp_path


def test_lists_evidence_and_nothing_derived(bundle: Path) -> None:
    document = json.loads((bundle / "manifest.json").read_text())
    assert [f["path"] for f in document["files"]] == ["logs/a.log", "status.jsonl"]
    assert document["collectors"][0]["bytes"] == 3
    assert document["collectors"][0]["files"] == 1
    (bundle / "verdict.json").unlink()
    (bundle / "report.html").write_text("<p>")
    assert Bundle.open(bundle).mismatches == []


def test_changes_are_found(bundle: Path) -> None:
    (bundle / "status.jsonl").write_text("{} \n")
    (bundle / "new.txt").write_text("")
    (bundle / "logs/a.log").unlink()
    found = Bundle.open(bundle).mismatches
    named = [text.split()[0].rstrip(":") for text in found]
    assert named == ["new.txt", "logs/a.log", "status.jsonl"]
