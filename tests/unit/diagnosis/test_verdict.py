"""What a verdict proposes, what it allows, and how it is written."""

from __future__ import annotations

import json
import shutil
from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest
from tests.support.signalfakes import run as signals_of_run

from wktriage.bundle import manifest
from wktriage.bundle.bundle import Bundle
from wktriage.diagnosis import signals, typed_predicates
from wktriage.diagnosis.advice import next_experiment, settings
from wktriage.diagnosis.advice.inputs import RunInputs
from wktriage.diagnosis.advice.settings import Setting
from wktriage.diagnosis.verdict_files import decode, dump, write
from wktriage.request import knobs, scenarios
from wktriage.verdict.classification import analyze, verdict_of
from wktriage.verdict.wording import advice
from wktriage.verdict.wording.sentences import SentenceContext

RUN = signals_of_run()


def test_failed_run_on_old_data_without_a_twin_says_how_to_get_one(tmp_path: Path) -> None:
    fixtures = Path(__file__).parents[2] / "fixtures"
    bundle = Path(shutil.copytree(fixtures / "replay" / "full", tmp_path / "bundle"))
    fingerprint = json.loads((bundle / "fingerprint.json").read_text())
    fingerprint["observed"] = {"data_bytes_at_start": 9e9}
    (bundle / "fingerprint.json").write_text(json.dumps(fingerprint))
    (bundle / "references").mkdir(exist_ok=True)

    def stop() -> str:
        stops = {s["id"]: s["text"] for s in verdict_of(bundle)["hard_stops"]}
        return str(stops["evidence_class"])

    assert "mode=clean" in stop()
    (bundle / "references" / "clean-twin.json").write_text(json.dumps({"passed": False}))
    manifest.reseal(bundle)
    assert "mode=clean" not in stop()


# -- proposals ------------------------------------------------------------------------------------

WORKLOAD = {
    "users": 500,
    "person_channels": 250,
    "group_channels": 250,
    "group_members": 10,
    "rate": "1/s",
    "concurrency": 256,
    "warmup": "10s",
    "verify_recv": "none",
}

CONTEXT = SentenceContext(RUN, ("wk-node2",), {"start": "docker start wk-node2", "unpause": ""})


def propose(
    name: str, run: RunInputs, context: SentenceContext, *given: Any, isolate: bool = False
) -> tuple[Any, Any]:
    return advice.next_step(next_experiment.propose(name, run, *given, isolate=isolate), context)


def proposed(name: str, *, isolate: bool = False, **changes: Any) -> dict[str, Any]:
    run = RunInputs(changes.pop("scenario", "mixed-highrate"), WORKLOAD | changes, "clean", 60)
    return propose(name, run, CONTEXT, isolate=isolate)[1]


def test_mixed_load_proposes_the_isolated_scenarios_and_nothing_else() -> None:
    experiment = proposed("more_cpu", isolate=True)
    assert experiment["kind"] == "isolate"
    assert "--scenario person-hotpath" in experiment["command"]
    run = RunInputs("mixed-highrate", WORKLOAD, "clean", 60)
    assert next_experiment.must_isolate(run)
    assert not next_experiment.must_isolate(replace(run, scenario="smoke-default"))


@pytest.mark.parametrize(
    ("hypothesis", "variable", "before", "after"),
    [
        ("raise_concurrency", "concurrency", 256, 4096),
        ("gateway_workers", "WK_GATEWAY_RUNTIME_ASYNC_SEND_WORKERS", 128, 512),
        ("longer_warmup", "warmup", "10s", "40s"),
        ("flush_window", "WK_CLUSTER_COMMIT_COORDINATOR_FLUSH_WINDOW", "1ms", "500us"),
    ],
)
def test_experiment_changes_exactly_one_variable(
    hypothesis: str, variable: str, before: Any, after: Any
) -> None:
    experiment = proposed(hypothesis)
    assert [experiment[key] for key in ("variable", "from", "to")] == [variable, before, after]
    assert f"{after}" in experiment["command"]


def test_command_keeps_what_the_run_was_and_nothing_that_ansible_would_template() -> None:
    env = {"WK_CLUSTER_MAX_CHANNELS": "40", "WK_X": "{{ lookup('pipe', 'id') }}", "HOME": "x"}
    run = RunInputs("person-hotpath", WORKLOAD | {"group_channels": 0}, "clean", 60, env, 100)
    _, experiment = propose("data_device", run, CONTEXT)
    assert "--connect-rate 100 " in experiment["command"]
    assert "--node-env WK_CLUSTER_MAX_CHANNELS=40" in experiment["command"]
    assert "--profile-seconds" not in experiment["command"]
    # Seen on a real cluster: the command of a run without profiles took some, a second change.
    bare = replace(run, profiled="none", mode="accumulated")
    _, experiment = propose("data_device", bare, CONTEXT)
    assert "--profile-seconds 0 " in experiment["command"]
    # The old data is evidence.
    _, experiment = propose("accumulated_data", bare, CONTEXT)
    assert "--mode clean" in experiment["command"]
    assert "--data-root .data-clean" in experiment["command"]
    hostile = {"rate": "{{ lookup('pipe', 'id') }}/s", "group_channels": 0}
    assert "{{" not in proposed("node_back", scenario="{{ x }}", **hostile)["command"]


@pytest.mark.parametrize("name", sorted(knobs.hypotheses()))
@pytest.mark.parametrize("nodes", [(), ("wk-node1", "wk-node2")])
def test_every_hypothesis_can_be_reported_of_any_nodes(name: str, nodes: tuple[str, ...]) -> None:
    run = RunInputs("person-hotpath", WORKLOAD | {"group_channels": 0}, "clean", 60)
    run = replace(run, refused=("WK_X",) if name == "refused_setting" else ())
    suspects = {
        next_experiment.SHIPPED: Setting("WK_X", "config", "400ms", "1ms"),
        next_experiment.OWN: Setting("concurrency", "workload", "1", "256"),
    }
    hypothesis, experiment = propose(
        name,
        run,
        replace(CONTEXT, nodes=nodes, words={**CONTEXT.words, "call_site": "f", "error": "e"}),
        suspects.get(name),
    )
    texts = [*hypothesis.values(), experiment["expected_result"], experiment["action"] or "none"]
    assert all(texts)
    assert not any("{" in text for text in texts)
    assert (experiment["command"] is None) == (experiment["kind"] == "none")


FLUSH = "WK_CLUSTER_COMMIT_COORDINATOR_FLUSH_WINDOW"


def differing(scenario: str, workload: dict[str, Any], env: dict[str, str]) -> list[Setting]:
    return settings.differing(scenarios.load(scenario), workload, env)


def suspected(component: str, reach: set[str], env: dict[str, str]) -> str | None:
    named = settings.suspects(differing("smoke-default", {}, env), component, reach)
    return named[0].name if named else None


def test_a_setting_with_a_path_to_the_symptom_is_suspected_first() -> None:
    way = {"gateway", "channel_append", "storage_commit"}
    assert suspected("channel_append", way, {FLUSH: "400ms"}) == FLUSH
    assert suspected("none", set(), {FLUSH: "400ms"}) is None
    # Delivery is no part of the way of a send.
    workers = {"WK_DELIVERY_RECIPIENT_WORKER_CONCURRENCY": "1"}
    assert suspected("channel_append", way, workers) is None
    assert suspected("delivery", {"delivery"}, workers) == next(iter(workers))
    # What the catalogue does not know may reach anything.
    assert suspected("channel_append", way, {"WK_OF_NO_KNOB": "1"}) == "WK_OF_NO_KNOB"
    both = {"WK_GATEWAY_RUNTIME_ASYNC_SEND_WORKERS": "1", FLUSH: "400ms"}
    assert suspected("storage_commit", way, both) == FLUSH


def test_a_workload_that_is_not_the_scenarios_own_is_suspected_as_settings_are() -> None:
    message = differing("smoke-default", {"concurrency": 1, "group_members": 20}, {FLUSH: "400ms"})
    way = {"client", "storage_commit"}
    named = settings.suspects(message, "client", way)
    # Group members act on deliveries, which have no part in it.
    assert [s.name for s in named] == ["concurrency", FLUSH]
    assert [s.name for s in settings.suspects(message, "node_process", way, by_load=False)] == [
        FLUSH
    ]
    run = RunInputs("smoke-default", {"concurrency": 1}, "clean", 60, bundle="b-1")
    failed = signals_of_run(achieved_rate_ratio=0.4)
    output = propose("raise_concurrency", run, SentenceContext(failed), named[0], failed)
    assert [output[1][key] for key in ("variable", "from", "to")] == ["concurrency", 1, 128]


def test_the_setting_is_taken_away_before_anything_else_is_tried() -> None:
    run = RunInputs(
        "smoke-default", {"rate": "0.25/s"}, "clean", 60, node_env={FLUSH: "400ms"}, bundle="b-1"
    )
    failed = signals_of_run(send_error_ratio=0.4, send_errors=40)
    suspect = Setting(FLUSH, "config", "400ms", "1ms")
    hypothesis, step = propose("append_pool", run, SentenceContext(failed), suspect, failed)
    assert hypothesis["id"] == next_experiment.SHIPPED
    assert (hypothesis["variable"], step["from"], step["to"]) == (FLUSH, "400ms", "not set")
    assert (step["expect"], step["by"]) == ("send_error_ratio <= 0.001", "harness")
    assert FLUSH not in step["command"]
    assert "--control b-1" in step["experiment"]


def test_what_a_person_must_do_says_how_it_is_checked() -> None:
    step = proposed("node_back")
    assert (step["by"], bool(step["action"])) == ("person", True)
    assert "nodes_unreachable == 0" in step["check"]
    # A check that the failed run satisfies shows nothing.
    failed = signals_of_run(host_cpu_busy=0.8, achieved_rate_ratio=0.6)
    run = RunInputs("smoke-default", {}, "clean", 60)
    _, step = propose("more_cpu", run, SentenceContext(failed), None, failed)
    assert step["check"] == "achieved_rate_ratio >= 0.95"


# -- eligibility ----------------------------------------------------------------------------------


def test_one_bundle_never_makes_code_eligible() -> None:
    for confidence, unmet in ((0.9, "experiments"), (0.4, "named_failure_mode")):
        output = advice.eligibility("send_path", "slot_raft", confidence, ["wk-node1"])
        assert (output["eligible"], output["first_unmet"]) == (False, unmet)


# -- bundles --------------------------------------------------------------------------------------


def write_bundle(root: Path, **baseline: Any) -> Path:
    names = {"bundle_id": "b", "scenario": "mixed-highrate", "driver": "compose"}
    content = {"schema_version": 1, **names, "purpose": "target", "collectors": [], "files": []}
    (root / "references").mkdir(parents=True)
    (root / "manifest.json").write_text(json.dumps(content))
    if baseline:
        (root / "references" / "baseline.json").write_text(json.dumps(baseline))
    return root


def test_failed_baseline_is_the_verdict_with_its_own_words(tmp_path: Path) -> None:
    message = {"headline": "The host is {{ full }}.", "hypothesis": "unpause"}
    where = {"category": "send_path", "component": "slot_raft", "nodes": ["wk-node2"]}
    verdict = verdict_of(
        write_bundle(tmp_path / "b", bundle_id="earlier-run", healthy=False, **where, **message)
    )
    assert verdict["category"] == "baseline_health"
    assert (verdict["component"], verdict["nodes"]) == ("slot_raft", ["wk-node2"])
    assert "earlier-run" in " ".join(r["text"] for r in verdict["reasons"])
    assert "baseline_failed" in [s["id"] for s in verdict["hard_stops"]]
    assert verdict["headline"].endswith(message["headline"])
    assert "docker unpause wk-node2" in (verdict["next_experiment"]["action"] or "")


def test_hypotheses_expect_numbers_and_never_a_lower_load() -> None:
    for name, entry in knobs.hypotheses().items():
        check = getattr(entry.experiment, "check", None)
        if check is not None:
            typed_predicates.parse(check, name, signals.catalogue())
        if entry.expect is not None:
            predicate = typed_predicates.parse(entry.expect, name, signals.catalogue())
            assert list(predicate.signals())
        if getattr(entry.experiment, "knob", None) == "rate":
            assert entry.experiment.factor > 1


def test_expectation_is_one_that_the_run_does_not_satisfy() -> None:
    missed = signals_of_run(achieved_rate_ratio=0.6)
    assert next_experiment.unmet("send_error_ratio <= 0.5", missed) == "achieved_rate_ratio >= 0.95"
    slow = signals_of_run(achieved_rate_ratio=1, send_server_latency_p99=3)
    assert (
        next_experiment.unmet("achieved_rate_ratio >= 0.95", slow) == "send_server_latency_p99 <= 1"
    )
    assert next_experiment.unmet("achieved_rate_ratio >= 0.95", RUN) is None


def test_what_differs_from_the_shipped_configuration_is_listed() -> None:
    own = {"concurrency": 128, "rate": "1/s"}
    message = differing("smoke-default", own, {FLUSH: "400ms", "WK_GATEWAY_SEND_TIMEOUT": "5s"})
    assert [(s.name, s.value, s.shipped) for s in message] == [
        (FLUSH, "400ms", "1ms"),
        ("rate", "1/s", "0.25/s"),
    ]
    assert differing("custom", {"rate": "9/s"}, {}) == []
    assert differing("custom", {}, {"GODEBUG": "memprofilerate=65536"}) == []
    assert differing("custom", {}, {"GODEBUG": "memprofilerate=1"})


def test_proposed_clean_run_leaves_the_old_data_alone() -> None:
    run = RunInputs("accumulated-data", {}, "accumulated", 60)
    _, experiment = propose("accumulated_data", run, SentenceContext(RUN))
    assert "--mode clean" in experiment["command"]
    assert "--data-root .data-clean" in experiment["command"]


def test_empty_bundle_abstains_and_is_written_alike_anywhere(tmp_path: Path) -> None:
    root = write_bundle(tmp_path / "b")
    copy = Path(shutil.copytree(root, tmp_path / "elsewhere"))
    assert write(root, verdict_of(root))
    assert not write(root, verdict_of(root))
    first = (root / "verdict.json").read_bytes()
    assert dump(decode(json.loads(first), "it")) == first
    verdict = analyze(Bundle.open(copy))
    assert dump(verdict) == first
    assert verdict["category"] == "insufficient_evidence"
    assert verdict["unknown"]


def test_an_attached_load_may_create_channels_on_purpose() -> None:
    _, step = propose("longer_warmup", RunInputs("attached", {}, "attached", 20), CONTEXT)
    assert "meant to create channels" in str(step["action"])
