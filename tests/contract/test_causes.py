"""Every cause can be found, on a recorded run (tests/corpus) or here."""

from __future__ import annotations

import re
import shutil
from pathlib import Path

import pytest
import yaml
from tests.support.signalfakes import diagnose, element, run, signal_set

from wkload.steps import OFFER_MET_SHARE
from wktriage.core.categories import SERVERS
from wktriage.core.errors import UsageError
from wktriage.core.paths import PROJECT
from wktriage.diagnosis.advice import next_experiment
from wktriage.diagnosis.advice.inputs import RunInputs
from wktriage.diagnosis.decision import causes
from wktriage.diagnosis.signals.hosts import BUSY_CPU_SHARE, FULL_CPU_SHARE
from wktriage.redaction import redact_text
from wktriage.request import knobs, scenarios
from wktriage.verdict.wording import advice
from wktriage.verdict.wording.sentences import SentenceContext

HALF = {"achieved_rate_ratio": 0.5, "worst_achieved_rate_ratio": 0.5}
SLOW = {"send_server_latency_mean": 0.6, "send_server_latency_p99": 2.0, "sends_slow_share": 0.7}
NEVER_RECORDED: dict[str, dict[str, float]] = {
    "already_down": {"node_down_throughout": True},
    "host_unreachable": {"node_host_silent": True},
    "silent": {"node_unreachable": True, "node_unreachable_at_end": True},
    "restarted_before": {"node_restarted_before": True},
}
"""Signals of a node that show a cause."""


def test_every_cause_is_shown_by_a_recorded_run() -> None:
    alone = {name for name, cause in causes.load().items() if not cause.entry.incidents}
    # The folders of WuKongIM's gate are no incidents; tests/corpus/test_gate.py shows its causes.
    alone = {name for name in alone if not name.startswith("gate_")}
    # tests/corpus/test_client_verdicts.py shows the causes that come from the verifying client.
    alone = {name for name in alone if causes.load()[name].kind not in ("anomaly", "recovery")}
    alone.remove("fault_without_effect")
    # A run that is refused after its baseline leaves nothing to replay.
    assert alone == {
        "baseline_failed",
        "failing_store",
        "exited_after",
        "send_queue",
        *NEVER_RECORDED,
    }
    assert element(diagnose(run({"wk-node2": {"disk_full_logged": 500}}))) == "failing_store"
    refused = {"sends_refused": 90, "send_errors": 90, "send_error_ratio": 0.1}
    assert element(diagnose(run(**refused))) == "send_queue"
    assert element(diagnose(run(baseline_passed=False))) == "baseline_failed"
    for name, signs in NEVER_RECORDED.items():
        assert element(diagnose(run({"wk-node2": signs}, sim_ever_running=None))) == name


@pytest.mark.parametrize(
    ("task", "busy", "name"), [(0.066, 0.88, "host_cpu"), (0.01, 0.5, "store_workers")]
)
def test_workers_that_wait_for_a_cpu_are_not_too_few(task: float, busy: float, name: str) -> None:
    # smoke-default on a host whose hypervisor took a tenth of the CPU: a commit took 7 ms.
    waiting = {"store_task_mean": task, "host_cpu_busy": busy, "storage_commit_mean": 0.007}
    queue = {"append_pool_wait_share": 0.8, "append_pool_wait_mean": 0.5, "worker_saturation": 0.8}
    assert element(diagnose(run({}, **HALF, **SLOW, **waiting, **queue))) == name


@pytest.mark.parametrize(
    ("ratio", "throttled", "category"),
    [
        (1.1, 0.1, "server_hot_path"),
        (1.8, 0.1, "client_bottleneck"),
        (3, 0, "insufficient_evidence"),
    ],
)
def test_the_servers_are_not_blamed_for_a_p99_that_only_the_clients_have(
    ratio: float, throttled: float, category: str
) -> None:
    seen = run(client_latency_p99=0.3, client_p99_vs_servers=ratio, sim_throttled_ratio=throttled)
    success = {"all": [{"signal": "client_latency_p99", "op": "<=", "value": 0.2}]}
    assert diagnose(seen, success).category == category


@pytest.mark.parametrize(("commit", "name"), [(0.05, "network"), (0.3, "host_cpu")])
def test_on_a_busy_host_fast_commits_tell_a_slow_network_from_a_lack_of_cpu(
    commit: float, name: str
) -> None:
    # From a capacity search with a limit on the bandwidth between the nodes.
    pushes = {"push_rpc_latency_to_mean": 0.12, "commit_vs_push": commit}
    nodes = dict.fromkeys(("wk-node1", "wk-node2", "wk-node3"), pushes)
    busy = {"host_cpu_busy": 0.81, "store_task_mean": 0.13, "quorum_wait_mean": 0.5}
    assert element(diagnose(run(nodes, **HALF, **SLOW, **busy))) == name


def test_a_mistake_is_one_error_with_its_place(tmp_path: Path) -> None:
    copy = Path(shutil.copytree(causes.DIRECTORY, tmp_path / "causes"))
    path = copy / "limit.yml"
    path.write_text(path.read_text().replace("node_gc_headroom <=", "node_gc_headrom <="))
    with pytest.raises(UsageError, match="did you mean 'node_gc_headroom'"):
        causes.load(copy)


def test_every_category_can_be_the_answer() -> None:
    entries = [cause.entry for cause in causes.load().values()]
    answers = {category for entry in entries for category in entry.category.values()}
    answers |= {e.everywhere.category for e in entries if e.everywhere}
    assert answers >= SERVERS | {"client_bottleneck", "online_churn", "local_capacity"}


def test_redaction_leaves_the_advice_for_mixed_traffic_alone() -> None:
    run = RunInputs("mixed-highrate", {}, "clean", 60)
    step = next_experiment.propose("more_cpu", run, isolate=True)
    texts = filter(None, advice.next_step(step, SentenceContext(signal_set({})))[1].values())
    assert [text for text in texts if redact_text(text) != text] == []


def test_a_host_is_busy_or_full_from_the_same_usage_everywhere() -> None:
    files = [*causes.DIRECTORY.glob("*.yml"), *PROJECT.glob("src/wktriage/verdict/wording/*.yml")]
    usage = re.compile(r"host_cpu_busy [<>]=? ([\d.]*\d)")
    limits = {float(limit) for file in files for limit in usage.findall(file.read_text())}
    assert limits == {BUSY_CPU_SHARE, FULL_CPU_SHARE}


def test_the_offer_is_met_from_the_same_share_everywhere() -> None:
    files = [f for top in ("scenarios", "tools/faults") for f in PROJECT.glob(f"{top}/*")]
    files += causes.DIRECTORY.glob("*.yml")
    files += PROJECT.glob("src/**/*.py")
    assert [file.name for file in files if str(OFFER_MET_SHARE) in file.read_text()] == ["steps.py"]
    criteria = scenarios.load("smoke-default").success["all"]
    assert {"signal": "achieved_rate_ratio", "op": ">=", "value": OFFER_MET_SHARE} in criteria


def test_every_sentence_is_jinja_and_knows_its_variables() -> None:
    files = [*causes.DIRECTORY.glob("*.yml"), knobs.DIRECTORY / "hypotheses.yml"]
    files += PROJECT.glob("src/wktriage/verdict/wording/explanation.yml")
    words = ("at", "host", "call_site", "error", "function", "start", "unpause")
    words += ("setting", "value", "shipped")
    context = SentenceContext(signal_set({}), words=dict.fromkeys(words, ""))
    for token in (token for file in files for token in yaml.scan(file.read_text())):
        if isinstance(token, yaml.ScalarToken) and "{" in token.value:
            assert "{" not in context.text(token.value)
