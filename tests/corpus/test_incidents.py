"""The recorded incidents: right class, node and cause, cited, reproducible, honest about gaps."""

from __future__ import annotations

from pathlib import Path

import pytest
from tests.corpus.test_findings import EXPLAINED
from tests.support import incidents, snapshots
from tests.support.citations import citations, verify_citation
from tests.support.incidents import copied, in_full, mostly_in_full, recorded
from tools.accuracy import code_score, score
from tools.stress import robustness

from wktriage import redaction
from wktriage.bundle import clocks, collected, fingerprint, manifest
from wktriage.bundle.bundle import Bundle
from wktriage.core.declarations import problem
from wktriage.core.json_files import read_object
from wktriage.core.tables import TABLE
from wktriage.diagnosis.document import Verdict
from wktriage.diagnosis.text import LIKELY
from wktriage.diagnosis.verdict_files import decode, dump
from wktriage.incidents import library
from wktriage.redaction import redact_tree
from wktriage.report.text import terminal_output
from wktriage.request import scenarios
from wktriage.verdict.classification import verdict_of
from wktriage.verdict.wording.templates import say

ROOT = Path(__file__).resolve().parents[2] / "incidents"
OWN, SHARED = score.cases(ROOT), score.cases(ROOT / "shared")
LABELS = {incident.bundle: incident for incident in library.list_incidents(ROOT)}
CASES = {case.name: case for case in (*OWN, *SHARED)}
OF_WKBENCH = {name for name in scenarios.names() if scenarios.load(name).wkbench}
#: One of a kind: what is left of a bundle is the same for all. Only the kernel's counters show
#: broken connections, and they are not left. WuKongIM's script only runs dev-sim.
OF_DEV_SIM = [case for case in OWN if LABELS[case.name].scenario not in OF_WKBENCH]
#: Without window.json, the window begins with the first counters, which one restart comes before.
#: A requested fault is only known from the files of the verifying client.
NEED_MORE = ("severed3", "routes-after-restart", "fault-restart")
KINDS = {(c.label, c.components): c.name for c in OF_DEV_SIM if c.name not in NEED_MORE}
PLAIN = [*KINDS.values(), "freeze1"]
#: WuKongIM's script records neither other programs on the host nor a quota that is set later.
BEYOND_PLAIN = ("s20261124-11", "quotaall")
#: make test judges an incident of each category, and of each kind of defect in the code.
OF_A_CATEGORY = {case.label: case.name for case in OWN}
USUAL = {*OF_A_CATEGORY.values(), "mutex", "regexp", "heapleak", "deadlock", "append-timer"}
USUAL |= {"p01", "commitwin", "hot-channel", "refused", "busy3"}  # other tests need their verdicts
USUAL.add("fault-restart")
DOCUMENTS = {
    "manifest.json": manifest.Manifest,
    "fingerprint.json": fingerprint.Fingerprint,
    "window.json": collected.Window,
    "clocks.json": clocks.Clocks,
    "redaction.json": redaction.Redactions,
}


def check(name: str, verdict: Verdict, layout: str = "") -> None:
    """Compare a verdict with the label, and with the cause that is known from this incident."""
    case = CASES[name]
    assert case.accepts(verdict["category"])
    if case.nodes:
        assert set(verdict["nodes"]) == set(case.nodes)
    if cause := EXPLAINED.get(name + layout):
        assert [c["element"] for c in verdict["causes"] if c["result"] == "cause"] == [cause]


@pytest.mark.parametrize("name", mostly_in_full(CASES, USUAL))
def test_verdict_is_right_cited_and_proposes_a_command(name: str) -> None:
    verdict = incidents.verdict(name)
    bundle = Bundle.open(recorded(name))
    assert [w for c in citations(verdict) if (w := verify_citation(bundle, c))] == []
    check(name, verdict)
    decode(verdict, name)
    label, places = LABELS[name], verdict["code_locations"]
    accused = [place for place in places if place["is_cause"]]
    if label.functions or label.error:
        # A large consumer on a full host is only worth a look.
        suspects = places[:3] if label.label == "local_capacity" else accused
        assert code_score.rank(suspects, label) is not None
    else:
        assert accused == []
    assert all(reason["citations"] for reason in verdict["reasons"])
    nothing_to_do = verdict["category"] == "healthy" and not verdict["findings"]
    assert (verdict["next_experiment"]["command"] is None) == nothing_to_do
    if label.nodes and not label.functions and not label.error:
        assert verdict["findings"] == []


@pytest.mark.parametrize("name", mostly_in_full(CASES, USUAL))
def test_the_output_is_short_and_matches_its_snapshot(name: str) -> None:
    rows = terminal_output.verdict_rows(
        incidents.verdict(name), run=name, report=f"wktriage open {name}"
    )
    assert len(snapshots.lines(row for row in rows if row[0] != TABLE)) <= terminal_output.LINES
    snapshots.assert_snapshot(name, rows)


def test_a_finding_that_the_headline_quotes_is_shown_once() -> None:
    verdict = incidents.verdict("users-250-for-20s")
    text = verdict["findings"][0]["text"]
    verdict["headline"] = say("healthy", no_leak_check=[], count=1, first=text)
    assert sum(text in shown for _, shown in terminal_output.verdict_rows(verdict)) == 1


@pytest.mark.parametrize("name", mostly_in_full(CASES, USUAL))
def test_recorded_files_are_of_their_types(name: str) -> None:
    root = recorded(name)
    for file, kind in DOCUMENTS.items():
        if (root / file).exists():
            assert problem(read_object(root / file), kind) is None, file
    for file in collected.ROWS:
        if (root / file).exists():
            assert collected.check_rows(root / file) is None, file


@pytest.mark.parametrize("name", mostly_in_full(PLAIN, ("freeze1", *BEYOND_PLAIN)))
def test_what_the_plain_layout_leaves_is_enough(name: str, tmp_path: Path) -> None:
    bundle = copied(name, tmp_path / "b")
    robustness.plain(bundle)
    verdict = verdict_of(bundle)
    if name in BEYOND_PLAIN and not CASES[name].accepts(verdict["category"]):
        assert verdict["symptom"]["kind"] == "capacity"
        assert verdict["confidence"] < robustness.CONFIDENT
    else:
        check(name, verdict, "/plain")


@pytest.mark.parametrize("name", ["p01", in_full("slowvol2"), in_full("delivery-off")])
def test_neither_moving_nor_redaction_changes_a_verdict(name: str, tmp_path: Path) -> None:
    bundle = copied(name, tmp_path / "renamed and moved")
    assert dump(verdict_of(bundle)) == dump(incidents.verdict(name))
    redact_tree(bundle)
    manifest.reseal(bundle)
    verdict = verdict_of(bundle)
    for key in ("category", "component", "nodes", "confidence", "hypothesis", "since"):
        assert verdict[key] == incidents.verdict(name)[key], key


def test_refused_setting_is_quoted_first_and_taken_away() -> None:
    verdict = incidents.verdict("refused")
    first, experiment = verdict["reasons"][0], verdict["next_experiment"]
    assert "unknown config env: WK_CLUSTER_COMMIT_WINDOW" in first["text"]
    assert first["citations"][0]["file"].startswith("logs/")
    assert (experiment["variable"], experiment["to"]) == ("WK_CLUSTER_COMMIT_WINDOW", "not set")
    assert "--node-env WK_CLUSTER_COMMIT_WINDOW=unset" in (experiment["command"] or "")


def test_client_limit_gates_the_servers() -> None:
    verdict = incidents.verdict("c02")
    assert "client_is_the_limit" in [s["id"] for s in verdict["hard_stops"]]
    assert verdict["fix_eligibility"]["code_change_needed"] == "no"


def test_paused_node_is_dated_by_evidence_and_not_before() -> None:
    # The pause was injected 46.2 s after the first status sample, at 06:06:24.5.
    assert incidents.verdict("p01")["since_not_before"] <= "2026-11-24T06:06:24.600Z"
    assert incidents.verdict("p01")["since"] >= "2026-11-24T06:06:24.500Z"


def test_a_full_host_is_only_a_possible_cause_of_failed_sends() -> None:
    # It may hide another: most full hosts only make messages late.
    assert incidents.verdict("busy3")["confidence"] < LIKELY
