"""A bundle by mail from someone unknown: it writes nowhere, tells no secret, drives no terminal."""

from __future__ import annotations

import json
import shutil
import stat
from pathlib import Path
from typing import Any

import click
import pytest
from tests.support.citations import citations, verify_citation
from tests.support.incidents import copied, wktriage

from wktriage import report
from wktriage.bundle.bundle import Bundle
from wktriage.cli import main
from wktriage.core.errors import UsageError
from wktriage.diagnosis.verdict_files import dump, is_ours, target, write
from wktriage.verdict.classification import analyze

SECRET, PASSWORD = "q7Zk2Wm9Xc4V", "hunter2-of-redis"
RAW = "\x9b\x7f\u202e\x84"
FILES = ("verdict.json", "summary.md", "report.html")


def spoilt(incident: str, root: Path) -> Path:
    """Return a bundle in whose logs and status secrets and terminal controls were planted."""
    copied(incident, root)
    compose = root / "compose-config.yml"
    before = compose.read_text() if compose.exists() else ""
    compose.write_text(f"{before}\nx-redis-password: {PASSWORD}\n")
    fingerprint = root / "fingerprint.json"
    document = json.loads(fingerprint.read_text())
    document["inputs"]["node_env"] = {"WK_TOKEN_ADMIN": SECRET, "WK_LOG_LEVEL": "debug"}
    fingerprint.write_text(json.dumps(document))
    for log in (root / "logs").rglob("*.log"):
        lines = log.read_text(errors="replace").splitlines()
        # In front, where an excerpt shows it, but behind what says whose line it is.
        log.write_text("".join(_planted(line) + "\n" for line in lines))
    status = root / "status.jsonl"
    rows = [json.loads(line) for line in status.read_text().splitlines()]
    for row in rows:
        if isinstance(row.get("status"), dict):
            row["status"]["last_error"] = f"dial {PASSWORD} {RAW} token={SECRET}"
    status.write_text("".join(json.dumps(row, ensure_ascii=False) + "\n" for row in rows))
    return root


def _planted(line: str) -> str:
    head, separator, rest = line.partition("\t")
    return f"{head}\t{rest[:60]} token={SECRET} {PASSWORD} {RAW} {rest[60:]}" if separator else line


@pytest.fixture(scope="module")
def unpacked(tmp_path_factory: pytest.TempPathFactory) -> Path:
    return spoilt("lostmaj", tmp_path_factory.mktemp("foreign") / "bundle")


@pytest.fixture
def bundle(unpacked: Path, tmp_path: Path) -> Path:
    return Path(shutil.copytree(unpacked, tmp_path / "foreign"))


def test_its_secrets_are_in_no_output(tmp_path: Path) -> None:
    opened = Bundle.open(spoilt("disconnect1", tmp_path / "foreign"))
    verdict = analyze(opened)
    out = tmp_path / "out"
    write(out, verdict)
    report.write_all(opened, verdict, out)
    assert b"REDACTED" in (out / "verdict.json").read_bytes()
    for name in FILES:
        text = (out / name).read_text()
        assert SECRET not in text
        assert PASSWORD not in text
        assert not set(RAW) & set(text)
        assert stat.S_IMODE((out / name).stat().st_mode) == 0o600
    assert "WK_LOG_LEVEL" in (out / "report.html").read_text()
    assert any("REDACTED" in c.excerpt for c in citations(verdict))
    assert [w for c in citations(verdict) if (w := verify_citation(opened, c)) is not None] == []


def test_a_redacted_series_is_found_again(tmp_path: Path) -> None:
    (tmp_path / "metrics").mkdir()
    (tmp_path / "metrics/node1.prom").write_text('a 1\nwk_up{token="q7Zk2Wm9",x="1"} 5\nb 2\n')
    opened = Bundle.open(tmp_path)
    cited = opened.cite("metrics/node1.prom", series='wk_up{token="q7Zk2Wm9",x="1"}', value=5.0)
    assert cited.series == 'wk_up{token="REDACTED",x="1"}'
    assert verify_citation(opened, cited) is None


@pytest.mark.parametrize("json_too", [[], ["--json"]])
def test_nothing_drives_the_terminal(json_too: list[str], bundle: Path) -> None:
    _, printed = wktriage("classify", bundle, *json_too)
    assert not set(RAW) & set(printed)
    if json_too:
        assert json.loads(printed)["category"]


def test_an_error_names_a_directory_safely(
    capsys: pytest.CaptureFixture[str], tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("sys.argv", ["wktriage", "classify", str(tmp_path / f"x{RAW}\x1b[2J")])
    with pytest.raises(SystemExit) as ended:
        main.main()
    assert ended.value.code == 2
    shown = capsys.readouterr().err
    assert "\\x9b" in shown
    assert not set(RAW + "\x1b") & set(shown)


def test_a_directory_whose_name_is_a_template_is_only_a_name(bundle: Path) -> None:
    odd = bundle.with_name("{{ lookup('pipe', 'touch pwned') }}")
    bundle.rename(odd)
    out = odd.parent / "out {{ 1 + 1 }}"
    wktriage("classify", odd, "--out", out)
    assert sorted(p.name for p in out.iterdir()) == sorted(FILES)
    assert not Path("pwned").exists()


@pytest.mark.parametrize("manifest", [{"collectors": [], "files": []}, None])
def test_it_is_not_written_into_whatever_it_says(
    manifest: dict[str, Any] | None, bundle: Path, tmp_path: Path
) -> None:
    if manifest is not None:
        (bundle / "manifest.json").write_text(json.dumps(manifest))
    before = sorted(bundle.rglob("*"))
    assert "report.html" not in wktriage("classify", bundle)[1]
    assert sorted(bundle.rglob("*")) == before
    with pytest.raises(UsageError, match="--out"):
        target(bundle, None, tmp_path / "runs")


def test_ours_is_what_really_lies_among_the_runs(bundle: Path, tmp_path: Path) -> None:
    runs = tmp_path / "runs"
    runs.mkdir()
    (runs / "linked").symlink_to(bundle)
    assert not is_ours(runs / "linked", runs)
    assert not is_ours(runs / ".." / "foreign", runs)
    assert not is_ours(runs, runs)
    assert not is_ours(bundle, tmp_path / "nowhere")
    ours = bundle.rename(runs / "b")
    assert is_ours(ours, runs)
    wktriage("classify", ours, "--runs-dir", runs)
    assert (ours / "report.html").exists()


@pytest.mark.parametrize("name", FILES)
def test_derived_files_go_through_no_link(name: str, bundle: Path, tmp_path: Path) -> None:
    (bundle / name).symlink_to(tmp_path / "precious")
    opened = Bundle.open(bundle)
    verdict = analyze(opened)
    with pytest.raises(UsageError, match="not a regular file"):
        (write(bundle, verdict), report.write_all(opened, verdict, bundle))
    assert not (tmp_path / "precious").exists()


def test_the_bytes_of_a_verdict_hold_no_raw_control() -> None:
    data = dump({"x": RAW}).decode()
    assert not set(RAW) & set(data)
    assert json.loads(data) == {"x": RAW}


def test_an_empty_out_is_refused(bundle: Path) -> None:
    with pytest.raises(click.BadParameter, match="must not be empty"):
        wktriage("classify", bundle, "--out", "")
