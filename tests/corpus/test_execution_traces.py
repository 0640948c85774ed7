"""Real execution traces, loose or in a run, get their line, their screen and their picture.

The fixture has the first generation, one second, of each of three nodes at 100 messages/s.
"""

from __future__ import annotations

import dataclasses
import json
import lzma
import re
import shutil
from collections.abc import Callable
from functools import cache
from itertools import pairwise
from pathlib import Path

import pytest
from click.testing import CliRunner
from msgspec.structs import replace
from tests.support import incidents, schemas, snapshots
from tests.support.citations import citations, verify_citation
from tests.support.wrappings import FIXTURES, real
from tools.accuracy import path_score

from wktriage import redaction
from wktriage.bundle import comparability, layout, manifest
from wktriage.bundle.bundle import Bundle
from wktriage.bundle.message_paths import traced
from wktriage.cli import main
from wktriage.core.budget import Budget
from wktriage.diagnosis.findings import comparison, summary
from wktriage.diagnosis.findings.finding import WAITS
from wktriage.diagnosis.findings.traced import TracedPair, covers
from wktriage.importers import standalone
from wktriage.importers.archive import unpack_bundle
from wktriage.plugin_support.exit_codes import exit_code
from wktriage.profiles import critical_path, execution_trace, timelines
from wktriage.report.html import page, waterfall
from wktriage.report.text import terminal_output, verdict_text
from wktriage.report.text.changes import heading
from wktriage.trials.decisions.waits import within_pair
from wktriage.verdict import changes
from wktriage.verdict.classification import analyze

Opened = Callable[..., Bundle]


@pytest.fixture(scope="module")
def folder(tmp_path_factory: pytest.TempPathFactory) -> Path:
    return unpack_bundle(FIXTURES / "traces.tar.xz", tmp_path_factory.mktemp("traces") / "all")


@pytest.fixture(scope="module")
def opened(folder: Path, tmp_path_factory: pytest.TempPathFactory) -> Opened:
    @cache
    def bundle(*names: str | Path) -> Bundle:
        target = tmp_path_factory.mktemp("bundle")
        given = [folder / name for name in names]
        return Bundle.open(standalone.to_bundle(given, target), Budget(seconds=float("inf")))

    return bundle


def test_each_label_gets_its_answer_and_no_tick_is_blamed(folder: Path, opened: Opened) -> None:
    for row in map(json.loads, (folder / "labels.jsonl").read_text().splitlines()):
        label = path_score.TraceLabel(row["traces"], row["reference"], row["functions"])
        now, before = opened(label.traces), opened(label.reference)
        result, _, ticks, unknown, _ = path_score.ours(now, before, label)
        assert result == "right"
        assert float(ticks.rstrip("%")) < 1
        assert float(unknown.rstrip("%")) < 10
        verdict = analyze(now, before)
        assert exit_code(verdict) == (3 if label.functions else 4)
        assert not any(verify_citation(now, citation) for citation in citations(verdict))
        snapshots.assert_snapshot(f"traces-{label.traces}", terminal_output.verdict_rows(verdict))


def test_traces_of_three_hosts_get_the_answer_of_one_host(
    opened: Opened, monkeypatch: pytest.MonkeyPatch
) -> None:
    one_host, reference = opened("localfirst"), opened("unchanged")
    expected, read = analyze(one_host, reference), execution_trace.read
    clocks = iter([(0, 0), (10**15, 50_000_000), (10**12, -50_000_000)])

    def read_on_another_host(data: bytes, room: float) -> execution_trace.Trace:
        trace, (uptime, error) = read(data, room), next(clocks)
        for state in (state for each in trace.goroutines.values() for state in each):
            state.time += uptime
        start, end, booted = trace.start + uptime, trace.end + uptime, trace.booted - uptime + error
        return dataclasses.replace(trace, start=start, end=end, booted=booted)

    monkeypatch.setattr(execution_trace, "read", read_on_another_host)
    verdict = analyze(Bundle.open(one_host.root, Budget(seconds=float("inf"))), reference)
    assert verdict["findings"][0]["function"] == expected["findings"][0]["function"]
    assert verdict["critical_path"]["journeys"][0]["unknown_share"] < 0.1
    assert 0 < (verdict["critical_path"]["clock_uncertainty"] or 0) < 0.0001
    snapshots.assert_snapshot("traces-three-hosts", terminal_output.verdict_rows(verdict))


def test_traffic_without_the_known_handler_is_an_unrecognized_version(
    folder: Path, opened: Opened, run_with: Opened, tmp_path: Path
) -> None:
    data = (folder / "unchanged/node1.trace").read_bytes()
    (tmp_path / "node1.trace").write_bytes(data.replace(b"OnSendBatch", b"OnSendGroup"))
    for name, bundle in (("alone", opened(tmp_path)), ("in-a-run", run_with(str(tmp_path)))):
        verdict = analyze(bundle)
        assert verdict["critical_path"]["version_recognized"] is False
        snapshots.assert_snapshot(
            f"traces-unrecognized-{name}", terminal_output.verdict_rows(verdict)
        )


@pytest.mark.parametrize("build", ["unchanged", "commitlinger", "localfirst"])
def test_traces_of_only_some_nodes_give_no_all_clear_and_no_upper_bound(
    opened: Opened, build: str
) -> None:
    now, before = (opened(f"{n}/node1.trace", f"{n}/node2.trace") for n in (build, "unchanged"))
    rows = terminal_output.verdict_rows(analyze(now, before))
    snapshots.assert_snapshot(f"traces-two-nodes-{build}", rows)


def test_a_fixed_defect_is_a_gain(opened: Opened) -> None:
    verdict = analyze(opened("unchanged"), opened("commitlinger"))
    assert not verdict["findings"]
    snapshots.assert_snapshot("traces-gain", terminal_output.verdict_rows(verdict))


def test_paths_cross_the_nodes_and_add_up(opened: Opened) -> None:
    verdict = analyze(bundle := opened("unchanged"))
    sends, deliveries = verdict["critical_path"]["journeys"]
    files = bundle.root.glob("traces/*")
    followed, _ = critical_path.follow(
        timelines.connected({f.stem: execution_trace.read(f.read_bytes()) for f in files})
    )
    for journey in (sends, deliveries):
        paths = followed[journey["journey"]]
        assert len(paths) == pytest.approx(100, abs=5)
        assert all(a.end == b.start for path in paths for a, b in pairwise(path.pieces))
        assert max(len({piece.node for piece in path.pieces}) for path in paths) == 3
        lines = sum(line["now"]["typical"] for line in journey["lines"])
        assert lines == pytest.approx(journey["now"]["typical"], rel=1e-4)
    assert any(
        finding["function"].endswith("Coordinator).collect") for finding in verdict["findings"]
    )
    snapshots.assert_snapshot("traces-alone", terminal_output.verdict_rows(verdict))


def test_the_command_draws_both_sides_and_links_each_piece(folder: Path, tmp_path: Path) -> None:
    given = [folder / "commitlinger", "--reference", folder / "unchanged", "--out", tmp_path]
    CliRunner().invoke(main.group, ["classify", *map(str, given)], catch_exceptions=False)
    html = (tmp_path / "report.html").read_text()
    assert html.count('title="node2"') == 8
    links = set(re.findall(r'href="#(path-[\w-]+)"', html))
    assert len(links) > 10
    assert html.count(">other functions<") == 2, "one row for sends, and one for deliveries"
    assert links <= set(re.findall(r'<tr id="([\w-]+)"', html))
    schemas.validate("verdict", json.loads((tmp_path / "verdict.json").read_text()))


def test_names_in_a_trace_are_escaped(folder: Path, opened: Opened, tmp_path: Path) -> None:
    data = (folder / "unchanged/node1.trace").read_bytes()
    (tmp_path / "trace?seconds=4").write_bytes(data.replace(b"collectBatch", b"<img src=xy>"))
    html = page.render(opened(tmp_path), analyze(opened(tmp_path)))
    assert "&lt;img" in html
    assert "<img src" not in html


def test_a_cut_trace_ends_the_paths_and_the_comparison(
    folder: Path, opened: Opened, tmp_path: Path
) -> None:
    shutil.copytree(folder / "equal", tmp_path, dirs_exist_ok=True)
    (tmp_path / "node3.trace").write_bytes((tmp_path / "node3.trace").read_bytes()[:99_999])
    assert not analyze(opened("unchanged"), opened(tmp_path))["findings"]
    verdict = analyze(opened(tmp_path), opened("unchanged"))
    snapshots.assert_snapshot("traces-cut", terminal_output.verdict_rows(verdict))


def test_traces_of_different_times_say_so(opened: Opened) -> None:
    mixed = opened("unchanged/node1.trace", "equal/node2.trace", "localfirst/node3.trace")
    snapshots.assert_snapshot(
        "traces-in-turn", terminal_output.verdict_rows(analyze(mixed, opened("unchanged")))
    )


def test_another_load_is_not_compared(opened: Opened) -> None:
    usual = traced(opened("unchanged"))
    assert TracedPair(replace(usual, rate=2 * usual.rate), usual).mismatch == "load"


def test_a_trace_beyond_the_budget_is_unknown(opened: Opened) -> None:
    found = traced(Bundle.open(opened("equal/node1.trace").root, Budget(megabytes=1)))
    assert (list(found.unread), found.costs) == (["node1"], {})


def test_another_program_has_no_messages(opened: Opened, tmp_path: Path) -> None:
    data = lzma.decompress((FIXTURES / "go-trace/go1.25.trace.xz").read_bytes())
    (tmp_path / "trace.out").write_bytes(data)
    snapshots.assert_snapshot(
        "traces-foreign", terminal_output.verdict_rows(analyze(opened(tmp_path)))
    )


def test_a_real_pair_votes_for_the_planted_wait_only(opened: Opened) -> None:
    base, equal, head = (traced(opened(name)) for name in ("unchanged", "equal", "commitlinger"))
    assert [wait.position for wait in within_pair(base, head)] == ["coordinator.go:504"]
    assert not within_pair(base, equal)


def test_a_crash_next_to_traces_comes_first_and_is_no_reference(
    opened: Opened, tmp_path: Path
) -> None:
    (tmp_path / "panic.log").write_text(real("go/panic.log"))
    both = opened("equal/node1.trace", tmp_path)
    assert analyze(both)["headline"] == analyze(opened(tmp_path))["headline"]
    assert comparability.refusals(opened(tmp_path), both)


@pytest.fixture(scope="module")
def run_with(folder: Path, tmp_path_factory: pytest.TempPathFactory) -> Callable[..., Bundle]:
    """The healthy recording, which has the same load, as a build with these traces."""

    @cache
    def run(traces: str, *references: str) -> Bundle:
        root = incidents.copied("healthy", tmp_path_factory.mktemp("run") / "run")
        shutil.copytree(folder / traces, root / layout.TRACES)
        prints = json.loads((root / "fingerprint.json").read_text())
        prints["derived"]["image_digest"] = f"sha256:{traces}"
        (root / "fingerprint.json").write_text(json.dumps(prints))
        files = summary.REFERENCE, summary.OLDEST_REFERENCE
        for file, name in zip(files, references, strict=False):
            (root / file).write_bytes(summary.encoded(summary.summarize(run(name))))
        assert not redaction.redact_tree(root / "references")["redactions"]
        manifest.reseal(root)
        return Bundle.open(root, Budget(seconds=float("inf")))

    return run


def test_a_run_compares_its_path_with_the_one_that_it_carries(run_with: Opened) -> None:
    verdict = analyze(run := run_with("commitlinger", "unchanged"))
    first = verdict["changes"]["functions"][0]
    assert first["function"] == verdict["findings"][0]["function"]
    assert (first["file"], first["wait"]["kind"]) == (
        "pkg/db/internal/commit/coordinator.go",
        "timer",
    )
    assert (exit_code(verdict), exit_code(verdict, "findings")) == (0, 3)
    waits = [site for site in verdict["code_locations"] if site["kind"] in WAITS]
    assert all(site["citations"][0]["file"].endswith(".trace") for site in waits), "no guesses"
    assert len(waterfall.read(run, verdict, None)["send"]) == 4
    schemas.validate("verdict", verdict)
    snapshots.assert_snapshot("traces-in-a-run", terminal_output.verdict_rows(verdict, run="e5b5"))


@pytest.mark.parametrize("latency_rose", [True, False])
def test_a_regression_leads_the_report_of_a_healthy_run(
    run_with: Opened, latency_rose: bool
) -> None:
    verdict = analyze(run := run_with("commitlinger", "unchanged"))
    for cost in verdict["changes"]["costs"]:
        cost["rose"] &= latency_rose
    subject = "delivery" if latency_rose else "collect"
    html = page.render(run, verdict)
    assert '<body class="is-regressed">' in html
    assert subject in html.partition("<h1")[2].partition('class="rest"')[0]
    assert subject in verdict_text.impact(verdict)
    assert subject in terminal_output.lines(terminal_output.verdict_rows(verdict))[0]


def test_what_the_newest_reference_had_too_is_only_drift(run_with: Opened) -> None:
    verdict = analyze(run_with("commitlinger", "commitlinger", "unchanged"))
    assert verdict["findings"]
    assert not verdict["changes"]["functions"]
    rows = dict(terminal_output.verdict_rows(verdict))
    assert "Coordinator).collect" in rows["drift"]
    assert not {"finding", "next"} & rows.keys()


def test_latency_that_rose_comes_before_a_gain(run_with: Opened) -> None:
    before, now = (summary.summarize(run_with(name)) for name in ("commitlinger", "unchanged"))
    now = now._replace(totals={**now.totals, summary.SEND: 0.03})
    found = changes.document(comparison.compare([before], [now]))
    assert [cost["name"] for cost in found["costs"] if cost["rose"]] == [summary.SEND]
    snapshots.assert_snapshot("traces-unexplained", [("compared", heading(found))])


@pytest.mark.parametrize(
    ("send", "delivery", "covered"),
    [(0.013, 0.005, True), (2.0, 0.005, False), (0.013, 2.0, False)],
)
def test_fast_paths_do_not_stand_for_a_slow_window(
    opened: Opened, send: float, delivery: float, covered: bool
) -> None:
    assert covers(traced(opened("unchanged")), send, delivery) is covered


@pytest.mark.parametrize("latency", [[0, 0, []], [-1, 0, []], [1, 0, [-1] * 20], [1e300, 0, []]])
def test_a_reference_with_impossible_paths_is_not_read(run_with: Opened, latency: object) -> None:
    stored = json.loads(summary.encoded(summary.summarize(run_with("unchanged"))))
    stored["paths"]["costs"]["send"]["typical"]["latency"] = latency
    assert summary.decoded(json.dumps(stored).encode()) is None


def test_a_comparison_says_what_makes_its_runs_unlike(run_with: Opened) -> None:
    run = summary.summarize(run_with("unchanged"))
    other = run._replace(paths=None, totals={**run.totals, summary.BACKGROUND_LOAD: 0.6})
    assert comparison.compare([run], [run]).caveats == []
    assert comparison.compare([other], [run]).caveats == [
        "paths_not_compared",
        "other_foreign_load",
    ]


def test_a_reference_without_traces_hides_no_wait(run_with: Opened) -> None:
    verdict = analyze(run_with("commitlinger"), Bundle.open(incidents.recorded("healthy")))
    for cost in verdict["changes"]["costs"]:
        cost["by_function"] = True  # as with samples of goroutines on both sides
    assert "Coordinator).collect" in dict(terminal_output.verdict_rows(verdict))["finding"]
