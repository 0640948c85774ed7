"""report.html of made-up runs: lanes, plots and excerpts; unknown is not well."""

from __future__ import annotations

import hashlib
import json
import re
from pathlib import Path

import pytest
from tests.support.citations import verify_citation
from tests.support.recorded import Scenario

from wktriage.bundle import logs
from wktriage.bundle.bundle import Bundle
from wktriage.diagnosis.decision.breakdown import STAGES
from wktriage.report import rendering
from wktriage.report.html import page, plots
from wktriage.report.text import breakdown
from wktriage.verdict.classification import analyze


def rendered(bundle: Path) -> str:
    opened = Bundle.open(bundle)
    return page.render(opened, analyze(opened))


def test_unknown_is_never_shown_as_well(tmp_path: Path) -> None:
    (tmp_path / "env.txt").write_text("SCENARIO=x\n")
    text = rendered(tmp_path)
    assert "The logs contain no warnings or errors" not in text
    assert text.count("<dd>unknown</dd>") >= 3
    for output in ("Logs: not recorded", "Collectors: not recorded", "Fingerprint: not recorded"):
        assert output in text


def test_long_runs_keep_peaks_and_gaps_in_few_points() -> None:
    points: list[tuple[float, float | None]] = [(float(t), 1.0) for t in range(40_000)]
    points[12_345], points[30_000] = (12_345.0, 99.0), (30_000.0, None)
    kept = plots.thin(points)
    assert len(kept) <= plots.POINTS
    assert {points[12_345], points[30_000]} <= set(kept)
    assert [p[0] for p in kept] == sorted(p[0] for p in kept)


def test_files_say_whether_they_are_what_the_manifest_lists(tmp_path: Path) -> None:
    where = tmp_path
    good = Scenario(where).bundle().sha256("window.json")
    entries = [
        {"path": "window.json", "sha256": good},
        {"path": "topology.json", "sha256": "0" * 64},
        {"path": "gone.json", "sha256": good},
        {"path": "metrics/node1.prom.err", "sha256": hashlib.sha256(b"timed out\n").hexdigest()},
        "not an entry",
    ]
    (where / "manifest.json").write_text(json.dumps({"files": entries, "collectors": ["x", {}]}))
    (where / "metrics" / "node1.prom.err").write_text("timed out\n")
    listed = (
        rendered(where).partition("differ from the manifest</summary>")[2].partition("</ul>")[0]
    )
    for problem in ("topology.json", "gone.json", "health.jsonl", "timed out"):
        assert problem in listed
    assert "window.json" not in listed


def test_figures_of_a_plot_are_there_as_text() -> None:
    plot = {"lines": [{"name": "sent", "x": [0, 4, 10, 14], "y": [1.0, 3.0, None, 5.0]}]}
    rows = dict(plots.table(plot, -10, 35))
    assert (rows["lowest"], rows["mean"], rows["highest"]) == (["1"], ["3"], ["5"])
    assert rows["12 to 16 s"] == ["5"]
    assert "8 to 12 s" not in rows


def test_every_stage_of_the_breakdown_has_a_colour_of_its_own() -> None:
    style, _ = rendering.assets("report.css")
    colours = [re.search(rf"\.stage-{stage} {{ fill: (#\w+)", style) for stage in STAGES]
    assert len({found.group(1) for found in colours if found}) == len(STAGES)


def test_latency_bars_share_one_scale() -> None:
    stage = {"stage": "gateway", "title": "", "seconds": 2.0, "nodes": {"a": 1.0, "b": 4.0}}
    bars = breakdown.bars({"whole_s": 2.0, "stages": [stage]}, ["a", "b"])
    assert [float(bar["parts"][0]["width"]) for bar in bars] == [50, 25, 100]


@pytest.mark.parametrize("console", [True, False])
@pytest.mark.parametrize("wrappers", [0, 40])
def test_a_log_excerpt_has_message_and_error(console: bool, wrappers: int, tmp_path: Path) -> None:
    time = "2026-11-24 06:06:28.000"
    fields = {"detail": "long " * 60, "error": "append: " * wrappers + "disk is full"}
    line = json.dumps({"time": time, "level": "warn", "msg": "send failed", **fields})
    if console:
        line = f"{time}\tWARN\t[x]\tapp/f.go:1\tsend failed\t{json.dumps(fields)}"
    (tmp_path / "logs/warn").mkdir(parents=True)
    (tmp_path / "logs/warn/n.log").write_text(line + "\n")
    bundle = Bundle.open(tmp_path)
    (found,) = logs.scan(bundle, "n", None).templates.values()
    citation = bundle.cite(found.file, line=found.line, excerpt=found.excerpt)
    assert re.search("send failed.*disk is full", citation.excerpt)
    assert verify_citation(bundle, citation) is None


def test_the_bar_of_all_nodes_has_the_time_in_the_servers() -> None:
    stages = [
        {"stage": stage, "title": "", "seconds": seconds, "nodes": {}}
        for stage, seconds in (("client", 1.0), ("gateway", 2.0))
    ]
    bars = breakdown.bars({"whole_s": 3.0, "stages": stages}, [])
    assert [bar["total"] for bar in bars] == ["3 s", "2 s"]


def test_names_and_amounts_stay_whole_and_are_escaped() -> None:
    text = "waits 2.7 s in a.(*B).c at <b>/x.go"
    marked = rendering.words(text)
    assert re.findall('"word">([^<]*)', marked) == ["2.7 s", "a.(*B).", "&lt;b&gt;/"]
    assert marked.striptags() == text
