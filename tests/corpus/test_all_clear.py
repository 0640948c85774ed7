"""Exit code 0 means measured and fine, and missing evidence makes no wrong cause likely."""

from __future__ import annotations

import gzip
import json
import os
import random
import re
from collections.abc import Callable
from pathlib import Path

import pytest
from tests.support import incidents
from tests.support.incidents import copied, in_full, recorded, wktriage
from tools.accuracy import score
from tools.stress import all_clear, robustness
from tools.stress.robustness import EMPTY, FREEZE, FREEZE_LATE, RENAME, RESET, Trial

from wktriage.bundle import manifest
from wktriage.bundle.bundle import Bundle
from wktriage.core.paths import PROJECT
from wktriage.diagnosis import signals
from wktriage.diagnosis.decision import checks, requirements
from wktriage.diagnosis.document import Verdict
from wktriage.diagnosis.signals import families
from wktriage.diagnosis.signals.catalogue import sources
from wktriage.diagnosis.signals.metrics import DELIVERED, FAMILIES
from wktriage.diagnosis.text import LIKELY
from wktriage.plugin_support.exit_codes import exit_code
from wktriage.profiles import pprof
from wktriage.verdict.classification import verdict_of
from wktriage.verdict.wording import templates

FOLDERS = (PROJECT / "incidents", PROJECT / "incidents" / "shared")
CASES = {case.name: case for folder in FOLDERS for case in score.cases(folder)}
Damage = Callable[[Path], None]


def dropped(pattern: str, keep: int = 0) -> Damage:
    """Remove the matching files, but for the first few in each folder."""

    def damage(bundle: Path) -> None:
        files = sorted(path for path in bundle.glob(pattern) if path.is_file())
        assert files
        for file in files:
            if [f for f in files if f.parent == file.parent].index(file) >= keep:
                file.unlink()

    return damage


def cut(name: str) -> Damage:
    """Cut a file inside its last line."""
    return lambda bundle: os.truncate(bundle / name, (bundle / name).stat().st_size - 20)


def renamed(prefix: str, node: str = "node") -> Damage:
    """Rename families in all scrapes, which stay in alphabetical order as a server writes them."""

    def damage(bundle: Path) -> None:
        for file in bundle.glob("metrics/**/*.prom*"):
            if node not in str(file.relative_to(bundle)):
                continue
            packed = file.suffix == ".gz"
            text = gzip.decompress(file.read_bytes()) if packed else file.read_bytes()
            text = text.replace(prefix.encode(), prefix.replace("_", "_new_", 1).encode())
            text = b"".join(sorted(re.split(rb"(?m)^(?=# HELP )", text)))
            file.write_bytes(gzip.compress(text, 0) if packed else text)

    return damage


def forked(bundle: Path) -> None:
    """Give the server another module path of the same length, in every profile."""
    for file in bundle.glob("pprof/**/*.pb.gz"):
        profile = gzip.decompress(file.read_bytes()).replace(b"com/WuKongIM/", b"com/acmecorp/")
        file.write_bytes(gzip.compress(profile, 0))


def embedded(bundle: Path) -> None:
    """Make a fork of the server look like a dependency of some other program."""
    forked(bundle)
    for file in bundle.glob("pprof/**/*.pb.gz"):
        profile = pprof.parse(gzip.decompress(file.read_bytes()))
        for name in {function.filename for function in profile.function}:
            profile.string_table[name] = b"fork@v1.0.0/" + profile.string_table[name]
        file.write_bytes(gzip.compress(profile.SerializeToString(), 0))


def damaged(name: str, damage: Damage, tmp_path: Path) -> Path:
    bundle = copied(name, tmp_path / "bundle")
    damage(bundle)
    manifest.reseal(bundle)
    return bundle


def due(verdict: Verdict) -> set[str | None]:
    return {row["check"] for row in verdict["unknown"] if row["due"]}


@pytest.mark.parametrize(
    ("name", "damage", "check"),
    [
        ("ticker-leak", dropped("pprof/series/*/1*", keep=3), "goroutine_leaks"),
        ("healthy", dropped("pprof/node1-heap.pb.gz"), "heap_leaks"),
        in_full("ticker-leak", dropped("pprof/**/*"), "heap_leaks"),
        ("slowdelivery", renamed("wukongim_delivery"), "deliveries"),
        ("healthy", embedded, "heap_leaks"),
        in_full("ticker-leak", embedded, "goroutine_leaks"),
        ("baseline", dropped("window.json"), "run"),
        ("baseline", dropped("metrics/node2-before.prom"), "sends"),
        ("healthy", dropped("metrics/series/node2/*"), "connections"),
        ("baseline", cut("status.jsonl"), "sends"),
        ("baseline", dropped("logs/*/*"), "logs"),
    ],
)
def test_a_check_that_was_due_and_not_made_is_inconclusive(
    name: str, damage: Damage, check: str, tmp_path: Path
) -> None:
    verdict = verdict_of(damaged(name, damage, tmp_path))
    assert exit_code(verdict) == 4
    assert check in due(verdict)


def test_a_leak_check_is_still_due_in_a_run_that_lost_deliveries(tmp_path: Path) -> None:
    damage = dropped("pprof/node1-heap-before.pb.gz")
    verdict = verdict_of(damaged("rpc-buffer-leak", damage, tmp_path))
    assert (verdict["category"], due(verdict)) == ("delivery_path", {"heap_leaks"})


@pytest.mark.parametrize("name", ["healthy", in_full("rpc-buffer-leak"), in_full("ticker-leak")])
def test_a_fork_gets_the_verdict_of_the_original(name: str, tmp_path: Path) -> None:
    fork, original = verdict_of(damaged(name, forked, tmp_path)), incidents.verdict(name)
    assert (exit_code(fork), fork["headline"]) == (exit_code(original), original["headline"])
    assert fork["code_locations"][0]["file"] == original["code_locations"][0]["file"]


def test_a_file_that_is_not_as_the_manifest_says_forbids_an_all_clear(tmp_path: Path) -> None:
    bundle = copied("baseline", tmp_path / "bundle")
    (bundle / "logs/compose/wk-node2.log").unlink()
    assert exit_code(verdict_of(bundle)) == 4


def test_a_bundle_of_ours_without_its_record_is_not_taken_for_another_tools(tmp_path: Path) -> None:
    bundle = damaged("ticker-leak", dropped("pprof/**/*"), tmp_path)
    for name in ("manifest", "fingerprint", "window", "topology"):
        (bundle / f"{name}.json").unlink()
    assert exit_code(verdict_of(bundle)) == 4


def test_a_renamed_counter_fails_no_healthy_run_and_is_named_everywhere(tmp_path: Path) -> None:
    bundle, out = damaged("baseline", renamed(DELIVERED), tmp_path), tmp_path / "out"
    code, printed = wktriage("classify", bundle, "--out", out)
    verdict = json.loads((out / "verdict.json").read_text())
    assert code == 4
    assert verdict["signals"]["deliveries_per_message"]["value"] is None
    assert verdict["missing_metrics"] == {DELIVERED: ["wk-node1", "wk-node2", "wk-node3"]}
    summary = (out / "summary.md").read_text().replace("\\", "")
    for text in (printed, summary, (out / "report.html").read_text()):
        assert DELIVERED in text
        assert templates.say("Gap", gap=checks.Gap("deliveries", checks.GapReason(""))) in text


def test_a_cause_that_renamed_metrics_hide_leaves_no_other_likely(tmp_path: Path) -> None:
    verdict = verdict_of(damaged("channel-limit", renamed("wukongim_channel"), tmp_path))
    assert exit_code(verdict) != 0
    assert verdict["confidence"] < LIKELY
    assert verdict["signals"]["activation_rejected"]["value"] is None
    ours = {family for family in FAMILIES if family.startswith("wukongim_channel")}
    assert set(verdict["missing_metrics"]) == ours


def test_a_cost_is_unknown_if_one_node_lacks_its_family(tmp_path: Path) -> None:
    bundle = damaged("baseline", renamed("wukongim_transport_rpc_total", "node2"), tmp_path)
    signal_set = signals.compute(Bundle.open(bundle))
    assert signal_set.value("cost_calls", "wk-node1")
    assert signal_set.value("cost_calls") is None
    assert signal_set.value("cost_commits")


def relabelled(old: str, new: str) -> Damage:
    """Rename a label or its value in all scrapes."""

    def damage(bundle: Path) -> None:
        for file in bundle.glob("metrics/**/*.prom*"):
            packed = file.suffix == ".gz"
            text = gzip.decompress(file.read_bytes()) if packed else file.read_bytes()
            text = text.replace(old.encode(), new.encode())
            file.write_bytes(gzip.compress(text, 0) if packed else text)

    return damage


@pytest.mark.parametrize(
    ("old", "new", "signal"),
    [
        ('result="ok"', 'result="done"', "storage_errors"),
        ('class="none"', 'error="none"', "sendack_errors"),
        ('stage="commit"', 'stage="write"', "cost_commits"),
    ],
)
def test_a_renamed_label_is_unknown_and_no_failure(
    old: str, new: str, signal: str, tmp_path: Path
) -> None:
    verdict = verdict_of(damaged("baseline", relabelled(old, new), tmp_path))
    assert verdict["signals"][signal]["value"] is None
    assert exit_code(verdict) in (0, 4)
    assert not verdict["breakdown"]["failures"]
    assert any(name.endswith(f"{{{old}}}") for name in verdict["missing_metrics"])


def test_each_signal_that_counts_all_but_success_knows_its_label() -> None:
    for source in (source for source in sources().values() if source.without):
        success = families.load().success[source.family]
        ((label, values),) = source.without.items()
        assert (label, (values,) if isinstance(values, str) else values) == (
            success.label,
            success.values,
        )


def not_requested(bundle: Path) -> None:
    file = bundle / "fingerprint.json"
    document = json.loads(file.read_text())
    document["inputs"]["profiled"] = "none"
    file.write_text(json.dumps(document))


def not_served(bundle: Path) -> None:
    for node in (1, 2, 3):
        (bundle / f"pprof/node{node}-heap.pb.gz.err").write_text("HTTP 404 page not found\n")


@pytest.mark.parametrize("excuse", [not_requested, not_served])
def test_what_was_switched_off_is_stated_and_not_due(excuse: Damage, tmp_path: Path) -> None:
    bundle = copied("ticker-leak", tmp_path / "bundle")
    for change in (dropped("pprof/**/*"), excuse, manifest.reseal):
        change(bundle)
    verdict = verdict_of(bundle)
    assert (exit_code(verdict), due(verdict)) == (0, set())
    assert {"goroutine_leaks", "heap_leaks"} <= {row["check"] for row in verdict["unknown"]}


@pytest.mark.parametrize(
    "name", ["baseline", "channel-limit", "delivery-off", "one-sender", "workload-refused"]
)
def test_a_family_is_missed_if_it_is_renamed_but_not_before_its_first_event(name: str) -> None:
    assert checks.missing_metrics(Bundle.open(recorded(name))) == {}
    for file in recorded(name).glob("metrics/node?.prom"):
        text = file.read_bytes()
        for family in (f for f in FAMILIES if f"# TYPE {f} ".encode() in text):
            without = text.replace(family.encode(), b"renamed")
            assert families.expected(family, without), (file.name, family)


def test_families_yml_lists_only_families_that_are_read() -> None:
    assert {*families.load().after_first_event, *families.load().descriptive} <= set(FAMILIES)


@pytest.mark.parametrize("names", ["h04 q03", in_full("h04 highrate q03 busy1 slow-july")])
def test_damaged_evidence_is_never_a_confident_lie(names: str) -> None:
    source = random.Random(7)
    cases = [CASES[name] for name in names.split()]
    trials = list(robustness.trials(cases, (*robustness.DAMAGES, *robustness.LINES)))
    # Without a file that does not decide, the category mostly stays.
    spare = ("pprof/", "logs/", "docker-stats")
    drops = [t for t in trials if t.damage == "drop" and t.target.startswith(spare)]
    count = 12 * len(cases) // 5
    chosen = [*source.sample(trials, count), *source.sample(drops, count)]
    findings = list(robustness.run(chosen, 7))
    assert [(f.trial, f.answer) for f in findings if f.mistake] == []
    kept = [finding.kept for finding in findings if finding.trial in drops]
    assert sum(kept) >= 0.8 * len(kept) > 0


@pytest.mark.parametrize(
    ("name", "target", "damage"),
    [
        # The tests above do the like with each kind of evidence.
        in_full("channel-limit", "wukongim_channel", RENAME),
        in_full("channel-limit", "wukongim_channelv2_activation_rejected_total", RENAME),
        in_full("late-pause", "wukongim_", RENAME),
        in_full("mutex", "pprof/*", "drop"),
        ("mutex", "pprof/*", "garbage"),
        in_full("ticker-leak", "pprof/series/{key}/*", "truncate"),
    ],
)
def test_variants_that_were_once_analyzed_wrongly(name: str, target: str, damage: str) -> None:
    (finding,) = robustness.run([Trial(CASES[name], target, damage)])
    assert finding.mistake == ""
    # Or the damage did not reach the verdict.
    assert finding.answer.cause != finding.whole.cause


ONCE_HEALTHY = {
    "own_stack": [
        (DELIVERED, RESET, True),
        (all_clear.MESSAGE_COUNTERS, FREEZE, False),
        ("wukongim_", FREEZE_LATE, False),
        ("logs/*/{node}.log", EMPTY, True),
    ],
    "client": [("client/*", "drop", False)],
    "gate": [("wukongim_", FREEZE, False)],
    "script": [("logs/*/{node}.log", "drop", False)],
}
"""Damage that used to pass, by input: the target, the kind, and whether it is on one node."""


@pytest.mark.parametrize("name", ONCE_HEALTHY)
def test_stale_or_empty_evidence_is_not_healthy(name: str) -> None:
    def choose(trials: list[Trial]) -> list[Trial]:
        return [t for t in trials if (t.target, t.damage, t.one_node) in ONCE_HEALTHY[name]]

    outcomes = [outcome for outcome, _ in all_clear.run(name, choose)]
    assert outcomes == [all_clear.REFUSED] * len(ONCE_HEALTHY[name])


@pytest.mark.full
@pytest.mark.parametrize("name", all_clear.INPUTS)
def test_only_optional_evidence_may_be_damaged_in_a_healthy_run(name: str) -> None:
    results = all_clear.run(name, lambda trials: random.Random(name).sample(trials, 20))
    assert {outcome for outcome, _ in results} - {all_clear.OPTIONAL} == {all_clear.REFUSED}


def test_each_kind_of_input_and_each_required_check_is_stressed() -> None:
    assert requirements.REQUIRED.keys() <= all_clear.INPUTS.keys()
    stressed = {check for check, _, _ in all_clear.EVIDENCE}
    assert all(required <= stressed for required in requirements.REQUIRED.values())


def test_sends_that_a_full_queue_refuses_are_failed_sends(tmp_path: Path) -> None:
    def refuse(bundle: Path) -> None:
        file = bundle / "metrics" / "node2.prom"
        admitted = r'(?m)^(\w+_admission_total.*pool="async_send".*result=)"ok".*$'
        file.write_text(re.sub(admitted, r'\1"full"} 90\n\g<0>', file.read_text()))

    signals = verdict_of(damaged("baseline", refuse, tmp_path))["signals"]
    assert signals["sendack_errors"]["value"] == 90


def test_leak_checks_that_new_connections_prevent_are_listed(tmp_path: Path) -> None:
    def connect(bundle: Path) -> None:
        file = bundle / "metrics/node2-before.prom"
        active = r"(?m)^(wukongim_gateway_connections_active\S*) .*"
        file.write_text(re.sub(active, r"\1 1", file.read_text()))

    verdict = verdict_of(damaged("healthy", connect, tmp_path))
    listed = {row["check"] for row in verdict["unknown"]}
    assert {"goroutine_leaks", "heap_leaks"} <= listed - due(verdict)
