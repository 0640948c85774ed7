"""The folder of WuKongIM's own gate is judged by its thresholds, and says who is at fault.

The recordings are two real runs at 30 sends/s: a green one, and one with a lock in
submitSendBatchLane whose holder sleeps. They are trimmed to the files and metrics that are read.
"""

from __future__ import annotations

import hashlib
import json
import re
import shutil
import tarfile
import zipfile
from collections.abc import Callable
from pathlib import Path

import pytest
from tests.support import schemas, snapshots
from tests.support.citations import citations, verify_citation
from tests.support.incidents import in_full, wktriage
from tests.support.wrappings import FIXTURES

from wktriage.bundle import manifest
from wktriage.bundle.bundle import Bundle
from wktriage.bundle.files import EvidenceFiles
from wktriage.bundle.readers import gate as gate_reader
from wktriage.core import versions
from wktriage.core.errors import UsageError
from wktriage.diagnosis import scrapes
from wktriage.diagnosis.document import Verdict
from wktriage.importers import gate
from wktriage.importers.archive import open_input
from wktriage.report.text import terminal_output
from wktriage.verdict.classification import analyze, verdict_of

Edit = tuple[str, str, str]
"""Files (a glob), a regular expression in them, and what replaces it."""

RED: Edit = ("gate/local-step.json", '"clean"', '"product_failure"')
BREACH: Edit = ("gate/report/final.json", '"hot": 0', '"hot": 1')
LOST_PACE: Edit = (
    "gate/logs/coordinator.log",
    "outcome=operator_stop",
    "outcome=harness_invalid coordinator_code=grant grant_failure_code=delivery",
)


@pytest.fixture(scope="module")
def recorded(tmp_path_factory: pytest.TempPathFactory) -> Path:
    folder = tmp_path_factory.mktemp("gate")
    with tarfile.open(FIXTURES / "load-tools/gate.tar.xz") as packed:
        packed.extractall(folder)
    return folder


@pytest.fixture(scope="module")
def green(recorded: Path) -> Bundle:
    with open_input([recorded / "green"], recorded.parent / "gate-runs") as folder:
        return Bundle.open(folder)


@pytest.fixture
def folder(recorded: Path, tmp_path: Path) -> Path:
    """A copy of the green run's folder."""
    return Path(shutil.copytree(recorded / "green/artifacts", tmp_path / "artifacts"))


def analyzed(*paths: Path) -> Verdict:
    with open_input(paths) as bundle:
        return verdict_of(bundle)


def edit(root: Path, *edits: Edit) -> None:
    for files, pattern, replacement in edits:
        for file in list(root.glob(files)) or [root / files]:
            text, count = re.subn(pattern, replacement, file.read_text())
            assert count, (file, pattern)
            file.write_text(text)


def test_a_green_run_is_healthy_although_it_misses_our_own_limit(green: Bundle) -> None:
    verdict = analyze(green)
    assert float(verdict["signals"]["send_server_latency_mean"]["value"] or 0) > 0.25
    assert (verdict["category"], verdict["gate"]["at_fault"]) == ("healthy", "nobody")
    assert verdict["signals"]["deliveries_repeated_ratio"]["value"] is None, "its load is unknown"
    snapshots.assert_snapshot("gate-green", terminal_output.verdict_rows(verdict))


def test_a_lock_gets_its_line_and_what_changed(recorded: Path, green: Bundle) -> None:
    with open_input([recorded / "lock"]) as root:
        verdict = analyze(bundle := Bundle.open(root), green)
        assert not any(verify_citation(bundle, each) for each in citations(verdict))
    schemas.validate("verdict", verdict)
    assert verdict["gate"]["at_fault"] == "servers"
    assert verdict["code_locations"][0]["function"].endswith("submitSendBatchLane")
    assert not verdict["deliveries"]["miscounts"], "its retries are no lost deliveries"
    rows = (row for row in terminal_output.verdict_rows(verdict) if row[0] != "compared")
    snapshots.assert_snapshot("gate-lock", rows)


CAUSES: dict[str, tuple[str, list[Edit]]] = {
    "gate_hot_creations": (
        "load_generator",
        [("gate/report/*", r'("hot_sendack": \{\s*"p99": )\d+', r"\g<1>400000000")],
    ),
    "gate_worker_late": ("load_generator", [LOST_PACE]),
    "gate_slow_clients": (
        "load_generator",
        [
            BREACH,
            ("gate/report/final.json", r'(?s)(pending_to_write.*?"sum_nanos": )', r"\g<1>20"),
            ("gate/metrics/*", r"(cpu_busy_percent) .*", r"\1 50"),
        ],
    ),
    "gate_starved": ("machine", [LOST_PACE, ("gate/metrics/*", r"(busy_percent) .*", r"\1 100")]),
    "gate_standstill": (
        "machine",
        [
            BREACH,
            (
                "metrics/node2-before.prom",
                r'(admission.*reactor_0",priority="low".*) \d+',
                r"\1 1723",
            ),
        ],
    ),
    "exited": ("servers", [("gate/evidence/process*", "service-2\ttrue", "service-2\tfalse")]),
}
"""Who is at fault for a cause, and the marks that it leaves in the green run's bundle."""


@pytest.mark.parametrize("cause", CAUSES)
def test_a_cause_says_who_is_at_fault(cause: str, green: Bundle, tmp_path: Path) -> None:
    root, (party, edits) = Path(shutil.copytree(green.root, tmp_path / "run")), CAUSES[cause]
    edit(root, RED, *edits)
    manifest.reseal(root)
    verdict = verdict_of(root)
    assert [each["element"] for each in verdict["causes"] if each["result"] == "cause"] == [cause]
    assert verdict["nodes"] == ["wk-node2"] * (cause in ("gate_standstill", "exited"))
    assert verdict["gate"]["at_fault"] == party
    assert bool(verdict["gate"]["disagreement"]) is (party != "servers")


@pytest.mark.parametrize("edits", [[RED], [RED, BREACH]], ids=["no reason", "one breach"])
def test_a_red_gate_without_a_sign_is_neither_healthy_nor_blamed_on_creating_channels(
    edits: list[Edit], green: Bundle, tmp_path: Path
) -> None:
    root = Path(shutil.copytree(green.root, tmp_path / "run"))
    edit(root, *edits, ("gate/metrics/*", r"(cpu_busy_percent) .*", r"\1 50"))
    manifest.reseal(root)
    verdict = verdict_of(root)
    assert verdict["category"] != "healthy"
    assert verdict["gate"]["at_fault"] == "unknown"
    assert "create" not in [step["name"] for step in verdict["walk"]]


def account(green: Bundle, tmp_path: Path, *edits: Edit) -> gate_reader.GateRun:
    """Return what the gate says about the green run after these edits to its files."""
    edit(Path(shutil.copytree(green.root / "gate", tmp_path / "gate")), *edits)
    run = gate_reader.read(EvidenceFiles(tmp_path))
    assert run is not None
    return run


@pytest.mark.parametrize(
    "change",
    [
        ("report/final.json", "operator_stop", "product_failure"),
        ("report/final.json", '"unexpected_exit": false', '"unexpected_exit": true'),
        ("report/qualification.json", '"terminal": false', '"outcome": "harness_invalid"'),
        ("logs/coordinator.log", "operator_stop", "product_failure"),
        ("local-step.json", 'interrupted": false', 'interrupted": true'),
        ("local-step.json", 'io_evidence_complete": true', 'io_evidence_complete": false'),
        ("evidence/process*", "worker-2\ttrue", "worker-2\tfalse"),
    ],
)
def test_a_failure_in_any_file_counts(change: Edit, green: Bundle, tmp_path: Path) -> None:
    assert account(green, tmp_path, change).failure


def test_a_loss_that_only_the_log_has_is_a_contradiction(green: Bundle, tmp_path: Path) -> None:
    run = account(green, tmp_path, ("logs/coordinator.log", '"losses":0', '"losses":2'))
    assert gate_reader.COORDINATOR_LOG in run.contradicting_files()


def limits(operation: str, **milliseconds: int) -> Edit:
    text = json.dumps({name: limit * 10**6 for name, limit in milliseconds.items()})
    return "report/*", rf'("{operation}": )\{{\s*"p99"[^}}]*\}}', rf"\1{text}"


def seal(folder: Path) -> None:
    """Write the gate's list of checksums again."""
    (folder / gate.CHECKSUMS).unlink()
    files = {file.relative_to(folder): file.read_bytes() for file in folder.rglob("*.*")}
    lines = (f"{hashlib.sha256(data).hexdigest()}  {name}\n" for name, data in files.items())
    (folder / gate.CHECKSUMS).write_text("".join(lines))


@pytest.mark.parametrize(("limit", "category"), [(1000, "healthy"), (400, "cold_start")])
def test_a_current_gate_run_is_analyzed_by_its_p95(limit: int, category: str, folder: Path) -> None:
    """Its server rebuilds presence routes, and its folder has files that we don't read."""
    nested = '"latency_gate": {"schema_version": "wukongim/chat-lifecycle-latency-gate/v3"},'
    family = versions.PRESENCE_RECOVERY.families[0]
    recovery = f"# HELP {family} x\n# TYPE {family} gauge\n{family} 0\n"
    edit(
        folder,
        ("report/*", "report/v4", "report/v11"),
        ("report/*", "thresholds/v1", "thresholds/v5"),
        ("report/*", '"AboveP99"', '"AboveP95"'),
        ("report/*", r'"verdict": \{', rf"\g<0>{nested}"),
        limits("hot_sendack", p95=limit),
        limits("sync", p95=1000, p999=3000),
        ("metrics/node-*", r"(expiry_index_routes\{.*) \d+", r"\1 9"),
        ("metrics/node-*", r"wukongim_presence_expiry_total\{.*\n", rf"\g<0>{recovery}"),
    )
    (folder / "report/w.json").write_text('{"schema":"wukongim/chat-lifecycle-worker-evidence/v3"}')
    (folder / "evidence/runner.json").write_text('{"$schema": "https://example.org/runner/v2"}')
    seal(folder)
    verdict = analyzed(folder)
    met = {row["signal"]: row["met"] for row in verdict["scenario"]["success_criteria"]}
    assert verdict["category"] == category
    assert (met["gate_hot_over_p95"], met["gate_sync_over_p95"]) == (limit == 1000, True)
    assert met.keys().isdisjoint(("gate_hot_over_p99", "gate_hot_over_p999", "gate_sync_over_p99"))


def test_reports_v4_to_v12_are_known() -> None:
    stated = "wukongim/chat-lifecycle-report/v{}".format
    assert [n for n in range(3, 14) if versions.is_unknown_gate_format(stated(n))] == [3, 13]


def test_a_report_that_lost_a_limit_is_damaged(green: Bundle, tmp_path: Path) -> None:
    run = account(green, tmp_path, limits("hot_sendack", p999=1000))
    assert run.file_problems[gate_reader.FINAL] == "damaged"


def test_a_limit_inside_a_bucket_needs_the_gates_own_count(green: Bundle, tmp_path: Path) -> None:
    inside = limits("hot_sendack", p95=600, p999=1000)
    assert account(green, tmp_path / "uncounted", inside).share_over_limit("hot") is None
    counted = r'\g<0>,"hot_latency":{"limit_nanos":600000000,"above_limit":%d}'
    cuts = [
        ("logs/coordinator.log", f'"cut":"{kind}"', counted % count)
        for kind, count in (("qualification", 10), ("terminal", 14))
    ]
    run = account(green, tmp_path, inside, *cuts)
    assert run.share_over_limit("hot") == 4 / run.latencies("hot").count


def newer(file: Path) -> None:
    edit(file.parent, (file.name, r"/v\d+", "/v99"))


def cut_off(file: Path) -> None:
    file.write_bytes(file.read_bytes()[:200])


@pytest.mark.parametrize(
    ("name", "damage"),
    [
        ("report/final.json", newer),
        ("evidence/timeline.tsv", Path.unlink),
        ("metrics/host-load-after.prom", cut_off),
        in_full("local-step.json", newer),
        in_full("report/more.json", lambda file: file.write_text('{"schema": "wukongim/more/v1"}')),
        in_full("metrics/node-1-after.prom", lambda file: file.write_text("")),
        in_full("report/qualification.json", Path.unlink),
        in_full("metrics/node-2-after.prom", Path.unlink),
        in_full(gate.CHECKSUMS, cut_off),
    ],
)
def test_an_unusable_file_is_named_and_never_a_pass(
    name: str, damage: Callable[[Path], None], folder: Path
) -> None:
    damage(folder / name)
    verdict = analyzed(folder)
    assert verdict["category"] == "insufficient_evidence"
    assert any(name in text for _, text in terminal_output.verdict_rows(verdict))


def test_the_zip_is_exported_without_tokens_and_data(
    folder: Path, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    known, unknown = "5e" * 32, "c7" * 32
    monkeypatch.setenv("WK_BENCH_WORKER_TOKEN", known)
    monkeypatch.setattr("wktriage.cli.commands.show.runs_dir", lambda: tmp_path / "runs")
    (folder / "logs/worker-1.log").write_text(f"refused {known}\nAuthorization: Bearer {unknown}\n")
    with zipfile.ZipFile(tmp_path / "artifact.zip", "w", strict_timestamps=False) as packed:
        for file in folder.rglob("*"):
            packed.write(file, file.relative_to(tmp_path))
        # This method is refused for any file that is unpacked.
        packed.writestr("artifacts/data/node1/000001.log", "x", zipfile.ZIP_BZIP2)
    wktriage("export", tmp_path / "artifact.zip", "--out", tmp_path / "sent.tar.gz")
    with open_input([tmp_path / "sent.tar.gz"]) as sent:
        texts = {file.name: file.read_text() for file in sent.rglob("*.*")}
    assert "refused" in texts["worker-1.log"]
    assert json.loads(texts["verdict.json"])["gate"]["outcome"] == "clean"
    assert [name for name, text in texts.items() if known in text or unknown in text] == []


def test_explain_reads_the_folder_like_classify(folder: Path, green: Bundle) -> None:
    assert analyze(green)["gate"]["criteria"] in " ".join(wktriage("explain", folder)[1].split())


def test_two_runs_in_one_folder_are_refused(recorded: Path) -> None:
    with pytest.raises(UsageError, match="green/artifacts/, lock/artifacts/"):
        analyzed(recorded)


def test_of_a_gate_whose_nodes_never_started_the_logs_are_read(tmp_path: Path) -> None:
    files = {"evidence/identity.tsv": "", "logs/service-1.log": "bind: address already in use\n"}
    for name, text in files.items():
        (tmp_path / name).parent.mkdir()
        (tmp_path / name).write_text(text)
    assert "already in use" in analyzed(tmp_path)["headline"]


def test_standalone_scrapes_in_any_order_give_the_stages_of_the_run(
    folder: Path, green: Bundle
) -> None:
    with open_input(sorted(folder.glob("metrics/node-*"))) as root:
        times = scrapes.from_standalone_files(bundle := Bundle.open(root))
        snapshots.assert_snapshot("scrapes", terminal_output.verdict_rows(analyze(bundle)))
    assert (len(times.nodes), times.since_start) == (3, [])
    in_run = analyze(green)["signals"]["append_mean"]["value"]
    assert times.stages["append"].mean == pytest.approx(in_run, rel=1e-4)


def test_scrapes_of_two_processes_are_not_subtracted(recorded: Path, tmp_path: Path) -> None:
    (tmp_path / "metrics").mkdir()
    for run, when in (("green", "before"), ("lock", "after")):
        scrape = recorded / f"{run}/artifacts/metrics/node-1-{when}.prom"
        shutil.copy(scrape, tmp_path / f"metrics/{when}.prom")
    with open_input([tmp_path]) as root:
        assert scrapes.from_standalone_files(Bundle.open(root)).since_start == ["wk-node1"]


def commits(seconds: int, count: int, node: int | None = None) -> str:
    family = "wukongim_storage_commit_batch_duration_seconds"
    labels = 'store="message",stage="commit",result="ok"' + (f',node_id="{node}"' if node else "")
    return f"{family}_sum{{{labels}}} {seconds}\n{family}_count{{{labels}}} {count}\n"


STARTED = "process_start_time_seconds 1700000000\nprocess_cpu_seconds_total 900\n"
OTHER_TIMER = "wukongim_a_seconds_sum 900\nwukongim_a_seconds_count 1\n"
BEFORE, AFTER = commits(10, 10, node=1), commits(40, 20, node=1)


@pytest.mark.parametrize(
    ("texts", "means", "unused"),
    [
        pytest.param([commits(400, 20), commits(25, 25)], [1, 20], [], id="a sum fell"),
        pytest.param([STARTED + BEFORE, AFTER], [3], [], id="the later is an excerpt"),
        pytest.param([BEFORE, STARTED + OTHER_TIMER + AFTER], [3], [], id="the earlier is one"),
        pytest.param([BEFORE + AFTER], [3], [], id="two moments in a file"),
        pytest.param([BEFORE + commits(40, 20, node=2)], [1, 2], [], id="two nodes in a file"),
        pytest.param([STARTED + AFTER, commits(1, 30, node=1)], [2], ["002-1.prom"], id="no pair"),
    ],
)
def test_scrapes_are_paired_by_node_and_shared_series(
    texts: list[str], means: list[int], unused: list[str], tmp_path: Path
) -> None:
    for number, text in enumerate(texts):
        (tmp_path / f"{number}.prom").write_text(text)
    with open_input([tmp_path]) as root:
        times = scrapes.from_standalone_files(bundle := Bundle.open(root))
        (timer,) = times.timers
        assert verify_citation(bundle, timer.citation) is None
        shown = str(list(terminal_output.verdict_rows(analyze(bundle))))
    assert (sorted(timer.by_node.values()), times.unused) == (means, unused)
    assert all(name in shown for name in unused)


def test_a_workers_panic_is_shown_with_its_log_in_the_artifact(folder: Path) -> None:
    shutil.copy(FIXTURES / "go/panic.log", folder / "logs/worker-2.log")
    edit(folder, ("evidence/process*", "worker-2\ttrue", "worker-2\tfalse"))
    edit(folder, ("local-step.json", '"clean"', '"insufficient_evidence"'))
    verdict = analyzed(folder)
    assert "main.go:4" in verdict["gate"]["fault"]
    assert "logs/worker-2.log" in str(verdict["next_experiment"]["action"])


def test_lost_messages_are_not_sent_to_look_for_waits(green: Bundle, tmp_path: Path) -> None:
    root = Path(shutil.copytree(green.root, tmp_path / "run"))
    edit(root, RED, ("gate/report/final.json", '"losses": 0', '"losses": 3'))
    manifest.reseal(root)
    step = verdict_of(root)["next_experiment"]
    assert (step["command"], "logs/node" in str(step["action"])) == (None, True)


def test_a_reference_without_its_result_is_not_called_red(green: Bundle, tmp_path: Path) -> None:
    root = Path(shutil.copytree(green.root, tmp_path / "run"))
    cut_off(root / "gate/local-step.json")
    assert "local-step.json" in analyze(green, Bundle.open(root))["gate"]["changed"]


def test_an_error_about_the_reference_says_so(green: Bundle, tmp_path: Path) -> None:
    (tmp_path / "local-step.json").write_text("{}")
    with pytest.raises(UsageError, match=r"be the reference.*timeline"):
        wktriage("classify", green.root, "--reference", tmp_path)
