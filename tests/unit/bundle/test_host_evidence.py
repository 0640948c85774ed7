"""What a host hands in may be hostile, oversized or damaged."""

from __future__ import annotations

import os
from dataclasses import replace
from pathlib import Path

import pytest
from tests.support.bundlefakes import Run, pack, packed

from wkreplay.archive import unpack
from wkreplay.errors import ReplayError
from wktriage.bundle.host_evidence import LIMITS


def test_oversized_members_are_refused(tmp_path: Path) -> None:
    tar = pack(tmp_path / "t.tar.gz", {"evidence/status.jsonl": b"x" * 11, "state.json": b"{}"})
    refused = unpack(tar, tmp_path / "out", replace(LIMITS, member_bytes=10))
    assert refused == ["'evidence/status.jsonl': larger than 10 bytes"]
    refused = unpack(tar, tmp_path / "out2", replace(LIMITS, total_bytes=1))
    assert [why.partition(":")[0] for why in refused] == ["the rest"]
    refused = unpack(tar, tmp_path / "out3", replace(LIMITS, members=0))
    assert [why.partition(":")[0] for why in refused] == ["the rest"]


def test_damaged_archive_gives_what_comes_before(tmp_path: Path) -> None:
    (tmp_path / "x").write_bytes(b"no tar")
    with pytest.raises(ReplayError):
        unpack(tmp_path / "x", tmp_path / "out", LIMITS)
    tar = packed(tmp_path, "a", lead=True, **{"evidence/status.jsonl": os.urandom(90_000).hex()})
    tar.write_bytes(tar.read_bytes()[:20_000])
    run = Run(tmp_path, "a")
    made = run.make({"a": tar})
    assert run.status(made, "collector", "a") == "partial"
