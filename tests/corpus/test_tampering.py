"""Where bundle and manifest, or verdict and bundle, do not agree, a person is told."""

from __future__ import annotations

import json
from pathlib import Path
from typing import Any

import pytest
from tests.support import incidents
from tests.support.incidents import copied, in_full, wktriage

from wktriage.bundle.bundle import Bundle
from wktriage.cli import main
from wktriage.core.errors import UsageError
from wktriage.diagnosis.verdict_files import write
from wktriage.report import write_all
from wktriage.verdict.classification import analyze


@pytest.fixture
def bundle(tmp_path: Path) -> Path:
    return copied("lostmaj", tmp_path / "bundle")


# Nothing cites git.txt, and the manifest does not list the last one.
@pytest.mark.parametrize("file", [in_full("window.json"), "git.txt", "metrics/node9.prom"])
def test_it_is_reported_in_the_terminal_in_summary_and_page(
    file: str, bundle: Path, tmp_path: Path
) -> None:
    before = incidents.verdict("lostmaj")
    assert before["mismatches"] == []
    with (bundle / file).open("a") as out:
        out.write("\n")
    opened = Bundle.open(bundle)
    verdict = analyze(opened)
    (text,) = verdict["mismatches"]
    assert file in text
    assert verdict["confidence"] < before["confidence"]
    write_all(opened, verdict, tmp_path / "out")
    for name in ("summary.md", "report.html"):
        page = (tmp_path / "out" / name).read_text()
        assert "This bundle does not match its manifest" in page
        assert opened.sha256("manifest.json")[:16] in page
    _, printed = wktriage("classify", bundle)
    assert "TAMPERED" in printed
    code, checked = wktriage("runs", "verify", bundle)
    assert code == 3
    assert text in checked


def test_added_evidence_is_not_used(bundle: Path) -> None:
    (bundle / "metrics/node9.prom").write_text("# TYPE go_goroutines gauge\ngo_goroutines 1\n")
    (bundle / ".DS_Store").write_text("of a tool")
    opened = Bundle.open(bundle)
    assert not opened.exists("metrics/node9.prom")
    assert opened.added == ("metrics/node9.prom",)


@pytest.mark.parametrize("files", [[], None, ["x"], [{"path": 5}]])
def test_a_manifest_that_lists_nothing_covers_nothing(files: Any, bundle: Path) -> None:
    (bundle / "manifest.json").write_text(json.dumps({"collectors": [], "files": files}))
    verdict = analyze(Bundle.open(bundle))
    assert len(verdict["mismatches"]) == 1


def test_an_edited_verdict_is_found_out(bundle: Path) -> None:
    verdict = analyze(Bundle.open(bundle))
    write(bundle, verdict)
    assert wktriage("runs", "verify", bundle)[0] == 0
    write(bundle, {**verdict, "category": "healthy"})
    code, text = wktriage("runs", "verify", bundle)
    assert code == 3
    assert "category is healthy, but the evidence says" in text
    write(bundle, {**verdict, "confidence": 0.99})
    assert wktriage("runs", "verify", bundle)[0] == 3


@pytest.mark.parametrize(
    "how",
    [
        {},
        {"reasons": 5},
        {"reasons": ["x"]},
        {"file": ["x"]},
        {"line": "x"},
        {"value": {"a": 1}},
        {"pointer": 7},
        {"unknown key": 7},
    ],
)
def test_a_damaged_verdict_is_refused_in_words(how: dict[str, Any], bundle: Path) -> None:
    verdict = json.loads(json.dumps(incidents.verdict("lostmaj")))
    verdict["reasons"][0]["citations"][0].update(how)
    damaged = verdict if how and "reasons" not in how else how
    (bundle / "verdict.json").write_text(json.dumps(damaged))
    with pytest.raises(UsageError, match="is not a valid verdict"):
        wktriage("runs", "verify", bundle)


def test_the_manifests_hash_identifies_the_bundle_everywhere(bundle: Path, tmp_path: Path) -> None:
    opened = Bundle.open(bundle)
    verdict = analyze(opened)
    digest = opened.sha256("manifest.json")
    assert verdict["manifest_sha256"] == digest
    write_all(opened, verdict, tmp_path / "out")
    for name in ("summary.md", "report.html"):
        assert digest[:16] in (tmp_path / "out" / name).read_text()
    assert digest[:16] in wktriage("explain", bundle)[1]
    code, text = wktriage("runs", "verify", bundle)
    assert code == 0
    assert digest[:16] in text


def test_an_error_that_nobody_foresaw_is_one_line(
    bundle: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    def broken(*_: Any) -> None:
        raise KeyError("boom")

    monkeypatch.setattr("wktriage.cli.commands.classify.analyze", broken)
    monkeypatch.setattr("sys.argv", ["wktriage", "classify", str(bundle)])
    monkeypatch.delenv("WKTRIAGE_DEBUG", raising=False)
    with pytest.raises(SystemExit) as ended:
        main.main()
    shown = capsys.readouterr().err
    assert ended.value.code == 6
    assert len(shown.splitlines()) == 1
    assert "KeyError" in shown
    assert "SECURITY.md" in shown
    monkeypatch.setenv("WKTRIAGE_DEBUG", "1")
    with pytest.raises(SystemExit):
        main.main()
    assert "Traceback" in capsys.readouterr().err


def test_an_added_or_removed_section_is_a_difference(
    bundle: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    whole = incidents.verdict("baseline")
    reduced = whole.copy()
    del reduced["deliveries"]
    for stored, fresh in ((whole, reduced), (reduced, whole)):
        write(bundle, stored)
        monkeypatch.setattr("wktriage.cli.commands.verify.analyze", lambda _, v=fresh: v)
        assert wktriage("runs", "verify", bundle)[0] == 3
