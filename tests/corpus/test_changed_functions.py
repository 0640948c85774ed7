"""What changed between a healthy recording and one with a defect."""

from __future__ import annotations

import gzip
from pathlib import Path

import pytest
from msgspec.structs import replace
from tests.support import incidents
from tests.support.incidents import copied, recorded

from wktriage.bundle import manifest
from wktriage.bundle.bundle import Bundle
from wktriage.case.document import LATENCY, Answer, Run, Subject
from wktriage.case.registration import Side
from wktriage.case.store import Case
from wktriage.diagnosis.signals.metrics import Metrics
from wktriage.report import comment
from wktriage.trials import changes, engine
from wktriage.trials.decisions import costs
from wktriage.trials.designs import call_site


def pair_of(case: Case, base: str, head: str) -> list[tuple[Run, Run]]:
    for side, name in zip(Side, (base, head), strict=True):
        run = Bundle.open(recorded(name))
        engine.adopt(case, side, "", run, incidents.verdict(name))
    base_run, head_run = (trial.runs[0] for trial in case.document.trials)
    return [(base_run, head_run)]


@pytest.mark.parametrize(
    ("incident", "signal", "line"),
    [("mutex", LATENCY, "submitSendBatchLane"), ("regexp", "cost_cpu", "mapper.go:48")],
)
def test_the_function_behind_a_real_change_is_named(
    tmp_path: Path, incident: str, signal: str, line: str
) -> None:
    healthy, broken = (Bundle.open(recorded(name)) for name in ("healthy", incident))
    verdict = incidents.verdict(incident)
    case = Case.create(tmp_path, "Worse?", Subject())
    ((base, head),) = pairs = pair_of(case, "healthy", incident)
    assert (base.failure, head.failure) == (None, verdict["headline"])
    rows = [replace(row, change="worse") for row in costs.rows(pairs, {}) if row.signal == signal]
    (row,) = changes.publish(case, Answer("worse", ""), "", pairs, rows, tmp_path)
    assert line in row.functions[0]
    assert line in case.evidence(comment.COMMENT).read_text()
    assert healthy.bundle_id in case.evidence(comment.PAGE).read_text()
    location = verdict["code_locations"][0]
    shares = [call_site.share_of(location, run) for run in (healthy, broken)]
    assert shares[0] < call_site.REMAINS * location["share"] < shares[1]


@pytest.mark.parametrize(("change", "count"), [(0.001, 1), (100, changes.FUNCTIONS)])
def test_no_more_functions_are_named_than_it_takes_to_explain_a_change(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, change: float, count: int
) -> None:
    monkeypatch.setattr(changes, "MINOR", 0.0)  # the planted function dwarfs all others
    case = Case.create(tmp_path, "Worse?", Subject())
    pairs = pair_of(case, "healthy", "regexp")
    (row,) = (row for row in costs.rows(pairs, {}) if row.signal == "cost_cpu")
    row = replace(row, change="worse", effect=replace(row.effect, shift=change))
    (row,) = changes.publish(case, Answer("worse", ""), "", pairs, [row], tmp_path)
    assert len(row.functions) == count


def test_a_run_without_cpu_profiles_does_not_clear_a_function(tmp_path: Path) -> None:
    location = incidents.verdict("regexp")["code_locations"][0]
    root = copied("regexp", tmp_path / "run")
    for profile in root.glob("pprof/*-cpu.pb.gz"):
        profile.unlink()
    manifest.reseal(root)
    assert call_site.share_of(location, Bundle.open(root)) is None


def test_idle_work_is_the_growth_between_two_scrapes_of_every_node(tmp_path: Path) -> None:
    root, family = copied("healthy", tmp_path / "run"), "go_memstats_mallocs_total"
    for node in ("node1", "node2", "node3"):
        assert Metrics.of(Bundle.open(root)).idle_rate(family) is None
        (root / "metrics/idle" / node).mkdir(parents=True)
        for time, when in ((1_800_000_000_000, "-before"), (1_800_000_004_000, "")):
            scrape = gzip.compress((root / f"metrics/{node}{when}.prom").read_bytes())
            (root / f"metrics/idle/{node}/{time}.prom.gz").write_bytes(scrape)
        manifest.reseal(root)
    metrics = Metrics.of(Bundle.open(root))
    grown = sum(metrics.increase(node, family)[0] for node in metrics.bundle.nodes)
    assert metrics.idle_rate(family) == pytest.approx(grown / 4)
