"""Kinds of mistakes that a diagnosis must not make: each as a kind, not as an incident."""

from __future__ import annotations

from typing import Any

import pytest
from tests.support.signalfakes import NODES, SUCCESS, diagnose, element, run, signal_set

from wktriage.core.errors import UnknownSignalError
from wktriage.core.model import Signal, SignalSet, Tri
from wktriage.diagnosis import signals
from wktriage.diagnosis.decision import breakdown, causes, symptom
from wktriage.diagnosis.text import show
from wktriage.verdict.wording.sentences import SentenceContext

HALF = {"messages_sent": 6000, "achieved_rate_ratio": 0.5, "worst_achieved_rate_ratio": 0.4}
FAILING = {"send_errors": 900, "send_error_ratio": 0.07}
SLOW = {"send_server_latency_mean": 0.9, "send_server_latency_p99": 2.4}


# -- symptom --------------------------------------------------------------------------------------


def test_failures_dominate_only_when_they_are_most_of_the_symptom() -> None:
    one = symptom.find_symptom(run(send_errors=1, **HALF), SUCCESS)
    many = symptom.find_symptom(run(send_errors=2000, **HALF), SUCCESS)
    assert (one.kind, many.kind) == ("capacity", "failed_sends")
    alone = symptom.find_symptom(run(send_errors=1), SUCCESS)
    assert (alone.kind, alone.dominant["capacity"]) == ("failed_sends", Tri.NO)
    assert (
        symptom.find_symptom(run(recv_errors=9, send_errors=1), SUCCESS).kind == "failed_receives"
    )
    assert symptom.find_symptom(run(), SUCCESS).kind == "none"
    uncounted = symptom.find_symptom(
        run(send_errors=1, **(HALF | {"messages_sent": None})), SUCCESS
    )
    assert (uncounted.kind, uncounted.dominant["capacity"]) == ("unknown", Tri.UNKNOWN)


def test_timeouts_account_for_what_they_displaced() -> None:
    # 600 failed of 12 000 held 128 places for 5 s each: so many could not be sent meanwhile.
    shares = symptom.find_symptom(run(send_errors=600, **HALF), SUCCESS).shares
    assert shares["displaced"] == pytest.approx(600 / 12000 * 5 * 200 / 128)
    assert shares["failed_sends"] == pytest.approx(600 / 12000)
    # Half of the offer came after the quorum was lost: a few senders wait out one timeout each.
    lost = symptom.find_symptom(
        run(send_errors=120, unsent_beside_failures_ratio=0.44, **HALF), SUCCESS
    )
    assert lost.shares["displaced"] == pytest.approx(0.44)
    assert lost.kind == "failed_sends"


# -- latency breakdown ----------------------------------------------------------------------------

APPEND = {
    "channel_create_mean": 0.0,
    "dispatch_wait_mean": 0.1,
    "append_mean": 0.6,
    "append_pool_wait_mean": 0.4,
    "local_store_mean": 0.1,
    "quorum_wait_mean": 0.05,
}


def test_stages_sum_to_the_measured_cycle() -> None:
    cycle = {"send_cycle_time": 1.2, "cycle_share_outside_servers": 0.33}
    account = breakdown.latency_breakdown(
        run(send_server_latency_mean=0.8, **APPEND, **cycle)
    ).cluster
    assert account.whole == pytest.approx(1.2)
    assert sum(s for s in account.stages.values() if s is not None) == pytest.approx(1.2)
    assert account.stages["append_rest"] == pytest.approx(0.05)
    assert account.stages["client"] == pytest.approx(0.4)
    # A rest of something unknown is unknown.
    less = {**APPEND, "local_store_mean": None}
    assert (
        breakdown.latency_breakdown(run(send_server_latency_mean=0.8, **less)).cluster.stages[
            "append_rest"
        ]
        is None
    )


def test_the_slowest_stage_stays_first_if_the_baseline_was_slow_there_too() -> None:
    shares = dict.fromkeys(breakdown.STAGES, 0.0) | {"route": 0.9, "own_store": "much"}
    times = {"send_server_latency_mean": 1.0, "append_mean": 0.2, "append_pool_wait_mean": 0.0}
    own = {"dispatch_wait_mean": 0.02, "local_store_mean": 0.18, "quorum_wait_mean": 0.01}
    found = breakdown.latency_breakdown(run(channel_create_mean=0.0, **times, **own), shares)
    assert found.slowest() == ["route", "own_store"]
    assert "own_store" not in found.baseline


# -- which cause ----------------------------------------------------------------------------------


def test_a_run_is_healthy_only_with_all_of_its_evidence() -> None:
    assert diagnose(run()).category == "healthy"
    assert diagnose(run(last_error_seen=True)).category != "healthy"
    assert diagnose(run(publication_coverage=0.6)).category != "healthy"
    for name in ("send_errors", "recv_errors", "achieved_rate_ratio", "send_server_latency_p99"):
        assert diagnose(run(**{name: None})).category == "insufficient_evidence", name


FULL = HALF | SLOW | {"host_cpu_busy": 0.97}
SLOW_DISK = {"storage_commit_mean": 0.048, "storage_device_share": 0.51, "commit_vs_push": 2.6}
EARLY = {"send_errors": 90, "errors_early_share": 1.0}
WORKING = {"node_exited": False, "node_standstill_ratio": 0, "node_cpu_cores": 0.3}


@pytest.mark.parametrize(
    ("changes", "node2", "expected"),
    [
        (FAILING, {"node_restarted": True}, "online_churn"),
        ({"recv_errors": 9, "send_errors": 1, "send_error_ratio": 0.001}, {}, "delivery_path"),
        ({"sim_ever_running": False, "nodes_expected": 3}, {}, "baseline_health"),
        (
            FAILING | {"mode_accumulated": True, "clean_twin_passed": True, "run_failed": True},
            {},
            "history_sensitive",
        ),
        (EARLY | {"tail_meets_offer": True}, {}, "cold_start"),
        (EARLY | {"tail_meets_offer": False}, {}, "send_path"),
        # An API that nobody reaches does not make a run fail.
        ({}, WORKING | {"node_unreachable_ratio": 0.5, "node_unreachable_seconds": 30}, "healthy"),
        # The client is blamed only for what it limits, and no server while it does.
        ({"sim_cpu_of_limit": 1.0, "sim_throttled_ratio": 0.9}, {}, "healthy"),
        (HALF | {"in_flight_limit_binds": True, "effect_pool_busy": 0.99}, {}, "client_bottleneck"),
        (
            HALF | {"sim_descriptors_used": 0.99, "send_errors": 5000, "sendack_errors": 0},
            {},
            "client_bottleneck client_sockets",
        ),
        # Times on a full host tell of the CPU: seen with one node's appends nine times as slow.
        (FULL, {"append_vs_peers": 9, "storage_commit_vs_peers": 1.7}, "local_capacity host_cpu"),
        # Seen with one health check of nine lost, while other programs used half of the CPU.
        (FULL, WORKING | {"node_unreachable_ratio": 0.11}, "local_capacity host_cpu"),
        (FULL, WORKING | {"node_frozen": True}, "local_capacity host_cpu"),
        (FULL | SLOW_DISK, {}, "local_capacity host_cpu"),
        (FULL | SLOW_DISK | {"storage_device_share": 0.9}, {}, "server_hot_path data_device"),
        # A quota that came into force late was no limit.
        (
            FULL | {"host_ncpu": 2},
            {"node_cpu_of_limit": 5.9, "node_cpu_limit_cores": 0.05, "node_throttled_ratio": 0.0},
            "local_capacity host_cpu",
        ),
        (FAILING | {"host_cpu_busy": 0.99}, {"node_paused": True}, "send_path paused wk-node2"),
        (
            FULL | FAILING,
            {"peers_reporting_failures": 2, "peer_reported_failure_share": 0.62},
            "local_capacity host_cpu",
        ),
        (
            FULL | FAILING,
            {"peers_reporting_failures": 2, "peer_reported_failure_share": 0.95},
            "send_path cluster_link wk-node2",
        ),
        # One that is throttled does not stall by itself.
        (
            FAILING,
            {"node_frozen": True, "node_throttled_ratio": 1.0, "storage_commit_vs_peers": 16},
            "send_path node_cpu wk-node2",
        ),
    ],
)
def test_category_cause_and_nodes(
    changes: dict[str, Any], node2: dict[str, Any], expected: str
) -> None:
    output = diagnose(run({"wk-node2": node2}, **changes))
    found = " ".join([output.category, element(output), *output.nodes])
    assert found.startswith(expected)
    assert " " not in expected or found == expected


NO_SIMULATOR = {"sim_ever_running": None}
AWAY = {"node_unreachable": True, "node_unreachable_seconds": 12}
NOT_RUNNING = {"sim_ever_running": False, "nodes_expected": 3}
CONNECTED = {"status_unreadable_rows": 1, "connections_after": 40}
BLAMED = {"peers_reporting_failures": 2, "peer_reported_failure_share": 1.0}
GOOD_LINK = {"node_tcp_retransmit_ratio": 0, "push_rpc_latency_to_vs_others": 1}
GOOD_LINK |= dict.fromkeys(("peer_connects", "push_errors", "push_errors_to"), 0)
QUORUM = {"quorum_wait_vs_peers": 20, "storage_commit_vs_peers": 1}
SLOWER = {"push_rpc_latency_to_vs_others": 2, "append_vs_peers": 2, "storage_commit_vs_peers": 2}
QUOTA = {"node_cpu_limit_cores": 0.5}


# The cases for thresholds that decide no recording: a cause holds with the first value only.
@pytest.mark.parametrize(
    ("cause", "changes", "node2", "signal", "holds", "does_not"),
    [
        ("never_ran", NOT_RUNNING | CONNECTED, {}, "status_unreadable_rows", 0, 1),
        ("never_ran", NOT_RUNNING | CONNECTED, {}, "connections_after", 0, 40),
        ("exited", {}, {"node_host_silent": True}, "peers_reporting_failures", 1, 0),
        ("silent", NO_SIMULATOR | FULL, AWAY, "node_unreachable_ratio", 0.3, 0.2),
        ("silent", NO_SIMULATOR, AWAY, "node_unreachable_ratio", 0.1, 0.05),
        ("silent", NO_SIMULATOR, AWAY | {"node_unreachable_ratio": 0.2}, "host_cpu_busy", 0.5, 0.9),
        (
            "silent",
            NO_SIMULATOR,
            AWAY | {"node_unreachable_ratio": 0.2},
            "node_unreachable_seconds",
            10,
            4,
        ),
        ("node_cpu", {"host_ncpu": 2}, QUOTA, "node_cpu_of_limit", 0.9, 0.8),
        ("host_cpu", {"storage_commit_mean": 0.02}, {}, "push_rpc_latency_mean", 0.05, 0.016),
        ("host_cpu", {"push_rpc_latency_mean": 0.05}, {}, "storage_commit_mean", 0.02, 0.007),
        *(("slow_node", {}, SLOWER, signal, 2, 1.7) for signal in SLOWER),
        ("cluster_link", {}, {}, "link_failure_suspected", True, False),
        ("cluster_link", {}, {"push_error_share_to": 1.0}, "push_errors_to", 3, 1),
        ("cluster_link", {}, QUORUM, "quorum_wait_mean", 0.2, 0.02),
        # Slow code on a node makes its peers fail, too.
        ("cluster_link", {}, BLAMED | GOOD_LINK, "node_tcp_retransmit_ratio", 0.02, 0.01),
        ("cluster_link", {}, BLAMED | GOOD_LINK, "push_errors", 3, 2),
        ("cluster_link", {}, BLAMED | GOOD_LINK, "push_errors_to", 3, 2),
        ("cluster_link", {}, BLAMED | GOOD_LINK, "push_rpc_latency_to_vs_others", 4, 2),
    ],
)
def test_the_case_of_a_threshold(
    cause: str,
    changes: dict[str, Any],
    node2: dict[str, Any],
    signal: str,
    holds: Any,
    does_not: Any,
) -> None:
    for value in (holds, does_not):
        found = run({"wk-node2": node2 | {signal: value}}, **changes | {signal: value})
        assert (causes.load()[cause].state(found).tri is Tri.YES) == (value is holds)


@pytest.mark.parametrize(("busy", "slow"), [(0.5, True), (0.85, False)])
def test_slow_pushes_show_a_slow_network_unless_the_host_is_busy(busy: float, slow: bool) -> None:
    pushes = {node: {"push_rpc_latency_to_mean": 0.1} for node in NODES}
    state = causes.load()["network"].state(run(pushes, host_cpu_busy=busy))
    assert (state.tri is Tri.YES) == slow


def test_a_full_host_fails_no_sends_while_they_are_fast() -> None:
    busy = {"host_cpu_busy": 1.0} | FAILING
    assert element(diagnose(run({}, **busy))) == ""
    assert element(diagnose(run({}, **busy, **SLOW))) == "host_cpu"
    lost = {"host_cpu_busy": 1.0, "recv_errors": 104, "recv_error_ratio": 0.5, "messages_sent": 104}
    assert element(diagnose(run({}, **lost))) == "deliveries"


def test_what_holds_for_every_node_names_none() -> None:
    output = diagnose(run({node: {"node_exited": True} for node in NODES}, **FAILING))
    assert (element(output), output.nodes) == ("exited", ())
    # A host that one element burns is not at fault.
    collecting = {node: {"node_gc_headroom": 0.016} for node in NODES}
    assert element(diagnose(run(collecting, **FULL))) == "garbage_collector"


def test_every_node_beyond_the_gap_is_named() -> None:
    ratios = {"wk-node1": 0.01, "wk-node2": 100, "wk-node3": 105}
    slow = {
        n: {"storage_commit_mean": r / 500, "storage_commit_vs_peers": r} for n, r in ratios.items()
    }
    output = diagnose(run(slow, storage_commit_mean=0.1, commit_vs_push=20, **FAILING, **SLOW))
    assert output.nodes == ("wk-node2", "wk-node3")


def test_the_stage_is_named_where_no_cause_fits() -> None:
    quick = APPEND | {"local_store_mean": 0.02, "quorum_wait_mean": 0.001}
    output = diagnose(run(**HALF, **quick, **SLOW))
    assert (element(output), output.category) == ("", "server_hot_path")
    assert output.stage == "append_pool"


# -- sentences ------------------------------------------------------------------------------------


def test_evidence_is_text_and_never_a_template() -> None:
    found = SignalSet(signals.catalogue())
    found.add(Signal("sendack_error_class", "string", "{send_errors} {{ 7 * 7 }}\x1b[31m\nred"))
    output = SentenceContext(found).sentence("class {{ sendack_error_class }}")
    assert output is not None
    assert output.text == "class {send_errors} {{ 7 * 7 }} [31m red"


def test_a_sentence_with_an_unknown_figure_is_not_reported() -> None:
    found = signal_set({"send_errors": 1, "recv_errors": 0, "push_errors": None})
    assert [
        SentenceContext(found).sentence(text) is None
        for text in (
            "{{ send_errors | counted('send') }}",
            "{{ recv_errors }}",
            "{{ push_errors }}",
        )
    ] == [False, True, True]
    with pytest.raises(UnknownSignalError, match="did you mean 'send_errors'"):
        SentenceContext(found).sentence("{{ send_erors }}")


def test_what_cannot_be_counted_leaves_it_open_what_dominates() -> None:
    open_ = symptom.find_symptom(run(send_errors=1, **(HALF | {"messages_sent": None})), SUCCESS)
    assert open_.kind == "unknown"
    assert open_.dominant["capacity"] is Tri.UNKNOWN


def test_receives_that_fail_more_than_sends_are_of_the_deliveries() -> None:
    assert (
        symptom.find_symptom(run(recv_errors=9, send_errors=1), SUCCESS).kind == "failed_receives"
    )


@pytest.mark.parametrize("gone", ["local_store_mean", "dispatch_wait_mean", "append_mean"])
def test_a_rest_of_something_unknown_is_unknown(gone: str) -> None:
    known = {name: value for name, value in APPEND.items() if name != gone}
    stages = breakdown.latency_breakdown(run(send_server_latency_mean=0.8, **known)).cluster.stages
    assert None in (stages["route"], stages["append_rest"])


@pytest.mark.parametrize(
    ("value", "unit", "text"),
    [
        (0.0123, "s", "12.3 ms"),
        (2.5, "s", "2.5 s"),
        (None, "s", "unknown"),
        (True, "bool", "yes"),
        (3e6, "bytes", "3 MB"),
        (49.9912, "1/s", "49.99/s"),
        (123456, "count", "123456"),
    ],
)
def test_values_are_shown_with_their_unit(value: Any, unit: str, text: str) -> None:
    assert show(value, unit) == text


def test_a_figure_is_that_of_the_node_at_fault_which_shows_it_most() -> None:
    nodes = {
        n: {"node_throttled_ratio": share} for n, share in zip(NODES, (0.9, 0.4, 0.6), strict=True)
    }
    output = SentenceContext(signal_set({}, nodes), NODES[1:]).sentence(
        "{{ nodes }} {{ was }} throttled {{ node_throttled_ratio }}"
    )
    assert output is not None
    assert output.text == "wk-node2 and wk-node3 were throttled 60 %"
