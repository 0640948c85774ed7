from __future__ import annotations

import json
import shutil
from pathlib import Path

import pytest
from click.testing import CliRunner
from tests.support.incidents import copied, recorded, wktriage
from tools.accuracy import score

from wktriage.core.errors import UsageError
from wktriage.verdict.classification import verdict_of

INCIDENTS = Path(__file__).resolve().parents[2] / "incidents" / "shared"


def result(
    label: str,
    output: str,
    confidence: float = 0.9,
    nodes: tuple[str, ...] = (),
    named: tuple[str, ...] = (),
    also: tuple[str, ...] = (),
) -> score.Result:
    case = score.Case(f"{label}-{output}-{confidence}", Path(), label, also, nodes)
    return score.Result(case, output, confidence, named)


def test_figures_count_what_they_say() -> None:
    found = score.summary(
        [
            result("healthy", "healthy"),
            result("healthy", "send_path"),
            result("send_path", "healthy", nodes=("wk-node2",)),
            result(
                "online_churn",
                "send_path",
                also=("send_path",),
                nodes=("wk-node3",),
                named=("wk-node3",),
            ),
            result("client_bottleneck", "server_hot_path"),
            result("client_bottleneck", "insufficient_evidence"),
        ]
    )
    values = {name: interval.value for name, interval in found.items()}
    assert values["category is the label"] == pytest.approx(1 / 6)
    assert values["category accepted"] == pytest.approx(2 / 6)
    assert values["nodes right"] == pytest.approx(1 / 2)
    assert values["failing called healthy"] == pytest.approx(1 / 4)
    assert values["healthy called failing"] == pytest.approx(1 / 2)
    assert values["client limit blamed on the server"] == pytest.approx(1 / 2)
    assert values["abstentions"] == pytest.approx(1 / 6)


def test_calibration_is_zero_when_confidence_is_the_hit_rate() -> None:
    honest = [(0.95, True)] * 19 + [(0.95, False)]
    assert score.expected_calibration_error(honest) == pytest.approx(0.0)
    assert score.expected_calibration_error([(0.95, False)] * 4) == pytest.approx(0.95)


def test_intervals_hold_their_value_and_repeat() -> None:
    interval = score.wilson(9, 10)
    # Reference value of the Wilson interval for 9 of 10.
    assert (interval.low, interval.high) == pytest.approx((0.5958, 0.9821), abs=1e-4)
    assert score.wilson(0, 0).value is None
    output = [(0.8, True)] * 8 + [(0.8, False)] * 2
    assert score.bootstrap(output, score.brier) == score.bootstrap(output, score.brier)


def test_labels_that_do_not_fit_are_one_clear_error(tmp_path: Path) -> None:
    with pytest.raises(UsageError, match="is missing"):
        score.cases(tmp_path)
    row = {"bundle": "x9", "label": "healthy", "fault": "nothing", "scenario": "x"}
    (tmp_path / "labels.jsonl").write_text(json.dumps(row))
    with pytest.raises(UsageError, match=r"x9\.tar\.xz"):
        score.cases(tmp_path)


def test_classify_says_it_in_words_json_and_exit_code(tmp_path: Path) -> None:
    bundle = copied("b01", tmp_path / "b")
    before = sorted(bundle.rglob("*"))
    code, text = wktriage("classify", bundle)
    assert code == 5
    assert "wk-node2" in text
    code, text = wktriage("classify", bundle, "--json")
    assert json.loads(text)["category"] == "baseline_health"
    assert sorted(bundle.rglob("*")) == before


def test_explain_lists_the_causes_that_hold_and_others_when_asked() -> None:
    bundle = recorded("b01")
    _, text = wktriage("explain", bundle)
    assert "+ never_ran" in text
    assert "<- status.jsonl:" in text
    assert "? paused" not in text
    assert "? paused" in wktriage("explain", bundle, "--all")[1]
    held = json.loads(wktriage("explain", recorded("p01"), "--json")[1])
    assert {cause["result"] for cause in held} == {"cause", "holds"}
    assert "never_ran" not in wktriage("explain", bundle, "--cause", "paused")[1]
    with pytest.raises(UsageError, match=r"did you mean 'paused'"):
        wktriage("explain", bundle, "--cause", "pausd")


def test_an_archive_is_analyzed_like_its_directory(tmp_path: Path) -> None:
    archive = tmp_path / "b01.tar.xz"
    shutil.copy(INCIDENTS / "b01.tar.xz", archive)
    code, text = wktriage("classify", archive, "--json")
    assert (code, json.loads(text)) == (5, verdict_of(copied("b01", tmp_path / "b")))
    assert [p.name for p in tmp_path.glob("*.tar.xz*")] == ["b01.tar.xz"]
    _, text = wktriage("classify", archive, "--out", tmp_path / "out")
    assert str(tmp_path / "out") in text
    assert sorted(p.name for p in (tmp_path / "out").iterdir()) == [
        "report.html",
        "summary.md",
        "verdict.json",
    ]
    assert wktriage("runs", "verify", archive)[0] == 0
    assert "never_ran" in wktriage("explain", archive)[1]
    archive.write_bytes(b"not an archive")
    with pytest.raises(UsageError, match=r"b01\.tar\.xz"):
        wktriage("classify", archive)


def test_a_damaged_archive_is_refused_in_words(tmp_path: Path) -> None:
    archive = tmp_path / "broken.tar.xz"
    archive.write_bytes(b"not an archive")
    with pytest.raises(UsageError, match=r"broken\.tar\.xz"):
        wktriage("classify", archive)


def test_a_component_is_right_when_the_label_accepts_it_and_counts_where_it_names_one() -> None:
    def named(component: str, *accepted: str, nodes: tuple[str, ...] = ()) -> score.Result:
        case = score.Case(component, Path(), "send_path", (), nodes, accepted)
        return score.Result(case, "send_path", 0.9, (), component)

    results = [
        named("transport", "transport", "connections"),
        named("gateway", "transport"),
        named("gateway"),
        named("transport", "transport", nodes=("wk-node1",)),
    ]
    assert [r.component_right for r in results] == [True, False, None, True]
    assert [r.grounded for r in results] == [True, False, True, False]
    found = score.summary(results)
    assert found["component right"].value == pytest.approx(2 / 3)
    assert found["category, nodes and component right"].value == pytest.approx(2 / 4)
    assert "WRONG" in score.report(results)


def test_explain_prints_json_and_suggests_a_cause(tmp_path: Path) -> None:
    bundle = copied("b01", tmp_path / "b")
    held = json.loads(wktriage("explain", bundle, "--json")[1])
    assert {cause["result"] for cause in held} == {"cause", "holds"}
    assert len(json.loads(wktriage("explain", bundle, "--all", "--json")[1])) > len(held)
    with pytest.raises(UsageError, match=r"did you mean 'paused'"):
        wktriage("explain", bundle, "--cause", "pausd")


def test_changed_evidence_fails_the_citations_of_a_written_verdict(tmp_path: Path) -> None:
    bundle = copied("b01", tmp_path / "b")
    assert wktriage("runs", "verify", bundle)[0] == 0
    _, text = wktriage("classify", bundle, "--json")
    (bundle / "verdict.json").write_text(text)
    assert wktriage("runs", "verify", bundle)[0] == 0
    status = bundle / "status.jsonl"
    status.write_text(status.read_text().replace("waiting", "running"))
    code, text = wktriage("runs", "verify", bundle)
    assert code == 3
    assert "status.jsonl" in text


def test_score_takes_a_directory(tmp_path: Path) -> None:
    copied("b01", tmp_path / "b01")
    row = {"bundle": "b01", "label": "baseline_health", "fault": "one node", "scenario": "x"}
    (tmp_path / "labels.jsonl").write_text(json.dumps(row))
    text = CliRunner().invoke(score.command, [str(tmp_path)], catch_exceptions=False).output
    assert "category is the label               1.000" in text
