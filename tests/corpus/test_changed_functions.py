"""What changed between a healthy recording and one with a defect."""

from __future__ import annotations

import gzip
import json
import shutil
from pathlib import Path

import pytest
from msgspec.structs import replace
from tests.support import incidents
from tests.support.incidents import copied, in_full, recorded
from tests.support.snapshots import assert_snapshot

from wktriage import redaction, report
from wktriage.bundle import manifest
from wktriage.bundle.bundle import Bundle
from wktriage.bundle.profiles import NodeProfiles
from wktriage.case.document import LATENCY, TAIL, Answer, Run, Subject
from wktriage.case.registration import Side
from wktriage.case.store import Case
from wktriage.core import evidence_files
from wktriage.diagnosis.findings import comparison, summary
from wktriage.diagnosis.signals.metrics import Metrics
from wktriage.diagnosis.text import show
from wktriage.profiles import pprof
from wktriage.profiles.stacks import MODULE
from wktriage.report.cases import comment
from wktriage.report.text import changes as changes_text
from wktriage.report.text import terminal_output
from wktriage.run.verdicts import cached_summary
from wktriage.trials import changes, engine
from wktriage.trials.decisions import costs
from wktriage.trials.designs import call_site
from wktriage.verdict.classification import analyze, verdict_of


def pair_of(case: Case, base: str, head: str) -> list[tuple[Run, Run]]:
    for side, name in zip(Side, (base, head), strict=True):
        run = Bundle.open(recorded(name))
        engine.adopt(case, side, "", run, incidents.verdict(name))
    base_run, head_run = (trial.runs[0] for trial in case.document.trials)
    return [(base_run, head_run)]


@pytest.mark.parametrize(
    ("incident", "signal", "line"),
    [("mutex", LATENCY, "submitSendBatchLane"), in_full("regexp", "cost_cpu", "mapper.go:48")],
)
def test_the_function_behind_a_real_change_is_named(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, incident: str, signal: str, line: str
) -> None:
    # These recordings have one dump of each node, where runs now have 30 samples like it.
    monkeypatch.setattr(NodeProfiles, "samples", property(lambda node: [node.dump] * 30))
    # Not the bundle that an earlier test has left open, with its one sample.
    monkeypatch.setattr(changes, "open_cached", Bundle.open)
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
    assert shares[0] < call_site.MIN_REMAINING_SHARE * location["share"] < shares[1]


def test_a_function_explains_no_more_than_the_signal_changed(tmp_path: Path) -> None:
    case = Case.create(tmp_path, "Worse?", Subject())
    ((base, _),) = pairs = pair_of(case, "healthy", "regexp")
    rows = [
        replace(row, change="worse", effect=replace(row.effect, shift=0.1))
        for row in costs.rows(pairs, {})
        if row.decides
    ]
    rows = list(changes.publish(case, Answer("worse", ""), "", pairs, rows, tmp_path))
    assert all("mapper.go:48" in row.functions[0] for row in rows)
    for row in (row for row in rows if row.signal in (LATENCY, "cost_cpu")):
        assert row.functions[0].endswith(show(0.1 * base.values[row.signal], "s"))
    assert "mapper.go:48" in changes.interim_results(pairs, tmp_path)[0]


@pytest.mark.parametrize(("created", "compared"), [(3, True), (100, False)])
def test_the_p99_of_cold_channels_is_not_compared(
    tmp_path: Path, created: int, compared: bool
) -> None:
    case, verdict = Case.create(tmp_path, "Worse?", Subject()), incidents.verdict("healthy")
    verdict["signals"]["channel_metadata_created"]["value"] = created
    engine.adopt(case, Side.CONTROL, "", Bundle.open(recorded("healthy")), verdict)
    assert (TAIL in case.document.trials[0].runs[0].values) is compared


def planted(root: Path) -> Path:
    """Copy the healthy recording as other code, with a new function that has 10 % of the CPU."""
    copied("healthy", root)
    for file in root.glob("pprof/*-cpu.pb.gz"):
        profile = pprof.parse(gzip.decompress(file.read_bytes()))
        names = len(profile.string_table)
        profile.string_table.extend([f"{MODULE}pkg/p.derive".encode(), b"pkg/p/key.go"])
        profile.function.add(id=10**6, name=names, filename=names + 1)
        profile.location.add(id=10**6).line.add(function_id=10**6, line=24)
        tenth = [sum(sample.value[n] for sample in profile.sample) // 9 for n in (0, 1)]
        profile.sample.add(location_id=[10**6], value=tenth)
        file.write_bytes(gzip.compress(profile.SerializeToString()))
    prints = json.loads((root / "fingerprint.json").read_text())
    prints["derived"]["image_digest"] = "sha256:other"
    (root / "fingerprint.json").write_text(json.dumps(prints))
    return root


def test_a_run_carries_its_reference_and_shows_what_changed(tmp_path: Path) -> None:
    before, run = copied("healthy", tmp_path / "before"), planted(tmp_path / "run")
    (run / summary.REFERENCE).write_bytes(cached_summary(before))
    assert not redaction.redact_tree(run / "references")["redactions"]
    manifest.reseal(run)
    shutil.rmtree(before)
    verdict, alone = verdict_of(run), incidents.verdict("healthy")
    assert (verdict["category"], verdict["confidence"]) == ("healthy", alone["confidence"])
    assert [f["line"] for f in verdict["findings"][:1]] == [24]
    assert_snapshot("changed-function", terminal_output.verdict_rows(verdict, run="e5b5"))
    report.write_all(Bundle.open(run), verdict, run)
    assert all("p.derive" in (run / name).read_text() for name in (report.SUMMARY, report.PAGE))
    fixed = analyze(Bundle.open(recorded("healthy")), Bundle.open(run))
    assert [f["change"] < 0 for f in fixed["changes"]["functions"]] == [True]
    assert fixed["findings"] == alone["findings"]


def test_the_summary_of_a_run_is_kept_but_an_untrusted_one_is_not_trusted(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    run = copied("healthy", tmp_path / "run")
    (run / evidence_files.COSTS).write_text("{}")
    first = cached_summary(run)
    assert summary.decoded(first)
    monkeypatch.delattr(summary, "summarize")
    assert cached_summary(run) == first


def test_a_run_without_a_reference_has_its_largest_consumers_and_a_short_output() -> None:
    verdict = incidents.verdict("healthy")
    largest = [site for site in verdict["code_locations"] if site["kind"] == "cpu"]
    assert (
        len(terminal_output.lines(terminal_output.verdict_rows(verdict, report="page")))
        <= terminal_output.LINES
    )
    _, rows = changes_text.shown(verdict)
    assert len(rows[1:]) == len(largest) == 3
    assert all(f".go:{site['line']}" in str(rows) for site in largest)


def test_real_runs_of_one_build_have_no_changed_function() -> None:
    one, other = (Bundle.open(recorded(f"users-4000-for-{n}s")) for n in (20, 5))
    compared = comparison.compare([summary.summarize(one)], [summary.summarize(other)])
    assert {total.kind for total in compared.totals} >= {"cpu", "allocations", "heap"}
    assert compared.changes == []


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
        assert Metrics.from_bundle(Bundle.open(root)).idle_rate(family) is None
        (root / "metrics/idle" / node).mkdir(parents=True)
        for time, when in ((1_800_000_000_000, "-before"), (1_800_000_004_000, "")):
            scrape = gzip.compress((root / f"metrics/{node}{when}.prom").read_bytes())
            (root / f"metrics/idle/{node}/{time}.prom.gz").write_bytes(scrape)
        manifest.reseal(root)
    metrics = Metrics.from_bundle(Bundle.open(root))
    grown = sum(metrics.increase(node, family)[0] for node in metrics.bundle.nodes)
    assert metrics.idle_rate(family) == pytest.approx(grown / 4)
